#include "exporter/cli/flags/plan_flags.h"

#include <string>
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/number.h"
#include "exporter/base/result.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {
namespace {

constexpr std::size_t kMembersFileMax = 64UL * 1024;

// "/var/lib/etcd" for all, or "NAME=/var/lib/etcd" for one.
Status AddPlace(const std::string& flag, const std::string& text,
                restore::WantedDirectories& places) {
  const std::size_t equals = text.find('=');
  const bool is_named = equals != std::string::npos && !text.starts_with('/');
  const std::string path = is_named ? text.substr(equals + 1) : text;
  if (!path.starts_with('/')) {
    return BadFlags(flag + " " + text + ": give an absolute path, or NAME=PATH for one member");
  }
  if (is_named && places.by_name.emplace(text.substr(0, equals), path).second) return {};
  if (!is_named && places.usual.empty()) {
    places.usual = path;
    return {};
  }
  return BadFlags(flag + " " + text + ": this member is specified twice");
}

// One NAME=URL on each line, as in --initial-cluster; "#" begins a comment.
Result<std::string> ReadMembersFile(Files& files, const std::string& path) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text, ReadTextFile(files, path, kMembersFileMax));
  std::vector<std::string> entries;
  for (const std::string_view line : Split(text, '\n')) {
    std::string_view entry = Trim(line.substr(0, line.find('#')));
    if (entry.starts_with("- ")) entry = Trim(entry.substr(2));  // a list in YAML
    if (!entry.empty()) entries.emplace_back(entry);
  }
  if (entries.empty())
    return BadFlags(path + ": the file lists no members", "write NAME=URL on each line");
  return Join(entries, ",");
}

}  // namespace

Status SetBump(const std::string& text, restore::PlanWishes& wishes) {
  using Bump = restore::PlanWishes::Bump;
  if (text == "as-needed") return {};
  if (text == "auto" || text == "none") {
    wishes.bump = text == "auto" ? Bump::kAuto : Bump::kNone;
    return {};
  }
  wishes.bump = Bump::kGiven;
  wishes.bump_by = ParseNumber<std::int64_t>(text).value_or(0);
  if (wishes.bump_by > 0) return {};
  return BadFlags("--bump-revision " + text +
                  ": give a number of revisions (1 or more), auto or none");
}

Status BadFlags(std::string what, Remedy remedy) {
  return {Code::kInvalidArgument, std::move(what), std::move(remedy)};
}

Status PlanFlags::CheckUnused() const {
  for (const char* name :
       {"--config.file", "--cluster", "--destination", "--at-revision", "--at-time",
        "--initial-cluster", "--initial-cluster-file", "--initial-cluster-token", "--etcd-version",
        "--bump-revision", "--mark-compacted", "--highest-revision", "--profile", "--keep-alarms",
        "--quota-backend-bytes"}) {
    if (app_->count(name) == 0) continue;
    return BadFlags(
        std::string(name) + " cannot be used together with --plan, which has this setting",
        "make a new plan");
  }
  return {};
}

Status PlanFlags::ParseDirectories(restore::WantedDirectories& data_dirs,
                                   restore::WantedDirectories& wal_dirs) const {
  for (const std::string& text : data_dirs_) {
    WARDEN_RETURN_IF_ERROR(AddPlace("--data-dir", text, data_dirs));
  }
  for (const std::string& text : wal_dirs_) {
    WARDEN_RETURN_IF_ERROR(AddPlace("--wal-dir", text, wal_dirs));
  }
  return {};
}

void PlanFlags::DeclareSource(CLI::App& app, const char* snapshot) {
  app.add_option(snapshot, snapshot_,
                 "A snapshot file (optionally compressed or encrypted), a backup ID, or \"latest\" "
                 "for the newest backup and archive")
      ->type_name("SNAPSHOT|BACKUP-ID");
  config_.Declare(app);
  app.add_option("--destination", from_,
                 std::string("Off-site storage to fetch missing backups from") + kDestinationHelp)
      ->type_name(kDestinationType);
  DeclareKeyFile(app);
  config_.KeepSnapshots();
  app.add_flag("--unproven", unproven_,
               "With --destination: accept backups whose signature cannot be verified, such as "
               "those made before manifest_key_file or age_recipients was set");
  identity_.Declare(app);
}

void PlanFlags::Declare(CLI::App& app, const char* snapshot) {
  app_ = &app;
  DeclareSource(app, snapshot);
  moment_.Declare(app, "Restore");
  app.add_option(
         "--initial-cluster", initial_cluster_,
         "Members of the new cluster, as NAME=PEER-URL,...; default: the members in the snapshot")
      ->type_name("MEMBERS");
  app.add_option("--initial-cluster-file", initial_cluster_file_,
                 "File listing the new members, one NAME=PEER-URL per line")
      ->type_name("FILE");
  app.add_option("--initial-cluster-token", token_, "Token for the new cluster; default: random")
      ->type_name("TOKEN");
  app.add_option("--etcd-version", etcd_version_,
                 "Target etcd version, such as 3.5 or 3.5.21; default: the backup's version")
      ->type_name("VERSION");
  app.add_option(
         "--data-dir", data_dirs_,
         "Data directory for all members, or NAME=PATH for one; default: detected on each host")
      ->type_name("PATH");
  app.add_option("--wal-dir", wal_dirs_,
                 "Dedicated WAL directory for all members, or NAME=PATH for one")
      ->type_name("PATH");
  app.add_option("--bump-revision", bump_,
                 "Increase the revision by N; auto: beyond any revision the cluster could have "
                 "reached; none: keep it; as-needed: auto for Kubernetes, otherwise none")
      ->type_name("N|auto|none")
      ->capture_default_str();
  app.add_flag("--mark-compacted", mark_compacted_,
               "Accepted for etcdutl compatibility; a revision bump always marks old revisions as "
               "compacted");
  app.add_option("--highest-revision", highest_revision_,
                 "Highest revision seen before the failure; used by --bump-revision auto and to "
                 "report lost revisions")
      ->type_name("REVISION")
      ->transform(DropLeadingZeros)
      ->check(CLI::PositiveNumber);
  app.add_option("--profile", profile_, "Workload type; auto detects Kubernetes from the keys")
      ->check(CLI::IsMember({"auto", "kubernetes", "other"}))
      ->capture_default_str();
  app.add_flag("--keep-alarms", keep_alarms_, "Keep the alarms in the snapshot");
  app.add_option("--quota-backend-bytes", quota_, "Backend quota of the restored cluster")
      ->type_name("BYTES")
      ->capture_default_str();
}

Result<restore::Plan> PlanFlags::Make(CommandEnv& command, const std::stop_token& stop) const {
  std::optional<config::ValidConfig> config;
  WARDEN_ASSIGN_OR_RETURN(restore::PlanOptions options, Options(command, config));
  return restore::CreatePlan(std::move(options), command.env(stop));
}

Result<std::string> PlanFlags::Preview(CommandEnv& command, const std::stop_token& stop) const {
  std::optional<config::ValidConfig> config;
  WARDEN_ASSIGN_OR_RETURN(restore::PlanOptions options, Options(command, config));
  options.is_preview = true;
  const Env recovery = command.env(stop);
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan,
                          restore::CreatePlan(std::move(options), recovery));
  recovery_point::NoteRisks(plan.remarks, recovery.progress);
  if (!recovery_point::NamesBackup(snapshot_)) return snapshot_;
  if (!plan.snapshot.backup_id.empty()) return plan.snapshot.backup_id;
  return "revision " + std::to_string(plan.snapshot.revision) + " of the archive";
}

Result<restore::PlanOptions> PlanFlags::Options(CommandEnv& command,
                                                std::optional<config::ValidConfig>& config) const {
  WARDEN_RETURN_IF_ERROR(moment_.Check());
  if (mark_compacted_ && bump_ == "none")
    return BadFlags("--mark-compacted can be used only together with --bump-revision");
  if (!initial_cluster_.empty() && !initial_cluster_file_.empty()) {
    return BadFlags("--initial-cluster and --initial-cluster-file cannot be used together",
                    "use one of the two flags");
  }
  restore::PlanOptions options{.source = {.source = snapshot_,
                                          .target = moment_.target(),
                                          .destination = from_,
                                          .fetch = identity_.ForFetch(unproven_),
                                          .source_flag = ""}};
  WARDEN_ASSIGN_OR_RETURN(options.cluster, Wishes(command.files()));
  if (!config_.is_used() && !recovery_point::NamesBackup(snapshot_)) return options;
  WARDEN_ASSIGN_OR_RETURN(config, config_.Load(command.console()));
  WARDEN_ASSIGN_OR_RETURN(options.source.cluster, BackupCluster(**config, config_.cluster()));
  options.current = etcd::OptionsOf(*options.source.cluster);
  if (app_->count("--quota-backend-bytes") > 0) {
    options.source.quota_bytes = options.cluster.quota_bytes;
  } else if (const auto configured = options.source.cluster->quota_backend_bytes) {
    options.cluster.quota_bytes = *configured;
  }
  return options;
}

Result<restore::PlanWishes> PlanFlags::Wishes(Files& files) const {
  restore::PlanWishes wishes;
  wishes.initial_cluster = initial_cluster_;
  if (!initial_cluster_file_.empty()) {
    WARDEN_ASSIGN_OR_RETURN(wishes.initial_cluster, ReadMembersFile(files, initial_cluster_file_));
  }
  wishes.token = token_;
  // Tags of etcd begin with a v.
  wishes.etcd_version = etcd_version_.substr(etcd_version_.starts_with('v') ? 1 : 0);
  WARDEN_RETURN_IF_ERROR(ParseDirectories(wishes.data_dirs, wishes.wal_dirs));
  WARDEN_RETURN_IF_ERROR(SetBump(bump_, wishes));
  wishes.is_kubernetes = profile_ == "kubernetes";
  if (profile_ == "other" && wishes.bump == restore::PlanWishes::Bump::kAsNeeded) {
    wishes.bump = restore::PlanWishes::Bump::kNone;
  }
  wishes.told_revision = highest_revision_;
  wishes.keep_alarms = keep_alarms_;
  WARDEN_ASSIGN_OR_RETURN(wishes.quota_bytes, ParseBytes(quota_));
  return wishes;
}

}  // namespace warden::cli

// `snapshot restore`, compatible with etcdutl.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/endpoint_flags.h"
#include "exporter/cli/flags/plan_flags.h"
#include "exporter/restore/directory.h"
#include "exporter/restore/planner.h"

namespace warden::cli {
namespace {

struct SnapshotRestoreFlags {
  FormatFlag format;
  IdentityFlag identity;
  DryRunFlag dry_run;
  std::string file;
  std::string name = "default";
  std::string data_dir;
  std::string wal_dir;
  std::string initial_cluster;
  std::string token = "etcd-cluster";
  std::string peer_urls = "http://localhost:2380";
  std::string etcd_version;
  std::int64_t bump = 0;
  bool mark_compacted = false;
  bool skip_hash_check = false;
};

restore::MemberDirectories DirectoriesFromFlags(const SnapshotRestoreFlags& flags) {
  const auto absolute = [](const std::string& path) {
    const Files::Path normal = std::filesystem::absolute(path).lexically_normal();
    return normal.has_filename() ? normal : normal.parent_path();
  };
  restore::MemberDirectories directories{
      .name = flags.name,
      .data_dir = absolute(flags.data_dir.empty() ? flags.name + ".etcd" : flags.data_dir),
      .wal_dir = {}};
  const bool has_separate_wal =
      !flags.wal_dir.empty() && absolute(flags.wal_dir) != directories.data_dir / "member" / "wal";
  if (has_separate_wal) directories.wal_dir = absolute(flags.wal_dir);
  return directories;
}

restore::PlanOptions PlanOptionsOf(const SnapshotRestoreFlags& flags,
                                   const restore::MemberDirectories& directories) {
  using Bump = restore::PlanWishes::Bump;
  restore::PlanOptions options{
      .source = {.source = flags.file, .fetch = flags.identity.ForFetch(), .is_plain_file = true}};
  options.leaders = recovery_point::LeaderPolicy::kKeepAll;
  restore::PlanWishes& cluster_options = options.cluster;
  cluster_options.initial_cluster =
      flags.initial_cluster.empty() ? flags.name + "=http://localhost:2380" : flags.initial_cluster;
  cluster_options.token = flags.token;
  cluster_options.etcd_version =
      flags.etcd_version.substr(flags.etcd_version.starts_with('v') ? 1 : 0);
  cluster_options.data_dirs.usual = directories.data_dir;
  cluster_options.wal_dirs.usual = directories.wal_dir.value_or("");
  cluster_options.bump = flags.bump > 0 ? Bump::kGiven : Bump::kNone;
  cluster_options.bump_by = flags.bump;
  return options;
}

Status RestoreSnapshot(Console& console, const SnapshotRestoreFlags& flags) {
  if (flags.mark_compacted && flags.bump == 0) {
    return BadFlags("--mark-compacted can be used only together with --bump-revision");
  }
  const Interruption interruption;
  CommandEnv command(console);
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const restore::MemberDirectories directories = DirectoriesFromFlags(flags);
  WARDEN_RETURN_IF_ERROR(restore::CheckIsEmpty(files, directories));
  WARDEN_RETURN_IF_ERROR(CheckWritable(directories.data_dir));
  if (directories.wal_dir) WARDEN_RETURN_IF_ERROR(CheckWritable(*directories.wal_dir));
  WARDEN_ASSIGN_OR_RETURN(
      const restore::Plan plan,
      restore::CreatePlan(PlanOptionsOf(flags, directories), command.env(interruption.token())));
  WARDEN_RETURN_IF_ERROR(restore::CheckAsEtcdutl(
      plan, {flags.file, flags.name, flags.peer_urls, flags.skip_hash_check}));
  ConsoleProgress progress(console, console.err, "etcd-warden: ");
  recovery_point::NoteRisks(plan.remarks, progress);
  if (!flags.dry_run.given()) {
    WARDEN_RETURN_IF_ERROR(restore::RestoreIntoEmpty(
        plan, directories, flags.identity.file(),
        {.files = files, .progress = progress, .stop = interruption.token()}));
  }
  const std::string what = "member " + flags.name + " of cluster " + FormatId(plan.cluster.id) +
                           " at revision " + std::to_string(plan.new_revision()) + " into " +
                           directories.data_dir.string();
  flags.dry_run.Report(console, flags.format.format(), "restored and verified " + what,
                       "restore " + what,
                       {{"member", flags.name},
                        {"cluster_id", FormatId(plan.cluster.id)},
                        {"revision", plan.new_revision()},
                        {"data_dir", directories.data_dir.string()}});
  return {};
}

}  // namespace

Run DeclareSnapshotRestore(CLI::App& app) {
  auto flags = std::make_shared<SnapshotRestoreFlags>();
  const auto add = [&app](const char* name, std::string& value, const char* type,
                          const char* help) {
    return app.add_option(name, value, help)->type_name(type)->capture_default_str();
  };
  add("file", flags->file, "FILE", "Snapshot file, optionally compressed or encrypted")->required();
  add("--name", flags->name, "NAME", "Name of this member");
  add("--data-dir", flags->data_dir, "DIR", "New or empty data directory; default: NAME.etcd");
  add("--wal-dir", flags->wal_dir, "DIR",
      "New or empty WAL directory, if separate from the data directory");
  add("--initial-cluster", flags->initial_cluster, "MEMBERS",
      "Members of the new cluster, as NAME=PEER-URL,...; default: NAME=http://localhost:2380");
  add("--initial-cluster-token", flags->token, "TOKEN", "Cluster token; the same for all members");
  add("--initial-advertise-peer-urls", flags->peer_urls, "URL", "Peer URLs of this member");
  add("--etcd-version", flags->etcd_version, "VERSION",
      "Target etcd version, such as 3.5; default: the snapshot's version");
  app.add_option("--bump-revision", flags->bump,
                 "Increase the revision by N and mark older revisions as compacted")
      ->transform(DropLeadingZeros)
      ->check(CLI::NonNegativeNumber.description(""))
      ->type_name("N");
  app.add_flag("--mark-compacted", flags->mark_compacted, "Accepted for etcdutl compatibility");
  app.add_flag("--skip-hash-check", flags->skip_hash_check,
               "Accept a file without a SHA-256 trailer, such as a copy of member/snap/db");
  app.add_option("--initial-memory-map-size")->group("");
  flags->identity.Declare(app);
  flags->dry_run.Declare(app, "Verify the snapshot and the flags");
  flags->format.Declare(app, kTextFormats);
  AcceptEtcdctlFlags(app);
  app.footer(
      "Writes a new data directory and verifies it against the snapshot. Unlike etcdutl, it\n"
      "clears alarms. It does not stop etcd, move old data aside or set file ownership.\n"
      "\n"
      "To restore a whole cluster, use `recover`.");
  return [flags](Console& console) {
    const Status done = RestoreSnapshot(console, *flags);
    return done.ok() ? kSuccess : FailOnFlags(console, done);
  };
}

}  // namespace warden::cli

// `keys restore`: brings deleted keys back into a living cluster.
#include <CLI/Validators.hpp>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/flags/key_flags.h"
#include "exporter/cli/keys/report.h"
#include "exporter/cli/output/confirm.h"
#include "exporter/cli/output/progress.h"
#include "exporter/history/live_snapshot.h"
#include "exporter/keys/readability.h"
#include "exporter/keys/source.h"

namespace warden::cli {
namespace {

constexpr int kRateMax = 100'000;

struct KeysRestoreFlags {
  ConnectionFlags connection;
  FormatFlag format;
  IdentityFlag identity;
  MomentFlags moment;
  std::string from;
  std::string destination;
  SelectorFlags selector;
  BeforeFlags before;
  EncryptionFlag encryption;
  std::vector<std::string> ignored;
  std::string settle = "3s";
  std::string leases = "keep";
  std::string receipt;
  int rate = 500;
  bool unproven = false;
  bool all = false;
  bool with_related = false;
  bool changed = false;
  bool apply = false;
  bool into_another_cluster = false;
  const CLI::App* app = nullptr;

  bool has_source() const { return !from.empty() || before.given() || moment.target().given(); }
  bool NeedsLiveSnapshot(const config::ClusterConfig& cluster) const {
    return from.empty() && destination.empty() && !cluster.backup;
  }
};

Result<kubernetes::Selector> ReadSelection(const KeysRestoreFlags& flags) {
  Result<kubernetes::Selector> selector = flags.selector.Read();
  if (!selector.ok()) {
    return selector.error().WithCode(Code::kInvalidArgument).AndRemedy("--all selects all keys");
  }
  if (flags.all == selector->empty() || (!flags.all && !flags.before.incident.empty()))
    return selector;
  return Status(Code::kInvalidArgument,
                flags.all
                    ? "--all cannot be used together with other keys"
                    : "no keys are selected: specify keys, or add --prefix, --namespace or --all");
}

Result<keys::RestoreOptions> ReadKeysOptions(const KeysRestoreFlags& flags,
                                             const kubernetes::Selector& selector,
                                             const config::ClusterConfig& cluster) {
  WARDEN_ASSIGN_OR_RETURN(kubernetes::EncryptionKeys encryption, flags.encryption.Read());
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds settle_time,
                          ParseDuration(flags.settle).WithContext("--settle"));
  return keys::RestoreOptions{
      .selection = {.prefixes = selector.empty() ? std::vector<std::string>(1) : selector.prefixes,
                    .keys = selector.names,
                    .type = selector.type,
                    .has_all_namespaces = selector.has_all_namespaces,
                    .tenant = selector.tenant},
      .namespaces = selector.namespaces,
      .with_changed = flags.changed || flags.before.change,
      .keep_leases = flags.leases == "keep",
      .is_preview = !flags.apply,
      .allows_other_cluster = flags.into_another_cluster,
      .configured_quota = cluster.quota_backend_bytes,
      .lock_prefix = cluster.backup && cluster.backup->lock ? cluster.backup->lock->prefix : "",
      .receipt = flags.receipt,
      .keys_per_second = flags.rate,
      .encryption = std::move(encryption),
      .ignored = flags.ignored,
      .with_related = flags.with_related,
      .settle_time = settle_time};
}

keys::SourceOptions ReadSource(const KeysRestoreFlags& flags,
                               const ConnectionFlags::Target& target) {
  const bool has_backups = !target.config_file.empty() || !target.destination_arguments.empty();
  keys::SourceOptions wanted{.request = {.source = flags.from.empty() ? "latest" : flags.from,
                                         .target = flags.moment.target(),
                                         .cluster = has_backups ? &target.cluster : nullptr,
                                         .destination = flags.destination,
                                         .fetch = flags.identity.ForFetch(flags.unproven),
                                         .prefers_backup = true,
                                         .opens_keys = true,
                                         .needs_certainty = true}};
  if (flags.before.given() || !flags.has_source())
    wanted.before = {flags.before.incident, flags.before.change};
  return wanted;
}

// Without a source, the command acts as with --before-deletion. That only adds missing keys, so it
// is no default for overwriting values, or for the whole keyspace.
Status CheckDefaultSource(const KeysRestoreFlags& flags, const config::ClusterConfig& cluster) {
  const bool has_history =
      (cluster.backup && cluster.backup->archive) || flags.NeedsLiveSnapshot(cluster);
  if (flags.has_source() || (has_history && !flags.changed && !flags.all)) return {};
  return {Code::kInvalidArgument, "choose the version to restore",
          has_history ? "add --before-change to revert the last change of a key, or else "
                        "--before-deletion, --at-time, --at-revision, --from or --incident"
                      : "add --from with a backup ID, \"latest\" or a snapshot file. Nothing is "
                        "written without --apply"};
}

// The command that writes what the preview has shown. It specifies the state that was found,
// because "latest" or "10m ago" can mean another one by then. Returns nullopt if a key could be
// taken for a flag.
std::optional<Invocation> MakeApplyCommand(const KeysRestoreFlags& flags,
                                           const keys::RestoreOptions& options) {
  std::vector<std::string> words = flags.app->get_option("KEY")->results();
  if (std::ranges::any_of(words, [](const std::string& key) { return key.starts_with('-'); }))
    return std::nullopt;
  for (const char* name : {"--prefix", "--namespace", "--etcd-prefix", "--ignore", "--leases",
                           "--rate", "--settle", "--output"}) {
    const CLI::Option* option = flags.app->get_option(name);
    if (option->count() == 0) continue;
    for (const std::string& value : option->results()) words.insert(words.end(), {name, value});
  }
  if (options.selection.has_all_namespaces) words.emplace_back("--all-namespaces");
  if (flags.all) words.emplace_back("--all");
  if (options.with_related) words.emplace_back("--with-related");
  if (options.with_changed) words.emplace_back("--changed");
  if (options.allows_other_cluster) words.emplace_back("--into-another-cluster");
  words.insert(words.end(), options.source_arguments.begin(), options.source_arguments.end());
  words.emplace_back("--apply");
  return Invocation{"keys restore", std::move(words)};
}

// Whether the user has no reason to run another command on the same source.
bool IsFinished(const keys::RestoreReport& report) {
  return (report.is_applied || report.plan.differences.empty()) && report.related.empty() &&
         (report.with_changed || report.comparison.total.changed == 0);
}

// Returns IsFinished.
Result<bool> PlanAndExecute(Console& console, const KeysRestoreFlags& flags,
                            const keys::RestoreSource& source, const keys::RestoreOptions& options,
                            const keys::Context& context) {
  const Format format = flags.format.format();
  WARDEN_ASSIGN_OR_RETURN(keys::KeyRestorer restorer,
                          keys::KeyRestorer::Prepare(source, options, context));
  if (format != Format::kJson)
    PrintPlan(console, restorer.report(), MakeApplyCommand(flags, options));
  Status executed = restorer.Execute();
  if (format == Format::kJson) {
    console.out << DumpJson(ToJson(restorer.report(), console.printer), 2) << "\n";
  } else {
    PrintRestored(console, restorer.report());
  }
  WARDEN_RETURN_IF_ERROR(executed);
  return IsFinished(restorer.report());
}

// A compaction can discard the history before the next command, and clearing a NOSPACE alarm does.
// So the snapshot is kept unless the restore is finished, or the snapshot lacks the keys.
Status KeepIfNeeded(Console& console, history::LiveSnapshot& live, const Result<bool>& is_finished,
                    const std::optional<Invocation>& apply) {
  const Status status = is_finished.status();
  if (status.code() == Code::kNotFound) {
    return status.AndRemedy(
        "for keys that etcd has compacted, select a backup with --from or --config.file");
  }
  if (is_finished.ok() && *is_finished) return {};
  live.Keep();
  // On a terminal, a preview ends with this command.
  if (apply && (!console.is_screen() || !status.ok()))
    Note(console, "to restore from it, run `" + console.printer(*apply) + "`");
  return status;
}

Status RestoreKeys(Console& console, const KeysRestoreFlags& flags, const Clock& clock,
                   const ConnectionFlags::Target& target) {
  WARDEN_RETURN_IF_ERROR(CheckDefaultSource(flags, target.cluster));
  WARDEN_ASSIGN_OR_RETURN(const kubernetes::Selector selector, ReadSelection(flags));
  WARDEN_ASSIGN_OR_RETURN(keys::RestoreOptions options,
                          ReadKeysOptions(flags, selector, target.cluster));
  const Interruption interruption;  // before all threads
  const auto edits = etcd::MakeEdits(target.options, clock);
  const auto cluster = etcd::MakeCluster(target.options, clock);
  PosixFiles own_files(PosixFiles::NewFiles::kOfCaller);
  ConsoleProgress progress(console, console.err);
  const keys::Context living{
      .env = {.files = own_files, .progress = progress, .stop = interruption.token()},
      .cluster = *cluster,
      .edits = *edits,
      .call_timeout = target.timeout};
  CommandEnv command(console);
  const Env reading = command.env(interruption.token());
  keys::SourceOptions wanted = ReadSource(flags, target);
  std::optional<Invocation> apply;  // set once the state is found
  const auto restore = [&]() -> Result<bool> {
    WARDEN_ASSIGN_OR_RETURN(const auto opened,
                            keys::OpenSource(wanted, selector, options, living, reading));
    if (flags.unproven) options.source_arguments.emplace_back("--unproven");
    apply = MakeApplyCommand(flags, options);
    return PlanAndExecute(console, flags, opened->source.value(), options, living);
  };
  if (!flags.NeedsLiveSnapshot(target.cluster)) return restore().status();

  WARDEN_ASSIGN_OR_RETURN(const auto live, history::LiveSnapshot::Take(target.options, reading));
  wanted.request.source = live->path();
  const Result<bool> is_finished = restore();
  return KeepIfNeeded(console, *live, is_finished, apply);
}

int RunKeysRestore(Console& console, const KeysRestoreFlags& flags, const Clock& clock,
                   const ConnectionFlags::Target& target) {
  return ExitCode(console, RestoreKeys(console, flags, clock, target));
}

void DeclareObjectFlags(CLI::App& app, KeysRestoreFlags& flags) {
  app.add_flag("--with-related", flags.with_related,
               "Also restore missing owners, dependents, namespaces, CRDs and retained volumes");
  flags.encryption.Declare(app);
  DeclareIgnore(app, flags.ignored,
                {std::string(keys::kEncryptionCheck), std::string(keys::kVersionCheck),
                 std::string(keys::kFormatCheck)},
                "Write values the API server may be unable to read");
  app.add_option("--settle", flags.settle,
                 "Wait this long, then check that Kubernetes kept the restored objects")
      ->type_name("DURATION")
      ->capture_default_str();
}

}  // namespace

Run DeclareKeysRestore(CLI::App& app) {
  auto flags = std::make_shared<KeysRestoreFlags>();
  flags->app = &app;
  app.add_option(
         "--from", flags->from,
         "Snapshot file, backup ID or \"latest\" (the newest backup, or the archive with --at-time "
         "or --at-revision). Default with --incident and the --at and --before flags: latest")
      ->type_name("SNAPSHOT|BACKUP-ID");
  DeclareDestination(app, flags->destination, flags->unproven);
  flags->selector.Declare(app, "Restore");
  app.add_flag("--all", flags->all, "Restore every key in the snapshot");
  flags->moment.Declare(app, "Restore");
  flags->before.Declare(app, "Restore");
  DeclareObjectFlags(app, *flags);
  app.add_flag("--changed", flags->changed, "Also overwrite keys whose values have changed");
  app.add_option("--leases", flags->leases,
                 "keep: restore keys with their leases, skipping expired ones. drop: restore keys "
                 "without leases, so they never expire")
      ->check(CLI::IsMember({"drop", "keep"}).description(""))
      ->type_name("drop|keep")
      ->capture_default_str();
  app.add_option("--rate", flags->rate, "Maximum keys written per second")
      ->transform(DropLeadingZeros)
      ->check(CLI::Range(1, kRateMax).description(""))
      ->type_name("N")
      ->capture_default_str();
  CLI::Option* apply =
      app.add_flag("--apply,--yes", flags->apply, "Write the keys instead of previewing");
  app.add_flag("--dry-run")
      ->description("List the keys that would be written; change nothing (the default)")
      ->excludes(apply);
  app.add_flag("--into-another-cluster", flags->into_another_cluster,
               "With --apply: allow a snapshot that appears to come from another cluster");
  app.add_option("--output", flags->receipt,
                 "Where to create the undo file for `keys undo`; default: the current directory")
      ->type_name("FILE");
  flags->identity.Declare(app);
  flags->connection.Declare(app, "10s", {.limits_requests = true});
  flags->format.Declare(app);
  app.footer(
      "With an archive, the default is --before-deletion. It is also the default without any\n"
      "backups: the command then reads the live cluster's history since its last compaction.\n"
      "\n"
      "Writes missing keys back to the live cluster, skipping any that another client writes\n"
      "in the meantime. Requires etcd's root role or readwrite permission on the keys. Values\n"
      "are never printed, but the undo file contains overwritten values, so protect it like a\n"
      "backup.");
  return OnTarget(std::move(flags), RunKeysRestore);
}

}  // namespace warden::cli

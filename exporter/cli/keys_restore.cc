// `keys restore`: brings deleted keys back into a living cluster.
#include <CLI/Validators.hpp>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/backup_target.h"
#include "exporter/cli/confirm.h"
#include "exporter/cli/connection.h"
#include "exporter/cli/key_flags.h"
#include "exporter/cli/keys_report.h"
#include "exporter/cli/progress.h"
#include "exporter/history/deletions.h"
#include "exporter/keys/readability.h"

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
  EncryptionFlag encryption;
  std::vector<std::string> ignored;
  std::string settle = "3s";
  std::string leases = "drop";
  std::string receipt;
  int rate = 500;
  bool unproven = false;
  bool all = false;
  bool before_deletion = false;
  bool with_related = false;
  bool changed = false;
  bool apply = false;
  bool into_another_cluster = false;
};

Result<kubernetes::Selector> ReadSelection(const KeysRestoreFlags& flags) {
  Result<kubernetes::Selector> selector = flags.selector.Read();
  if (!selector.ok()) {
    return Status(Code::kInvalidArgument, selector.error().message() + "; --all selects all keys");
  }
  if (flags.all == selector->empty()) return selector;
  return Status(Code::kInvalidArgument,
                flags.all
                    ? "--all cannot be used together with other keys"
                    : "no keys are selected: name the keys, or add --prefix, --namespace or --all");
}

Result<keys::RestoreOptions> ReadKeysOptions(const KeysRestoreFlags& flags,
                                             const kubernetes::Selector& selector,
                                             const config::ClusterConfig& cluster) {
  WARDEN_ASSIGN_OR_RETURN(kubernetes::EncryptionKeys encryption, flags.encryption.Read());
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds settle_time,
                          ParseDuration(flags.settle).WithContext("--settle"));
  return keys::RestoreOptions{
      .selection = {.prefixes = flags.all ? std::vector<std::string>(1) : selector.prefixes,
                    .keys = selector.names,
                    .type = selector.type},
      .namespaces = selector.namespaces,
      .with_changed = flags.changed,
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
      .is_after_deletion = flags.before_deletion,
      .settle_time = settle_time};
}

Status RestoreKeys(Console& console, const KeysRestoreFlags& flags, const Clock& clock,
                   const ConnectionFlags::Target& target) {
  if (flags.from.empty() && !flags.before_deletion) {
    return {Code::kInvalidArgument, "--from is required; give --from latest, or --before-deletion"};
  }
  WARDEN_ASSIGN_OR_RETURN(const kubernetes::Selector selector, ReadSelection(flags));
  WARDEN_ASSIGN_OR_RETURN(const keys::RestoreOptions options,
                          ReadKeysOptions(flags, selector, target.cluster));
  const Interruption interruption;  // before all threads
  const auto edits = etcd::MakeEdits(target.options, clock);
  BackupTools tools(console);
  recovery_point::Request request{
      .source = flags.from.empty() ? "latest" : flags.from,
      .target = flags.moment.target(),
      .cluster =
          target.config_file.empty() && target.place_flags.empty() ? nullptr : &target.cluster,
      .destination = flags.destination,
      .fetch = flags.identity.ForFetch(flags.unproven),
      .prefers_backup = true,
      .opens_keys = true};
  if (flags.before_deletion) {
    // A user without the right to read this key gets no comparison with the archive.
    const std::string key = selector.prefixes.empty() ? "/registry/" : selector.prefixes.front();
    const auto page = edits->Read({.from = key.empty() ? "/" : key, .end = {}}, target.deadline);
    WARDEN_ASSIGN_OR_RETURN(
        request, history::BeforeLastDeletion(request, selector, options.encryption,
                                             tools.ForRecovery(interruption.token()),
                                             {.living_revision = page.ok() ? page->revision : 0,
                                              .with_cascade = flags.with_related}));
  }
  WARDEN_ASSIGN_OR_RETURN(recovery_point::RecoveryPoint point,
                          recovery_point::Open(request, tools.ForRecovery(interruption.token())));
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision, point.FindRevision(tools.ForRecovery()));
  const recovery_point::Location& found = point.location;
  const std::string backup_flags =
      target.place_flags.empty() ? " --config.file " + target.config_file : target.place_flags;
  const keys::RestoreSource source{
      .keys = point.snapshot->keys(),
      .revision = revision,
      .name = found.name,
      .file = found.is_backup ? request.source + backup_flags : flags.from,
      .cluster_id = found.manifest ? found.manifest->cluster_id : 0,
      .lineage = found.lineage,
      .newer_values = &found.newer_values,
      .verify = [&] { return point.snapshot->CheckDigest(); }};
  const auto cluster = etcd::MakeCluster(target.options, clock);
  PosixFiles own_files(PosixFiles::NewFiles::kOfCaller);
  ConsoleProgress progress(console, console.err);
  WARDEN_ASSIGN_OR_RETURN(keys::KeyRestorer restorer,
                          keys::KeyRestorer::Prepare(source, options,
                                                     {*cluster, *edits, own_files, clock, progress,
                                                      interruption.token(), target.timeout}));
  const bool is_json = flags.format.format() == Format::kJson;
  if (!is_json) PrintPlan(console, restorer.report());
  Status executed = restorer.Execute();
  if (is_json) {
    console.out << DumpJson(ToJson(restorer.report()), 2) << "\n";
  } else {
    PrintRestored(console, restorer.report());
  }
  return executed;
}

int RunKeysRestore(Console& console, const KeysRestoreFlags& flags, const Clock& clock,
                   const ConnectionFlags::Target& target) {
  return ExitCode(console, RestoreKeys(console, flags, clock, target));
}

void DeclareObjectFlags(CLI::App& app, KeysRestoreFlags& flags) {
  app.add_flag("--with-related", flags.with_related,
               "Also restore the missing objects that the preview names: owners, owned objects, "
               "namespaces, definitions and retained volumes");
  flags.encryption.Declare(app);
  app.add_option("--ignore", flags.ignored,
                 "Write values although the API server may be unable to read them: encryption, "
                 "version")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(OneOf({std::string(keys::kEncryptionCheck), std::string(keys::kVersionCheck)}))
      ->type_name("CHECK");
  app.add_option("--settle", flags.settle,
                 "After this time, check that Kubernetes has kept the written objects")
      ->type_name("DURATION")
      ->capture_default_str();
}

}  // namespace

Run DeclareKeysRestore(CLI::App& app) {
  auto flags = std::make_shared<KeysRestoreFlags>();
  app.add_option("--from", flags->from,
                 "Snapshot file, packed or not, the id of a backup, or "
                 "\"latest\": the newest backup, or with --at-time or --at-revision that state of "
                 "the archive. Default with --before-deletion: latest")
      ->type_name("SNAPSHOT|BACKUP-ID");
  DeclareDestination(app, flags->destination, flags->unproven);
  flags->selector.Declare(app, "Restore");
  app.add_flag("--all", flags->all, "Restore all keys of the snapshot");
  flags->moment.Declare(app, "Restore");
  DeclareBeforeDeletion(app, flags->before_deletion, "Restore");
  DeclareObjectFlags(app, *flags);
  app.add_flag("--changed", flags->changed,
               "Also write the old values of keys that the cluster has with another value");
  app.add_option("--leases", flags->leases,
                 "drop: write keys that had a lease without it, so they never expire. keep: write "
                 "them with their lease, and leave out the keys whose lease has ended")
      ->check(CLI::IsMember({"drop", "keep"}).description(""))
      ->type_name("drop|keep")
      ->capture_default_str();
  app.add_option("--rate", flags->rate, "Write at most this number of keys per second")
      ->transform(DropLeadingZeros)
      ->check(CLI::Range(1, kRateMax).description(""))
      ->type_name("N")
      ->capture_default_str();
  CLI::Option* apply =
      app.add_flag("--apply", flags->apply, "Write the keys. Without this flag, nothing changes");
  app.add_flag("--dry-run")
      ->description("List the keys that would be written; change nothing, as without --apply")
      ->excludes(apply);
  app.add_flag("--into-another-cluster", flags->into_another_cluster,
               "With --apply: write the keys although the snapshot seems to be of another cluster");
  app.add_option(
         "--receipt", flags->receipt,
         "New file for the receipt, which `keys undo` needs. Default: a file in the current "
         "directory")
      ->type_name("FILE");
  flags->identity.Declare(app);
  flags->connection.Declare(app, "10s", {.limits_requests = true});
  flags->format.Declare(app);
  app.footer(
      "Compares the keys of the snapshot with the living cluster, and writes the missing keys. A\n"
      "key that another client writes meanwhile is left alone. Values are never printed. The\n"
      "receipt contains the replaced values, so protect it like a backup. The user needs the role\n"
      "root, or the permission readwrite on the keys.\n"
      "  etcd-warden keys restore --before-deletion --namespace shop\n"
      "  etcd-warden keys restore --from latest --prefix /registry/secrets/shop/");
  return OnTarget(std::move(flags), RunKeysRestore);
}

}  // namespace warden::cli

// `keys restore`: brings deleted keys back into a living cluster.
#include <CLI/Validators.hpp>
#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/backup_target.h"
#include "exporter/cli/connection.h"
#include "exporter/cli/keys_report.h"
#include "exporter/cli/progress.h"
#include "exporter/cli/source_flags.h"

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
  std::vector<std::string> prefixes;
  std::vector<std::string> namespaces;
  std::vector<std::string> keys;
  std::string leases = "drop";
  std::string receipt;
  int rate = 500;
  bool unproven = false;
  bool all = false;
  bool changed = false;
  bool apply = false;
  bool into_another_cluster = false;
};

Status CheckSelection(const KeysRestoreFlags& flags) {
  const bool has_some = !flags.prefixes.empty() || !flags.namespaces.empty() || !flags.keys.empty();
  if (flags.all == has_some) {
    return {Code::kInvalidArgument,
            flags.all
                ? "--all cannot be used together with other keys"
                : "no keys are selected: name the keys, or add --prefix, --namespace or --all"};
  }
  if (std::ranges::count(flags.prefixes, "") > 0) {
    return {Code::kInvalidArgument,
            "--prefix is empty (is a variable not set?); --all selects all keys"};
  }
  const bool has_empty =
      std::ranges::count(flags.keys, "") + std::ranges::count(flags.namespaces, "") > 0;
  return has_empty ? Status(Code::kInvalidArgument, "the name of a key or a namespace is empty")
                   : Status();
}

keys::RestoreOptions ReadKeysOptions(const KeysRestoreFlags& flags,
                                     const config::ClusterConfig& cluster) {
  return {.selection = {.prefixes = flags.all ? std::vector<std::string>(1) : flags.prefixes,
                        .keys = {flags.keys.begin(), flags.keys.end()}},
          .namespaces = flags.namespaces,
          .with_changed = flags.changed,
          .keep_leases = flags.leases == "keep",
          .is_preview = !flags.apply,
          .allows_other_cluster = flags.into_another_cluster,
          .configured_quota = cluster.quota_backend_bytes,
          .lock_prefix = cluster.backup && cluster.backup->lock ? cluster.backup->lock->prefix : "",
          .receipt = flags.receipt,
          .keys_per_second = flags.rate};
}

Status RestoreKeys(Console& console, const KeysRestoreFlags& flags, const Clock& clock,
                   const ConnectionFlags::Target& target) {
  const Interruption interruption;  // before all threads
  const auto edits = etcd::MakeEdits(target.options, clock);
  BackupTools tools(console);
  const recovery_point::Request request{
      .source = flags.from,
      .target = flags.moment.target(),
      .cluster = target.config_file.empty() ? nullptr : &target.cluster,
      .destination = flags.destination,
      .fetch = flags.identity.ForFetch(flags.unproven),
      .prefers_backup = true,
      .opens_keys = true};
  WARDEN_ASSIGN_OR_RETURN(recovery_point::RecoveryPoint point,
                          recovery_point::Open(request, tools.ForRecovery(interruption.token())));
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision, point.FindRevision(tools.ForRecovery()));
  const recovery_point::Location& found = point.location;
  const keys::RestoreSource source{
      .keys = point.snapshot->keys(),
      .revision = revision,
      .name = found.name,
      .file = found.is_backup ? flags.from + " --config.file " + target.config_file : flags.from,
      .cluster_id = found.manifest ? found.manifest->cluster_id : 0,
      .lineage = found.lineage,
      .newer_values = &found.newer_values,
      .verify = [&] { return point.snapshot->CheckDigest(); }};
  const auto cluster = etcd::MakeCluster(target.options, clock);
  PosixFiles own_files(PosixFiles::NewFiles::kOfCaller);
  ConsoleProgress progress(console, console.err);
  WARDEN_ASSIGN_OR_RETURN(keys::KeyRestorer restorer,
                          keys::KeyRestorer::Prepare(source, ReadKeysOptions(flags, target.cluster),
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
  if (const Status selected = CheckSelection(flags); !selected.ok()) {
    return Fail(console, kUsage, selected);
  }
  const Status done = RestoreKeys(console, flags, clock, target);
  return done.ok() ? kSuccess : FailOnFlags(console, done);
}

}  // namespace

Run DeclareKeysRestore(CLI::App& app) {
  auto flags = std::make_shared<KeysRestoreFlags>();
  app.add_option("--from", flags->from,
                 "Snapshot file, packed or not, the id of a backup, or "
                 "\"latest\": the newest backup, or with --at-time or --at-revision that state of "
                 "the archive")
      ->required()
      ->type_name("SNAPSHOT|BACKUP-ID");
  app.add_option(
         "--destination", flags->destination,
         "Destination from which to read what is missing or damaged in the backup directory")
      ->type_name("NAME");
  app.add_flag("--unproven", flags->unproven,
               "With --destination: also accept files without proof of origin");
  const auto add_list = [&](const char* name, std::vector<std::string>& values, const char* help) {
    return app.add_option(name, values, help)->allow_extra_args(false);  // keys can follow
  };
  add_list("--prefix", flags->prefixes,
           "Restore the keys that begin with this prefix; can be given several times")
      ->type_name("PREFIX");
  add_list("--namespace", flags->namespaces,
           "Restore this namespace of Kubernetes and its objects; can be given several times")
      ->type_name("NAME");
  app.add_option("KEY", flags->keys, "Restore these keys")->type_name("KEY");
  app.add_flag("--all", flags->all, "Restore all keys of the snapshot");
  flags->moment.Declare(app, "Restore");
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
      "  etcd-warden keys restore --from latest --prefix /registry/secrets/shop/");
  return OnTarget(std::move(flags), RunKeysRestore);
}

}  // namespace warden::cli

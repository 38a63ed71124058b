#include "exporter/drill/upgrade_drill.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "exporter/base/scratch_file.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/drill/drill.h"
#include "exporter/drill/programs.h"
#include "exporter/machine/mismatches.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::drill {
namespace {

constexpr std::size_t kBinaryBytesMax = std::size_t{512} << 20;
constexpr Seconds kProgramSearchTime{60};

Result<DrillReceipt> RunTrialDrill(const config::ClusterConfig& cluster, const NewEtcd& etcd,
                                   const Env& env, Status& failure) {
  if (!cluster.backup) {
    return Status(Code::kNotFound, "no backups are configured on this host",
                  {"run the command where they are, or set them up with ", {"init"}});
  }
  // The drill runs as the owner of the backups, who may not be able to reach the binary.
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, env.files.ReadAll(etcd.path, kBinaryBytesMax));
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting,
                          recovery_point::EnterCatalogue(env.files, cluster.backup->directory));
  WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                          TemporaryDirectory::Create(env.files, warden::ScratchDirectory()));
  const Files::Path copy = scratch->path() / "etcd";
  WARDEN_RETURN_IF_ERROR(WriteAtomically(env.files, copy, bytes));
  std::error_code ignored;  // the drill reports a binary that it cannot run
  std::filesystem::permissions(copy, std::filesystem::perms::owner_all, ignored);

  const DrillRequest request{.cluster = cluster.name,
                             .backup = *cluster.backup,
                             .drill = cluster.backup->drill.value_or(config::DrillConfig()),
                             .backup_id = std::string(recovery_point::kLatest),
                             .new_etcd = EtcdProgram{.path = copy, .version = etcd.version}};
  const auto keep = [&](const Status& error) { failure = error; };
  return RunDrill(request, {.env = env, .on_failure = keep}, env.stop);
}

}  // namespace

Result<NewEtcd> OpenNewEtcd(const Files::Path& binary, const Env& env) {
  const Files::Path path = std::filesystem::absolute(binary);
  const Result<std::string> version = AskForVersion(path, env.After(kProgramSearchTime));
  if (version.ok()) return NewEtcd{path, *version};
  return Status(Code::kInvalidArgument, path.string() + ": " + version.error().cause(),
                "specify the executable file `etcd` of the new version");
}

Finding DrillWithNewEtcd(const config::ClusterConfig& cluster, const NewEtcd& etcd,
                         const Env& env) {
  Status failure;
  const Result<DrillReceipt> receipt = RunTrialDrill(cluster, etcd, env, failure);
  if (receipt.ok() && receipt->succeeded) {
    return {.subject = "data",
            .found = fmt::format("etcd {} serves backup {} unchanged: {}", etcd.version,
                                 receipt->backup_id, Count(receipt->keys.value_or(0), "key"))};
  }
  if (!receipt.ok()) failure = receipt.error();
  if (failure.code() == Code::kNotFound && failure.remedy().empty())
    failure = failure.AndRemedy({"take one with ", {"backup take"}});
  // Before that, the new binary has had no part in the drill.
  const bool was_started =
      receipt.ok() && std::ranges::count(receipt->steps, "start", &Finding::subject) > 0;
  return {.severity = was_started ? Severity::kError : Severity::kUnknown,
          .subject = "data",
          .found = (was_started ? "etcd " + etcd.version + " fails on backup " + receipt->backup_id
                                : "the binary was not started on a backup") +
                   ": " + ToSingleLine(failure.cause()),
          .advice = failure.remedy()};
}

std::optional<Finding> CheckDrillsAfterUpgrade(const config::ClusterConfig& cluster,
                                               const NewEtcd& etcd, const Files::Path& replaced,
                                               const Env& env) {
  if (!cluster.backup || !cluster.backup->drill) return std::nullopt;
  Finding finding{.severity = Severity::kWarning, .subject = "drills"};
  if (!datadir::ParseTarget(etcd.version).ok()) {
    finding.found = "this etcd-warden cannot restore or drill backups of etcd " + etcd.version;
    finding.advice = "upgrade etcd-warden first";
    return finding;
  }
  const std::vector<Files::Path>& configured = cluster.backup->drill->etcd;
  const EtcdPrograms programs = FindEtcdPrograms(configured, env.After(kProgramSearchTime));
  for (const EtcdProgram& each : programs.found) {
    std::error_code ignored;  // an image is no file
    if (each.process || std::filesystem::equivalent(each.path, replaced, ignored) ||
        machine::MinorOfVersion(each.version) >= machine::MinorOfVersion(etcd.version)) {
      return std::nullopt;
    }
  }
  finding.found = "after the upgrade, drills have no etcd that can start its backups";
  const Files::Path place = configured.empty() ? kCopiedEtcd : configured.front();
  finding.advice = place.is_absolute()
                       ? fmt::format("run `sudo install -D {} {}`", ShellWord(etcd.path.string()),
                                     ShellWord(place.string()))
                       : "add the new binary to `drill.etcd`";
  return finding;
}

}  // namespace warden::drill

#include "exporter/cli/cluster/doctor_upgrade.h"

#include <algorithm>
#include <ostream>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/cluster/doctor.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/recover/upgrade_check.h"

namespace warden::cli {
namespace {

Finding JudgeUpgrade(const recover::UpgradeCheck& check) {
  const auto count = [&](Severity severity) {
    return static_cast<std::uint64_t>(
        std::ranges::count(check.findings, severity, &Finding::severity));
  };
  const std::string etcd = "etcd " + check.version;
  Finding verdict{.severity = WorstOf(check.findings), .subject = "verdict"};
  if (verdict.severity == Severity::kError) {
    verdict.found = "The cluster would not run on " + etcd + ": " +
                    Count(count(Severity::kError), "error") + " must be fixed first.";
  } else if (verdict.severity == Severity::kUnknown) {
    verdict.found = "It is unknown whether the cluster would run on " + etcd +
                    ": no error was found, but " + Count(count(Severity::kUnknown), "check") +
                    " could not be made.";
  } else if (verdict.severity == Severity::kWarning) {
    verdict.found = "The cluster would run on " + etcd + ", with " +
                    Count(count(Severity::kWarning), "warning") + ".";
  } else {
    verdict.severity = Severity::kOk;
    verdict.found = "The cluster would run on " + etcd + ".";
  }
  return verdict;
}

}  // namespace

int RunUpgradeCheck(Console& console, const std::string& binary, const ConnectionFlags& connection,
                    const SshFlags& ssh, Format format) {
  const Interruption interruption;
  ConsoleProgress progress(console, console.err, "etcd-warden: ");
  const Env env{.progress = progress, .stop = interruption.token()};
  const auto target = connection.Resolve(env.clock, console, {.host_members = ssh.NamedMembers()});
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const Result<recover::Options> options = ssh.Read(*target);
  if (!options.ok()) return FailOnFlags(console, options.error());
  auto check = recover::CheckUpgrade(binary, *options, ProgramIdentity(), env);
  if (!check.ok()) return FailOnFlags(console, check.error().WithContext("--upgrade-to"));

  const Finding verdict = JudgeUpgrade(*check);
  if (format == Format::kTable) {
    PrintChecks(console, check->findings);
    console.out << "\n";
  }
  check->findings.push_back(verdict);
  PrintLine(console, format, verdict.found, ChecksToJson(check->findings, console.printer));
  return ExitCodeOf(check->findings);
}

}  // namespace warden::cli

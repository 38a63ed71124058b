#include "exporter/machine/service_exit.h"

#include <array>
#include <utility>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/machine/etcd_end.h"
#include "exporter/machine/unit_syntax.h"

// adapter: this file parses the output of systemd.
namespace warden::machine {
namespace {

using ExitReason = ServiceExit::Reason;

constexpr std::array<std::pair<std::string_view, ExitReason>, 5> kSystemdMessages = {{
    {"start operation timed out", ExitReason::kStartTimeout},
    {"killed by the OOM killer", ExitReason::kOutOfMemory},
    {"Failed with result 'oom-kill'", ExitReason::kOutOfMemory},
    {"Failed at step ", ExitReason::kNotExecuted},
    {"Failed to load environment files", ExitReason::kNotExecuted},
}};

std::string_view ExitReasonName(ExitReason reason) {
  constexpr std::array<std::string_view, 3> kNames = {"not-executed", "timeout", "oom-kill"};
  return kNames.at(static_cast<std::size_t>(reason));
}

ProgramFlags ShowExitProperties(const std::string& unit) {
  const std::string shown =
      ReadOutput({"systemctl", "show", "--property=Result,TimeoutStartUSec,MemoryMax", "--", unit},
                 Seconds(5))
          .IgnoreError("the journal and the unit files have the same facts")
          .value_or("");
  ProgramFlags properties;
  for (const std::string_view line : Split(shown, '\n')) Assign(line, properties);
  return properties;
}

}  // namespace

void ServiceExit::ListFields(RecordFields& fields) {
  fields("reason", Named{reason, ExitReasonName, Reason::kOutOfMemory}, Presence::kAdded);
  fields("message", message);
  fields("limit", limit);
}

std::optional<ServiceExit> FindServiceExit(const std::vector<std::string>& journal) {
  std::optional<ServiceExit> found;
  for (const std::string& each : journal) {
    const std::string_view line = WithoutLogPrefix(each);
    const bool has_been_executed = found && found->reason == ExitReason::kNotExecuted &&
                                   IsStartLine(line) && !line.starts_with("Starting ");
    if (IsReadyLine(line) || IsFatalLine(line) || has_been_executed) found.reset();
    for (const auto& [message, reason] : kSystemdMessages) {
      if (line.find(message) != line.npos) found = ServiceExit{reason, MessageOfLine(line)};
    }
  }
  return found;
}

std::optional<ServiceExit> ReadServiceExit(Files& files, const InstalledEtcd& etcd,
                                           const EtcdLog& log) {
  if (etcd.runner != Runner::kService) return std::nullopt;
  std::optional<ServiceExit> found = FindServiceExit(log.lines);
  // systemd forgets the result at each restart, so the journal comes first.
  if (!found && !log.lines.empty()) return std::nullopt;
  ProgramFlags shown = ShowExitProperties(etcd.source);
  for (const ExitReason reason : {ExitReason::kStartTimeout, ExitReason::kOutOfMemory}) {
    // A slow stop has the same result.
    if (reason == ExitReason::kStartTimeout && shown["TimeoutStartUSec"] == "infinity") continue;
    if (!found && shown["Result"] == ExitReasonName(reason))
      found = ServiceExit{reason, "Result=" + shown["Result"]};
  }
  if (!found || found->reason == ExitReason::kNotExecuted) return found;

  const bool is_timeout = found->reason == ExitReason::kStartTimeout;
  found->limit = LocateUnitSetting(files, etcd, is_timeout ? "TimeoutStartSec" : "MemoryMax");
  if (found->limit.value.empty()) {
    const std::string& value = shown[is_timeout ? "TimeoutStartUSec" : "MemoryMax"];
    const auto bytes = is_timeout ? std::nullopt : ParseNumber<std::uint64_t>(value);
    found->limit.value = bytes ? FormatBytes(*bytes) : value;
  }
  return found;
}

}  // namespace warden::machine

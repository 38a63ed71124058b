#include "exporter/machine/restart_loop.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/machine/etcd_end.h"

namespace warden::machine {
namespace {

// The kubelet also resets its back-off after ten minutes.
constexpr Seconds kLoopPeriodMax{600};
// The kubelet checks each pod every 60 to 90 seconds.
constexpr Seconds kLoopPeriodMin{120};
// Its log directory keeps only the last one or two runs, so the restart count must show the rest.
constexpr int kLoopRestartsMin = 2;

struct PodRunTimes {
  std::optional<WallTime> started;
  std::optional<WallTime> signaled;
  bool was_ready = false;
};

// adapter: only etcd's log says that it was stopped by a signal.
PodRunTimes ReadRunTimes(const PodRun& run) {
  PodRunTimes times;
  for (const std::string& line : run.lines) {
    const Result<WallTime> time = ParseTime(line.substr(0, line.find(' ')));
    if (!time.ok()) continue;
    const auto has = [&](std::string_view part) { return line.find(part) != std::string::npos; };
    // The log of a long run has lost its first lines to rotation, or to our size limit.
    if (!times.started && (has(R"("msg":"Running: ")") || has("etcdmain: etcd Version: ")))
      times.started = *time;
    if (has("ready to serve client requests")) times.was_ready = true;
    if (has("received signal; shutting down") || has("received terminated signal")) {
      times.signaled = *time;
      break;
    }
  }
  return times;
}

// The epoch if it is unknown.
WallTime ReadBootTime(Files& files) {
  constexpr std::size_t kStatBytesMax = std::size_t{4} << 20;
  constexpr std::string_view kLabel = "btime ";
  const std::string text =
      files.ReadAll("/proc/stat", kStatBytesMax).IgnoreError("no reboot is assumed").value_or("");
  for (const std::string_view line : Split(text, '\n')) {
    if (line.starts_with(kLabel))
      return WallTime(Seconds(ParseNumber<std::uint32_t>(line.substr(kLabel.size())).value_or(0)));
  }
  return {};
}

}  // namespace

std::optional<RestartLoop> FindRestartLoop(const std::vector<PodRun>& runs, WallTime edited,
                                           WallTime now) {
  if (runs.empty()) return std::nullopt;
  const PodRunTimes latest = ReadRunTimes(runs.back());
  const bool has_restarted = !latest.signaled;
  if (has_restarted && (runs.size() < 2 || FindEtcdEnd(runs.back().lines))) return std::nullopt;
  const PodRun& run = runs[runs.size() - (has_restarted ? 2 : 1)];
  const PodRunTimes stopped = ReadRunTimes(run);
  if (!stopped.started || !stopped.signaled || run.restarts < kLoopRestartsMin) return std::nullopt;
  const Nanoseconds lifetime = *stopped.signaled - *stopped.started;
  if (lifetime > kLoopPeriodMax || *stopped.signaled > now || edited > *stopped.started)
    return std::nullopt;

  WallTime until = *stopped.signaled + kLoopPeriodMax;
  if (has_restarted && latest.started && *latest.started < until)
    until = *latest.started + std::clamp<Nanoseconds>(2 * lifetime, kLoopPeriodMin, kLoopPeriodMax);
  if (now >= until) return std::nullopt;

  const std::string cause = fmt::format(
      "the etcd static pod is in a restart loop: after {} restarts, a signal stopped it {}, {} "
      "after it started",
      run.restarts, Relative(*stopped.signaled, now),
      FormatDuration(std::chrono::ceil<Seconds>(lifetime)));
  std::string remedy =
      "this is usually the kubelet. Look for failed probes in `journalctl -u kubelet`, and check "
      "that the kubelet and the container runtime use the same cgroup driver";
  if (!stopped.was_ready) remedy += ". Probes also fail while the cluster has no quorum";
  if (has_restarted)
    remedy += fmt::format(". If this is already fixed, check again after {}", Absolute(until));
  return RestartLoop{stopped.was_ready, {Code::kFailedPrecondition, cause, remedy}};
}

std::optional<RestartLoop> FindRestartLoop(Files& files, const InstalledEtcd& etcd, WallTime now) {
  // A manifest elsewhere was moved aside to stop etcd on purpose.
  const Files::Path directory = Files::Path(etcd.source).parent_path();
  if (directory.filename() != "manifests") return std::nullopt;
  std::error_code error;
  const auto edited = std::filesystem::last_write_time(directory, error);
  const auto runs = ReadPodRuns(files).IgnoreError("only root can read the kubelet's logs");
  if (error || !runs) return std::nullopt;
  // A reboot explains a stop just as a moved manifest does.
  return FindRestartLoop(
      *runs, std::max<WallTime>(std::chrono::file_clock::to_sys(edited), ReadBootTime(files)), now);
}

}  // namespace warden::machine

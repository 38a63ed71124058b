#include "exporter/machine/etcd_log.h"

#include <algorithm>
#include <map>
#include <optional>
#include <span>
#include <utility>

#include "exporter/base/number.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/machine/etcd_end.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/supervised_node.h"
#include "exporter/machine/systemd.h"

namespace warden::machine {
namespace {

constexpr std::size_t kLogLines = 12;
constexpr std::uint64_t kLogTailBytes = std::uint64_t{512} << 10;

// Returns the file's change time and its tail.
Result<std::pair<std::int64_t, std::string>> ReadTail(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  std::vector<std::byte> bytes(std::min(state.size_bytes, kLogTailBytes));
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file->ReadAt(state.size_bytes - bytes.size(), bytes));
  std::string_view text = AsText(bytes).substr(0, count);
  if (state.size_bytes > kLogTailBytes) text.remove_prefix(text.find('\n') + 1);  // a partial line
  return std::pair(state.changed_seconds, std::string(text));
}

}  // namespace

EtcdLog ReadServiceLog(const std::string& unit) {
  const Result<std::string> text =
      ReadOutput({"journalctl", "--quiet", "--no-pager", "--output=short-iso",
                  "--lines=" + std::to_string(kLogTailLines), "--unit=" + unit},
                 Seconds(10));
  return MakeEtcdLog(text, "journalctl -u " + ShellWord(unit));
}

EtcdLog ReadLogFile(Files& files, const Files::Path& path) {
  const auto tail = ReadTail(files, path);
  if (!tail.ok()) return {.failure = tail.error()};
  return MakeEtcdLog(tail->second, "less " + ShellWord(path.string()));
}

EtcdLog MakeEtcdLog(const Result<std::string>& text, std::string command) {
  EtcdLog log{.command = std::move(command), .failure = text.status()};
  if (!text.ok()) return log;
  for (const std::string_view line : Split(*text, '\n')) {
    std::optional<std::string> own = UnwrapSupervisorLine(line);
    if (own && !Trim(*own).empty()) log.lines.push_back(*std::move(own));
  }
  return log;
}

EtcdLog ReadEtcdLog(Files& files, const InstalledEtcd& etcd) {
  switch (etcd.runner) {
    case Runner::kService:
      // RKE2's service contains a kubelet, which runs etcd as a static pod.
      return etcd.distribution == kRke2 ? ReadPodLog(files) : ReadServiceLog(etcd.source);
    case Runner::kStaticPod:
      return ReadPodLog(files);
    case Runner::kWorkload:
      if (!etcd.supervisor) break;
      return MakeEtcdLog(etcd.supervisor->Execute(Control::kReadLog),
                         etcd.supervisor->workload().log_command);
    case Runner::kProcess:
      break;
  }
  return {.failure = {Code::kNotFound, "etcd is not a service or a pod"}};
}

Result<std::vector<PodRun>> ReadPodRuns(Files& files, const Files::Path& pods) {
  const EditedTexts none;
  std::multimap<std::pair<std::int64_t, int>, PodRun> by_time;
  for (const char* pod : {"kube-system_etcd-*", "openshift-etcd_etcd-*"}) {
    WARDEN_ASSIGN_OR_RETURN(const auto paths,
                            SettingsFiles(files, none).Match(pods / pod / "etcd/*.log"));
    for (const Files::Path& path : paths) {
      // The kubelet deletes old logs at any time.
      WARDEN_ASSIGN_OR_RETURN(const auto tail, IfPresent(ReadTail(files, path)));
      if (!tail) continue;
      const int restarts = ParseNumber<int>(path.stem().string()).value_or(0);
      by_time.emplace(std::pair(tail->first, restarts),
                      PodRun{restarts, MakeEtcdLog(tail->second, "").lines});
    }
  }
  std::vector<PodRun> runs;
  for (auto& [time, run] : by_time) runs.push_back(std::move(run));
  return runs;
}

EtcdLog ReadPodLog(Files& files, const Files::Path& pods) {
  Result<std::vector<PodRun>> runs = ReadPodRuns(files, pods);
  EtcdLog log{.command = "crictl logs $(crictl ps -a -q -l --name '^etcd$')",
              .failure = runs.status()};
  if (runs.ok() && !runs->empty()) log.lines = std::move(runs->back().lines);
  return log;
}

std::vector<std::string> DescribeLog(const EtcdLog& log) {
  if (log.lines.empty()) return {"the etcd log was not found; try `" + log.command + "`"};
  std::vector<std::string> lines = {"the last lines of the etcd log (`" + log.command +
                                    "` has more):"};
  if (const auto end = FindEtcdEnd(log.lines)) {
    lines.push_back("  " + DescribeEnd(*end));
    return lines;
  }
  for (const std::string& line : std::span(log.lines).last(std::min(kLogLines, log.lines.size())))
    lines.push_back("  " + MessageOfLine(line));
  return lines;
}

}  // namespace warden::machine

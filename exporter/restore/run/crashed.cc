#include "exporter/restore/run/crashed.h"

#include <algorithm>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/wal.h"
#include "exporter/restore/run/plan.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

// etcd starts a new log file after 64 MB; the last record can exceed that by some megabytes.
constexpr std::size_t kLogBytesMax = 256UL << 20;

// Counts the requests in the log after the index. nullopt: the log is missing or unreadable.
std::optional<std::size_t> CountLater(Files& files, const Path& log, std::uint64_t index) {
  const auto entries = files.List(log);
  if (!entries.ok()) return std::nullopt;
  std::vector<std::string> names;
  for (const DirectoryEntry& entry : *entries) {
    if (datadir::IsWalFile(entry.name)) names.push_back(entry.name);
  }
  if (names.empty()) return std::nullopt;
  // Reads from the newest file back to the file that includes the index.
  std::ranges::sort(names, std::greater());
  std::set<std::uint64_t> later;
  for (const std::string& name : names) {
    const auto text = files.ReadAll(log / name, kLogBytesMax);
    if (!text.ok()) return std::nullopt;
    const std::vector<std::uint64_t> requests = datadir::RequestsIn(*text);
    std::ranges::copy_if(requests, std::inserter(later, later.end()),
                         [&](std::uint64_t request) { return request > index; });
    if (!requests.empty() && requests.front() <= index) break;
  }
  return later.size();
}

}  // namespace

std::optional<Finding> RemarkOnLog(Files& files, const Path& database, std::uint64_t index) {
  const Path data_dir = database.parent_path().parent_path().parent_path();
  const bool is_in_place = database == datadir::DatabaseIn(data_dir);
  const Path log = data_dir / "member" / "wal";
  const std::optional<std::size_t> later =
      is_in_place ? CountLater(files, log, index) : std::nullopt;
  if (later == 0) return std::nullopt;
  const std::string what = later ? log.string() + " has " + Count(*later, "request") +
                                       " that this file lacks. They include acknowledged writes, "
                                       "and this restore loses them"
                                 : "if the member crashed, its WAL (member/wal) has acknowledged "
                                   "writes that this file lacks, and this restore loses them";
  const std::string directory = is_in_place ? data_dir.string() : "its data directory";
  return PlanRisk("log", what + ". To keep them, run `snapshot salvage` on " + directory +
                             ", and restore the resulting snapshot instead (after "
                             "this restore, run `restore undo` first)");
}

}  // namespace warden::restore

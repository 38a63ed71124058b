#include "exporter/archive/folders.h"

#include <algorithm>
#include <limits>
#include <tuple>

#include "exporter/backup/manifest.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"

namespace warden::archive {

UploadFolder UploadFolder::For(const SegmentFile& segment, std::int64_t copied,
                               WallTime now) const {
  const bool is_of_other_chain = !name.empty() && name.find(segment.chain) == std::string::npos;
  if (!is_of_other_chain && std::chrono::abs(now - since) < std::chrono::hours(24)) return *this;
  const std::string date = FormatTime(now).substr(0, FormatTime(now).find('T'));
  return {.name = date + "." + segment.chain + "." +
                  std::to_string(std::max(segment.first, copied + 1)),
          .since = now};
}

std::vector<SegmentFile> ParseFolders(const std::vector<std::string>& names) {
  constexpr std::int64_t kEndless = std::numeric_limits<std::int64_t>::max();
  std::vector<SegmentFile> folders;
  for (const std::string& name : names) {
    const std::vector<std::string_view> parts = Split(name, '.');
    if (parts.size() != 3 || !backup::IsId(parts[1])) continue;
    const auto first = ParseNumberIn<std::int64_t>(parts[2], 1, kEndless);
    if (!first) continue;
    folders.push_back({.name = name,
                       .chain = std::string(parts[1]),
                       .first = *first,
                       .last = kEndless,
                       .is_here = false,
                       .is_there = true,
                       .is_folder = true});
  }
  std::ranges::sort(folders, {}, [](const SegmentFile& f) { return std::tie(f.chain, f.first); });
  for (std::size_t i = folders.size(); i-- > 1;) {
    const SegmentFile& next = folders[i];
    if (folders[i - 1].chain != next.chain) continue;
    // After a crash, two folders can begin with the same revision.
    folders[i - 1].last = folders[i - 1].first == next.first ? next.last : next.first - 1;
  }
  return folders;
}

}  // namespace warden::archive

#include "exporter/upkeep/occupancy.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <string_view>

#include "exporter/base/text.h"
#include "exporter/mvcc/census.h"
#include "exporter/mvcc/visible.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::upkeep {
namespace {

constexpr std::size_t kPrefixesShown = 5;

// Counts the pages that a defragmentation writes. etcd puts one entry after the other into a new
// bbolt database, which begins a new page at 90 %, but not before the page has two entries.
class PageCount {
 public:
  explicit PageCount(std::uint64_t page_bytes) : page_bytes_(page_bytes) {}

  void Add(std::uint64_t entry_bytes) {
    constexpr std::uint64_t kElementBytes = 16;
    const std::uint64_t bytes = kElementBytes + entry_bytes;
    if (entries_ >= 2 && used_ + bytes > page_bytes_ * 9 / 10) End();
    used_ += bytes;
    ++entries_;
  }
  // With the pages that lead to those of the entries, about one in a hundred.
  std::uint64_t Bytes() {
    End();
    return (pages_ + pages_ / 100) * page_bytes_;
  }

 private:
  static constexpr std::uint64_t kHeaderBytes = 16;
  void End() {
    if (entries_ > 0) pages_ += (used_ + page_bytes_ - 1) / page_bytes_;
    used_ = kHeaderBytes;
    entries_ = 0;
  }

  const std::uint64_t page_bytes_;
  std::uint64_t pages_ = 0;
  std::uint64_t used_ = kHeaderBytes;
  int entries_ = 0;
};

class PrefixSums {
 public:
  void Add(const mvcc::Entry& entry, bool is_old) {
    PrefixUse& use = Find(mvcc::PrefixOf(entry.record.key));
    use.bytes += entry.raw.size();
    if (is_old) use.old_bytes += entry.raw.size();
  }
  std::vector<PrefixUse> Sorted() const {
    std::vector<PrefixUse> sorted;
    for (const auto& [prefix, use] : uses_) {
      sorted.push_back(use);
      sorted.back().prefix = prefix;
    }
    std::ranges::stable_sort(sorted, std::greater<>(), &PrefixUse::bytes);
    return sorted;
  }

 private:
  PrefixUse& Find(std::string_view prefix) {
    const auto found = uses_.find(prefix);
    if (found != uses_.end()) return found->second;
    return uses_[uses_.size() < mvcc::Census::kPrefixesMax ? std::string(prefix) : ""];
  }

  std::map<std::string, PrefixUse, std::less<>> uses_;
};

}  // namespace

Result<Occupancy> MeasureOccupancy(Files& files, const Files::Path& snapshot, std::int64_t revision,
                                   const std::stop_token& stop) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file,
                          snapshot::OpenStoredFile(files, snapshot));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const snapshot::Extent extent, snapshot::ExtentOf(state.size_bytes));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::KeySpace keys,
                          mvcc::KeySpace::Open(*file, extent.database_bytes));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(keys, revision, stop));
  PageCount all(keys.database().meta().page_size);
  PageCount kept(keys.database().meta().page_size);
  PrefixSums prefixes;
  WARDEN_RETURN_IF_ERROR(keys.ForEach(
      [&](const mvcc::Entry& entry) {
        const bool is_kept = entry.record.revision.main > revision || visible.IsKept(entry.number);
        all.Add(entry.raw.size());
        if (is_kept) kept.Add(entry.raw.size());
        prefixes.Add(entry, !is_kept);
        return true;
      },
      stop));
  return Occupancy{.defragmented_bytes = all.Bytes(),
                   .compacted_bytes = kept.Bytes(),
                   .prefixes = prefixes.Sorted()};
}

std::string DescribePrefixes(const Occupancy& occupancy) {
  std::vector<std::string> texts;
  for (const PrefixUse& use : occupancy.prefixes) {
    if (texts.size() == kPrefixesShown) break;
    const std::string name = use.prefix.empty() ? "(others)" : mvcc::PrintableKey(use.prefix);
    texts.push_back(name + " " + FormatBytes(use.bytes) + " (" + FormatBytes(use.old_bytes) +
                    " of it old versions)");
  }
  return Join(texts, ", ");
}

}  // namespace warden::upkeep

#include "exporter/archive/index.h"

#include <array>
#include <span>

#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/bbolt/page.h"
#include "exporter/bbolt/page_writer.h"

namespace warden::archive {
namespace {

constexpr std::string_view kIndexMagic = "EWIDX1\r\n";
constexpr std::size_t kIndexHeadBytes = kIndexMagic.size() + 32;
constexpr std::size_t kIndexDigestBytes = 64;
constexpr std::size_t kIndexBytesMax = std::size_t{64} << 20;
constexpr std::size_t kCountsBytes = 24;

template <typename Number>
Number NumberAt(std::string_view bytes, std::size_t offset) {
  return bbolt::Load<Number>(std::as_bytes(std::span(bytes)).subspan(offset).data());
}

std::string IndexHeadPrefix(const SegmentFile& file) {
  std::string bytes(kIndexMagic);
  bbolt::AppendInteger(bytes, file.first);
  bbolt::AppendInteger(bytes, file.last);
  return bytes;
}

std::string SignedIndexText(const SegmentFile& file, std::string_view head, std::string_view keys) {
  Sha256 digest;
  digest.Add(head);
  digest.Add(keys);
  return "index " + file.chain + " " + FormatHex(digest.Digest());
}

Result<std::string> EncodeChangedKeys(const Segment& segment) {
  std::map<std::string_view, KeyChanges> changed;
  Status parsed;
  segment.ForEach([&](const ArchivedRevision& revision) {
    parsed = ForEachRecord(revision.content, [&](const ArchivedRecord& record) {
      KeyChanges& changes = changed[record.key()];
      ++(record.is_delete ? changes.deletions : changes.puts);
      changes.bytes += record.record.size();
    });
    return parsed.ok();
  });
  WARDEN_RETURN_IF_ERROR(parsed);
  std::string bytes;
  for (const auto& [key, changes] : changed) {
    bbolt::AppendInteger(bytes, static_cast<std::uint32_t>(key.size()));
    bytes += key;
    for (const std::uint64_t count : {changes.puts, changes.deletions, changes.bytes}) {
      bbolt::AppendInteger(bytes, count);
    }
  }
  return Compress(bytes);
}

}  // namespace

SegmentTimes TimesOf(const Segment& segment) {
  SegmentTimes times;
  segment.ForEach([&](const ArchivedRevision& each) {
    if (each.revision == segment.first()) times.first = each.time;
    times.last = each.time;
    return true;
  });
  return times;
}

Status WriteIndex(const ArchiveStore& store, const SegmentFile& file, const Segment& segment,
                  const DigestKeys& keys) {
  std::string head = IndexHeadPrefix(file);
  const SegmentTimes times = TimesOf(segment);
  for (const WallTime time : {times.first, times.last}) {
    bbolt::AppendInteger(head, std::int64_t{time.time_since_epoch().count()});
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string changed, EncodeChangedKeys(segment));
  const std::string digest = keys.empty() ? std::string(kIndexDigestBytes, '0')
                                          : keys.Make(SignedIndexText(file, head, changed));
  const Files::Path path = store.IndexPath(file);
  WARDEN_RETURN_IF_ERROR(store.files().MakeDirectories(path.parent_path()));
  return WriteAtomically(store.files(), path, head + digest + changed);
}

std::optional<SegmentTimes> ReadIndexTimes(const ArchiveStore& store, const SegmentFile& file) {
  const auto opened = store.files().Open(store.IndexPath(file));
  std::array<std::byte, kIndexHeadBytes> bytes{};
  const Result<std::size_t> count = opened.ok() ? (*opened)->ReadAt(0, bytes) : opened.error();
  const std::string_view head = AsText(bytes);
  if (!count.ok() || *count < head.size() || !head.starts_with(IndexHeadPrefix(file))) {
    return std::nullopt;
  }
  const auto time_at = [&](std::size_t from_end) {
    return WallTime(Nanoseconds(NumberAt<std::int64_t>(head, head.size() - from_end)));
  };
  return SegmentTimes{.first = time_at(16), .last = time_at(8)};
}

Result<ChangedKeys> ReadIndexKeys(const ArchiveStore& store, const SegmentFile& file,
                                  const std::function<bool(std::string_view)>& is_wanted,
                                  const DigestKeys& keys) {
  const Files::Path path = store.IndexPath(file);
  WARDEN_ASSIGN_OR_RETURN(const std::string stored, store.files().ReadAll(path, kIndexBytesMax));
  const Status damaged(Code::kDataLoss, path.string() + ": the index is damaged");
  const std::string_view all = stored;
  if (all.size() < kIndexHeadBytes + kIndexDigestBytes) return damaged;
  const std::string_view packed = all.substr(kIndexHeadBytes + kIndexDigestBytes);
  const bool is_verified =
      keys.empty() || keys.Match(SignedIndexText(file, all.substr(0, kIndexHeadBytes), packed),
                                 stored.substr(kIndexHeadBytes, kIndexDigestBytes));
  if (!is_verified || !all.starts_with(IndexHeadPrefix(file))) return damaged;
  WARDEN_ASSIGN_OR_RETURN(const std::string bytes, Uncompress(packed).WithContext(path.string()));
  ChangedKeys found;
  for (std::string_view rest = bytes; !rest.empty();) {
    if (rest.size() < 4) return damaged;
    const std::size_t counts = 4 + std::size_t{NumberAt<std::uint32_t>(rest, 0)};
    if (rest.size() < counts + kCountsBytes) return damaged;
    if (const std::string_view key = rest.substr(4, counts - 4); is_wanted(key)) {
      found.emplace_hint(found.end(), key,
                         KeyChanges{.puts = NumberAt<std::uint64_t>(rest, counts),
                                    .deletions = NumberAt<std::uint64_t>(rest, counts + 8),
                                    .bytes = NumberAt<std::uint64_t>(rest, counts + 16)});
    }
    rest.remove_prefix(counts + kCountsBytes);
  }
  return found;
}

}  // namespace warden::archive

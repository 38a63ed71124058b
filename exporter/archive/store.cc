#include "exporter/archive/store.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <limits>
#include <optional>
#include <tuple>
#include <utility>

#include "exporter/backup/manifest.h"
#include "exporter/base/number.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/disk/reservation.h"

namespace warden::archive {
namespace {

constexpr std::string_view kCompleteSuffix = ".seg.zst";
constexpr std::string_view kOpenSuffix = ".open";
constexpr std::string_view kChainSuffix = ".json";
constexpr std::size_t kRevisionDigits = 20;
constexpr std::size_t kFileBytesMax = std::size_t{1} << 30;

std::string Digits(std::int64_t revision) {
  std::array<char, kRevisionDigits + 1> digits{};
  std::snprintf(digits.data(), digits.size(), "%020lld", static_cast<long long>(revision));
  return digits.data();
}

std::optional<std::int64_t> RevisionIn(std::string_view digits) {
  if (digits.size() != kRevisionDigits) return std::nullopt;
  return ParseNumberIn<std::int64_t>(digits, 0, std::numeric_limits<std::int64_t>::max());
}

}  // namespace

std::string Hole::Describe() const {
  return "revisions " + std::to_string(first) + " to " + std::to_string(last) + " of chain " +
         chain + " are missing or damaged";
}

std::span<const SegmentFile> ArchiveListing::SegmentsOf(const Chain& chain) const {
  return {std::ranges::lower_bound(segments, chain.id, {}, &SegmentFile::chain),
          std::ranges::upper_bound(segments, chain.id, {}, &SegmentFile::chain)};
}

std::int64_t ArchiveListing::NewestOf(const Chain& chain) const {
  std::int64_t newest = std::max(chain.lowest_base(), chain.covered_revision);
  for (const SegmentFile& segment : SegmentsOf(chain)) newest = std::max(newest, segment.last);
  return newest;
}

const SegmentFile* ArchiveListing::NewestCompleteOf(const Chain& chain) const {
  const SegmentFile* newest = nullptr;
  for (const SegmentFile& segment : SegmentsOf(chain)) {
    if (!segment.is_open && (newest == nullptr || segment.last > newest->last)) newest = &segment;
  }
  return newest;
}

void ArchiveListing::Sort() {
  std::ranges::sort(chains, {}, &Chain::id);
  // A complete segment comes before the open segment that it was made of.
  std::ranges::sort(segments, [](const SegmentFile& a, const SegmentFile& b) {
    return std::tie(a.chain, a.first, a.is_open, b.last) <
           std::tie(b.chain, b.first, b.is_open, a.last);
  });
}

const Chain* ArchiveListing::Find(std::string_view id) const {
  const auto found = std::ranges::find(chains, id, &Chain::id);
  return found == chains.end() ? nullptr : &*found;
}

std::vector<const Chain*> ArchiveListing::ListFollowed(const Chain& chain) const {
  std::vector<const Chain*> followed;
  for (const Chain* each = &chain; each->follows < each->id;) {
    each = Find(each->follows);
    if (each == nullptr) break;
    followed.push_back(each);
  }
  return followed;
}

std::uint64_t ArchiveListing::size_bytes() const {
  std::uint64_t sum = 0;
  for (const SegmentFile& segment : segments) sum += segment.size_bytes;
  return sum;
}

std::string SegmentName(std::string_view chain, std::int64_t first, std::int64_t last) {
  return std::string(chain) + "." + Digits(first) + "-" + Digits(last) +
         std::string(kCompleteSuffix);
}

Result<SegmentFile> ParseSegmentName(const std::string& name) {
  const Status foreign(Code::kInvalidArgument, ToSingleLine(name, 128) + " is not a segment");
  const std::size_t dot = name.find('.');
  SegmentFile file{.name = name, .chain = name.substr(0, dot)};
  if (dot == std::string::npos || !backup::IsId(file.chain)) return foreign;
  std::string_view rest = std::string_view(name).substr(dot + 1);
  const std::optional<std::int64_t> first = RevisionIn(rest.substr(0, kRevisionDigits));
  if (!first) return foreign;
  file.first = *first;
  rest.remove_prefix(kRevisionDigits);
  if (rest == kOpenSuffix) {
    file.is_open = true;
    file.last = std::numeric_limits<std::int64_t>::max();
    return file;
  }
  if (!rest.starts_with('-') || !rest.ends_with(kCompleteSuffix)) return foreign;
  const std::optional<std::int64_t> last =
      RevisionIn(rest.substr(1, rest.size() - 1 - kCompleteSuffix.size()));
  if (!last || *last < file.first) return foreign;
  file.last = *last;
  return file;
}

Files::Path ArchiveStore::OpenPath(std::string_view chain, std::int64_t first) const {
  return directory_ / (std::string(chain) + "." + Digits(first) + std::string(kOpenSuffix));
}

Files::Path ArchiveStore::IndexPath(const SegmentFile& segment) const {
  return directory_ / "index" /
         (segment.chain + "." + Digits(segment.first) + "-" + Digits(segment.last) + ".index");
}

disk::Request ArchiveStore::RequestSpace(disk::Purpose purpose, std::uint64_t bytes) const {
  if (!disk_) return {.purpose = disk::Purpose::kOperator, .bytes = bytes};
  return {.purpose = purpose, .bytes = bytes, .budget = {disk_->min_free, *database_bytes_}};
}

Status ArchiveStore::CheckSpace(disk::Purpose purpose, std::uint64_t bytes) const {
  return disk::CheckSpace(*files_, directory_, RequestSpace(purpose, bytes));
}

Status ArchiveStore::CheckSpaceToRecord(std::uint64_t bytes) const {
  disk::Request request = RequestSpace(disk::Purpose::kOptional, bytes);
  request.borrowed_bytes = *borrowed_bytes_;
  return disk::CheckSpace(*files_, directory_, request);
}

Result<ArchiveListing> ArchiveStore::List() const {
  ArchiveListing listing;
  const auto entries = files_->List(directory_);
  if (entries.status().code() == Code::kNotFound) return listing;
  if (!entries.ok()) return entries.error();
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.is_regular) continue;
    if (Result<SegmentFile> segment = ParseSegmentName(entry.name); segment.ok()) {
      segment->size_bytes = entry.size_bytes;
      listing.segments.push_back(*std::move(segment));
      continue;
    }
    if (!entry.name.ends_with(kChainSuffix)) continue;
    const std::string id = entry.name.substr(0, entry.name.size() - kChainSuffix.size());
    if (!backup::IsId(id)) continue;
    Result<Chain> chain = Load(id);
    if (chain.status().code() == Code::kNotFound) continue;
    if (!chain.ok()) chain = UnreadableChain(id, chain.error().message());
    listing.chains.push_back(*std::move(chain));
  }
  listing.Sort();
  return listing;
}

Result<Chain> ArchiveStore::Load(const std::string& id) const {
  const Files::Path path = directory_ / (id + std::string(kChainSuffix));
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson record, LoadRecord(*files_, path));
  return ReadChain(id, record).WithContext(path.string());
}

Status ArchiveStore::Save(const Chain& chain) const {
  WARDEN_RETURN_IF_ERROR(files_->MakeDirectories(directory_));
  return SaveRecord(*files_, directory_ / (chain.id + std::string(kChainSuffix)), chain);
}

Result<Segment> ParseSegmentFile(const SegmentFile& file, std::string_view bytes) {
  WARDEN_ASSIGN_OR_RETURN(Segment segment, Decompress(bytes));
  if (segment.first() == file.first && segment.last() == file.last) return segment;
  return Status(Code::kDataLoss, "the file has revisions " + std::to_string(segment.first()) +
                                     " to " + std::to_string(segment.last()));
}

Result<Segment> ArchiveStore::Read(const SegmentFile& file) const {
  const Files::Path path = directory_ / file.name;
  Result<std::string> bytes = files_->ReadAll(path, kFileBytesMax);
  if (bytes.ok()) {
    return (file.is_open ? Segment::ParseUnfinished(*std::move(bytes))
                         : ParseSegmentFile(file, *bytes))
        .WithContext(path.string());
  }
  if (bytes.error().code() != Code::kNotFound) return bytes.error();
  WARDEN_ASSIGN_OR_RETURN(const ArchiveListing listing, List());
  for (const SegmentFile& each : listing.segments) {
    const bool has_first = each.chain == file.chain && each.first <= file.first &&
                           file.first <= each.last && !each.is_open;
    if (file.is_open ? has_first : each.Covers(file)) return Read(each);
  }
  return bytes.error();
}

Result<SegmentFile> ArchiveStore::Complete(const SegmentFile& open, const DigestKeys& keys) const {
  WARDEN_ASSIGN_OR_RETURN(const Segment segment, Read(open));
  SegmentFile complete = open;
  if (segment.last() >= segment.first()) {
    complete.is_open = false;
    complete.last = segment.last();
    complete.name = SegmentName(open.chain, segment.first(), segment.last());
    WARDEN_ASSIGN_OR_RETURN(const std::string bytes, Compress(segment.Finish(keys)));
    complete.size_bytes = bytes.size();
    WARDEN_RETURN_IF_ERROR(WriteAtomically(*files_, directory_ / complete.name, bytes));
  }
  WARDEN_RETURN_IF_ERROR(Remove(open));
  return complete;
}

Status ArchiveStore::Remove(const SegmentFile& segment) const {
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(*files_, directory_ / segment.name));
  return segment.is_open ? Status() : RemoveIfThere(*files_, IndexPath(segment));
}

Status ArchiveStore::Remove(const Chain& chain) const {
  const Status removed = files_->Remove(directory_ / (chain.id + std::string(kChainSuffix)));
  return removed.code() == Code::kNotFound ? Status() : removed;
}

}  // namespace warden::archive

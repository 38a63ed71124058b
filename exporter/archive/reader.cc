#include "exporter/archive/reader.h"

#include <algorithm>
#include <map>
#include <utility>

#include "exporter/offsite/trust.h"

namespace warden::archive {
namespace {

constexpr std::size_t kCachedMax = 2;
constexpr std::size_t kCachedBytesMin = std::size_t{256} << 10;
constexpr std::size_t kCachedBytesMax = std::size_t{5} << 20;

// A chain that resumes at the same revision assumes that nothing was written during the pause. That
// is wrong after a VM rollback: the host resumes at revision 100, although the destination shows
// that it had reached 150. The pause is then removed from the chain's first period.
void CutFalsePauses(ArchiveListing& listing) {
  for (Chain& chain : listing.chains) {
    if (chain.follows.empty() || chain.periods.empty()) continue;
    Period& first = chain.periods.front();
    const WallTime begun = chain.begun();
    const auto has_write = [&](const Period& period) {
      return period.to > first.from && period.from < begun &&
             period.last_revision > chain.lowest_base();
    };
    const bool is_false = std::ranges::any_of(listing.chains, [&](const Chain& other) {
      return &other != &chain && other.cluster_id == chain.cluster_id &&
             std::ranges::any_of(other.periods, has_write);
    });
    if (is_false) first.from = std::max(first.from, std::min(begun, first.to));
  }
}

}  // namespace

Result<Segment> ReadSigned(const ArchiveStore& store, const SegmentFile& file,
                           const DigestKeys& keys) {
  WARDEN_ASSIGN_OR_RETURN(Segment segment, store.Read(file));
  if (segment.Prove(keys) != backup::ManifestProof::kForged) return segment;
  return offsite::ForgedFile((store.directory() / file.name).string());
}

bool IsFaultOfFile(const Status& error) {
  return error.code() == Code::kDataLoss || error.code() == Code::kNotFound;
}

Result<ArchiveReader> ArchiveReader::Open(const ArchiveStore* local, RemoteArchive* remote,
                                          DigestKeys keys) {
  ArchiveReader reader;
  reader.local_ = local;
  reader.remote_ = remote;
  reader.keys_ = std::move(keys);
  if (local != nullptr) WARDEN_RETURN_IF_ERROR(reader.ListLocal());
  if (remote != nullptr) WARDEN_RETURN_IF_ERROR(reader.AddRemote());
  const auto read = [&reader](const SegmentFile& file) { return reader.Read(file); };
  if (remote != nullptr) reader.branches_ = SplitOffBranches(reader.listing_, read);
  reader.eras_ = Eras::Find(reader.listing_, read);
  reader.provenance_ = {};
  return reader;
}

ArchiveReader ArchiveReader::OfLine(std::size_t line) const {
  ArchiveReader reader = *this;
  if (line == 0 || line > branches_.size()) return reader;
  reader.listing_ = branches_[line - 1].listing;
  reader.branches_.clear();
  reader.eras_ = Eras::Find(reader.listing_, [&](const SegmentFile& file) { return Read(file); });
  return reader;
}

Status ArchiveReader::ListLocal() {
  // One listing can miss a segment that is being completed. The records come from the first
  // listing, so they refer to no revision that the segments lack.
  WARDEN_ASSIGN_OR_RETURN(listing_, local_->List());
  WARDEN_ASSIGN_OR_RETURN(const ArchiveListing again, local_->List());
  deleted_ = ReadDeleted(*local_);
  std::vector<SegmentFile>& segments = listing_.segments;
  segments.insert(segments.end(), again.segments.begin(), again.segments.end());
  listing_.Sort();
  const auto repeated =
      std::unique(segments.begin(), segments.end(), [](const auto& one, const auto& other) {
        return one.chain == other.chain && one.first == other.first &&
               (other.is_open || one.last == other.last);
      });
  segments.erase(repeated, segments.end());
  for (SegmentFile& file : segments) {
    if (!file.is_open) continue;
    // An open segment is empty until its first sync.
    const Result<Segment> open = local_->Read(file);
    if (!open.ok() && !IsFaultOfFile(open.error())) return open.error();
    file.last = open.ok() ? open->last() : 0;
  }
  std::erase_if(segments, [](const SegmentFile& file) { return file.last < file.first; });
  for (const SegmentFile& file : segments) {
    if (listing_.Find(file.chain) != nullptr) continue;
    const Chain* newer = again.Find(file.chain);
    listing_.chains.push_back(newer != nullptr ? *newer
                                               : UnreadableChain(file.chain, "it is missing"));
  }
  listing_.Sort();
  for (const Chain& chain : listing_.chains) local_chains_.insert(chain.id);
  return {};
}

Status ArchiveReader::AddRemote() {
  const ArchiveListing& remote = remote_->listing();
  for (const Chain& chain : remote.chains) {
    const auto own = std::ranges::find(listing_.chains, chain.id, &Chain::id);
    if (own == listing_.chains.end()) {
      listing_.chains.push_back(chain);
    } else if (own->is_fetched() || own->periods.empty()) {
      *own = chain;  // the local record is a legacy placeholder, or damaged
      local_chains_.erase(chain.id);
    } else if (chain.covered_revision > own->covered_revision &&
               remote_->AuthenticateChain(chain.id).ok()) {
      // This host was rolled back, so only the destination knows how far the chain had reached.
      own->periods = chain.periods;
      own->covered = chain.covered;
      own->covered_revision = chain.covered_revision;
    }
  }
  std::map<std::string, std::size_t> index_by_name;
  for (const SegmentFile& file : listing_.segments)
    index_by_name.emplace(file.name, index_by_name.size());
  for (const SegmentFile& file : remote.segments) {
    if (const auto own = index_by_name.find(file.name); own != index_by_name.end()) {
      listing_.segments[own->second].is_there = true;
      continue;
    }
    listing_.segments.push_back(file);
    if (listing_.Find(file.chain) != nullptr) continue;
    // Earlier versions uploaded no records, so the cluster ID must be read from a segment.
    const Result<Segment> first = remote_->Read(file);
    if (!first.ok() && IsFaultOfFile(first.error())) continue;
    Chain chain{.id = file.chain,
                .cluster_id = first.ok() ? first->header().cluster_id : 0,
                .after = file.first - 1,
                .fetched_from = remote_->destination().name};
    chain.periods = {AssumePeriod(chain)};
    if (!first.ok()) refusal_ = first.error();
    listing_.chains.push_back(std::move(chain));
  }
  listing_.Sort();
  CutFalsePauses(listing_);
  return {};
}

std::int64_t ArchiveReader::DeletedUntil(const Chain& chain) const {
  const auto own = listing_.SegmentsOf(chain);
  const std::int64_t before_first = own.empty() ? listing_.NewestOf(chain) : own.front().first - 1;
  // Another host applies retention to a fetched chain, so it begins with its first file.
  if (chain.is_fetched()) return before_first;
  if (remote_ == nullptr) return DeletedLocallyUntil(chain);
  return std::clamp(before_first, deleted_.ExpiredUntil(chain.id), DeletedLocallyUntil(chain));
}

std::int64_t ArchiveReader::DeletedLocallyUntil(const Chain& chain) const {
  const auto until = deleted_.until.find(chain.id);
  return until == deleted_.until.end() ? 0 : until->second;
}

bool ArchiveReader::IsAdmitted(const Chain& chain) const {
  return local_chains_.contains(chain.id) || remote_->AuthenticateChain(chain.id).ok();
}

Status ArchiveReader::Admit(const Chain& chain) const {
  if (chain.is_fetched()) provenance_.fetched_from = chain.fetched_from;
  if (local_chains_.contains(chain.id)) return {};
  const Result<backup::ManifestProof> signature = remote_->AuthenticateChain(chain.id);
  if (signature.status().code() == Code::kNotFound) {
    provenance_.lacks_record = true;
    return {};
  }
  if (signature.ok() && *signature == backup::ManifestProof::kUnsigned)
    provenance_.is_unsigned = true;
  return signature.status();
}

Result<Segment> ArchiveReader::Read(const SegmentFile& file, Caching caching) const {
  if (const Chain* chain = listing_.Find(file.chain)) WARDEN_RETURN_IF_ERROR(Admit(*chain));
  const auto cached = std::ranges::find(cache_, file.name, &Cached::name);
  Cached read = cached != cache_.end() ? *cached : ReadUncached(file);
  Result<Segment>& segment = read.segment;
  const bool is_cacheable = segment.ok() ? segment->size_bytes() >= kCachedBytesMin &&
                                               segment->size_bytes() <= kCachedBytesMax
                                         : segment.error().code() == Code::kDataLoss;
  if (caching == Caching::kOn && cached == cache_.end() && is_cacheable && !file.is_open) {
    if (cache_.size() == kCachedMax) cache_.pop_front();
    cache_.push_back(read);
  }
  if (read.was_fetched) provenance_.fetched_from = remote_->destination().name;
  // Open segments exist only on this host, and are signed when they are completed.
  if (segment.ok() && !file.is_open && segment->Prove(keys_) == backup::ManifestProof::kUnsigned) {
    provenance_.is_unsigned = true;
  }
  return std::move(segment);
}

ArchiveReader::Cached ArchiveReader::ReadUncached(const SegmentFile& file) const {
  Cached read{.name = file.name, .segment = Status(Code::kNotFound, file.name + " is missing")};
  if (file.is_here) read.segment = ReadSigned(*local_, file, keys_);
  read.was_fetched = !read.segment.ok() && file.is_there;
  if (read.was_fetched) read.segment = remote_->Read(file);
  return read;
}

std::optional<SegmentTimes> ArchiveReader::GuessTimes(const SegmentFile& file) const {
  return file.is_here ? ReadIndexTimes(*local_, file) : std::nullopt;
}

std::optional<ChangedKeys> ArchiveReader::ReadKeys(
    const SegmentFile& file, const std::function<bool(std::string_view)>& is_wanted) const {
  if (!file.is_here || file.is_open) return std::nullopt;
  Result<ChangedKeys> keys = ReadIndexKeys(*local_, file, is_wanted, keys_);
  return keys.ok() ? std::optional(*std::move(keys)) : std::nullopt;
}

Status ArchiveReader::Prefetch(const std::vector<SegmentFile>& files) const {
  std::vector<std::string> names;
  for (const SegmentFile& file : files) {
    if (!file.is_here) names.push_back(file.name);
  }
  return names.empty() ? Status() : remote_->Prefetch(names);
}

}  // namespace warden::archive

#include "exporter/archive/segment_collection.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warden::archive {
namespace {

using offsite::ObjectState;

// Bounds the scratch space of a check.
constexpr std::size_t kCheckBatchFiles = 200;
constexpr std::uint64_t kCheckBatchBytes = std::uint64_t{64} << 20;
// New segments wait during a reconciliation, so a backlog of merges is split across several.
constexpr std::size_t kReplacedPartsMax = 3'000;
constexpr std::uint64_t kReplacementBytesMax = std::uint64_t{32} << 20;

// Whether a local segment has different contents for one of the copy's revisions.
bool Contradicts(const ArchiveStore& store, const ArchiveListing& listing, const SegmentFile& file,
                 std::string_view bytes) {
  const Result<Segment> copy = ParseSegmentFile(file, bytes);
  if (!copy.ok()) return false;
  return std::ranges::any_of(listing.segments, [&](const SegmentFile& own) {
    const bool overlaps =
        own.chain == file.chain && own.first <= file.last && file.first <= own.last;
    if (!own.is_here || !overlaps) return false;
    const Result<Segment> segment = store.Read(own);
    return segment.ok() && !Agree(*copy, *segment);
  });
}

}  // namespace

SegmentCollection::SegmentCollection(const Context& context) : context_(context) {
  for (const std::string& name : context_.expired) listing_[name] = ObjectState::kListed;
  for (const Chain& chain : context_.archive.listing().chains) {
    const auto until = context_.state.until.find(chain.id);
    if (!chain.is_fetched() && until != context_.state.until.end()) AddChain(chain, until->second);
  }
}

void SegmentCollection::AddChain(const Chain& chain, std::int64_t until) {
  std::optional<std::size_t> widest;  // the last group with a local file
  for (const SegmentFile& file : context_.archive.listing().SegmentsOf(chain)) {
    if (file.is_open || file.last <= context_.archive.DeletedLocallyUntil(chain)) continue;
    if (file.is_there) listing_[file.name] = ObjectState::kListed;
    // Later local segments are still pending, and later copies come from before a rollback.
    if ((file.is_here ? file.first : file.last) > until) continue;
    const SegmentFile* source = file.is_here ? &file : nullptr;
    if (widest && groups_[*widest].file->Covers(file)) {
      if (!file.is_there) continue;
      groups_[*widest].parts.push_back(&file);
      if (source == nullptr) source = groups_[*widest].file;
    } else {
      if (file.is_here) widest = groups_.size();
      groups_.push_back({.file = &file});
    }
    entries_[file.name] = {.file = &file, .source = source};
  }
}

bool SegmentCollection::IsStored(const SegmentFile& file) const {
  const auto found = listing_.find(file.name);
  return found != listing_.end() && found->second != ObjectState::kDamaged;
}

bool SegmentCollection::IsCoveredByParts(const Group& group) const {
  std::int64_t reached = group.file->first - 1;
  for (const SegmentFile* part : group.parts) {
    if (IsStored(*part) && part->first <= reached + 1) reached = std::max(reached, part->last);
  }
  return reached >= std::min(group.file->last, context_.state.until.at(group.file->chain));
}

bool SegmentCollection::IsIntactLocally(const SegmentFile* file) {
  if (file == nullptr || !file->is_here) return false;
  const auto [entry, is_new] = is_intact_locally_.try_emplace(file->name);
  const ArchiveDestination& destination = context_.destination;
  if (is_new) entry->second = ReadSigned(destination.store(), *file, destination.keys()).ok();
  return entry->second;
}

bool SegmentCollection::IsSuspect(const SegmentFile& file) const {
  return context_.options.Suspects(file) || entries_.at(file.name).source == nullptr;
}

// A part that this host did not upload may come from a clone, so its contents must agree. The
// exception is a chain without a writer: it comes from a release that stored no upload digests, and
// nothing appends to it.
bool SegmentCollection::MayReplace(const SegmentFile& part) const {
  if (remote().HasUploadDigest(part) || listing_.at(part.name) == ObjectState::kVerified)
    return true;
  return !remote().CanCheck(part) && context_.archive.listing().Find(part.chain)->writer.empty();
}

Result<offsite::Survey> SegmentCollection::TakeSurvey() {
  offsite::Survey survey{.listing = listing_, .scrub = context_.options.scrub};
  for (const std::string& name : context_.expired) {
    survey.wanted.push_back({.name = name, .is_expired = true});
  }
  std::size_t replaced_parts = 0;
  std::uint64_t replacement_bytes = 0;
  has_more_merges_ = false;
  for (const Group& group : groups_) {
    const SegmentFile& file = *group.file;
    const bool is_due = context_.options.merges && !group.parts.empty() &&
                        file.last <= context_.state.until.at(file.chain);
    const bool fits =
        replaced_parts < kReplacedPartsMax && replacement_bytes < kReplacementBytesMax;
    has_more_merges_ = has_more_merges_ || (is_due && !fits);
    // If the merged segment is damaged, its parts are the only good copy.
    const bool merges = is_due && fits && IsIntactLocally(&file);

    offsite::Item item{.name = file.name, .is_suspect = IsSuspect(file)};
    for (const SegmentFile* part : group.parts) {
      const bool needs_comparison = merges && !MayReplace(*part);
      survey.wanted.push_back(
          {.name = part->name, .is_suspect = needs_comparison || IsSuspect(*part)});
      if (!IsStored(*part) || (merges && !needs_comparison)) item.replaces.push_back(part->name);
    }
    replaced_parts += item.replaces.size();
    if (!item.replaces.empty()) replacement_bytes += file.size_bytes;
    if (!IsStored(file)) {
      if (listing_.contains(file.name) || !IsCoveredByParts(group)) repairs_.insert(file.name);
      const bool is_needed = repairs_.contains(file.name) || !item.replaces.empty();
      item.has_source = is_needed && IsIntactLocally(&file);
    }
    survey.wanted.push_back(std::move(item));
  }
  return survey;
}

Status SegmentCollection::AddToBatch(const SegmentFile& file, UploadBatch& batch,
                                     const Deadline& deadline) {
  Status added = batch.Add(file, "", deadline);
  if (added.code() != Code::kNotFound) return added;
  // The segment has just been merged or pruned.
  WARDEN_ASSIGN_OR_RETURN(const ArchiveListing local, context_.destination.store().List());
  for (const SegmentFile& merged : local.segments) {
    if (merged.name == file.name) return added;
    if (merged.Covers(file) && repairs_.contains(file.name)) context_.report.has_more = true;
  }
  return added.WithCode(Code::kAborted);
}

Status SegmentCollection::Upload(const offsite::Names& names) {
  for (auto next = names.begin(); next != names.end();) {
    UploadBatch batch = context_.destination.NewBatch();
    offsite::Names sent;
    for (; next != names.end() && !batch.is_full(); ++next) {
      const Status added = AddToBatch(*entries_.at(*next).file, batch, context_.deadline);
      if (added.code() == Code::kAborted) continue;
      WARDEN_RETURN_IF_ERROR(added);
      sent.push_back(*next);
    }
    WARDEN_RETURN_IF_ERROR(batch.Send(context_.deadline));
    for (const std::string& name : sent) {
      listing_[name] = ObjectState::kListed;
      if (!repairs_.contains(name)) continue;
      context_.report.repairs.push_back(
          fmt::format("{} was copied again to {}", name, remote().destination().name));
    }
  }
  // Readers find a merged segment through the listing, so it is read back the same way.
  WARDEN_ASSIGN_OR_RETURN(relisted_, context_.destination.OpenRemote(context_.options.identity_file,
                                                                     context_.deadline));
  return {};
}

Status SegmentCollection::CheckOne(const Entry& entry) {
  const SegmentFile& file = *entry.file;
  const ArchiveStore& store = context_.destination.store();
  CheckReport& report = context_.report;
  const bool has_source = IsIntactLocally(entry.source);
  Status copy = remote().CompareWithUploadDigest(file);
  const bool is_recorded = copy.ok();
  if (copy.code() == Code::kNotFound || (is_recorded && !has_source)) {
    const Result<std::string> bytes = remote().ReadFile(file);
    if (!is_recorded) copy = bytes.status();
    if (bytes.ok() && !is_recorded &&
        Contradicts(store, context_.archive.listing(), file, *bytes)) {
      report.faults.push_back(file.name +
                              " differs from the local archive because a clone of this host wrote "
                              "it; restart the daemon");
      return {};
    }
    // Without a record or a signature, the copy must not gain the trust of a local file.
    if (bytes.ok() && !has_source && (is_recorded || !context_.destination.keys().empty())) {
      WARDEN_RETURN_IF_ERROR(WriteAtomically(store.files(), store.directory() / file.name, *bytes));
      report.repairs.push_back(file.name + " was fetched again from " +
                               remote().destination().name);
    }
  }
  const Code code = copy.code();
  if (code == Code::kInvalidArgument || code == Code::kFailedPrecondition) {
    ++report.unchecked;
    return {};
  }
  if (code == Code::kDataLoss || code == Code::kUnauthenticated) {
    // The daemon may have replaced the segment since the listing.
    if (remote().FindReplacement(file).ok()) return {};
    listing_[file.name] = ObjectState::kDamaged;
  } else if (!copy.ok()) {
    return copy;
  } else if (is_recorded || has_source) {
    listing_[file.name] = ObjectState::kVerified;
  }
  checked_.insert(file.name);
  return {};
}

Status SegmentCollection::Check(const offsite::Names& names) {
  for (auto next = names.begin(); next != names.end();) {
    offsite::Names batch;
    std::uint64_t bytes = 0;
    for (; next != names.end() && batch.size() < kCheckBatchFiles && bytes < kCheckBatchBytes;
         ++next) {
      const SegmentFile& file = *entries_.at(*next).file;
      if (remote().CanCheck(file)) {
        batch.push_back(file.name);
        bytes += file.size_bytes;
      } else {
        ++context_.report.unchecked;
      }
    }
    remote().RemoveDownloads();
    WARDEN_RETURN_IF_ERROR(remote().Prefetch(batch));
    for (const std::string& name : batch) WARDEN_RETURN_IF_ERROR(CheckOne(entries_.at(name)));
  }
  return {};
}

Status SegmentCollection::Delete(const offsite::Names& names) {
  const std::set<std::string> removed(names.begin(), names.end());
  WARDEN_RETURN_IF_ERROR(remote().Remove(removed, context_.deadline));
  if (has_more_merges_) context_.report.has_more = true;
  return context_.destination.ForgetUploads(
      [&](const std::string& name) { return removed.contains(name); });
}

void SegmentCollection::FinishReport() {
  CheckReport& report = context_.report;
  report.checked = checked_.size();
  const auto condition = [&](const SegmentFile& file) {
    return IsStored(file) ? SegmentCondition::kGood : SegmentCondition::kDamaged;
  };
  const ArchiveReader& archive = context_.archive;
  for (const Chain& chain : archive.listing().chains) {
    const auto until = context_.state.until.find(chain.id);
    if (chain.is_fetched() || until == context_.state.until.end()) continue;
    const std::int64_t after = std::max(chain.RecordedAfter(), archive.DeletedLocallyUntil(chain));
    for (const Hole& hole : FindHoles(chain.id, archive.listing().SegmentsOf(chain), after,
                                      until->second, condition)) {
      report.holes.push_back(hole);
      report.faults.push_back(hole.Describe());
    }
  }
}

}  // namespace warden::archive

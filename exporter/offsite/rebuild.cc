#include "exporter/offsite/rebuild.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "exporter/backup/changes.h"
#include "exporter/backup/id_part.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/base/text.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/hosts.h"
#include "exporter/offsite/mounted.h"
#include "exporter/offsite/rclone_errors.h"
#include "exporter/offsite/store.h"

namespace warden::offsite {
namespace {

Result<std::string> ReadText(const Rclone& rclone, const std::string& id,
                             const Deadline& deadline) {
  return rclone.Read(backup::ManifestName(id), backup::kManifestBytesMax, deadline);
}

Result<FoundCopy> ReadCopy(const Rclone& rclone, const std::string& id, const SizesByName& sizes,
                           const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(std::string text, ReadText(rclone, id, deadline));
  return ParseCopy(std::move(text), id, sizes);
}

std::string NameOf(const std::string& id, const config::DestinationConfig& destination) {
  return "copy " + id + " at " + destination.name;
}

// What this machine knows of the copies at one destination.
class KnownCopies {
 public:
  static Result<KnownCopies> Read(const CopySource& source,
                                  const config::DestinationConfig& destination, Files& files) {
    KnownCopies known(source, destination, files);
    WARDEN_ASSIGN_OR_RETURN(known.keys_, DigestKeys::Read(source.manifest_key_file));
    WARDEN_ASSIGN_OR_RETURN(known.records_, known.store_.summary().Read(backup::Freshness::kNames));
    known.place_ = known.store_.State().remote;
    return known;
  }

  const std::vector<backup::Brief>& records() const { return records_->backups; }
  Result<backup::Manifest> FindRecord(const std::string& id) const { return store_.Find(id); }
  // Returns kUnavailable if copies were recorded there, and the destination has no copy at all.
  Status CheckHasAny(const SizesByName& sizes) const {
    const bool is_elsewhere = !place_.empty() && place_ != destination_.remote;
    const bool has_any = std::ranges::any_of(
        sizes, [](const auto& file) { return !IdOfManifest(file.first).empty(); });
    if (records().empty() || is_elsewhere || has_any) return {};
    return LostCopies(destination_, records().size(), "has none now");
  }
  // Whether the record of a copy with a fault stays. `read` is the result of reading the manifest
  // at the destination.
  bool Keeps(const std::string& id, const Status& read, bool is_there,
             const Deadline& deadline) const {
    // An unreadable manifest does not mean that the copy is wrong.
    if (!read.ok() && read.code() != Code::kNotFound) return true;
    if (!is_there) return false;
    // If the backup can be copied again, the record of a wrong copy is deleted. Otherwise only the
    // record can show that the copy is wrong.
    const auto here = backup::ReadManifest(files_, source_.directory, id);
    // With a wrong key on this machine, a new copy would have no signature.
    return !here.ok() || !here->verified() ||
           backup::IsForged(files_, source_.directory, id, keys_) ||
           !IsIntact(source_, *here, files_, deadline);
  }
  // Returns an error if this machine has the same file in quarantine: then FetchBackup refuses it.
  Status CheckQuarantine(const std::string& id, const Deadline& deadline) const {
    const auto here = backup::ReadManifest(files_, source_.directory, id);
    if (!here.ok() || here->quarantined.empty()) return {};
    if (!IsIntact(source_, *here, files_, deadline)) return {};
    return {Code::kFailedPrecondition,
            "the backup is quarantined on this host (" + here->quarantined + ")"};
  }
  // Compares the copy with its record, or else with the backup of this machine.
  Status Check(const FoundCopy& copy, Unproven unproven) const {
    const auto here = backup::ReadManifest(files_, source_.directory, copy.manifest.id);
    WARDEN_ASSIGN_OR_RETURN(const auto record, IfPresent(FindRecord(copy.manifest.id)));
    const backup::Manifest* known = record ? &*record : nullptr;
    const bool is_forged = backup::IsForged(files_, source_.directory, copy.manifest.id, keys_);
    if (known == nullptr && here.ok() && !is_forged) known = &*here;
    return CheckFound(copy.manifest, backup::Prove(copy.text, keys_), known, destination_,
                      unproven);
  }

 private:
  KnownCopies(const CopySource& source, const config::DestinationConfig& destination, Files& files)
      : source_(source),
        destination_(destination),
        files_(files),
        store_(files, source.directory, destination.name) {}

  const CopySource& source_;
  const config::DestinationConfig& destination_;
  Files& files_;
  DigestKeys keys_;
  DestinationStore store_;
  backup::SummaryPtr records_;
  std::string place_;  // where the recorded copies are; empty: unknown
};

// Learns the pins and quarantines. The operator has asked for the copies that are there, and so has
// accepted the loss of the others.
Status UpdateLedger(const CopySource& source, const config::DestinationConfig& destination,
                    DestinationStore& store, Files& files, const Deadline& deadline) {
  Destination there(source, destination, files);
  WARDEN_RETURN_IF_ERROR(there.Look(deadline));
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr copies,
                          store.summary().Read(backup::Freshness::kNames));
  Ledger ledger = store.ReadLedger();
  ledger.skipped.clear();
  ledger.inspected.reset();  // the daemon reconciles at its next poll
  for (const backup::Brief& copy : copies->backups) ledger.Learn(there.records(), copy);
  std::erase_if(ledger.lost, [&](const auto& each) { return copies->Find(each.first) == nullptr; });
  return store.SaveLedger(ledger);
}

// A stopped host never corrects its record, so the accepted losses would be reported again.
Status AcceptLossesOfStoppedHosts(Files& files, const Files::Path& directory,
                                  const std::string& destination,
                                  const std::set<std::string>& found) {
  WARDEN_ASSIGN_OR_RETURN(HostTable hosts, HostTable::Load(files, directory, destination));
  const std::set<std::string> pruned = hosts.ListPruned();
  const auto is_lost = [&](const std::string& id) {
    return !found.contains(id) && !pruned.contains(id);
  };
  std::size_t accepted = 0;
  for (KnownHost& host : hosts.others) {
    if (hosts.IsStopped(host)) accepted += std::erase_if(host.record.uploaded, is_lost);
  }
  return accepted == 0 ? Status() : hosts.Save(files, directory, destination);
}

// Returns the ids of the copies, the newest first.
std::vector<std::string> IdsIn(const SizesByName& sizes) {
  std::vector<std::string> ids;
  for (const auto& [name, size] : sizes) {
    if (std::string id = IdOfManifest(name); !id.empty()) ids.push_back(std::move(id));
  }
  std::ranges::sort(ids, std::ranges::greater());
  return ids;
}

}  // namespace

Result<FoundCopy> ParseCopy(std::string text, const std::string& id, const SizesByName& sizes) {
  WARDEN_ASSIGN_OR_RETURN(backup::Manifest copy, backup::ParseManifest(text));
  if (copy.id != id || !copy.stored) {
    return Status(Code::kDataLoss, "the manifest belongs to another backup");
  }
  const auto size = sizes.find(copy.stored->file);
  if (size == sizes.end()) {
    return Status(Code::kDataLoss, "the file " + copy.stored->file + " is missing");
  }
  if (size->second != copy.stored->size_bytes) {
    return Status(Code::kDataLoss, "the file has " + std::to_string(size->second) +
                                       " bytes instead of " +
                                       std::to_string(copy.stored->size_bytes));
  }
  return FoundCopy{.manifest = std::move(copy), .text = std::move(text)};
}

// A directory that is not there holds nothing; a remote that is not configured is an error.
Result<SizesByName> ListDestination(const config::DestinationConfig& destination,
                                    const Deadline& deadline) {
  const Rclone rclone = MakeRclone(destination);
  SizesByName sizes;
  const Result<std::vector<RemoteFile>> files = rclone.List(deadline);
  if (!files.ok()) {
    const std::string remote = RemoteName(destination.remote);
    // A directory of this machine that is gone may be a mount that is missing; a missing bucket, a
    // name that is misspelt.
    if (files.error().code() != Code::kNotFound || files.error().Is(kRemoteUnknown) ||
        remote.empty()) {
      return files.error();
    }
    WARDEN_ASSIGN_OR_RETURN(const bool has_buckets, rclone.HasBuckets(deadline));
    if (!has_buckets) return sizes;
    return Status(Code::kNotFound, destination.remote + ": the bucket does not exist", {},
                  kRemoteNoBucket);
  }
  for (const RemoteFile& file : *files) sizes[file.name] = file.size_bytes;
  return sizes;
}

Result<CopiesThere> AskForCopies(const config::DestinationConfig& destination,
                                 const Deadline& deadline,
                                 const std::function<bool(const std::string&)>& skip) {
  constexpr int kTriesMax = 10;
  const Rclone rclone = MakeRclone(destination);
  WARDEN_ASSIGN_OR_RETURN(const SizesByName sizes, ListDestination(destination, deadline));
  std::vector<std::string> ids = IdsIn(sizes);
  if (skip) std::erase_if(ids, skip);
  CopiesThere there{.count = ids.size(), .newest = std::nullopt};
  int tries = 0;
  for (auto id = ids.begin(); id != ids.end() && !there.newest && tries++ < kTriesMax; ++id) {
    Result<std::string> text = ReadText(rclone, *id, deadline);
    if (IsAboutDestination(text.status().code())) return text.error();
    if (!text.ok()) {
      there.unread = text.error();
      continue;
    }
    auto copy = ParseCopy(*std::move(text), *id, sizes).IgnoreError("a damaged copy is unusable");
    if (copy && copy->manifest.quarantined.empty()) there.newest = *std::move(copy);
  }
  return there;
}

Result<FoundCopy> AskForNewest(const CopySource& source,
                               const config::DestinationConfig& destination, Unproven unproven,
                               Files& files, const Deadline& deadline,
                               std::vector<std::string>& refused) {
  WARDEN_ASSIGN_OR_RETURN(const KnownCopies known, KnownCopies::Read(source, destination, files));
  Destination there(source, destination, files);
  WARDEN_RETURN_IF_ERROR(there.Look(deadline));
  WARDEN_ASSIGN_OR_RETURN(const ClusterIds strangers, there.FindStrangers());
  const Rclone rclone = MakeRclone(destination);
  WARDEN_ASSIGN_OR_RETURN(const SizesByName sizes, ListDestination(destination, deadline));
  constexpr std::size_t kRefusedMax = 50;
  const SystemClock clock;
  const WallTime now = clock.Now();
  SteadyTime::duration reading{};  // time spent on files of this machine, which is not limited
  Status first(Code::kNotFound, "destination " + destination.name + " has no copy");
  std::optional<FoundCopy> from_future;  // the newest
  std::size_t newer_than_future = 0;     // refused copies that are newer than `from_future`
  for (const std::string& id : IdsIn(sizes)) {
    if (refused.size() == kRefusedMax) break;
    Result<FoundCopy> copy =
        ReadCopy(rclone, id, sizes, {.at = deadline.at + reading, .stop = deadline.stop});
    Status fault = copy.status();
    if (copy.ok()) there.records().ApplyMarks(copy->manifest);
    if (copy.ok() && strangers.contains(copy->manifest.cluster_id)) {
      fault = {Code::kFailedPrecondition,
               "it belongs to another cluster, " + FormatId(copy->manifest.cluster_id)};
    } else if (copy.ok() && !copy->manifest.quarantined.empty()) {
      fault = {Code::kFailedPrecondition, "it is quarantined (" + copy->manifest.quarantined + ")"};
    } else if (copy.ok()) {
      fault = known.Check(*copy, unproven);
      const SteadyTime start = clock.Steady();
      if (fault.ok()) fault = known.CheckQuarantine(id, deadline);
      reading += clock.Steady() - start;
    }
    if (fault.ok() && copy->manifest.IsFromFuture(now)) {
      if (!from_future) {
        from_future = *copy;
        newer_than_future = refused.size();
      }
      fault = {Code::kFailedPrecondition,
               "it is dated in the future, at " + FormatTime(copy->manifest.created),
               "check this host's clock, or specify the ID to restore this copy"};
    }
    if (fault.ok()) return copy;
    // The reason for the newest copy helps more than that the time is over.
    if (IsAboutDestination(fault.code())) return refused.empty() ? fault : first;
    // A manifest there can contain line breaks.
    const Status reason = fault.WithCause(ToSingleLine(fault.cause()));
    if (refused.empty()) first = reason.WithContext(NameOf(id, destination));
    refused.push_back(reason.WithContext("copy " + id).message());
  }
  // The clock of this machine can be the wrong one.
  if (from_future) {
    refused.resize(newer_than_future);
    return *std::move(from_future);
  }
  return first;
}

Result<FoundCopy> AskForCopy(const config::DestinationConfig& destination,
                             const std::string& id_or_part, const Deadline& deadline) {
  const std::string name = NameOf(id_or_part, destination);
  const Rclone rclone = MakeRclone(destination);
  const Result<SizesByName> sizes = ListDestination(destination, deadline);
  if (!sizes.ok()) return sizes.error().WithContext(name);
  WARDEN_ASSIGN_OR_RETURN(const std::string id, backup::CompleteId(id_or_part, IdsIn(*sizes)));
  if (!sizes->contains(backup::ManifestName(id))) {
    return Status(Code::kNotFound,
                  "destination " + destination.name + " has no copy of backup " + id);
  }
  return ReadCopy(rclone, id, *sizes, deadline).WithContext(name);
}

Status RecordFound(const CopySource& source, const FoundCopy& copy,
                   const config::DestinationConfig& destination, Unproven unproven,
                   const CopyContext& context) {
  const std::string& id = copy.manifest.id;
  DestinationStore store(context.env.files, source.directory, destination.name);
  // No lock is needed to add a record: it is written atomically, and claims nothing.
  WARDEN_ASSIGN_OR_RETURN(const KnownCopies known,
                          KnownCopies::Read(source, destination, context.env.files));
  WARDEN_RETURN_IF_ERROR(known.Check(copy, unproven).WithContext(NameOf(id, destination)));
  WARDEN_ASSIGN_OR_RETURN(const auto record, IfPresent(known.FindRecord(id)));
  if (record) return {};
  return store.RecordText(id, copy.text);
}

Result<Rebuilt> RebuildStore(const CopySource& source, const config::DestinationConfig& destination,
                             const RebuildOptions& options, const CopyContext& context,
                             const Deadline& deadline) {
  DestinationStore store(context.env.files, source.directory, destination.name);
  const Result<std::unique_ptr<FileLock>> lock = store.Lock();
  const bool only_adds = lock.status().code() == Code::kFailedPrecondition &&
                         !options.hands_to_retention && !options.updates_ledger;
  if (!lock.ok() && !only_adds) return lock.error().WithContext("destination " + destination.name);
  WARDEN_ASSIGN_OR_RETURN(const KnownCopies known,
                          KnownCopies::Read(source, destination, context.env.files));
  const Rclone rclone = MakeRclone(destination);
  SizesByName sizes;
  if (!options.forget_all || !IsAbsent(destination, context.env.files)) {
    WARDEN_ASSIGN_OR_RETURN(sizes, ListDestination(destination, deadline));
  }
  if (!options.forget_all) {
    WARDEN_RETURN_IF_ERROR(CheckIsMounted(destination, store, context.env.files));
    WARDEN_RETURN_IF_ERROR(known.CheckHasAny(sizes));
  }
  Rebuilt rebuilt;
  std::set<std::string> found;
  Status unread;  // why the first manifest could not be read
  bool has_read = false;
  RemoteManifests manifests(rclone, context.env.files, source.directory / backup::kSpoolName,
                            deadline);
  const std::vector<std::string> all = IdsIn(sizes);
  const std::vector<std::string> ids = options.only ? manifests.Choose(all, *options.only) : all;
  rebuilt.is_partial = ids.size() < all.size();
  manifests.Prefetch(ids, options.progress == nullptr
                              ? ByteProgress()
                              : options.progress->Measure("download the manifests"));
  for (const std::string& id : ids) {
    Result<std::string> text = manifests.Read(id);
    const Status read = text.status();
    if (IsAboutDestination(read.code())) return read;
    has_read = has_read || read.ok();
    if (unread.ok()) unread = read;
    const Result<FoundCopy> copy =
        text.ok() ? ParseCopy(*std::move(text), id, sizes) : Result<FoundCopy>(read);
    const Status fault = copy.ok() ? known.Check(*copy, options.unproven) : copy.status();
    if (!fault.ok()) {
      rebuilt.complaints.push_back(backup::ManifestName(id) + ": " + ToSingleLine(fault.message()));
    }
    if (const Result<backup::Manifest> record = known.FindRecord(id); record.ok()) {
      const bool is_there = copy.ok() || sizes.contains(record->stored->file);
      if (fault.ok() || known.Keeps(id, read, is_there, deadline)) found.insert(id);
    } else if (record.error().code() != Code::kNotFound) {
      found.insert(id);  // an unreadable record stays, and Check has complained about it
    } else if (fault.ok()) {
      WARDEN_RETURN_IF_ERROR(store.RecordText(id, copy->text));
      found.insert(id);
      rebuilt.learnt.push_back(id);
    }
  }
  if (!has_read && !unread.ok()) return unread;
  rebuilt.found = found.size();
  if (only_adds) return rebuilt;
  for (const backup::Brief& record : known.records()) {
    const bool is_unread = rebuilt.is_partial && sizes.contains(backup::ManifestName(record.id)) &&
                           !std::ranges::binary_search(ids, record.id, std::greater());
    if (is_unread || found.contains(record.id)) continue;
    WARDEN_RETURN_IF_ERROR(store.Forget(record.id));
    rebuilt.forgotten.push_back(record.id);
  }
  if (options.hands_to_retention) {
    WARDEN_RETURN_IF_ERROR(
        AcceptLossesOfStoppedHosts(context.env.files, source.directory, destination.name, found));
    WARDEN_ASSIGN_OR_RETURN(Claims claims, store.ReadClaims());
    std::erase_if(claims.expected, [&](const std::string& id) { return !found.contains(id); });
    std::erase_if(found, [&](const std::string& id) { return claims.Has(id); });
    claims.adopted.merge(found);
    WARDEN_RETURN_IF_ERROR(store.SaveClaims(claims));
  }
  if (options.updates_ledger)
    WARDEN_RETURN_IF_ERROR(UpdateLedger(source, destination, store, context.env.files, deadline));
  // It is known to be of this place now.
  CopyState state = store.State();
  RememberLocation(destination, context.env.files, state);
  WARDEN_RETURN_IF_ERROR(store.SaveState(state));
  return rebuilt;
}

}  // namespace warden::offsite

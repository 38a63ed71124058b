#include "exporter/offsite/host_exchange.h"

#include <algorithm>
#include <random>
#include <utility>

#include "exporter/backup/loss_record.h"
#include "exporter/base/host.h"
#include "exporter/base/record_store.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/offsite/copy_retention.h"
#include "exporter/offsite/sharing.h"
#include "exporter/offsite/transfer.h"

namespace warden::offsite {
namespace {

constexpr std::chrono::hours kRenewalInterval{6};
constexpr std::chrono::hours kSilenceStepMax{24};
constexpr std::ptrdiff_t kPrunedIdsMax = 1'000;
constexpr int kHostListingsMax = 3;

config::DestinationConfig HostsFolder(const Round& round) {
  return WithSubfolder(WithSubfolder(round.config(), kMetaName), "hosts");
}

Status SaveHostTable(const Round& round) {
  return round.hosts->Save(round.files(), round.directory(), round.config().name);
}

bool ExpectsOtherHosts(const Round& round) {
  const CopySource& source = round.destination.source();
  return IsClusterWide(round.config()) || source.has_lock || source.may_offload ||
         !round.hosts->own.id.empty() || !round.hosts->others.empty();
}

bool HasManifest(const Round& round, const std::string& id) {
  return round.listing->contains(backup::ManifestName(id));
}

Result<HostRecord> DownloadHostRecord(const Round& round, const std::string& name) {
  WARDEN_ASSIGN_OR_RETURN(
      const std::string text,
      MakeRclone(HostsFolder(round)).Read(name, kHostRecordBytesMax, round.Limit()));
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson json, ParseRecordText(text));
  const backup::ManifestProof proof = VerifySignedRecord(name, json, round.destination.keys());
  if (proof != backup::ManifestProof::kProven && proof != backup::ManifestProof::kNoKey) {
    return Status(Code::kDataLoss, "it is not signed with a key in manifest_key_file",
                  "give all hosts the same keys");
  }
  WARDEN_ASSIGN_OR_RETURN(HostRecord record, ReadRecord<HostRecord>(json));
  record.name = ToSingleLine(record.name, 64);
  return record;
}

// If a record vanishes or is rolled back, its last known version stays in effect, so that its
// copies remain protected.
Status UpdateOtherHost(Round& round, const std::string& id, std::int64_t sequence) {
  std::vector<KnownHost>& others = round.hosts->others;
  auto host = std::ranges::find(others, id, &KnownHost::id);
  if (host == others.end()) {
    host = others.insert(host, {.id = id});
    round.hosts->has_new_host = true;
  }
  if (host->is_readable && sequence <= host->sequence) return {};
  host->sequence = sequence;
  Result<HostRecord> record = DownloadHostRecord(round, host->FileName());
  const bool was_readable = std::exchange(host->is_readable, record.ok());
  if (record.ok()) {
    host->record = *std::move(record);
    return {};
  }
  const Code code = record.error().code();
  if (code == Code::kNotFound || IsAboutDestination(code)) return record.error();
  if (was_readable) {
    round.Warn("cannot verify another host's record", record.error().WithContext(host->FileName()));
  }
  return {};
}

// The host table is stored under the destination's name. After the destination was renamed, this
// host continues the record that it published under the old name, so that it does not count twice.
Status ResumeRenamedRecord(Round& round) {
  HostTable& hosts = *round.hosts;
  if (!hosts.own.id.empty() || hosts.listed.empty()) return {};
  const Files::Path directory = round.directory() / backup::kClaimsName;
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(round.files().ListNames(directory)));
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    const Files::Path name = entry.name;
    if (name.extension() != ".hosts" || name.stem() == round.config().name) continue;
    WARDEN_ASSIGN_OR_RETURN(const HostTable renamed,
                            HostTable::Load(round.files(), round.directory(), name.stem()));
    if (!hosts.listed.contains(renamed.own.FileName())) continue;
    const std::set<std::string>& uploaded = renamed.own.record.uploaded;
    round.claims.uploaded.insert(uploaded.begin(), uploaded.end());
    WARDEN_RETURN_IF_ERROR(round.store.SaveClaims(round.claims));
    hosts.own = renamed.own;
    hosts.renewed = renamed.renewed;
    std::erase_if(hosts.others, [&](const KnownHost& each) { return each.id == hosts.own.id; });
    WARDEN_RETURN_IF_ERROR(SaveHostTable(round));
    return round.files().Remove(directory / name);
  }
  return {};
}

// kNotFound: a host has replaced its record since the listing.
Status ListHostRecords(Round& round, bool holds_lock) {
  HostTable& hosts = *round.hosts;
  WARDEN_ASSIGN_OR_RETURN(const auto files,
                          IfPresent(MakeRclone(HostsFolder(round)).List(round.Limit())));
  hosts.listed.clear();
  std::map<std::string, std::int64_t> sequences;
  for (const RemoteFile& file : files.value_or(std::vector<RemoteFile>())) {
    const std::optional<KnownHost> host = KnownHost::FromFileName(file.name);
    if (!host) continue;
    hosts.listed.insert(file.name);
    sequences[host->id] = std::max(sequences[host->id], host->sequence);
  }
  if (holds_lock) WARDEN_RETURN_IF_ERROR(ResumeRenamedRecord(round));
  // Without the lock, the daemon may have published since the table was loaded.
  const auto own = sequences.find(hosts.own.id);
  if (holds_lock && own != sequences.end() && own->second > hosts.own.sequence) {
    hosts.own.record.cloned_from = std::exchange(hosts.own.id, "");
  }
  for (const auto& [id, sequence] : sequences) {
    if (id != hosts.own.id) WARDEN_RETURN_IF_ERROR(UpdateOtherHost(round, id, sequence));
  }
  return {};
}

// Whether the other hosts took over this host's copies so long ago that their records may no longer
// list the deletions.
bool WasForgotten(const Round& round) {
  const HostTable& hosts = *round.hosts;
  const auto is_own = [&](const std::string& name) { return name.starts_with(hosts.own.id); };
  return hosts.renewed && std::chrono::abs(round.now() - *hosts.renewed) >= kHostRetiredAfter &&
         !hosts.listed.empty() && std::ranges::none_of(hosts.listed, is_own);
}

Status DropPrunedCopies(Round& round, bool updates_cache) {
  std::set<std::string> pruned = round.hosts->ListPruned();
  if (WasForgotten(round)) {
    pruned.insert(round.claims.expected.begin(), round.claims.expected.end());
  }
  std::erase_if(pruned, [&](const std::string& id) { return HasManifest(round, id); });
  const auto is_pruned = [&](const std::string& id) { return pruned.contains(id); };
  if (std::erase_if(round.claims.expected, is_pruned) > 0 && updates_cache) {
    WARDEN_RETURN_IF_ERROR(round.store.SaveClaims(round.claims));
  }
  for (const std::string& id : pruned) {
    round.ledger.lost.erase(id);
    if (!round.copies.contains(id)) continue;
    // An interrupted deletion must still be completed.
    const auto rest = round.listing->lower_bound(id);
    if (round.claims.Has(id) && rest != round.listing->end() && rest->first.starts_with(id)) {
      continue;
    }
    if (updates_cache) WARDEN_RETURN_IF_ERROR(round.store.Forget(id));
    round.copies.erase(id);
  }
  return {};
}

void SummarizeOtherHosts(const HostTable& hosts, Ledger& ledger) {
  ledger.other_hosts.clear();
  ledger.lost_by_others.clear();
  // A host that gets a new disk, or is rolled back, publishes a new record under the same name.
  std::set<std::string> running = {HostName()};
  for (const KnownHost& host : hosts.others) {
    if (hosts.IsRetired(host) || host.record.name.empty()) continue;
    ledger.other_hosts.push_back(host.record.name);
    if (!hosts.IsStopped(host)) running.insert(host.record.name);
    for (const std::string& id : host.record.lost) ledger.lost_by_others[id] = host.record.name;
  }
  ledger.running_peers = running.size() - 1;
}

Names ListRecentDeletions(const Round& round, const std::set<std::string>& to_delete) {
  Names ids = round.hosts->own.record.pruned;
  // A copy that still exists, or was uploaded again, is not pruned and can be lost like any other.
  std::erase_if(
      ids, [&](const std::string& id) { return to_delete.contains(id) || HasManifest(round, id); });
  if (to_delete.empty()) return ids;
  // A retired host's record still lists its copies, so their deletions must outlast it.
  std::ptrdiff_t excess = std::ssize(ids) - kPrunedIdsMax;
  std::erase_if(ids, [&](const std::string& id) {
    return round.hosts->FindOther(&HostRecord::uploaded, id) == nullptr && excess-- > 0;
  });
  ids.insert(ids.end(), to_delete.begin(), to_delete.end());
  return ids;
}

Result<HostRecord> DescribeThisHost(const Round& round, const std::set<std::string>& to_delete) {
  const HostRecord& previous = round.hosts->own.record;
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, round.ReadLocal());
  WARDEN_ASSIGN_OR_RETURN(
      const Names chains,
      ListIds(round.files(), round.directory() / backup::kArchiveName, ".json", backup::IsId));
  HostRecord record{
      .name = HostName(),
      .policy = DigestPolicy(round.config()),
      .cloned_from = previous.cloned_from,
      .is_paused = !backup::CheckRetentionMayDelete(round.files(), round.directory()).ok(),
      .chains = {chains.begin(), chains.end()},
      .pruned = ListRecentDeletions(round, to_delete),
      .silence = previous.silence,
      .observed = previous.observed};
  for (const std::string& id : round.claims.uploaded) {
    if (to_delete.contains(id) || !HasManifest(round, id)) continue;
    record.uploaded.insert(id);
    // It is damaged and waits for a new upload, so it must not displace another host's copy.
    if (!round.copies.contains(id)) record.held.insert(id);
  }
  for (const auto& [id, copy] : round.copies) {
    if (to_delete.contains(id)) continue;
    if (IsHeldByThisHost(round, *local, copy)) record.held.insert(id);
    if (round.destination.source().may_offload && local->Find(id) != nullptr) {
      record.offloadable.insert(id);
    }
  }
  for (const auto& [id, fault] : round.ledger.lost) record.lost.insert(id);
  return record;
}

void AddElapsedTime(const HostTable& hosts, WallTime now, HostRecord& record) {
  const auto elapsed = std::chrono::floor<Seconds>(now - hosts.renewed.value_or(now));
  const auto step = std::clamp<Seconds>(elapsed, Seconds(0), kSilenceStepMax);
  record.observed += step;
  const std::map<std::string, Seconds> earlier = std::exchange(record.silence, {});
  for (const KnownHost& host : hosts.others) {
    const auto seen = earlier.find(host.FileName());
    const Seconds own = seen == earlier.end() ? Seconds(0) : seen->second + step;
    record.silence[host.FileName()] = std::max(own, hosts.SilenceOf(host));
    record.observed = std::max(record.observed, host.record.observed);
  }
  record.observed = std::min<Seconds>(record.observed, kHostForgottenAfter);
}

Status UploadHostRecord(Round& round, HostRecord record) {
  HostTable& hosts = *round.hosts;
  if (hosts.own.id.empty()) hosts.own.id = backup::MakeId(round.now(), std::random_device()());
  // Save before uploading: a higher sequence number at the destination must imply a clone, and the
  // deletions must be announced later if a full destination rejects the record now.
  ++hosts.own.sequence;
  hosts.is_published = false;
  hosts.own.record.pruned = record.pruned;
  WARDEN_RETURN_IF_ERROR(SaveHostTable(round));

  AddElapsedTime(hosts, round.now(), record);
  const std::string name = hosts.own.FileName();
  const std::string text = FormatSignedRecord(name, WriteRecord(record), round.destination.keys());
  WARDEN_ASSIGN_OR_RETURN(
      const auto scratch,
      TemporaryDirectory::Create(round.files(), round.directory() / backup::kSpoolName));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(round.files(), scratch->path() / name, text));
  WARDEN_RETURN_IF_ERROR(
      SendBatch(HostsFolder(round), round.files(), {scratch->path(), {name}}, round.Limit()));
  hosts.listed.insert(name);
  hosts.own.record = std::move(record);
  hosts.is_published = true;
  hosts.renewed = round.now();
  return {};
}

Status RemoveObsoleteRecords(Round& round) {
  HostTable& hosts = *round.hosts;
  std::set<std::string> forgotten;
  for (const KnownHost& host : hosts.others) {
    if (hosts.SilenceOf(host) >= kHostForgottenAfter) forgotten.insert(host.id);
  }
  Names obsolete;
  for (const std::string& name : hosts.listed) {
    const std::string id = name.substr(0, name.find('.'));
    const bool is_replaced = id == hosts.own.id && name != hosts.own.FileName();
    if (is_replaced || forgotten.contains(id)) obsolete.push_back(name);
  }
  if (!obsolete.empty()) {
    WARDEN_RETURN_IF_ERROR(MakeRclone(HostsFolder(round)).RemoveAll(obsolete, round.Limit()));
  }
  std::erase_if(hosts.others, [&](const KnownHost& host) { return forgotten.contains(host.id); });
  return {};
}

}  // namespace

Status ReadHostRecords(Round& round, bool updates_cache) {
  if (!round.destination.abilities().can_delete) return {};
  HostTable& hosts = *round.hosts;
  const auto is_own = [&](const auto& copy) { return round.claims.uploaded.contains(copy.first); };
  const bool may_have_records = round.config().retention && ExpectsOtherHosts(round);
  if (!may_have_records && hosts.others.empty() && std::ranges::all_of(round.copies, is_own)) {
    return {};
  }
  for (int attempt = 0; attempt < kHostListingsMax; ++attempt) {
    hosts.unlisted = ListHostRecords(round, updates_cache).WithContext("read meta/hosts");
    if (hosts.unlisted.code() != Code::kNotFound) break;
  }
  if (IsAboutDestination(hosts.unlisted.code())) return hosts.unlisted;
  SummarizeOtherHosts(hosts, round.ledger);
  if (updates_cache) SaveHostTable(round).IgnoreError("a full disk must not stop the pruning");
  return DropPrunedCopies(round, updates_cache);
}

Status PublishHostRecord(Round& round, const Names& to_delete) {
  HostTable& hosts = *round.hosts;
  // Without retention, the credentials may not be allowed to remove earlier records.
  if (!round.listing || !round.config().retention) return {};
  if (hosts.own.id.empty() && round.claims.uploaded.empty() && to_delete.empty()) return {};
  if (!ExpectsOtherHosts(round) && !Sharing(round).has_unrecorded_replica()) return {};

  WARDEN_ASSIGN_OR_RETURN(HostRecord record,
                          DescribeThisHost(round, {to_delete.begin(), to_delete.end()}));
  if (!hosts.unlisted.ok()) {
    // Silence cannot be measured without a listing. The next record announces the deletions.
    hosts.own.record.pruned = std::move(record.pruned);
    hosts.is_published = false;
    WARDEN_RETURN_IF_ERROR(SaveHostTable(round));
    return hosts.unlisted;
  }
  const bool is_current = hosts.is_published && hosts.listed.contains(hosts.own.FileName()) &&
                          record == hosts.own.record && hosts.renewed &&
                          std::chrono::abs(round.now() - *hosts.renewed) < kRenewalInterval;
  if (!is_current) {
    WARDEN_RETURN_IF_ERROR(
        UploadHostRecord(round, std::move(record)).WithContext("publish this host's record"));
  }
  if (!to_delete.empty()) return SaveHostTable(round);

  const Status removed = RemoveObsoleteRecords(round);
  if (!removed.ok()) round.Warn("cannot remove obsolete host records", removed);
  hosts.archive_cutoff = Sharing(round).FindArchiveCutoff();
  return SaveHostTable(round);
}

}  // namespace warden::offsite

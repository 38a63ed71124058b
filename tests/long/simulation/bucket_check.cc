#include "tests/long/simulation/bucket_check.h"

#include <algorithm>

#include "exporter/offsite/store.h"
#include "tests/long/retention/oracle.h"

namespace warden::simulation {

const config::RetentionConfig& BucketCheck::retention() const {
  return *replicas_.front()->host.config().destinations.front().retention;
}

void BucketCheck::LearnCopies() {
  for (const auto& [name, object] : bucket_.objects()) {
    const std::string id = name.substr(0, name.find('.'));
    if (object.is_damaged) damaged_.insert(id);
    if (!backup::IsId(id) || !name.ends_with(".json") || copies_.contains(id)) continue;
    Copy& copy = copies_[id];
    copy.manifest = *backup::ParseManifest(object.content);
    for (const auto& replica : replicas_) {
      if (replica->inventory.Scan().contains(id)) copy.uploader = replica.get();
    }
  }
}

void BucketCheck::NoteRetirement(Replica& replica) {
  LearnCopies();
  const offsite::Ledger ledger =
      offsite::DestinationStore(replica.host.disk(), replica.host.directory(), "far").ReadLedger();
  const StoredBackups& backups = replica.inventory.Scan();
  for (auto& [id, copy] : copies_) {
    if (copy.uploader != &replica) continue;
    copy.uploader = nullptr;
    // Only a pin that has reached the bucket outlives its host.
    const auto local = backups.find(id);
    if (local == backups.end() || !local->second.IsPinnedBy("manual", clock_.Now())) continue;
    for (const backup::Hold& pin : ledger.WithMarks(backup::Brief::Of(copy.manifest)).holds) {
      if (pin.by == "manual") copy.pinned_until = pin.until.value_or(WallTime::max());
    }
  }
}

Ids BucketCheck::FindKept(const Ids& exempt) const {
  retention::History history{.backups = {}, .retention = retention(), .now = clock_.Now()};
  for (const auto& [id, copy] : copies_) {
    const Bucket::Object* object = bucket_.FindCopy(id);
    if (object == nullptr || object->is_truncated) continue;
    history.backups.push_back({.id = id,
                               .backup_class = copy.manifest.backup_class,
                               .created = copy.manifest.created,
                               .cluster_id = copy.manifest.cluster_id,
                               .verified = true,
                               .pinned = exempt.contains(id),
                               .requested = !copy.manifest.trigger.alertname.empty()});
  }
  Ids kept;
  for (const auto& [id, reasons] : retention::ReasonsToKeep(history)) {
    if (!reasons.empty()) kept.insert(id);
  }
  return kept;
}

Ids BucketCheck::FindNeededByReplicas() const {
  Ids needed;
  for (const auto& replica : replicas_) {
    for (const auto& [id, stored] : replica->inventory.Scan()) {
      if (stored.local_bytes == 0 || stored.IsPinnedBy("", clock_.Now())) needed.insert(id);
    }
  }
  return needed;
}

void BucketCheck::CheckDeletion(const std::string& name) {
  LearnCopies();
  const std::string id = name.substr(0, name.find('.'));
  if (!bucket_.HasIntactCopy(id)) return;
  const Copy& copy = copies_.at(id);
  report_.Require(!FindNeededByReplicas().contains(id),
                  "a copy stays if any replica has pinned or offloaded it, or uses it as a base",
                  id);
  report_.Require(copy.pinned_until <= clock_.Now(), "a pin outlives its host", id);
  report_.Require(!FindKept({}).contains(id), "the rules hold for the bucket as a whole", id);

  if (copy.uploader == nullptr) return report_.Count("replicas: a retired host's copy expired", id);
  Ids of_others;
  for (const auto& [other, each] : copies_) {
    if (each.uploader != copy.uploader) of_others.insert(other);
  }
  if (!FindKept(of_others).contains(id)) return;
  report_.Count("replicas: a copy was displaced by another host's", id);
  report_.Require(retention().is_cluster_wide, "keeping fewer copies is opt-in", id);
}

void BucketCheck::AfterCopying(Replica& replica) {
  LearnCopies();
  const offsite::DestinationStore store(replica.host.disk(), replica.host.directory(), "far");
  for (const auto& [id, damage] : store.ReadLedger().lost) {
    report_.Require(damaged_.contains(id), "a pruned copy is not reported as lost", id);
  }
}

// Includes a rollback that only seems to be one, because the clock went back.
bool BucketCheck::PrecedesRollback(const backup::Manifest& copy) const {
  std::map<std::uint64_t, std::optional<std::int64_t>> highest;
  return std::ranges::any_of(copies_, [&](const auto& each) {
    const backup::Manifest& other = each.second.manifest;
    if (bucket_.FindCopy(other.id) == nullptr || other.is_assembled()) return false;
    auto& revision = highest[other.cluster_id];
    revision = std::max(revision, other.revision);
    return other.id >= copy.id && other.revision < revision;
  });
}

void BucketCheck::CheckSettled() {
  LearnCopies();
  const auto records = std::ranges::count_if(
      bucket_.objects(), [](const auto& each) { return each.first.starts_with("meta/hosts/"); });
  report_.Require(records == std::ssize(replicas_), "only the current hosts have a record",
                  std::to_string(records));

  Ids exempt = FindNeededByReplicas();
  std::map<const Replica*, std::string> newest;
  for (const auto& replica : replicas_) {
    const offsite::DestinationStore store(replica->host.disk(), replica->host.directory(), "far");
    const offsite::Ledger ledger = store.ReadLedger();
    for (const auto& [id, copy] : copies_) {
      const auto known = store.Find(id);
      report_.Require(damaged_.contains(id) || known.ok() == bucket_.HasIntactCopy(id),
                      "every replica knows the same copies", id);
      if (!known.ok()) continue;
      const bool is_pinned = ledger.WithMarks(backup::Brief::Of(*known)).pinned(clock_.Now());
      if (is_pinned || ledger.lost.contains(id)) exempt.insert(id);
      if (copy.uploader == nullptr && PrecedesRollback(copy.manifest)) exempt.insert(id);
      if (copy.uploader != nullptr && copy.manifest.created <= clock_.Now()) {
        newest[copy.uploader] = id;
      }
    }
  }
  if (!retention().is_cluster_wide) return;
  Ids kept = FindKept(exempt);
  for (const auto& [replica, id] : newest) kept.insert(id);
  for (const auto& [id, copy] : copies_) {
    report_.Require(!bucket_.HasIntactCopy(id) || kept.contains(id),
                    "the bucket keeps no more than one host would", id);
  }
}

}  // namespace warden::simulation

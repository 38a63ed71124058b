#include "tests/long/simulation/policy_check.h"

#include <fmt/core.h>
#include <zstd.h>

#include <algorithm>

#include "exporter/backup/thinning.h"

namespace warden::simulation {
namespace {

using config::WhenFull;

Bytes SumBytes(const StoredBackups& backups, const Ids& ids) {
  Bytes bytes = 0;
  for (const std::string& id : ids) bytes += backups.at(id).local_bytes;
  return bytes;
}

// The rules do not say which backup is kept, so the check grants the largest.
Bytes FindLargest(const StoredBackups& backups, const Ids& ids, WallTime created_by) {
  Bytes largest = 0;
  for (const std::string& id : ids) {
    const StoredBackup& stored = backups.at(id);
    if (stored.manifest.created <= created_by) largest = std::max(largest, stored.local_bytes);
  }
  return largest;
}

// Whether another good backup on this disk is newer or older by less than `distance`, or has the
// same keys.
bool HasNearDuplicate(const StoredBackups& backups, const Ids& among, const StoredBackup& one,
                      Nanoseconds distance) {
  return std::ranges::any_of(among, [&](const std::string& id) {
    const StoredBackup& other = backups.at(id);
    if (&other == &one || !other.is_good() || other.local_bytes == 0) return false;
    if (other.manifest.cluster_id != one.manifest.cluster_id) return false;
    return other.manifest.revision == one.manifest.revision ||
           std::chrono::abs(other.manifest.created - one.manifest.created) < distance;
  });
}

bool HasRecipients(const Disk::File& record, const config::DestinationConfig& destination) {
  return std::ranges::all_of(destination.age_recipients, [&](const std::string& recipient) {
    return record.content.find(recipient) != std::string::npos;
  });
}

}  // namespace

PolicyCheck::PolicyCheck(const HostContext& context, const Troubles& troubles)
    : context_(context),
      troubles_(troubles),
      disk_(context.host.disk()),
      config_(context.host.config()) {}

void PolicyCheck::BeforeTask(Task task) {
  task_ = task;
  task_started_ = context_.clock.Now();
  bucket_failures_ = context_.bucket.failures();
  has_given_up_history_ = has_removed_ = false;
  if (task == Task::kStart) trusted_offset_ = context_.ClockOffset();
  if (ineffective_at_ && disk_.available() > *ineffective_at_) ineffective_at_.reset();
}

void PolicyCheck::AfterTask(bool has_crashed) {
  // On a disk that is completely full, the record can only follow the deletion.
  if (has_given_up_history_ && (!has_crashed || context_.Room() > -kMargin)) {
    const auto record = backup::Thinning::Load(disk_, config_.directory);
    context_.report.Require(
        record.ok() && std::max(record->backup_deleted, record->archive_shortened) >=
                           task_started_ - Milliseconds(1),
        "rule 5: giving up history raises the alert", "");
  }
  CheckSpread();
  if (has_crashed) return ineffective_at_.reset();  // it had no time to see the effect
  const bool has_succeeded = context_.host.has_last_job_succeeded();
  if (task_ == Task::kBackUp && has_succeeded) trusted_offset_ = context_.ClockOffset();
  if (task_ == Task::kMaintain && has_succeeded && !has_given_up_history_ && stalled_below_ &&
      disk_.available() > *stalled_below_ + context_.cluster.database_bytes()) {
    stalled_below_.reset();
  }
}

void PolicyCheck::CheckThinning(const std::string& id) {
  Report& report = context_.report;
  const StoredBackups& backups = context_.inventory.Scan();
  const StoredBackup& victim = backups.at(id);
  report.Require(!ineffective_at_, "rule 5: it stops when deleting frees nothing", id);
  if (!victim.is_good()) {
    report.Count("room: quarantined snapshot deleted", id);
    const auto is_evidence = [&](const auto& each) {
      return each.first != id && each.second.is_quarantined();
    };
    return report.Require(std::ranges::any_of(backups, is_evidence),
                          "rule 1: one quarantined snapshot stays as evidence", id);
  }
  report.Count("room: backup thinned out", id);
  CheckDestructiveStep(id);
  const Ids retained = FindRetained(backups, *config_.retention, TrustedNow());
  if (HasNearDuplicate(backups, retained, victim, std::chrono::hours(1))) {
    report.Count("room: near-duplicate thinned out", id);
  } else {
    CheckNearDuplicatesAreGone(id);
  }
  const bool has_copy = !config_.destinations.empty() && context_.bucket.HasIntactCopy(id) &&
                        disk_.Find(config_.directory / "copies/far" / (id + ".json")) != nullptr;
  report.Require(!has_copy, "rule 4: a backup with a copy is offloaded, not deleted", id);
  thinned_[id] = {victim, TrustedNow() - victim.manifest.created};
}

void PolicyCheck::CheckCut() {
  context_.report.Count("room: archive shortened");
  context_.report.Require(!ineffective_at_, "rule 5: it stops when deleting frees nothing",
                          "the archive");
  CheckDestructiveStep("the archive");
  CheckNearDuplicatesAreGone("the archive");
}

void PolicyCheck::CheckOffload(const std::string& id) {
  const Bucket& bucket = context_.bucket;
  context_.report.Count("room: backup offloaded", id);
  if (bucket.WasRenewed(id)) context_.report.Count("room: copy replaced for the new key", id);
  context_.report.Require(bucket.is_reachable && context_.inventory.CopyRestores(id),
                          "rule 2: only a copy that restores with the current key counts", id);
}

void PolicyCheck::NoteRemoval(const std::string& id) {
  has_removed_ = true;
  if (disk_.FreesSpace(config_.directory / (id + ".db")) ||
      disk_.FreesSpace(config_.directory / (id + ".db.zst"))) {
    return;
  }
  context_.report.Count("room: a removal freed nothing", id);
  stalled_below_ = disk_.available();
  // These backups are so small that a rewritten manifest can pass for their space.
  if (has_given_up_history_ && !disk_.FreesSpace(config_.directory / (id + ".json"))) {
    ineffective_at_ = disk_.available();
  }
}

void PolicyCheck::CheckDestructiveStep(const std::string& name) {
  Report& report = context_.report;
  has_given_up_history_ = true;
  const std::string trouble = troubles_.FindCertain();
  report.Require(trouble.empty(), "rule 3: nothing good is given up during " + trouble, name);
  report.Require(task_ != Task::kBackUp || context_.cluster.revision() > 1,
                 "rule 3: nothing good is given up for an empty cluster", name);
  report.Require(context_.bucket.failures() == bucket_failures_,
                 "rule 4: nothing good is given up after a failed offload", name);

  const Options options = ListOptions();
  report.Require(options.quarantined.size() <= 1, "rule 1: quarantined snapshots go first", name);
  Ids cheaper = options.copied;
  cheaper.insert(options.expired.begin(), options.expired.end());
  for (const std::string& id : cheaper) {
    report.Require(IsBase(id), "rule 4: expired and copied backups go first",
                   fmt::format("{} for {}", name, id));
  }
}

void PolicyCheck::CheckNearDuplicatesAreGone(const std::string& name) {
  if (task_ == Task::kMaintain && !context_.host.has_new_backup()) return;  // it may only cut
  const WallTime now = TrustedNow();
  const StoredBackups& backups = context_.inventory.Scan();
  const Ids retained = FindRetained(backups, *config_.retention, now);
  const Ids spread = FindAroundSpreadAges(backups, retained, now);
  for (const std::string& id : ListOptions().local_only) {
    const StoredBackup& stored = backups.at(id);
    if (spread.contains(id) || stored.IsPinnedBy("", now) || IsBase(id)) continue;
    Ids next;  // a base does not count, because it may expire with its pin
    for (auto each = retained.upper_bound(id); each != retained.end() && next.empty(); ++each) {
      const StoredBackup& newer = backups.at(*each);
      if (!newer.manifest.is_assembled() && newer.manifest.created <= now) next.insert(*each);
    }
    std::erase_if(next, [this](const std::string& duplicate) { return IsBase(duplicate); });
    context_.report.Require(
        stored.manifest.is_assembled() || !HasNearDuplicate(backups, next, stored, Nanoseconds(0)),
        "rule 1: near-duplicates go first", fmt::format("{} for {}", name, id));
  }
}

// Compares with a disk that was large enough. As long as retention would have kept a backup that
// was thinned at some age, another one of at least that age must restore.
void PolicyCheck::CheckSpread() {
  if (thinned_.empty()) return;
  const WallTime now = TrustedNow();
  const StoredBackups& backups = context_.inventory.Scan();
  std::erase_if(thinned_, [&](const auto& each) { return backups.contains(each.first); });
  for (const std::chrono::days age : kSpreadAges) {
    const bool is_covered = std::ranges::any_of(backups, [&](const auto& each) {
      return each.second.is_good() && now - each.second.manifest.created >= age;
    });
    if (is_covered) continue;
    StoredBackups all = backups;
    for (const auto& [id, thinned] : thinned_) all[id] = thinned.backup;
    const Ids retained = FindRetained(all, *config_.retention, now);
    std::erase_if(thinned_, [&](const auto& each) { return !retained.contains(each.first); });
    for (const auto& [id, thinned] : thinned_) {
      context_.report.Require(thinned.age < age,
                              fmt::format("rule 2: a {}-day-old backup restores", age.count()), id);
    }
  }
}

void PolicyCheck::CheckRefusal(Bytes scratch_bytes) {
  Report& report = context_.report;
  const StoredBackups& backups = context_.inventory.Scan();
  const Options options = ListOptions();
  const WhenFull setting = config_.disk.when_full;
  const Bytes missing = context_.cluster.database_bytes() + kRecordBytes - context_.Room();
  CheckCompressed();

  Bytes removable = scratch_bytes;
  if (context_.IsLossOnRecord()) {
    report.Count("room: none, because data loss is on record");
  } else if (context_.cluster.revision() == 1) {
    report.Count("room: none, because the cluster was just wiped");
  } else if (disk_.has_snapshots() && !stalled_below_) {
    report.Count("room: none, because nothing frees space");
  } else {
    if (!disk_.has_snapshots()) removable += SumBytes(backups, options.expired);
    for (const std::string& id : options.copied) {
      const bool is_possible =
          setting != WhenFull::kRefuse && context_.bucket.is_reachable && !disk_.has_snapshots();
      if (is_possible && !IsBase(id)) removable += backups.at(id).local_bytes;
    }
    if (setting == WhenFull::kThin && !stalled_below_) {
      removable += SumBytes(backups, options.quarantined) -
                   FindLargest(backups, options.quarantined, WallTime::max());
    }
    const Bytes thinnable = setting == WhenFull::kThin ? SumThinnable(options) : 0;
    const std::string reason = FindReasonNotToThin(options);
    if (reason.empty()) removable += thinnable;
    if (!reason.empty() && thinnable > 0) report.Count("room: none, because of " + reason);
    if (reason.empty() && removable > 0) report.Count("room: none, because it would not help");
  }
  // The pins and markers of the steps can use up the last bytes of the room that they have made.
  const bool is_near_miss = has_removed_ && missing < 3 * kRecordBytes;
  report.Require(removable < missing || is_near_miss,
                 "a backup is refused only if a rule demands it",
                 fmt::format("missing {}, removable {}: {}", missing, removable,
                             Join(context_.host.last_job().notes, "; ")));
}

void PolicyCheck::CheckCompressed() {
  if (!config_.disk.compress || disk_.has_snapshots()) return;
  const WallTime now = TrustedNow();
  const StoredBackups& backups = context_.inventory.Scan();
  Ids plain;
  bool has_newest = false;
  for (auto each = backups.rbegin(); each != backups.rend(); ++each) {
    const auto& [id, stored] = *each;
    const bool is_snapshot = stored.is_good() && !stored.manifest.is_assembled();
    if (is_snapshot && !stored.manifest.IsFromFuture(context_.clock.Now()) &&
        !std::exchange(has_newest, true)) {
      continue;
    }
    if (!stored.is_plain || stored.IsPinnedBy("assemble", now)) continue;
    if (stored.IsPinnedBy("restore plan", now)) continue;
    const std::string& content = disk_.Find(config_.directory / (id + ".db"))->content;
    std::string buffer(ZSTD_compressBound(content.size()), '\0');
    const auto bytes = static_cast<Bytes>(
        ZSTD_compress(buffer.data(), buffer.size(), content.data(), content.size(), 1));
    if (2 * bytes > context_.Room()) return;  // the compressed file needs room too
    plain.insert(id);
  }
  context_.report.Require(plain.empty() || !has_newest, "rule 3: compression continues",
                          plain.empty() ? "" : *plain.begin());
}

std::string PolicyCheck::FindReasonNotToThin(const Options& options) const {
  if (std::string trouble = troubles_.FindPossible(TrustedNow()); !trouble.empty()) return trouble;
  if (stalled_below_) return "a deletion that freed nothing";
  const bool is_refused =
      !options.uncertain.empty() || (!context_.bucket.is_reachable && !options.copied.empty());
  return is_refused ? "a refused offload" : "";
}

bool PolicyCheck::WasInterrupted() const {
  return disk_.has_snapshots() || context_.bucket.failures() != bucket_failures_ ||
         !ListOptions().uncertain.empty();
}

Bytes PolicyCheck::SumThinnable(const Options& options) const {
  const StoredBackups& backups = context_.inventory.Scan();
  Bytes bytes = SumBytes(backups, options.local_only);
  for (const std::chrono::days age : kSpreadAges) {
    bytes -= FindLargest(backups, options.local_only, TrustedNow() - age);
  }
  bytes = std::max<Bytes>(bytes, 0);
  for (const std::string& id : options.copied) {
    if (IsBase(id)) bytes += backups.at(id).local_bytes;
  }
  return bytes;
}

PolicyCheck::Options PolicyCheck::ListOptions() const {
  const WallTime now = TrustedNow();
  const StoredBackups& backups = context_.inventory.Scan();
  const Ids retained = FindRetained(backups, *config_.retention, now);
  const Ids exempt = FindExemptFromSpace(backups, *config_.retention, now);
  const Ids due = FindDueAtDestination();
  // A destination that has lost copies is not trusted with the spread.
  const Ids stay_local = disk_.Find(config_.directory / "claims/far.lost") != nullptr
                             ? FindAroundSpreadAges(backups, retained, now)
                             : Ids();
  Options options;
  for (const auto& [id, stored] : backups) {
    if (exempt.contains(id) || stored.local_bytes == 0) continue;
    // A crash can leave a copy that the host does not know about yet.
    const Disk::File* record = disk_.Find(config_.directory / "copies/far" / (id + ".json"));
    const bool is_known = record != nullptr;
    // A copy for a lost key must be replaced first, which needs room. After a crash between the
    // upload and its record, the host replaces it again.
    const bool is_current = is_known && context_.bucket.HasReadableCopy(id) &&
                            HasRecipients(*record, config_.destinations.front());
    const bool is_readable =
        is_current || (context_.bucket.HasIntactCopy(id) &&
                       context_.Room() > static_cast<Bytes>(stored.manifest.size_bytes) * 2);
    if (!retained.contains(id)) {
      options.expired.insert(id);
    } else if (stored.is_quarantined()) {
      options.quarantined.insert(id);
    } else if (is_known && is_readable && !config_.lock && !stay_local.contains(id)) {
      options.copied.insert(id);  // a replica must first tell the others
    } else if (is_known || due.contains(id) || context_.bucket.FindCopy(id) != nullptr) {
      options.uncertain.insert(id);
    } else {
      options.local_only.insert(id);
    }
  }
  return options;
}

Ids PolicyCheck::FindDueAtDestination() const {
  if (config_.destinations.empty()) return {};
  StoredBackups good = context_.inventory.Scan();
  // The copy of an offloaded backup counts toward no rule.
  std::erase_if(good, [](const auto& each) {
    return !each.second.is_good() || each.second.local_bytes == 0;
  });
  return FindRetained(good, *config_.destinations.front().retention, context_.clock.Now());
}

bool PolicyCheck::IsBase(const std::string& id) const {
  return context_.host.cut_bases().contains(id) ||
         context_.inventory.Scan().at(id).IsPinnedBy("archive", TrustedNow());
}

WallTime PolicyCheck::TrustedNow() const {
  const Nanoseconds step = context_.ClockOffset() - trusted_offset_;
  return context_.clock.Now() - std::max(Nanoseconds(0), step);
}

}  // namespace warden::simulation

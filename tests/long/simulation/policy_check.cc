#include "tests/long/simulation/policy_check.h"

#include <fmt/core.h>

#include <algorithm>

#include "exporter/backup/thinning.h"

namespace warden::simulation {
namespace {

using config::WhenFull;

constexpr std::chrono::days kDay{1};
constexpr std::chrono::minutes kMinute{1};

Files::Path RecordOfCopy(const config::BackupConfig& config, const std::string& id) {
  return config.directory / "copies/far" / (id + ".json");
}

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

bool HasRecipients(const Disk::File& record, const config::DestinationConfig& destination) {
  return std::ranges::all_of(destination.age_recipients, [&](const std::string& recipient) {
    return record.content.find(recipient) != std::string::npos;
  });
}

}  // namespace

PolicyCheck::PolicyCheck(const HostContext& context)
    : context_(context), disk_(context.host.disk()), config_(context.host.config()) {}

void PolicyCheck::BeforeTask(Task task) {
  task_ = task;
  task_started_ = context_.clock.Now();
  bucket_failures_ = context_.bucket.failures();
  may_truncate_upload_ = context_.bucket.truncates_next_snapshot;
  has_given_up_history_ = has_removed_ = false;
  if (task == Task::kStart) trusted_offset_ = context_.ClockOffset();
  const auto distance = [&](WallTime time) { return std::chrono::abs(task_started_ - time); };
  if (disk_.available() > ineffective_at_ || distance(ineffective_since_) > kDay - kMinute) {
    ineffective_at_.reset();
  }
  if (task == Task::kBackUp && stalled_since_ && distance(*stalled_since_) > kDay + kMinute) {
    stalled_since_.reset();
  }
}

void PolicyCheck::AfterTask(bool has_crashed) {
  // On a disk that is completely full, the record can only follow the deletion.
  if (has_given_up_history_ && (!has_crashed || context_.Room() > -kMargin)) {
    const auto record = backup::Thinning::Load(disk_, config_.directory);
    context_.report.Require(
        record.ok() && std::max(record->backup_deleted, record->archive_shortened) >=
                           task_started_ - Milliseconds(1),
        "rule 3: giving up history raises the alert", "");
  }
  CheckSpread();
  if (has_crashed) {
    ineffective_at_.reset();  // it had no time to see the effect
    return space_at_bad_snapshot_.reset();
  }
  if (task_ == Task::kCopy) CheckUploads();
  if (task_ != Task::kBackUp) return;
  const bool has_succeeded = context_.host.has_last_job_succeeded();
  if (has_succeeded) trusted_offset_ = context_.ClockOffset();
  space_at_bad_snapshot_.reset();
  if (!has_succeeded && !context_.host.last_job().backup_ids.empty()) {
    space_at_bad_snapshot_ = SpaceForBackups();
  }
}

void PolicyCheck::CheckThinning(const std::string& id) {
  Report& report = context_.report;
  CheckMoment(id);
  const StoredBackup victim = context_.inventory.Scan().at(id);
  if (!victim.is_good()) return report.Count("room: quarantined snapshot deleted", id);
  report.Count("room: backup thinned out", id);
  if (context_.IsLossOnRecord()) report.Count("room: thinned out during data loss", id);
  CheckGoodHistoryMayGo(id);
  thinned_[id] = {victim, TrustedNow() - victim.manifest.created};

  if (config_.destinations.empty()) return;
  if (context_.bucket.HasIntactCopy(id) && disk_.Find(RecordOfCopy(config_, id)) != nullptr) {
    report.Count("room: a backup with a copy was deleted", id);
    return report.Require(!victim.IsPinnedBy("off-site archive", TrustedNow()) ||
                              !context_.bucket.HasReadableCopy(id),
                          "rule 1: a local shortage deletes nothing at a destination", id);
  }
  // The destination wants every pinned backup, and the newest one of each class.
  if (context_.bucket.FindCopy(id) != nullptr || !victim.IsPinnedBy("", context_.clock.Now()))
    return;
  report.Count("room: a backup was deleted before its upload", id);
  report.Require(IsOverdue(), "rule 3: pending uploads go only once the newest backup is too old",
                 id);
  const Options options = ListOptions();
  const StoredBackups& backups = context_.inventory.Scan();
  const Ids spread = FindAroundSpreadAges(
      backups, FindRetained(backups, *config_.retention, TrustedNow()), TrustedNow());
  for (const std::string& other : options.local_only) {
    report.Require(spread.contains(other) || IsBase(other) || MayHaveLostData(),
                   "rule 3: what awaits its upload goes last", fmt::format("{} for {}", id, other));
  }
}

void PolicyCheck::CheckCut() {
  context_.report.Count("room: archive shortened");
  CheckMoment("the archive");
  CheckGoodHistoryMayGo("the archive");
  // The snapshots keep the deleted segments, so thinning may pause for a day, as after a removal.
  if (disk_.has_snapshots()) stalled_since_ = context_.clock.Now();
}

void PolicyCheck::CheckOffload(const std::string& id) {
  const Bucket& bucket = context_.bucket;
  context_.report.Count("room: backup offloaded", id);
  if (bucket.WasRenewed(id)) context_.report.Count("room: copy replaced for the new key", id);
  context_.report.Require(bucket.is_reachable && context_.inventory.CopyRestores(id),
                          "rule 1: only a copy that restores with the current key counts", id);
}

void PolicyCheck::NoteRemoval(const std::string& id) {
  has_removed_ = true;
  if (disk_.FreesSpace(config_.directory / (id + ".db")) ||
      disk_.FreesSpace(config_.directory / (id + ".db.zst"))) {
    return;
  }
  context_.report.Count("room: a removal freed nothing", id);
  stalled_since_ = context_.clock.Now();
  // These backups are so small that a rewritten manifest can pass for their space.
  const bool is_measurable =
      !disk_.FreesSpace(config_.directory / (id + ".json")) &&
      8 * context_.inventory.Scan().at(id).local_bytes > context_.cluster.database_bytes();
  if (has_given_up_history_ && is_measurable &&
      context_.Room() < context_.cluster.database_bytes()) {
    ineffective_at_ = disk_.available();
    ineffective_since_ = context_.clock.Now();
  }
}

// This runs before each step, so it also shows that no more is given up than necessary.
void PolicyCheck::CheckMoment(const std::string& name) {
  Report& report = context_.report;
  const std::string detail = fmt::format("{}, room {}", name, context_.Room());
  report.Require(task_ == Task::kBackUp, "rule 2: nothing is given up between backups", name);
  const Bytes database = context_.cluster.database_bytes();
  const Bytes for_archive = config_.archive || config_.disk.compress
                                ? std::max(database / 4, context_.ArchiveBytes())
                                : 0;
  const Bytes missing = database + for_archive + kRecordBytes - context_.Room();
  report.Require(missing > 0, "rule 2: nothing is given up while there is room", detail);
  report.Require(missing > context_.ScratchBytes() + disk_.reader_bytes() || IsOverdue(),
                 "rule 4: our own files cause no deletion", detail);
  report.Require(!ineffective_at_, "rule 3: it stops for a day when deleting frees nothing", name);
}

void PolicyCheck::CheckGoodHistoryMayGo(const std::string& name) {
  Report& report = context_.report;
  has_given_up_history_ = true;
  report.Require(!IsKnownToBeCorrupt(), "rule 3: a bad snapshot displaces no good backup", name);
  if (space_at_bad_snapshot_ && !disk_.has_snapshots()) {
    const bool is_near_miss =
        context_.cluster.database_bytes() - context_.Room() < 4 * kRecordBytes;
    report.Require(SpaceForBackups() < *space_at_bad_snapshot_ || is_near_miss,
                   "rule 3: a bad snapshot leads to no second round", name);
  }
  CheckCompressed("rule 3: compression comes first");

  const Options options = ListOptions();
  for (const std::string& id : options.quarantined) {
    report.Require(IsBase(id), "rule 3: quarantined snapshots go first", name);
  }
  Ids cheaper = MayHaveLostData() ? Ids() : options.expired;
  if (context_.bucket.failures() == bucket_failures_) {
    cheaper.insert(options.offloadable.begin(), options.offloadable.end());
  }
  for (const std::string& id : cheaper) {
    report.Require(IsBase(id), "rule 3: expiry and offloading come first",
                   fmt::format("{} for {}", name, id));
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
                              fmt::format("rule 1: a {}-day-old backup restores", age.count()), id);
    }
  }
}

void PolicyCheck::CheckUploads() {
  const Bucket& bucket = context_.bucket;
  const StoredBackups& backups = context_.inventory.Scan();
  // Small records still need some space, and replicas may count on each other's copies.
  if (config_.destinations.empty() || config_.lock || backups.empty() || may_truncate_upload_ ||
      bucket.failures() != bucket_failures_ || !bucket.is_reachable ||
      disk_.available() < kMargin) {
    return;
  }
  const auto& [id, newest] = *backups.rbegin();
  const bool has_later_copy = std::ranges::any_of(bucket.objects(), [&id = id](const auto& each) {
    return each.first.starts_with("20") && each.first.substr(0, id.size()) > id;
  });
  if (!newest.is_good() || has_later_copy) return;
  if (context_.Room() < 0) context_.report.Count("check: uploads below the floor");
  context_.report.Require(bucket.FindCopy(id) != nullptr, "rule 4: an upload needs no room", id);
}

void PolicyCheck::CheckRefusal() {
  Report& report = context_.report;
  const backup::Job& job = context_.host.last_job();
  report.Require(job.error.find("more are needed") != std::string::npos,
                 "rule 5: a refusal says how much space is needed", job.error);
  CheckCompressed("rule 4: every backup is compressed before one is refused");
  if (disk_.has_snapshots() || stalled_since_) {
    return report.Count("room: none, because deleting frees nothing");
  }
  if (disk_.reader_bytes() > 0 && !IsOverdue()) {
    return report.Count("room: none, because a command uses it");
  }

  const Options options = ListOptions();
  const Bytes removable = SumRemovable(options);
  if (config_.disk.when_full == WhenFull::kThin) {
    if (!options.pending.empty() && !IsOverdue()) report.Count("room: none, because uploads wait");
    report.Count("room: none, because it would not help");
  }
  // The pins and markers of the steps can use up the last bytes of the room that they have made.
  const Bytes missing = context_.cluster.database_bytes() + kRecordBytes - context_.Room();
  const bool is_near_miss = has_removed_ && missing < 3 * kRecordBytes;
  report.Require(removable < missing || is_near_miss,
                 "rule 6: backups never stay stopped while unprotected data could make room",
                 fmt::format("missing {}, removable {}: {}{}", missing, removable,
                             Join(job.notes, "; "), DescribeBackups(options)));
}

std::string PolicyCheck::DescribeBackups(const Options& options) const {
  const std::map<std::string, const Ids*> groups = {
      {"expired", &options.expired},         {"quarantined", &options.quarantined},
      {"offloadable", &options.offloadable}, {"copied", &options.copied},
      {"pending", &options.pending},         {"local only", &options.local_only}};
  std::string text;
  for (const auto& [id, stored] : context_.inventory.Scan()) {
    if (stored.local_bytes == 0) continue;
    text += fmt::format("\n  {}: {} bytes", id, stored.local_bytes);
    for (const auto& [name, ids] : groups) text += ids->contains(id) ? ", " + name : "";
    for (const backup::Hold& pin : stored.manifest.holds)
      text += pin.IsActive(TrustedNow()) ? ", pinned by " + pin.by : "";
    if (IsBase(id)) text += ", a base";
  }
  return text;
}

void PolicyCheck::CheckCompressed(const std::string& rule) {
  if (!config_.disk.compress || disk_.has_snapshots()) return;
  // The first file that does not fit ends a pass, so only the oldest one counts.
  for (const auto& [id, stored] : context_.inventory.Scan()) {
    if (!stored.is_plain) continue;
    const Bytes bytes = MeasureCompressed(*disk_.Find(config_.directory / (id + ".db")));
    return context_.report.Require(2 * bytes > context_.Room(), rule, id);
  }
}

bool PolicyCheck::WasInterrupted() const {
  return disk_.has_snapshots() || disk_.reader_bytes() > 0 ||
         context_.bucket.failures() != bucket_failures_;
}

Bytes PolicyCheck::SumRemainingSteps() const {
  const Options options = ListOptions();
  Bytes bytes = SumRemovable(options);
  // The host cannot know in advance that an offload will be refused.
  for (const std::string& id : options.copied) {
    const StoredBackup& stored = context_.inventory.Scan().at(id);
    if (stored.IsPinnedBy("off-site archive", TrustedNow())) bytes += stored.local_bytes;
  }
  return bytes;
}

Bytes PolicyCheck::SumRemovable(const Options& options) const {
  const StoredBackups& backups = context_.inventory.Scan();
  const WhenFull setting = config_.disk.when_full;
  Bytes bytes = context_.ScratchBytes();
  if (!MayHaveLostData()) bytes += SumBytes(backups, options.expired);
  for (const std::string& id : options.offloadable) {
    if (setting != WhenFull::kRefuse && !IsBase(id)) bytes += backups.at(id).local_bytes;
  }
  if (setting != WhenFull::kThin) return bytes;
  bytes += SumBytes(backups, options.quarantined);
  return IsKnownToBeCorrupt() ? bytes : bytes + SumThinnable(options);
}

Bytes PolicyCheck::SumThinnable(const Options& options) const {
  const StoredBackups& backups = context_.inventory.Scan();
  const WallTime now = TrustedNow();
  Ids deletable = options.local_only;
  for (const std::string& id : options.copied) {
    // The destination's window needs its bases.
    if (!IsBase(id) && !backups.at(id).IsPinnedBy("off-site archive", now)) deletable.insert(id);
  }
  if (IsOverdue()) deletable.insert(options.pending.begin(), options.pending.end());
  Bytes bytes = SumBytes(backups, deletable);
  for (const std::chrono::days age : kSpreadAges)
    bytes -= FindLargest(backups, deletable, now - age);
  for (const std::string& id : options.offloadable) {
    if (IsBase(id)) bytes += backups.at(id).local_bytes;
  }
  if (MayHaveLostData()) bytes -= FindLargest(backups, deletable, WallTime::max());
  return std::max<Bytes>(bytes, 0);
}

PolicyCheck::Options PolicyCheck::ListOptions() const {
  const WallTime now = TrustedNow();
  const StoredBackups& backups = context_.inventory.Scan();
  const Ids retained = FindRetained(backups, *config_.retention, now);
  const Ids exempt = FindExemptFromSpace(backups, *config_.retention, now);
  const Ids due = FindDueAtDestination();
  // A replica must first tell the others, and a destination that has lost copies is not trusted
  // with the spread.
  const bool may_refuse = config_.lock || !context_.bucket.is_reachable ||
                          disk_.Find(config_.directory / "claims/far.lost") != nullptr;
  Options options;
  for (const auto& [id, stored] : backups) {
    if (exempt.contains(id) || stored.local_bytes == 0) continue;
    // A crash can leave a copy that the host does not know about yet, and one for a lost key must
    // be replaced first.
    const Disk::File* record = disk_.Find(RecordOfCopy(config_, id));
    const bool is_current = record != nullptr && context_.bucket.HasReadableCopy(id) &&
                            HasRecipients(*record, config_.destinations.front());
    if (!retained.contains(id)) {
      options.expired.insert(id);
    } else if (stored.is_quarantined()) {
      options.quarantined.insert(id);
    } else if (is_current) {
      (may_refuse ? options.copied : options.offloadable).insert(id);
    } else if (record != nullptr) {
      // The host may not know that the copy is bad.
      if (!IsBase(id) && !stored.IsPinnedBy("off-site archive", now)) options.pending.insert(id);
    } else if (due.contains(id) || context_.bucket.FindCopy(id) != nullptr) {
      options.pending.insert(id);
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

bool PolicyCheck::IsOverdue() const {
  const WallTime now = context_.clock.Now();
  return std::ranges::none_of(context_.inventory.Scan(), [&](const auto& each) {
    const backup::Manifest& manifest = each.second.manifest;
    return each.second.is_good() && !manifest.is_assembled() && !manifest.IsFromFuture(now) &&
           now - manifest.created <= config_.objective;
  });
}

bool PolicyCheck::MayHaveLostData() const {
  return context_.IsLossOnRecord() || context_.cluster.revision() == 1;
}

bool PolicyCheck::IsKnownToBeCorrupt() const {
  const Corruption corruption = context_.cluster.corruption();
  return corruption == Corruption::kAlarm || corruption == Corruption::kFailedCheck;
}

Bytes PolicyCheck::SpaceForBackups() const {
  return context_.Room() + disk_.used() - context_.ArchiveBytes() -
         context_.cluster.database_bytes();
}

WallTime PolicyCheck::TrustedNow() const {
  const Nanoseconds step = context_.ClockOffset() - trusted_offset_;
  return context_.clock.Now() - std::max(Nanoseconds(0), step);
}

}  // namespace warden::simulation

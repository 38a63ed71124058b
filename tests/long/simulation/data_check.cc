#include "tests/long/simulation/data_check.h"

#include <fmt/core.h>

#include <algorithm>

namespace warden::simulation {

void DataCheck::NoteWipe() {
  before_wipe_ = {newest_state_, context_.cluster.state()};
  unnoticed_.reset();
}

void DataCheck::NoteRestore() {
  unnoticed_.reset();
  // The next start can still complete a later backup that a crash has interrupted.
  StateRange range{newest_state_, context_.cluster.state()};
  // If the clock went back and the cluster was wiped, neither dates nor revisions tell which backup
  // was the last. The one with the highest revision must stay then.
  const StoredBackup* latest = nullptr;
  const StoredBackup* highest = nullptr;
  for (const auto& [id, stored] : context_.inventory.Scan()) {
    if (stored.manifest.cluster_id != context_.cluster.id() || !stored.is_good()) continue;
    latest = &stored;
    if (highest == nullptr || stored.manifest.revision >= highest->manifest.revision)
      highest = &stored;
  }
  if (highest != nullptr && latest->state < newest_state_ && highest->state < newest_state_) {
    context_.report.Count("limit: the last backup before a restore is ambiguous");
    range.first = highest->state;
  }
  before_restores_.push_back(range);
  // Retention bounds these too: it covers the current cluster and the two before it.
  if (before_restores_.size() > 2) before_restores_.pop_front();
}

void DataCheck::NoteMassDeletion() {
  if (!context_.host.config().archive) return;  // its `mass_deletion` setting defines one
  unnoticed_ = {.before = {newest_state_, context_.cluster.state()},
                .keys_backed_up = newest_keys_,
                .revision = context_.cluster.revision() + 1,
                .at = context_.clock.Steady(),
                .daemon_starts = context_.host.starts()};
}

void DataCheck::NoticeDeletion(std::string_view how) {
  context_.report.Count(fmt::format("event: mass deletion that {}", how));
  StateRange range = unnoticed_->before;
  range.until = context_.clock.Now() - (context_.clock.Steady() - unnoticed_->at) +
                std::chrono::days(7) - std::chrono::minutes(10);
  before_deletions_.push_back(range);
  unnoticed_.reset();
}

void DataCheck::NoteNewBackup(const StoredBackup& stored) {
  if (stored.manifest.is_assembled() || !stored.is_good()) return;
  seen_.insert(stored.manifest.id);
  if (stored.state < newest_state_) return;
  newest_state_ = stored.state;
  newest_keys_ = stored.keys;
  if (!unnoticed_ || stored.state <= unnoticed_->before.last) return;
  const std::size_t had = unnoticed_->keys_backed_up;
  const std::size_t drop = had - std::min(had, stored.keys);
  if (drop < context_.host.config().archive->mass_deletion || 10 * drop < had) {
    return unnoticed_.reset();
  }
  NoticeDeletion("only the backups show");
}

bool DataCheck::IsArchived(std::int64_t revision) const {
  return std::ranges::count(archived_, revision, &ArchivedRevision::revision) > 0;
}

void DataCheck::ForgetArchivedRevisions() {
  archived_.clear();
  base_revision_ = 0;
}

void DataCheck::NoteCut() {
  std::set<std::int64_t> saved = {0};
  for (const auto& [id, stored] : context_.inventory.Scan()) {
    if (!stored.is_good() || stored.manifest.cluster_id != context_.cluster.id()) continue;
    saved.insert(stored.manifest.revision.value_or(0));
  }
  std::erase_if(archived_, [&](const ArchivedRevision& each) {
    return each.revision <= *saved.rbegin() &&
           (!each.precedes_deletion || saved.contains(each.revision));
  });
  was_cut_ = true;
}

// A flapping alarm pins at most one backup a day.
void DataCheck::NoteCorruption() {
  const WallTime now = context_.clock.Now();
  const StoredBackups& backups = context_.inventory.Scan();
  const std::optional<WallTime> before = std::exchange(corruption_found_, now);
  if (before && std::chrono::abs(now - *before) < std::chrono::hours(25)) return;
  const auto last_good = std::find_if(backups.rbegin(), backups.rend(), [&](const auto& each) {
    const backup::Manifest& manifest = each.second.manifest;
    return each.second.is_good() && !manifest.is_assembled() && manifest.created <= now;
  });
  if (last_good == backups.rend()) return;
  context_.report.Count("check: the last good backup before a corruption");
  const WallTime until = now + std::chrono::days(7) - std::chrono::minutes(10);
  pins_[last_good->first] = std::max(pins_[last_good->first], until);
}

void DataCheck::RequireState(const StoredBackups& backups, const StateRange& range,
                             std::string_view rule) const {
  const bool is_kept = std::ranges::any_of(backups, [&](const auto& each) {
    return !each.second.is_quarantined() && range.first <= each.second.state &&
           each.second.state <= range.last;
  });
  context_.report.Require(is_kept || range.first == 0, rule, std::to_string(range.first));
}

void DataCheck::CheckBackups(Task task) {
  Report& report = context_.report;
  const config::RetentionConfig& retention = *context_.host.config().retention;
  const WallTime now = context_.clock.Now();
  const StoredBackups& backups = context_.inventory.Scan();
  // Archive maintenance has run since the deletion reached the archive. A chain begins with a
  // revision that was written before it, so that one does not count.
  if (const archive::Recorded archived = context_.host.archived();
      unnoticed_ && task == Task::kKeepArchive &&
      unnoticed_->daemon_starts == context_.host.starts() &&
      archived.after + 1 < unnoticed_->revision && unnoticed_->revision <= archived.received) {
    for (ArchivedRevision& each : archived_) {
      if (each.revision == unnoticed_->revision - 1) each.precedes_deletion = true;
    }
    NoticeDeletion("the archive sees");
  }
  for (const auto& [id, stored] : backups) {
    report.Require(stored.restores || destroyed_.contains(id), "every listed backup restores", id);
    if (listed_.insert(id).second) NoteNewBackup(stored);
    // Without keep_incidents, an alert's pin is as binding as any other.
    if (retention.keep_incidents > 0) continue;
    for (const backup::Hold& alert_pin : stored.manifest.holds) {
      if (alert_pin.by != "webhook" && !alert_pin.by.starts_with("alert")) continue;
      pins_[id] = std::max(pins_[id], alert_pin.until.value_or(WallTime::max()));
    }
  }

  RequireState(backups, {newest_state_, newest_state_}, "the newest data stays");
  auto newest = seen_.rbegin();
  for (int i = 0; i < retention.keep_verified_min && newest != seen_.rend(); ++i, ++newest) {
    // An assembled backup is verified too, and can be newer.
    const auto newer = std::count_if(backups.upper_bound(*newest), backups.end(),
                                     [](const auto& each) { return each.second.is_good(); });
    report.Require(backups.contains(*newest) || newer >= retention.keep_verified_min,
                   "the newest verified backups stay", *newest);
  }
  std::erase_if(pins_, [&](const auto& pin) { return pin.second <= now; });
  for (const auto& [id, until] : pins_) {
    report.Require(backups.contains(id), "a pinned backup stays", id);
  }
  std::erase_if(sources_, [&](const auto& source) { return source.second <= now; });
  for (const auto& [id, until] : sources_) {
    report.Require(backups.contains(id) && backups.at(id).local_bytes > 0,
                   "the source of a restore stays on the disk", id);
  }
  RequireState(backups, before_wipe_, "the last backup before a wipe stays");
  for (const StateRange& range : before_restores_) {
    RequireState(backups, range, "the last backup before a restore stays");
  }
  std::erase_if(before_deletions_, [&](const StateRange& range) { return range.until <= now; });
  for (const StateRange& range : before_deletions_) {
    RequireState(backups, range, "the last backup before a mass deletion stays");
  }
}

void DataCheck::CheckNewBackup() {
  const std::vector<std::string>& ids = context_.host.last_job().backup_ids;
  const Corruption corruption = context_.cluster.corruption();
  const bool is_trusted =
      corruption == Corruption::kNone || corruption == Corruption::kOneMemberDiffers;
  if (!is_trusted && (!ids.empty() || corruption != Corruption::kAllMembersDiffer))
    NoteCorruption();
  if (ids.empty()) return;
  if (context_.host.has_last_job_succeeded()) base_revision_ = context_.cluster.revision();
  const StoredBackups& backups = context_.inventory.Scan();
  const bool is_ready = std::ranges::any_of(ids, [&](const std::string& id) {
    const auto found = backups.find(id);
    if (found == backups.end()) return false;
    // A quarantined snapshot is compressed right away. One member's snapshot can be too, to make
    // room for the next, and so can one that a clock step has made look older than another.
    const bool may_be_compressed =
        !found->second.is_good() || std::next(found) != backups.end() ||
        context_.host.last_job().order.action == config::RuleAction::kSnapshotAllMembers;
    return (found->second.is_plain || may_be_compressed) &&
           found->second.state == context_.cluster.state();
  });
  context_.report.Require(is_ready, "a new backup is a plain file with the current keys",
                          ids.back());
  context_.report.Require(context_.host.has_last_job_succeeded() == is_trusted,
                          "only the snapshots of a corrupt cluster are quarantined", ids.back());
}

void DataCheck::CheckCopyDeletion(const std::string& name) {
  const std::string id = name.substr(0, name.find('.'));
  if (!context_.bucket.HasIntactCopy(id)) return;
  Report& report = context_.report;
  report.Count("backup: copy pruned", id);
  report.Require(!context_.IsLossOnRecord(), "no copy is deleted while data loss is on record", id);
  const auto pin = pins_.find(id);
  report.Require(pin == pins_.end() || pin->second <= context_.clock.Now(), "a pinned copy stays",
                 id);
  const bool has_newer = std::ranges::any_of(context_.bucket.objects(), [&](const auto& object) {
    const std::string other = object.first.substr(0, object.first.find('.'));
    const Bucket::Object* copy = context_.bucket.FindCopy(other);
    return other > id && copy != nullptr && !copy->is_truncated;
  });
  report.Require(has_newer, "the newest complete copy stays", id);
}

void DataCheck::CheckArchive(bool restores) {
  const config::BackupConfig& config = context_.host.config();
  if (!config.archive) return;
  const SteadyTime now = context_.clock.Steady();
  std::erase_if(archived_, [&](const ArchivedRevision& each) {
    return now - each.at >= config.archive->keep_within;
  });
  const archive::Recorded recorded = context_.host.archived();
  const bool follows_a_backup =
      recorded.after < base_revision_ && base_revision_ < recorded.revision;
  if (follows_a_backup && recorded.revision == context_.cluster.revision()) {
    archived_.push_back({recorded.revision, now});
  }
  const bool was_cut = std::exchange(was_cut_, false);
  if ((!restores && !was_cut) || archived_.empty()) return;
  if (was_cut) context_.report.Count("check: the protected archive survives a cut");

  // The oldest one is the first to be lost.
  const std::int64_t revision = archived_.front().revision;
  context_.report.Count("check: point-in-time recovery", std::to_string(revision));
  context_.host.disk().AsOperator([&] {
    const Result<std::string> snapshot = context_.host.RestoreRevision(revision);
    const std::optional<Keys> keys = snapshot.ok() ? ReadKeys(*snapshot) : std::nullopt;
    context_.report.Require(
        keys && context_.cluster.FindState(context_.cluster.id(), revision, *keys),
        "every revision in the archive window restores",
        fmt::format("{}: {}", revision, snapshot.status().message()));
  });
}

void DataCheck::CheckBounds() {
  if (context_.IsLossOnRecord()) return;
  Report& report = context_.report;
  report.Count("check: bounds");
  const config::RetentionConfig& retention = *context_.host.config().retention;
  const WallTime now = context_.clock.Now();
  const StoredBackups& backups = context_.inventory.Scan();
  const Ids exempt = FindExemptFromSpace(backups, retention, now);
  Ids alert_jobs;
  Ids alert_pins;
  Ids recent_bases;
  for (const auto& [id, stored] : backups) {
    const backup::Manifest& manifest = stored.manifest;
    if (manifest.created > now || !stored.is_good()) continue;
    const bool is_base = stored.IsPinnedBy("archive", now);
    if (stored.IsPinnedBy("alert", now) || stored.IsPinnedBy("webhook", now)) {
      alert_pins.insert(manifest.job_id);
    } else if (!manifest.trigger.alertname.empty() && !is_base && !exempt.contains(id)) {
      alert_jobs.insert(manifest.job_id);
    }
    const bool is_recent = now - manifest.created < std::chrono::hours(1);
    if (is_base && is_recent && !manifest.trigger.needed_by.empty()) recent_bases.insert(id);
  }
  const auto require_at_most = [&](const Ids& ids, int count, std::string_view rule) {
    report.Require(std::ssize(ids) <= count, rule, std::to_string(ids.size()));
  };
  require_at_most(recent_bases, 4, "the bases after restarts are bounded");
  if (retention.keep_incidents > 0) {
    // Pins are released after retention has run, so one more incident can remain until next time.
    require_at_most(alert_jobs, 2 * (retention.keep_incidents + 1), "alert backups are bounded");
    require_at_most(alert_pins, 2 * retention.keep_incidents, "alert pins are bounded");
  }

  // A backup has a snapshot and a manifest, and each copy has a cached manifest and a marker.
  std::size_t files = 0;
  context_.host.disk().Walk(context_.host.directory(), [&](const auto&, const auto&) { ++files; });
  constexpr std::size_t kOtherFilesMax = 100;
  report.Require(files <= 2 * backups.size() + context_.bucket.objects().size() + kOtherFilesMax,
                 "other files are bounded", std::to_string(files));
}

}  // namespace warden::simulation

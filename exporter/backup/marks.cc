#include "exporter/backup/marks.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/base/record_store.h"

namespace warden::backup {
namespace {

// An entry is needed only until every destination has received the change.
constexpr std::size_t kUnpinnedBackupsMax = 1'000;
constexpr std::size_t kEarlierMarksMax = 20;

bool AnyHas(const std::vector<Marks>& versions, const Hold& pin) {
  return std::ranges::any_of(versions, [&](const Marks& marks) { return marks.Has(pin); });
}

bool AnyHas(const std::vector<Marks>& versions, const std::string& quarantined) {
  return std::ranges::count(versions, quarantined, &Marks::quarantined) > 0;
}

bool RemovesMark(const Marks& before, const Marks& after) {
  if (!before.quarantined.empty() && before.quarantined != after.quarantined) return true;
  return !std::ranges::all_of(before.holds, [&](const Hold& pin) { return after.Has(pin); });
}

template <typename Backup>
Marks SharedMarksOf(const Backup& backup) {
  Marks marks{.holds = backup.holds,
              .quarantined = backup.failed_drill() ? "" : backup.quarantined};
  std::erase_if(marks.holds, [](const Hold& pin) { return !pin.rules().is_shared; });
  // Files store whole milliseconds.
  for (Hold& pin : marks.holds) {
    pin.since = std::chrono::floor<Milliseconds>(pin.since);
    if (pin.until) pin.until = std::chrono::floor<Milliseconds>(*pin.until);
  }
  return marks;
}

}  // namespace

Marks Marks::SharedOf(const Manifest& backup) {
  return SharedMarksOf(backup);
}

Marks Marks::SharedOf(const Brief& backup) {
  return SharedMarksOf(backup);
}

bool Marks::Has(const Hold& pin) const {
  return std::ranges::count(holds, pin) > 0;
}

bool Marks::IsPinned(WallTime now) const {
  return std::ranges::any_of(holds, [&](const Hold& pin) { return pin.IsActive(now); });
}

void Marks::ListFields(RecordFields& fields) {
  fields("holds", holds);
  fields("quarantined", quarantined, Presence::kOptional);
}

Marks LocalMarks::ApplyTo(Marks remote, const std::vector<Marks>& history) const {
  std::erase_if(remote.holds,
                [&](const Hold& pin) { return AnyHas(earlier, pin) && !current.Has(pin); });
  for (const Hold& pin : current.holds) {
    if (!remote.Has(pin) && !AnyHas(history, pin)) remote.holds.push_back(pin);
  }
  const std::string& reason = current.quarantined;
  if (reason.empty()) {
    if (AnyHas(earlier, remote.quarantined)) remote.quarantined.clear();
  } else if (!AnyHas(history, reason) || AnyHas(earlier, reason)) {
    // Unlike a pin, a quarantine has no timestamp, so the same one can recur after a release.
    remote.quarantined = reason;
  }
  return remote;
}

void LocalMarks::ListFields(RecordFields& fields) {
  fields("backup", backup_id);
  fields("current", current);
  fields("earlier", earlier);
}

Result<UnpinLog> UnpinLog::Load(Files& files, const Files::Path& directory) {
  Result<UnpinLog> log = LoadRecord<UnpinLog>(files, directory / kUnpinnedName);
  const Code code = log.status().code();
  if (code == Code::kNotFound || code == Code::kDataLoss || code == Code::kResourceExhausted) {
    return UnpinLog();
  }
  return log;
}

LocalMarks UnpinLog::Find(const std::string& backup_id) const {
  const auto found = std::ranges::find(backups, backup_id, &LocalMarks::backup_id);
  return found == backups.end() ? LocalMarks{.backup_id = backup_id} : *found;
}

Status LogMarksChange(Files& files, const Files::Path& directory, const Brief& before,
                      const Brief& after) {
  const Marks old_marks = Marks::SharedOf(before);
  const Marks new_marks = Marks::SharedOf(after);
  if (old_marks == new_marks) return {};
  WARDEN_ASSIGN_OR_RETURN(UnpinLog log, UnpinLog::Load(files, directory));
  LocalMarks entry = log.Find(after.id);
  entry.current = new_marks;
  if (RemovesMark(old_marks, new_marks)) entry.earlier.push_back(old_marks);
  if (entry.earlier.empty()) return {};
  if (entry.earlier.size() > kEarlierMarksMax) entry.earlier.erase(entry.earlier.begin());

  std::erase_if(log.backups, [&](const LocalMarks& each) { return each.backup_id == after.id; });
  log.backups.insert(log.backups.begin(), std::move(entry));
  if (log.backups.size() > kUnpinnedBackupsMax) log.backups.pop_back();
  return SaveRecord(files, directory / kUnpinnedName, log);
}

}  // namespace warden::backup

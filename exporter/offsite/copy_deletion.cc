#include "exporter/offsite/copy_deletion.h"

#include <algorithm>

#include "exporter/offsite/backup_collection.h"
#include "exporter/offsite/sharing.h"

namespace warden::offsite {
namespace {

Result<std::vector<backup::Hold>> ListPinsOfCopy(const Round& round, const backup::Brief& copy) {
  WARDEN_ASSIGN_OR_RETURN(const auto unpinned,
                          backup::UnpinLog::Load(round.files(), round.directory()));
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, round.ReadLocal());
  const backup::Brief marked = round.ledger.WithMarks(copy);
  // The manifest of a copy also has the unshared pins from the time of its upload. As in retention,
  // they count only if there is no local backup with more recent ones.
  const Marks stored =
      local->Find(copy.id) == nullptr ? Marks{marked.holds} : Marks::SharedOf(marked);
  const auto& history = round.destination.records().history;
  const auto versions = history.find(copy.id);
  Marks marks = unpinned.Find(copy.id).ApplyTo(
      stored, versions == history.end() ? std::vector<Marks>() : versions->second);
  std::erase_if(marks.holds, [&](const backup::Hold& pin) { return !pin.IsActive(round.now()); });
  return marks.holds;
}

std::string ExplainOtherHost(const Round& round, const std::string& id) {
  if (const KnownHost* owner = Sharing(round).FindOwner(id)) {
    return owner->record.name + " uploaded it, and may depend on it or upload it again";
  }
  for (const auto list : {&HostRecord::held, &HostRecord::offloadable}) {
    if (const KnownHost* user = round.hosts->FindOther(list, id)) {
      return user->record.name + " has the backup too, and may depend on this copy";
    }
  }
  return round.claims.Has(id) ? "" : "another host may have uploaded it, and may depend on it";
}

}  // namespace

Result<CopyFacts> ExamineCopy(const Round& round, const std::string& id) {
  CopyFacts facts;
  if (!round.listing) return facts;
  const Names known = ListNamesOfCopy(id);
  for (const auto& [name, size] : *round.listing) {
    if (!name.starts_with(id)) continue;
    (std::ranges::count(known, name) > 0 ? facts.files : facts.strays).push_back(name);
  }
  if (facts.files.empty()) return facts;
  facts.other_host = ExplainOtherHost(round, id);
  const auto copy = round.copies.find(id);
  if (copy == round.copies.end()) {
    facts.has_unknown_pins = round.listing->contains(backup::ManifestName(id));
    return facts;
  }
  facts.has_unknown_pins = round.destination.records().HasUnknownMarks(id);
  WARDEN_ASSIGN_OR_RETURN(facts.pins, ListPinsOfCopy(round, copy->second));
  return facts;
}

std::string PathAt(const config::DestinationConfig& destination, const std::string& name) {
  return AsDirectory(destination.remote).append(name);
}

Result<std::unique_ptr<FileLock>> WaitForDestination(DestinationStore store,
                                                     const Deadline& deadline) {
  while (true) {
    Result<std::unique_ptr<FileLock>> lock = store.Lock();
    const bool is_over = SystemClock().Steady() >= deadline.at || deadline.stop.stop_requested();
    if (lock.status().code() != Code::kFailedPrecondition || is_over) return lock;
    Pause(Milliseconds(200), deadline.stop);
  }
}

Status DeleteCopy(Round& round, const std::string& id) {
  // Saved first, so that the daemon does not undo an interrupted deletion.
  round.ledger.skipped[id] = "the operator deleted the copy";
  WARDEN_RETURN_IF_ERROR(round.store.SaveLedger(round.ledger));
  WARDEN_RETURN_IF_ERROR(BackupCollection(round, {}).Delete({id}));
  round.ledger.lost.erase(id);
  return round.store.SaveLedger(round.ledger);
}

}  // namespace warden::offsite

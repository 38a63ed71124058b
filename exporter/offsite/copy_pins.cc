#include "exporter/offsite/copy_pins.h"

#include "exporter/backup/add_pin.h"
#include "exporter/offsite/copy_deletion.h"
#include "exporter/offsite/round.h"

namespace warden::offsite {

Result<std::vector<backup::Hold>> ChangePinsOfCopy(
    const CopySource& source, const config::DestinationConfig& destination, const std::string& id,
    const std::optional<backup::Hold>& pin, const CopyContext& context, const Deadline& deadline) {
  Files& files = context.env.files;
  // Retention needs this lock too, so this host cannot prune the copy meanwhile.
  WARDEN_ASSIGN_OR_RETURN(
      const auto lock, WaitForDestination({files, source.directory, destination.name}, deadline));
  WARDEN_ASSIGN_OR_RETURN(Round round, ReadDestination(source, destination, {.updates_cache = true},
                                                       context, deadline));
  if (!round.listing) {
    return Status(Code::kPermissionDenied, "the pins of the copy cannot be read",
                  "allow the credentials to list and read " + destination.remote);
  }
  const auto copy = round.copies.find(id);
  if (copy == round.copies.end() || !round.CheckListed(copy->second).ok() ||
      round.ledger.lost.contains(id)) {
    return Status(Code::kNotFound, "there is no intact copy of backup " + id);
  }
  if (round.destination.records().HasUnknownMarks(id)) {
    return Status(Code::kFailedPrecondition,
                  "the current pins of the copy cannot be read, and would be replaced");
  }

  const backup::Brief before = round.ledger.WithMarks(copy->second);
  backup::Brief after = before;
  if (pin) {
    backup::AddPin(after.holds, *pin);
  } else {
    after.holds.clear();
  }
  {
    // Log the change, or an entry from when the local backup existed could restore a removed pin.
    WARDEN_ASSIGN_OR_RETURN(const auto changes, backup::LockChanges(files, source.directory));
    WARDEN_RETURN_IF_ERROR(backup::LogMarksChange(files, source.directory, before, after));
  }
  Marks marks = Marks::SharedOf(after);
  // The unshared pins from the time of the upload still protect a copy without a local backup.
  for (const backup::Hold& each : after.holds) {
    if (!each.rules().is_shared) marks.holds.push_back(each);
  }
  const auto sent = round.ledger.sent.find(id);
  const std::int64_t sequence = sent == round.ledger.sent.end() ? 0 : sent->second.sequence;
  WARDEN_ASSIGN_OR_RETURN(round.ledger.sent[id],
                          round.destination.WriteMarks(id, marks, sequence, round.Limit()));
  round.ledger.marks[id] = marks;
  WARDEN_RETURN_IF_ERROR(round.store.SaveLedger(round.ledger));
  return marks.holds;
}

}  // namespace warden::offsite

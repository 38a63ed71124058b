#include <algorithm>
#include <memory>
#include <optional>
#include <ostream>
#include <string>

#include "exporter/backup/changes.h"
#include "exporter/backup/locations.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/backup/unknown_backup.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/copy_pins.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/resolve.h"

namespace warden::cli {
namespace {

struct BackupPinFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string id;
  std::string duration;
  std::string reason;
};

std::string DescribeEndOfPins(const std::vector<backup::Hold>& holds) {
  if (holds.empty()) return "is not pinned";
  const WallTime end = std::ranges::max(holds, {}, [](const backup::Hold& each) {
                         return each.until.value_or(WallTime::max());
                       }).until.value_or(WallTime::max());
  if (end == WallTime::max()) return "is pinned until you unpin it";
  return "is pinned until " + Absolute(end);
}

// Long enough to wait for a running upload.
constexpr std::chrono::hours kPinCopyTime{1};

Result<backup::Manifest> FindBackupToPin(const BackupTarget& target, const std::string& name,
                                         CommandEnv& command) {
  const Env env = command.env();
  RefreshCopiesIfUnknown(*target.cluster, name, command, env.After(kPinCopyTime));
  WARDEN_ASSIGN_OR_RETURN(backup::Manifest found,
                          recovery_point::ResolveBackup(*target.cluster, name, env));
  // The resolver has listed the destination, but a pin needs the copy in this host's index.
  if (found.stored)
    RefreshCopiesIfUnknown(*target.cluster, found.id, command, env.After(kPinCopyTime));
  return found;
}

// For a backup without a local manifest. Every known copy gets the change.
Result<backup::Manifest> ChangeHoldsOfCopies(const BackupTarget& target, backup::Manifest copy,
                                             const std::optional<backup::Hold>& hold,
                                             CommandEnv& command) {
  WARDEN_ASSIGN_OR_RETURN(
      const auto known,
      backup::ListIndexedCopies(command.files(), target.backup().directory, copy.id));
  Status failure;
  bool is_changed = false;
  for (const backup::IndexedCopy& each : known) {
    const auto* destination = recovery_point::FindDestination(target.backup(), each.destination);
    if (destination == nullptr) continue;
    const auto pins =
        offsite::ChangePinsOfCopy(offsite::CopySourceOf(*target.cluster), *destination, copy.id,
                                  hold, command.ForCopies(), command.env().After(kPinCopyTime));
    if (pins.ok()) {
      copy.holds = *pins;
      is_changed = true;
    } else if (pins.error().code() != Code::kNotFound && failure.ok()) {
      failure = pins.error().WithContext("destination " + destination->name);
    }
  }
  WARDEN_RETURN_IF_ERROR(failure);
  if (is_changed) return copy;
  return Status(Code::kNotFound, "no destination has an intact copy of backup " + copy.id);
}

// Pins the backup with a hold, and unpins it without.
int ChangeHolds(Console& console, const BackupPinFlags& flags,
                const std::optional<backup::Hold>& hold) {
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const Files::Path& directory = target->backup().directory;
  const auto backup = FindBackupToPin(*target, flags.id, command);
  if (!backup.ok()) return Fail(console, kFailed, backup.error());
  if (flags.dry_run.given()) {
    flags.dry_run.Report(console, flags.format.format(), "",
                         (hold ? "pin " : "unpin ") + backup->id,
                         {{"id", backup->id}, {"pinned", backup->pinned(command.clock().Now())}});
    return kSuccess;
  }
  const auto changed = backup->stored ? ChangeHoldsOfCopies(*target, *backup, hold, command)
                       : hold         ? backup::Pin(command.files(), directory, backup->id, *hold)
                                      : backup::Unpin(command.files(), directory, backup->id);
  if (!changed.ok()) return Fail(console, kFailed, changed.error());
  const bool is_pinned = changed->pinned(command.clock().Now());
  if (console.is_screen()) {
    console.out << "Backup " << ShortId(changed->id) << " " << DescribeEndOfPins(changed->holds)
                << ".\n";
    return kSuccess;
  }
  flags.dry_run.Report(console, flags.format.format(),
                       changed->id + (is_pinned ? ": pinned" : ": not pinned"), "",
                       {{"id", changed->id}, {"pinned", is_pinned}});
  return kSuccess;
}

int RunBackupPin(Console& console, const BackupPinFlags& flags) {
  backup::Hold hold{.by = "manual", .since = SystemClock().Now(), .until = {}, .reason = ""};
  hold.reason = ToSingleLine(flags.reason, 256);
  if (!flags.duration.empty()) {
    const Result<Milliseconds> duration = ParseDuration(flags.duration);
    if (!duration.ok()) {
      return Fail(console, kUsage, duration.error().WithContext("--for"));
    }
    if (*duration == Milliseconds(0)) {
      return Fail(console, kUsage, Status(Code::kInvalidArgument, "--for: must be greater than 0"));
    }
    hold.until = hold.since + *duration;
  }
  return ChangeHolds(console, flags, hold);
}

void DeclareCommon(CLI::App& app, BackupPinFlags& flags) {
  app.add_option("id", flags.id, "Backup ID, or \"latest\"")->required()->type_name("ID");
  flags.target.Declare(app);
  flags.dry_run.Declare(app, "Find the backup");
  flags.format.Declare(app, kTextFormats);
}

}  // namespace

Run DeclareBackupPin(CLI::App& app) {
  auto flags = std::make_shared<BackupPinFlags>();
  DeclareCommon(app, *flags);
  app.add_option("--for", flags->duration,
                 "How long to keep the backup, such as 30d; default: until it is unpinned")
      ->type_name("DURATION");
  app.add_option("--reason", flags->reason,
                 "Why the backup is pinned; give the same reason later to shorten the pin")
      ->type_name("TEXT");
  return [flags](Console& console) { return RunBackupPin(console, *flags); };
}

Run DeclareBackupUnpin(CLI::App& app) {
  auto flags = std::make_shared<BackupPinFlags>();
  DeclareCommon(app, *flags);
  app.footer("Removes all pins from the backup, including pins set by alerts.");
  return [flags](Console& console) { return ChangeHolds(console, *flags, std::nullopt); };
}

}  // namespace warden::cli

#include <memory>
#include <string>

#include "exporter/backup/changes.h"
#include "exporter/backup/loss_record.h"
#include "exporter/backup/reliance.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/old_history.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/restore/run/succession.h"

namespace warden::cli {
namespace {

constexpr std::chrono::minutes kAdoptTimeout{2};

struct BackupAdoptFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string file;
  std::string cluster_id;
  std::string destination;
};

// Reads the plan or receipt. Only the caller may be able to read it, not the catalogue's owner.
Result<std::string> ReadFileOf(const BackupAdoptFlags& flags) {
  if (flags.file.empty()) return std::string();
  return PosixFiles().ReadAll(flags.file, restore::kPlanBytesMax);
}

// Says what became of the old history. Returns the ID for the JSON output.
Json NoteOldHistory(Console& console, const BackupAdoptFlags& flags, const std::string& id,
                    const backup::Hold& pin) {
  Note(console, flags.dry_run.given()
                    ? "backup " + id + ", the last of the old history, would be pinned"
                    : backup::DescribePin(id, pin) + ", because it is the last of the old history");
  return id;
}

// Call this before the adoption: that resumes retention, so a failure here must prevent it.
Result<Json> PinOldHistory(CommandEnv& command, const BackupAdoptFlags& flags,
                           const BackupTarget& target) {
  const Files::Path& directory = target.backup().directory;
  const WallTime now = command.clock().Now();
  WARDEN_ASSIGN_OR_RETURN(const std::string id,
                          backup::FindLastOfOldHistory(command.files(), directory, now));
  if (id.empty()) {
    Remedy note = "nothing was pinned, because this host has no backup of the old history";
    if (!target.backup().destinations.empty()) {
      note = note.Then({". To keep a copy from a destination, run ", {"backup fetch", {"ID"}}, ""})
                 .Then({" and ", {"backup pin", {"ID"}}});
    }
    Note(command.console(), note.Format(command.console().printer));
    return Json();
  }
  const backup::Hold pin = backup::MakeOldHistoryPin(now);
  if (!flags.dry_run.given()) {
    WARDEN_RETURN_IF_ERROR(backup::Pin(command.files(), directory, id, pin)
                               .status()
                               .WithContext("nothing was adopted: pin backup " + id));
  }
  return NoteOldHistory(command.console(), flags, id, pin);
}

Result<Json> PinOldCopy(CommandEnv& command, const BackupAdoptFlags& flags, offsite::Round& round,
                        std::uint64_t heir) {
  const backup::Brief* copy = offsite::FindLastCopyOfOthers(round, heir);
  if (copy == nullptr) {
    Note(command.console(),
         "nothing was pinned, because this host can read no copy of the old history");
    return Json();
  }
  const backup::Hold pin = backup::MakeOldHistoryPin(command.clock().Now());
  if (!flags.dry_run.given()) {
    WARDEN_RETURN_IF_ERROR(offsite::PinCopy(round, *copy, pin)
                               .WithContext("nothing was adopted: pin the copy of " + copy->id));
  }
  return NoteOldHistory(command.console(), flags, copy->id, pin);
}

Status AdoptAtDestination(Console& console, const BackupAdoptFlags& flags) {
  CommandEnv command(console);
  WARDEN_ASSIGN_OR_RETURN(const BackupTarget target, LoadTarget(flags.target, console));
  WARDEN_ASSIGN_OR_RETURN(
      const config::DestinationConfig* destination,
      recovery_point::ChooseDestination(*target.cluster, flags.destination, "--destination"));
  WARDEN_ASSIGN_OR_RETURN(const backup::Manifest latest,
                          recovery_point::FindBackup(command.files(), target.backup().directory,
                                                     "latest", command.clock().Now()));
  const Deadline deadline = command.env().After(kAdoptTimeout);
  WARDEN_ASSIGN_OR_RETURN(offsite::Round round,
                          offsite::Round::Begin(offsite::CopySourceOf(*target.cluster),
                                                *destination, command.ForCopies(), deadline));
  offsite::Destination& there = round.destination;
  WARDEN_RETURN_IF_ERROR(there.Look(deadline));
  WARDEN_RETURN_IF_ERROR(there.CheckCanAdopt());
  // The copies may be signed with a key that was lost with the old cluster.
  if (const Status listed = round.List({}); !listed.ok()) {
    Note(console, "cannot list the copies: " + listed.message());
    round.listing.reset();
  }
  WARDEN_ASSIGN_OR_RETURN(const Json pinned, PinOldCopy(command, flags, round, latest.cluster_id));
  if (!flags.dry_run.given()) {
    // Listing many copies can use up the first deadline.
    WARDEN_RETURN_IF_ERROR(there.Adopt(latest.cluster_id, 0, command.env().After(kAdoptTimeout)));
  }
  const std::string outcome =
      "backups of cluster " + FormatId(latest.cluster_id) + " continue at " + destination->name;
  flags.dry_run.Report(console, flags.format.format(), outcome, "let " + outcome,
                       {{"destination", destination->name},
                        {"cluster_id", FormatId(latest.cluster_id)},
                        {"pinned_backup", pinned}});
  return {};
}

Status AcceptPresentData(Console& console, const BackupAdoptFlags& flags) {
  CommandEnv command(console);
  WARDEN_ASSIGN_OR_RETURN(const BackupTarget target, LoadTarget(flags.target, console));
  const Files::Path& directory = target.backup().directory;
  WARDEN_ASSIGN_OR_RETURN(const Json pinned, PinOldHistory(command, flags, target));
  WARDEN_ASSIGN_OR_RETURN(
      const auto loss,
      backup::AcceptLoss(command.files(), directory, flags.dry_run.given(), command.clock().Now()));
  const std::string id = loss ? FormatId(loss->found.cluster_id) : "";
  const std::string data =
      loss ? "the data of cluster " + id + " in place of revision " +
                 std::to_string(loss->before.revision)
           : "the current data, even if it lacks writes that the backups contain";
  const std::string rest =
      loss ? "; retention continues, so pin any other backups that you need"
           : "; no loss was recorded. A cluster with a different ID needs a plan or --cluster-id";
  flags.dry_run.Report(console, flags.format.format(), "accepted " + data + rest,
                       "accept " + data + rest,
                       {{"directory", directory.string()},
                        {"cluster_id", loss ? Json(id) : Json()},
                        {"pinned_backup", pinned}});
  return {};
}

int RunBackupAdopt(Console& console, const BackupAdoptFlags& flags) {
  if (!flags.destination.empty()) return ExitCode(console, AdoptAtDestination(console, flags));
  if (flags.file.empty() && flags.cluster_id.empty())
    return ExitCode(console, AcceptPresentData(console, flags));
  if (!flags.file.empty() && !flags.cluster_id.empty()) {
    return Fail(
        console, kUsage,
        {Code::kInvalidArgument, "specify either a plan or restore report, or --cluster-id ID"});
  }
  CommandEnv command(console);
  const Result<std::string> text = ReadFileOf(flags);
  if (!text.ok()) return Fail(console, kFailed, text.error());
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const Files::Path& directory = target->backup().directory;
  const auto adopt = [&](bool is_preview) {
    return restore::AdoptCluster(command.files(), directory,
                                 {.file = flags.file,
                                  .text = *text,
                                  .cluster_id = flags.cluster_id,
                                  .is_preview = is_preview},
                                 command.clock().Now());
  };
  // Nothing is pinned for an adoption that is refused.
  const auto adopted = adopt(true);
  if (!adopted.ok()) return FailOnFlags(console, adopted.error());
  const std::string place = directory.string();
  if (!*adopted) {
    flags.dry_run.Report(
        console, flags.format.format(),
        place + " has no backup yet, so any cluster can store backups there",
        "do nothing, because " + place + " has no backup yet",
        {{"directory", place}, {"cluster_id", nullptr}, {"pinned_backup", nullptr}});
    return kSuccess;
  }
  const Result<Json> pinned = PinOldHistory(command, flags, *target);
  if (!pinned.ok()) return Fail(console, kFailed, pinned.error());
  if (const Status done = adopt(flags.dry_run.given()).status(); !done.ok())
    return FailOnFlags(console, done);
  const std::string outcome = "backups of cluster " + FormatId(**adopted) + " continue in " + place;
  flags.dry_run.Report(
      console, flags.format.format(), outcome, "let " + outcome,
      {{"directory", place}, {"cluster_id", FormatId(**adopted)}, {"pinned_backup", *pinned}});
  return kSuccess;
}

}  // namespace

Run DeclareBackupAdopt(CLI::App& app) {
  auto flags = std::make_shared<BackupAdoptFlags>();
  app.add_option("file", flags->file,
                 "Restore plan, or the report of a restore (DATA-DIR.restore-ID.json)")
      ->type_name("PLAN|RECEIPT");
  app.add_option("--cluster-id", flags->cluster_id,
                 "ID of the restored cluster, if it was restored with another tool")
      ->type_name("ID");
  app.add_option("--destination", flags->destination,
                 "Transfer this destination to the cluster that the latest backup came from")
      ->type_name("NAME")
      ->excludes("file", "--cluster-id");
  flags->target.Declare(app);
  flags->dry_run.Declare(app, "Check the new cluster against the backups");
  flags->format.Declare(app, kTextFormats);
  app.footer(
      "A restored cluster has a new ID, and a backup directory rejects unknown clusters. Run\n"
      "this on the backup host if the restore was planned on another host, used another tool,\n"
      "or moved the cluster to new addresses.\n"
      "Without arguments, accepts the current state of a cluster that lost data or was rolled\n"
      "back. This resolves EtcdDataLost and resumes retention.");
  return [flags](Console& console) { return RunBackupAdopt(console, *flags); };
}

}  // namespace warden::cli

// The commands on copies: make them, learn of them, bring one back.
#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <ostream>
#include <string>

#include "exporter/archive/relocate.h"
#include "exporter/backup/id_part.h"
#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/health/offsite_probe.h"
#include "exporter/host_files/protection.h"
#include "exporter/host_files/store.h"
#include "exporter/offsite/copier.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/relocate.h"
#include "exporter/recovery_point/backup_index.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/resolve.h"

namespace warden::cli {
namespace {

struct BackupOffsiteFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string destination;
  std::string from;
  std::string id;
  IdentityFlag identity;
  std::string timeout = "1h";
  bool unproven = false;
  bool forget_all = false;

  Result<const config::DestinationConfig*> Destination(const config::ClusterConfig& cluster) const {
    return recovery_point::ChooseDestination(cluster, destination, "--destination");
  }
  offsite::Unproven Belief() const {
    return unproven ? offsite::Unproven::kAccept : offsite::Unproven::kRefuse;
  }
};

// A command's parts: each is loaded before it runs.
struct Offsite {
  BackupTarget target;
  offsite::CopySource source;
  Deadline deadline;
};

Result<Offsite> Prepare(const BackupOffsiteFlags& flags, CommandEnv& command,
                        const Interruption& interruption) {
  WARDEN_ASSIGN_OR_RETURN(BackupTarget target, LoadTarget(flags.target, command.console()));
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds timeout, ParseDuration(flags.timeout));
  offsite::CopySource source = offsite::CopySourceOf(*target.cluster);
  return Offsite{
      .target = std::move(target),
      .source = std::move(source),
      .deadline = {.at = command.clock().Steady() + timeout, .stop = interruption.token()}};
}

// Right after `backup take`, the daemon is usually uploading that backup.
Status CopyAfterOtherProcess(Console& console, offsite::DestinationCopier& copier,
                             const Deadline& deadline) {
  for (bool is_first = true;; is_first = false) {
    Status copied = copier.CopyPending(deadline);
    if (copied.code() != Code::kFailedPrecondition) return copied;
    if (SystemClock().Steady() >= deadline.at || deadline.stop.stop_requested()) {
      return copied.WithRemedy("try again later, or raise --timeout");
    }
    if (is_first && console.is_screen()) Note(console, "waiting: " + copied.cause());
    Pause(Milliseconds(500), deadline.stop);
  }
}

Result<std::size_t> CopyAndCount(Console& console, offsite::DestinationCopier& copier,
                                 const Deadline& deadline) {
  WARDEN_RETURN_IF_ERROR(CopyAfterOtherProcess(console, copier, deadline));
  WARDEN_ASSIGN_OR_RETURN(const auto copies, copier.store().List());
  return copies.size();
}

// With cron, nothing else tells the checklist what a recovery would restore.
void ProbeWithoutDaemon(const config::ClusterConfig& cluster,
                        const config::DestinationConfig& destination,
                        const Interruption& interruption, CommandEnv& command) {
  const config::BackupConfig& backup = cluster.backup.value();
  const Env env = command.env().WithStop(interruption.token()).WithProgress(NoProgress());
  const bool has_daemon = !backup.schedules.empty() || backup.archive;
  if (has_daemon || !health::IsOffsiteProbeDue(backup, destination, env)) return;
  const Status probed = health::ProbeOffsite(cluster, destination, env).status();
  if (probed.ok()) return;
  Note(command.console(), "warning: cannot check which data a recovery would restore from " +
                              destination.name + ": " + probed.message());
}

Result<offsite::Relocated> Relocate(Console& console, const Offsite& offsite,
                                    const config::DestinationConfig& from,
                                    const config::DestinationConfig& to, bool is_preview,
                                    CommandEnv& command) {
  if (!is_preview) {
    offsite::DestinationCopier copier(offsite.source, to, command.ForCopies());
    WARDEN_RETURN_IF_ERROR(CopyAfterOtherProcess(console, copier, offsite.deadline));
  }
  while (true) {
    auto done = offsite::RelocateCopies(offsite.source, from, to, is_preview, command.ForCopies(),
                                        offsite.deadline);
    const bool may_wait =
        SystemClock().Steady() < offsite.deadline.at && !offsite.deadline.stop.stop_requested();
    if (done.status().code() != Code::kAborted || !may_wait) return done;
    Pause(Milliseconds(500), offsite.deadline.stop);
  }
}

int RunCopyBetween(Console& console, const BackupOffsiteFlags& flags, const Offsite& offsite,
                   CommandEnv& command) {
  const config::ClusterConfig& cluster = *offsite.target.cluster;
  const auto from = recovery_point::ChooseDestination(cluster, flags.from, "--from-destination");
  if (!from.ok()) return Fail(console, kUsage, from.error());
  const auto to = flags.Destination(cluster);
  if (!to.ok()) return Fail(console, kUsage, to.error());
  if (*from == *to) {
    return Fail(
        console, kUsage,
        {Code::kInvalidArgument, "--from-destination and --destination are the same destination",
         "add the new one to backup.destinations first"});
  }
  const bool is_preview = flags.dry_run.given();
  const auto done = Relocate(console, offsite, **from, **to, is_preview, command);
  if (!done.ok()) return Fail(console, kFailed, done.error());
  std::vector<Status> failures = done->failures;
  // One kind that cannot be copied does not hold up the others.
  const auto count = [&](const Result<std::size_t>& copied, const char* kind) {
    if (!copied.ok()) failures.push_back(copied.error().WithContext(kind));
    return copied.ok() ? *copied : std::size_t{0};
  };
  const std::size_t segments =
      count(archive::RelocateArchive(offsite.source, **from, **to, is_preview,
                                     command.ForCopies().env, offsite.deadline),
            "copy the archive");
  const std::size_t versions =
      count(offsite::RelocateFileVersions(offsite.source, **from, **to, is_preview,
                                          command.ForCopies(), offsite.deadline),
            "copy the control plane files");
  const std::string what =
      fmt::format("{}, {} and {} of the control plane files from {} to {}",
                  Count(done->copied, "off-site backup"), Count(segments, "archive segment"),
                  Count(versions, "version"), (*from)->name, (*to)->name);
  flags.dry_run.Report(console, flags.format.format(), "copied " + what, "copy " + what,
                       {{"from", (*from)->name},
                        {"destination", (*to)->name},
                        {is_preview ? "pending" : "copied", done->copied},
                        {"segments", segments},
                        {"file_versions", versions}});
  for (const Status& failure : failures) Fail(console, kFailed, failure);
  return failures.empty() ? kSuccess : kFailed;
}

int RunBackupCopy(Console& console, const BackupOffsiteFlags& flags) {
  const Interruption interruption;
  CommandEnv command(console);
  const auto offsite = Prepare(flags, command, interruption);
  if (!offsite.ok()) return Fail(console, kUsage, offsite.error());
  if (!flags.from.empty()) return RunCopyBetween(console, flags, *offsite, command);
  const config::ClusterConfig& cluster = *offsite->target.cluster;
  std::vector<const config::DestinationConfig*> chosen;
  if (flags.destination.empty()) {
    for (const config::DestinationConfig& each : cluster.backup->destinations) {
      chosen.push_back(&each);
    }
  }
  if (chosen.empty()) {
    const auto named = flags.Destination(cluster);
    if (!named.ok()) return Fail(console, kUsage, named.error());
    chosen.push_back(*named);
  }
  int exit_code = kSuccess;
  if (cluster.backup->files && !flags.dry_run.given()) {
    for (const Status& step : {host_files::MaintainVersions(cluster, command.env()),
                               host_files::StoreSealed(cluster, command.env()).status(),
                               host_files::RecordProtection(cluster, command.env())}) {
      if (!step.ok()) exit_code = Fail(console, kFailed, step.WithContext("control plane files"));
    }
  }
  Json json = Json::array();
  for (const config::DestinationConfig* destination : chosen) {
    offsite::DestinationCopier copier(offsite->source, *destination, command.ForCopies());
    const bool is_preview = flags.dry_run.given();
    const Result<std::size_t> count = is_preview ? copier.CountPending(offsite->deadline)
                                                 : CopyAndCount(console, copier, offsite->deadline);
    if (!count.ok()) {
      exit_code =
          Fail(console, kFailed, count.error().WithContext("destination " + destination->name));
      continue;
    }
    if (!is_preview) ProbeWithoutDaemon(cluster, *destination, interruption, command);
    json.push_back(
        {{"destination", destination->name}, {is_preview ? "pending" : "copies", *count}});
    if (flags.format.format() == Format::kJson) continue;
    flags.dry_run.Report(console, Format::kTable,
                         destination->name + ": " + offsite::CountCopies(*count),
                         "copy " + Count(*count, "backup") + " to " + destination->name, {});
  }
  if (flags.format.format() == Format::kJson) PrintLine(console, Format::kJson, "", json);
  return exit_code;
}

std::string DescribeRebuilt(const offsite::Rebuilt& rebuilt) {
  std::string text =
      offsite::CountCopies(rebuilt.found) + ", " + std::to_string(rebuilt.learnt.size()) + " new";
  const std::size_t removed = rebuilt.forgotten.size();
  if (removed == 0) return text;
  return text + ", " + std::to_string(removed) + " missing or corrupt (removed from the index)";
}

Result<const config::DestinationConfig*> ChooseFetchSource(const BackupOffsiteFlags& flags,
                                                           const config::ClusterConfig& cluster,
                                                           Files& files) {
  if (!flags.destination.empty() || cluster.backup->destinations.size() < 2) {
    return flags.Destination(cluster);
  }
  return recovery_point::BackupIndex(*cluster.backup, files).DestinationsFor(flags.id).front();
}

// RefreshCopies leaves the index alone during an upload, so it may still lack the copy.
Status RecordIfUnknown(const Offsite& offsite, const std::string& id,
                       const config::DestinationConfig& destination, offsite::Unproven unproven,
                       CommandEnv& command) {
  const offsite::DestinationStore store(command.files(), offsite.source.directory,
                                        destination.name);
  if (store.Find(id).status().code() != Code::kNotFound) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto copy, offsite::AskForCopy(destination, id, offsite.deadline));
  return offsite::RecordFound(offsite.source, copy, destination, unproven, command.ForCopies());
}

int RunBackupFetch(Console& console, const BackupOffsiteFlags& flags) {
  const Interruption interruption;
  CommandEnv command(console);
  const auto offsite = Prepare(flags, command, interruption);
  if (!offsite.ok()) return Fail(console, kUsage, offsite.error());
  const auto destination = ChooseFetchSource(flags, *offsite->target.cluster, command.files());
  if (!destination.ok()) return Fail(console, kUsage, destination.error());
  const Status learnt =
      LearnCopiesOfDestination(flags.target, *offsite->target.cluster, flags.unproven, command)
          .status();
  if (!learnt.ok()) return Fail(console, kFailed, learnt);
  if (!flags.target.has_place())
    RefreshCopies(*offsite->target.cluster, (*destination)->name, flags.unproven, command,
                  offsite->deadline);
  const auto resolved =
      recovery_point::ResolveAndWarn({.source = flags.id,
                                      .cluster = offsite->target.cluster,
                                      .destination = (*destination)->name,
                                      .fetch = flags.identity.ForFetch(flags.unproven),
                                      .source_flag = ""},
                                     command.env(interruption.token()));
  if (!resolved.ok()) return Fail(console, kFailed, resolved.error());
  std::string id = recovery_point::BackupOn(resolved->timeline, flags.id);
  if (id == recovery_point::kLatest) {
    const auto latest = recovery_point::FindLatestCopy(command.files(), offsite->source.directory,
                                                       (*destination)->name, command.clock().Now());
    if (!latest.ok()) return Fail(console, kFailed, latest.error());
    id = *latest;
  } else if (backup::IsIdPart(id)) {
    const auto copy = offsite::AskForCopy(**destination, id, offsite->deadline);
    if (!copy.ok()) return FailOnFlags(console, copy.error());
    id = copy->manifest.id;
  }
  if (!backup::IsId(id)) {
    const Remedy list("", {"backup list", {"--destination", (*destination)->name}},
                      " shows the IDs");
    return Fail(console, kUsage,
                {Code::kInvalidArgument, ToSingleLine(id, 64) + " is not a backup ID", list});
  }
  if (flags.dry_run.given()) {
    const auto copy = offsite::AskForCopy(**destination, id, offsite->deadline);
    if (!copy.ok()) return Fail(console, kFailed, copy.error());
    flags.dry_run.Report(console, flags.format.format(), "",
                         "fetch " + id + " from " + (*destination)->name, {{"id", id}});
    return kSuccess;
  }
  const Status known = RecordIfUnknown(*offsite, id, **destination, flags.Belief(), command);
  if (!known.ok()) {
    return Fail(console, kFailed, known.AndRemedy(offsite::AdviseRebuild((*destination)->name)));
  }
  offsite::FetchOptions options = flags.identity.ForFetch(flags.unproven);
  options.progress = &command.env().progress;
  const auto fetched = offsite::FetchBackup(offsite->source, id, **destination, options,
                                            command.ForCopies(), offsite->deadline);
  if (!fetched.ok()) return Fail(console, kFailed, fetched.error());
  const std::string file = (offsite->source.directory / fetched->file).string();
  flags.dry_run.Report(console, flags.format.format(), file, "", {{"id", id}, {"file", file}});
  const bool has_pin = std::ranges::any_of(
      fetched->holds, [](const backup::Hold& hold) { return !hold.until.has_value(); });
  if (has_pin) {
    console.err << fmt::format(
        "backup {} is pinned, so retention never deletes it; `{}` unpins it\n", id,
        console.printer({"backup unpin", {id}}));
  }
  return kSuccess;
}

int RunBackupRebuild(Console& console, const BackupOffsiteFlags& flags) {
  const Interruption interruption;
  CommandEnv command(console);
  const auto offsite = Prepare(flags, command, interruption);
  if (!offsite.ok()) return Fail(console, kUsage, offsite.error());
  const auto destination = flags.Destination(*offsite->target.cluster);
  if (!destination.ok()) return Fail(console, kUsage, destination.error());
  const std::string& name = (*destination)->name;
  if (flags.dry_run.given()) {
    const auto there = offsite::AskForCopies(**destination, offsite->deadline);
    if (!there.ok()) return Fail(console, kFailed, there.error());
    flags.dry_run.Report(
        console, flags.format.format(), "",
        "compare the records with the " + offsite::CountCopies(there->count) + " at " + name,
        {{"destination", name}, {"copies", there->count}});
    return kSuccess;
  }
  const auto rebuilt = offsite::RebuildStore(
      offsite->source, **destination, {.unproven = flags.Belief(), .forget_all = flags.forget_all},
      command.ForCopies(), offsite->deadline);
  if (!rebuilt.ok()) return Fail(console, kFailed, rebuilt.error());
  flags.dry_run.Report(console, flags.format.format(), name + ": " + DescribeRebuilt(*rebuilt), "",
                       {{"destination", name},
                        {"copies", rebuilt->found},
                        {"new", rebuilt->learnt},
                        {"removed", rebuilt->forgotten},
                        {"errors", rebuilt->complaints}});
  for (const std::string& complaint : rebuilt->complaints) {
    Fail(console, kFailed, Status(Code::kDataLoss, complaint));
  }
  return rebuilt->complaints.empty() ? kSuccess : kFailed;
}

void DeclareCommon(CLI::App& app, BackupOffsiteFlags& flags, const std::string& destination_help,
                   const char* preview) {
  flags.target.Declare(app);
  app.add_option("--destination", flags.destination, destination_help)->type_name("NAME");
  app.add_option("--timeout", flags.timeout, "Timeout for the command")
      ->type_name("DURATION")
      ->capture_default_str();
  flags.dry_run.Declare(app, preview);
  flags.format.Declare(app, kTextFormats);
}

void DeclareUnproven(CLI::App& app, BackupOffsiteFlags& flags) {
  app.add_flag(
      "--unproven", flags.unproven,
      "Accept unauthenticated copies made before manifest_key_file or age_recipients was set");
}

}  // namespace

Run DeclareBackupCopy(CLI::App& app) {
  auto flags = std::make_shared<BackupOffsiteFlags>();
  DeclareCommon(app, *flags, "Copy to this destination only",
                "Count the backups that would be copied");
  app.add_option("--from-destination", flags->from,
                 "Also copy the backups, archive and control plane files of this destination")
      ->type_name("NAME");
  app.footer(
      "Uploads and verifies any backups that the destinations are missing. The daemon does\n"
      "this automatically after each backup.");
  return [flags](Console& console) { return RunBackupCopy(console, *flags); };
}

Run DeclareBackupFetch(CLI::App& app) {
  auto flags = std::make_shared<BackupOffsiteFlags>();
  app.add_option("id", flags->id, "Backup ID, or \"latest\"")->required()->type_name("ID");
  DeclareCommon(app, *flags,
                std::string("Destination to fetch from, if there are several") + kDestinationHelp,
                "Check that the copy exists");
  flags->identity.Declare(app);
  DeclareKeyFile(app);
  app.get_option("--destination")->type_name(kDestinationType);
  flags->target.KeepSnapshots();
  DeclareUnproven(app, *flags);
  app.footer(
      "Downloads, decrypts and verifies a copy, and stores it in the backup directory for at\n"
      "least 7 days. `recover` fetches the copies it needs automatically.");
  return [flags](Console& console) { return RunBackupFetch(console, *flags); };
}

Run DeclareBackupRebuild(CLI::App& app) {
  auto flags = std::make_shared<BackupOffsiteFlags>();
  DeclareCommon(app, *flags, "Destination to scan; required if there are several",
                "Count the copies at the destination");
  DeclareUnproven(app, *flags);
  app.add_flag("--forget-all", flags->forget_all,
               "Clear the local index even if the destination has none of the indexed copies");
  app.footer(
      "Rereads every manifest, and lets retention delete the copies that other hosts uploaded.\n"
      "Existing entries are kept, and a copy that differs from its entry is an error. If none\n"
      "of the indexed copies is found, the disk may be unmounted, so the command fails\n"
      "without changing anything.");
  return [flags](Console& console) { return RunBackupRebuild(console, *flags); };
}

}  // namespace warden::cli

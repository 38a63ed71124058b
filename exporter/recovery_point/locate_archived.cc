#include "exporter/recovery_point/locate_archived.h"

#include <fmt/core.h>

#include <set>
#include <utility>

#include "exporter/archive/moment_text.h"
#include "exporter/archive/stored_subject.h"
#include "exporter/base/text.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/resolve.h"

namespace warden::recovery_point {
namespace {

Finding ArchiveRisk(std::string text) {
  return {.severity = Severity::kWarning, .subject = "archive", .found = std::move(text)};
}

void Append(Findings& all, const Findings& more) {
  all.insert(all.end(), more.begin(), more.end());
}

void UseBase(const ArchivedStates& states, const archive::Base& base, Location& found) {
  found.manifest = base.manifest;
  found.path = states.DirectoryOf(base) / base.manifest.file;
}

void AddNewerValues(ArchivedStates& states, const Result<archive::Base>& base, Location& found) {
  auto newer = base.ok() ? states.ListNewerValues(*base) : base.error();
  if (newer.ok()) {
    found.newer_values = *std::move(newer);
    return;
  }
  found.remarks.push_back(
      ArchiveRisk("it is unknown whether the archive has newer values of these keys: " +
                  newer.error().message()));
}

void UseScratch(ScratchFile file, const archive::FoundMoment& moment, Location& found) {
  found.assembled = std::make_shared<ScratchFile>(std::move(file));
  found.path = found.assembled->path();
  found.name = "revision " + std::to_string(moment.revision) + " of the archive";
}

Status UseReplayed(const Request& request, const ArchivedStates& states,
                   const archive::FoundMoment& moment, Location& found) {
  found.manifest = moment.base.manifest;
  if (!request.is_for_restore) {
    WARDEN_ASSIGN_OR_RETURN(ScratchFile file, states.WriteScratch(moment, request.reads_base));
    UseScratch(std::move(file), moment, found);
    return {};
  }
  std::optional<ScratchFile> preview;
  if (request.is_preview) {
    WARDEN_ASSIGN_OR_RETURN(preview, ScratchFile::Create(ScratchDirectory()));
  }
  const Result<backup::Manifest> published =
      states.Publish(moment, request.quota_bytes, preview ? &*preview : nullptr);
  if (published.ok()) {
    found.manifest = *published;
    found.path = found.backup_dir / published->file;
    if (preview) UseScratch(*std::move(preview), moment, found);
    return {};
  }
  const Code code = published.error().code();
  if (request.target.given() ||
      (code != Code::kResourceExhausted && code != Code::kPermissionDenied)) {
    return published.error();
  }
  // A backup can be restored from a full or read-only directory, and the plan says what it lacks.
  UseBase(states, moment.base, found);
  found.point.reset();
  found.unwritten = published.error();
  found.remarks = {ArchiveRisk("the archive has the changes up to revision " +
                               std::to_string(moment.revision) +
                               ", but this plan has only backup " + moment.base.manifest.id + ": " +
                               published.error().message())};
  return {};
}

Result<archive::Moment> MomentOf(const Request& request) {
  WARDEN_ASSIGN_OR_RETURN(archive::Moment wanted, request.target.Parse());
  if (!request.timeline) return wanted;
  wanted.backup_id = request.timeline->backup_id;
  if (request.timeline->is_off_archive && !request.target.given()) {
    wanted.revision = request.timeline->last_revision;
  }
  return wanted;
}

// Returns the newest backup of the wanted timeline, or nullptr if there is no backup at all.
Result<const backup::Brief*> FindNewestBackup(ArchivedStates& states, const archive::Moment& wanted,
                                              WallTime now) {
  if (!wanted.backup_id.empty()) return states.SelectLineOf(wanted.backup_id);
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Brief>* backups, states.Backups());
  return archive::FindLatestBase(*backups, now);
}

// Returns the timelines to warn about. A doubt lists them itself.
std::vector<ListedTimeline> ListForWarnings(ArchivedStates& states, const Location& found,
                                            const Env& env) {
  if (!found.doubt.ok()) return {};
  return ListTimelines(states, Transitions::Load(env.files, found.backup_dir), env.clock.Now())
      .IgnoreError("the wanted state does not depend on the other timelines")
      .value_or(std::vector<ListedTimeline>());
}

Status UseMoment(const Request& request, const ArchivedStates& states,
                 const archive::FoundMoment& moment, Location& found) {
  const backup::Manifest& base = moment.base.manifest;
  found.point = {.cluster_id = base.cluster_id,
                 .backup_id = base.id,
                 .host = base.host,
                 .revision = moment.revision,
                 .time = moment.as_of};
  found.is_latest = found.is_latest && !request.target.given();
  found.target = RecoveryTarget();
  const bool uses_base = request.reads_base && moment.revision >= moment.position.revision;
  found.base = uses_base ? moment.base.snapshot : nullptr;
  found.revision = moment.revision;
  if (moment.is_replayed()) return UseReplayed(request, states, moment, found);
  UseBase(states, moment.base, found);
  if (request.is_for_restore) Append(found.remarks, moment.risks);
  if (moment.revision < moment.position.revision) found.target = {.revision = moment.revision};
  return {};
}

// Whether the newest state is acceptable if missing or damaged revisions follow it.
enum class AtHole { kAccept, kRefuse };

Result<bool> LocateAt(const Request& request, const std::string& destination, AtHole at_hole,
                      const Env& env, Location& found) {
  if (!destination.empty() && !request.writes_backup_dir() && found.scratch == nullptr) {
    WARDEN_ASSIGN_OR_RETURN(found.scratch,
                            TemporaryDirectory::Create(env.files, ScratchDirectory()));
  }
  WARDEN_ASSIGN_OR_RETURN(const archive::Moment wanted, MomentOf(request));
  ArchiveAccess access{.cluster = *request.cluster,
                       .destination = destination,
                       .fetch = request.fetch,
                       .scratch = found.scratch ? found.scratch->path() : "",
                       .search = offsite::CopySearch{wanted.revision, wanted.time},
                       .known_base = request.known_base};
  // Use a short timeout, because the newest local state is available as a fallback.
  if (request.destination.empty() && !request.target.given()) {
    access.response_timeout = kReportAnswerTime;
  }
  const auto open = [&]() -> Result<std::shared_ptr<ArchivedStates>> {
    if (request.listed && !wanted.revision) return request.listed;
    WARDEN_ASSIGN_OR_RETURN(auto states, ArchivedStates::Open(std::move(access), env));
    return std::shared_ptr<ArchivedStates>(std::move(states));
  };
  const auto opened = open();
  const bool is_configured = request.cluster->backup->archive.has_value();
  if (!opened.ok() && is_configured) return opened.error().WithContext("read the archive");
  if (!opened.ok() || ((*opened)->empty() && !(is_configured && request.target.by_time()))) {
    return false;
  }
  ArchivedStates& states = **opened;
  const std::vector<ListedTimeline> timelines = ListForWarnings(states, found, env);
  WARDEN_ASSIGN_OR_RETURN(const backup::Brief* latest,
                          FindNewestBackup(states, wanted, env.clock.Now()));
  if (latest == nullptr || !archive::IsOriginalBackup(*latest)) return false;
  found.seen = states.Marks();
  if (!states.complaints().empty() && !request.target.given()) {
    found.refused = "a copy at the destination was not used: " + states.complaints().front();
  }
  if (request.prefers_backup && !request.target.given()) {
    WARDEN_ASSIGN_OR_RETURN(const archive::Base base, states.OpenBase(*latest));
    UseBase(states, base, found);
    AddNewerValues(states, base, found);
    return true;
  }
  const Result<archive::FoundMoment> moment = states.Find(wanted, found.elsewhere);
  // If the archive is disabled, its leftover files must not prevent resolving a time from the
  // backups.
  if (!is_configured && moment.status().code() == Code::kNotFound) return false;
  if (!moment.ok()) {
    // Find may have read more manifests.
    if (const auto all = states.Backups(); all.ok() && request.target.given()) {
      const std::vector<archive::KnownState> known_states =
          archive::ListStates(states.reader(), **all);
      found.elsewhere.insert(found.elsewhere.end(), known_states.begin(), known_states.end());
    }
    return moment.error();
  }
  if (moment->ends_at_hole && at_hole == AtHole::kRefuse) {
    return Status(Code::kDataLoss, "the changes after revision " +
                                       std::to_string(moment->revision) +
                                       " are missing or damaged");
  }
  found.remarks = moment->remarks;
  Append(found.remarks, states.ListClusterRisks(moment->base.manifest.cluster_id));
  Append(found.remarks, WarnOfOtherTimelines(timelines, moment->base.manifest.id, request, env));
  WARDEN_RETURN_IF_ERROR(UseMoment(request, states, *moment, found));
  return true;
}

// Replaces a target time by its revision, if the archive knows it.
Status ResolveTime(const Request& request, ArchivedStates& states, Location& found) {
  const backup::Manifest& backup = *found.manifest;
  WARDEN_ASSIGN_OR_RETURN(const archive::Moment wanted, request.target.Parse());
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Brief>* backups, states.Backups());
  const auto at = archive::FindRevisionAt(states.reader(), *backups, *wanted.time);
  if (!at.ok()) return at.error().code() == Code::kNotFound ? Status() : at.error();
  if (at->era != states.reader().EraOf(backup) || at->revision > *backup.revision) {
    return {Code::kFailedPrecondition,
            "--at-time " + request.target.time + ": the cluster was at revision " +
                std::to_string(at->revision) + ", which backup " + backup.id + " does not have",
            "use \"latest\" instead to restore from the archive"};
  }
  found.target = {.revision = at->revision};
  archive::RemarkOnTime(*at, *wanted.time, found.remarks);
  return {};
}

}  // namespace

Result<bool> LocateArchived(const Request& request, const Env& env, Location& found) {
  if (!request.destination.empty() || request.cluster->backup->destinations.empty()) {
    return LocateAt(request, request.destination, AtHole::kAccept, env, found);
  }
  const Status is_local = archive::CheckNewestChainIsLocal(*request.cluster->backup, env.files);
  Result<bool> located =
      is_local.ok() ? LocateAt(request, "", AtHole::kRefuse, env, found) : Result<bool>(is_local);
  if (located.status().code() != Code::kDataLoss) return located;
  Status failure = located.error();
  std::set<std::string> causes = {failure.cause()};
  for (const config::DestinationConfig& each : request.cluster->backup->destinations) {
    env.progress.Note("a file in the backup directory is damaged or missing; trying " + each.name);
    Result<bool> fetched = LocateAt(request, each.name, AtHole::kRefuse, env, found);
    if (fetched.ok() && *fetched) return fetched;
    if (fetched.ok()) continue;
    if (!causes.insert(fetched.error().cause()).second) continue;  // no need to say it twice
    failure = failure.WithCause(fmt::format("{}; with destination {}: {}", failure.cause(),
                                            each.name, fetched.error().cause()));
    if (!fetched.error().remedy().empty()) failure = failure.WithRemedy(fetched.error().remedy());
  }
  if (request.target.given() && is_local.ok()) return failure;
  located = LocateAt(request, "", AtHole::kAccept, env, found);
  if (!located.ok()) return failure;
  found.remarks.push_back(
      ArchiveRisk("no destination has a usable copy of the file: " + failure.message()));
  return located;
}

Status RelateToArchive(const Request& request, const Env& env, Location& found) {
  const auto opened = ArchivedStates::Open({.cluster = *request.cluster}, env);
  if (!opened.ok()) {
    found.remarks.push_back(ArchiveRisk("the archive cannot be read: " + opened.error().message()));
    return {};
  }
  ArchivedStates& states = **opened;
  const backup::Manifest& backup = *found.manifest;
  if (states.empty() || !backup.revision) return {};
  found.seen = states.Marks();
  if (request.target.by_time()) return ResolveTime(request, states, found);
  if (request.target.given()) return {};
  if (request.prefers_backup) {
    const backup::Brief listed = backup::Brief::Of(backup);
    // A backup in the scratch directory has just been authenticated, and needs no second download.
    AddNewerValues(states,
                   found.scratch
                       ? archive::OpenBase(env.files, found.scratch->path(), listed, {}, env.stop)
                       : states.OpenBase(listed),
                   found);
    return {};
  }
  const archive::EraEnd end = archive::FindEraEnd(states.reader(), states.reader().EraOf(backup));
  if (!request.is_for_restore || end.revision <= *backup.revision ||
      archive::IsBehindArchive(states.reader(), backup, env.clock.Now())) {
    return {};
  }
  const std::string revision = std::to_string(end.revision);
  found.remarks.push_back(ArchiveRisk(fmt::format(
      "the archive has newer data, up to revision {0} at {1}; to restore it, {2} --at-revision {0}",
      revision, FormatTime(end.time),
      found.is_backup ? "add" : "specify " + backup.id + " instead of the file, and add")));
  return {};
}

Result<backup::Manifest> Assemble(Request request, const Env& env) {
  request.is_for_restore = true;
  Location found{.path = {}, .backup_dir = request.cluster->backup->directory};
  const Locator locate = [](const Request& wanted, const Env& with, Location& into) {
    if (wanted.source != kLatest && !wanted.timeline) {
      return Status(
          Code::kNotFound,
          "backup " + wanted.source + " is unknown, has no archive, or has this state itself",
          {"", {"backup list"}, " shows the backups"});
    }
    WARDEN_ASSIGN_OR_RETURN(const bool has_archive, LocateArchived(wanted, with, into));
    if (has_archive) return Status();
    return Status(Code::kNotFound,
                  "no verified backup or continuous archive covers this recovery point",
                  {"", {"backup ranges"}, " lists the states that can be restored"});
  };
  WARDEN_RETURN_IF_ERROR(ResolveAndLocate(request, locate, env, found));
  WARDEN_RETURN_IF_ERROR(found.unwritten);
  if (found.target && found.target->revision) {
    return Status(Code::kNotFound,
                  "the archive does not reach revision " + std::to_string(*found.target->revision) +
                      ", but backup " + found.manifest->id + " has it",
                  "use this backup with --at-revision");
  }
  NoteRisks(found.remarks, env.progress);
  return *found.manifest;
}

}  // namespace warden::recovery_point

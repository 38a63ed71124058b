#include "exporter/archive/assemble.h"

#include <random>
#include <utility>

#include "exporter/archive/write_moment.h"
#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/erase.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/backup/risk_note.h"
#include "exporter/base/reopen.h"
#include "exporter/base/temporary_file.h"
#include "exporter/base/text.h"
#include "exporter/disk/reservation.h"
#include "exporter/snapshot/report.h"
#include "exporter/snapshot/verify.h"

namespace warden::archive {
namespace {

disk::Request SpaceForMoment(const FoundMoment& moment, const AssembleContext& context) {
  disk::Request request = context.space;
  request.bytes = moment.base.manifest.size_bytes + moment.bytes;
  return request;
}

// What is known of the new file. Its time is that of the moment, so it is never taken for a newer
// backup than it is.
backup::Manifest Describe(const FoundMoment& moment, PastOfKeys past,
                          const snapshot::Verification& verification, WallTime now) {
  backup::Manifest manifest = moment.base.manifest;
  manifest.id = backup::MakeId(moment.time, std::random_device()());
  manifest.job_id.clear();
  manifest.local = {};
  manifest.file = backup::SnapshotName(manifest.id);
  manifest.revision_before = moment.revision;
  manifest.revision = moment.revision;
  manifest.size_bytes = verification.size_bytes;
  manifest.sha256 = verification.sha256;
  manifest.database_sha256 = verification.database_sha256;
  manifest.verification_level = static_cast<int>(verification.level());
  manifest.attestation = {.reason = backup::kAssembledReason};
  manifest.backup_origin = backup::BackupOrigin::kAssembled;
  manifest.has_legacy_origin = false;
  manifest.contents = snapshot::ContentsToJson(*verification.inspection);
  manifest.started = moment.time;
  manifest.created = moment.time;
  manifest.duration = {};
  manifest.trigger = {};
  manifest.notes = {"assembled from backup " + moment.base.manifest.id + " (revision " +
                    std::to_string(moment.position.revision) +
                    ") and the archive; the members, the version, users, roles and alarms are "
                    "those of that backup"};
  for (const Finding& risk : moment.risks) {
    manifest.notes.push_back(backup::ToNote(risk));
  }
  if (std::ranges::count(moment.base.manifest.notes, snapshot::NoteOnV2Keys()) > 0) {
    manifest.notes.push_back(snapshot::NoteOnV2Keys());
  }
  if (past == PastOfKeys::kDropped) {
    manifest.notes.push_back("earlier revisions of the keys are left out");
  }
  manifest.holds = {backup::Hold::Of(backup::PinKind::kAssembled, now, now + kAssembledHold,
                                     "assembled at " + FormatTime(now))};
  return manifest;
}

// A result never has a better proof than its weakest input.
void SetOrigin(const Base& base, const Provenance& segments, const DigestKeys& keys,
               backup::Manifest& manifest) {
  if (manifest.fetched_from.empty()) manifest.fetched_from = segments.fetched_from;
  const bool is_proven = base.proof == backup::ManifestProof::kProven && !segments.is_unsigned;
  backup::Sign(manifest, is_proven ? keys : DigestKeys());
}

// `verification` describes the complete file at `path`.
Result<backup::Manifest> CheckAndDescribe(const ArchiveReader& archive, const FoundMoment& found,
                                          PastOfKeys past, const Files::Path& path,
                                          snapshot::Verification verification,
                                          const AssembleContext& context) {
  if (!verification.ok()) {
    return Status(Code::kDataLoss,
                  "the assembled snapshot is damaged: " + verification.FirstFinding());
  }
  if (verification.inspection->revision() != found.revision) {
    return Status(Code::kDataLoss, "the assembled snapshot is at revision " +
                                       std::to_string(verification.inspection->revision()) +
                                       ", not " + std::to_string(found.revision));
  }
  backup::Manifest manifest = Describe(found, past, verification, context.env.clock.Now());
  SetOrigin(found.base, archive.provenance(), context.keys, manifest);
  if (context.verified == nullptr) return manifest;
  WARDEN_ASSIGN_OR_RETURN(const auto file, context.env.files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(verification.state, file->State());
  *context.verified = std::move(verification);
  return manifest;
}

// The same state is written in the same way, so a repeated command makes no second backup.
std::optional<backup::Manifest> FindSame(const Files::Path& catalogue,
                                         const backup::Manifest& manifest,
                                         const AssembleContext& context) {
  // The id begins with the time of the state.
  const std::string time = manifest.id.substr(0, manifest.id.find('-'));
  const auto entries =
      context.env.files.ListNames(catalogue).IgnoreError("at worst, it is stored twice");
  if (!entries) return std::nullopt;
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.name.starts_with(time)) continue;
    const auto read = backup::ReadBackup(context.env.files, catalogue,
                                         entry.name.substr(0, entry.name.find('.')));
    if (!read.ok()) continue;
    const backup::Manifest& each = *read;
    const bool is_same = each.verified() && each.sha256 == manifest.sha256 &&
                         each.notes == manifest.notes &&
                         each.fetched_from == manifest.fetched_from &&
                         each.keyed_digest.empty() == manifest.keyed_digest.empty();
    if (is_same && OpenBase(context.env.files, catalogue, backup::Brief::Of(each), context.keys,
                            context.env.stop)
                       .ok())
      return each;
  }
  return std::nullopt;
}

bool CanAppendToBase(const FoundMoment& moment, PastOfKeys past) {
  const OpenSnapshot& base = *moment.base.snapshot;
  return past == PastOfKeys::kAll && base.database_bytes == base.keys->database().used_bytes();
}

Result<std::unique_ptr<WritableFile>> TakeBaseFile(Files& files, const Files::Path& catalogue,
                                                   const Base& base, const Files::Path& to) {
  WARDEN_RETURN_IF_ERROR(files.Rename(catalogue / base.manifest.file, to));
  return ReopenAt(to, base.snapshot->database_bytes);
}

}  // namespace

Result<backup::Manifest> AssembleBackup(const Files::Path& catalogue, const ArchiveReader& archive,
                                        const FoundMoment& found, const AssembleContext& context) {
  Files& files = context.env.files;
  const std::string name = backup::MakeId(context.env.clock.Now(), std::random_device()()) + ".db";
  const TemporaryFile output(files, catalogue / (name + std::string(kPartialSuffix)));
  const PastOfKeys past = ChoosePast(archive, found, context.quota_bytes);
  const bool appends = context.consumes_base && CanAppendToBase(found, past);
  disk::Request request = SpaceForMoment(found, context);
  if (appends) request.bytes = 2 * found.bytes;  // records can leave half of a page empty
  WARDEN_ASSIGN_OR_RETURN(const auto space, disk::Reservation::Make(files, output.path(), request));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file,
                          appends ? TakeBaseFile(files, catalogue, found.base, output.path())
                                  : files.Create(output.path()));
  WARDEN_ASSIGN_OR_RETURN(snapshot::Verification verification,
                          WriteAndVerifyMoment(archive, found,
                                               {files, *file, output.path(), past, context.env.stop,
                                                &context.env.progress, appends}));
  WARDEN_RETURN_IF_ERROR(file->Sync());
  WARDEN_RETURN_IF_ERROR(file->Close());
  WARDEN_ASSIGN_OR_RETURN(
      backup::Manifest manifest,
      CheckAndDescribe(archive, found, past, output.path(), std::move(verification), context));
  if (context.consumes_base) {
    WARDEN_RETURN_IF_ERROR(backup::EraseBackup(files, catalogue, found.base.manifest.id,
                                               /*ignores_pins=*/true, context.env.clock.Now()));
  }
  if (const std::optional<backup::Manifest> same = FindSame(catalogue, manifest, context)) {
    return backup::Pin(files, catalogue, same->id, manifest.holds.front());
  }
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn,
                          backup::LockChanges(files, catalogue));
  WARDEN_RETURN_IF_ERROR(
      files.Rename(output.path(), catalogue / (manifest.file + std::string(kPartialSuffix))));
  WARDEN_RETURN_IF_ERROR(backup::PublishBackup(files, catalogue, manifest));
  return manifest;
}

Result<backup::Manifest> PreviewBackup(const Files::Path& catalogue, const ArchiveReader& archive,
                                       const FoundMoment& found, ScratchFile& file,
                                       const AssembleContext& context) {
  // On a new machine, only the restore creates the catalogue.
  WARDEN_ASSIGN_OR_RETURN(const bool has_catalogue, Exists(context.env.files, catalogue));
  if (has_catalogue) {
    WARDEN_RETURN_IF_ERROR(
        disk::CheckSpace(context.env.files, catalogue, SpaceForMoment(found, context)));
  }
  const PastOfKeys past = ChoosePast(archive, found, context.quota_bytes);
  Result<snapshot::Verification> written = WriteAndVerifyMoment(
      archive, found,
      {context.env.files, file.file(), file.path(), past, context.env.stop, &context.env.progress});
  // Only the preview needs this room, so the caller must not take it for a full catalogue.
  if (written.status().code() == Code::kResourceExhausted) {
    return written.error().WithCode(Code::kFailedPrecondition);
  }
  WARDEN_RETURN_IF_ERROR(written.status());
  return CheckAndDescribe(archive, found, past, file.path(), *std::move(written), context);
}

}  // namespace warden::archive

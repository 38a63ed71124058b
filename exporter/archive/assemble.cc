#include "exporter/archive/assemble.h"

#include <random>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/base/temporary_file.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/report.h"
#include "exporter/snapshot/verify.h"

namespace warden::archive {
namespace {

constexpr const char* kAssembledBy = "assemble";
// Manifests have this text, and IsAssembled looks for it: do not change it.
constexpr const char* kNoAttestation = "it was assembled from a backup and the archive";

Status CheckFreeSpace(Files& files, const Files::Path& catalogue, const FoundMoment& moment) {
  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t free_bytes, files.FreeBytes(catalogue));
  // The next backup needs room as well.
  const std::uint64_t needed = 2 * moment.base.size_bytes + moment.bytes;
  if (free_bytes >= needed) return {};
  return {Code::kResourceExhausted, catalogue.string() + ": " + FormatBytes(free_bytes) +
                                        " are free, but " + FormatBytes(needed) +
                                        " are needed; free some space"};
}

// What is known of the new file. Its time is that of the moment, so it is never taken for a newer
// backup than it is.
backup::Manifest Describe(const FoundMoment& moment, PastOfKeys past,
                          const snapshot::Verification& verification, WallTime now) {
  backup::Manifest manifest = moment.base;
  manifest.id = backup::MakeId(moment.time, std::random_device()());
  manifest.job_id.clear();
  manifest.file = backup::SnapshotName(manifest.id);
  manifest.revision_before = moment.revision;
  manifest.revision = moment.revision;
  manifest.size_bytes = verification.size_bytes;
  manifest.sha256 = verification.sha256;
  manifest.database_sha256 = verification.database_sha256;
  manifest.verification_level = static_cast<int>(verification.level());
  manifest.attestation = {.reason = kNoAttestation};
  manifest.contents = snapshot::ContentsToJson(*verification.inspection);
  manifest.started = moment.time;
  manifest.created = moment.time;
  manifest.duration = {};
  manifest.trigger = {};
  manifest.notes = {"assembled from backup " + moment.base.id + " (revision " +
                    std::to_string(moment.position.revision) +
                    ") and the archive; users, roles "
                    "and alarms are those of that backup"};
  if (past == PastOfKeys::kDropped) {
    manifest.notes.push_back("earlier revisions of the keys are left out");
  }
  manifest.holds = {{.by = kAssembledBy,
                     .since = now,
                     .until = now + kAssembledHold,
                     .reason = "assembled at " + FormatTime(now)}};
  return manifest;
}

}  // namespace

bool IsAssembled(const backup::Manifest& backup) {
  return backup.attestation.reason == kNoAttestation;
}

Result<backup::Manifest> AssembleBackup(const Files::Path& catalogue, const Moment& moment,
                                        const AssembleTools& tools) {
  Files& files = tools.files;
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(tools.manifest_key_file));
  WARDEN_ASSIGN_OR_RETURN(const backup::Listing listing, backup::ListBackups(files, catalogue));
  WARDEN_ASSIGN_OR_RETURN(const FoundMoment found,
                          FindMoment(files, catalogue, listing.backups, moment, tools.stop));
  if (found.revision == found.position.revision) return found.base;
  WARDEN_RETURN_IF_ERROR(CheckFreeSpace(files, catalogue, found));
  const std::string name = backup::MakeId(tools.clock.Now(), std::random_device()()) + ".db";
  const TemporaryFile output(files, catalogue / (name + std::string(kPartialSuffix)));
  WARDEN_ASSIGN_OR_RETURN(const PastOfKeys past, WriteMoment(files, catalogue, found, output.path(),
                                                             tools.stop, tools.progress));
  WARDEN_ASSIGN_OR_RETURN(const snapshot::Verification verification,
                          snapshot::VerifyFile(files, output.path(), {.stop = tools.stop}));
  if (!verification.ok()) {
    return Status(Code::kDataLoss,
                  "the assembled snapshot is damaged: " + verification.FirstFinding());
  }
  if (verification.inspection->revision() != found.revision) {
    return Status(Code::kDataLoss, "the assembled snapshot is at revision " +
                                       std::to_string(verification.inspection->revision()) +
                                       ", not " + std::to_string(found.revision));
  }
  backup::Manifest manifest = Describe(found, past, verification, tools.clock.Now());
  // The archive was written by this machine, or its origin is proven.
  backup::Sign(manifest, keys);
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn,
                          backup::LockChanges(files, catalogue));
  WARDEN_RETURN_IF_ERROR(
      files.Rename(output.path(), catalogue / (manifest.file + std::string(kPartialSuffix))));
  WARDEN_RETURN_IF_ERROR(backup::PublishBackup(files, catalogue, manifest));
  return manifest;
}

}  // namespace warden::archive

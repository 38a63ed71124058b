#include "exporter/archive/bases.h"

#include <algorithm>
#include <span>
#include <utility>

#include "exporter/backup/local_forms.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::archive {

bool IsOriginalBackup(const backup::Brief& backup) {
  return backup.verified() && backup.revision && !backup.is_assembled;
}

bool CanBeBase(const backup::Brief& backup) {
  return IsOriginalBackup(backup) && backup.local.form != backup::LocalForm::kOffloaded;
}

std::vector<const backup::Brief*> BackupsOn(const Chain& chain, std::int64_t newest,
                                            const std::vector<backup::Brief>& backups,
                                            const Eras& eras) {
  std::vector<const backup::Brief*> found;
  const Era era = eras.Of(chain);
  const WallTime begun = chain.begun();
  for (const backup::Brief& backup : backups) {
    if (!CanBeBase(backup) || eras.OfBackup(backup) != era) continue;
    const std::int64_t revision = *backup.revision;
    // An older backup with a higher revision belongs to the timeline before a restore.
    const bool is_ahead = revision > chain.after + 1 && backup.created + kTimeDoubtMax < begun;
    if (revision >= chain.lowest_base() && revision <= newest && !is_ahead)
      found.push_back(&backup);
  }
  std::ranges::sort(found, {}, [](const backup::Brief* backup) {
    return std::pair(*backup->revision, backup->created);
  });
  return found;
}

std::optional<WallTime> FirstTimeAfter(const backup::Brief& backup, const Period& period) {
  if (*backup.revision <= period.first_revision) return period.from;
  // If the backup's date lies outside the period, it came from a different clock.
  const bool is_within = *backup.revision <= period.last_revision &&
                         backup.created + kTimeDoubtMax >= period.from &&
                         backup.created <= period.to;
  return is_within ? std::optional(std::max(backup.created, period.from)) : std::nullopt;
}

Result<OpenSnapshot> OpenSnapshotFile(Files& files, const Files::Path& path) {
  OpenSnapshot snapshot;
  WARDEN_ASSIGN_OR_RETURN(snapshot.file, snapshot::OpenStoredFile(files, path));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, snapshot.file->State());
  WARDEN_ASSIGN_OR_RETURN(const snapshot::Extent extent, snapshot::ExtentOf(state.size_bytes));
  snapshot.database_bytes = extent.database_bytes;
  WARDEN_ASSIGN_OR_RETURN(mvcc::KeySpace keys,
                          mvcc::KeySpace::Open(*snapshot.file, snapshot.database_bytes));
  snapshot.keys = std::make_unique<mvcc::KeySpace>(std::move(keys));
  return snapshot;
}

Status AddToDigest(const ReadableFile& file, const std::stop_token& stop, Sha256& digest,
                   const ByteProgress& progress) {
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file.State());
  std::vector<std::byte> buffer(kSha256ReadBytes);
  for (std::uint64_t at = 0; !stop.stop_requested();) {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, file.ReadAt(at, buffer));
    if (count == 0) return {};
    digest.Add(AsText(std::span(buffer).first(count)));
    at += count;
    if (progress) progress(at, state.size_bytes);
  }
  return {Code::kCancelled, "cancelled"};
}

Result<Base> OpenBase(Files& files, const Files::Path& backup_dir, const backup::Brief& listed,
                      const DigestKeys& keys, const std::stop_token& stop,
                      const snapshot::Verification* known) {
  const auto damaged = [&](const Status& error) {
    if (error.Is(snapshot::kOffloadedBackup)) return error;
    if (error.code() != Code::kNotFound && error.code() != Code::kDataLoss) return error;
    return error.WithCode(Code::kDataLoss).WithContext("backup " + listed.id + " is damaged");
  };
  const Result<backup::Manifest> complete = backup::LoadManifest(files, backup_dir, listed);
  if (!complete.ok()) return damaged(complete.error().WithCode(Code::kDataLoss));
  const backup::Manifest& backup = *complete;
  const auto signature = backup::ProveStored(files, backup_dir, backup.id, keys);
  if (!signature.ok()) return damaged(signature.error());
  if (*signature == backup::ManifestProof::kForged) {
    return backup::ForgedManifest(backup.id).WithCode(Code::kUnauthenticated);
  }
  Result<OpenSnapshot> snapshot = OpenSnapshotFile(files, backup_dir / backup.file);
  if (!snapshot.ok()) return damaged(snapshot.error());
  WARDEN_ASSIGN_OR_RETURN(const FileState state, snapshot->file->State());
  if (known == nullptr || known->state != state || known->sha256 != backup.sha256) {
    const Status checked = backup::CheckSha256(*snapshot->file, backup, stop);
    if (!checked.ok()) return damaged(checked);
  }
  return Base{.manifest = backup,
              .proof = *signature,
              .snapshot = std::make_shared<const OpenSnapshot>(*std::move(snapshot))};
}

}  // namespace warden::archive

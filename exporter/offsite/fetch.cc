#include "exporter/offsite/fetch.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <memory>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/sha256.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/disk/reservation.h"
#include "exporter/offsite/age.h"
#include "exporter/offsite/background_check.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/handoff.h"
#include "exporter/offsite/pack.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/trust.h"
#include "exporter/snapshot/report.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::offsite {
namespace {

Status NotWhatItSays(const std::string& what) {
  return Status(Code::kDataLoss, "the copy differs from its manifest: " + what);
}

// If the digests of the download are wrong, a full verification finds the reason.
Result<snapshot::Verification> VerifyDownload(Files& files, const Files::Path& path,
                                              const Result<snapshot::StreamSummary>& digests,
                                              const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(
      snapshot::Verification verification,
      snapshot::VerifyFile(files, path, {.with_digests = !digests.ok(), .stop = deadline.stop}));
  if (digests.ok()) {
    verification.sha256 = digests->sha256;
    verification.database_sha256 = digests->database_sha256;
  }
  return verification;
}

// Checks levels 0 to 2 of the unpacked file. Replaces the contents in the manifest by those of
// the file: the manifest of an encrypted copy lacks names, and another manifest may be forged.
Status CheckFetched(backup::Manifest& manifest, const snapshot::Verification& verification) {
  if (verification.sha256 != manifest.sha256) {
    return NotWhatItSays("its SHA-256 is " + verification.sha256);
  }
  if (!verification.ok()) return NotWhatItSays(verification.FirstFinding());
  const std::int64_t revision = verification.inspection->revision();
  if (manifest.revision && *manifest.revision != revision) {
    return NotWhatItSays("its revision is " + std::to_string(revision));
  }
  manifest.revision = revision;
  manifest.contents = snapshot::ContentsToJson(*verification.inspection);
  return {};
}

Status Download(backup::Manifest& copy, const config::DestinationConfig& destination,
                const FetchOptions& options, const Files::Path& unpacked,
                const CopyContext& context, const Deadline& deadline) {
  const Files::Path spool = unpacked.parent_path();
  // The size is what the manifest says; what comes is checked against it.
  WARDEN_RETURN_IF_ERROR(disk::CheckSpace(context.env.files, spool, {.bytes = copy.size_bytes}));
  BackgroundCheck check(copy.size_bytes);
  const Sink hash = [&](std::span<const std::byte> bytes) {
    check.Add(AsText(bytes));
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(
      DownloadCopy(context.env.files, copy, destination, options, unpacked, deadline, hash));
  WARDEN_ASSIGN_OR_RETURN(snapshot::Verification verification,
                          VerifyDownload(context.env.files, unpacked, check.Finish(), deadline));
  WARDEN_RETURN_IF_ERROR(CheckFetched(copy, verification));
  if (options.verified) *options.verified = std::move(verification);
  return {};
}

Status StreamCopy(const backup::StoredForm& stored, const config::DestinationConfig& destination,
                  const ByteProgress& progress, const Deadline& deadline, const Sink& sink) {
  std::uint64_t received = 0;
  const auto wrong_size = [&](const char* comparison) {
    return Status(Code::kDataLoss, fmt::format("the file at the destination is {} than the {} "
                                               "bytes in its manifest; it may have been replaced",
                                               comparison, stored.size_bytes));
  };
  // After an unpacking error, the download continues, because a wrong size explains more.
  Status unpacked;
  const Sink count = [&](std::span<const std::byte> bytes) {
    received += bytes.size();
    if (received > stored.size_bytes) return wrong_size("larger");
    if (progress) progress(received, stored.size_bytes);
    if (unpacked.ok()) unpacked = sink(bytes);
    return unpacked.code() == Code::kDataLoss ? Status() : unpacked;
  };
  WARDEN_RETURN_IF_ERROR(MakeRclone(destination).Stream(stored.file, deadline, count));
  return received == stored.size_bytes ? unpacked : wrong_size("smaller");
}

struct CopyLayers {
  bool is_compressed = false;
  bool is_encrypted = false;
};

// A copy has the name of the snapshot, followed by the suffixes of the packing.
Result<CopyLayers> FindCopyLayers(const backup::Manifest& copy) {
  const std::string& name = copy.stored->file;
  const std::string suffix = name.substr(std::min(copy.file.size(), name.size()));
  const CopyLayers layers{.is_compressed = suffix == ".zst" || suffix == ".zst.age",
                          .is_encrypted = suffix == ".age" || suffix == ".zst.age"};
  const bool is_known = suffix.empty() || layers.is_compressed || layers.is_encrypted;
  if (name.starts_with(copy.file) && is_known) return layers;
  return Status(Code::kInvalidArgument,
                "the manifest of the copy has an invalid file name: " + name);
}

Status StreamDecrypted(const backup::Manifest& copy, const CopyLayers& layers,
                       const config::DestinationConfig& destination, const FetchOptions& options,
                       const Deadline& deadline, const Sink& sink) {
  const ByteProgress progress = options.Measure("backup " + copy.id);
  const auto download = [&](const Sink& received) {
    return StreamCopy(*copy.stored, destination, progress, deadline, received);
  };
  if (!layers.is_encrypted) return download(sink);
  return HandOff(download, [&](const Source& encrypted) {
    return DecryptWithAge(options.identity_file, encrypted, sink, deadline);
  });
}

// What only a destination has told is not believed further than it was verified here.
backup::Manifest AsFetched(const backup::Manifest& copy, const std::string& destination,
                           WallTime now) {
  backup::Manifest manifest = copy;
  manifest.stored.reset();
  manifest.fetched_from = destination;
  if (manifest.unknown.is_object()) manifest.unknown.erase("stored");
  if (manifest.verification_level > static_cast<int>(snapshot::Level::kMeaning)) {
    manifest.notes.push_back("fetched from " + destination + ", where its manifest said: " +
                             snapshot::Describe(manifest.attestation));
    manifest.verification_level = static_cast<int>(snapshot::Level::kMeaning);
    manifest.attestation = {.reason = "it was fetched from " + destination};
  }
  manifest.holds.push_back(backup::Hold::Of(backup::PinKind::kFetched, now, now + kFetchedHold,
                                            "fetched from " + destination));
  return manifest;
}

// Returns an error if the catalogue has backups of another cluster.
Status CheckCluster(const CopySource& source, const backup::Manifest& copy, Files& files) {
  if (backup::IsOffloaded(files, source.directory, copy.id)) return {};  // it is already listed
  WARDEN_ASSIGN_OR_RETURN(
      const backup::SummaryPtr local,
      backup::SummaryCache::Of(files, source.directory)->Read(backup::Freshness::kNames));
  const std::optional<backup::Manifest>& newest = local->newest_good;
  WARDEN_ASSIGN_OR_RETURN(const backup::Lineage lineage,
                          backup::Lineage::Load(files, source.directory));
  if (!newest || lineage.AreRelated(newest->cluster_id, copy.cluster_id)) return {};
  return {Code::kFailedPrecondition,
          "backup " + copy.id + " belongs to cluster " + FormatId(copy.cluster_id) +
              ", but the local backups belong to cluster " + FormatId(newest->cluster_id),
          {"",
           {"backup adopt", {"--cluster-id", FormatId(copy.cluster_id)}},
           " allows both in this directory; or configure an empty backup directory"}};
}

Status AnotherSnapshot(const std::string& id) {
  return {Code::kFailedPrecondition,
          "fetch backup " + id + ": the backup directory has another snapshot with this ID",
          "choose another backup"};
}

// Whether the catalogue has the snapshot file, and the file is not being deleted.
Result<bool> HasSnapshot(const CopySource& source, const backup::Manifest& manifest, Files& files) {
  WARDEN_ASSIGN_OR_RETURN(
      const bool is_deleted,
      Exists(files, source.directory / backup::DeletedManifestName(manifest.id)));
  if (is_deleted) return false;
  return Exists(files, snapshot::FindStoredFile(files, source.directory / manifest.file));
}

// Fails if the manifest is lost, and the snapshot is without damage and another one. A snapshot
// that cannot be read may be good, so this is an error as well.
Status CheckLostManifest(const CopySource& source, const backup::Manifest& copy, Files& files,
                         const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const bool has_snapshot, HasSnapshot(source, copy, files));
  if (!has_snapshot) return {};
  const auto here =
      snapshot::VerifyFile(files, source.directory / copy.file, {.stop = deadline.stop});
  if (here.status().code() == Code::kDataLoss) return {};  // a damaged compressed file
  WARDEN_RETURN_IF_ERROR(here.status());
  return here->ok() && here->sha256 != copy.sha256 ? AnotherSnapshot(copy.id) : Status();
}

// Returns kAlreadyExists if the catalogue has the backup, and its file is intact.
Status CheckIsNeeded(const CopySource& source, const backup::Manifest& copy, const DigestKeys& keys,
                     Files& files, const Deadline& deadline) {
  const auto here = backup::ReadManifest(files, source.directory, copy.id);
  if (!here.ok()) return CheckLostManifest(source, copy, files, deadline);
  if (backup::IsForged(files, source.directory, copy.id, keys)) return {};
  if (here->sha256 != copy.sha256) return AnotherSnapshot(copy.id);
  const bool is_intact = IsIntact(source, *here, files, deadline);
  if (deadline.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
  if (!is_intact) return {};
  if (here->quarantined.empty()) {
    return {Code::kAlreadyExists, "backup " + copy.id + " is already in the backup directory"};
  }
  return {Code::kFailedPrecondition,
          "fetch backup " + copy.id + ": the copy is the same file as the backup in quarantine (" +
              ToSingleLine(here->quarantined) + ")",
          {"if the backup can be trusted, run ",
           {"backup release", {copy.id, "--reason", "TEXT"}},
           ", otherwise choose another backup"}};
}

backup::Hold RepairHold(const std::string& reason, WallTime now, std::optional<WallTime> until) {
  return backup::Hold::Of(backup::PinKind::kRepaired, now, until, reason);
}

// The manifest of this machine after its file was replaced by the same file without damage.
backup::Manifest AsRepaired(const backup::Manifest& here, const std::string& destination,
                            WallTime now) {
  backup::Manifest manifest = here;
  std::string note =
      "the damaged file was replaced by the copy at " + destination + " at " + FormatTime(now);
  // The other members had other data, so the undamaged file is wrong as well.
  const bool is_wrong = here.attestation.IsContradicted();
  if (!is_wrong && !here.quarantined.empty()) {
    note += "; this ended the quarantine (" + ToSingleLine(here.quarantined) + ")";
    manifest.quarantined.clear();
  }
  manifest.notes.push_back(std::move(note));
  std::erase_if(manifest.holds, [](const backup::Hold& hold) {
    return hold.kind == backup::PinKind::kRepaired && hold.until.has_value();
  });
  manifest.holds.push_back(
      RepairHold("repaired with the copy at " + destination, now, now + kFetchedHold));
  return manifest;
}

// Adds the pin that keeps the daemon from offloading the backup again during a restore.
backup::Manifest AsDownloaded(backup::Manifest manifest, WallTime now) {
  std::erase_if(manifest.holds,
                [](const backup::Hold& hold) { return hold.kind == backup::PinKind::kDownloaded; });
  manifest.holds.push_back(backup::Hold::Of(backup::PinKind::kDownloaded, now, now + kFetchedHold,
                                            "downloaded after it was offloaded"));
  return manifest;
}

// Whether the backup is offloaded, and its local manifest authenticates this copy.
bool IsListedHere(const CopySource& source, const backup::Manifest& copy, const DigestKeys& keys,
                  Files& files) {
  if (!backup::IsOffloaded(files, source.directory, copy.id)) return false;
  const auto here = backup::ReadManifest(files, source.directory, copy.id);
  return here.ok() && here->sha256 == copy.sha256 &&
         !backup::IsForged(files, source.directory, copy.id, keys);
}

// The manifest of the copy, for a backup whose own manifest is forged. Holds are not signed, so the
// holds of this machine stay.
backup::Manifest InsteadOfForged(const backup::Manifest& here, backup::Manifest fetched) {
  std::vector<backup::Hold> holds = here.holds;
  std::erase_if(holds,
                [](const backup::Hold& hold) { return hold.kind == backup::PinKind::kFetched; });
  std::ranges::move(fetched.holds, std::back_inserter(holds));
  fetched.holds = std::move(holds);
  return fetched;
}

// Replaces the file of a backup, and then its manifest. At every moment, the catalogue has a file
// and a manifest with this id.
Status Replace(const CopySource& source, const backup::Manifest& manifest,
               const Files::Path& unpacked, Files& files) {
  WARDEN_RETURN_IF_ERROR(files.Rename(unpacked, source.directory / manifest.file));
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(source.directory));
  WARDEN_RETURN_IF_ERROR(backup::WriteManifest(files, source.directory, manifest));
  return backup::RemoveOtherForms(files, source.directory, manifest.id, backup::LocalForm::kPlain);
}

// Moves the unpacked file into the catalogue, while no other process changes the catalogue. Returns
// the manifest that the backup has then.
Result<backup::Manifest> PublishFetched(const CopySource& source, backup::Manifest manifest,
                                        const DigestKeys& keys, const Files::Path& unpacked,
                                        bool is_repair, const CopyContext& context) {
  Files& files = context.env.files;
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn,
                          backup::LockChanges(files, source.directory));
  WARDEN_RETURN_IF_ERROR(CheckCluster(source, manifest, files));
  const WallTime now = context.env.clock.Now();
  const auto here = backup::ReadManifest(files, source.directory, manifest.id);
  if (here.ok()) {
    const bool is_forged = backup::IsForged(files, source.directory, manifest.id, keys);
    if (!is_forged && here->sha256 != manifest.sha256) return AnotherSnapshot(manifest.id);
    if (is_forged) {
      manifest = InsteadOfForged(*here, std::move(manifest));
    } else if (backup::IsOffloaded(files, source.directory, manifest.id)) {
      manifest = AsDownloaded(*here, now);
    } else if (!is_repair && HasSnapshot(source, manifest, files).IgnoreError("replaced") == true) {
      return *here;  // a concurrent download has finished first
    } else {
      manifest = AsRepaired(*here, manifest.fetched_from, now);
    }
    WARDEN_RETURN_IF_ERROR(backup::LogMarksChange(files, source.directory, backup::Brief::Of(*here),
                                                  backup::Brief::Of(manifest)));
    WARDEN_RETURN_IF_ERROR(Replace(source, manifest, unpacked, files));
    return manifest;
  }
  // If the manifest is missing or unreadable, the snapshot file may still be good: it is replaced,
  // and never deleted. The manifest can have had a pin.
  const Code code = here.error().code();
  const bool is_unreadable = code == Code::kInvalidArgument || code == Code::kResourceExhausted;
  if (code != Code::kNotFound && !is_unreadable) return here.error();
  WARDEN_ASSIGN_OR_RETURN(const bool has_snapshot, HasSnapshot(source, manifest, files));
  if (is_unreadable || has_snapshot) {
    manifest.holds.push_back(RepairHold(
        "the earlier manifest could not be read, so its pins are unknown", now, std::nullopt));
    WARDEN_RETURN_IF_ERROR(Replace(source, manifest, unpacked, files));
    return manifest;
  }
  const Files::Path partial = source.directory / (manifest.file + std::string(kPartialSuffix));
  WARDEN_RETURN_IF_ERROR(files.Rename(unpacked, partial));
  WARDEN_RETURN_IF_ERROR(backup::PublishBackup(files, source.directory, manifest));
  return manifest;
}

}  // namespace

Status DownloadCopy(Files& files, const backup::Manifest& copy,
                    const config::DestinationConfig& destination, const FetchOptions& options,
                    const Files::Path& to, const Deadline& deadline, const Sink& observe) {
  WARDEN_ASSIGN_OR_RETURN(const CopyLayers layers, FindCopyLayers(copy));
  const auto feed = [&](const Sink& sink) {
    return StreamDecrypted(copy, layers, destination, options, deadline, sink);
  };
  // UnpackStream's own limit would report an oversized copy as a lack of space.
  std::uint64_t unpacked = 0;
  const Sink limit = [&](std::span<const std::byte> bytes) {
    unpacked += bytes.size();
    if (unpacked > copy.size_bytes) {
      return NotWhatItSays(fmt::format("it is larger than {} bytes", copy.size_bytes));
    }
    return observe ? observe(bytes) : Status();
  };
  return UnpackStream(files, feed, layers.is_compressed, to,
                      std::numeric_limits<std::uint64_t>::max(), deadline, limit);
}

Status VerifyCopyContents(const backup::Manifest& copy,
                          const config::DestinationConfig& destination, const FetchOptions& options,
                          const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const CopyLayers layers, FindCopyLayers(copy));
  Sha256 digest;
  std::uint64_t unpacked = 0;
  const Sink hash = [&](std::span<const std::byte> bytes) {
    digest.Add(AsText(bytes));
    unpacked += bytes.size();
    return unpacked > copy.size_bytes ? NotWhatItSays("it is too large") : Status();
  };
  Decompressor decompressor(hash);
  const Sink unpack = [&](std::span<const std::byte> bytes) {
    return layers.is_compressed ? decompressor.Add(bytes) : hash(bytes);
  };
  WARDEN_RETURN_IF_ERROR(StreamDecrypted(copy, layers, destination, options, deadline, unpack));
  const std::string sha256 = FormatHex(digest.Digest());
  return sha256 == copy.sha256 ? Status() : NotWhatItSays("its SHA-256 is " + sha256);
}

Result<backup::Manifest> FetchBackup(const CopySource& source, const std::string& id,
                                     const config::DestinationConfig& destination,
                                     const FetchOptions& options, const CopyContext& context,
                                     const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(source.manifest_key_file));
  WARDEN_RETURN_IF_ERROR(context.env.files.MakeDirectories(source.directory));
  const DestinationStore store(context.env.files, source.directory, destination.name);
  WARDEN_ASSIGN_OR_RETURN(const auto found, IfPresent(store.Find(id)));
  if (!found) {
    return Status(
        Code::kNotFound,
        fmt::format("destination {} has no known copy of backup {}", destination.name, id),
        AdviseRebuild(destination.name));
  }
  backup::Manifest copy = *found;
  WARDEN_ASSIGN_OR_RETURN(const backup::ManifestProof proof,
                          backup::ProveStored(context.env.files, store.directory(), id, keys));
  const bool is_listed = IsListedHere(source, copy, keys, context.env.files);
  if (!is_listed) WARDEN_RETURN_IF_ERROR(CheckOrigin(copy, proof, destination, options.unproven));
  WARDEN_RETURN_IF_ERROR(CheckIsNeeded(source, copy, keys, context.env.files, deadline));
  WARDEN_RETURN_IF_ERROR(CheckCluster(source, copy, context.env.files));
  if (copy.stored->encryption != "none" && options.identity_file.empty()) {
    return Status(Code::kInvalidArgument,
                  fmt::format("the copy of backup {} at {} is encrypted", id, destination.name),
                  "add --key-file with recovery.key or another private key for it");
  }
  WARDEN_ASSIGN_OR_RETURN(const bool is_repair, HasSnapshot(source, copy, context.env.files));
  // Uploads clear the destination's own spool, so a download has a private directory.
  WARDEN_ASSIGN_OR_RETURN(
      const auto spool,
      TemporaryDirectory::Create(context.env.files, source.directory / backup::kSpoolName));
  const Files::Path unpacked = spool->path() / copy.file;
  WARDEN_RETURN_IF_ERROR(Download(copy, destination, options, unpacked, context, deadline)
                             .WithContext("fetch backup " + id + " from " + destination.name));
  if (!is_listed) {
    Destination there(source, destination, context.env.files);
    WARDEN_RETURN_IF_ERROR(there.Look(deadline));
    if (const Status readable = there.records().CheckReadable(); !readable.ok())
      context.env.progress.Note("warning: " + readable.message());
    there.records().ApplyMarks(copy);
  }
  backup::Manifest manifest = AsFetched(copy, destination.name, context.env.clock.Now());
  // A digest of ours would prove what nothing has proven.
  backup::Sign(manifest, proof == backup::ManifestProof::kProven ? keys : DigestKeys());
  return PublishFetched(source, std::move(manifest), keys, unpacked, is_repair, context);
}

}  // namespace warden::offsite

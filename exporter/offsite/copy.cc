#include "exporter/offsite/copy.h"

#include <memory>
#include <set>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/backup/events.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/base/temporary_file.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/disk/heavy_job.h"
#include "exporter/disk/reservation.h"
#include "exporter/offsite/pack.h"
#include "exporter/offsite/succession.h"
#include "exporter/offsite/transfer.h"
#include "exporter/snapshot/report.h"
#include "exporter/snapshot/stored_file.h"
#include "exporter/snapshot/verify.h"

namespace warden::offsite {
namespace {

using backup::TimedStage;

// A packed file, and for the time that it takes a place in the spool.
struct Package {
  Files::Path path;  // empty: there is no room for it, so it is packed again during the upload
  Packed packed;
  std::unique_ptr<TemporaryFile> spooled = {};
};

Result<Package> MakePackage(const CopySource& source, const backup::Manifest& backup,
                            const config::DestinationConfig& destination,
                            const CopyContext& context, const Deadline& deadline) {
  const Files::Path snapshot = source.directory / backup.file;
  PackOptions options = PackOptionsOf(destination);
  const bool is_plain = snapshot::FindStoredFile(context.env.files, snapshot) == snapshot;
  if (is_plain && !options.compress && !options.encrypts()) {
    WARDEN_ASSIGN_OR_RETURN(Packed packed,
                            Measure(context.env.files, snapshot, backup.sha256, deadline));
    return Package{snapshot, std::move(packed)};
  }
  const Files::Path spool = source.directory / backup::kSpoolName / destination.name;
  WARDEN_RETURN_IF_ERROR(context.env.files.MakeDirectories(spool));
  const Files::Path path = spool / (backup.file + SuffixOf(options));
  const disk::Request request{.purpose = disk::Purpose::kUpkeep,
                              .bytes = options.compress ? 0 : backup.size_bytes,
                              .budget = {source.min_free, backup.size_bytes}};
  WARDEN_ASSIGN_OR_RETURN(const auto space,
                          disk::Reservation::Make(context.env.files, path, request));
  options.before_write = [&space](std::uint64_t bytes) { return space->Consume(bytes); };
  WARDEN_ASSIGN_OR_RETURN(
      Packed packed, Pack(context.env.files, snapshot, backup.sha256, path, options, deadline));
  if (options.compress) {
    backup::ObserveStage(context.instruments, source.cluster, TimedStage::kCompress,
                         packed.compress_duration);
  }
  if (options.encrypts()) {
    backup::ObserveStage(context.instruments, source.cluster, TimedStage::kEncrypt,
                         packed.encrypt_duration);
  }
  return Package{path, std::move(packed), std::make_unique<TemporaryFile>(context.env.files, path)};
}

// A full disk must not stop uploads, because they are what lets an offload free space. The first
// pass finds the size, and finds damage before anything is overwritten at the destination.
Result<Package> MakePackageOrMeasure(const CopySource& source, const backup::Manifest& backup,
                                     const config::DestinationConfig& destination,
                                     const CopyContext& context, const Deadline& deadline) {
  Result<Package> package = MakePackage(source, backup, destination, context, deadline);
  if (package.status().code() != Code::kResourceExhausted) return package;
  const Sink discard = [](std::span<const std::byte> /*bytes*/) { return Status(); };
  WARDEN_ASSIGN_OR_RETURN(Packed packed,
                          PackInto(discard, context.env.files, source.directory / backup.file,
                                   backup.sha256, PackOptionsOf(destination), deadline));
  return Package{{}, std::move(packed)};
}

// The manifest as it is at the destination, where holds and notes may change no more.
Status UploadManifest(const CopySource& source, const backup::Manifest& copy,
                      const config::DestinationConfig& destination, const CopyContext& context,
                      const Deadline& deadline) {
  const Files::Path spool = source.directory / backup::kSpoolName / destination.name;
  WARDEN_RETURN_IF_ERROR(context.env.files.MakeDirectories(spool));
  WARDEN_RETURN_IF_ERROR(backup::WriteManifest(context.env.files, spool, copy));
  const std::string name = backup::ManifestName(copy.id);
  const TemporaryFile spooled(context.env.files, spool / name);
  WARDEN_ASSIGN_OR_RETURN(const Packed measured,
                          Measure(context.env.files, spooled.path(), "", deadline));
  return SendFile(destination, spooled.path(), name, measured, deadline).status();
}

// Whether this machine took the backup, or the manifest is proven. A signature on another backup
// would prove an origin that nothing has proven.
Result<bool> IsOurs(const CopySource& source, const backup::Manifest& backup,
                    const DigestKeys& keys, Files& files) {
  if (keys.empty()) return false;
  WARDEN_ASSIGN_OR_RETURN(const backup::ManifestProof proof,
                          backup::ProveStored(files, source.directory, backup.id, keys));
  return proof == backup::ManifestProof::kProven ||
         (proof == backup::ManifestProof::kUnsigned && !backup::IsFetched(backup));
}

}  // namespace

CopySource CopySourceOf(const config::ClusterConfig& cluster) {
  const config::BackupConfig& backup = *cluster.backup;
  return {.cluster = cluster.name,
          .directory = backup.directory,
          .manifest_key_file = backup.manifest_key_file,
          .archive_keep_within = backup.archive ? backup.archive->keep_within : Seconds(0),
          .endpoints = cluster.endpoints,
          .tls = cluster.tls,
          .min_free = backup.disk.min_free,
          .has_lock = backup.lock.has_value(),
          .may_offload = backup.disk.when_full != config::WhenFull::kRefuse};
}

SavedSettings CopySource::SettingsFor(const config::DestinationConfig& destination) const {
  SavedSettings settings{
      .cluster_name = cluster,
      .ca_file = tls.ca_file,
      .cert_file = tls.cert_file,
      .key_file = tls.key_file,
      .age_recipients = ListRecipients(destination),
      .is_encrypted = destination.encrypts(),
      .is_put_only = destination.put_only,
      .retention = destination.retention ? FormatRetention(*destination.retention) : "null"};
  for (const config::Endpoint& each : endpoints) settings.endpoints.push_back(each.url);
  return settings;
}

bool IsRefused(const Status& status) {
  return status.code() == Code::kPermissionDenied || status.code() == Code::kUnauthenticated;
}

bool IsAboutDestination(Code code) {
  return code == Code::kCancelled || code == Code::kDeadlineExceeded ||
         code == Code::kUnavailable || code == Code::kUnauthenticated;
}

Result<Files::Path> ClearSpool(const CopySource& source,
                               const config::DestinationConfig& destination, Files& files) {
  const Files::Path spool = source.directory / backup::kSpoolName / destination.name;
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(spool));
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> left, files.List(spool));
  for (const DirectoryEntry& entry : left) {
    if (entry.is_regular) WARDEN_RETURN_IF_ERROR(files.Remove(spool / entry.name));
  }
  return spool;
}

std::vector<std::string> ListRecipients(const config::DestinationConfig& destination) {
  constexpr std::size_t kFileBytesMax = 1 << 20;
  std::set<std::string> keys(destination.age_recipients.begin(), destination.age_recipients.end());
  if (!destination.age_recipients_file.empty()) {
    PosixFiles files;
    const auto text = ReadTextFile(files, destination.age_recipients_file, kFileBytesMax)
                          .IgnoreError("the encryption reads the same file and reports it");
    if (!text) return {};
    for (const std::string_view line : Split(*text, '\n')) {
      const std::string_view key = Trim(line);
      if (key.starts_with("age1") || key.starts_with("ssh-")) keys.emplace(key);
    }
  }
  return {keys.begin(), keys.end()};
}

PackOptions PackOptionsOf(const config::DestinationConfig& destination) {
  return {.compress = destination.compress,
          .level = destination.compression_level,
          .age_recipients = destination.age_recipients,
          .age_recipients_file = destination.age_recipients_file};
}

std::string CountCopies(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " copy" : " copies");
}

bool IsIntact(const CopySource& source, const backup::Manifest& backup, Files& files,
              const Deadline& deadline) {
  const auto verified =
      snapshot::VerifyFile(files, source.directory / backup.file, {.stop = deadline.stop});
  return verified.ok() && verified->ok() && verified->sha256 == backup.sha256;
}

Result<backup::Manifest> CopyBackup(const CopySource& source, const backup::Manifest& backup,
                                    const config::DestinationConfig& destination,
                                    DestinationStore& store, const CopyContext& context,
                                    const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(source.manifest_key_file));
  const auto pack = [&] {
    return MakePackageOrMeasure(source, backup, destination, context, deadline);
  };
  WARDEN_ASSIGN_OR_RETURN(
      Package package,
      disk::RunHeavy(context.env.files, {source.directory, backup.size_bytes}, deadline, pack));
  Packed& packed = package.packed;
  backup::Manifest copy = backup;
  if (destination.encrypts()) copy.contents = snapshot::WithoutNames(std::move(copy.contents));
  copy.stored = {.file = backup.file + packed.suffix,
                 .compression = destination.compress ? "zstd" : "none",
                 .encryption = destination.encrypts() ? "age" : "none",
                 .size_bytes = packed.size_bytes,
                 .sha256 = packed.digests.sha256,
                 .proof = {},
                 .recipients = ListRecipients(destination)};
  copy.stored->last_writes = DigestLastWrites(context.env.files, source.directory / backup.file,
                                              backup.revision.value_or(0), keys)
                                 .IgnoreError("a replacement host then keeps the copy")
                                 .value_or("");
  const SteadyTime start = context.env.clock.Steady();
  const auto pack_again = [&](const Sink& sink) {
    return PackInto(sink, context.env.files, source.directory / backup.file, backup.sha256,
                    PackOptionsOf(destination), deadline);
  };
  const auto send = [&] {
    if (package.path.empty()) {
      return SendStream(destination, pack_again, copy.stored->file, packed, deadline);
    }
    return SendFile(destination, package.path, copy.stored->file, packed, deadline);
  };
  Result<std::string> sent = disk::RunBulk(packed.size_bytes, send);
  if (!sent.ok() && !package.path.empty() &&
      snapshot::FindStoredFile(context.env.files, package.path) != package.path) {
    // The backup was compressed during the upload. The next attempt uses the spool.
    return CopyBackup(source, backup, destination, store, context, deadline);
  }
  WARDEN_ASSIGN_OR_RETURN(copy.stored->proof, std::move(sent));
  copy.stored->sha256 = packed.digests.sha256;
  WARDEN_ASSIGN_OR_RETURN(const bool is_ours, IsOurs(source, backup, keys, context.env.files));
  backup::Sign(copy, is_ours ? keys : DigestKeys());
  WARDEN_RETURN_IF_ERROR(UploadManifest(source, copy, destination, context, deadline));
  backup::ObserveStage(context.instruments, source.cluster, TimedStage::kUpload,
                       context.env.clock.Steady() - start);
  WARDEN_RETURN_IF_ERROR(store.Record(copy));
  return copy;
}

}  // namespace warden::offsite

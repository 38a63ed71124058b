// Selects and opens base backups: the snapshots on which archived changes are replayed.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/archive/eras.h"
#include "exporter/backup/brief.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/base/progress.h"
#include "exporter/base/sha256.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/snapshot/verify.h"

namespace warden::archive {

// Whether the backup is verified and came from etcd. A backup that was assembled from the archive
// would repeat the archive's errors, so it can neither verify nor replace it.
bool IsOriginalBackup(const backup::Brief& backup);
// Like IsOriginalBackup(), but excludes offloaded backups, which only CLI commands may download.
bool CanBeBase(const backup::Brief& backup);
// Returns the chain's bases up to revision `newest`, by ascending revision. The result points into
// `backups`.
std::vector<const backup::Brief*> BackupsOn(const Chain& chain, std::int64_t newest,
                                            const std::vector<backup::Brief>& backups,
                                            const Eras& eras);
// Returns the earliest time in the period that can be restored from this backup, if there is one.
std::optional<WallTime> FirstTimeAfter(const backup::Brief& backup, const Period& period);

// A snapshot file that is open for reading.
struct OpenSnapshot {
  std::unique_ptr<ReadableFile> file;
  std::uint64_t database_bytes = 0;
  std::unique_ptr<mvcc::KeySpace> keys;
};
Result<OpenSnapshot> OpenSnapshotFile(Files& files, const Files::Path& path);

// A backup whose file and manifest were checked.
struct Base {
  backup::Manifest manifest;
  backup::ManifestProof proof = backup::ManifestProof::kNoKey;
  std::shared_ptr<const OpenSnapshot> snapshot;
};
// Verifies the manifest's signature and the file's SHA-256. Returns kDataLoss if the file is
// damaged or missing, and kUnauthenticated if the signature is wrong. Hashing is skipped if `known`
// shows that the same file has already been verified.
Result<Base> OpenBase(Files& files, const Files::Path& backup_dir, const backup::Brief& backup,
                      const DigestKeys& keys, const std::stop_token& stop,
                      const snapshot::Verification* known = nullptr);

// Adds the whole file to the digest.
Status AddToDigest(const ReadableFile& file, const std::stop_token& stop, Sha256& digest,
                   const ByteProgress& progress = {});

}  // namespace warden::archive

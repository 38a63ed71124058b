// The backups from which the archive continues.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/archive/eras.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/snapshot/verify.h"

namespace warden::archive {

// Whether etcd sent the backup, and it is verified. An assembled backup has the same changes as the
// archive, so it can neither prove nor replace it.
bool IsOriginalBackup(const backup::Manifest& backup);
// The same, but false for an offloaded backup, which only a command may download.
bool CanBeBase(const backup::Manifest& backup);
// The bases that belong to the chain, by their revisions. Pure.
std::vector<const backup::Manifest*> BackupsOn(const Chain& chain, std::int64_t newest,
                                               const std::vector<backup::Manifest>& backups,
                                               const Eras& eras);
// From when on the period has no state that is older than the backup; nullopt: never. Pure.
std::optional<WallTime> FirstTimeAfter(const backup::Manifest& backup, const Period& period);

// A snapshot, to be read.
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
// Checks the signature of the manifest, and compares every byte of the file with its SHA-256.
// kDataLoss: the file is damaged or missing. kUnauthenticated: the signature is wrong.
// `known` is as in snapshot::VerifyOptions.
Result<Base> OpenBase(Files& files, const Files::Path& catalogue, const backup::Manifest& backup,
                      const DigestKeys& keys, const std::stop_token& stop,
                      const snapshot::Verification* known = nullptr);

// The raw SHA-256 of all bytes.
Result<std::string> HashFile(const ReadableFile& file, const std::stop_token& stop);

}  // namespace warden::archive

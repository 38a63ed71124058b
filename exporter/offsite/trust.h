// Decides whether a copy is accepted. A user who can write to a destination can replace a copy and
// its manifest. Encryption proves nothing about the origin, because the recipients are public keys.
#pragma once

#include "exporter/backup/manifest.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"

namespace warden::offsite {

// Whether copies without proof are accepted although the configuration asks for proof. They may be
// older than the configuration.
enum class Unproven { kRefuse, kAccept };

// Returns kDataLoss for a forged manifest, in any case, and kFailedPrecondition if nothing proves
// that the copy is ours. Without a key, every encrypted copy is accepted. Pure.
Status CheckOrigin(const backup::Manifest& copy, backup::ManifestProof proof,
                   const config::DestinationConfig& destination, Unproven unproven);

// A file at a destination that is not the copy of a backup.
struct StoredFile {
  std::string description;  // "segment NAME"
  backup::ManifestProof proof = backup::ManifestProof::kNoKey;
  bool lacks_encryption = false;  // it has keys or values, and is not encrypted
};
// The same rule for such a file, but a wrong signature is kUnauthenticated. Pure.
Status CheckOrigin(const StoredFile& file, const config::DestinationConfig& destination,
                   Unproven unproven);
// The error for a wrong signature on such a file.
Status ForgedFile(const std::string& description);

// Returns kDataLoss if the copy differs from `record`, which is the manifest that this machine has
// stored of the copy, or of the backup itself. Pure.
Status CompareWithRecord(const backup::Manifest& record, const backup::Manifest& copy);

// Judges a copy that was found at the destination. `known` is the manifest that this machine has of
// the copy, or of the backup itself; null if it has none, and then CheckOrigin decides. Pure.
Status CheckFound(const backup::Manifest& copy, backup::ManifestProof proof,
                  const backup::Manifest* known, const config::DestinationConfig& destination,
                  Unproven unproven);

}  // namespace warden::offsite

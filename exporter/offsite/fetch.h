// The way back: a copy at a destination becomes a backup of the catalogue.
#pragma once

#include <memory>
#include <string>

#include "exporter/backup/manifest.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/progress.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"
#include "exporter/offsite/copy.h"
#include "exporter/offsite/store.h"
#include "exporter/offsite/trust.h"
#include "exporter/snapshot/verify.h"

namespace warden::offsite {

// Retention does not delete a fetched or repaired backup for this time, even if the backup is old.
inline constexpr Seconds kFetchedHold{7L * 24 * 3600};

struct FetchOptions {
  Files::Path identity_file = {};  // the age private key that opens an encrypted copy
  Unproven unproven = Unproven::kRefuse;
  ProgressSink* progress = nullptr;  // shows the downloads; may be null
  // Receives the verification of the fetched file, so that it is not hashed again; may be null.
  std::shared_ptr<snapshot::Verification> verified = {};

  ByteProgress Measure(const std::string& what) const {
    return progress == nullptr ? ByteProgress() : progress->Measure("download " + what);
  }
};

// Downloads and unpacks a copy into the new file `to`, without verifying it. kDataLoss: the copy
// cannot be unpacked. A failure leaves no file.
Status DownloadCopy(Files& files, const backup::Manifest& copy,
                    const config::DestinationConfig& destination, const FetchOptions& options,
                    const Files::Path& to, const Deadline& deadline, const Sink& observe = {});

// Downloads and unpacks a copy, and compares it with its manifest, without using any disk space.
// kDataLoss: it is damaged. kPermissionDenied: it is encrypted for other keys, or access is denied.
Status VerifyCopyContents(const backup::Manifest& copy,
                          const config::DestinationConfig& destination, const FetchOptions& options,
                          const Deadline& deadline);

// Downloads the copy, opens it, verifies it to level 2 against its manifest, and makes it a backup
// of the catalogue again. Takes no upload lock. The manifest of an offloaded backup authenticates
// its copy, and stays. Errors:
//   kInvalidArgument     the copy is encrypted, and `options` has no identity
//   kAlreadyExists       the backup is there and intact; a damaged backup is repaired
//   kNotFound            the destination is not known to have the copy
//   kDataLoss            the copy is not what its manifest says
//   kFailedPrecondition  nothing proves that the copy is ours (trust.h); the catalogue has another
//                        snapshot with this id, or the same file in quarantine; the copy is of
//                        another cluster
Result<backup::Manifest> FetchBackup(const CopySource& source, const std::string& id,
                                     const config::DestinationConfig& destination,
                                     const FetchOptions& options, const CopyContext& context,
                                     const Deadline& deadline);

}  // namespace warden::offsite

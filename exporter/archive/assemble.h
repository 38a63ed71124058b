// Makes a backup of a moment: it is restored, copied and read like every other backup.
//
// Members, users and alarms have no history, so they are those of the base backup.
#pragma once

#include <cstdint>
#include <optional>
#include <stop_token>

#include "exporter/archive/moment.h"
#include "exporter/backup/manifest.h"
#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/base/scratch_file.h"

namespace warden::archive {

// For so long, retention keeps an assembled backup.
inline constexpr Seconds kAssembledHold{7L * 24 * 3600};

struct AssembleContext {
  Env env;
  DigestKeys keys = {};
  std::optional<std::uint64_t> quota_bytes = {};  // see ChoosePast
  disk::Request space = {};                       // without the size
  // Receives the verification of the new file, so that it is not hashed again; may be null.
  snapshot::Verification* verified = nullptr;
  // The base is in the catalogue only for this call, which removes it. Where possible, the changes
  // are appended to its file, so that the database is not written a second time.
  bool consumes_base = false;
};

// Writes a replayed moment, verifies the file, and publishes it in the catalogue, dated to the
// moment. It is signed only if all its inputs are. If the catalogue has the same backup already,
// returns that backup. Fails as WriteMoment; kResourceExhausted: there is too little free space.
Result<backup::Manifest> AssembleBackup(const Files::Path& catalogue, const ArchiveReader& archive,
                                        const FoundMoment& moment, const AssembleContext& context);

// Takes the steps of AssembleBackup with a scratch file, and returns the manifest that it would
// publish. The catalogue is not changed.
Result<backup::Manifest> PreviewBackup(const Files::Path& catalogue, const ArchiveReader& archive,
                                       const FoundMoment& moment, ScratchFile& file,
                                       const AssembleContext& context);

}  // namespace warden::archive

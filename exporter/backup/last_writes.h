// Compares a snapshot with a backup that only a destination has, without a download or a private
// key. The manifest of each copy has a digest of the backup's last writes for this.
#pragma once

#include <cstdint>
#include <string>

#include "exporter/base/files.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/mvcc/compare.h"
#include "exporter/mvcc/key_space.h"

namespace warden::backup {

// The digest of the last writes up to `revision`, or "" if they have been compacted. It is keyed
// because the manifest of an encrypted copy must not help to guess values.
Result<std::string> DigestLastWrites(const mvcc::KeySpace& snapshot, std::int64_t revision,
                                     const DigestKeys& keys);

// Whether `snapshot` has the last writes of the off-site backup. kUnknown: they may have been
// compacted, the snapshot ends before them, or no signed record of a copy has their digest.
Result<mvcc::Answer> ContinuesCopy(const mvcc::KeySpace& snapshot, Files& files,
                                   const Files::Path& directory, const std::string& id,
                                   const DigestKeys& keys);

}  // namespace warden::backup

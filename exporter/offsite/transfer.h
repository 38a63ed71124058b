// Uploads files to a destination and verifies that they arrived. Backups, segments, metadata and
// the test in `init` all use these functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/config/backup_config.h"
#include "exporter/offsite/pack.h"

namespace warden::offsite {

// A folder of the destination, with the same settings. An empty name means the destination itself.
config::DestinationConfig WithSubfolder(config::DestinationConfig destination,
                                        std::string_view folder);

// Small files that are uploaded with a single rclone call, in any order.
struct UploadBatch {
  Files::Path directory;           // temporary; files are also read back into it
  std::vector<std::string> names;  // relative to `directory` and to the destination
};

Status SendBatch(const config::DestinationConfig& destination, Files& files,
                 const UploadBatch& batch, const Deadline& deadline);

// Uploads a file of any size. Returns how it was verified: "hash", "full", or "" if the credentials
// are write-only.
Result<std::string> SendFile(const config::DestinationConfig& destination, const Files::Path& from,
                             const std::string& name, const Packed& packed,
                             const Deadline& deadline);

// As SendFile, for what `pack` writes, which must be `packed.size_bytes` long. Needs no disk space.
// Updates `packed`, because each encryption gives other bytes.
Result<std::string> SendStream(const config::DestinationConfig& destination,
                               const std::function<Result<Packed>(const Sink&)>& pack,
                               const std::string& name, Packed& packed, const Deadline& deadline);

}  // namespace warden::offsite

// The files that hold a backup's snapshot, or stand in for it. If a crash or `zstd -d` has left
// several, the first of these counts:
//
//   <id>.db          plain
//   <id>.db.zst      compressed (compress.h)
//   <id>.db.offsite  a marker: the snapshot was removed on purpose (offsite/offload.h)
//
// To read a snapshot, use snapshot::OpenStoredFile.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/files.h"

namespace warden::backup {

std::string LocalFileName(std::string_view id, LocalForm form);
std::string FormName(LocalForm form);  // "plain", "compressed", "off-site"

// Fails if the snapshot is missing or truncated, or if it is offloaded and no copy is known.
Result<LocalFile> FindLocalFile(Files& files, const Files::Path& directory, const std::string& id,
                                std::uint64_t size_bytes);

// Whether the marker is all that is left of the snapshot. Also true if no copy is left.
bool IsOffloaded(Files& files, const Files::Path& directory, const std::string& id);
// The destinations that are known to have an offloaded backup. kNotFound: it has no marker.
Result<std::vector<std::string>> LocateOffloaded(Files& files, const Files::Path& directory,
                                                 const std::string& id);
// Replaces the snapshot with a marker, once its copy at `destination` has been verified. The caller
// must hold LockChanges().
Status ReplaceWithMarker(Files& files, const Files::Path& directory, const std::string& id,
                         const std::string& destination);

// False if there is no "<id>.db.zst", or if it lacks our seek table, as one that a user made does.
Result<bool> HasCompressedFile(Files& files, const Files::Path& directory, const std::string& id);

// Removes the files of all forms except `kept`. The caller must hold LockChanges().
Status RemoveOtherForms(Files& files, const Files::Path& directory, const std::string& id,
                        LocalForm kept);

// Reads the whole snapshot. kDataLoss: its SHA-256 differs from the manifest.
Status CheckSha256(const ReadableFile& content, const Manifest& manifest,
                   const std::stop_token& stop);

// The manifest for the CLI and the HTTP API. It adds `local`, and `file` is the file that exists.
Json ToListedJson(const Manifest& manifest);

}  // namespace warden::backup

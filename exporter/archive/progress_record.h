// Saves the records that the archive rewrites every few seconds.
#pragma once

#include "exporter/base/record_store.h"
#include "exporter/base/temporary_file.h"

namespace warden::archive {

// Like SaveRecord, but with one journal commit instead of two, because the directory is not synced.
// A power cut can bring back an earlier version of the record, but never a damaged one.
inline Status SaveProgress(Files& files, const Files::Path& path, const Json& record) {
  const TemporaryFile partial(files, path.string() + std::string(kPartialSuffix));
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, partial.path()));
  WARDEN_ASSIGN_OR_RETURN(const auto file, files.Create(partial.path()));
  const std::string text = FormatRecord(record);
  WARDEN_RETURN_IF_ERROR(file->Append(std::as_bytes(std::span(text))));
  WARDEN_RETURN_IF_ERROR(file->Sync());
  WARDEN_RETURN_IF_ERROR(file->Close());
  return files.Rename(partial.path(), path);
}

}  // namespace warden::archive

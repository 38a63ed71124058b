#include "exporter/snapshot/stored_file.h"

#include <string>
#include <utility>

#include "exporter/snapshot/seekable.h"

namespace warden::snapshot {
namespace {

Files::Path PlainPathOf(const Files::Path& path) {
  return HasCompressedName(path) ? path.parent_path() / path.stem() : path;
}

bool IsKnownToExist(Files& files, const Files::Path& path) {
  return Exists(files, path).IgnoreError("opening the snapshot reports it") == true;
}

}  // namespace

bool HasCompressedName(const Files::Path& path) {
  return path.native().ends_with(".db.zst");
}

Files::Path FindStoredFile(Files& files, const Files::Path& path) {
  const Files::Path plain = PlainPathOf(path);
  if (plain.extension() != ".db" || files.Stat(path).status().code() != Code::kNotFound)
    return path;
  // Without a manifest it is not a backup, and a similar name could be a different snapshot.
  if (!IsKnownToExist(files, Files::Path(plain).replace_extension(".json"))) return path;
  Files::Path other = plain;
  if (path == plain) other += kCompressedSuffix;
  return IsKnownToExist(files, other) ? other : path;
}

Result<std::unique_ptr<ReadableFile>> OpenStoredFile(Files& files, const Files::Path& path) {
  Files::Path found = path;
  auto file = files.Open(found);
  // The new form is published before the old one is removed, so a second attempt finds it.
  if (file.status().code() == Code::kNotFound) {
    found = FindStoredFile(files, path);
    file = files.Open(found);
  }
  if (file.status().code() == Code::kNotFound &&
      IsKnownToExist(files, PlainPathOf(path).concat(kOffloadedSuffix))) {
    const std::string id = PlainPathOf(path).stem().string();
    return Status(Code::kNotFound, "backup " + id + " is stored only off-site",
                  {"download it with ", {"backup fetch", {id}}}, kOffloadedBackup);
  }
  if (!file.ok() || !HasCompressedName(found)) return file;

  // Users also give this name to files that are not compressed.
  WARDEN_ASSIGN_OR_RETURN(const bool is_seekable, HasSeekTable(**file));
  if (!is_seekable && found == path) return file;
  return OpenSeekable(*std::move(file), found.string());
}

}  // namespace warden::snapshot

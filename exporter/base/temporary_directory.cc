#include "exporter/base/temporary_directory.h"

#include <sys/stat.h>
#include <unistd.h>

#include <random>
#include <string>
#include <string_view>

#include "exporter/base/temporary_name.h"
#include "exporter/base/text.h"

namespace warden {
namespace {

constexpr std::string_view kInUseName = ".in-use";

// Other users can create entries in /var/tmp, so only this user's directories are touched.
void RemoveLeftOverDirectories(Files& files, const Files::Path& parent) {
  const auto entries = files.List(parent).IgnoreError("leftovers only take up space");
  if (!entries) return;
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.name.starts_with(kTemporaryDirectoryPrefix)) continue;
    const Files::Path path = parent / entry.name;
    struct stat state = {};
    if (::lstat(path.c_str(), &state) != 0 || !S_ISDIR(state.st_mode)) continue;
    if (state.st_uid != ::geteuid()) continue;
    const Result<bool> is_used = files.IsLocked(path / kInUseName);
    if (is_used.ok() && !*is_used) files.RemoveTree(path).IgnoreError("the next run tries again");
  }
}

}  // namespace

Result<std::unique_ptr<TemporaryDirectory>> TemporaryDirectory::Create(Files& files,
                                                                       const Files::Path& parent) {
  RemoveLeftOverDirectories(files, parent);
  std::random_device random;
  const std::uint64_t name = std::uniform_int_distribution<std::uint64_t>()(random);
  const Files::Path path = parent / (std::string(kTemporaryDirectoryPrefix) + FormatId(name));
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(path));
  // The lock file is renamed only once it is locked. Otherwise another process could mistake the
  // directory for a leftover.
  Result<std::unique_ptr<FileLock>> lock = files.Lock(path / ".new");
  if (!lock.ok()) {
    // Without its lock file, no later run would recognize the directory as left over.
    files.RemoveTree(path).IgnoreError("the first failure is reported");
    return lock.error();
  }
  auto directory = std::make_unique<TemporaryDirectory>(files, path, *std::move(lock));
  WARDEN_RETURN_IF_ERROR(files.Rename(path / ".new", path / kInUseName));
  return directory;
}

}  // namespace warden

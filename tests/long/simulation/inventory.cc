#include "tests/long/simulation/inventory.h"

#include <zstd.h>

#include <algorithm>
#include <utility>

#include "exporter/mvcc/key_space.h"
#include "tests/unit/support/memory_file.h"

namespace warden::simulation {
namespace {

struct BackupFiles {
  const Disk::File* manifest = nullptr;
  const Disk::File* plain = nullptr;
  const Disk::File* compressed = nullptr;
};

std::map<std::string, BackupFiles> FindBackupFiles(const Disk& disk, const Files::Path& directory) {
  std::map<std::string, BackupFiles> found;
  disk.Walk(directory, [&](const Files::Path& path, const Disk::File& file) {
    const auto name = std::string_view(path.native()).substr(directory.native().size() + 1);
    if (!name.starts_with("20")) return;  // an ID starts with the year
    const std::string id(name.substr(0, name.find('.')));
    const std::string_view suffix = name.substr(id.size());
    if (suffix == ".json") found[id].manifest = &file;
    if (suffix == ".db") found[id].plain = &file;
    if (suffix == ".db.zst") found[id].compressed = &file;
  });
  std::erase_if(found, [](const auto& each) { return each.second.manifest == nullptr; });
  return found;
}

}  // namespace

bool StoredBackup::IsPinnedBy(std::string_view by, WallTime now) const {
  return std::ranges::any_of(manifest.holds, [&](const backup::Hold& pin) {
    return pin.by.starts_with(by) && (!pin.until || now < *pin.until);
  });
}

Bytes MeasureCompressed(const Disk::File& file) {
  std::string buffer(ZSTD_compressBound(file.content.size()), '\0');
  return static_cast<Bytes>(
      ZSTD_compress(buffer.data(), buffer.size(), file.content.data(), file.content.size(), 1));
}

std::optional<Keys> ReadKeys(std::string snapshot) {
  constexpr std::size_t kTrailerBytes = 32;
  if (snapshot.starts_with("\x28\xb5\x2f\xfd")) {
    static std::string buffer(std::size_t{8} << 20, '\0');
    const std::size_t size =
        ZSTD_decompress(buffer.data(), buffer.size(), snapshot.data(), snapshot.size());
    if (ZSTD_isError(size) != 0) return std::nullopt;
    snapshot = buffer.substr(0, size);
  }
  if (snapshot.size() < kTrailerBytes) return std::nullopt;
  const std::size_t database_bytes = snapshot.size() - kTrailerBytes;
  if (!snapshot.ends_with(testing::Sha256({snapshot.data(), database_bytes}))) return std::nullopt;

  const testing::MemoryFile file(std::move(snapshot));
  const Result<mvcc::KeySpace> records = mvcc::KeySpace::Open(file, database_bytes);
  Keys keys;
  const auto apply = [&](const mvcc::Entry& entry) {
    const std::string key(entry.record.key);
    keys[key] = entry.record.value;
    if (entry.record.is_tombstone || key.empty()) keys.erase(key);
    return true;
  };
  if (!records.ok() || !records->ForEach(apply, {}).ok()) return std::nullopt;
  return keys;
}

const StoredBackups& Inventory::Scan() {
  const std::map<std::string, BackupFiles> found = FindBackupFiles(disk_, directory_);
  std::erase_if(backups_, [&](const auto& each) { return !found.contains(each.first); });
  for (const auto& [id, files] : found) {
    StoredBackup& stored = backups_[id];
    if (stored.manifest_version != files.manifest->version) {
      stored.manifest_version = files.manifest->version;
      Result<backup::Manifest> manifest = backup::ParseManifest(files.manifest->content);
      stored.restores = stored.restores && manifest.ok();
      if (manifest.ok()) stored.manifest = *std::move(manifest);
    }
    stored.is_plain = files.plain != nullptr;
    stored.local_bytes = 0;
    std::pair<bool, std::uint64_t> version(
        false, bucket_.HasReadableCopy(id) ? bucket_.FindCopy(id)->version : 0);
    for (const Disk::File* file : {files.compressed, files.plain}) {
      if (file == nullptr) continue;
      stored.local_bytes += file->size();
      version = {true, file->version};
    }
    if (std::exchange(stored.snapshot_version, version) == version) continue;

    const std::optional<Keys> keys = Restore(id);
    const std::int64_t revision = stored.manifest.revision.value_or(0);
    const auto state =
        keys ? cluster_.FindState(stored.manifest.cluster_id, revision, *keys) : std::nullopt;
    stored.restores = state.has_value();
    if (stored.state == 0) stored.state = state.value_or(0);
    if (keys) stored.keys = keys->size();
  }
  return backups_;
}

std::optional<Keys> Inventory::Restore(const std::string& id) const {
  for (const char* suffix : {".db", ".db.zst"}) {
    const Disk::File* file = disk_.Find(directory_ / (id + suffix));
    if (file != nullptr) return ReadKeys(file->content);
  }
  return RestoreCopy(id);
}

bool Inventory::CopyRestores(const std::string& id) const {
  const std::optional<Keys> keys = RestoreCopy(id);
  return keys && keys == Restore(id);
}

std::optional<Keys> Inventory::RestoreCopy(const std::string& id) const {
  std::optional<std::string> snapshot = bucket_.ReadCopy(id);
  return snapshot ? ReadKeys(*std::move(snapshot)) : std::nullopt;
}

}  // namespace warden::simulation

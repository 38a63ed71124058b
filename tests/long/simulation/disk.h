// A file system in memory that has a capacity, is shared with another program, and can crash.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "exporter/base/mutex.h"
#include "tests/unit/support/fake_files.h"
#include "tests/unit/support/memory_disk.h"

namespace warden::simulation {

using Bytes = std::int64_t;  // signed, because the checks subtract sizes

// For one thread at a time, but open files can be read concurrently.
class Disk final : public testing::FakeFiles {
 public:
  struct File : testing::MemoryInode {
    std::uint64_t number = 0;
    std::uint64_t version = 0;  // unique among all files
    Bytes size() const { return static_cast<Bytes>(content.size()); }
  };

  explicit Disk(Bytes capacity) : capacity_(capacity) {}

  // These are called before the change, except for an operator's. Renaming removes the old name.
  std::function<void(const Path&, const File&, Bytes added)> on_write;
  std::function<void(const Path&)> on_remove;

  Bytes used() const;  // without the other program's share
  Bytes available() const;
  void SetForeignBytes(Bytes bytes) { foreign_ = bytes; }
  // The nameless scratch file of a command.
  void SetReaderBytes(Bytes bytes) { reader_bytes_ = bytes; }
  Bytes reader_bytes() const { return reader_bytes_; }
  // As on ZFS or btrfs: from now on, WriteBack also takes a snapshot of the file system, and a
  // removed file that is in one keeps its space. Switching it off deletes the snapshots.
  void KeepSnapshots(bool keeps);
  bool has_snapshots() const { return snapshot_version_ > 0; }
  bool FreesSpace(const Path& path) const;  // if it is removed; false if there is no such file
  const File* Find(const Path& path) const;
  // Visits the files in a directory and its subdirectories.
  void Walk(const Path& directory,
            const std::function<void(const Path&, const File&)>& visit) const;

  // After this many changes, every further one fails until Recover. 0 cancels the crash.
  void CrashAfter(int changes) { changes_left_ = changes; }
  bool has_crashed() const { return has_crashed_; }
  // Counts one change. Calls to a destination count too, so that a crash can separate them.
  Status CountChange();
  void Recover() { has_crashed_ = false; }
  void CutPower(const testing::MemoryDisk::Survives& survives);
  // Makes everything durable, as the kernel does after a while.
  void WriteBack();
  // Runs an operator's command, which always has enough space and never crashes.
  void AsOperator(const std::function<void()>& command);

  Result<std::unique_ptr<WritableFile>> Create(const Path& path) override;
  Result<std::string> ReadAll(const Path& path, std::size_t bytes_max) override;
  Result<std::unique_ptr<ReadableFile>> Open(const Path& path) override;
  Status Rename(const Path& from, const Path& to) override;
  Status RenameNew(const Path& from, const Path& to) override;
  Status Remove(const Path& path) override;
  Status RemoveDirectory(const Path& path) override;
  Status SyncDirectory(const Path& directory) override;
  Status MakeDirectories(const Path& directory) override;
  Result<std::vector<DirectoryEntry>> List(const Path& directory) override;
  Result<DirectoryEntry> Stat(const Path& path) override;
  Result<FileOwner> Owner(const Path& /*path*/) override { return FileOwner{}; }
  Status ChangeOwner(const Path& /*path*/, const FileOwner& /*owner*/) override { return {}; }
  Result<std::uint64_t> Device(const Path& /*path*/) override { return 1; }
  Result<bool> IsMountPoint(const Path& /*path*/) override { return false; }
  Result<std::uint64_t> FreeBytes(const Path& directory) override;
  Result<std::uint64_t> CapacityBytes(const Path& directory) override;
  Result<std::unique_ptr<FileLock>> Lock(const Path& path) override;
  Result<bool> IsLocked(const Path& path) override { return !locks_[path.native()].expired(); }

 private:
  class Writer;
  Status BeforeRemoval(const Path& path);

  const Bytes capacity_;
  Bytes foreign_ = 0;
  Bytes reader_bytes_ = 0;
  std::uint64_t snapshot_version_ = 0;  // the files up to this number are in a snapshot
  Bytes in_snapshots_only_ = 0;
  testing::MemoryDisk tree_;
  Mutex contents_mutex_;
  std::map<std::string, std::weak_ptr<int>> locks_;
  std::uint64_t last_version_ = 0;
  int changes_left_ = 0;
  bool has_crashed_ = false;
  bool is_operator_ = false;
};

}  // namespace warden::simulation

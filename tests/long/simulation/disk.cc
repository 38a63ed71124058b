#include "tests/long/simulation/disk.h"

#include <algorithm>
#include <utility>

#include "tests/unit/support/memory_open_files.h"

namespace warden::simulation {
namespace {

struct HeldLock final : FileLock {
  std::shared_ptr<int> token = std::make_shared<int>();
};

Status NoSuchFile(const Files::Path& path) {
  return {Code::kNotFound, path.string() + ": No such file or directory"};
}

DirectoryEntry EntryOf(const Files::Path& path, const testing::MemoryInode* inode) {
  std::string name = path.native().substr(path.native().rfind('/') + 1);
  if (inode == nullptr) return {.name = std::move(name), .is_directory = true};
  const auto& file = static_cast<const Disk::File&>(*inode);
  return {.name = std::move(name),
          .size_bytes = file.content.size(),
          .is_regular = true,
          .inode = file.number,
          .version = file.version};
}

}  // namespace

class Disk::Writer final : public WritableFile {
 public:
  Writer(Disk& disk, Path path, const std::shared_ptr<File>& file)
      : disk_(disk), path_(std::move(path)), file_(file), output_(disk.contents_mutex_, file) {}

  Status Append(std::span<const std::byte> bytes) override {
    WARDEN_RETURN_IF_ERROR(Grow(std::ssize(bytes)));
    return output_.Append(bytes);
  }
  Status WriteAt(std::uint64_t offset, std::span<const std::byte> bytes) override {
    WARDEN_RETURN_IF_ERROR(Grow(0));
    return output_.WriteAt(offset, bytes);
  }
  Status Extend(std::uint64_t size_bytes) override {
    WARDEN_RETURN_IF_ERROR(Grow(static_cast<Bytes>(size_bytes) - file_->size()));
    return output_.Extend(size_bytes);
  }
  Status Sync() override {
    WARDEN_RETURN_IF_ERROR(disk_.CountChange());
    return output_.Sync();
  }
  Status Close() override { return {}; }

 private:
  Status Grow(Bytes added) {
    WARDEN_RETURN_IF_ERROR(disk_.CountChange());
    file_->version = ++disk_.last_version_;
    if (added <= 0 || disk_.is_operator_) return {};
    disk_.on_write(path_, *file_, added);
    if (added <= disk_.available()) return {};
    return {Code::kResourceExhausted, path_.string() + ": No space left on device"};
  }

  Disk& disk_;
  const Path path_;
  const std::shared_ptr<File> file_;
  testing::MemoryWritableFile output_;
};

Bytes Disk::used() const {
  Bytes bytes = 0;
  for (const auto& [path, inode] : tree_.names()) bytes += inode ? std::ssize(inode->content) : 0;
  return bytes;
}

Bytes Disk::available() const {
  return std::max<Bytes>(0, capacity_ - foreign_ - reader_bytes_ - in_snapshots_only_ - used());
}

void Disk::KeepSnapshots(bool keeps) {
  snapshot_version_ = keeps ? ++last_version_ : 0;
  in_snapshots_only_ = 0;
}

bool Disk::FreesSpace(const Path& path) const {
  return Find(path) != nullptr && Find(path)->number > snapshot_version_;
}

const Disk::File* Disk::Find(const Path& path) const {
  return static_cast<const File*>(tree_.Find(path).get());
}

void Disk::Walk(const Path& directory,
                const std::function<void(const Path&, const File&)>& visit) const {
  const std::string prefix = (directory / "").native();
  for (const auto& [path, inode] : tree_.names()) {
    if (inode && path.native().starts_with(prefix)) visit(path, static_cast<const File&>(*inode));
  }
}

Status Disk::CountChange() {
  if (is_operator_) return {};
  if (changes_left_ > 0 && --changes_left_ == 0) has_crashed_ = true;
  return has_crashed_ ? Status(Code::kUnknown, "the process has crashed") : Status();
}

void Disk::CutPower(const testing::MemoryDisk::Survives& survives) {
  tree_.CutPower(survives);
  for (const auto& [path, inode] : tree_.names()) {
    if (inode) static_cast<File&>(*inode).version = ++last_version_;
  }
}

void Disk::WriteBack() {
  if (has_snapshots()) snapshot_version_ = last_version_;
  for (const auto& [path, inode] : tree_.names()) {
    if (inode) inode->Sync();
  }
  tree_.CutPower([](std::size_t /*change*/) { return true; });
}

void Disk::AsOperator(const std::function<void()>& command) {
  const bool was_operator = std::exchange(is_operator_, true);
  command();
  is_operator_ = was_operator;
}

Result<std::unique_ptr<WritableFile>> Disk::Create(const Path& path) {
  if (Find(path) != nullptr) return Status(Code::kAlreadyExists, path.string() + ": File exists");
  if (!tree_.IsDirectory(path.parent_path())) return NoSuchFile(path);
  WARDEN_RETURN_IF_ERROR(CountChange());
  const auto file = std::make_shared<File>();
  file->number = file->version = ++last_version_;
  tree_.Link(path, file);
  return std::unique_ptr<WritableFile>(std::make_unique<Writer>(*this, path, file));
}

Result<std::string> Disk::ReadAll(const Path& path, std::size_t bytes_max) {
  const File* file = Find(path);
  if (file == nullptr) return NoSuchFile(path);
  if (file->content.size() <= bytes_max) return file->content;
  return Status(Code::kResourceExhausted, path.string() + ": File too large");
}

Result<std::unique_ptr<ReadableFile>> Disk::Open(const Path& path) {
  const auto inode = tree_.Find(path);
  if (!inode) return NoSuchFile(path);
  return std::unique_ptr<ReadableFile>(
      std::make_unique<testing::MemoryReadableFile>(contents_mutex_, inode));
}

Status Disk::BeforeRemoval(const Path& path) {
  if (!tree_.names().contains(path)) return NoSuchFile(path);
  WARDEN_RETURN_IF_ERROR(CountChange());
  if (!is_operator_ && Find(path) != nullptr) on_remove(path);
  return {};
}

Status Disk::Rename(const Path& from, const Path& to) {
  WARDEN_RETURN_IF_ERROR(BeforeRemoval(from));
  // MemoryDisk orders changes per directory, so the old name could otherwise come back.
  if (from.parent_path() != to.parent_path()) tree_.SyncDirectory(from.parent_path());
  tree_.Rename(from, to);
  return {};
}

Status Disk::RenameNew(const Path& from, const Path& to) {
  if (tree_.names().contains(to)) return {Code::kAlreadyExists, to.string() + ": File exists"};
  return Rename(from, to);
}

Status Disk::Remove(const Path& path) {
  WARDEN_RETURN_IF_ERROR(BeforeRemoval(path));
  if (Find(path) != nullptr && !FreesSpace(path)) in_snapshots_only_ += Find(path)->size();
  tree_.Unlink(path);
  return {};
}

Status Disk::RemoveDirectory(const Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, List(path));
  if (!entries.empty()) return {Code::kFailedPrecondition, path.string() + ": Directory not empty"};
  WARDEN_RETURN_IF_ERROR(Remove(path));
  // MemoryDisk creates directories durably, so their removal must not be replayed later.
  tree_.SyncDirectory(path);
  tree_.SyncDirectory(path.parent_path());
  return {};
}

Status Disk::SyncDirectory(const Path& directory) {
  WARDEN_RETURN_IF_ERROR(CountChange());
  tree_.SyncDirectory(directory);
  return {};
}

Status Disk::MakeDirectories(const Path& directory) {
  if (!directory.has_relative_path() || tree_.IsDirectory(directory)) return {};
  WARDEN_RETURN_IF_ERROR(MakeDirectories(directory.parent_path()));
  WARDEN_RETURN_IF_ERROR(CountChange());
  tree_.MakeDirectory(directory);
  return {};
}

Result<std::vector<DirectoryEntry>> Disk::List(const Path& directory) {
  if (!tree_.IsDirectory(directory)) return NoSuchFile(directory);
  const std::string prefix = directory.native() + "/";
  std::vector<DirectoryEntry> entries;
  for (auto each = tree_.names().upper_bound(directory); each != tree_.names().end(); ++each) {
    const std::string& path = each->first.native();
    if (!path.starts_with(prefix)) break;
    if (path.find('/', prefix.size()) != std::string::npos) continue;
    entries.push_back(EntryOf(each->first, each->second.get()));
  }
  return entries;
}

Result<DirectoryEntry> Disk::Stat(const Path& path) {
  const auto found = tree_.names().find(path);
  if (found == tree_.names().end()) return NoSuchFile(path);
  return EntryOf(path, found->second.get());
}

Result<std::uint64_t> Disk::FreeBytes(const Path& directory) {
  if (!tree_.names().contains(directory)) return NoSuchFile(directory);
  return static_cast<std::uint64_t>(is_operator_ ? capacity_ : available());
}

Result<std::uint64_t> Disk::CapacityBytes(const Path& /*directory*/) {
  return static_cast<std::uint64_t>(capacity_);
}

Result<std::unique_ptr<FileLock>> Disk::Lock(const Path& path) {
  if (Find(path) == nullptr) WARDEN_RETURN_IF_ERROR(Create(path).status());
  if (*IsLocked(path)) return Status(Code::kFailedPrecondition, path.string() + " is locked");
  auto lock = std::make_unique<HeldLock>();
  locks_[path.native()] = lock->token;
  return std::unique_ptr<FileLock>(std::move(lock));
}

}  // namespace warden::simulation

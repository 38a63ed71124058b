#include "exporter/host_files/collect.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <system_error>
#include <utility>

#include "exporter/base/sha256.h"
#include "exporter/base/tar.h"
#include "exporter/base/text.h"

namespace warden::host_files {
namespace {

using Path = Files::Path;

constexpr std::size_t kContentBytesMax = std::size_t{8} << 20;
constexpr std::size_t kEntriesMax = 1000;
constexpr std::size_t kOmissionsMax = 20;

// Hashes only attributes, because a hash of the contents would let a reader test guesses.
std::string StampOf(const Path& path, const PathInfo& info) {
  const TreeEntry& entry = info.entry;
  Sha256 digest;
  digest.Add(
      fmt::format("{} {} {} {}", entry.path, entry.mode, entry.owner.user, entry.owner.group));
  if (entry.kind != TreeEntry::Kind::kDirectory) {
    // Manifests are moved away and back to restart a pod, which changes their ctime.
    const WallTime changed =
        path.parent_path() == kManifestDirectory ? entry.modified : info.changed;
    digest.Add(
        fmt::format(" {} {} {}", info.inode, info.size_bytes, changed.time_since_epoch().count()));
  }
  return FormatHex(digest.Digest().substr(0, 8));
}

// The name that a link points to in its own directory, or an empty path. Such links are preserved,
// because the kubelet cannot rotate its certificate without one. Other links are followed.
Path FindSiblingTarget(const Path& path) {
  std::error_code ignored;
  const Path target = std::filesystem::canonical(path, ignored);
  const bool is_sibling =
      target.parent_path() == std::filesystem::canonical(path.parent_path(), ignored);
  return is_sibling && target.filename() != path.filename() ? target.filename() : Path();
}

class Collector {
 public:
  Collector(Files& files, const std::vector<machine::Mount>& initial_mounts)
      : files_(files),
        initial_mounts_(initial_mounts),
        mounts_(machine::ListMounts(files)
                    .IgnoreError("the link count still reveals a replaced file")
                    .value_or(std::vector<machine::Mount>())) {}

  void Visit(const Path& path) {
    if (!visited_.insert(path).second) return;
    if (const Status read = Read(path); !read.ok()) Omit(read.cause());
  }

  void Omit(const std::string& reason) {
    std::vector<std::string>& omitted = collected_.version.omitted;
    if (omitted.size() < kOmissionsMax) omitted.push_back(ToValidUtf8(ToSingleLine(reason)));
  }

  Collected Finish() {
    std::ranges::sort(collected_.version.stamps);
    return std::move(collected_);
  }

 private:
  bool IsStale(const Path& path) const {
    std::error_code ignored;
    if (std::filesystem::hard_link_count(path, ignored) == 0) return true;
    const machine::Mount* mount = machine::FindMount(mounts_, path);
    if (mount == nullptr) return false;
    const auto initial = std::ranges::find(initial_mounts_, mount->id, &machine::Mount::id);
    return mount->IsDeleted() || (initial != initial_mounts_.end() &&
                                  initial->point == mount->point && initial->root != mount->root);
  }

  Status Read(const Path& path) {
    WARDEN_ASSIGN_OR_RETURN(PathInfo info, InspectPath(path));
    if (IsStale(path)) {
      const Status stale(
          Code::kFailedPrecondition,
          fmt::format("{} was replaced or removed on the host, but the old one is still mounted",
                      path.string()),
          "restart the pod or container");
      Omit(stale.message());
      return {};
    }
    if (info.entry.kind == TreeEntry::Kind::kOther) return {};  // sockets and devices have no data
    if (info.entry.kind == TreeEntry::Kind::kDirectory) {
      WARDEN_RETURN_IF_ERROR(AddDirectory(path));
      WARDEN_ASSIGN_OR_RETURN(auto children, files_.ListNames(path));
      std::ranges::sort(children, {}, &DirectoryEntry::name);
      for (const DirectoryEntry& child : children) Visit(path / child.name);
      return {};
    }
    WARDEN_RETURN_IF_ERROR(AddDirectory(path.parent_path()));
    WARDEN_RETURN_IF_ERROR(CheckRoom(path, info.size_bytes));
    if (const Path target = FindSiblingTarget(path); !target.empty()) {
      Visit(path.parent_path() / target);
      info.entry.kind = TreeEntry::Kind::kLink;
      info.entry.content = target;
    } else {
      WARDEN_ASSIGN_OR_RETURN(info.entry.content, files_.ReadAll(path, kContentBytesMax - bytes_));
    }
    return Add(path, std::move(info));
  }

  Status AddDirectory(const Path& path) {
    if (!path.has_relative_path() || directories_.contains(path)) return {};
    WARDEN_RETURN_IF_ERROR(AddDirectory(path.parent_path()));
    WARDEN_ASSIGN_OR_RETURN(PathInfo info, InspectPath(path));
    WARDEN_RETURN_IF_ERROR(Add(path, std::move(info)));
    directories_.insert(path);
    return {};
  }

  Status CheckRoom(const Path& path, std::uint64_t bytes) const {
    if (collected_.entries.size() < kEntriesMax && bytes <= kContentBytesMax - bytes_) return {};
    return {Code::kResourceExhausted,
            fmt::format("{} exceeds the total limit of {} MiB or {} entries", path.string(),
                        kContentBytesMax >> 20, kEntriesMax)};
  }

  Status Add(const Path& path, PathInfo info) {
    WARDEN_RETURN_IF_ERROR(CheckRoom(path, info.entry.content.size()));
    if (!FitsInTar(info.entry))
      return {Code::kInvalidArgument, "the path is too long: " + path.string()};
    offsite::FileVersion& version = collected_.version;
    version.stamps.push_back(StampOf(path, info));
    if (info.entry.kind != TreeEntry::Kind::kDirectory) {
      ++version.file_count;
      version.since = std::max(version.since, info.changed);
    }
    bytes_ += info.entry.content.size();
    collected_.entries.push_back(std::move(info.entry));
    return {};
  }

  Files& files_;
  const std::vector<machine::Mount>& initial_mounts_;
  const std::vector<machine::Mount> mounts_;
  Collected collected_;
  std::set<Path> visited_;
  std::set<Path> directories_;
  std::size_t bytes_ = 0;
};

}  // namespace

Collected Collect(Files& files, const Selection& selection,
                  const std::vector<machine::Mount>& initial_mounts) {
  Collector collector(files, initial_mounts);
  for (const std::string& problem : selection.problems) collector.Omit(problem);
  for (const Path& path : selection.paths) {
    const Path normal = path.lexically_normal();
    collector.Visit(normal.has_filename() ? normal : normal.parent_path());
  }
  Collected collected = collector.Finish();
  collected.version.has_api_server = selection.has_api_server;
  return collected;
}

}  // namespace warden::host_files

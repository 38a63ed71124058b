#include "exporter/host_files/collect.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <system_error>
#include <utility>

#include "exporter/base/sha256.h"
#include "exporter/base/tar.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"

namespace warden::host_files {
namespace {

using Path = Files::Path;

constexpr std::size_t kContentBytesMax = std::size_t{8} << 20;
constexpr std::size_t kEntriesMax = 1000;
constexpr std::size_t kVisitsMax = 5 * kEntriesMax;  // includes the paths that are skipped
constexpr std::size_t kOmissionsMax = 20;
constexpr std::size_t kSkipsMax = 50;
constexpr std::uint64_t kLargeFileBytes = std::uint64_t{1} << 20;

// The Selection list that a path comes from: `paths`, `mounted` or `extras`.
enum class Need { kWhole, kMounted, kExtra };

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

// The name that a link points to in its own directory, or an empty path. Such links are preserved:
// the kubelet cannot rotate its certificate without one, and Kubespray makes `pki` a link to `ssl`.
// Other links are followed.
Path FindSiblingTarget(const Path& path) {
  std::error_code ignored;
  if (!std::filesystem::is_symlink(path, ignored)) return {};
  const Path target = std::filesystem::canonical(path, ignored);
  const bool is_sibling =
      target.parent_path() == std::filesystem::canonical(path.parent_path(), ignored);
  return is_sibling && target.filename() != path.filename() ? target.filename() : Path();
}

Path ResolveLinks(const Path& path) {
  std::error_code error;
  const Path resolved = std::filesystem::weakly_canonical(path, error);
  return error ? path : resolved;
}

bool IsLog(const Path& path) {
  const std::string name = path.filename();
  return name == "log" || name == "logs" || name.ends_with(".log") ||
         name.find(".log.") != std::string::npos || name.find(".log-") != std::string::npos;
}

void AddReason(std::vector<std::string>& reasons, std::size_t count_max, const std::string& text) {
  const std::string reason = ToValidUtf8(ToSingleLine(text));
  if (reasons.size() > count_max || std::ranges::count(reasons, reason) > 0) return;
  reasons.push_back(reasons.size() < count_max ? reason : "further paths are not listed");
}

class Collector {
 public:
  Collector(Files& files, const Selection& selection,
            const std::vector<machine::Mount>& initial_mounts)
      : files_(files),
        selection_(selection),
        initial_mounts_(initial_mounts),
        mounts_(machine::ListMounts(files)
                    .IgnoreError("the link count still reveals a replaced file")
                    .value_or(std::vector<machine::Mount>())) {}

  Collected Run() {
    for (const std::string& problem : selection_.problems) Omit(problem);
    for (const std::string& reason : selection_.skipped) Skip(reason);
    for (const Path& path : selection_.paths) Visit(datadir::Shortest(path), Need::kWhole);
    for (const DerivedFile& file : selection_.derived) {
      if (const Status added = AddDerived(file); !added.ok()) Omit(added.message());
    }
    for (const Path& path : selection_.mounted) Visit(path, Need::kMounted);
    for (const Path& path : selection_.extras) Visit(path, Need::kExtra);

    offsite::FileVersion& version = collected_.version;
    std::ranges::sort(version.stamps);
    version.has_api_server = selection_.has_api_server;
    version.missing_manifests = selection_.missing_manifests;
    // A manifest can be moved after it was found.
    std::vector<std::string>& manifests = version.manifests.emplace();
    for (const Path& path : selection_.manifests) {
      if (read_.contains(ResolveLinks(path))) manifests.push_back(ToValidUtf8(path.string()));
    }
    std::ranges::sort(manifests);
    for (const Path& directory : selection_.manifest_directories) {
      Result<PathInfo> info = InspectPath(directory);
      if (!info.ok()) info = InspectPath(directory.parent_path());  // it was moved as a whole
      if (!info.ok()) continue;
      collected_.manifests_changed = std::max(collected_.manifests_changed, info->changed);
    }
    return std::move(collected_);
  }

 private:
  void Omit(const std::string& reason) {
    AddReason(collected_.version.omitted, kOmissionsMax, reason);
  }

  void Skip(const std::string& reason) { AddReason(collected_.version.skipped, kSkipsMax, reason); }

  void Visit(const Path& path, Need need) {
    if (!visited_.insert(path).second) return;
    if (const char* reason = FindReasonToSkip(path, need)) return Skip(path.string() + reason);
    const Status read = Read(path, need);
    if (read.ok()) return;
    if (need == Need::kExtra) return Skip(read.message());
    Omit(read.message());
  }

  // Null if the path should be read.
  const char* FindReasonToSkip(const Path& path, Need need) const {
    if (need == Need::kWhole) return nullptr;
    if (IsLog(path)) return " is a log";
    const std::string name = path.string() + "/";
    const auto matches = [&](const std::string& prefix) { return name.starts_with(prefix); };
    if (std::ranges::any_of(selection_.excluded, matches)) return " is excluded";
    if (!CanSeeTarget(path)) return nullptr;
    const Result<PathInfo> info = InspectPath(path);
    if (info.status().code() == Code::kNotFound && files_.ReadLink(path).ok())
      return " is a broken link";
    if (!info.ok() || info->entry.kind != TreeEntry::Kind::kFile ||
        info->size_bytes <= kLargeFileBytes) {
      return nullptr;
    }
    if ((info->entry.mode & 0100) != 0) return " is a large executable";
    return need == Need::kExtra ? " is larger than 1 MiB" : nullptr;
  }

  // In a pod, any other path shows the image's file or nothing, whatever the node has there.
  bool CanSeeTarget(const Path& path) const {
    return selection_.visible.empty() ||
           (selection_.CanSee(path) && selection_.CanSee(ResolveLinks(FollowLinks(files_, path))));
  }

  bool IsStale(const Path& path) const {
    std::error_code ignored;
    if (std::filesystem::hard_link_count(path, ignored) == 0) return true;
    const machine::Mount* mount = machine::FindMount(mounts_, path);
    if (mount == nullptr) return false;
    const auto initial = std::ranges::find(initial_mounts_, mount->id, &machine::Mount::id);
    return mount->IsDeleted() || (initial != initial_mounts_.end() &&
                                  initial->point == mount->point && initial->root != mount->root);
  }

  Status Read(const Path& path, Need need) {
    if (!CanSeeTarget(path)) {
      const Path hidden = selection_.CanSee(path) ? FollowLinks(files_, path) : path;
      return {Code::kNotFound, hidden.lexically_normal().string() + " is not mounted into the pod"};
    }
    WARDEN_ASSIGN_OR_RETURN(PathInfo info, InspectPath(path));
    if (IsStale(path)) {
      return {
          Code::kFailedPrecondition,
          fmt::format("{} was replaced or removed on the host, but the old one is still mounted",
                      path.string()),
          "restart the pod or container"};
    }
    if (info.entry.kind == TreeEntry::Kind::kOther) return {};  // sockets and devices have no data
    WARDEN_ASSIGN_OR_RETURN(const Path target, AddAncestors(path));
    if (target != path) {
      Visit(target, need);
      return {};
    }
    if (info.entry.kind == TreeEntry::Kind::kDirectory) return ReadDirectory(path, need);
    WARDEN_RETURN_IF_ERROR(CheckSizeLimits(path, info.size_bytes));
    WARDEN_ASSIGN_OR_RETURN(info.entry.content, files_.ReadAll(path, kContentBytesMax - bytes_));
    WARDEN_RETURN_IF_ERROR(Add(path, std::move(info)));
    read_.insert(ResolveLinks(path));
    return {};
  }

  Status AddDerived(const DerivedFile& file) {
    if (!read_.contains(ResolveLinks(file.source))) return {};  // that omission is reported
    WARDEN_ASSIGN_OR_RETURN(PathInfo info, InspectPath(file.source));
    const Path path = file.source.parent_path() / file.name;
    info.entry.path = path.relative_path();
    info.entry.content = file.content;
    return Add(path, std::move(info));
  }

  Status ReadDirectory(const Path& path, Need need) {
    if (path.has_relative_path() &&
        datadir::IsWithin(ResolveLinks(path.parent_path()), ResolveLinks(path))) {
      return {Code::kInvalidArgument, path.string() + " links to a directory that contains it"};
    }
    WARDEN_RETURN_IF_ERROR(AddDirectory(path));
    WARDEN_ASSIGN_OR_RETURN(auto children, files_.ListNames(path));
    std::ranges::sort(children, {}, &DirectoryEntry::name);
    for (const DirectoryEntry& child : children) {
      if (visited_.contains(path / child.name)) continue;
      if (visited_.size() >= kVisitsMax || collected_.entries.size() >= kEntriesMax)
        return ExceedsLimit(path);
      Visit(path / child.name, need);
    }
    return {};
  }

  // Adds the parent directories and preserved links of `path`, and returns the resolved path.
  Result<Path> AddAncestors(const Path& path) {
    if (!path.has_relative_path()) return path;
    WARDEN_ASSIGN_OR_RETURN(const Path parent, AddAncestors(path.parent_path()));
    WARDEN_RETURN_IF_ERROR(AddDirectory(parent));
    const Path own = parent / path.filename();
    const Path target = FindSiblingTarget(own);
    if (target.empty()) return own;
    if (ancestors_.contains(own)) return parent / target;
    WARDEN_ASSIGN_OR_RETURN(PathInfo link, InspectPath(own));
    // Otherwise a deletion in the directory would look like a change of the link.
    if (link.entry.kind == TreeEntry::Kind::kDirectory)
      link = PathInfo{.entry = link.entry, .inode = link.inode};
    link.entry.kind = TreeEntry::Kind::kLink;
    link.entry.content = target;
    WARDEN_RETURN_IF_ERROR(Add(own, std::move(link)));
    ancestors_.insert(own);
    return parent / target;
  }

  Status AddDirectory(const Path& path) {
    if (!path.has_relative_path() || ancestors_.contains(path)) return {};
    WARDEN_ASSIGN_OR_RETURN(PathInfo info, InspectPath(path));
    WARDEN_RETURN_IF_ERROR(Add(path, std::move(info)));
    ancestors_.insert(path);
    return {};
  }

  static Status ExceedsLimit(const Path& path) {
    return {Code::kResourceExhausted,
            fmt::format("{} exceeds the total limit of {} MiB or {} entries", path.string(),
                        kContentBytesMax >> 20, kEntriesMax)};
  }

  Status CheckSizeLimits(const Path& path, std::uint64_t bytes) const {
    if (collected_.entries.size() < kEntriesMax && bytes <= kContentBytesMax - bytes_) return {};
    return ExceedsLimit(path);
  }

  Status Add(const Path& path, PathInfo info) {
    WARDEN_RETURN_IF_ERROR(CheckSizeLimits(path, info.entry.content.size()));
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
  const Selection& selection_;
  const std::vector<machine::Mount>& initial_mounts_;
  const std::vector<machine::Mount> mounts_;
  Collected collected_;
  std::set<Path> visited_;
  std::set<Path> ancestors_;  // the directories and links among the entries
  std::set<Path> read_;       // the files, with all links resolved
  std::size_t bytes_ = 0;
};

}  // namespace

Collected Collect(Files& files, const Selection& selection,
                  const std::vector<machine::Mount>& initial_mounts) {
  return Collector(files, selection, initial_mounts).Run();
}

}  // namespace warden::host_files

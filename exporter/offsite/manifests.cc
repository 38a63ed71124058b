#include "exporter/offsite/manifests.h"

#include <algorithm>
#include <functional>

#include "exporter/backup/changes.h"

namespace warden::offsite {
namespace {

// How many copies to choose on each side of the target, because the nearest may be quarantined.
constexpr std::size_t kNeighbours = 3;
constexpr std::size_t kProbes = 32;
constexpr std::uint64_t kUsualManifestBytes = 4'096;

}  // namespace

bool RemoteManifests::IsFetched(const std::string& id) const {
  if (directory_ == nullptr) return false;
  return Exists(files_, directory_->path() / backup::ManifestName(id))
      .IgnoreError("the manifest is downloaded again")
      .value_or(false);
}

void RemoteManifests::Prefetch(const std::vector<std::string>& ids, const ByteProgress& progress) {
  std::vector<RemoteFile> wanted;
  for (const std::string& id : ids) {
    if (IsFetched(id)) continue;
    wanted.push_back({.name = backup::ManifestName(id), .size_bytes = kUsualManifestBytes});
  }
  if (wanted.size() < 2) return;
  if (directory_ == nullptr) {
    auto made = TemporaryDirectory::Create(files_, scratch_);
    if (!made.ok()) return made.error().IgnoreError("Read downloads each manifest by itself");
    directory_ = *std::move(made);
  }
  const Status fetched = rclone_.DownloadAll(wanted, directory_->path(), deadline_,
                                             backup::kManifestBytesMax, progress);
  if (!fetched.ok()) directory_.reset();  // a file may be incomplete
}

Result<std::string> RemoteManifests::Read(const std::string& id) const {
  const std::string name = backup::ManifestName(id);
  if (!IsFetched(id)) return rclone_.Read(name, backup::kManifestBytesMax, deadline_);
  return files_.ReadAll(directory_->path() / name, backup::kManifestBytesMax);
}

std::size_t RemoteManifests::FindRevision(const std::vector<std::string>& ids,
                                          std::int64_t revision) {
  std::size_t begin = 0;
  std::size_t end = ids.size();
  while (begin < end) {
    const std::size_t step = (end - begin + kProbes - 1) / kProbes;
    std::vector<std::string> probes;
    for (std::size_t i = begin; i < end; i += step) probes.push_back(ids[i]);
    Prefetch(probes);
    for (std::size_t i = begin; i < end; i += step) {
      const Result<std::string> text = Read(ids[i]);
      const auto copy = text.ok() ? backup::ParseManifest(*text) : text.error();
      if (copy.ok() && copy->revision && *copy->revision <= revision) {
        end = i;
      } else {
        begin = i + 1;
      }
    }
  }
  return end;
}

std::vector<std::string> RemoteManifests::Choose(const std::vector<std::string>& ids,
                                                 const CopySearch& search) {
  if (ids.size() <= 3 * kNeighbours) return ids;
  std::size_t at = 0;
  if (search.time) {
    const auto older =
        std::ranges::lower_bound(ids, backup::MakeId(*search.time, 0), std::greater());
    at = static_cast<std::size_t>(older - ids.begin());
  } else if (search.revision) {
    at = FindRevision(ids, *search.revision);
  }
  std::vector<std::string> chosen;
  for (std::size_t i = 0; i < std::min(ids.size(), at + kNeighbours); ++i) {
    if (i < kNeighbours || i + kNeighbours >= at) chosen.push_back(ids[i]);
  }
  return chosen;
}

}  // namespace warden::offsite

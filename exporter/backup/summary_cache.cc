#include "exporter/backup/summary_cache.h"

#include <algorithm>
#include <tuple>

#include "exporter/backup/local_forms.h"
#include "exporter/base/shared.h"

namespace warden::backup {
namespace {

constexpr std::size_t kNewestWatched = 10;
constexpr std::size_t kUnsavedReadsMax = 10;
constexpr std::size_t kSummaryBytesMax = std::size_t{256} << 20;

bool HasSameStrangers(const Summary& one, const Summary& other) {
  return std::ranges::equal(one.strangers, other.strangers, [](const auto& a, const auto& b) {
    return a.name == b.name && a.reason == b.reason;
  });
}

bool HasSameLocalFiles(const Summary& one, const Summary& other) {
  return std::ranges::equal(one.backups, other.backups, [](const Brief& a, const Brief& b) {
    return a.local.form == b.local.form && a.local.compressed_bytes == b.local.compressed_bytes;
  });
}

}  // namespace

class SummaryCache::Turn {
 public:
  explicit Turn(SummaryCache& cache) : cache_(cache) {
    const MutexLock lock(cache_.mutex_);
    while (cache_.is_turn_taken_) cache_.turn_free_.Wait(cache_.mutex_);
    cache_.is_turn_taken_ = true;
  }
  ~Turn() {
    const MutexLock lock(cache_.mutex_);
    cache_.is_turn_taken_ = false;
    cache_.turn_free_.NotifyOne();
  }
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

 private:
  SummaryCache& cache_;
};

std::shared_ptr<SummaryCache> SummaryCache::Of(Files& files, const Files::Path& directory,
                                               Stored stored) {
  static SharedByKey<std::tuple<const Files*, std::string, Stored>, SummaryCache> caches;
  return caches.Get({&files, directory.string(), stored},
                    [&] { return std::make_shared<SummaryCache>(files, directory, stored); });
}

void SummaryCache::Expire() {
  const MutexLock lock(mutex_);
  is_expired_ = true;
}

bool SummaryCache::Maintain() {
  {
    const MutexLock lock(mutex_);
    is_maintained_ = true;
  }
  const auto exists = Exists(files_, directory_ / kSummaryName).IgnoreError("it is only a cache");
  return exists != true && Read(Freshness::kFiles).ok();
}

Result<SummaryPtr> SummaryCache::Read(Freshness freshness) {
  const Turn turn(*this);
  bool is_maintained = false;
  {
    const MutexLock lock(mutex_);
    if (std::exchange(is_expired_, false)) freshness = std::max(freshness, Freshness::kNames);
    is_maintained = is_maintained_;
  }
  return Refresh(freshness, is_maintained);
}

bool SummaryCache::IsUnchanged(const std::vector<Watched>& files) const {
  return !files.empty() && std::ranges::all_of(files, [&](const Watched& file) {
    const Result<DirectoryEntry> now = files_.Stat(file.path);
    return now.ok() && now->version != 0 && now->version == file.version;
  });
}

Result<SummaryPtr> SummaryCache::Refresh(Freshness freshness, bool is_maintained) {
  const SteadyTime now = SystemClock().Steady();
  if (summary_ == nullptr) {
    LoadFile();
    // The daemon checks all files immediately. A command only verifies the backup that it uses.
    files_read_ = is_maintained ? now - kFilesInterval : now;
  }
  const bool checks_all = freshness == Freshness::kFiles ||
                          summary_->backups.size() < kManyBackups ||
                          now - files_read_ >= kFilesInterval;
  if (is_current_ && !checks_all && IsUnchanged(newest_)) {
    const bool is_recent = freshness == Freshness::kRecent && now - names_read_ < kNamesInterval;
    if (is_recent || IsUnchanged(listed_)) return summary_;
  }
  // Two changes within the same second can leave the directory with the same version.
  const Result<DirectoryEntry> directory = files_.Stat(directory_ / ".");
  const std::uint64_t version = directory.ok() ? directory->version : 0;
  const bool has_settled =
      std::exchange(directory_version_, version) == version && now - names_read_ > Seconds(2);
  listed_.assign(has_settled ? 1 : 0, {.path = directory_ / ".", .version = version});
  is_current_ = false;
  WARDEN_RETURN_IF_ERROR(Scan(checks_all));
  names_read_ = now;
  if (checks_all) files_read_ = now;
  const bool is_large = summary_->backups.size() >= kManyBackups;
  if (is_large) WatchNewest();
  if (is_maintained && is_large && reads_ - saved_reads_ >= kUnsavedReadsMax) {
    saved_reads_ = reads_;
    WriteAtomically(files_, directory_ / kSummaryName, EncodeBriefs(summary_->backups))
        .IgnoreError("it is only a cache");
  }
  return summary_;
}

void SummaryCache::LoadFile() {
  auto loaded = std::make_shared<Summary>();
  if (const auto bytes = files_.ReadAll(directory_ / kSummaryName, kSummaryBytesMax); bytes.ok()) {
    loaded->backups = DecodeBriefs(*bytes);
  }
  loaded->SortAndIndex();
  summary_ = std::move(loaded);
}

Result<Brief> SummaryCache::LoadBrief(const std::string& id, const DirectoryEntry& manifest,
                                      bool is_trusted) {
  const Brief* known = summary_->Find(id);
  if (is_trusted && known != nullptr && known->inode == manifest.inode && known->inode != 0 &&
      known->local.form == LocalForm::kPlain) {
    return *known;
  }
  WARDEN_ASSIGN_OR_RETURN(const DirectoryEntry state, files_.Stat(directory_ / manifest.name));
  Brief brief;
  if (known != nullptr && known->version == state.version && state.version != 0) {
    brief = *known;
  } else {
    ++reads_;
    WARDEN_ASSIGN_OR_RETURN(const Manifest read, ReadManifest(files_, directory_, id));
    brief = Brief::Of(read);
    brief.inode = manifest.inode;
    brief.version = state.version;
  }
  if (stored_ == Stored::kBackups) {
    WARDEN_ASSIGN_OR_RETURN(brief.local, FindLocalFile(files_, directory_, id, brief.size_bytes));
  } else if (!brief.stored_bytes) {
    return Status(Code::kInvalidArgument, "the manifest does not describe a copy");
  }
  return brief;
}

Status SummaryCache::Scan(bool checks_all) {
  Result<std::vector<DirectoryEntry>> entries = files_.ListNames(directory_);
  if (stored_ == Stored::kCopies && entries.status().code() == Code::kNotFound) {
    entries = std::vector<DirectoryEntry>();
  }
  WARDEN_RETURN_IF_ERROR(entries.status());
  const std::size_t reads_before = reads_;
  auto next = std::make_shared<Summary>();
  next->backups.reserve(summary_->backups.size() + 1);
  const auto take = [&](const std::string& id, const DirectoryEntry& manifest, bool has_snapshot) {
    const bool is_trusted = !checks_all && next->backups.size() >= kNewestWatched &&
                            (has_snapshot || stored_ == Stored::kCopies);
    WARDEN_ASSIGN_OR_RETURN(Brief brief, LoadBrief(id, manifest, is_trusted));
    next->backups.push_back(std::move(brief));
    return Status();
  };
  next->strangers = VisitManifests(files_, directory_, *std::move(entries), take);
  next->SortAndIndex();
  is_current_ = std::ranges::none_of(next->strangers, &Stranger::damaged);
  const auto good = std::ranges::find(next->backups, "", &Brief::quarantined);
  const bool is_same = reads_ == reads_before && HasSameStrangers(*next, *summary_) &&
                       HasSameLocalFiles(*next, *summary_) &&
                       (good == next->backups.end() || summary_->newest_good);
  if (is_same) return {};
  if (good != next->backups.end()) {
    Result<Manifest> complete = ReadManifest(files_, directory_, good->id);
    // A backup that was deleted just now is missing in the next summary.
    is_current_ = is_current_ && complete.ok();
    if (!complete.ok() && complete.error().code() != Code::kNotFound) return complete.error();
    if (complete.ok()) {
      complete->local = good->local;
      next->newest_good = *std::move(complete);
    }
  }
  summary_ = std::move(next);
  return {};
}

void SummaryCache::WatchNewest() {
  newest_.clear();
  for (std::size_t i = 0; i < kNewestWatched; ++i) {
    const Brief& backup = summary_->backups[i];
    newest_.push_back({.path = directory_ / ManifestName(backup.id), .version = backup.version});
    if (stored_ == Stored::kCopies) continue;
    const Files::Path path = directory_ / LocalFileName(backup.id, backup.local.form);
    const Result<DirectoryEntry> snapshot = files_.Stat(path);
    const bool is_whole =
        snapshot.ok() && (backup.local.form == LocalForm::kOffloaded ||
                          snapshot->size_bytes == backup.local.BytesOnDisk(backup.size_bytes));
    newest_.push_back({.path = path, .version = is_whole ? snapshot->version : 0});
  }
}

Result<SummaryPtr> ReadSummary(Files& files, const Files::Path& directory) {
  return SummaryCache::Of(files, directory)->Read(Freshness::kNames);
}

Result<Manifest> LoadManifest(Files& files, const Files::Path& directory, const Brief& backup) {
  WARDEN_ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(files, directory, backup.id));
  manifest.local = backup.local;
  const bool is_same = manifest.revision == backup.revision &&
                       manifest.cluster_id == backup.cluster_id &&
                       manifest.quarantined == backup.quarantined &&
                       manifest.verification_level == backup.verification_level;
  if (is_same) return manifest;
  return Status(Code::kDataLoss,
                "the manifest of backup " + backup.id + " has changed since the backup was chosen");
}

}  // namespace warden::backup

#include "exporter/recovery_point/archived.h"

#include <algorithm>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "exporter/archive/assemble.h"
#include "exporter/archive/write_moment.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/base/text.h"
#include "exporter/base/wait_notice.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/destination.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/backup_index.h"
#include "exporter/recovery_point/download_directory.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/other_clusters.h"
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/recovery_point/timelines.h"

namespace warden::recovery_point {
namespace {

// Opens a plain or compressed backup. Temporary files stay readable for as long as the base is
// open.
Result<archive::Base> OpenListedBase(const ArchiveAccess& access, const backup::Brief& listed,
                                     const DigestKeys& keys, const Env& env) {
  const config::BackupConfig& config = *access.cluster.backup;
  Result<archive::Base> base =
      archive::OpenBase(env.files, config.directory, listed, keys, env.stop);
  if (!base.ok() || listed.local.form != backup::LocalForm::kCompressed) return base;

  const auto unpacked =
      Unpack(env.files, config.directory / base->manifest.file, {}, env.progress, env.stop)
          .IgnoreError("the compressed file is only slower");
  if (!unpacked || !unpacked->is_packed()) return base;
  WARDEN_ASSIGN_OR_RETURN(auto opened, archive::OpenSnapshotFile(env.files, unpacked->path()));
  base->snapshot = std::make_shared<const archive::OpenSnapshot>(std::move(opened));
  return base;
}

// The newest manifests may all belong to one timeline, and so hide another that can be current.
bool MayHaveRival(const archive::ArchiveReader& reader) {
  const std::vector<archive::Chain>& chains = reader.listing().chains;
  return !reader.branches().empty() || std::ranges::any_of(chains, [&](const archive::Chain& each) {
    return reader.eras().Of(each) != reader.eras().Of(chains.back()) &&
           each.covered + kOriginalAgeMax > chains.back().covered;
  });
}

}  // namespace

Result<std::unique_ptr<ArchivedStates>> ArchivedStates::OpenOnly(
    const config::ClusterConfig& cluster, const std::string& destination,
    const offsite::FetchOptions& fetch, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(auto scratch, TemporaryDirectory::Create(env.files, ScratchDirectory()));
  WARDEN_ASSIGN_OR_RETURN(auto states, Open({.cluster = cluster,
                                             .destination = destination,
                                             .fetch = fetch,
                                             .scratch = scratch->path(),
                                             .reads_backup_dir = false,
                                             .response_timeout = kReportAnswerTime,
                                             .uses_upload_records = true},
                                            env));
  states->scratch_ = std::move(scratch);
  return states;
}

ArchivedStates::ArchivedStates(ArchiveAccess access, Env env)
    : access_(std::move(access)),
      env_(std::move(env)),
      backup_dir_(access_.cluster.backup->directory),
      target_(offsite::CopySourceOf(access_.cluster)),
      store_(env_.files, backup_dir_) {
  if (!access_.scratch.empty()) target_.directory = access_.scratch;
  access_.fetch.progress = &env_.progress;
  summary_ = backup::SummaryCache::Of(env_.files, backup_dir_);
}

Result<std::unique_ptr<ArchivedStates>> ArchivedStates::Open(ArchiveAccess access, const Env& env) {
  auto states = std::make_unique<ArchivedStates>(std::move(access), env);
  WARDEN_RETURN_IF_ERROR(states->OpenRemote());
  WARDEN_RETURN_IF_ERROR(states->OpenReader());
  if (MayHaveRival(states->reader())) states->access_.search.reset();
  return states;
}

Status LookInTime(offsite::Destination& destination, Seconds response_timeout, const Env& env) {
  constexpr Seconds kWaitNoticeDelay{3};
  const WaitNotice notice(env.progress, "the destination " + destination.config().name,
                          kWaitNoticeDelay);
  Status probed = destination.Look(env.After(response_timeout));
  if (probed.code() != Code::kDeadlineExceeded) return probed;
  return {probed.code(), destination.config().remote + " did not respond within " +
                             FormatDuration(response_timeout)};
}

Status ArchivedStates::ProbeDestination() {
  offsite::Destination remote(offsite::CopySourceOf(access_.cluster), *destination_, env_.files);
  WARDEN_RETURN_IF_ERROR(LookInTime(remote, access_.response_timeout, env_));
  records_ = remote.records();
  WARDEN_ASSIGN_OR_RETURN(foreign_clusters_, remote.FindStrangers());
  // The newest manifests can all be those of another cluster.
  if (!foreign_clusters_.empty()) access_.search.reset();
  return {};
}

Status ArchivedStates::OpenRemote() {
  WARDEN_ASSIGN_OR_RETURN(keys_, DigestKeys::Read(target_.manifest_key_file));
  if (!access_.destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(
        destination_, ChooseDestination(access_.cluster, access_.destination, "--destination"));
    WARDEN_RETURN_IF_ERROR(ProbeDestination());
    archive::RemoteOptions options{
        .destination = *destination_,
        .keys = keys_,
        .fetch = access_.fetch,
        .scratch = access_.scratch.empty() ? store_.spool() : access_.scratch,
        .deadline = env_.After(kFetchTime),
        .lists_on_demand = access_.search.has_value(),
        .foreign_clusters = foreign_clusters_};
    if (access_.reads_backup_dir || access_.uses_upload_records) {
      auto records = archive::UploadDigests::Read(env_.files, backup_dir_, destination_->name);
      // A failed local disk must not prevent a restore from the destination.
      if (records.ok()) {
        options.records = *std::move(records);
      } else {
        env_.progress.Note("warning: the archive is not compared with the upload records: " +
                           records.error().message());
      }
    }
    WARDEN_ASSIGN_OR_RETURN(remote_, archive::RemoteArchive::Open(env_.files, options));
    if (!remote_->unread_records().ok()) {
      env_.progress.Note(
          "warning: some archive metadata cannot be read, so recovery points and quarantines may "
          "be missing: " +
          ToSingleLine(remote_->unread_records().message()));
    }
    copies_.emplace(env_.files, target_.directory, destination_->name);
  }
  return {};
}

Status ArchivedStates::OpenReader() {
  for (bool has_listed = true; has_listed;) {
    WARDEN_ASSIGN_OR_RETURN(
        trunk_, archive::ArchiveReader::Open(access_.reads_backup_dir ? &store_ : nullptr,
                                             remote_.get(), keys_));
    if (remote_ == nullptr) break;
    WARDEN_ASSIGN_OR_RETURN(has_listed, remote_->ListWanted());
  }
  SelectLine(line_);
  return {};
}

bool ArchivedStates::HasChain(const std::string& id) const {
  return trunk_->listing().Find(id) != nullptr ||
         std::ranges::any_of(branches(), [&](const archive::CloneBranch& each) {
           return each.listing.Find(id) != nullptr;
         });
}

void ArchivedStates::SelectLine(std::size_t line) {
  line_ = line;
  branch_.reset();
  if (line > 0) branch_ = trunk_->OfLine(line);
}

Result<const backup::Brief*> ArchivedStates::SelectLineOf(const std::string& backup_id) {
  WARDEN_RETURN_IF_ERROR(Backups().status());
  for (std::size_t line = 0; line < backups_.size(); ++line) {
    const auto found = std::ranges::find(backups_[line], backup_id, &backup::Brief::id);
    if (found == backups_[line].end()) continue;
    SelectLine(line);
    return &*found;
  }
  if (!is_partial_) return Status(Code::kNotFound, "backup " + backup_id + " was not found");
  ReadAllCopies();
  return SelectLineOf(backup_id);
}

std::optional<std::size_t> ArchivedStates::LineOf(const backup::Brief& backup) const {
  if (branches().empty()) return 0;
  const auto manifest = LoadManifest(backup).IgnoreError("its time may still tell its line");
  std::string writer = manifest ? manifest->writer : "";
  const auto line = archive::FindLine(trunk_->listing(), branches(), backup, writer);
  if (line || backup.is_copy() || !manifest || backup::IsFetched(*manifest)) return line;
  // This host took it, so it belongs with this host's archive.
  const auto own = store_.List().IgnoreError("the backup is then used only if it is named");
  if (own && !own->chains.empty()) writer = own->chains.back().writer;
  return archive::FindLine(trunk_->listing(), branches(), backup, writer);
}

void ArchivedStates::ReadAllCopies() {
  access_.search.reset();
  backups_.clear();
}

template <typename Attempt>
auto ArchivedStates::WithFolders(const Attempt& attempt) -> decltype(attempt()) {
  while (true) {
    auto result = attempt();
    if (remote_ == nullptr) return result;
    WARDEN_ASSIGN_OR_RETURN(const bool has_listed, remote_->ListWanted());
    if (!has_listed) return result;
    WARDEN_RETURN_IF_ERROR(OpenReader());
  }
}

Status ArchivedStates::AddCopies(std::vector<backup::Brief>& all) {
  WARDEN_RETURN_IF_ERROR(env_.files.MakeDirectories(target_.directory));
  metrics::Instruments instruments;
  WARDEN_ASSIGN_OR_RETURN(offsite::Rebuilt rebuilt,
                          offsite::RebuildStore(target_, *destination_,
                                                {.unproven = access_.fetch.unproven,
                                                 .only = access_.search,
                                                 .progress = &env_.progress,
                                                 .updates_ledger = false,
                                                 .hands_to_retention = false},
                                                {env_, instruments}, env_.After(kFetchTime)));
  complaints_ = std::move(rebuilt.complaints);
  is_partial_ = rebuilt.is_partial;
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr copies,
                          copies_->summary().Read(backup::Freshness::kNames));
  all.reserve(all.size() + copies->backups.size());  // `local` points into `all`
  std::unordered_map<std::string_view, backup::Brief*> local;
  for (backup::Brief& backup : all) local[backup.id] = &backup;
  std::vector<std::pair<backup::Brief*, const backup::Brief*>> replaced;
  for (const backup::Brief& copy : copies->backups) {
    const auto own = local.find(copy.id);
    if (foreign_clusters_.contains(copy.cluster_id)) continue;
    if (own == local.end()) records_.ApplyMarks(all.emplace_back(copy));
    if (own == local.end()) continue;
    // The copy of a backup that a drill has found damaged may be good.
    if (own->second->failed_drill()) replaced.emplace_back(own->second, &copy);
  }
  for (const auto& [backup, copy] : replaced) *backup = *copy;
  std::ranges::stable_sort(all, std::greater(), &backup::Brief::created);
  return {};
}

Result<const std::vector<backup::Brief>*> ArchivedStates::Backups() {
  if (backups_.empty()) WARDEN_RETURN_IF_ERROR(ListBackups());
  return &backups_.at(line_);
}

Status ArchivedStates::ListBackups() {
  std::vector<backup::Brief> all;
  if (access_.reads_backup_dir) {
    WARDEN_ASSIGN_OR_RETURN(const auto local, IfPresent(summary_->Read(backup::Freshness::kNames)));
    if (local) all = (*local)->Select(CountsAsLocal);
  }
  if (destination_ != nullptr) WARDEN_RETURN_IF_ERROR(AddCopies(all));
  const WallTime now = env_.clock.Now();
  const backup::Brief* latest = archive::FindLatestBase(all, now);
  const bool is_uncertain = latest == nullptr || latest->IsFromFuture(now) || !complaints_.empty();
  if (is_partial_ && is_uncertain) {
    ReadAllCopies();
    return ListBackups();
  }
  backups_.resize(branches().size() + 1);
  for (backup::Brief& backup : all) {
    if (const auto line = LineOf(backup)) backups_[*line].push_back(std::move(backup));
  }
  return {};
}

Result<backup::Manifest> ArchivedStates::LoadManifest(const backup::Brief& backup) const {
  if (backup.is_copy() && copies_) return copies_->Find(backup.id);
  return backup::LoadManifest(env_.files, backup_dir_, backup);
}

Result<archive::Base> ArchivedStates::OpenBase(const backup::Brief& backup) {
  if (access_.known_base && access_.known_base->manifest.id == backup.id)
    return *access_.known_base;
  if (!backup.is_copy()) {
    Result<archive::Base> local = OpenListedBase(access_, backup, keys_, env_);
    const Code code = local.status().code();
    const bool may_fetch = code == Code::kDataLoss || code == Code::kUnauthenticated;
    if (destination_ == nullptr || !may_fetch) return local;
  }
  const auto known = fetched_.find(backup.id);
  return known != fetched_.end() ? known->second : FetchBase(backup);
}

Result<archive::Base> ArchivedStates::FetchBase(const backup::Brief& backup) {
  Files& files = env_.files;
  metrics::Instruments instruments;
  Result<backup::Manifest> fetched =
      offsite::FetchBackup(target_, backup.id, *destination_, access_.fetch, {env_, instruments},
                           env_.After(kFetchTime));
  if (fetched.status().code() == Code::kAlreadyExists) {
    fetched = backup::ReadManifest(files, target_.directory, backup.id);
  }
  if (fetched.status().code() == Code::kNotFound) return fetched.error().WithCode(Code::kDataLoss);
  WARDEN_RETURN_IF_ERROR(fetched.status());
  if (!access_.scratch.empty() && access_.reads_backup_dir) {
    WARDEN_RETURN_IF_ERROR(
        CompareWithLocalRecords(files, backup_dir_, destination_->name, *fetched));
  }
  env_.progress.Note("fetched backup " + backup.id + " from " + destination_->name);
  WARDEN_ASSIGN_OR_RETURN(archive::Base base,
                          archive::OpenBase(files, target_.directory, backup::Brief::Of(*fetched),
                                            keys_, env_.stop, access_.fetch.verified.get()));
  return fetched_[backup.id] = std::move(base);
}

Files::Path ArchivedStates::DirectoryOf(const archive::Base& base) const {
  return fetched_.contains(base.manifest.id) ? target_.directory : backup_dir_;
}

bool ArchivedStates::NeedsAllCopies(const archive::Moment& moment,
                                    const Result<archive::FoundMoment>& found) const {
  if (!is_partial_) return false;
  if (!found.ok()) return archive::IsFaultOfFile(found.error());
  // After a restore, the same revision can occur in two timelines.
  const archive::Era era = reader().EraOf(found->base.manifest);
  return moment.revision && moment.backup_id.empty() &&
         std::ranges::any_of(reader().listing().chains, [&](const archive::Chain& chain) {
           return reader().eras().Of(chain) != era;
         });
}

Result<archive::FoundMoment> ArchivedStates::Find(
    const archive::Moment& moment, const std::vector<archive::KnownState>& elsewhere) {
  if (!moment.backup_id.empty()) WARDEN_RETURN_IF_ERROR(SelectLineOf(moment.backup_id).status());
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Brief>* backups, Backups());
  const auto load = [this](const backup::Brief& backup) {
    return LoadManifest(backup).IgnoreError("OpenBase reports it if the backup is used");
  };
  Result<archive::FoundMoment> found = WithFolders([&] {
    return archive::FindMoment({.archive = reader(),
                                .backups = *backups,
                                .open = std::bind_front(&ArchivedStates::OpenBase, this),
                                .now = env_.clock.Now(),
                                .stop = env_.stop,
                                .load = load,
                                .elsewhere = elsewhere},
                               moment);
  });
  if (NeedsAllCopies(moment, found)) {
    ReadAllCopies();
    return Find(moment, elsewhere);
  }
  if (found.ok() || complaints_.empty()) return found;
  return found.error().WithCause(found.error().cause() +
                                 "; a copy was not used: " + complaints_.front());
}

Result<backup::Manifest> ArchivedStates::Publish(const archive::FoundMoment& found,
                                                 std::optional<std::uint64_t> quota_bytes,
                                                 ScratchFile* preview) const {
  const archive::AssembleContext context{
      .env = env_,
      .keys = keys_,
      .quota_bytes = quota_bytes ? quota_bytes : access_.cluster.quota_backend_bytes,
      .verified = access_.fetch.verified.get(),
      .consumes_base = fetched_.contains(found.base.manifest.id) &&
                       IsDownloadDirectory(DirectoryOf(found.base))};
  if (preview != nullptr)
    return archive::PreviewBackup(backup_dir_, reader(), found, *preview, context);
  Result<backup::Manifest> published =
      archive::AssembleBackup(backup_dir_, reader(), found, context);
  if (published.ok() || !context.consumes_base || env_.stop.stop_requested()) return published;
  // With other codes, the caller could fall back on a base that no longer exists.
  const Result<bool> has_base = Exists(env_.files, backup_dir_ / found.base.manifest.file);
  return has_base.ok() && *has_base ? published
                                    : published.error().WithCode(Code::kFailedPrecondition);
}

Result<ScratchFile> ArchivedStates::WriteScratch(const archive::FoundMoment& found,
                                                 bool only_changes) const {
  WARDEN_ASSIGN_OR_RETURN(ScratchFile file, ScratchFile::Create(ScratchDirectory()));
  if (only_changes) {
    WARDEN_RETURN_IF_ERROR(archive::WriteChanges(
        reader(), found,
        {.files = env_.files, .file = file.file(), .path = file.path(), .stop = env_.stop}));
    return file;
  }
  WARDEN_RETURN_IF_ERROR(archive::WriteMoment(
      reader(), found,
      {.files = env_.files,
       .file = file.file(),
       .path = file.path(),
       .past = archive::ChoosePast(reader(), found, access_.cluster.quota_backend_bytes),
       .stop = env_.stop,
       .progress = &env_.progress}));
  return file;
}

Findings ArchivedStates::ListClusterRisks(std::uint64_t cluster_id) const {
  if (destination_ == nullptr || backups_.empty()) return {};
  return ListOtherClusterRisks(cluster_id, records_, backups_.at(line_));
}

std::vector<backup::RevisionMark> ArchivedStates::Marks() const {
  std::vector<backup::RevisionMark> marks;
  for (const archive::Chain& chain : reader().listing().chains) {
    if (chain.cluster_id == 0) continue;
    marks.push_back({.cluster_id = chain.cluster_id,
                     .revision = reader().listing().NewestOf(chain),
                     .at = std::max(chain.covered, chain.begun())});
  }
  return marks;
}

Result<std::map<std::string, std::int64_t>> ArchivedStates::ListNewerValues(
    const archive::Base& base) {
  WARDEN_ASSIGN_OR_RETURN(
      const archive::Position position,
      archive::PositionOf(*base.snapshot->keys, base.manifest.cluster_id, env_.stop));
  WARDEN_RETURN_IF_ERROR(WithFolders([&] {
    const archive::History listed(reader(), reader().EraOf(base.manifest));
    return listed.Prefetch(position.revision, archive::kEndOfArchive);
  }));
  const archive::History history(reader(), reader().EraOf(base.manifest));
  const std::int64_t last = history.Reach(position.revision);
  std::map<std::string, std::int64_t> keys;
  const auto visit = [&](std::int64_t revision, const archive::ArchivedRecord& record) {
    std::string key(record.key());
    if (!record.is_delete || keys.contains(key))
      keys[std::move(key)] = record.is_delete ? revision : 0;
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(history.ForEachRecordUntil(position, last, visit, env_.stop));
  return keys;
}

}  // namespace warden::recovery_point

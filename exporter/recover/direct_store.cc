#include "exporter/recover/direct_store.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <utility>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/recover/database.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recover {
namespace {

// Beyond this many, old timelines do not help to explain the members' current data.
constexpr std::size_t kOldTimelinesMax = 3;
// If another store may have backups, a destination that does not respond in time is skipped.
constexpr Seconds kDestinationResponseTimeout{15};
constexpr const char* kDefaultBackupRoot = "/var/lib/etcd-warden";
// A copy that is only compared must leave room for the snapshots of the recovery itself.
constexpr std::uint64_t kFreeSpaceFactor = 4;

BackupState StateOf(const recovery_point::ListedTimeline& timeline) {
  const backup::Manifest& backup = timeline.backup;
  const recovery_point::Timeline& summary = timeline;
  BackupState state{summary};
  state.members = MembersOf(backup.members);
  state.history = {.member_ids = IdsOf(state.members),
                   .revision = timeline.last_revision,
                   .compacted = backup.CompactRevision().value_or(0),
                   .applied_index = backup.raft_index_before};
  if (backup.cluster_id != 0) state.history.cluster_id = backup.cluster_id;
  if (!backup.is_assembled() && !timeline.has_archive) {
    state.history.samples.entries = {{backup.raft_index_before, backup.raft_term}};
  }
  return state;
}

Status CheckNewestIsReadable(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(const auto summary, IfPresent(backup::ReadSummary(files, directory)));
  if (!summary) return {};
  const auto good = backup::Brief::Of((*summary)->newest_good.value_or(backup::Manifest()));
  for (const auto& each : (*summary)->UnusableAfter(good)) {
    if (each.is_damaged) return Refusal(fmt::format("backup {} is {}", each.id, each.fault));
  }
  return {};
}

mvcc::Samples SampleSegment(const archive::Segment& segment, std::int64_t first,
                            std::int64_t last) {
  std::deque<mvcc::RecordDigest> sample;
  segment.ForEach([&](const archive::ArchivedRevision& each) {
    const auto add = [&](const archive::ArchivedRecord& record) {
      sample.push_back(mvcc::RecordDigest::Of(record.Parse(each.revision)));
      if (sample.size() > mvcc::kRecordsPerSample) sample.pop_front();
    };
    const bool is_near = last - each.revision < static_cast<std::int64_t>(mvcc::kRecordsPerSample);
    if (each.revision >= first && is_near) {
      archive::ForEachRecord(each.content, add).IgnoreError("a missing sample compares as unknown");
    }
    return each.revision < last;
  });
  return {.records = {sample.begin(), sample.end()}, .entries = {}};
}

Result<Database> OpenAsOwner(Files& files, const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(path.parent_path()));
  return Database::Open(files, path);
}

// Whether the state belongs to the cluster of `others`, and none of them has reached it. A host
// that was down during a restore can be ahead in a history that has been replaced, which does not
// count.
bool IsAheadOfAll(const BackupState& state, const std::vector<BackupState>& others,
                  const backup::Lineage& lineage) {
  const std::uint64_t id = state.history.cluster_id.value_or(0);
  bool is_related = false;
  for (const BackupState& other : others) {
    const std::uint64_t other_id = other.history.cluster_id.value_or(0);
    const bool is_replaced = std::ranges::any_of(others, [&](const BackupState& later) {
      return recovery_point::IsReplacedByRestore(other, later, {});
    });
    const bool is_passed = other.revision() >= state.revision() || is_replaced;
    if (other_id == id && is_passed) return false;
    is_related = is_related || other_id == id || lineage.AreRelated(other_id, id);
  }
  return is_related;
}

}  // namespace

Status DirectBackupStore::ListStore(const std::string& destination, bool has_other_place,
                                    ClusterSurvey& survey) {
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsDirectoryOwner());
  recovery_point::ArchiveAccess access{
      .cluster = options_.cluster, .destination = destination, .fetch = options_.source.fetch};
  const Files::Path& backup_dir = options_.cluster.backup.value().directory;
  const auto transitions = recovery_point::Transitions::Load(env_.files, backup_dir);
  OpenStore& store = stores_.emplace_back();
  if (!destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(store.scratch,
                            TemporaryDirectory::Create(env_.files, ScratchDirectory()));
    access.scratch = store.scratch->path();
    access.reads_backup_dir = false;
    if (!transitions.loss) access.search = offsite::CopySearch();
    if (has_other_place) access.response_timeout = kDestinationResponseTimeout;
  }
  WARDEN_ASSIGN_OR_RETURN(store.archive, recovery_point::ArchivedStates::Open(access, env_));
  // The other backups stay usable, but the plan must say that it may miss the newest.
  Status newest;
  if (destination.empty()) newest = CheckNewestIsReadable(env_.files, backup_dir);
  const WallTime now = env_.clock.Now();
  WARDEN_ASSIGN_OR_RETURN(const auto timelines,
                          recovery_point::ListTimelines(*store.archive, transitions, now));
  std::vector<BackupState> found;
  for (const recovery_point::ListedTimeline& each : timelines) {
    const bool is_old = timelines.front().time - each.time > recovery_point::kOriginalAgeMax;
    if (is_old && found.size() >= kOldTimelinesMax) continue;
    found.push_back(StateOf(each));
    found.back().destination_arguments = options_.destination_arguments;
    sources_.push_back({destination, each.reader, each.era,
                        backup_dir / Files::Path(each.backup.file).filename(), store.archive.get(),
                        each.backup});
  }
  const std::vector<std::string>& complaints = store.archive->complaints();
  if (found.empty() && !complaints.empty()) return Status(Code::kDataLoss, complaints.front());
  if (found.empty() && newest.ok()) survey.unusable_stores.push_back({destination});
  std::ranges::move(found, std::back_inserter(survey.states));
  return newest;
}

void DirectBackupStore::List(ClusterSurvey& survey) {
  if (!options_.cluster.backup) return;
  std::vector<std::string> places;
  if (options_.destination_arguments.empty()) places.emplace_back();
  for (const config::DestinationConfig& each : options_.cluster.backup->destinations) {
    places.push_back(each.name);
  }
  for (const std::string& place : places) {
    const Status listed =
        ListStore(place, !survey.states.empty() || &place != &places.back(), survey);
    if (listed.ok()) continue;
    survey.unusable_stores.push_back({place, listed.WithCause(ToSingleLine(listed.cause()))});
  }
  if (!options_.destination_arguments.empty()) return AddNewerStatesOfHost(survey);
  const Files::Path& backup_dir = options_.cluster.backup->directory;
  const auto acting = ActAsDirectoryOwner();
  if (!acting.ok()) return;  // ListStore has reported it
  // Without the record, the operator must choose between the clusters.
  const Result<backup::Lineage> lineage = backup::Lineage::Load(env_.files, backup_dir);
  if (lineage.ok()) survey.lineage = *lineage;
  if (!lineage.ok()) survey.unusable_stores.push_back({"", lineage.error()});
  // DropObsoleteStates needs the recorded loss before the members are known.
  const auto record =
      backup::LoadLossRecord(env_.files, backup_dir).IgnoreError("AddLoss reports it");
  if (record) survey.loss = record->loss;
}

// A destination lags behind the daemon that uploads to it. Where both have the same state, the
// destination is used, as the operator has asked.
void DirectBackupStore::AddNewerStatesOfHost(ClusterSurvey& survey) {
  auto options = std::make_unique<Options>();
  options->cluster.name = options_.cluster.name;
  config::BackupConfig& backup = options->cluster.backup.emplace();
  backup.directory = Files::Path(kDefaultBackupRoot) / options_.cluster.name;
  backup.manifest_key_file = options_.cluster.backup.value().manifest_key_file;
  backup.archive.emplace();
  if (Exists(env_.files, backup.directory).IgnoreError("this user cannot use it") != true) return;

  auto store = std::make_unique<DirectBackupStore>(*options, env_);
  ClusterSurvey found;
  found.now = env_.clock.Now();
  store->List(found);
  DropObsoleteStates(found, {});
  for (const UnusableStore& each : found.unusable_stores) {
    if (each.failure.ok()) continue;
    env_.progress.Note(fmt::format("warning: {} may have newer backups: {}",
                                   backup.directory.string(), each.failure.message()));
  }
  std::erase_if(found.states, [&](const BackupState& state) {
    return !IsAheadOfAll(state, survey.states, found.lineage);
  });
  if (found.states.empty()) return;

  env_.progress.Note(fmt::format("also using the backups in {}, which are newer than the copies",
                                 backup.directory.string()));
  ClusterSurvey copies{.members = {}, .states = survey.states, .now = found.now};
  DropObsoleteStates(copies, {});
  const BackupState& ahead = found.states.front();
  is_host_ahead_ =
      ahead.has_newest_backup && copies.states.size() == 1 &&
      (copies.states[0].cluster_id == ahead.cluster_id || copies.states[0].time <= ahead.time);
  for (BackupState& state : is_host_ahead_ ? survey.states : found.states)
    state.has_newest_backup = false;
  survey.states.insert(survey.states.begin(), found.states.begin(), found.states.end());
  survey.lineage = found.lineage;
  // This host usually still has the backups that the destination's states start from.
  for (Source& source : sources_) {
    const auto own = backup::ReadManifest(env_.files, backup.directory, source.backup.id);
    if (own.ok() && own->sha256 == source.backup.sha256) {
      source.file = backup.directory / source.file.filename();
    }
  }
  host_options_ = std::move(options);
  host_ = std::move(store);
}

DirectBackupStore* DirectBackupStore::DelegateFor(const BackupState& state) const {
  return state.destination.empty() ? host_.get() : nullptr;
}

Result<restore::Plan> DirectBackupStore::CreatePlan(restore::PlanOptions wanted,
                                                    const std::string& /*daemon*/) {
  const recovery_point::Request& request = wanted.source;
  if (!host_ || !recovery_point::NamesBackup(request.source)) {
    return restore::CreatePlan(std::move(wanted), env_);
  }
  restore::PlanOptions local = wanted;
  local.source.cluster = &host_options_->cluster;
  local.source.destination.clear();
  if (request.destination.empty()) return restore::CreatePlan(std::move(local), env_);

  const auto is_final = [&](const Result<restore::Plan>& plan) {
    return plan.ok() || plan.error().Is(recovery_point::kTimelineInDoubt) ||
           env_.stop.stop_requested();
  };
  const bool wants_newest = request.source == recovery_point::kLatest && !request.target.given();
  if (wants_newest && is_host_ahead_ && !request.timeline) {
    Result<restore::Plan> plan = restore::CreatePlan(std::move(local), env_);
    if (is_final(plan)) return plan;
    env_.progress.Note("RISK the newer backups on this host are not used: " +
                       plan.error().message());
    return restore::CreatePlan(std::move(wanted), env_);
  }
  Result<restore::Plan> plan = restore::CreatePlan(std::move(wanted), env_);
  if (is_final(plan) || wants_newest) return plan;
  Result<restore::Plan> local_plan = restore::CreatePlan(std::move(local), env_);
  if (local_plan.ok()) return local_plan;
  return plan.error().WithCause(plan.error().cause() +
                                "; on this host: " + local_plan.error().cause());
}

Result<ActAsOwner> DirectBackupStore::ActAsDirectoryOwner() const {
  return recovery_point::EnterCatalogue(env_.files, options_.cluster.backup.value().directory);
}

void DirectBackupStore::AddLoss(ClusterSurvey& survey, WallTime surveyed_at) const {
  if (!options_.cluster.backup || !options_.destination_arguments.empty()) return;
  const auto acting = ActAsDirectoryOwner();
  if (!acting.ok()) return;  // ListStore has reported it
  std::optional<diagnosis::DataMark> now;
  for (const DataCopy& copy : ListCopies(survey)) {
    if (!copy.works || (now && now->revision >= copy.history.reach())) continue;
    now = {copy.history.cluster_id.value_or(0), copy.history.reach(), 0, surveyed_at};
  }
  const auto loss = backup::FindOpenLoss(env_.files, options_.cluster.backup->directory, now);
  if (loss.ok()) survey.loss = *loss;
  if (!loss.ok()) survey.unusable_stores.push_back({"", loss.error()});
}

DirectBackupStore::Source& DirectBackupStore::SourceOf(const BackupState& state) {
  return *std::ranges::find_if(sources_, [&](const Source& each) {
    return each.destination == state.destination && each.backup.id == state.backup_id;
  });
}

Status DirectBackupStore::ForEachRecord(
    const Source& source, const std::function<void(const mvcc::Record&)>& visit) const {
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsDirectoryOwner());
  WARDEN_ASSIGN_OR_RETURN(const Database base, OpenAsOwner(env_.files, source.file));
  std::int64_t last = 0;
  const auto visit_entry = [&](const mvcc::Entry& each) {
    last = each.record.revision.main;
    visit(each.record);
    return true;
  };
  // A damaged file does not end the walk, because the others can still show a difference.
  Status read = base.keys().ForEach(visit_entry, env_.stop);
  if (source.reader == nullptr) return read;
  const archive::History history(*source.reader, source.era);
  history.Prefetch(last, archive::kEndOfArchive).IgnoreError("reading a segment reports it");
  for (const archive::History::Part& part : history.Parts()) {
    if (part.last <= last || env_.stop.stop_requested()) continue;
    const Result<archive::Segment> segment = source.reader->Read(*part.file);
    if (read.ok()) read = segment.status();
    if (!segment.ok()) continue;
    segment->ForEach([&](const archive::ArchivedRevision& each) {
      if (each.revision < part.first) return true;
      const auto parse = [&](const auto& record) { visit(record.Parse(each.revision)); };
      const Status parsed = archive::ForEachRecord(each.content, parse);
      if (read.ok()) read = parsed;
      return each.revision < part.last;
    });
  }
  return read;
}

bool DirectBackupStore::Download(const BackupState& state) {
  if (state.destination.empty()) return false;
  Source& source = SourceOf(state);
  const auto is_same_cluster = [&](const Source& each) {
    return each.backup.cluster_id == source.backup.cluster_id;
  };
  // The backup directory is listed first, and one destination is enough.
  const bool is_first =
      std::ranges::find_if(sources_, is_same_cluster)->destination == state.destination;
  if (!is_first || (host_ && std::ranges::any_of(host_->sources_, is_same_cluster))) return false;
  if (std::exchange(source.is_download_tried, true)) return false;

  const auto download = [&]() -> Status {
    WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsDirectoryOwner());
    WARDEN_ASSIGN_OR_RETURN(const std::uint64_t free_bytes,
                            env_.files.FreeBytes(ScratchDirectory()));
    if (free_bytes / kFreeSpaceFactor < source.backup.size_bytes) {
      return {Code::kResourceExhausted, ScratchDirectory().string() + " has too little free space",
              "set TMPDIR to a directory with more space"};
    }
    WARDEN_ASSIGN_OR_RETURN(const archive::Base base,
                            source.states->OpenBase(backup::Brief::Of(source.backup)));
    source.file = source.states->DirectoryOf(base) / base.manifest.file;
    source.is_downloaded = true;
    return {};
  };
  const Status downloaded = download();
  if (!downloaded.ok()) {
    env_.progress.Note(fmt::format("warning: the members were not compared with backup {}: {}",
                                   state.backup_id, ToSingleLine(downloaded.message())));
  }
  return downloaded.ok();
}

std::optional<std::int64_t> DirectBackupStore::FindDifference(
    const BackupState& state, const std::vector<mvcc::RecordDigest>& records) {
  if (DirectBackupStore* other = DelegateFor(state)) return other->FindDifference(state, records);
  const bool has_file =
      state.destination.empty() || SourceOf(state).is_downloaded || Download(state);
  if (!has_file) return std::nullopt;
  std::optional<std::int64_t> difference;
  const Status read = ForEachRecord(SourceOf(state), [&](const mvcc::Record& record) {
    const auto same =
        std::ranges::lower_bound(records, record.revision, {}, &mvcc::RecordDigest::revision);
    if (difference || same == records.end() || same->revision != record.revision) return;
    if (same->digest != mvcc::RecordDigest::Of(record).digest) difference = record.revision.main;
  });
  if (!read.ok()) {
    env_.progress.Note("RISK the data was not compared with the backups: " + read.message());
  }
  return difference;
}

void DirectBackupStore::Sample(const mvcc::SamplePoints& points, BackupState& state) {
  if (DirectBackupStore* other = DelegateFor(state)) return other->Sample(points, state);
  const Source& source = SourceOf(state);
  const auto acting = ActAsDirectoryOwner();
  if (!acting.ok()) return;
  std::vector<std::int64_t> revisions = points.revisions;
  std::erase_if(revisions, [&](std::int64_t each) { return each > state.revision(); });
  if (const auto base = OpenAsOwner(env_.files, source.file); base.ok()) {
    const auto records = mvcc::SampleRecords(base->keys(), revisions, env_.stop);
    if (records.ok()) state.history.samples.Add(*records);
    state.history.auth = mvcc::AuthSummary::Of(base->keys().contents());
  }
  if (source.reader == nullptr) return;
  for (const archive::History::Part& part : archive::History(*source.reader, source.era).Parts()) {
    for (const std::int64_t revision : revisions) {
      if (revision < part.first || revision > part.last) continue;
      const Result<archive::Segment> segment = source.reader->Read(*part.file);
      if (segment.ok()) state.history.samples.Add(SampleSegment(*segment, part.first, revision));
    }
  }
}

void DropObsoleteStates(ClusterSurvey& survey, const std::vector<std::uint64_t>& undone_clusters) {
  const recovery_point::Transitions transitions{survey.lineage, survey.loss};
  std::vector<BackupState> kept;
  std::vector<const BackupState*> newer;
  for (const BackupState& state : survey.states) {
    if (std::ranges::count(undone_clusters, state.history.cluster_id) > 0) {
      survey.undone_states.push_back(state);
      continue;
    }
    const bool is_past = std::ranges::any_of(newer, [&](const BackupState* later) {
      return later->Place() == state.Place() && !later->is_tentative &&
             recovery_point::IsSuperseded(state, *later, transitions, survey.now);
    });
    newer.push_back(&state);
    if (!is_past) kept.push_back(state);
  }
  survey.states = std::move(kept);
}

}  // namespace warden::recover

#include "exporter/recovery_point/resolve.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "exporter/backup/id_part.h"
#include "exporter/base/text.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/abilities.h"
#include "exporter/offsite/sharing.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/backup_index.h"
#include "exporter/recovery_point/download_directory.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {
namespace {

using Timelines = std::vector<ListedTimeline>;

Finding HistoryRisk(std::string text) {
  return {.severity = Severity::kWarning, .subject = "history", .found = std::move(text)};
}

bool IsUndone(const Timeline& timeline, const backup::Lineage& lineage) {
  return std::ranges::any_of(lineage.restores(), [&](const backup::RestoredCluster& restore) {
    return restore.cluster_id == timeline.cluster_id && restore.progress &&
           restore.progress->expects_undo;
  });
}

// `timelines` must be in the order of ListTimelines, which the result keeps.
Timelines DropSuperseded(const Timelines& timelines, const Transitions& transitions, WallTime now) {
  Timelines kept;
  for (auto each = timelines.begin(); each != timelines.end(); ++each) {
    const auto supersedes = [&](const Timeline& later) {
      return IsSuperseded(*each, later, transitions, now);
    };
    if (std::none_of(timelines.begin(), each, supersedes)) kept.push_back(*each);
  }
  return kept;
}

// Returns the timelines that can be the current one.
Timelines SelectCandidates(const Timelines& all, const Transitions& transitions, WallTime now) {
  Timelines counted = all;
  std::erase_if(counted, [&](const Timeline& each) {
    return !each.has_writes() || each.is_tentative || IsUndone(each, transitions.lineage);
  });
  if (counted.empty() && !all.empty()) return {all.front()};
  return DropSuperseded(counted, transitions, now);
}

std::string DescribeDivergence(const Timelines& rivals) {
  const std::string first = rivals.at(0).Name();
  const std::string second = rivals.at(1).Name();
  return first == second ? first + " has diverging timelines"
                         : first + " and " + second + " have diverging timelines";
}

Status AskAmong(const std::string& conflict, const Timelines& rivals, const ChoiceSyntax& syntax,
                WallTime now) {
  std::vector<std::string> choices;
  for (const Timeline& each : rivals) choices.push_back(DescribeChoice(each, syntax, now));
  return AskForChoice(conflict, choices);
}

// The timelines of the backup directory, alone or together with one destination.
struct TimelineView {
  std::unique_ptr<TemporaryDirectory> scratch;
  std::shared_ptr<ArchivedStates> states;
  Timelines all;
  Timelines candidates;

  // Whether this view knows a timeline, a revision or a backup that `local` does not reach.
  bool AddsTo(const TimelineView& local) const {
    return !std::ranges::equal(candidates, local.candidates, [](const auto& one, const auto& own) {
      return one.backups.contains(own.backup_id) && one.last_revision <= own.last_revision &&
             one.backup.revision <= own.restorable_revision;
    });
  }
  // A view that shows a doubt comes first, and then the one with the newest data.
  auto Rank() const {
    const Timeline first = candidates.empty() ? Timeline() : Timeline(candidates.front());
    return std::tuple(candidates.size(), first.time, first.restorable_revision);
  }
};

Result<TimelineView> OpenView(ArchiveAccess access, const Transitions& transitions, const Env& env,
                              bool writes_backup_dir = false) {
  TimelineView view;
  if (!access.destination.empty() && !writes_backup_dir) {
    WARDEN_ASSIGN_OR_RETURN(view.scratch,
                            TemporaryDirectory::Create(env.files, ScratchDirectory()));
    access.scratch = view.scratch->path();
  }
  WARDEN_ASSIGN_OR_RETURN(view.states, ArchivedStates::Open(std::move(access), env));
  WARDEN_ASSIGN_OR_RETURN(view.all, ListTimelines(*view.states, transitions, env.clock.Now()));
  view.candidates = SelectCandidates(view.all, transitions, env.clock.Now());
  return view;
}

class Resolver {
 public:
  Resolver(const Request& request, const Env& env)
      : request_(request),
        config_(request.cluster->backup.value()),
        env_(env),
        now_(env.clock.Now()),
        transitions_(Transitions::Load(env.files, config_.directory)),
        index_(config_, env.files) {}

  Resolution Run() && {
    const auto target = request_.target.Parse().IgnoreError("the search reports it");
    if (!target || (is_named() && IsWithinNamedBackup(*target))) return {};
    ListViews();
    if (is_named()) {
      ChooseNamed();
    } else if (request_.target.given()) {
      ChooseForTarget(*target);
    } else {
      ChooseLatest();
    }
    return std::move(resolution_);
  }

 private:
  bool is_named() const { return request_.source != kLatest; }
  const TimelineView& view() const { return remote_ ? *remote_ : local_; }

  std::optional<backup::Manifest> FindNamedBackup() const {
    return index_.Find(request_.source, env_).IgnoreError("only a destination may know it");
  }

  bool IsWithinNamedBackup(const archive::Moment& target) const {
    if (!target.revision) return !target.time;
    const std::optional<backup::Manifest> named = FindNamedBackup();
    return named && named->CompactRevision() <= target.revision &&
           target.revision <= named->revision;
  }

  bool MustConsult(const config::DestinationConfig& destination) const {
    if (transitions_.loss || index_.HasNewsAt(destination)) return true;
    if (is_named()) {
      const std::optional<backup::Manifest> named = FindNamedBackup();
      return !named || named->local.form == backup::LocalForm::kOffloaded;
    }
    if (request_.target.given()) return false;
    // Only a running daemon keeps the index current. A restore can afford to make sure.
    const auto has_daemon = env_.files.IsLocked(config_.directory / backup::kLockName)
                                .IgnoreError("the destination is then asked");
    return request_.is_for_restore || has_daemon != true;
  }

  // In a download directory, the search for the newest state would repeat the same listing.
  bool SharesListing() const {
    return request_.writes_backup_dir() && !request_.destination.empty() && !is_named() &&
           !request_.target.given() && IsDownloadDirectory(config_.directory);
  }

  Result<TimelineView> Open(const std::string& destination) const {
    ArchiveAccess access{
        .cluster = *request_.cluster, .destination = destination, .fetch = request_.fetch};
    // The newest manifests are enough, unless an older timeline is wanted.
    if (!is_named() && !transitions_.loss) access.search.emplace();
    if (request_.destination.empty()) access.response_timeout = kReportAnswerTime;
    return OpenView(std::move(access), transitions_, env_, SharesListing());
  }

  void Consult(const config::DestinationConfig& destination) {
    Result<TimelineView> opened = Open(destination.name);
    if (opened.ok()) {
      if (!remote_ || opened->Rank() > remote_->Rank()) remote_ = *std::move(opened);
      return;
    }
    // A destination may be write-only, or may not exist before the first upload.
    const bool is_expected =
        !offsite::AbilitiesOf(destination).must_read || opened.error().code() == Code::kNotFound;
    if (is_expected && !index_.HasNewsAt(destination)) return;
    resolution_.remarks.push_back(
        {.severity = Severity::kWarning,
         .subject = "backup",
         .found = fmt::format("destination {} may have a newer backup or another timeline: {}",
                              destination.name, ToSingleLine(opened.error().message()))});
  }

  void ListViews() {
    constexpr const char* kIfUnread = "the search of that location reports it";
    if (!request_.destination.empty()) {
      remote_ = Open(request_.destination).IgnoreError(kIfUnread);
      if (!remote_) return;
      if (SharesListing()) resolution_.listed = remote_->states;
    }
    for (const config::DestinationConfig& each : config_.destinations) {
      if (request_.destination.empty() && MustConsult(each)) Consult(each);
    }
    // Listed last, so that changes which the daemon records meanwhile are no news of a destination.
    if (auto local = Open("").IgnoreError(kIfUnread)) local_ = *std::move(local);
    const bool needs_copy = is_named() && !FindNamed(local_);
    const bool has_past =
        remote_ && request_.target.given() && remote_->all.size() > local_.all.size();
    if (request_.destination.empty() && remote_ && !remote_->AddsTo(local_) && !needs_copy &&
        !has_past) {
      remote_.reset();
    }
  }

  // Returns the timeline of the named backup, and makes that backup the one to start from.
  std::optional<ListedTimeline> FindNamed(const TimelineView& view) const {
    std::vector<std::string> ids;
    for (const ListedTimeline& each : view.all)
      ids.insert(ids.end(), each.backups.begin(), each.backups.end());
    const auto id = backup::CompleteId(request_.source, ids).IgnoreError("the search reports it");
    for (ListedTimeline each : view.all) {
      if (!id || !each.backups.contains(*id)) continue;
      each.backup_id = *id;
      each.has_newest_backup = false;
      return each;
    }
    return std::nullopt;
  }

  void ChooseNamed() {
    const std::optional<ListedTimeline> named = FindNamed(view());
    if (named && named->reader != nullptr) resolution_.timeline = *named;
  }

  // A command that only reads falls back on this host's own timeline.
  void Choose(const Timelines& rivals) {
    const auto is_own = [&](const ListedTimeline& each) {
      return !local_.candidates.empty() && each.backups.contains(local_.candidates[0].backup_id);
    };
    // Searched from the end, where AddOwnIfUnconnected has put it.
    const auto own = std::find_if(rivals.rbegin(), rivals.rend(), is_own);
    const ListedTimeline& chosen = own == rivals.rend() ? rivals.front() : *own;
    resolution_.timeline = chosen;
    resolution_.backup = chosen.backup;
  }

  void ChooseForTarget(const archive::Moment& target) {
    const auto misses_target = [&](const Timeline& each) {
      if (each.is_tentative) return true;
      if (target.time) return *target.time < each.began || *target.time > each.time;
      // A timeline shares its first revision with the one that it has branched from.
      return target.revision <= each.first_revision || target.revision > each.last_revision;
    };
    // A timeline that has since been replaced was still production at its time, so a rehearsal
    // that is running today must not win over it.
    Timelines having = view().all;
    std::erase_if(having, misses_target);
    if (having.empty() || view().all.size() == 1) return;
    const Timelines rivals = DropSuperseded(having, transitions_, now_);
    Choose(rivals);
    ChoiceSyntax syntax = SyntaxOf(request_);
    syntax.target = target.time ? "--at-time " + FormatTime(*target.time)
                                : "--at-revision " + std::to_string(target.revision.value());
    for (const Timeline& other : having) {
      if (rivals.size() > 1 || other.backup_id == rivals.front().backup_id) continue;
      resolution_.remarks.push_back(HistoryRisk("a former timeline also has this recovery point: " +
                                                DescribeChoice(other, syntax, now_)));
    }
    if (rivals.size() == 1) return;
    resolution_.doubt =
        AskAmong(DescribeDivergence(rivals) + ", and " + syntax.target + " is on more than one",
                 rivals, syntax, now_);
  }

  bool IsFromThisHostOrReplica(const Timeline& timeline) const {
    metrics::Instruments instruments;
    const auto* destination = FindDestination(config_, timeline.destination);
    const offsite::DestinationStore store(env_.files, config_.directory, timeline.destination);
    const auto claims = store.ReadClaims().IgnoreError("the copy then counts as foreign");
    if (claims && claims->Has(timeline.backup_id)) return true;
    const auto round =
        offsite::ReadDestination(offsite::CopySourceOf(*request_.cluster), *destination, {},
                                 {env_, instruments}, env_.After(3 * kReportAnswerTime))
            .IgnoreError("the copy then counts as foreign");
    return round && offsite::Sharing(*round).IsFromReplica(timeline.backup_id);
  }

  // A clone uploads with the same cluster ID and key. If no archive leads to its backup, nothing
  // shows the fork, so only a known replica may continue this host's timeline.
  void AddOwnIfUnconnected(Timelines& rivals) const {
    if (rivals.size() != 1 || local_.candidates.empty() || !request_.destination.empty()) return;
    const ListedTimeline& newer = rivals.front();
    const ListedTimeline& own = local_.candidates.front();
    if (!newer.backup.stored || !newer.backups.contains(own.backup_id)) return;
    const bool is_connected = newer.reader != nullptr &&
                              archive::History(*newer.reader, newer.era).Reach(own.last_revision) >=
                                  newer.backup.revision;
    if (is_connected || IsSuperseded(own, newer, transitions_, now_)) return;
    if (!IsFromThisHostOrReplica(newer)) rivals.push_back(own);
  }

  void ChooseLatest() {
    Timelines rivals = view().candidates;
    if (rivals.empty()) return;
    AddOwnIfUnconnected(rivals);
    Choose(rivals);
    const Timeline& chosen = resolution_.timeline.value();
    if (!chosen.destination.empty() && request_.destination.empty() && !local_.candidates.empty()) {
      resolution_.local = local_.candidates.front();
    }
    const std::string loss =
        transitions_.loss ? diagnosis::DescribeLoss(*transitions_.loss, false).found : "";
    const auto is_after_loss = [&](const Timeline& each) { return transitions_.IsAfterLoss(each); };
    if (std::ranges::any_of(rivals, is_after_loss)) {
      resolution_.doubt = AskAmong(loss, rivals, SyntaxOf(request_), now_)
                              .AndRemedy({"to accept the loss, run ", {"backup adopt"}});
    } else if (rivals.size() > 1) {
      resolution_.doubt = AskAmong(DescribeDivergence(rivals), rivals, SyntaxOf(request_), now_);
    } else if (transitions_.loss && chosen.backup_time < transitions_.loss->found.at) {
      resolution_.remarks.push_back(HistoryRisk(loss + ". \"latest\" is from before that"));
    }
  }

  const Request& request_;
  const config::BackupConfig& config_;
  const Env& env_;
  const WallTime now_;
  const Transitions transitions_;
  const BackupIndex index_;
  TimelineView local_;
  std::optional<TimelineView> remote_;  // set only if it has to be used
  Resolution resolution_;
};

// Looks for the newest chain, or else the newest backup, that the destination has from this host.
Result<bool> IsOwnTimeline(const ListedTimeline& timeline, const TimelineView& view,
                           const config::BackupConfig& config, Files& files) {
  WARDEN_ASSIGN_OR_RETURN(const archive::ArchiveListing local,
                          archive::ArchiveStore(files, config.directory).List());
  for (auto chain = local.chains.rbegin(); chain != local.chains.rend(); ++chain) {
    if (chain->is_fetched() || !view.states->HasChain(chain->id)) continue;
    const archive::Chain* copy =
        timeline.reader == nullptr ? nullptr : timeline.reader->listing().Find(chain->id);
    // A new chain's record is uploaded after its first segment, which this host may be unable to
    // decrypt. Until the record arrives, the chain is on no timeline.
    if (copy != nullptr && copy->cluster_id == 0) continue;
    if (copy != nullptr) return timeline.reader->eras().Of(*copy) == timeline.era;
    if (timeline.reader != nullptr) return false;
  }
  WARDEN_ASSIGN_OR_RETURN(const auto summary,
                          IfPresent(backup::ReadSummary(files, config.directory)));
  if (!summary || !(*summary)->newest_good) return true;
  for (const backup::Brief& backup : (*summary)->backups) {
    for (const ListedTimeline& each : view.all) {
      if (each.backups.contains(backup.id)) return each.backup_id == timeline.backup_id;
    }
  }
  return (*summary)->newest_good.value().cluster_id == timeline.cluster_id;
}

void AddArchiveEnd(const ListedTimeline& timeline, Latest& latest) {
  const bool is_complete = timeline.restorable_revision == timeline.last_revision;
  latest.restorable_until = is_complete ? timeline.time : timeline.backup.data_time();
  if (timeline.reader == nullptr) return;
  for (const auto& part : archive::History(*timeline.reader, timeline.era).Parts()) {
    if (part.last <= timeline.restorable_revision) latest.last_chain = part.file->chain;
  }
}

}  // namespace

Result<Resolution> Resolve(const Request& request, const Env& env) {
  if (request.timeline) return Resolution{.timeline = request.timeline};
  Resolution resolution = Resolver(request, env).Run();
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
  return resolution;
}

Result<Resolution> ResolveAndWarn(const Request& request, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(Resolution resolution, Resolve(request, env));
  NoteRisks(resolution.remarks, env.progress);
  if (!resolution.doubt.ok()) NoteRisks({WarnOfDoubt(resolution.doubt)}, env.progress);
  return resolution;
}

Result<backup::Manifest> ResolveBackup(const config::ClusterConfig& cluster,
                                       const std::string& name, const Env& env) {
  WARDEN_RETURN_IF_ERROR(CheckNamesBackup(name));
  WARDEN_ASSIGN_OR_RETURN(
      Resolution resolution,
      ResolveAndWarn({.source = name, .cluster = &cluster, .source_flag = ""}, env));
  if (resolution.backup && resolution.backup->stored) {
    resolution.backup->local.form = backup::LocalForm::kOffloaded;
    return *resolution.backup;
  }
  return BackupIndex(cluster.backup.value(), env.files)
      .Find(BackupOn(resolution.timeline, name), env);
}

ChoiceSyntax SyntaxOf(const Request& request) {
  return {.source_flag = request.source_flag, .has_destination = !request.destination.empty()};
}

Finding WarnOfDoubt(const Status& doubt) {
  return HistoryRisk(doubt.message());
}

Findings WarnOfOtherTimelines(const std::vector<ListedTimeline>& timelines,
                              const std::string& backup_id, const Request& request,
                              const Env& env) {
  const auto chosen = std::ranges::find_if(
      timelines, [&](const ListedTimeline& each) { return each.backups.contains(backup_id); });
  if (chosen == timelines.end()) return {};
  const WallTime now = env.clock.Now();
  const auto transitions = Transitions::Load(env.files, request.cluster->backup.value().directory);
  Findings risks;
  const bool wants_end = !request.target.given();
  if (wants_end && chosen->reader != nullptr && chosen->reader->eras().IsAbandoned(chosen->era)) {
    risks.push_back(HistoryRisk("the cluster was restored or lost its data after " +
                                FormatTime(chosen->time) + "; this is its last state before that"));
  }
  for (auto other = timelines.begin(); other != timelines.end(); ++other) {
    if (other == chosen || other->is_tentative || !other->has_writes()) continue;
    const auto is_settled_by = [&](const Timeline& later) {
      return wants_end ? IsReplacedByRestore(*other, later, transitions)
                       : IsSuperseded(*other, later, transitions, now);
    };
    const bool is_successor = other < chosen && IsReplacedByRestore(*chosen, *other, transitions);
    if (is_successor || std::any_of(timelines.begin(), other, is_settled_by)) continue;
    // The user's own target would otherwise stay on the command line, next to a bare backup ID.
    ChoiceSyntax syntax = SyntaxOf(request);
    if (!wants_end) syntax.target = "--at-revision " + std::to_string(other->restorable_revision);
    risks.push_back(HistoryRisk(fmt::format(
        "this state is{} on one of several timelines; to get the end of another, use {}",
        chosen->host.empty() ? "" : " from host " + chosen->host + ",",
        DescribeChoice(*other, syntax, now))));
  }
  return risks;
}

Result<Latest> ResolveLatestAt(const config::ClusterConfig& cluster, const std::string& destination,
                               const offsite::FetchOptions& fetch, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const TimelineView view, OpenView({.cluster = cluster,
                                                             .destination = destination,
                                                             .fetch = fetch,
                                                             .reads_backup_dir = false,
                                                             .search = offsite::CopySearch(),
                                                             .response_timeout = kReportAnswerTime},
                                                            {}, env));
  Latest latest{.candidates = {view.candidates.begin(), view.candidates.end()}};
  if (view.candidates.empty()) return latest;
  if (view.candidates.size() > 1) {
    latest.doubt = AskAmong(DescribeDivergence(view.candidates), view.candidates,
                            {.has_destination = true}, env.clock.Now());
  }
  AddArchiveEnd(view.candidates.front(), latest);
  WARDEN_ASSIGN_OR_RETURN(latest.is_own, IsOwnTimeline(view.candidates.front(), view,
                                                       cluster.backup.value(), env.files));
  return latest;
}

}  // namespace warden::recovery_point

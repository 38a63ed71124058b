#include "exporter/keys/restorer.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <set>
#include <utility>

#include "exporter/backup/queue.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/metrics_reader.h"
#include "exporter/etcd/observe_all.h"
#include "exporter/keys/forecast.h"
#include "exporter/keys/readability.h"
#include "exporter/keys/room.h"

namespace warden::keys {
namespace {

Pace MakePace(int keys_per_second, const Context& context) {
  constexpr std::size_t kInFlight = 16;
  return {.keys_per_second = keys_per_second,
          .call_timeout = context.call_timeout,
          .in_flight = kInFlight};
}

etcd::ClusterView ObserveCluster(const Context& context) {
  etcd::ClusterView view =
      etcd::ObserveAll(context.cluster, context.clock, context.call_timeout, context.stop)->Wait();
  etcd::AddQuotas(context.cluster, context.clock, context.stop, view);
  return view;
}

// Says why the snapshot seems to belong to another cluster. Empty: nothing suggests that.
std::string DescribeClusterMismatch(const RestoreSource& source, std::uint64_t living_id,
                                    const etcd::MemberList& living) {
  const std::string advice = "; check the backup and the endpoints";
  if (source.cluster_id != 0) {
    if (source.lineage.AreRelated(source.cluster_id, living_id)) return "";
    return "the backup belongs to cluster " + FormatId(source.cluster_id) +
           ", and the endpoints to cluster " + FormatId(living_id) + advice;
  }
  const etcd::MemberList& old = source.keys.contents().members;
  const bool has_common = std::ranges::any_of(old, [&](const etcd::Member& member) {
    return std::ranges::count(living, member.id, &etcd::Member::id) > 0;
  });
  if (old.empty() || living.empty() || has_common) return "";
  return "the cluster has none of the members that are in the backup" + advice;
}

// Says how to get the values that the archive has and the backup lacks; empty: there are none.
std::string DescribeNewerValues(const RestoreSource& source, const RestoreOptions& options,
                                const std::vector<Difference>& differences) {
  if (source.newer_values == nullptr) return "";
  // The archive can lack the deletion of a key, because it lags or has stopped.
  std::set<std::string_view> to_write;
  for (const Difference& each : differences) {
    if (source.newer_values->contains(each.key)) to_write.insert(each.key);
  }
  std::size_t count = 0;
  std::set<std::int64_t> deletions;
  for (const auto& [key, deleted] : *source.newer_values) {
    const bool matters = deleted != 0 || options.with_changed || to_write.contains(key);
    if (!options.selection.Contains(key) || !matters) continue;
    ++count;
    if (deleted != 0) deletions.insert(deleted);
  }
  if (count == 0) return "";
  const std::string text = "the archive has a newer value than the backup for " +
                           Count(count, "key") + " of this selection; ";
  if (deletions.empty()) return text + "--from latest with --at-time TIME restores such values";
  const std::string before =
      "--from latest --at-revision " + std::to_string(*deletions.begin() - 1);
  if (deletions.size() == 1) {
    return text + "--before-deletion or " + before +
           " restores the values from before the deletion";
  }
  return text + "such keys were deleted between revision " + std::to_string(*deletions.begin()) +
         " and revision " + std::to_string(*deletions.rbegin()) + ". Use --before-deletion, " +
         before + ", or --at-time with the time before the accident";
}

Result<ReceiptWriter> CreateReceipt(Files& files, const Files::Path& path,
                                    const ReceiptHead& head) {
  Result<ReceiptWriter> receipt = ReceiptWriter::Create(files, path, head);
  if (receipt.status().code() != Code::kAlreadyExists) return receipt;
  return Status(Code::kAlreadyExists,
                "--receipt: " + path.string() +
                    " exists; name a new file, and keep the old one: `keys undo` needs the "
                    "receipt of each run");
}

}  // namespace

KeyRestorer::KeyRestorer(Past past, std::string source_name, RestoreOptions options,
                         Context context)
    : past_(std::move(past)),
      source_name_(std::move(source_name)),
      options_(std::move(options)),
      context_(std::move(context)) {}

Result<KeyRestorer> KeyRestorer::Prepare(const RestoreSource& source, const RestoreOptions& options,
                                         const Context& context) {
  WARDEN_ASSIGN_OR_RETURN(Past past, Past::At(source.keys, source.revision, context.stop));
  KeyRestorer restorer(std::move(past), source.name, options, context);
  WARDEN_RETURN_IF_ERROR(restorer.Plan(source));
  // Nothing of a damaged file may be printed or written.
  WARDEN_RETURN_IF_ERROR(source.verify());
  return restorer;
}

Status KeyRestorer::Plan(const RestoreSource& source) {
  Selection& selection = options_.selection;
  selection.never.emplace_back(kLockKeys);
  if (!options_.lock_prefix.empty()) selection.never.push_back(options_.lock_prefix + "/");
  WARDEN_ASSIGN_OR_RETURN(const std::string missing,
                          ResolveNames(past_, options_.namespaces, context_.stop, selection));
  const CompareTools tools = MakeCompareTools();
  WARDEN_RETURN_IF_ERROR(PlanKeys(tools));
  // Related keys can have further related keys.
  while (options_.with_related && !report_.related.empty()) {
    selection.keys.insert(report_.related.begin(), report_.related.end());
    WARDEN_RETURN_IF_ERROR(PlanKeys(tools));
  }
  const std::string newer = DescribeNewerValues(source, options_, report_.plan.differences);
  if (!newer.empty()) report_.remarks.insert(report_.remarks.begin(), newer);
  const bool has_none = report_.comparison.total.all() == 0;
  if (has_none || !missing.empty()) {
    const bool names_missing = !missing.empty() && (!has_none || !selection.type.empty());
    const bool has_several = options_.is_after_deletion && !has_none;
    return {Code::kNotFound,
            source.name +
                (names_missing ? " does not have " + missing : " has none of these keys") +
                " at this revision; " +
                (has_several ? "if the keys were deleted at different times, restore one deletion "
                               "at a time; "
                             : "") +
                "`etcd-warden snapshot keys " + source.file + "` lists the keys that it has" +
                (newer.empty() ? "" : "; " + newer)};
  }
  WARDEN_ASSIGN_OR_RETURN(report_.losses, FindReplaced(past_, report_.comparison.recreated,
                                                       options_.is_after_deletion, tools));
  WARDEN_RETURN_IF_ERROR(CheckCluster(source));
  return CheckReadability(tools);
}

CompareTools KeyRestorer::MakeCompareTools() const {
  return {.edits = context_.edits,
          .clock = context_.clock,
          .stop = context_.stop,
          .call_timeout = context_.call_timeout,
          .encryption = options_.encryption};
}

Status KeyRestorer::PlanKeys(const CompareTools& tools) {
  report_ = {};
  WARDEN_ASSIGN_OR_RETURN(report_.comparison,
                          Compare(past_, options_.selection, options_.with_changed, tools));
  report_.with_changed = options_.with_changed;
  report_.is_applied = !options_.is_preview;
  report_.plan.differences = std::exchange(report_.comparison.differences, {});
  report_.plan.revision = report_.comparison.revision;
  if (options_.keep_leases) WARDEN_RETURN_IF_ERROR(CheckLeases(tools.Within()));
  WARDEN_ASSIGN_OR_RETURN(Forecast forecast,
                          Foresee(past_, report_.plan.differences, !options_.keep_leases, tools));
  report_.plan.ranks = std::move(forecast.ranks);
  std::ranges::move(forecast.remarks, std::back_inserter(report_.remarks));
  std::erase_if(forecast.related, [&](const std::string& key) {
    return options_.selection.Contains(key) || options_.selection.keys.contains(key);
  });
  report_.related = {forecast.related.begin(), forecast.related.end()};
  return {};
}

Status KeyRestorer::CheckReadability(const CompareTools& tools) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<Obstacle> obstacles,
                          FindUnreadable(past_, report_.plan.differences, tools));
  for (const Obstacle& each : obstacles) {
    const bool is_ignored = std::ranges::count(options_.ignored, each.check) > 0;
    std::string text = each.text;
    if (!is_ignored) {
      text += ". An unreadable value breaks the API server, so it is written only with --ignore ";
      text += each.check;
    }
    if (!is_ignored && !options_.is_preview) return {Code::kFailedPrecondition, text};
    report_.remarks.push_back(text);
  }
  return {};
}

Status KeyRestorer::CheckLeases(const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const auto leases, context_.edits.Leases(deadline));
  const std::size_t ended = LeaveOutEnded(leases, report_.plan.differences);
  if (ended == 0) return {};
  report_.remarks.push_back(Count(ended, "key") +
                            " will not be written, because the leases have ended; --leases drop "
                            "writes such keys without a lease");
  return {};
}

Status KeyRestorer::CheckCluster(const RestoreSource& source) {
  const etcd::ClusterView view = ObserveCluster(context_);
  const std::string mismatch =
      DescribeClusterMismatch(source, report_.comparison.cluster_id,
                              etcd::AgreedMembers(view).value_or(etcd::MemberList()));
  if (!mismatch.empty()) {
    if (!options_.is_preview && !options_.allows_other_cluster) {
      return {Code::kFailedPrecondition,
              mismatch + "; --into-another-cluster writes the keys nevertheless"};
    }
    report_.remarks.push_back(mismatch);
  }
  if (IsFull(view)) {
    return RefuseOrRemark(
        "the alarm NOSPACE is raised, so etcd takes no writes; free space first with "
        "`etcd-warden defragment --compact-after 5m`");
  }
  const Room room = FindRoom(view, options_.configured_quota, report_.plan.differences);
  if (!room.is_enough) return RefuseOrRemark(room.remark);
  if (!room.remark.empty()) report_.remarks.push_back(room.remark);
  return {};
}

Status KeyRestorer::RefuseOrRemark(const std::string& obstacle) {
  if (!options_.is_preview) return {Code::kResourceExhausted, obstacle};
  report_.remarks.push_back(obstacle);
  return {};
}

Status KeyRestorer::Execute() {
  if (options_.is_preview) return {};
  const Status written = report_.plan.differences.empty() ? Status() : WriteKeys();
  std::ranges::move(ListOvertaken(report_.restored, report_.plan.differences),
                    std::back_inserter(report_.losses));
  WARDEN_RETURN_IF_ERROR(written);
  WARDEN_RETURN_IF_ERROR(LookAgain().WithContext(
      "the keys are written, but it is unknown whether Kubernetes has kept them"));
  return JudgeLosses(report_.losses);
}

Status KeyRestorer::LookAgain() {
  if (report_.restored.objects.empty()) return {};
  Pause(options_.settle_time, context_.stop);
  WARDEN_ASSIGN_OR_RETURN(
      const std::vector<Loss> undone,
      FindUndone(past_, options_.selection, report_.restored, MakeCompareTools()));
  report_.losses.insert(report_.losses.end(), undone.begin(), undone.end());
  return {};
}

Status KeyRestorer::WriteKeys() {
  const Clock& clock = context_.clock;
  const bool is_named = !options_.receipt.empty();
  const Files::Path path = std::filesystem::absolute(
      is_named ? options_.receipt.string() : "keys-restore-" + backup::NewId(clock) + ".json");
  const ReceiptHead head{
      .cluster_id = report_.comparison.cluster_id, .backup = source_name_, .started = clock.Now()};
  WARDEN_ASSIGN_OR_RETURN(ReceiptWriter receipt, CreateReceipt(context_.files, path, head));
  report_.receipt = path.string();
  const Status restored = Restore(past_, report_.plan,
                                  {.pace = MakePace(options_.keys_per_second, context_),
                                   .keep_leases = options_.keep_leases,
                                   .namespace_pause = options_.settle_time / 2},
                                  {.edits = context_.edits,
                                   .clock = clock,
                                   .receipt = receipt,
                                   .stop = context_.stop,
                                   .progress = context_.progress.Measure("keys")},
                                  report_.restored);
  const Status ended = receipt.End(clock.Now());
  if (!restored.ok()) {
    return restored.WithContext(
        "the restore stopped after " + Count(report_.restored.written, "key") +
        "; run the same command again" + (is_named ? " with another file for --receipt" : "") +
        " to continue");
  }
  WARDEN_RETURN_IF_ERROR(ended);
  if (!report_.restored.has_failed()) return {};
  return {Code::kOutOfRange,
          "etcd refused keys because their values are too large: raise etcd's flag "
          "--max-request-bytes, and run the command again"};
}

Result<UndoReport> UndoRestore(const Files::Path& receipt, int keys_per_second,
                               const Context& context) {
  WARDEN_ASSIGN_OR_RETURN(const Receipt written, ReadReceipt(context.files, receipt));
  UndoReport report;
  report.status = Undo(written, context.edits, context.clock,
                       {.pace = MakePace(keys_per_second, context),
                        .deletes_first = IsFull(ObserveCluster(context))},
                       context.stop, report.undone);
  // The receipt belongs to another cluster, so nothing was changed.
  if (report.status.code() == Code::kFailedPrecondition) return report;
  if (!written.ended) {
    report.warning =
        "the receipt has no end: the restore was killed or still runs, or the file is "
        "incomplete. Only the keys in the file were taken back";
  }
  if (!report.status.ok()) {
    report.status = report.status.WithContext(
        "not everything was taken back; run the command again to continue");
  } else if (report.undone.has_failed()) {
    report.status = {Code::kOutOfRange,
                     "not all values could be put back; if they are too large, raise etcd's flag "
                     "--max-request-bytes, and run the command again"};
  }
  return report;
}

}  // namespace warden::keys

#include "exporter/keys/restorer.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <limits>
#include <set>
#include <utility>

#include "exporter/backup/queue.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/metrics_reader.h"
#include "exporter/etcd/observe_all.h"
#include "exporter/keys/readability.h"
#include "exporter/keys/room.h"
#include "exporter/kubernetes/resource.h"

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
      etcd::ObserveAll(context.cluster, context.env.clock, context.call_timeout, context.env.stop)
          ->Wait();
  etcd::AddQuotas(context.cluster, context.env.clock, context.env.stop, view);
  return view;
}

// Says why the snapshot seems to belong to another cluster. Empty: nothing suggests that.
std::string DescribeClusterMismatch(const RestoreSource& source, std::uint64_t live_cluster_id,
                                    const etcd::MemberList& live_members) {
  if (source.cluster_id != 0) {
    if (source.lineage.AreRelated(source.cluster_id, live_cluster_id)) return "";
    return "the backup belongs to cluster " + FormatId(source.cluster_id) +
           ", and the endpoints to cluster " + FormatId(live_cluster_id);
  }
  const etcd::MemberList& old = source.keys.contents().members;
  const bool has_common = std::ranges::any_of(old, [&](const etcd::Member& member) {
    return std::ranges::count(live_members, member.id, &etcd::Member::id) > 0;
  });
  if (old.empty() || live_members.empty() || has_common) return "";
  return "the cluster has none of the members that are in the backup";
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

// A snapshot that was saved just after an accident lacks the keys, but still has their history.
std::string DescribeDeletionsIn(const RestoreSource& source, const Selection& selection,
                                const std::stop_token& stop) {
  const bool is_whole_snapshot = source.revision == std::numeric_limits<std::int64_t>::max();
  if (!is_whole_snapshot || source.file == "latest") return "";
  const std::int64_t compacted = source.keys.contents().compaction().revision;
  bool has_deletion = false;
  const auto search = [&](const mvcc::Entry& entry) {
    has_deletion = entry.record.is_tombstone && selection.Contains(entry.record.key);
    return !has_deletion;
  };
  source.keys.ForEachFrom(compacted + 1, search, stop).IgnoreError("the plan has read the file");
  return has_deletion ? "such keys were deleted before the snapshot was taken; to restore them "
                        "from its history, add --before-deletion"
                      : "";
}

Remedy AdviseListing(const RestoreSource& source) {
  return {"", {"snapshot keys", {source.file}}, " lists the keys that it has"};
}

Result<ReceiptWriter> CreateReceipt(Files& files, const Files::Path& path,
                                    const ReceiptHead& head) {
  Result<ReceiptWriter> receipt = ReceiptWriter::Create(files, path, head);
  if (receipt.status().code() != Code::kAlreadyExists) return receipt;
  return Status(Code::kAlreadyExists, "--output: " + path.string() + " exists",
                "choose a new file and keep the old one: `keys undo` needs the file from each run");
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
  WARDEN_ASSIGN_OR_RETURN(Past past,
                          Past::At(source.keys, source.revision, context.env.stop, source.changes));
  if (source.later_values != nullptr) past.Overlay(*source.later_values);
  KeyRestorer restorer(std::move(past), source.name, options, context);
  WARDEN_RETURN_IF_ERROR(restorer.Plan(source));
  // Nothing from a damaged file may be printed or written.
  WARDEN_RETURN_IF_ERROR(source.verify());
  return restorer;
}

Status KeyRestorer::Select(const RestoreSource& source) {
  Selection& selection = options_.selection;
  selection.never.emplace_back(kLockKeys);
  if (!options_.lock_prefix.empty()) selection.never.push_back(options_.lock_prefix + "/");
  WARDEN_ASSIGN_OR_RETURN(
      const Unmatched unmatched,
      ResolveNames(past_, options_.namespaces, options_.encryption, context_.env.stop, selection));
  if (!unmatched.names.empty()) {
    Remedy remedy = "if the keys were deleted at different times, restore one deletion at a time";
    if (source.incident.empty()) remedy = AdviseListing(source);
    const std::string cause = fmt::format("{} does not have {} at this revision{}", source.name,
                                          unmatched.names, unmatched.suggestion);
    return Status(Code::kNotFound, cause, remedy)
        .AndRemedy(DescribeNewerValues(source, options_, {}));
  }
  if (source.incident_keys == nullptr) return {};
  Selection deleted{.never = selection.never};
  std::ranges::copy_if(*source.incident_keys, std::inserter(deleted.keys, deleted.keys.end()),
                       [&](const std::string& key) { return selection.Contains(key); });
  selection = std::move(deleted);
  if (!selection.keys.empty()) return {};
  return {Code::kNotFound, "incident " + source.incident + " deleted none of these keys"};
}

Status KeyRestorer::Plan(const RestoreSource& source) {
  WARDEN_RETURN_IF_ERROR(Select(source));
  plan_options_ = {.with_changed = options_.with_changed,
                   .keep_leases = options_.keep_leases,
                   .is_incident = !source.incident.empty(),
                   .find_finished = source.find_finished};
  const CompareContext context = MakeCompareContext();
  // Related keys can have further related keys.
  KeyRestorePlan planned;
  std::size_t related = 0;
  do {
    related += planned.related.size();
    options_.selection.keys.insert(planned.related.begin(), planned.related.end());
    WARDEN_ASSIGN_OR_RETURN(planned, PlanKeys(past_, options_.selection, plan_options_, context));
  } while (options_.with_related && !planned.related.empty());
  report_ = {
      std::move(planned), options_.with_changed, !options_.is_preview, source.incident, "", {}};
  if (related > 0) report_.remarks.push_back("--with-related added " + Count(related, "key"));
  std::string advice = DescribeNewerValues(source, options_, report_.plan.differences);
  if (advice.empty() && report_.plan.differences.empty())
    advice = DescribeDeletionsIn(source, options_.selection, context_.env.stop);
  if (!advice.empty()) report_.remarks.insert(report_.remarks.begin(), advice);
  if (report_.comparison.total.all() == 0) {
    return Status(Code::kNotFound, source.name + " has none of these keys at this revision",
                  AdviseListing(source))
        .AndRemedy(advice);
  }
  WARDEN_RETURN_IF_ERROR(CheckCluster(source));
  return CheckReadability(context);
}

CompareContext KeyRestorer::MakeCompareContext() const {
  return {.env = context_.env,
          .edits = context_.edits,
          .call_timeout = context_.call_timeout,
          .encryption = options_.encryption,
          .source_arguments = options_.source_arguments};
}

Status KeyRestorer::CheckReadability(const CompareContext& context) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<ReadabilityProblem> problems,
                          FindUnreadable(past_, report_.plan.differences, context));
  for (ReadabilityProblem each : problems) {
    const bool is_ignored = std::ranges::count(options_.ignored, each.check) > 0;
    if (!is_ignored) {
      std::string& last = each.remedy.empty() ? each.text : each.remedy;
      last += ". An unreadable value breaks the API server, so it is written only with --ignore ";
      last += each.check;
    }
    Status blocker(Code::kFailedPrecondition, std::move(each.text), std::move(each.remedy));
    if (!is_ignored && !options_.is_preview) return blocker;
    report_.remarks.push_back(blocker.message());
  }
  return {};
}

Status KeyRestorer::CheckCluster(const RestoreSource& source) {
  const etcd::ClusterView view = ObserveCluster(context_);
  const etcd::MemberList members = etcd::AgreedMembers(view).value_or(etcd::MemberList());
  if (members.empty() && source.cluster_id == 0) {
    report_.remarks.emplace_back(
        "the member list cannot be read, so it is unknown whether the backup is from this cluster");
  }
  const std::string mismatch =
      DescribeClusterMismatch(source, report_.comparison.cluster_id, members);
  if (!mismatch.empty()) {
    const Status other(Code::kFailedPrecondition, mismatch, "check the backup and the endpoints");
    if (!options_.is_preview && !options_.allows_other_cluster) {
      return other.AndRemedy("--into-another-cluster writes the keys anyway");
    }
    report_.remarks.push_back(other.message());
  }
  const Room room = FindRoom(view, options_.configured_quota, report_.plan.differences);
  if (!room.remark.empty()) report_.remarks.push_back(room.remark);
  return RefuseUnlessPreview(room.obstacle);
}

Status KeyRestorer::RefuseUnlessPreview(const Status& blocker) {
  if (blocker.ok() || !options_.is_preview) return blocker;
  report_.remarks.push_back(blocker.Format(context_.env.progress.printer()));
  return {};
}

Status KeyRestorer::Execute() {
  if (options_.is_preview) return {};
  const Status written = report_.plan.differences.empty() ? Status() : WriteKeys();
  std::ranges::move(
      ListLostRaces(past_, report_.restored, report_.plan.differences, MakeCompareContext()),
      std::back_inserter(report_.losses));
  WARDEN_RETURN_IF_ERROR(written);
  WARDEN_RETURN_IF_ERROR(VerifyWrittenObjects().WithContext(
      "the keys were written, but it is unknown whether Kubernetes kept them"));
  std::set<std::string> named;
  std::erase_if(report_.losses,
                [&](const UnrestoredKey& each) { return !named.insert(each.key).second; });
  return LossesToStatus(report_.losses);
}

Status KeyRestorer::VerifyWrittenObjects() {
  if (report_.restored.objects.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(
      const std::vector<UnrestoredKey> undone,
      FindDeletedAgain(past_, options_.selection, report_.restored, MakeCompareContext()));
  report_.losses.insert(report_.losses.end(), undone.begin(), undone.end());
  return {};
}

Status KeyRestorer::WritePlan(const RestorePlan& plan, ReceiptWriter& receipt) {
  return Restore(past_, plan,
                 {.pace = MakePace(options_.keys_per_second, context_),
                  .keep_leases = options_.keep_leases,
                  .encryption = options_.encryption,
                  .namespace_pause = options_.settle_time / 2},
                 {.env = context_.env,
                  .edits = context_.edits,
                  .receipt = receipt,
                  .meter = context_.env.progress.Measure("keys")},
                 report_.restored);
}

// A controller that is emptying a Namespace or CRD finishes its current pass even after the
// deletion is cancelled. So keep restoring what disappears, until a round finds nothing.
Status KeyRestorer::RewriteDuringDeletion(ReceiptWriter& receipt) {
  constexpr int kRoundsMax = 10;
  std::set<std::string> containers;
  for (const Difference& each : report_.plan.differences) {
    if (each.rescues_container()) containers.insert(each.key);
  }
  if (containers.empty()) return {};
  if (plan_options_.is_incident) {
    WARDEN_RETURN_IF_ERROR(AddContents(past_, containers, context_.env.stop, options_.selection));
  }
  PlanOptions options = plan_options_;
  options.with_changed = false;
  options.is_incident = true;
  const auto is_lasting = [](const Difference& each) {
    const auto key = kubernetes::ParseKey(each.key);
    return !key || !key->is_derived();
  };
  for (int round = 0; round < kRoundsMax; ++round) {
    Pause(options_.settle_time, context_.env.stop);
    WARDEN_ASSIGN_OR_RETURN(KeyRestorePlan next,
                            PlanKeys(past_, options_.selection, options, MakeCompareContext()));
    if (std::ranges::none_of(next.plan.differences, is_lasting)) {
      // This plan also covers the objects that a controller wrote first.
      std::erase_if(report_.restored.left,
                    [](const LeftKey& each) { return each.why != Ending::kTooLarge; });
      std::ranges::move(next.losses, std::back_inserter(report_.losses));
      return {};
    }
    WARDEN_RETURN_IF_ERROR(WritePlan(next.plan, receipt));
  }
  return {Code::kAborted, "Kubernetes is still deleting the objects"};
}

// The garbage collector may see a restored ReplicaSet before its Deployment, and delete it because
// it remembers the owner as gone. By now it has seen the owner, so a second write lasts. Pods and
// similar objects are left to their controllers.
Status KeyRestorer::RewriteGarbageCollected(ReceiptWriter& receipt) {
  if (report_.restored.objects.empty()) return {};
  Pause(options_.settle_time, context_.env.stop);
  Selection written;
  for (const std::string& name : report_.owned) {
    const auto key = kubernetes::ParseKey(name);
    const bool lasts = key && (!key->is_derived() || key->Is("replicasets"));
    if (lasts && report_.restored.objects.contains(name)) written.keys.insert(name);
  }
  if (written.keys.empty()) return {};
  const PlanOptions options{.keep_leases = options_.keep_leases};
  WARDEN_ASSIGN_OR_RETURN(const KeyRestorePlan next,
                          PlanKeys(past_, written, options, MakeCompareContext()));
  if (next.plan.differences.empty()) return {};
  WARDEN_RETURN_IF_ERROR(WritePlan(next.plan, receipt));
  Pause(options_.settle_time, context_.env.stop);
  return {};
}

Status KeyRestorer::WriteKeys() {
  const Clock& clock = context_.env.clock;
  const bool is_named = !options_.receipt.empty();
  const Files::Path path = std::filesystem::absolute(
      is_named ? options_.receipt.string() : "keys-restore-" + backup::NewId(clock) + ".json");
  const ReceiptHead head{
      .cluster_id = report_.comparison.cluster_id, .backup = source_name_, .started = clock.Now()};
  WARDEN_ASSIGN_OR_RETURN(ReceiptWriter receipt, CreateReceipt(context_.env.files, path, head));
  report_.receipt = path.string();
  Status restored = WritePlan(report_.plan, receipt);
  if (restored.ok()) restored = RewriteDuringDeletion(receipt);
  if (restored.ok()) restored = RewriteGarbageCollected(receipt);
  const Status ended = receipt.End(clock.Now());
  if (!restored.ok()) {
    return restored
        .WithContext("the restore stopped after " + Count(report_.restored.written, "key"))
        .AndRemedy(fmt::format("run the same command again{} to continue",
                               is_named ? " with another file for --output" : ""));
  }
  WARDEN_RETURN_IF_ERROR(ended);
  if (!report_.restored.has_failed()) return {};
  return {Code::kOutOfRange,
          "etcd refused keys because their values are too large: raise etcd's --max-request-bytes, "
          "and run the command again"};
}

Result<UndoReport> UndoRestore(const Files::Path& receipt, int keys_per_second,
                               const Context& context, UndoWishes wishes) {
  WARDEN_ASSIGN_OR_RETURN(const Receipt written, ReadReceipt(context.env.files, receipt));
  UndoReport report;
  report.cluster_id = written.head.cluster_id;
  wishes.pace = MakePace(keys_per_second, context);
  wishes.deletes_first = IsFull(ObserveCluster(context));
  report.status =
      Undo(written, context.edits, context.env.clock, wishes, context.env.stop, report.undone);
  // The undo file belongs to another cluster, so nothing was changed.
  if (report.status.code() == Code::kFailedPrecondition) return report;
  if (!written.ended) {
    report.warning =
        "the undo file is incomplete: the restore was killed or is still running, or the file was "
        "truncated. Only the keys in the file were reverted";
  }
  if (!report.status.ok()) {
    report.status = report.status.WithContext("not everything was reverted")
                        .AndRemedy("run the command again to continue");
  } else if (report.undone.has_failed()) {
    report.status = {
        Code::kOutOfRange, "not all values could be reverted",
        "if they are too large, raise etcd's --max-request-bytes, and run the command again"};
  } else if (!report.undone.left.empty()) {
    report.status = {Code::kAborted,
                     std::string("the undo ") + (wishes.is_preview ? "would be" : "is") +
                         " partial, because it must skip " +
                         Count(report.undone.left.size(), "key"),
                     "remove or change such keys with the tools that wrote them"};
  }
  return report;
}

}  // namespace warden::keys

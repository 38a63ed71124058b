#include "exporter/recover/handover.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "exporter/base/scratch_file.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/writable.h"
#include "exporter/datadir/verify_directory.h"
#include "exporter/datadir/wal.h"
#include "exporter/recover/database.h"
#include "exporter/recover/distribution_steps.h"
#include "exporter/recover/salvage.h"
#include "exporter/restore/run/snapshot_source.h"

namespace warden::recover {
namespace {

Files::Path HandoverFile(const restore::Plan& plan, const std::string& distribution) {
  return HandoverDirectory(plan) / SnapshotNameFor(distribution);
}

// A local member comes first, because the snapshot need not be copied to it.
std::vector<MemberFacts> ListStayingMembers(const ClusterSurvey& survey, const Decision& decision) {
  std::vector<MemberFacts> members;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const Condition condition = decision.members[i].condition;
    if (condition != Condition::kGone && condition != Condition::kNotMember) {
      members.push_back(survey.members[i]);
    }
  }
  std::ranges::stable_sort(members, {}, [](const MemberFacts& each) {
    return std::pair(!each.host_facts, !each.host.empty());
  });
  return members;
}

// The database is written and verified as for any restore, in a temporary directory.
Status WriteVerifiedSnapshot(const restore::Plan& plan, const Files::Path& file,
                             const Options& options, const Env& env) {
  std::optional<offsite::UnpackedFile> unpacked;
  WARDEN_ASSIGN_OR_RETURN(const auto source, OpenPlanned(plan, options, env, unpacked));
  WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                          TemporaryDirectory::Create(env.files, file.parent_path()));
  const std::string& name = plan.cluster.members.front().name;
  const datadir::DirectoryOptions data =
      restore::OptionsOf(plan, name, {name, scratch->path() / "data", std::nullopt});
  WARDEN_RETURN_IF_ERROR(
      datadir::WriteDataDirectory(env.files, source->file(), data, env.stop, nullptr).status);
  WARDEN_RETURN_IF_ERROR(source->CheckDigest());
  WARDEN_ASSIGN_OR_RETURN(
      const datadir::DirectoryVerification verified,
      datadir::VerifyDirectory(env.files, source->file(), data,
                               {.stop = env.stop, .known_hash = plan.RestoredFacts().hash}));
  if (!verified.ok()) return {Code::kDataLoss, FirstProblem(verified.checks)};
  // Writing a data directory drops the "partial" label, which the snapshot must keep.
  WARDEN_ASSIGN_OR_RETURN(const Database input, Database::Open(env.files, unpacked.value().path()));
  return CopyAsSnapshot(datadir::DatabaseIn(data.path), file, input.is_partial(), env);
}

}  // namespace

Files::Path HandoverDirectory(const restore::Plan& plan) {
  return ScratchDirectory() / ("etcd-restore-" + plan.id);
}

Status FillHandoverDirectory(const restore::Plan& plan, const Env& env,
                             const std::function<Status(const Files::Path&)>& fill) {
  const Files::Path directory = HandoverDirectory(plan);
  WARDEN_RETURN_IF_ERROR(env.files.MakeDirectories(directory));
  // The path was printed in the plan, so another user may have created the directory.
  WARDEN_RETURN_IF_ERROR(CheckIsOurs(directory));
  const Status written = fill(directory);
  if (!written.ok()) env.files.RemoveTree(directory).IgnoreError("the first error is reported");
  return written.WithContext("write " + directory.string());
}

Result<std::unique_ptr<restore::SnapshotSource>> OpenPlanned(
    const restore::Plan& plan, const Options& options, const Env& env,
    std::optional<offsite::UnpackedFile>& unpacked) {
  const Files::Path file = options.SnapshotOf(plan);
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(file));
  WARDEN_ASSIGN_OR_RETURN(
      unpacked, recovery_point::Unpack(env.files, file, options.source.fetch.identity_file,
                                       env.progress, env.stop));
  return restore::SnapshotSource::Open(env.files, unpacked.value().path(), plan, env.stop);
}

Status ProposeHandover(const ClusterSurvey& survey, const Decision& decision,
                       const restore::Plan& plan, const Env& env, Proposal& proposal) {
  const std::string& distribution = survey.distribution;
  const std::string title = DistributionTitle(distribution);
  const Files::Path file = HandoverFile(plan, distribution);
  const std::vector<MemberFacts> members = ListStayingMembers(survey, decision);
  proposal.strategy = kHandoverStrategy;
  if (machine::RestoresItself(distribution))
    proposal.reasons.push_back(title + " manages this etcd, so only its own commands restore it.");
  proposal.action = "Write the state to " + file.string() + ", and print the commands for " +
                    title + ". No member is changed.";
  proposal.outcome = "The state is in " + file.string() +
                     ". The cluster is NOT restored until you have taken these steps, as root. "
                     "Stop if one fails:";
  proposal.next_steps.clear();
  if (members.empty()) {
    return Refusal("no host is left for the cluster",
                   "specify the hosts with --host NAME=SSH-TARGET");
  }
  if (std::ranges::any_of(members, [](const MemberFacts& each) { return !each.host_facts; })) {
    proposal.risks.emplace_back(
        "Not all hosts were inspected, so the cluster may be healthy or only need a restart. Check "
        "its state in " +
        title + " before you restore it.");
  }
  WARDEN_RETURN_IF_ERROR(CheckWritable(file.parent_path()));
  const std::uint64_t needed = 2 * plan.snapshot.size_bytes + datadir::kWalFileBytes;
  WARDEN_RETURN_IF_ERROR(machine::CheckRoom(env.files, file.parent_path(), needed).status());
  proposal.next_steps = ListRestoreSteps(distribution, members, file, plan.id);
  const Remedy take(
      "Once the cluster is healthy, resume backups: restart the etcd-warden daemon and run ",
      {"backup take"}, ". If it reports a new cluster ID, ");
  proposal.AddStep(take.Then({"run ", {"backup adopt", {"--cluster-id", "ID"}}, "."}));
  proposal.AddStep("Delete " + ShellWord(file.parent_path().string()) +
                   " on each host, because it contains all of the cluster's secrets.");
  return {};
}

void AddHandoverReadiness(const ClusterSurvey& survey, const Indexes& members, Proposal& proposal) {
  for (const std::size_t i : members) {
    const MemberFacts& member = survey.members[i];
    if (!member.readiness) {
      proposal.blockers.push_back(ExplainUnreached(survey, member).WithContext(member.Label()));
      proposal.action = "The cluster is healthy, but a recovery could not read all members.";
      continue;
    }
    const std::vector<Status>& faults = member.readiness->rebuild;
    std::string result = ": can export all of its data as a snapshot";
    if (!faults.empty())
      result = ": a snapshot could lack its last writes: " + faults.front().message();
    proposal.readiness.push_back({member.Label() + result, faults.empty()});
  }
  std::ranges::sort(proposal.readiness, {}, &ReadinessLine::text);
}

Status WriteHandover(const restore::Plan& plan, const std::string& distribution,
                     const Options& options, const Env& env) {
  return FillHandoverDirectory(plan, env, [&](const Files::Path& directory) {
    return WriteVerifiedSnapshot(plan, directory / SnapshotNameFor(distribution), options, env);
  });
}

}  // namespace warden::recover

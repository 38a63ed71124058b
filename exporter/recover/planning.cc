#include "exporter/recover/planning.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/lineage.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/recover/assess.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/restore/planner.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/succession.h"

namespace warden::recover {
namespace {

// The new cluster has the machines that were reached, with the settings that they have now.
restore::PlanOptions PlanOptionsOf(const Situation& situation, const Decision& decision,
                                   const Options& options) {
  restore::PlanOptions wanted{.source = options.source, .is_preview = options.is_preview};
  if (options.cluster.backup) wanted.source.cluster = &options.cluster;
  restore::PlanWishes& wishes = wanted.cluster;
  if (const auto quota = options.cluster.quota_backend_bytes) wishes.quota_bytes = *quota;
  std::vector<std::string> entries;
  for (const std::size_t i : decision.to_restore) {
    const MachineFacts& machine = situation.members[i].machine.value();
    const std::string& name = machine.member.name;
    for (const std::string& url : machine.member.peer_urls)
      entries.push_back(Join({name, url}, "="));
    wishes.data_dirs.by_name[name] = machine.data_dir;
    if (machine.wal_dir) wishes.wal_dirs.by_name[name] = *machine.wal_dir;
    wishes.is_kubernetes = wishes.is_kubernetes || machine.is_pod;
    const bool is_older =
        wishes.etcd_version.empty() || ComesBefore(machine.version, wishes.etcd_version);
    if (!machine.version.empty() && is_older) wishes.etcd_version = machine.version;
  }
  wishes.initial_cluster = Join(entries, ",");
  return wanted;
}

// If no data and no backup has a member list, the snapshot can name members that were not looked
// at.
Status CheckNoMemberIsMissed(const Situation& situation, const Decision& decision,
                             const restore::Plan& plan) {
  const bool has_list = std::ranges::any_of(decision.members, [](const Assessment& each) {
    return each.condition <= Condition::kStopped;
  });
  for (const Member& member : has_list ? Members() : plan.snapshot.members) {
    const bool is_known = std::ranges::any_of(situation.members, [&](const MemberFacts& each) {
      return IsSameMember(each.member, member) || each.member.name == member.name;
    });
    if (is_known || member.name.empty() || restore::StandsApart(plan)) continue;
    const std::string name = ToSingleLine(member.name, 64);
    return {Code::kFailedPrecondition,
            Join({"the snapshot has the member ", name, ", whose machine is unknown; add --host ",
                  name, "=SSH-TARGET, and also --gone ", name, " if the machine is lost"},
                 "")};
  }
  return {};
}

}  // namespace

Result<restore::Plan> PlanFromBackups(const Situation& situation, const Decision& decision,
                                      const Options& options, const Tools& tools) {
  restore::PlanOptions wanted = PlanOptionsOf(situation, decision, options);
  recovery_point::Request& request = wanted.source;
  if (request.source.empty()) request.source = recovery_point::kLatest;
  if (const std::optional<StoredState>& state = decision.state) {
    if (request.destination.empty()) request.destination = state->destination;
    // "latest" would be the history of members that have begun again.
    if (!state->is_latest && state->has_archive) request.target.time = FormatTime(state->time);
    if (!state->is_latest && !state->has_archive) request.source = state->backup_id;
  } else if (request.destination.empty() && recovery_point::NamesBackup(request.source)) {
    // Without backups here, the first destination that has some serves.
    const auto first = std::ranges::find(situation.states, "", &StoredState::failure);
    if (first != situation.states.end()) request.destination = first->destination;
  }
  WARDEN_ASSIGN_OR_RETURN(restore::Plan plan, restore::CreatePlan(std::move(wanted), tools));
  WARDEN_RETURN_IF_ERROR(CheckNoMemberIsMissed(situation, decision, plan));
  return plan;
}

Result<restore::Plan> PlanFromMember(Fleet& fleet, const Decision& decision, const Options& options,
                                     const Files::Path& directory, const Tools& tools) {
  const Files::Path file = directory / "member.db";
  WARDEN_RETURN_IF_ERROR(fleet
                             .Ask(decision.source,
                                  {.step = Step::kSalvage, .is_forced = !decision.uses_log},
                                  {.receive = file})
                             .status());
  const MachineFacts& machine = fleet.member(decision.source).machine.value();
  restore::PlanOptions wanted = PlanOptionsOf(fleet.situation(), decision, options);
  wanted.source.source = file.string();
  wanted.source.destination.clear();
  WARDEN_ASSIGN_OR_RETURN(restore::Plan plan, restore::CreatePlan(std::move(wanted), tools));
  // The copy has dropped the other members.
  plan.snapshot.cluster_id = FindClusterId(fleet.situation(), fleet.member(decision.source));
  plan.snapshot.members = machine.data.members;
  return plan;
}

Status AdoptPlan(const restore::Plan& plan, const Options& options, const Tools& tools) {
  if (!options.cluster.backup || !restore::TakesOldPlace(plan)) return {};
  const Files::Path& catalogue = options.cluster.backup->directory;
  if (!tools.files.Stat(catalogue).ok()) return {};
  if (plan.snapshot.cluster_id == 0) {
    return {Code::kFailedPrecondition,
            "the cluster of the restored data is unknown; if it is the cluster of these backups, "
            "run `etcd-warden backup adopt --cluster-id " +
                FormatId(plan.cluster.id) + "`"};
  }
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting,
                          recovery_point::EnterCatalogue(tools.files, catalogue));
  return backup::AddRestored(tools.files, catalogue, restore::SuccessorOf(plan, plan.created));
}

}  // namespace warden::recover

// `member replace --remote`: runs the replacement through an agent on the member's host.
#include <algorithm>

#include "exporter/recover/assignment.h"
#include "exporter/recover/recovery.h"
#include "exporter/recover/survey.h"

namespace warden::recover {

Result<upkeep::ReplaceVerdict> ReplaceRemotely(const std::string& member, bool replaces_good_data,
                                               const std::function<Status()>& confirm,
                                               const Options& options, const std::string& version,
                                               const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto agents, AgentPool::Create(options, version, env));
  WARDEN_RETURN_IF_ERROR(SurveyCluster(*agents, options, env, options.workload ? "" : member));
  const std::vector<MemberFacts>& all = agents->survey().members;
  const auto found = std::ranges::find_if(all, [&](const MemberFacts& each) {
    return (each.host_facts && !options.workload) || each.IsCalled(member);
  });
  if (found == all.end()) {
    Remedy remedy = "add --host " + member + "=SSH-TARGET for a member that was removed";
    if (options.workload) remedy = {"", {"recover", {"--dry-run"}}, " lists the members"};
    return Status(Code::kInvalidArgument, "the cluster has no member " + member, remedy);
  }
  if (found->failure.Is(kNoEtcdOnHost)) {
    return found->failure.WithContext(member).WithRemedy(AdviseOnEmptyHost(*found));
  }
  AgentRequest request{.step = Step::kPreviewReplace,
                       .ignored = options.ignored,
                       .replaces_good_data = replaces_good_data};
  for (const MemberFacts& each : all) {
    if (&each != &*found) request.members.push_back(each.member);
  }
  request.members.push_back(found->member);
  const auto index = static_cast<std::size_t>(found - all.begin());
  if (options.is_preview || confirm) {
    WARDEN_ASSIGN_OR_RETURN(const auto preview, agents->Ask(index, request, {.shows_steps = true}));
    if (options.is_preview) return ReadRecord<upkeep::ReplaceVerdict>(preview);
    WARDEN_RETURN_IF_ERROR(confirm());
    request.is_previewed = true;
  }
  WARDEN_RETURN_IF_ERROR(agents->CreateLostVolumes({index}));
  request.step = Step::kReplace;
  WARDEN_ASSIGN_OR_RETURN(const auto response, agents->Ask(index, request, {.shows_steps = true}));
  return ReadRecord<upkeep::ReplaceVerdict>(response);
}

}  // namespace warden::recover

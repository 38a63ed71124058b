#include "exporter/recover/non_members.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"

namespace warden::recover {
namespace {

std::string DescribeListing(const ClusterSurvey& survey, const MemberFacts& member) {
  if (member.is_configured) return "the configuration";
  for (const MemberFacts& each : survey.members) {
    if (&each == &member || !each.host_facts) continue;
    if (FindIn(ParseMembers(each.host_facts->initial_cluster), member.member) != nullptr) {
      return "--initial-cluster on " + each.Label();
    }
  }
  return "a backup or the data on a host";
}

// Includes the hosts that the operator has specified already.
std::vector<std::string> ListHostFlags(const ClusterSurvey& survey, const Indexes& added) {
  std::vector<std::string> flags;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    const MemberFacts& each = survey.members[i];
    if (!each.is_named && std::ranges::count(added, i) == 0) continue;
    const std::string target = each.host.empty() ? "localhost" : each.host;
    flags.insert(flags.end(), {"--host", each.Label() + "=" + target});
  }
  return flags;
}

}  // namespace

std::string DescribeNonMember(const ClusterSurvey& survey, const MemberFacts& member) {
  std::string text = fmt::format("{} is not a member, but {} lists it", member.Label(),
                                 DescribeListing(survey, member));
  const std::string advice =
      "; to add it, pass --host " + ShellWord(member.Label()) + "=SSH-TARGET";
  if (member.host_facts) return text + advice;
  const auto reaches_it = [&](const MemberFacts& each) {
    const std::vector<std::string>& urls = member.member.peer_urls;
    return std::ranges::find_first_of(urls, each.view.listening) != urls.end();
  };
  if (std::ranges::none_of(survey.members, reaches_it)) return text;
  return text + ". Its peer URL accepts connections, so it may serve a second cluster, but its " +
         "host was not inspected: " + member.failure.cause();
}

Indexes FindSecondCluster(const ClusterSurvey& survey, const Decision& decision) {
  Indexes found = decision.With({Condition::kNotMember});
  std::erase_if(found, [&](std::size_t i) {
    return survey.members[i].is_gone || !survey.Works(survey.members[i]);
  });
  return found;
}

Status CheckNoSecondCluster(const ClusterSurvey& survey, const Decision& decision,
                            const DecisionOptions& options) {
  const Indexes second = FindSecondCluster(survey, decision);
  if (second.empty()) return {};
  const std::string cause = "a second cluster still accepts writes on " + survey.LabelsOf(second);
  if (survey.has_workload) return Refusal(cause, "stop etcd there");

  std::vector<std::string> flags = ListHostFlags(survey, second);
  Remedy remedy = "to discard its data and add these hosts as members, ";
  if (options.has_restore_source) {
    std::ranges::transform(flags, flags.begin(), [](const auto& each) { return ShellWord(each); });
    remedy = remedy.Then("add `" + Join(flags, " ") + "`");
  } else {
    if (options.has_chosen()) flags.insert(flags.begin(), {"--from-member", options.from_member});
    remedy = remedy.Then({"run ", {"recover", flags}});
  }
  return Refusal(cause, remedy.Then(". Otherwise stop etcd there, or exclude the hosts of an "
                                    "unrelated cluster with --gone NAME"));
}

}  // namespace warden::recover

#include "exporter/restore/check/members.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"

namespace warden::restore {
namespace {

bool Answered(const ClusterAnswers& answers, std::uint64_t id) {
  return std::ranges::any_of(answers.members, [&](const MemberAnswers& member) {
    return answers.IsOurs(member) && member.identity.member_id == id;
  });
}

std::string WhySilent(const etcd::Member& listed, const ClusterAnswers& answers) {
  if (listed.name.empty()) return "the member has not started yet";
  for (const SilentEndpoint& silent : answers.silent) {
    const auto& urls = listed.client_urls;
    if (std::ranges::find(urls, silent.url) != urls.end()) return silent.why;
  }
  return "none of its client URLs can be used";
}

std::string WhyMissing(const etcd::Member& wanted, const ClusterAnswers& answers) {
  const std::string who = etcd::Describe(wanted);
  if (!answers.list) return who + " is not responding";
  const etcd::MemberList& list = *answers.list;
  if (const auto listed = std::ranges::find(list, wanted.id, &etcd::Member::id);
      listed != list.end()) {
    return who + " is not responding: " + WhySilent(*listed, answers);
  }
  const auto namesake = std::ranges::find(list, wanted.name, &etcd::Member::name);
  if (namesake == list.end()) return who + " is not in the member list";
  return who + " is listed with the ID " + FormatId(namesake->id) +
         ", so its peer URLs or its cluster token differ from the plan";
}

// Of no cluster that is known, or not among `wanted`.
std::vector<std::string> Strangers(const etcd::MemberList& wanted, const ClusterAnswers& answers) {
  const auto is_wanted = [&](std::uint64_t id) {
    return std::ranges::find(wanted, id, &etcd::Member::id) != wanted.end();
  };
  std::vector<std::string> strangers;
  std::set<std::uint64_t> told;
  for (const MemberAnswers& member : answers.members) {
    const etcd::MemberIdentity& identity = member.identity;
    if (!answers.IsOurs(member)) {
      strangers.push_back(member.endpoint.url + " belongs to another cluster, " +
                          FormatId(identity.cluster_id));
    } else if (!is_wanted(identity.member_id) && told.insert(identity.member_id).second) {
      strangers.push_back(member.endpoint.url + " is member " + FormatId(identity.member_id) +
                          ", which is not in the plan");
    }
  }
  for (const etcd::Member& listed : answers.list.value_or(etcd::MemberList())) {
    if (is_wanted(listed.id) || !told.insert(listed.id).second) continue;
    strangers.push_back(etcd::Describe(listed) + " is in the member list, but not in the plan");
  }
  return strangers;
}

}  // namespace

etcd::MemberList WantedMembers(const ExpectedCluster& expected, const ClusterAnswers& answers) {
  if (!expected.cluster) return answers.list.value_or(etcd::MemberList());
  etcd::MemberList members;
  for (const datadir::NewMember& member : expected.cluster->members) {
    etcd::Member& wanted = members.emplace_back();
    wanted.id = member.id;
    wanted.name = member.name;
  }
  return members;
}

Finding JudgeMembers(const ExpectedCluster& expected, const ClusterAnswers& answers) {
  const etcd::MemberList wanted = WantedMembers(expected, answers);
  std::vector<std::string> problems = Strangers(wanted, answers);
  std::size_t answered = 0;
  std::vector<std::string> hidden;
  for (const etcd::Member& member : wanted) {
    if (Answered(answers, member.id)) {
      ++answered;
    } else if (answers.hidden.contains(member.id)) {
      hidden.push_back(member.name);
    } else {
      problems.push_back(WhyMissing(member, answers));
    }
  }
  if (!answers.list) {
    problems.emplace_back("no member sent the member list");
    for (const SilentEndpoint& silent : answers.silent) {
      problems.push_back(silent.url + ": " + silent.why);
    }
  }
  // Nobody learns by waiting who we are.
  const bool refused =
      !problems.empty() && std::ranges::any_of(answers.silent, &SilentEndpoint::refuses);
  if (refused)
    problems.emplace_back("pass --user, or --cert and --key, for a user with the root role");
  std::string found =
      std::to_string(answered) + " of " + std::to_string(wanted.size()) + " responding";
  if (!problems.empty()) {
    return {.severity = Severity::kError,
            .found = found + "; " + Join(problems, "; "),
            .may_pass_later = !refused};
  }
  if (expected.cluster) found += ", with the planned IDs";
  found += " (cluster " + FormatId(answers.cluster_id) + ")";
  if (!expected.cluster) found += "; without a plan, their IDs cannot be checked";
  if (hidden.empty()) return {.found = found};
  return {.severity = Severity::kNotChecked,
          .found = found + "; these listen only on loopback, so check them on their hosts: " +
                   Join(hidden, ", ")};
}

}  // namespace warden::restore

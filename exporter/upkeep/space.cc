#include "exporter/upkeep/space.h"

#include <algorithm>
#include <set>

#include "exporter/base/text.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/etcd/membership.h"

namespace warden::upkeep {
namespace {

// Fuller files reach their quota again with the next writes.
constexpr int kPercentMax = 90;

int PercentOf(std::uint64_t part, std::uint64_t whole) {
  return whole == 0
             ? 0
             : static_cast<int>(100.0 * static_cast<double>(part) / static_cast<double>(whole));
}

std::uint64_t AtLeastZero(std::int64_t bytes) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 0));
}

}  // namespace

int MemberSpace::FreePercent() const {
  return PercentOf(free_bytes, file_bytes);
}

std::vector<MemberSpace> MeasureSpace(const etcd::ClusterView& view,
                                      const etcd::MemberList& members,
                                      std::optional<std::uint64_t> configured_quota) {
  std::vector<MemberSpace> spaces;
  const auto answers = etcd::StatusByMember(view);
  const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = view, .members = &members});
  for (const etcd::Member& member : members) {
    const auto answer = answers.find(member.id);
    if (answer == answers.end()) continue;
    const etcd::MemberStatus& status = *answer->second->status.value;
    const std::uint64_t file = AtLeastZero(status.db_bytes);
    spaces.push_back(
        {.member = member,
         .endpoint = answer->second->endpoint,
         .file_bytes = file,
         .free_bytes = file - std::min(file, AtLeastZero(status.db_in_use_bytes)),
         .quota = etcd::ResolveQuota(status.quota_bytes, configured_quota),
         .is_leader = verdict.leader_id == member.id && status.leader_id == member.id});
  }
  std::ranges::stable_sort(spaces, {}, &MemberSpace::is_leader);
  return spaces;
}

std::vector<std::uint64_t> FindNoSpace(const etcd::ClusterView& view) {
  std::set<std::uint64_t> raised_by;
  for (const auto& [id, endpoint] : etcd::StatusByMember(view)) {
    for (const etcd::Alarm& alarm : endpoint->status.value->alarms) {
      if (alarm.type == etcd::AlarmType::kNoSpace) raised_by.insert(alarm.member_id);
    }
  }
  return {raised_by.begin(), raised_by.end()};
}

std::string WhyNoSpaceStays(const std::vector<MemberSpace>& members) {
  std::vector<std::string> reasons;
  for (const MemberSpace& each : members) {
    const std::uint64_t quota = each.quota.bytes.value_or(0);
    const int percent = PercentOf(each.file_bytes, quota);
    if (percent < kPercentMax) continue;
    reasons.push_back("the database of member " + etcd::Describe(each.member) + " takes " +
                      std::to_string(percent) + " % of its quota of " + FormatBytes(quota));
  }
  return Join(reasons, "; ");
}

}  // namespace warden::upkeep

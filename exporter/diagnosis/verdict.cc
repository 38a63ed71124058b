#include "exporter/diagnosis/verdict.h"

#include <algorithm>
#include <array>

#include "exporter/base/text.h"

namespace warden::diagnosis {

std::string_view StateName(MemberState state) {
  constexpr std::array<std::string_view, 4> kNames = {"works", "fails", "unreachable", "unknown"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::string_view LevelName(Severity severity) {
  if (severity == Severity::kError) return "critical";
  if (severity == Severity::kWarning) return "warning";
  return severity == Severity::kNotChecked || severity == Severity::kUnknown ? "unknown" : "note";
}

std::string MemberVerdict::Label() const {
  if (listed && !listed->name.empty()) return listed->name;
  return endpoint.empty() ? "member " + FormatId(id) : endpoint;
}

const MemberVerdict* Verdict::Find(std::uint64_t member_id) const {
  const auto found = std::ranges::find_if(members, [&](const MemberVerdict& member) {
    return member.id == member_id && (!member.status || member.status->cluster_id == cluster_id);
  });
  return member_id == 0 || found == members.end() ? nullptr : &*found;
}

bool Verdict::Works(std::uint64_t member_id) const {
  const MemberVerdict* member = Find(member_id);
  return member != nullptr && member->works();
}

bool Verdict::Has(Cause cause) const {
  return std::ranges::find(findings, cause, &Finding::cause) != findings.end();
}

}  // namespace warden::diagnosis

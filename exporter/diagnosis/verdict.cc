#include "exporter/diagnosis/verdict.h"

#include <algorithm>
#include <array>
#include <bit>

#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"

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

std::string MemberVerdict::Host() const {
  return listed && !listed->peer_urls.empty() ? etcd::HostIn(listed->peer_urls.front()) : "";
}

int Verdict::FailureTolerance() const {
  const int quorum = voters / 2 + 1;
  int tolerance = voters_working - quorum;
  std::vector<std::uint64_t> ids;
  for (const MemberVerdict& member : members) {
    if (member.is_voter() && member.works()) ids.push_back(member.id);
  }
  constexpr std::size_t kVotersMax = 15;  // all their subsets are tried
  if (partitioned_pairs.empty() || tolerance <= 0) return tolerance;
  if (ids.size() > kVotersMax)
    return std::max(0, tolerance - static_cast<int>(partitioned_pairs.size()));
  // For each voting member, a bit mask of the voting members that it can reach.
  const unsigned all = (1U << ids.size()) - 1;
  std::vector<unsigned> reached(ids.size(), all);
  for (const auto& [one, other] : partitioned_pairs) {
    const auto a = static_cast<std::size_t>(std::ranges::find(ids, one) - ids.begin());
    const auto b = static_cast<std::size_t>(std::ranges::find(ids, other) - ids.begin());
    if (a == ids.size() || b == ids.size()) continue;
    reached[a] &= ~(1U << b);
    reached[b] &= ~(1U << a);
  }
  for (unsigned failed = 1; failed < all; ++failed) {
    bool has_leader = false;
    for (std::size_t i = 0; i < ids.size() && !has_leader; ++i) {
      has_leader = (failed >> i & 1U) == 0 && std::popcount(reached[i] & ~failed) >= quorum;
    }
    if (!has_leader) tolerance = std::min(tolerance, std::popcount(failed) - 1);
  }
  return tolerance;
}

bool Verdict::IsToleranceKnown() const {
  return std::ranges::none_of(members, [](const MemberVerdict& member) {
    return member.is_hidden && member.is_voter() && member.state == MemberState::kUnknown;
  });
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

bool Verdict::IsHealthy() const {
  const auto is_fine = [](const MemberVerdict& each) {
    // A follower cannot check other loopback-only followers, and that must not fail every command.
    return each.is_healthy() || each.is_obsolete || (each.is_hidden && each.faults.empty());
  };
  return std::ranges::all_of(members, is_fine) && !Has(Cause::kDataLost) &&
         !Has(Cause::kDataUnknown);
}

std::vector<std::string> Verdict::ListMostUnusual(std::uint64_t member_id) const {
  constexpr std::size_t kFactsMax = 3;
  std::vector<std::string> texts;
  for (const bool is_first : {true, false}) {
    for (const UnusualFact& fact : unusual) {
      if ((fact.member_id == member_id) == is_first && texts.size() < kFactsMax)
        texts.push_back(fact.text);
    }
  }
  return texts;
}

bool Verdict::Has(Cause cause) const {
  return std::ranges::find(findings, cause, &Finding::cause) != findings.end();
}

}  // namespace warden::diagnosis

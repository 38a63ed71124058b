#include "exporter/backup/inconsistent_members.h"

#include <algorithm>

#include "exporter/snapshot/verify.h"
#include "exporter/snapshot/vote.h"

namespace warden::backup {
namespace {

// Whether the backup shows that the member has the same data as the rest of the cluster.
snapshot::Vote JudgeMemberByVotes(const Brief& backup, std::uint64_t member_id) {
  using enum snapshot::Vote;
  const auto& votes = backup.votes;
  const bool has_quorum = backup.verification_level >= static_cast<int>(snapshot::Level::kAttested);
  if (has_quorum && votes.empty()) return snapshot::FindVote(backup.attestation, member_id);
  const auto own = std::ranges::find(votes, member_id, &snapshot::MemberVote::member_id);
  if (own == votes.end()) return kNone;
  if (has_quorum) return own->agrees ? kSame : kOther;
  // Without a quorum, nobody is cleared. The smaller side is suspect, or both if they are tied.
  const auto own_side = std::ranges::count(votes, own->agrees, &snapshot::MemberVote::agrees);
  return 2 * own_side <= std::ssize(votes) ? kOther : kNone;
}

}  // namespace

std::map<std::uint64_t, WallTime> FindInconsistentMembers(const Summary& backups,
                                                          const etcd::MemberList& members,
                                                          WallTime now) {
  std::map<std::uint64_t, WallTime> found;
  if (backups.backups.empty()) return found;
  // Among older backups, retention may have deleted the one that cleared a member.
  const WallTime since = std::min(backups.backups.front().created, now) - std::chrono::hours(24);
  for (const etcd::Member& member : members) {
    for (const Brief& each : backups.backups) {
      if (each.created < since) break;
      const snapshot::Vote vote = JudgeMemberByVotes(each, member.id);
      if (vote == snapshot::Vote::kOther) found[member.id] = each.created;
      if (vote != snapshot::Vote::kNone) break;
    }
  }
  return found;
}

}  // namespace warden::backup

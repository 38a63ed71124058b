#include "exporter/salvage/bases.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "exporter/base/version.h"
#include "exporter/salvage/alignment.h"
#include "exporter/salvage/audit.h"
#include "exporter/salvage/membership.h"

namespace warden::salvage {
namespace {

void CheckTerm(Candidate& candidate, const Wal& wal) {
  const mvcc::Contents& contents = candidate.keys->contents();
  const WalEntries from = wal.After(candidate.base.index - 1);
  if (!HasRaftState(contents) || from.empty()) return;
  const WalEntry& entry = from.front();
  const bool is_same_entry = entry.index == candidate.base.index;
  if (is_same_entry ? entry.term == *contents.term : entry.term >= *contents.term) return;
  candidate.Reject(Flaw::kOtherHistory,
                   fmt::format("it is at raft term {}, but WAL entry {} has term {}",
                               *contents.term, entry.index, entry.term));
}

// Matching IDs do not establish a shared history, but different IDs rule it out.
Status CheckMember(Candidate& candidate, const Wal& wal) {
  const mvcc::Contents& before = candidate.keys->contents();
  if (!HasRaftState(before) || wal.ids.member_id == 0) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto after,
                          ApplyMembershipChanges(before, wal, wal.After(candidate.base.index)));
  const auto has_member = [&](const mvcc::Contents& contents) {
    return std::ranges::count(contents.members, wal.ids.member_id, &mvcc::Member::id) > 0 ||
           std::ranges::count(contents.voters, wal.ids.member_id) > 0;
  };
  if (!has_member(before) && !has_member(after)) {
    candidate.Reject(Flaw::kOtherHistory,
                     "its cluster does not include the member that wrote the WAL");
  }
  return {};
}

// Whether the base ends in a hole in the WAL, or in its lost end, without a change of term. The
// earlier puts then suffice as evidence, because a copy of the cluster that diverged there would
// have had to elect a leader.
bool SpansHole(const Candidate& candidate, const Wal& wal) {
  const std::uint64_t index = candidate.base.index;
  const std::size_t after_hole =
      wal.entries.size() - wal.After(index).size() - wal.RunUpTo(index).size();
  if (after_hole == 0) return false;
  const std::uint64_t term = wal.entries[after_hole - 1].term;
  if (candidate.keys->contents().term.value_or(term) != term) return false;
  if (after_hole == wal.entries.size()) return wal.is_torn || wal.is_truncated;
  return wal.entries[after_hole].term == term;
}

void CheckWalCoverage(Candidate& candidate, const Wal& wal) {
  const std::uint64_t index = candidate.base.index;
  if (!wal.RunUpTo(index).empty() || !wal.RunAfter(index).empty()) return;
  const WalEntries later = wal.After(index);
  if (later.empty()) {
    if (SpansHole(candidate, wal)) return;
    candidate.Reject(
        Flaw::kAheadOfWal,
        fmt::format("it is at raft entry {}, after the end of the readable WAL", index));
  } else {
    candidate.Reject(
        Flaw::kGap, fmt::format("it ends at raft entry {}, but the WAL only continues at {}", index,
                                later.front().index));
  }
}

// Whether the WAL has every entry from the creation of the cluster up to the base.
bool IsFullyLogged(const Base& base, const Wal& wal) {
  return wal.begins_empty && wal.RunUpTo(base.index).size() == base.index;
}

// A backup taken right after a restore has no put to share with the WAL. It must have the member's
// ID instead, which is new after each restore by etcd-warden. CheckTerm covers the term.
bool DirectlyFollowsRestore(const Candidate& candidate, const Wal& wal) {
  const std::uint64_t index = candidate.base.index;
  const auto is_in_base = [index](const LoggedPut& put) { return put.index <= index; };
  const mvcc::MemberList& members = candidate.keys->contents().members;
  return wal.is_restored && wal.RunUpTo(index).size() == index &&
         std::ranges::none_of(wal.puts, is_in_base) &&
         std::ranges::count(members, wal.ids.member_id, &mvcc::Member::id) > 0;
}

void RequireSharedHistory(Candidate& candidate, const Audit& audit, const Wal& wal) {
  const bool has_extra_puts = IsFullyLogged(candidate.base, wal) && audit.unlogged_puts > 0;
  if (audit.altered_revision != 0 || (has_extra_puts && !audit.predates_wal)) {
    candidate.Reject(Flaw::kOtherHistory, "it has writes that this member never received");
  }
  if (audit.is_newest_put_logged || (audit.logged_puts > 0 && SpansHole(candidate, wal))) return;
  // etcdutl can give two restores the same IDs.
  candidate.needs_confirmation = DirectlyFollowsRestore(candidate, wal);
  if (candidate.needs_confirmation) return;
  candidate.Reject(Flaw::kUnproven,
                   "its last write is not in the WAL, so it may belong to another history");
}

// Whether the WAL has lost the entry after the base, as opposed to etcd having purged it.
bool IsNextEntryLost(const Base& base, const Wal& wal) {
  if (!wal.RunAfter(base.index).empty()) return false;
  return wal.After(base.index).empty() || !wal.damage.empty();
}

// etcd syncs the WAL first, so a database that is ahead of it was on a disk that lost synced
// writes. Such a disk can also leave old blocks inside new values, where nothing reveals them.
void SuspectTornValues(std::vector<Candidate>& candidates, const Wal& wal, bool accepts_short_wal) {
  const auto is_tree = [](const Candidate& each) {
    return each.base.kind == BaseKind::kDatabase || each.base.kind == BaseKind::kOlderMetaPage;
  };
  const bool is_file_damaged = std::ranges::any_of(candidates, [&](const Candidate& each) {
    return is_tree(each) && each.rejection && each.rejection->flaw != Flaw::kUnproven;
  });
  for (Candidate& each : candidates) {
    const bool is_confirmed = each.unverified_records == 0 || !wal.RunUpTo(each.base.index).empty();
    if (!is_tree(each) || is_confirmed) continue;
    if (is_file_damaged) {
      each.Suspect(
          "other pages of the file are damaged, and the WAL cannot confirm its newest values");
    } else if (each.suspicion.empty() && IsNextEntryLost(each.base, wal)) {
      each.suspicion =
          "its newest writes are missing from the WAL, so their values cannot be checked for "
          "corruption";
      if (!accepts_short_wal) each.Suspect(each.suspicion);
    }
  }
}

// Revisions never decrease as the raft index grows.
void SuspectLostRevisions(std::vector<Candidate>& candidates) {
  for (const Candidate& earlier : candidates) {
    if (earlier.rejection) continue;
    for (Candidate& later : candidates) {
      if (later.rejection || later.has_checksum || later.base.index < earlier.base.index) continue;
      if (later.base.revision >= earlier.base.revision) continue;
      later.Suspect(fmt::format("it lacks revisions that are in {}", Describe(earlier.base)));
    }
  }
}

// Whether the base cannot contain undetected damage. The WAL cannot show whether a compaction left
// the right records.
bool IsFullyVerified(const Candidate& candidate) {
  if (candidate.has_checksum || candidate.base.kind == BaseKind::kEmpty) return true;
  return candidate.unverified_records == 0 && candidate.keys->contents().compaction().revision == 0;
}

Status CompareWithOtherCopies(Candidate& candidate, std::vector<Candidate>& all,
                              const std::stop_token& stop) {
  if (IsFullyVerified(candidate)) return {};
  for (Candidate& reference : all) {
    const bool is_credible = !reference.rejection || reference.rejection->flaw == Flaw::kGap ||
                             reference.rejection->flaw == Flaw::kUnproven;
    if (&reference == &candidate || !reference.keys || !is_credible) continue;
    WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision,
                            FindDisagreement(*candidate.keys, *reference.keys, stop));
    if (revision == 0) continue;
    const auto reject = [revision](Candidate& one, const Candidate& other) {
      one.Suspect(fmt::format("it differs from {} at revision {}", Describe(other.base), revision));
    };
    reject(candidate, reference);
    // Without a checksum, either of the two can be the damaged one.
    if (!IsFullyVerified(reference)) reject(reference, candidate);
    break;
  }
  return {};
}

}  // namespace

bool HasRaftState(const mvcc::Contents& contents) {
  return contents.term.value_or(0) > 0 && VersionAtLeast(contents.cluster_version, 3, 5);
}

Result<Audit> ValidateCandidate(Candidate& candidate, const Wal& wal, const std::stop_token& stop) {
  // etcd replaces a missing or empty file with a new database before it fails.
  if (candidate.base.index == 0) candidate.Reject(Flaw::kDamaged, "it contains no data");
  if (!candidate.is_own()) CheckWalCoverage(candidate, wal);
  CheckTerm(candidate, wal);

  WARDEN_ASSIGN_OR_RETURN(Audit audit, AuditRecords(*candidate.keys, wal, stop));
  candidate.shares_puts = audit.logged_puts > 0;
  if (!candidate.is_own() || !candidate.shares_puts)
    WARDEN_RETURN_IF_ERROR(CheckMember(candidate, wal));
  if (candidate.rejection) return audit;
  if (!candidate.has_checksum) candidate.unverified_records = audit.unlogged_puts;

  WARDEN_ASSIGN_OR_RETURN(const std::uint64_t entry,
                          FindContradiction(*candidate.keys, *candidate.base.revision, wal, stop));
  if (entry != 0) {
    candidate.Reject(Flaw::kOtherHistory,
                     fmt::format("its records contradict WAL entry {}", entry));
  }
  if (!candidate.is_own()) RequireSharedHistory(candidate, audit, wal);
  const bool overlaps_wal = candidate.shares_puts || !wal.RunUpTo(candidate.base.index).empty();
  if (candidate.base.kind == BaseKind::kOlderMetaPage && !overlaps_wal) {
    candidate.Reject(Flaw::kUnproven,
                     "its pages may have been reused, and the WAL does not cover it");
  }
  if (candidate.has_checksum) return audit;
  if (audit.altered_revision != 0) {
    candidate.Suspect(
        fmt::format("its value at revision {} differs from the WAL", audit.altered_revision));
  }
  if (!audit.suspicion.empty()) candidate.Suspect(audit.suspicion);
  return audit;
}

Status ValidateCandidates(std::vector<Candidate>& candidates, const Wal& wal,
                          const Request& request, const Env& env) {
  bool begins_empty = wal.begins_empty && !request.trusts_database;
  for (Candidate& candidate : candidates) {
    if (candidate.rejection) continue;
    if (request.trusts_database && candidate.base.kind == BaseKind::kDatabase) {
      candidate.is_forced = true;
      continue;
    }
    const Result<Audit> audit = ValidateCandidate(candidate, wal, env.stop);
    WARDEN_RETURN_IF_ERROR(candidate.CheckUnchanged());
    WARDEN_RETURN_IF_ERROR(audit.status());
    // Data from before the first entry shows that the cluster started from an existing database.
    const bool is_related = candidate.is_own() || !candidate.rejection;
    if (is_related && audit->predates_wal && IsFullyLogged(candidate.base, wal))
      begins_empty = false;
  }
  SuspectLostRevisions(candidates);
  if (!request.trusts_database) SuspectTornValues(candidates, wal, request.accepts_short_wal);
  if (begins_empty) candidates.push_back({.base = {.kind = BaseKind::kEmpty, .revision = 1}});
  return {};
}

WalEntries EntriesFor(const Base& base, const Wal& wal, bool has_etcd) {
  const WalEntries run = wal.RunAfter(base.index);
  if (has_etcd) return run;
  return {run.begin(), std::ranges::find_if(run, &WalEntry::needs_etcd)};
}

Result<Candidate*> ChooseBase(std::vector<Candidate>& candidates, const Wal& wal, bool has_etcd,
                              const Env& env) {
  std::vector<Candidate*> ranking;
  for (Candidate& candidate : candidates) {
    // An empty result salvages nothing, and could be mistaken for the data.
    const bool has_data =
        candidate.keys || CountWrites(EntriesFor(candidate.base, wal, has_etcd)) > 0;
    if (!candidate.rejection && has_data) ranking.push_back(&candidate);
  }
  std::ranges::stable_sort(ranking, std::greater<>(), [&](const Candidate* candidate) {
    const Base& base = candidate->base;
    const std::uint64_t reach = base.index + EntriesFor(base, wal, has_etcd).size();
    return std::tuple(reach, IsFullyVerified(*candidate), base.index);
  });
  for (Candidate* candidate : ranking) {
    if (!candidate->rejection)
      WARDEN_RETURN_IF_ERROR(CompareWithOtherCopies(*candidate, candidates, env.stop));
    if (!candidate->rejection) return candidate;
  }
  return nullptr;
}

}  // namespace warden::salvage

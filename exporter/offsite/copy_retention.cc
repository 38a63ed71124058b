#include "exporter/offsite/copy_retention.h"

#include <algorithm>
#include <map>
#include <utility>

#include "exporter/backup/local_forms.h"
#include "exporter/backup/prune.h"
#include "exporter/offsite/offload.h"

namespace warden::offsite {
namespace {

using Candidates = std::vector<backup::Candidate>;

// The local manifest counts even if its snapshot is damaged, because the copy is then all there is.
bool IsPinnedAnywhere(const Round& round, const backup::Summary& local, const backup::Brief& copy) {
  const WallTime now = round.now();
  if (Marks::Of(copy.holds, "").IsPinned(now)) return true;
  if (const backup::Brief* here = local.Find(copy.id)) return here->pinned(now);
  const auto here = backup::ReadManifest(round.files(), round.directory(), copy.id);
  if (here.ok()) return here->pinned(now);
  return here.error().code() != Code::kNotFound || copy.pinned(now);
}

backup::Candidate CandidateOfCopy(const Round& round, const backup::Brief& stored, bool is_held) {
  backup::Brief copy = round.ledger.WithMarks(stored);
  if (round.ledger.lost.contains(copy.id)) copy.quarantined = "the copy is damaged";
  backup::Candidate candidate = backup::ToCandidate(copy, round.now());
  candidate.pinned = is_held;
  candidate.size_bytes = copy.stored_bytes.value_or(copy.size_bytes);
  return candidate;
}

std::map<std::string, backup::RetentionDecision> DecideById(const Round& round,
                                                            Candidates candidates) {
  std::map<std::string, backup::RetentionDecision> by_id;
  for (const backup::RetentionDecision& decision :
       backup::DecideRetention(std::move(candidates), *round.config().retention, round.now())) {
    by_id[decision.id] = decision;
  }
  return by_id;
}

// A backup that counts as lost is not listed, but a copy here could still revive it.
bool MayBeOffloaded(const Round& round, const backup::Summary& local, const std::string& id) {
  using backup::LocalForm;
  if (const backup::Brief* here = local.Find(id)) return here->local.form == LocalForm::kOffloaded;
  const Files::Path marker = round.directory() / backup::LocalFileName(id, LocalForm::kOffloaded);
  return Exists(round.files(), marker).IgnoreError("the copy is then kept").value_or(true);
}

}  // namespace

bool CanUpload(const backup::Brief* local) {
  return local != nullptr && local->verified() &&
         local->local.form != backup::LocalForm::kOffloaded;
}

std::string ExplainHold(const Round& round, const backup::Summary& local,
                        const backup::Brief& copy) {
  if (!round.claims.Has(copy.id)) {
    return "uploaded by another host; `backup rebuild` puts it under retention";
  }
  // The other host's archive holds are unknown here. It takes a new base backup after at most
  // 1.25 times `keep_within`.
  const Seconds window = round.destination.source().archive_keep_within;
  const bool may_be_base = window > Seconds(0) && round.now() < copy.created + window / 4 * 9;
  if (may_be_base && !round.claims.uploaded.contains(copy.id)) {
    return "the previous host's archive may need it as a base backup";
  }
  if (round.destination.records().HasUnknownMarks(copy.id)) return "its pins cannot be read";
  const backup::Brief marked = round.ledger.WithMarks(copy);
  if (IsPinnedAnywhere(round, local, marked)) return "pinned";
  if (CanHoldOffloaded(round.config()) && MayBeOffloaded(round, local, copy.id)) {
    return "the local backup is stored only off-site";
  }
  // Held copies count toward no rule, so this one cannot displace a good copy.
  const backup::Brief* here = local.Find(copy.id);
  const bool is_quarantined_here =
      here != nullptr && !Marks::Of({}, here->quarantined).quarantined.empty();
  return is_quarantined_here && marked.quarantined.empty() ? "quarantined on this host only" : "";
}

std::vector<backup::RetentionDecision> DecideOnCopies(const Round& round,
                                                      const backup::Summary& local) {
  if (!round.config().retention) return {};
  std::map<std::string, std::string> holds;
  Candidates all;
  Candidates complete;
  for (const auto& [id, copy] : round.copies) {
    holds[id] = ExplainHold(round, local, copy);
    all.push_back(CandidateOfCopy(round, copy, !holds[id].empty()));
    if (round.CheckListed(copy).ok()) complete.push_back(all.back());
  }
  // An incomplete copy can expire, but it must not displace a complete one.
  auto by_id = DecideById(round, std::move(complete));
  if (by_id.size() < all.size()) by_id.merge(DecideById(round, std::move(all)));

  std::vector<backup::RetentionDecision> decisions;
  for (auto each = by_id.rbegin(); each != by_id.rend(); ++each) {
    decisions.push_back(each->second);
    if (!holds[each->first].empty()) decisions.back().reason = holds[each->first];
  }
  return decisions;
}

Names ListPendingBackups(const Round& round, const backup::Summary& local) {
  Names pending;
  Candidates candidates;
  for (const backup::Brief& each : local.backups) {
    if (!CanUpload(&each) || round.copies.contains(each.id)) continue;
    if (round.ledger.skipped.contains(each.id)) continue;
    pending.push_back(each.id);
    candidates.push_back(backup::ToCandidate(each, round.now()));
  }
  if (pending.empty() || !round.config().retention) return pending;
  for (const auto& [id, copy] : round.copies) {
    if (!round.CheckListed(copy).ok()) continue;
    candidates.push_back(CandidateOfCopy(round, copy, !ExplainHold(round, local, copy).empty()));
  }
  const auto decisions = DecideById(round, std::move(candidates));
  std::erase_if(pending, [&](const std::string& id) { return !decisions.at(id).keep; });
  return pending;
}

}  // namespace warden::offsite

#include "exporter/recover/copies.h"

#include <algorithm>
#include <set>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/datadir/wal.h"

namespace warden::recover {
namespace {

using mvcc::Answer;

std::optional<DataCopy> CopyOfMember(const ClusterSurvey& survey, std::size_t index) {
  const MemberFacts& member = survey.members[index];
  DataCopy copy{.name = member.Label(), .member = index, .works = survey.Works(member)};
  if (member.host_facts) {
    const MemberData& data = member.host_facts->data;
    const SalvageAttempts& salvage = member.salvage;
    copy.history = salvage.has_snapshot() ? *salvage.applied : data.history;
    copy.members = data.members;
    if (salvage.has_snapshot() && data.state != DataState::kIntact) copy.members = salvage.members;
    if (data.age) copy.changed = survey.now - *data.age;
  }
  if (copy.works) {
    const LiveView& view = *survey.ViewOf(member);
    copy.history.revision =
        std::max(copy.history.revision.value_or(1), view.Find(member.member)->revision);
    if (copy.history.log) copy.history.log->all.pending = copy.history.log->confirmed.pending = 0;
    if (view.cluster_id) copy.history.cluster_id = view.cluster_id;
    copy.members = view.Listed();
    copy.changed = survey.now;
  }
  if (!copy.history.revision && !copy.history.log) return std::nullopt;
  if (copy.history.revision) copy.selecting_flags = "--from-member " + ShellWord(copy.name);
  const auto& hashes = survey.hashes;
  copy.is_outvoted =
      hashes && !hashes->is_disputed && FindIn(hashes->mismatched, member.member) != nullptr;
  return copy;
}

recovery_point::ChoiceSyntax SyntaxOf(const BackupState& state) {
  return {.has_destination = !state.destination_arguments.empty()};
}

DataCopy CopyOfState(const BackupState& state, std::size_t index) {
  return {.name = state.Name(),
          .selecting_flags = recovery_point::SelectingFlags(state, SyntaxOf(state)),
          .state = index,
          .history = state.history,
          .members = state.members,
          .changed = state.time};
}

// Only the WAL has the cluster ID. Without one, it is inferred from copies with the same member
// IDs, provided that they agree.
void FindClusterId(const std::vector<DataCopy>& all, mvcc::HistorySummary& history) {
  std::set<std::uint64_t> clusters;
  for (const DataCopy& other : all) {
    if (other.history.cluster_id && mvcc::IsSameCluster(history, other.history) == Answer::kYes) {
      clusters.insert(*other.history.cluster_id);
    }
  }
  if (clusters.size() == 1) history.cluster_id = *clusters.begin();
}

// Returns the recorded restore that created the copy's cluster, or nullptr.
const backup::RestoredCluster* FindRestore(const ClusterSurvey& survey, const DataCopy& copy) {
  for (const backup::RestoredCluster& each : survey.lineage.restores()) {
    if (copy.history.cluster_id == each.cluster_id) return &each;
  }
  return nullptr;
}

// Whether the restored cluster has had a quorum. A restore writes only entries of the first term,
// so a later term implies an election.
bool HasServed(const DataCopy& copy, const backup::RestoredCluster& restored) {
  if (copy.works || copy.state) return true;
  if (copy.history.log) return copy.history.log->last_term > datadir::kFirstTerm;
  return restored.revision != 0 && copy.history.revision > restored.revision;
}

}  // namespace

std::string DataCopy::DescribeState(const ClusterSurvey& survey) const {
  const std::string text =
      history.revision ? "revision " + std::to_string(*history.revision) : "only a WAL";
  if (works) return text + ", accepting writes";
  return changed ? text + ", last changed " + survey.Ago(*changed) : text;
}

std::vector<DataCopy> ListCopies(const ClusterSurvey& survey) {
  std::vector<DataCopy> all;
  for (std::size_t i = 0; i < survey.members.size(); ++i) {
    if (auto copy = CopyOfMember(survey, i)) all.push_back(*std::move(copy));
  }
  for (std::size_t i = 0; i < survey.states.size(); ++i) {
    all.push_back(CopyOfState(survey.states[i], i));
  }
  for (DataCopy& copy : all) {
    if (!copy.history.cluster_id) FindClusterId(all, copy.history);
    const backup::RestoredCluster* restore = FindRestore(survey, copy);
    if (!copy.history.bump && restore != nullptr && restore->revision != 0) {
      copy.history.bump = {.from = std::nullopt, .to = restore->revision};
    }
    if (!copy.member || !survey.members[*copy.member].differs) continue;
    copy.is_outvoted = std::ranges::any_of(all, [&](const DataCopy& other) {
      return other.works && mvcc::ContainsLog(other.history, copy.history) == Answer::kYes;
    });
  }
  return all;
}

bool IsSuccessor(const ClusterSurvey& survey, const DataCopy& later, const DataCopy& earlier) {
  const backup::RestoredCluster* restored = FindRestore(survey, later);
  const std::optional<std::uint64_t>& old_id = earlier.history.cluster_id;
  if (restored == nullptr || !old_id || *old_id == restored->cluster_id) return false;
  if (!HasServed(later, *restored)) return false;
  const backup::RestoredCluster* restored_earlier = FindRestore(survey, earlier);
  return survey.lineage.AreRelated(restored->cluster_id, *old_id) &&
         (restored_earlier == nullptr || restored_earlier->at < restored->at);
}

std::string DescribeChoice(const ClusterSurvey& survey, const DataCopy& copy) {
  if (!copy.state) {
    return "`" + copy.selecting_flags + "` (" + copy.name + " has " + copy.DescribeState(survey) +
           ")";
  }
  BackupState state = survey.states[*copy.state];
  state.restorable_revision = state.restorable.value_or(state.restorable_revision);
  return recovery_point::DescribeChoice(state, SyntaxOf(state), survey.now);
}

}  // namespace warden::recover

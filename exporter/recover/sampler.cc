#include "exporter/recover/sampler.h"

#include <algorithm>

#include "exporter/recover/copies.h"

namespace warden::recover {

Status Sampler::SampleSnapshot(const Snapshot& snapshot, const mvcc::SamplePoints& points) const {
  std::vector<std::int64_t> revisions = points.revisions;
  // The plan can restore an earlier revision of the snapshot.
  std::erase_if(revisions, [&](std::int64_t each) { return each > snapshot.history->revision; });
  WARDEN_ASSIGN_OR_RETURN(const mvcc::Samples samples,
                          mvcc::SampleRecords(snapshot.database.keys(), revisions, stop_));
  snapshot.history->samples.Add(samples);
  return {};
}

Status Sampler::SampleAll(const mvcc::SamplePoints& points) {
  ClusterSurvey& survey = agents_.survey();
  WARDEN_RETURN_IF_ERROR(AgentPool::ForAll(agents_.Reached(), [&](std::size_t i) {
    MemberFacts& member = survey.members[i];
    const AgentRequest request{
        .step = Step::kSample, .points = points, .works = survey.Works(member)};
    WARDEN_ASSIGN_OR_RETURN(auto history, agents_.AskFor<mvcc::HistorySummary>(i, request));
    mvcc::HistorySummary& known = member.host_facts.value().data.history;
    history.bump = known.bump;
    known = std::move(history);
    if (member.salvage.applied) member.salvage.applied->samples.entries = known.samples.entries;
    return Status();
  }));
  for (BackupState& state : survey.states) store_.Sample(points, state);
  for (const Snapshot& snapshot : snapshots_) {
    WARDEN_RETURN_IF_ERROR(SampleSnapshot(snapshot, points));
  }
  return {};
}

// A download delays the recovery, so it is the last resort.
bool Sampler::SampleUndecidedCopies() {
  ClusterSurvey& survey = agents_.survey();
  const std::vector<DataCopy> copies = ListCopies(survey);
  bool has_sampled = false;
  for (BackupState& state : survey.states) {
    bool is_undecided = false;
    bool is_contained = false;
    for (const DataCopy& copy : copies) {
      if (!copy.member || mvcc::IsSameCluster(copy.history, state.history) != mvcc::Answer::kYes) {
        continue;
      }
      const mvcc::Answer contains = mvcc::Contains(copy.history, state.history);
      is_undecided = is_undecided || contains == mvcc::Answer::kUnknown;
      is_contained = is_contained || contains == mvcc::Answer::kYes;
    }
    if (!is_undecided || is_contained || !store_.Download(state)) continue;
    store_.Sample(done_, state);
    has_sampled = true;
  }
  return has_sampled;
}

Status Sampler::Complete() {
  while (!stop_.stop_requested()) {
    std::vector<mvcc::HistorySummary> all;
    for (DataCopy& copy : ListCopies(agents_.survey())) all.push_back(std::move(copy.history));
    for (const Snapshot& snapshot : snapshots_) all.push_back(*snapshot.history);
    const mvcc::SamplePoints points = mvcc::FindSamplePoints(all, done_);
    if (!points.empty()) {
      WARDEN_RETURN_IF_ERROR(SampleAll(points));
    } else if (!SampleUndecidedCopies()) {
      return {};
    }
  }
  return {Code::kCancelled, "interrupted"};
}

Status Sampler::Add(Database snapshot, mvcc::HistorySummary& history) {
  history.compacted = snapshot.keys().contents().compaction().revision;
  WARDEN_RETURN_IF_ERROR(
      SampleSnapshot(snapshots_.emplace_back(Snapshot{std::move(snapshot), &history}), done_));
  // etcd commits its database in batches, so a running member's first samples can lack the write
  // that the snapshot ends with.
  std::erase(done_.revisions, history.revision.value_or(0));
  return Complete();
}

}  // namespace warden::recover

// The two answers at the top of the overview. Only evidence makes an answer green.
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "exporter/base/text.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

// From best to worst.
enum class Tone { kOk, kNote, kUnknown, kWarn, kBad };

struct Answer {
  Tone tone = Tone::kUnknown;
  std::string word;
  std::string reason = {};
};

std::string ToneClass(Tone tone) {
  constexpr std::array<std::string_view, 5> kClasses = {"ok", "note", "unknown", "warn", "bad"};
  return std::string(kClasses.at(static_cast<std::size_t>(tone)));
}

std::string DescribeVoters(const Cluster& cluster, int count, std::string_view state) {
  if (cluster.is_kine) return "The datastore is kine, which has no members.";
  if (cluster.voters == 0) return "The member list is unavailable.";
  return fmt::format("{} of {} {}.", count,
                     Count(static_cast<std::uint64_t>(cluster.voters), "voting member"), state);
}

Answer AnswerHealth(const Cluster& cluster) {
  if (cluster.state == State::kDown) {
    if (IsUnreachable(cluster)) return {Tone::kBad, "Unreachable", "No member responds."};
    return {Tone::kBad, "No",
            "No quorum. " + DescribeVoters(cluster, cluster.voters_reachable, "reachable")};
  }
  if (!cluster.alarms.empty()) return {Tone::kBad, "No", "An alarm blocks all writes."};
  const std::string voters = DescribeVoters(cluster, cluster.voters_working, "available");
  if (cluster.state == State::kDegraded) return {Tone::kWarn, "Degraded", voters};
  if (cluster.state == State::kUnknown)
    return {Tone::kUnknown, "Unknown", "Not every member could be checked."};
  if (HasPlannedAbsence(cluster)) return {Tone::kNote, "In maintenance", voters};
  if (cluster.NeedsAttention(health::kEtcd)) return {Tone::kWarn, "Yes, with warnings", voters};
  if (cluster.HasNotes()) return {Tone::kNote, "Yes, with notes", voters};
  return {Tone::kOk, "Yes", voters};
}

Answer AnswerRecovery(const Cluster& cluster) {
  if (!cluster.backups) return {Tone::kWarn, "No backups", "Backups are not configured."};
  if (!cluster.recovery) return {Tone::kUnknown, "Unknown", "Recovery is not checked."};
  const std::string reason = cluster.recovery->Headline();
  switch (cluster.recovery->state()) {
    case health::CheckState::kVerified:
      return {Tone::kOk, "Yes", reason};
    case health::CheckState::kNotConfigured:
      return {Tone::kNote, "Partly", reason};
    case health::CheckState::kFailed:
      return {Tone::kBad, "At risk", reason};
    case health::CheckState::kNotChecked:
      break;
  }
  return {Tone::kUnknown, "Not verified", reason};
}

// The worst answer of all clusters, and the clusters that share it.
Answer AnswerForFleet(const Model& model, Answer (*answer_for)(const Cluster&)) {
  std::vector<Answer> answers;
  answers.reserve(model.clusters.size());
  for (const Cluster& cluster : model.clusters) answers.push_back(answer_for(cluster));
  Answer worst = *std::ranges::max_element(answers, {}, &Answer::tone);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i].word == worst.word) names.push_back(model.clusters[i].name);
  }
  const std::string all = Count(answers.size(), "cluster");
  worst.reason = names.size() == answers.size()
                     ? fmt::format("All {}.", all)
                     : fmt::format("{} of {}: {}.", names.size(), all, Several(names, 2));
  return worst;
}

Html AnswerCard(const std::string& name, std::string_view question, const Answer& answer) {
  return Tag("div", {{"class", "answer " + ToneClass(answer.tone)}, {"data-answer", name}},
             Tag("dt", question) +
                 Tag("dd", Tag("strong", answer.word) + " " + Tag("span", answer.reason)));
}

Html AnswerCards(const Answer& health, const Answer& recovery) {
  return Tag("dl", {{"class", "answers"}},
             AnswerCard("health", "Is etcd healthy?", health) +
                 AnswerCard("recovery", "Could I recover right now?", recovery));
}

}  // namespace

Html Answers(const Cluster& cluster) {
  return AnswerCards(AnswerHealth(cluster), AnswerRecovery(cluster));
}

Html FleetAnswers(const Model& model) {
  return AnswerCards(AnswerForFleet(model, AnswerHealth), AnswerForFleet(model, AnswerRecovery));
}

Html RecoveryMark(const Cluster& cluster) {
  const Answer answer = AnswerRecovery(cluster);
  return Mark(ToneClass(answer.tone), ToLower(answer.word));
}

}  // namespace warden::page

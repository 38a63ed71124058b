#include "exporter/recover/restore_progress.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/recover/copies.h"

namespace warden::recover {
namespace {

constexpr Seconds kClockSkewMax{5};

}  // namespace

std::string DescribeUndoneWrites(const ClusterSurvey& survey, const restore::Plan& plan) {
  std::optional<std::int64_t> newest;
  for (const DataCopy& copy : ListCopies(survey)) {
    if (copy.history.cluster_id == plan.cluster.id) {
      newest = std::max(newest, std::optional(copy.history.reach()));
    }
  }
  const std::string count =
      newest > plan.new_revision()
          ? " (at least " + std::to_string(*newest - plan.new_revision()) + ")"
          : "";
  return "The writes to the restored cluster since " + Absolute(plan.created) + ", " +
         survey.Ago(plan.created) + ", are left out" + count + ". Their files are kept.";
}

Indexes FindLaterMembers(const ClusterSurvey& survey, const Indexes& undone,
                         std::uint64_t cluster_id) {
  Indexes later;
  for (const DataCopy& copy : ListCopies(survey)) {
    if (copy.member && copy.history.cluster_id == cluster_id &&
        std::ranges::count(undone, copy.member) == 0) {
      later.push_back(*copy.member);
    }
  }
  return later;
}

std::vector<std::string> DescribeWritesAhead(const ClusterSurvey& survey,
                                             const restore::Plan& plan) {
  std::vector<std::string> losses;
  for (const DataCopy& copy : ListCopies(survey)) {
    const std::int64_t ahead = copy.history.revision.value_or(0) - plan.RestoredFacts().revision;
    const bool is_new = copy.member || copy.changed > plan.created;
    if (!is_new || copy.history.cluster_id != plan.snapshot.cluster_id || ahead <= 0) continue;
    losses.push_back("The restore discards " + Count(static_cast<std::uint64_t>(ahead), "write") +
                     " of " + copy.name + ". This copy has " + copy.DescribeState(survey) + ".");
  }
  return losses;
}

bool IsSwapped(const ClusterSurvey& survey, const Journal& journal) {
  return journal.stage >= Stage::kStarting ||
         std::ranges::any_of(ListCopies(survey), [&](const DataCopy& copy) {
           return copy.member && copy.history.cluster_id == journal.cluster_id;
         });
}

bool HasWorkedSinceStop(const ClusterSurvey& survey, const Journal& journal) {
  return journal.stage < Stage::kSwapping ||
         std::ranges::any_of(ListCopies(survey), [&](const DataCopy& copy) {
           return copy.history.cluster_id == journal.old_cluster_id &&
                  copy.changed > journal.updated + kClockSkewMax;
         });
}

bool IsUndoAbandoned(const ClusterSurvey& survey, const Journal& journal) {
  const std::vector<DataCopy> copies = ListCopies(survey);
  const auto is_restored = [&](const DataCopy& copy) {
    return !copy.member || copy.history.cluster_id == journal.cluster_id;
  };
  const auto is_of_member = [](const DataCopy& copy) { return copy.member.has_value(); };
  return std::ranges::all_of(copies, is_restored) && std::ranges::any_of(copies, is_of_member);
}

std::vector<std::uint64_t> ListManuallyUndone(const ClusterSurvey& survey) {
  std::map<std::uint64_t, WallTime> undone;
  std::set<std::uint64_t> alive;
  for (const MemberFacts& member : survey.members) {
    if (!member.host_facts) continue;
    alive.insert(member.host_facts->data.history.cluster_id.value_or(0));
    for (const PastRestore& each : member.host_facts->past_restores) {
      if (each.undone) {
        undone[each.cluster_id] = std::max(undone[each.cluster_id], *each.undone);
      } else {
        alive.insert(each.cluster_id);
      }
    }
  }
  for (const BackupState& state : survey.states) {
    const auto found = undone.find(state.history.cluster_id.value_or(0));
    if (found != undone.end() && state.time > found->second + kClockSkewMax)
      alive.insert(found->first);
  }
  std::vector<std::uint64_t> ids;
  for (const auto& each : undone) {
    if (!alive.contains(each.first)) ids.push_back(each.first);
  }
  return ids;
}

Remedy AdviseContinueOrUndo(const Journal& journal) {
  const Remedy undo(", or roll back with ", {"recover", {"--undo"}});
  if (journal.choice.starts_with("--plan")) {
    return Remedy("continue it with the original `restore run` command").Then(undo);
  }
  // Journals of earlier versions have the flags only as text.
  const std::string flags =
      journal.arguments.empty() && !journal.choice.empty() ? " and `" + journal.choice + "`" : "";
  return Remedy("continue it with ", {"recover", journal.arguments}, flags).Then(undo);
}

bool HasLostRestoredData(const ClusterSurvey& survey, const Journal& journal) {
  return journal.stage >= Stage::kStarting && journal.stage != Stage::kUndoing &&
         std::ranges::any_of(survey.members, [&](const MemberFacts& each) {
           if (!each.host_facts || !each.host_facts->journal ||
               each.host_facts->journal->id != journal.id) {
             return false;
           }
           const MemberData& data = each.host_facts->data;
           return data.state != DataState::kUnknown &&
                  (data.state != DataState::kIntact ||
                   data.history.cluster_id != journal.cluster_id);
         });
}

}  // namespace warden::recover

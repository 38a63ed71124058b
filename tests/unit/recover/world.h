// A simulated cluster that records which writes were acknowledged, and which copies have them. A
// test describes a World, and Observe() turns it into the survey that a recovery would see.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/proposal.h"
#include "exporter/upkeep/look.h"

namespace warden::recover {

inline constexpr WallTime kNow{Seconds(1'800'000'000)};
inline constexpr std::uint64_t kCluster = 0xA;

// Each write creates one log entry and one revision. Writes alternate between two keys.
struct Write {
  std::uint32_t id = 0;
  std::uint64_t term = 2;
  bool is_acknowledged = true;
};
using Writes = std::vector<Write>;

// Returns `start` followed by `count` writes with new IDs.
inline Writes Continue(Writes start, std::uint32_t first_id, std::size_t count,
                       std::uint64_t term = 2, bool is_acknowledged = true) {
  for (std::uint32_t i = 0; i < count; ++i) start.push_back({first_id + i, term, is_acknowledged});
  return start;
}
inline Writes First(Writes writes, std::size_t count) {
  writes.resize(std::min(count, writes.size()));
  return writes;
}

enum class Damage : std::uint8_t {
  kNone,
  kErased,
  kLogLost,
  kDatabaseDamaged,
  kUnreadable,
  kOffline
};

struct ModelMember {
  Writes log;
  std::size_t unapplied = 0;    // trailing writes that the database lacks
  std::size_t unconfirmed = 0;  // of those, the ones that are not known to be committed
  bool is_compacted = false;
  std::uint64_t cluster_id = kCluster;
  Damage damage = Damage::kNone;
  bool works = false;
  bool is_learner = false;
  bool is_retired = false;  // only its own list and the configuration have it
  bool is_gone = false;
  std::optional<std::size_t> clone_of = {};
  bool is_moved = false;  // its host has another address than the member list
  // With a damaged database: how many writes a salvage recovers. nullopt: it finds no base.
  std::optional<std::size_t> salvageable = {};

  std::size_t applied() const { return log.size() - unapplied; }
};

struct ModelState {
  Writes writes;
  bool has_archive = false;
  std::uint64_t cluster_id = kCluster;
};

struct World {
  std::vector<ModelMember> members;
  std::vector<ModelState> states = {};  // newest first
  bool is_split = false;                // each host was restored alone, so all have the same ids
};

inline std::string NameAt(std::size_t index) {
  return {static_cast<char>('a' + index)};
}

// A retired member is only in its own list.
Members ListOfWorld(const World& world, std::optional<std::size_t> own = {});
mvcc::HistorySummary SummaryOf(const Writes& writes, std::uint64_t cluster_id, bool is_compacted);
void AddLog(const ModelMember& member, mvcc::HistorySummary& history);
ClusterSurvey Observe(const World& world);
// Returns the responses of all members' endpoints.
etcd::ClusterView QueryEndpoints(const World& world);
// Replaces the members' modelled health with the diagnosis of these responses.
ClusterSurvey Observe(const World& world, const etcd::ClusterView& view);

// The plan and its blockers.
std::string TextOf(const Proposal& proposal);

struct Outcome {
  Decision decision;
  Proposal proposal;
  std::vector<Loss> losses;   // only those that the proposal reports
  ClusterSurvey survey = {};  // with the results of the salvages
};

// Decides as the planner does: it applies the log of a source, and then decides again.
Outcome Recover(const World& world, ClusterSurvey survey, const DecisionOptions& options = {});

}  // namespace warden::recover

// The findings and the plan of a recovery, for people and as JSON. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/decide.h"
#include "exporter/recover/options.h"

namespace warden::recover {

using Row = std::vector<std::string>;

struct Proposal {
  std::vector<Row> table;  // the header first, then the members, then the places of the backups
  std::vector<std::string> findings;
  std::string way;     // as WayName, or "continue" or "undo"
  std::string action;  // one sentence
  std::vector<std::string> reasons;
  std::vector<std::string> losses;
  std::vector<std::string> risks;
  std::vector<std::string> obstacles;
  // The cluster will have all changes up to this revision. nullopt: it keeps all that it has.
  std::optional<std::int64_t> kept_revision;

  bool changes() const { return way != WayName(Way::kNone); }
};

// `plan` is that of Way::kRestore.
Proposal Propose(const Situation& situation, const Decision& decision, const Options& options,
                 const std::optional<restore::Plan>& plan);

// Sets what the restore of the plan loses and risks.
void AddLosses(const Situation& situation, const Decision& decision, const restore::Plan& plan,
               Proposal& proposal);

// All but the table and the obstacles.
std::vector<std::string> Describe(const Proposal& proposal);
Json ToJson(const Proposal& proposal, const Situation& situation, const Decision& decision);

}  // namespace warden::recover

// Tracks the incidents on one host during which rule 3 of policy_check.h forbids thinning. One
// begins when the host has had a chance to notice it. The host may notice its end a little late.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/long/simulation/host_context.h"

namespace warden::simulation {

class Troubles {
 public:
  explicit Troubles(const HostContext& context) : context_(context) {}

  // For a day from now, or from `since`, nothing good may be thinned or cut.
  void Begin(const std::string& what, std::optional<SteadyTime> since = {});
  // For this long, the host is allowed, but not required, to pause thinning.
  void Tolerate(const std::string& what, Nanoseconds length = std::chrono::days(1));
  void NoteMassDeletion();
  // Call it for each backup when it first appears.
  void NoteBackup(const StoredBackup& backup);

  // The trouble that forbids thinning now, or "".
  std::string FindCertain() const;
  // The trouble that justifies not thinning, or "". `trusted_now` ignores a recent clock step.
  std::string FindPossible(WallTime trusted_now) const;

 private:
  struct Episode {
    std::string what;
    WallTime date{};
    SteadyTime since{};
    Nanoseconds length{};
    bool is_certain = false;
  };

  const HostContext context_;
  std::vector<Episode> episodes_;
  std::optional<StateNumber> last_deletion_;        // the state before it
  std::uint64_t cluster_id_ = testing::kClusterId;  // of the last backup
  bool has_seen_mismatch_ = false;                  // in the last backup
};

}  // namespace warden::simulation

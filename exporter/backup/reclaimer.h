// Carries out reclaim_plan.h, and enforces the rules of its policy that depend on the current
// state: no history is given up during trouble, after a refused offload, or once deleting has freed
// nothing.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "exporter/backup/housekeeper.h"
#include "exporter/backup/reclaim_plan.h"
#include "exporter/backup/thinning.h"

namespace warden::backup {

// Create one for each attempt to free space. `context` must outlive it.
class Reclaimer {
 public:
  enum class Occasion { kPeriodic, kAfterBackup, kBeforeSnapshot };

  Reclaimer(const Housekeeper::Context& context, const disk::Budget& budget, Occasion occasion)
      : context_(context), budget_(budget), occasion_(occasion) {}

  // Success does not mean that there is enough space now. kFailedPrecondition: a rule has forbidden
  // a step. kAborted: a destination is busy.
  Status Run();
  // Whether the planned steps are allowed and sufficient. Changes nothing.
  Result<bool> Preview();

 private:
  Result<disk::Space> Measure() const;
  Result<ReclaimOptions> ListOptions(const Summary& summary);
  Result<std::vector<ReclaimStep>> Plan(const disk::Space& space);
  Status CheckLossBeforeFirstStep() const;
  Status CheckMayTake(const ReclaimStep& step) const;
  Status Execute(const ReclaimStep& step) const;
  Status Offload(const std::string& id) const;
  Status ExecuteAndRecord(const ReclaimStep& step);
  bool AwaitFreeBytes(std::uint64_t bytes) const;
  Thinning LoadThinning() const;
  Status SaveThinning(const Thinning& record) const;

  const Housekeeper::Context& context_;
  const disk::Budget budget_;
  const Occasion occasion_;
  std::set<std::string> not_offloadable_;
  bool is_destination_down_ = false;
  bool has_unmeasured_cut_ = false;
  // The first error from an offload, or from listing the ways to shorten the archive.
  Status refusal_;
};

}  // namespace warden::backup

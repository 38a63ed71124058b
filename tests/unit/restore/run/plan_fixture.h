// Plans of snapshots that a test puts together.
#pragma once

#include <algorithm>
#include <string>

#include "tests/unit/restore/run/planned.h"

namespace warden::restore {

class PlanTest : public PlannedTest {
 protected:
  Result<ReadFacts> FactsOf(const testing::BoltBuckets& buckets) {
    const Files::Path path = "/backups/" + std::to_string(++number_) + ".db";
    Put(disk_, path, testing::BoltFile(buckets, {}).bytes());
    return GatherFacts(disk_, path, std::nullopt, {});
  }
  Result<Plan> Make(const testing::BoltBuckets& buckets, const PlanWishes& wishes) {
    const auto facts = FactsOf(buckets);
    if (!facts.ok()) return facts.error();
    return MakePlan(*facts, wishes, clock_.Now());
  }
  static bool HasRemark(const Plan& plan, const std::string& about, bool is_risk,
                        const std::string& part) {
    return std::ranges::any_of(plan.remarks, [&](const Finding& remark) {
      return remark.subject == about && (remark.severity == Severity::kWarning) == is_risk &&
             remark.found.find(part) != std::string::npos;
    });
  }
  int number_ = 0;
};

}  // namespace warden::restore

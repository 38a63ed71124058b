// The results of turning a member's files into a snapshot.
#pragma once

#include <optional>
#include <vector>

#include "exporter/recover/facts.h"
#include "exporter/salvage/partial.h"
#include "exporter/salvage/report.h"

namespace warden::recover {

// The agent's response to one attempt.
struct SalvageResult {
  std::optional<salvage::Report> report;
  Status failure;  // why there is no report
  std::vector<salvage::Rejection> rejected;

  void ListFields(RecordFields& fields);
};

// The best result so far for one member, and the failures that Decide() must not retry.
struct SalvageAttempts {
  // These describe the snapshot, which has either a report or a partial report.
  std::optional<mvcc::HistorySummary> applied = {};
  Members members = {};
  std::optional<salvage::Report> report = {};
  std::optional<salvage::PartialReport> partial_report = {};

  std::vector<salvage::Rejection> rejected = {};
  Status log_failure = {};
  Status database_failure = {};
  Status partial_failure = {};

  bool has_snapshot() const { return applied && (partial_report || log_failure.ok()); }
  bool lacks_base() const;
  // Why the member's own database was rejected, if it was.
  std::optional<salvage::Flaw> database_flaw() const;
};

// Whether etcd cannot start on the member's files, and they may hold more than a plain copy of the
// database.
bool IsSalvageable(const MemberData& data);

// The number of WAL entries after the result that are known to exist and may be writes.
std::int64_t CountUnsalvaged(const salvage::Report& report);

// The history of the snapshot that was made from `data`. Its records still have to be sampled.
mvcc::HistorySummary SummarizeSalvaged(const MemberData& data, const salvage::Report& report);

}  // namespace warden::recover

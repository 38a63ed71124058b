#include "exporter/recover/salvage_result.h"

#include <algorithm>

#include "exporter/salvage/salvage.h"

namespace warden::recover {

void SalvageResult::ListFields(RecordFields& fields) {
  fields("report", report);
  fields("failure", failure);
  fields("rejected", rejected);
}

bool SalvageAttempts::lacks_base() const {
  return log_failure.Is(salvage::kNoBase);
}

std::optional<salvage::Flaw> SalvageAttempts::database_flaw() const {
  for (const salvage::Rejection& each : rejected) {
    if (each.base.kind == salvage::BaseKind::kDatabase) return each.flaw;
  }
  return std::nullopt;
}

bool IsSalvageable(const MemberData& data) {
  const bool has_files = data.age.has_value();
  return data.state == DataState::kDamaged ||
         (data.state == DataState::kLost && has_files && !data.history.revision);
}

std::int64_t CountUnsalvaged(const salvage::Report& report) {
  return static_cast<std::int64_t>(report.lost_writes + report.unreadable_entries);
}

mvcc::HistorySummary SummarizeSalvaged(const MemberData& data, const salvage::Report& report) {
  mvcc::HistorySummary history = data.history;
  const std::int64_t revision = report.revision.value_or(0);
  history.revision = revision;

  // A write does not always create a revision, so this errs toward calling a revision committed.
  const auto committed =
      static_cast<std::int64_t>(report.replayed_writes - report.unconfirmed_writes);
  history.confirmed_revision =
      std::min(report.base.revision.value_or(revision) + committed, revision);

  // The WAL summary describes the snapshot only if the snapshot has all of the WAL's writes.
  if (history.log && history.log->all.last_index > report.last_index) history.log.reset();
  if (history.log) history.log->all.pending = history.log->confirmed.pending = 0;
  if (data.state == DataState::kIntact) return history;

  if (report.cluster_id != 0) history.cluster_id = report.cluster_id;
  history.has_v2_keys = history.has_v2_keys || report.has_v2_keys;
  history.applied_index = report.last_index;
  history.samples.records.clear();  // the member's database may not have been the base
  return history;
}

}  // namespace warden::recover

#include "exporter/diagnosis/shared_readings.h"

#include "exporter/base/record_adapters.h"

namespace warden::diagnosis {

void Growth::ListFields(RecordFields& fields) {
  fields("from", from);
  fields("now", now);
  fields("mark", mark);
  fields("since", since);
  fields("marked", marked);
  fields("rises", rises);
  fields("level", level);
}

void MemoryGrowth::ListFields(RecordFields& fields) {
  fields("from_bytes", from_bytes);
  fields("to_bytes", to_bytes);
  fields("at", at);
}

void MetricsHistory::Period::ListFields(RecordFields& fields) {
  fields("from", from);
  fields("until", until);
}

void MetricsHistory::ListFields(RecordFields& fields) {
  fields("attempt", attempt_);
  fields("kept", kept_);
  fields("synced", synced_);
  fields("applied", applied_);
  fields("restarts", restarts_);
  fields("closed", closed_);
  fields("watchers", watchers_);
  fields("leases", leases_);
  fields("before_restart", before_restart_);
}

// Of elections and samples, only the fields that Diagnose uses are shared.
void Election::ListFields(RecordFields& fields) {
  fields("at", at);
  fields("loser_id", loser_id);
}

void Sample::ListFields(RecordFields& fields) {
  fields("time", time);
  fields("db_bytes", db_bytes);
  fields("in_use_bytes", in_use_bytes);
}

void FailedStatusCall::ListFields(RecordFields& fields) {
  fields("error", error);
  fields("answers_other_calls", responds_to_other_calls);
}

void SharedReadings::ListFields(RecordFields& fields) {
  fields("members", members);
  fields("taken", taken);
  fields("cluster_id", cluster_id);
  fields("readings", trends.readings);
  fields("peer_certificates", ById(trends.peer_certificates), Presence::kAdded);
  fields("down_since", ById(trends.down_since), Presence::kAdded);
  fields("last_maintenance", ById(trends.last_maintenance), Presence::kAdded);
  fields("records", ById(trends.records), Presence::kAdded);
  fields("revision_gaps", trends.revision_gaps, Presence::kAdded);
  fields("working_since", trends.working_since);
  fields("silent_since", trends.silent_since, Presence::kAdded);
  fields("events", trends.timeline.events);
  fields("elections", trends.timeline.elections);
  fields("samples", ById(trends.timeline.samples));
  fields("unanswered", failed_calls);
  fields("mismatched", mismatched);
  fields("loss", ValueOrError(loss));
  fields.Object(
      "view", [&](RecordFields& inner) { ListViewFields(inner, view); }, Presence::kAdded);
}

}  // namespace warden::diagnosis

#include "exporter/diagnosis/incident.h"

#include "exporter/diagnosis/alert_table.h"
#include "exporter/diagnosis/cause_table.h"

namespace warden::diagnosis {
namespace {

void ListFindingFields(RecordFields& fields, Finding& finding) {
  fields("cause", Named{finding.cause, CauseName, kLastCause}, Presence::kAdded);
  fields("severity", Named{finding.severity, SeverityName, Severity::kError});
  fields("text", finding.found);
  std::string advice = finding.advice.Format();  // the released format has a string
  fields("advice", advice, Presence::kOptional);
  if (fields.from() != nullptr) finding.advice = advice;
  fields("alert", finding.alert);
  fields("member", finding.member, Presence::kOptional);
  fields("member_id", HexId{finding.member_id});
  fields("peer", finding.peer, Presence::kOptional);
}

}  // namespace

void Event::ListFields(RecordFields& fields) {
  ListFindingFields(fields, finding);
  fields("began", began);
  fields("ended", ended);
}

void AlertMessage::ListFields(RecordFields& fields) {
  fields("summary", summary);
  fields("evidence", evidence);
  fields("effect", effect);
  fields("first_step", first_step);
  fields("unusual", unusual, Presence::kAdded);
}

int AlertCandidate::Rank() const {
  const AlertDefinition* definition = FindAlertDefinition(alert);
  const int impact = definition == nullptr ? 0 : static_cast<int>(definition->impact);
  return impact + (is_critical ? static_cast<int>(Impact::kClusterFails) : 0);
}

void AlertCandidate::ListFields(RecordFields& fields) {
  fields("alert", alert);
  fields("critical", is_critical);
  fields("member_id", HexId{member_id});
  fields("member", member);
  fields("address", address);
  fields("cause", cause);
  fields("peer", peer);
  fields("suspect", suspect, Presence::kOptional);
  fields("confirmed", is_confirmed, Presence::kAdded);
  fields("message", message);
}

void Incident::ListFields(RecordFields& fields) {
  fields("id", id);
  fields("began", began);
  fields("seen", seen);
  fields("ended", ended);
  fields("returned", has_returned);
  fields.Object("worst", [&](RecordFields& inner) { ListFindingFields(inner, worst); });
  fields("rank", rank);
  fields("events", events);
  fields("alerts", alerts);
}

}  // namespace warden::diagnosis

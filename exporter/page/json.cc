#include "exporter/page/json.h"

#include "exporter/backup/local_forms.h"
#include "exporter/base/text.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

template <typename T>
Json OrNull(const std::optional<T>& value) {
  return value ? Json(*value) : Json(nullptr);
}

Json ToJson(const Finding& finding) {
  return {{"weight", WordOf(finding.severity)},
          {"subject", finding.subject},
          {"text", finding.found},
          {"alert", finding.alert},
          {"cause", diagnosis::CauseName(finding.cause)},
          {"member", finding.member},
          {"member_id", finding.member_id == 0 ? Json(nullptr) : Json(FormatId(finding.member_id))},
          {"peer", finding.peer},
          {"since", TimeOrNull(finding.since)},
          {"advice", finding.advice.Format()}};
}

Json ToJson(const diagnosis::Event& event) {
  return {{"began", FormatTime(event.began)},
          {"ended", TimeOrNull(event.ended)},
          {"weight", WordOf(event.finding.severity)},
          {"cause", diagnosis::CauseName(event.finding.cause)},
          {"member", event.finding.member},
          {"text", event.finding.found}};
}

Json ToJson(const diagnosis::Election& election) {
  return {{"at", FormatTime(election.time)}, {"leader", election.winner}};
}

Json ToJson(const Member& member) {
  Json json{{"id", member.id == 0 ? Json(nullptr) : Json(FormatId(member.id))},
            {"name", member.name},
            {"endpoint", member.endpoint},
            {"role", member.role},
            {"answers", member.status.has_value()},
            {"state", diagnosis::StateName(member.state)},
            {"faults", member.faults},
            {"warnings", member.warnings},
            {"metrics_read", TimeOrNull(member.figures.read)},
            {"certificate_until", TimeOrNull(member.certificate_until)}};
  if (!member.status) return json;
  const etcd::MemberStatus& status = *member.status;
  json["version"] = status.version;
  json["db_bytes"] = status.db_bytes;
  json["db_in_use_bytes"] = status.db_in_use_bytes;
  json["quota_bytes"] = OrNull(member.quota.bytes);
  json["raft_term"] = status.raft_term;
  json["raft_index"] = status.raft_index;
  json["raft_lag"] = OrNull(member.lag);
  json["revision"] = status.revision;
  return json;
}

Json ToJson(const backup::Brief& backup, const Backups& backups) {
  Json holds = Json::array();
  for (const backup::Hold& hold : backup.ActiveHolds(backups.at)) {
    holds.push_back({{"by", hold.by}, {"until", TimeOrNull(hold.until)}, {"reason", hold.reason}});
  }
  return {{"id", backup.id},
          {"created", FormatTime(backup.created)},
          {"level", backup.verification_level},
          {"size_bytes", backup.size_bytes},
          {"form", backup::FormName(backup.local.form)},
          {"revision", OrNull(backup.revision)},
          {"class", backup.backup_class},
          {"asked_by", backup.asked_by},
          {"quarantined", backup.quarantined},
          {"holds", std::move(holds)},
          {"copies", backups.CopiesOf(backup.id)}};
}

Json ToJson(const offsite::DestinationSubject& each) {
  const auto& copies = each.copies->backups;
  return {
      {"name", each.name},
      {"up", each.state.last_attempt ? Json(each.state.up()) : Json(nullptr)},
      {"error", each.state.error},
      {"newest", copies.empty() ? Json(nullptr) : Json(FormatTime(copies.front().created))},
      {"stored", copies.size()},
      {"pending", each.pending},
      {"listed", each.is_known()},
      {"restorable_until", TimeOrNull(each.is_known() ? each.RestorableUntil() : std::nullopt)}};
}

Json ToJson(const Cluster& cluster);
Json ToJson(const ReceivedAlert& alert);

template <typename List>
Json ListOf(const List& values) {
  Json list = Json::array();
  for (const auto& value : values) list.push_back(ToJson(value));
  return list;
}

Json ArchiveToJson(const Backups& backups) {
  const archive::Standing& archive = *backups.archive;
  Json copies = Json::array();
  for (const auto& [name, covered] : backups.archive_copied) {
    copies.push_back({{"destination", name}, {"covered", TimeOrNull(covered)}});
  }
  Json spans = Json::array();
  for (const auto& span : archive.kept ? archive.kept->spans : decltype(archive.kept->spans)()) {
    spans.push_back({{"from", FormatTime(span.from)}, {"to", FormatTime(span.to)}});
  }
  return {{"following", archive.is_following},
          {"trouble", archive.trouble},
          {"covered", TimeOrNull(archive::RestorableUntil(archive))},
          {"revision", archive.recorded.revision},
          {"restorable", std::move(spans)},
          {"holes", archive.kept ? Json(archive.kept->holes) : Json(nullptr)},
          {"copies", std::move(copies)}};
}

Json ToJson(const Backups& backups) {
  Json drills = Json::array();
  for (const drill::DrillReceipt& drill : backups.drills) drills.push_back(ToJson(drill));
  Json stored = Json::array();
  for (const backup::Brief& backup : backups.backups()) stored.push_back(ToJson(backup, backups));
  Json jobs = Json::array();
  for (const backup::Job& job : backups.jobs) jobs.push_back(backup::ToJson(job));
  return {
      {"unreadable", backups.unreadable},
      {"saved", TimeOrNull(backups.saved)},
      {"saved_elsewhere", TimeOrNull(backups.saved_elsewhere)},
      {"objective_seconds", backups.objective ? Json(backups.objective->count()) : Json(nullptr)},
      {"next_run", TimeOrNull(backups.next_run)},
      {"stored_bytes", backups.stored_bytes},
      {"free_bytes", OrNull(backups.free_bytes)},
      {"damaged", backups.damaged},
      {"backups", std::move(stored)},
      {"destinations", ListOf(backups.destinations)},
      {"archive", backups.archive ? ArchiveToJson(backups) : Json(nullptr)},
      {"jobs", std::move(jobs)},
      {"drills", std::move(drills)}};
}

Json IncidentsToJson(const Cluster& cluster) {
  Json list = Json::array();
  for (const diagnosis::Incident& incident : cluster.incidents) {
    Json backups = Json::array();
    for (const backup::Brief* each : health::ListBackupsFor(cluster, incident))
      backups.push_back(each->id);
    list.push_back({{"id", incident.id},
                    {"began", FormatTime(incident.began)},
                    {"ended", TimeOrNull(incident.ended)},
                    {"worst", ToJson(incident.worst)},
                    {"events", ListOf(incident.events)},
                    {"backups", std::move(backups)}});
  }
  return list;
}

Json ToJson(const Cluster& cluster) {
  Json json{{"name", cluster.name},
            {"state", StateName(cluster.state)},
            {"findings", ListOf(cluster.findings)},
            {"unusual", cluster.unusual},
            {"cluster_id", cluster.id ? Json(FormatId(*cluster.id)) : Json(nullptr)},
            {"voters", cluster.listed ? Json(cluster.voters) : Json(nullptr)},
            {"voters_reachable", cluster.listed ? Json(cluster.voters_reachable) : Json(nullptr)},
            {"voters_working", cluster.listed ? Json(cluster.voters_working) : Json(nullptr)},
            {"quorum_read", OrNull(cluster.quorum_read)},
            {"alarms", cluster.alarms},
            {"members", ListOf(cluster.members)},
            {"incidents", IncidentsToJson(cluster)},
            {"events", ListOf(cluster.events)},
            {"elections", ListOf(cluster.elections)}};
  if (cluster.maintenance) {
    json["maintenance"] = {{"member", cluster.maintenance->member},
                           {"member_id", FormatId(cluster.maintenance->member_id)},
                           {"started", FormatTime(cluster.maintenance->started)},
                           {"until", FormatTime(cluster.maintenance->until)}};
  }
  if (cluster.consistency) {
    json["consistency"] = {{"finished", TimeOrNull(cluster.consistency->finished)},
                           {"compared", cluster.consistency->compared},
                           {"mismatched", cluster.consistency->mismatched}};
  }
  if (cluster.recovery) json["recoverability"] = health::ToJson(*cluster.recovery);
  if (cluster.backups) json["backups"] = ToJson(*cluster.backups);
  return json;
}

Json ToJson(const ReceivedAlert& alert) {
  return {{"at", FormatTime(alert.at)},
          {"alertname", alert.alertname},
          {"cluster", alert.cluster},
          {"firing", alert.firing},
          {"decision", alert.decision},
          {"reason", alert.reason},
          {"job", alert.job}};
}

}  // namespace

Json ToJson(const Model& model) {
  bool all_right = true;
  for (const Cluster& cluster : model.clusters) {
    all_right =
        all_right && cluster.state == State::kOk && !cluster.NeedsAttention(health::kBackups);
  }
  return {{"at", FormatTime(model.at)},
          {"took_seconds", ToSeconds(model.took)},
          {"all_right", all_right},
          {"clusters", ListOf(model.clusters)},
          {"alerts", ListOf(model.alerts)}};
}

}  // namespace warden::page

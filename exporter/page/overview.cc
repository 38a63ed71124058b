#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

struct Counts {
  std::size_t by_state[4] = {};
  std::size_t backups = 0;  // clusters whose backups need attention
  std::size_t overdue = 0;  // that have no backup, or an old one
  std::size_t quarantined = 0;
  std::size_t copies_failing = 0;  // destinations
};

Counts CountAll(const Model& model) {
  Counts counts;
  for (const Cluster& cluster : model.clusters) {
    ++counts.by_state[static_cast<std::size_t>(cluster.state)];
    if (cluster.NeedsAttention(health::kBackups)) ++counts.backups;
    counts.overdue += std::ranges::any_of(cluster.findings, [](const Finding& finding) {
      return finding.alert == "EtcdBackupTooOld" || finding.alert == "EtcdBackupMissing";
    });
    if (!cluster.backups) continue;
    counts.quarantined += cluster.backups->CountQuarantined();
    counts.copies_failing += static_cast<std::size_t>(std::ranges::count_if(
        cluster.backups->destinations, [](const offsite::DestinationSubject& each) {
          return each.state.last_attempt && !each.state.up();
        }));
  }
  return counts;
}

// A number with what it counts; it leads to what is counted, if there is any.
Html Figure(std::size_t count, const Html& words, const std::string& state, const Reader& reader) {
  const Html text = Tag("b", std::to_string(count)) + " " + words;
  if (count == 0 || state.empty())
    return Tag("li", {{"class", count == 0 ? "none" : "some"}}, text);
  Attributes link = {{"href", "./?state=" + state}};
  if (reader.state == state) link.push_back({"aria-current", "true"});
  return Tag("li", {{"class", "some"}}, Tag("a", link, text));
}

Html LastDrill(const Model& model, WallTime now) {
  const drill::DrillReceipt* last = nullptr;
  bool configured = false;
  for (const Cluster& cluster : model.clusters) {
    if (!cluster.backups) continue;
    configured = configured || cluster.backups->drill_plan.has_value();
    const drill::DrillReceipt* drill = cluster.backups->LastDrill();
    if (drill && (!last || drill->finished > last->finished)) last = drill;
  }
  if (last == nullptr) return configured ? Tag("li", "no drill yet") : Html();
  const Html mark = DrillMark(*last);
  return Tag("li", {{"class", "some"}},
             "last drill " + mark + " " + RelativeTime(last->finished, now));
}

Html Figures(const Model& model, const Reader& reader) {
  const Counts counts = CountAll(model);
  Html items;
  for (const State state : {State::kOk, State::kDegraded, State::kDown, State::kUnknown}) {
    const std::size_t count = counts.by_state[static_cast<std::size_t>(state)];
    if (count == 0 && state == State::kUnknown) continue;
    const bool has_notes =
        state == State::kOk && std::ranges::any_of(model.clusters, [](const Cluster& each) {
          return each.state == State::kOk && each.HasNotes();
        });
    items += Figure(count, has_notes ? Mark("note", "ok") : StateMark(state),
                    std::string(StateName(state)), reader);
  }
  items += Figure(counts.backups, "with backup problems", "backups", reader);
  if (counts.overdue > 0) items += Figure(counts.overdue, "without a current backup", "", reader);
  if (counts.quarantined > 0) {
    items += Figure(counts.quarantined,
                    counts.quarantined == 1 ? "backup in quarantine" : "backups in quarantine", "",
                    reader);
  }
  if (counts.copies_failing > 0) {
    items += Figure(counts.copies_failing,
                    counts.copies_failing == 1 ? "destination failing" : "destinations failing", "",
                    reader);
  }
  items += LastDrill(model, reader.now);
  return Tag("ul", {{"class", "figures"}, {"aria-label", "Summary"}}, items);
}

// Without scripts it asks the server for a name or a part of one; with them it filters as one
// types.
Html Filter(const Reader& reader) {
  const Html field =
      Tag("label", {{"for", "filter"}}, "Cluster name") + Tag("input",
                                                              {{"id", "filter"},
                                                               {"name", "cluster"},
                                                               {"type", "search"},
                                                               {"value", reader.cluster},
                                                               {"autocomplete", "off"},
                                                               {"spellcheck", "false"}},
                                                              {});
  Html form = field + Tag("button", {{"type", "submit"}}, "Show");
  if (!reader.cluster.empty() || !reader.state.empty()) {
    form += Tag("a", {{"href", "./"}}, "Show all");
  }
  return Tag("form", {{"class", "filter"}, {"method", "get"}, {"action", "./"}, {"role", "search"}},
             form);
}

Html Database(const Cluster& cluster) {
  const Member* fullest = nullptr;
  for (const Member& member : cluster.members) {
    if (!member.status) continue;
    if (!fullest || member.status->db_bytes > fullest->status->db_bytes) fullest = &member;
  }
  if (fullest == nullptr) return "unknown";
  const auto bytes = static_cast<std::uint64_t>(fullest->status->db_bytes);
  if (!fullest->quota.bytes) return FormatBytes(bytes);
  return FormatBytes(bytes) + " (" + std::to_string(bytes * 100 / *fullest->quota.bytes) + " %)";
}

std::string Versions(const Cluster& cluster) {
  std::vector<std::string> versions;
  for (const Member& member : cluster.members) {
    if (!member.status) continue;
    if (std::ranges::find(versions, member.status->version) == versions.end()) {
      versions.push_back(member.status->version);
    }
  }
  std::ranges::sort(versions);
  return versions.empty() ? "unknown" : Several(versions, 3);
}

Html Attention(const Cluster& cluster) {
  std::vector<std::string> texts;
  for (const Finding& finding : cluster.findings) {
    if (finding.severity >= Severity::kWarning) texts.push_back(finding.found);
  }
  if (texts.empty()) return "";
  constexpr std::size_t kBytesMax = 160;
  std::string text = ToSingleLine(texts.front(), kBytesMax);
  if (texts.size() > 1) text += " (and " + std::to_string(texts.size() - 1) + " more)";
  return text;
}

Html Voters(const Cluster& cluster) {
  if (cluster.voters == 0) return "unknown";
  return std::to_string(cluster.voters_working) + " of " + std::to_string(cluster.voters);
}

Html Saved(const Cluster& cluster, WallTime now) {
  if (!cluster.backups) return "not configured";
  if (!cluster.backups->unreadable.empty()) return "unknown";
  if (!cluster.backups->saved && !cluster.backups->saved_elsewhere) return "none";
  return SavedTimes(*cluster.backups, now);
}

Html Row(const Cluster& cluster, std::span<const Column> columns, WallTime now) {
  const Member* leader = cluster.Leader();
  const Html cells[] = {
      RecoveryMark(cluster), Voters(cluster),   leader != nullptr ? leader->Label() : "unknown",
      Versions(cluster),     Database(cluster), Saved(cluster, now),
      Attention(cluster)};
  Html row =
      HeadCell(Tag("a", {{"href", LinkTo(cluster)}}, cluster.name) + " " + StateMark(cluster));
  for (std::size_t i = 0; i < std::size(cells); ++i) row += Cell(columns[i + 1], cells[i]);
  return Tag("tr", {{"id", "row-" + cluster.name}, {"role", "row"}, {"data-name", cluster.name}},
             row);
}

// The state of a cluster, the worst first.
enum class Condition { kDown, kRefusesWrites, kDegraded, kBackups, kRight };

Condition ConditionOf(const Cluster& cluster) {
  if (cluster.state == State::kDown) return Condition::kDown;
  // Either alarm stops the writes of all members.
  if (!cluster.alarms.empty()) return Condition::kRefusesWrites;
  if (cluster.state != State::kOk) return Condition::kDegraded;
  return cluster.NeedsAttention(health::kBackups) ? Condition::kBackups : Condition::kRight;
}

}  // namespace

bool HasPlannedAbsence(const Cluster& cluster) {
  return cluster.maintenance && cluster.voters_working < cluster.voters;
}

bool IsUnreachable(const Cluster& cluster) {
  constexpr std::string_view kAlert = "EtcdClusterUnreachable";
  return std::ranges::count(cluster.findings, kAlert, &Finding::alert) > 0;
}

std::string HeadlineOf(const Cluster& cluster) {
  const std::string working =
      cluster.name + (HasPlannedAbsence(cluster) ? " is in maintenance" : " is healthy");
  switch (ConditionOf(cluster)) {
    case Condition::kDown:
      return cluster.name + (IsUnreachable(cluster) ? " is unreachable"
                                                    : " has no quorum and is rejecting writes");
    case Condition::kRefusesWrites:
      return cluster.name + " is rejecting writes (alarm: " + Join(cluster.alarms, ", ") + ")";
    case Condition::kBackups:
      return working + ", but its backups need attention";
    case Condition::kRight:
      return working + (cluster.HasNotes() ? ", with notes" : "");
    case Condition::kDegraded:
      break;
  }
  return cluster.name + " needs attention";
}

std::string Headline(const Model& model) {
  const std::size_t all = model.clusters.size();
  if (all == 0) return "No clusters configured";
  if (all == 1) return HeadlineOf(model.clusters.front());
  std::size_t counts[5] = {};
  for (const Cluster& cluster : model.clusters) {
    ++counts[static_cast<std::size_t>(ConditionOf(cluster))];
  }
  const auto of = [&](Condition condition) { return counts[static_cast<std::size_t>(condition)]; };
  const std::size_t needing = all - of(Condition::kRight);
  const auto planned = std::ranges::count_if(model.clusters, HasPlannedAbsence);
  if (needing == 0 && planned > 0) {
    return std::to_string(planned) + " of " + Count(all, "cluster") + " in maintenance";
  }
  if (needing == 0 && std::ranges::any_of(model.clusters, &Cluster::HasNotes)) {
    return "All " + Count(all, "cluster") + " are healthy, with notes";
  }
  if (needing == 0) return "All " + Count(all, "cluster") + " are healthy";
  const bool one = needing == 1;
  std::string text = std::to_string(needing) + " of " + Count(all, "cluster") +
                     (one ? " needs attention" : " need attention");
  std::vector<std::string> worst;
  if (const std::size_t down = of(Condition::kDown); down > 0) {
    worst.push_back(std::to_string(down) + (down == 1 ? " is down" : " are down"));
  }
  if (const std::size_t refusing = of(Condition::kRefusesWrites); refusing > 0) {
    worst.push_back(std::to_string(refusing) +
                    (refusing == 1 ? " is rejecting writes" : " are rejecting writes"));
  }
  if (of(Condition::kBackups) == needing) worst.emplace_back("backups only");
  return worst.empty() ? text : text + ": " + Join(worst, ", ");
}

Html ClusterTable(const std::vector<const Cluster*>& clusters, const Reader& reader) {
  const Table table{.id = "clusters",
                    .caption = "Clusters by severity",
                    .columns = {{"Cluster"},
                                {"Recoverable"},
                                {"Voting members"},
                                {"Leader"},
                                {"Version"},
                                {"Database"},
                                {"Latest backup"},
                                {"Problem", Column::Kind::kLong}}};
  Html rows;
  for (const Cluster* cluster : clusters) rows += Row(*cluster, table.columns, reader.now);
  return MakeTable(table, rows);
}

Html Overview(const Model& model, const Reader& reader) {
  Html html = Tag("h1", Headline(model));
  if (model.clusters.size() > 1) html += FleetAnswers(model) + Figures(model, reader);
  if (model.clusters.size() > kShownInFull || !reader.state.empty()) html += Filter(reader);
  return html;
}

}  // namespace warden::page

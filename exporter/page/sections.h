// The parts of the page, one source file each; of use to page.cc and tests only. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/page/html.h"
#include "exporter/page/model.h"
#include "exporter/page/page.h"

namespace warden::page {

// document.cc: the frame around what is in `main`.
struct Frame {
  std::string title;
  std::string base;     // leads to the status page from here: "" or "../"
  std::string version;  // of the program; empty: not told
  std::string user;     // who reads; empty: nobody in particular
  std::optional<WallTime> at;
  WallTime now{};
  std::optional<View> view = {};
  std::string cluster = {};  // stays selected in the navigation bar
  bool is_manual = false;
};
std::string FrameDocument(const Frame& frame, const Html& main);

// marks.cc: small things that say how something is: by a word, with a shape beside it.
Html Mark(std::string_view kind, std::string_view word);
Html DrillMark(const drill::DrillReceipt& drill);
Html StateMark(State state);
Html StateMark(const Cluster& cluster);  // not green while the cluster has notes
Html SeverityMark(Severity severity);
std::string_view WordOf(Severity severity);  // "critical", "warning", "note", "unknown"
// Shows the commands in a remedy as code.
Html WithCode(std::string_view text);
Html FindingList(const Cluster& cluster, WallTime now);
// <time> with the time as people say it.
Html RelativeTime(WallTime time, WallTime now);  // "5 min ago", the other as a tool tip
Html FullTime(WallTime time, WallTime now);      // "5 min ago", and the other below
// Shows a backup::Trigger's description in the manual's words. The JSON keeps the older "by hand".
std::string TriggerLabel(const std::string& description);
// "alice", "alice and bob", "alice, bob and 3 more".
std::string Several(const std::vector<std::string>& names, std::size_t shown);
// When the newest backup was taken here, and a newer one that another warden says it has.
Html SavedTimes(const Backups& backups, WallTime now);
// A table in a region of its own, which scrolls if it has to; on a narrow page each row is a card.
// `id` is unique.
struct Column {
  enum class Kind { kText, kNumber, kLong };
  std::string_view name;
  Kind kind = Kind::kText;
};
struct Table {
  std::string id;
  std::string caption;
  std::vector<Column> columns;
};
Html MakeTable(const Table& table, const Html& rows);
// One cell of such a table.
Html Cell(const Column& column, const Html& content);
Html HeadCell(const Html& content);
// Term and description.
Html Fact(std::string_view term, const Html& description);
// What can be opened. `label` says more than the summary to those who hear it; empty: it says
// enough.
Html Details(const std::string& id, const Html& summary, const Html& content,
             const std::string& label = {});
// "./?cluster=prod", "backups?cluster=prod"
std::string LinkTo(const Cluster& cluster, View view = View::kOverview);

// layout.cc: the building blocks of the views.
Html Panel(const Html& heading, const Html& content);
Html Hint(const Html& text);
Html FactList(const Html& facts);
Html BackupsNotConfigured();
// The shell command for this cluster, as it must be typed where the daemon is deployed.
Html CommandBlock(Invocation invocation, const Cluster& cluster);
// A list with one line per item, which expands to the item's details. Narrow screens hide the minor
// columns, so the details must repeat them.
struct ListColumn {
  std::string_view name;
  bool is_minor = false;
};
struct ListRow {
  std::string id;
  std::vector<Html> cells;  // without links, because a click expands the row
  Html remark = {};         // a second line for what must not be overlooked, such as an error
  Html details = {};
  bool is_open = false;
};
// `kind` selects the column widths in page.css.
Html ExpandableList(std::string_view kind, const Cluster& cluster,
                    const std::vector<ListColumn>& columns, const std::vector<ListRow>& rows);

// answers.cc: "Is etcd healthy?" and "Could I recover right now?"
Html Answers(const Cluster& cluster);
Html FleetAnswers(const Model& model);  // there must be a cluster
Html RecoveryMark(const Cluster& cluster);

// overview.cc: what a person needs first.
std::string Headline(const Model& model);
std::string HeadlineOf(const Cluster& cluster);
// A planned absence needs no attention, but the cluster is not healthy either.
bool HasPlannedAbsence(const Cluster& cluster);
bool IsUnreachable(const Cluster& cluster);
Html Overview(const Model& model, const Reader& reader);
Html ClusterTable(const std::vector<const Cluster*>& clusters, const Reader& reader);

// The overview of one cluster. `alone`: the page's heading is already about this cluster.
Html ClusterSection(const Cluster& cluster, const Reader& reader, bool alone);  // cluster.cc
Html IncidentsPart(const Cluster& cluster, WallTime now);                       // incidents.cc
Html RecoveryPart(const Cluster& cluster, WallTime now);                        // recovery.cc
Html MembersPart(const Cluster& cluster, WallTime now);                         // members.cc
Html DatabasePart(const Cluster& cluster, WallTime now);                        // database.cc
Html HistoryPart(const Cluster& cluster, WallTime now);                         // history.cc

// The other views, and a one-line summary of each. The cluster must have backups configured.
// backups.cc
Html BackupsPart(const Cluster& cluster, const Reader& reader);  // on the overview
Html BackupsView(const Cluster& cluster, const Reader& reader);
Html BackupsSummary(const Cluster& cluster, const Reader& reader);
// backup_list.cc
Html BackupList(const Cluster& cluster, const Reader& reader);
Html TakeForm(const Cluster& cluster, const Reader& reader);
Html BackupLink(const Cluster& cluster, const std::string& id);  // plain text if it is gone
// timeline.cc
Html Timeline(const Cluster& cluster, WallTime now);
Html TimelineSymbols();  // what timelines refer to; once in a page
// events.cc
Html JobsView(const Cluster& cluster, const Reader& reader);
Html JobsSummary(const Cluster& cluster, const Reader& reader);
Html AlertsPart(const Model& model, WallTime now);  // of all clusters
// drills.cc
Html DrillsView(const Cluster& cluster, const Reader& reader);
Html DrillsSummary(const Cluster& cluster, const Reader& reader);
// changes.cc
Html KeysView(const Cluster& cluster, const Reader& reader);
Html KeysSummary(const Cluster& cluster, const Reader& reader);

// views.cc: any view except the overview. `cluster` null: the reader has yet to choose one.
std::string TitleOf(View view, const Cluster* cluster);
Html ViewContent(const Model& model, const Cluster* cluster, const Reader& reader);

}  // namespace warden::page

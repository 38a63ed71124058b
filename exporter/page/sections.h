// The parts of the page, one source file each; of use to page.cc and tests only. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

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
// "./?cluster=prod"
std::string LinkTo(const Cluster& cluster);

// overview.cc: what a person needs first.
std::string Headline(const Model& model);
std::string HeadlineOf(const Cluster& cluster);
Html Overview(const Model& model, const Reader& reader);
Html ClusterTable(const std::vector<const Cluster*>& clusters, const Reader& reader);

// cluster.cc, incidents.cc, members.cc, history.cc, changes.cc, backups.cc, timeline.cc, events.cc:
// one cluster.
Html ClusterSection(const Cluster& cluster, const Reader& reader, bool alone);
Html IncidentsPart(const Cluster& cluster, WallTime now);
Html RecoveryPart(const Cluster& cluster, WallTime now);  // recovery.cc
Html MembersTable(const Cluster& cluster, WallTime now);
Html HistoryPart(const Cluster& cluster, WallTime now);
Html ChangesPart(const Cluster& cluster, const Reader& reader);
Html BackupsPart(const Cluster& cluster, const Reader& reader, bool alone);
Html Timeline(const Cluster& cluster, WallTime now);
Html TimelineSymbols();  // what timelines refer to; once in a page
Html JobsPart(const Cluster& cluster, WallTime now);
Html DrillsPart(const Cluster& cluster, WallTime now);
// events.cc: of all clusters.
Html AlertsPart(const Model& model, WallTime now);

}  // namespace warden::page

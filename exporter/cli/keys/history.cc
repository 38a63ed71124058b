// `keys history`: lists the changes of keys, or their deletions as incidents.
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <ostream>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/key_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/history/deletions.h"
#include "exporter/history/events.h"

namespace warden::cli {
namespace {

struct KeysHistoryFlags {
  SelectorFlags selector;
  history::Period period;
  std::size_t limit = 100;
  bool deleted = false;
  EncryptionFlag encryption;
  HistorySourceFlags past;
  FormatFlag format;
};

// The flags that make a suggested command read the same history.
using SourceArguments = std::vector<std::string>;

// If there is something to restore, a live snapshot is kept, because a compaction can discard the
// history before the user runs the suggested command.
SourceArguments PrepareSuggestions(const KeysHistoryFlags& flags, HistorySource& source,
                                   bool has_results) {
  if (source.live && has_results && source.live->KeepIfFew())
    return {"--from", source.live->path()};
  return flags.past.Arguments();
}

std::string DescribeFields(const history::Event& event) {
  constexpr std::size_t kFieldsShown = 3;
  if (event.kind == history::Event::Kind::kDeleted) return "";
  if (event.is_encrypted) return "encrypted";
  if (!event.fields) return FormatBytes(event.value_bytes);
  std::vector<std::string> shown = *event.fields;
  if (shown.size() > kFieldsShown) {
    shown.resize(kFieldsShown);
    shown.push_back("and " + std::to_string(event.fields->size() - kFieldsShown) + " more");
  }
  return shown.empty() ? "no field" : Join(shown, ", ");
}

bool WritesVersion(const history::Event& event) {
  return event.kind == history::Event::Kind::kCreated ||
         event.kind == history::Event::Kind::kChanged;
}

// Returns nothing for a key that cannot be passed as an argument.
std::string FormatRestoreCommand(const Console& console, const SourceArguments& source,
                                 const std::string& key, std::int64_t revision) {
  if (mvcc::PrintableKey(key) != key || key.starts_with('-')) return "";
  Invocation restore{"keys restore", {key, "--at-revision", std::to_string(revision), "--changed"}};
  for (const std::string& word : source) restore.arguments.push_back(word);
  return console.printer(restore);
}

// Returns the revision of the version that the last event replaced, or else created.
std::int64_t FindPreviousVersion(const std::vector<history::Event>& events) {
  std::int64_t current = 0;
  std::int64_t previous = 0;
  bool is_deleted = false;
  for (const history::Event& each : events) {
    if (each.key != events.back().key) continue;
    const bool is_created = each.kind == history::Event::Kind::kCreated;
    // Controllers keep writing an object while it terminates.
    if (is_deleted && !is_created) continue;
    if (current == 0) current = is_created ? each.revision : each.revision - 1;
    previous = current;
    is_deleted = !WritesVersion(each);
    if (!is_deleted) current = each.revision;
  }
  return previous;
}

void SuggestRestore(Console& console, const KeysHistoryFlags& flags, const SourceArguments& source,
                    const std::vector<history::Event>& events) {
  if (events.empty() || flags.format.format() == Format::kJson) return;
  const std::string& key = events.back().key;
  const std::int64_t revision = FindPreviousVersion(events);
  const std::string command = FormatRestoreCommand(console, source, key, revision);
  if (command.empty()) return;
  if (console.is_screen()) {
    Invocation show{"keys show", {key, "--at-revision", std::to_string(revision)}};
    for (const std::string& word : source) show.arguments.push_back(word);
    console.out << "\nTo see a version or preview restoring it, pass its revision:\n  "
                << console.printer(show) << "\n  " << command << "\n";
  } else {
    // Scripts read the table from stdout.
    Note(console, "to preview restoring a version, pass its revision: `" + command + "`");
  }
}

// Revisions repeat after a cluster restore, so an earlier timeline gets no commands.
void PrintEvents(Console& console, const KeysHistoryFlags& flags, const SourceArguments& source,
                 const history::Events& found, bool is_latest_timeline) {
  const Format format = flags.format.format();
  std::vector<Row> rows;
  Json json = Json::array();
  for (const history::Event& each : found.events) {
    const std::string key = mvcc::PrintableKey(each.key);
    std::optional<WallTime> at;
    if (each.time) at = history::RoundUpChangeTime(*each.time);
    const std::string time = at ? FormatTime(*at) : "unknown";
    rows.push_back({(each.is_late ? "before " : "") + time, std::to_string(each.revision),
                    std::string(EventName(each.kind)), FormatName(console, key),
                    DescribeFields(each), each.manager});
    const bool has_command = format == Format::kJson && is_latest_timeline && WritesVersion(each);
    const std::string command =
        has_command ? FormatRestoreCommand(console, source, each.key, each.revision) : "";
    json.push_back({{"time", TimeOrNull(at)},
                    {"time_is_late", each.is_late},
                    {"revision", each.revision},
                    {"change", EventName(each.kind)},
                    {"key", key},
                    {"value_bytes", each.value_bytes},
                    {"encrypted", each.is_encrypted},
                    {"fields", each.fields ? Json(*each.fields) : Json()},
                    {"manager", each.manager},
                    {"command", command}});
  }
  Print(
      console, format,
      {"TIME", "REVISION", "CHANGE", "KEY", console.is_screen() ? "WRITTEN" : "FIELDS", "MANAGER"},
      rows, json);
  if (found.may_have_more) Note(console, "there may be earlier changes; raise --limit to see them");
  if (found.events.empty()) Note(console, "no changes to these keys found in this period");
  if (is_latest_timeline) SuggestRestore(console, flags, source, found.events);
}

// Whether every deleted object exists again. Objects that controllers recreated can lack data, so
// at least one must have been restored.
bool IsResolved(const deletions::DeletionIncident& incident) {
  return !incident.tenant.empty() && !incident.is_unfinished && incident.restored > 0 &&
         incident.deleted_again == 0 && incident.missing == 0;
}

Json IncidentToJson(const deletions::DeletionIncident& incident, bool has_times,
                    const std::string& command) {
  const auto time_if_known = [&](WallTime at) {
    return TimeOrNull(has_times ? std::optional(at) : std::nullopt);
  };
  Json prefixes = Json::object();
  for (const auto& [prefix, each] : incident.resources) prefixes[prefix] = each.keys;
  return {{"id", incident.id},
          {"began", time_if_known(incident.began)},
          {"ended", time_if_known(incident.ended)},
          {"description", incident.Describe()},
          {"keys", incident.keys},
          {"restored", incident.restored},
          {"deleted_again", incident.deleted_again},
          {"routine", incident.is_routine},
          {"unfinished", incident.is_unfinished},
          {"weight", incident.is_routine ? 0 : incident.Weight()},
          {"namespaces", incident.namespaces},
          {"prefixes", std::move(prefixes)},
          {"revision_before", incident.first_revision - 1},
          {"last_revision", incident.last_revision},
          {"command", command}};
}

// The table lists the most severe incidents first, and JSON lists them chronologically.
void PrintIncidents(Console& console, const KeysHistoryFlags& flags, const SourceArguments& source,
                    bool has_selection, history::Incidents incidents) {
  const Format format = flags.format.format();
  std::vector<deletions::DeletionIncident>& all = incidents.all;
  deletions::SortByWeight(all);
  const auto is_routine = std::mem_fn(&deletions::DeletionIncident::is_routine);
  if (format != Format::kJson && !has_selection && std::erase_if(all, is_routine) > 0) {
    Note(console, "routine deletions are hidden; specify a type or namespace to see them");
  }
  if (all.size() > flags.limit) {
    Note(console,
         Count(all.size() - flags.limit, "smaller incident") + " not shown; raise --limit");
    all.resize(flags.limit);
  }
  const auto restore_command = [&](const deletions::DeletionIncident& incident) {
    Invocation restore = incident.RestoreCommand();
    for (const std::string& word : source) restore.arguments.push_back(word);
    return console.printer(restore);
  };
  std::vector<Row> rows;
  rows.reserve(all.size());
  for (const deletions::DeletionIncident& each : all) {
    rows.push_back({each.id, incidents.has_times ? FormatTime(each.began) : "unknown",
                    each.keys == 1 ? FormatName(console, each.Describe()) : each.Describe(),
                    each.DescribeState()});
  }
  std::string advice;
  if (!all.empty() && !all.front().is_routine && !IsResolved(all.front())) {
    advice = std::string(all.front().is_unfinished
                             ? "If this is a mistake, restore now: that also stops the deletion.\n"
                             : "") +
             "To preview restoring the first incident:\n  " + restore_command(all.front()) + "\n";
  }
  std::ranges::sort(all, {}, &deletions::DeletionIncident::first_revision);
  Json json = Json::array();
  for (const deletions::DeletionIncident& each : all) {
    json.push_back(IncidentToJson(each, incidents.has_times, restore_command(each)));
  }
  Print(console, format,
        {"INCIDENT", console.is_screen() ? "STARTED" : "BEGAN", "DELETED", "STATE"}, rows, json);
  if (console.is_screen() && rows.empty()) console.out << "No deletions found in this period.\n";
  if (console.is_screen() && !advice.empty()) console.out << "\n";
  if (format != Format::kJson) console.out << advice;
}

Status RunKeysHistory(Console& console, const KeysHistoryFlags& flags) {
  WARDEN_ASSIGN_OR_RETURN(kubernetes::Selector selector, flags.selector.Read());
  WARDEN_ASSIGN_OR_RETURN(const kubernetes::EncryptionKeys encryption, flags.encryption.Read());
  WARDEN_ASSIGN_OR_RETURN(const auto source, flags.past.Open(console));
  WARDEN_ASSIGN_OR_RETURN(const auto log,
                          history::OpenChangeLog(source->request, flags.period, source->env()));
  WARDEN_RETURN_IF_ERROR(history::DefineTypes(*log, encryption, selector));
  kubernetes::NameCheck names(selector);
  if (flags.deleted) {
    WARDEN_ASSIGN_OR_RETURN(history::Incidents incidents,
                            history::ListIncidents(*log, selector, encryption));
    const SourceArguments arguments = PrepareSuggestions(flags, *source, !incidents.all.empty());
    PrintIncidents(console, flags, arguments, !selector.empty(), std::move(incidents));
  } else {
    WARDEN_ASSIGN_OR_RETURN(const history::Events events,
                            history::ListEvents(*log, selector, encryption, flags.limit));
    const SourceArguments arguments = PrepareSuggestions(flags, *source, !events.events.empty());
    PrintEvents(console, flags, arguments, events, log->is_latest_timeline());
    for (const history::Event& each : events.events) names.See(each.key);
  }
  Status name_check = history::CheckNames(*log, std::move(names));
  WARDEN_RETURN_IF_ERROR(source->Finish(*log));
  return name_check;
}

}  // namespace

Run DeclareKeysHistory(CLI::App& app) {
  auto flags = std::make_shared<KeysHistoryFlags>();
  flags->selector.Declare(app, "List changes to");
  app.add_flag("--deleted", flags->deleted,
               "List deletions grouped into incidents, most severe first; omits events, leased "
               "keys and finished pods");
  DeclarePeriod(app, flags->period, "Default: the start of the archive");
  DeclareLimit(app, flags->limit,
               "Maximum number of changes (most recent) or incidents (most severe) to show");
  flags->encryption.Declare(app);
  flags->past.Declare(app);
  flags->format.Declare(app);
  app.footer(
      "Reads the archive, so it works without a running cluster. Lists all keys unless you\n"
      "select some, and never prints values. Exits with 1 if part of the archive is corrupt.\n"
      "\n"
      "Without backups, it reads the live cluster's history since its last compaction, and keeps\n"
      "that snapshot for `keys restore`.");
  return [flags](Console& console) { return ExitCode(console, RunKeysHistory(console, *flags)); };
}

}  // namespace warden::cli

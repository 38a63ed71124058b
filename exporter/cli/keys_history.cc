// `keys history`: lists the changes of keys, or their deletions as incidents.
#include <algorithm>
#include <memory>
#include <ostream>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/key_flags.h"
#include "exporter/cli/output.h"
#include "exporter/history/deletions.h"
#include "exporter/history/events.h"
#include "exporter/kubernetes/resource.h"

namespace warden::cli {
namespace {

struct KeysHistoryFlags {
  SelectorFlags selector;
  history::Period period;
  std::size_t limit = 100;
  bool deleted = false;
  EncryptionFlag encryption;
  PastFlags past;
  ConfigFlags config;
  FormatFlag format;
};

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

void PrintEvents(Console& console, Format format, const history::Events& found) {
  std::vector<Row> rows;
  Json json = Json::array();
  for (const history::Event& each : found.events) {
    const std::string key = mvcc::PrintableKey(each.key);
    const std::string time = each.time ? Absolute(*each.time) : "unknown";
    rows.push_back({(each.is_late ? "before " : "") + time, std::to_string(each.revision),
                    std::string(EventName(each.kind)), key, DescribeFields(each), each.manager});
    json.push_back({{"time", TimeOrNull(each.time)},
                    {"time_is_late", each.is_late},
                    {"revision", each.revision},
                    {"change", EventName(each.kind)},
                    {"key", key},
                    {"value_bytes", each.value_bytes},
                    {"encrypted", each.is_encrypted},
                    {"fields", each.fields ? Json(*each.fields) : Json()},
                    {"manager", each.manager}});
  }
  Print(console, format, {"TIME (UTC)", "REVISION", "CHANGE", "KEY", "FIELDS", "MANAGER"}, rows,
        json);
  if (found.may_have_more) Note(console, "there may be earlier changes; raise --limit to see them");
  if (found.events.empty()) Note(console, "no change of these keys is known in this period");
}

// Routine deletions give way first.
void KeepNewestIncidents(Console& console, std::size_t limit, std::vector<archive::Incident>& all) {
  if (all.size() <= limit) return;
  std::size_t surplus = all.size() - limit;
  Note(console,
       Count(surplus, "incident") + " left out, the routine and the oldest first; raise --limit");
  for (const bool only_routine : {true, false}) {
    std::erase_if(all, [&](const archive::Incident& each) {
      return surplus > 0 && (each.is_routine() || !only_routine) && surplus-- > 0;
    });
  }
}

void PrintIncidents(Console& console, Format format, const history::Incidents& incidents,
                    const std::string& source) {
  std::vector<Row> rows;
  Json json = Json::array();
  std::string command;
  WallTime chosen_end{Seconds(-3600)};
  for (const archive::Incident& each : incidents.all) {
    const auto known = [&](WallTime at) {
      return TimeOrNull(incidents.has_times ? std::optional(at) : std::nullopt);
    };
    rows.push_back({incidents.has_times ? Absolute(each.began) : "unknown", each.Describe(),
                    std::to_string(each.first_revision - 1)});
    json.push_back({{"began", known(each.began)},
                    {"ended", known(each.ended)},
                    {"description", each.Describe()},
                    {"keys", each.keys},
                    {"routine", each.is_routine()},
                    {"namespaces", each.namespaces},
                    {"prefixes", each.prefixes},
                    {"revision_before", each.first_revision - 1},
                    {"last_revision", each.last_revision},
                    {"command", each.RestoreCommand(source)}});
    // A volume with the policy Delete follows its claim after some seconds.
    const bool follows_claim = each.namespaces.empty() && each.prefixes.size() == 1 &&
                               each.prefixes.contains(std::string(kubernetes::kVolumes)) &&
                               each.began - chosen_end <= archive::kIncidentPause;
    if (each.is_routine() || follows_claim) continue;
    command = each.RestoreCommand(source);
    chosen_end = each.ended;
  }
  Print(console, format, {"BEGAN (UTC)", "DELETED", "REVISION BEFORE"}, rows, json);
  if (format == Format::kJson || command.empty()) return;
  console.out << "To preview the restore of the last deletion that is not routine:\n  " << command
              << "\n";
}

Status RunKeysHistory(Console& console, const KeysHistoryFlags& flags) {
  WARDEN_ASSIGN_OR_RETURN(const kubernetes::Selector selector, flags.selector.Read());
  WARDEN_ASSIGN_OR_RETURN(const kubernetes::EncryptionKeys encryption, flags.encryption.Read());
  WARDEN_ASSIGN_OR_RETURN(const auto source, flags.past.Open(console, flags.config));
  WARDEN_ASSIGN_OR_RETURN(
      const auto log, history::OpenChangeLog(source->request, flags.period, source->ForRecovery()));
  kubernetes::NameCheck names(selector);
  if (flags.deleted) {
    WARDEN_ASSIGN_OR_RETURN(history::Incidents incidents,
                            history::ListIncidents(*log, selector, encryption));
    KeepNewestIncidents(console, flags.limit, incidents.all);
    PrintIncidents(console, flags.format.format(), incidents,
                   flags.past.Repeat() + flags.config.Repeat());
  } else {
    WARDEN_ASSIGN_OR_RETURN(const history::Events events,
                            history::ListEvents(*log, selector, encryption, flags.limit));
    PrintEvents(console, flags.format.format(), events);
    for (const history::Event& each : events.events) names.See(each.key);
  }
  Status named = history::CheckNames(*log, std::move(names));
  WARDEN_RETURN_IF_ERROR(source->Finish(*log));
  return named;
}

}  // namespace

Run DeclareKeysHistory(CLI::App& app) {
  auto flags = std::make_shared<KeysHistoryFlags>();
  flags->selector.Declare(app, "List the changes of");
  app.add_flag("--deleted", flags->deleted,
               "List only deletions, grouped into incidents. Events, keys with leases and "
               "finished pods are left out");
  DeclarePeriod(app, flags->period, "Default: the begin of the archive");
  DeclareLimit(app, flags->limit, "Print only this number of the newest rows");
  flags->encryption.Declare(app);
  flags->past.Declare(app);
  flags->config.Declare(app);
  flags->format.Declare(app);
  app.footer(
      "Reads the continuous archive, and needs no running cluster. Without keys, it lists the\n"
      "changes of all keys. Values are never printed. Exit code 1: a part of the archive is "
      "damaged.\n"
      "  etcd-warden keys history deployment/web -n shop\n"
      "  etcd-warden keys history --deleted --since 2h");
  return [flags](Console& console) { return ExitCode(console, RunKeysHistory(console, *flags)); };
}

}  // namespace warden::cli

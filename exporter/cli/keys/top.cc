// `keys top`: shows which keys are written most often, or use the most space.
#include <CLI/Validators.hpp>
#include <memory>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/key_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/history/events.h"
#include "exporter/history/usage.h"

namespace warden::cli {
namespace {

struct KeysTopFlags {
  SelectorFlags selector;
  history::Period period;
  std::string by = "resource";
  std::string sort = "bytes";
  std::size_t limit = 20;
  bool space = false;
  std::string live;
  HistorySourceFlags past;
  FormatFlag format;
};

Row UsageToRow(const history::Usage& usage, const history::Usage& total, bool is_space) {
  const std::string name = usage.name.empty() ? "(none)" : mvcc::PrintableKey(usage.name);
  const std::string share =
      std::to_string(total.bytes == 0 ? 0 : (200 * usage.bytes / total.bytes + 1) / 2) + " %";
  if (!is_space) {
    return {name, std::to_string(usage.puts), std::to_string(usage.deletions),
            FormatBytes(usage.bytes), share};
  }
  return {name, std::to_string(usage.live_keys), FormatBytes(usage.live_bytes),
          FormatBytes(usage.bytes - usage.live_bytes), share};
}

Json UsageToJson(const history::Usage& usage, bool is_space) {
  Json json{{"name", usage.name.empty() ? "" : mvcc::PrintableKey(usage.name)},
            {"puts", usage.puts},
            {"deletions", usage.deletions},
            {"bytes", usage.bytes}};
  if (!is_space) return json;
  json["living_keys"] = usage.live_keys;
  json["living_bytes"] = usage.live_bytes;
  json["history_bytes"] = usage.bytes - usage.live_bytes;
  return json;
}

void PrintUsage(Console& console, const KeysTopFlags& flags, const history::UsageTable& table) {
  history::Usage total = table.total();
  total.name = "total";
  std::vector<Row> rows;
  Json top = Json::array();
  for (const history::Usage& each : table.Top(flags.limit, flags.sort == "changes")) {
    rows.push_back(UsageToRow(each, total, flags.space));
    rows.back().front() = FormatName(console, rows.back().front());
    top.push_back(UsageToJson(each, flags.space));
  }
  rows.push_back(UsageToRow(total, total, flags.space));
  const char* group = flags.by == "key"         ? "KEY"
                      : flags.by == "namespace" ? "NAMESPACE"
                                                : "RESOURCE";
  Print(console, flags.format.format(),
        Table{.header = flags.space ? Row{group, "KEYS", "LIVE", "HISTORY", "SHARE"}
                                    : Row{group, "PUTS", "DELETIONS", "WRITTEN", "SHARE"},
              .rows = rows,
              .optional = {"SHARE", "DELETIONS"}},
        {{"top", std::move(top)},
         {"total", UsageToJson(total, flags.space)},
         {"approximate", table.is_approximate()}});
  if (table.is_approximate())
    Note(console, "there are too many keys to count exactly, so totals may be too low");
}

Status CountLive(Console& console, const KeysTopFlags& flags, history::UsageTable& table) {
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds duration,
                          ParseDuration(flags.live).WithContext("--live"));
  HistorySource source(console);
  WARDEN_ASSIGN_OR_RETURN(const ConnectionFlags::Target target,
                          flags.past.connection().Resolve(source.command.clock(), console));
  Note(console,
       "watching the cluster for " + FormatDuration(duration) + "; press Ctrl-C to stop early");
  return history::CountLiveChanges(target.options, duration, source.env(), table);
}

// A snapshot assembled from the archive does not have the same old revisions that etcd had, so the
// default is the newest backup.
Status CountSnapshotSpace(HistorySource& source, const KeysTopFlags& flags,
                          kubernetes::Selector& selector, history::UsageTable& table) {
  recovery_point::Request request = source.request;
  request.target = flags.period.until;
  request.prefers_backup = true;
  WARDEN_ASSIGN_OR_RETURN(const history::State state, history::State::Open(request, source.env()));
  if (!source.live) {
    Note(source.command.console(),
         "reading " + state.Name() +
             (state.point.location.assembled ? "; HISTORY is not what etcd had at that time" : ""));
  }
  WARDEN_RETURN_IF_ERROR(history::DefineTypes(state, {}, source.interruption.token(), selector));
  WARDEN_RETURN_IF_ERROR(history::CheckNames(state, kubernetes::NameCheck(table.selector()),
                                             source.interruption.token()));
  return history::CountSpace(state.point.snapshot->keys(), state.revision,
                             source.interruption.token(), table);
}

Status RunKeysTop(Console& console, const KeysTopFlags& flags) {
  using history::GroupBy;
  WARDEN_ASSIGN_OR_RETURN(kubernetes::Selector selector, flags.selector.Read());
  history::UsageTable table(flags.by == "key"         ? GroupBy::kKey
                            : flags.by == "namespace" ? GroupBy::kNamespace
                                                      : GroupBy::kResource,
                            selector);
  Status damage;
  if (!flags.live.empty()) {
    WARDEN_RETURN_IF_ERROR(CountLive(console, flags, table));
  } else {
    // Scripts rely on this command reading the archive even if they pass --endpoints.
    const bool is_about_past = !flags.space || flags.period.until.given();
    WARDEN_ASSIGN_OR_RETURN(const auto source, flags.past.Open(console, is_about_past));
    if (flags.space) {
      WARDEN_RETURN_IF_ERROR(CountSnapshotSpace(*source, flags, selector, table));
    } else {
      WARDEN_ASSIGN_OR_RETURN(const auto log,
                              history::OpenChangeLog(source->request, flags.period, source->env()));
      WARDEN_RETURN_IF_ERROR(history::DefineTypes(*log, {}, selector));
      WARDEN_RETURN_IF_ERROR(history::CountChanges(*log, table));
      const Status name_check = history::CheckNames(*log, kubernetes::NameCheck(selector));
      damage = source->Finish(*log);
      if (damage.ok()) WARDEN_RETURN_IF_ERROR(name_check);
    }
  }
  PrintUsage(console, flags, table);
  if (console.is_screen() && !flags.space && flags.live.empty())
    Note(console, "these are writes; add --space to see which keys use the most space");
  return damage;
}

}  // namespace

Run DeclareKeysTop(CLI::App& app) {
  auto flags = std::make_shared<KeysTopFlags>();
  flags->selector.Declare(app, "Count");
  const auto add_choice = [&](const char* name, std::string& value,
                              const std::vector<std::string>& choices, const char* help) {
    app.add_option(name, value, help)
        ->check(CLI::IsMember(choices).description(""))
        ->type_name(Join(choices, "|"))
        ->capture_default_str();
  };
  add_choice("--by", flags->by, {"resource", "namespace", "key"},
             "How to group rows; a non-Kubernetes key's resource is its prefix");
  add_choice("--sort", flags->sort, {"bytes", "changes"}, "Column to sort by, descending");
  DeclarePeriod(app, flags->period, "Default: the start of the archive");
  DeclareLimit(app, flags->limit, "Maximum number of rows");
  flags->past.Declare(app);
  app.add_flag("--space", flags->space,
               "Show space used by current and old values in the latest backup, or at --until")
      ->excludes("--since", "--since-revision");
  app.add_option("--live", flags->live, "Watch the live cluster for this long, such as 30s")
      ->type_name("DURATION")
      ->excludes("--space", "--since", "--since-revision", "--until", "--until-revision", "--from");
  flags->format.Declare(app);
  app.footer(
      "Counts writes in the archive, so it works without a running cluster. Without backups, it\n"
      "reads a temporary snapshot of the live cluster instead.");
  return [flags](Console& console) { return ExitCode(console, RunKeysTop(console, *flags)); };
}

}  // namespace warden::cli

// `backup ranges`: lists the recovery windows of the backup directory and the destinations.
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/archive_report.h"

namespace warden::cli {
namespace {

struct BackupRangesFlags {
  ConfigFlags target;
  IdentityFlag identity;
  std::string destination;
  bool accepts_unproven = false;
  FormatFlag format;
};

void AddStoreRanges(const Console& console, const recovery_point::StoreRanges& store,
                    std::vector<Row>& rows, Json& json) {
  const char* const local = console.is_screen() ? "(local)" : "(here)";
  const std::string name = store.destination.empty() ? local : store.destination;
  const auto add_gap = [&](const std::string& reason) {
    if (!reason.empty()) rows.push_back({name, "", "", "", "gap: " + reason});
  };
  Json ranges = Json::array();
  for (const auto& range : store.coverage.ranges) {
    const std::vector<std::string>& keys = store.recipients[ranges.size()];
    add_gap(range.gap);
    const std::string first = std::to_string(range.first_revision);
    const bool is_backup = range.chain.empty();
    const char* const continuous = console.is_screen() ? "continuous" : "every time and revision";
    rows.push_back({name, FormatTime(range.from), range.has_times ? FormatTime(range.to) : "",
                    is_backup ? first : first + " to " + std::to_string(range.last_revision),
                    is_backup ? "backup " + (console.is_screen() ? ShortId(range.base) : range.base)
                    : range.has_times ? continuous
                                      : "every revision"});
    for (const std::string& key : keys) {
      if (!console.is_screen()) rows.push_back({name, "", "", "", "needs the key of " + key});
    }
    ranges.push_back({{"from", FormatTime(range.from)},
                      {"to", FormatTime(range.to)},
                      {"every_time", range.has_times},
                      {"first_revision", range.first_revision},
                      {"last_revision", range.last_revision},
                      {"cluster_id", FormatId(range.era.cluster_id)},
                      {"backup", range.base},
                      {"needs_keys", keys},
                      {"gap_before", range.gap}});
  }
  add_gap(store.coverage.end_reason);
  if (!store.failure.ok()) {
    rows.push_back({name, "", "", "", "unknown: " + store.failure.message()});
  } else if (ranges.empty()) {
    rows.push_back({name, "", "", "", "nothing"});
  }
  json.push_back({{"destination", store.destination.empty() ? Json() : Json(store.destination)},
                  {"error", store.failure.message()},
                  {"ranges", std::move(ranges)},
                  {"gap_after", store.coverage.end_reason}});
}

int RunBackupRanges(Console& console, const BackupRangesFlags& flags) {
  const Interruption interruption;
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const Result<std::string> destination_name =
      NameOfDestination(*target->cluster, flags.destination);
  if (!destination_name.ok()) return Fail(console, kUsage, destination_name.error());
  std::vector<Row> rows;
  Json json = Json::array();
  Status failure;
  std::set<std::string> recipients;
  std::optional<WallTime> newest;
  for (const recovery_point::StoreRanges& store : recovery_point::ListRanges(
           *target->cluster, *destination_name, flags.identity.ForFetch(flags.accepts_unproven),
           command.env(interruption.token()))) {
    AddStoreRanges(console, store, rows, json);
    for (const auto& keys : store.recipients) recipients.insert(keys.begin(), keys.end());
    for (const auto& range : store.coverage.ranges) {
      newest = std::max(newest, std::optional(range.has_times ? range.to : range.from));
    }
    if (failure.ok()) failure = store.failure;
  }
  if (console.is_screen()) {
    console.out << (newest
                        ? "Latest recovery point: " + Relative(*newest, command.clock().Now()) + "."
                        : "No recovery points found.")
                << "\n\n";
  }
  const Table table{.header = {console.is_screen() ? "LOCATION" : "PLACE", "FROM", "TO",
                               "REVISIONS", console.is_screen() ? "COVERAGE" : "RESTORES"},
                    .rows = rows,
                    .optional = {"REVISIONS"}};
  Print(console, flags.format.format(), table, json);
  // In a row, a public key would push other columns off the screen.
  for (const std::string& key : recipients) {
    if (console.is_screen()) console.out << "\nEncrypted for " << ToSingleLine(key) << "\n";
  }
  return failure.ok() ? kSuccess : Fail(console, kFailed, failure);
}

}  // namespace

Run DeclareBackupRanges(CLI::App& app) {
  auto flags = std::make_shared<BackupRangesFlags>();
  flags->target.Declare(app);
  app.add_option("--destination", flags->destination,
                 std::string("List only this destination") + kDestinationHelp)
      ->type_name(kDestinationType);
  DeclareKeyFile(app);
  app.add_flag("--unproven", flags->accepts_unproven,
               "Include copies that cannot be authenticated");
  flags->identity.Declare(app);
  flags->format.Declare(app);
  app.footer(
      "Shows the recovery window of the backup directory and each destination. Remote files\n"
      "are listed, not verified; use `backup verify` for that. Exits with 1 if a location\n"
      "cannot be read.");
  return [flags](Console& console) { return RunBackupRanges(console, *flags); };
}

}  // namespace warden::cli

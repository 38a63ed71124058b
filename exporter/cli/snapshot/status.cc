#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/endpoint_flags.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/etcdctl_output.h"
#include "exporter/cli/output/output.h"
#include "exporter/recovery_point/verify.h"
#include "exporter/snapshot/report.h"

namespace warden::cli {
namespace {

using recovery_point::RecoveryWindow;
using recovery_point::StockStatus;

struct SnapshotStatusFlags {
  std::string file;
  ReadFlags read;
  FormatFlag format;
};

std::string Hex(std::uint32_t number) {
  return FormatId(number);
}

Json ToJson(const RecoveryWindow& past) {
  const auto times = past.times();
  return {{"oldest_revision", past.first_used()},
          {"newest_revision", past.newest},
          {"first_time", times ? Json(FormatTime(times->first)) : Json(nullptr)},
          {"last_time", times ? Json(FormatTime(times->last)) : Json(nullptr)}};
}

// What etcdctl or etcdutl prints.
void PrintStock(Console& console, const StockStatus& status, Format format) {
  Row header = {"HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE"};
  Row row = {Hex(status.hash), std::to_string(status.revision), std::to_string(status.total_keys),
             FormatBytes(status.total_bytes)};
  if (status.is_since_3_6) {
    header.emplace_back("VERSION");
    row.push_back(status.version);
  }
  EtcdctlOutput output{.header = header,
                       .rows = {row},
                       .fields = "\"Hash\" : " + std::to_string(status.hash) + "\n"};
  output.AddField("Revision", status.revision);
  output.AddField("Keys", status.total_keys);
  output.AddField("Size", status.total_bytes);
  if (status.is_since_3_6) output.fields += "\"Version\" : " + status.version + "\n";
  output.Print(console, format);
}

void PrintTables(Console& console, const mvcc::Inspection& inspection, const RecoveryWindow& past) {
  const mvcc::Contents& contents = inspection.contents;
  std::vector<std::string> alarms;
  for (const etcd::Alarm& alarm : contents.alarms) {
    alarms.push_back(std::string(etcd::AlarmName(alarm.type)) + " of " + FormatId(alarm.member_id));
  }
  std::vector<Row> facts = {
      {"live keys", std::to_string(inspection.census.live_keys())},
      {"records", std::to_string(inspection.census.records())},
      {"compacted up to", std::to_string(contents.compaction().revision) +
                              (contents.compaction().is_finished ? "" : " (not finished)")},
      {"raft index", std::to_string(contents.consistent_index.value_or(0))},
      {"cluster version", contents.cluster_version},
      {"members", snapshot::DescribeMembers(contents.members)},
      {"leases", std::to_string(contents.leases)},
      {"alarms", alarms.empty() ? "none" : Join(alarms, ", ")},
      {"auth", contents.auth_enabled ? "on, users: " + Join(contents.users, ", ") : "off"},
      {"in use", FormatBytes(inspection.tree_bytes)},
  };
  if (past.was_used()) {
    const std::string times = past.DescribeTimes();
    facts.push_back({"restorable", past.DescribeRevisions() + (times.empty() ? "" : ", " + times)});
  }
  if (console.is_screen()) console.out << "\n";
  PrintTable(console, {{"CONTENTS", ""}, facts});
  std::vector<Row> prefixes;
  for (const mvcc::NamedPrefix& each : inspection.census.Prefixes(20)) {
    const std::string name =
        each.prefix.empty() ? "(none)" : FormatName(console, mvcc::PrintableKey(each.prefix));
    prefixes.push_back({each.is_rest ? "(others)" : name, std::to_string(each.count.live_keys),
                        std::to_string(each.count.records), FormatBytes(each.count.bytes)});
  }
  if (console.is_screen()) console.out << "\n";
  PrintTable(console, {{"PREFIX", "LIVE KEYS", "RECORDS", "BYTES"}, prefixes});
}

Json ToJson(const StockStatus& status, const mvcc::Inspection& inspection,
            const RecoveryWindow& past) {
  Json json{{"hash", status.hash},
            {"revision", status.revision},
            {"totalKey", status.total_keys},
            {"totalSize", status.total_bytes}};
  if (status.is_since_3_6) json["version"] = status.version;
  json["contents"] = snapshot::ContentsToJson(inspection);
  if (past.was_used()) json["restorable"] = ToJson(past);
  return json;
}

int RunSnapshotStatus(Console& console, const SnapshotStatusFlags& flags) {
  CommandEnv command(console);
  const auto point = flags.read.Open(flags.file, command, {.opens_keys = false});
  if (!point.ok()) return Fail(console, kFailed, point.error());
  if (point->target.given()) {
    return Fail(console, kUsage,
                {Code::kInvalidArgument,
                 "this state is only in the history of " + point->location.name +
                     ", whose status is that of its newest revision",
                 "omit --at-time and --at-revision"});
  }
  const auto status = recovery_point::ReadStatus(*point, command.env());
  if (!status.ok()) return Fail(console, kFailed, status.error());
  if (status->inspection.meta.is_partial) Note(console, snapshot::kPartialWarning);
  if (!status->members_doubt.empty()) {
    console.err
        << "etcd-warden: " << flags.file
        << ": note: the member list comes from the database in the snapshot and may be wrong: "
        << status->members_doubt << "\n";
  }
  if (flags.format.format() == Format::kJson) {
    console.out << DumpJson(ToJson(status->stock, status->inspection, status->window)) << "\n";
    return kSuccess;
  }
  PrintStock(console, status->stock, flags.format.format());
  if (flags.format.format() == Format::kTable)
    PrintTables(console, status->inspection, status->window);
  return kSuccess;
}

}  // namespace

Run DeclareSnapshotStatus(CLI::App& app) {
  auto flags = std::make_shared<SnapshotStatusFlags>();
  app.add_option("file", flags->file, kStateHelp)->required()->type_name("FILE|BACKUP-ID");
  flags->read.Declare(app, "With \"latest\", describe");
  flags->format.Declare(app, "table|simple|json|fields");
  AcceptEtcdctlFlags(app);
  app.footer(
      "The first table, -w simple and the first JSON fields match the etcdctl or etcdutl of the\n"
      "snapshot's version. TOTAL KEYS counts all bucket entries up to etcd 3.5, and live keys\n"
      "from 3.6 (plus one after a revision bump). Unlike those tools, it fails on a corrupt\n"
      "file.");
  return [flags](Console& console) { return RunSnapshotStatus(console, *flags); };
}

}  // namespace warden::cli

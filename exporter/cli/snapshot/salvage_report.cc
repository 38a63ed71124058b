#include "exporter/cli/snapshot/salvage_report.h"

#include <fmt/format.h>

#include <ostream>
#include <string>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/cli/output/output.h"

namespace warden::cli {
namespace {

void PrintSalvageLine(Console& console, std::string_view label, const std::string& text) {
  console.out << fmt::format("{:<7}{}\n", label, text);
}

void PrintSalvageLosses(Console& console, const salvage::Report& report) {
  const auto loss = [&](const std::string& text) { PrintSalvageLine(console, "LOSS", text); };
  if (report.is_complete()) loss("None found in this member's WAL.");
  if (report.lost_writes > 0) {
    loss(fmt::format("{} in the WAL could not be replayed.", Count(report.lost_writes, "write")));
  }
  if (report.unreadable_entries > 0) {
    loss(fmt::format("{} could not be read. Each may have been a write.",
                     Count(report.unreadable_entries, "WAL record")));
  }
  if (report.wal_end == salvage::WalEnd::kTorn) {
    loss("The end of the WAL is damaged, so the last writes may be lost.");
  } else if (report.wal_end == salvage::WalEnd::kMissing) {
    loss("The WAL is missing or ends too early, so later writes may be lost.");
  }
}

}  // namespace

void PrintRejectedBases(Console& console, const std::vector<salvage::Rejection>& rejected) {
  for (const salvage::Rejection& rejection : rejected) {
    Note(console,
         fmt::format("cannot use {}: {}", salvage::Describe(rejection.base), rejection.detail));
    if (rejection.flaw == salvage::Flaw::kSuspect &&
        rejection.base.kind == salvage::BaseKind::kDatabase) {
      Note(console, fmt::format("to accept that risk, add --base {}", rejection.base.path));
    }
  }
}

void PrintSalvageReport(Console& console, const salvage::Report& report) {
  console.out << fmt::format("Salvaged {} at revision {}.\n", Count(*report.keys, "key"),
                             *report.revision);
  std::string base = salvage::Describe(report.base);
  if (report.base.revision) base += fmt::format(", at revision {}", *report.base.revision);
  PrintSalvageLine(console, "BASE", fmt::format("Started from {}.", base));
  if (!report.replayed_by.empty()) {
    PrintSalvageLine(console, "WAL",
                     fmt::format("Replayed {} with etcd {}.",
                                 Count(report.replayed_writes, "write"), report.replayed_by));
  }

  const auto note = [&](const std::string& text) { PrintSalvageLine(console, "NOTE", text); };
  for (const std::string& damage : report.wal_damage) note(damage);
  if (report.unconfirmed_writes > 0) {
    note(fmt::format("The result includes {} that may not have been acknowledged to a client.",
                     Count(report.unconfirmed_writes, "write")));
  }
  if (report.has_v2_keys) note("Keys written through the v2 API are not part of any snapshot.");
  if (report.unverified_records > 0) {
    PrintSalvageLine(console, "RISK", salvage::DescribeUnverified(report) + ".");
  }
  if (!report.suspicion.empty()) {
    PrintSalvageLine(console, "RISK",
                     fmt::format("The base may be corrupt: {}.", report.suspicion));
  }
  PrintSalvageLosses(console, report);
}

void PrintSalvageReport(Console& console, const salvage::PartialReport& report) {
  console.out << fmt::format(
      "PARTIAL result: rebuilt {} from readable pages and the WAL, as revision {}.\n\n",
      Count(report.keys, "key"), report.revision);
  Table table{.header = {"RESOURCE", "KEYS", "UNLINKED", "FROM WAL"}, .rows = {}};
  for (const salvage::PartialResource& resource : report.resources) {
    table.rows.push_back({resource.name, std::to_string(resource.keys),
                          std::to_string(resource.unlinked_keys),
                          std::to_string(resource.wal_keys)});
  }
  PrintTable(console, std::move(table));
  console.out << "\n";
  for (const std::string& risk : salvage::DescribeRisks(report)) {
    PrintSalvageLine(console, "RISK", risk);
  }
}

}  // namespace warden::cli

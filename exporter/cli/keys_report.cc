#include "exporter/cli/keys_report.h"

#include <algorithm>
#include <ostream>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/keys/forecast.h"
#include "exporter/mvcc/record.h"

namespace warden::cli {
namespace {

const Row kKeysHeader = {"PREFIX", "MISSING", "CHANGED", "EQUAL", "TO WRITE", "WITH LEASE"};
constexpr std::size_t kKeysShown = 10;

Row RowOf(const std::string& name, const keys::Counts& counts) {
  return {name,
          std::to_string(counts.missing),
          std::to_string(counts.changed),
          std::to_string(counts.equal),
          FormatBytes(counts.bytes),
          std::to_string(counts.leased)};
}

Json CountsToJson(const keys::Counts& counts) {
  return {{"missing", counts.missing},
          {"changed", counts.changed},
          {"equal", counts.equal},
          {"bytes_to_write", counts.bytes},
          {"with_lease", counts.leased}};
}

void PrintLeft(Console& console, const std::vector<keys::LeftKey>& left) {
  if (left.empty()) return;
  console.out << Count(left.size(), "key") << (left.size() == 1 ? " was" : " were")
              << " left alone:\n";
  for (std::size_t i = 0; i < std::min(left.size(), kKeysShown); ++i) {
    console.out << "  " << mvcc::PrintableKey(left[i].key) << ": " << Describe(left[i].why) << "\n";
  }
  if (left.size() > kKeysShown) {
    console.out << "  and " << left.size() - kKeysShown << " more; -w json lists all\n";
  }
}

Json LeftToJson(const std::vector<keys::LeftKey>& left) {
  Json json = Json::array();
  for (const keys::LeftKey& each : left) {
    json.push_back({{"key", mvcc::PrintableKey(each.key)}, {"reason", Describe(each.why)}});
  }
  return json;
}

void PrintLosses(Console& console, const std::vector<keys::Loss>& losses) {
  if (losses.empty()) return;
  console.out << "Kubernetes does not have " << Count(losses.size(), "object")
              << " of the backup:\n";
  std::vector<keys::Loss> sorted = losses;
  std::ranges::stable_partition(sorted, &keys::Loss::is_failure);
  for (std::size_t i = 0; i < std::min(sorted.size(), kKeysShown); ++i) {
    console.out << "  " << mvcc::PrintableKey(sorted[i].key) << ": " << sorted[i].reason << "\n";
  }
  if (losses.size() > kKeysShown) {
    console.out << "  and " << losses.size() - kKeysShown << " more; -w json lists all\n";
  }
}

std::vector<std::string> PrintableKeys(const std::vector<std::string>& keys) {
  std::vector<std::string> printable;
  std::ranges::transform(keys, std::back_inserter(printable), mvcc::PrintableKey);
  return printable;
}

std::string NameOfDifference(const keys::Difference& difference) {
  return difference.is_missing() ? "missing" : "changed";
}

}  // namespace

void PrintPlan(Console& console, const keys::RestoreReport& report) {
  std::vector<Row> rows;
  for (const auto& [prefix, counts] : report.comparison.prefixes) {
    rows.push_back(RowOf(prefix.empty() ? "(none)" : mvcc::PrintableKey(prefix), counts));
  }
  rows.push_back(RowOf("total", report.comparison.total));
  console.out << FormatTable(kKeysHeader, rows);
  const std::vector<keys::Difference>& differences = report.plan.differences;
  for (std::size_t i = 0; i < std::min(differences.size(), kKeysShown); ++i) {
    console.out << NameOfDifference(differences[i]) << "  "
                << mvcc::PrintableKey(differences[i].key) << "\n";
  }
  if (differences.size() > kKeysShown) {
    console.out << "and " << differences.size() - kKeysShown << " more; -w json lists all\n";
  }
  for (const std::string& remark : report.remarks) console.out << "NOTE  " << remark << "\n";
  if (!report.related.empty()) {
    console.out << "NOTE  --with-related also restores "
                << keys::ListNames(PrintableKeys(report.related)) << "\n";
  }
  if (!report.is_applied) PrintLosses(console, report.losses);
  if (report.comparison.total.changed > 0 && !report.with_changed) {
    console.out << "Changed keys stay as they are; --changed writes their old values as well.\n";
  }
  if (differences.empty()) {
    console.out << "There is nothing to write.\n";
  } else if (!report.is_applied) {
    console.out << "Nothing was changed. To write " << Count(differences.size(), "key")
                << ", add --apply.\n";
  }
}

void PrintRestored(Console& console, const keys::RestoreReport& report) {
  if (report.is_applied) PrintLosses(console, report.losses);
  if (report.receipt.empty()) return;
  const keys::Restored& restored = report.restored;
  console.out << Count(restored.written, "key") << (restored.written == 1 ? " was" : " were")
              << " written (" << FormatBytes(restored.bytes) << ").\n";
  PrintLeft(console, restored.left);
  console.out << "To take this back, run `etcd-warden keys undo " << report.receipt
              << "` with the same endpoints.\n";
}

Json ToJson(const keys::RestoreReport& report) {
  Json prefixes = Json::array();
  for (const auto& [prefix, counts] : report.comparison.prefixes) {
    Json json{{"prefix", mvcc::PrintableKey(prefix)}};
    json.update(CountsToJson(counts));
    prefixes.push_back(std::move(json));
  }
  Json listed = Json::array();
  for (const keys::Difference& each : report.plan.differences) {
    Json json{{"key", mvcc::PrintableKey(each.key)},
              {"difference", NameOfDifference(each)},
              {"value_bytes", each.value_bytes}};
    if (each.lease != 0) json["lease"] = FormatId(static_cast<std::uint64_t>(each.lease));
    listed.push_back(std::move(json));
  }
  Json losses = Json::array();
  for (const keys::Loss& each : report.losses) {
    losses.push_back({{"key", mvcc::PrintableKey(each.key)},
                      {"reason", each.reason},
                      {"fails", each.is_failure}});
  }
  Json json{{"cluster_id", FormatId(report.comparison.cluster_id)},
            {"revision", report.comparison.revision},
            {"total", CountsToJson(report.comparison.total)},
            {"prefixes", std::move(prefixes)},
            {"keys", std::move(listed)},
            {"remarks", report.remarks},
            {"related", PrintableKeys(report.related)},
            {"lost", std::move(losses)},
            {"applied", report.is_applied}};
  if (!report.is_applied) return json;
  json["written"] = report.restored.written;
  json["left"] = LeftToJson(report.restored.left);
  json["receipt"] = report.receipt.empty() ? Json(nullptr) : Json(report.receipt);
  return json;
}

void PrintUndone(Console& console, const keys::Undone& undone) {
  console.out << Count(undone.deleted, "key") << " deleted, " << Count(undone.put_back, "value")
              << " put back.\n";
  if (undone.unneeded > 0) {
    console.out << Count(undone.unneeded, "key") << " left alone: as before the restore already.\n";
  }
  PrintLeft(console, undone.left);
}

Json ToJson(const keys::Undone& undone) {
  return {{"deleted", undone.deleted},
          {"put_back", undone.put_back},
          {"unneeded", undone.unneeded},
          {"left", LeftToJson(undone.left)}};
}

}  // namespace warden::cli

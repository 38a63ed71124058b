#include "exporter/cli/keys/report.h"

#include <algorithm>
#include <map>
#include <ostream>
#include <set>
#include <tuple>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/keys/forecast.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/mvcc/record.h"

namespace warden::cli {
namespace {

const Row kKeysHeader = {"PREFIX", "MISSING", "CHANGED", "EQUAL", "TO WRITE", "WITH LEASE"};
const Row kScreenHeader = {"PREFIX", "MISSING", "CHANGED", "UNCHANGED", "WRITE SIZE", "WITH LEASE"};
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

std::string ReasonOf(const keys::LeftKey& left) {
  return left.reason.empty() ? std::string(Describe(left.why)) : left.reason;
}

std::string ShowKey(const Console& console, const std::string& key) {
  return FormatName(console, mvcc::PrintableKey(key));
}

void PrintOmitted(Console& console, std::size_t count, std::string_view indent = "") {
  if (count <= kKeysShown) return;
  console.out << indent << "and " << count - kKeysShown << " more; -w json lists all\n";
}

void PrintLeft(Console& console, const std::vector<keys::LeftKey>& left, bool is_preview = false) {
  if (left.empty()) return;
  const char* const was = left.size() == 1 ? " was" : " were";
  console.out << Count(left.size(), "key") << (is_preview ? " would be" : was) << " skipped:\n";
  for (std::size_t i = 0; i < std::min(left.size(), kKeysShown); ++i) {
    console.out << "  " << ShowKey(console, left[i].key) << ": " << ReasonOf(left[i]) << "\n";
    if (left[i].remedy.empty()) continue;
    console.out << "    What to do: " << left[i].remedy.Format(console.printer) << "\n";
  }
  PrintOmitted(console, left.size(), "  ");
}

Json LeftToJson(const std::vector<keys::LeftKey>& left) {
  Json json = Json::array();
  for (const keys::LeftKey& each : left) {
    json.push_back({{"key", mvcc::PrintableKey(each.key)}, {"reason", ReasonOf(each)}});
    if (!each.remedy.empty()) json.back()["remedy"] = each.remedy.Format();
  }
  return json;
}

std::string NameOfDifference(const keys::Difference& difference) {
  return difference.is_missing() ? "missing" : "changed";
}

// The keys of an incident are all named.
void PrintLosses(Console& console, const keys::RestoreReport& report) {
  if (report.losses.empty()) return;
  const std::size_t count = report.losses.size();
  console.out << Count(count, "key")
              << (report.is_applied ? " not restored:\n" : " will not be restored:\n");
  std::map<std::tuple<bool, std::string, std::string>, std::vector<std::string>> groups;
  for (const keys::UnrestoredKey& each : report.losses) {
    const std::string remedy = each.is_failure ? each.remedy.Format(console.printer) : "";
    groups[{!each.is_failure, each.reason, remedy}].push_back(each.key);
  }
  for (const auto& [group, names] : groups) {
    const auto& [is_harmless, reason, remedy] = group;
    console.out << "  " << reason << ":\n";
    const std::size_t shown =
        report.incident.empty() ? std::min(names.size(), kKeysShown) : names.size();
    for (std::size_t i = 0; i < shown; ++i)
      console.out << "    " << ShowKey(console, names[i]) << "\n";
    if (report.incident.empty()) PrintOmitted(console, names.size(), "    ");
    if (!remedy.empty()) console.out << "    What to do: " << remedy << "\n";
  }
}

// Each write that displaces an object is named, and the first of the other writes.
void PrintWrites(Console& console, const keys::RestoreReport& report) {
  // After --apply, "missing" would read as the outcome.
  const bool shows_action = console.is_screen() && report.is_applied;
  const auto label = [&](const keys::Difference& each) -> std::string {
    if (!shows_action) return NameOfDifference(each);
    return each.is_missing() ? "restoring" : "reverting";
  };
  std::vector<const keys::Difference*> others;
  for (const keys::Difference& each : report.plan.differences) {
    const auto effect = report.effects.find(each.key);
    if (effect == report.effects.end()) {
      others.push_back(&each);
      continue;
    }
    console.out << (shows_action ? "reverting  " : "changed  ") << ShowKey(console, each.key)
                << ": " << effect->second << "\n";
  }
  std::stable_partition(others.begin(), others.end(), [](const keys::Difference* each) {
    const auto key = each->is_object ? kubernetes::ParseKey(each->key) : std::nullopt;
    return !key || !(key->is_derived() || key->is_transient());
  });
  for (std::size_t i = 0; i < std::min(others.size(), kKeysShown); ++i) {
    console.out << label(*others[i]) << "  " << ShowKey(console, others[i]->key) << "\n";
  }
  PrintOmitted(console, others.size());
}

std::vector<std::string> PrintableKeys(const std::vector<std::string>& keys) {
  std::vector<std::string> printable;
  std::ranges::transform(keys, std::back_inserter(printable), mvcc::PrintableKey);
  return printable;
}

void PrintComparison(Console& console, const keys::RestoreReport& report) {
  std::vector<Row> rows;
  for (const auto& [prefix, counts] : report.comparison.prefixes) {
    rows.push_back(RowOf(prefix.empty() ? "(none)" : mvcc::PrintableKey(prefix), counts));
  }
  rows.push_back(RowOf("total", report.comparison.total));
  if (console.is_screen() && rows.size() == 2) rows.pop_back();
  if (console.is_screen() && !report.is_applied) {
    console.out << "The restore would write " << Count(report.plan.differences.size(), "key")
                << ".\n\n";
  }
  PrintTable(console, {.header = console.is_screen() ? kScreenHeader : kKeysHeader,
                       .rows = rows,
                       .optional = {"WITH LEASE", "WRITE SIZE", "UNCHANGED"}});
  if (console.is_screen()) console.out << "\n";
}

}  // namespace

void PrintPlan(Console& console, const keys::RestoreReport& report,
               const std::optional<Invocation>& apply) {
  if (!console.is_screen() || !report.is_applied || console.is_verbose)
    PrintComparison(console, report);
  const std::vector<keys::Difference>& differences = report.plan.differences;
  PrintWrites(console, report);
  for (const std::string& remark : report.remarks) console.out << "NOTE  " << remark << "\n";
  if (!report.related.empty()) {
    console.out << "NOTE  --with-related also restores "
                << keys::ListNames(PrintableKeys(report.related)) << "\n";
  }
  if (const std::set<std::string>& kinds = report.unchecked_kinds; !kinds.empty()) {
    console.out << "NOTE  not checked for conflicts: "
                << Join(PrintableKeys({kinds.begin(), kinds.end()}), ", ")
                << ". To go through the API server's validation and admission, use `keys export`\n";
  }
  if (!report.is_applied) PrintLosses(console, report);
  // In an incident, the list above has the advice for each changed object.
  const bool has_advice = !report.incident.empty() && !report.comparison.recreated.empty();
  if (report.comparison.total.changed > report.effects.size() && !report.with_changed &&
      !has_advice) {
    console.out << "Changed keys are skipped; add --changed to overwrite them.\n";
  }
  if (differences.empty()) {
    console.out << "There is nothing to write.\n";
  } else if (!report.is_applied && console.is_screen() && apply) {
    console.out << "\nNothing was changed. To write " << Count(differences.size(), "key")
                << ", run:\n"
                << WrapCommand("  ", console.printer(*apply), console.columns) << "\n";
  } else if (!report.is_applied) {
    console.out << "Nothing was changed. To write " << Count(differences.size(), "key")
                << ", add --apply.\n";
  }
}

void PrintRestored(Console& console, const keys::RestoreReport& report) {
  if (report.is_applied) PrintLosses(console, report);
  if (report.receipt.empty()) return;
  const keys::Restored& restored = report.restored;
  console.out << Count(restored.written, "key") << (restored.written == 1 ? " was" : " were")
              << " written (" << FormatBytes(restored.bytes) << ").\n";
  // An object that a controller has recreated is already listed as not restored.
  std::set<std::string_view> listed;
  for (const keys::UnrestoredKey& each : report.losses) listed.insert(each.key);
  std::vector<keys::LeftKey> left = restored.left;
  std::erase_if(left, [&](const keys::LeftKey& each) { return listed.contains(each.key); });
  PrintLeft(console, left);
  const Remedy undo("To undo, run ", {"keys undo", {report.receipt}}, ".\n");
  console.out << undo.Format(console.printer);
}

Json ToJson(const keys::RestoreReport& report, const CommandPrinter& printer) {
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
    if (report.effects.contains(each.key)) json["effect"] = report.effects.at(each.key);
    listed.push_back(std::move(json));
  }
  Json losses = Json::array();
  for (const keys::UnrestoredKey& each : report.losses) {
    losses.push_back({{"key", mvcc::PrintableKey(each.key)},
                      {"reason", each.reason},
                      {"remedy", each.is_failure ? each.remedy.Format(printer) : ""},
                      {"fails", each.is_failure}});
  }
  Json json{{"cluster_id", FormatId(report.comparison.cluster_id)},
            {"revision", report.comparison.revision},
            {"total", CountsToJson(report.comparison.total)},
            {"prefixes", std::move(prefixes)},
            {"keys", std::move(listed)},
            {"remarks", report.remarks},
            {"related", PrintableKeys(report.related)},
            {"unchecked_kinds", report.unchecked_kinds},
            {"lost", std::move(losses)},
            {"applied", report.is_applied}};
  if (!report.incident.empty()) json["incident"] = report.incident;
  if (!report.is_applied) return json;
  json["written"] = report.restored.written;
  json["left"] = LeftToJson(report.restored.left);
  json["receipt"] = report.receipt.empty() ? Json(nullptr) : Json(report.receipt);
  return json;
}

void PrintUndone(Console& console, const keys::Undone& undone) {
  console.out << Count(undone.deleted, "key") << " deleted, " << Count(undone.put_back, "value")
              << " reverted.\n";
  if (undone.unneeded > 0) {
    console.out << Count(undone.unneeded, "key") << " skipped: already in the original state.\n";
  }
  PrintLeft(console, undone.left);
}

void PrintUndoPlan(Console& console, const keys::Undone& undone) {
  for (std::size_t i = 0; i < std::min(undone.planned.size(), kKeysShown); ++i) {
    const auto& [key, is_deleted] = undone.planned[i];
    console.out << (is_deleted ? "delete    " : "put back  ") << ShowKey(console, key) << "\n";
  }
  PrintOmitted(console, undone.planned.size());
  PrintLeft(console, undone.left, true);
}

Json UndoPlanToJson(const keys::Undone& undone) {
  Json listed = Json::array();
  for (const auto& [key, is_deleted] : undone.planned) {
    listed.push_back(
        {{"key", mvcc::PrintableKey(key)}, {"action", is_deleted ? "delete" : "put back"}});
  }
  return {{"created", undone.deleted},
          {"replaced", undone.put_back},
          {"keys", std::move(listed)},
          {"left", LeftToJson(undone.left)}};
}

Json ToJson(const keys::Undone& undone) {
  return {{"deleted", undone.deleted},
          {"put_back", undone.put_back},
          {"unneeded", undone.unneeded},
          {"left", LeftToJson(undone.left)}};
}

}  // namespace warden::cli

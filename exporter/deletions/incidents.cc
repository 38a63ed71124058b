#include "exporter/deletions/incidents.h"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "exporter/base/crc32c.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/mvcc/record.h"

namespace warden::deletions {
namespace {

constexpr std::size_t kChecksumDigits = 4;
// An estimate of the keys that a terminating Namespace or CRD has yet to delete.
constexpr double kExpectedFurtherKeys = 100;

std::string ListFirst(const std::vector<std::string>& names) {
  if (names.size() <= 2) return Join(names, " and ");
  return names[0] + ", " + names[1] + " and " + std::to_string(names.size() - 2) + " more";
}

std::vector<std::string> PrintableNames(const std::set<std::string>& names) {
  std::vector<std::string> printable;
  std::ranges::transform(names, std::back_inserter(printable), mvcc::PrintableKey);
  return printable;
}

std::string NameAll(const std::string& kind, const std::set<std::string>& names) {
  return kind + (names.size() == 1 ? " " : "s ") + ListFirst(PrintableNames(names));
}

}  // namespace

std::string MakeIncidentId(std::int64_t revision, std::string_view key) {
  const std::string sum = FormatId(Crc32c().Add(key).value() | 0x1'0000U);
  return std::to_string(revision) + "-" + sum.substr(sum.size() - kChecksumDigits);
}

std::optional<std::int64_t> RevisionOfIncident(std::string_view id) {
  const std::vector<std::string_view> parts = Split(id, '-');
  if (parts.size() != 2 || parts[1].size() != kChecksumDigits) return std::nullopt;
  return ParseNumber<std::int64_t>(parts[0]);
}

std::optional<double> DeletedResource::share() const {
  if (!before) return std::nullopt;
  return static_cast<double>(keys) / static_cast<double>(std::max(*before, keys));
}

double WeighAge(std::optional<Nanoseconds> age) {
  if (!age) return 1;
  const double days = std::chrono::duration<double>(*age) / std::chrono::hours(24);
  return std::sqrt(std::clamp(days, 0.0001, 1.0));
}

double DeletionIncident::Weight() const {
  double weight = 0;
  for (const auto& [prefix, each] : resources) {
    weight += each.age_weight * (1 + 2 * each.share().value_or(0));
  }
  return weight;
}

double DeletionIncident::MeanAgeWeight() const {
  double sum = 0;
  for (const auto& each : resources) sum += each.second.age_weight;
  return sum / static_cast<double>(std::max<std::uint64_t>(keys, 1));
}

std::uint64_t DeletionIncident::CountNewKeys() const {
  std::uint64_t sum = 0;
  for (const auto& each : resources) sum += each.second.new_keys;
  return sum;
}

std::string DeletionIncident::Describe() const {
  std::string count = ", " + Count(keys, tenant.empty() ? "key" : "object");
  const bool is_usual = tenant.empty() || tenant == "/registry/" || tenant == "/kubernetes.io/";
  if (!is_usual) count += " below " + mvcc::PrintableKey(tenant);
  if (!deleted_namespaces.empty()) return NameAll("namespace", deleted_namespaces) + count;
  if (!deleted_definitions.empty()) return NameAll("definition", deleted_definitions) + count;
  if (keys == 1) return mvcc::PrintableKey(examples.front());
  std::vector<const DeletedResource*> sorted;
  for (const auto& each : resources) sorted.push_back(&each.second);
  std::ranges::stable_sort(sorted, std::greater(), [](const DeletedResource* each) {
    return std::pair(!each->is_derived, each->keys);
  });
  std::vector<std::string> kinds;
  kinds.reserve(sorted.size());
  for (const DeletedResource* each : sorted) {
    kinds.push_back(each->name.empty() ? "other keys" : mvcc::PrintableKey(each->name));
  }
  const std::string where =
      namespaces.empty() ? "" : " in " + ListFirst(PrintableNames(namespaces));
  return ListFirst(kinds) + where + count;
}

std::string DeletionIncident::DescribeState() const {
  if (is_routine) return "routine";
  if (is_unfinished) return "still being deleted";
  // Only a uid shows that an object is the old one. A plain key can have any value.
  std::string back = tenant.empty() ? "written again" : "restored";
  if (restored == 0) return "";
  if (restored != keys) back = std::to_string(restored) + " " + back;
  if (deleted_again == 0) return back;
  return back + ", " + std::to_string(deleted_again) + " deleted again";
}

void SortByWeight(std::vector<DeletionIncident>& incidents) {
  std::ranges::sort(incidents, std::greater(), [](const DeletionIncident& each) {
    // A restore's safety checks skip some keys, so a restored incident can lack a few.
    const bool is_restored = 2 * each.restored > each.keys;
    const double expected = each.is_unfinished ? kExpectedFurtherKeys * each.MeanAgeWeight() : 0;
    return std::tuple(!each.is_routine, !is_restored, each.Weight() + expected,
                      each.first_revision);
  });
}

}  // namespace warden::deletions

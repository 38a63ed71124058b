#include "exporter/backup/resources.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/metrics/labels.h"

namespace warden::backup {
namespace {

const Json& JsonPart(const Json& json, const char* name) {
  static const Json missing;
  return json.is_object() && json.contains(name) ? json[name] : missing;
}

std::uint64_t JsonCount(const Json& json, const char* name) {
  return JsonPart(json, name).is_number_unsigned() ? json[name].get<std::uint64_t>() : 0;
}

}  // namespace

std::map<std::string, ResourceSize> SumByResource(const Manifest& backup,
                                                  const std::vector<std::string>& named_prefixes) {
  std::map<std::string, ResourceSize> sizes;
  for (const Json& each : JsonPart(JsonPart(backup.contents, "keys"), "prefixes")) {
    const Json& prefix = JsonPart(each, "prefix");
    ResourceSize& size = sizes[kubernetes::PublicNameOf(
        prefix.is_string() ? prefix.get<std::string>() : "", named_prefixes)];
    size.keys += JsonCount(each, "live_keys");
    size.bytes += JsonCount(each, "bytes");
  }
  return sizes;
}

std::string DescribeLargest(const Manifest& backup, const std::vector<std::string>& named_prefixes,
                            WallTime now) {
  const auto sizes = SumByResource(backup, named_prefixes);
  std::uint64_t total = 0;
  for (const auto& each : sizes) total += each.second.bytes;
  const auto largest =
      std::ranges::max_element(sizes, {}, [](const auto& each) { return each.second.bytes; });
  if (total == 0 || largest->first == kubernetes::kOtherKeys) return "";
  return "The largest part is " + ToSingleLine(largest->first) + ", with " +
         std::to_string(100 * largest->second.bytes / total) +
         " % of the data in the newest backup (" + Relative(backup.created, now) + ")";
}

std::optional<double> EstimateHistoryShare(const Manifest& backup) {
  const Json& keys = JsonPart(backup.contents, "keys");
  const auto bytes = static_cast<double>(JsonCount(keys, "bytes"));
  if (bytes == 0 || !keys.contains("update_bytes")) return std::nullopt;
  const double share = static_cast<double>(JsonCount(keys, "update_bytes")) / bytes;
  // The size of deleted values is unknown, so with many deletions a small share is inconclusive.
  if (share < 0.5 && JsonCount(keys, "tombstones") > JsonCount(keys, "live")) return std::nullopt;
  return share;
}

void RenderResources(metrics::Page& page, const std::string& cluster, const Manifest& newest,
                     const std::vector<std::string>& named_prefixes) {
  for (const auto& [name, size] : SumByResource(newest, named_prefixes)) {
    const metrics::Label own{metrics::kClusterLabel, cluster};
    const metrics::Label resource{"resource", name};
    page.Gauge("backup_resource_bytes",
               "Size of the 50 largest resources in the latest backup, including old revisions.",
               static_cast<double>(size.bytes), {own, resource});
    page.Gauge("backup_resource_keys", "Live keys per resource in the latest backup.",
               static_cast<double>(size.keys), {own, resource});
  }
}

}  // namespace warden::backup

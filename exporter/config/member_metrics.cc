#include "exporter/config/sections.h"

namespace warden::config {
namespace {

constexpr Seconds kReadingIntervalMax{120};

void ReadMetricsUrls(Reading& reading, const TreeNode& node, MemberMetricsConfig& settings) {
  if (!Expect(reading, node, Kind::kList)) return;
  for (const TreeNode& child : node.children) {
    std::optional<std::string> url = ReadText(reading, child);
    if (!url) continue;
    constexpr std::string_view kPath = "/metrics";
    if (url->starts_with("http") && url->ends_with(kPath)) url->resize(url->size() - kPath.size());
    const Result<Endpoint> endpoint = ParseEndpoint(*url);
    if (reading.Check(child, endpoint.status())) settings.urls.push_back(*endpoint);
  }
}

void ReadMetricsInterval(Reading& reading, const TreeNode& node, MemberMetricsConfig& settings) {
  const auto interval = ReadSeconds(reading, node);
  if (!interval) return;
  if (*interval == Seconds(0) || *interval > kReadingIntervalMax) {
    reading.Fail(node, "must be from 1s to 2m");
  }
  settings.interval = *interval;
}

constexpr Field<MemberMetricsConfig> kMemberMetricsFields[] = {
    {"enabled", false,
     [](Reading& reading, const TreeNode& node, MemberMetricsConfig& settings) {
       settings.enabled = ReadFlag(reading, node).value_or(true);
     }},
    {"interval", false, ReadMetricsInterval},
    {"urls", false, ReadMetricsUrls},
    {"port", false,
     [](Reading& reading, const TreeNode& node, MemberMetricsConfig& settings) {
       const auto port = ReadNumber(reading, node, 1, 65'535);
       if (port) settings.port = static_cast<std::uint16_t>(*port);
     }},
    {"scheme", false,
     [](Reading& reading, const TreeNode& node, MemberMetricsConfig& settings) {
       ReadTextInto(reading, node, settings.scheme);
       if (settings.scheme != "http" && settings.scheme != "https") {
         reading.Fail(node, "must be http or https");
       }
     }},
    {"proxy", false,
     [](Reading& reading, const TreeNode& node, MemberMetricsConfig& settings) {
       settings.proxy = ReadFlag(reading, node).value_or(false);
     }},
};

}  // namespace

void ReadMemberMetrics(Reading& reading, const TreeNode& node, ClusterConfig& cluster) {
  MemberMetricsConfig& settings = cluster.member_metrics;
  ReadMapping(reading, node, kMemberMetricsFields, settings);
  if (node.kind != Kind::kMapping) return;
  if (node.Find("scheme") != nullptr && node.Find("port") == nullptr) {
    reading.Fail(*node.Find("scheme"), "has no effect without port", "add port, or remove scheme");
  }
  if (settings.proxy && !settings.enabled) {
    reading.Fail(*node.Find("proxy"), "contradicts enabled: false", "remove one of the two keys");
  }
}

void CheckMemberMetrics(Reading& reading, const TreeNode& node, const ClusterConfig& cluster) {
  const std::size_t urls = cluster.member_metrics.urls.size();
  if (urls == 0 || urls == cluster.endpoints.size()) return;
  reading.Fail(*node.Find("member_metrics")->Find("urls"),
               "needs one URL for each endpoint of the cluster, in the order of the endpoints");
}

void AppendMemberMetricsKeys(std::vector<std::string>& keys, const std::string& prefix) {
  AppendKeys(keys, prefix, kMemberMetricsFields);
}

}  // namespace warden::config

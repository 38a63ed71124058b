// What to add to Prometheus' and Alertmanager's configurations so that they find this daemon. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "exporter/config/config.h"

namespace warden::doctor {

// How the daemon is reached.
struct Served {
  std::string address;  // "node-1:12379"
  bool tls = false;
  bool has_users = false;
};

// Up to so many clusters are scraped as one page; of more each gets a scrape of its own.
inline constexpr std::size_t kClustersOnOnePage = 10;

std::string PrometheusSnippet(const Served& served,
                              const std::vector<config::ClusterConfig>& clusters);
// One route and one receiver for this daemon, in a complete configuration.
std::string AlertmanagerSnippet(const Served& served,
                                const std::vector<config::ClusterConfig>& clusters);

}  // namespace warden::doctor

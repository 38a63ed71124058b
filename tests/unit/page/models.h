// Models and readers of the page, to be changed by the test that needs another one.
#pragma once

#include <string>
#include <vector>

#include "exporter/page/model.h"
#include "exporter/page/page.h"
#include "tests/unit/health/clusters.h"

namespace warden::page::testing {

using health::testing::BackupsOf;
using health::testing::ClusterOf;
using health::testing::HealthyCluster;
using health::testing::kNow;

inline Model ModelOf(std::vector<Cluster> clusters) {
  Model model{.at = kNow - Seconds(3),
              .took = Milliseconds(12),
              .clusters = std::move(clusters),
              .version = "0.1.0"};
  health::Sort(model.clusters);
  return model;
}

inline Reader Visitor() {
  return {.now = kNow};
}
inline Reader Operator() {
  return {.user = "alice",
          .may_act = true,
          .take_token = "t4ke",
          .pin_token = "p1n",
          .unpin_token = "unp1n",
          .now = kNow};
}

inline bool Has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace warden::page::testing

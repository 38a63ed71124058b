// Breaks a database's size down by Kubernetes resource, using a backup's manifest. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/metrics/page.h"

namespace warden::backup {

struct ResourceSize {
  std::uint64_t keys = 0;   // live keys only
  std::uint64_t bytes = 0;  // keys and values, including old revisions
};

// The result is keyed by kubernetes::PublicNameOf. A manifest has only the largest prefixes, so
// there are few names.
std::map<std::string, ResourceSize> SumByResource(const Manifest& backup,
                                                  const std::vector<std::string>& named_prefixes);

// Returns a sentence about the largest resource, without a final period. Returns an empty string if
// the largest part has no public name.
std::string DescribeLargest(const Manifest& backup, const std::vector<std::string>& named_prefixes,
                            WallTime now);

// The share of the key and value bytes that compaction would free, assuming that a value is about
// as large as the one it replaced. Returns nullopt if the manifest cannot tell.
std::optional<double> EstimateHistoryShare(const Manifest& backup);

void RenderResources(metrics::Page& page, const std::string& cluster, const Manifest& newest,
                     const std::vector<std::string>& named_prefixes);

}  // namespace warden::backup

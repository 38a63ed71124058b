// A restore writes a record into the new database that says which cluster it replaces. Every
// instance copies the record into its own lineage (lineage.h) when it first meets the new cluster.
//
// The database is the one place that all instances can read, whether or not they were running,
// share a destination or live on a member's host. It also ties the record to the data: a wipe or a
// rollback removes it, and after a restore by another tool it names the wrong cluster ID.
//
// The record is an entry in etcd's `cluster` bucket, so keys, revisions and HashKV are unaffected.
// The price is that only a snapshot shows it. Records of earlier restores stay in the database.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/lineage.h"
#include "exporter/base/env.h"
#include "exporter/diagnosis/data_loss.h"
#include "exporter/etcd/cluster.h"

namespace warden::backup {

using RestoreChain = std::vector<RestoredCluster>;  // the latest first

std::string FormatRestoreRecord(const RestoredCluster& restored);

// The restores that led to this cluster. Empty if `bytes` has no valid record for it.
RestoreChain FindRestoreChain(std::string_view bytes, std::uint64_t cluster_id);

// The same for a running cluster. Streams a snapshot without storing it, in a backup's time limit.
Result<RestoreChain> FetchRestoreChain(etcd::Cluster& cluster, std::uint64_t cluster_id,
                                       const Env& env, SteadyTime end = SteadyTime::max());

Lineage ExtendLineage(const Lineage& lineage, RestoreChain chain);

// Adds the chain of the cluster `found` to the directory's lineage, unless it knows that cluster.
Status ImportRestoreChain(Files& files, const Files::Path& directory, const RestoreChain& chain,
                          const diagnosis::DataMark& found);

// For commands that only report. If `loss` is an unrecorded change to an unknown cluster ID, looks
// for that cluster's restore record for a few seconds. Returns nullopt if the record explains the
// change, and otherwise the loss. Writes nothing.
std::optional<diagnosis::DataLoss> UnlessRestored(diagnosis::DataLoss loss,
                                                  const Files::Path& directory,
                                                  etcd::Cluster& cluster, const Env& env);

}  // namespace warden::backup

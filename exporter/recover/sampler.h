// Collects the record samples that mvcc/compare.h needs from every copy of the data. Revisions
// alone are not enough: after a rollback, two copies can both be at revision 100 with different
// writes.
#pragma once

#include <utility>
#include <vector>

#include "exporter/recover/agent_pool.h"
#include "exporter/recover/backup_store.h"
#include "exporter/recover/database.h"

namespace warden::recover {

// The references must outlive the sampler.
class Sampler {
 public:
  Sampler(AgentPool& agents, BackupStore& store, std::stop_token stop)
      : agents_(agents), store_(store), stop_(std::move(stop)) {}

  // Samples members and backups until the comparison asks for no further points.
  Status Complete();
  // Adds a local snapshot to the comparison, and calls Complete(). Later calls also add samples to
  // `history`, so its address must remain valid.
  Status Add(Database snapshot, mvcc::HistorySummary& history);

 private:
  struct Snapshot {
    Database database;
    mvcc::HistorySummary* history;
  };

  Status SampleSnapshot(const Snapshot& snapshot, const mvcc::SamplePoints& points) const;
  // Returns whether a state has new samples.
  bool SampleUndecidedCopies();
  Status SampleAll(const mvcc::SamplePoints& points);

  AgentPool& agents_;
  BackupStore& store_;
  const std::stop_token stop_;
  std::vector<Snapshot> snapshots_;
  mvcc::SamplePoints done_;
};

}  // namespace warden::recover

// A model of an etcd cluster. It serves real snapshots and watch events, and remembers every state
// that its keys have been in. Several hosts can share one.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "exporter/etcd/watch.h"
#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/fake_cluster.h"

namespace warden::simulation {

using Keys = std::map<std::string, std::string>;
// Counts all changes. Unlike a revision, it also grows across wipes and restores.
using StateNumber = std::int64_t;

// The members always send the right keys. Only what they report about each other changes.
enum class Corruption {
  kNone,
  kAlarm,
  kFailedCheck,       // the daemon's periodic comparison of the hashes
  kOneMemberDiffers,  // only a backup shows this, and a quorum still confirms its snapshot
  kAllMembersDiffer,  // only a backup shows this, and its snapshot is quarantined
};

class Cluster final : public etcd::Watcher {
 public:
  explicit Cluster(const Clock& clock);

  void Put(const std::string& key, const std::string& value, std::int64_t lease = 0);
  void Delete(const std::vector<std::string>& keys);  // in one revision
  // Drops all but the last few revisions, and defragments.
  void Compact();
  // The members start with empty data directories and the same cluster ID.
  void Wipe();
  // The cluster gets these keys, a new ID and a bumped revision.
  void Restore(const Keys& keys);
  void SetCorruption(Corruption corruption);

  std::uint64_t id() const { return id_; }
  std::int64_t revision() const { return revision_; }
  Corruption corruption() const { return corruption_; }
  StateNumber state() const { return state_; }
  std::vector<std::string> ListKeys() const;
  std::int64_t database_bytes() const { return database_bytes_; }
  // nullopt: the cluster never had exactly these keys and values at that revision.
  std::optional<StateNumber> FindState(std::uint64_t cluster_id, std::int64_t revision,
                                       const Keys& keys) const;

  const std::shared_ptr<testing::FakeCluster>& client() const { return client_; }
  std::unique_ptr<etcd::WatchStream> Watch(const config::Endpoint& member,
                                           etcd::WatchOptions options) override;
  Result<std::int64_t> Newest(std::uint64_t cluster_id, const Deadline& deadline) override;
  Result<std::uint64_t> AuthRevision(const Deadline& /*deadline*/) override { return 1U; }
  Result<std::int64_t> LeaseLife(std::int64_t /*lease*/, const Deadline& /*deadline*/) override {
    return 0;
  }
  // Makes the members report and send the current data. Call it after a batch of changes.
  void Publish();

 private:
  class Stream;
  struct Record {
    std::string key;
    std::string bolt_key;
    etcd::KeyEvent event;
  };
  void RecordState();
  void Clear(std::int64_t revision);
  etcd::ClusterView MakeView() const;
  void PublishHashes(const std::string& database);

  const Clock& clock_;
  const std::shared_ptr<testing::FakeCluster> client_ = std::make_shared<testing::FakeCluster>();
  std::uint64_t id_ = testing::kClusterId;
  std::int64_t revision_ = 1;
  std::int64_t compacted_ = 0;
  int starts_ = 0;
  Corruption corruption_ = Corruption::kNone;
  std::map<std::string, testing::KeyValueFields> live_;
  std::vector<Record> records_;
  std::uint64_t digest_ = 0;  // of live_
  StateNumber state_ = 0;
  std::map<std::tuple<std::uint64_t, std::int64_t, std::uint64_t>, StateNumber> states_;
  std::int64_t database_bytes_ = 0;
};

}  // namespace warden::simulation

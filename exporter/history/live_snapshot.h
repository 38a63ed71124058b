// A temporary snapshot of a live cluster, for commands that have no backups to read. Its history
// reaches back to etcd's last compaction.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/files.h"
#include "exporter/etcd/cluster.h"

namespace warden::history {

// The destructor removes the file, unless it was kept. Not thread-safe.
class LiveSnapshot {
 public:
  // Saves the snapshot in ScratchDirectory(), unless that would leave too little space for etcd or
  // the kubelet. Reports the limits of its history. `env.progress` must outlive the result.
  static Result<std::unique_ptr<LiveSnapshot>> Take(const etcd::ClusterOptions& cluster,
                                                    const Env& env);
  explicit LiveSnapshot(ProgressSink& progress) : progress_(progress) {}
  ~LiveSnapshot();
  LiveSnapshot(const LiveSnapshot&) = delete;
  LiveSnapshot& operator=(const LiveSnapshot&) = delete;

  std::string path() const { return path_.string(); }
  // Leaves the file for a later restore, and reports that. After the next compaction it may be the
  // only copy of the deleted keys, so no command ever removes it.
  void Keep();
  // Like Keep, unless several snapshots are already kept. This bounds the space that read-only
  // commands can use up. Returns whether the file is kept.
  bool KeepIfFew();

 private:
  Status Receive(const etcd::ClusterOptions& options, const Env& env);
  void ListEarlier(const Files::Path& directory, const FileOwner& owner);

  PosixFiles files_{PosixFiles::NewFiles::kOfCaller};
  ProgressSink& progress_;
  Files::Path path_;
  std::vector<std::string> earlier_;  // the files that this user has kept, oldest first
  bool is_kept_ = false;
};

}  // namespace warden::history

// Which clusters the backups of one catalogue may be of. A restore makes a cluster with a new id,
// which continues the cluster of the backup. A file in the catalogue records the new id. Every
// command that takes backups reads the file:
//
//   restores.json   {"restores": [{"cluster": "5e2b0c0e6f4f7d11", "from": "cdf818194e3a8c32",
//                                  "revision": 1008841207, "plan": "...", "at": "..."}]}
//
// `restore plan` and `restore run` write it where they use a backup of the catalogue, `backup
// adopt` everywhere else. Any other cluster is foreign, and its backups are refused.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"

namespace warden::backup {

inline constexpr std::string_view kRestoresName = "restores.json";
// The latest are kept.
inline constexpr std::size_t kRestoresMax = 100;

// What one backup directory has seen of a restore, and still expects (transitions.h).
struct RestoreProgress {
  bool expects_start = false;  // the restored cluster has not been seen since it was recorded
  bool expects_undo = false;   // the restore was undone, and the old data has not been seen since
  // The cluster that an undo brings back, as last seen. 0: the restore has not taken effect here.
  std::uint64_t replaced_id = 0;
  std::int64_t replaced_revision = 0;
  // When the restore was last recorded, took effect or was undone. Orders nothing. nullopt: an
  // earlier version recorded it.
  std::optional<WallTime> changed = {};

  void ListFields(RecordFields& fields) {
    fields("expects_start", expects_start);
    fields("expects_undo", expects_undo);
    fields("replaced", HexId{replaced_id});
    fields("replaced_revision", replaced_revision);
    fields("changed", changed, Presence::kOptional);
  }
};

// A cluster that was made from a backup of another one, or will be.
struct RestoredCluster {
  std::uint64_t cluster_id = 0;
  std::uint64_t from = 0;     // the cluster that the backup is of
  std::int64_t revision = 0;  // that it begins with; 0: unknown
  std::string plan_id;        // empty: a user has vouched for it
  WallTime at{};
  // Only in restores.json, and missing if an earlier version wrote that file.
  std::optional<RestoreProgress> progress = {};

  void ListFields(RecordFields& fields) {
    fields("cluster", HexId{cluster_id});
    fields("from", HexId{from});
    fields("revision", revision);
    fields("plan", plan_id);
    fields("at", at);
    fields("progress", progress, Presence::kOptional);
  }
  // It is the same restore, however much of it each directory has seen.
  friend bool operator==(const RestoredCluster& a, const RestoredCluster& b) {
    return std::tie(a.cluster_id, a.from, a.revision, a.plan_id, a.at) ==
           std::tie(b.cluster_id, b.from, b.revision, b.plan_id, b.at);
  }
};

class Lineage {
 public:
  Lineage() = default;
  explicit Lineage(std::vector<RestoredCluster> restores) : restores_(std::move(restores)) {}
  // Empty if nothing was ever restored. kDataLoss: the file, or a part of it, makes no sense.
  static Result<Lineage> Load(Files& files, const Files::Path& directory);

  // Whether one cluster follows the other, or both follow a third: a restore may be undone, or made
  // again from the same backup.
  bool AreRelated(std::uint64_t one, std::uint64_t other) const;
  // Whether backups of the cluster that was found, at that revision, may follow those of `newest`.
  // kFailedPrecondition says why not, and what to do.
  Status CheckFollows(std::uint64_t newest, std::uint64_t found, std::int64_t revision) const;

  const std::vector<RestoredCluster>& restores() const { return restores_; }  // the latest first
  void ListFields(RecordFields& fields) { fields("restores", restores_); }

 private:
  std::vector<RestoredCluster> restores_;
};

// Durable when it returns success. A file that makes no sense is replaced. Takes the lock for
// changes (changes.h). Unless `restored` has a progress, its cluster is expected to start.
Status AddRestored(Files& files, const Files::Path& directory, const RestoredCluster& restored);

// Lets `change` edit the restores under the same lock, and stores them.
Status ChangeRestores(Files& files, const Files::Path& directory,
                      const std::function<Status(std::vector<RestoredCluster>&)>& change);

}  // namespace warden::backup

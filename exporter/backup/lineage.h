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
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"

namespace warden::backup {

inline constexpr std::string_view kRestoresName = "restores.json";
// The latest are kept.
inline constexpr std::size_t kRestoresMax = 100;

// A cluster that was made from a backup of another one, or will be.
struct RestoredCluster {
  std::uint64_t cluster_id = 0;
  std::uint64_t from = 0;     // the cluster that the backup is of
  std::int64_t revision = 0;  // that it begins with; 0: unknown
  std::string plan_id;        // empty: a user has vouched for it
  WallTime at{};

  void ListFields(RecordFields& fields) {
    fields("cluster", HexId{cluster_id});
    fields("from", HexId{from});
    fields("revision", revision);
    fields("plan", plan_id);
    fields("at", at);
  }
  friend bool operator==(const RestoredCluster&, const RestoredCluster&) = default;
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
// changes (changes.h).
Status AddRestored(Files& files, const Files::Path& directory, const RestoredCluster& restored);

}  // namespace warden::backup

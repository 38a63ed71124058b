// A cluster that is restored in place keeps its id, but its revisions mean something else from then
// on: another era begins. Backups and chains of different eras do not belong together.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/store.h"
#include "exporter/base/clock.h"

namespace warden::archive {

struct Era {
  std::uint64_t cluster_id = 0;
  int number = 0;

  friend auto operator<=>(const Era&, const Era&) = default;
};

class Eras {
 public:
  using SegmentReader = std::function<Result<Segment>(const SegmentFile&)>;

  Eras() = default;
  // An era ends with a chain that was abandoned, and before a chain that has other content for the
  // same revision. `listing` is that of an ArchiveReader.
  static Eras Find(const ArchiveListing& listing, const SegmentReader& read);

  Era At(std::uint64_t cluster_id, WallTime time) const;
  Era Of(const Chain& chain) const { return At(chain.cluster_id, chain.begun()); }
  // A backup from after the archive's last look at the cluster can still precede the restore.
  template <typename BriefOrManifest>
  Era OfBackup(const BriefOrManifest& backup) const {
    return OfBackup(backup.cluster_id, backup.started, backup.created, backup.revision);
  }
  Era OfBackup(std::uint64_t cluster_id, WallTime started, WallTime created,
               std::optional<std::int64_t> revision) const;
  // Whether another era or another cluster has followed.
  bool IsAbandoned(const Era& era) const;

 private:
  struct AbandonedChain {
    Era era;
    WallTime covered;
    std::int64_t covered_revision = 0;
    WallTime ended_at;
    bool has_lost_data = false;  // the next chain has another cluster ID, or a lower revision
  };

  std::vector<AbandonedChain> abandoned_;
  std::map<std::uint64_t, std::vector<WallTime>> begins_;  // of every era but the first
};

// Whether the later chain is known to have another history than the earlier one.
bool HasOtherHistory(const ArchiveListing& listing, const Eras::SegmentReader& read,
                     const Chain& earlier, const Chain& later);

}  // namespace warden::archive

// The repository at a destination, for backups and the archive. It reads and writes the metadata
// records (description.h), and decides whether a cluster may write there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/offsite/abilities.h"
#include "exporter/offsite/copy.h"
#include "exporter/offsite/description.h"

namespace warden::offsite {

// Not thread-safe. `files` must outlive the object.
class Destination {
 public:
  Destination(CopySource source, config::DestinationConfig config, Files& files);

  const config::DestinationConfig& config() const { return config_; }
  const CopySource& source() const { return source_; }
  Abilities abilities() const { return AbilitiesOf(config_); }
  // Gives access to the files in a folder. Fails with kUnavailable if the disk with the copies is
  // not mounted, because files would then be written to a different disk.
  Result<Rclone> Open(std::string_view folder) const;
  // Calls Open, Look and CheckOwner. Without an ID, the owner is not checked.
  Status Admit(std::optional<std::uint64_t> cluster_id, const Deadline& deadline);

  // Reads the records. Also succeeds if the credentials may not read; see can_read().
  Status Look(const Deadline& deadline);
  bool can_read() const { return can_read_; }
  // Whether the error only means that the credentials may not list or read.
  bool IsForbidden(const Status& error) const;
  const DigestKeys& keys() const { return keys_; }
  const DestinationRecords& records() const { return records_; }

  // The following functions require a successful Look.

  // Fails with kFailedPrecondition and a remedy if the destination belongs to another cluster or
  // key. A destination without a description belongs to the cluster of its newest copy.
  Status CheckOwner(std::uint64_t cluster_id, const Deadline& deadline);
  // Writes a description, unless one already has this ID and the current settings, and
  // `has_changed` is false. Call CheckOwner first.
  Status Describe(std::uint64_t cluster_id, bool has_changed, const Deadline& deadline);
  bool IsDescribed(std::uint64_t cluster_id) const;
  // Fails if the destination has no single owner that a cluster could replace.
  Status CheckCanAdopt() const;
  // Records that the cluster continues the cluster `origin`; with 0, the owner of the destination.
  Status Adopt(std::uint64_t cluster_id, std::uint64_t origin, const Deadline& deadline);
  // Like Adopt, but on the uploading host. It also works with write-only credentials.
  Status Replace(std::uint64_t cluster_id, std::uint64_t origin, const Deadline& deadline);
  // Writes a record with a sequence number above `sequence` and all known numbers, and returns it.
  Result<MarksRecord> WriteMarks(const std::string& backup_id, const Marks& marks,
                                 std::int64_t sequence, const Deadline& deadline);
  Status RemoveMarks(const std::string& backup_id, const Deadline& deadline) const;

  // Returns the IDs of the other clusters that write here, whose copies readers skip. Our cluster
  // is the one in the backup directory, or else the one whose name or ID is configured. Fails with
  // kFailedPrecondition if the destination has several clusters and the choice is ambiguous.
  Result<ClusterIds> FindStrangers() const;

 private:
  Status ReadRecords(const Deadline& deadline);
  // The IDs that the backup directory links to this cluster through restores.
  ClusterIds ListRelatedIds(std::uint64_t cluster_id) const;
  // The cluster IDs of the copies that this host has uploaded.
  Result<ClusterIds> ListCopiedClusters() const;
  Status CheckKeyOfOwner(const Deadline& deadline) const;
  Result<ClusterIds> FindOwners(const Deadline& deadline) const;
  Status WriteDescription(ClusterIds ids, const SavedSettings& settings, const Deadline& deadline);
  Status WriteRecordFile(const std::string& prefix, const Json& record, const Deadline& deadline);

  const CopySource source_;
  const config::DestinationConfig config_;
  Files& files_;
  DigestKeys keys_;
  bool can_read_ = false;
  DestinationRecords records_;
  ClusterIds earlier_owners_;  // found by CheckOwner
};

}  // namespace warden::offsite

// The few fields of a manifest that are needed to count, choose and delete backups. A daemon keeps
// them in memory for all backups.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/manifest.h"

namespace warden::backup {

// Members have the same meaning as the members of Manifest with the same name.
struct Brief {
  std::string id;
  std::uint64_t cluster_id = 0;
  std::int64_t revision_before = 0;
  std::optional<std::int64_t> revision = {};
  std::optional<std::int64_t> compact_revision = {};
  WallTime started{};
  WallTime created{};
  std::uint64_t size_bytes = 0;
  std::optional<std::uint64_t> stored_bytes = {};  // only for a copy
  bool is_encrypted = false;                       // only for a copy
  int verification_level = 0;
  bool is_assembled = false;
  bool came_over_http = false;
  std::string attestation = {};  // as text; empty for a copy
  std::string quarantined = {};  // the reason; empty if not quarantined
  QuarantineCause quarantine_cause = QuarantineCause::kUnknown;
  std::string backup_class = {};
  std::string asked_by = {};  // empty for a copy
  std::vector<Hold> holds = {};
  // Short digests that show whether two backups have the same database, or the same members.
  std::uint64_t database_digest = 0;
  std::uint32_t members_digest = 0;
  // These identify the manifest file that was read, as in DirectoryEntry.
  std::uint64_t inode = 0;
  std::uint64_t version = 0;
  LocalFile local = {};
  std::vector<snapshot::MemberVote> votes = {};  // empty for a copy

  static Brief Of(const Manifest& manifest);

  bool verified() const { return verification_level >= 2 && quarantined.empty(); }
  bool is_copy() const { return stored_bytes.has_value(); }
  WallTime data_time() const { return DataTimeOf(started, created); }
  bool failed_drill() const { return !quarantined.empty() && !IsAboutCluster(quarantine_cause); }
  bool IsFromFuture(WallTime now) const { return created > now + kClockSkewMax; }
  std::vector<Hold> ActiveHolds(WallTime now) const;
  bool pinned(WallTime now) const { return !holds.empty() && !ActiveHolds(now).empty(); }
};

// Serialize and parse the cache file. Decoding returns no briefs if the bytes are invalid.
std::string EncodeBriefs(const std::vector<Brief>& briefs);
std::vector<Brief> DecodeBriefs(std::string_view bytes);

}  // namespace warden::backup

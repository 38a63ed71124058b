// What is known about one backup: the JSON file beside it, which is written last and makes it one.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/hold.h"
#include "exporter/backup/local_file.h"
#include "exporter/base/clock.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"
#include "exporter/snapshot/members.h"
#include "exporter/snapshot/take.h"

namespace warden::backup {

enum class TriggerKind { kWebhook, kSchedule, kManual };
inline constexpr std::array<std::string_view, 3> kTriggerNames = {"webhook", "schedule", "manual"};
inline std::string_view TriggerName(TriggerKind kind) {
  return kTriggerNames.at(static_cast<std::size_t>(kind));
}

inline constexpr const char* kArchiveNeed = "the archive";

// Why a backup was taken.
struct Trigger {
  TriggerKind kind = TriggerKind::kManual;
  std::string alertname;
  std::string fingerprint;
  std::string starts_at;  // as Alertmanager wrote it
  std::string rule;       // the rule's matchers
  std::string schedule;   // its name
  std::string tick;       // RFC 3339: the time that the schedule meant
  std::string by;  // over HTTP: "user alice" on the status page, "api" with the token; or empty
  std::string needed_by = {};  // the part of the daemon that has asked, such as kArchiveNeed
  std::string incident = {};   // of an alert, with `keep_incidents`: see alert_incidents.h

  // Whether an alert or another HTTP request asked for the backup.
  bool came_over_http() const { return kind == TriggerKind::kWebhook || !by.empty(); }
  std::string Describe() const;  // "alert NAME", "schedule NAME", "by hand"
  void ListFields(RecordFields& fields);
  friend bool operator==(const Trigger&, const Trigger&) = default;
};

// What a copy at a destination is made of.
struct StoredForm {
  std::string file;         // its name there
  std::string compression;  // "none", "zstd"
  std::string encryption;   // "none", "age"
  std::uint64_t size_bytes = 0;
  std::string sha256;  // of the bytes that are stored
  std::string proof;   // how it was proven to be there: "hash", "full", or "" if it was not
  std::vector<std::string> recipients = {};  // of age; empty: none, or unknown
  std::string last_writes = {};              // see offsite/succession.h
  void ListFields(RecordFields& fields);
};

// Why an assembled backup has no attestation. Earlier versions recognize one by this text.
inline constexpr const char* kAssembledReason = "it was assembled from a backup and the archive";
inline constexpr std::string_view kKeyedDigestField = "keyed_digest";
// The clocks of two machines can differ by this much. A later time is dated in the future.
inline constexpr Seconds kClockSkewMax{300};

// A backup has no write that is later than this time. A member fixes the data when the stream
// opens, which takes seconds; the stream itself can take minutes.
inline WallTime DataTimeOf(WallTime started, WallTime created) {
  return started == WallTime() ? created : std::min<WallTime>(created, started + Seconds(30));
}

struct Manifest {
  std::string id;  // sorts by time; names the files
  std::string job_id;
  std::string cluster_name;  // as configured
  std::uint64_t cluster_id = 0;
  // The members of the cluster, as it listed them itself; empty in older manifests.
  etcd::MemberList members;
  std::uint64_t member_id = 0;
  std::string member_name;
  std::string endpoint;
  std::string role;             // "follower", "learner", "leader"
  std::string etcd_version;     // of the member's binary
  std::string storage_version;  // 3.6+, else empty
  // The member's state just before the stream opened: the snapshot holds at least this much.
  std::int64_t revision_before = 0;
  std::uint64_t raft_index_before = 0;
  std::uint64_t raft_term = 0;
  std::string file;  // name in the catalogue's directory
  std::uint64_t size_bytes = 0;
  std::string sha256;           // of the file
  std::string database_sha256;  // of the file without its trailer
  int verification_level = 0;   // as snapshot::Level
  snapshot::Attestation attestation;
  // The revision that the snapshot is of; nullopt in manifests older than level 2.
  std::optional<std::int64_t> revision;
  // Why the backup is not to be trusted: then it satisfies no rule, and is kept all the same.
  std::string quarantined;
  QuarantineCause quarantine_cause = QuarantineCause::kUnknown;
  Json contents;                   // as snapshot::ContentsToJson; null if unknown
  std::vector<std::string> notes;  // what whoever restores it has to know
  WallTime started{};              // of the stream
  WallTime created{};              // when the backup was complete
  Nanoseconds duration{};
  Trigger trigger;
  std::string backup_class;  // what retention goes by; "manual" in manifests that do not say
  std::vector<Hold> holds;
  std::optional<StoredForm> stored;  // only in the manifests of copies
  std::string fetched_from;          // the destination that it came back from; empty: taken here
  std::string keyed_digest;          // hex, of all this (manifest_proof.h); empty: it has none
  Json unknown;                      // fields that a newer version wrote, kept as they are
  LocalFile local = {};
  BackupOrigin backup_origin = BackupOrigin::kSnapshot;
  // The host and the process (see ThisWriter) that took the snapshot. They tell a clone's backups
  // from the original's. Both are empty in manifests of 0.2 and earlier.
  std::string host = {};
  std::string writer = {};
  bool has_legacy_origin = false;  // it was not stored, and adding it would break the signature

  bool is_assembled() const { return backup_origin == BackupOrigin::kAssembled; }
  std::optional<std::int64_t> CompactRevision() const;  // nullopt: unknown
  // Whether it may stand for the cluster: proven to level 2, and not in quarantine.
  bool verified() const { return verification_level >= 2 && quarantined.empty(); }
  // Whether a drill found the file damaged. A copy at a destination may be good then; copies of
  // other backups in quarantine have the same wrong data.
  bool failed_drill() const { return !quarantined.empty() && !IsAboutCluster(quarantine_cause); }
  // The clock of the machine that took the backup, or of this machine, was wrong.
  bool IsFromFuture(WallTime now) const { return created > now + kClockSkewMax; }
  WallTime data_time() const { return DataTimeOf(started, created); }
  bool pinned(WallTime now) const {
    return std::ranges::any_of(holds, [&](const Hold& hold) { return hold.IsActive(now); });
  }
  snapshot::Origin origin() const {
    return {.cluster_id = cluster_id,
            .etcd_version = etcd_version,
            .taken = started,
            .members = members};
  }
  // But for those of a newer version.
  void ListFields(RecordFields& fields);
};

// "20261123T101500042Z-3fa9c1d2": the time in UTC to the millisecond and 32 random bits.
std::string MakeId(WallTime now, std::uint32_t random);
bool IsId(std::string_view text);
std::string SnapshotName(std::string_view id);  // "<id>.db"
std::string ManifestName(std::string_view id);  // "<id>.json"

// Identifies this process, across reloads, in the backups and archive chains that it writes.
const std::string& ThisWriter();

// What `taken` says of itself; the caller adds ids, cluster name, file, times and trigger.
Manifest DescribeTaken(const snapshot::Taken& taken);

// Ids of 64 bits are hex strings, sizes and revisions are numbers, times are RFC 3339.
Json ToJson(const Manifest& manifest);

// kInvalidArgument names the field that is missing or wrong; unknown fields are kept, a `schema`
// newer than ours is refused.
Result<Manifest> ParseManifest(std::string_view text);

}  // namespace warden::backup

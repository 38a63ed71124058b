// What a salvage recovers and what it loses, as plain data that can be sent to another host.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/record.h"

namespace warden::salvage {

enum class BaseKind : std::uint8_t {
  kDatabase,       // member/snap/db as it is
  kOlderMetaPage,  // the same file without its last transaction
  kReceived,       // a leftover .snap.db file
  kSnapshot,       // one of Request::snapshots
  kEmpty,          // no data, because the WAL goes back to the creation of the cluster
  kFoundRoot,      // a whole tree in the database that no meta page refers to
  kOlderRecords,   // the records of the database before its damage
};
// "database", "older_meta_page", "snap_db", "snapshot", "empty", "found_root", "older_records".
std::string_view BaseKindName(BaseKind kind);

// A state of the data to which the WAL can be applied.
struct Base {
  BaseKind kind = BaseKind::kDatabase;
  std::string path = {};
  std::uint64_t index = 0;  // of the last raft entry that it includes; 0 if unknown
  std::optional<std::int64_t> revision = {};

  void ListFields(RecordFields& fields);
};
// A noun phrase, such as "the snapshot /backups/cron.db".
std::string Describe(const Base& base);

enum class Flaw : std::uint8_t {
  kDamaged,
  kSuspect,       // probably damaged; see Report::suspicion
  kOtherHistory,  // it contradicts the WAL
  kUnproven,      // it shares no write with the WAL
  kGap,           // the WAL does not reach back to it
  kAheadOfWal,    // the readable WAL ends before it
};
// "damaged", "suspect", "other_history", "unproven", "gap", "ahead_of_wal".
std::string_view FlawName(Flaw flaw);

struct Rejection {
  Base base;
  Flaw flaw = Flaw::kDamaged;
  std::string detail;  // a clause, such as "it shares no write with the WAL"

  void ListFields(RecordFields& fields);
};

enum class WalEnd : std::uint8_t {
  kClean,
  kTorn,     // damaged or truncated, so an unknown number of entries may have followed
  kMissing,  // no readable WAL, or it ends before entries that are known to have existed
};
std::string_view WalEndName(WalEnd end);  // "clean", "torn", "missing"

// A "write" is a request that can change keys. It creates one revision or none.
struct Report {
  Base base;
  std::vector<Rejection> rejected;
  std::uint64_t cluster_id = 0;  // both IDs come from the WAL; 0 if it is unreadable
  std::uint64_t member_id = 0;

  std::optional<std::int64_t> revision;  // of the result; Examine does not know it
  std::optional<std::uint64_t> keys;     // of the result; Examine does not know it
  std::uint64_t last_index = 0;          // of the last raft entry in the result
  std::uint64_t last_term = 0;           // 0 if unknown

  std::uint64_t replayed_writes = 0;
  std::uint64_t unconfirmed_writes = 0;  // replayed, although the WAL does not mark them committed
  std::uint64_t lost_writes = 0;         // readable, but after a gap or without an etcd to run
  std::uint64_t unreadable_entries = 0;  // known to follow the result; each may have been a write
  // Records of the base that neither a checksum nor the WAL covers. Only their form was checked.
  std::uint64_t unverified_records = 0;
  // Why the base is probably damaged. A member's own file is used despite this if it is listed in
  // Request::snapshots.
  std::string suspicion;
  bool has_v2_keys = false;  // no snapshot can hold them
  WalEnd wal_end = WalEnd::kClean;
  std::vector<std::string> wal_damage;  // the first damaged places, even if they cost no data

  std::string cluster_version;  // "3.5"
  std::string replayed_by;      // "3.5.16"; empty if etcd did not have to run
  Status not_replayed;          // kNoEtcd if entries were left out for lack of an etcd binary

  // Whether the result has all of the member's v3 data, as far as is known.
  bool is_complete() const {
    return lost_writes + unreadable_entries == 0 && wal_end == WalEnd::kClean &&
           not_replayed.ok() && suspicion.empty();
  }
  void ListFields(RecordFields& fields);
};

// A sentence about Report::unverified_records, without the period.
std::string DescribeUnverified(const Report& report);

}  // namespace warden::salvage

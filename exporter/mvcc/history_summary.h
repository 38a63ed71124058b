// Summarizes the history in a copy of a cluster's data: a member's database and WAL, a running
// member, a backup or the archive. compare.h compares two summaries.
//
// A summary is small enough to send between hosts, because it has digests only at the places where
// other copies end. The caller collects them in rounds: see FindSamplePoints.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "exporter/base/record.h"
#include "exporter/mvcc/key_space.h"

namespace warden::mvcc {

// A sample has this many records, so that one equal heartbeat does not hide a difference.
inline constexpr std::size_t kRecordsPerSample = 8;

struct RecordDigest {
  Revision revision;
  std::uint32_t digest = 0;

  static RecordDigest Of(const Record& record);
  void ListFields(RecordFields& fields);
};

// An entry of the raft log.
struct EntryDigest {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::optional<std::uint32_t> digest = {};  // a backup knows only the term

  void ListFields(RecordFields& fields);
};

// The newest write among some entries of a log.
struct LogWrites {
  std::uint64_t last_index = 0;  // if no entry is a write, the index that the database has applied
  std::int64_t pending = 0;  // the writes that the database lacks; each makes one revision or none

  void ListFields(RecordFields& fields);
};

struct LogSummary {
  std::uint64_t last_term = 0;
  std::uint64_t last_index = 0;
  LogWrites all = {};
  LogWrites confirmed = {};  // the member knows that a quorum has these entries

  void ListFields(RecordFields& fields);
};

// A restore started the cluster at revision `to`, with the data of revision `from`.
struct RevisionBump {
  std::optional<std::int64_t> from;
  std::int64_t to = 0;
};

// The state of the users and roles, whose changes do not raise the key revision.
struct AuthSummary {
  std::uint64_t revision = 0;
  bool is_enabled = false;  // switching it on does not raise the revision

  static AuthSummary Of(const Contents& contents) {
    return {contents.auth_revision, contents.auth_enabled};
  }
  auto operator<=>(const AuthSummary&) const = default;
  void ListFields(RecordFields& fields);
};

struct Samples {
  std::vector<RecordDigest> records;  // ascending
  std::vector<EntryDigest> entries;

  void Add(const Samples& more);
  void ListFields(RecordFields& fields);
};

struct SamplePoints {
  std::vector<std::int64_t> revisions;  // each asks for the last records up to this revision
  std::vector<std::uint64_t> indexes;   // of entries of the log

  bool empty() const { return revisions.empty() && indexes.empty(); }
  void ListFields(RecordFields& fields);
};

struct HistorySummary {
  std::optional<std::uint64_t> cluster_id = {};
  std::vector<std::uint64_t> member_ids = {};
  std::optional<std::int64_t> revision = {};  // absent if there is only a log
  // Later revisions come from log entries that no quorum may have. Absent: all are committed.
  std::optional<std::int64_t> confirmed_revision = {};
  std::int64_t compacted = 0;
  std::optional<std::uint64_t> applied_index = {};
  std::optional<LogSummary> log = {};
  std::optional<RevisionBump> bump = {};  // from the record of the restore; not serialized
  Samples samples = {};
  std::optional<AuthSummary> auth = {};
  bool has_v2_keys = false;  // its log or a .snap file has v2 API keys

  std::int64_t pending() const { return log ? log->all.pending : 0; }
  // The highest revision that the copy can have with its log.
  std::int64_t reach() const { return revision.value_or(0) + pending(); }
  // Every cluster is empty at revision 1.
  bool has_writes() const { return revision ? reach() > 1 : log.has_value(); }
  // The same copy without the entries of its log that no quorum may have.
  HistorySummary WithoutUnconfirmed() const;
  // The same copy without its log, and without the revisions after this one.
  HistorySummary Until(std::int64_t last) const;

  void ListFields(RecordFields& fields);
};

// Reads the last records up to each of the revisions. Fails as KeySpace::ForEach.
Result<Samples> SampleRecords(const KeySpace& keys, const std::vector<std::int64_t>& revisions,
                              const std::stop_token& stop);

// Reads the digests of all records, ascending. Fails as KeySpace::ForEach.
Result<std::vector<RecordDigest>> DigestAllRecords(const KeySpace& keys,
                                                   const std::stop_token& stop);

}  // namespace warden::mvcc

// The write-ahead log of a cluster's first moment: one log entry for each member, all committed.
//
// A record is a frame of eight bytes (the length, and in the top byte 0x80 and the number of zeros
// behind the record that fill up to a multiple of eight, if any), then a walpb.Record with its
// type, a CRC-32C of all data in the file so far, and its data. Format: etcd's server/storage/wal,
// and raftpb; the differences between the versions are said in wal.cc. Written byte by byte as
// `snapshot restore` of the target's version writes it, which the tests compare.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/datadir/membership.h"
#include "exporter/datadir/target.h"
#include "exporter/datadir/wal_record.h"

namespace warden::datadir {

// In `member/wal/`, mode 0600: sequence number and first raft index of the file.
inline constexpr std::string_view kWalFileName = "0000000000000000-0000000000000000.wal";

// What etcd makes the file long in advance, so that an append changes no metadata: behind the
// records stand zeros. A shorter file is accepted as well, and grows.
inline constexpr std::uint64_t kWalFileBytes = 64'000'000;

// Whether a file of that name is one of a log's.
inline bool IsWalFile(std::string_view name) {
  return name.ends_with(".wal");
}

// Where raft stands with it: `consistent_index` and `term` of the database, and the index and term
// of the .snap file, say the same.
inline constexpr std::uint64_t kFirstTerm = 1;
inline std::uint64_t LastIndex(const NewCluster& cluster) {
  return cluster.members.size();
}

// The records of the file of `self`, one of the cluster's members; the members' files differ in
// nothing but whose they are.
std::string WalBytes(const NewCluster& cluster, const NewMember& self, Target target);
// The same records, in a writer that can append more.
WalWriter BeginRestoredWal(const NewCluster& cluster, const NewMember& self, Target target);
// A raftpb.Entry with a raftpb.ConfChange that adds the member as a voter.
MessageWriter AddMemberEntry(const NewMember& member, std::uint64_t index, Target target);

// Whose log it is, whoever wrote it: what its second record says. The cluster's id follows from its
// members, their URLs and the token, so that it says all of these.
struct WalIds {
  std::uint64_t member_id = 0;
  std::uint64_t cluster_id = 0;
  friend bool operator==(const WalIds&, const WalIds&) = default;
};
// The log of a member that has been added to a cluster and has no entry yet. An etcd that finds it
// ignores its initial-* settings, and gets the members and the data from the leader.
std::string EmptyWalBytes(const WalIds& ids);
// Of how a file begins; kWalHeadBytes are more than enough. kDataLoss: it is no log, or the
// checksum of that record is wrong.
Result<WalIds> ReadWalIds(std::string_view bytes);
inline constexpr std::size_t kWalHeadBytes = 4096;

struct LogEntry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint32_t crc = 0;  // of its request, which has a unique id
  bool is_write = false;  // the request can change keys, and then makes one revision
};

// What the files of a log say, from the first to the last.
struct LogState {
  std::uint32_t crc = 0;  // of all records so far
  std::uint64_t first_entry = 0;
  std::uint64_t last_entry = 0;
  std::uint64_t last_term = 0;  // of the last entry, or of a later snapshot
  std::uint64_t term = 0;
  std::uint64_t commit = 0;
  std::vector<std::uint64_t> snapshots;  // their raft indexes
  std::vector<LogEntry> entries;         // without those that a later leader has replaced
  std::uint64_t last_v2_write = 0;       // its raft index; 0: there is none

  std::uint64_t last_index() const { return std::max(last_entry, commit); }
};
// Adds the next file. kDataLoss: a record is damaged. The last file can end with a record that a
// crash has left incomplete.
Status ReadWalFile(std::string_view bytes, bool is_last, LogState& log);

// Whether the request of an entry stores a client's key through the v2 API.
bool IsV2Write(std::string_view request);

// Whether the cluster began without data, and not from a snapshot. `bytes` is the beginning of the
// file kWalFileName.
bool BeginsEmpty(std::string_view bytes);

// Returns the raft indexes of the requests in a log file, up to its end or to the first damaged
// record. Entries without a request, such as changes of members, are skipped.
std::vector<std::uint64_t> RequestsIn(std::string_view bytes);

}  // namespace warden::datadir

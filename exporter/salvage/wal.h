// An index of the intact entries of a damaged WAL. The requests themselves stay on disk.
#pragma once

#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/datadir/wal.h"
#include "exporter/salvage/proposal.h"

namespace warden::salvage {

struct WalEntry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint32_t offset = 0;  // of the request in its file
  std::uint32_t size = 0;
  std::uint32_t crc = 0;
  std::uint16_t file = 0;
  EntryKind kind = EntryKind::kNoEffect;

  bool needs_etcd() const { return kind == EntryKind::kWrite || kind == EntryKind::kState; }
};
using WalEntries = std::span<const WalEntry>;

std::uint64_t CountWrites(WalEntries entries);

// A put that a request contains. It may have been in the branch that did not run.
struct LoggedPut {
  std::uint64_t digest = 0;
  std::uint64_t index = 0;
  auto operator<=>(const LoggedPut&) const = default;
};

struct LeaseEvent {
  std::uint64_t index = 0;
  std::int64_t lease = 0;
  bool is_grant = false;
};

struct Wal {
  std::vector<std::unique_ptr<ReadableFile>> files;
  datadir::WalIds ids;
  std::vector<WalEntry> entries;  // ascending, with gaps, without those that a leader replaced
  std::uint64_t commit = 0;       // the Raft commit index
  std::uint64_t known_index = 0;  // the highest that is known to have existed
  bool begins_empty = false;      // entry 1 created a cluster without data
  bool is_restored = false;       // it begins with a restore
  bool is_torn = false;           // there is damage after the last intact entry
  bool is_truncated = false;      // the last file lacks the zeros that etcd preallocates
  bool has_v2_writes = false;
  std::vector<std::string> damage;

  // The next fields summarize the requests, so that a base can be checked against them.
  std::vector<LoggedPut> puts;                 // sorted
  std::set<std::uint64_t> keys_without_value;  // hashes of the keys of puts that keep the value
  std::vector<LeaseEvent> lease_events;        // ascending
  std::uint64_t last_admission_change = 0;     // a Raft index

  // All entries with a higher index.
  WalEntries After(std::uint64_t index) const;
  // The consecutive entries from `index + 1`, and those up to `index`. Both can be empty.
  WalEntries RunAfter(std::uint64_t index) const;
  WalEntries RunUpTo(std::uint64_t index) const;
  // The index of the last entry up to `index` that contains the put, or 0.
  std::uint64_t FindPut(std::uint64_t digest, std::uint64_t index) const;
  // Fails with kAborted if the file has changed.
  Result<std::string> ReadRequest(const WalEntry& entry) const;
};

// Holds one file in memory at a time. Damage and a missing directory are not errors.
Result<Wal> ReadWal(const Files::Path& directory, const Env& env);

// The error for input that changes while it is read.
Status InputChanged();

}  // namespace warden::salvage

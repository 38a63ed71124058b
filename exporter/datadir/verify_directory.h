// The proof that a data directory is what it was to become: read anew from the disk and compared
// with the snapshot and with the plan, whoever wrote it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/base/json.h"
#include "exporter/base/result.h"
#include "exporter/datadir/data_directory.h"

namespace warden::datadir {

struct DirectoryVerification {
  // One of each check:
  //   files       the files of the layout and no others
  //   structure   level 1 of the verification, of the database
  //   meaning     level 2
  //   entries     what was to be kept of every bucket is there, bit by bit, and nothing else
  //   edits       and what is new
  //   membership  the members are those of the new cluster
  //   raft        consistent_index and term say where the log stands
  //   alarms      none, or all that the snapshot has
  //   revision    where the new cluster goes on, and from where on history was forgotten
  //   hash        what a member would answer to HashKV at the snapshot's revision
  //   log         the WAL file, to the last byte
  //   snap_file   the .snap file, to the last byte
  Findings checks;
  std::vector<std::string> warnings;  // what is odd about the database, and no error
  // mvcc::HashKv of the snapshot at `snapshot_revision` and its own compaction; nullopt where that
  // cannot be told.
  std::optional<std::uint32_t> snapshot_hash;
  std::int64_t snapshot_revision = 0;
  std::int64_t revision = 0;  // where the new cluster goes on

  bool ok() const { return AllOk(checks); }
};
Json ToJson(const DirectoryVerification& verification);

struct VerifyDirectoryOptions {
  int threads = 2;
  std::stop_token stop;
  // What mvcc::HashKv says of the snapshot at its revision and its own compaction, if somebody has
  // computed it of the same bytes before.
  std::optional<std::uint32_t> known_hash;
  // Pages behind the last that was ever used are no problem: a tool copies them.
  bool spare_pages = false;
  // If set, it is called first to write the directory, while another thread reads the snapshot. Its
  // failure is that of the verification.
  std::function<Status()> write = {};
};

// `options` are those with which the directory was written. Fails if the snapshot cannot be read or
// makes no sense, if the options do not, or if it was stopped; whatever is wrong with the directory
// is in the result.
//
// A bump lets etcd forget all history when it starts, and HashKV of a revision before it has no
// answer any more: the hash is then the snapshot's, of records that kEntries has found to be the
// same ones.
Result<DirectoryVerification> VerifyDirectory(Files& files, const SnapshotFile& snapshot,
                                              const DirectoryOptions& options,
                                              const VerifyDirectoryOptions& how);

}  // namespace warden::datadir

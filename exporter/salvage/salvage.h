// Turns the files of a damaged member into an ordinary snapshot: a verified base, plus the WAL
// entries that follow it. A real etcd applies the entries to a copy. The input is only read.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/drill/programs.h"
#include "exporter/salvage/report.h"

namespace warden::salvage {

inline constexpr ErrorReason kNoBase{"no_base"};  // kDataLoss
inline constexpr ErrorReason kNoEtcd{"no_etcd"};  // kFailedPrecondition

struct Request {
  Files::Path data_dir;  // contains member/
  std::optional<Files::Path> wal_dir = {};
  // More bases to consider: plain snapshot or database files. Each is read in full.
  std::vector<Files::Path> snapshots = {};
  // The caller found the member undamaged. Its database is not checked against the WAL.
  bool trusts_database = false;
  // Use a database that shows no damage even if the WAL has lost its newest writes. The caller must
  // have the user confirm Report::suspicion.
  bool accepts_short_wal = false;
  // Returns etcd binaries to prefer to those that a drill would find. It is only called if there
  // are entries to replay, and may be empty.
  std::function<std::vector<Files::Path>()> etcd_binaries = {};
  // An existing directory that only the caller can enter. Salvage removes what it creates there.
  Files::Path scratch = {};
  Milliseconds timeout = Seconds(1800);  // for the scratch etcd
};

// Returns the data directory at `path`, if it is one or a backup of one.
std::optional<Files::Path> FindDataDirectory(Files& files, const Files::Path& path);
// Returns the database of such a directory, and any other path unchanged.
Files::Path FindBaseFile(Files& files, const Files::Path& path);

// Does everything that Salvage does before the replay: verifies the bases, chooses the one
// that reaches furthest, finds etcd and checks the free space in `scratch`.
//
// Without a suitable etcd, the result is the newest base alone: check Report::not_replayed. Fails
// with kNoBase, or with kNoEtcd if only the WAL is left. `rejected` is filled in even then.
Result<Report> Examine(const Request& request, const Env& env,
                       std::vector<Rejection>* rejected = nullptr);

// Writes the verified snapshot to `output`, which must not exist. It has the members, the versions
// and the raft index of the original cluster. Fails like Examine, and with kAborted if the input
// changes while it is read. A failure leaves no output.
Result<Report> Salvage(const Request& request, const Files::Path& output, const Env& env,
                       std::vector<Rejection>* rejected = nullptr);

}  // namespace warden::salvage

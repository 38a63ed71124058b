// Reads the local member's database and WAL without changing them.
#pragma once

#include <string>
#include <vector>

#include "exporter/datadir/wal.h"
#include "exporter/machine/preflight.h"
#include "exporter/recover/facts.h"
#include "exporter/upkeep/data_fault.h"

namespace warden::recover {

using upkeep::WalDirectoryOf;

// Returns a mount point from /etc/fstab or a systemd mount unit that should hold the data or the
// WAL but is not mounted, or an empty string. An unmounted disk would otherwise look like lost
// data.
Result<std::string> FindMissingMount(Files& files, const machine::InstalledEtcd& etcd);

// `etcd` must outlive the reader.
class MemberDataReader {
 public:
  MemberDataReader(const machine::InstalledEtcd& etcd, Env env)
      : etcd_(etcd), env_(std::move(env)) {}

  // Reads the cluster and member IDs from the start of the WAL, and the age of the files.
  Status ReadHead();
  // Verifies the files for this etcd version, and sets `data().state`. Fails only if the WAL next
  // to a damaged database cannot be read. Other errors leave the state unknown.
  Status Verify(const std::string& version);
  // Marks the data as intact without verifying it, because a working member's files keep changing.
  void AcceptAsWorking(std::int64_t revision);
  // Adds samples at `points` to `data().history`, skipping those that cannot be read.
  void Sample(const mvcc::SamplePoints& points, bool works);

  MemberData& data() { return data_; }

 private:
  void SetContents(const mvcc::Contents& contents);
  void SetLog(datadir::LogState log);
  void ReadWorkingMember();
  Result<mvcc::Samples> SampleDatabase(const std::vector<std::int64_t>& revisions) const;

  const machine::InstalledEtcd& etcd_;
  const Env env_;
  MemberData data_;
  std::vector<datadir::LogEntry> entries_;
  bool has_read_working_member_ = false;
};

}  // namespace warden::recover

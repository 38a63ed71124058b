// Diagnoses a member's data: by comparing hashes if it responds, and otherwise from its files.
//
// Only hashes decide which member is corrupt. The ID in a CORRUPT alarm is unreliable: etcd 3.4 and
// 3.5 report ID 0, and newer versions blame a good follower if the leader is corrupt.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "exporter/base/env.h"
#include "exporter/collector/hashkv.h"
#include "exporter/datadir/wal.h"
#include "exporter/machine/etcd_end.h"
#include "exporter/machine/installed.h"
#include "exporter/mvcc/compare.h"
#include "exporter/snapshot/attest.h"
#include "exporter/snapshot/verify.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

enum class Fault {
  kNone,          // the member responds, and has the same data as the others
  kUnknown,       // its data could not be read or compared
  kStopped,       // etcd is not running, and its files pass the startup checks
  kSilent,        // etcd is running but does not respond
  kAway,          // it does not respond, and is on another host
  kDataLost,      // the database or the WAL is missing, or etcd cannot rejoin with them
  kDamaged,       // the database, the WAL or a .snap file is damaged
  kDifferent,     // its data is inconsistent with the majority
  kForeign,       // its data belongs to another cluster
  kAhead,         // it has writes that the cluster lacks
  kLearner,       // it is a learner that was never promoted
  kNeverStarted,  // it was added and has not started
  kRemoved,       // it is no longer in the member list
  kElsewhere,     // its registered peer URL is not on this host
};
// Whether the member must be replaced. Otherwise, starting it or checking its log may be enough.
bool NeedsReplacement(Fault fault);

struct FoundFault {
  Fault fault = Fault::kNone;
  std::string text;  // human-readable
  Remedy remedy = {};
};

// The inputs of a diagnosis besides the members' responses. All must outlive the call.
struct FaultContext {
  Env env;
  std::function<collector::HashCheck()> compare_hashes;
  // Called while etcd runs but does not respond. Pauses, and returns whether to check again.
  std::function<bool()> wait;
  // Compares the keys in a stopped member's database with the voting members' keys.
  std::function<snapshot::Attestation(const mvcc::KeySpace& keys, std::int64_t revision)> attest;
  std::function<std::vector<std::string>()> read_etcd_log;
};

// Whether the hashes differ, and no hash is shared by a majority of the voting members.
bool IsDisputed(const Look& state, const collector::HashCheck& check);

// Diagnoses a voting member that responds.
FoundFault JudgeHashes(const Look& state, std::uint64_t id, const collector::HashCheck& check);

Files::Path WalDirectoryOf(const machine::InstalledEtcd& etcd);

// Every WAL file starts with the member and cluster IDs, so they survive most damage.
struct WalHead {
  std::vector<Files::Path> files;  // empty: there is no WAL
  std::optional<datadir::WalIds> ids;
  bool began_empty = false;  // the cluster was bootstrapped without data
};
Result<WalHead> ReadWalHead(Files& files, const machine::InstalledEtcd& etcd);

// The intact files of a member that does not serve reads.
struct StoppedData {
  const mvcc::HistorySummary& history;
  std::optional<std::uint64_t> member_id;  // from the WAL
  std::optional<machine::EtcdEnd> end;
};
// Returns kStopped if member `id` can rejoin the cluster with this data. `recover` and `member
// replace` both use this. Pure.
FoundFault JudgeRejoin(const StoppedData& data, std::uint64_t id, const etcd::MemberList& members,
                       const mvcc::HistorySummary& cluster, bool has_quorum);
// The same against the running cluster, which may also lack writes of the member. Pure.
FoundFault JudgeRejoin(const StoppedData& data, std::uint64_t id, const Look& state);

// The condition of a member's files, without comparing them with the cluster.
struct MemberFiles {
  FoundFault found;                                     // kStopped, kDataLost or kDamaged
  std::optional<snapshot::Verification> database = {};  // only if it is intact
  datadir::LogState log = {};                           // only with kStopped
};
// `version` is etcd's version. Fails if the files cannot be read, or if they change meanwhile.
Result<MemberFiles> ReadMemberFiles(Files& files, const machine::InstalledEtcd& etcd,
                                    const std::string& version, const std::stop_token& stop);

// Diagnoses a member on this host that does not respond. Fails if its files cannot be read.
Result<FoundFault> JudgeFiles(const Look& state, std::uint64_t id,
                              const machine::InstalledEtcd& etcd, const FaultContext& context);

// Whether `members` contains a current member of the cluster other than `id`.
bool KnowsOthers(const etcd::MemberList& members, const Look& state, std::uint64_t id);

}  // namespace warden::upkeep

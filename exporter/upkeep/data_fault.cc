#include "exporter/upkeep/data_fault.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/startup_check.h"
#include "exporter/etcd/membership.h"
#include "exporter/upkeep/join.h"

namespace warden::upkeep {
namespace {

constexpr std::size_t kWalHeadBytes = 64UL << 10;
constexpr const char* kStartedEmptyText =
    "its data is lost, and etcd started with an empty database";

mvcc::HistorySummary SummarizeCluster(const Look& state) {
  mvcc::HistorySummary cluster{.cluster_id = etcd::MainClusterId(state.view)};
  for (const auto& [id, endpoint] : etcd::StatusByMember(state.view)) {
    cluster.revision = std::max(cluster.reach(), endpoint->status.value->revision);
    cluster.applied_index =
        std::max(cluster.applied_index.value_or(0), endpoint->status.value->raft_index);
  }
  return cluster;
}

// A member that bootstrapped its own cluster may have accepted a few writes under the old cluster
// ID. Its database lists no other members, but before 3.6 a good database can lack them too, so the
// revision is checked as well.
bool WasBootstrappedAgain(const mvcc::Inspection& inspection, const Look& state, std::uint64_t id) {
  return inspection.revision() < SummarizeCluster(state).reach() / 2 &&
         !KnowsOthers(inspection.contents.members, state, id);
}

Result<FoundFault> CompareStopped(const Files::Path& database,
                                  const snapshot::Verification& verified,
                                  const FaultContext& context) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, context.env.files.Open(database));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::KeySpace keys,
                          mvcc::KeySpace::Open(*file, verified.database_bytes));
  const snapshot::Attestation compared = context.attest(keys, verified.inspection->revision());
  if (compared.verdict == snapshot::Verdict::kMismatch) {
    return FoundFault{Fault::kDifferent, "its keys differ from the other members"};
  }
  const std::string comparison_text =
      compared.verdict == snapshot::Verdict::kAttested
          ? "it has the same keys as the others"
          : "its keys could not be compared (" + compared.reason + ")";
  return FoundFault{
      Fault::kStopped,
      "etcd is not running; its database, WAL and .snap files are intact, and " + comparison_text,
      "start etcd"};
}

}  // namespace

bool NeedsReplacement(Fault fault) {
  return fault == Fault::kDataLost || fault == Fault::kDamaged || fault == Fault::kDifferent ||
         fault == Fault::kLearner || fault == Fault::kNeverStarted || fault == Fault::kRemoved;
}

bool KnowsOthers(const etcd::MemberList& members, const Look& state, std::uint64_t id) {
  return std::ranges::any_of(members, [&](const etcd::Member& each) {
    return each.id != id && state.Find(each.id) != nullptr;
  });
}

bool IsDisputed(const Look& state, const collector::HashCheck& check) {
  return !check.mismatched.empty() &&
         2 * std::ssize(check.agreeing) <= etcd::CountVoters(state.members);
}

FoundFault JudgeHashes(const Look& state, std::uint64_t id, const collector::HashCheck& check) {
  if (IsDisputed(state, check)) return {Fault::kUnknown, "the members have different data"};
  if (std::ranges::count(check.mismatched, id, &etcd::Member::id) > 0) {
    return {Fault::kDifferent, "its data differs from the data of the majority"};
  }
  if (std::ranges::count(check.agreeing, id) == 0 || check.agreeing.size() < 2) {
    return {Fault::kUnknown, "it responds, but its data could not be compared" +
                                 (check.detail.empty() ? "" : ": " + check.detail)};
  }
  std::string text =
      "it responds and has the same data as " + Count(check.agreeing.size() - 1, "other member");
  if (!check.mismatched.empty()) {
    text += "; " + NameInCommand(state.members, check.mismatched.front()) +
            " has inconsistent data, so replace that member";
  } else if (!state.Alarms(etcd::AlarmType::kCorrupt).empty() &&
             std::ssize(check.agreeing) == etcd::CountVoters(state.members)) {
    text +=
        "; all voting members agree, so you can clear the CORRUPT alarm with `etcdctl alarm "
        "disarm`";
  }
  return {Fault::kNone, text};
}

Files::Path WalDirectoryOf(const machine::InstalledEtcd& etcd) {
  return etcd.wal_dir.value_or(etcd.data_dir / "member" / "wal");
}

Result<WalHead> ReadWalHead(Files& files, const machine::InstalledEtcd& etcd) {
  WalHead head;
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.List(WalDirectoryOf(etcd))));
  if (!entries) return head;
  for (const DirectoryEntry& entry : *entries) {
    if (datadir::IsWalFile(entry.name)) head.files.push_back(WalDirectoryOf(etcd) / entry.name);
  }
  std::ranges::sort(head.files);
  for (const Files::Path& path : head.files) {
    WARDEN_ASSIGN_OR_RETURN(const auto file, IfPresent(files.Open(path)));
    if (!file) continue;  // a running etcd has purged it
    std::string bytes(kWalHeadBytes, '\0');
    WARDEN_RETURN_IF_ERROR((*file)->ReadAt(0, std::as_writable_bytes(std::span(bytes))).status());
    head.ids = datadir::ReadWalIds(bytes).IgnoreError("ReadMemberFiles reports a damaged WAL");
    if (!head.ids) continue;
    head.began_empty = path.filename() == datadir::kWalFileName && datadir::BeginsEmpty(bytes);
    break;
  }
  return head;
}

FoundFault JudgeRejoin(const StoppedData& data, std::uint64_t id, const etcd::MemberList& members,
                       const mvcc::HistorySummary& cluster, bool has_quorum) {
  if (mvcc::IsSameCluster(data.history, cluster) == mvcc::Answer::kNo) {
    return {
        data.history.has_writes() ? Fault::kForeign : Fault::kDataLost,
        "its data belongs to another cluster, " + FormatId(data.history.cluster_id.value_or(0))};
  }
  if (!data.history.has_writes() && cluster.has_writes())
    return {Fault::kDataLost, kStartedEmptyText};
  if (data.member_id && data.member_id != id) {
    const auto owner = std::ranges::find(members, *data.member_id, &etcd::Member::id);
    if (owner != members.end()) {
      return {Fault::kDataLost,
              "its data directory was cloned from " + ToSingleLine(owner->name, 64)};
    }
    if (has_quorum) {
      return {Fault::kDataLost,
              "its data belongs to the removed member " + FormatId(*data.member_id)};
    }
  }
  // Only a leader that has not changed since remembers how much of the log the member had.
  if (has_quorum && data.end && data.end->cause == machine::EndCause::kRolledBack) {
    return {Fault::kDataLost,
            "its data was rolled back, so etcd exits with \"" + data.end->message + "\""};
  }
  return {Fault::kStopped, ""};
}

FoundFault JudgeRejoin(const StoppedData& data, std::uint64_t id, const Look& state) {
  const mvcc::HistorySummary cluster = SummarizeCluster(state);
  const mvcc::Break gap = mvcc::FindBreak(data.history, cluster);
  if (data.history.has_writes() &&
      (gap == mvcc::Break::kLowerRevision || gap == mvcc::Break::kLowerIndex)) {
    return {Fault::kAhead,
            "it has writes that the cluster lacks",
            {"choose the data to keep with ", {"recover", {"--dry-run"}}}};
  }
  return JudgeRejoin(data, id, state.members, cluster, state.Diagnose().has_quorum == true);
}

Result<MemberFiles> ReadMemberFiles(Files& files, const machine::InstalledEtcd& etcd,
                                    const std::string& version, const std::stop_token& stop) {
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  if (files.Stat(database).status().code() == Code::kNotFound) {
    return MemberFiles{{Fault::kDataLost, database.string() + " is missing"}};
  }
  WARDEN_ASSIGN_OR_RETURN(
      snapshot::Verification verified,
      snapshot::VerifyFile(files, database, {.with_digests = false, .stop = stop, .progress = {}}));
  const auto head = ReadWalHead(files, etcd).IgnoreError("the WAL is read below if it matters");
  const bool lacks_wal = head && head->files.empty();
  // Without a WAL, etcd does not use its database.
  const FoundFault no_wal{Fault::kDataLost, "its WAL is missing"};
  if (!verified.ok() || !verified.inspection) {
    if (lacks_wal) return MemberFiles{no_wal};
    // Level 0 findings give advice about snapshot files, which does not apply here.
    const auto& findings = verified.structure.empty() ? verified.meaning : verified.structure;
    std::string finding = "it is empty, truncated or overwritten";
    if (verified.transport.empty() && !findings.empty()) finding = findings.front();
    return MemberFiles{{Fault::kDamaged, database.string() + " is damaged: " + finding}};
  }
  if (lacks_wal) return MemberFiles{no_wal, std::move(verified)};
  const Result<datadir::LogState> log = datadir::CheckLogAndSnapshots(
      files, {.data_dir = etcd.data_dir,
              .wal_dir = etcd.wal_dir,
              .consistent_index = verified.inspection->contents.consistent_index.value_or(0),
              .reads_snap_files = !VersionAtLeast(version, 3, 7)});
  if (log.ok()) return MemberFiles{{Fault::kStopped, ""}, std::move(verified), *log};
  if (log.error().code() != Code::kDataLoss) return log.error();
  return MemberFiles{{Fault::kDamaged, log.error().message()}, std::move(verified)};
}

Result<FoundFault> JudgeFiles(const Look& state, std::uint64_t id,
                              const machine::InstalledEtcd& etcd, const FaultContext& context) {
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  Result<bool> is_locked = context.env.files.IsLocked(database);
  // An etcd that has lost its data exits soon after each start.
  while (is_locked.ok() && *is_locked && context.wait())
    is_locked = context.env.files.IsLocked(database);
  if (is_locked.status().code() == Code::kNotFound) {
    return FoundFault{Fault::kDataLost, database.string() + " is missing"};
  }
  if (!is_locked.ok()) return is_locked.error();
  if (*is_locked) {
    return FoundFault{Fault::kSilent, "etcd is running but not responding; check its log"};
  }
  WARDEN_ASSIGN_OR_RETURN(
      const MemberFiles read,
      ReadMemberFiles(context.env.files, etcd, state.OldestVersion(), context.env.stop));
  if (!read.database) return read.found;
  const mvcc::Inspection& inspection = *read.database->inspection;
  if (WasBootstrappedAgain(inspection, state, id))
    return FoundFault{Fault::kDataLost, kStartedEmptyText};
  WARDEN_ASSIGN_OR_RETURN(const WalHead head, ReadWalHead(context.env.files, etcd));
  // etcd would apply the committed entries of the WAL when it starts.
  mvcc::HistorySummary history{.revision = inspection.revision(), .applied_index = read.log.commit};
  StoppedData data{.history = history, .end = machine::FindEtcdEnd(context.read_etcd_log())};
  if (head.ids) {
    history.cluster_id = head.ids->cluster_id;
    data.member_id = head.ids->member_id;
  }
  FoundFault rejoin = JudgeRejoin(data, id, state);
  if (rejoin.fault == Fault::kAhead || NeedsReplacement(rejoin.fault)) return rejoin;
  if (read.found.fault != Fault::kStopped) return read.found;
  WARDEN_ASSIGN_OR_RETURN(FoundFault compared, CompareStopped(database, *read.database, context));
  if (rejoin.fault == Fault::kForeign && compared.fault == Fault::kStopped) return rejoin;
  return compared;
}

}  // namespace warden::upkeep

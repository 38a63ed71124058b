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

// Whether etcd has begun the database after the loss of its data: it has none of the cluster's
// writes, or it has only a small part of the revisions and knows no other member. A founder takes
// the members from its flags, and before 3.6, good databases can lack them.
bool IsBegunAnew(const mvcc::Inspection& inspection, const Look& look, std::uint64_t id) {
  std::int64_t newest = 0;
  for (const auto& [member, endpoint] : etcd::StatusByMember(look.view)) {
    if (member != id) newest = std::max(newest, endpoint->status.value->revision);
  }
  if (inspection.revision() <= 1) return newest > 1;  // Every cluster is empty at revision 1.
  return inspection.revision() < newest / 2 && !KnowsOthers(inspection.contents.members, look, id);
}

// Without a log, etcd does not use its database.
bool HasLog(const machine::InstalledEtcd& etcd, Files& files) {
  const auto log = files.List(etcd.wal_dir.value_or(etcd.data_dir / "member" / "wal"));
  if (!log.ok()) return log.error().code() != Code::kNotFound;
  return std::ranges::any_of(
      *log, [](const DirectoryEntry& entry) { return entry.name.ends_with(".wal"); });
}

Result<FoundFault> CompareStopped(const Files::Path& database,
                                  const snapshot::Verification& verified,
                                  const FaultContext& context) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, context.env.files.Open(database));
  WARDEN_ASSIGN_OR_RETURN(const mvcc::KeySpace keys,
                          mvcc::KeySpace::Open(*file, verified.database_bytes));
  const snapshot::Attestation compared = context.attest(keys, verified.inspection->revision());
  if (compared.verdict == snapshot::Verdict::kMismatch) {
    return FoundFault{Fault::kDifferent, "its database has other keys than the other members"};
  }
  const std::string keys_are = compared.verdict == snapshot::Verdict::kAttested
                                   ? "it has the same keys as the others"
                                   : "its keys could not be compared (" + compared.reason + ")";
  return FoundFault{
      Fault::kStopped,
      "its etcd does not run; its database, its log and its .snap files are whole, and " +
          keys_are + "; start etcd"};
}

}  // namespace

bool NeedsReplacement(Fault fault) {
  return fault == Fault::kDataLost || fault == Fault::kDamaged || fault == Fault::kDifferent ||
         fault == Fault::kLearner || fault == Fault::kNeverStarted || fault == Fault::kRemoved;
}

bool KnowsOthers(const etcd::MemberList& members, const Look& look, std::uint64_t id) {
  return std::ranges::any_of(members, [&](const etcd::Member& each) {
    return each.id != id && look.Find(each.id) != nullptr;
  });
}

bool IsDisputed(const Look& look, const collector::HashCheck& check) {
  return !check.mismatched.empty() &&
         2 * std::ssize(check.agreeing) <= etcd::CountVoters(look.members);
}

FoundFault JudgeHashes(const Look& look, std::uint64_t id, const collector::HashCheck& check) {
  if (IsDisputed(look, check)) return {Fault::kUnknown, "the members have different data"};
  if (std::ranges::count(check.mismatched, id, &etcd::Member::id) > 0) {
    return {Fault::kDifferent, "its data differs from the data of the majority"};
  }
  if (std::ranges::count(check.agreeing, id) == 0 || check.agreeing.size() < 2) {
    return {Fault::kUnknown, "it answers, but its data could not be compared" +
                                 (check.detail.empty() ? "" : ": " + check.detail)};
  }
  std::string text =
      "it answers and has the same data as " + Count(check.agreeing.size() - 1, "other member");
  if (!check.mismatched.empty()) {
    text += "; " + NameInCommand(look.members, check.mismatched.front()) +
            " has other data, so replace that member";
  } else if (!look.Alarms(etcd::AlarmType::kCorrupt).empty() &&
             std::ssize(check.agreeing) == etcd::CountVoters(look.members)) {
    text += "; no voter differs, so `etcdctl alarm disarm` can end the alarm CORRUPT";
  }
  return {Fault::kNone, text};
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
  const FoundFault no_log{Fault::kDataLost, "the log of its etcd is missing"};
  if (!verified.ok() || !verified.inspection) {
    if (!HasLog(etcd, files)) return MemberFiles{no_log};
    return MemberFiles{
        {Fault::kDamaged, database.string() + " is damaged: " + verified.FirstFinding()}};
  }
  if (!HasLog(etcd, files)) return MemberFiles{no_log, std::move(verified)};
  const Result<datadir::LogState> log = datadir::CheckLogAndSnapshots(
      files, {.data_dir = etcd.data_dir,
              .wal_dir = etcd.wal_dir,
              .consistent_index = verified.inspection->contents.consistent_index.value_or(0),
              .reads_snap_files = !VersionAtLeast(version, 3, 7)});
  if (log.ok()) return MemberFiles{{Fault::kStopped, ""}, std::move(verified), *log};
  if (log.error().code() != Code::kDataLoss) return log.error();
  return MemberFiles{{Fault::kDamaged, log.error().message()}, std::move(verified)};
}

Result<FoundFault> JudgeFiles(const Look& look, std::uint64_t id,
                              const machine::InstalledEtcd& etcd, const FaultContext& context) {
  const Files::Path database = datadir::DatabaseIn(etcd.data_dir);
  Result<bool> is_locked = context.env.files.IsLocked(database);
  // An etcd that has lost its data ends soon after each start.
  while (is_locked.ok() && *is_locked && context.wait())
    is_locked = context.env.files.IsLocked(database);
  if (is_locked.status().code() == Code::kNotFound) {
    return FoundFault{Fault::kDataLost, database.string() + " is missing"};
  }
  if (!is_locked.ok()) return is_locked.error();
  if (*is_locked) {
    return FoundFault{Fault::kSilent,
                      "its etcd runs and does not answer; look at the log of etcd, and restart it"};
  }
  WARDEN_ASSIGN_OR_RETURN(
      const MemberFiles read,
      ReadMemberFiles(context.env.files, etcd, look.OldestVersion(), context.env.stop));
  if (read.database && IsBegunAnew(*read.database->inspection, look, id)) {
    return FoundFault{Fault::kDataLost,
                      "its data is lost, and its etcd has begun an empty database"};
  }
  if (!read.database || read.found.fault != Fault::kStopped) return read.found;
  return CompareStopped(database, *read.database, context);
}

}  // namespace warden::upkeep

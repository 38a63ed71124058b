#include "exporter/salvage/salvage.h"

#include <fmt/format.h>

#include <algorithm>

#include "exporter/base/temporary_directory.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/datadir/startup_check.h"
#include "exporter/drill/etcd.h"
#include "exporter/machine/preflight.h"
#include "exporter/salvage/bases.h"
#include "exporter/salvage/membership.h"
#include "exporter/salvage/output.h"
#include "exporter/salvage/reconstruct.h"
#include "exporter/salvage/replay.h"

namespace warden::salvage {
namespace {

class SalvageRun {
 public:
  SalvageRun(const Request& request, const Env& env) : request_(request), env_(env) {}

  Status Open() {
    // The databases are read first, because the WAL may be ahead of them but not behind.
    WARDEN_ASSIGN_OR_RETURN(candidates_, OpenCandidates(request_, env_));
    const Files::Path wal_dir = request_.wal_dir.value_or(request_.data_dir / "member" / "wal");
    WARDEN_ASSIGN_OR_RETURN(wal_, ReadWal(wal_dir, env_));
    WARDEN_RETURN_IF_ERROR(ValidateCandidates(candidates_, wal_, request_, env_));
    const auto leads_into_wal = [this](const Candidate& each) {
      return !each.rejection && (each.is_forced || !wal_.RunUpTo(each.base.index).empty() ||
                                 !wal_.RunAfter(each.base.index).empty());
    };
    if (request_.trusts_database || std::ranges::any_of(candidates_, leads_into_wal)) return {};
    WARDEN_ASSIGN_OR_RETURN(auto found,
                            ReconstructBase(candidates_.front(), wal_, request_.scratch, env_));
    if (found) candidates_.push_back(*std::move(found));
    return {};
  }

  Result<Report> Plan(std::vector<Rejection>* rejected) {
    report_ = {};
    etcd_binary_.reset();
    WARDEN_RETURN_IF_ERROR(ChooseBaseAndEtcd());

    for (const Candidate& candidate : candidates_) {
      if (candidate.rejection) report_.rejected.push_back(*candidate.rejection);
    }
    if (rejected != nullptr) *rejected = report_.rejected;
    if (base_ == nullptr) return report_.not_replayed.ok() ? NoBase() : report_.not_replayed;
    DescribeResult();
    WARDEN_RETURN_IF_ERROR(CountLosses());

    const std::uint64_t bytes = EstimateDatabaseBytes(*base_, entries_);
    // EtcdDiskBytes allows for a second copy, which covers an output on the same disk.
    const std::uint64_t needed = etcd_binary_ ? drill::EtcdDiskBytes(bytes) : bytes;
    WARDEN_RETURN_IF_ERROR(machine::CheckRoom(env_.files, request_.scratch, needed).status());
    return report_;
  }

  Result<Report> Write(const Files::Path& output) {
    const Files::Path directory = std::filesystem::absolute(output).parent_path();
    const std::uint64_t bytes = EstimateDatabaseBytes(*base_, entries_);
    WARDEN_RETURN_IF_ERROR(machine::CheckRoom(env_.files, directory, bytes).status());
    const datadir::BucketEdits edits = MembershipEdits(contents_);
    const auto fill = [&](WritableFile& file) -> Status {
      if (etcd_binary_) return ReplayInto(file, edits);
      WARDEN_RETURN_IF_ERROR(Confirm(*base_->keys));
      return base_->CopyTo(file, edits, env_);
    };
    WARDEN_ASSIGN_OR_RETURN(const mvcc::Inspection result, WriteSnapshot(output, fill, env_));
    report_.revision = result.revision();
    report_.keys = result.census.live_keys();
    return report_;
  }

  // Whether Write() has rejected the base, because the result contradicted the damaged database.
  bool is_base_rejected() const { return base_->rejection.has_value(); }

 private:
  Status Confirm(const mvcc::KeySpace& result) {
    Status confirmed = ConfirmResult(*base_, result, candidates_.front(), env_);
    if (confirmed.code() != Code::kDataLoss) return confirmed;
    const Status& reason = report_.not_replayed.ok() ? confirmed : report_.not_replayed;
    base_->Reject(Flaw::kSuspect, reason.message());
    return confirmed;
  }

  Status Choose(bool has_etcd) {
    WARDEN_ASSIGN_OR_RETURN(base_, ChooseBase(candidates_, wal_, has_etcd, env_));
    if (base_ == nullptr) return {};
    entries_ = EntriesFor(base_->base, wal_, has_etcd);
    WARDEN_ASSIGN_OR_RETURN(contents_, ApplyMembershipChanges(base_->contents(), wal_, entries_));
    return {};
  }

  Status ChooseBaseAndEtcd() {
    WARDEN_RETURN_IF_ERROR(Choose(/*has_etcd=*/true));
    if (std::ranges::none_of(entries_, &WalEntry::needs_etcd)) return {};
    const auto binary = FindReplayEtcd(contents_.cluster_version, request_, env_);
    if (binary.ok()) etcd_binary_ = *binary;
    if (!binary.status().Is(kNoEtcd)) return binary.status();

    const std::uint64_t possible = last_index();
    WARDEN_RETURN_IF_ERROR(Choose(/*has_etcd=*/false));
    if (base_ == nullptr || last_index() < possible) report_.not_replayed = binary.error();
    return {};
  }

  std::uint64_t last_index() const { return base_->base.index + entries_.size(); }

  Status NoBase() const {
    std::vector<std::string> reasons;
    reasons.reserve(report_.rejected.size());
    for (const Rejection& rejection : report_.rejected) {
      reasons.push_back(fmt::format("{}: {}", Describe(rejection.base), rejection.detail));
    }
    return {Code::kDataLoss,
            fmt::format("there is no usable base for the WAL ({})", Join(reasons, "; ")),
            "pass a snapshot of this cluster with --base", kNoBase};
  }

  void DescribeResult() {
    report_.base = base_->base;
    report_.cluster_id = wal_.ids.cluster_id;
    report_.member_id = wal_.ids.member_id;
    report_.last_index = last_index();
    const WalEntries logged = wal_.RunUpTo(last_index());
    report_.last_term = logged.empty() ? contents_.term.value_or(0) : logged.back().term;
    report_.replayed_writes = CountWrites(entries_);
    const auto unconfirmed = std::ranges::upper_bound(entries_, wal_.commit, {}, &WalEntry::index);
    report_.unconfirmed_writes = CountWrites({unconfirmed, entries_.end()});
    report_.unverified_records = base_->unverified_records;
    report_.suspicion = base_->suspicion;
    report_.wal_damage = wal_.damage;
    const std::string& version = contents_.cluster_version;
    report_.cluster_version = version.substr(0, version.rfind('.'));
    if (etcd_binary_) report_.replayed_by = etcd_binary_->version;
  }

  // Returns the highest Raft index that appears in the member's files or a related snapshot.
  Result<std::uint64_t> FindKnownIndex() const {
    std::uint64_t known = std::max(wal_.known_index, last_index());
    if (request_.trusts_database) return known;
    for (const Candidate& candidate : candidates_) {
      if (candidate.is_own() || candidate.shares_puts)
        known = std::max(known, candidate.base.index);
    }
    const Files::Path directory = datadir::DatabaseIn(request_.data_dir).parent_path();
    WARDEN_ASSIGN_OR_RETURN(const auto snaps,
                            IfPresent(datadir::ListNumbered(env_.files, directory, ".snap")));
    return snaps && !snaps->empty() ? std::max(known, snaps->back().index) : known;
  }

  Status CountLosses() {
    WARDEN_ASSIGN_OR_RETURN(const std::uint64_t known, FindKnownIndex());
    const WalEntries left_out = wal_.After(last_index());
    report_.lost_writes = CountWrites(left_out);
    report_.unreadable_entries = known - last_index() - left_out.size();
    WARDEN_ASSIGN_OR_RETURN(const bool has_v2_keys,
                            datadir::HasV2KeysInSnapFile(env_.files, request_.data_dir));
    report_.has_v2_keys = has_v2_keys || wal_.has_v2_writes;
    // In an undamaged member, a torn record was never synced, and so never acknowledged.
    if (request_.trusts_database) return {};
    if (wal_.is_torn || wal_.is_truncated) {
      report_.wal_end = WalEnd::kTorn;
    } else if (wal_.entries.empty() || known > wal_.known_index) {
      report_.wal_end = WalEnd::kMissing;
    }
    return {};
  }

  Status ReplayInto(WritableFile& output, const datadir::BucketEdits& edits) {
    WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                            TemporaryDirectory::Create(env_.files, request_.scratch));
    const Replay replay{.base = *base_,
                        .wal = wal_,
                        .entries = entries_,
                        .program = *etcd_binary_,
                        .directory = std::filesystem::absolute(scratch->path()),
                        .timeout = request_.timeout};
    WARDEN_ASSIGN_OR_RETURN(const Files::Path path, RunReplay(replay, env_));
    WARDEN_ASSIGN_OR_RETURN(const auto database, env_.files.Open(path));
    WARDEN_ASSIGN_OR_RETURN(const FileState state, database->State());
    WARDEN_ASSIGN_OR_RETURN(const auto result, mvcc::KeySpace::Open(*database, state.size_bytes));
    WARDEN_RETURN_IF_ERROR(Confirm(result));
    const ByteProgress progress = env_.progress.Measure("writing the snapshot");
    return datadir::WriteDatabase({*database, state.size_bytes}, edits, output, env_.stop, progress)
        .status();
  }

  const Request& request_;
  const Env& env_;
  std::vector<Candidate> candidates_;
  Wal wal_;
  Candidate* base_ = nullptr;
  WalEntries entries_;       // those that follow the base
  mvcc::Contents contents_;  // the base's, with the membership after the entries
  std::optional<drill::EtcdProgram> etcd_binary_;  // absent if etcd does not run
  Report report_;
};

}  // namespace

std::optional<Files::Path> FindDataDirectory(Files& files, const Files::Path& path) {
  // kubeadm's upgrade backup has the data directory in etcd/.
  for (const Files::Path& each : {path, path / "etcd"}) {
    if (files.Stat(each / "member").IgnoreError("the caller then opens the path as a file"))
      return each;
  }
  return std::nullopt;
}

Files::Path FindBaseFile(Files& files, const Files::Path& path) {
  const std::optional<Files::Path> data_dir = FindDataDirectory(files, path);
  return data_dir ? datadir::DatabaseIn(*data_dir) : path;
}

Result<Report> Examine(const Request& request, const Env& env, std::vector<Rejection>* rejected) {
  SalvageRun run(request, env);
  WARDEN_RETURN_IF_ERROR(run.Open());
  return run.Plan(rejected);
}

Result<Report> Salvage(const Request& request, const Files::Path& output, const Env& env,
                       std::vector<Rejection>* rejected) {
  SalvageRun run(request, env);
  WARDEN_RETURN_IF_ERROR(run.Open());
  while (true) {  // each round rejects a candidate
    WARDEN_RETURN_IF_ERROR(run.Plan(rejected).status());
    Result<Report> report = run.Write(output);
    if (!run.is_base_rejected()) return report;
  }
}

}  // namespace warden::salvage

// Looks after what the archive has: it checks its files, asks for the backups that it needs,
// compares it with each later backup, merges small segments, and deletes what is old.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/activity.h"
#include "exporter/archive/inspector.h"
#include "exporter/archive/retention.h"
#include "exporter/archive/settings.h"
#include "exporter/archive/standing.h"
#include "exporter/archive/window.h"
#include "exporter/backup/brief.h"
#include "exporter/base/env.h"
#include "exporter/base/mutex.h"
#include "exporter/base/result.h"

namespace warden::archive {

// All outlive the keeper.
struct KeeperContext {
  Env env;
  std::string cluster;  // the configured name
  Files::Path catalogue;
  StandingBoard& board;
  Seconds keep_within{};  // every moment of this time can be restored
  // After so long without a backup, the keeper asks for one: only backups prove the archive and
  // let its older segments go.
  Seconds base_age_max{};
  std::function<Status()> ask_for_backup;
  std::function<DigestKeys()> keys;
  // Asks the cluster. `with_users` costs a raft entry.
  std::function<ClusterSettings(bool with_users, const std::stop_token&)> read_settings;
  Seconds merge_after{300};
  std::function<void()> on_judgement = [] {};  // the board has a new judgement
  Activity* activity = nullptr;
  std::uint64_t mass_deletion = 0;  // as in the configuration
  // Why the copies of this backup need other keys than those of today; empty: they do not.
  std::function<std::string(const std::string&)> find_key_change = {};
  bool are_copies_pruned = false;  // a destination applies retention to the copies of backups
  std::function<bool()> has_backup_job = [] { return false; };  // queued or running, not retrying
};

class Keeper final : public backup::ArchiveWindow {
 public:
  Keeper(KeeperContext context, const ArchiveStore& store)
      : context_(std::move(context)),
        store_(store),
        inspector_(context_.env.files, context_.env.clock, context_.catalogue,
                   Inspector::Mode::kResume) {}

  // One round of a Background. Call it also when the board has another chain or period.
  Nanoseconds Run(const std::stop_token& stop);
  // Does all work that is due.
  Status Look(const std::stop_token& stop);
  // Saves the progress of the scrub, so that the next start resumes it.
  void Finish() { inspector_.SaveScrub(); }
  // There is a new backup, or a file was repaired. Thread-safe.
  void Wake() { is_woken_ = true; }

  bool IsStarting() const override {  // thread-safe
    const Standing standing = context_.board.Get();
    return !standing.is_following && standing.trouble.empty();
  }
  Status NoticeUnseenDeletion() override;  // thread-safe
  // Thread-safe: they wait for the end of Run.
  Result<std::vector<backup::ArchiveCut>> ListCuts() override;
  Status CutBefore(const std::string& base) override;
  void BorrowRoom(std::uint64_t bytes) override { store_.BorrowRoom(bytes); }  // thread-safe

 private:
  using Bases = std::vector<const backup::Brief*>;

  // Why the chain needs a backup; empty: it needs none.
  std::string FindNeed(const ArchiveReader& archive, const Chain& chain,
                       const std::optional<backup::Manifest>& newest_base,
                       const Inspection& inspection);
  Status AskForBackup(const std::string& need);
  void WatchSettings(const std::stop_token& stop);
  // Compares the chain with the next backup that was not compared yet.
  Status Prove(const ArchiveReader& archive, const Chain& chain, const Bases& bases,
               const std::stop_token& stop);
  Status Compare(const ArchiveReader& archive, const Chain& chain, const backup::Brief& before,
                 const backup::Brief& after, const std::stop_token& stop);
  void TakeInventory(const ArchiveReader& archive, const Chain& chain,
                     const std::vector<backup::Brief>& backups, const DigestKeys& keys,
                     const std::stop_token& stop);
  void NoticeMassDeletions();
  void KeepStates(const ArchiveReader& archive, const std::vector<backup::Brief>& backups,
                  const DigestKeys& keys, const std::stop_token& stop);
  Result<std::vector<WindowCut>> FindCuts();
  // A cut sets `keep_offsite_until`.
  Status Carry(const KeepPlan& plan, std::optional<WallTime> keep_offsite_until = {});
  Status LookAfterChain(const ArchiveReader& archive, const Chain& chain,
                        const Inspection& inspection, bool is_growing, const std::stop_token& stop);
  Status MergeSegments(const ArchiveListing& listing, const DigestKeys& keys,
                       const std::stop_token& stop);

  const KeeperContext context_;
  const ArchiveStore& store_;
  Mutex run_mutex_;  // held during I/O, so that a cut never meets a merge
  Inspector inspector_;
  std::atomic<bool> is_woken_ = true;
  bool awaits_range_ = false;  // the chain has a base, but no time after it is covered yet
  bool awaits_job_ = false;    // the archive is new, and a pending backup job may provide its base
  std::string judged_chain_;   // the last one that was compared, and up to which revision
  std::int64_t judged_ = 0;
  std::string asked_for_;  // the need for which a backup was asked
  SteadyTime ask_again_{};
  Seconds ask_pause_{};
  std::optional<ClusterSettings> base_settings_;  // of the newest base of the chain
  std::set<std::string> asked_for_changes_;
  SteadyTime asked_for_users_{};
  std::vector<std::string> reported_holes_;
  std::string reported_;
  std::string inventory_chain_;    // the activity knows the keys of this chain
  std::set<std::string> noticed_;  // the ids of mass deletions
  std::vector<deletions::DeletionIncident>
      unkept_;  // mass deletions whose earlier state is not pinned yet
  std::vector<deletions::DeletionIncident> past_deletions_;  // for FindMassDeletions
  SteadyTime keep_again_{};
  const WallTime started_ = context_.env.clock.Now();
  Mutex counting_mutex_;
  // The last one whose snapshot NoticeUnseenDeletion has read.
  std::string counted_backup_ WARDEN_GUARDED_BY(counting_mutex_);
  Recorded seen_;
  SteadyTime looked_{};
  std::optional<SteadyTime> watched_;
};

}  // namespace warden::archive

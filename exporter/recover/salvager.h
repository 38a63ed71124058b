// Asks agents to turn their members' files into snapshots, downloads them, and adds them to the
// survey as recovery sources. Changes no member.
#pragma once

#include <memory>
#include <string>

#include "exporter/recover/sampler.h"

namespace warden::recover {

// The references must outlive the salvager, which deletes its snapshots when it is destroyed. If a
// member's files are unusable, the methods succeed and record the reason in its SalvageAttempts.
class Salvager {
 public:
  Salvager(AgentPool& agents, BackupStore& store, Sampler& sampler, const Options& options,
           const Env& env)
      : agents_(agents), store_(store), sampler_(sampler), options_(options), env_(env) {}

  // The path of the member's snapshot on this host.
  Result<Files::Path> SnapshotOf(std::size_t index);

  // Replays the member's WAL. A damaged member is first sent --base or the newest backup as a base,
  // which can also expose corrupt values. Other backups are tried while writes are missing.
  Status Replay(std::size_t index);
  // The last resort, for --allow-partial: rebuilds a database from the readable pages.
  Status RebuildPartially(std::size_t index);

  // If `source` is a copy of a data directory, replaces it with a snapshot of that. Returns the
  // notes for the plan.
  Result<Findings> ConvertDirectory(std::string& source);

  // Tells the guard how far the WALs of damaged members go beyond the data that is kept.
  Status CountLaterWrites(const Database& snapshot, std::int64_t revision, KeptData& kept);

 private:
  MemberFacts& At(std::size_t index) { return agents_.survey().members[index]; }
  Result<Files::Path> ScratchPath(const std::string& name);
  Status SendBase(std::size_t index, const Files::Path& path);
  Status SendGivenBase(std::size_t index);
  Status SendBackup(std::size_t index, const BackupState& state);
  // Keeps the result if it is the best so far. `base` names the snapshot that was just sent, if
  // any.
  Status Attempt(std::size_t index, const std::string& base);
  Status AttemptWithBackups(std::size_t index);
  Status Fetch(std::size_t index);
  // Makes the fetched snapshot a candidate.
  Result<Database> Admit(std::size_t index, mvcc::HistorySummary history);

  AgentPool& agents_;
  BackupStore& store_;
  Sampler& sampler_;
  const Options& options_;
  const Env& env_;
  std::unique_ptr<TemporaryDirectory> scratch_;
};

}  // namespace warden::recover

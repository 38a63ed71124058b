// One simulated year: episodes of a few hours, with jumps of days between them. year.cc runs the
// steps, and the *events.cc files have what happens in an episode.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "tests/long/retention/history.h"
#include "tests/long/simulation/bucket_check.h"
#include "tests/unit/support/fake_clock.h"

namespace warden::simulation {

class Year {
 public:
  Year(std::uint64_t seed, int hosts, bool is_traced);
  const Report& Play();

 private:
  std::shared_ptr<Replica> MakeReplica(const config::BackupConfig& config);
  // Keeps the room for backups at 3 to 10 times the database.
  void ResizeDisk(Replica& replica);
  const std::shared_ptr<Replica>& PickReplica();
  bool IsLossOnRecord() const;  // on any host
  // Lets time pass, applies `change`, and gives each task its turn.
  void Step(Nanoseconds pause, const std::function<void()>& change);
  void ScheduledStep(Nanoseconds pause);
  void EnqueueScheduledBackup(Replica& replica);
  // Returns false if the daemon is down or has crashed.
  bool Run(Replica& replica, Task task);
  void RunAll(Task task);
  void Crash(Replica& replica);
  void TraceBackups(Replica& replica);
  void RunJobs(Replica& replica);
  void After(int steps, std::function<void()> action);
  void Write(int count);
  void AddKeys(int count);
  void Put(const std::string& key);
  // Lets the other program take all but this much of the space above the floor and its margin.
  void LeaveForBackups(Replica& replica, Bytes bytes);
  void Operate(Replica& replica, const std::function<Status(Disk&, const Files::Path&)>& command);

  void PlayEvent();
  void Grow();
  void WriteIncompressibleData();
  void WriteStorm();
  void FlapAlert();
  void RestartRepeatedly();
  void StepClock();
  void InterruptBucket();
  void DamageCopy();
  void Wipe();
  void Restore();
  void RestoreFrom(const std::string& id);
  void AcceptLoss();
  void DeleteManyKeys();
  void Pin();
  void FillDisk();
  // Leaves a little less than the backups and the next one need, where decisions are hardest.
  void SqueezeDisk();
  void FreeDiskLater();
  void NoteDestroyed(Replica& replica, const std::string& id);
  // Returns "" if no backup restores.
  std::string PickBackup();

  void CorruptCluster();
  void GrowOtherProgram();
  void LoseKey();
  void PlanRestore();
  void RecoverRevision();
  void SnapshotFileSystem();

  void ReadOldState();
  void CleanUpDaily();
  void ExpireLeases();
  void ReturnAfterOutage();

  void ReplaceHost();
  void SwitchHostOff();
  void PassQuietDays(int count);
  // Ends all trouble, and waits until the replaced hosts are forgotten.
  void Settle();

  retention::Dice dice_;
  testing::FakeClock clock_;
  Report report_;
  Cluster cluster_{clock_};
  Bucket bucket_;
  Replicas replicas_;
  BucketCheck bucket_check_{replicas_, bucket_, clock_, report_};

  std::shared_ptr<Replica> chosen_;  // the host that the current episode happens to
  Replica* running_ = nullptr;       // the host of the current task
  int hosts_created_ = 0;
  int crashing_host_ = 0;
  int step_ = 0;
  std::multimap<int, std::function<void()>> planned_;  // by step
  std::vector<void (Year::*)()> deck_;                 // the next episodes, the last one first
  std::optional<Task> crashing_task_;
  int keys_created_ = 0;
  Bytes sized_for_ = 0;
  bool is_compressible_ = true;
  bool can_crash_ = true;
};

}  // namespace warden::simulation

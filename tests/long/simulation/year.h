// One simulated year: episodes of a few hours, with jumps of days between them. year.cc runs the
// steps, and events.cc has what happens in an episode.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "tests/long/retention/history.h"
#include "tests/long/simulation/data_check.h"
#include "tests/unit/support/fake_clock.h"

namespace warden::simulation {

class Year {
 public:
  Year(std::uint64_t seed, bool is_traced);
  const Report& Play();

 private:
  // Lets time pass, applies `change`, and gives each task its turn.
  void Step(Nanoseconds pause, const std::function<void()>& change);
  void ScheduledStep(Nanoseconds pause);
  void EnqueueScheduledBackup();
  // Returns false if the daemon is down or has crashed.
  bool Run(Task task);
  void Crash();
  void TraceBackups();
  void RunJobs();
  void After(int steps, std::function<void()> action);
  void Write(int count);
  void AddKeys(int count);
  void Put(const std::string& key);
  // Lets the other program take all but this much of the space above the floor and its margin.
  void LeaveForBackups(Bytes bytes);
  void Operate(const std::function<Status()>& command);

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
  void AcceptLoss();
  void DeleteManyKeys();
  void Pin();
  void FillDisk();
  // Returns "" if no backup restores.
  std::string PickBackup();

  retention::Dice dice_;
  testing::FakeClock clock_;
  Report report_;
  Cluster cluster_{clock_};
  Bucket bucket_;
  Host host_;
  Inventory inventory_{host_.disk(), host_.directory(), bucket_, cluster_};
  const Scene scene_{host_, inventory_, cluster_, bucket_, clock_, report_};
  SpaceCheck space_check_{scene_};
  DataCheck data_check_{scene_};

  Bytes usual_room_ = 0;
  bool is_disk_filled_ = false;
  int refusals_ = 0;  // in a row
  int step_ = 0;
  std::multimap<int, std::function<void()>> planned_;  // by step
  std::optional<Task> crashing_task_;
  int keys_created_ = 0;
  bool is_compressible_ = true;
  bool has_clock_stepped_ = false;  // since the last backup
};

}  // namespace warden::simulation

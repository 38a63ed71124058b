// What a drill does, step by step; drill.h says what each one is for.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/archive/moment.h"
#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/disk/heavy_job.h"
#include "exporter/disk/reservation.h"
#include "exporter/drill/choice.h"
#include "exporter/drill/drill.h"
#include "exporter/drill/memory.h"
#include "exporter/drill/scratch.h"
#include "exporter/mvcc/inspect.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/snapshot/verify.h"

namespace warden::drill {

// One drill. For one thread; each step once, in order, up to the first that fails.
class DrillSteps {
 public:
  // What it found, in a few words; nullopt: there was nothing to do.
  using Found = std::optional<std::string>;
  enum class Load {
    kLight,
    kSource,  // as kDisk for a local backup; a copy waits for the network, and so holds no turn
    kDisk,    // holds the disk's turn, and runs at a low priority
    kEtcd,    // holds the turn while the restored etcd does the work
  };
  struct Step {
    std::string_view name;
    Result<Found> (DrillSteps::*run)();
    Load load = Load::kLight;
    // Data that is lost here is the backup's own.
    bool proves_backup = false;
  };
  static std::span<const Step> All();

  // All are there for as long as this is. The steps fill in the receipt.
  DrillSteps(const DrillRequest& request, const DrillContext& context, const DrillStore& store,
             const Deadline& deadline, DrillReceipt& receipt)
      : request_(request),
        context_(context),
        store_(store),
        deadline_(deadline),
        receipt_(receipt) {}

  Result<Found> Run(const Step& step);
  std::uint64_t backup_bytes() const { return backup_.size_bytes; }  // 0 until it is chosen

  // What etcd and the probe have said, for whoever looks into a failure.
  std::string Evidence() const;
  // Ends the etcd and removes what was made, whatever step it came to. Not bound by the deadline.
  Status CleanUp();

 private:
  Result<Found> Choose();
  Result<Found> FindSpace();
  Result<Found> Fetch();
  Result<Found> Verify();
  Result<Found> FindMemory();
  Result<Found> GoForward();
  Result<Found> Write();
  Result<Found> VerifyWritten();
  Result<Found> Start();
  Result<Found> CompareHash();
  Result<Found> CompareCounts();
  Result<Found> CompareSamples();
  Result<Found> Probe();
  Result<Found> Stop();
  Result<Found> Remove();

  Result<Found> ReplayArchive(const archive::ArchiveStore& local_archive);
  Result<Found> UseMoment(const archive::ArchiveReader& reader, const archive::FoundMoment& moment);
  Files::Path ManifestDirectory() const;
  Status CheckManifest();
  void NoteNewer();
  Result<ChosenBackup> ChooseBackup();
  Result<ChosenBackup> ChooseByRota();
  std::uint64_t BytesNeeded() const;
  // Replaces the reservation for the scratch directory.
  Status ReserveSpace(std::uint64_t bytes);
  // Verifies the file at path_ to level 2 and opens it.
  Result<snapshot::Verification> VerifyAndOpen();
  Status ChooseProgram();
  Nanoseconds Since(SteadyTime time) const { return context_.env.clock.Steady() - time; }
  datadir::SnapshotFile Snapshot() const {
    return {.file = *file_, .database_bytes = database_bytes_};
  }
  const mvcc::Contents& contents() const { return inspection_->contents; }

  const DrillRequest& request_;
  const DrillContext& context_;
  const DrillStore& store_;
  const Deadline& deadline_;
  DrillReceipt& receipt_;

  std::optional<disk::Turn> turn_;
  ChosenBackup chosen_;
  backup::Manifest backup_;  // of `chosen_`
  std::optional<DrillScratch> scratch_;
  std::unique_ptr<disk::Reservation> space_;
  Files::Path path_;  // of the snapshot
  std::unique_ptr<ReadableFile> file_;
  std::uint64_t database_bytes_ = 0;
  std::optional<mvcc::Inspection> inspection_;
  std::optional<mvcc::KeySpace> keys_;
  Result<EtcdProgram> program_ = Status(Code::kUnknown, "not looked for");
  datadir::DirectoryOptions options_;
  SteadyTime began_to_restore_{};
  SteadyTime etcd_started_{};
  bool is_memory_tight_ = false;
  std::optional<MemoryGuard> memory_guard_;
  std::unique_ptr<RestoredEtcd> etcd_;
  std::string probe_output_;
};

}  // namespace warden::drill

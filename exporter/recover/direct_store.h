// The BackupStore for a backup directory and destinations that this host can access. Listing and
// sampling download no snapshots.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/recover/backup_store.h"
#include "exporter/recover/cluster_survey.h"
#include "exporter/recover/options.h"
#include "exporter/recovery_point/archived.h"

namespace warden::recover {

// `options` and `env` must outlive the object.
class DirectBackupStore final : public BackupStore {
 public:
  DirectBackupStore(const Options& options, const Env& env) : options_(options), env_(env) {}

  void List(ClusterSurvey& survey) override;
  // Adds the data loss that `status` would report. `surveyed_at` is when the survey began.
  void AddLoss(ClusterSurvey& survey, WallTime surveyed_at) const;
  void Sample(const mvcc::SamplePoints& points, BackupState& state) override;
  bool Download(const BackupState& state) override;
  std::optional<std::int64_t> FindDifference(
      const BackupState& state, const std::vector<mvcc::RecordDigest>& records) override;
  Result<restore::Plan> CreatePlan(restore::PlanOptions wanted, const std::string& daemon) override;

 private:
  struct OpenStore {
    std::unique_ptr<TemporaryDirectory> scratch;
    std::unique_ptr<recovery_point::ArchivedStates> archive;
  };
  // Where the records of a state are.
  struct Source {
    std::string destination;
    std::shared_ptr<const archive::ArchiveReader> reader;  // null without an archive
    archive::Era era;
    Files::Path file;  // in the backup directory; missing if only a destination has the backup
    recovery_point::ArchivedStates* states = nullptr;
    backup::Manifest backup = {};
    bool is_download_tried = false;
    bool is_downloaded = false;
  };

  Source& SourceOf(const BackupState& state);
  // The store that has listed the state, if it is not this one.
  DirectBackupStore* DelegateFor(const BackupState& state) const;
  void AddNewerStatesOfHost(ClusterSurvey& survey);
  Result<ActAsOwner> ActAsDirectoryOwner() const;
  // Visits the records of the backup, and then the later ones in the archive.
  Status ForEachRecord(const Source& source,
                       const std::function<void(const mvcc::Record&)>& visit) const;
  Status ListStore(const std::string& destination, bool has_other_place, ClusterSurvey& survey);

  const Options& options_;
  const Env& env_;
  std::vector<OpenStore> stores_;
  std::vector<Source> sources_;
  // If flags specify the destination: the usual backup directory of this host. It keeps its own
  // configuration, because its index may describe another destination with the same name.
  std::unique_ptr<Options> host_options_;
  std::unique_ptr<DirectBackupStore> host_;
  bool is_host_ahead_ = false;  // it continues the destination's only current timeline
};

// Removes the states that must not compete with the members' current data. States of an undone
// restore move to `undone_states`. A timeline is dropped if another one in the same store has
// superseded it (recovery_point/timelines.h).
void DropObsoleteStates(ClusterSurvey& survey, const std::vector<std::uint64_t>& undone_clusters);

}  // namespace warden::recover

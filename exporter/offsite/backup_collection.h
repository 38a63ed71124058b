// The backups at a destination. Each item is a snapshot with its manifest, named by the backup ID.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "exporter/offsite/inspect.h"
#include "exporter/offsite/round.h"

namespace warden::offsite {

// The names that the files of a copy can have, the manifest first.
Names ListNamesOfCopy(const std::string& id);

// The caller holds the store's lock. `round` must outlive the collection.
class BackupCollection final : public Collection {
 public:
  struct Options {
    // Only these backups are uploaded, because a later one may be from a cluster that the
    // destination has not admitted. Null uploads nothing.
    const backup::Summary* admitted = nullptr;
    ScrubWindow scrub = {};
  };

  BackupCollection(Round& round, const Options& options) : round_(round), options_(options) {}

  Result<Survey> TakeSurvey() override;
  Status Upload(const Names& ids) override;
  Status Report(const Names& ids) override;
  Status Check(const Names& ids) override;
  Status Delete(const Names& ids) override;

  // Schedules a new upload or records the loss, and appends the outcome to the fault's text.
  Status HandleFault(CopyFault& fault, const backup::Summary& local);
  // Records and returns the new losses among the expected copies that the cache does not have.
  std::vector<CopyFault> ReportUncachedLosses(const backup::Summary& local);
  // Updates Claims::expected from the listing.
  Status SaveExpected(const backup::Summary& local);
  bool has_uploaded() const { return has_uploaded_; }

 private:
  Status UploadOne(const std::string& id);
  Status DeleteOne(const std::string& id);
  void StopExpecting(const Names& ids);
  void LogFault(const CopyFault& fault) const;
  Status FaultOf(const backup::Brief& copy) const;

  Round& round_;
  const Options options_;
  backup::SummaryPtr local_;               // as of the last survey
  std::map<std::string, Status> checked_;  // the results of this round's uploads and downloads
  bool has_uploaded_ = false;
};

}  // namespace warden::offsite

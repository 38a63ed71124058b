// A cache of a destination's manifests, so that a scrape never has to contact it. Unless the
// credentials cannot list, copies/ can be deleted at any time, and the next round rebuilds it.
//
//   copies/<destination>/<id>.json    the copy's manifest, the same as at the destination
//   copies/<destination>/read/<id>    empty; the manifest was downloaded, so it implies no claim
//   copies/<destination>/.state       how the last attempts went
//   copies/<destination>/.ledger      what else is known of the destination (ledger.h)
//   copies/<destination>/.lock        held while something is copied or deleted there
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"
#include "exporter/offsite/claims.h"
#include "exporter/offsite/ledger.h"

namespace warden::offsite {

struct CopyState {
  std::optional<WallTime> last_attempt;
  std::optional<WallTime> last_success;
  int failures = 0;    // in a row
  std::string error;   // of the last one; empty after a success
  std::string remote;  // where the copies are
  // Mount point of the disk with the copies; empty: unknown, or the destination is not local.
  std::string mount_point;
  // The id of the first backup, until it has been compared with the copies of an earlier host.
  std::string uncompared = {};

  bool up() const { return failures == 0 && last_success.has_value(); }
  void ListFields(RecordFields& fields);
  friend bool operator==(const CopyState&, const CopyState&) = default;
};

// Thread-safe as far as the ids differ.
class DestinationStore {
 public:
  // `catalogue` is the cluster's backup directory. Nothing is created before the first Record.
  DestinationStore(Files& files, const Files::Path& catalogue, const std::string& destination);

  // The copies, newest first. A damaged record is left out, and logged by whoever rebuilds.
  Result<std::vector<backup::Manifest>> List() const;
  // The same, but faster.
  Result<std::vector<backup::Brief>> ListBriefs() const;
  backup::SummaryCache& summary() const { return *summary_; }
  // kNotFound: the copy is not known, or its record is damaged.
  Result<backup::Manifest> Find(const std::string& id) const;
  Status Record(const backup::Manifest& copy);
  // As the destination has it, byte by byte: what its keyed digest is over.
  Status RecordText(const std::string& id, std::string_view manifest);
  // kNotFound is success.
  Status Forget(const std::string& id);

  // Earlier versions had no file of claims, so without one they are derived from the cache.
  Result<Claims> ReadClaims() const;
  Status SaveClaims(const Claims& claims);

  CopyState State() const;
  Status SaveState(const CopyState& state);
  Ledger ReadLedger() const;
  Status SaveLedger(const Ledger& ledger);

  // One process at a time works on a destination; kFailedPrecondition while another one does.
  Result<std::unique_ptr<FileLock>> Lock();

  const Files::Path& directory() const { return directory_; }

 private:
  Files* files_;
  Files::Path directory_;
  Files::Path claims_file_;
  std::shared_ptr<backup::SummaryCache> summary_;
};

}  // namespace warden::offsite

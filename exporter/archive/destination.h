// Puts the files of the archive at one destination, and checks the files that are there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/coverage.h"
#include "exporter/archive/deleted.h"
#include "exporter/archive/folders.h"
#include "exporter/archive/merge.h"
#include "exporter/archive/remote.h"
#include "exporter/archive/upload.h"
#include "exporter/base/record.h"
#include "exporter/offsite/reconcile.h"

namespace warden::archive {

// Every time in it can be restored from the archive of at least one host.
struct SharedWindow {
  WallTime from{};
  WallTime to{};

  void ListFields(RecordFields& fields) {
    fields("from", from);
    fields("to", to);
  }
  friend bool operator==(const SharedWindow&, const SharedWindow&) = default;
};

// The known state of a destination, in copies/<destination>/archive.json.
struct CopiedArchive {
  std::map<std::string, std::int64_t> until;  // the newest revision of each chain
  std::size_t pending = 0;                    // complete segments that are not there yet
  std::optional<WallTime> last_success = {};
  std::string error = {};   // of the last attempt; empty: it succeeded
  std::string remote = {};  // where the copies are; empty in files of earlier versions
  // The newest time that can be restored from the destination alone; nullopt: none is known.
  std::optional<WallTime> covered = {};
  // Faults that the last check has left, one line each; nullopt: there was no check.
  std::optional<std::vector<std::string>> holes = {};
  std::optional<UploadFolder> folder = {};         // only of a destination that is put_only
  std::map<std::string, std::string> finals = {};  // digests of the records of ended chains
  std::optional<WallTime> scrubbed = {};           // the end of the last ScrubWindow
  std::vector<SharedWindow> shared = {};           // at the last check; empty without other hosts

  void ListFields(RecordFields& fields) {
    fields("chains", until);
    fields("last_success", last_success);
    fields("remote", remote, Presence::kAdded);
    fields("covered_until", covered);
    fields("holes", holes);
    fields("folder", folder);
    fields("pending", pending, Presence::kAdded);
    fields("error", error, Presence::kAdded);
    fields("final_records", finals, Presence::kAdded);
    fields("scrubbed", scrubbed);
    fields("shared_windows", shared, Presence::kOptional);
  }
  friend bool operator==(const CopiedArchive&, const CopiedArchive&) = default;
};

struct CheckOptions {
  // The segments with these revisions are read in any case; nullopt: all segments are.
  std::optional<std::vector<Hole>> suspects = {};
  offsite::ScrubWindow scrub = {};  // selects more segments to read
  bool merges = false;              // replace small segments with merged ones
  bool prunes = false;              // delete what retention has deleted locally
  bool reads_bases = true;          // otherwise only the sizes of their copies are compared
  Files::Path identity_file = {};

  bool Suspects(const SegmentFile& file) const;
};

struct CheckReport {
  std::size_t checked = 0;
  std::size_t unchecked = 0;  // they were read, but nothing could tell whether they are right
  bool has_more = false;      // work was left for the next check
  std::vector<std::string> repairs;  // one line each
  std::vector<std::string> awaited;  // copies of bases that are damaged until they are made again
  std::vector<Hole> holes;           // that are left at the destination
  std::vector<std::string> faults;   // the holes, and damaged copies of bases
  std::vector<SharedWindow> shared = {};
};

// All references outlive it.
class ArchiveDestination {
 public:
  ArchiveDestination(const ArchiveStore& store, Files::Path catalogue,
                     config::DestinationConfig destination, DigestKeys keys)
      : store_(store),
        catalogue_(std::move(catalogue)),
        destination_(std::move(destination)),
        keys_(std::move(keys)),
        place_({.cluster = {}, .directory = catalogue_}, destination_, store.files()) {}

  offsite::Abilities abilities() const { return place_.abilities(); }

  // Without a file, or after `remote` has changed, nothing is known to be there.
  CopiedArchive LoadState() const;
  Status SaveState(const CopiedArchive& state) const;

  UploadBatch NewBatch() const { return {store_, place_, keys_}; }
  // Rebuilds `state.until` from the listing, after the file with the state was lost.
  Status RecoverState(CopiedArchive& state, const Deadline& deadline) const;
  // Reconciles the copies of this machine's chains (segment_collection.h).
  Result<CheckReport> Check(CopiedArchive state, const CheckOptions& options,
                            const Deadline& deadline) const;
  // Lists the newest segments of the chain, reads those that are due, and returns the holes.
  Result<std::vector<Hole>> ListHoles(const Chain& chain, const CopiedArchive& state,
                                      const CheckOptions& options, const Deadline& deadline) const;
  // Drops what retention has deleted from the cache. Call it after the copies have been pruned.
  Status ForgetExpired(const DeletedSegments& deleted, CopiedArchive& state) const;
  Status ForgetUploads(const std::function<bool(const std::string&)>& is_gone) const;

  Result<std::unique_ptr<RemoteArchive>> OpenRemote(const Files::Path& identity_file,
                                                    const Deadline& deadline) const;
  const ArchiveStore& store() const { return store_; }
  const DigestKeys& keys() const { return keys_; }

 private:
  Status Upload(const Chain& chain, const Deadline& deadline) const;
  // The segments that retention has deleted locally, and the records that newer ones have replaced.
  Result<offsite::Names> ListExpired(const CopiedArchive& state, const RemoteArchive& there) const;
  Status CheckRecords(const CopiedArchive& state, const RemoteArchive& there,
                      const Deadline& deadline, CheckReport& report) const;
  Status CheckBases(const ArchiveReader& archive, const CheckOptions& options,
                    const Deadline& deadline, CheckReport& report) const;

  const ArchiveStore& store_;
  const Files::Path catalogue_;
  const config::DestinationConfig destination_;
  const DigestKeys keys_;
  const offsite::Destination place_;
};

}  // namespace warden::archive

// Checks and repairs the archive at one destination, and tracks what has been uploaded. copies.h
// schedules this work.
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

// A time range that can be restored from the archive of at least one host.
struct SharedWindow {
  WallTime from{};
  WallTime to{};

  void ListFields(RecordFields& fields) {
    fields("from", from);
    fields("to", to);
  }
  friend bool operator==(const SharedWindow&, const SharedWindow&) = default;
};

// The upload state of a destination, cached in copies/<destination>/archive.json.
struct CopiedArchive {
  std::map<std::string, std::int64_t> until;  // the last uploaded revision of each chain
  std::size_t pending = 0;                    // complete segments that await upload
  std::optional<WallTime> last_success = {};
  std::string error = {};   // why the last attempt failed, if it did
  std::string remote = {};  // the destination's location; earlier releases left it empty
  // The newest time that can be restored from the destination alone; nullopt: none is known.
  std::optional<WallTime> covered = {};
  // Problems that the last check could not repair, one line each. Unset before the first check.
  std::optional<std::vector<std::string>> holes = {};
  std::optional<UploadFolder> folder = {};         // only for put_only destinations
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
  // Segments with these revisions are always read. If unset, all segments are read.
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
  std::size_t unchecked = 0;         // could not be verified, for example without the age key
  bool has_more = false;             // work was left for the next check
  std::vector<std::string> repairs;  // one line each
  std::vector<std::string> awaited;  // damaged copies of bases that will be uploaded again
  std::vector<Hole> holes;           // those that remain after the repairs
  std::vector<std::string> faults;   // the holes, and damaged copies of bases
  std::vector<SharedWindow> shared = {};
};

// `store` must outlive the object.
class ArchiveDestination {
 public:
  ArchiveDestination(const ArchiveStore& store, Files::Path backup_dir,
                     config::DestinationConfig destination, DigestKeys keys)
      : store_(store),
        backup_dir_(std::move(backup_dir)),
        destination_(std::move(destination)),
        keys_(std::move(keys)),
        offsite_({.cluster = {}, .directory = backup_dir_}, destination_, store.files()) {}

  offsite::Abilities abilities() const { return offsite_.abilities(); }

  // Returns an empty state if the file is missing or unreadable, or if `remote` has changed.
  CopiedArchive LoadState() const;
  Status SaveState(const CopiedArchive& state) const;

  UploadBatch NewBatch() const { return {store_, offsite_, keys_}; }
  // Rebuilds `state.until` from the destination's listing, after the state file was lost.
  Status RecoverState(CopiedArchive& state, const Deadline& deadline) const;
  // Verifies, repairs and prunes the copies of this host's chains (segment_collection.h).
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
  Result<offsite::Names> ListExpired(const CopiedArchive& state, const RemoteArchive& remote) const;
  Status CheckRecords(const CopiedArchive& state, const RemoteArchive& remote,
                      const Deadline& deadline, CheckReport& report) const;
  Status CheckBases(const ArchiveReader& archive, const CheckOptions& options,
                    const Deadline& deadline, CheckReport& report) const;

  const ArchiveStore& store_;
  const Files::Path backup_dir_;
  const config::DestinationConfig destination_;
  const DigestKeys keys_;
  const offsite::Destination offsite_;
};

}  // namespace warden::archive

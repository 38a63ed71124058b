// Puts the files of the archive at one destination, and checks the files that are there.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/archive/coverage.h"
#include "exporter/archive/folders.h"
#include "exporter/archive/merge.h"
#include "exporter/archive/remote.h"
#include "exporter/archive/upload.h"
#include "exporter/base/record.h"

namespace warden::archive {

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
  }
  friend bool operator==(const CopiedArchive&, const CopiedArchive&) = default;
};

struct CheckOptions {
  // The segments with these revisions are read in any case; nullopt: all segments are.
  std::optional<std::vector<Hole>> suspects = {};
  // At most so many copies and bytes are read, beginning after this name. The others are only
  // listed.
  std::size_t reads_max = std::numeric_limits<std::size_t>::max();
  std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
  std::string after = {};
  bool reads_bases = true;  // otherwise only the sizes of their copies are compared
  Files::Path identity_file = {};
};

struct CheckReport {
  std::size_t checked = 0;
  std::size_t unchecked = 0;  // they were read, but nothing could tell whether they are right
  std::string last_read;
  std::vector<std::string> repairs;  // one line each
  std::vector<std::string> awaited;  // copies of bases that are damaged until they are made again
  std::vector<Hole> holes;           // that are left at the destination
  std::vector<std::string> faults;   // the holes, and damaged copies of bases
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
  // Uploads merged segments, reads them back, and then deletes the copies of their parts. Returns
  // whether more is to do.
  Result<bool> ReplaceParts(const CopiedArchive& state, const Deadline& deadline) const;
  // Deletes there what retention has deleted here, and the records that newer ones have replaced.
  Status RemoveOld(CopiedArchive& state, const Deadline& deadline) const;
  // Lists the newest segments of the chain, reads the last of them, and returns the holes.
  Result<std::vector<Hole>> ListHoles(const Chain& chain, const CopiedArchive& state,
                                      const Deadline& deadline) const;
  // Compares the copies of this machine's chains with the segments here, and repairs each side from
  // the other. Fails if the destination cannot be read.
  Result<CheckReport> Check(const CopiedArchive& state, const CheckOptions& options,
                            const Deadline& deadline) const;

 private:
  Result<std::unique_ptr<RemoteArchive>> OpenRemote(const Files::Path& identity_file,
                                                    const Deadline& deadline) const;
  Status Upload(const SegmentFile& segment, const Deadline& deadline) const;
  Status Upload(const Chain& chain, const Deadline& deadline) const;
  // `source` is the good file here that has the revisions of `file`; nullptr: there is none.
  Status CheckSegment(const SegmentFile& file, const SegmentFile* source,
                      const ArchiveListing& listing, RemoteArchive& there, const Deadline& deadline,
                      CheckReport& report) const;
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

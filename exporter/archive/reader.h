// The entry point for reading an archive: from the backup directory, a destination, or both. Every
// segment is verified as it is read.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/archive/branches.h"
#include "exporter/archive/deleted.h"
#include "exporter/archive/eras.h"
#include "exporter/archive/index.h"
#include "exporter/archive/remote.h"
#include "exporter/archive/store.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

// How far everything that was read so far can be trusted.
struct Provenance {
  bool is_unsigned = false;   // a signing key is configured, but some input was unsigned
  std::string fetched_from;   // the destination that an input came from; empty: none
  bool lacks_record = false;  // a chain has no record, so a quarantine would be unknown
};

// Reads a local segment. Returns kUnauthenticated if its signature is wrong, but accepts an
// unsigned segment.
Result<Segment> ReadSigned(const ArchiveStore& store, const SegmentFile& file,
                           const DigestKeys& keys);
// Whether the error means that one file is damaged or missing, so another copy may work.
bool IsFaultOfFile(const Status& error);

// Not thread-safe, including its const methods.
class ArchiveReader {
 public:
  // kOff saves memory if the caller reads each segment once.
  enum class Caching { kOn, kOff };

  // Either `local` or `remote` may be null. They must outlive the reader.
  static Result<ArchiveReader> Open(const ArchiveStore* local, RemoteArchive* remote,
                                    DigestKeys keys);

  // The files when the reader was opened. Later appends to open segments are not included.
  const ArchiveListing& listing() const { return listing_; }
  const Eras& eras() const { return eras_; }
  Era EraOf(const backup::Manifest& backup) const { return eras_.OfBackup(backup); }
  Era EraOf(const backup::Brief& backup) const { return eras_.OfBackup(backup); }
  // Histories that ran beside the trunk. Their chains are excluded from listing().
  const std::vector<CloneBranch>& branches() const { return branches_; }
  // Returns a reader of one line, numbered as by FindLine().
  ArchiveReader OfLine(std::size_t line) const;
  const Provenance& provenance() const { return provenance_; }
  // Set if a remote chain is unusable because its cluster ID could not be determined.
  const Status& refusal() const { return refusal_; }
  // The revision up to which the chain was deleted from all of this reader's sources. 0 if nothing
  // was deleted, or if that is unknown.
  std::int64_t DeletedUntil(const Chain& chain) const;
  // The same for the backup directory alone, where more may have been deleted to free space.
  std::int64_t DeletedLocallyUntil(const Chain& chain) const;

  // Tries the local file, then the destination. See ReadSigned() and RemoteArchive::Read() for
  // errors.
  Result<Segment> Read(const SegmentFile& file, Caching caching = Caching::kOn) const;
  // Calls ReadIndexTimes(). Only local segments have indexes.
  std::optional<SegmentTimes> GuessTimes(const SegmentFile& file) const;
  // Calls ReadIndexKeys(). Returns nullopt without a valid index, so the segment must be read.
  std::optional<ChangedKeys> ReadKeys(const SegmentFile& file,
                                      const std::function<bool(std::string_view)>& is_wanted) const;
  // Authenticates a remote chain's record (offsite/trust.h), and updates provenance(). Local chains
  // pass, and a missing record is only noted.
  Status Admit(const Chain& chain) const;
  // Whether the chain is local or has a record that passes Admit(). Does not update provenance().
  bool IsAdmitted(const Chain& chain) const;
  // Downloads the segments that only the destination has.
  Status Prefetch(const std::vector<SegmentFile>& files) const;

 private:
  struct Cached {
    std::string name;
    Result<Segment> segment;
    bool was_fetched = false;
  };

  Cached ReadUncached(const SegmentFile& file) const;
  Status ListLocal();
  Status AddRemote();

  const ArchiveStore* local_ = nullptr;
  RemoteArchive* remote_ = nullptr;
  DigestKeys keys_;
  ArchiveListing listing_;
  std::set<std::string> local_chains_;
  DeletedSegments deleted_;
  std::vector<CloneBranch> branches_;
  Eras eras_;
  Status refusal_;
  mutable Provenance provenance_;
  // A restore reads its few large segments several times.
  mutable std::deque<Cached> cache_;
};

}  // namespace warden::archive

// The archive at a destination, in the directory `archive` there:
//
//   <chain>.json                        the record of a chain, with a keyed digest
//   <chain>.<first>-<last>.seg.zst      a segment; with .age if copies are encrypted
//   <date>.<chain>.<first>/             more segments, if the destination is put_only (folders.h)
//
// The record never names a revision that was not copied before it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/archive/copy_records.h"
#include "exporter/archive/store.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/config/backup_config.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/rclone.h"

namespace warden::archive {

inline constexpr std::string_view kEncryptedSuffix = ".age";

// The settings for the directory of the archive at the destination.
config::DestinationConfig ArchiveAt(config::DestinationConfig destination);
// The segment behind a name at a destination. Fails as ParseSegmentName.
Result<SegmentFile> ParseCopyName(std::string name);
// The file of a chain for a destination.
std::string FormatChainCopy(const Chain& chain, const DigestKeys& keys);

struct RemoteOptions {
  config::DestinationConfig destination;
  DigestKeys keys = {};
  offsite::FetchOptions fetch = {};
  Files::Path scratch;  // files are downloaded into a new directory in it
  CopyRecords records = {};
  Deadline deadline;
  // Lists only the newest folders. For the others, the listing has one entry each. A read of such
  // an entry fails with kAborted, and ListWanted then replaces the entry by its segments.
  bool lists_on_demand = false;
};

// Downloads segments when they are needed, and removes them at its end. For one thread.
class RemoteArchive {
 public:
  // Lists the destination, and reads the records of the chains. A missing directory is empty.
  static Result<std::unique_ptr<RemoteArchive>> Open(Files& files, RemoteOptions options);
  RemoteArchive(Files& files, RemoteOptions options)
      : files_(files), options_(std::move(options)) {}

  // A chain without a readable record is not in it, but its segments are.
  const ArchiveListing& listing() const { return listing_; }
  const config::DestinationConfig& destination() const { return options_.destination; }
  // Applies the rule of trust to the record of the chain. kNotFound: there is no record.
  Result<backup::ManifestProof> ProveChain(const std::string& id) const;

  // Lists the folders that a read has needed. Returns false if there were none. Otherwise
  // references into the listing are invalid.
  Result<bool> ListWanted();
  // Deletes these segments at the destination.
  Status Remove(const std::set<std::string>& names, const Deadline& deadline) const;

  // Downloads many segments with few calls.
  Status Prefetch(const std::vector<std::string>& names);
  void RemoveDownloads() {
    directory_.reset();
    downloaded_.clear();
  }
  // The file of the segment, decrypted. It has passed all checks, as has the result of Read.
  // kDataLoss: it is damaged. kUnauthenticated: its signature is wrong. kFailedPrecondition:
  // nothing proves its origin. kInvalidArgument: it is encrypted, and there is no identity.
  Result<std::string> ReadFile(const SegmentFile& file);
  Result<Segment> Read(const SegmentFile& file);
  // Compares the file with what this machine has uploaded, and needs no identity for that.
  // kNotFound: this machine has no record of the file.
  Status CompareWithRecord(const SegmentFile& file);
  // Returns the merged segment that has replaced a part since the listing was made.
  Result<SegmentFile> FindReplacement(const SegmentFile& part);

 private:
  struct Checked {
    std::string bytes;
    Segment segment;
  };

  Status ReadListing();
  void AddSegment(const offsite::RemoteFile& file, const std::string& folder);
  Status ReadChains(const std::vector<std::string>& ids);
  Result<std::string> ReadStored(const std::string& name);
  Result<Checked> Check(const SegmentFile& file);

  Files& files_;
  const RemoteOptions options_;
  std::unique_ptr<TemporaryDirectory> directory_;
  ArchiveListing listing_;
  std::map<std::string, offsite::RemoteFile> stored_;  // by the name of the segment or record
  std::map<std::string, backup::ManifestProof> chain_proofs_;
  std::set<std::string> downloaded_;
  std::set<std::string> unlisted_;                 // folders
  std::set<std::string> wanted_;                   // folders
  std::optional<std::vector<SegmentFile>> newer_;  // segments that later listings have added
  int later_listings_ = 0;
};

}  // namespace warden::archive

// Reads a destination's `archive` directory, whose layout is in copy_names.h and folders.h. A
// chain's record never refers to revisions that were not uploaded before it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "exporter/archive/copy_names.h"
#include "exporter/archive/copy_records.h"
#include "exporter/archive/store.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/config/backup_config.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/rclone.h"

namespace warden::archive {

// Returns the destination's configuration, adjusted to point at its `archive` directory.
config::DestinationConfig ArchiveAt(config::DestinationConfig destination);
// Serializes a chain's record for upload, signed if there is a key.
std::string FormatChainCopy(const Chain& chain, const DigestKeys& keys);

struct RemoteOptions {
  config::DestinationConfig destination;
  DigestKeys keys = {};
  offsite::FetchOptions fetch = {};
  Files::Path scratch;  // files are downloaded into a new directory in it
  UploadDigests records = {};
  Deadline deadline;
  // List only the newest folders, and represent each other folder by a placeholder. Reading a
  // placeholder fails with kAborted; call ListWanted() and retry.
  bool lists_on_demand = false;
  offsite::ClusterIds foreign_clusters = {};  // their chains are excluded
  disk::Request space = {};                   // for downloads; the size is filled in later
};

// Downloads segments on demand, and deletes the downloads when destroyed. Not thread-safe.
class RemoteArchive {
 public:
  // Lists the destination, and reads the records of the chains. A missing directory is empty.
  static Result<std::unique_ptr<RemoteArchive>> Open(Files& files, RemoteOptions options);
  RemoteArchive(Files& files, RemoteOptions options)
      : files_(files), options_(std::move(options)) {}

  // A chain without a readable record is omitted, but its segments are listed.
  const ArchiveListing& listing() const { return listing_; }
  const config::DestinationConfig& destination() const { return options_.destination; }
  // Applies offsite/trust.h to the chain's record. Returns kNotFound if there is none.
  Result<backup::ManifestProof> AuthenticateChain(const std::string& id) const;

  // Returns the names of the chain's records: the interim ones, newest first, and then the others.
  std::vector<std::string> ListRecords(const std::string& chain) const;
  // Why some records could not be downloaded, for example because they are in cold storage.
  const Status& unread_records() const { return unread_records_; }
  bool HasUploadDigest(const SegmentFile& file) const { return options_.records.Has(file.name); }
  // An encrypted file can only be checked with its upload digest or an age identity.
  bool CanCheck(const SegmentFile& file) const;

  // Lists the folders that earlier reads needed. Returns true if there were any, which invalidates
  // references into listing().
  Result<bool> ListWanted();
  // Deletes these segments or records at the destination.
  Status Remove(const std::set<std::string>& names, const Deadline& deadline) const;

  // Downloads these files in one batch.
  Status Prefetch(const std::vector<std::string>& names);
  void RemoveDownloads() {
    directory_.reset();
    downloaded_.clear();
  }
  // Both download, decrypt and verify a segment. ReadFile() returns the still compressed bytes.
  //   kDataLoss            it is damaged or missing
  //   kUnauthenticated     its signature is wrong
  //   kFailedPrecondition  its origin cannot be authenticated
  //   kInvalidArgument     it is encrypted, and no identity was given
  Result<std::string> ReadFile(const SegmentFile& file);
  Result<Segment> Read(const SegmentFile& file);
  // Compares the file with its upload digest, without decrypting it. Returns kDataLoss if they
  // differ, and kNotFound if this host has no digest.
  Status CompareWithUploadDigest(const SegmentFile& file);
  // Returns the merged segment that has replaced a part since the listing was made.
  Result<SegmentFile> FindReplacement(const SegmentFile& part);

 private:
  struct Checked {
    std::string bytes;
    Segment segment;
  };

  struct ReadVersion {
    Chain chain;
    backup::ManifestProof signature;
  };
  // The records of one chain.
  struct RecordVersions {
    std::set<std::string> interim;
    std::set<std::string> permanent;
    std::set<std::string> trusted;
    std::vector<ReadVersion> read;
  };

  Status ReadListing();
  void DropForeignChains();
  void AddRecord(const offsite::RemoteFile& file, const std::string& folder);
  // Reads each chain's final records, and up to `interim_max` interim ones newer than a trusted
  // one.
  Status ReadVersions(std::size_t interim_max);
  void AddSegment(const offsite::RemoteFile& file, const std::string& folder);
  Status ReadChains();
  Result<std::string> ReadStored(const std::string& name);
  Result<Checked> Check(const SegmentFile& file);

  Files& files_;
  const RemoteOptions options_;
  std::unique_ptr<TemporaryDirectory> directory_;
  ArchiveListing listing_;
  std::map<std::string, offsite::RemoteFile> stored_;  // by the name of the segment or record
  std::map<std::string, backup::ManifestProof> chain_signatures_;
  std::map<std::string, RecordVersions> records_;  // by chain
  std::set<std::string> read_;                     // records
  std::set<std::string> downloaded_;
  std::set<std::string> unlisted_;                 // folders
  std::set<std::string> wanted_;                   // folders
  std::optional<std::vector<SegmentFile>> newer_;  // segments that later listings have added
  Status unread_records_;
  int later_listings_ = 0;
};

}  // namespace warden::archive

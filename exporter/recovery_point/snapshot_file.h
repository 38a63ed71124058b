// Opens and verifies a snapshot file, for the commands that read its records.
#pragma once

#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/progress.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/offsite/unpacked.h"
#include "exporter/snapshot/verify.h"

namespace warden::recovery_point {

// Opens a file in any format that offsite::UnpackedFile supports, and reports unpacking progress.
Result<offsite::UnpackedFile> Unpack(Files& files, const Files::Path& path,
                                     const Files::Path& identity_file, ProgressSink& progress,
                                     const std::stop_token& stop);

// Reads a snapshot's records. A malformed record fails when it is read. Only the digest verifies
// the values, and it is computed in the background.
class SnapshotFile {
 public:
  // `unpacked` must outlive the object.
  static Result<SnapshotFile> Open(Files& files, const offsite::UnpackedFile& unpacked);
  const mvcc::KeySpace& keys() const { return keys_; }
  // Returns the value that the key had at the revision, or nullopt if the key did not exist.
  Result<std::optional<std::string>> ValueAt(const std::string& key, std::int64_t revision) const;
  // Waits for the digest, and returns kDataLoss if the trailer does not match. Do not trust
  // anything that was read until this succeeds. Call it only once.
  Status CheckDigest();
  // Sets the remedy for a digest that does not match.
  void AdviseIfDamaged(Remedy remedy) { if_damaged_ = std::move(remedy); }

 private:
  // The background computation, which is cancelled on destruction.
  struct Digest {
    ~Digest() { cancellation.request_stop(); }
    std::stop_source cancellation;
    std::future<Status> result;
  };
  SnapshotFile(std::string name, std::unique_ptr<ReadableFile> file, mvcc::KeySpace keys,
               const snapshot::Extent& extent);

  std::string name_;
  std::unique_ptr<ReadableFile> file_;
  mvcc::KeySpace keys_;
  Remedy if_damaged_;
  std::unique_ptr<Digest> digest_;  // must be last, because it reads `file_`
};

}  // namespace warden::recovery_point

// A snapshot in the form that people keep it in: as it is, or compressed and encrypted, our own
// copies among them. It is recognised by its content, not by its name.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/base/scratch_file.h"
#include "exporter/mvcc/inspect.h"

namespace warden::offsite {

struct UnpackOptions {
  // The age private key that opens an encrypted file; may be empty.
  Files::Path identity_file;
  Files::Path scratch = ScratchDirectory();
  Deadline deadline{.at = SteadyTime::max(), .stop = {}};
  mvcc::Progress progress;  // in bytes of the packed file; may be empty
  // The caller reads with snapshot::OpenStoredFile, so a compressed backup need not be unpacked.
  bool may_stay_compressed = false;
};

// Not thread-safe, but any thread may read the file at `path` as long as the object lives.
class UnpackedFile {
 public:
  // Unpacks a packed file into a scratch file that vanishes with this object, and leaves another
  // file as it is. The size that the database states bounds the scratch file; other content is cut
  // off after 16 MiB, enough to name its kind.
  // kDataLoss: the file is damaged or cut short. kResourceExhausted: the disk is full.
  // kInvalidArgument: it is encrypted, and no identity is given. kPermissionDenied: that of
  // another.
  static Result<UnpackedFile> Open(Files& files, const Files::Path& name,
                                   const UnpackOptions& options);

  const Files::Path& name() const { return name_; }
  // Where the snapshot itself can be read.
  const Files::Path& path() const { return scratch_ ? scratch_->path() : name_; }
  bool is_packed() const { return scratch_.has_value(); }
  // The formats it is packed with, from the outside inwards: "age", "zstd".
  const std::vector<std::string>& layers() const { return layers_; }

  // The text with the file's own name where it has that of the scratch file; a command in backticks
  // gets what unpacks the file: "tail -c +50 <(gzip -dc backup.db.gz)".
  std::string Named(std::string text) const;
  Status Named(const Status& status) const;

 private:
  std::string AsInput() const;
  explicit UnpackedFile(Files::Path name) : name_(std::move(name)) {}

  Files::Path name_;
  std::optional<ScratchFile> scratch_;
  std::vector<std::string> layers_;
};

}  // namespace warden::offsite

// How a backup's snapshot is stored on this host. It follows from the files in the directory and is
// not part of the manifest, whose signature therefore stays valid.
#pragma once

#include <cstdint>

namespace warden::backup {

enum class LocalForm {
  kPlain,       // <id>.db
  kCompressed,  // <id>.db.zst
  kOffloaded,   // only a destination has the snapshot
};

struct LocalFile {
  LocalForm form = LocalForm::kPlain;
  std::uint64_t compressed_bytes = 0;

  // The space that a snapshot of `size_bytes` takes in this form.
  std::uint64_t BytesOnDisk(std::uint64_t size_bytes) const {
    if (form == LocalForm::kPlain) return size_bytes;
    return form == LocalForm::kCompressed ? compressed_bytes : 0;
  }
};

}  // namespace warden::backup

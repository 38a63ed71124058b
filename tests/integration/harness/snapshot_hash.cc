// What a member with this database would answer to HashKV, for archive_test.py:
// snapshot_hash FILE REVISION COMPACTED
// Exits with 3 if the compaction revisions make that hash impossible to compute.
#include <algorithm>
#include <iostream>
#include <memory>
#include <string>

#include "exporter/base/files.h"
#include "exporter/mvcc/hashes.h"
#include "exporter/mvcc/key_space.h"

namespace {

warden::Result<std::uint32_t> HashOf(const std::string& path, std::int64_t revision,
                                     std::int64_t compacted) {
  warden::PosixFiles files;
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<warden::ReadableFile> file, files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(const warden::FileState state, file->State());
  WARDEN_ASSIGN_OR_RETURN(const warden::mvcc::KeySpace keys,
                          warden::mvcc::KeySpace::Open(*file, state.size_bytes / 512 * 512));
  const std::int64_t wanted = std::max<std::int64_t>(compacted, 0);
  if (wanted > revision || wanted < keys.contents().compaction().revision)
    return warden::Status(warden::Code::kOutOfRange, "the file does not cover this compaction");
  return warden::mvcc::HashKv(keys, revision, compacted, {});
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  const auto hash = HashOf(argv[1], std::stoll(argv[2]), std::stoll(argv[3]));
  if (hash.ok()) {
    std::cout << *hash << std::endl;
    return 0;
  }
  std::cerr << hash.error().message() << std::endl;
  return hash.error().code() == warden::Code::kOutOfRange ? 3 : 1;
}

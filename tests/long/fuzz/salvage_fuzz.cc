// Runs everything that salvage does before it starts etcd on a damaged data directory.
//
// A fuzzer cannot guess checksums, so the input is a Protobuf message that describes the files.
// Fields 1 to 5 become WAL records of that type, and the others are listed below.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "exporter/mvcc/wire.h"
#include "exporter/salvage/bases.h"
#include "exporter/salvage/membership.h"
#include "exporter/salvage/partial.h"
#include "exporter/salvage/reconstruct.h"
#include "tests/long/fuzz/fixed_metas.h"
#include "tests/unit/support/memory_files.h"

namespace warden::salvage {
namespace {

constexpr std::uint32_t kRawWalField = 6;
constexpr std::uint32_t kDatabaseField = 7;
constexpr std::uint32_t kSnapshotField = 8;

void Require(bool holds) {
  if (!holds) std::abort();
}

datadir::MessageWriter CopyMessage(std::string_view bytes) {
  datadir::MessageWriter copy;
  mvcc::WireReader fields(bytes);
  while (fields.Next()) {
    if (fields.is_varint()) copy.Varint(fields.number(), fields.varint());
    if (fields.is_bytes()) copy.Bytes(fields.number(), fields.bytes());
  }
  return copy;
}

std::string MakeWal(std::string_view input) {
  std::string wal;
  datadir::WalWriter writer;
  mvcc::WireReader fields(input);
  while (fields.Next() && fields.is_bytes()) {
    const auto type = static_cast<datadir::RecordType>(fields.number());
    if (type == datadir::RecordType::kCrc) {
      writer.AddCrc();
    } else if (fields.number() < kRawWalField) {
      writer.Add(type, CopyMessage(fields.bytes()));
    } else if (fields.number() == kRawWalField) {
      wal += fields.bytes();
    }
    wal += writer.TakeBytes();
  }
  return wal;
}

std::string MakeDatabase(std::string_view input, std::uint32_t field) {
  const std::string bytes(mvcc::ReadBytes(input, field));
  return testing::WithFixedMetas(reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
}

void CheckDirectory(std::string_view input) {
  testing::MemoryFiles files;
  const auto write = [&](const Files::Path& path, const std::string& content) {
    Require(files.MakeDirectories(path.parent_path()).ok());
    Require(WriteAtomically(files, path, content).ok());
  };
  const Files::Path wal_dir = "/data/member/wal";
  write(wal_dir / datadir::kWalFileName, MakeWal(input));
  write("/data/member/snap/db", MakeDatabase(input, kDatabaseField));
  write("/backups/base.db", MakeDatabase(input, kSnapshotField));

  const Env env{.files = files};
  RebuildPartial("/data/member/snap/db", wal_dir, "/backups/partial.db", env)
      .IgnoreError("there may be nothing to rebuild");

  // Damage is never an error, so every other step must succeed.
  const Request request{.data_dir = "/data", .snapshots = {"/backups/base.db"}};
  const Wal wal = *ReadWal(wal_dir, env);
  std::uint64_t previous = 0;
  for (const WalEntry& entry : wal.entries) {
    Require(entry.index > previous && wal.ReadRequest(entry).ok());
    previous = entry.index;
  }
  Require(wal.known_index >= previous);
  Require(ApplyMembershipChanges({}, wal, wal.entries).ok());

  std::vector<Candidate> candidates = *OpenCandidates(request, env);
  Require(ValidateCandidates(candidates, wal, request, env).ok());
  ReconstructBase(candidates.front(), wal, "/backups", env)
      .IgnoreError("a damaged bucket may not be writable");
  const Candidate* chosen = *ChooseBase(candidates, wal, /*has_etcd=*/true, env);
  if (chosen == nullptr) return;
  std::uint64_t index = chosen->base.index;
  for (const WalEntry& entry : EntriesFor(chosen->base, wal, /*has_etcd=*/true)) {
    Require(entry.index == ++index);
  }
}

}  // namespace
}  // namespace warden::salvage

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  warden::salvage::CheckDirectory({reinterpret_cast<const char*>(data), size});
  return 0;
}

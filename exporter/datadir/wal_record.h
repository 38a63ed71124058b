// Reads and writes the individual records of a WAL file. wal.h describes the format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "exporter/base/crc32c.h"
#include "exporter/datadir/encode.h"

namespace warden::datadir {

enum class RecordType { kMetadata = 1, kEntry = 2, kState = 3, kCrc = 4, kSnapshot = 5 };

struct WalRecord {
  RecordType type{};
  std::uint64_t crc = 0;  // of the data of all records up to this one
  std::string_view data;
};

// A frame starts with a field of this size, and is padded to a multiple of it.
inline constexpr std::size_t kFieldBytes = 8;
inline constexpr std::uint64_t kLengthMask = (1ULL << 56) - 1;

// Returns the field at the front, or 0 at the end of the WAL.
std::uint64_t ReadFrameField(std::string_view wal);

// Removes the first frame from `wal`, unless it is malformed. Does not verify the checksum.
std::optional<WalRecord> TakeRecord(std::string_view& wal);

class WalWriter {
 public:
  // Every file starts with the checksum of the files before it.
  void AddCrc() { Frame(Head(RecordType::kCrc)); }
  void Add(RecordType type, const MessageWriter& data);

  const std::string& bytes() const { return bytes_; }
  // Empties the buffer. Later records continue the checksum.
  std::string TakeBytes() { return std::exchange(bytes_, {}); }

 private:
  MessageWriter Head(RecordType type) const;
  void Frame(const MessageWriter& record);

  Crc32c crc_;
  std::string bytes_;
};

}  // namespace warden::datadir

// Bounds the bytes of a growing file that have yet to reach the disk. An fsync of etcd's WAL queues
// after them, so a writer that runs ahead of a slow disk stalls the cluster for seconds.
#pragma once

#include <cstdint>

namespace warden {

// Sends the file to the disk in chunks, with at most two in flight. Chunks shrink on a slow disk to
// keep its queue short, and grow on a fast one to keep it busy. This makes nothing durable.
class WriteBack {
 public:
  explicit WriteBack(int descriptor) : descriptor_(descriptor) {}

  // The file size at which the writer must call FinishChunk.
  std::uint64_t chunk_end() const { return chunk_start_ + chunk_bytes_; }
  // Starts writing up to `size_bytes`, and waits for the chunks before this one.
  void FinishChunk(std::uint64_t size_bytes);
  // Starts writing an incomplete chunk without waiting.
  void Start(std::uint64_t size_bytes);
  // The errno of the first failed write, or 0. The kernel reports a failure only once, so a later
  // fsync succeeds although the data is lost.
  int error() const { return error_; }

 private:
  static constexpr std::uint64_t kChunkBytesMin = std::uint64_t{128} << 10;

  void SyncRange(std::uint64_t from, std::uint64_t to, unsigned flags);

  const int descriptor_;
  std::uint64_t chunk_start_ = 0;
  std::uint64_t chunk_bytes_ = kChunkBytesMin;
  bool is_remote_ = false;
  int error_ = 0;
};

}  // namespace warden

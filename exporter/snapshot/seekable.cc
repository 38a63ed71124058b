#include "exporter/snapshot/seekable.h"

#include <zstd.h>
#include <zstd_errors.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <list>
#include <utility>
#include <vector>

#include "exporter/base/mutex.h"

namespace warden::snapshot {
namespace {

// The table consists of little-endian 32-bit words, except for the flags:
//   header   kSkippableMagic, size of the rest
//   entries  compressed size, content size
//   footer   number of entries, one byte of flags, kSeekTableMagic
constexpr std::uint32_t kSkippableMagic = 0x184D2A5E;
constexpr std::uint32_t kSeekTableMagic = 0x8F92EAB1;
constexpr std::size_t kSeekHeaderBytes = 8;
constexpr std::size_t kSeekEntryBytes = 8;
constexpr std::size_t kSeekFooterBytes = 9;
constexpr std::size_t kSeekEntriesMax = std::size_t{1} << 20;
constexpr int kSeekableLevel = 3;

struct SeekEntry {
  std::uint64_t offset = 0;
  std::uint32_t compressed_bytes = 0;
  std::uint32_t content_bytes = 0;
};

void AppendSeekWord(std::string& bytes, std::size_t word) {
  for (int shift = 0; shift < 32; shift += 8) bytes += static_cast<char>(word >> shift);
}

std::uint32_t SeekWordAt(const std::string& bytes, std::size_t at) {
  std::uint32_t word = 0;
  for (std::size_t i = 0; i < 4; ++i) {
    word |= std::uint32_t{static_cast<unsigned char>(bytes[at + i])} << (8 * i);
  }
  return word;
}

Result<std::string> ReadRange(const ReadableFile& file, std::uint64_t offset, std::size_t size) {
  std::string bytes(size, '\0');
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file.ReadAt(offset, std::as_writable_bytes(std::span(bytes))));
  if (count < size) return Status(Code::kAborted, "the file became shorter while it was read");
  return bytes;
}

Status DamagedSeekTable() {
  return {Code::kDataLoss, "the seek table of the compressed file is missing or damaged"};
}

Result<std::size_t> ReadFrameCount(const ReadableFile& file, std::uint64_t file_bytes) {
  if (file_bytes < kSeekHeaderBytes + kSeekFooterBytes) return DamagedSeekTable();
  WARDEN_ASSIGN_OR_RETURN(const std::string footer,
                          ReadRange(file, file_bytes - kSeekFooterBytes, kSeekFooterBytes));
  if (footer[4] != 0 || SeekWordAt(footer, 5) != kSeekTableMagic) return DamagedSeekTable();
  return std::size_t{SeekWordAt(footer, 0)};
}

// The table has no checksum, so every number is checked before it determines an allocation.
Result<std::vector<SeekEntry>> ReadSeekTable(const ReadableFile& file) {
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file.State());
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count, ReadFrameCount(file, state.size_bytes));
  const std::size_t table_bytes = kSeekHeaderBytes + count * kSeekEntryBytes + kSeekFooterBytes;
  if (count > kSeekEntriesMax || table_bytes > state.size_bytes) return DamagedSeekTable();
  const std::uint64_t table_offset = state.size_bytes - table_bytes;
  WARDEN_ASSIGN_OR_RETURN(const std::string table, ReadRange(file, table_offset, table_bytes));
  if (SeekWordAt(table, 0) != kSkippableMagic ||
      SeekWordAt(table, 4) != table_bytes - kSeekHeaderBytes) {
    return DamagedSeekTable();
  }

  std::vector<SeekEntry> entries;
  std::uint64_t offset = 0;
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t at = kSeekHeaderBytes + i * kSeekEntryBytes;
    const SeekEntry entry{offset, SeekWordAt(table, at), SeekWordAt(table, at + 4)};
    const std::size_t content_min = i + 1 == count ? 1 : kSeekableFrameBytes;
    if (entry.content_bytes < content_min || entry.content_bytes > kSeekableFrameBytes ||
        entry.compressed_bytes > 2 * kSeekableFrameBytes) {
      return DamagedSeekTable();
    }
    entries.push_back(entry);
    offset += entry.compressed_bytes;
  }
  if (offset != table_offset) return DamagedSeekTable();
  return entries;
}

class SeekableFile final : public ReadableFile {
 public:
  SeekableFile(std::unique_ptr<ReadableFile> file, std::string name, std::vector<SeekEntry> entries)
      : file_(std::move(file)), name_(std::move(name)), entries_(std::move(entries)) {
    for (const SeekEntry& entry : entries_) content_bytes_ += entry.content_bytes;
  }

  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> buffer) const override {
    std::size_t filled = 0;
    while (filled < buffer.size() && offset < content_bytes_) {
      WARDEN_ASSIGN_OR_RETURN(const Frame frame, GetFrame(offset / kSeekableFrameBytes));
      const std::size_t within = offset % kSeekableFrameBytes;
      const std::size_t count = std::min(buffer.size() - filled, frame->size() - within);
      std::memcpy(buffer.data() + filled, frame->data() + within, count);
      filled += count;
      offset += count;
    }
    return filled;
  }

  Result<FileState> State() const override {
    WARDEN_ASSIGN_OR_RETURN(FileState state, file_->State());
    state.size_bytes = content_bytes_;
    return state;
  }

 private:
  using Frame = std::shared_ptr<const std::string>;
  struct CachedFrame {
    std::size_t index = 0;
    Frame frame;
  };

  Result<Frame> GetFrame(std::size_t index) const {
    {
      const MutexLock lock(mutex_);
      const auto found = std::ranges::find(cache_, index, &CachedFrame::index);
      if (found != cache_.end()) {
        cache_.splice(cache_.begin(), cache_, found);
        return found->frame;
      }
    }
    WARDEN_ASSIGN_OR_RETURN(Frame frame, Decompress(entries_[index]));
    const MutexLock lock(mutex_);
    cache_.push_front({index, frame});
    if (cache_.size() > kSeekableCachedFrames) cache_.pop_back();
    return frame;
  }

  Result<Frame> Decompress(const SeekEntry& entry) const {
    WARDEN_ASSIGN_OR_RETURN(const std::string compressed,
                            ReadRange(*file_, entry.offset, entry.compressed_bytes));
    std::string content(entry.content_bytes, '\0');
    const std::size_t size =
        ZSTD_decompress(content.data(), content.size(), compressed.data(), compressed.size());
    if (size == content.size()) return std::make_shared<const std::string>(std::move(content));
    // kDataLoss would make a drill quarantine the backup.
    if (ZSTD_getErrorCode(size) == ZSTD_error_memory_allocation) {
      return Status(Code::kResourceExhausted, name_ + ": not enough memory to decompress it");
    }
    return Status(Code::kDataLoss, name_ + ": the zstd frame at offset " +
                                       std::to_string(entry.offset) + " is damaged");
  }

  const std::unique_ptr<ReadableFile> file_;
  const std::string name_;
  const std::vector<SeekEntry> entries_;
  std::uint64_t content_bytes_ = 0;
  mutable Mutex mutex_;
  mutable std::list<CachedFrame> cache_ WARDEN_GUARDED_BY(mutex_);  // most recently used first
};

}  // namespace

Status WriteSeekable(const ReadableFile& input,
                     const std::function<Status(std::span<const std::byte>)>& write,
                     const std::stop_token& stop) {
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(ZSTD_createCCtx(),
                                                                     ZSTD_freeCCtx);
  if (context == nullptr) return {Code::kResourceExhausted, "not enough memory to compress"};
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, kSeekableLevel);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);

  WARDEN_ASSIGN_OR_RETURN(const FileState state, input.State());
  std::string entries;
  std::string frame;
  for (std::uint64_t offset = 0; offset < state.size_bytes; offset += kSeekableFrameBytes) {
    if (stop.stop_requested()) return {Code::kCancelled, "cancelled"};
    const auto count = std::min<std::uint64_t>(kSeekableFrameBytes, state.size_bytes - offset);
    WARDEN_ASSIGN_OR_RETURN(const std::string content, ReadRange(input, offset, count));
    frame.resize(ZSTD_compressBound(count));
    const std::size_t size =
        ZSTD_compress2(context.get(), frame.data(), frame.size(), content.data(), count);
    if (ZSTD_isError(size) != 0) return {Code::kInternal, ZSTD_getErrorName(size)};
    WARDEN_RETURN_IF_ERROR(write(std::as_bytes(std::span(frame).first(size))));
    AppendSeekWord(entries, size);
    AppendSeekWord(entries, count);
  }

  std::string table;
  AppendSeekWord(table, kSkippableMagic);
  AppendSeekWord(table, entries.size() + kSeekFooterBytes);
  table += entries;
  AppendSeekWord(table, entries.size() / kSeekEntryBytes);
  table += '\0';
  AppendSeekWord(table, kSeekTableMagic);
  return write(std::as_bytes(std::span(table)));
}

Result<bool> HasSeekTable(const ReadableFile& file) {
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file.State());
  const Result<std::size_t> count = ReadFrameCount(file, state.size_bytes);
  if (!count.ok() && count.error().code() != Code::kDataLoss) return count.error();
  return count.ok();
}

Result<std::unique_ptr<ReadableFile>> OpenSeekable(std::unique_ptr<ReadableFile> file,
                                                   const std::string& name) {
  WARDEN_ASSIGN_OR_RETURN(auto entries, ReadSeekTable(*file).WithContext(name));
  return std::unique_ptr<ReadableFile>(
      std::make_unique<SeekableFile>(std::move(file), name, std::move(entries)));
}

}  // namespace warden::snapshot

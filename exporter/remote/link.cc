#include "exporter/remote/link.h"

#include <zstd.h>

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "exporter/base/record_store.h"

namespace warden::remote {
namespace {

constexpr std::size_t kChunkBytes = 256UL << 10;
constexpr std::size_t kHeadBytesMax = 4UL << 20;
constexpr const char* kInterruptField = "interrupt";
constexpr const char* kZstdField = "zstd";
// This level is about as fast as SSH's encryption, and shrinks Kubernetes objects several times.
constexpr int kChunkZstdLevel = 1;

Status AppendChunk(const Message& chunk, std::string& buffer, WritableFile& file) {
  std::string_view bytes = chunk.payload;
  if (chunk.head.contains(kZstdField)) {
    const std::size_t size =
        ZSTD_decompress(buffer.data(), buffer.size(), bytes.data(), bytes.size());
    if (ZSTD_isError(size) != 0) return {Code::kDataLoss, "the file was damaged in transit"};
    bytes = std::string_view(buffer).substr(0, size);
  }
  return file.Append(std::as_bytes(std::span(bytes)));
}

}  // namespace

Status Link::Send(Json head, std::string_view payload) {
  if (!payload.empty()) head["bytes"] = payload.size();
  const MutexLock lock(sending_);
  Status sent = channel_.Write(std::string(kMark) + DumpJson(head) + "\n", timeout_);
  if (sent.ok()) sent = channel_.Write(payload, timeout_);
  if (!sent.ok()) is_broken_ = true;
  return sent;
}

Status Link::SendFailure(const Status& failure) {
  // A build that does not know "status" must still see a failure.
  return Send({{"failure", failure.message()},
               {"code", static_cast<int>(failure.code())},
               {"status", WriteRecord(failure)}});
}

Status Link::SendInterrupt() {
  has_sent_interrupt_ = true;
  return Send({{kInterruptField, true}});
}

// A timeout loses nothing, because the channel keeps an incomplete line.
Result<ParsedJson> Link::ReadHead(Milliseconds timeout) {
  if (polled_head_) return *std::exchange(polled_head_, std::nullopt);
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(const std::string line, channel_.ReadLine(kHeadBytesMax, timeout));
    const std::size_t mark = line.find(kMark);
    if (mark == std::string::npos) continue;
    WARDEN_ASSIGN_OR_RETURN(ParsedJson head, ParseJson(line.substr(mark + kMark.size())));
    if (head.contains(kInterruptField)) {
      interrupt_.request_stop();
    } else if (!head.empty()) {
      return head;
    }
  }
}

void Link::Poll() {
  const MutexLock lock(receiving_);
  Result<ParsedJson> head = ReadHead(Milliseconds(0));
  if (head.status().code() != Code::kDeadlineExceeded) polled_head_.emplace(std::move(head));
}

Result<Message> Link::ReadMessage() {
  const MutexLock lock(receiving_);
  WARDEN_ASSIGN_OR_RETURN(ParsedJson head, ReadHead(timeout_));
  const auto size = static_cast<std::uint64_t>(FindInteger(head, "bytes").value_or(0));
  if (size > kChunkBytes) return Status(Code::kDataLoss, "a message is too large");
  WARDEN_ASSIGN_OR_RETURN(std::string payload, channel_.Read(size, timeout_));
  return Message{.head = std::move(head), .payload = std::move(payload)};
}

Result<Message> Link::Receive() {
  Result<Message> message = ReadMessage();
  if (!message.ok()) is_broken_ = true;
  const auto failure = message.ok() ? FindString(message->head, "failure") : std::nullopt;
  if (!failure) return message;
  Status sent;
  RecordFields(message->head).Lenient("status", sent, Presence::kAdded);
  if (sent.Is(kAccessDenied)) return sent.WithReason({});  // sudo on this side would not help
  if (!sent.ok()) return sent;
  const std::int64_t code = std::clamp<std::int64_t>(FindInteger(message->head, "code").value_or(0),
                                                     1, static_cast<int>(Code::kUnauthenticated));
  return Status(static_cast<Code>(code), *failure);
}

Status Link::SendFile(const ReadableFile& file, const std::function<void(std::size_t)>& on_chunk) {
  std::string chunk(kChunkBytes, '\0');
  std::string packed(kChunkBytes, '\0');
  const std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> zstd(ZSTD_createCCtx(), ZSTD_freeCCtx);
  const auto send = [&](std::uint64_t offset, std::string_view bytes) {
    if (compresses_) {
      // This fails if the chunk would grow.
      const std::size_t size = ZSTD_compressCCtx(zstd.get(), packed.data(), bytes.size(),
                                                 bytes.data(), bytes.size(), kChunkZstdLevel);
      if (ZSTD_isError(size) == 0)
        return Send({{"offset", offset}, {kZstdField, true}}, {packed.data(), size});
    }
    return Send({{"offset", offset}}, bytes);
  };
  for (std::uint64_t offset = 0;;) {
    if (has_sent_interrupt_) return SendFailure({Code::kCancelled, "interrupted"});
    const Result<std::size_t> count = file.ReadAt(offset, std::as_writable_bytes(std::span(chunk)));
    if (!count.ok()) return SendFailure(count.error());
    WARDEN_RETURN_IF_ERROR(send(offset, {chunk.data(), *count}));
    if (*count == 0) return {};
    offset += *count;
    if (on_chunk) on_chunk(*count);
  }
}

Status Link::ReceiveFile(Files& files, const Files::Path& path) {
  const Status removed = RemoveIfThere(files, path);
  const auto file = files.Create(path);
  Status stored = removed.ok() ? file.status() : removed;
  std::string buffer(kChunkBytes, '\0');
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(const Message chunk, Receive());
    if (chunk.payload.empty()) break;
    if (stored.ok()) stored = AppendChunk(chunk, buffer, **file);
    if (stored.ok()) (*file)->StartWriteBack();
  }
  WARDEN_RETURN_IF_ERROR(stored);
  WARDEN_RETURN_IF_ERROR((*file)->Sync());
  return (*file)->Close();
}

}  // namespace warden::remote

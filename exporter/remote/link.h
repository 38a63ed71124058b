// The messages between a command and the etcd-warden that it has started on another host. Each is a
// line of JSON after kMark, optionally followed by a binary payload. Lines without kMark, such as
// the greeting of a login script, are skipped.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "exporter/base/channel.h"
#include "exporter/base/files.h"
#include "exporter/base/json.h"
#include "exporter/base/mutex.h"

namespace warden::remote {

inline constexpr std::string_view kMark = "@etcd-warden ";
// The command sends a heartbeat this often. Without one for kSilenceMax, the other side ends as
// soon as it has finished its step, so a dead laptop keeps no lock.
inline constexpr Seconds kHeartbeat{3};
inline constexpr Seconds kSilenceMax{30};
inline constexpr Milliseconds kInterruptPoll{100};
// A greeting has this field if its sender can receive compressed files.
inline constexpr const char* kAcceptsZstdField = "accepts_zstd";

struct Message {
  ParsedJson head;
  std::string payload = {};
};

// All threads may send, and one thread receives. Another one may call Poll().
class Link {
 public:
  // The channel outlives the link. `timeout` limits each wait for the other side.
  Link(Channel& channel, Milliseconds timeout) : channel_(channel), timeout_(timeout) {}

  Status Send(Json head, std::string_view payload = {});
  Status SendHeartbeat() { return Send(Json::object()); }
  // Asks the other side to stop waiting. It also ends a SendFile() on this side.
  Status SendInterrupt();
  // Skips heartbeats and interrupts. A failure message is returned as an error.
  Result<Message> Receive() WARDEN_EXCLUDES(receiving_);
  // Reads the heartbeats and interrupts that have arrived, and leaves all else to Receive().
  void Poll() WARDEN_EXCLUDES(receiving_);
  // Is stopped once Receive() or Poll() has read an interrupt.
  std::stop_token interrupt() const { return interrupt_.get_token(); }
  Status SendFailure(const Status& failure);

  // Makes SendFile() compress. Call it before other threads use the link.
  void EnableCompression() { compresses_ = true; }
  // `on_chunk` gets the uncompressed size of each chunk that was sent.
  Status SendFile(const ReadableFile& file, const std::function<void(std::size_t)>& on_chunk = {});
  // Replaces the file. Reads all chunks even if they cannot be stored, so the link stays usable.
  Status ReceiveFile(Files& files, const Files::Path& path);

  // Whether a failure came from the channel and not from the other side.
  bool is_broken() const { return is_broken_; }

 private:
  Result<ParsedJson> ReadHead(Milliseconds timeout) WARDEN_REQUIRES(receiving_);
  Result<Message> ReadMessage() WARDEN_EXCLUDES(receiving_);

  Channel& channel_;
  const Milliseconds timeout_;
  bool compresses_ = false;
  Mutex sending_;
  Mutex receiving_;
  std::optional<Result<ParsedJson>> polled_head_ WARDEN_GUARDED_BY(receiving_);
  std::stop_source interrupt_;
  std::atomic<bool> has_sent_interrupt_ = false;
  std::atomic<bool> is_broken_ = false;
};

}  // namespace warden::remote

// A bidirectional byte stream to another process.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/posix_file.h"
#include "exporter/base/process.h"

namespace warden {

// One thread may read while another writes. Each call fails with kDeadlineExceeded if no byte moves
// for `timeout`, and with kUnavailable if the peer has closed the stream. SIGPIPE must be ignored.
class Channel {
 public:
  // Does not close the descriptors, but makes them non-blocking.
  Channel(int input, int output);
  static Channel OfStandardStreams() { return {0, 1}; }

  Status Write(std::string_view bytes, Milliseconds timeout) const;
  // Returns the line without its newline. Fails with kResourceExhausted if it exceeds `bytes_max`.
  Result<std::string> ReadLine(std::size_t bytes_max, Milliseconds timeout);
  Result<std::string> Read(std::size_t count, Milliseconds timeout);

 private:
  Result<std::size_t> ReadSome(char* into, std::size_t count, Milliseconds timeout) const;

  int input_;
  int output_;
  std::string buffer_;
};

// A child process whose standard input and output are connected to a channel.
class Coprocess {
 public:
  static Result<std::unique_ptr<Coprocess>> Start(std::vector<std::string> argv);
  Coprocess(Descriptor ours, Descriptor theirs, std::vector<std::string> argv);
  ~Coprocess() { Finish().status().IgnoreError("a caller that needs the result calls Finish"); }
  Coprocess(const Coprocess&) = delete;
  Coprocess& operator=(const Coprocess&) = delete;

  Channel& channel() { return channel_; }
  // Closes the child's input and waits for it to exit. Stops it if it is still running after a
  // grace period. Fails like RunProgram.
  const Result<Ended>& Finish();

 private:
  Descriptor ours_;
  Channel channel_;
  Result<Ended> ended_ = Ended();
  std::jthread thread_;
};

}  // namespace warden

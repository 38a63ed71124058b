// Lays out the lines that a command writes to a terminal, so that no command has to know its width.
#pragma once

#include <cstddef>
#include <streambuf>
#include <string>

#include "exporter/base/mutex.h"

namespace warden::cli {

// Passes text to another buffer: unchanged at first, and through Wrap and Highlight (screen.h)
// after Enable. Thread-safe.
class ScreenBuffer final : public std::streambuf {
 public:
  // `to` must outlive this object.
  explicit ScreenBuffer(std::streambuf& to) : to_(to) {}
  ~ScreenBuffer() override { ScreenBuffer::sync(); }
  ScreenBuffer(const ScreenBuffer&) = delete;
  ScreenBuffer& operator=(const ScreenBuffer&) = delete;

  void Enable(std::size_t columns, bool has_color);

 private:
  std::streamsize xsputn(const char* text, std::streamsize size) override;
  int_type overflow(int_type c) override;
  // Also writes an incomplete line, such as a prompt.
  int sync() override;
  bool Write(const std::string& text);

  std::streambuf& to_;
  Mutex mutex_;
  std::size_t columns_ WARDEN_GUARDED_BY(mutex_) = 0;  // 0: not enabled
  bool has_color_ WARDEN_GUARDED_BY(mutex_) = false;
  bool is_in_command_ WARDEN_GUARDED_BY(mutex_) = false;
  std::string line_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::cli

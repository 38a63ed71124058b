// Shows that a command is still working whenever it has printed nothing for a few seconds.
//
// With a large database, every pass over a file takes that long. This covers them all, including
// those that cannot know their total and therefore have no ProgressMeter.
#pragma once

#include <streambuf>
#include <string>
#include <string_view>
#include <thread>

#include "exporter/base/clock.h"
#include "exporter/base/mutex.h"

namespace warden::cli {

// All output must pass through out() and err(), which erase the line first. Thread-safe.
class ActivityLine {
 public:
  // The arguments must outlive this object.
  ActivityLine(std::streambuf& out, std::streambuf& err, const Clock& clock)
      : clock_(clock), terminal_(err), out_(*this, out), err_(*this, err) {}
  ~ActivityLine();
  ActivityLine(const ActivityLine&) = delete;
  ActivityLine& operator=(const ActivityLine&) = delete;

  std::streambuf& out() { return out_; }
  std::streambuf& err() { return err_; }

  // Calls ShowIfSilent every second, with the elapsed time and the bytes read.
  void Start();
  // Leaves an unfinished line alone, because it may be a prompt.
  void ShowIfSilent(const std::string& text) WARDEN_EXCLUDES(mutex_);
  // Declares that the unfinished line is a meter or an answered prompt, and may be replaced.
  void AllowReplacing() WARDEN_EXCLUDES(mutex_);

 private:
  class Stream final : public std::streambuf {
   public:
    Stream(ActivityLine& line, std::streambuf& to) : line_(line), to_(to) {}

   private:
    std::streamsize xsputn(const char* text, std::streamsize size) override;
    int_type overflow(int_type c) override;
    int sync() override { return to_.pubsync(); }

    ActivityLine& line_;
    std::streambuf& to_;
  };

  std::streamsize Write(std::streambuf& to, std::string_view text) WARDEN_EXCLUDES(mutex_);
  void Draw(const std::string& text) WARDEN_REQUIRES(mutex_);

  const Clock& clock_;
  std::streambuf& terminal_;
  Stream out_;
  Stream err_;
  Mutex mutex_;
  SteadyTime last_output_ WARDEN_GUARDED_BY(mutex_) = clock_.Steady();
  bool is_line_free_ WARDEN_GUARDED_BY(mutex_) = true;
  bool is_shown_ WARDEN_GUARDED_BY(mutex_) = false;
  std::jthread timer_;
};

}  // namespace warden::cli

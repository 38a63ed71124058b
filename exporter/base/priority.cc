#include "exporter/base/priority.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <string_view>
#include <thread>

#include "exporter/base/posix_file.h"

namespace warden {
namespace {

// A third of the normal CPU weight. Nice 19 or the idle I/O class would starve on a busy host,
// which is when backups matter most.
constexpr int kBulkNiceness = 5;

// From ioprio_set(2); the C library has no wrapper.
constexpr int kIoPriorityOfThread = 1;
constexpr int kIoClassShift = 13;
constexpr long kLowestBestEffort = (2L << kIoClassShift) | 7;

void SetIoPriority(long priority) {
  ::syscall(SYS_ioprio_set, kIoPriorityOfThread, 0, priority);
}

}  // namespace

LowIoPriority::LowIoPriority() : before_(::syscall(SYS_ioprio_get, kIoPriorityOfThread, 0)) {
  if (before_ >= 0) SetIoPriority(std::max(before_, kLowestBestEffort));
}

LowIoPriority::~LowIoPriority() {
  // Some kernels report a level for the default class, but refuse to set one.
  if (before_ >= 0) SetIoPriority((before_ >> kIoClassShift) == 0 ? 0 : before_);
}

void RunAtLowPriority(const std::function<void()>& work) {
  const std::jthread thread([&] {
    // Relative to the main thread, so that nested calls do not add up. On Linux, 0 is this thread.
    const int normal = ::getpriority(PRIO_PROCESS, static_cast<id_t>(::getpid()));
    ::setpriority(PRIO_PROCESS, 0, normal + kBulkNiceness);
    const LowIoPriority io;
    work();
  });
}

Status VolunteerForOomKill() {
  constexpr std::string_view kPath = "/proc/self/oom_score_adj";
  constexpr std::string_view kHighest = "1000";
  const Descriptor file = OpenDescriptor(kPath, O_WRONLY);
  if (file.valid() && ::write(file.get(), kHighest.data(), kHighest.size()) > 0) return {};
  return SystemError("write", kPath);
}

}  // namespace warden

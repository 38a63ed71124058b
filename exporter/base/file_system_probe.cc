#include "exporter/base/file_system_probe.h"

#include <sys/prctl.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <vector>

#include "exporter/base/no_signals.h"
#include "exporter/base/posix_file.h"

namespace warden {
namespace {

// A network file system serves other calls from its cache, but must ask its server for the free
// space. Allocates nothing, so it is safe after fork.
void QueryFirstFileSystem(const std::vector<std::filesystem::path>& paths) {
  struct statvfs info = {};
  for (const std::filesystem::path& path : paths) {
    if (RetryOnInterrupt([&] { return ::statvfs(path.c_str(), &info); }) == 0) return;
  }
}

}  // namespace

Status AwaitFileSystem(const std::filesystem::path& path) {
  std::vector<std::filesystem::path> paths = {path};
  while (paths.back().has_relative_path()) paths.push_back(paths.back().parent_path());
  if (::geteuid() == ::getuid()) {
    QueryFirstFileSystem(paths);
    return {};
  }

  // We will switch back to the real user. For that, libc waits until every thread has handled a
  // signal, which a thread stuck on a share never does. So a child process takes the risk.
  const NoSignals for_child;
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return SystemError("start a process to check", path);
  if (child == 0) {
    ::closefrom(0);  // a stuck child must not hold our locks or pipes
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() == parent) QueryFirstFileSystem(paths);
    ::_exit(0);
  }
  int status = 0;
  // If SIGCHLD is ignored, waitpid still waits for the child, but then fails without a status.
  RetryOnInterrupt([&] { return ::waitpid(child, &status, 0); });
  if (status != 0) return {Code::kUnavailable, "the check of " + path.string() + " was killed"};
  return {};
}

}  // namespace warden

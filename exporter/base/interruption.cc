#include "exporter/base/interruption.h"

#include <pthread.h>

#include <csignal>
#include <cstdlib>
#include <utility>

namespace warden {
namespace {

constexpr int kSignalled = 128;  // a shell's exit code is this and the signal's number

// One that is blocked is waited for although it is ignored.
bool IsIgnored(int signal) {
  struct sigaction action = {};
  return ::sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

sigset_t Signals() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  if (!IsIgnored(SIGHUP)) sigaddset(&signals, SIGHUP);
  return signals;
}

}  // namespace

Interruption::Interruption() {
  std::signal(SIGPIPE, SIG_IGN);
  const sigset_t signals = Signals();
  // Threads started from now on do not get them either.
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  thread_ = std::jthread([this](const std::stop_token& end) {
    const sigset_t waited = Signals();
    bool was_asked = false;
    while (!end.stop_requested()) {
      const int signal = sigwaitinfo(&waited, nullptr);
      if (signal < 0 || end.stop_requested()) continue;
      // The kernel, the shell and sudo may each tell of the end of a terminal.
      if (signal != SIGHUP && std::exchange(was_asked, true)) std::_Exit(kSignalled + signal);
      stop_.request_stop();
    }
  });
}

Interruption::~Interruption() {
  thread_.request_stop();
  pthread_kill(thread_.native_handle(), SIGINT);  // only this thread gets it, and wakes up
  thread_.join();
  const sigset_t signals = Signals();
  pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

}  // namespace warden

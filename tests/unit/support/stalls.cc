// A library for LD_PRELOAD that stalls threads at random, as a busy machine does, but far more
// often. `tests/run --stalls` uses the library to find tests that pass only with lucky timing.
#include <dlfcn.h>
#include <pthread.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <random>
#include <thread>

namespace {

constexpr double kShortestMs = 0.05;
constexpr double kLongestMs = 300;
// For all threads of a process together, so that a test with thousands of threads ends.
constexpr double kTotalMs = 30'000;

std::atomic<bool>& HasThreads() {
  static std::atomic<bool> has_threads = false;
  return has_threads;
}

// A thread stalls often at its start and ever less later. All orders of magnitude of the duration
// are equally likely.
void MaybeStall() {
  static std::atomic<double> total_ms = 0;
  if (!HasThreads() || total_ms > kTotalMs) return;
  thread_local std::mt19937_64 random(std::chrono::steady_clock::now().time_since_epoch().count());
  thread_local double chances = 0;
  std::uniform_real_distribution<double> fraction;
  if (fraction(random) * (4 + ++chances / 4) > 1) return;
  const double ms = kShortestMs * std::pow(kLongestMs / kShortestMs, fraction(random));
  total_ms += ms;
  const int error = errno;
  std::this_thread::sleep_for(std::chrono::duration<double, std::milli>(ms));
  errno = error;
}

// The C library's function of this name.
template <typename Function>
Function* Next(const char* name) {
  return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

// Programs that a test starts must run undisturbed.
[[gnu::constructor]] void LeaveChildrenAlone() {
  unsetenv("LD_PRELOAD");  // NOLINT(concurrency-mt-unsafe): no other thread exists yet
}

}  // namespace

// NOLINTBEGIN(readability-*): the C library has chosen these names
extern "C" {

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  static auto* const next = Next<int(pthread_mutex_t*)>("pthread_mutex_lock");
  MaybeStall();
  return next(mutex);
}

int pthread_mutex_unlock(pthread_mutex_t* mutex) noexcept {
  static auto* const next = Next<int(pthread_mutex_t*)>("pthread_mutex_unlock");
  const int result = next(mutex);
  MaybeStall();
  return result;
}

int pthread_create(pthread_t* thread, const pthread_attr_t* attributes, void* (*work)(void*),
                   void* argument) noexcept {
  static auto* const next =
      Next<int(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*)>("pthread_create");
  HasThreads() = true;
  const int result = next(thread, attributes, work, argument);
  MaybeStall();
  return result;
}

// A test that waits in a loop must leave the processors to the other tests.
int sched_yield() noexcept {
  std::this_thread::sleep_for(std::chrono::microseconds(200));
  return 0;
}

}  // extern "C"
// NOLINTEND(readability-*)

"""Clocks for etcd-warden that can step, while the clocks of the machine stay as they are."""

import struct

from lab.machine import Machine
from lab.sandbox import TOP, run

LIBRARY = TOP / "clock.so"
# Only the clocks of std::chrono are replaced. With libfaketime, gRPC would give the kernel
# deadlines of the shifted clock, and hang in a way that no real step causes.
SOURCE = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { SECOND = 1000000000, SLICE = SECOND / 10 };
struct Offsets { int64_t shift, skipped; };
static const struct Offsets none;
static const volatile struct Offsets* offsets = &none;

__attribute__((constructor)) static void map_offsets(void) {
  const int file = open("/etc/clock-shift", O_RDONLY);
  offsets = mmap(NULL, sizeof *offsets, PROT_READ, MAP_SHARED, file, 0);
  close(file);
}

const char* __asan_default_options(void) { return "verify_asan_link_order=0"; }

static int64_t read_clock(clockid_t clock, int64_t offset) {
  struct timespec real;
  clock_gettime(clock, &real);
  return (real.tv_sec + offset) * SECOND + real.tv_nsec;
}

int64_t wall(void) __asm__("_ZNSt6chrono3_V212system_clock3nowEv");
int64_t wall(void) { return read_clock(CLOCK_REALTIME, offsets->shift + offsets->skipped); }
int64_t steady(void) __asm__("_ZNSt6chrono3_V212steady_clock3nowEv");
int64_t steady(void) { return read_clock(CLOCK_MONOTONIC, offsets->skipped); }

// Wakes up spuriously once time has been skipped, so that the caller reads the clock again.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* until) {
  __typeof__(pthread_cond_clockwait)* real = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
  if (!offsets->skipped) return real(condition, mutex, clock, until);
  const int64_t now = read_clock(clock, 0);
  const int64_t left = (until->tv_sec - offsets->skipped) * SECOND + until->tv_nsec - now;
  const int64_t end = now + (left < 0 ? 0 : left > SLICE ? SLICE : left);
  const int result = real(condition, mutex, clock, &(struct timespec){end / SECOND, end % SECOND});
  return left > SLICE ? 0 : result;
}
"""


class Clock:
    def __init__(self, machine: Machine) -> None:
        self._file = machine.path("/etc/clock-shift")
        self._file.touch()
        self.shift = self.skipped = 0
        self.set(0)
        if not LIBRARY.exists():
            source = LIBRARY.with_suffix(".c")
            source.write_text(SOURCE)
            run("env", f"TMPDIR={TOP}", "cc", "-shared", "-fPIC", "-o", LIBRARY, source)
        machine.write("/etc/ld.so.preload", f"{LIBRARY}\n")

    def set(self, shift: int) -> None:
        """Makes the wall clock wrong by so many seconds."""
        self.shift = shift
        with self._file.open("r+b", buffering=0) as file:
            file.write(struct.pack("qq", shift, self.skipped))

    def skip(self, seconds: int) -> None:
        """Lets time pass on the wall and steady clocks. Skip once before the daemon starts."""
        self.skipped += seconds
        self.set(self.shift)

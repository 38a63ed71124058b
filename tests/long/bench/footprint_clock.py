"""Lets time pass for a dynamically linked etcd-warden. Unlike lab.clock, this moves the steady
clock too, because retention pauses after a step of the wall clock alone."""

import struct
import subprocess
import time
from pathlib import Path

SOURCE = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { SECOND = 1000000000, SLICE = SECOND / 10 };
static const volatile int64_t* skipped;

__attribute__((constructor)) static void map_skipped(void) {
  const int file = open(getenv("SKIPPED_SECONDS_FILE"), O_RDONLY);
  skipped = mmap(NULL, sizeof *skipped, PROT_READ, MAP_SHARED, file, 0);
  close(file);
  unsetenv("LD_PRELOAD");
}

static int64_t read_clock(clockid_t clock, int is_shifted) {
  struct timespec now;
  clock_gettime(clock, &now);
  return (now.tv_sec + (is_shifted && skipped ? *skipped : 0)) * SECOND + now.tv_nsec;
}

int64_t wall(void) __asm__("_ZNSt6chrono3_V212system_clock3nowEv");
int64_t wall(void) { return read_clock(CLOCK_REALTIME, 1); }
int64_t steady(void) __asm__("_ZNSt6chrono3_V212steady_clock3nowEv");
int64_t steady(void) { return read_clock(CLOCK_MONOTONIC, 1); }

// Wakes up spuriously, so that the caller looks at the shifted clock again.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* until) {
  __typeof__(pthread_cond_clockwait)* real = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
  const int64_t left = until->tv_sec * SECOND + until->tv_nsec - read_clock(clock, 1);
  const int64_t end = read_clock(clock, 0) + (left < 0 ? 0 : left > SLICE ? SLICE : left);
  const int result = real(condition, mutex, clock, &(struct timespec){end / SECOND, end % SECOND});
  return left > SLICE ? 0 : result;
}
"""


class FastClock:
    def __init__(self, directory: Path) -> None:
        library = directory / "clock.so"
        command = ["cc", "-shared", "-fPIC", "-o", library, "-x", "c", "-"]
        subprocess.run(command, input=SOURCE, text=True, check=True)
        self._file = directory / "skipped"
        self._file.write_bytes(bytes(8))
        self._skipped = 0
        self.launcher = ["env", f"LD_PRELOAD={library}", f"SKIPPED_SECONDS_FILE={self._file}"]

    def now(self) -> float:
        return time.time() + self._skipped

    def skip(self, seconds: int) -> None:
        self._skipped += seconds
        with self._file.open("r+b", buffering=0) as file:
            file.write(struct.pack("q", self._skipped))

    def skip_to_next(self, interval: int) -> None:
        self.skip(interval - int(self.now()) % interval)

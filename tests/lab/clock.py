"""A wall clock for etcd-warden that can step, while the clock of the machine stays as it is."""

import struct

from lab.machine import Machine
from lab.sandbox import TOP, run

LIBRARY = TOP / "clock.so"
# Only std::chrono::system_clock is replaced. With libfaketime, gRPC would give the kernel
# deadlines of the shifted clock, and hang in a way that no real step causes.
SOURCE = """
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t* shift;

__attribute__((constructor)) static void map_shift(void) {
  const int file = open("/etc/clock-shift", O_RDONLY);
  shift = mmap(NULL, sizeof *shift, PROT_READ, MAP_SHARED, file, 0);
  close(file);
}

const char* __asan_default_options(void) { return "verify_asan_link_order=0"; }

int64_t now(void) __asm__("_ZNSt6chrono3_V212system_clock3nowEv");
int64_t now(void) {
  struct timespec real;
  clock_gettime(CLOCK_REALTIME, &real);
  return (real.tv_sec + (shift ? *shift : 0)) * 1000000000 + real.tv_nsec;
}
"""


class Clock:
    def __init__(self, machine: Machine) -> None:
        self._file = machine.path("/etc/clock-shift")
        self._file.touch()
        self.shift = 0
        self.set(0)
        if not LIBRARY.exists():
            source = LIBRARY.with_suffix(".c")
            source.write_text(SOURCE)
            run("env", f"TMPDIR={TOP}", "cc", "-shared", "-fPIC", "-o", LIBRARY, source)
        machine.write("/etc/ld.so.preload", f"{LIBRARY}\n")

    def set(self, shift: int) -> None:
        self.shift = shift
        with self._file.open("r+b", buffering=0) as file:
            file.write(struct.pack("q", shift))

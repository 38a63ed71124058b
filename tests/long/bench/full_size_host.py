"""What the full-size benchmark needs from the kernel: cgroups, a volume and a terminal."""

import os
import pty
import select
import subprocess
import termios
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path

from lab.process import environment
from lab.waiting import wait_until

CGROUPS = Path("/sys/fs/cgroup")
IS_UNIFIED = (CGROUPS / "cgroup.controllers").exists()
CPU_PERIOD_MICROSECONDS = 100_000


def _field(file: Path, name: str) -> int:
    return int(dict(line.split() for line in file.read_text().splitlines())[name])


def _parent(controller: str) -> Path:
    if IS_UNIFIED:  # our own cgroup has processes, so it cannot delegate controllers
        return CGROUPS
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if controller in controllers.split(","):
            return (CGROUPS / controller / path.lstrip("/")).resolve()
    raise OSError(f"the {controller} cgroup controller is not mounted")


class Cgroup:
    """Limits and measures the programs that are started with `launcher`, like a container."""

    def __init__(self, stack: ExitStack, name: str, memory_bytes: int) -> None:
        self._memory, self._cpu, self._usage = paths = [
            _parent(controller) / f"warden-bench-{os.getpid()}-{name}"
            for controller in ("memory", "cpu", "cpuacct")
        ]
        if IS_UNIFIED:
            (CGROUPS / "cgroup.subtree_control").write_text("+memory +cpu")
        self.launcher: list[str] = []
        for path in set(paths):
            path.mkdir()
            stack.callback(wait_until, lambda p=path: p.rmdir() or True, 30, f"{path} is empty")
            self.launcher += ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(path / "cgroup.procs")]
        with suppress(OSError):  # the kernel may lack swap support
            swap = "memory.swap.max" if IS_UNIFIED else "memory.swappiness"
            (self._memory / swap).write_text("0")
        self.limit_memory(memory_bytes)

    def limit_memory(self, size: int) -> None:
        name = "memory.max" if IS_UNIFIED else "memory.limit_in_bytes"
        (self._memory / name).write_text(str(size))

    def limit_cpu(self, cores: float | None) -> None:
        quota = int(cores * CPU_PERIOD_MICROSECONDS) if cores else None
        if IS_UNIFIED:
            (self._cpu / "cpu.max").write_text(str(quota or "max"))
        else:
            (self._cpu / "cpu.cfs_quota_us").write_text(str(quota or -1))

    def anonymous_bytes(self) -> int:
        return _field(self._memory / "memory.stat", "anon" if IS_UNIFIED else "total_rss")

    def oom_kills(self) -> int:
        name = "memory.events" if IS_UNIFIED else "memory.oom_control"
        return _field(self._memory / name, "oom_kill")

    def cpu_seconds(self) -> float:
        if IS_UNIFIED:
            return _field(self._usage / "cpu.stat", "usage_usec") / 1e6
        return int((self._usage / "cpuacct.usage").read_text()) / 1e9


def disk_bytes_read(pid: int) -> int:
    """The bytes that the process has read, without those from the page cache."""
    return _field(Path(f"/proc/{pid}/io"), "read_bytes:")


def mount_volume(stack: ExitStack, path: Path, size: int) -> Path:
    """Mounts a sparse ext4 volume, which returns the space of deleted files to the host."""
    image = path.with_suffix(".img")
    path.mkdir()
    image.touch()
    os.truncate(image, size)
    subprocess.run(["mkfs.ext4", "-q", "-m0", "-Tlargefile", "-N20000", image], check=True)
    subprocess.run(["mount", "-o", "loop,discard,noinit_itable", image, path], check=True)
    stack.callback(subprocess.run, ["umount", "--lazy", path], check=True)
    image.unlink()
    # Without direct I/O, the host would cache the image too, and hide the memory limit.
    device = subprocess.check_output(["findmnt", "-no", "SOURCE", path], text=True).strip()
    subprocess.run(["losetup", "--direct-io=on", device], check=True)
    return path


@dataclass(frozen=True)
class Transcript:
    code: int
    text: str
    longest_silence: float


def run_on_terminal(argv: Sequence[str | Path], check: Callable[[], None]) -> Transcript:
    """Calls `check` at least once a second, and kills the command if that raises."""
    ours, theirs = pty.openpty()
    termios.tcsetwinsize(theirs, (40, 100))
    process = subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", *argv],
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
        env=environment() | {"TERM": "xterm", "NO_COLOR": "1"},
    )
    os.close(theirs)
    output, silence, last = b"", 0.0, time.monotonic()
    try:
        while True:
            check()
            if not select.select([ours], [], [], 1)[0]:
                continue
            silence, last = max(silence, time.monotonic() - last), time.monotonic()
            try:
                output += os.read(ours, 1 << 16)
            except OSError:  # the command has closed the terminal
                return Transcript(process.wait(), output.decode(errors="replace"), silence)
    finally:
        process.kill()
        process.wait()
        os.close(ours)

"""An ext4 file system on a loop device that counts its writes, and can be as slow as an SD card.

As a program, this serves the device's backing file over FUSE. Unlike a cgroup limit, that puts the
journal and the writes of all processes in one queue, as a real disk does."""

import ctypes
import errno
import os
import struct
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

SIZE = 8 << 30
REQUEST_MAX = 128 << 10
SECTOR = 512
CLONE_NEWNS = 0x20000
# Opcodes and layouts are those of <linux/fuse.h>, version 7.22.
GETATTR, OPEN, READ, WRITE, STATFS, INIT = 3, 14, 15, 16, 17, 26
WITHOUT_REPLY = {2, 36, 42}
BIG_WRITES = 1 << 5
REQUEST = struct.Struct("=IIQ24x")
TRANSFER = struct.Struct("=8xQI20x")


def is_supported() -> bool:
    return os.geteuid() == 0 and all(map(os.path.exists, ("/dev/fuse", "/dev/loop-control")))


def _check(result: int) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _run(*command: str | Path) -> None:
    subprocess.run(command, check=True)


def isolate_mounts() -> None:
    """Later mounts disappear with this process, however it ends."""
    _check(ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS))
    _run("mount", "--make-rprivate", "/")


class Disk:
    def __init__(self, stack: ExitStack, directory: Path) -> None:
        self.path = directory / "mounted"
        self.path.mkdir(parents=True)
        self._rate = directory / "rate"
        self._rate.touch()
        device = directory / "device"
        device.touch()
        command = ["setpriv", "--pdeathsig", "KILL", sys.executable, __file__, device, self._rate]
        server = stack.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE))
        stack.callback(server.kill)
        if not server.stdout.readline():
            raise OSError(f"cannot mount {device} with FUSE")
        stack.callback(_run, "umount", "--lazy", device)
        _run("mkfs.ext4", "-q", "-E", "nodiscard,lazy_itable_init,lazy_journal_init", device)
        # Otherwise, the kernel would zero the inode tables during the measurement.
        _run("mount", "-o", "loop,noinit_itable", device, self.path)
        stack.callback(_run, "umount", self.path)

    def limit(self, bytes_per_second: int) -> None:
        _run("sync", "--file-system", self.path)
        self._rate.write_text(str(bytes_per_second))

    def written_bytes(self) -> int:
        device = self.path.stat().st_dev
        counters = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
        return int(counters.read_text().split()[6]) * SECTOR


class _Server:
    def __init__(self, rate: str) -> None:
        self._rate = os.open(rate, os.O_RDONLY)
        self._idle_at = 0.0
        # Portable builds of Python lack os.memfd_create. After a failure, ftruncate raises.
        self._image = ctypes.CDLL(None).memfd_create(b"disk", 0)
        os.ftruncate(self._image, SIZE)

    def _transfer(self, opcode: int, body: bytes) -> bytes:
        offset, size = TRANSFER.unpack_from(body)
        if opcode == READ:
            return os.pread(self._image, size, offset)
        if rate := os.pread(self._rate, 32, 0):
            # The slack makes up for oversleeping, which would lower the rate.
            self._idle_at = max(self._idle_at, time.monotonic() - 0.005) + size / int(rate)
            time.sleep(max(0, self._idle_at - time.monotonic()))
        return struct.pack("=I4x", os.pwrite(self._image, body[TRANSFER.size :], offset))

    def respond(self, opcode: int, body: bytes) -> bytes | None:
        if opcode in (READ, WRITE):
            return self._transfer(opcode, body)
        return {
            INIT: struct.pack("=4I4xI", 7, 22, REQUEST_MAX, BIG_WRITES, REQUEST_MAX),
            GETATTR: struct.pack("=Q8x2Q44x2I20x", 3600, 1, SIZE, 0o100600, 1),
            OPEN: bytes(16),
            STATFS: bytes(80),
        }.get(opcode)


def _serve(device: str, rate: str) -> None:
    os.nice(-10)  # a real disk does not wait for the CPU
    server = _Server(rate)
    fuse = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={fuse},rootmode=100000,user_id=0,group_id=0,allow_other".encode()
    _check(ctypes.CDLL(None, use_errno=True).mount(b"disk", device.encode(), b"fuse", 0, options))
    print("ready", flush=True)
    while True:
        try:
            message = os.read(fuse, 2 * REQUEST_MAX)
        except OSError:  # unmounted
            return
        _, opcode, unique = REQUEST.unpack_from(message)
        if opcode not in WITHOUT_REPLY:
            reply = server.respond(opcode, message[REQUEST.size :])
            error, body = (-errno.ENOSYS, b"") if reply is None else (0, reply)
            os.write(fuse, struct.pack("=IiQ", 16 + len(body), error, unique) + body)


if __name__ == "__main__":
    _serve(*sys.argv[1:])

"""The means with which faults are made."""

import fcntl
import itertools
import re
import secrets
import signal
import socket
import struct
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from queue import SimpleQueue
from threading import Thread

from lab.cluster import Member
from lab.machine import START_LIMIT, Machine, send
from lab.process import Process
from lab.report import NotCheckedError
from lab.sandbox import LOGS, NETWORK, TOP, run
from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.witness import LEDGER, LIMIT
from lab.world import World

FOREVER = 3600.0
CGROUPS = Path("/sys/fs/cgroup")
CPU_PERIOD_MICROSECONDS = 250_000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
_numbers = itertools.count(1)


def running(server: Member | Warden) -> int:
    if pid := server.pid():
        return pid
    raise NotCheckedError(f"the server on {server.name} does not run")


@contextmanager
def delayed_syncs(
    pid: int, seconds: float, only: Path | None = None, calls: str = "fsync,fdatasync"
) -> Iterator[None]:
    argv = ["strace", "-f", "-o", "/dev/null", "-p", str(pid), "-e", f"trace={calls}"]
    argv += ["-e", f"inject={calls}:delay_enter={int(seconds * 1000)}ms"]
    argv += ["-P", str(only)] if only else []
    tracer = Process("strace", argv, LOGS / f"strace-{next(_numbers)}.log")
    tracer.start()
    try:
        wait_until(lambda: "attached" in tracer.log_text(), START_LIMIT, "strace begins", [tracer])
    except LabError:
        if Path(f"/proc/{pid}").exists():
            raise
        raise NotCheckedError("the server has ended") from None
    yield
    tracer.kill()


@contextmanager
def dropped(*rules: tuple[Machine, str], hook: str = "input") -> Iterator[None]:
    tables = [(machine, machine.drop(match, hook)) for machine, match in rules]
    yield
    for machine, table in tables:
        machine.admit(table)


@contextmanager
def limited_cpu(pid: int, cores: float) -> Iterator[None]:
    """Gives the process a CPU quota, like the limit of a container."""
    is_unified = (CGROUPS / "cgroup.controllers").exists()
    parent = CGROUPS if is_unified else CGROUPS / "cpu"
    group, quota = parent / f"lab-{secrets.token_hex(4)}", round(cores * CPU_PERIOD_MICROSECONDS)
    group.mkdir()
    try:
        if is_unified:
            (group / "cpu.max").write_text(f"{quota} {CPU_PERIOD_MICROSECONDS}")
        else:
            (group / "cpu.cfs_period_us").write_text(str(CPU_PERIOD_MICROSECONDS))
            (group / "cpu.cfs_quota_us").write_text(str(quota))
        (group / "cgroup.procs").write_text(str(pid))
        yield
    finally:  # a cgroup outlives the namespaces of the run
        with suppress(ProcessLookupError):
            (parent / "cgroup.procs").write_text(str(pid))
        group.rmdir()


def delay_packets(machine: Machine, seconds: float) -> None:
    """Delays every packet that the host sends. Some kernels lack netem, so this uses a TUN."""
    with machine.network():
        tunnel = open("/dev/net/tun", "r+b", buffering=0)  # noqa: SIM115 (open until the run ends)
        fcntl.ioctl(tunnel, TUNSETIFF, struct.pack("16sH22x", b"delay", IFF_TUN | IFF_NO_PI))
        sender = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
        sender.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"eth0")
    queue: SimpleQueue[tuple[float, bytes]] = SimpleQueue()

    def receive() -> None:
        while packet := tunnel.read(1 << 16):
            if packet[0] >> 4 == 4:  # IPv4
                queue.put((time.monotonic() + seconds, packet))

    def forward() -> None:
        while True:
            due, packet = queue.get()
            time.sleep(max(0.0, due - time.monotonic()))
            sender.sendto(packet, (socket.inet_ntoa(packet[16:20]), 0))

    for work in (receive, forward):
        Thread(target=work, daemon=True).start()
    # The more specific route takes all traffic, except that of the socket bound to eth0.
    machine.shell(f"""
        echo 2 >/proc/sys/net/ipv4/conf/eth0/rp_filter
        ip link set delay up
        ip route add {NETWORK}.0/25 dev delay src {machine.address}""")


@contextmanager
def absent(world: World, *wardens: Warden) -> Iterator[None]:
    world.absent |= set(wardens)
    yield
    world.absent -= set(wardens)


def change_byte(file: Path) -> None:
    """Changes a byte of each copy of the ledger, or the middle byte of a packed file."""
    with file.open("r+b", buffering=0) as opened:
        content = opened.read(64 << 20)
        places = [found.start() for found in re.finditer(LEDGER.value, content)]
        for place in places or [len(content) // 2]:
            opened.seek(place)
            opened.write(bytes([content[place] ^ 0x20]))


def damage_one(world: World, directory: Path, kind: str, how: str) -> None:
    pattern = "archive/**/*.seg.zst*" if kind == "segment" else "*.db*"

    def files() -> list[Path]:
        return sorted(file for file in directory.glob(pattern) if "partial" not in file.name)

    # The manual says that a destination without any copy counts as not mounted.
    needed = 2 if how == "missing" and kind == "backup" else 1
    if kind == "backup" and len(files()) < needed:
        world.wardens[0].run("backup", "take", "--command-timeout=20s")
    try:
        wait_until(lambda: len(files()) >= needed, 20, f"{directory} has {needed} of {pattern}")
    except LabError as error:
        raise NotCheckedError(error) from error
    file = world.random.choice(files())
    world.report.note(f"{how}: {file}")
    if how == "missing":
        file.unlink()
    else:
        change_byte(file)


def take_image(server: Member | Warden) -> Path:
    """Copies the files of a server at one moment, as the snapshot of a virtual machine does."""
    image, pid = TOP / f"image-{next(_numbers)}", server.pid()
    source = server.data if isinstance(server, Member) else server.directory
    if pid:
        send(pid, signal.SIGSTOP)
    try:
        run("cp", "-a", "--sparse=always", source, image)
    finally:
        if pid:
            send(pid, signal.SIGCONT)
    return image


def await_revisions(world: World, count: int) -> None:
    revision = world.witness.history.newest + count
    try:
        wait_until(lambda: world.witness.history.newest > revision, LIMIT, "the witness writes")
    except LabError as error:
        raise NotCheckedError(error) from error

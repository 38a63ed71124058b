"""The means with which faults are made."""

import itertools
import re
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from lab.cluster import Member
from lab.machine import START_LIMIT, Machine, send
from lab.process import Process
from lab.report import NotCheckedError
from lab.sandbox import LOGS, TOP, run
from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.witness import LEDGER, LIMIT
from lab.world import World

FOREVER = 3600.0
_numbers = itertools.count(1)


def running(server: Member | Warden) -> int:
    if pid := server.pid():
        return pid
    raise NotCheckedError(f"the server on {server.name} does not run")


@contextmanager
def delayed_syncs(pid: int, seconds: float, only: Path | None = None) -> Iterator[None]:
    argv = ["strace", "-f", "-o", "/dev/null", "-p", str(pid), "-e", "trace=fsync,fdatasync"]
    argv += ["-e", f"inject=fsync,fdatasync:delay_enter={int(seconds * 1000)}ms"]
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

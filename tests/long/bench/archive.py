"""What the continuous archive costs and loses in a crash, beside gardener's
etcd-backup-restore, which watches the same member at the same time."""

import random
import shutil
import signal
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from unittest import SkipTest

from backup_restore import PROGRAM, BackupRestore
from laboratory import Laboratory, WarmWarden
from measure import Row, peak_resident_bytes, processor_seconds
from proof import MEGABYTE
from harness.support import BINARY, cluster_section, etcd_release
from writer import Writer, pod

from lab import ports
from lab.loopback import Command, EtcdCluster, Ports
from lab.process import Process
from lab.release import INSTALLED, Release
from lab.waiting import wait_until

RATE = 1_000  # puts a second
QUIET_RATE = 50
SEED = 1


def server() -> Release:
    """Of the minor that etcd-backup-restore restores with."""
    try:
        return etcd_release("3.5")
    except SkipTest:
        return INSTALLED


class Subject:
    """One member, and whoever archives it."""

    def __init__(self, lab: Laboratory) -> None:
        self.directory = lab.state / "subject"
        self.directory.mkdir()
        lab.callback(shutil.rmtree, self.directory, ignore_errors=True)
        self.cluster = lab.enter_context(single_member(self.directory / "etcd"))
        backup = {"directory": str(self.directory / "backups"), "archive": {}}
        self.warden = lab.warden([cluster_section(self.cluster, backup=backup)])
        self.peer: BackupRestore | None = None
        if PROGRAM.exists():
            peer = BackupRestore(self.cluster, self.directory / "backup-restore", lab.short)
            self.peer = lab.enter_context(peer)
            self.peer.wait_ready()
        wait_until(self.warden.backups, 120, "the archive has its first backup", [self.warden])

    @property
    def archivers(self) -> list[Process]:
        return [self.warden, *([self.peer] if self.peer else [])]

    def wait_until_stored(self, revision: int) -> None:
        def archived() -> bool:
            return (self.warden.page().value("archive_revision") or 0) >= revision

        wait_until(archived, 300, "the archive has every revision", [self.warden])
        if self.peer:
            self.peer.wait_until_stored(revision)

    def wait_until_compressed(self) -> None:
        """A segment is compressed when it is complete: after a minute, if it stays small."""
        archive = self.directory / "backups" / "archive"
        wait_until(
            lambda: not list(archive.glob("*.open")), 90, "all segments are complete", [self.warden]
        )

    def stored_bytes(self) -> list[int]:
        archive = (self.directory / "backups" / "archive").iterdir()
        own = sum(file.stat().st_size for file in archive)
        return [own, *([self.peer.stored_bytes()] if self.peer else [])]

    def newest(self) -> list[int]:
        """After the crash: the newest revisions that can be restored."""
        return [newest_moment(self.warden), *([self.peer.newest()] if self.peer else [])]


def single_member(directory: Path) -> EtcdCluster:
    flags = ["--quota-backend-bytes=8589934592"]
    return EtcdCluster(directory, Ports.pairs(ports.claim(2)), flags=flags, release=server())


def newest_moment(warden: WarmWarden) -> int:
    state = Command(BINARY).json("snapshot", "status", "latest", f"--config.file={warden.config}")
    return int(state["revision"])


def run(lab: Laboratory) -> list[Row]:
    return [*_cost(lab), *_losses(lab)]


def _row(figure: str, values: list[float], show: Callable[[float], str]) -> Row:
    """Of etcd-warden and, if it is there, of the peer."""
    mine, *theirs = values
    if not theirs:
        return Row("archive", figure, show(mine), "not measured")
    return Row("archive", figure, show(mine), show(theirs[0]), f"{mine / max(theirs[0], 1e-9):.2f}")


@dataclass(frozen=True)
class Cost:
    """Each list has etcd-warden's value, followed by the peer's if it is installed."""

    puts: int
    rate: float
    cpu_seconds: list[float]
    peak_bytes: list[float]
    stored_bytes: list[float]


def measure_cost(lab: Laboratory) -> Cost:
    seconds = 3 if lab.short else 60
    with lab.part("cost") as own:
        subject = Subject(own)
        before = [processor_seconds(each.pid) for each in subject.archivers]
        writer = Writer(subject.cluster, pod, RATE * seconds, RATE)
        subject.wait_until_stored(writer.finish())
        if not lab.short:
            subject.wait_until_compressed()
        after = [processor_seconds(each.pid) for each in subject.archivers]
        peaks = [float(peak_resident_bytes(each.pid)) for each in subject.archivers]
        stored = [float(count) for count in subject.stored_bytes()]
    used = [end - start for start, end in zip(before, after, strict=True)]
    return Cost(RATE * seconds, writer.rate(), used, peaks, stored)


def _cost(lab: Laboratory) -> list[Row]:
    cost = measure_cost(lab)
    load = f"{cost.puts} puts of 2 KB at {cost.rate:.0f}/s"
    return [
        _row(f"processor time for {load}", cost.cpu_seconds, _brief),
        _row("peak memory", cost.peak_bytes, _megabytes),
        _row("stored", cost.stored_bytes, _megabytes),
    ]


def _losses(lab: Laboratory) -> list[Row]:
    """The peer stores its events when it has 10 MiB of them, and every 20 s: a busy and a quiet
    cluster lose different amounts."""
    chance = random.Random(SEED)
    loads = {RATE: (1.0, 2.0)} if lab.short else {RATE: (5.0, 15.0), QUIET_RATE: (20.0, 40.0)}
    rows = []
    for rate, moments in loads.items():
        lost = [_crash(lab, rate, chance.uniform(*moments)) for _ in range(1 if lab.short else 7)]
        each = [list(seconds) for seconds in zip(*lost, strict=True)]
        crashes = f"lost by kill -9 at {rate} puts/s, median of {len(lost)}"
        rows += [
            _row(crashes, [median(one) for one in each], _brief),
            _row("the most", [max(one) for one in each], _brief),
        ]
    return rows


def _crash(lab: Laboratory, rate: float, after: float) -> list[float]:
    """How much older than the last answered put the newest one is that can be restored."""
    with lab.part("crash") as own:
        subject = Subject(own)
        writer = Writer(subject.cluster, pod, rate=rate)
        time.sleep(after)
        every = [*subject.cluster.members, *subject.archivers]
        for process in every:
            process.signal(signal.SIGKILL)
        for process in every:
            process.wait()
        writer.wait()
        return [writer.last_answered() - writer.last_answered(each) for each in subject.newest()]


def _megabytes(count: float) -> str:
    return f"{count / MEGABYTE:.1f} MB"


def _brief(seconds: float) -> str:
    return f"{seconds:.2f} s"

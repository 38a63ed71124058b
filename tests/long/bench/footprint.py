"""What the configuration from `init` costs a node: disk space, disk writes and put latency."""

import shutil
import subprocess
import time

import footprint_disk
import provision
from footprint_clock import FastClock
from footprint_disk import Disk
from footprint_node import WRITES_PER_SECOND, Daemon, Workload
from harness.support import BINARY
from laboratory import Laboratory
from measure import Row

from lab.waiting import LabError

HOUR = 3600
DAY = 24 * HOUR
WEEK = 7 * DAY
DATABASE_MB = 140
SLOW_DISK_RATE = 15_000_000
# Disk use is a ratio, so the database and the write rate can both shrink by this factor.
SPACE_SCALE = 10
# The archive syncs promptly until it has used up its credit.
WARM_UP_SECONDS = 35
NO_FSYNC = "--unsafe-no-fsync=true"
NEEDS_DISK = "not measured: needs root, FUSE and loop devices"


def _row(figure: str, value: float, bound: float, unit: str, detail: str = "") -> Row:
    measured = f"{value:.2f}{unit}" + (f" ({detail})" if detail else "")
    return Row("footprint", figure, measured, bound=f"<= {bound}{unit}", holds=value <= bound)


def _used_bytes(daemon: Daemon) -> int:
    # du fails if a temporary file vanishes, but still prints the total.
    done = subprocess.run(["du", "-sB1", daemon.directory], capture_output=True, check=False)
    return int(done.stdout.split()[0])


class Calendar:
    """Runs two daemons, with and without a destination, on one fast clock."""

    def __init__(self, lab: Laboratory) -> None:
        self.load = Workload(lab, lab.state / "etcd", DATABASE_MB // SPACE_SCALE, NO_FSYNC)
        self.clock = FastClock(lab.state.path)
        self.daemons = [
            Daemon(lab, self.load, lab.state / name, copies)
            for name, copies in (("local", False), ("with-copies", True))
        ]
        self.clock.skip_to_next(WEEK)
        for daemon in self.daemons:
            lab.callback(shutil.rmtree, daemon.directory)
            daemon.argv[:0] = self.clock.launcher
            lab.enter_context(daemon).wait_for_drill()

    def advance(self, interval: int, writes: int, alerts: bool = False) -> None:
        if alerts:  # the cooldown counts from the previous backup
            self.clock.skip(interval)
        else:
            self.clock.skip_to_next(interval)
        now = self.clock.now()
        if alerts:
            for daemon in self.daemons:
                daemon.alert(now)
        for daemon in self.daemons:
            daemon.wait_for_backup(now)
        self.load.write_in_batches(writes)

    def measure(self, figure: str, bound: float) -> list[Row]:
        for _ in range(4):  # housekeeping runs once a minute
            time.sleep(2)
            self.clock.skip(61)
        time.sleep(2)
        database = self.load.database_bytes()
        rows = []
        for daemon in self.daemons:
            plain, packed = (len(list(daemon.directory.rglob(x))) for x in ("*.db", "*.db.zst"))
            archive = daemon.metric("archive_stored_bytes") / database
            detail = f"{plain} plain, {packed} compressed, archive {archive:.2f}x"
            used = _used_bytes(daemon) / database
            rows.append(_row(f"{figure}, {daemon.variant}", used, bound, "x database", detail))
        return rows


def measure_space(lab: Laboratory) -> list[Row]:
    if provision.is_static(BINARY):
        return [Row("footprint", "disk use", "not measured: needs a dynamically linked --binary")]
    calendar = Calendar(lab)
    hourly_writes = HOUR * WRITES_PER_SECOND // SPACE_SCALE
    # This leaves out the backups that would have expired by the end. It ends on a Sunday, when
    # the daily and the weekly backups overlap least.
    for interval in [] if lab.short else [WEEK] * 3 + [DAY] * 9:
        calendar.advance(interval, hourly_writes // 12)
    for hours in [1] if lab.short else [3] * 10 + [1] * 6:
        calendar.advance(hours * HOUR, hours * hourly_writes)
    rows = calendar.measure("disk use at rest", 5)
    for _ in range(2 if lab.short else 48):
        calendar.advance(HOUR // 2, hourly_writes // 2, alerts=True)
    return rows + calendar.measure("after a day with a flapping alert", 6)


def measure_writes(lab: Laboratory) -> list[Row]:
    if not footprint_disk.is_supported():
        return [Row("footprint", "archive writes", NEEDS_DISK)]
    footprint_disk.isolate_mounts()
    # The size of the database does not matter here, and an hourly backup of this one hardly counts.
    load = Workload(lab, lab.state / "etcd", 0, NO_FSYNC)
    disks = {}
    for copies in (False, True):
        disk = Disk(lab, lab.state / f"disk-{len(disks)}")
        disks[lab.enter_context(Daemon(lab, load, disk.path / "warden", copies))] = disk
    seconds = 5 if lab.short else 60
    with load.writing():
        for daemon in disks:
            daemon.wait_for_drill()
        time.sleep(0 if lab.short else WARM_UP_SECONDS)
        before = {daemon: disk.written_bytes() for daemon, disk in disks.items()}
        time.sleep(seconds)
        written = {daemon: disk.written_bytes() - before[daemon] for daemon, disk in disks.items()}
    rows = []
    for daemon, count in written.items():
        if time.time() - daemon.metric("archive_covered_timestamp_seconds") > 20:
            raise LabError(f"the archive fell behind; see {daemon.log}")
        daily = count / seconds * DAY / 1e9
        rows.append(_row(f"archive writes a day, {daemon.variant}", daily, 3, " GB"))
    return rows


def measure_puts(lab: Laboratory) -> list[Row]:
    if not footprint_disk.is_supported():
        return [Row("footprint", "slowest put", NEEDS_DISK)]
    footprint_disk.isolate_mounts()
    disk = Disk(lab, lab.state / "disk")
    load = Workload(lab, disk.path / "etcd", 20 if lab.short else DATABASE_MB)
    daemon = Daemon(lab, load, disk.path / "warden", copies=True)
    disk.limit(SLOW_DISK_RATE)
    with load.writing() as latencies:
        time.sleep(5)
    rows = [Row("footprint", "slowest put without a backup", f"{max(latencies):.2f} s")]

    def start() -> None:  # the first scheduled backup and the first drill are due immediately
        lab.enter_context(daemon).wait_for_drill()

    def alert() -> None:
        daemon.alert(time.time())

    for name, trigger in (("a scheduled backup and a drill", start), ("an alert backup", alert)):
        began = time.time()
        with load.writing() as latencies:
            trigger()
            daemon.wait_for_backup(began)
            time.sleep(5)  # the previous backup is being compressed
        detail = f"{len(latencies)} puts in {time.time() - began:.0f} s"
        rows.append(_row(f"slowest put during {name}", max(latencies), 0.5, " s", detail))
    return rows

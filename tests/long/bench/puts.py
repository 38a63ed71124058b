"""How long the puts of a client take while the same member sends a snapshot."""

import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager

from laboratory import Laboratory
from measure import Row, Times, milliseconds
from proof import Subject
from harness.support import BINARY, cluster_section

# isort: split
from lab.exposition import Page
from lab.process import environment
from lab.waiting import LabError, wait_until
from lab.web import request

PUT_PAUSE = 0.003  # of load.cc
SCHEDULED_RATE = 50_000_000  # of exporter/snapshot/pace.cc
LIMITED_RATE = "3MB"
LIMITED_MAX = 1.2
SAVE_MAX = 1.5  # The long stall during etcdctl's sync is a single put, which p99 leaves out.


class Situation:
    """The puts of all rounds of one situation, and the garbage collections of etcd meanwhile."""

    def __init__(self, subject: Subject) -> None:
        self._subject = subject
        self.puts = Times([])
        self.collections = 0

    @contextmanager
    def measure(self) -> Iterator[None]:
        os.sync()
        before = self._count_collections()
        self._subject.load.ask("start")
        yield
        self.puts.seconds.extend(int(word) / 1e9 for word in self._subject.load.ask("stop").split())
        self.collections += self._count_collections() - before

    def steady_puts(self) -> Times:
        """An estimate for clients that do not wait for each other. The measuring client sends
        nothing during a slow put, so a stall counts once. Here, each put that was due during the
        stall counts, with the rest of the stall as its time."""
        return Times(
            [
                seconds - missed * PUT_PAUSE
                for seconds in self.puts.seconds
                for missed in range(max(1, int(seconds / PUT_PAUSE)))
            ]
        )

    def _count_collections(self) -> int:
        page = Page(request(f"{self._subject.cluster.endpoints[0]}/metrics").text)
        [count] = (each for each in page.samples if each.name == "go_gc_duration_seconds_count")
        return int(count.value)


def run(lab: Laboratory) -> list[Row]:
    subject = Subject(lab, 16 if lab.short else 800)
    rounds = 2 if lab.short else 3
    return _urgent(subject, rounds) + _scheduled(lab, subject, rounds) + _limited(lab, subject)


def _urgent(subject: Subject, rounds: int) -> list[Row]:
    ours, theirs = Situation(subject), Situation(subject)
    for _ in range(rounds):
        for situation, save in ((ours, subject.etcd_warden()), (theirs, subject.etcdctl())):
            save.before()  # deleting the last file is not part of a backup
            with situation.measure():
                save()
    longest = [milliseconds(max(each.puts.seconds)) for each in (ours, theirs)]
    return [
        _compare(f"save of {subject.size} against etcdctl", ours.puts, theirs.puts, SAVE_MAX),
        _compare("save: clients at a steady rate", ours.steady_puts(), theirs.steady_puts(), 1),
        Row("puts", "save: the longest put", longest[0], longest[1]),
    ]


def take_scheduled_backup(lab: Laboratory, subject: Subject, situation: Situation) -> float:
    """Measures puts during one backup with the default settings, and returns its duration."""
    directory = subject.directory / "backups"
    # A new installation takes its first backup at once. No second one may become due.
    backup = {"directory": str(directory), "schedules": [{"every": "365d"}]}
    started = time.perf_counter()
    with lab.part("scheduled") as own, situation.measure():
        warden = own.warden([cluster_section(subject.cluster, backup=backup)])
        wait_until(lambda: any(directory.glob("*Z-*.json")), 600, "a backup is taken", [warden])
    seconds = time.perf_counter() - started
    shutil.rmtree(directory)
    return seconds


def _scheduled(lab: Laboratory, subject: Subject, rounds: int) -> list[Row]:
    scheduled, discarded, quiet = (Situation(subject) for _ in range(3))
    for _ in range(rounds):
        seconds = take_scheduled_backup(lab, subject, scheduled)
        with discarded.measure():
            discard_snapshot(subject)
        with quiet.measure():
            time.sleep(seconds)
    return [
        _compare("scheduled backup against no backup", scheduled.puts, quiet.puts),
        _compare("scheduled backup against a discarded stream", scheduled.puts, discarded.puts),
        Row("puts", "garbage collections of etcd: scheduled backup, no backup",
            str(scheduled.collections), str(quiet.collections)),
    ]  # fmt: skip


def _limited(lab: Laboratory, subject: Subject) -> list[Row]:
    """A whole backup takes minutes, in which the latency of the disk drifts by more than the bound.
    So short parts of backups alternate with equally long times without a backup."""
    limited, quiet = Situation(subject), Situation(subject)
    rounds, seconds = (1, 1) if lab.short else (20, 5)
    directory = subject.directory / "backups"
    backup = {
        "directory": str(directory),
        "schedules": [{"every": "365d"}],  # a backup hurries if the next one is due soon
        "scheduled_bandwidth_limit": LIMITED_RATE,
    }

    def received() -> int:
        return sum(file.stat().st_size for file in directory.glob("*Z-*.partial"))

    for number in range(rounds):
        with lab.part(f"limited-{number}") as own:
            warden = own.warden([cluster_section(subject.cluster, backup=backup)])
            # gRPC receives the first megabytes in advance, at full speed.
            wait_until(lambda: received() > 1_000_000, 60, "a backup is running", [warden])
            with limited.measure():
                time.sleep(seconds)
            if not received():
                raise LabError("the backup ended during the measurement; use a larger database")
        shutil.rmtree(directory)
        with quiet.measure():
            time.sleep(seconds)
    figure = f"scheduled backup at {LIMITED_RATE}/s against no backup"
    return [_compare(figure, limited.puts, quiet.puts, LIMITED_MAX)]


def discard_snapshot(subject: Subject) -> None:
    """Receives a snapshot at the rate of a scheduled backup, and writes nothing to the disk."""
    command = [str(BINARY), "snapshot", "save", "-", *subject.cluster.client_flags()]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdout=pipe, stderr=pipe, env=environment()) as process:
        assert process.stdout and process.stderr
        due = time.perf_counter()
        while piece := process.stdout.read(1 << 18):
            due += len(piece) / SCHEDULED_RATE
            time.sleep(max(0, due - time.perf_counter()))
        words = process.stderr.read().decode(errors="replace")
    if process.returncode != 0:
        raise LabError(f"snapshot save: {words.strip()}")


def _compare(figure: str, ours: Times, peer: Times, bound: float | None = None) -> Row:
    share = ours.p99 / peer.p99
    limit, holds = ("", None) if bound is None else (f"<= {bound:g}", share <= bound)
    return Row("puts", figure, str(ours), str(peer), f"{share:.2f}", limit, holds)

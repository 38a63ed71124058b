"""Compares an installation that has run for a year with an installation that is a day old."""

import json
import re
import shutil
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path

from harness.support import BINARY, cluster_section, write_config
from laboratory import TOOLS, Laboratory, WarmWarden
from measure import Row, Times, get, interleave, peak_resident_bytes, processor_seconds, ratio

from lab import ports
from lab.keys import Gateway, fill
from lab.loopback import EtcdCluster, Ports
from lab.waiting import LabError, wait_until

DAY = 24 * 3600
COST_MAX = 1.5
RESTORE_MAX = 2
MEMORY_GROWTH_MAX = 2.1
START_MAX = 3
MEMORY_MAX = 100e6
OBJECTS_MAX = 100


def _call(*arguments: object) -> str:
    done = subprocess.run(list(map(str, arguments)), capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise LabError(f"{arguments}: {done.stderr}")
    return done.stdout


class Installation:
    def __init__(self, directory: Path, cluster: EtcdCluster) -> None:
        self.directory = directory
        self.cluster = cluster
        self.far = directory / "far"
        self.far.mkdir(parents=True)
        self.config = self.configure("backups")
        self.bases: list[str] = []

    def configure(self, name: str) -> Path:
        backup = {
            "directory": str(self.directory / name),
            "archive": {"keep_within": "31d"},
            "destinations": [{"name": "far", "remote": str(self.far)}],
        }
        section = cluster_section(self.cluster, backup=backup)
        return write_config(self.directory / f"{name}.yaml", [section])

    def age(self, originals: Path, hours: int, archived_hours: int, *rate: int) -> None:
        tool = TOOLS / "age_history"
        self.bases = _call(tool, self.config, originals, hours, archived_hours, *rate).split()

    def time_restore(self, base: int, *, from_far: bool) -> float:
        """Assembles the moment half an hour after the base. From far, the machine is new."""
        moment = datetime.fromisoformat(self.bases[base]) + timedelta(minutes=30)
        config = self.configure("new") if from_far else self.config
        flags = [f"--config.file={config}", f"--at-time={moment.isoformat()}", "-w=json"]
        started = time.perf_counter()
        made = _call(BINARY, "backup", "assemble", *flags, *(["--from=far"] if from_far else []))
        seconds = time.perf_counter() - started
        shutil.rmtree(self.directory / "new", ignore_errors=True)
        for file in (self.directory / "backups").glob(json.loads(made)["id"] + ".*"):
            file.unlink()
        return seconds

    def time_start(self) -> float:
        warden = WarmWarden(self.config, self.directory / "start.log")
        started = time.perf_counter()
        with warden:
            while warden.running:
                with suppress(OSError):
                    if get(warden.port, "/-/ready").status == 200:
                        return time.perf_counter() - started
                time.sleep(0.002)
        raise LabError(f"the daemon has ended: {warden.log_text()}")

    def count_objects_of_first_day(self) -> int:
        names = (file.name for file in (self.far / "archive").glob("*.seg.zst"))
        firsts = sorted(int(re.split(r"[.-]", name)[2]) for name in names)
        return sum(first < firsts[0] + DAY for first in firsts)


def _compare(figure: str, times: list[Times], bound: float = COST_MAX) -> Row:
    share = ratio(times[0], times[1])
    return Row("age", figure, *map(str, times), f"{share:.2f}", f"<= {bound:g}", share <= bound)


def _compare_values(
    figure: str, values: list[float], show: Callable[[float], str], bound: float = COST_MAX
) -> Row:
    share = values[0] / max(values[1], 1e-9)
    return Row("age", figure, *map(show, values), f"{share:.2f}", f"<= {bound:g}", share <= bound)


def _write_each_second(cluster: EtcdCluster, ended: threading.Event) -> None:
    with closing(Gateway(cluster, cluster.members[0])) as gateway:
        while not ended.wait(1):
            gateway.put("/lease", b"x" * 150)


def _time_page(warden: WarmWarden) -> float:
    """A daemon keeps its look at the cluster for five seconds, and can have two turns in a row."""
    time.sleep(5.2)
    return warden.time_scrape("/")


def _is_idle(warden: WarmWarden) -> bool:
    before = processor_seconds(warden.pid)
    time.sleep(5)
    return processor_seconds(warden.pid) - before < 0.2


def _measure_daemons(lab: Laboratory, both: list[Installation]) -> list[Row]:
    wardens = [lab.enter_context(WarmWarden(i.config, i.directory / "warden.log")) for i in both]
    ended = threading.Event()
    writer = threading.Thread(target=_write_each_second, args=(both[0].cluster, ended))
    writer.start()
    lab.callback(writer.join)
    lab.callback(ended.set)
    for warden in wardens:
        warden.wait_warm(1)

    # After its start, a daemon reads all segments, and a minute later it checks its destination.
    first = [processor_seconds(warden.pid) for warden in wardens]
    if not lab.short:
        time.sleep(90)
        wait_until(partial(_is_idle, wardens[0]), 900, "the first checks have ended")
    checks = [processor_seconds(w.pid) - b for w, b in zip(wardens, first, strict=True)]
    window = 2 if lab.short else 62
    before = [processor_seconds(warden.pid) for warden in wardens]
    time.sleep(window)
    idle = [(processor_seconds(w.pid) - b) / window for w, b in zip(wardens, before, strict=True)]
    scrapes = interleave(200, *(warden.time_scrape for warden in wardens))
    pages = interleave(1 if lab.short else 21, *(partial(_time_page, each) for each in wardens))
    with ThreadPoolExecutor(4) as pool:
        for warden in wardens:
            list(pool.map(warden.time_scrape, ["/metrics"] * 40))
    peaks = [float(peak_resident_bytes(warden.pid)) for warden in wardens]
    return [
        Row("age", "processor time of the first checks", *(f"{s:.1f} s" for s in checks)),
        _compare("scrape", scrapes),
        _compare("status page", pages),
        _compare_values("processor time between backups", idle, lambda part: f"{part:.2%}"),
        _compare_values("peak memory, four scrapes at once", peaks, lambda b: f"{b / 1e6:.0f} MB",
            MEMORY_GROWTH_MAX),
        Row("age", "peak memory", f"{peaks[0] / 1e6:.0f} MB", "", "", "< 100 MB",
            peaks[0] < MEMORY_MAX),
    ]  # fmt: skip


def back_up_cluster(lab: Laboratory) -> tuple[EtcdCluster, Path]:
    """Returns a running cluster, and a directory with one backup of it."""
    cluster = lab.enter_context(EtcdCluster(lab.state / "etcd", Ports.pairs(ports.claim(2))))
    fill(cluster, 100 if lab.short else 8_000, 2_000)
    originals = lab.state / "originals"
    section = cluster_section(cluster, backup={"directory": str(originals)})
    _call(BINARY, "backup", "take", "--config.file", write_config(lab.state / "c.yaml", [section]))
    return cluster, originals


def run(lab: Laboratory) -> list[Row]:
    cluster, originals = back_up_cluster(lab)
    both = aged, young = [Installation(lab.state / name, cluster) for name in ("aged", "young")]
    for each in both:
        for name in ("backups", "far"):
            lab.callback(shutil.rmtree, each.directory / name, ignore_errors=True)
    aged.age(originals, *((300, 2) if lab.short else (365 * 24, 30 * 24)))
    young.age(originals, *((2, 2) if lab.short else (24, 24)))
    objects = aged.count_objects_of_first_day()
    rounds = 1 if lab.short else 5
    # The first start of a daemon writes the summaries, which a year of work would have left.
    first_start = aged.time_start()
    rows = [
        _compare(
            f"restore of the {name} moment, {'from a destination' if far else 'here'}",
            interleave(rounds, *(partial(i.time_restore, base, from_far=far) for i in both)),
            RESTORE_MAX,
        )
        for far in (False, True)
        for base, name in enumerate(("oldest", "newest"))
    ]
    starts = interleave(rounds, aged.time_start, young.time_start)
    return [
        *rows,
        _compare("start until ready", starts, START_MAX),
        Row("age", "first start, without the summaries", f"{first_start:.1f} s"),
        Row("age", "objects of a day at the destination", str(objects), "8640 without merges", "",
            f"<= {OBJECTS_MAX}", objects <= OBJECTS_MAX),
        *_measure_daemons(lab, both),
    ]  # fmt: skip

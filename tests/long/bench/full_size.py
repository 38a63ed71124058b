"""Runs the whole job at each database size, measures its steps and checks the thresholds."""

import os
import shutil
import sys
import threading
import time
import traceback
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from itertools import pairwise

import footprint_disk
from full_size_host import Cgroup
from full_size_job import CPU_REQUEST, HOST_FREE_MIN, MEMORY_LIMIT, HostFullError, Job
from full_size_site import MB, find_minio
from harness.support import BINARY, cluster_section, write_config
from laboratory import Laboratory
from measure import Row, peak_resident_bytes

from lab import ports
from lab.loopback import Warden
from lab.waiting import LabError

NAME = "full-size"
DAEMON_MB_MAX = 300
SILENCE_MAX = 5
SCRAPE_TIMEOUT = 10
GROWTH_MAX = 1.2  # of the time per byte
DISK_PER_BYTE = 6

# The title, the function, and whether it does the same work at every size.
STEPS = [
    ("fill the database", Job.install, False),
    ("scheduled backup", Job.take_scheduled_backup, True),
    ("base backup, uploads and scheduled drill", Job.upload_and_drill, False),
    ("write-only upload", Job.upload_write_only, True),
    ("drills that cannot fit", Job.refuse_drills, False),
    ("drill with enough memory", Job.drill, True),
    ("reload etcd's page cache", Job.reload_page_cache, False),
    ("etcdctl snapshot save", Job.save_with_etcdctl, False),
    ("reload etcd's page cache again", Job.reload_page_cache, False),
    ("alert backup", Job.take_alert_backup, True),
    ("compression, upload and archive check", Job.compress_and_upload, True),
    ("namespace restore", Job.restore_namespace, True),
    ("busy day", Job.write_busy_day, False),
    ("no failed scrape", Job.check_scrapes, False),
    ("no false alert", Job.check_alerts, False),
    ("no failed write, backup or upload", Job.check_failures, False),
    # A separate step, so that the old backups do not count as the recovery's disk use.
    ("lose the host", Job.lose_host, False),
    ("point-in-time recovery", Job.recover_on_empty_host, True),
    ("recovered data and quota", Job.check_recovered, False),
]


@dataclass
class Usage:
    seconds: float = 0
    cpu_seconds: float = 0
    daemon: int = 0
    pod: int = 0
    shell: int = 0
    disk: int = 0
    passed: bool = True
    note: str = ""

    def __str__(self) -> str:
        figures = (
            f"{self.seconds:.0f} s, CPU {self.cpu_seconds:.0f} s; MB: daemon {self.daemon // MB}, "
            f"pod {self.pod // MB}, command {self.shell // MB}, disk {self.disk // MB}"
        )
        return "; ".join(filter(None, [figures, self.note]))


def _sample(job: Job, usage: Usage, stop: threading.Event) -> None:
    while True:
        usage.pod = max(usage.pod, job.pod.anonymous_bytes())
        usage.shell = max(usage.shell, job.shell.anonymous_bytes())
        usage.disk = max(usage.disk, shutil.disk_usage(job.volume).used)
        if job.daemon.running:
            with suppress(OSError, StopIteration):  # it has just exited
                usage.daemon = peak_resident_bytes(job.daemon.pid)
        if stop.wait(0.25):
            return


def _send_heartbeats(job: Job, stop: threading.Event) -> None:
    """A real Alertmanager would also request backups for the quota alerts, at arbitrary times."""
    while not stop.wait(30):
        with suppress(OSError, LabError):  # the daemon does not run during all steps
            job.notify("Watchdog")


def _measure(job: Job, step: Callable[[Job], str | None]) -> Usage:
    usage, stop = Usage(), threading.Event()
    sampler = threading.Thread(target=_sample, args=[job, usage, stop])
    began, cpu = time.monotonic(), job.pod.cpu_seconds() + job.shell.cpu_seconds()
    job.deadline = began + 180 + job.database.size / (2 * MB)
    sampler.start()
    try:
        usage.note = step(job) or ""
    except HostFullError:
        raise
    except Exception as error:  # one run should show every failure
        if step is Job.install:
            raise
        traceback.print_exc()
        usage.passed, usage.note = False, (str(error) or repr(error)).splitlines()[0]
    finally:
        stop.set()
        sampler.join()
    usage.seconds = time.monotonic() - began
    usage.cpu_seconds = job.pod.cpu_seconds() + job.shell.cpu_seconds() - cpu
    return usage


def _at_most(figure: str, value: float, bound: float, unit: str = "") -> Row:
    return Row(NAME, figure, f"{value:.3g}{unit}", bound=f"<= {bound:g}", holds=value <= bound)


def _run_job(lab: Laboratory, megabytes: int, usages: dict[str, Usage]) -> list[Row]:
    job, stop, size = Job(lab, megabytes * MB), threading.Event(), f"{megabytes} MB"
    lab.callback(stop.set)
    threading.Thread(target=_send_heartbeats, args=[job, stop]).start()
    rows = []
    for title, step, _ in STEPS:
        usage = usages[title] = _measure(job, step)
        rows.append(Row(NAME, f"{size}: {title}", str(usage), holds=usage.passed))
        print("  ".join(filter(None, rows[-1].cells())), file=sys.stderr, flush=True)
    memory = max(usage.daemon for usage in usages.values()) / MB
    silence, command = max(job.silences)
    return [
        *rows,
        _at_most(f"{size}: the daemon's peak memory", memory, DAEMON_MB_MAX, " MB"),
        _at_most(f"{size}: OOM kills", job.pod.oom_kills() + job.shell.oom_kills(), 0),
        _at_most(f"{size}: longest silence", silence, SILENCE_MAX, f" s ({command})"),
    ]


def _compare(small: dict[str, Usage], large: dict[str, Usage], factor: float) -> list[Row]:
    rows = []
    for title in (title for title, _, is_comparable in STEPS if is_comparable):
        before, after = small[title], large[title]
        if before.passed and after.passed:
            unit = f"x the time, {after.cpu_seconds / before.cpu_seconds:.1f}x the CPU time"
            figure, growth = f"{factor:g}x the data: {title}", after.seconds / before.seconds
            rows.append(_at_most(figure, growth, factor * GROWTH_MAX, unit))
    return rows


def _start_throttled(lab: Laboratory) -> Row:
    """Three TLS members, and a daemon that gets only the chart's CPU request."""
    pod = Cgroup(lab, "throttled", MEMORY_LIMIT)
    pod.limit_cpu(CPU_REQUEST)
    backup = {"directory": str(lab.state / "backups"), "schedules": [{"every": "1h"}]}
    backup["archive"] = {"keep_within": "24h"}
    section = cluster_section(lab.tls_cluster("etcd"), backup=backup)
    config = write_config(lab.state / "warden.yaml", [section])
    daemon = Warden(BINARY, config, lab.state / "daemon.log", ports.claim(1)[0])
    daemon.argv[:0] = pod.launcher
    lab.enter_context(daemon).wait_ready()
    bad, slowest = 0, 0.0
    for _ in range(6):
        began = time.monotonic()
        lines = []
        with suppress(OSError):
            lines = daemon.scrape(SCRAPE_TIMEOUT).text.splitlines()
        seconds = time.monotonic() - began
        up = sum(x.startswith("etcdwarden_endpoint_up{") and x.endswith(" 1") for x in lines)
        bad += up != 3 or seconds > SCRAPE_TIMEOUT
        slowest = max(slowest, seconds)
        time.sleep(3)
    figure = f"late or wrong scrapes after a start with {CPU_REQUEST:g} CPUs"
    return _at_most(figure, bad, 0, f" (the slowest took {slowest:.1f} s)")


def run(lab: Laboratory) -> list[Row]:
    chosen = os.environ.get("WARDEN_BENCH_SIZES") or ("50" if lab.short else "800,8000")
    sizes = sorted(set(map(int, chosen.split(","))))
    if os.geteuid() != 0:
        raise LabError("full-size needs cgroups and loop devices; run it with sudo")
    find_minio("mc")
    needed = sizes[-1] * MB * DISK_PER_BYTE + HOST_FREE_MIN
    if shutil.disk_usage(lab.state.path).free < needed:
        raise LabError(f"full-size needs {needed / 1e9:.0f} GB of disk; pass smaller --sizes")
    footprint_disk.isolate_mounts()
    with lab.part("throttled") as part:
        rows = [_start_throttled(part)]
    usages: dict[int, dict[str, Usage]] = {size: {} for size in sizes}
    for size in sizes:
        with lab.part(str(size)) as part:
            rows += _run_job(part, size, usages[size])
    for small, large in pairwise(sizes):
        rows += _compare(usages[small], usages[large], large / small)
    return rows

"""The comparisons on the performance page, sized to fit into 25 minutes on two slow CPUs."""

import os
import platform
import re
import sys
import time
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import age_scale
import archive
import backup_restore
import fleet
import puts
import recover
import scrape
import time_to_recover
from harness.support import BINARY, cluster_section
from laboratory import PER_CLUSTER, Laboratory
from measure import CLUSTERS_ONLY, Row, Times, interleave, milliseconds, ratio
from performance_page import NOT_MEASURED, Result, write_draft
from proof import Subject, newest_release
from provision import output, version_of
from restore import Restores

from lab import ports
from lab.loopback import EtcdCluster, Ports
from lab.release import INSTALLED

# Regression thresholds for --check. All but the last are ratios to the baseline. README.md explains
# what limits each result.
SCRAPE_MAX = 1 / 8
FLEET_MAX = 1.2
SAVE_MAX = 0.9
PUTS_MAX = 1.15
RESTORE_MAX = 0.75
ARCHIVE_MAX = 0.7
IDLE_CPU_MAX = 0.16

# The same measurement for the page and for the terminal, which also shows the threshold.
Outcome = tuple[Result, Row]


def run(lab: Laboratory) -> list[Row]:
    setup = describe_setup(lab)
    started = time.monotonic()
    results, rows = [], []
    for result, row in measure_all(lab):
        elapsed = time.monotonic() - started
        print(f"[{elapsed:4.0f} s]", " | ".join(result.cells()), file=sys.stderr, flush=True)
        results.append(result)
        rows.append(row)
    write_draft(lab.state.path, results, setup)
    return rows


def measure_all(lab: Laboratory) -> Iterator[Outcome]:
    yield measure_cluster_recovery(lab)
    with lab.part("scrape") as own:
        yield measure_scrape(own)
    with lab.part("fleet") as own:
        yield measure_fleet(own)
    with lab.part("database") as own:
        # 800 MB of objects make a 1 GB database. Restores come last because they stop the member.
        subject = Subject(own, 16 if lab.short else 800)
        yield measure_save(own, subject)
        yield measure_puts(own, subject)
        yield measure_restore(own, subject)
    with lab.part("recovery") as own:
        yield from measure_recovery(own)
    with lab.part("archive") as own:
        yield measure_archive(own)
    with lab.part("idle") as own:
        yield measure_idle(own)


def measure_cluster_recovery(lab: Laboratory) -> Outcome:
    name = "Cluster recovery"
    if missing := recover.find_missing():
        return judge(Result(name, missing, NOT_MEASURED, recover.BASELINE), None, recover.BOUND)
    outcome = recover.compare(lab)
    result = Result(name, outcome.workload, duration(outcome.ours), recover.BASELINE)
    return compare(result, outcome.ours, outcome.theirs, recover.BOUND)


def measure_scrape(lab: Laboratory) -> Outcome:
    cluster = lab.tls_cluster("etcd")
    warden = lab.warden([cluster_section(cluster)])
    ours, theirs = interleave(
        10 if lab.short else 100,
        lambda: warden.time_scrape(CLUSTERS_ONLY),
        lambda: scrape.time_etcdctl(cluster),
    )
    result = Result("Scrape", "3 members with TLS", duration(ours), "etcdctl endpoint status")
    return compare(result, ours, theirs, SCRAPE_MAX)


def measure_fleet(lab: Laboratory) -> Outcome:
    size, rounds = (100, 5) if lab.short else (1000, 40)
    ours, theirs, peak = fleet.time_calls(lab, size, rounds)
    workload = f"{size:,} simulated members in {size // PER_CLUSTER} clusters, without TLS"
    result = Result("Fleet scrape", workload, duration(ours) + memory(peak), "bare gRPC calls")
    return compare(result, ours, theirs, FLEET_MAX)


def measure_save(lab: Laboratory, subject: Subject) -> Outcome:
    save = subject.etcd_warden()
    ours, theirs = interleave(2 if lab.short else 7, save, subject.etcdctl())
    value = duration(ours) + memory(save.peak_bytes)
    result = Result("Verified save", f"{subject.size} database", value, "etcdctl snapshot save")
    return compare(result, ours, theirs, SAVE_MAX)


def measure_puts(lab: Laboratory, subject: Subject) -> Outcome:
    def during_backup() -> float:
        situation = puts.Situation(subject)
        puts.take_scheduled_backup(lab, subject, situation)
        return situation.puts.p99

    def during_discard() -> float:
        situation = puts.Situation(subject)
        with situation.measure():
            puts.discard_snapshot(subject)
        return situation.puts.p99

    ours, theirs = interleave(2 if lab.short else 3, during_backup, during_discard)
    workload = "Scheduled backup of that database to etcd's disk"
    result = Result("p99 put latency", workload, duration(ours), "discarding the snapshot")
    return compare(result, ours, theirs, PUTS_MAX)


def measure_restore(lab: Laboratory, subject: Subject) -> Outcome:
    restores = Restores(subject)
    restore = restores.etcd_warden()
    restore()  # Every timed run then has a data directory to replace.
    peers = [restores.stock(subject.release)] if subject.release.directory else []
    ours, *theirs = interleave(2 if lab.short else 5, restore, *peers)
    workload = "`restore run` of that database"
    result = Result("Restore", workload, duration(ours), "etcdutl snapshot restore")
    if not theirs:
        return judge(result, None, RESTORE_MAX)
    return compare(result, ours, theirs[0], RESTORE_MAX)


def measure_recovery(lab: Laboratory) -> Iterator[Outcome]:
    for each in time_to_recover.compare(lab):
        result = Result(each.name, each.workload, duration(each.ours), each.baseline)
        yield compare(result, each.ours, each.theirs, each.threshold)


def measure_archive(lab: Laboratory) -> Outcome:
    cost = archive.measure_cost(lab)
    values = [
        f"{cpu:.3g} s{memory(peak)}, {stored / 1e6:.1f} MB stored"
        for cpu, peak, stored in zip(
            cost.cpu_seconds, cost.peak_bytes, cost.stored_bytes, strict=True
        )
    ]
    workload = f"{cost.puts:,} puts of 2 KB at {cost.rate:,.0f}/s"
    result = Result("Archive CPU time", workload, values[0], "etcd-backup-restore")
    if len(values) > 1:
        ours, theirs = cost.cpu_seconds
        result = replace(result, baseline_value=values[1], ratio=ours / theirs)
    return judge(result, result.ratio, ARCHIVE_MAX)


def measure_idle(lab: Laboratory) -> Outcome:
    cluster = lab.enter_context(EtcdCluster(lab.state / "etcd", Ports.pairs(ports.claim(2))))
    count = 10 if lab.short else 200
    share, threads = age_scale.measure_idle(lab, cluster, count)
    workload = f"{count} archived clusters, all served by one etcd"
    result = Result("Idle CPU", workload, f"{share:.1%} of a core, {threads:.0f} threads")
    return judge(result, share, IDLE_CPU_MAX)


def compare(result: Result, ours: Times, theirs: Times, threshold: float) -> Outcome:
    # The page shows the quotient of the two times that it prints. The threshold applies to the
    # median ratio of the turns, which background load affects less.
    compared = replace(result, baseline_value=duration(theirs), ratio=ours.p50 / theirs.p50)
    return judge(compared, ratio(ours, theirs), threshold)


def judge(result: Result, measured: float | None, threshold: float) -> Outcome:
    name, _, value, baseline, _ = result.cells()
    shown = "" if measured is None else f"{measured:.3f}"
    holds = None if measured is None else measured <= threshold
    return result, Row("headline", name, value, baseline, shown, f"<= {threshold:g}", holds)


def duration(times: Times) -> str:
    return milliseconds(times.p50) if times.p50 < 1 else f"{times.p50:.1f} s"


def memory(peak_bytes: float) -> str:
    return f", {peak_bytes / 1e6:.0f} MB peak RSS"


def describe_setup(lab: Laboratory) -> dict[str, str]:
    build = version_of(BINARY)
    details = f"commit {build['revision']}, {build['compiler'].strip()}, gRPC {build['grpc']}"
    versions = [
        f"etcd-warden {build['version']} ({details})",
        f"etcd and its tools {newest_release().version} for the database, "
        f"{archive.server().version} for the archive, and {INSTALLED.version} otherwise",
    ]
    if backup_restore.PROGRAM.exists():
        versions.append(f"etcd-backup-restore {backup_restore.version()}")
    return {
        "Command": "`./tests/run --bench --short`" if lab.short else "`./tests/run --bench`",
        "Hardware": describe_hardware(lab.state.path),
        "Versions": "; ".join(versions),
    }


def describe_hardware(directory: Path) -> str:
    cpuinfo = Path("/proc/cpuinfo").read_text()
    found = re.search(r"^model name\s*: (.+)", cpuinfo, re.MULTILINE)
    model = found[1] if found else platform.machine()
    sha = "with" if re.search(r"\b(sha_ni|sha2)\b", cpuinfo) else "without"
    cpus = len(os.sched_getaffinity(0))
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    filesystem = output("df", "--output=fstype", directory).split()[-1]
    return f"{cpus} CPUs ({model}, {sha} SHA extensions), {gibibytes:.0f} GiB of RAM, {filesystem}"

"""Measures what idle archives cost as the number of clusters grows."""

import os
import time
from statistics import median

from harness.support import cluster_section
from laboratory import Laboratory
from measure import Row, processor_seconds

from lab import ports
from lab.loopback import EtcdCluster, Ports
from lab.waiting import wait_until

IDLE_MAX = 0.2
# Threads come and go with the work of the moment.
SPARE_THREADS = 10


def measure_idle(lab: Laboratory, cluster: EtcdCluster, count: int) -> tuple[float, float]:
    """The share of a processor and the threads of a daemon with so many idle clusters."""
    with lab.part(str(count)) as own:
        sections = [
            cluster_section(
                cluster,
                f"site-{number}",
                backup={"directory": str(own.state / f"backups-{number}"), "archive": {}},
            )
            for number in range(count)
        ]
        warden = own.warden(sections)

        def is_covered() -> bool:
            times = warden.page().select("archive_covered_timestamp_seconds")
            return sum(sample.value > 0 for sample in times) == count

        wait_until(is_covered, 300, "every archive has its backup", [warden], 2)
        # An archive rests when it has had no change for ten seconds.
        time.sleep(0 if lab.short else 15)
        window = 2 if lab.short else 60
        before, started = processor_seconds(warden.pid), time.monotonic()
        threads = []
        for _ in range(window):
            time.sleep(1)
            threads.append(len(os.listdir(f"/proc/{warden.pid}/task")))
        share = (processor_seconds(warden.pid) - before) / (time.monotonic() - started)
        return share, median(threads)


def measure_clusters(lab: Laboratory) -> list[Row]:
    cluster = lab.enter_context(EtcdCluster(lab.state / "etcd", Ports.pairs(ports.claim(2))))
    many = 10 if lab.short else 200
    _, few_threads = measure_idle(lab, cluster, many // 10)
    share, threads = measure_idle(lab, cluster, many)
    return [
        Row("age-clusters", f"{many} idle clusters: share of a processor", f"{share:.1%}", "", "",
            f"<= {IDLE_MAX:.0%}", share <= IDLE_MAX),
        Row("age-clusters", f"threads for {many} and {many // 10} idle clusters", f"{threads:.0f}",
            f"{few_threads:.0f}", "", f"<= {SPARE_THREADS} more",
            threads <= few_threads + SPARE_THREADS),
    ]  # fmt: skip

"""The parts of the benchmark `age` that grow with the keys and with the clusters."""

import os
import resource
import shutil
import subprocess
import time
from contextlib import closing
from statistics import median

from harness.stages import put
from harness.support import BINARY, cluster_section
from laboratory import Laboratory
from measure import Row, processor_seconds

from lab import ports
from lab.keys import Gateway
from lab.loopback import EtcdCluster, Ports
from lab.waiting import wait_until

BATCH = 2_000
# For ten times the keys. The cost of a key grows with their number, in etcd more than here.
GROWTH_MAX = {"preview of keys restore, etcd": 30, "preview of keys restore": 16}
IDLE_MAX = 0.2
# Threads come and go with the work of the moment.
SPARE_THREADS = 10


def _cost(cluster: EtcdCluster, *arguments: str) -> tuple[float, float]:
    """The processor time of etcd and of the command, each as the median of three runs."""
    costs = []
    for _ in range(3):
        etcd = processor_seconds(cluster.members[0].pid)
        own = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
        subprocess.run([BINARY, *arguments], check=True, capture_output=True)
        costs.append(
            (
                processor_seconds(cluster.members[0].pid) - etcd,
                sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - own,
            )
        )
    return median(cost[0] for cost in costs), median(cost[1] for cost in costs)


def measure_keys(lab: Laboratory) -> list[Row]:
    flags = [f"--max-txn-ops={BATCH}"]
    cluster = EtcdCluster(lab.state / "etcd", Ports.pairs(ports.claim(2)), flags=flags)
    lab.callback(shutil.rmtree, cluster.members[0].data, ignore_errors=True)
    lab.enter_context(cluster)
    connection = [f"--endpoints={cluster.endpoints[0]}", "--command-timeout=5m"]
    few = BATCH if lab.short else 100_000
    costs = []
    for begin, end in ((0, few), (few, 10 * few)):
        with closing(Gateway(cluster, cluster.members[0])) as gateway:
            for first in range(begin, end, BATCH):
                # The order of the writes is not the order of the keys.
                numbers = (n * 7_919 % 1_000_003 for n in range(first, first + BATCH))
                gateway.txn([put(f"/app/item/{n:07}".encode(), b"x" * 50) for n in numbers])
        file = lab.state / f"{end}.db"
        lab.callback(file.unlink, missing_ok=True)
        save = [BINARY, "snapshot", "save", file, *connection]
        subprocess.run(save, check=True, capture_output=True)
        restore = _cost(cluster, "keys", "restore", f"--from={file}", "--all",
                        *connection)  # fmt: skip
        costs.append((*restore, _cost(cluster, "snapshot", "diff", str(file), str(file))[1]))
    rows = []
    subjects = (*GROWTH_MAX, "snapshot diff")
    for subject, small, large in zip(subjects, *costs, strict=True):
        growth = large / max(small, 1e-3)
        most = GROWTH_MAX.get(subject)
        bound = (f"<= {most}", growth <= most) if most else ("", None)
        figure = f"{subject}: processor time for {10 * few} and {few} keys"
        rows.append(
            Row("age-keys", figure, f"{large:.2f} s", f"{small:.2f} s", f"{growth:.1f}", *bound)
        )
    return rows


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

"""One page of a real cluster against what an operator or another program would pay for less."""

import subprocess
import time

from laboratory import Laboratory
from measure import CLUSTERS_ONLY, Row, get_page, interleave, ratio
from harness.support import cluster_section

from lab.loopback import EtcdCluster
from lab.process import environment
from lab.waiting import LabError

SEQUENTIAL = 2
BARE_CALLS_MAX = 1.7
FASTER_MIN = 8


def run(lab: Laboratory) -> list[Row]:
    """Three members with TLS: a page, one etcdctl process, and two Status calls in a row."""
    cluster = lab.tls_cluster("etcd")
    calls = lab.status_calls(cluster)
    all_calls = lab.page_calls(cluster)
    warden = lab.warden([cluster_section(cluster)])

    def page_of_cluster() -> float:
        return warden.time_scrape(CLUSTERS_ONLY)

    def two_calls() -> float:
        return int(calls.ask(str(SEQUENTIAL))) / 1e9

    def its_calls() -> float:
        return int(all_calls.ask("1")) / 1e9

    def bare_answer() -> float:
        return get_page(warden.port, "/-/healthy").seconds

    page, etcdctl = interleave(
        10 if lab.short else 60, page_of_cluster, lambda: time_etcdctl(cluster)
    )
    again, status, needed, bare = interleave(
        20 if lab.short else 400, page_of_cluster, two_calls, its_calls, bare_answer
    )
    faster = ratio(etcdctl, page)
    share = ratio(again, status)
    overhead = ratio(again, needed)
    return [
        Row("scrape", "page against etcdctl endpoint status --cluster", str(page), str(etcdctl),
            f"{faster:.1f} times faster", f">= {FASTER_MIN}", faster >= FASTER_MIN),
        Row("scrape", "page against 2 Status calls, no latency", str(again), str(status),
            f"{share:.2f} of their time"),
        Row("scrape", "page against its bare calls", str(again), str(needed),
            f"{overhead:.2f} of their time", f"<= {BARE_CALLS_MAX:g}", overhead <= BARE_CALLS_MAX),
        Row("scrape", "the bare calls against 2 Status calls", str(needed), str(status),
            f"{ratio(needed, status):.2f} of their time"),
        Row("scrape", "of that, HTTP alone (/-/healthy)", str(bare)),
    ]  # fmt: skip


def time_etcdctl(cluster: EtcdCluster) -> float:
    command = ["etcdctl", "endpoint", "status", "--cluster", *cluster.client_flags()]
    started = time.perf_counter()
    done = subprocess.run(
        command, stdout=subprocess.DEVNULL, env=environment(), close_fds=False, check=False
    )
    seconds = time.perf_counter() - started
    if done.returncode != 0:
        raise LabError(f"{command[0]} failed with exit code {done.returncode}")
    return seconds

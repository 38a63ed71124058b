"""A single etcd member with a Kubernetes-like workload, and daemons configured by `init`."""

import random
import shutil
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

from harness.support import BINARY
from laboratory import Laboratory

from lab import ports
from lab.gateway import connect_local
from lab.history import Put
from lab.loopback import EtcdCluster, Ports, Warden
from lab.waiting import LabError, wait_until

WRITES_PER_SECOND = 10
NODES = 50
OBJECT_BYTES = 8_000
# The mean size of a write in a cluster of 50 nodes, and the part of it that does not compress.
UPDATE_BYTES = 950
UPDATE_NEW_BYTES = 52
TIMEOUT = 180


class Workload:
    def __init__(self, lab: Laboratory, directory: Path, megabytes: int, *flags: str) -> None:
        cluster = EtcdCluster(directory, Ports.pairs(ports.claim(2)), flags=flags)
        self.member = cluster.members[0]
        lab.callback(shutil.rmtree, self.member.data, ignore_errors=True)
        lab.enter_context(cluster)
        self._etcd = lab.enter_context(connect_local(self.member.client_port))
        self._random = random.Random(1)
        self._leases = [self._object(UPDATE_BYTES - UPDATE_NEW_BYTES) for _ in range(NODES)]
        for first in range(0, megabytes * 10**6 // OBJECT_BYTES, NODES):
            keys = (f"/registry/pods/default/{first + i}" for i in range(NODES))
            self._put({key: self._object(OBJECT_BYTES) for key in keys})

    def _object(self, size: int) -> bytes:
        return self._random.randbytes(size // 5) * 5

    def _put(self, values: dict[str, bytes]) -> int:
        puts = (Put(key.encode(), value) for key, value in values.items())
        return int(self._etcd.txn(puts, TIMEOUT)["header"]["revision"])

    def _renew(self, *nodes: int) -> int:
        values = {i: self._leases[i] + self._random.randbytes(UPDATE_NEW_BYTES) for i in nodes}
        return self._put({f"/registry/leases/kube-node-lease/{i}": values[i] for i in nodes})

    def write_in_batches(self, count: int) -> None:
        for batch in range(count // NODES):
            revision = self._renew(*range(NODES))
            if batch % 6 == 5:
                self._etcd.compact(revision - 1, TIMEOUT)

    @contextmanager
    def writing(self) -> Iterator[list[float]]:
        """Writes in real time, and collects the latencies."""
        latencies: list[float] = []
        stop = threading.Event()

        def write() -> None:
            due = time.monotonic()
            while not stop.wait(max(0, due - time.monotonic())):
                began = time.monotonic()
                self._renew(len(latencies) % NODES)
                latencies.append(time.monotonic() - began)
                due += 1 / WRITES_PER_SECOND

        with ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                yield latencies
            finally:
                stop.set()
            writer.result()

    def database_bytes(self) -> int:
        return int(self._etcd.call("maintenance/status", TIMEOUT)["dbSize"])


def _sum_of(page: str, name: str) -> float:
    lines = page.splitlines()
    return sum(float(x.split()[-1]) for x in lines if x.startswith(f"etcdwarden_{name}{{"))


class Daemon(Warden):
    """Keeps its backups under `directory`. The destination, if any, is encrypted and elsewhere."""

    def __init__(self, lab: Laboratory, load: Workload, directory: Path, copies: bool) -> None:
        self.directory = directory
        self.variant = "with a destination" if copies else "without a destination"
        log = lab.state / ("with-copies.log" if copies else "local.log")
        super().__init__(BINARY, directory / "etcd-warden.yaml", log, ports.claim(1)[0])
        flags = ["--destination=none"]
        if copies:
            destination = lab.state / "destination"
            destination.mkdir()
            lab.callback(shutil.rmtree, destination)
            flags = [f"--destination={destination}", "--encrypt"]
        flags += [f"--directory={directory}", f"--web.listen-address={self.address}"]
        self.command.output("init", f"--endpoints={load.member.client_url}", *flags)

    def metric(self, name: str) -> float:
        return _sum_of(self.scrape().text, name)

    def alert(self, now: float) -> None:
        labels = {"alertname": "EtcdWritesStalled", "severity": "critical", "backup": "true"}
        alert = {
            "status": "firing",
            "fingerprint": "1",
            "startsAt": datetime.fromtimestamp(int(now), UTC).isoformat(),
            "labels": labels | {"etcd_cluster": "local"},
        }
        token = next(self.directory.glob("*token")).read_text().strip()
        response = self.post_webhook({"version": "4", "status": "firing", "alerts": [alert]}, token)
        if response.status >= 300:
            raise LabError(f"the webhook failed: {response.text}")

    def wait_for_backup(self, since: float) -> None:
        """Waits for a backup after that time, and for the copies and the drill."""

        def is_done() -> bool:
            page = self.scrape().text
            busy = ("backup_in_progress", "backup_copy_pending", "drill_running")
            is_taken = _sum_of(page, "backup_last_success_timestamp_seconds") >= int(since)
            return is_taken and not any(_sum_of(page, name) for name in busy)

        wait_until(is_done, TIMEOUT, f"a backup {self.variant}", watch=[self], interval=0.2)

    def wait_for_drill(self) -> None:
        name = "drill_last_success_timestamp_seconds"
        wait_until(lambda: self.metric(name), TIMEOUT, "a drill", watch=[self], interval=0.5)

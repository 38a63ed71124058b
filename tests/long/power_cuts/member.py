"""Runs a single etcd member on a data directory."""

import functools
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from lab import ports
from lab.gateway import EtcdClient
from lab.process import Process
from lab.programs import etcd_programs
from lab.waiting import wait_until

NAME = "node"
START_LIMIT = 20  # a start takes under a second, but etcd hangs if its database is ahead of its WAL
# bbolt can allocate without end when its pages form a cycle.
BOUNDED = ("prlimit", f"--data={2 << 30}", "--")


@functools.cache
def _ports() -> list[int]:
    return ports.claim(2)


def client_url() -> str:
    return f"http://127.0.0.1:{_ports()[0]}"


@contextmanager
def running(version: str, data_dir: Path, *flags: str) -> Iterator[EtcdClient]:
    """Raises LabError unless etcd serves a linearizable read. Ends etcd with SIGKILL."""
    client_port, peer_port = _ports()
    argv = [
        *BOUNDED,
        etcd_programs(version)["etcd"],
        f"--name={NAME}",
        f"--data-dir={data_dir}",
        f"--listen-client-urls={client_url()}",
        f"--advertise-client-urls={client_url()}",
        f"--listen-peer-urls=http://127.0.0.1:{peer_port}",
        "--heartbeat-interval=10",
        "--election-timeout=50",
        "--unsafe-no-fsync",
        *flags,
    ]
    process = Process("etcd", argv, data_dir.with_suffix(".log"))
    client = EtcdClient("127.0.0.1", None, None, port=client_port)
    process.start()
    try:
        wait_until(client.revision, START_LIMIT, "etcd serves reads", [process], interval=0.02)
        yield client
    finally:
        client.reset()
        process.kill()

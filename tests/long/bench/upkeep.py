"""How long clients wait while every member of a cluster is defragmented, one after the other."""

import shutil

from laboratory import Laboratory
from measure import Row, Times, Tool
from proof import SEED, Timed, newest_release
from harness.support import BINARY

# isort: split
from lab import ports
from lab.loopback import EtcdCluster, Ports

MEGABYTES = 800  # with free pages, a file of about 1 GB


def run(lab: Laboratory) -> list[Row]:
    release = newest_release()
    flags = ["--quota-backend-bytes=8589934592"]
    cluster = EtcdCluster(
        lab.state / "etcd", Ports.pairs(ports.claim(6)), flags=flags, release=release
    )
    lab.callback(shutil.rmtree, lab.state / "etcd", ignore_errors=True)
    lab.enter_context(cluster)
    # Each member has a client that writes and a client that reads, as the API servers of Kubernetes.
    clients: dict[str, list[Tool]] = {
        kind: [
            lab.tool("load", endpoint.removeprefix("http://"), str(SEED + number))
            for number, endpoint in enumerate(cluster.endpoints)
        ]
        for kind in ("start", "start-reads")
    }
    clients["start"][0].ask(f"write {16 if lab.short else MEGABYTES}")
    stock = str(release.directory / "etcdctl") if release.directory else "etcdctl"
    commands = (
        Timed("ours", [str(BINARY), "defragment", "--min-free=0", *cluster.client_flags()]),
        Timed("etcdctl", [stock, "defrag", *cluster.client_flags(), "--command-timeout=10m"]),
    )
    commands[1]()  # the first defragmentation takes longer than all later ones
    waits: dict[tuple[str, str], list[float]] = {}
    for _ in range(1 if lab.short else 3):
        for command in commands:
            for kind, each in clients.items():
                for client in each:
                    client.ask(kind)
            command()
            for kind, each in clients.items():
                for client in each:
                    words = client.ask("stop").split()
                    times = [int(word) / 1e9 for word in words]
                    waits.setdefault((kind, command.name), []).extend(times)
    size = max(status["dbSize"] for status in cluster.status().values()) / 1e6
    rows = []
    for kind, name in {"start": "puts", "start-reads": "reads"}.items():
        ours, theirs = (Times(waits[kind, command.name]) for command in commands)
        longest, peer = max(ours.seconds), max(theirs.seconds)
        rows += [
            Row(
                "defragment",
                f"p99 of {name} while three members of {size:.0f} MB are defragmented",
                f"{ours.p99 * 1e3:.1f} ms",
                f"{theirs.p99 * 1e3:.1f} ms",
                f"{ours.p99 / theirs.p99:.2f}",
            ),
            Row(
                "defragment",
                f"longest of these {name}, against etcdctl defrag",
                f"{longest:.2f} s",
                f"{peer:.2f} s",
                f"{longest / peer:.2f}",
            ),
        ]
    return rows

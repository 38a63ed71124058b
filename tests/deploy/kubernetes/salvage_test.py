#!/usr/bin/env -S python3 -B
"""A single kubeadm node loses its database, and has only an older snapshot from a cron job."""

import argparse
import os
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

from harness.support import BINARY
from images import write_kubeadm_images

from lab.kubeadm import CTR, Cluster, find_running
from lab.machine import Machine
from lab.programs import etcd_programs
from lab.state import StateDirectory
from lab.waiting import LabError, wait_until

LIMIT = 600
MEMBER = "/var/lib/etcd/member"
SNAPSHOT = "/var/lib/cron.db"
PKI = "/etc/kubernetes/pki/etcd"
ETCDCTL = (
    etcd_programs("3.6")["etcdctl"],
    "--endpoints=https://127.0.0.1:2379",
    "--command-timeout=60s",
    f"--cacert={PKI}/ca.crt",
    f"--cert={PKI}/healthcheck-client.crt",
    f"--key={PKI}/healthcheck-client.key",
)


def rotate_wal(node: Machine) -> None:
    """Large deletions that match no key fill only the WAL."""
    deadline = time.monotonic() + LIMIT
    while len(list(node.path(MEMBER).glob("wal/*.wal"))) < 2:
        if time.monotonic() > deadline:
            raise LabError("etcd does not start a second WAL file")
        node.must(*ETCDCTL, "txn", text=f"\ndel {'z' * 1_400_000}\n\n\n")


def list_objects(node: Machine) -> str:
    columns = "NAME:.metadata.name,UID:.metadata.uid,DATA:.data.text"
    return node.must("kubectl", "get", "configmaps,secrets", f"--output=custom-columns={columns}")


def destroy_database(node: Machine) -> None:
    database = node.path(MEMBER) / "snap/db"
    size = database.stat().st_size
    # The running etcd keeps the old file, so the kubelet cannot restart it before the damage.
    database.unlink()
    database.write_bytes(bytes(size))
    # An older member has purged this file. With it, the WAL alone would restore everything.
    min(node.path(MEMBER).glob("wal/*.wal")).unlink()
    logs = node.path("/var/log/pods")
    before = set(logs.glob("*/etcd/*.log"))
    node.must(*CTR, "tasks", "kill", "--signal=KILL", *find_running(node, "etcd"))
    wait_until(
        lambda: set(logs.glob("*/etcd/*.log")) - before and not find_running(node, "etcd"),
        LIMIT,
        "etcd fails to restart",
        interval=1,
    )


def play(cluster: Cluster) -> None:
    [node] = cluster.machines
    rotate_wal(node)
    wait_until(lambda: "kube-root-ca.crt" in list_objects(node), LIMIT, "the controllers run")
    for name in ("before", "deleted"):
        node.must("kubectl", "create", "configmap", name, "--from-literal=text=old")
    node.must(*ETCDCTL, "snapshot", "save", SNAPSHOT)
    node.must("kubectl", "delete", "configmap", "deleted")
    node.must("kubectl", "create", "configmap", "after", "--from-literal=text=new")
    node.must("kubectl", "create", "secret", "generic", "after", "--from-literal=text=new")
    expected = list_objects(node)
    destroy_database(node)

    report = f"--report={node.logs}/report.txt"
    print(node.must("etcd-warden", "recover", f"--base={SNAPSHOT}", report, "--yes", limit=LIMIT))
    recovered = time.time()
    found = wait_until(lambda: list_objects(node), LIMIT, "the API server responds", interval=1)
    if found != expected:
        raise LabError(f"expected these objects:\n{expected}but found:\n{found}")
    wait_until(lambda: cluster.is_alive(recovered), LIMIT, "the kubelet reports", interval=1)
    print(found)


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/run --single-node", description=__doc__)
    parser.add_argument(
        "--programs",
        type=Path,
        metavar="DIR",
        help="take Kubernetes, containerd and runc from this directory instead of building them",
    )
    options = parser.parse_args()
    if os.geteuid() != 0:
        raise LabError("only root can make namespaces")
    programs = (options.programs or ROOT / "build/kubernetes/programs").resolve()
    if not options.programs:
        subprocess.run([ROOT / "tests/lab/servers/kubernetes/build", programs], check=True)

    with StateDirectory(ROOT / "build/kubernetes/single-node") as state:
        images = write_kubeadm_images(state.path, programs)
        # As on a real node, etcd is only in its image.
        path = f"{BINARY.parent}:{programs}:/usr/sbin:/usr/bin"
        with Cluster(1, state.path, programs, images, path, "", site="one") as cluster:
            play(cluster)


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"tests/run --single-node: {error}")

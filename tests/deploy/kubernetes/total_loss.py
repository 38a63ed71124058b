#!/usr/bin/env -S python3 -B
"""kubeadm clusters with encrypted Secrets lose all control plane nodes and their disks.

They recover with the command in recovery.key and with the manual's procedures. The nodes are
namespaces on this host, and have a stand-in for systemctl.
"""

import argparse
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

import balancer
import lost_single_node
import lost_three_nodes
from deploy.workloads.warden_image import write_warden_image
from harness.support import BINARY
from images import write_kubeadm_images
from lost_cluster import SETTINGS, LostCluster, tell

from lab import pods
from lab.kubeadm import Cluster, Customization
from lab.state import StateDirectory
from lab.waiting import LabError

SCENARIOS = ("three-nodes", "single-node")


@contextmanager
def start(name: str, programs: Path, minio: Path) -> Iterator[LostCluster]:
    with StateDirectory(ROOT / "build/kubernetes/total-loss" / name) as directory:
        state = directory.path
        (state / "bin").mkdir()
        shutil.copy(BINARY, state / "bin/etcd-warden")
        images = write_kubeadm_images(state, programs)
        if name == "three-nodes":
            images += [*balancer.write_images(state), write_warden_image(state)]
            size, site, scenario = 3, "lost3", lost_three_nodes.ThreeNodes
            customization = Customization(balancer.ENDPOINT, SETTINGS, lost_three_nodes.prepare)
        else:
            size, site, scenario = 1, "lost1", lost_single_node.SingleNode
            customization = Customization("", SETTINGS, lost_single_node.prepare)
        path = f"{state}/bin:{programs}:{ROOT}/build/deploy-tools:/usr/sbin:/usr/bin"
        options = {"workers": 1, "site": site, "customization": customization}
        with Cluster(size, state, programs, images, path, "", **options) as cluster:
            tell(f"{name}: the cluster is ready")
            yield scenario(cluster, state, minio)
    # The next scenario needs this space. After a failure, the nodes' disks stay for inspection.
    subprocess.run(["rm", "-rf", "--one-file-system", state], check=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/run --total-loss", description=__doc__)
    parser.add_argument("--only", choices=SCENARIOS, help="run one scenario instead of both")
    parser.add_argument(
        "--programs",
        type=Path,
        metavar="DIR",
        help="take Kubernetes, containerd and Helm from this directory instead of building them",
    )
    parser.add_argument("--minio", type=Path, metavar="FILE", help="use this MinIO binary")
    options = parser.parse_args()
    if os.geteuid() != 0:
        raise LabError("only root can make namespaces")
    pods.check_plugins()
    programs = (options.programs or ROOT / "build/kubernetes/programs").resolve()
    minio = (options.minio or ROOT / "build/stores/conda/bin/minio").resolve()
    if not options.programs:
        subprocess.run([ROOT / "tests/lab/servers/kubernetes/build", programs], check=True)
        subprocess.run([ROOT / "tests/deploy/tools/build", "--helm"], check=True)
    if not options.minio:
        subprocess.run([ROOT / "tests/lab/servers/stores/install"], check=True)

    for name in [options.only] if options.only else SCENARIOS:
        with start(name, programs, minio) as scenario:
            scenario.play()
        tell(f"{name}: passed")


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"tests/run --total-loss: {error}")

"""The StatefulSet lab's hosts: nodes, a bucket, and an operator's host with no route to pods."""

import argparse
import shutil
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

from deploy.kubernetes.images import write_kubeadm_images

from .buckets import serve_buckets
from .layouts import Bitnami, Kamaji
from .warden_image import REPOSITORY, tag_of, write_warden_image
from lab import ROOT, host, kubeadm, pods
from lab.machine import PATH, Machine

SITE = "sts"
PROGRAMS = ROOT / "build" / "kubernetes" / "programs"
TOOLS = ROOT / "build" / "deploy-tools"


@contextmanager
def boot(arguments: argparse.Namespace) -> Iterator[list[Machine]]:
    state, programs = arguments.state, arguments.programs.resolve()
    pods.check_plugins()
    images = write_kubeadm_images(state, programs)
    for layout in (Bitnami, Kamaji):
        images.append(state / f"{layout.__name__}.tar")
        layout(state).write_image(images[-1])
    with (
        kubeadm.Cluster(1, state, programs, images, f"{programs}:{PATH}", "",
                        workers=arguments.nodes - 1, site=SITE) as cluster,
        closing(host.boot("operator", f"{kubeadm.NETWORK}.2", state / "operator",
                          f"{state}/bin:{programs}:{TOOLS}:{PATH}")) as operator,
    ):  # fmt: skip
        first, kubeconfig = cluster.machines[0], state / "kubeconfig"
        shutil.copy(first.path("/etc/kubernetes/admin.conf"), kubeconfig)
        pods.admit_pods(cluster.machines, kubeconfig)
        operator.cleanup.callback(kubeadm.remove_link, kubeadm.connect(operator, SITE))
        operator.environment |= serve_buckets(first, first.address, state)
        operator.environment["KUBECONFIG"] = str(kubeconfig)
        yield [operator, *cluster.machines]


def provide_image(state: Path, nodes: Sequence[Machine]) -> str:
    """Loads an etcd-warden image into the nodes. Returns its tag."""
    tag, images = tag_of(state), ("ctr", "--namespace=k8s.io", "images")
    name = f"{REPOSITORY}:{tag}"
    if lacking := [node for node in nodes if name not in node.must(*images, "list", "--quiet")]:
        file = write_warden_image(state)
        for node in lacking:
            node.must(*images, "import", file)
    return tag

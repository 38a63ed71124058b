"""What the nodes of kubeadm.py need for the pods of applications: a network, DNS and volumes."""

import json
from collections.abc import Sequence
from pathlib import Path

from lab.machine import Machine
from lab.waiting import LabError

PLUGINS = Path("/usr/lib/cni")
DNS = "10.96.0.10"  # the address that kubeadm gives to each kubelet
VOLUMES = "/var/lib/volumes"
STORAGE_CLASS = {
    "apiVersion": "storage.k8s.io/v1",
    "kind": "StorageClass",
    "metadata": {
        "name": "local",
        "annotations": {"storageclass.kubernetes.io/is-default-class": "true"},
    },
    "provisioner": "kubernetes.io/no-provisioner",
    "volumeBindingMode": "WaitForFirstConsumer",
}


def check_plugins() -> None:
    if not (PLUGINS / "ptp").exists():
        raise LabError(f"{PLUGINS}/ptp is missing: run deploy/dependencies --containers")


def _subnet(node: Machine) -> str:
    return f"10.244.{node.address.rpartition('.')[2]}.0/24"


def add_network(node: Machine) -> None:
    ipam = {"type": "host-local", "subnet": _subnet(node), "routes": [{"dst": "0.0.0.0/0"}]}
    network = {"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp", "ipam": ipam}]}
    # containerd takes the first file.
    node.write("/etc/cni/net.d/10-pods.conflist", json.dumps(network))


def admit_pods(nodes: Sequence[Machine], kubeconfig: Path) -> None:
    """The first node has the control plane. Only the nodes have a route to the pods."""
    dns = Path(__file__).with_name("stand_ins") / "cluster-dns"
    for node in nodes:
        add_network(node)
        for other in nodes:
            if other is not node:
                node.must("ip", "route", "add", _subnet(other), "via", other.address)
        node.must("ip", "address", "add", f"{DNS}/32", "dev", "lo")
        node.spawn(node.logs / "dns.log", "env", f"KUBECONFIG={kubeconfig}", dns, DNS)
    first = nodes[0]
    first.must("kubectl", "taint", "node", first.name, "node-role.kubernetes.io/control-plane-")
    first.must("kubectl", "create", "--filename=-", text=json.dumps(STORAGE_CLASS))


def volume_path(node: Machine, claim: str) -> Path:
    """As the lab sees it."""
    return node.logs / VOLUMES[1:] / claim


def make_volume(node: Machine, namespace: str, claim: str) -> dict[str, object]:
    """Makes a directory like a new file system. Returns the PersistentVolume for this claim."""
    (volume_path(node, claim) / "lost+found").mkdir(mode=0o700, parents=True)
    is_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node.name]}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": claim},
        "spec": {
            "storageClassName": "local",
            "capacity": {"storage": "100Gi"},
            "accessModes": ["ReadWriteOnce"],
            "claimRef": {"namespace": namespace, "name": claim},
            "local": {"path": f"{VOLUMES}/{claim}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [is_node]}]}},
        },
    }

"""The installers that make etcd a static pod. The machine has no etcd and no etcdctl."""

# ruff: noqa: RUF012

import signal
from pathlib import Path
from typing import Any

import yaml

from lab.installers.base import Node
from lab.installers.common import (
    CA,
    CA_PAIR,
    CLIENT,
    SERVER,
    Flags,
    Tabular,
    as_arguments,
    as_variables,
    is_at_least,
    write_unit,
)
from lab.machine import START_LIMIT, Machine, send
from lab.sandbox import BIN, run
from lab.waiting import wait_until

METRICS_URL = "http://127.0.0.1:2381"


def release() -> str:
    """Such as "3.6.16"."""
    return run(BIN / "etcd", "--version").split()[2]


def probe(path: str) -> dict[str, Any]:
    return {"httpGet": {"host": "127.0.0.1", "path": path, "port": 2381, "scheme": "HTTP"}}


class StaticPod(Tabular):
    """The kubelet stays when etcd ends, and starts it again if its manifest is moved back in."""

    unit = "kubelet"
    programs = {"kubelet": "/usr/bin/kubelet"}
    manifests = Path("/etc/kubernetes/manifests")
    namespace = "kube-system"
    names_defaults = False

    def write_kubelet(self, machine: Machine) -> None:
        service = "ExecStart=/usr/bin/kubelet --unit=kubelet\nRestart=always\n"
        write_unit(machine, "/usr/lib/systemd/system/kubelet.service", service)

    def write_pod(
        self,
        machine: Machine,
        container: dict[str, Any],
        volumes: dict[str, tuple[str, str]],  # the path on the machine and that in the container
        annotations: dict[str, str],
        file: str = "",
    ) -> None:
        name = container["name"]
        mounts = [{"name": key, "mountPath": inside} for key, (_, inside) in volumes.items()]
        pod = {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {
                "name": name,
                "namespace": self.namespace,
                "labels": {"component": name, "tier": "control-plane"},
                "annotations": annotations,
            },
            "spec": {
                "containers": [container | {"volumeMounts": mounts}],
                "hostNetwork": True,
                "priorityClassName": "system-node-critical",
                "volumes": [
                    {"name": key, "hostPath": {"path": outside, "type": "DirectoryOrCreate"}}
                    for key, (outside, _) in volumes.items()
                ],
            },
        }
        text = yaml.safe_dump(pod, width=10_000)
        machine.write(self.manifests / (file or f"{name}.yaml"), text, 0o600)

    def is_started(self, machine: Machine) -> bool:
        """The kubelet deletes this file when it has started the pods."""
        return not machine.path(f"/run/systemd/units/{self.unit}.asked").exists()

    def stop(self, machine: Machine) -> None:
        if pid := self.pid(machine):
            send(pid, signal.SIGTERM)
            send(pid, signal.SIGCONT)
            gone = Path(f"/proc/{pid}")
            wait_until(lambda: not gone.exists(), START_LIMIT, f"etcd on {machine} ends")


class Kubeadm(StaticPod):
    """cmd/kubeadm/app/phases/etcd/local.go of Kubernetes. The other pods only open their ports."""

    name = "kubeadm"
    weight = 3
    data_dir = Path("/var/lib/etcd")
    programs = StaticPod.programs | {"ctr": "/usr/bin/ctr"}
    pki = "/etc/kubernetes/pki/etcd"
    certificates = {
        ("ca.crt", "ca.key"): CA_PAIR,
        ("server.crt", "server.key"): SERVER,
        ("peer.crt", "peer.key"): SERVER,
        ("healthcheck-client.crt", "healthcheck-client.key"): CLIENT,
        ("../apiserver-etcd-client.crt", "../apiserver-etcd-client.key"): CLIENT,
    }
    client_tls = ("ca.crt", "server.crt", "server.key")
    peer_tls = ("ca.crt", "peer.crt", "peer.key")
    fixed_flags = {"snapshot-count": "10000", "listen-metrics-urls": METRICS_URL}
    control_plane = {
        "kube-apiserver": {
            "etcd-cafile": f"{pki}/ca.crt",
            "etcd-certfile": "/etc/kubernetes/pki/apiserver-etcd-client.crt",
            "etcd-keyfile": "/etc/kubernetes/pki/apiserver-etcd-client.key",
            "etcd-servers": "https://127.0.0.1:2379",
            "secure-port": "6443",
        },
        "kube-controller-manager": {"bind-address": "127.0.0.1", "secure-port": "10257"},
        "kube-scheduler": {"bind-address": "127.0.0.1", "secure-port": "10259"},
    }

    def own_flags(self, node: Node) -> Flags:
        newer = {"initial-corrupt-check": "true", "watch-progress-notify-interval": "5s"}
        return newer if is_at_least(node, 5) else {}

    def configure(self, node: Node) -> None:
        machine = node.machine
        self.write_kubelet(machine)
        live, ready = ("/livez", "/readyz") if is_at_least(node, 5) else ("/health", "/health")
        container = {
            "name": "etcd",
            "image": f"registry.k8s.io/etcd:{release()}-0",
            "command": ["etcd", *sorted(as_arguments(self.flags(node)))],
            "livenessProbe": probe(live),
            "readinessProbe": probe(ready),
            "startupProbe": probe(ready),
            "resources": {"requests": {"cpu": "100m", "memory": "100Mi"}},
        }
        volumes = {"etcd-data": (str(self.data_dir),) * 2, "etcd-certs": (self.pki,) * 2}
        url = self.client_url(machine, node.tls)
        annotations = {"kubeadm.kubernetes.io/etcd.advertise-client-urls": url}
        self.write_pod(machine, container, volumes, annotations)
        for name, flags in self.control_plane.items():
            image, command = f"registry.k8s.io/{name}:v1.34.0", [name, *as_arguments(flags)]
            self.write_pod(machine, {"name": name, "image": image, "command": command}, {}, {})


class OpenShift(StaticPod):
    """bindata/etcd/pod.gotpl.yaml and pkg/etcdenvvar/etcd_env.go of cluster-etcd-operator.

    The pod has only the container of etcd, which sees the certificates at paths of its own.
    """

    name = "openshift"
    versions = ("3.6",)  # with etcd 3.5, the client port still served HTTP
    is_distribution = True
    data_dir = Path("/var/lib/etcd")
    namespace = "openshift-etcd"
    pki = "/etc/kubernetes/static-pod-resources/etcd-certs"
    pki_inside = "/etc/kubernetes/static-pod-certs"
    _ca = "configmaps/etcd-all-bundles/server-ca-bundle.crt"
    _serving = "secrets/etcd-all-certs/etcd-serving-{name}"
    _peer = "secrets/etcd-all-certs/etcd-peer-{name}"
    client_tls = (_ca, f"{_serving}.crt", f"{_serving}.key")
    peer_tls = (_ca, f"{_peer}.crt", f"{_peer}.key")
    certificates = {(_ca,): CA, client_tls[1:]: SERVER, peer_tls[1:]: SERVER}
    certificate_modes = (0o600, 0o600)
    as_environment = {
        "data-dir": str(data_dir),
        "quota-backend-bytes": str(8 << 30),
        "enable-pprof": "true",
        "socket-reuse-address": "true",
        "heartbeat-interval": "100",
        "election-timeout": "1000",
    }
    fixed_flags = as_environment | {
        "logger": "zap",
        "log-level": "info",
        "initial-corrupt-check": "true",
        "watch-progress-notify-interval": "5s",
        "warning-apply-duration": "200ms",
        "listen-client-urls": "https://0.0.0.0:2379",
        "listen-client-http-urls": "https://0.0.0.0:2381",
        "listen-peer-urls": "https://0.0.0.0:2380",
        "listen-metrics-urls": "https://0.0.0.0:9978",
        "metrics": "extensive",
    }

    def gateway_address(self, machine: Machine) -> tuple[str, int]:
        return machine.address, 2381

    def configure(self, node: Node) -> None:
        self.write_kubelet(node.machine)
        flags = {k: v.replace(self.pki, self.pki_inside) for k, v in self.flags(node).items()}
        names = [k for k in flags if k in self.as_environment or k.startswith("initial-cluster")]
        variables = as_variables({name: flags.pop(name) for name in ["name", *names]}) | {
            "ETCDCTL_API": "3",
            "ETCDCTL_CACERT": flags["trusted-ca-file"],
            "ETCDCTL_CERT": flags["peer-cert-file"],
            "ETCDCTL_KEY": flags["peer-key-file"],
            "ETCDCTL_ENDPOINTS": flags["advertise-client-urls"],
        }
        container = {
            "name": "etcd",
            "image": "quay.io/openshift-release-dev/ocp-v4.0-art-dev@sha256:" + "0" * 64,
            "command": ["/bin/sh", "-c", " ".join(["exec etcd", *as_arguments(flags)])],
            "env": [{"name": name, "value": value} for name, value in variables.items()],
        }
        volumes = {"cert-dir": (self.pki, self.pki_inside), "data-dir": (str(self.data_dir),) * 2}
        self.write_pod(node.machine, container, volumes, {}, "etcd-pod.yaml")

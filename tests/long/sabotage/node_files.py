"""The files without which a kubeadm control plane does not start again."""

import base64
import secrets
from pathlib import Path
from typing import Any

import yaml

from lab import credentials
from lab.machine import Machine

MANIFESTS = Path("/etc/kubernetes/manifests")
API_SERVER = MANIFESTS / "kube-apiserver.yaml"
PKI = Path("/etc/kubernetes/pki")
ENCRYPTION = Path("/etc/kubernetes/enc/encryption.yaml")


def make_encryption_config() -> str:
    key = {
        "name": secrets.token_hex(4),
        "secret": base64.b64encode(secrets.token_bytes(32)).decode(),
    }
    resource = {"resources": ["secrets"], "providers": [{"aescbc": {"keys": [key]}}]}
    kind = {"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration"}
    return yaml.safe_dump(kind | {"resources": [resource]})


class NodeFiles:
    """Completes the lab's kubeadm node, and remembers what it needs."""

    def __init__(self, host: Machine) -> None:
        self._host = host
        root = host.path("/")
        files = (each for each in host.path("/etc/kubernetes").rglob("*") if each.is_file())
        self.needed = {"/" / each.relative_to(root): each.read_text() for each in files}
        self.write(PKI / "ca.crt", credentials.CA.read_text())
        for name in ("ca.key", "sa.key"):
            self.write(PKI / name, (credentials.DIRECTORY / "ca.key").read_text())
        for name in ("admin", "kubelet", "controller-manager", "scheduler"):
            self.write(Path(f"/etc/kubernetes/{name}.conf"), "apiVersion: v1\nkind: Config\n")
        kubelet = Path("/var/lib/kubelet")
        self.write(
            kubelet / "config.yaml", f"kind: KubeletConfiguration\nstaticPodPath: {MANIFESTS}\n"
        )
        self.write(kubelet / "kubeadm-flags.env", 'KUBELET_KUBEADM_ARGS=""\n')
        self.write(kubelet / "pki/kubelet.crt", credentials.SERVER_CERT.read_text())
        self.pass_file("client-ca-file", PKI / "ca.crt")
        self.write(ENCRYPTION, make_encryption_config())
        self.pass_file("encryption-provider-config", ENCRYPTION)

    def write(self, path: Path, text: str) -> None:
        self._host.write(path, text, 0o600)
        self.needed[path] = text

    def remove(self, path: Path) -> None:
        self._host.path(path).unlink()
        del self.needed[path]

    def pass_file(self, flag: str, path: Path) -> None:
        """Gives the API server a file, and mounts its directory."""
        pod = yaml.safe_load(self.needed[API_SERVER])
        [container] = pod["spec"]["containers"]
        others = [each for each in container["command"] if not each.startswith(f"--{flag}=")]
        container["command"] = [*others, f"--{flag}={path}"]

        def replace(entries: list[Any], **fields: Any) -> None:
            entries[:] = [each for each in entries if each["name"] != flag]
            entries.append({"name": flag, **fields})

        replace(container["volumeMounts"], mountPath=str(path.parent), readOnly=True)
        replace(pod["spec"]["volumes"], hostPath={"path": str(path.parent)})
        self.write(API_SERVER, yaml.safe_dump(pod))

    def add_pod(self, name: str, path: Path, kind: str = "File") -> None:
        """Adds a static pod that mounts one file or directory."""
        mount = {"name": "config", "mountPath": f"/usr/local{path}", "readOnly": True}
        spec = {
            "hostNetwork": True,
            "containers": [{"name": name, "image": name, "volumeMounts": [mount]}],
            "volumes": [{"name": "config", "hostPath": {"path": str(path), "type": kind}}],
        }
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
        self.write(MANIFESTS / f"{name}.yaml", yaml.safe_dump(pod))

    def list_missing(self, host: Machine) -> list[str]:
        """The needed files that a host lacks, or has in an outdated version."""
        return [
            str(path)
            for path, text in self.needed.items()
            if not host.path(path).is_file() or host.path(path).read_text() != text
        ]

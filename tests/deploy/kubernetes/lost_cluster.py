"""What the scenarios of total_loss.py share: encrypted Secrets, a surviving worker, and the checks.

The worker hosts MinIO, and doubles as the workstation that keeps recovery.key and the kubeconfig.
"""

import base64
import json
import os
import re
import shutil
import time
from collections.abc import Callable
from pathlib import Path

from bucket import Bucket
from guide import add_backup_disk
from harness.runbook_pages import blocks_in

from lab import ROOT, pods
from lab.kubeadm import Cluster, find_running
from lab.machine import Machine
from lab.waiting import LabError, wait_until

RECOVERY = ROOT / "docs/recovery/lost-control-plane.md"
LIMIT = 600
HOME = "/var/lib/operator"
# Outside /etc/kubernetes, so it can only be found through the manifest.
KEY_DIRECTORY = "/var/lib/encryption"
KEY_FILE = f"{KEY_DIRECTORY}/keys.yaml"
KEYS = {name: base64.b64encode(os.urandom(32)).decode() for name in ("old", "new")}
SETTINGS = f"""\
apiServer:
  extraArgs: [{{name: encryption-provider-config, value: /keys/keys.yaml}}]
  extraVolumes: [{{name: keys, hostPath: {KEY_DIRECTORY}, mountPath: /keys}}]
"""


def tell(what: str) -> None:
    print(time.strftime("%T"), what, flush=True)


def wait(what: str, condition: Callable[[], object]) -> None:
    wait_until(condition, LIMIT, what, interval=2)
    tell(what)


def expect(what: str, expected: object, found: object) -> None:
    if expected != found:
        raise LabError(f"{what}: expected {expected!r}, but found {found!r}")


def commands_in(page: Path, heading: str) -> list[str]:
    lines = [line for block in blocks_in(page, heading) for line in block]
    expect(f"{heading} has commands", True, bool(lines))
    return lines


def use_keys(node: Machine, *names: str) -> None:
    keys = [{"name": name, "secret": KEYS[name]} for name in names]
    providers = [{"aescbc": {"keys": keys}}, {"identity": {}}]
    config = {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "EncryptionConfiguration",
        "resources": [{"resources": ["secrets"], "providers": providers}],
    }
    node.write(KEY_FILE, json.dumps(config), 0o600)


class LostCluster:
    def __init__(self, cluster: Cluster, state: Path, minio: Path) -> None:
        self.cluster, self.state = cluster, state
        self.worker = cluster.machines[-1]
        self.key_file = state / "recovery.key"
        self.kubeconfig = state / "kubeconfig"
        shutil.copy(self.nodes[0].path("/etc/kubernetes/admin.conf"), self.kubeconfig)
        self.bucket = Bucket(self.worker, state, minio)
        for node in cluster.machines:
            self._set_up(node)
        self._add_idle_coredns()
        self.run_pod("survivor")
        self.survivor = find_running(self.worker, "survivor")
        self.token = self.kubectl("create", "token", "default", "--duration=24h")

    @property
    def nodes(self) -> list[Machine]:
        return self.cluster.machines[:-1]

    def _set_up(self, node: Machine) -> None:
        node.environment |= {"AWS_EC2_METADATA_DISABLED": "true", "HOME": HOME, "TMPDIR": HOME}
        node.path(HOME).mkdir()
        add_backup_disk(node)
        # The health check of `kubeadm upgrade` runs a pod that needs an address.
        pods.add_network(node)

    def _add_idle_coredns(self) -> None:
        """`kubeadm upgrade` needs the Deployment, but the lab has no image for it."""
        config = f"--config={self.nodes[0].logs}/kubeadm.yaml"
        self.nodes[0].must("kubeadm", "init", "phase", "addon", "coredns", config)
        self.kubectl("--namespace=kube-system", "scale", "deployment/coredns", "--replicas=0")

    def shell(self, node: Machine, script: str) -> str:
        """Runs it in a shell that has the bucket's address and credentials."""
        variables = f"{self.bucket.credentials} AWS_ENDPOINT_URL={self.bucket.url}"
        return node.shell(f"exec 2>&1; export {variables}; cd\n{script}", LIMIT)

    def kubectl(self, *words: str) -> str:
        """Uses the kubeconfig from before the disaster."""
        return self.worker.out("kubectl", f"--kubeconfig={self.kubeconfig}", *words)

    def create_secret(self, name: str) -> None:
        self.kubectl("create", "secret", "generic", name, f"--from-literal=text=secret-{name}")

    def run_pod(self, name: str) -> None:
        flags = (f"--image={self.cluster.pause}", '--overrides={"spec": {"hostNetwork": true}}')
        wait_until(lambda: self.kubectl("run", name, *flags), LIMIT, f"{name} is accepted", [], 2)
        phase = ("get", "pod", name, "--output=jsonpath={.status.phase}")
        wait(f"the worker runs the pod {name}", lambda: self.kubectl(*phase) == "Running")

    def has_uploaded_archive(self, node: Machine, since: float, *curl_flags: str) -> bool:
        metrics = node.must("curl", "--fail", "--silent", *curl_flags, "127.0.0.1:12379/metrics")
        covered = re.search(r"archive_copy_covered_timestamp_seconds\{.*\} (\S+)", metrics)
        return covered is not None and float(covered[1]) > since

    @staticmethod
    def has_verified_files(status: str) -> bool:
        if not re.search("control plane +verified", status):
            raise LabError(status)  # a wait shows it when it times out
        return True

    def destroy_control_plane(self, *new_addresses: str) -> None:
        self.cluster.replace_control_plane(new_addresses)
        for node in self.nodes:
            self._set_up(node)
        self.nodes[0].write(f"{HOME}/recovery.key", self.key_file.read_text(), 0o600)
        tell("the control plane is destroyed, and the new nodes are empty")

    def find_recovery_command(self) -> str:
        [command] = re.findall(r"(?m)^#   (.*etcd-warden recover .*)", self.key_file.read_text())
        [documented] = commands_in(RECOVERY, "2. Recover")
        expect("the manual shows the key file's command", True, command.endswith(documented))
        return command

    def check_recovered(self, secrets: list[str], key: str) -> None:
        since = time.time()
        wait("the old kubeconfig works", lambda: self.kubectl("get", "--raw=/readyz"))
        found = self.kubectl("get", "secrets", "--output=jsonpath={.items[*].data.text}").split()
        texts = [base64.b64decode(each).decode() for each in found]
        expect("Secrets", [f"secret-{name}" for name in secrets], texts)
        for node in self.nodes:
            self._check_encryption(node, key)
        tell(f"the Secrets {secrets} are readable, and encrypted at rest")

        server = self.kubectl("config", "view", "--output=jsonpath={.clusters[0].cluster.server}")
        self.worker.must(
            *("curl", "--fail", "--cacert", "/etc/kubernetes/pki/ca.crt"),
            *("--oauth2-bearer", self.token, f"{server}/api"),
        )
        tell("the old service account token works")
        wait("every kubelet renews its lease", lambda: self.cluster.is_alive(since))
        wait("every node is ready", self.cluster.is_ready)
        self.run_pod(f"after-{since:.0f}")
        expect("the worker's container", self.survivor, find_running(self.worker, "survivor"))
        for node in self.nodes:
            node.must("systemctl", "is-enabled", "kubelet")
            self._check_upgrade_plan(node)

    def _check_encryption(self, node: Machine, key: str) -> None:
        restored = node.path(KEY_FILE).read_text()
        expect("keys", [key], [name for name, secret in KEYS.items() if secret in restored])
        database = node.path("/var/lib/etcd/member/snap/db").read_bytes()
        expect("etcd has ciphertext", True, f"k8s:enc:aescbc:v1:{key}:".encode() in database)
        expect("etcd has plaintext", False, b"secret-first" in database)

    def _check_upgrade_plan(self, node: Machine) -> None:
        """Without a version, kubeadm would look one up. Its health check times out after 15 s."""
        plan = 'kubeadm upgrade plan "$(kubeadm version -o short)"'
        wait(f"`kubeadm upgrade plan` passes on {node.name}", lambda: node.shell(plan))

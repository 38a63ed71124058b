#!/usr/bin/env -S python3 -B
"""A kubeadm cluster with encrypted Secrets loses its control plane node and disk, twice.

It recovers with the manual's commands: first to the latest write, and then to a backup from before
a key rotation. MinIO runs on the worker. The nodes have no systemd, so the test acts for it.
"""

import argparse
import base64
import json
import os
import re
import secrets
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / "tests" / "integration"), str(ROOT / "tests")]

from harness.runbook_pages import blocks_in
from harness.support import BINARY
from images import write_kubeadm_images

from lab.kubeadm import Cluster, boot, image_names, start_kubelet
from lab.state import StateDirectory
from lab.waiting import LabError, wait_until

SETUP = ROOT / "docs/backup/control-plane-files.md"
RECOVERY = ROOT / "docs/recovery/lost-control-plane.md"
LIMIT = 300
SITE = "lost"
API_SERVER = "/etc/kubernetes/manifests/kube-apiserver.yaml"
# Outside /etc/kubernetes, so it can only be found through the manifest.
KEY_DIRECTORY = "/var/lib/encryption"
HOME = "/var/lib/operator"
BACKUPS = "/var/lib/etcd-warden"


def wait(what: str, condition: Callable[[], object]) -> None:
    wait_until(condition, LIMIT, what, interval=2)
    print(time.strftime("%T"), what, flush=True)


def expect(what: str, expected: object, found: object) -> None:
    if expected != found:
        raise LabError(f"{what}: expected {expected!r}, but found {found!r}")


class Scenario:
    def __init__(self, cluster: Cluster, state: Path, pause: str, images: list[Path]) -> None:
        self.cluster, self.state, self.pause, self.images = cluster, state, pause, images
        self.node, self.worker = cluster.machines
        self.cleanup = ExitStack()
        self.keys = {name: base64.b64encode(os.urandom(32)).decode() for name in ("old", "new")}
        self.kubeconfig = shutil.copy(self.node.path("/etc/kubernetes/admin.conf"), state)
        self.node.path(HOME).mkdir()
        self.add_backup_disk()

    def add_backup_disk(self) -> None:
        """Backups leave 15% of a node's disk free, which the test host may not have."""
        self.node.must("mount", "--mkdir", "-t", "tmpfs", "-o", "mode=700", "own", BACKUPS)

    def kubectl(self, *words: str) -> str:
        """Uses the kubeconfig from before the disaster."""
        return self.worker.out("kubectl", f"--kubeconfig={self.kubeconfig}", *words)

    def start_bucket(self, minio: Path) -> None:
        address, password = f"{self.worker.address}:9000", secrets.token_hex(16)
        (self.state / "minio/bucket").mkdir(parents=True)
        self.worker.spawn(
            self.state / "minio.log",
            *("env", f"HOME={self.state}", "MINIO_BROWSER=off", "MINIO_UPDATE=off"),
            *("MINIO_ROOT_USER=lab", f"MINIO_ROOT_PASSWORD={password}"),
            *(minio, "server", self.state / "minio", f"--address={address}"),
        )
        health = f"http://{address}/minio/health/cluster"
        wait("MinIO is ready", lambda: self.node.run("curl", "--fail", health).code == 0)
        self.node.environment |= {
            "AWS_ACCESS_KEY_ID": "lab",
            "AWS_SECRET_ACCESS_KEY": password,
            "AWS_ENDPOINT_URL": f"http://{address}",
            "AWS_EC2_METADATA_DISABLED": "true",
            "HOME": HOME,
            "TMPDIR": HOME,
        }

    def follow(self, page: Path, heading: str) -> str:
        lines = [line for block in blocks_in(page, heading) for line in block]
        expect(f"{heading} has commands", True, bool(lines))
        output = ""
        for command in lines:
            if command == "systemctl enable --now kubelet":
                start_kubelet(self.node)
                wait("the API server is ready", lambda: self.kubectl("get", "--raw=/readyz"))
            elif command == "systemctl restart etcd-warden":
                log = self.state / "etcd-warden.log"
                self.node.spawn(log, "etcd-warden", "files", "seal", "--watch")
                self.node.spawn(log, "etcd-warden", "serve")
            elif not command.startswith("systemctl "):
                output += f"$ {command}\n" + self.node.shell(f"cd {HOME}; {command} 2>&1", LIMIT)
        print(output, flush=True)
        return output

    def use_keys(self, *names: str) -> None:
        keys = [{"name": name, "secret": self.keys[name]} for name in names]
        providers = [{"aescbc": {"keys": keys}}, {"identity": {}}]
        config = {
            "apiVersion": "apiserver.config.k8s.io/v1",
            "kind": "EncryptionConfiguration",
            "resources": [{"resources": ["secrets"], "providers": providers}],
        }
        self.node.write(f"{KEY_DIRECTORY}/keys.yaml", json.dumps(config), 0o600)

    def restart_api_server(self) -> None:
        container = {
            "name": "kube-apiserver",
            "env": [{"name": "RESTARTED", "value": str(time.time())}],
            "volumeMounts": [{"name": "keys", "mountPath": "/keys"}],
        }
        volume = {"name": "keys", "hostPath": {"path": KEY_DIRECTORY}}
        patch = json.dumps({"spec": {"containers": [container], "volumes": [volume]}})
        text = self.node.must(
            "kubectl", "patch", "--local", "-oyaml", "-f", API_SERVER, "-p", patch
        )
        flag = "    - --encryption-provider-config=/keys/keys.yaml\n"
        text = text.replace(flag, "").replace("- kube-apiserver\n", f"- kube-apiserver\n{flag}")
        running = ("crictl", "ps", "--quiet", "--name=kube-apiserver")
        old = self.node.out(*running)
        self.node.write(API_SERVER, text, 0o600)
        wait("the API server restarts", lambda: self.node.out(*running) not in (old, ""))
        wait("the API server is ready", lambda: self.kubectl("get", "--raw=/readyz"))

    def await_upload(self) -> None:
        now = time.time()

        def is_uploaded() -> bool:
            metrics = self.node.must("curl", "--silent", "127.0.0.1:12379/metrics")
            covered = re.search(r"archive_copy_covered_timestamp_seconds\{.*\} (\S+)", metrics)
            return covered is not None and float(covered[1]) > now

        wait("the archive is in the bucket", is_uploaded)
        changed = self.node.path(f"{KEY_DIRECTORY}/keys.yaml").stat().st_ctime
        since = time.strftime("%FT%T", time.gmtime(changed))
        listing = ("etcd-warden", "files", "list", "--destination=offsite", "-w=json")
        wait(
            "the files are in the bucket",
            lambda: any(each["since"] >= since for each in json.loads(self.node.must(*listing))),
        )
        status = ("etcd-warden", "status", "-w=summary")
        wait("status agrees", lambda: re.search("plane +verified", self.node.must(*status)))

    def replace_node(self) -> None:
        old = self.node
        old.close()
        shutil.rmtree(old.logs)
        self.node = boot(SITE, 1, self.state, old.environment["PATH"], self.pause)
        self.cleanup.callback(self.node.close)
        self.cluster.machines[0] = self.node
        self.node.environment = old.environment
        self.add_backup_disk()
        for image in self.images:
            self.node.must("ctr", "-n", "k8s.io", "images", "import", image, limit=LIMIT)
        self.node.write(f"{HOME}/recovery.key", (self.state / "recovery.key").read_text(), 0o600)

    def recover(self, point: str, key: str, values: list[str]) -> None:
        self.node.environment["POINT"] = point
        self.follow(RECOVERY, "2. Restore the files")
        restored = self.node.path(f"{KEY_DIRECTORY}/keys.yaml").read_text()
        expect("keys", [key], [name for name, secret in self.keys.items() if secret in restored])
        plan = self.follow(RECOVERY, "3. Restore etcd")
        expect("the plan asks for other files", False, "files extract" in plan)
        started = time.time()
        self.follow(RECOVERY, "4. Start the control plane")
        found = self.kubectl("get", "secrets", "--output=jsonpath={.items[*].data.text}").split()
        expect("Secrets", values, [base64.b64decode(each).decode() for each in found])
        wait("both kubelets report", lambda: self.cluster.is_alive(started))
        self.run_pod(f"with-{key}-key")
        self.follow(RECOVERY, "5. Resume backups")
        self.await_upload()

    def run_pod(self, name: str) -> None:
        flags = (f"--image={self.pause}", '--overrides={"spec": {"hostNetwork": true}}')
        wait(f"pod {name} is accepted", lambda: self.kubectl("run", name, *flags))
        phase = ("get", "pod", name, "--output=jsonpath={.status.phase}")
        wait("the worker runs it", lambda: self.kubectl(*phase) == "Running")

    def describe_worker(self) -> tuple[int | None, str]:
        container = self.worker.out("crictl", "ps", "--quiet", "--name=^survivor$")
        expect("the worker's first pod is running", True, bool(container))
        return self.worker.find("kubelet"), container

    def play(self) -> None:
        self.use_keys("old")
        self.restart_api_server()
        self.kubectl("create", "secret", "generic", "first", "--from-literal=text=first")
        self.run_pod("survivor")
        worker = self.describe_worker()
        token = self.kubectl("create", "token", "default", "--duration=24h")
        self.follow(SETUP, "Enable it")
        shutil.move(self.node.path("/etc/etcd-warden/recovery.key"), self.state / "recovery.key")
        self.await_upload()
        before_rotation = min(self.node.path(BACKUPS).glob("prod/2*.json")).stem

        self.use_keys("new", "old")
        self.restart_api_server()
        self.node.shell("kubectl get secrets --all-namespaces -ojson | kubectl replace -f -")
        self.use_keys("new")
        self.kubectl("create", "secret", "generic", "second", "--from-literal=text=second")
        self.await_upload()
        mismatch = self.node.run("etcd-warden", "recover", "--dry-run", f"--from={before_rotation}")
        print(mismatch.out + mismatch.err)
        expect("recover points to the old keys", True, "files extract" in mismatch.out)

        for point, key, values in (
            ("latest", "new", ["first", "second"]),
            (before_rotation, "old", ["first"]),
        ):
            self.replace_node()
            self.recover(point, key, values)
            expect("the worker's kubelet and container", worker, self.describe_worker())
            self.worker.must(
                *("curl", "--fail", "--cacert", "/etc/kubernetes/pki/ca.crt"),
                *("--oauth2-bearer", token, f"https://{self.node.address}:6443/api"),
            )
            print(f"recovered to {point}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="tests/run --total-loss", description=__doc__)
    parser.add_argument(
        "--programs",
        type=Path,
        metavar="DIR",
        help="take Kubernetes, crictl and containerd from this directory instead of building them",
    )
    parser.add_argument("--minio", type=Path, metavar="FILE", help="use this MinIO binary")
    options = parser.parse_args()
    if os.geteuid() != 0:
        raise LabError("only root can make namespaces")
    programs = (options.programs or ROOT / "build/kubernetes/programs").resolve()
    if not options.programs:
        subprocess.run([ROOT / "tests/lab/servers/kubernetes/build", programs], check=True)
    if not options.minio:
        subprocess.run([ROOT / "tests/lab/servers/stores/install"], check=True)

    with StateDirectory(ROOT / "build/kubernetes/total-loss") as state:
        images = write_kubeadm_images(state.path, programs)
        [pause] = [name for name in image_names(programs) if "/pause:" in name]
        path = f"{BINARY.parent}:{programs}:/usr/sbin:/usr/bin"
        with Cluster(1, state.path, programs, images, path, "", workers=1, site=SITE) as cluster:
            scenario = Scenario(cluster, state.path, pause, images)
            with scenario.cleanup:
                scenario.start_bucket(options.minio or ROOT / "build/stores/conda/bin/minio")
                scenario.play()


if __name__ == "__main__":
    try:
        main()
    except LabError as error:
        sys.exit(f"tests/run --total-loss: {error}")

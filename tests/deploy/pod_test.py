#!/usr/bin/env -S python3 -B
"""What the chart renders for an etcd in a StatefulSet, carried out without Kubernetes: a real etcd,
a real S3 server, and the daemon with the files and variables that the kubelet would give it."""

import os
import re
import secrets
import shutil
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Mapping
from pathlib import Path

from config_test import config_text
from support import BINARY, ROOT, Object, pod_specs, rendered, tool, values

sys.path[:0] = [str(ROOT / "tests"), str(ROOT / "tests" / "integration")]

from harness.destinations import S3, write_sections

from lab import ports
from lab.certificates import Certificates
from lab.loopback import EtcdCluster, Ports
from lab.process import Process, environment
from lab.waiting import wait_until
from lab.web import request

LIMIT = 180
Secrets = Mapping[str, Mapping[str, str]]


def setUpModule() -> None:
    tool("helm")


def shell(command: str, directory: Path) -> str:
    done = subprocess.run(command, shell=True, cwd=directory, capture_output=True, check=True)
    return done.stdout.decode()


def make_key_file(page: str, beginning: str, directory: Path) -> Path:
    """Runs the command of the manual that writes recovery.key."""
    text = (ROOT / "docs" / page).read_text()
    (command,) = re.findall(rf"^ *{beginning} .*>recovery.key$", text, re.MULTILINE)
    shell(command, directory)
    return directory / "recovery.key"


class Pod(Process):
    """The container etcd-warden. Its mounts are below `root`, and its members are on loopback."""

    def __init__(
        self, root: Path, objects: list[Object], known: Secrets, etcd: EtcdCluster
    ) -> None:
        (spec,) = pod_specs(objects)
        container = spec["containers"][0]
        self._root = root
        self._mounts = container["volumeMounts"]
        self._user = container["securityContext"]["runAsUser"] if os.geteuid() == 0 else None
        config = re.sub(
            r"https?://[-a-z]+-(\d)\.\S+\.svc\.cluster\.local:2379",
            lambda found: etcd.endpoints[int(found[1])],
            self._here(config_text(objects) or ""),
        )
        volumes = {each["name"]: each for each in spec["volumes"]}
        for mount in (each for each in self._mounts if "subPath" not in each):
            volume = volumes.get(mount["name"], {})
            files = {"etcd-warden.yaml": config} if "configMap" in volume else {}
            self._mount(root / mount["mountPath"][1:], files | self._read_secrets(volume, known))
        variables = {"HOME": "/nonexistent", "TMPDIR": str(root / "tmp")}
        variables["ETCD_WARDEN_CONFIG"] = self._here("/etc/etcd-warden/etcd-warden.yaml")
        for source in container.get("envFrom", []):
            variables |= known[source["secretRef"]["name"]]
        variables |= {each["name"]: self._here(each["value"]) for each in container.get("env", [])}
        self.working_directory = Path(self._here(container["workingDir"]))
        # The user of the container may not be able to enter the checkout.
        program = root.parent / "bin" / "etcd-warden"
        if not program.exists():
            program.parent.mkdir()
            shutil.copy(BINARY, program)
            shutil.copy(shutil.which("etcd") or "etcd", program.parent)
        variables["PATH"] = f"{program.parent}:{os.environ['PATH']}"
        as_user = []
        if self._user:
            ids = [f"--reuid={self._user}", f"--regid={self._user}", "--clear-groups"]
            as_user = ["setpriv", *ids, "--no-new-privs", "--pdeathsig=KILL"]
        for first in spec["initContainers"]:
            subprocess.run([*as_user, *map(self._here, first["command"])], check=True, umask=0o22)
        # A move stands in for the mount of a subPath.
        for mount in (each for each in self._mounts if "subPath" in each):
            (self.working_directory / mount["subPath"]).rename(self._here(mount["mountPath"]))
        self._command = [*as_user, "env", "-C", str(self.working_directory), str(program)]
        self._address = f"127.0.0.1:{ports.claim(1)[0]}"
        arguments = [
            self._here(each).replace(":12379", self._address) for each in container["args"]
        ]
        super().__init__("etcd-warden", [*self._command, *arguments], root / "log", variables)

    def _here(self, text: str) -> str:
        paths = "|".join(re.escape(each["mountPath"]) for each in self._mounts)
        return re.sub(rf"({paths})(?![-\w])", rf"{self._root}\1", text)

    @staticmethod
    def _read_secrets(volume: Object, known: Secrets) -> dict[str, str]:
        files = {}
        for source in volume.get("projected", {"sources": [volume]})["sources"]:
            if secret := source.get("secret"):
                data = known[secret.get("name") or secret["secretName"]]
                items = secret.get("items") or [{"key": key, "path": key} for key in data]
                files |= {item["path"]: data[item["key"]] for item in items}
        return files

    def _mount(self, directory: Path, files: Mapping[str, str]) -> None:
        """The user has only the group of fsGroup, and every user can change an empty volume."""
        directory.mkdir(parents=True)
        for name, text in files.items():
            (directory / name).write_text(text)
            (directory / name).chmod(0o440)
        if self._user:
            for path in (directory, *directory.iterdir()):
                os.chown(path, 0, self._user)
        directory.chmod(0o755 if files else 0o2777)

    def execute(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [*self._command, *arguments], env=self._environment, capture_output=True, text=True,
            check=False, timeout=LIMIT,
        )  # fmt: skip

    def get(self, path: str) -> str:
        return request(f"http://{self._address}{path}", timeout=30).text

    def read(self, metric: str) -> float:
        """The sum of its series."""
        found = re.findall(
            rf"^etcdwarden_{metric}{{.*}} (\S+)$", self.get("/metrics"), re.MULTILINE
        )
        return sum(map(float, found))

    def wait_for(self, metric: str, least: float = 1) -> None:
        wait_until(lambda: self.read(metric) >= least, LIMIT, f"{metric} is {least}", [self], 0.5)


class Installations(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.directory.chmod(0o755)
        self.store = self.enterContext(S3.or_skip(self.directory / "s3")).section()
        self.aws = {
            "AWS_ACCESS_KEY_ID": self.store["access_key_id"],
            "AWS_SECRET_ACCESS_KEY": self.store["secret_access_key"],
            "AWS_REGION": self.store["region"],
        }

    def make_etcd(self, members: int, certificates: Certificates | None = None) -> EtcdCluster:
        pairs = Ports.pairs(ports.claim(2 * members))
        etcd = EtcdCluster(self.directory / "etcd", pairs, certificates)
        self.addCleanup(etcd.stop)
        return etcd

    def assert_succeeded(self, done: subprocess.CompletedProcess[str]) -> None:
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def drill_from_the_bucket(self, path: str, key_file: Path) -> str:
        """As on the worst day: without the pod, its volume and its Secrets."""
        done = subprocess.run(
            [BINARY, "drill", f"--destination=s3://backups/{path}", f"--key-file={key_file}"],
            env=environment() | self.aws | {"AWS_ENDPOINT_URL": self.store["endpoint"]},
            capture_output=True, text=True, check=False, timeout=LIMIT, cwd=self.directory,
        )  # fmt: skip
        self.assert_succeeded(done)
        return done.stdout

    def test_with_a_password(self) -> None:
        password = secrets.token_hex(8)
        etcd = self.make_etcd(3)
        etcd.start()
        etcd.wait_healthy()
        etcd.etcdctl("put", "/routes/1", "a")
        etcd.etcdctl("user", "add", f"root:{password}")
        etcd.etcdctl("auth", "enable")
        etcd.user = f"root:{password}"
        key_file = make_key_file("platforms/statefulset.md", "openssl", self.directory)
        known = {
            "apisix-etcd": {"etcd-root-password": password},
            "etcd-warden-s3": self.aws,
            "etcd-warden-key": {"recovery.key": key_file.read_text()},
        }
        endpoint = f"backups.endpoint={self.store['endpoint']}"
        objects = rendered(values("application-password"), endpoint)
        # The first start has to do without the first member.
        etcd.members[0].kill()
        pod = self.enterContext(Pod(self.directory / "pod", objects, known, etcd))
        for metric in ("backup_copy_stored", "archive_copy_up", "drill_last_result"):
            pod.wait_for(metric)
        etcd.members[0].start()
        pod.wait_for("cluster_failure_tolerance")
        self.assert_succeeded(pod.execute("status"))

        etcd.etcdctl("del", "/routes/1")
        restore = ("keys", "restore", "--from=latest", "--prefix=/routes/", "--apply")
        self.assert_succeeded(pod.execute(*restore))
        self.assertEqual("a\n", etcd.etcdctl("get", "/routes/1", "--print-value-only"))
        self.assertTrue([each for each in pod.working_directory.iterdir() if each.is_file()])

        pod.stop()
        self.drill_from_the_bucket("apisix", key_file)

    def test_two_replicas_with_tls_share_one_encrypted_destination(self) -> None:
        certificates = Certificates.create(self.directory / "pki")
        etcd = self.make_etcd(1, certificates)
        key_file = make_key_file("platforms/kubernetes.md", "printf", self.directory)
        recipient = shell("age-keygen -y recovery.key", self.directory).strip()
        rclone = write_sections(self.directory / "rclone.conf", {"s3": self.store})
        known = {
            "kamaji-etcd-certs": {"ca.crt": certificates.ca.read_text()},
            "kamaji-etcd-root-client-certs": {
                "tls.crt": certificates.client_cert.read_text(),
                "tls.key": certificates.client_key.read_text(),
            },
            "rclone": {"rclone.conf": rclone.read_text()},
            "etcd-warden-key": {"recovery.key": key_file.read_text()},
        }
        objects = rendered(
            values("application-tls"), f"backups.ageRecipients={{{recipient}}}", "etcd.members=1",
            "mode=statefulset", "replicas=2",
        )  # fmt: skip
        etcd.start()
        etcd.wait_healthy()
        pods = [
            self.enterContext(Pod(self.directory / name, objects, known, etcd)) for name in "ab"
        ]
        for pod in pods:
            pod.wait_for("archive_following")
        etcd.etcdctl("put", "/both", "1")
        for pod in pods:
            pod.wait_for("backup_copy_stored")
            pod.wait_for("archive_copy_up")

        # The replica that began later goes on alone, and the bucket has its newest change.
        pods[0].stop()
        etcd.etcdctl("put", "/alone", "1")
        (status,) = etcd.status().values()
        revision = status["header"]["revision"]
        pods[1].wait_for("archive_revision", revision)
        seen = pods[1].read("archive_covered_timestamp_seconds")
        pods[1].wait_for("archive_copy_covered_timestamp_seconds", seen)
        self.assert_succeeded(pods[1].execute("backup", "verify", "--destination=offsite"))
        pods[1].stop()
        self.assertRegex(self.drill_from_the_bucket("kamaji", key_file), rf"revision {revision}\b")

    def test_the_container_for_drills_idles(self) -> None:
        (spec,) = pod_specs(rendered(values("application-tls"), "etcd.image=etcd"))
        command = spec["containers"][1]["command"]
        idle = self.enterContext(Process("etcd", command, self.directory / "gateway.log"))
        wait_until(lambda: "ready to proxy" in idle.log_text(), LIMIT, "it has started", [idle])


if __name__ == "__main__":
    unittest.main()

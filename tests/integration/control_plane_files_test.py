#!/usr/bin/env -S python3 -B
"""Backups of the control plane's files, on a host with kubeadm's layout in private namespaces."""

import base64
import gzip
import json
import os
import secrets
import shutil
import socket
import subprocess
import unittest
from pathlib import Path

from harness.destinations import AgeKey
from harness.services import STAND_INS, UNITS, ServiceTest, enter_namespaces
from harness.support import BINARY, ROOT, cluster_section, write_config

from lab import sandbox
from lab.process import Process, environment
from lab.waiting import wait_until

SERVICE_USER = 12_345
INSTALLED = Path("/run/bin/etcd-warden")
BUCKET = Path("/var/lib/bucket/prod")
SIGNING_KEY = Path("/run/manifest.key")
CA_KEY = Path("/etc/kubernetes/pki/ca.key")
KEYS = Path("/var/lib/keys/encryption.yaml")
KUBELET_LINK = Path("/var/lib/kubelet/pki/kubelet-client-current.pem")
EXTRA = Path("/var/lib/extra", "long-" * 15, "name-" * 15)
API_SERVER = """\
kind: Pod
metadata: {name: kube-apiserver}
spec:
  containers:
    - name: kube-apiserver
      image: kube-apiserver
      command: [kube-apiserver, --encryption-provider-config=/in/encryption.yaml,
                --audit-log-path=/in/audit.log]
      volumeMounts: [{name: keys, mountPath: /in}]
  volumes: [{name: keys, hostPath: {path: /var/lib/keys}}]
"""


def describe(path: Path) -> tuple[int, int, bytes]:
    return path.lstat().st_mode, path.lstat().st_uid, path.read_bytes()


def read_tree(root: Path) -> dict[Path, tuple[int, int, bytes]]:
    return {"/" / each.relative_to(root): describe(each) for each in list_files(root)}


def list_files(root: Path | str) -> list[Path]:
    return [each for each in Path(root).rglob("*") if each.is_file()]


class ControlPlaneFiles(ServiceTest):
    def setUp(self) -> None:
        super().setUp()
        socket.sethostname("cp-1")
        sandbox.run("install", "-d", "-m", "1777", "/run/tmp")
        sandbox.run("cp", "-a", "/etc", "/run/etc")
        self.mount("--bind", "/run/etc", "/etc")
        self.mount("-t", "tmpfs", "tmpfs", "/usr/local")
        self.write(INSTALLED, "")
        self.mount("--bind", BINARY, INSTALLED)
        BUCKET.parent.mkdir()
        # The files do not depend on etcd's data.
        self.cluster = self.start_cluster(self._testMethodName, size=1, is_old=False)
        self.output = ""
        self.marker = secrets.token_hex(12)
        self.age = AgeKey(Path("/run/files.key"))
        SIGNING_KEY.write_text(secrets.token_hex(32))

        pem, manifest = (
            KUBELET_LINK.with_name("1.pem"),
            "/etc/kubernetes/manifests/kube-apiserver.yaml",
        )
        self.originals = [CA_KEY, KEYS, EXTRA, pem, Path("/etc/kubernetes/admin.conf")]
        for path in self.originals:
            self.write(path, self.marker)
        self.write(Path(manifest), f"{API_SERVER}# {self.marker}\n")
        KUBELET_LINK.symlink_to(pem)
        self.originals += [Path(manifest), KUBELET_LINK]
        os.chown(EXTRA, 4321, 4321)
        EXTRA.chmod(0o440)
        self.write(KEYS.with_name("audit.log"), "not an input")
        self.write(Path("/etc/kubernetes/tmp/member/snap/db"), "kubeadm's copy of etcd")

    def mount(self, *arguments: str | Path) -> None:
        sandbox.run("mount", "--no-mtab", *arguments)
        self.addCleanup(sandbox.run, "umount", "--no-mtab", "--lazy", arguments[-1])

    def write(self, path: Path, text: str, mode: int = 0o600) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(mode)

    def call(self, *command: str | Path, codes: tuple[int, ...] = (0,)) -> str:
        variables = {"PATH": f"/run/bin:{STAND_INS}:{os.environ['PATH']}", "TMPDIR": "/run/tmp"}
        done = subprocess.run(
            command,
            env=environment() | variables,
            cwd="/run",
            capture_output=True,
            text=True,
            timeout=180,
            check=False,
        )
        self.output += done.stdout + done.stderr
        self.assertIn(done.returncode, codes, done.stdout + done.stderr)
        return done.stdout

    def use_host(self, name: str, **destination: object) -> None:
        """Switches to a host that has its own directories, and runs from cron."""
        socket.sethostname(name)
        files = {"age_recipients": [self.age.recipient], "sealed_directory": f"/run/sealed-{name}"}
        backup = {
            "directory": f"/var/lib/{name}",
            "manifest_key_file": str(SIGNING_KEY),
            "destinations": [{"name": "far", "remote": str(BUCKET), **destination}],
            "files": files,
        }
        self.config = Path("/etc/etcd-warden/etcd-warden.yaml")
        self.write(self.config, "")
        write_config(self.config, [cluster_section(self.cluster, "prod", backup=backup)])

    def back_up(self) -> str:
        for command in ("files seal", "backup take", "backup copy"):
            self.call(INSTALLED, *command.split())
        return max(BUCKET.glob("2*.json")).stem

    def extract(self, *flags: str, code: int = 0, output: str = "") -> Path:
        root = Path(output or f"/run/out-{secrets.token_hex(4)}")
        keys = (f"--key-file={SIGNING_KEY}", f"--key-file={self.age.identity}")
        places = (f"--destination={BUCKET}", f"--output={root}")
        self.call(INSTALLED, "files", "extract", *keys, *places, *flags, codes=(code,))
        return root

    def extract_keys(self, *flags: str) -> str:
        return (self.extract(*flags) / KEYS.relative_to("/")).read_text()

    def is_protected(self) -> bool:
        status = self.call(INSTALLED, "status", "-w=summary", codes=(0, 1))
        return "control plane  verified: protected:" in status

    def test_the_service_stores_the_files_only_encrypted(self) -> None:
        account = f"etcd-warden:x:{SERVICE_USER}:"
        Path("/etc/passwd").write_text(f"root:x:0:0::/:\n{account}{SERVICE_USER}::/:\n")
        Path("/etc/group").write_text(f"root:x:0:\n{account}\n")
        unit = (ROOT / "deploy/systemd/etcd-warden.service").read_text()
        unit = unit.replace("/usr/bin/etcd-warden", str(INSTALLED))
        (UNITS / "etcd-warden.service").write_text(unit)
        self.call(
            *(INSTALLED, "init", "--cluster=prod", f"--destination={BUCKET.parent}"),
            *("--control-plane-files", "--files-path=/var/lib/extra", *self.cluster.client_flags()),
        )
        self.assertFalse(self.is_protected())
        # An existing installation gets the unit this way.
        (UNITS / "etcd-warden-files.service").unlink()
        self.call(INSTALLED, "init", "--update-service")
        units = ("etcd-warden-files", "etcd-warden")
        self.addCleanup(self.call, "systemctl", "stop", *units)
        self.call("systemctl", "start", *units)
        wait_until(self.is_protected, 120, "the files are protected", interval=2)

        key = "/etc/etcd-warden/recovery.key"
        [archive] = BUCKET.glob("files/*.tar.age")
        self.call("sh", "-c", f"mkdir tar; age -d -i {key} {archive} | tar -xpf - -C tar")
        self.call(INSTALLED, "files", "extract", f"--identity={key}", "--output=local")
        for root in ("/run/tar", "/run/local"):
            self.assertEqual(
                {each: describe(each) for each in self.originals}, read_tree(Path(root))
            )

        # A parser's error could quote the file.
        self.write(Path("/etc/kubernetes/manifests/kube-scheduler.yaml"), f"kind: {self.marker}")
        wait_until(lambda: len(list(BUCKET.glob("files/*.json"))) == 2, 120, "a second version")
        self.assertFalse(self.is_protected())
        self.call(INSTALLED, "doctor", "--bundle=/run/bundle.tar.gz", codes=(0, 1, 3))
        self.call(INSTALLED, "files", "list", "-w=json")
        self.call("systemctl", "stop", *units)
        found = {
            "output": self.output.encode(),
            "bundle": gzip.decompress(Path("/run/bundle.tar.gz").read_bytes()),
        }
        for root in (BUCKET, "/var/lib/etcd-warden", "/run/etcd-warden-files"):
            self.assertTrue(list(Path(root).rglob("*.tar.age")), root)
            found |= {str(each): each.read_bytes() for each in list_files(root)}
        logs = [sandbox.LOGS / "cp-1.log", sandbox.LOGS / "cp-1-warden.log"]
        found |= {str(each): each.read_bytes() for each in logs + list_files("/run/tmp")}
        marker = self.marker.encode()
        for form in (marker, base64.b64encode(marker), marker.hex().encode()):
            self.assertEqual([], [name for name, content in found.items() if form in content])

    def test_a_mounted_file_that_was_replaced_is_not_current(self) -> None:
        self.use_host("cp-1")
        host = Path("/run/host")
        # As in a container. One old file is unlinked, one has a second link, and one is renamed.
        names = {"unlinked": KEYS, "linked": CA_KEY, "renamed": Path("/etc/kubernetes/admin.conf")}
        for name, path in names.items():
            self.write(host / name, "old")
            self.mount("--bind", host / name, path)
        (host / "second-link").hardlink_to(host / "linked")
        report = Path("/run/sealed-cp-1/prod.json")

        def list_omitted() -> list[str]:
            return json.loads(report.read_text())["version"].get("omitted", [])

        with Process("seal", [str(INSTALLED), "files", "seal", "--watch"], self.state / "seal.log"):
            wait_until(report.exists, 60, "the files are sealed")
            self.assertEqual([], list_omitted())
            (host / "renamed").rename(host / "renamed.old")
            for name in names:
                self.write(host / "new", "new")
                (host / "new").replace(host / name)
            wait_until(lambda: len(list_omitted()) == len(names), 60, "all three are reported")
        for command in ("backup take", "backup copy"):
            self.call(INSTALLED, *command.split())
        self.assertFalse(self.is_protected())
        extracted = read_tree(self.extract(code=1))
        self.assertEqual(set(self.originals) - {EXTRA, *names.values()}, set(extracted))
        self.call(INSTALLED, "files", "seal", codes=(1,))

    def test_each_host_and_backup_gets_its_own_version(self) -> None:
        backups = {}
        for host, keys in (("cp-2", "two"), ("cp-1", "old"), ("cp-1", "new")):
            self.use_host(host)
            KEYS.write_text(keys)
            backups[keys] = self.back_up()
        self.assertEqual("old", self.extract_keys(backups["old"][-8:]))
        self.assertEqual("new", self.extract_keys(backups["new"]))
        self.assertEqual("two", self.extract_keys(backups["new"], "--host=cp-2"))
        taken = json.loads((BUCKET / f"{backups['old']}.json").read_text())["created"]
        self.assertEqual("old", self.extract_keys(f"--at-time={taken}"))
        self.assertFalse(self.extract("--host=cp-3", code=1).exists())
        self.assertFalse(self.extract("--dry-run").exists())

        # As after `kubeadm reset`, which must not displace the good version.
        before = read_tree(Path("/etc/kubernetes/pki"))
        shutil.rmtree("/etc/kubernetes")
        self.back_up()
        self.extract(backups["old"], output="/", code=1)
        self.assertFalse(CA_KEY.exists())
        self.extract(output="/")
        self.assertEqual(before, read_tree(Path("/etc/kubernetes/pki")))

    def test_a_backup_gets_all_files_although_the_manifests_were_moved_aside(self) -> None:
        self.use_host("cp-1")
        self.back_up()
        manifests = Path("/etc/kubernetes/manifests")
        shutil.move(manifests, "/run/aside")
        CA_KEY.write_text("renewed")
        backup = self.back_up()
        self.assertTrue(self.is_protected())
        shutil.move("/run/aside", manifests)
        self.back_up()

        versions = json.loads(self.call(INSTALLED, "files", "list", "-w=json"))
        self.assertEqual([True, False, True], [each["complete"] for each in versions])
        expected = {each: describe(each) for each in self.originals if each != EXTRA}
        self.assertEqual(expected, read_tree(self.extract(backup)))
        for each in BUCKET.glob(f"files/{versions[0]['id']}.*"):
            each.unlink()
        self.extract(backup, code=1)

    def test_an_old_backup_is_restored_above_the_revision_of_later_ones(self) -> None:
        self.use_host("cp-1")
        old = self.back_up()
        for value in "abc":
            self.cluster.etcdctl("put", "key", value)
        # As on a new node, the plan knows only the destination.
        source = (old, f"--destination={BUCKET}", f"--key-file={SIGNING_KEY}")
        bumps = []
        for plan in (Path("/run/before.json"), Path("/run/after.json")):
            self.call(
                INSTALLED, "restore", "plan", *source, "--bump-revision=auto", "--output", plan
            )
            bumps.append(json.loads(plan.read_text())["bump_revision"]["by"])
            self.back_up()
        self.assertGreaterEqual(bumps[1], bumps[0] + 3)

    def test_changed_copies_are_rejected_and_repaired(self) -> None:
        self.use_host("cp-1", put_only=True)
        self.back_up()
        [archive], [record] = BUCKET.glob("files/*.age"), BUCKET.glob("files/*.json")
        self.call("sh", "-c", f"tar -c -T /dev/null | age -r {self.age.recipient} >{archive}")
        self.assertFalse(self.extract(code=1).exists())
        sha256 = self.call("sha256sum", archive).split()[0]
        record.write_text(json.dumps(json.loads(record.read_text()) | {"sha256": sha256}))
        self.assertFalse(self.extract(code=1).exists())
        self.call(INSTALLED, "backup", "copy")
        self.assertFalse(self.is_protected())

        self.use_host("cp-1")
        self.call(INSTALLED, "backup", "copy")
        self.assertTrue(self.is_protected())
        # The version outlives the key that first signed it.
        new_key = secrets.token_hex(32)
        SIGNING_KEY.write_text(f"{new_key}\n{SIGNING_KEY.read_text()}")
        self.back_up()
        SIGNING_KEY.write_text(new_key)
        self.assertEqual(self.marker, self.extract_keys())

    def test_a_running_kubelet_gets_no_etcd_manifest(self) -> None:
        self.use_host("cp-1")
        manifest = Path("/etc/kubernetes/manifests/etcd.yaml")
        pod = API_SERVER.replace("kube-apiserver", "etcd").replace("audit-log-path", "data-dir")
        self.write(manifest, pod)
        self.back_up()
        manifest.unlink()
        for state, code in (("activating", 1), ("inactive", 0)):
            self.write(Path("/run/bin/systemctl"), f"#!/bin/sh\necho ActiveState={state}", 0o755)
            self.extract(output="/", code=code)
            self.assertEqual(code == 0, manifest.exists())

    def test_files_are_replaced_only_while_the_kubelet_is_stopped(self) -> None:
        self.use_host("cp-1")
        self.back_up()
        KEYS.write_text("newer")
        for state, code, keys in (("active", 1, "newer"), ("inactive", 0, self.marker)):
            self.write(Path("/run/bin/systemctl"), f"#!/bin/sh\necho ActiveState={state}", 0o755)
            self.extract("--replace", output="/", code=code)
            self.assertEqual(keys, KEYS.read_text())
        self.assertEqual(["newer"], [each.read_text() for each in KEYS.parent.glob(".*")])
        self.assertRegex(self.output, "crictl stop .*kube-apiserver")

    def test_the_privileged_step_is_isolated(self) -> None:
        self.use_host("cp-1")
        for owner, mode in ((SERVICE_USER, 0o600), (0, 0o660)):
            os.chown(self.config, owner, SERVICE_USER)
            self.config.chmod(mode)
            self.call(INSTALLED, "files", "seal", codes=(1,))
            self.assertFalse(Path("/run/sealed-cp-1").exists())
        self.config.chmod(0o640)
        SIGNING_KEY.unlink()  # it needs none of the daemon's secrets
        probe = f"curl -s {self.cluster.endpoints[0]}/version >/dev/null"
        self.call("sh", "-c", probe)
        wrapper = f'#!/bin/sh\n{probe} || touch /run/offline\nexec {shutil.which("age")} "$@"'
        self.write(Path("/run/bin/age"), wrapper, 0o755)
        self.call(INSTALLED, "files", "seal")
        self.assertTrue(Path("/run/offline").exists())


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

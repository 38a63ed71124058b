#!/usr/bin/env -S python3 -B
"""`recover` on the host of a stopped distribution, where etcd-warden has never been set up.

The data is that of a real etcd. Each command sees the files of one host, and no process.
"""

import json
import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from typing import Any

from harness.support import BINARY, LabTest

# isort: split
from lab.process import Process, environment
from lab.waiting import wait_until

ADDRESS = "10.9.0.11"
PEER_URL = f"https://{ADDRESS}:2380"
MOUNTS = (
    'hostname node-1 && mount -t overlay -o "lowerdir=$0/etc:/etc" none /etc'
    ' && mount --bind "$0/var/lib" /var/lib && mount -t tmpfs none /run && exec "$@"'
)
K3S_DB = "var/lib/rancher/k3s/server/db"


def succeeds(*argv: str | Path) -> bool:
    return subprocess.run(argv, capture_output=True, check=False).returncode == 0


class StoppedDistribution(LabTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.data, cls.snapshot = cls.state / "data", cls.state / "snapshot.db"
        urls = [f"--{kind}-peer-urls={PEER_URL}" for kind in ("listen", "initial-advertise")]
        argv = ["etcd", "--name=node-1", f"--data-dir={cls.data}", "--peer-auto-tls", *urls]
        etcd = Process("etcd", [*argv, f"--initial-cluster=node-1={PEER_URL}"], cls.state / "log")
        etcd.start()
        try:
            wait_until(lambda: succeeds("etcdctl", "put", "a", "1"), 60, "a write", [etcd])
            subprocess.run(
                ["etcdctl", "snapshot", "save", cls.snapshot], check=True, capture_output=True
            )
        finally:
            etcd.kill()

    def install(self, unit: str, command: str) -> None:
        self.root = self.state / self.id()
        self.addCleanup(shutil.rmtree, self.root)
        (self.root / "var/lib").mkdir(parents=True)
        (self.root / "etc/systemd/system").mkdir(parents=True)
        (self.root / "etc/systemd/system" / unit).write_text(f"[Service]\nExecStart={command}\n")

    def issue(self, name: str, *stems: str) -> None:
        for stem in stems:
            file = self.root / stem
            file.parent.mkdir(parents=True, exist_ok=True)
            key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
            files = ["-keyout", f"{file}.key", "-out", f"{file}.crt"]
            self.assertTrue(
                succeeds("openssl", "req", "-x509", *key, *files, "-subj", f"/CN={name}")
            )

    def install_k0s(self, peer_address: str) -> None:
        self.install("k0scontroller.service", "/opt/k0s controller")
        pki = "var/lib/k0s/pki"
        self.issue("k0s", f"{pki}/etcd/ca", f"{pki}/etcd/server", f"{pki}/apiserver-etcd-client")
        self.issue(peer_address, f"{pki}/etcd/peer")

    def preview(self, *flags: str | Path) -> dict[str, Any]:
        host = ["unshare", "--mount", "--uts", "--pid", "--kill-child", "--mount-proc"]
        recover = [BINARY, "recover", "--dry-run", "--no-ssh", "-w=json", *flags]
        done = subprocess.run(
            [*host, "sh", "-c", MOUNTS, self.root, *recover],
            capture_output=True, text=True, check=False, timeout=120, env=environment(),
        )  # fmt: skip
        self.assertTrue(done.stdout, done.stderr)
        plan: dict[str, Any] = json.loads(done.stdout)
        # The only member is on this host, so its data has been inspected.
        [member] = plan["members"]
        self.assertEqual((member["name"], member["host"]), ("node-1", ""), done.stdout)
        self.assertIsNotNone(member["data"])
        return plan

    def test_a_new_k3s_host_gets_the_restore_command(self) -> None:
        self.install("k3s.service", "/opt/k3s server --cluster-init")
        plan = self.preview("--from", self.snapshot)
        self.assertEqual(plan["way"], "handover", plan)
        self.assertIn("/opt/k3s server --cluster-reset", " ".join(plan["next_steps"]))

    def test_the_newest_snapshot_of_k3s_is_suggested(self) -> None:
        self.install("k3s.service", "/opt/k3s server --cluster-init")
        directory = self.root / K3S_DB / "snapshots"
        directory.mkdir(parents=True)
        for name, written in (("a", 2), ("b", 1), ("c.part", 3)):
            os.utime(shutil.copy(self.snapshot, directory / name), (written, written))
        newest = f"/{K3S_DB}/snapshots/a"
        [refusal] = self.preview()["obstacles"]
        self.assertIn(f"--from {newest}", refusal)
        self.assertEqual(self.preview("--from", newest)["way"], "handover")

    def test_k0s_is_started_and_restored(self) -> None:
        self.install_k0s(ADDRESS)
        shutil.copytree(self.data, self.root / "var/lib/k0s/etcd")
        self.assertEqual(self.preview()["way"], "start")
        (self.root / "var/lib/k0s/etcd/member/snap/db").write_bytes(bytes(65536))
        self.assertEqual(self.preview("--from", self.snapshot)["way"], "restore")
        plan = self.preview("--from", self.snapshot, "--distribution=k0s")
        self.assertEqual(plan["way"], "handover")
        self.assertIn("etcd-snapshot.db", plan["action"])

    def test_without_its_certificate_k0s_takes_the_peer_url_from_the_data(self) -> None:
        self.install_k0s("10.9.0.99")
        shutil.copytree(self.data, self.root / "var/lib/k0s/etcd")
        self.assertEqual(self.preview()["way"], "start")
        shutil.rmtree(self.root / "var/lib/k0s/etcd")
        self.assertEqual(self.preview("--from", self.snapshot)["way"], "restore")

    def test_k0s_is_not_restored_at_a_guessed_address(self) -> None:
        self.install_k0s("10.9.0.99")
        subprocess.run(["ip", "address", "delete", f"{ADDRESS}/32", "dev", "lo"], check=True)
        self.addCleanup(succeeds, "ip", "address", "add", f"{ADDRESS}/32", "dev", "lo")
        [refusal] = self.preview("--from", self.snapshot)["obstacles"]
        self.assertIn("systemctl start k0scontroller", refusal)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped 'only root can mount'\nOK (skipped=1)")  # as unittest reports it
    elif "WARDEN_OWN_NETWORK" in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        subprocess.run(["ip", "address", "add", f"{ADDRESS}/32", "dev", "lo"], check=True)
        unittest.main()
    else:
        inside = os.environ | {"WARDEN_OWN_NETWORK": "yes"}
        os.execvpe("unshare", ["unshare", "--net", sys.executable, "-B", *sys.argv], inside)

#!/usr/bin/env -S python3 -B
"""`recover` rebuilds a cluster that has lost its quorum, and etcdctl finds every write again.

The three members are services on one host. `recover` inspects and edits that host, so the test
runs in its own namespaces. The campaign covers several hosts and ssh.
"""

import json
import shutil
import subprocess
import unittest

from harness.restores import read_all
from harness.services import ServiceTest, enter_namespaces, systemctl
from harness.support import BINARY

from lab.process import environment
from lab.waiting import wait_until


class QuorumLoss(ServiceTest):
    def test_the_cluster_is_rebuilt_from_the_surviving_member(self) -> None:
        cluster = self.start_services()
        survivor, *lost = cluster.members
        for number in range(10):
            cluster.etcdctl("put", f"/orders/{number}", str(number))
        keys, revision = read_all(cluster, member=survivor)
        for member in lost:
            systemctl("stop", member)
            shutil.rmtree(member.data / "member")

        done = self.run_recover(cluster)

        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        for member in cluster.members:
            recovered_keys, recovered_revision = read_all(cluster, member=member)
            self.assertEqual(keys, recovered_keys, member.name)
            self.assertGreater(recovered_revision, revision)
        # The two rebuilt members must form a quorum on their own.
        systemctl("stop", survivor)
        endpoints = [member.client_url for member in lost]
        wait_until(lambda: cluster.etcdctl("put", "/new", "1", endpoints=endpoints), 60, "a write")


class EtcdctlSnapshot(ServiceTest):
    """etcdctl's snapshots have no cluster ID, so only their content ties them to the backups."""

    def setUp(self) -> None:
        super().setUp()
        self.cluster = self.start_services(size=1)
        [self.member] = self.cluster.members
        self.addCleanup(systemctl, "stop", self.member)
        self.snapshot = self.cluster.directory / "cron.db"
        self.cluster.etcdctl("put", "/orders/1", "original")
        self.cluster.etcdctl("snapshot", "save", str(self.snapshot))

        self.config = self.cluster.directory / "etcd-warden.yaml"
        backup = {"directory": str(self.cluster.directory / self.id())}
        cluster = {"name": "shop", "endpoints": [self.member.client_url], "backup": backup}
        self.config.write_text(json.dumps({"clusters": [cluster]}))

    def take_backup(self, code: int = 0) -> None:
        command = [BINARY, "backup", "take", "--config.file", self.config]
        done = subprocess.run(
            command, env=environment(), capture_output=True, text=True, timeout=120, check=False
        )
        self.assertEqual(code, done.returncode, done.stderr)

    def reinstall(self) -> None:
        systemctl("stop", self.member)
        shutil.rmtree(self.member.data / "member")
        systemctl("start", self.member)
        wait_until(lambda: self.cluster.etcdctl("put", "/orders/1", "other"), 60, "a write")

    def restore(self) -> None:
        done = self.run_recover(self.cluster, "--config.file", self.config, "--from", self.snapshot)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def test_backups_continue_after_the_restore(self) -> None:
        self.cluster.etcdctl("put", "/orders/2", "later")
        self.take_backup()
        self.reinstall()
        self.restore()
        self.take_backup()

    def test_another_instance_accepts_the_restore_but_not_a_later_wipe(self) -> None:
        # Unlike the aged cluster, this one gets its ID back when it is wiped.
        self.reinstall()
        self.cluster.etcdctl("put", "/orders/2", "later")
        self.cluster.etcdctl("snapshot", "save", str(self.snapshot))
        own = self.config.read_text()
        other = own.replace(self.id(), "other-instance")
        for config in (other, own):
            self.config.write_text(config)
            self.take_backup()
        self.restore()

        self.config.write_text(other)
        loss = self.cluster.directory / "other-instance" / "loss.json"
        self.take_backup()
        self.assertFalse(loss.exists())
        self.reinstall()
        self.take_backup()
        self.assertTrue(json.loads(loss.read_text())["loss"])

    def test_other_data_with_the_same_member_ids_is_not_adopted(self) -> None:
        self.reinstall()
        self.take_backup()
        self.restore()
        self.take_backup(code=1)


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

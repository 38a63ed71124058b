#!/usr/bin/env -S python3 -B
"""`recover` rebuilds a cluster that has lost its quorum, and etcdctl finds every write again.

The three members are services on one host. `recover` inspects and edits that host, so the test
runs in its own namespaces. The campaign covers several hosts and ssh.
"""

import json
import shutil
import subprocess
import unittest
from pathlib import Path

from harness.restores import read_all
from harness.services import ServiceTest, enter_namespaces, systemctl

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

    def warden(self, *words: str) -> subprocess.CompletedProcess:
        return self.command.run(*words, f"--config.file={self.config}")

    def take_backup(self, code: int = 0) -> None:
        done = self.warden("backup", "take")
        self.assertEqual(code, done.returncode, done.stderr)

    def reports_loss(self) -> bool:
        [member] = json.loads(self.warden("status", "-w=json").stdout)
        return "data_lost" in [each["cause"] for each in member["findings"]]

    def backups(self) -> list[dict]:
        """The manifests, newest first."""
        [cluster] = json.loads(self.config.read_text())["clusters"]
        paths = sorted(Path(cluster["backup"]["directory"]).glob("2*.json"), reverse=True)
        return [json.loads(path.read_text()) for path in paths]

    def pinned(self, kind: str) -> list[str]:
        pins = [(each["id"], pin) for each in self.backups() for pin in each.get("holds", [])]
        return [backup for backup, pin in pins if pin["kind"] == kind]

    def start(self) -> None:
        systemctl("start", self.member)
        wait_until(lambda: self.cluster.etcdctl("endpoint", "health") or True, 60, "etcd starts")

    def wipe(self) -> None:
        systemctl("stop", self.member)
        shutil.rmtree(self.member.data / "member")
        self.start()

    def reinstall(self) -> None:
        self.wipe()
        self.cluster.etcdctl("put", "/orders/1", "other")

    def recover(self, *flags: str | Path) -> None:
        done = self.run_recover(self.cluster, "--config.file", self.config, *flags)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)

    def restore(self) -> None:
        self.recover("--from", self.snapshot)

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
        self.take_backup()
        self.assertFalse(self.reports_loss())
        self.reinstall()
        self.take_backup()
        self.assertTrue(self.reports_loss())

    def test_a_wipe_after_the_recovery_of_an_empty_cluster_is_data_loss(self) -> None:
        self.wipe()
        self.take_backup()
        self.cluster.etcdctl("put", "/orders/2", "later")
        self.cluster.etcdctl("snapshot", "save", str(self.snapshot))
        self.restore()
        self.assertFalse(self.reports_loss())
        self.wipe()
        self.assertTrue(self.reports_loss())
        self.take_backup()
        self.assertTrue(self.reports_loss())

    def test_only_the_instance_that_an_undo_reaches_accepts_it(self) -> None:
        own = self.config.read_text()
        other = own.replace(self.id(), "unreached")

        def back_up_both() -> None:
            for config in (other, own):
                self.config.write_text(config)
                self.take_backup()

        back_up_both()
        self.recover("--from", "latest")
        self.assertEqual(1, len(self.pinned("restore-plan")))
        back_up_both()
        self.recover("--undo")
        self.assertFalse(self.reports_loss())

        self.config.write_text(other)
        [undone, _] = self.backups()
        self.take_backup()
        self.assertTrue(self.reports_loss())
        self.warden("backup", "adopt")
        self.assertFalse(self.reports_loss())
        self.assertEqual([undone["id"]], self.pinned("old-history"))

    def test_a_manual_undo_is_recorded_next_to_the_backup(self) -> None:
        self.take_backup()
        plan = self.cluster.directory / "plan.json"
        data = f"--data-dir={self.member.data}"
        self.warden("restore", "plan", "latest", f"--output={plan}", data)
        self.assertEqual(1, len(self.pinned("restore-plan")))
        for step in (["run", f"--plan={plan}"], ["undo", data]):
            systemctl("stop", self.member)
            done = self.command.run("restore", *step)
            self.assertEqual(0, done.returncode, done.stderr)
            self.start()
            self.assertFalse(self.reports_loss())
            self.take_backup()
            self.assertFalse(self.reports_loss())

    def test_other_data_with_the_same_member_ids_is_not_adopted(self) -> None:
        self.reinstall()
        self.take_backup()
        self.restore()
        self.take_backup(code=1)


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

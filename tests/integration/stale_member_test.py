#!/usr/bin/env -S python3 -B
"""etcd 3.6 crashes when a member that Raft does not know is removed. No command may cause that."""

import re
import shlex
import shutil
import time
import unittest

from harness.services import enter_namespaces, systemctl
from harness.support import cluster_section, etcd_release, write_config
from recover_repairs_test import RepairTest

from lab.loopback import EtcdMember, Ports


class StaleMember(RepairTest):
    def setUp(self) -> None:
        """Restores two of three members with etcdctl 3.4, which keeps the third in the database."""
        super().setUp()
        old_tools = etcd_release("3.4")
        pairs = Ports.pairs(range(22379, 22385))
        cluster = self.make_cluster("etcd", pairs, release=etcd_release("3.6"))
        self.cluster = self.stop_at_the_end(cluster)
        *self.survivors, self.stale = cluster.members
        for member in cluster.members:
            self.install(member)
            systemctl("start", member)
        self.put_through_each("/before", cluster.members)
        snapshot = cluster.directory / "snapshot.db"
        cluster.etcdctl("snapshot", "save", str(snapshot), endpoints=[self.stale.client_url])
        self.flags = cluster.client_flags([each.client_url for each in self.survivors])
        # A member that is only down is not stale.
        systemctl("stop", self.stale)
        self.put_through_each("/before", self.survivors)
        self.warden("member", "remove", self.stale.name, "--dry-run", *self.flags)

        self.kill(cluster)
        listed = ",".join(f"{each.name}={each.peer_url}" for each in self.survivors)
        shutil.rmtree(self.stale.data)
        for member in self.survivors:
            shutil.rmtree(member.data)
            [token] = [each for each in member.argv if each.startswith("--initial-cluster-token")]
            old_tools.snapshot(
                *("restore", snapshot, f"--name={member.name}", f"--data-dir={member.data}", token),
                *(
                    f"--initial-cluster={listed}",
                    f"--initial-advertise-peer-urls={member.peer_url}",
                ),
            )
            systemctl("start", member)
        self.put_through_each("/after", self.survivors)
        self.keys = self.read_keys()

    def put_through_each(self, key: str, members: list[EtcdMember]) -> None:
        """A starting member votes, and can even lead, before it serves clients."""
        for member in members:
            self.put(self.cluster, key, member)

    def read_keys(self) -> set[str]:
        words = ("get", "", "--prefix", "--keys-only")
        return set(self.cluster.etcdctl(*words, endpoints=[self.survivors[0].client_url]).split())

    def run_hint(self, output: str, *flags: str) -> None:
        [hint] = re.findall(r"`(?:sudo )?\S*etcd-warden (recover[^`]*)`", " ".join(output.split()))
        self.warden(*shlex.split(hint), *flags, "--yes")

    def test_commands_refuse_and_their_hint_rebuilds_the_cluster(self) -> None:
        commands = {
            ("member", "remove", self.stale.name): 1,
            ("member", "replace", self.stale.name, "--yes"): 1,
            ("status",): 1,
            ("doctor",): 1,
            ("recover", "--yes"): 1,
        }
        for words, code in commands.items():
            output = " ".join(self.warden(*words, *self.flags, code=code).split())
            self.assertRegex(output, rf"{self.stale.name} \(\w+\) is .* unknown to Raft")
            self.assertNotIn("member remove", output)
        self.assertEqual(self.keys, self.read_keys())

        self.run_hint(output)
        self.assertEqual(self.keys, self.read_keys())
        self.put(self.cluster, "/rebuilt", self.stale)
        self.warden("member", "remove", self.stale.name, "--ignore=tolerance", *self.flags)
        self.put(self.cluster, "/removed", self.survivors[0])

    def test_an_unchecked_removal_reports_the_crash_immediately(self) -> None:
        endpoints = [each.client_url for each in self.survivors]
        section = cluster_section(
            self.cluster, endpoints=endpoints, member_metrics={"enabled": False}
        )
        config = write_config(self.cluster.directory / "no-metrics.yaml", [section])
        began = time.monotonic()
        output = self.warden("member", "remove", self.stale.name, "--config.file", config, code=1)
        self.assertLess(time.monotonic() - began, 45, "it waited for its timeout")
        self.assertIn("stopped accepting connections", " ".join(output.split()))

        # This cluster has written no Raft snapshot yet, so every start would crash again.
        self.run_hint(output, f"--gone={self.stale.name}")
        self.assertLessEqual(self.keys, self.read_keys())
        self.put(self.cluster, "/rebuilt", self.survivors[0])


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

#!/usr/bin/env -S python3 -B
"""`restore run --kubeadm` on nodes whose etcd joined as a learner, as kubeadm does it, with an etcd
that never corrects this in its database. tests/run --kubernetes --etcd 3.5.19 does it for real.
"""

import unittest
from functools import partial

import kubeadm_test as kubeadm
from harness.restores import place_flags

# isort: split
from lab import ports
from lab.loopback import EtcdCluster, Ports
from lab.waiting import wait_until


class Learners(kubeadm.Kubeadm):
    minor = "3.5"
    version = "3.5.19"

    def make_joined_cluster(self) -> EtcdCluster:
        """Three members that have voted, and are stopped."""
        cluster = self.make_cluster("joined", certificates=self.certificates)
        with cluster:
            for name, pair in zip(("etcd-2", "etcd-3"), Ports.pairs(ports.claim(4)), strict=True):
                member = cluster.add_member(name, pair, learner=True)
                member.start()
                rows = cluster.etcdctl("member", "list").splitlines()
                [row] = [row for row in rows if member.peer_url in row]
                promote = partial(cluster.etcdctl, "member", "promote", row.partition(",")[0])
                wait_until(promote, 30, f"{name} votes", [member], 0.2)
                cluster.members.append(cluster.added.pop())
                cluster.wait_healthy()
        return cluster

    def test_every_node_is_restored(self) -> None:
        cluster = self.make_joined_cluster()
        nodes = self.enterContext(kubeadm.Nodes(cluster))
        nodes.wait_healthy()
        for key, value in kubeadm.KEYS.items():
            cluster.etcdctl("put", key, value)
        snapshot, file = cluster.directory / "s.db", cluster.directory / "plan.json"
        self.command.output("snapshot", "save", snapshot, *cluster.client_flags())
        cluster.etcdctl("put", "key/late", "is lost")
        plan, _ = self.make_plan(snapshot, file, *place_flags(cluster.members))
        planned = {each["name"]: each["peer_urls"] for each in plan["cluster"]["members"]}
        self.assertEqual({each.name: [each.peer_url] for each in cluster.members}, planned)
        for run in [self.begin(node, file, kubeadm.TIMEOUT) for node in nodes.all]:
            self.end(run)
        self.assert_restored(nodes)


def load_tests(
    _loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    """Without those of the other file."""
    return unittest.TestSuite([Learners("test_every_node_is_restored")])


if __name__ == "__main__":
    unittest.main()

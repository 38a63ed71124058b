#!/usr/bin/env -S python3 -B
"""Is a cluster that is restored as of an earlier revision the cluster of that moment?"""

import json
import random
import unittest
from pathlib import Path
from typing import Any

from harness.leftovers import drop_databases
from harness.restores import RestoreTest, ask, hashes_at, place_flags, read_all, start_flag, tool_of
from harness.stages import delete, put
from harness.versions import for_every_minor

from lab import ports
from lab.keys import Gateway
from lab.loopback import EtcdCluster, Ports

KEYS = 60
STEPS = 300
HOUR = 3_600
SAMPLES = 6
# Elections within a fraction of a second: nothing here is about time.
FLAGS = ("--heartbeat-interval=50", "--election-timeout=500")


class Moments(RestoreTest):
    """One snapshot, and what its cluster answered for many revisions before it."""

    snapshot: Path
    compacted: int
    newest: int
    leased: int  # a revision with a key whose lease ended later
    hashes: dict[int, int]  # HashKV by revision

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.random = random.Random(25)
        cls.cluster = cls.start_cluster("living", 1, flags=FLAGS, release=cls.release)
        gateway = Gateway(cls.cluster, cls.cluster.members[0])
        cls.change(gateway, 100)
        cls.compacted = cls.change(gateway, 1)
        cls.change(gateway, 20)
        gateway.compact(cls.compacted)
        cls.change(gateway, STEPS // 2)
        lease = gateway.grant_lease(HOUR)
        cls.leased = gateway.txn([put(b"leased", b"value", lease)])
        ask(cls.cluster, "lease", "revoke", f"{int(lease):x}")
        cls.newest = cls.change(gateway, STEPS // 2)
        gateway.close()
        # etcd 3.4 does not hash the revision of the compaction.
        asked = {cls.leased, *range(cls.compacted + 1, cls.newest, 10), cls.newest}
        cls.hashes = {revision: cls.hash_at(revision) for revision in sorted(asked)}
        cls.snapshot = cls.state / "snapshot.db"
        ask(cls.cluster, "snapshot", "save", str(cls.snapshot))

    @classmethod
    def hash_at(cls, revision: int) -> int:
        [found] = hashes_at(cls.cluster, revision)
        return found

    @classmethod
    def change(cls, gateway: Gateway, steps: int) -> int:
        """Transactions of puts, some with leases, and deletions; the last revision."""
        chance = cls.random
        leases = [gateway.grant_lease(HOUR) for _ in range(2)] + ["0"] * 6
        revision = 0
        for _ in range(steps):
            names = [b"lab/%02d" % number for number in chance.sample(range(KEYS), 4)]
            # A deletion of what is not there would change nothing.
            operations = [put(names.pop(), b"%d" % chance.randrange(1_000), chance.choice(leases))]
            for name in names[: chance.randrange(4)]:
                written = put(name, b"v" * chance.randrange(50), chance.choice(leases))
                operations.append(written if chance.random() < 0.6 else delete(name))
            revision = gateway.txn(operations)
        return revision

    def plan(
        self, name: str, revision: int, *more: str
    ) -> tuple[EtcdCluster, Path, dict[str, Any]]:
        """A cluster to restore to, not started, and the plan for it."""
        cluster = self.make_cluster(name, Ports.pairs(ports.claim(2)), flags=FLAGS)
        [member] = cluster.members
        flags = [
            f"--{flag}={start_flag(member, flag)}"
            for flag in ("initial-cluster", "initial-cluster-token")
        ]
        file = cluster.directory / "plan.json"
        made, _ = self.make_plan(
            self.snapshot, file, f"--etcd-version={self.minor}", f"--at-revision={revision}",
            *flags, *place_flags(cluster.members), *more,
        )  # fmt: skip
        return cluster, file, made

    def test_the_restored_cluster_is_that_of_the_moment(self) -> None:
        sample = random.Random(self.minor).sample(sorted(self.hashes), SAMPLES)
        for revision in {self.compacted, self.leased, self.newest, *sample}:
            with self.subTest(revision=revision):
                self.assert_restored(revision)

    def assert_restored(self, revision: int) -> None:
        cluster, file, plan = self.plan(f"at-{revision}", revision)
        if revision in self.hashes:
            planned = plan.get("moment", plan["snapshot"])
            self.assertEqual(self.hashes[revision], planned["hash"])
        self.run_plan(file, cluster.members[0].name)
        expected, _ = read_all(self.cluster, revision)
        with cluster:
            self.assertEqual((expected, revision), read_all(cluster))
            if revision in self.hashes:
                self.assertEqual({self.hashes[revision]}, hashes_at(cluster, revision))
            # One member has none to compare its hash with.
            unchecked = ["hash"] + ([] if revision in self.hashes else ["snapshot-hash"])
            code, checks = self.check(cluster, file)
            self.assertEqual(0, code, checks)
            found = {name for name, each in checks.items() if each["result"] == "not checked"}
            self.assertLessEqual(found, set(unchecked), checks)
            earlier = max(self.compacted, revision - 7)
            before, _ = read_all(self.cluster, earlier)
            self.assertEqual((before, revision), read_all(cluster, earlier))
            ask(cluster, "put", "next", "value")
            self.assertEqual(revision + 1, read_all(cluster)[1])
        drop_databases(cluster.directory)

    def test_a_key_whose_lease_has_ended_can_be_written(self) -> None:
        """Without a record of the lease, etcd would crash now and at each start."""
        cluster, file, plan = self.plan("leased", self.leased)
        self.assertGreaterEqual(plan["moment"]["ended_leases"], 1)
        self.run_plan(file, cluster.members[0].name)
        with cluster:
            ask(cluster, "put", "leased", "written", "--ignore-lease")
            [member] = cluster.members
            member.kill()
            cluster.start()
            cluster.wait_healthy()
            found = json.loads(ask(cluster, "get", "leased", "-w", "json"))
            self.assertEqual(2, found["kvs"][0]["version"])
            self.assertGreater(found["kvs"][0]["lease"], 0)

    def test_revisions_can_be_raised_above_the_snapshot(self) -> None:
        by = self.newest - self.leased + 1_000
        cluster, file, _ = self.plan("raised", self.leased, f"--bump-revision={by}")
        self.run_plan(file, cluster.members[0].name)
        expected, _ = read_all(self.cluster, self.leased)
        with cluster:
            self.assertEqual((expected, self.newest + 1_000), read_all(cluster))
            self.assert_check_passes(cluster, file, "hash", "snapshot-hash")

    def test_what_cannot_be_restored_is_refused(self) -> None:
        bounds = rf"\b{self.compacted}\D+{self.newest}\b"
        for revision in (self.compacted - 1, self.newest + 1):
            done = self.restore("plan", self.snapshot, f"--at-revision={revision}")
            self.assert_refused(done, 1)
            self.assertRegex(done.stderr, bounds)
        cluster, file, _ = self.plan("by-tool", self.leased)
        tool = f"--with-tool={tool_of(self.release)}"
        done = self.restore("run", f"--plan={file}", "--member=etcd-1", tool)
        self.assert_refused(done, 1, "--with-tool")
        self.assertFalse(cluster.members[0].data.exists())


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Moments])


if __name__ == "__main__":
    unittest.main()

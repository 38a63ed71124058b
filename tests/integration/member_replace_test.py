#!/usr/bin/env -S python3 -B
"""Does `member replace` bring back members of kubeadm nodes whose data is lost, while clients write?

A stand-in kubelet runs real etcd of whatever the manifests say.
"""

import json
import shutil
import subprocess
import unittest
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import partial
from pathlib import Path

import kubeadm_test as kubeadm
from harness.support import BINARY
from harness.versions import VersionTest, for_every_minor
from harness.writers import Writer

# isort: split
from lab import ports
from lab.certificates import Certificates
from lab.keys import Gateway
from lab.loopback import Ports
from lab.machine import child_of
from lab.process import environment
from lab.waiting import wait_until
from lab.web import request

TIMEOUT = "--timeout=60s"
STEPS = ("begun", "saved", "removing", "removed", "moved", "added", "started", "promoted", "done")


class ReplaceTest(VersionTest):
    certificates: Certificates

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.certificates = Certificates.create(cls.state / "pki")

    def start(self, name: str, is_old: bool = False) -> kubeadm.Nodes:
        """In an old cluster, a member that starts without data founds a cluster with other ids.
        `member replace` does not recognize this as a loss, so tests of a loss need a young one."""
        pairs = Ports.pairs(ports.claim(6))
        cluster = self.make_cluster(name, pairs, self.certificates, ["--snapshot-count=50"])
        nodes = self.enterContext(kubeadm.Nodes(self.aged(cluster) if is_old else cluster))
        nodes.wait_healthy()
        with closing(Gateway(cluster, cluster.members[0])) as gateway:
            for number in range(100):
                gateway.put(f"key/{number}", b"x" * 1000)
        return nodes

    def stop_and_wipe(self, node: kubeadm.Node) -> None:
        (node.manifests / "etcd.yaml").rename(node.directory / "etcd.yaml")
        # etcd closes its ports before it has finished writing.
        wait_until(lambda: not child_of(node.kubelet.pid, "etcd"), 20, f"{node.name} has exited")
        shutil.rmtree(node.member.data / "member")

    def lose_data(self, node: kubeadm.Node) -> None:
        """The disk is new: the kubelet starts an etcd without data again and again."""
        self.stop_and_wipe(node)
        (node.directory / "etcd.yaml").rename(node.manifests / "etcd.yaml")

    def flags(self, nodes: kubeadm.Nodes, node: kubeadm.Node) -> list[str]:
        others = [each.member.client_url for each in nodes.all if each is not node]
        return [
            "member", "replace", node.name, f"--manifests-dir={node.manifests}", "--yes",
            TIMEOUT, *nodes.cluster.client_flags(others),
        ]  # fmt: skip

    def assert_replaced(self, nodes: kubeadm.Nodes, node: kubeadm.Node, before: str) -> None:
        nodes.wait_healthy()
        rows = json.loads(nodes.cluster.etcdctl("member", "list", "-w", "json"))["members"]
        self.assertEqual({each.name for each in nodes.all}, {row["name"] for row in rows})
        self.assertFalse([row for row in rows if row.get("isLearner")])
        [now] = [f"{row['ID']:x}" for row in rows if row["name"] == node.name]
        self.assertNotEqual(before, now)
        journal = json.loads(Path(f"{node.member.data}.replace.json").read_text())
        self.assertEqual("done", journal["step"])
        self.assertTrue(Path(journal["snapshot"]).exists())
        manifest = (node.manifests / "etcd.yaml").read_text()
        self.assertIn("--initial-cluster-state=existing", manifest)
        self.assertEqual([], list(node.directory.glob("etcd-warden-restore-*")))

    def leader(self, nodes: kubeadm.Nodes) -> str:
        return nodes.cluster.leader(nodes.cluster.members).name

    def id_of(self, nodes: kubeadm.Nodes, node: kubeadm.Node) -> str:
        rows = json.loads(nodes.cluster.etcdctl("member", "list", "-w", "json"))["members"]
        return next(f"{row['ID']:x}" for row in rows if row["name"] == node.name)

    def kill_and_resume(self, steps: Sequence[str]) -> None:
        nodes = self.start("killed")
        node = nodes.all[0]
        before = self.id_of(nodes, node)
        self.lose_data(node)
        journal = Path(f"{node.member.data}.replace.json")
        data = node.member.data

        def has_recorded(step: str) -> bool:
            last = json.loads(journal.read_text())["step"] if journal.exists() else "begun"
            return STEPS.index(last) >= STEPS.index(step)

        def is_set_to_join() -> bool:
            held = node.directory.glob("etcd-warden-restore-*/etcd.yaml")
            return any("--initial-cluster-state=existing" in each.read_text() for each in held)

        # These changes are made before the journal records their step.
        effects = {
            "saved": [lambda: any(data.parent.glob("*.before-replace-*"))],
            "removing": [lambda: not (node.manifests / "etcd.yaml").exists(), is_set_to_join],
            "moved": [lambda: any(data.glob("member.replaced-*"))],
        }
        for step in steps:
            is_recorded = partial(has_recorded, step)
            for effect in effects.get(step, []):
                self.kill_when(self.flags(nodes, node), is_recorded, effect)
            self.kill_when(self.flags(nodes, node), is_recorded)
        begun = json.loads(journal.read_text())
        if begun["step"] != "done":
            done = self.command.run(*self.flags(nodes, node), timeout=120)
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)
            self.assertEqual(begun["started"], json.loads(journal.read_text())["started"])
        self.assertTrue(any(data.glob("member.replaced-*")))
        self.assert_replaced(nodes, node, before)

    def kill_when(self, arguments: Sequence[str], *conditions: Callable[[], bool]) -> None:
        """Runs the command until one of the conditions holds."""

        def is_due() -> bool:
            return any(condition() for condition in conditions)

        if is_due():  # a late kill lets the command finish the next step too
            return
        with subprocess.Popen(
            [str(BINARY), *arguments], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, env=environment(),
        ) as run:  # fmt: skip
            try:
                wait_until(lambda: is_due() or run.poll() is not None, 90, "a step", interval=0.002)
            finally:
                run.kill()
            output, _ = run.communicate(timeout=600)
        self.assertTrue(is_due(), output)


class MemberReplace(ReplaceTest):
    def test_each_member_in_turn_under_load(self) -> None:
        nodes = self.start("in-turn")
        with Writer(nodes.cluster, timeout=2) as writer:
            for node in sorted(nodes.all, key=lambda each: each.name == self.leader(nodes)):
                before = self.id_of(nodes, node)
                self.lose_data(node)
                plan = self.command.run(*self.flags(nodes, node), "--plan")
                self.assertEqual(0, plan.returncode, plan.stderr)
                self.assertIn(f"etcdctl member remove {before}", plan.stdout)
                done = self.command.run(*self.flags(nodes, node), timeout=120)
                self.assertEqual(0, done.returncode, done.stdout + done.stderr)
                self.assert_replaced(nodes, node, before)
        self.assertTrue(writer.written)
        self.assertEqual(set(), writer.lost(), "etcd had taken these writes")

    def test_a_leader_with_other_data(self) -> None:
        nodes = self.start("different", is_old=True)
        node = next(each for each in nodes.all if each.name == self.leader(nodes))
        before = self.id_of(nodes, node)
        healthy = self.command.run(*self.flags(nodes, node))
        self.assertEqual(1, healthy.returncode, healthy.stdout)
        self.assertIn("--force", healthy.stderr)
        database = node.member.data / "member" / "snap" / "db"
        # Nobody writes near it, so that its page stays where it is.
        value = b"y" * 1000
        nodes.cluster.etcdctl("put", "key/0", value.decode())
        wait_until(lambda: value in database.read_bytes(), 10, "the value is on the disk")
        with database.open("r+b") as file:
            content = file.read()
            file.seek(content.index(value))
            file.write(b"z")
        # As etcd does when it finds the difference. It then refuses all reads and writes.
        body = {"action": "ACTIVATE", "memberID": str(int(before, 16)), "alarm": "CORRUPT"}
        answer = request(
            f"{node.member.client_url}/v3/maintenance/alarm", "POST", json.dumps(body).encode(),
            trust=self.certificates.client_context(),
        )  # fmt: skip
        self.assertEqual(200, answer.status, answer.text)
        done = self.command.run(*self.flags(nodes, node), "-w=json", timeout=120)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertEqual("inconsistent", json.loads(done.stdout)["diagnosis"])
        # Only the leadership transfer names the old member and then another one.
        self.assertRegex(done.stderr, rf"\({before}\) .*etcd-\d \([0-9a-f]+\)")
        self.assertEqual("", nodes.cluster.etcdctl("alarm", "list"))
        self.assert_replaced(nodes, node, before)

    def test_not_while_another_member_is_away(self) -> None:
        nodes = self.start("two-away")
        first, second, _ = nodes.all
        for node in (first, second):  # a restarted etcd without data can vote for a moment
            self.stop_and_wipe(node)
        (first.directory / "etcd.yaml").rename(first.manifests / "etcd.yaml")
        done = self.command.run(*self.flags(nodes, first), "--command-timeout=2s")
        self.assertEqual(1, done.returncode, done.stdout)
        # The advice depends on whether the empty member votes at this moment.
        self.assertIn("quorum", done.stderr)
        self.assertFalse(Path(f"{first.member.data}.replace.json").exists())


# After each kill, the next run waits ten seconds for the lock. Two classes can wait concurrently.
class EarlyKills(ReplaceTest):
    def test_killed_after_every_step_before_the_removal(self) -> None:
        self.kill_and_resume(STEPS[1 : STEPS.index("removed")])


class LateKills(ReplaceTest):
    def test_killed_after_every_step_from_the_removal_on(self) -> None:
        self.kill_and_resume(STEPS[STEPS.index("removed") : -1])


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [MemberReplace, EarlyKills, LateKills])


if __name__ == "__main__":
    unittest.main()

"""`recover` hands a state to the distributions, and `init` works on nodes that hinder it."""

import hashlib
import json
import re
import shutil
import unittest
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from lab import runner
from lab.cluster import Cluster
from lab.faults.members import LinkCut, MemberPaused
from lab.gateway import LONG_TIMEOUT
from lab.installation import Installation
from lab.machine import START_LIMIT, Result
from lab.report import Report
from lab.runner import Scenario
from lab.sandbox import BIN, TOP, run
from lab.waiting import wait_until
from lab.world import World
from long.campaign.undo_test import BEFORE, LOST, put, read_keys

COPIED_ETCD = "/usr/local/libexec/etcd-warden/etcd"
COMMANDS = {
    "k3s": "m1: /usr/local/bin/k3s server --cluster-reset --cluster-reset-restore-path=/var/tmp/",
    "k0s": "m1: etcd-warden recover --from /var/tmp/etcd-restore-",
    "openshift": "m3: /usr/local/bin/disable-etcd.sh",
    "talos": "bootstrap --recover-from=/var/tmp/etcd-restore-",
}


def expect(report: Report, result: Result, code: int, *words: str) -> None:
    is_correct = result.code == code and all(each in result.out + result.err for each in words)
    report.judge("answer", None if is_correct else f"expected {code} and {words}: {result}")


def digest_data(cluster: Cluster) -> dict[Path, str]:
    """Of the members that are stopped."""
    stopped = [each for each in cluster.members if not each.pid()]
    files = [file for each in stopped for file in each.data.rglob("*") if file.is_file()]
    return {file: hashlib.md5(file.read_bytes()).hexdigest() for file in files}


@dataclass(frozen=True)
class Handover(Scenario):
    """etcdutl takes the place of the distribution, which restores with the same code."""

    distribution: str
    installation: Installation
    survivor: str  # what is left of the first member: "runs", "stopped" or "nothing"

    @property
    def title(self) -> str:
        return f"handover to {self.distribution}"

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        cluster, [warden] = world.cluster, world.wardens
        first, *others = cluster.members
        expect(report, warden.set_up(), 0)
        put(first, BEFORE)
        expect(report, warden.run("backup", "take"), 0)
        put(first, LOST)
        revision = cluster.revision()
        recover = ["recover", "--timeout=60s"]
        if self.distribution == "talos":
            recover += ["--distribution=talos", "--ssh-config=/tmp/closed"]
            warden.machine.write("/tmp/closed", "ProxyCommand false\n")
            # On the operator's machine, only the file knows the members.
            expect(report, warden.run("snapshot", "save", "/tmp/talos.db"), 0)
            alone = ["--endpoints=127.0.0.1:1", "--from=/tmp/talos.db", "--dry-run"]
            expect(report, warden.run(*recover, *alone), 0, "Talos")
        elif self.distribution == "k0s":
            expect(report, warden.run(*recover, "--dry-run"), 0, "\nREADY  m3:")
            expect(report, warden.run("member", "replace", "m3", "--dry-run"), 1, "help k0s")
            others[0].stop()
            expect(report, warden.run(*recover, "--yes"), 0, "Start m2")
            expect(report, warden.run(*recover, "--yes", "--from=latest"), 0, "Compare the cluster")
            expect(report, warden.run(*recover, "--yes", "--undo"), 0)
            recover.append("--distribution=k0s")
        for member in cluster.members if self.survivor == "nothing" else others:
            member.erase()
            shutil.rmtree(member.data)
        if self.survivor == "stopped":
            first.kill()
        before = digest_data(cluster)
        result = warden.run(*recover, "--yes", "-w=json")
        expect(report, result, 0, '"way": "handover"', COMMANDS[self.distribution])
        report.judge("no-harm", None if digest_data(cluster) == before else "the data has changed")

        [file] = re.findall(r"/\S+\.db", json.loads(result.out)["action"])
        copy = Path(shutil.copy(warden.machine.path(file), TOP / "handed-over.db"))
        raised = json.loads(run(BIN / "etcdutl", "snapshot", "status", copy, "-w=json"))["revision"]
        cluster.restore_with_etcdutl(copy, "of-the-distribution")
        cluster.start()
        wanted = {BEFORE} if self.survivor == "nothing" else {BEFORE, LOST}
        found = (read_keys(others[0]), cluster.revision() >= raised > revision)
        report.judge("restored", None if found == (wanted, True) else f"{found}")
        [new_id] = set(re.findall(r"--cluster-id (\w+)", warden.run("backup", "take").err))
        expect(report, warden.run("backup", "adopt", "--cluster-id", new_id), 0)
        expect(report, warden.run("backup", "take"), 0)


@dataclass(frozen=True)
class OldNode(Scenario):
    title = "a node of kubeadm with an old systemd"
    installation = Installation(1, "3.5", installer="kubeadm", tls=True, destination="none")

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        [member], [warden] = world.cluster.members, world.wardens
        machine = warden.machine

        def fail_without_traces(destination: str, cause: str) -> None:
            listing = ["find", "/etc", "/usr/local", "/var/lib/etcd-warden", "-not", "-name", ".*"]
            before = set(machine.must(*listing).split())
            flags = [f"--destination={destination}", "--rclone-config=/tmp/rclone.conf"]
            expect(report, warden.run("init", *flags), 1, cause)
            left = set(machine.must(*listing).split()) ^ before
            report.judge("no-harm", f"`init` has left {left}" if left else None)

        machine.write("/run/systemd/version", "239")
        machine.write("/tmp/rclone.conf", "[far]\ntype = local\n")
        fail_without_traces("far:/proc/closed", "destination offsite")
        machine.must("install", "-d", "-m", "700", warden.files)
        fail_without_traces("none", str(warden.files))
        machine.must("rmdir", warden.files)

        expect(report, warden.set_up(), 0, str(COPIED_ETCD))
        warden.start()
        wait_until(lambda: warden.metrics().value("drill_last_result"), START_LIMIT, "a drill")

        # Without the copy, only root can use the program of the running member.
        machine.must("rm", COPIED_ETCD)
        expect(report, warden.run("drill", "-w=json"), 0, '"offline": true', '"failed_step": null')
        own = ["--config.file=/tmp/own/etcd-warden.yaml"]
        expect(report, warden.run("init", "--directory=/tmp/own", "--destination=none"), 0)
        expect(report, warden.run("backup", "take", *own), 0)
        expect(report, warden.run("drill", "-w=json", *own), 0, '/exe"', '"succeeded": true')

        # The configuration of a pod is lost with the cluster.
        put(member, BEFORE)
        expect(report, warden.run("backup", "take"), 0)
        machine.must("systemctl", "stop", "etcd-warden")
        machine.must("rm", "-r", warden.files)
        member.erase()
        found = warden.run("recover", "--yes", "--timeout=60s")
        expect(report, found, 0, "/var/lib/etcd-warden/prod")
        report.judge("restored", None if read_keys(member) == {BEFORE} else "a key is missing")


@dataclass(frozen=True)
class SilentFollower(Scenario):
    """On k0s, a daemon on one follower watches the other one through its own member's metrics."""

    installation: Installation
    title = "silent follower"

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        [warden] = world.wardens
        world.start()
        leader, transferee, _ = world.cluster.leader_first()
        if leader == warden.member:
            leader.connect().call(
                "maintenance/transfer-leadership", LONG_TIMEOUT, targetID=transferee.id
            )
        world.ranks = world.cluster.leader_first()
        rank = 2 if world.ranks[1] == warden.member else 1

        def await_state(state: str) -> None:
            def is_shown() -> bool:
                states = {each["name"]: each["state"] for each in warden.page()["members"]}
                other = states.pop(world.ranks[rank].name)
                return other == state and set(states.values()) == {"works"}

            wait_until(is_shown, 60, f"the other follower is {state}", interval=2)
            expect(report, warden.run("status"), 1)

        for fault in (MemberPaused(rank), LinkCut(rank, "all", "both-ways")):
            await_state("unknown")
            with contextmanager(fault.apply)(world):
                await_state("unreachable")

        def is_ok_on_leader() -> bool:
            leader = world.cluster.leader_first()[0]
            if leader != warden.member:
                transfer = "maintenance/transfer-leadership"
                leader.connect().call(transfer, LONG_TIMEOUT, targetID=warden.member.id)
            return warden.run("status").code == 0

        wait_until(is_ok_on_leader, 60, "status succeeds on the leader", interval=2)


class PlacesTest(unittest.TestCase):
    def test_each_place(self) -> None:
        def installed(installer: str, version: str, runs_as: str = "service") -> Installation:
            return Installation(
                version=version, installer=installer, tls=True, runs_as=runs_as, destination="none"
            )

        scenarios = [
            Handover("k0s", installed("k0s", "3.5"), "stopped"),
            SilentFollower(installed("k0s", "3.6")),
            OldNode(),
            Handover("openshift", installed("openshift", "3.6"), "runs"),
            Handover("k3s", installed("k3s", "3.5"), "nothing"),
            Handover("talos", installed("archive", "3.6", "apart"), "nothing"),
        ]
        runner.check_all(self, scenarios, 3)

"""The commands of `recover --no-ssh` restore the cluster, and every instance accepts it.

Nothing scrapes the daemons, and they share no destination.
"""

import json
import shutil
import unittest
from dataclasses import dataclass
from typing import Any

from lab import runner
from lab.installation import Installation
from lab.machine import START_LIMIT
from lab.report import Report
from lab.runner import Scenario
from lab.waiting import wait_until
from lab.world import World
from long.campaign.places_test import digest_data, expect
from long.campaign.undo_test import BEFORE, LOST, put, read_keys


def without_archive(section: dict[str, Any]) -> None:
    """The archive would notice a new cluster even without scrapes."""
    section["backup"].pop("archive")


@dataclass(frozen=True)
class WithoutSsh(Scenario):
    installation: Installation
    has_survivor: bool

    @property
    def title(self) -> str:
        return f"recovery without SSH on {self.installation.installer}"

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        cluster, members = world.cluster, world.cluster.members
        first, running, stopped = world.wardens
        put(members[0], BEFORE)
        for warden in world.wardens:
            expect(report, warden.set_up(without_archive), 0)
            warden.start()
            expect(report, warden.run("backup", "take"), 0)
        first.kill()
        stopped.kill()
        put(members[0], LOST)
        cluster.kill()
        for member in members[1:] if self.has_survivor else members:
            member.erase()

        self.recover(world, report)
        wanted = {BEFORE, LOST} if self.has_survivor else {BEFORE}
        found = [read_keys(each) for each in members]
        report.judge("restored", None if found == [wanted] * 3 else f"{found}")

        stopped.start()
        for warden in (running, stopped):
            record = warden.directory / "restores.json"
            wait_until(record.exists, 2 * START_LIMIT, f"{warden} accepts the restore")
        for warden in world.wardens:
            expect(report, warden.run("backup", "take"), 0)
            expect(report, warden.run("status"), 0)
            has_paged = json.loads((warden.directory / "loss.json").read_text())["loss"]
            report.judge("accepted", f"{warden} reported a loss" if has_paged else None)

    @staticmethod
    def recover(world: World, report: Report) -> None:
        warden = world.wardens[0]
        machines = {each.name: each.machine for each in world.cluster.members}
        before = digest_data(world.cluster)
        warden.machine.write("/tmp/closed", "ProxyCommand false\n")
        expect(report, warden.run("recover", "--yes", "--ssh-config=/tmp/closed"), 1, "--no-ssh")
        result = warden.run("recover", "--yes", "--no-ssh", "-w=json")
        expect(report, result, 0)
        is_same = digest_data(world.cluster) == before
        report.judge("no-harm", None if is_same else "the data has changed")

        printed = json.loads(result.out)
        directory = printed["directory"]
        for machine in set(machines.values()) - {warden.machine}:
            shutil.copytree(warden.machine.path(directory), machine.path(directory))
        for step in printed["commands"]:
            machines[step["member"]].shell(step["command"])


@dataclass(frozen=True)
class LostSite(Scenario):
    title = "status after --gone, without scrapes"
    installation = Installation(destination="none")

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        [warden], (survivor, *lost) = world.wardens, world.cluster.members
        expect(report, warden.set_up(without_archive), 0)
        warden.start()
        expect(report, warden.run("backup", "take"), 0)
        expect(report, warden.run("status"), 0)
        for member in lost:
            member.kill()
        expect(report, warden.run("recover", "--yes", "--no-ssh", "--gone=m2,m3"), 0)

        def check_status() -> None:
            rows = json.loads(warden.run("status", "-w=json").out)
            own = [each for each in rows if each["endpoint"] == survivor.client_url]
            is_correct = [each["healthy"] for each in own] == [True]
            report.judge("identity", None if is_correct else f"{rows}")

        check_status()
        for member in lost:
            member.start()
        put(lost[0], LOST)
        check_status()


class WithoutSshTest(unittest.TestCase):
    def test_the_rebuilt_member_is_recognized_as_ours(self) -> None:
        runner.check_all(self, [LostSite()], 1)

    def test_services_are_rebuilt_from_a_member(self) -> None:
        services = Installation(wardens=3, destination="none")
        runner.check_all(self, [WithoutSsh(services, has_survivor=True)], 1)

    def test_static_pods_are_restored_from_a_backup(self) -> None:
        pods = Installation(3, "3.7", installer="kubeadm", tls=True, wardens=3, destination="none")
        runner.check_all(self, [WithoutSsh(pods, has_survivor=False)], 1)

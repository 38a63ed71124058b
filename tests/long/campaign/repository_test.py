"""A machine that has only the program, the key file and the credentials recovers the cluster."""

import json
import re
import time
import unittest
from dataclasses import dataclass
from pathlib import Path

from lab import known, minio, runner, ssh
from lab.history import Put
from lab.installation import Installation
from lab.machine import START_LIMIT
from lab.report import Report
from lab.runner import Scenario
from lab.service import Warden
from lab.terminal import Terminal
from lab.waiting import wait_until
from lab.witness import describe_restored
from lab.world import World
from long.campaign.evidence_test import expect

FIGURE = "destination_restorable_timestamp_seconds"
KEY_FILE = "/home/admin/recovery.key"
PENDING = "backup_copy_pending"
PLACE = "--destination=s3://copies/prod"
WITH_KEY = (PLACE, f"--key-file={KEY_FILE}")


def write_until_copied(world: World, warden: Warden) -> int:
    """Returns a revision that the destination alone is said to restore."""
    witness = world.witness
    witness.write(world.cluster.members[0].connect(), [Put(b"/copied", b"1")], START_LIMIT)
    revision, now = witness.history.newest, time.time()
    wait_until(
        lambda: (warden.metrics().value(FIGURE) or 0) > now,
        *(START_LIMIT, "the destination can restore the write"),
        interval=0.5,
    )
    return revision


@dataclass(frozen=True)
class LostHost(Scenario):
    installation: Installation
    is_put_only: bool

    @property
    def title(self) -> str:
        return "the machine is lost" + ", with put_only" * self.is_put_only

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        cluster, [warden] = world.cluster, world.wardens
        bucket = minio.PROGRAMS and minio.Minio(Path(minio.PROGRAMS), is_locked=self.is_put_only)
        if bucket:
            world.destination.variables = bucket.variables
        world.destination.init_flags = [PLACE, "--encrypt", *["--put-only"] * self.is_put_only]
        warden.terminal.prefix += world.destination.variables
        world.start(is_monitored=False)
        write_until_copied(world, warden)
        # The file of an upload that is cut off is sent again, and its encryption differs.
        wait_until(
            lambda: warden.metrics().value(PENDING) == 0, START_LIMIT, "all backups are copied"
        )
        first_versions = self.read_destination(world)
        warden.kill()
        warden.start()
        write_until_copied(world, warden)
        floor = write_until_copied(world, warden)  # comes after the backup of this start
        kept = warden.machine.path(warden.files / "recovery.key").read_text()
        warden.kill()
        warden.machine.set_online(False)
        with world.witness.paused():
            for member in cluster.members:
                member.kill()
                member.erase()
            self.recover(world, kept, floor)
        now = self.read_destination(world)
        changed = [name for name, old in first_versions.items() if now.get(name, old) != old]
        changed += bucket.list_rewritten() if bucket else []
        report.judge("no-harm", f"{changed} have other content now" if changed else None)

    def recover(self, world: World, kept: str, floor: int) -> None:
        report = world.report
        successor = Warden("w2", 1, world.cluster, world.destination)
        ssh.serve(successor.machine)
        successor.machine.write(KEY_FILE, kept, 0o600)
        successor.terminal.prefix += world.destination.variables
        self.check_read_only_commands(report, successor.terminal, floor)
        recovered = successor.run("recover", *WITH_KEY, "--yes", "-w=json")
        expect(report, recovered, 0)
        response = json.loads(recovered.out)
        # The first entry describes the restored state. No other copy may be in doubt.
        report.judge("true-cause", " ".join(response["losses"][1:]) or None)
        self.check_data(world, response["kept_revision"], floor)

        [advice] = re.findall(r"sudo etcd-warden (init .*)", "\n".join(response["next_steps"]))
        expect(report, successor.run(*advice.split()), 0)
        successor.start()
        wait_until(lambda: successor.metrics().value(FIGURE), START_LIMIT, "the copies continue")
        listed = successor.run("backup", "list", *WITH_KEY, "-w=json")
        ids = {each["cluster"]["id"] for each in json.loads(listed.out)}
        report.judge("recovery", None if len(ids) == 2 else f"the copies are of {ids}")

    @staticmethod
    def read_destination(world: World) -> dict[Path, bytes]:
        return {each: each.read_bytes() for each in world.destination.files("**/*.[jza]*")}

    @staticmethod
    def check_read_only_commands(report: Report, terminal: Terminal, floor: int) -> None:
        expect(report, terminal.run("recover", PLACE, "--yes"), 2, "--key-file")
        expect(report, terminal.run("backup", "list", PLACE, "--unproven"), 0, "prod")
        verified = terminal.run("backup", "verify", *WITH_KEY, "-w=json")
        expect(report, verified, 0, '"id": "archive at offsite"')
        expect(report, terminal.run("snapshot", "get", "latest", "/copied", *WITH_KEY), 0, "1")
        [place] = json.loads(terminal.run("backup", "ranges", *WITH_KEY, "-w=json").out)
        last = place["ranges"][-1]
        is_correct = last["last_revision"] >= floor and len(last["needs_keys"]) == 1
        report.judge("restorable", None if is_correct else f"the last range is {last}")

    @staticmethod
    def check_data(world: World, kept: int, floor: int) -> None:
        world.report.judge("least-loss", None if kept >= floor else f"{kept} is before {floor}")
        expected = world.witness.history.state(kept)
        for member in world.cluster.members:
            world.report.judge("restored-keys", describe_restored(member.connect(), expected, kept))


class RepositoryTest(unittest.TestCase):
    def test_the_bucket_and_the_key_are_enough(self) -> None:
        scenarios = [
            LostHost(Installation(runs_as="apart", destination="s3"), is_put_only=each)
            for each in (False, True)
        ]
        for outcome in runner.check_all(self, scenarios, 2, known.load()):
            self.assertIn("no-harm", outcome.report.passed)

"""A failed undo leaves the restored cluster working, and a failed restore keeps later writes."""

import unittest
from dataclasses import dataclass, replace

from lab import known, runner
from lab.cluster import Member
from lab.gateway import encode
from lab.installation import Installation
from lab.machine import START_LIMIT, Result
from lab.report import Report
from lab.runner import Scenario
from lab.waiting import wait_until
from lab.world import World
from long.campaign.command_claims import fields_of
from long.campaign.evidence_test import expect

BEFORE, LOST, SINCE = b"/before", b"/lost", b"/since"


def put(member: Member, key: bytes) -> None:
    wait_until(lambda: member.connect().call("kv/put", key=encode(key)), START_LIMIT, "a write")


def read_keys(member: Member) -> set[bytes]:
    def has(key: bytes) -> bool:
        response = wait_until(
            lambda: member.connect().call("kv/range", key=encode(key)), START_LIMIT, "a read"
        )
        return "kvs" in response

    return set(filter(has, (BEFORE, LOST, SINCE)))


@dataclass(frozen=True)
class FailingUndo(Scenario):
    installation: Installation

    @property
    def title(self) -> str:
        return f"failing undo with {self.installation.installer}"

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        members, [warden] = world.cluster.members, world.wardens

        def check(result: Result, code: int, words: str, keys: set[bytes]) -> None:
            is_correct = result.code == code and words in result.out + result.err
            report.judge("undo", None if is_correct else f"expected {words!r}: {result}")
            found = [read_keys(each) for each in members]
            report.judge("no-harm", None if found == [keys] * len(members) else f"{found}")

        def recover(*flags: str) -> Result:
            return warden.run("recover", "--yes", "--timeout=60s", *flags)

        warden.set_up()
        put(members[0], BEFORE)
        warden.run("backup", "take")
        put(members[0], LOST)
        [backup] = warden.directory.glob("*.db")
        check(recover(f"--from={backup.stem}"), 0, "", {BEFORE})
        put(members[0], SINCE)

        machine = members[1].machine
        kept = machine.shell("find /var/lib -name '*.pre-restore-*' -prune").strip()
        machine.must("mount", "--bind", "-o", "ro", kept, kept)
        check(recover("--undo", "--dry-run"), 1, "Read-only file system", {BEFORE, SINCE})
        # A mount point cannot be renamed, so this undo fails after its first rename (EBUSY).
        machine.must("mount", "-o", "remount,bind,rw", kept)
        check(recover("--undo"), 1, "busy", {BEFORE, SINCE})
        check(recover("--dry-run", "-w=json"), 0, '"way": "none"', {BEFORE, SINCE})

        machine.must("umount", kept)
        check(recover("--undo"), 0, "", {BEFORE, LOST})
        check(recover("--undo"), 1, "restore undo", {BEFORE, LOST})
        newest = warden.run("snapshot", "keys", "latest").out
        report.judge("undo", None if LOST.decode() in newest else f"latest has {newest}")


@dataclass(frozen=True)
class AbandonedRestore(Scenario):
    """The restore fails while it stops the members, and the operator starts them again."""

    title = "a restore that the operator has given up"
    installation = Installation(runs_as="apart", destination="none")

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        members, [warden] = world.cluster.members, world.wardens
        warden.set_up()
        put(members[0], BEFORE)
        warden.run("backup", "take")
        machine = members[0].machine
        systemctl = machine.shell("command -v systemctl").strip()
        machine.must("cp", systemctl, "/var/tmp/systemctl")
        script = '#!/bin/sh\n[ "$1" != stop ] && exec /var/tmp/systemctl "$@"\n'
        machine.write("/var/tmp/refusing", script, 0o755)
        machine.must("mount", "--bind", "/var/tmp/refusing", systemctl)
        expect(report, warden.run("recover", "--yes", "--from=latest"), 1, "--undo")
        machine.must("umount", systemctl)
        for member in members[1:]:
            member.start()
        put(members[0], SINCE)
        warden.run("backup", "take")
        expect(report, warden.run("recover", "--yes"), 1, "recover --from latest")
        for member in members:
            member.kill()
        expect(report, warden.run("recover", "--yes"), 1, "recover --from latest")
        for member in members:
            member.erase()
        expect(report, warden.run("recover", "--yes"), 1, "recover --from latest")
        canceled = warden.run("recover", "--yes", "--undo", "-w=json")
        expect(report, canceled, 0, '"way": "undo"')
        # Only an undo that moves data has risks.
        report.judge("true-cause", " ".join(fields_of(canceled)["risks"]) or None)
        started = [each for each in members if (each.data / "member").exists()]
        report.judge("no-harm", f"{started} have started empty" if started else None)
        expect(report, warden.run("recover", "--yes"), 0)
        found = [read_keys(each) for each in members]
        report.judge("undo", None if found == [{BEFORE, SINCE}] * len(members) else f"{found}")


@dataclass(frozen=True)
class UndoToEmptyMembers(Scenario):
    """The backup after the undo is empty, and must not hide the backup with the data."""

    title = "an undo that leads back to empty members"
    installation = Installation(runs_as="apart", destination="none")

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        members, [warden] = world.cluster.members, world.wardens
        warden.set_up()
        put(members[0], BEFORE)
        warden.run("backup", "take")
        for member in members:
            member.kill()
            member.erase()
        for member in members:
            member.start()
        report.judge("undo", "the members have data" if read_keys(members[0]) else None)
        expect(report, warden.run("recover", "--yes"), 0)
        expect(report, warden.run("recover", "--yes", "--undo"), 0)
        report.judge("undo", "the restored data is still there" if read_keys(members[0]) else None)
        expect(report, warden.run("recover", "--yes"), 0)
        found = [read_keys(each) for each in members]
        report.judge("undo", None if found == [{BEFORE}] * len(members) else f"{found}")


class UndoTest(unittest.TestCase):
    def test_a_failed_undo_is_rolled_back(self) -> None:
        service = Installation(runs_as="apart", destination="none")
        pods = replace(service, installer="kubeadm", tls=True)
        scenarios = [
            FailingUndo(service),
            FailingUndo(pods),
            AbandonedRestore(),
            UndoToEmptyMembers(),
        ]
        for outcome in runner.check_all(self, scenarios, 3, known.load()):
            self.assertIn("undo", outcome.report.passed)

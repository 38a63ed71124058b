"""Data that revisions do not show, and members that a plan does not know, must stop `recover`."""

import unittest
from dataclasses import dataclass

from lab import known, runner
from lab.faults.tools import change_byte
from lab.gateway import encode
from lab.installation import Installation
from lab.machine import START_LIMIT, Result
from lab.report import Report
from lab.runner import Scenario
from lab.sandbox import BIN, TOP
from lab.waiting import wait_until
from lab.witness import LEDGER
from lab.world import World
from long.campaign.command_claims import fields_of

INSTALLATION = Installation(runs_as="apart", destination="none")


def expect(report: Report, result: Result, code: int, words: str = "") -> None:
    is_correct = result.code == code and words in result.out + result.err
    report.judge(
        "true-cause", None if is_correct else f"expected {words!r}: {result}: {result.out}"
    )


@dataclass(frozen=True)
class HiddenData(Scenario):
    """The data directories are symbolic links, as after a move to another disk."""

    title = "data that revisions do not show"
    installation = INSTALLATION

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        cluster, [warden] = world.cluster, world.wardens
        first, survivor, third = cluster.members
        warden.set_up()
        cluster.insist("kv/put", key=encode(LEDGER.key), value=encode(LEDGER.value))
        for _ in range(20):  # the comparison of histories samples the last records
            cluster.insist("kv/put", key="YQ==")
        warden.run("backup", "take")
        for member in cluster.members:
            member.stop()
            member.data.rename(member.data.with_name("moved"))
            member.data.symlink_to("moved")
        first.erase()
        third.erase()
        change_byte(survivor.database)
        unit = "/etc/systemd/system/var-lib-etcd.mount"
        for point in ("/var/lib/etcd", "/var/lib/etcd/moved"):
            first.machine.write(unit, f"[Mount]\nWhere={point}\n")
            expect(report, warden.run("recover", "--yes"), 1, f"`mount {point}`")
        first.machine.must("rm", unit)
        # Without the changed byte, the way would be a rebuild from the survivor.
        expect(report, warden.run("recover", "--yes", "-w=json"), 0, '"way": "restore"')
        for member in cluster.members:
            [pair] = member.connect().call("kv/range", key=encode(LEDGER.key))["kvs"]
            is_correct = pair["value"] == encode(LEDGER.value)
            report.judge("no-harm", None if is_correct else f"{member} has the wrong value")

        preview = ("recover", "--dry-run", "--from=latest", "-w=json")
        before = fields_of(warden.run(*preview))["losses"]
        cluster.insist("auth/role/add", name="late")
        with_role = warden.run(*preview)
        expect(report, with_role, 0)
        after = fields_of(with_role)["losses"]
        report.judge("true-cause", None if len(after) > len(before) else f"no new loss in {after}")

        survivor.flags["enable-v2"] = "true"
        survivor.configure(f"{survivor.name}={survivor.peer_url}", "existing")
        survivor.stop()
        survivor.start()
        put = ("curl", "-fsS", "-XPUT", "-dvalue=1", f"{survivor.client_url}/v2/keys/old")
        wait_until(lambda: survivor.machine.must(*put), START_LIMIT, "a write with the API v2")
        first.erase()
        third.erase()
        expect(report, warden.run("recover", "--yes"), 1, "etcd --force-new-cluster")


@dataclass(frozen=True)
class LaterMember(Scenario):
    title = "a member that has joined since the plan"
    installation = INSTALLATION

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        cluster, [warden] = world.cluster, world.wardens
        later = cluster.members[-1]
        warden.set_up()
        later.is_damaged = True
        cluster.insist("cluster/member/remove", ID=str(later.id))
        later.erase()
        warden.run("backup", "take")
        plan = "/var/tmp/plan.json"
        expect(report, warden.run("restore", "plan", "latest", f"--output={plan}"), 0)
        expect(report, warden.run("recover", "--yes", "--from=latest"), 0)
        cluster.repair()

        expect(report, warden.run("recover", "--undo", "--yes"), 1, f"continue on {later.name}")
        again = warden.run("restore", "run", f"--plan={plan}", "--all-members", "--yes")
        expect(report, again, 1, later.peer_url)
        headers = [each.connect().call("kv/put", key="YQ==")["header"] for each in cluster.members]
        ids = {each["cluster_id"] for each in headers}
        report.judge("no-harm", None if len(ids) == 1 else f"the clusters {ids} accept writes")


@dataclass(frozen=True)
class SplitCluster(Scenario):
    title = "a restore without --initial-cluster on every host"
    installation = INSTALLATION

    def play(self, report: Report) -> None:
        world = World(self.installation, report)
        cluster, [warden] = world.cluster, world.wardens
        chosen = cluster.members[0]
        warden.set_up()
        snapshot, restored = TOP / "split.db", TOP / "split"
        cluster.save_with_etcdctl(snapshot)
        cluster.kill()
        restore = ("snapshot", "restore", snapshot, f"--data-dir={restored}")
        chosen.machine.must(BIN / "etcdutl", *restore)
        for member in cluster.members:
            member.put_data(restored)
            member.start()
            wait_until(member.connect().revision, START_LIMIT, f"{member} answers")
        chosen.connect().call("kv/put", key="YQ==")

        expect(report, warden.run("recover", "--yes"), 1, "--from-member")
        rebuilt = warden.run("recover", "--yes", f"--from-member={chosen.name}")
        expect(report, rebuilt, 0)
        chosen.connect().call("kv/put", key="Yg==")
        for member in cluster.members:
            for key in ("YQ==", "Yg=="):
                has_key = "kvs" in member.connect().call("kv/range", key=key)
                report.judge("no-harm", None if has_key else f"{member} lacks a write")


class EvidenceTest(unittest.TestCase):
    def test_recover_keeps_or_names_all_data(self) -> None:
        scenarios = [HiddenData(), LaterMember(), SplitCluster()]
        for outcome in runner.check_all(self, scenarios, 2, known.load()):
            self.assertIn("no-harm", outcome.report.passed)

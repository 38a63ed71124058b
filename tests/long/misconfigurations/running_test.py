"""Members that respond, but are in the wrong place or would not survive a restart."""

import unittest
from collections.abc import Callable
from dataclasses import dataclass

from lab import credentials, runner, sandbox
from lab.cluster import Cluster
from lab.destination import Destination
from lab.gateway import EtcdError
from lab.history import Put
from lab.installation import Installation
from lab.machine import START_LIMIT, Result
from lab.report import Report
from lab.runner import Scenario
from lab.service import Warden
from lab.terminal import Terminal
from lab.waiting import wait_until
from long.misconfigurations import hints
from long.misconfigurations.changes import Host, peer_port_changed
from long.misconfigurations.scenario import WARNING, normalize, text_of


def expect(report: Report, claim: str, result: Result, code: int | None, *words: str) -> None:
    output = normalize(text_of(result))
    holds = code in (None, result.code) and all(each in output for each in words)
    report.judge(claim, None if holds else f"exit code {result.code}: {output}")


def renamed_member_starts_empty(cluster: Cluster, report: Report) -> None:
    member = cluster.members[0]
    unit = "/etc/systemd/system/etcd.service.d/directory.conf"
    member.machine.write(unit, "[Service]\nWorkingDirectory=/var/lib/etcd\n")
    for name, keys in (("old", 20), ("new", 1)):
        member.stop()
        Host(member, cluster.installer).set(name=name, data_dir="")
        member.configure(f"{name}={member.peer_url}", "new")
        member.start()
        wait_until(member.connect().revision, START_LIMIT, "etcd responds")
        for number in range(keys):
            member.connect().put(Put(b"/key/%d" % number, b"value"))
        member.stop()  # writes the database
        member.start()
        wait_until(member.connect().revision, START_LIMIT, "etcd responds")
    terminal = Terminal(member.machine)
    for command, code in (("doctor", 1), ("status", None)):
        expect(report, "names the old directory", terminal.run(command), code, "old.etcd")


def new_member_keeps_its_own_cluster(cluster: Cluster, report: Report) -> None:
    """As with a package that starts etcd before it is configured to join."""
    for member in cluster.members:
        member.erase()
        member.configure(f"{member.name}={member.peer_url}", "new")
    cluster.start()
    first, stray = cluster.members
    first.connect().call("cluster/member/add", peerURLs=[stray.peer_url])
    stray.stop()
    stray.configure(cluster.initial_cluster, "existing")
    stray.start()
    wait_until(stray.connect().revision, START_LIMIT, "the stray member responds")
    terminal = Terminal(stray.machine)
    for command in ("doctor", "status"):
        result = terminal.run(command)
        expect(report, "names the other cluster", result, None, first.machine.address, "cluster")
        misleads = result.code == 0 or "member update" in text_of(result)
        report.judge("does not accept the stray cluster", text_of(result) if misleads else None)


def recover_leads_out_of_nospace(cluster: Cluster, report: Report) -> None:
    member = cluster.members[0]
    member.stop()
    Host(member, cluster.installer).set(quota_backend_bytes="4000000")
    member.configure(cluster.initial_cluster, "new")
    cluster.start()
    value = Put(b"/busy", bytes(100_000))
    try:
        for _ in range(500):
            member.connect().put(value)
    except EtcdError as error:
        report.note(str(error))
    result = Terminal(member.machine).run("recover", "--dry-run")
    expect(report, "says how to prevent it", result, 1, "--auto-compaction-retention")
    _, command = next(iter(hints.find_hints(text_of(result), cluster, member)))
    report.judge("the hint works", hints.describe_failure(member, command))
    member.connect().put(value)


def every_check_sees_a_pending_edit(cluster: Cluster, report: Report) -> None:
    member = cluster.members[0]
    warden = Warden("w1", 0, cluster, Destination(cluster.installation))
    warden.set_up()
    peer_port_changed(Host(member, cluster.installer))
    member.configure(cluster.initial_cluster, "new")
    warden.start()
    wait_until(lambda: WARNING in str(warden.page()), START_LIMIT, "the daemon warns")
    problem = {"alert": "EtcdMemberAtRisk", "cause": "restart_unsafe", "member": member.name}
    wait_until(lambda: warden.metrics().select("problem", **problem), START_LIMIT, "the alert")
    expect(report, "status warns", warden.run("status"), None, WARNING)
    start = ("maintenance", "start", "--ignore=backup", "--dry-run")
    expect(report, "maintenance is refused", warden.run(*start), 1, WARNING, "--ignore restart")
    expect(report, "the override works", warden.run(*start, "--ignore=restart"), 0)
    expect(report, "the rehearsal fails", warden.run("recover", "--dry-run"), 1, ":2180")


@dataclass(frozen=True)
class Running(Scenario):
    steps: Callable[[Cluster, Report], None]
    members: int = 1
    installer: str = "debian"
    limit = 300.0

    @property
    def title(self) -> str:
        return self.steps.__name__

    @property
    def installation(self) -> Installation:
        return Installation(
            members=self.members, installer=self.installer, is_old=False, destination="none"
        )

    def play(self, report: Report) -> None:
        credentials.create()
        cluster = Cluster(self.installation, {"unsafe-no-fsync": "true"})
        cluster.create()
        self.steps(cluster, report)


class RunningMembers(unittest.TestCase):
    def test_a_member_that_responds_is_checked_too(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        for scenario in (
            Running(renamed_member_starts_empty, installer="archive"),
            Running(new_member_keeps_its_own_cluster, members=2),
            Running(recover_leads_out_of_nospace),
            Running(every_check_sees_a_pending_edit, members=3),
        ):
            with self.subTest(scenario.title):
                outcome = runner.play(scenario)
                self.assertEqual([], outcome.failures(), f"logs: {outcome.logs}")

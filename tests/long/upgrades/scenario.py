"""Asks for the verdict, and then upgrades one member after the other under a writing client."""

import json
import time
from dataclasses import dataclass

from lab import programs, sandbox
from lab.cluster import Cluster
from lab.history import describe_difference
from lab.installation import Installation
from lab.report import Report
from lab.runner import Scenario
from lab.world import World
from long.misconfigurations.changes import Host
from long.upgrades import cases

WRITE_LIMIT = 20  # seconds; several election timeouts


@dataclass(frozen=True)
class Upgrade(Scenario):
    name: str  # in CASES
    limit = 600.0

    @property
    def title(self) -> str:
        return self.name

    @property
    def installation(self) -> Installation:
        case = cases.CASES[self.name]
        return Installation(
            version=case.old, installer=case.installer, tls=case.tls, destination="none"
        )

    def __str__(self) -> str:
        case = cases.CASES[self.name]
        return f"{case.installer}, tls={case.tls}: from etcd {case.old} to {case.new}"

    def play(self, report: Report) -> None:
        case = cases.CASES[self.name]
        world = World(self.installation, report, flags={"unsafe-no-fsync": "true"})
        cluster, warden = world.cluster, world.wardens[0]
        for position, flags in case.flags.items():
            cases.reconfigure(cluster, position, **flags)
            if case.uses_config_file:
                cases.use_config_file(cluster, position)
            cases.restart(cluster, position)
        case.prepare(cluster)
        warden.set_up()
        warden.run("backup", "take")
        world.witness.start()
        members = set(cluster.members)
        writable = members - world.witness.await_writes(members, WRITE_LIMIT)

        directory = sandbox.TOP / "download"
        sandbox.bind(programs.etcd_programs(case.new)["etcd"].resolve().parent, directory, "ro")
        result = warden.run("doctor", "--upgrade-to", directory / "etcd", "-w", "json")
        checks = json.loads(result.out)
        verdict = next(each["severity"] for each in checks if each["subject"] == "verdict")
        missing = [word for word in case.words if word not in result.out]
        report.judge("names the obstacle", f"{missing} not in {result.out}" if missing else None)
        harmed = world.witness.await_writes(writable)
        report.judge("the check harms no member", f"{harmed} take no writes" if harmed else None)

        failure = roll(world, case.new)
        report.results.append(f"verdict: {verdict}; real upgrade: {failure or 'succeeded'}")
        expected = {"error"} if failure else {"ok", "warning"}
        agrees = verdict in expected and (result.code == 1) == bool(failure)
        report.judge("the verdict agrees", None if agrees else f"{failure}, but: {result.out}")


def roll(world: World, version: str) -> str | None:
    """Returns what went wrong for the client. It knows nothing of etcd-warden."""
    cluster, witness = world.cluster, world.witness
    for member in cluster.members:
        member.stop()
        if witness.await_writes(set(cluster.members) - {member}, WRITE_LIMIT):
            return f"no writes while {member} is stopped"
        Host(member, cluster.installer).install_etcd(version)
        member.start()
        time.sleep(1)
        if not member.pid() or witness.await_writes({member}, WRITE_LIMIT):
            return f"{member} does not come back"
    return describe_end_state(world, cluster)


def describe_end_state(world: World, cluster: Cluster) -> str | None:
    witness = world.witness
    with witness.paused():
        revision = cluster.revision()
        expected = witness.state(witness.history, revision)
        for member in cluster.members:
            client = member.connect()
            if difference := describe_difference(expected, client.state(revision)):
                return f"the data of {member} differs from the client's log: {difference}"
            if len(client.call("cluster/member/list")["members"]) != len(cluster.members):
                return f"{member} lists members that do not exist"
    return None

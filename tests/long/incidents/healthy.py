"""A healthy cluster under load and maintenance, which must cause no notification."""

import threading
import time
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass

from lab.cluster import Member
from lab.gateway import EtcdError, encode
from lab.installation import Installation
from lab.report import Report
from lab.runner import Scenario
from lab.waiting import LabError
from lab.world import World
from long.incidents import untidy
from long.incidents.judge import find_findings

# Besides the writes of the witness, each member gets a transaction of 20 KB five times a second.
LOAD_PAUSE = 0.2
COMPACTION_SECONDS = 30
SCRAPE_PAUSE = 5
RESTARTS_SECONDS = 600


def _keep_loading(member: Member) -> None:
    gateway, value = member.connect(), encode(bytes(2000))
    keys = [encode(b"/load/%s/%d" % (member.name.encode(), number)) for number in range(10)]
    while True:
        with suppress(EtcdError):
            gateway.call(
                "kv/txn", success=[{"request_put": {"key": k, "value": value}} for k in keys]
            )
        time.sleep(LOAD_PAUSE)


def _keep_compacting(world: World) -> None:
    while True:
        time.sleep(COMPACTION_SECONDS)
        with suppress(EtcdError):
            world.witness.compact()


def _keep_restarting(world: World, pause: float, restarts: list[str]) -> None:
    while True:
        time.sleep(pause / 2)
        for member in world.cluster.members:
            member.stop()
            member.start()
            world.witness.await_writes({member})
            restarts.append(member.name)
            time.sleep(5)
        time.sleep(pause / 2)


@dataclass(frozen=True)
class Healthy(Scenario):
    """`name` is that of an installer, or one of untidy.py."""

    name: str
    minutes: float

    @property
    def installation(self) -> Installation:
        if self.name in untidy.BY_NAME:
            return Installation(version="3.5", is_tuned=True)
        return Installation.choose(
            0, installer=self.name, members=3, wardens=1, runs_as="service", is_tuned=True
        )

    @property
    def title(self) -> str:
        return f"healthy {self.name}"

    @property
    def arguments(self) -> str:
        return f"--incidents --healthy {self.minutes:g} {self.name}"

    @property
    def limit(self) -> float:
        return 60 * self.minutes + 900

    def play(self, report: Report) -> None:
        world = World(self.installation, report, speedup=1)
        world.start()
        if self.name in untidy.BY_NAME:
            untidy.BY_NAME[self.name](world)
        report.results.append(_play(world, self.minutes))
        sent = [alert for each in world.monitoring.notifications for alert in each.alerts]
        for alert in sent:
            report.judge("silent", f"people are notified of {alert}", world.tags())
        if not sent:
            report.judge("silent", None)

    def __str__(self) -> str:
        return f"  installation: {self.installation}"


def _play(world: World, minutes: float) -> str:
    restarts: list[str] = []
    work = [(_keep_loading, [member]) for member in world.cluster.members]
    work += [(_keep_compacting, [world])]
    work += [(_keep_restarting, [world, min(RESTARTS_SECONDS, 30 * minutes), restarts])]
    for target, arguments in work:
        threading.Thread(target=target, args=arguments, daemon=True).start()
    seen: Counter[str] = Counter()
    scrapes, end = 0, time.monotonic() + 60 * minutes
    while time.monotonic() < end:
        found = {f"{each['level']} {each['cause']}" for each in find_findings(world)}
        if found:
            print(f"{time.time():.1f}", sorted(found), flush=True)
        seen.update(found)
        scrapes += 1
        time.sleep(SCRAPE_PAUSE)
    backups = world.wardens[0].metrics().value("backup_successes_total")
    pending = sorted({each["alertname"] for each in world.monitoring.alerts()})
    summary = (
        f"{scrapes} scrapes, {len(restarts)} restarts, {backups:g} backups, "
        f"revision {world.witness.history.newest}; scrapes with findings: {dict(seen)}; "
        f"pending at the end: {pending}"
    )
    critical = {each for each in seen if each.startswith("critical")}
    if "note only_loopback" in seen:  # only one member can be asked, and it restarts, too
        critical.discard("critical cluster_unreachable")
    if critical or len(restarts) < 3 or not backups:
        raise LabError(summary)
    return summary

"""Everything that runs for one seed, and the record of what was done to it."""

import math
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from random import Random

from lab import credentials
from lab.alerting import Monitoring
from lab.cluster import Cluster, Member
from lab.destination import Destination
from lab.history import UnknownStateError
from lab.installation import Installation
from lab.machine import START_LIMIT, Machine
from lab.report import NotCheckedError, Report
from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.witness import Witness


@dataclass
class Event:
    """A fault or an action, from its beginning to its end."""

    tags: set[str]
    begins: float
    has_begun: float = 0  # some faults need time to begin
    ends: float = math.inf


class World:
    def __init__(
        self, seed: int, installation: Installation, settings: dict[str, str], report: Report
    ) -> None:
        self.installation = installation
        self.report = report
        self.random = Random(seed)
        self.events: list[Event] = []
        credentials.create()
        self.destination = Destination(installation)
        self.cluster = Cluster(installation, settings)
        self.wardens = [
            Warden(number + 1, self.cluster, self.destination)
            for number in range(installation.wardens)
        ]
        self.spare = Machine("spare", 31)  # the new machine on which restores are tried
        self.monitoring = Monitoring(self.wardens, installation.tls)
        self.cluster.create()
        self.witness = Witness(self.cluster, seed)
        self.ranks: list[Member] = []  # the members when the step began, the leader first
        self.absent: set[Warden] = set()  # daemons that a fault keeps from answering

    def start(self) -> None:
        self.witness.start()
        for warden in self.wardens:
            warden.start()
        self.monitoring.server.start()
        self.monitoring.server.wait_ready()
        wait_until(
            lambda: any(each.page()["backups"]["archive"]["restorable"] for each in self.wardens),
            START_LIMIT,
            "the archive begins",
            interval=0.5,
        )

    def present_wardens(self) -> list[Warden]:
        return [warden for warden in self.wardens if warden not in self.absent]

    def settle(self) -> set[Member]:
        """Waits for the effect of the newest event. Returns the members that take writes."""
        times = [each.has_begun if each.ends == math.inf else each.ends for each in self.events]
        return self.witness.settle(max(times, default=0))

    def record(self, *tags: str) -> Event:
        self.events.append(Event(set(tags), time.time()))
        return self.events[-1]

    def tags(self, first: float | None = None, last: float = math.inf) -> set[str]:
        """The circumstances of a violation that concerns this period, by default the present.

        Events in the period have the prefix `during:`, and all events so far have `after:`.
        """
        first = time.time() if first is None else first
        tags = self.installation.tags()
        for event in self.events:
            tags |= {f"after:{tag}" for tag in event.tags}
            if event.begins <= last and event.ends >= first:
                tags |= {f"during:{tag}" for tag in event.tags}
        return tags

    @contextmanager
    def checking(self, what: str) -> Iterator[None]:
        """Reports the enclosed check as not made if its evidence is missing."""
        try:
            yield
        except (NotCheckedError, UnknownStateError) as reason:
            self.report.skip(what, reason)

    def repair(self) -> None:
        """Makes the cluster whole by hand, after all faults have ended."""
        self.cluster.repair()
        # After a long cut, the connections of a member can stay silent for minutes.
        for member in self.witness.await_writes(set(self.cluster.members), 30):
            event = self.record("member-killed")
            member.kill()
            member.start()
            event.ends = time.time()
        if failing := self.witness.await_writes(set(self.cluster.members)):
            errors = {member: self.witness.attempts[member][-1].error for member in failing}
            raise LabError(f"all faults have ended, but writes still fail: {errors}")

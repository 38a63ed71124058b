"""Everything that runs for one scenario, and the record of what was done to it."""

import math
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from random import Random

from lab import credentials, sandbox, ssh
from lab.alerting import SPEEDUP, Monitoring
from lab.cluster import Cluster, Member
from lab.destination import Destination
from lab.history import UnknownStateError
from lab.installation import Installation
from lab.machine import START_LIMIT
from lab.report import NotCheckedError, Report
from lab.service import Edit, Warden
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from lab.witness import Witness


@dataclass
class Event:
    """A fault or an action, from its beginning to its end."""

    tags: set[str]
    begins: float
    active_since: float = 0  # some faults need time to begin
    ends: float = math.inf


class World:
    def __init__(
        self,
        installation: Installation,
        report: Report,
        seed: int = 0,
        flags: dict[str, str] | None = None,
        speedup: int = SPEEDUP,
    ) -> None:
        """Starts etcd, with further `flags`. `start` adds the witness and etcd-warden."""
        self.installation = installation
        self.report = report
        self.random = Random(seed)
        self.events: list[Event] = []
        credentials.create()
        self.destination = Destination(installation)
        self.cluster = Cluster(installation, flags or {})
        self.cluster.create()
        self.wardens = [
            Warden(f"w{rank + 1}", rank, self.cluster, self.destination)
            for rank in range(installation.wardens)
        ]
        for machine in {each.machine for each in (*self.cluster.members, *self.wardens)}:
            ssh.serve(machine)
        self.witness = Witness(self.cluster, seed)
        self.ranks = self.cluster.leader_first()  # as they were when the step began
        self.absent: set[Warden] = set()  # daemons that a fault keeps from answering
        self.typed: set[tuple[str, int]] = set()  # each piece of advice, with its step
        self.monitoring = Monitoring(self.wardens[0], speedup)

    @cached_property
    def spare(self) -> Terminal:
        """The new machine on which restores are tried."""
        machine = sandbox.boot("spare", 31)
        sandbox.install_program(machine, "etcd")
        self.destination.mount(machine)
        return Terminal(machine)

    def start(self, *edits: Edit, is_monitored: bool = True) -> None:
        self.witness.start()
        first = self.wardens[0]
        for warden in self.wardens:
            result = warden.set_up(*edits, like=None if warden is first else first)
            evidence = f"`init` ends with {result}" if result.code else None
            self.report.judge("init", evidence, self.tags())
            warden.start()
        if is_monitored:
            self.monitoring.start()
        wait_until(
            lambda: any(each.page()["backups"]["archive"]["restorable"] for each in self.wardens),
            START_LIMIT,
            "the archive begins",
            interval=0.5,
        )

    def present_wardens(self) -> list[Warden]:
        return [each for each in self.wardens if each not in self.absent and each.machine.is_online]

    def settle(self) -> set[Member]:
        """Waits for the effect of the newest event. Returns the members that take writes."""
        times = [each.active_since if each.ends == math.inf else each.ends for each in self.events]
        return self.witness.settle(max(times, default=0))

    def record(self, *tags: str) -> Event:
        self.events.append(Event(set(tags), time.time()))
        return self.events[-1]

    @contextmanager
    def lasting(self, *tags: str) -> Iterator[Event]:
        event = self.record(*tags)
        yield event
        event.ends = time.time()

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

    def adopt(self) -> None:
        """Accepts the new cluster and its data in each backup directory, as the runbooks say."""
        cluster_id = int(self.cluster.insist("maintenance/status")["header"]["cluster_id"])
        for warden in self.wardens:
            warden.run("backup", "adopt", f"--cluster-id={cluster_id:x}")
            warden.run("backup", "adopt")

    def repair(self) -> None:
        """Repairs the cluster manually, after all faults have ended."""
        self.cluster.repair()
        # After a long partition, a member's connections can stay silent for minutes.
        for member in self.witness.await_writes(set(self.cluster.members), 30):
            with self.lasting("member-killed"):
                member.kill()
                member.start()
        if failing := self.witness.await_writes(set(self.cluster.members)):
            errors = {member: self.witness.attempts[member][-1].error for member in failing}
            raise LabError(f"all faults have ended, but writes still fail: {errors}")

"""Faults of single members, and of the links between them."""

import signal
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Self

from lab.faults.base import Fault, MemberFault
from lab.faults.damage import DAMAGES
from lab.faults.tools import (
    FOREVER,
    await_revisions,
    change_byte,
    delayed_syncs,
    dropped,
    running,
    take_image,
)
from lab.installation import PEER_PORT, Installation
from lab.machine import send
from lab.waiting import LabError, wait_until
from lab.world import World


@dataclass(frozen=True)
class MemberDiskHangs(MemberFault):
    files: str
    options = (("all", "all", "database"),)
    weight = 2

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        # strace sees the path that the file has on the member's machine.
        database = world.cluster.installer.data_dir / member.database.relative_to(member.data)
        only = database if self.files == "database" else None
        with delayed_syncs(running(member), FOREVER, only):
            yield


@dataclass(frozen=True)
class MemberDiskSlow(MemberFault):
    seconds: float
    options = ((0.2, 1.2),)
    is_erratic = True

    def apply(self, world: World) -> Iterator[None]:
        with delayed_syncs(running(world.ranks[self.member]), self.seconds):
            yield


@dataclass(frozen=True)
class MemberDiskFull(MemberFault):
    is_erratic = True

    def apply(self, world: World) -> Iterator[None]:
        disk = world.ranks[self.member].disk
        disk.fill()
        yield
        disk.free()


@dataclass(frozen=True)
class MemberPaused(MemberFault):
    def apply(self, world: World) -> Iterator[None]:
        pid = running(world.ranks[self.member])
        send(pid, signal.SIGSTOP)
        yield
        send(pid, signal.SIGCONT)


@dataclass(frozen=True)
class MemberKilled(MemberFault):
    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        member.kill()
        yield
        member.start()


@dataclass(frozen=True)
class MemberLost(MemberFault):
    """The machine is gone, or it is back with an empty disk."""

    machine: str
    options = (("gone", "empty"),)
    damages_member = True

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        member.is_damaged = True
        member.erase()
        member.machine.set_online(self.machine != "gone")
        yield
        member.machine.set_online(True)


@dataclass(frozen=True)
class MemberDataDamaged(MemberFault):
    """After a crash, the data has one of the damages in damage.py."""

    how: str
    options = (tuple(DAMAGES),)
    damages_member = True
    is_erratic = True

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        member.is_damaged = True
        member.kill()
        DAMAGES[self.how](member, world.cluster)
        # A started clone, or a founder without a log, would acknowledge writes outside of the log.
        if self.how not in ("cloned", "erased", "log-lost"):
            member.start()
        yield


@dataclass(frozen=True)
class MemberSetBack(MemberFault):
    """The machine of one member is set back to an older image."""

    damages_member = True
    is_erratic = True
    weight = 0.7

    def targets(self) -> set[str]:
        return {f"member {rank}" for rank in range(5)}  # the others must keep each write

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        image = take_image(member)
        await_revisions(world, 20)
        member.is_damaged = True
        member.put_data(image)
        member.start()
        yield


@dataclass(frozen=True)
class MemberCrashLoop(MemberFault):
    """The member is killed and started five times. It is never away for long."""

    is_erratic = True
    is_quiet = True

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        for _ in range(5):
            member.kill()
            member.start()
            world.witness.await_writes({member}, 10)
            time.sleep(5)  # Prometheus scrapes the daemon once while the member is up
        yield


@dataclass(frozen=True)
class MemberValueChanged(MemberFault):
    """A value changes in the database of a running member, and etcd's own check finds it."""

    damages_member = True
    is_erratic = True

    def etcd_flags(self, installation: Installation) -> dict[str, str]:
        prefix = "experimental-" if installation.version in ("3.4", "3.5") else ""
        return {f"{prefix}corrupt-check-time": "5s"}

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        member.is_damaged = True
        change_byte(member.database)
        with suppress(LabError):  # other faults can keep etcd from comparing the members
            wait_until(world.cluster.alarms, 15, "etcd raises CORRUPT", interval=1)
        yield


@dataclass(frozen=True)
class LinkCut(MemberFault):
    """The member loses one peer or all peers. One way: only its own peer port is closed."""

    peers: str
    direction: str
    options = (("one", "all"), ("one-way", "both-ways"))
    weight = 2
    is_erratic = True

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        return super().choose(random, installation) if installation.members > 1 else None

    def apply(self, world: World) -> Iterator[None]:
        others = world.ranks[self.member + 1 :] + world.ranks[: self.member]
        own = world.ranks[self.member].machine
        rules = []
        for other in others[:1] if self.peers == "one" else others:
            rules.append((own, f"ip saddr {other.machine.address} tcp dport {PEER_PORT}"))
            if self.direction == "both-ways":
                rules.append((other.machine, f"ip saddr {own.address} tcp dport {PEER_PORT}"))
        with dropped(*rules):
            yield


@dataclass(frozen=True)
class AllLinksCut(Fault):
    weight = 0.7

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        return cls() if installation.members > 1 else None

    def apply(self, world: World) -> Iterator[None]:
        with dropped(*[(each.machine, f"tcp dport {PEER_PORT}") for each in world.ranks]):
            yield

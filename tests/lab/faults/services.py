"""Faults of etcd-warden and of its machine."""

import shutil
import signal
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Self

from lab.clock import LIBRARY
from lab.destination import S3_PORT
from lab.disk import make_private
from lab.faults.base import WardenFault
from lab.faults.tools import (
    FOREVER,
    absent,
    damage_one,
    delayed_syncs,
    dropped,
    running,
    take_image,
)
from lab.gateway import PORT
from lab.installation import Installation
from lab.machine import send
from lab.report import NotCheckedError
from lab.sandbox import HUB, SERVICE_USER, run
from lab.service import Warden
from lab.world import World


@dataclass(frozen=True)
class WardenPaused(WardenFault):
    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        pid = running(warden)
        with absent(world, warden):
            send(pid, signal.SIGSTOP)
            yield
            send(pid, signal.SIGCONT)


@dataclass(frozen=True)
class WardenKilled(WardenFault):
    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        with absent(world, warden):
            warden.kill()
            yield
            warden.start()


@dataclass(frozen=True)
class WardenLost(WardenFault):
    """The machine is lost with its backups. A new one has the same configuration."""

    weight = 0.7

    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        with absent(world, warden):
            warden.kill()
            make_private(warden.directory, SERVICE_USER)
            yield
            warden.start()


def roll_back(warden: Warden, image: Path) -> None:
    """Leaves the daemon stopped."""
    warden.kill()
    shutil.rmtree(warden.directory)
    run("cp", "-a", image, warden.directory)


@dataclass(frozen=True)
class WardenSetBack(WardenFault):
    """The backup directory is set back to an older image, while the cluster keeps its data."""

    weight = 0.7

    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        image = take_image(warden)
        time.sleep(15)  # the destination gets segments that the image lacks
        roll_back(warden, image)
        warden.start()
        yield


@dataclass(frozen=True)
class WardenDisk(WardenFault):
    how: str
    options = (("hangs", "slow", "full"),)

    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        if self.how == "full":
            warden.disk.fill()
            yield
            warden.disk.free()
        elif self.how == "slow":
            with delayed_syncs(running(warden), 0.2):
                yield
        else:
            with delayed_syncs(running(warden), FOREVER), absent(world, warden):
                yield


@dataclass(frozen=True)
class WardenCutOff(WardenFault):
    """The daemon loses its link to the leader, to all members, or to the S3 server."""

    target: str

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self:
        targets = ["leader", "members"] + ["s3", "s3"] * (installation.destination == "s3")
        return cls(random.randrange(installation.wardens), random.choice(targets))

    def apply(self, world: World) -> Iterator[None]:
        members = world.ranks[:1] if self.target == "leader" else world.ranks
        addresses = ", ".join(each.machine.address for each in members)
        match = f"ip daddr {{ {addresses} }} tcp dport {PORT}"  # not the peers of a member here
        if self.target == "s3":
            match = f"ip daddr {HUB} tcp dport {S3_PORT}"
        with dropped((world.wardens[self.warden].machine, match), hook="output"):
            yield


@dataclass(frozen=True)
class ClockSteps(WardenFault):
    seconds: int
    options = ((-600, 600, 2 * 86400),)
    weight = 1.5

    def tags(self) -> set[str]:
        return super().tags() | {f"clock-steps:{self.seconds}"}

    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        if LIBRARY.name not in Path(f"/proc/{running(warden)}/maps").read_text():
            raise NotCheckedError("the clock of a statically linked program cannot be shifted")
        warden.clock.set(self.seconds)
        yield
        warden.clock.set(0)


@dataclass(frozen=True)
class BackupFileDamaged(WardenFault):
    kind: str
    how: str
    options = (("backup", "segment"), ("changed", "changed", "missing"))
    weight = 2

    def apply(self, world: World) -> Iterator[None]:
        damage_one(world, world.wardens[self.warden].directory, self.kind, self.how)
        yield

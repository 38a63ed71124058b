"""Faults of the destination."""

import json
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random
from typing import Self

from lab.cluster import Cluster
from lab.destination import SHARE
from lab.faults.base import DestinationFault
from lab.faults.tools import damage_one
from lab.gateway import encode
from lab.installation import Installation
from lab.report import NotCheckedError
from lab.sandbox import TOP, run
from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.world import World

STAGING_HOST = 17


@dataclass(frozen=True)
class CopyDamaged(DestinationFault):
    kind: str
    how: str

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self:
        return cls(random.choice(("backup", "segment")), random.choice(("changed", "missing")))

    def apply(self, world: World) -> Iterator[None]:
        damage_one(world, world.destination.directory, self.kind, self.how)
        yield


@dataclass(frozen=True)
class CopiesExpire(DestinationFault):
    """A rule of the bucket deletes the copy of a backup that is neither the first nor the last."""

    is_quiet = True

    def apply(self, world: World) -> Iterator[None]:
        copies: list[set[Path]] = []
        for _ in range(2):
            taken = world.wardens[0].run("backup", "take", "--command-timeout=20s", "-w=json")
            if taken.code != 0:
                raise NotCheckedError(f"`backup take` ends with {taken}")
            name = json.loads(taken.out)[0]["backup_id"]
            try:
                wait_until(lambda name=name: world.destination.files(f"{name}.json"), 30, "a copy")
            except LabError as error:
                raise NotCheckedError(error) from error
            copies.append(world.destination.files(f"{name}.*"))
        for file in copies[0]:
            file.unlink()
        yield


@dataclass(frozen=True)
class DestinationFull(DestinationFault):
    def apply(self, world: World) -> Iterator[None]:
        world.destination.disk.fill()
        yield
        world.destination.disk.free()


@dataclass(frozen=True)
class DestinationRefuses(DestinationFault):
    """A policy forbids new objects in the folder of the archive."""

    is_quiet = True

    def apply(self, world: World) -> Iterator[None]:
        folder = world.destination.directory / "archive"
        if not folder.exists():
            raise NotCheckedError("the destination has no archive yet")
        cover = TOP / "refusing"
        cover.mkdir(exist_ok=True)
        run("mount", "--bind", "--make-private", "-o", "ro", folder, cover)
        run("mount", "--bind", cover, folder)  # unlike a remount, this reaches every machine
        time.sleep(15)  # the daemon tries to copy the next segment
        yield
        run("umount", "--lazy", folder, cover)


@dataclass(frozen=True)
class ShareHangs(DestinationFault):
    """Every access to the share waits, as with NFS whose server is gone."""

    is_quiet = True
    weight = 1.5

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        return cls() if installation.destination == "directory" else None

    def apply(self, world: World) -> Iterator[None]:
        if not Path("/dev/fuse").exists():
            raise NotCheckedError("no FUSE is here")
        options = "fd=9,rootmode=40000,user_id=0,group_id=0,allow_other"
        machines = [each.machine for each in world.wardens]
        for machine in machines:  # a file system of FUSE whose server never answers
            machine.shell(f"""exec 9<>/dev/fuse
                mount --internal-only --no-canonicalize --no-mtab -t fuse -o {options} hung {SHARE}
                exec -a hung-share sleep infinity >/dev/null 2>&1 &""")
        yield
        for machine in machines:
            machine.kill("hung-share")
            machine.must("umount", "--lazy", "--no-canonicalize", SHARE)


@dataclass(frozen=True)
class SecondCluster(DestinationFault):
    """A staging cluster is set up with the key and the destination of production."""

    weight = 1.5

    def apply(self, world: World) -> Iterator[None]:
        if (TOP / "staging1").exists():
            raise NotCheckedError("an earlier step has made the staging cluster")
        installation = replace(
            world.installation, members=1, wardens=1, is_old=False, runs_as="service"
        )
        cluster = Cluster(installation, {}, "staging", STAGING_HOST)
        cluster.create()
        cluster.insist("kv/put", key=encode(b"/staging"))
        warden = Warden("staging-warden", 0, cluster, world.destination)
        if warden.set_up(like=world.wardens[0]).code == 0:
            warden.start()
            with suppress(LabError):  # the program should refuse to copy
                wait_until(lambda: warden.metrics().value("archive_copy_up"), 30, "", interval=1)
        yield
        warden.kill()
        cluster.kill()

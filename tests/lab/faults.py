"""The faults. To add one, derive a dataclass from Fault and add it to FAULTS."""

import itertools
import re
import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import ClassVar, Self

from lab.clock import LIBRARY
from lab.cluster import PEER_PORT, Member
from lab.destination import S3_PORT
from lab.disk import make_private
from lab.gateway import LONG_TIMEOUT, EtcdError
from lab.history import Delete, Put
from lab.installation import Installation
from lab.machine import START_LIMIT, Machine, send
from lab.process import Process
from lab.report import NotCheckedError
from lab.sandbox import HUB, LOGS, SERVICE_USER
from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.witness import LEDGER
from lab.world import World

FOREVER = 3600.0
QUOTA = 16 << 20
_numbers = itertools.count(1)


@dataclass(frozen=True)
class Choice:
    """Something that a seed chooses for a step: a fault or an action."""

    weight: ClassVar[float] = 1

    def tags(self) -> set[str]:
        """The name in kebab case, alone and with each text or flag among the fields."""
        name = re.sub(r"(?<!^)(?=[A-Z])", "-", type(self).__name__).lower()
        details = {f"{name}:{value}" for value in vars(self).values() if isinstance(value, str)}
        return {name} | details | {f"{name}:{k}" for k, v in vars(self).items() if v is True}


@dataclass(frozen=True)
class Fault(Choice):
    """Fields named `member` count from the leader, which is 0."""

    affects_members: ClassVar[bool] = True
    damages_member: ClassVar[bool] = False
    # Members may stop or begin to take writes at any time while the fault lasts.
    is_erratic: ClassVar[bool] = False

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        """Returns None if the fault is impossible in this installation."""
        raise NotImplementedError

    def targets(self) -> set[str]:
        """Two faults with a common target are not in the same step."""
        return {f"{k} {v}" for k, v in vars(self).items() if k in ("member", "warden")}

    def etcd_settings(self, installation: Installation) -> dict[str, str]:
        return {}

    def apply(self, world: World) -> Iterator[None]:
        """Begins the fault, yields, and ends it. World.repair then mends the cluster."""
        raise NotImplementedError


@dataclass(frozen=True)
class MemberFault(Fault):
    member: int
    # The values of the further fields.
    options: ClassVar[tuple[tuple[object, ...], ...]] = ()

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        if cls.damages_member and installation.members == 1:
            return None  # RestoreCluster loses the data of a whole cluster
        return cls(random.randrange(installation.members), *map(random.choice, cls.options))


@dataclass(frozen=True)
class WardenFault(Fault):
    warden: int
    affects_members = False
    options: ClassVar[tuple[tuple[object, ...], ...]] = ()

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        return cls(random.randrange(installation.wardens), *map(random.choice, cls.options))


def _running(server: Member | Warden) -> int:
    if pid := server.pid():
        return pid
    raise NotCheckedError(f"the server on {server.name} does not run")


@contextmanager
def _delayed_syncs(pid: int, seconds: float, only: Path | None = None) -> Iterator[None]:
    argv = ["strace", "-f", "-o", "/dev/null", "-p", str(pid), "-e", "trace=fsync,fdatasync"]
    argv += ["-e", f"inject=fsync,fdatasync:delay_enter={int(seconds * 1000)}ms"]
    argv += ["-P", str(only)] if only else []
    tracer = Process("strace", argv, LOGS / f"strace-{next(_numbers)}.log")
    tracer.start()
    try:
        wait_until(lambda: "attached" in tracer.log_text(), START_LIMIT, "strace begins", [tracer])
    except LabError:
        if Path(f"/proc/{pid}").exists():
            raise
        raise NotCheckedError("the server has ended") from None
    yield
    tracer.kill()


@contextmanager
def _dropped(*rules: tuple[Machine, str]) -> Iterator[None]:
    tables = [(machine, machine.drop(match)) for machine, match in rules]
    yield
    for machine, table in tables:
        machine.admit(table)


@contextmanager
def _absent(world: World, *wardens: Warden) -> Iterator[None]:
    world.absent |= set(wardens)
    yield
    world.absent -= set(wardens)


def _change_byte(file: Path) -> None:
    """Changes a byte of each copy of the ledger, or the middle byte of a packed file."""
    with file.open("r+b", buffering=0) as opened:
        content = opened.read(64 << 20)
        places = [found.start() for found in re.finditer(LEDGER.value, content)]
        for place in places or [len(content) // 2]:
            opened.seek(place)
            opened.write(bytes([content[place] ^ 0x20]))


def _damage_one(world: World, directory: Path, kind: str, how: str) -> None:
    pattern = "archive/**/*.seg.zst*" if kind == "segment" else "*.db*"

    def files() -> list[Path]:
        return sorted(file for file in directory.glob(pattern) if "partial" not in file.name)

    # The manual says that a destination without any copy counts as not mounted.
    needed = 2 if how == "missing" and kind == "backup" else 1
    if kind == "backup" and len(files()) < needed:
        world.wardens[0].run("backup", "take", "--command-timeout=20s")
    try:
        wait_until(lambda: len(files()) >= needed, 20, f"{directory} has {needed} of {pattern}")
    except LabError as error:
        raise NotCheckedError(error) from error
    file = world.random.choice(files())
    world.report.note(f"{how}: {file}")
    if how == "missing":
        file.unlink()
    else:
        _change_byte(file)


@dataclass(frozen=True)
class MemberDiskHangs(MemberFault):
    files: str
    options = (("all", "all", "database"),)
    weight = 2

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        only = member.database if self.files == "database" else None
        with _delayed_syncs(_running(member), FOREVER, only):
            yield


@dataclass(frozen=True)
class MemberDiskSlow(MemberFault):
    seconds: float
    options = ((0.2, 1.2),)
    is_erratic = True

    def apply(self, world: World) -> Iterator[None]:
        with _delayed_syncs(_running(world.ranks[self.member]), self.seconds):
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
        pid = _running(world.ranks[self.member])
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
class MemberFileDamaged(MemberFault):
    """After a crash, the log has a changed byte or a file is missing."""

    how: str
    options = (("changed-log", "missing-log", "missing-database"),)
    damages_member = True
    is_erratic = True

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        member.is_damaged = True
        member.kill()
        log = min(member.data.glob("member/wal/*.wal"))
        if self.how == "changed-log":
            _change_byte(log)
        else:
            (log if self.how == "missing-log" else member.database).unlink()
        member.start()
        yield


@dataclass(frozen=True)
class MemberValueChanged(MemberFault):
    """A value changes in the database of a running member, and etcd's own check finds it."""

    damages_member = True
    is_erratic = True

    def etcd_settings(self, installation: Installation) -> dict[str, str]:
        prefix = "EXPERIMENTAL_" if installation.version in ("3.4", "3.5") else ""
        return {f"{prefix}CORRUPT_CHECK_TIME": "5s"}

    def apply(self, world: World) -> Iterator[None]:
        member = world.ranks[self.member]
        member.is_damaged = True
        _change_byte(member.database)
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
        with _dropped(*rules):
            yield


@dataclass(frozen=True)
class AllLinksCut(Fault):
    weight = 0.7

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        return cls() if installation.members > 1 else None

    def apply(self, world: World) -> Iterator[None]:
        with _dropped(*[(each.machine, f"tcp dport {PEER_PORT}") for each in world.ranks]):
            yield


@dataclass(frozen=True)
class QuotaExceeded(Fault):
    """The witness overwrites a large value until etcd raises NOSPACE."""

    is_erratic = True

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self:
        return cls()

    def targets(self) -> set[str]:
        return {f"member {rank}" for rank in range(5)}  # ending it needs every member

    def etcd_settings(self, installation: Installation) -> dict[str, str]:
        return {"QUOTA_BACKEND_BYTES": str(QUOTA)}

    def apply(self, world: World) -> Iterator[None]:
        gateway = world.witness.connect()
        with suppress(EtcdError):
            for _ in range(2 * QUOTA >> 20):
                world.witness.write(gateway, [Put(b"/filler", bytes(1 << 20))])
        yield

        def free_space() -> bool:
            world.witness.write(world.witness.connect(), [Delete(b"/filler")])
            world.witness.compact()
            for member in world.ranks:
                member.connect().call("maintenance/defragment", LONG_TIMEOUT)
            return True

        world.cluster.repair()
        wait_until(free_space, START_LIMIT, "the databases shrink", interval=1)


@dataclass(frozen=True)
class PowerCut(Fault):
    """Every process dies, and the daemons start before etcd."""

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self:
        return cls()

    def targets(self) -> set[str]:
        return {f"{kind} {rank}" for kind in ("member", "warden") for rank in range(5)}

    def apply(self, world: World) -> Iterator[None]:
        world.cluster.kill()
        for warden in world.wardens:
            warden.kill()
            warden.start()
        yield
        world.cluster.start()


@dataclass(frozen=True)
class WardenPaused(WardenFault):
    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        pid = _running(warden)
        with _absent(world, warden):
            send(pid, signal.SIGSTOP)
            yield
            send(pid, signal.SIGCONT)


@dataclass(frozen=True)
class WardenKilled(WardenFault):
    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        with _absent(world, warden):
            warden.kill()
            yield
            warden.start()


@dataclass(frozen=True)
class WardenLost(WardenFault):
    """The machine is lost with its backups. A new one has the same configuration."""

    weight = 0.7

    def apply(self, world: World) -> Iterator[None]:
        warden = world.wardens[self.warden]
        with _absent(world, warden):
            warden.kill()
            make_private(warden.directory, SERVICE_USER)
            yield
            warden.start()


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
            with _delayed_syncs(_running(warden), 0.2):
                yield
        else:
            with _delayed_syncs(_running(warden), FOREVER), _absent(world, warden):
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
        match = f"ip saddr {{ {', '.join(each.machine.address for each in members)} }}"
        if self.target == "s3":
            match = f"ip saddr {HUB} tcp sport {S3_PORT}"
        with _dropped((world.wardens[self.warden].machine, match)):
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
        if LIBRARY.name not in Path(f"/proc/{_running(warden)}/maps").read_text():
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
        _damage_one(world, world.wardens[self.warden].directory, self.kind, self.how)
        yield


@dataclass(frozen=True)
class CopyDamaged(Fault):
    kind: str
    how: str
    affects_members = False

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self:
        return cls(random.choice(("backup", "segment")), random.choice(("changed", "missing")))

    def targets(self) -> set[str]:
        return {"destination"}

    def apply(self, world: World) -> Iterator[None]:
        _damage_one(world, world.destination.directory, self.kind, self.how)
        yield


@dataclass(frozen=True)
class DestinationFull(Fault):
    affects_members = False

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self:
        return cls()

    def targets(self) -> set[str]:
        return {"destination"}

    def apply(self, world: World) -> Iterator[None]:
        world.destination.disk.fill()
        yield
        world.destination.disk.free()


FAULTS: tuple[type[Fault], ...] = (
    *(MemberDiskHangs, MemberDiskSlow, MemberDiskFull, MemberPaused, MemberKilled, MemberLost),
    *(MemberFileDamaged, MemberValueChanged, LinkCut, AllLinksCut, QuotaExceeded, PowerCut),
    *(WardenPaused, WardenKilled, WardenLost, WardenDisk, WardenCutOff, ClockSteps),
    *(BackupFileDamaged, CopyDamaged, DestinationFull),
)

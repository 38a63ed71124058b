"""Faults of a whole cluster."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Self

from lab.faults.base import EVERYTHING, Fault
from lab.faults.services import roll_back
from lab.faults.tools import await_revisions, take_image
from lab.gateway import LONG_TIMEOUT, EtcdError
from lab.history import Delete, History, Put
from lab.installation import Installation
from lab.machine import START_LIMIT
from lab.waiting import wait_until
from lab.witness import LEDGER
from lab.world import World

QUOTA = 16 << 20


@dataclass(frozen=True)
class QuotaExceeded(Fault):
    """The witness overwrites a large value until etcd raises NOSPACE."""

    is_erratic = True

    def targets(self) -> set[str]:
        return {f"member {rank}" for rank in range(5)}  # ending it needs every member

    def etcd_flags(self, installation: Installation) -> dict[str, str]:
        return {"quota-backend-bytes": str(QUOTA)}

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

    def targets(self) -> set[str]:
        return set(EVERYTHING)

    def apply(self, world: World) -> Iterator[None]:
        world.cluster.kill()
        for warden in world.wardens:
            warden.kill()
            warden.start()
        yield
        world.cluster.start()


@dataclass(frozen=True)
class HistoryFault(Fault):
    """The cluster works, but it has lost writes. In the end, the operator accepts this state."""

    forks_history = True

    def apply(self, world: World) -> Iterator[None]:
        self.lose_writes(world)
        yield
        world.adopt()

    def lose_writes(self, world: World) -> None:
        raise NotImplementedError


@dataclass(frozen=True)
class ClusterSetBack(HistoryFault):
    """The machines of all members are set back to an older image, perhaps with etcd-warden."""

    with_wardens: bool
    is_quiet = True
    weight = 1.5

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self:
        return cls(with_wardens=random.random() < 0.6)

    def lose_writes(self, world: World) -> None:
        witness, cluster = world.witness, world.cluster
        wardens = world.wardens * self.with_wardens
        with witness.paused():
            revision = min(each.connect().revision() for each in cluster.members)
            images = {each: take_image(each) for each in (*wardens, *cluster.members)}
        await_revisions(world, 130)  # the destination gets segments that will be abandoned
        with witness.paused(), world.lasting("cluster-restored"):
            for warden in wardens:
                roll_back(warden, images[warden])
            cluster.kill()
            for member in cluster.members:
                member.put_data(images[member])
            cluster.start()
            witness.fork(witness.history, revision)
            for warden in wardens:
                warden.start()


@dataclass(frozen=True)
class ClusterComesBackEmpty(HistoryFault):
    """All data is lost, and automation founds an empty cluster with the same settings."""

    is_quiet = True

    def lose_writes(self, world: World) -> None:
        witness, cluster = world.witness, world.cluster
        with witness.paused(), world.lasting("cluster-restored"):
            for member in cluster.members:
                member.erase()
                member.configure(cluster.initial_cluster, "new")
            cluster.password = None
            cluster.start()
            cluster.secure()
            witness.fork(History(), 1)
            witness.write(cluster.members[0].connect(), [LEDGER])

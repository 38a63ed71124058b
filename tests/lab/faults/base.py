"""The classes from which all faults derive."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from random import Random
from typing import ClassVar, Self

from lab.installation import Installation
from lab.world import World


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
    # No write of a client fails for long, so only etcd-warden can tell the operator of the fault.
    is_quiet: ClassVar[bool] = False
    # The cluster continues with a different history, so the step has no other fault and no action.
    forks_history: ClassVar[bool] = False

    @classmethod
    def choose(cls, random: Random, installation: Installation) -> Self | None:
        """Returns None if the fault is impossible in this installation."""
        return cls()

    def targets(self) -> set[str]:
        """Two faults with a common target are not in the same step."""
        return {f"{k} {v}" for k, v in vars(self).items() if k in ("member", "warden")}

    def etcd_flags(self, installation: Installation) -> dict[str, str]:
        return {}

    def apply(self, world: World) -> Iterator[None]:
        """Begins the fault, yields, and ends it. World.repair then repairs the cluster."""
        raise NotImplementedError


EVERYTHING = frozenset(f"{kind} {rank}" for kind in ("member", "warden") for rank in range(5))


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


@dataclass(frozen=True)
class DestinationFault(Fault):
    affects_members = False

    def targets(self) -> set[str]:
        return {"destination"}

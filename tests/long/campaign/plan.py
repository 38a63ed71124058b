"""The steps that a seed chooses. Nothing but the seed has an influence on them."""

import itertools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from random import Random
from typing import TypeVar

from lab.faults import FAULTS
from lab.faults.base import Fault
from lab.installation import Installation
from lab.report import Report
from lab.runner import Scenario
from lab.world import World
from long.campaign import play
from long.campaign.actions import ACTIONS
from long.campaign.step import Interruption, Step

Kind = TypeVar("Kind", bound=type)


@dataclass(frozen=True)
class Plan(Scenario):
    seed: int
    installation: Installation
    steps: tuple[Step, ...]

    @property
    def title(self) -> str:
        return f"seed {self.seed}" if self.steps else f"installer {self.installation.installer}"

    @property
    def arguments(self) -> str:
        return f"--campaign --seed {self.seed}" if self == self.choose(self.seed) else ""

    @classmethod
    def choose(cls, seed: int) -> Plan:
        installation = Installation.choose(seed)
        count = Random(f"{seed}/steps").randint(2, 4)
        steps = (_step(f"{seed}/{n}", installation, n == count - 1) for n in range(count))
        return cls(seed, installation, tuple(steps))

    def play(self, report: Report) -> None:
        faults = [fault for step in self.steps for fault in step.all_faults()]
        flags = {k: v for each in faults for k, v in each.etcd_flags(self.installation).items()}
        play.play(World(self.installation, report, self.seed, flags), self.seed, self.steps)

    def __str__(self) -> str:
        steps = [f"  step {number}: {step}" for number, step in enumerate(self.steps, 1)]
        return "\n".join([f"  installation: {self.installation}", *steps])


def _shuffled[Kind: type](key: str, weights: Mapping[Kind, float]) -> Iterator[tuple[Kind, Random]]:
    """The kinds in a weighted random order, each with a generator for its details.

    Each kind draws its own lot. So a new kind changes only the steps for which it is chosen.
    """
    randoms = {kind: Random(f"{key}/{kind.__name__}") for kind in weights}
    draws = {kind: randoms[kind].expovariate(weight) for kind, weight in weights.items()}
    return ((kind, randoms[kind]) for kind in sorted(draws, key=draws.__getitem__))


def _fault(
    key: str, installation: Installation, others: list[Fault], is_alone: bool
) -> Fault | None:
    taken = set(itertools.chain.from_iterable(each.targets() for each in others))
    damaged = sum(each.damages_member for each in others)
    for kind, random in _shuffled(key, {kind: kind.weight for kind in FAULTS}):
        fault = kind.choose(random, installation)
        if not fault or fault in others or fault.targets() & taken:
            continue
        if fault.forks_history and not is_alone:
            continue
        # A quorum keeps its data, so that the log of the witness stays true.
        if damaged + fault.damages_member <= installation.members // 2:
            return fault
    return None


def _step(key: str, installation: Installation, is_last: bool) -> Step:
    random = Random(key)
    count = random.choice((0, 1, 1, 1, 1, 2, 2, 3))
    has_action, is_interrupted, kills, tolerance, recovery = (random.random() for _ in range(5))
    faults: list[Fault] = []
    for slot in range(count):
        if fault := _fault(f"{key}/{slot}", installation, faults, is_alone=count == 1):
            faults.append(fault)
    action = interruption = None
    # Claims about notices and notifications need a fault that is alone.
    is_alone = len(faults) == 1 and (faults[0].is_quiet or has_action >= 0.6)
    if not faults or (has_action < 0.8 and not is_alone):
        kinds = _shuffled(key, {kind: kind.weight_with(faults) for kind in ACTIONS})
        action = next(filter(None, (k.choose(own, installation, faults) for k, own in kinds)))
    if action and action.is_command and is_interrupted < 0.4:
        fault = None if kills < 0.3 else _fault(f"{key}/late", installation, faults, False)
        interruption = Interruption(random.choice(action.interrupt_after), fault)
    return Step(tuple(faults), action, interruption, tolerance < 0.5, is_last or recovery < 0.3)

"""Turns a seed into the outline of a story."""

from dataclasses import dataclass
from enum import StrEnum, auto
from random import Random


class Event(StrEnum):
    RESTORE = auto()
    UNDO = auto()
    REVERT = auto()
    CLONE = auto()
    REHEARSAL = auto()
    WIPE = auto()
    REPLICA = auto()
    ROTATION = auto()


# These leave a single timeline, so no command has a reason to refuse.
HARMLESS = {Event.REPLICA, Event.ROTATION}


@dataclass(frozen=True)
class Plot:
    seed: int
    is_kubernetes: bool
    events: tuple[Event, ...]

    @classmethod
    def choose(cls, seed: int) -> Plot:
        random = Random(f"{seed}/plot")
        # Eight consecutive seeds have every event.
        first = list(Event)[seed % len(Event)]
        others = [each for each in Event if each != first]
        events = [first, *random.sample(others, random.choice((0, 1, 1, 2)))]
        random.shuffle(events)
        return cls(seed, random.random() < 0.5, tuple(events))

    def __str__(self) -> str:
        return f"{'kubeadm' if self.is_kubernetes else 'systemd'}: {', '.join(self.events)}"

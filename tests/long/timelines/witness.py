"""Knows which cluster had which data, and when. It learns nothing from etcd-warden."""

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from long.timelines.control_plane import ClusterKeys

# Each write adds keys with this prefix, so these keys alone identify a state.
PREFIX = "/story/"


@dataclass(frozen=True, eq=False, repr=False)
class State:
    name: str
    data: Mapping[str, bytes]
    keys: ClusterKeys | None  # what an API server needs to serve this data

    def __repr__(self) -> str:
        return self.name

    def precedes(self, other: State) -> bool:
        """Whether `other` is this state, or was written on top of it."""
        return select_story_keys(self.data) <= select_story_keys(other.data)


@dataclass
class Span:
    """A period in which one cluster had one state. A restore gives an old state a second span."""

    state: State
    revision: int
    hosts: set[str]  # those whose daemons were watching the cluster
    is_foreign: bool  # in a clone or a rehearsal
    start: float
    end: float = math.inf
    # A time at which the daemon had certainly seen the state, and the next write had not begun.
    calm_time: float | None = None


def select_story_keys(keys: Iterable[str]) -> set[str]:
    return {key for key in keys if key.startswith(PREFIX)}


@dataclass
class Witness:
    spans: list[Span] = field(default_factory=list)
    backups: dict[str, State] = field(default_factory=dict)  # by ID

    def identify(self, keys: Iterable[str]) -> State | None:
        wanted = select_story_keys(keys)
        states = (span.state for span in self.spans)
        return next((each for each in states if select_story_keys(each.data) == wanted), None)

    def find_spans(self, state: State) -> list[Span]:
        return [span for span in self.spans if span.state is state]

    def at_revision(self, revision: int) -> list[Span]:
        return [span for span in self.spans if span.revision == revision]

    def at_time(self, time: float) -> list[Span]:
        return [span for span in self.spans if span.start <= time < span.end]

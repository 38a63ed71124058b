"""The log of the witness, and the states and times that follow from it."""

import math
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple


class Put(NamedTuple):
    key: bytes
    value: bytes
    lease: int = 0


class Delete(NamedTuple):
    key: bytes
    is_prefix: bool = False


class Record(NamedTuple):
    value: bytes
    create_revision: int
    mod_revision: int
    version: int
    lease: int


class Acknowledgement(NamedTuple):
    revision: int
    sent: float
    answered: float


Change = Put | Delete
State = dict[bytes, Record]


class UnknownStateError(Exception):
    """The log lacks a revision, so it cannot tell a later state."""


@dataclass
class History:
    """The revisions of a cluster from one restore to the next."""

    begins: float = 0.0
    base: int = 1  # the revision that the cluster had at that time
    changes: dict[int, Sequence[Change]] = field(default_factory=dict)
    acknowledgements: list[Acknowledgement] = field(default_factory=list)
    # The log begins after this revision, with these keys.
    origin: int = 1
    origin_state: State = field(default_factory=dict)

    def acknowledge(self, acknowledgement: Acknowledgement, changes: Sequence[Change]) -> None:
        self.changes[acknowledgement.revision] = changes
        self.acknowledgements.append(acknowledgement)

    @property
    def newest(self) -> int:
        return max(list(self.changes), default=self.base)

    def gaps(self, until: int) -> list[int]:
        return [
            revision
            for revision in range(self.origin + 1, until + 1)
            if revision not in self.changes
        ]

    def fork(self, revision: int, at: float) -> History:
        """The history of a cluster that was restored to this revision."""
        kept = {each: changes for each, changes in self.changes.items() if each <= revision}
        return History(at, revision, kept, [], self.origin, self.origin_state)

    def revisions_at(self, time: float, tolerance: float) -> tuple[int, float]:
        """The lowest and the highest revision that the cluster can have had around this time."""
        log = list(self.acknowledgements)
        done = (each.revision for each in log if each.answered <= time - tolerance)
        later = (each.revision - 1 for each in log if each.sent >= time + tolerance)
        return max(done, default=self.base), min(later, default=math.inf)

    def state(self, revision: int) -> State:
        if gaps := self.gaps(revision):
            raise UnknownStateError(f"the log of the witness lacks revision {gaps[0]}")
        if revision < self.origin:
            raise UnknownStateError(f"the log of the witness begins after revision {revision}")
        state = dict(self.origin_state)
        for each in range(self.origin + 1, revision + 1):
            for change in self.changes[each]:
                _apply(state, change, each)
        return state


def _apply(state: State, change: Change, revision: int) -> None:
    if isinstance(change, Put):
        old = state.get(change.key)
        created, version = (old.create_revision, old.version + 1) if old else (revision, 1)
        state[change.key] = Record(change.value, created, revision, version, change.lease)
    elif change.is_prefix:
        for key in [key for key in state if key.startswith(change.key)]:
            del state[key]
    else:
        state.pop(change.key, None)


def describe_difference(expected: State, found: State) -> str | None:
    keys = sorted(key for key in expected | found if expected.get(key) != found.get(key))
    if not keys:
        return None
    wanted, actual = expected.get(keys[0]), found.get(keys[0])
    if wanted and actual:
        names = [name for name in Record._fields if getattr(wanted, name) != getattr(actual, name)]
        values = [str(getattr(each, names[0]))[:40] for each in (actual, wanted)]
        first = f"has the {names[0]} {values[0]} instead of {values[1]}"
    else:
        first = "is missing" if wanted else "should not exist"
    return f"{len(keys)} keys differ from the log: {keys[0].decode()} {first}"

"""Decides from the attempts of the witness whether a member took writes."""

from collections.abc import Sequence
from typing import NamedTuple

# The program has this many seconds to notice that a member takes no writes.
NOTICE_TIME = 15.0


class Attempt(NamedTuple):
    sent: float
    ended: float
    error: str | None


def _around(attempts: Sequence[Attempt], first: float, last: float) -> list[Attempt]:
    """The attempts from one that was sent before `first` to one that was sent after `last`."""
    before = [index for index, each in enumerate(attempts) if each.sent <= first]
    after = [index for index, each in enumerate(attempts) if each.sent >= last]
    return list(attempts[before[-1] : after[0] + 1]) if before and after else []


def was_blocked(attempts: Sequence[Attempt], first: float, last: float) -> bool:
    """Whether every write failed, from NOTICE_TIME before `first` until after `last`."""
    around = _around(attempts, first - NOTICE_TIME, last)
    return bool(around) and all(each.error for each in around)


def was_writable(attempts: Sequence[Attempt], first: float, last: float) -> bool:
    """Whether every write succeeded, from before `first` until after `last`."""
    around = _around(attempts, first, last)
    return bool(around) and not any(each.error for each in around)

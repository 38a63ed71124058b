"""Distinguishes the known bugs in known_faults.toml from new ones."""

import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

from lab.report import Violation

FILE = Path(__file__).with_name("known_faults.toml")
SUBJECTS = ("recover", "destinations", "watch", "keys", "places")


@dataclass(frozen=True)
class KnownFault:
    name: str
    subject: str
    kind: str
    claim: str
    evidence: str
    when: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        if self.subject not in SUBJECTS:
            raise ValueError(f"{FILE}: the subject of {self.name} must be one of {SUBJECTS}")

    def explains(self, violation: Violation) -> bool:
        return (
            re.fullmatch(self.claim, violation.claim) is not None
            and re.search(self.evidence, violation.evidence) is not None
            and all(any(re.fullmatch(each, tag) for tag in violation.tags) for each in self.when)
        )


def load() -> list[KnownFault]:
    return [KnownFault(**entry) for entry in tomllib.loads(FILE.read_text()).get("fault", [])]

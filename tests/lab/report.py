"""The outcome of the checks of one scenario."""

import json
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path


class NotCheckedError(Exception):
    """The evidence for a check is missing, or a fault could not be made."""


@dataclass(frozen=True)
class Violation:
    claim: str
    evidence: str
    tags: list[str]  # the circumstances, used to match known bugs
    step: int = 0


@dataclass
class Report:
    passed: Counter[str] = field(default_factory=Counter)
    violations: list[Violation] = field(default_factory=list)
    not_checked: list[str] = field(default_factory=list)
    results: list[str] = field(default_factory=list)  # lines for the reader, such as figures
    error: str | None = None  # why the scenario could not be played to its end
    step: int = 0

    def judge(self, claim: str, evidence: str | None, tags: Iterable[str] = ()) -> bool:
        """Records one check. `evidence` says what is wrong, and is None if the claim holds."""
        if evidence is None:
            self.passed[claim] += 1
        else:
            self.violations.append(Violation(claim, evidence, sorted(tags), self.step))
        self.note(f"{claim}: {evidence or 'holds'}")
        return evidence is None

    def skip(self, what: str, reason: object) -> None:
        reason = " ".join(str(reason).split())
        self.not_checked.append(f"step {self.step}, {what}: {reason}")
        self.note(f"{what}: not checked: {reason}")

    def note(self, text: str) -> None:
        print(f"{time.time():.3f} step {self.step}: {text}", flush=True)

    def save(self, file: Path) -> None:
        file.write_text(json.dumps(vars(self), default=vars, indent=1))

    @classmethod
    def load(cls, file: Path) -> Report:
        fields = json.loads(file.read_text())
        violations = [Violation(**each) for each in fields["violations"]]
        return cls(**fields | {"passed": Counter(fields["passed"]), "violations": violations})

"""Starts a plan in namespaces of its own, and tells the outcome."""

import os
import pickle
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from lab import ROOT
from lab.known import KnownFault
from lab.report import Report, Violation
from lab.sandbox import UNSHARE

SEED_LIMIT = 1800


def default_binary() -> Path:
    return Path(os.environ.get("WARDEN_BINARY") or ROOT / "build" / "dev" / "etcd-warden")


class Playable(Protocol):
    seed: int
    player: str  # the module that plays it
    flag: str  # of tests/campaign


@dataclass(frozen=True)
class Outcome:
    plan: Playable
    report: Report
    known: Sequence[KnownFault]
    strict: bool = False  # known faults are failures too
    seconds: float = 0
    logs: Path | None = None

    def explanation(self, violation: Violation) -> KnownFault | None:
        return next((each for each in self.known if each.explains(violation)), None)

    def failures(self) -> list[str]:
        found = [self.report.error] if self.report.error else []
        for each in self.report.violations:
            known = self.explanation(each)
            if self.strict or not known:
                name = f" [known: {known.name}]" if known else ""
                found.append(f"step {each.step}, {each.claim}{name}: {each.evidence}")
        if not self.report.passed and not self.report.violations:
            found.append("nothing was checked")
        return found

    def __str__(self) -> str:
        report, failures = self.report, self.failures()
        verdict = "FAILED" if failures else "passed"
        held = ", ".join(f"{claim} {count}" for claim, count in sorted(report.passed.items()))
        known = sorted({each.name for each in map(self.explanation, report.violations) if each})
        lines = [f"seed {self.plan.seed} {verdict} in {self.seconds:.0f} s", str(self.plan)]
        lines += [f"  claims that held: {held or 'none'}"]
        lines += [f"  not checked: {each}" for each in report.not_checked]
        lines += [f"  known faults: {', '.join(known)}"] * bool(known)
        lines += [f"  FAILED: {each}" for each in failures]
        lines += [f"  repeat it: tests/campaign {self.plan.flag}--seed {self.plan.seed}"] * bool(
            failures
        )
        lines += [f"  logs: {self.logs}"] * bool(self.logs and self.logs.exists())
        return "\n".join(lines)


def play(
    plan: Playable,
    binary: Path,
    known: Sequence[KnownFault],
    strict: bool = False,
    keep: bool = False,
) -> Outcome:
    """The logs are deleted if the plan passes, except with `keep`."""
    began = time.monotonic()
    logs = Path(tempfile.mkdtemp(prefix=f"campaign-{plan.seed}-"))
    (logs / "plan.pickle").write_bytes(pickle.dumps(plan))
    argv = ["setpriv", "--pdeathsig=KILL", *UNSHARE, sys.executable, "-B", "-m", plan.player]
    with (logs / "steps.log").open("wb") as log:
        try:
            subprocess.run(
                [*argv, binary.absolute(), logs],
                cwd=ROOT / "tests",
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                timeout=SEED_LIMIT,
                check=True,
            )
            report = Report.load(logs / "report.json")
        except subprocess.SubprocessError as error:
            report = Report(error=f"the seed did not reach its end; read steps.log: {error}")
    outcome = Outcome(plan, report, known, strict, time.monotonic() - began, logs)
    if not keep and not outcome.failures():
        shutil.rmtree(logs)
    return outcome

"""Measures `recover` from an encrypted bucket to the first write, against the plain tools."""

import json
import math
import os
import sys
from dataclasses import dataclass
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2]))

from harness.support import BINARY
from laboratory import Laboratory
from measure import Row, Times, ratio

from lab import programs, runner, sandbox
from lab.waiting import LabError
from long.campaign.disaster_bench import Measurement

BOUND = 1.3  # a regression threshold; the performance page has the target
BASELINE = "rclone, age, zstd, scp, etcdutl"
MEGABYTES = 500
SLOW_LINK = 25_000_000
# The estimate of docs/backup/rpo-and-rto.md. It may be generous, but never too low.
FIXED_SECONDS, SECONDS_PER_GIGABYTE, ESTIMATE_SHARE_MIN = 10, 15, 0.3


@dataclass(frozen=True)
class Outcome:
    ours: Times
    theirs: Times
    over_slow_link: float
    database_bytes: int
    copy_bytes: int

    @property
    def workload(self) -> str:
        size = f"{self.database_bytes / 1e6:.0f} MB"
        return f"{size}, from an encrypted bucket to the first write on three empty hosts"

    def estimate(self, bandwidth: float) -> float:
        transfers = (1 + Measurement.installation.members) * self.copy_bytes / bandwidth
        return FIXED_SECONDS + SECONDS_PER_GIGABYTE * self.database_bytes / 1e9 + transfers


def find_missing() -> str | None:
    """Says why this host cannot run the benchmark."""
    if not sandbox.is_possible():
        return sandbox.NEEDS_ROOT
    if tools := programs.missing_tools(("ssh", "sudo", "tc", str(programs.SSHD))):
        return f"{', '.join(tools)} is missing: run deploy/dependencies --full"
    return programs.missing_server(Measurement.installation)


def compare(lab: Laboratory, megabytes: int = MEGABYTES) -> Outcome:
    plan = Measurement(5, 1, SLOW_LINK) if lab.short else Measurement(megabytes, 3, SLOW_LINK)
    played = runner.play(plan, BINARY)
    if played.failures():
        raise LabError(str(played))
    found = json.loads(played.report.results[0])
    times = Times(found["recover"]), Times(found["script"]), found["slow_link"]
    return Outcome(*times, found["database_bytes"], found["copy_bytes"])


def check_estimate(outcome: Outcome, link: str, seconds: float, bandwidth: float) -> Row:
    estimate = outcome.estimate(bandwidth)
    share = seconds / estimate
    figures = (f"{seconds:.1f} s", f"estimate: {estimate:.1f} s", f"{share:.2f}")
    holds = ESTIMATE_SHARE_MIN <= share <= 1
    return Row("recover", link, *figures, f"{ESTIMATE_SHARE_MIN:g} to 1", holds)


def run(lab: Laboratory) -> list[Row]:
    if missing := find_missing():
        return [Row("recover", "first write", f"not measured: {missing}")]
    rows = []
    for megabytes in (os.environ.get("WARDEN_BENCH_SIZES") or str(MEGABYTES)).split(","):
        outcome = compare(lab, int(megabytes))
        share = ratio(outcome.ours, outcome.theirs)
        times = (f"{outcome.ours.p50:.1f} s", f"script: {outcome.theirs.p50:.1f} s")
        slow_link = f"at {SLOW_LINK / 1e6:.0f} MB/s"
        rows += [
            Row("recover", outcome.workload, *times, f"{share:.2f}", f"<= {BOUND}", share <= BOUND),
            check_estimate(outcome, "without a bandwidth limit", outcome.ours.p50, math.inf),
            check_estimate(outcome, slow_link, outcome.over_slow_link, SLOW_LINK),
        ]
    return rows

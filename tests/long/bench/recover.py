"""Measures `recover` on three machines against a script with scp, etcdutl and systemctl."""

import json
import statistics
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2]))

from harness.support import BINARY
from laboratory import Laboratory
from measure import Row

from lab import programs, runner, sandbox
from lab.waiting import LabError
from long.campaign.disaster_bench import Measurement

BOUND = 1.3


def run(lab: Laboratory) -> list[Row]:
    plan = Measurement(5, 1) if lab.short else Measurement(1000, 2)
    figure = f"first write after the loss of {plan.megabytes} MB"
    missing = programs.missing_server(plan.installation)
    if missing or not sandbox.is_possible():
        return [Row("recover", figure, f"not measured: {missing or sandbox.NEEDS_ROOT}")]
    outcome = runner.play(plan, BINARY)
    if outcome.failures():
        raise LabError(str(outcome))
    times = json.loads(outcome.report.results[0])
    own, peer, copies = (statistics.median(times[name]) for name in ("recover", "script", "copies"))
    return [
        Row("recover", figure, f"{own:.1f} s", f"script: {peer:.1f} s", f"{own / peer:.2f}",
            f"<= {BOUND:g}", own / peer <= BOUND),
        Row("recover", "only scp to the three machines at once", f"{copies:.1f} s",
            f"script: {peer:.1f} s", f"{copies / peer:.2f}"),
    ]  # fmt: skip

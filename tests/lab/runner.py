"""Runs each scenario as PID 1 in its own namespaces, and reports the outcome."""

import os
import pickle
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
import unittest
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from lab import ROOT, aging, programs, sandbox
from lab.installation import Installation
from lab.known import KnownFault
from lab.report import NotCheckedError, Report, Violation


def default_binary() -> Path:
    return Path(os.environ.get("WARDEN_BINARY") or ROOT / "build" / "dev" / "etcd-warden")


class Scenario:
    """A test that runs in the lab. Subclass it as a frozen dataclass in an importable module."""

    installation: Installation
    title: str  # "seed 17"
    arguments = ""  # for tests/run, to repeat it
    limit = 1800.0  # seconds

    def play(self, report: Report) -> None:
        """Runs in the namespaces of sandbox.py. The kernel ends its threads and servers."""
        raise NotImplementedError


@dataclass(frozen=True)
class Outcome:
    scenario: Scenario
    report: Report
    known: Sequence[KnownFault] = ()
    strict: bool = False  # known faults are failures too
    seconds: float = 0
    logs: Path | None = None

    def explanation(self, violation: Violation) -> KnownFault | None:
        return next((each for each in self.known if each.explains(violation)), None)

    def known_names(self) -> set[str]:
        return {each.name for each in map(self.explanation, self.report.violations) if each}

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
        scenario, report, failures = self.scenario, self.report, self.failures()
        verdict = "FAILED" if failures else "passed"
        held = ", ".join(f"{claim} {count}" for claim, count in sorted(report.passed.items()))
        known = sorted(self.known_names())
        lines = [f"{scenario.title} {verdict} in {self.seconds:.0f} s", str(scenario)]
        lines += [f"  {each}" for each in report.results]
        lines += [f"  claims that held: {held or 'none'}"]
        lines += [f"  not checked: {each}" for each in report.not_checked]
        lines += [f"  known faults: {', '.join(known)}"] * bool(known)
        lines += [f"  FAILED: {each}" for each in failures]
        if failures and scenario.arguments:
            lines += [f"  repeat it: tests/run {scenario.arguments}"]
        lines += [f"  logs: {self.logs}"] * bool(self.logs and self.logs.exists())
        return "\n".join(filter(None, lines))


def play(
    scenario: Scenario,
    binary: Path | None = None,
    known: Sequence[KnownFault] = (),
    strict: bool = False,
    keep: bool = False,
) -> Outcome:
    """The logs are deleted if the scenario passes, except with `keep`."""
    if scenario.installation.is_old:
        aging.provide(scenario.installation.old_cluster())
    began = time.monotonic()
    logs = Path(tempfile.mkdtemp(prefix=f"lab-{scenario.title.replace(' ', '-')}-"))
    logs.chmod(0o755)
    (logs / "scenario.pickle").write_bytes(pickle.dumps(scenario))
    argv = ["setpriv", "--pdeathsig=KILL", *sandbox.UNSHARE, sys.executable, "-Bum", "lab.runner"]
    with (logs / "steps.log").open("wb") as log:
        try:
            subprocess.run(
                [*argv, (binary or default_binary()).absolute(), logs],
                cwd=ROOT / "tests",
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                timeout=scenario.limit,
                check=True,
            )
            report = Report.load(logs / "report.json")
        except subprocess.SubprocessError as error:
            report = Report(error=f"the scenario did not reach its end; read steps.log: {error}")
    outcome = Outcome(scenario, report, known, strict, time.monotonic() - began, logs)
    if not keep and not outcome.failures():
        shutil.rmtree(logs)
    return outcome


def check_all(
    test: unittest.TestCase,
    scenarios: Sequence[Scenario],
    jobs: int,
    known: Sequence[KnownFault] = (),
    tools: Sequence[str] = programs.TOOLS,
) -> list[Outcome]:
    """Runs the scenarios as concurrent subtests. Returns the outcomes of those that passed."""
    if not sandbox.is_possible():
        test.skipTest(sandbox.NEEDS_ROOT)
    test.assertEqual(programs.missing_tools(tools), [], "run deploy/dependencies --full")
    with ThreadPoolExecutor(jobs) as pool:
        runs = [
            programs.missing_server(each.installation) or pool.submit(play, each, None, known)
            for each in scenarios
        ]
    passed = []
    for scenario, run in zip(scenarios, runs, strict=True):
        with test.subTest(scenario.title):
            if isinstance(run, str):
                test.skipTest(run)
            print(f"\n{run.result()}", flush=True)
            test.assertEqual(run.result().failures(), [])
            passed.append(run.result())
    return passed


def _play_inside(binary: Path, logs: Path) -> None:
    scenario: Scenario = pickle.loads((logs / "scenario.pickle").read_bytes())
    report = Report()
    try:
        servers = programs.etcd_programs(scenario.installation.version)
        if programs.SSHD.exists():  # only the tier `full` installs it
            servers["sshd"] = programs.SSHD
        sandbox.prepare(servers | {"etcd-warden": binary}, logs)
        logs = sandbox.LOGS
        scenario.play(report)
    except NotCheckedError as reason:
        report.skip(scenario.title, reason)
    except Exception as error:
        traceback.print_exc()
        report.error = f"step {report.step} could not be played: {type(error).__name__}: {error}"
    report.save(logs / "report.json")
    os._exit(0)  # the kernel ends the threads and the servers


if __name__ == "__main__":
    _play_inside(*map(Path, sys.argv[1:]))

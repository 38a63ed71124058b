"""Plays every change once. WARDEN_SEED chooses the hosts, the installer and the etcd version."""

import os
import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import programs, runner, sandbox
from lab.installation import Installation
from long.misconfigurations.scenario import ALL_CHANGES, NAMED, WARNED, Misconfiguration

SEED = int(os.environ.get("WARDEN_SEED", "1"))
SHARES_MIN = {NAMED: 0.9, WARNED: 0.9}  # every other claim must always hold
JOBS = 3


class Table(unittest.TestCase):
    def test_each_change_is_announced_and_named_and_keeps_the_data(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        self.assertEqual([], programs.missing_tools(), "run deploy/dependencies --full")
        for version in ("3.6", "3.7"):
            if missing := programs.missing_server(Installation(version=version)):
                self.skipTest(missing)
        names = os.environ.get("WARDEN_CHANGES", "").split() or list(ALL_CHANGES)
        with ThreadPoolExecutor(JOBS) as pool:
            outcomes = list(
                pool.map(runner.play, (Misconfiguration.choose(n, SEED) for n in names))
            )

        print(*outcomes, sep="\n\n")
        violations = [each for outcome in outcomes for each in outcome.report.violations]
        for claim, share in SHARES_MIN.items():
            held = sum(outcome.report.passed[claim] for outcome in outcomes)
            total = held + sum(each.claim == claim for each in violations)
            print(f"{claim}: {held} of {total}")
            with self.subTest(claim):
                self.assertGreaterEqual(held, share * total)
        for outcome in outcomes:
            with self.subTest(outcome.scenario.title):
                self.assertIsNone(outcome.report.error)
                found = outcome.report.violations
                self.assertEqual([], [each for each in found if each.claim not in SHARES_MIN])

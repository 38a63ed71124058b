"""Plays every change once. WARDEN_SEED chooses the hosts, the installer and the etcd version."""

import os
import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import programs, runner, sandbox
from lab.installation import Installation
from long.misconfigurations.changes import CHANGES
from long.misconfigurations.scenario import NAMED, Misconfiguration

SEED = int(os.environ.get("WARDEN_SEED", "1"))
NAMED_SHARE_MIN = 0.9
JOBS = 3


class Table(unittest.TestCase):
    def test_recover_names_the_change_and_keeps_the_data(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        self.assertEqual([], programs.missing_tools(), "run deploy/dependencies --full")
        for version in ("3.6", "3.7"):
            if missing := programs.missing_server(Installation(version=version)):
                self.skipTest(missing)
        names = os.environ.get("WARDEN_CHANGES", "").split() or list(CHANGES)
        with ThreadPoolExecutor(JOBS) as pool:
            outcomes = list(
                pool.map(runner.play, (Misconfiguration.choose(n, SEED) for n in names))
            )

        named = sum(outcome.report.passed[NAMED] for outcome in outcomes)
        print(*outcomes, f"{named} of {len(outcomes)} changes were named", sep="\n\n")
        for outcome in outcomes:
            with self.subTest(outcome.scenario.title):
                self.assertIsNone(outcome.report.error)
                others = [each for each in outcome.report.violations if each.claim != NAMED]
                self.assertEqual([], others)
        self.assertGreaterEqual(named, NAMED_SHARE_MIN * len(outcomes))

"""Ten varied sabotages and a control, for CI. `tests/run --sabotage` runs all of them."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import runner, sandbox
from long.sabotage.main import find_missing_tool
from long.sabotage.table import CASES

NAMES = (
    *("values-of-other-keys", "sealing-stopped", "credentials-revoked", "share-unmounted"),
    *("copies-truncated", "recipient-replaced", "saved-key-truncated", "cluster-rebuilt"),
    *("config-typo-restart", "daemon-stopped", "reboot"),
)
JOBS = 4


class Sabotages(unittest.TestCase):
    def test_green_means_recoverable(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        cases = [CASES[name] for name in NAMES]
        with ThreadPoolExecutor(JOBS) as pool:
            runs = [find_missing_tool(each) or pool.submit(runner.play, each) for each in cases]
        for name, run in zip(NAMES, runs, strict=True):
            with self.subTest(name):
                if isinstance(run, str):
                    self.skipTest(run)
                outcome = run.result()
                if outcome.report.not_checked:
                    self.skipTest(outcome.report.not_checked[0])
                self.assertEqual([], outcome.failures(), f"logs: {outcome.logs}")

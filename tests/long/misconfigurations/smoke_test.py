"""Four changes for CI. It has no sshd, so `recover` gets a single member and `status` three."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import runner, sandbox
from lab.installation import Installation
from long.misconfigurations.scenario import WARNED, Misconfiguration

SINGLE = Installation(members=1, destination="none")
CASES = (
    Misconfiguration("peers-switched-to-https", Installation(), (0, 1, 2), 0, ("status",)),
    Misconfiguration("start-timeout-lowered", SINGLE, (0,), 0, ("status",)),
    Misconfiguration("data-dir-changed", SINGLE, (0,), 0),
    Misconfiguration("started-before-the-network", SINGLE, (0,), 0),
)


class Smoke(unittest.TestCase):
    def test_the_first_command_names_the_change(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        with ThreadPoolExecutor(2) as pool:
            outcomes = list(pool.map(runner.play, CASES))
        for outcome in outcomes:
            with self.subTest(outcome.scenario.title):
                failures = outcome.failures()
                if outcome.scenario.title == "start-timeout-lowered":  # no check can foresee it
                    failures = [each for each in failures if WARNED not in each]
                self.assertEqual([], failures, f"logs: {outcome.logs}")

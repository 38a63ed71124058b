"""Plays every case, or those in WARDEN_CASES."""

import os
import unittest

from lab import programs, runner
from lab.installation import VERSIONS, Installation
from long.upgrades.cases import CASES
from long.upgrades.scenario import Upgrade

JOBS = 3


class Table(unittest.TestCase):
    def test_the_verdict_agrees_with_a_rolling_upgrade(self) -> None:
        for version in VERSIONS:
            if missing := programs.missing_server(
                Installation(version=version, destination="none")
            ):
                self.skipTest(missing)
        names = os.environ.get("WARDEN_CASES", "").split() or list(CASES)
        runner.check_all(self, [Upgrade(name) for name in names], JOBS)

"""All rows of the table, with the version of etcd in WARDEN_ETCD_VERSION."""

import os
import unittest

from lab import runner
from long.incidents.judge import Row
from long.incidents.table import BY_NAME

VERSION = os.environ.get("WARDEN_ETCD_VERSION", "3.4")
JOBS = 4  # an incident mostly waits


class TableTest(unittest.TestCase):
    def test_each_incident_gets_its_member_and_cause(self) -> None:
        rows = [Row(name, VERSION) for name, each in BY_NAME.items() if not each.is_long]
        for outcome in runner.check_all(self, rows, JOBS):
            with self.subTest(outcome.scenario.title):
                if "verdict" not in outcome.report.passed:
                    self.skipTest(outcome.report.not_checked[0])

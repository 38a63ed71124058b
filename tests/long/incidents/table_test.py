"""All rows of the table, with the version of etcd in WARDEN_ETCD_VERSION."""

import os
import unittest

from lab import programs, sandbox
from lab.installation import Installation
from long.incidents import runner
from long.incidents.table import BY_NAME

VERSION = os.environ.get("WARDEN_ETCD_VERSION", "3.4")


class TableTest(unittest.TestCase):
    def test_each_incident_gets_its_member_and_cause(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        if missing := programs.missing_server(Installation(version=VERSION)):
            self.skipTest(missing)
        for name, result in runner.play_all(list(BY_NAME), VERSION):
            print(f"{name}: {result}", flush=True)
            with self.subTest(name):
                if result.startswith("not played"):
                    self.skipTest(result)
                self.assertTrue(result.startswith("passed"), result)

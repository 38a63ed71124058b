"""The disasters that `recover` must always master, each in the way that is named."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import programs, runner, sandbox
from lab.installation import Installation
from long.campaign.disaster import Disaster

SECURED = Installation(members=3, version="3.5", tls=True, auth=True, encrypted=True, signed=True)
NEW = Installation(members=3, version="3.7")
DISASTERS = {
    "only stopped": (Disaster(("stopped",) * 3, tries_other_commands=True), "start"),
    "all data lost": (Disaster(("erased",) * 3, is_installed=False, uses_sudo=True), "restore"),
    "all begun again": (Disaster(("restarted-empty",) * 3, NEW), "restore"),
    "two of three lost": (Disaster(("erased", "none", "erased"), SECURED), "rebuild"),
    "two logs damaged": (Disaster(("log-damaged", "log-damaged", "stopped")), "rebuild"),
    "wrong deletion": (Disaster(("none",) * 3, is_deletion=True, undoes=True), "restore"),
    "machine with backups lost": (
        Disaster(("offline", "erased", "erased"), SECURED, loses_backups=True, has_return=True),
        "restore",
    ),
    "one lost, one stopped": (Disaster(("stopped", "none", "erased"), NEW), "replace"),
}


class DisastersTest(unittest.TestCase):
    def test_one_command_recovers(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        self.assertEqual(programs.missing_tools(), [], "run deploy/dependencies")
        with ThreadPoolExecutor(4) as pool:
            runs = {
                name: pool.submit(runner.play, disaster, runner.default_binary(), [])
                for name, (disaster, _) in DISASTERS.items()
                if not programs.missing_server(disaster.installation)
            }
        for name, (disaster, way) in DISASTERS.items():
            with self.subTest(name):
                if name not in runs:
                    self.skipTest(programs.missing_server(disaster.installation))
                outcome = runs[name].result()
                print(f"\n{name}: {outcome}", flush=True)
                self.assertEqual(outcome.failures(), [])
                self.assertIn(f"way-{way}", outcome.report.passed)
                self.assertIn("restored-keys", outcome.report.passed)

"""The disasters that `recover` must always master, each in the way that is named."""

import unittest
from dataclasses import replace

from lab import known, runner
from lab.installation import Installation
from long.campaign.disaster import Disaster

SECURED = Installation(version="3.5", tls=True, auth=True, encrypted=True, runs_as="apart")
NEW = Installation(version="3.7")
DISASTERS = {
    "only stopped": (Disaster(("stopped",) * 3, tries_other_commands=True), "start"),
    "all data lost": (Disaster(("erased",) * 3, is_installed=False, cleans_up=True), "restore"),
    "all begun again": (Disaster(("restarted-empty",) * 3, NEW), "restore"),
    "two of three lost": (Disaster(("erased", "none", "erased"), SECURED), "rebuild"),
    "two logs damaged": (Disaster(("log-damaged", "log-damaged", "stopped")), "rebuild"),
    "wrong deletion": (Disaster(("none",) * 3, is_deletion=True, undoes=True), "restore"),
    "machine with backups lost": (
        Disaster(
            ("offline", "erased", "erased"), SECURED, loses_backups=True, lost_hosts_return=True
        ),
        "restore",
    ),
    "one lost, one stopped": (Disaster(("stopped", "none", "erased"), NEW), "replace"),
    "one catches up before its turn": (
        Disaster(
            ("log-damaged", "stopped", "stopped", "set-back", "restarted-empty"),
            Installation(members=5),
        ),
        "replace",
    ),
}


class DisastersTest(unittest.TestCase):
    def test_one_command_recovers(self) -> None:
        disasters = [replace(each, name=name) for name, (each, _) in DISASTERS.items()]
        for outcome in runner.check_all(self, disasters, 4, known.load()):
            with self.subTest(name := outcome.scenario.title):
                self.assertIn(f"way-{DISASTERS[name][1]}", outcome.report.passed)
                self.assertIn("restored-keys", outcome.report.passed)

#!/usr/bin/env -S python3 -B
"""The main journey as a newcomer sees it: `deploy/quickstart/run --once`, with the built binary.

It is here that a real Prometheus scrapes, evaluates a rule and makes Alertmanager call the webhook.
"""

import os
import signal
import subprocess
import unittest
from pathlib import Path

from harness.support import BINARY, ROOT, LabTest

from lab import ports
from lab.process import STOP_TIMEOUT, Process
from lab.waiting import wait_until
from lab.web import request

ALERTS = ROOT / "alerts"
DEFAULT_PORTS = [12379, *range(22379, 22385), 29090, 29093]


class Quickstart(LabTest):
    def free_shift(self) -> int:
        """Leads to free ports, and to none that other tests may claim."""
        shifts = range(20, 600, 20)
        return next(
            shift for shift in shifts if not ports.busy(port + shift for port in DEFAULT_PORTS)
        )

    def test_a_stopped_member_leads_to_a_snapshot_and_all_ends_well(self) -> None:
        shift = self.free_shift()
        command: list[str | Path] = [
            ROOT / "deploy" / "quickstart" / "run", "--once", "--binary", BINARY,
            "--state-dir", self.state / "quick start", "--port-shift", str(shift),
        ]  # fmt: skip
        done = subprocess.run(command, capture_output=True, text=True, timeout=420, check=False)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        for step in (
            "was stopped",
            "fires EtcdMemberUnreachable",
            "accepted job",
            "stored backup",
            "2 of 3 members confirmed its hash",
            "etcdctl snapshot status",
            "etcdwarden_drill_last_result 1",
            "sees three members up",
            "all 10 keys are back",
        ):
            self.assertIn(step, done.stdout)
        self.assertNotIn("not fully verified", done.stdout)
        self.assert_fits(done.stdout)
        self.assertEqual([], ports.busy(port + shift for port in DEFAULT_PORTS))
        self.assert_as_shipped(self.state / "quick start", shift)

    def test_the_keys_are_back_and_the_suggestions_work(self) -> None:
        command = [
            ROOT / "deploy" / "quickstart" / "run", "--binary", BINARY,
            "--state-dir", self.state / "left running", "--port-shift", str(self.free_shift()),
        ]  # fmt: skip
        demo = self.enterContext(Process("quickstart", command, self.state / "quickstart.log"))
        wait_until(lambda: "Ctrl-C" in demo.log_text(), 300, "the demo has finished", [demo])
        self.assert_fits(demo.log_text())
        guide = demo.log_text().partition("\nStatus page")[2]
        self.assertIn("<h1", request(guide.split()[0]).text)
        setup, *suggestions = (line for line in guide.splitlines()[1:] if line.startswith("  "))

        def paste(*lines: str) -> str:
            # A variable for another cluster must not redirect the commands.
            variables = os.environ | {"ETCDCTL_ENDPOINTS": "unix://other-cluster:0"}
            done = subprocess.run(
                ["bash", "-ec", "\n".join([setup, *lines])],
                env=variables, capture_output=True, text=True, timeout=180, check=False,
            )  # fmt: skip
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)
            return done.stdout

        keys = "etcdctl get --prefix /shop/ --keys-only"
        self.assertEqual(490, len(paste(f"{keys} --rev 502").split()))  # right after the deletion
        self.assertEqual(500, len(paste(keys).split()))
        # On a busy host, `status` can report a slow disk and exit with 1.
        status, *others = suggestions
        self.assertIn("etcd-3", paste(f"{status.partition('#')[0]} || [ $? = 1 ]"))
        paste(*others)
        # The demo stops three servers and etcd in turn, and each may take STOP_TIMEOUT.
        demo.signal(signal.SIGTERM)
        self.assertEqual(0, demo.wait(4 * STOP_TIMEOUT))

    def assert_fits(self, output: str) -> None:
        """Paths are never wrapped, so this assumes a clone in a typical place."""
        lines = output.replace(str(self.state.path), "/home/user/etcd-warden/build").splitlines()
        self.assertEqual([], [line for line in lines if len(line) > 100])

    def assert_as_shipped(self, state: Path, shift: int) -> None:
        """It ran with the files of alerts/, except for the port and the wait of one alert."""
        changed = []
        for name in ("etcd-warden.rules.yml", "etcd-native.rules.yml"):
            self.assertIn(name, (state / "prometheus.yml").read_text())
            shipped, copied = ((place / name).read_text().split("\n") for place in (ALERTS, state))
            self.assertEqual(len(shipped), len(copied), name)
            changed += [pair for pair in zip(shipped, copied) if pair[0] != pair[1]]
        # The alert has one rule for each severity.
        waits = [(f"    for: {wait}", "    for: 10s") for wait in ("1m", "2m")]
        self.assertEqual(waits, changed)
        used = (state / "alertmanager.yml").read_text()
        as_shipped = used.replace(f"127.0.0.1:{12379 + shift}/", "127.0.0.1:12379/")
        self.assertEqual((ALERTS / "alertmanager.yml").read_text(), as_shipped)
        self.assertNotEqual(used, as_shipped)


if __name__ == "__main__":
    unittest.main()

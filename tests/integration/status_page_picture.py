#!/usr/bin/env -S python3 -B
"""Retakes docs/status-page.png from a real run, which lasts about five minutes.

    PATH=$PWD/build/servers/bin:$PATH tests/integration/status_page_picture.py

It sets up a cluster with `init`, writes to it and takes backups, and then kills one member.
Nothing on the page is simulated. The picture uses the font Inter if it is installed (fonts-inter).
"""

import tempfile
import time
import unittest

from harness.browser import Browser
from harness.support import ROOT, LabTest

from lab import keys
from lab.waiting import wait_until
from lab.web import request

PICTURE = ROOT / "docs" / "status-page.png"
QUOTA = 32_000_000
# The number of 50 kB keys to write in each 30-second step.
GROWTH = (40, 10, 12, 30, 45, 15, 10, 25)


class StatusPagePicture(LabTest):
    is_old = False  # aged data would not fit the small quota that makes growth visible

    def test_take_the_picture(self) -> None:
        cluster = self.start_cluster(flags=[f"--quota-backend-bytes={QUOTA}"])
        # A destination on the backup directory's own disk would not count as off-site.
        offsite = self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))
        directory = self.state / "warden"
        self.command.output(
            "init",
            f"--directory={directory}",
            f"--endpoints={','.join(cluster.endpoints)}",
            f"--destination={offsite}",
            "--cluster=prod",
            "--encrypt",
            timeout=120,
        )
        config = directory / "etcd-warden.yaml"
        warden = self.serve(config)
        for step, count in enumerate(GROWTH):
            keys.fill(cluster, count, 50_000, f"step-{step}")
            self.command.output("backup", "take", f"--config.file={config}", timeout=120)
            request(f"{warden.url}/metrics", timeout=60)  # a scrape samples the database size
            time.sleep(28)
        self.command.output("drill", f"--config.file={config}", timeout=120)
        cluster.follower().kill()

        page = self.enterContext(Browser(self.state / "browser")).open()
        page.emulate(prefers_color_scheme="light")

        def shows_the_incident() -> bool:
            page.goto(warden.url)
            answers = [page.text(f"[data-answer={name}] strong") for name in ("health", "recovery")]
            return answers == ["Degraded", "Yes"] and "Runbook" in page.text(".findings")

        wait_until(shows_the_incident, 120, "the page shows the incident", [warden], 5)
        height = page.evaluate("document.querySelector('.more').getBoundingClientRect().top")
        page.resize(1280, int(height) - 1)
        page.screenshot(PICTURE, whole=False)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""etcd survives on a disk that it shares with its backups and with a program that fills it.

The daemon, Prometheus and Alertmanager run with the files from `init`, with hours cut to seconds.
A client's log and the test's own samples of the free space are the evidence.
"""

import json
import os
import re
import shutil
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

import yaml
from harness.services import ServiceTest, enter_namespaces
from harness.support import BINARY
from harness.writers import BackgroundWriter, Writer

from lab import keys, sandbox
from lab.loopback import EtcdCluster, Ports, Warden
from lab.monitoring import Alertmanager, Prometheus
from lab.waiting import wait_until
from lab.web import get_json

MB = 10**6
DISK = Path("/var/lib")
INSTALLATION = DISK / "etcd-warden"
FILLER = DISK / "other-program"
DATABASE_BYTES = 20 * MB


def free_bytes() -> int:
    return shutil.disk_usage(DISK).free


class SpaceSampler(BackgroundWriter):
    """Records the lowest free space. etcd may use the reserve, so its growth is added back."""

    def __init__(self, database: Path) -> None:
        super().__init__(pause=0.01)
        self._database = database
        self._initial_blocks = database.stat().st_blocks
        self.lowest = free_bytes()

    def write(self, number: int) -> None:
        free = free_bytes()
        growth = 512 * (self._database.stat().st_blocks - self._initial_blocks)
        self.lowest = min(self.lowest, free + growth)


class CountingWriter(Writer):
    attempts = 0

    def write(self, number: int) -> None:
        self.attempts = number
        super().write(number)


class SharedDisk(ServiceTest):
    def test_a_small_disk_keeps_the_reserve_of_etcd(self) -> None:
        self.mount_disk(1000 * MB)
        self.floor = DATABASE_BYTES + 320 * MB
        self.run_scenario(fits_drill=False)

    def test_a_node_stays_above_the_eviction_threshold(self) -> None:
        self.mount_disk(20_000 * MB)
        (DISK / "kubelet").mkdir()
        self.floor = shutil.disk_usage(DISK).total * 15 // 100
        self.fill_disk(leave=1800 * MB)
        self.run_scenario(fits_drill=True)

    def run_scenario(self, fits_drill: bool) -> None:
        etcd = self.enterContext(EtcdCluster(DISK / "etcd", Ports.pairs([2379, 2380])))
        keys.fill(etcd, 200, DATABASE_BYTES // 200)  # random values, so compression cannot help
        self.install(etcd)
        sampler = SpaceSampler(etcd.members[0].data / "member/snap/db")
        with sampler, CountingWriter(etcd) as writer:
            self.start_monitoring()
            if fits_drill:
                self.wait("a restore test passes", lambda: self.metric("drill_last_result") == 1)
            self.assert_warning_precedes_refusals()
            self.assert_thinning_keeps_backups_going()
            self.assert_alerts_cannot_use_the_reserve()
            FILLER.unlink()
            self.wait_for_backups(2)
        self.assertGreaterEqual(sampler.lowest, self.floor)
        self.assertEqual(writer.attempts, len(writer.written))
        self.assertEqual(set(), writer.lost())

        revision = json.loads(etcd.etcdctl("get", "none", "-w", "json"))["header"]["revision"]
        self.wait("the archive resumes", lambda: self.metric("archive_revision") == revision)
        self.assertEqual(0, self.warden.stop())
        self.command.output("backup", "verify", "--config.file", self.warden.config, timeout=300)

    def assert_warning_precedes_refusals(self) -> None:
        self.wait_for_backups(4)
        self.wait("the disk gets low", lambda: self.fill_between_drills(5 * DATABASE_BYTES))
        self.wait("people are warned", lambda: "people" in self.receivers("EtcdBackupStoreLow"))
        self.assertEqual([], self.jobs("failed"))

    def assert_thinning_keeps_backups_going(self) -> None:
        before = self.stored_ids()
        self.wait_for_backups(8)  # more than fit
        self.assertTrue(before - self.stored_ids())
        self.assertEqual([], self.jobs("failed"))

    def assert_alerts_cannot_use_the_reserve(self) -> None:
        def find_refused_alert() -> list[dict[str, Any]]:
            self.fill_between_drills(DATABASE_BYTES // 2)  # takes whatever thinning frees
            failed = self.jobs("failed")
            return [job for job in failed if job["trigger"].get("alertname") == "EtcdBackupTooOld"]

        refused = self.wait("the alert's backup is refused", find_refused_alert)
        self.assertIn("min_free", refused[0]["error"])
        self.assertIn("people", self.receivers("EtcdBackupTooOld"))
        self.assertIn(self.jobs("succeeded")[0]["backup_id"], self.stored_ids())

    def mount_disk(self, size: int) -> None:
        """The image is sparse, and space that is only allocated stays sparse."""
        self.logs = self.state / f"{size // MB}MB"
        self.logs.mkdir()
        image = self.logs / "disk.img"
        image.touch()
        os.truncate(image, size)
        sandbox.run("mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1", image)
        sandbox.run("mount", "--no-mtab", "-o", "loop,noinit_itable", image, DISK)
        self.addCleanup(sandbox.run, "umount", "--no-mtab", "--lazy", DISK)
        image.unlink()

    def fill_disk(self, leave: int) -> None:
        """Leaves that much above the floor, so only etcd-warden could cross it."""
        if (excess := free_bytes() - self.floor - leave) > 0:
            with FILLER.open("ab") as file:
                os.posix_fallocate(file.fileno(), file.tell(), excess)

    def fill_between_drills(self, leave: int) -> bool:
        """A drill's etcd cannot give way once it has started, so its space is left alone."""
        self.warden.pause()
        try:
            if any(self.backups.glob("scratch/*/")):
                return False
            self.fill_disk(leave)
            return True
        finally:
            self.warden.resume()

    def install(self, etcd: EtcdCluster) -> None:
        flags = ["--directory", INSTALLATION, "--destination=none", "--cluster=prod"]
        self.command.output("init", *etcd.client_flags(), *flags)
        file = INSTALLATION / "etcd-warden.yaml"
        config = yaml.safe_load(file.read_text())
        backup = config["clusters"][0]["backup"]
        backup |= {"schedules": [{"every": "5s"}], "objective": "40s", "drill": {"every": "1m"}}
        # Stands for the daily and weekly backups, which would take a month to pile up.
        backup["retention"]["rules"][0]["keep_last"] = 100
        file.write_text(json.dumps(config))
        self.backups = INSTALLATION / backup["directory"]

        for name, pattern, replacement in (
            ("prometheus.yml", r"_interval: \w+", "_interval: 3s"),
            ("etcd-warden.rules.yml", r"(_free_bytes)\[\w+\]", r"\1[9s]"),
            (
                "etcd-warden.rules.yml",
                r"(?s)(: EtcdBackup(StoreLow|TooOld)\n.*? for:) \w+",
                r"\1 3s",
            ),
        ):
            text, count = re.subn(pattern, replacement, (INSTALLATION / name).read_text())
            self.assertTrue(count, pattern)
            (INSTALLATION / name).write_text(text)

    def start_monitoring(self) -> None:
        # The test has its own network, so the default ports are free.
        config = INSTALLATION / "etcd-warden.yaml"
        self.warden = Warden(BINARY, config, self.logs / "warden.log", 12379)
        self.alertmanager = Alertmanager(self.logs / "am", INSTALLATION / "alertmanager.yml", 9093)
        prometheus = Prometheus(self.logs / "prometheus", INSTALLATION / "prometheus.yml", 9090)
        for server in (self.warden, self.alertmanager, prometheus):
            self.enterContext(server).wait_ready()

    def wait(self, what: str, probe: Callable[[], Any]) -> Any:
        return wait_until(probe, 240, what, [self.warden], interval=0.5)

    def wait_for_backups(self, count: int) -> None:
        def succeeded() -> set[str]:
            return {job["id"] for job in self.jobs("succeeded")}

        before = succeeded()
        self.wait(f"{count} backups succeed", lambda: len(succeeded() - before) >= count)

    def jobs(self, state: str) -> list[dict[str, Any]]:
        return [job for job in self.warden.jobs() if job["state"] == state]

    def metric(self, name: str) -> float | None:
        return self.warden.page().value(name)

    def stored_ids(self) -> set[str]:
        return {file.name.partition(".")[0] for file in self.backups.glob("2*.db*")}

    def receivers(self, name: str) -> set[str]:
        alerts = get_json(f"{self.alertmanager.url}/api/v2/alerts")
        matching = [alert for alert in alerts if alert["labels"]["alertname"] == name]
        return {receiver["name"] for alert in matching for receiver in alert["receivers"]}


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

#!/usr/bin/env -S python3 -B
"""Does a scheduled backup with a low bandwidth limit hurry before it harms the member?"""

import unittest
from concurrent.futures import ThreadPoolExecutor

from support import cluster_section, write_config
from versions import VersionTest, for_every_minor

# isort: split
from lab import keys
from lab.waiting import wait_until
from lab.warden import Warden

MEGABYTE = 1_000_000
# Much more than gRPC and the kernel receive in advance, so that the member has to wait.
DATABASE_MEGABYTES = 40
QUOTA = 72 * MEGABYTE
PATIENCE = 120.0
HURRY = "receiving the rest of a slow snapshot at full speed"


class SlowBackup(VersionTest):
    warden: Warden

    def setUp(self) -> None:
        """Starts one member, and a scheduled backup that would take 40 seconds."""
        name = self._testMethodName
        flags = [f"--quota-backend-bytes={QUOTA}"]
        self.cluster = self.start_cluster(name, 1, flags=flags, release=self.release)
        keys.fill(self.cluster, DATABASE_MEGABYTES, MEGABYTE)
        self.backups = self.state / f"{name}-backups"
        backup = {
            "directory": str(self.backups),
            "schedules": [{"every": "365d"}],
            "scheduled_bandwidth_limit": "1MB",
        }
        section = cluster_section(self.cluster, backup=backup, quota_backend_bytes=QUOTA)
        self.warden = self.serve(write_config(self.state / f"{name}.yaml", [section]))
        wait_until(self.has_begun, PATIENCE, "the snapshot begins", [self.warden])

    def has_begun(self) -> bool:
        return any(file.stat().st_size for file in self.backups.glob("*Z-*.partial"))

    def assert_hurried(self, reason: str) -> None:
        [job] = self.warden.jobs()
        self.assertEqual("succeeded", self.warden.wait_for_job(job["id"], PATIENCE)["state"])
        [manifest] = self.warden.backups()
        self.assert_good_backup(self.backups, manifest)
        self.assertRegex(self.warden.log_text(), f"{HURRY}.*({reason})")

    def test_a_defragmentation_does_not_wait_for_the_slow_stream(self) -> None:
        with ThreadPoolExecutor() as pool:
            defragmented = pool.submit(self.cluster.etcdctl, "defrag", "--command-timeout=60s")
            # The put that meets the defragmentation waits until the snapshot has ended.
            while not defragmented.done():
                keys.fill(self.cluster, 1, 10, "meanwhile")
            defragmented.result()
        self.assert_hurried("has stopped applying writes|does not report its status")

    def test_the_database_does_not_grow_to_its_quota(self) -> None:
        keys.fill(self.cluster, 12, MEGABYTE, "meanwhile")
        self.assert_hurried("the database grows towards its quota")


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    return for_every_minor(loader, [SlowBackup])


if __name__ == "__main__":
    unittest.main()

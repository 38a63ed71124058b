"""The base class of the tests of the continuous archive."""

from pathlib import Path
from typing import Any

from harness.support import cluster_section, write_config
from harness.versions import VersionTest

from lab.loopback import EtcdCluster, Warden
from lab.waiting import wait_until

# Elections within a fraction of a second: nothing here is about time.
FLAGS = ("--heartbeat-interval=50", "--election-timeout=500")


class ArchiveTest(VersionTest):
    def setUp(self) -> None:
        self.directory = self.state / self.id().rpartition(".")[2]
        self.directory.mkdir()

    def configure(self, cluster: EtcdCluster, **backup: Any) -> Path:
        backup = {"directory": str(self.directory / "backups"), "archive": {}} | backup
        section = cluster_section(cluster, backup=backup)
        return write_config(self.directory / "warden.yaml", [section])

    def wait_for_base(self, warden: Warden, count: int = 1) -> None:
        """The archive has asked for the backup with which it begins, and has it."""
        wait_until(lambda: len(warden.backups()) >= count, 60, "the archive has a backup", [warden])

    def newest_is_archived(self, warden: Warden, revision: int) -> None:
        wait_until(
            lambda: (warden.page().value("archive_revision") or 0) >= revision,
            60,
            "the archive has every revision",
            [warden],
        )

    def wait_until_covered(self, warden: Warden, at: float) -> None:
        wait_until(
            lambda: warden.page().value("archive_covered_timestamp_seconds") > at,
            30,
            "the archive has every write from before that time",
            [warden],
        )

    def assemble(self, config: Path, *flags: str) -> dict[str, Any]:
        answer: dict[str, Any] = self.command.json(
            "backup", "assemble", f"--config.file={config}", *flags
        )
        return answer

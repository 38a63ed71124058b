"""gardener's etcd-backup-restore, the peer of the continuous archive, as its users run it."""

import gzip
import hashlib
import re
import subprocess
from pathlib import Path

from harness.support import ROOT

from lab.loopback import EtcdCluster
from lab.process import Process
from lab.waiting import wait_until

PROGRAM = ROOT / "build" / "backup-restore" / "etcd-backup-restore"
SNAPSHOT = re.compile(r"(Full|Incr)-\d+-(\d+)-\d+(\.gz)?")
# By default it takes a full snapshot each hour. Here, all events must stay behind the first one.
SELDOM = "0 0 29 2 *"


def version() -> str:
    """Returns the version and commit, which a plain `go build` leaves empty."""
    log = subprocess.check_output([PROGRAM, "--version"], stderr=subprocess.STDOUT, text=True)
    found = re.findall(r"(?:etcd-backup-restore Version|Git SHA): ([\w.+-]+)", log)
    return ", commit ".join(found) or "(unknown version)"


class BackupRestore(Process):
    """Takes a full snapshot, and writes what follows to files of their own."""

    def __init__(self, cluster: EtcdCluster, directory: Path, short: bool) -> None:
        self.directory = directory
        directory.mkdir()
        flags = [
            *self._storage(),
            f"--endpoints={cluster.endpoints[0]}",
            f"--snapstore-temp-directory={directory}",
            f"--schedule={SELDOM}",
            # Otherwise every 20 s, or as soon as it has 10 MiB of events in memory.
            *(["--delta-snapshot-period=1s"] if short else []),
        ]
        home = {"HOME": str(directory)}  # it stores below
        super().__init__(
            "etcd-backup-restore", [PROGRAM, "snapshot", *flags], directory / "log", home
        )

    def wait_ready(self) -> None:
        wait_until(lambda: self._files("Full"), 60, "etcd-backup-restore has a snapshot", [self])

    def wait_until_stored(self, revision: int) -> None:
        wait_until(lambda: self.newest() >= revision, 300, "it has stored all events", [self], 0.5)

    def newest(self) -> int:
        """The newest revision that it can restore."""
        for revision, file in sorted(self._files("Incr"), reverse=True):
            if _is_whole(file):
                return revision
        return max(self._files("Full"))[0]

    def stored_bytes(self) -> int:
        """Of the events."""
        return sum(file.stat().st_size for _, file in self._files("Incr"))

    @staticmethod
    def _storage() -> list[str]:
        return ["--storage-provider=Local", "--store-container=store"]

    def _files(self, kind: str) -> list[tuple[int, Path]]:
        """With the newest revision of each."""
        found = []
        for file in (self.directory / "store").rglob(f"{kind}-*"):
            if name := SNAPSHOT.fullmatch(file.name):
                found.append((int(name[2]), file))
        return found


def _is_whole(file: Path) -> bool:
    """Whether a restore accepts it: the events end with their SHA-256."""
    content = file.read_bytes()
    try:
        events = gzip.decompress(content) if file.suffix == ".gz" else content
    except (EOFError, OSError):
        return False
    return hashlib.sha256(events[:-32]).digest() == events[-32:]

"""A file system of its own, which can become full."""

import errno
import os
import shutil
from pathlib import Path

from lab.sandbox import run

SIZE = 2 << 30
MARGIN = 4 << 20


class Disk:
    def __init__(self, path: Path, owner: int = 0) -> None:
        self.path = path
        self._filler = path / "filler"
        path.mkdir(parents=True)
        options = f"size={SIZE},mode=755,uid={owner},gid={owner}"
        run("mount", "-t", "tmpfs", "-o", options, path.name, path)

    def fill(self) -> None:
        self.resize(shutil.disk_usage(self.path).used + MARGIN)
        self.top_up()

    def top_up(self) -> None:
        """Takes the space that has become free since `fill`."""
        with self._filler.open("ab", buffering=0) as filler:
            try:
                while True:
                    filler.write(bytes(1 << 16))
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise

    def free(self) -> None:
        self.resize(SIZE)
        self._filler.unlink(missing_ok=True)

    def resize(self, size: int) -> None:
        run("mount", "--options-mode=ignore", "-o", f"remount,size={size}", self.path)


def make_private(directory: Path, owner: int) -> None:
    """Makes an empty directory that only its owner can open."""
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(mode=0o700)
    os.chown(directory, owner, owner)

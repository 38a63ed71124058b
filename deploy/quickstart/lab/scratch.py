"""Chooses a directory for the data of the quickstart and the tests.

etcd-warden distrusts a path that another user controls: restore tests refuse it, and root switches
to that user. Under sudo or on a GitHub runner, this applies to the whole clone.
"""

import hashlib
import os
import shlex
import stat
import sys
from pathlib import Path

from lab.waiting import LabError

# Not /tmp, which is often in memory.
FALLBACK = Path("/var/tmp")


def is_trusted(path: Path) -> bool:
    """Whether only root and the current user control the path. Mirrors CheckIsOurs."""
    path = path.resolve()
    for info in (each.stat() for each in (path, *path.parents) if os.path.exists(each)):
        is_open = info.st_mode & stat.S_IWOTH and not info.st_mode & stat.S_ISVTX
        if is_open or info.st_uid not in {0, os.geteuid()}:
            return False
    return True


def trusted_directory(preferred: Path) -> Path:
    """Returns `preferred` if it is trusted, and otherwise a substitute outside the clone."""
    return preferred if is_trusted(preferred) else _substitute(preferred)


def directory_for_tests(binary: Path) -> Path:
    """Also avoids paths that need quoting, because tests paste paths into scripts and units."""
    preferred = binary.resolve().parent / "integration"
    needs_quotes = shlex.quote(str(preferred)) != str(preferred)
    return _substitute(preferred) if needs_quotes else trusted_directory(preferred)


def _substitute(preferred: Path) -> Path:
    """The name is stable, so that each run replaces the data of the previous one."""
    parent = FALLBACK / f"etcd-warden-lab-{os.geteuid()}"
    try:
        parent.mkdir(mode=0o755, exist_ok=True)
    except OSError as error:
        raise LabError(f"cannot create {parent}: {error.strerror}") from error
    # Any user could have created it first.
    if parent.is_symlink() or not is_trusted(parent):
        raise LabError(f"another user could modify {parent}; remove it and try again")
    digest = hashlib.sha256(bytes(preferred.resolve())).hexdigest()[:8]
    return parent / f"{preferred.name}-{digest}"


if __name__ == "__main__":
    try:
        print(directory_for_tests(Path(sys.argv[1])))
    except LabError as failure:
        sys.exit(str(failure))

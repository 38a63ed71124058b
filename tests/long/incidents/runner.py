"""Starts incidents in namespaces of their own."""

import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from lab import ROOT
from lab.runner import default_binary
from lab.sandbox import UNSHARE

JOBS = 4  # an incident mostly waits
LIMIT = 600


def play(name: str, version: str, limit: float = LIMIT) -> str:
    """The result begins with "passed", "not played" or "FAILED". A failure keeps its logs."""
    logs = Path(tempfile.mkdtemp(prefix=f"incident-{name.partition(':')[0]}-{version}-"))
    argv = [
        "setpriv",
        "--pdeathsig=KILL",
        *UNSHARE,
        sys.executable,
        "-Bu",
        "-m",
        "long.incidents.play",
    ]
    with (logs / "steps.log").open("wb") as log:
        try:
            subprocess.run(
                [*argv, name, version, default_binary().absolute(), logs],
                cwd=ROOT / "tests",
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                timeout=limit,
                check=True,
            )
            result = (logs / "result").read_text()
        except subprocess.SubprocessError as error:
            result = f"FAILED: {type(error).__name__}"
    if result.startswith("FAILED"):
        return f"{result} (logs: {logs})"
    shutil.rmtree(logs)
    return result


def play_all(names: Sequence[str], version: str) -> Iterator[tuple[str, str]]:
    with ThreadPoolExecutor(JOBS) as pool:
        yield from zip(names, pool.map(lambda name: play(name, version), names), strict=True)

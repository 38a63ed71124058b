"""Measures the commands that look into a day of archive with 100 changes a second."""

import os
import re
import shutil
from datetime import UTC, datetime, timedelta
from pathlib import Path

from age import MEMORY_MAX, Installation, back_up_cluster
from harness.support import BINARY
from laboratory import Laboratory
from measure import Row, interleave, ratio
from proof import Timed

from lab.loopback import Command
from lab.waiting import LabError

RATE = 100
FIRST_REVISION = 1_000_000


def _compare(figure: str, own: Timed, peer: Timed, bound: float, rounds: int) -> list[Row]:
    times = interleave(rounds, own, peer)
    share = ratio(*times)
    return [
        Row("history", figure, str(times[0]), f"{peer.name}: {times[1]}", f"{share:.3f}",
            f"<= {bound:g}", share <= bound),
        Row("history", "peak memory", f"{own.peak_bytes / 1e6:.0f} MB", "", "", "< 100 MB",
            own.peak_bytes < MEMORY_MAX),
    ]  # fmt: skip


def _read_all(busy: Installation, command: list[str]) -> Timed:
    """Without the indexes, the command must read every segment."""
    shutil.copytree(busy.directory / "backups", busy.directory / "plain", copy_function=os.link,
                    ignore=shutil.ignore_patterns("index"))  # fmt: skip
    config = f"--config.file={busy.configure('plain')}"
    return Timed("all segments", [str(BINARY), *command[:-1], config])


def _unpack(segments: list[Path]) -> Timed:
    return Timed("zstd -d", ["zstd", "--decompress", "--stdout", "--quiet", *map(str, segments)])


def run(lab: Laboratory) -> list[Row]:
    cluster, originals = back_up_cluster(lab)
    busy = Installation(lab.state / "busy", cluster)
    for name in ("backups", "plain"):
        lab.callback(shutil.rmtree, busy.directory / name, ignore_errors=True)
    hours, rounds = (1, 1) if lab.short else (24, 3)
    end = datetime.now(UTC)
    busy.age(originals, hours, hours, RATE)
    segments = sorted((busy.directory / "backups" / "archive").glob("*.seg.zst"))
    config = f"--config.file={busy.config}"
    history = ["keys", "history", "configmap/rare", "-n", "shop", config]
    if len(Command(BINARY).json(*history)) != (hours + 3) // 4:
        raise LabError("the history lacks changes of the key")
    # The newest hour has the most segments without an index.
    top = ["keys", "top", f"--since={(end - timedelta(hours=1)).isoformat()}", config]
    first = FIRST_REVISION + (hours - 1) * 3600 * RATE
    of_hour = [each for each in segments if int(re.split(r"[.-]", each.name)[3]) > first]
    return [
        *_compare("history of one key in a day", Timed("history", [str(BINARY), *history]),
                  _read_all(busy, history), 0.1, rounds),
        *_compare("top of an hour", Timed("top", [str(BINARY), *top]), _unpack(of_hour), 3, rounds),
    ]  # fmt: skip

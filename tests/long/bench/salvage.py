"""What salvaging a member costs, against a plain restore of its snapshot."""

import os
import shutil

from harness.support import BINARY
from laboratory import Laboratory
from measure import Row, interleave, ratio
from proof import MEGABYTE, Subject, Timed

from lab.release import SnapshotStatus
from lab.waiting import LabError

MEMORY_MB = 200
RATIO_MAX = 3
WAL_FILES = 5  # as many as etcd keeps


def run(lab: Laboratory) -> list[Row]:
    subject = Subject(lab, 16 if lab.short else 800)
    subject.etcdctl()()
    revision = int(subject.load.ask("write 2"))
    subject.cluster.stop()
    data_dir = subject.cluster.members[0].data
    # The load writes faster than etcd purges its WAL.
    for file in sorted(data_dir.glob("member/wal/*.wal"))[:-WAL_FILES]:
        file.unlink()

    rows = _measure(lab, subject, revision, "its own database")
    (data_dir / "member/snap/db").write_bytes(b"")
    return rows + _measure(lab, subject, revision, "a snapshot", f"--base={subject.theirs}")


def _measure(lab: Laboratory, subject: Subject, revision: int, base: str, *flags: str) -> list[Row]:
    data_dir, restored = subject.cluster.members[0].data, subject.directory / "restored"
    release = subject.release
    path = f"{release.directory}:{os.environ['PATH']}" if release.directory else os.environ["PATH"]
    salvage = [str(BINARY), "snapshot", "salvage", str(data_dir), str(subject.ours), *flags]
    ours = Timed(
        "salvage", ["env", f"PATH={path}", *salvage], lambda: subject.ours.unlink(missing_ok=True)
    )
    restore = [str(BINARY), "snapshot", "restore", str(subject.theirs), f"--data-dir={restored}"]
    plain = Timed("restore", restore, lambda: shutil.rmtree(restored, ignore_errors=True))

    our_times, theirs = interleave(1 if lab.short else 3, ours, plain)
    if (found := SnapshotStatus.of(subject.ours, release).revision) != revision:
        raise LabError(f"the salvaged snapshot has revision {found} instead of {revision}")
    share, peak = ratio(our_times, theirs), ours.peak_bytes / MEGABYTE
    return [
        Row(
            "salvage",
            f"{subject.size} from {base}, against snapshot restore",
            f"{our_times.p50:.1f} s",
            f"{theirs.p50:.1f} s",
            f"{share:.2f}",
            f"<= {RATIO_MAX}",
            share <= RATIO_MAX,
        ),
        Row(
            "salvage",
            "peak memory, without etcd",
            f"{peak:.0f} MB",
            bound=f"<= {MEMORY_MB} MB",
            holds=peak <= MEMORY_MB,
        ),
    ]

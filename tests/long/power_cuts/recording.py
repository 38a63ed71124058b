"""Records the files of an old member again and again while a client writes to it."""

import functools
import hashlib
import pickle
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

from lab import aging
from lab.gateway import LONG_TIMEOUT, EtcdClient
from lab.history import History
from lab.programs import etcd_programs
from lab.release import Release
from lab.waiting import wait_until
from long.power_cuts import member
from long.power_cuts.disk import Disk, read_disk
from long.power_cuts.workload import Workload

FRAMES_PER_START = 30
WRITES_PER_FRAME = 6
SNAPSHOT_FRAMES = (10, 35)
DEFRAGMENT_FRAME = 21
COMPACTION_INTERVAL = 9
# Without the timer, the workload alone decides when the database is written.
FLAGS = ("--backend-batch-interval=1h", "--snapshot-count=40", "--max-snapshots=0")


@dataclass(frozen=True)
class Frame:
    """The database has the writes of all earlier frames. The WAL also has those of this frame."""

    disk: Disk
    revision: int  # the newest that was acknowledged


@dataclass
class Recording:
    history: History
    frames: list[Frame] = field(default_factory=list)
    snapshots: dict[int, bytes] = field(default_factory=dict)  # by the frame that they precede


@functools.cache
def provide(version: str, variant: int) -> Recording:
    """The variants of a version share their IDs and their past, and then get different writes."""
    old = aging.OldCluster(
        version, ((member.NAME, "http://127.0.2.1:2380"),), "http://127.0.2.2:2380"
    )
    aging.provide(old)
    sources = [Path(__file__).with_stem(name) for name in ("disk", "recording", "workload")]
    recipe = hashlib.sha256(b"".join(path.read_bytes() for path in sources)).hexdigest()
    stored = old.directory / f"recording-{variant}-{recipe[:12]}"
    if not stored.exists():
        with tempfile.TemporaryDirectory(dir=old.directory) as scratch:
            data_dir, partial = Path(scratch, "data"), Path(scratch, "recording")
            old.copy(member.NAME, data_dir)
            recording = _record(version, data_dir, Random(f"{version} {variant}"))
            partial.write_bytes(pickle.dumps(recording))
            partial.rename(stored)
    return pickle.loads(stored.read_bytes())


def _record(version: str, data_dir: Path, random: Random) -> Recording:
    with member.running(version, data_dir, *FLAGS) as client:
        origin = client.revision()
        recording = Recording(
            History(base=origin, origin=origin, origin_state=client.state(origin))
        )

    for _ in range(2):  # the restart begins a new term
        with member.running(version, data_dir, *FLAGS) as client:
            workload = Workload(client, recording.history, random)
            for _ in range(FRAMES_PER_START):
                number = len(recording.frames)
                if number in SNAPSHOT_FRAMES:
                    recording.snapshots[number] = _save_snapshot(version, data_dir.parent)
                _play_frame(number, client, workload)
                recording.frames.append(Frame(_read_at_rest(data_dir), recording.history.newest))
    return recording


def _play_frame(number: int, client: EtcdClient, workload: Workload) -> None:
    client.call("maintenance/hash", LONG_TIMEOUT)  # commits the database
    if number == DEFRAGMENT_FRAME:
        client.call("maintenance/defragment", LONG_TIMEOUT)
    if (number + 1) % COMPACTION_INTERVAL == 0:
        workload.compact()
    for _ in range(WRITES_PER_FRAME):
        workload.write()


def _save_snapshot(version: str, directory: Path) -> bytes:
    file = directory / "snapshot.db"
    release = Release(etcd_programs(version)["etcdctl"].parent)
    release.etcdctl("snapshot", "save", file, f"--endpoints={member.client_url()}")
    return file.read_bytes()


def _read_at_rest(data_dir: Path) -> Disk:
    """etcd writes its .snap files in the background."""
    readings: list[Disk] = [{}]

    def is_unchanged() -> bool:
        readings.append(read_disk(data_dir))
        return readings[-1] == readings[-2]

    wait_until(is_unchanged, LONG_TIMEOUT, "the files stop changing", interval=0.02)
    return readings[-1]

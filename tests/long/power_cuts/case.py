"""One seeded power cut, and what survives it. Shares no code with etcd-warden's readers."""

import struct
from collections.abc import Iterator
from random import Random

from long.power_cuts import recording
from long.power_cuts.damage import RECENT_FRAMES, cut_power
from long.power_cuts.disk import DATABASE, File, newest

VERSIONS = ("3.4", "3.5", "3.6", "3.7")
HEADER = ELEMENT = 16  # bytes in a bbolt page
PAGE_SIZE_OFFSET, ROOT_OFFSET, TRANSACTION_OFFSET = 24, 32, 64  # in a meta page
BRANCH_PAGE = BUCKET_ELEMENT = 1
REVISION_KEY_SIZES = (17, 18)  # of a put and of a tombstone


class Case:
    def __init__(self, seed: int) -> None:
        random = Random(seed)
        self.version = VERSIONS[seed % len(VERSIONS)]
        self._variant = random.randrange(2)
        recorded = recording.provide(self.version, self._variant)
        last = random.randrange(min(recorded.snapshots) + 1, len(recorded.frames))
        self._disks = [frame.disk for frame in recorded.frames[: last + 1]]
        self.undamaged = self._disks[-1]
        self._wal = newest(self.undamaged, ".wal")
        self._snapshot_frame = random.choice([each for each in recorded.snapshots if each < last])

        self.history = recorded.history
        self.acknowledged = recorded.frames[last].revision
        self.snapshot = recorded.snapshots[self._snapshot_frame]
        self.disk, damage = cut_power(self._disks, random)
        self.title = f"seed {seed}, etcd {self.version}, {damage}"

    def foreign_snapshot(self) -> bytes:
        """Has the same IDs and terms and a similar index, but other writes."""
        return recording.provide(self.version, 1 - self._variant).snapshots[self._snapshot_frame]

    def is_wal_intact(self) -> bool:
        return self.disk[self._wal] == self.undamaged[self._wal]

    def can_hide_loss(self) -> bool:
        """A WAL whose end reads as zeros can look as if nothing more was ever written."""
        left, intact = self.disk[self._wal], self.undamaged[self._wal]
        return left != intact and left.size == intact.size and intact.data.startswith(left.data)

    def survives_in_snapshot(self) -> bool:
        return self._has_wal_after(self._snapshot_frame)

    def survives_in_directory(self) -> bool:
        """Whether all pages of some transaction are intact, and so is the WAL after it."""
        return any(
            self._has_wal_after(frame)
            and _has_tree(self.disk[DATABASE], self._disks[frame][DATABASE], meta)
            for frame in range(len(self._disks))[-RECENT_FRAMES:]
            for meta in (0, 1)
        )

    def has_all_values(self) -> bool:
        """Whether each value is in the database or in an intact WAL."""
        return self._has_wal_and_records(self.history.origin)

    def survives_in_older_records(self) -> bool:
        """Whether the WAL is intact, and so are the records that replaying it cannot recreate.

        A replay needs the state before it, which is gone for revisions up to the last compaction.
        """
        return self._has_wal_and_records(
            max(self.history.origin, _compaction(self.undamaged[DATABASE]))
        )

    def _has_wal_and_records(self, last_revision: int) -> bool:
        """A record counts wherever it is in the file, even if no page leads to it."""
        return self.is_wal_intact() and all(
            record.rstrip(b"\0") in self.disk[DATABASE].data
            for revision, record in _records(self.undamaged[DATABASE])
            if revision <= last_revision
        )

    def _has_wal_after(self, frame: int) -> bool:
        # Under its older meta page, the database can lack the writes of the previous frame too.
        start = len(self._disks[frame - 2][self._wal].data)
        return self.disk[self._wal].data[start:] == self.undamaged[self._wal].data[start:]


def _has_tree(damaged: File, intact: File, meta: int) -> bool:
    [page_size] = struct.unpack_from("<I", intact.data, PAGE_SIZE_OFFSET)
    [root] = struct.unpack_from("<Q", intact.data, meta * page_size + ROOT_OFFSET)
    extents = [(meta * page_size, page_size), *_walk(intact, root, page_size)]
    return all(damaged.read(*extent) == intact.read(*extent) for extent in extents)


def _pages(file: File) -> Iterator[bytes]:
    """Yields the pages of the newest tree, its root first."""
    [page_size] = struct.unpack_from("<I", file.data, PAGE_SIZE_OFFSET)
    meta = max(
        (0, page_size), key=lambda at: struct.unpack_from("<Q", file.data, at + TRANSACTION_OFFSET)
    )
    [root] = struct.unpack_from("<Q", file.data, meta + ROOT_OFFSET)
    return (file.read(*extent) for extent in _walk(file, root, page_size))


def _compaction(file: File) -> int:
    _, _, revision = next(_pages(file)).partition(b"scheduledCompactRev")
    return int.from_bytes(revision[:8], "big")


def _records(file: File) -> Iterator[tuple[int, bytes]]:
    """Yields the revision and the bytes of each record."""
    for page in _pages(file):
        _, kind, count, _ = struct.unpack_from("<QHHI", page)
        if kind == BRANCH_PAGE:
            continue
        for at in range(HEADER, HEADER + count * ELEMENT, ELEMENT):
            _, position, key_size, value_size = struct.unpack_from("<IIII", page, at)
            record = page[at + position :][: key_size + value_size]
            if key_size in REVISION_KEY_SIZES and record[8:9] == b"_":
                yield int.from_bytes(record[:8], "big"), record


def _walk(file: File, number: int, page_size: int) -> Iterator[tuple[int, int]]:
    """Yields the offset and the length of this page and of all pages below it."""
    _, kind, count, overflow = struct.unpack("<QHHI", file.read(number * page_size, HEADER))
    extent = number * page_size, (1 + overflow) * page_size
    yield extent

    page = file.read(*extent)
    for at in range(HEADER, HEADER + count * ELEMENT, ELEMENT):
        if kind == BRANCH_PAGE:
            _, _, child = struct.unpack_from("<IIQ", page, at)
        else:
            flags, position, key_size, _ = struct.unpack_from("<IIII", page, at)
            if flags != BUCKET_ELEMENT:
                continue
            [child] = struct.unpack_from("<Q", page, at + position + key_size)
        if child != 0:  # an inline bucket has no page
            yield from _walk(file, child, page_size)

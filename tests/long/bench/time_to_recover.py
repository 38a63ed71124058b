"""Three restores, each against the plain tools, which cannot replay the archive."""

import json
import os
import random
import shutil
import threading
import time
from base64 import b64decode
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import yaml
from harness.support import BINARY
from laboratory import Laboratory
from measure import Row, Times, interleave, ratio
from proof import MEGABYTE, Timed, newest_release

from lab import ports
from lab.gateway import ALL_KEYS, connect_local, prefix_range
from lab.history import Put
from lab.loopback import Command, EtcdCluster, Ports, Warden
from lab.waiting import LabError, wait_until

NAME = "time-to-recover"
MEGABYTES, KEYS = 471, 120_000
# Of the keys of one prefix. The values take a page or half a page, which adds up to that size.
VALUE_BYTES = [3_500] * 92 + [1_700] * 8
KEYS_PER_PREFIX = len(VALUE_BYTES)
CHANGED_PREFIXES = 10
RUNS = 3
TIMEOUT = 900
# Regression thresholds, above the noise. The performance page has the targets.
RESTORE_MAX, FILE_MAX, KEYS_MAX = 1.2, 1.2, 0.7
MEMORY_MB_MAX, DISK_SHARE_MAX = 100, 2.2
WAL_BYTES = 64_000_000
QUOTA = "--quota-backend-bytes=17179869184"

Values = dict[str, bytes]


@dataclass
class Peaks:
    memory_bytes: int = 0
    disk_share: float = 0  # without the WAL, as a multiple of the database


@dataclass(frozen=True)
class Comparison:
    name: str
    workload: str
    baseline: str
    threshold: float
    ours: Times
    theirs: Times
    limit: Times | None = None  # of only moving the same bytes into a synced file
    peaks: Peaks | None = None


def _prefix(number: int) -> str:
    return f"/app/team-{number:05}/"


def _decode(response: dict[str, list[dict[str, str]]]) -> Values:
    pairs = response.get("kvs", [])
    return {b64decode(each["key"]).decode(): b64decode(each["value"]) for each in pairs}


def _call(cluster: EtcdCluster, path: str, **fields: object) -> dict:
    with connect_local(cluster.members[0].client_port) as client:
        return client.call(path, TIMEOUT, **fields)


def _range(number: int) -> dict[str, str]:
    return prefix_range(_prefix(number).encode())


def _state(cluster: EtcdCluster) -> tuple[str, str, Values]:
    """The revision, the number of keys, and the values of a changed and an unchanged prefix."""
    counted = _call(cluster, "kv/range", count_only=True, **ALL_KEYS)
    values = _decode(_call(cluster, "kv/range", **_range(0)))
    values |= _decode(_call(cluster, "kv/range", **_range(CHANGED_PREFIXES)))
    return counted["header"]["revision"], counted["count"], values


def _expect_equal(found: object, expected: object, subject: str) -> None:
    if found != expected:
        raise LabError(f"{subject} differs from what etcd had")


def _disk_use(directory: Path) -> int:
    with suppress(FileNotFoundError):  # a file was renamed or deleted meanwhile
        return sum(each.stat().st_blocks * 512 for each in directory.rglob("*"))
    return 0


class Site:
    """One member with a daemon, a backup, its encrypted copy, and later changes in the archive."""

    def __init__(self, lab: Laboratory, megabytes: int) -> None:
        self._lab = lab
        self.peaks = Peaks()
        self._release = newest_release()
        self._random = random.Random(1)
        self._root = lab.state / "data"
        self._home, self._target = self._root / "warden", self._root / "target"
        self._destination = self._root / "destination"
        self._destination.mkdir(parents=True)
        lab.callback(shutil.rmtree, self._root, ignore_errors=True)
        self._ports = Ports.pairs(ports.claim(2))
        self._scratch_ports = Ports.pairs(ports.claim(2))
        self._cluster = lab.enter_context(self._member(self._root / "etcd", self._ports))
        prefixes = KEYS * megabytes // MEGABYTES // KEYS_PER_PREFIX
        self._write(range(prefixes))
        self._backup_state = _state(self._cluster)
        self._daemon = self._start_daemon()
        self._wait_for("backup_copy_stored", 0)
        [self._backup] = self._home.glob("backups/local/*.db")
        self._manifest = json.loads(self._backup.with_suffix(".json").read_text())
        self._write(range(CHANGED_PREFIXES))
        self._deleted = CHANGED_PREFIXES
        size = self._backup.stat().st_size / MEGABYTE
        self.size = f"{size:.0f} MB in {prefixes * KEYS_PER_PREFIX:,} keys"

    def _member(self, directory: Path, pairs: list[Ports]) -> EtcdCluster:
        directory.mkdir(exist_ok=True)
        return EtcdCluster(directory, pairs, flags=[QUOTA], release=self._release)

    def _write(self, prefixes: Iterable[int]) -> None:
        for number in prefixes:
            puts = []
            for index, size in enumerate(VALUE_BYTES):
                key = f"{_prefix(number)}{index:03}".encode()
                value = self._random.randbytes(size // 5) * 5
                puts.append(Put(key, value))
            with connect_local(self._cluster.members[0].client_port) as client:
                client.txn(puts, TIMEOUT)

    def _start_daemon(self) -> Warden:
        config = self._home / "etcd-warden.yaml"
        daemon = Warden(BINARY, config, self._lab.state / "daemon.log", ports.claim(1)[0])
        Command(BINARY).output(
            *("init", "--encrypt", f"--destination={self._destination}"),
            *(f"--directory={self._home}", f"--web.listen-address={daemon.address}"),
            f"--endpoints={self._cluster.endpoints[0]}",
        )
        # The archive requests the only backup. Other jobs would compete with the timed commands.
        settings = yaml.safe_load(config.read_text())
        backup = settings["clusters"][0]["backup"]
        del backup["drill"], backup["schedules"]
        backup["archive"]["mass_deletion"] = 0
        config.write_text(json.dumps(settings))
        self._lab.enter_context(daemon).wait_ready()
        return daemon

    def _wait_for(self, metric: str, above: float) -> None:
        def is_reached() -> bool:
            lines = self._daemon.scrape().text.splitlines()
            samples = (x for x in lines if x.startswith(f"etcdwarden_{metric}{{"))
            return any(float(x.split()[-1]) > above for x in samples)

        wait_until(is_reached, TIMEOUT, f"{metric} exceeds {above}", [self._daemon], 0.5)

    def _clear(self) -> None:
        shutil.rmtree(self._target, ignore_errors=True)
        self._target.mkdir()

    def _time(self, *command: str | Path) -> float:
        timed = Timed(str(command[0]), ["env", f"TMPDIR={self._target}", *map(str, command)])
        seconds = timed()
        if command[:2] == (BINARY, "restore"):
            self.peaks.memory_bytes = max(self.peaks.memory_bytes, timed.peak_bytes)
        return seconds

    @contextmanager
    def _watching_disk(self) -> Iterator[None]:
        ended = threading.Event()

        def watch() -> None:
            is_last = False
            while not is_last:
                is_last = ended.wait(0.1)
                share = (_disk_use(self._target) - WAL_BYTES) / self._manifest["size_bytes"]
                self.peaks.disk_share = max(self.peaks.disk_share, share)

        thread = threading.Thread(target=watch)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def _restore_with_etcdutl(self, snapshot: Path) -> tuple[EtcdCluster, float]:
        scratch = self._member(self._target, self._scratch_ports)
        started = time.perf_counter()
        scratch.restore(snapshot)
        return scratch, time.perf_counter() - started

    def restore_keys(self) -> float:
        self._clear()
        self._deleted += 1
        before = _decode(_call(self._cluster, "kv/range", **_range(self._deleted)))
        deletion = _call(self._cluster, "kv/deleterange", **_range(self._deleted))
        _expect_equal(int(deletion["deleted"]), KEYS_PER_PREFIX, "the number of deleted keys")
        self._wait_for("archive_covered_timestamp_seconds", time.time())
        seconds = self._time(
            *(BINARY, "keys", "restore", "--before-deletion", "--apply"),
            f"--prefix={_prefix(self._deleted)}",
            f"--config.file={self._daemon.config}",
            f"--receipt={self._target / 'undo'}",
        )
        after = _decode(_call(self._cluster, "kv/range", **_range(self._deleted)))
        _expect_equal(after, before, "a restored key")
        return seconds

    def read_keys_manually(self) -> float:
        self._clear()
        os.sync()
        scratch, seconds = self._restore_with_etcdutl(self._backup)
        # Otherwise, the member would wait for an election timeout of a second.
        scratch.members[0].argv += ["--heartbeat-interval=10", "--election-timeout=100"]
        prefix = _prefix(CHANGED_PREFIXES)
        started = time.perf_counter()
        scratch.start()
        try:
            # etcdctl would back off for a second if it found the port closed.
            wait_until(lambda: _call(scratch, "kv/range", key="AA=="), TIMEOUT, "etcd starts",
                       scratch.members, 0.02)  # fmt: skip
            found = scratch.etcdctl("get", "--prefix", prefix, "--write-out=json")
            seconds += time.perf_counter() - started
        finally:
            scratch.stop()
        expected = {k: v for k, v in self._backup_state[2].items() if k.startswith(prefix)}
        _expect_equal(_decode(json.loads(found)), expected, "a key of the scratch etcd")
        return seconds

    def restore_file(self) -> float:
        self._clear()
        restored = self._member(self._target, self._scratch_ports)
        [member] = restored.members
        seconds = self._time(
            *(BINARY, "snapshot", "restore", self._backup, f"--data-dir={member.data}"),
            *(f"--name={member.name}", f"--initial-cluster={member.name}={member.peer_url}"),
            f"--initial-advertise-peer-urls={member.peer_url}",
        )
        with restored:
            _expect_equal(_state(restored), self._backup_state, "the restored data")
        return seconds

    def restore_file_manually(self) -> float:
        self._clear()
        os.sync()
        return self._restore_with_etcdutl(self._backup)[1]

    def copy_file(self) -> float:
        self._clear()
        return self._time(
            "sh", "-c", 'cp "$0" "$1" && sync "$1"', self._backup, self._target / "db"
        )

    def lose_host(self) -> tuple[str, str, Values]:
        """Leaves only the destination and the recovery key, and returns the last state."""
        state = _state(self._cluster)
        self._wait_for("archive_copy_covered_timestamp_seconds", time.time())
        self._daemon.kill()
        self._cluster.stop()
        shutil.rmtree(self._home / "backups")
        shutil.rmtree(self._cluster.members[0].data)
        return state

    def restore_copy(self, expected: tuple[str, str, Values]) -> float:
        self._clear()
        restored = self._member(self._target, self._ports)
        [member], plan = restored.members, self._target / "plan.json"
        with self._watching_disk():
            seconds = self._time(
                *(BINARY, "restore", "plan", "latest", f"--destination={self._destination}/local"),
                f"--key-file={self._home / 'recovery.key'}",
                *(f"--output={plan}", f"--data-dir={member.data}"),
            )
            seconds += self._time(
                BINARY, "restore", "run", f"--plan={plan}", f"--member={member.name}"
            )
        with restored:
            _expect_equal(_state(restored), expected, "the restored data")
        return seconds

    def _run_on_copy(self, script: str) -> float:
        """The script gets the copy, an age identity, and the paths `db` and `sha256`."""
        self._clear()
        [copy] = self._destination.rglob("*.db.zst.age")
        identity, snapshot, digest = (self._target / x for x in ("identity", "db", "sha256"))
        lines = (self._home / "recovery.key").read_text().splitlines()
        identity.write_text("".join(f"{x}\n" for x in lines if x.startswith("AGE-SECRET-KEY-")))
        shell = ("bash", "-o", "pipefail", "-c", script, "-")
        return self._time(*shell, copy, identity, snapshot, digest)

    def unpack_copy(self) -> float:
        return self._run_on_copy('age -d -i "$2" "$1" | zstd -dq >"$3" && sync "$3"')

    def restore_copy_manually(self) -> float:
        download = self._run_on_copy(
            'rclone --config= cat "$1" | age -d -i "$2" | zstd -dq | tee "$3" '
            '| openssl dgst -sha256 -r >"$4"'
        )
        snapshot, digest = self._target / "db", self._target / "sha256"
        _expect_equal(digest.read_text().split()[0], self._manifest["sha256"], "the checksum")
        scratch, seconds = self._restore_with_etcdutl(snapshot)
        with scratch:
            _expect_equal(_state(scratch), self._backup_state, "the data from etcdutl")
        return download + seconds


def compare(lab: Laboratory, megabytes: int = 0) -> list[Comparison]:
    site = Site(lab, megabytes or (10 if lab.short else MEGABYTES))
    runs = 1 if lab.short else RUNS
    keys = Comparison(
        "Key restore",
        f"{KEYS_PER_PREFIX} deleted keys of that database, back in the cluster",
        "etcdutl, etcd and etcdctl get",
        KEYS_MAX,
        *interleave(runs, site.restore_keys, site.read_keys_manually),
    )
    file = Comparison(
        "File restore",
        "`snapshot restore` of that database",
        "etcdutl snapshot restore",
        FILE_MAX,
        *interleave(runs, site.restore_file, site.restore_file_manually, site.copy_file),
    )
    state = site.lose_host()
    restore = Comparison(
        "Off-site restore",
        f"{site.size}, from an encrypted copy and its archive",
        "rclone, age, zstd, etcdutl",
        RESTORE_MAX,
        *interleave(
            runs, lambda: site.restore_copy(state), site.restore_copy_manually, site.unpack_copy
        ),
        peaks=site.peaks,
    )
    return [restore, file, keys]


def _describe(each: Comparison) -> Iterator[Row]:
    def against(figure: str, peer: Times) -> tuple[str, ...]:
        times = (f"{each.ours.p50:.2f} s", f"{peer.p50:.2f} s")
        return NAME, figure, *times, f"{ratio(each.ours, peer):.2f}"

    holds = ratio(each.ours, each.theirs) <= each.threshold
    yield Row(*against(f"{each.name}: {each.workload}", each.theirs), f"<= {each.threshold}", holds)
    if each.limit:
        yield Row(*against("  against the limit", each.limit))
    if each.peaks:
        memory, disk = each.peaks.memory_bytes / MEGABYTE, each.peaks.disk_share
        bound, holds = f"<= {MEMORY_MB_MAX} MB", memory <= MEMORY_MB_MAX
        yield Row(NAME, "  peak RSS", f"{memory:.0f} MB", bound=bound, holds=holds)
        bound, holds = f"<= {DISK_SHARE_MAX}", disk <= DISK_SHARE_MAX
        yield Row(NAME, "  peak disk use", "", "the database", f"{disk:.2f}", bound, holds)


def run(lab: Laboratory) -> list[Row]:
    rows = []
    for megabytes in map(int, (os.environ.get("WARDEN_BENCH_SIZES") or "0").split(",")):
        with lab.part(f"{megabytes}-MB" if megabytes else "default") as own:
            comparisons = compare(own, megabytes)
        rows += (row for each in comparisons for row in _describe(each))
    return rows

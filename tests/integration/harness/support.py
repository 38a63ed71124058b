"""What the integration tests share: the laboratory of the quickstart, and the binary under test."""

import hashlib
import json
import os
import subprocess
import sys
import unittest
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from harness.leftovers import drop_databases, drop_large_files

ROOT = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "tests"))

from lab import ports  # noqa: E402
from lab.certificates import Certificates  # noqa: E402
from lab.exposition import Page  # noqa: E402
from lab.loopback import Command, EtcdCluster, Ports, Warden  # noqa: E402
from lab.process import environment  # noqa: E402
from lab.release import INSTALLED, Release, SnapshotStatus  # noqa: E402
from lab.relocation import make_old  # noqa: E402
from lab.scratch import directory_for_tests  # noqa: E402
from lab.state import StateDirectory  # noqa: E402

# Large databases, and everything that can go wrong, where otherwise smaller ones and a part will do:
# set by `tests/run --thorough`.
THOROUGH = "WARDEN_THOROUGH" in os.environ
BINARY = Path(os.environ.get("WARDEN_BINARY", ROOT / "build" / "dev" / "etcd-warden")).resolve()
if not BINARY.exists():
    sys.exit(f"{BINARY} is not built; name another binary in WARDEN_BINARY")
# The subjects that have not passed with old clusters yet. Remove a subject when it has.
YOUNG_SUBJECTS = {
    "age", "alertmanager", "archive", "cli", "defaults", "endurance", "etcdctl", "install",
    "objects", "page", "prometheus", "requests", "restore_formats", "rewrite", "runbooks",
    "schedules", "scrape", "slow_backup", "space", "upgrade_check", "versions", "versions_attest",
    "versions_auth", "versions_options", "versions_snapshot", "wardens", "webhook", "webhook_storm",
}  # fmt: skip


def etcd_release(version: str) -> Release:
    """The programs of a patch such as "3.5.19", or of the newest patch of a minor such as "3.6";
    skips what needs them if they are not on this machine. Debian 12's own are 3.4."""
    built = ROOT / "build" / "etcd-versions" / version
    if built.exists():
        return Release(built)
    if f"{(found := INSTALLED.version)}.".startswith(f"{version}."):
        return INSTALLED
    raise unittest.SkipTest(
        f"etcd {version} is not here: PATH has {found}, and tests/lab/servers/etcd/build made none"
    )


def write_config(file: Path, clusters: Sequence[Mapping[str, Any]], **sections: Any) -> Path:
    """A configuration file; it is JSON, which is YAML as well."""
    file.write_text(json.dumps({"clusters": clusters} | sections, indent=2))
    return file


def cluster_section(
    cluster: EtcdCluster,
    name: str = "lab",
    endpoints: Sequence[str] | None = None,
    **sections: Any,
) -> dict[str, Any]:
    """The entry of `clusters` for that cluster."""
    section: dict[str, Any] = {"name": name, "endpoints": list(endpoints or cluster.endpoints)}
    if cluster.certificates:
        section["tls"] = {
            "ca_file": str(cluster.certificates.ca),
            "cert_file": str(cluster.certificates.client_cert),
            "key_file": str(cluster.certificates.client_key),
        }
    return section | sections


def content_digest(file: Path) -> str:
    """Equal only for files that are equal byte for byte. Blocks of zeros, of which etcd's log has
    plenty, are counted and not hashed."""
    total, zeros = hashlib.sha256(), bytes(1 << 16)
    with file.open("rb") as opened:
        while block := opened.read(len(zeros)):
            total.update(b"0" if block == zeros else b"1" + block)
    return total.hexdigest()


def sha256_of(file: Path) -> str:
    with file.open("rb") as opened:
        return hashlib.file_digest(opened, "sha256").hexdigest()


class LabTest(unittest.TestCase):
    """A test class with a state directory of its own; what the class starts ends with it."""

    state: StateDirectory
    release: Release = INSTALLED
    is_old = True  # whether the clusters of the class have the data of lab.aging
    _running_test: "LabTest | None" = None
    _outcomes: list[bool]  # of the tests of the class: whether each has passed

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        module = Path(sys.modules[cls.__module__].__file__ or "").stem
        cls.is_old = cls.is_old and module.removesuffix("_test") not in YOUNG_SUBJECTS
        directory = directory_for_tests(BINARY) / module / cls.__name__
        cls.state = cls.enterClassContext(StateDirectory(directory))
        cls._outcomes = []
        cls.addClassCleanup(cls._free_disk)

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        result = result or self.defaultTestResult()
        faults = len(result.errors) + len(result.failures)
        LabTest._running_test = self
        try:
            return super().run(result)
        finally:
            LabTest._running_test = None
            if hasattr(self, "_outcomes"):  # a skipped class is never set up
                self._outcomes.append(faults == len(result.errors) + len(result.failures))

    @classmethod
    def _free_disk(cls) -> None:
        """Deletes the large files of the class. If a test, the set-up or a cleanup has failed,
        snapshots and copies stay, because they may show the cause."""
        has_passed = cls._outcomes and all(cls._outcomes) and not cls.tearDown_exceptions
        (drop_large_files if has_passed else drop_databases)(cls.state.path)

    @classmethod
    def make_cluster(
        cls,
        name: str,
        pairs: Sequence[Ports] = (),
        certificates: Certificates | None = None,
        flags: Sequence[str] = (),
        release: Release | None = None,
    ) -> EtcdCluster:
        """A cluster that has no data and is not started; by default one member with plain text and
        the release of the class. The members' data is deleted after the test or class that made the
        cluster."""
        chosen = pairs or Ports.pairs(ports.claim(2))
        made = EtcdCluster(cls.state / name, chosen, certificates, flags, release or cls.release)
        made.directory.mkdir(parents=True, exist_ok=True)
        if LabTest._running_test:
            LabTest._running_test.addCleanup(drop_databases, made.directory)
        return made

    @classmethod
    def aged(cls, cluster: EtcdCluster) -> EtcdCluster:
        """Gives old data to a cluster of `make_cluster`, unless `is_old` of the class is false."""
        if cls.is_old:
            make_old(cluster)
        return cluster

    @classmethod
    def start_cluster(
        cls,
        name: str = "etcd",
        size: int = 3,
        certificates: Certificates | None = None,
        flags: Sequence[str] = (),
        release: Release = INSTALLED,
        is_old: bool = True,
    ) -> EtcdCluster:
        """A healthy cluster; plain text without certificates. The cluster ends with the test or
        the class that started it. Old clusters of one size and scheme are clones, so a
        cluster that needs ids of its own must be young."""
        pairs = Ports.pairs(ports.claim(2 * size))
        cluster = cls.make_cluster(name, pairs, certificates, flags, release)
        if is_old:
            cls.aged(cluster)
        if LabTest._running_test:
            return LabTest._running_test.enterContext(cluster)
        return cls.enterClassContext(cluster)

    @classmethod
    def start_tls_cluster(cls, release: Release = INSTALLED) -> EtcdCluster:
        certificates = Certificates.create(cls.state / "pki")
        return cls.start_cluster(certificates=certificates, release=release)

    @classmethod
    def start_warden(cls, config: Path) -> Warden:
        """A daemon that is ready."""
        warden = cls.enterClassContext(WardenThatEndsWell(BINARY, config, cls.state / "warden.log"))
        warden.wait_ready()
        return warden

    def serve(self, config: Path) -> Warden:
        """A daemon of the test's own that is ready."""
        log = config.with_suffix(".log")
        warden = self.enterContext(WardenThatEndsWell(BINARY, config, log))
        warden.wait_ready()
        return warden

    @property
    def command(self) -> Command:
        return Command(BINARY)

    def assert_page_is_clean(self, page: Page) -> None:
        """No complaint from `promtool check metrics`."""
        done = subprocess.run(
            ["promtool", "check", "metrics"],
            input=page.text,
            capture_output=True,
            text=True,
            env=environment(),
            check=False,
        )
        self.assertEqual((0, ""), (done.returncode, done.stdout + done.stderr))

    def assert_good_backup(self, directory: Path, manifest: Mapping[str, Any]) -> SnapshotStatus:
        """The file is there, is what the manifest says, and etcdctl accepts it."""
        file = directory / manifest["file"]
        self.assertEqual(0o600, file.stat().st_mode & 0o777)
        self.assertEqual(manifest["size_bytes"], file.stat().st_size)
        self.assertEqual(manifest["sha256"], sha256_of(file))
        return SnapshotStatus.of(file)


class WardenThatEndsWell(Warden):
    """A daemon whose end is part of the test: SIGTERM must lead to exit code 0."""

    def __init__(self, binary: Path, config: Path, log: Path, flags: Sequence[str] = ()) -> None:
        super().__init__(binary, config, log, ports.claim(1)[0], flags)

    def __exit__(self, *_: object) -> None:
        code = self.stop()
        if code != 0:
            raise AssertionError(f"etcd-warden ended with exit code {code}\n{self.log_tail(40)}")

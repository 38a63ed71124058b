#!/usr/bin/env -S python3 -B
"""Tests restores with few flags on typical machines: the data must be where etcd reads it, its owner must
be etcd's user, and other files must stay."""

import os
import pwd
import shutil
import signal
import unittest
from pathlib import Path

from harness.support import BINARY

# isort: split
from lab.loopback import EtcdCluster
from lab.waiting import wait_until
from harness.restores import Namespace, RestoreTest, ask, tree_of

KEYS = [f"app/{number}" for number in range(5)]
USER = pwd.getpwnam("daemon")  # exists on every machine
# The service of Debian's package with another user.
DEBIAN = f"""[Service]
Environment=DAEMON_ARGS=
Environment=ETCD_NAME=%H
Environment=ETCD_DATA_DIR=/var/lib/etcd/default
Type=notify
User={USER.pw_name}
ExecStart=/usr/bin/etcd $DAEMON_ARGS
"""


class PlacesTest(RestoreTest):
    version = minor = "3.4"

    def setUp(self) -> None:
        super().setUp()
        self.cluster = self.make_cluster(self.id().rpartition(".")[2])
        self.directory = self.cluster.directory
        [self.member] = self.cluster.members
        self.file, self.snapshot = self.directory / "plan.json", self.directory / "snapshot.db"

    def write_and_save(self) -> None:
        for key in KEYS:
            ask(self.cluster, "put", key, "value")
        ask(self.cluster, "snapshot", "save", str(self.snapshot))

    def keys(self, cluster: EtcdCluster | None = None) -> list[str]:
        answer = ask(cluster or self.cluster, "get", "app/", "--prefix", "--keys-only")
        return answer.split()


class OnDebian(PlacesTest):
    """Debian's service in a mount namespace with its own /var/lib."""

    def setUp(self) -> None:
        super().setUp()
        if os.geteuid() != 0:
            self.skipTest("only root can mount")
        self.machine = self.enterContext(Namespace(self.directory / "namespace.log"))
        for name, place in (("lib", "/var/lib"), ("units", "/lib/systemd/system"),
                            ("more-units", "/etc/systemd/system")):  # fmt: skip
            (self.directory / name).mkdir()
            self.machine.mount("--bind", self.directory / name, place)
        self.lib = self.directory / "lib"
        (self.directory / "units" / "etcd.service").write_text(DEBIAN)
        self.read_from("/var/lib/etcd/default")

    def read_from(self, data_dir: str) -> None:
        member = self.member
        flags = [flag for flag in member.argv if not flag.startswith("--data-dir=")]
        if flags[0] != self.machine.entry[0]:
            flags = [*self.machine.entry, *flags]
        member.argv = [*flags, f"--data-dir={data_dir}"]

    def warden(self, *words: str | Path, code: int = 0) -> str:
        done = self.machine.run(BINARY, "restore", *words)
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_without_a_flag(self) -> None:
        (self.lib / "etcd").mkdir()
        data = self.lib / "etcd" / "default"
        with self.cluster:
            self.write_and_save()
            ask(self.cluster, "put", "app/late", "lost")
            said = self.warden("plan", self.snapshot, "-o", self.file)
            self.assertIn("/var/lib/etcd/default", said)
        before = tree_of(data)
        run = ("run", f"--plan={self.file}", "--member=etcd-1")
        said = self.warden(*run)
        self.assertIn("/var/lib/etcd/default (etcd.service", said)
        self.assertEqual(
            {(USER.pw_uid, USER.pw_gid)}, {each[1:3] for each in tree_of(data).values()}
        )
        with self.cluster:
            self.assertEqual(KEYS, self.keys())
        self.warden("undo")
        self.assertEqual(before, tree_of(data))
        # On a new disk only the service names the directory and the user.
        shutil.rmtree(self.lib / "etcd")
        self.assertIn("/var/lib/etcd/default (etcd.service", self.warden(*run))
        self.assertEqual(USER.pw_uid, (self.lib / "etcd").stat().st_uid)
        self.assertEqual(USER.pw_uid, (data / "member" / "snap" / "db").stat().st_uid)
        with self.cluster:
            self.assertEqual(KEYS, self.keys())

    def test_another_directory_leaves_the_old_log_alone(self) -> None:
        unit = self.directory / "units" / "etcd.service"
        unit.write_text(f"{DEBIAN}Environment=ETCD_WAL_DIR=/var/lib/wal\n")
        self.member.argv.append("--wal-dir=/var/lib/wal")
        with self.cluster:
            self.write_and_save()
        self.warden("plan", self.snapshot, "-o", self.file)
        before = tree_of(self.lib / "wal")
        run = ("run", f"--plan={self.file}", "--member=etcd-1")
        self.warden(*run, "--data-dir=/var/lib/new", "--ignore=data-dir")
        self.assertEqual(before, tree_of(self.lib / "wal"))
        self.assertTrue((self.lib / "new" / "member" / "wal").is_dir())

    def test_what_is_not_clear(self) -> None:
        """Several directories are possible, or the given directory has no data."""
        self.read_from("/var/lib/etcd")
        with self.cluster:
            self.write_and_save()
        alone = ("run", self.snapshot, "--member=etcd-1")
        said = self.warden(*alone, code=1)
        for words in ("/var/lib/etcd (", "/var/lib/etcd/default (etcd.service"):
            self.assertIn(words, said)
        (self.lib / "etcd" / "member").rename(self.lib / "etcd" / "old")
        said = self.warden(*alone, "--data-dir=/var/lib/etcd", code=1)
        self.assertRegex(said, "hint: .*/var/lib/etcd .*--ignore data-dir")
        said = self.warden(*alone, "--data-dir=/var/lib/etcd/default", "--owner=0:0", code=1)
        self.assertRegex(said, f"--owner 0: etcd.service .*{USER.pw_name}")
        self.warden(*alone, "--data-dir=/var/lib/etcd", "--ignore=data-dir")
        with self.cluster:
            self.assertEqual(KEYS, self.keys())


class Anywhere(PlacesTest):
    def setUp(self) -> None:
        super().setUp()
        self.aged(self.cluster)

    def test_snapshots_in_the_data_directory(self) -> None:
        """Users of kubeadm keep snapshots there: etcd can write to no other directory."""
        data = self.member.data
        with self.cluster:
            self.write_and_save()
            for number in range(3):
                ask(self.cluster, "snapshot", "save", str(data / f"snapshot-{number}.db"))
        before = tree_of(data)
        snapshot = data / "snapshot-2.db"
        self.make_plan(snapshot, self.file, f"--data-dir={data}")
        said = self.run_plan(self.file, "etcd-1")
        [kept] = data.glob("member.pre-restore-*")
        self.assertIn(str(kept), said)
        self.assertEqual(3, len(list(data.glob("snapshot-*.db"))))
        self.assertEqual([], list(data.parent.glob(f"{data.name}.pre-restore-*")))
        with self.cluster:
            self.assertEqual(KEYS, self.keys())
        self.undo(data)
        self.assertEqual(before, tree_of(data))

    def test_the_database_of_a_crashed_member(self) -> None:
        data = self.member.data
        self.member.argv.append("--backend-batch-interval=5s")  # later writes are in the log alone
        with self.cluster:
            ask(self.cluster, "put", "app/0", "value")
            database = data / "member" / "snap" / "db"
            wait_until(lambda: b"app/0" in database.read_bytes(), 10, "the first key is on disk")
            for key in KEYS[1:]:
                ask(self.cluster, "put", key, "value")
            self.member.signal(signal.SIGKILL)
            self.member.wait()
        copy = self.directory / "copy"
        shutil.copytree(data, copy)
        done = self.restore("run", database, "--member=etcd-1", f"--data-dir={data}")
        self.assertEqual(0, done.returncode, done.stderr)
        with self.cluster:
            lost = len(KEYS) - len(self.keys())
        risk = f"RISK log: {data}/member/wal has "
        self.assertEqual(lost > 0, risk in done.stderr, done.stderr)
        if lost:
            self.assertIn("snapshot salvage", done.stderr)
        # The alternative that the RISK describes.
        done = self.command.run("snapshot", "salvage", str(copy), str(self.snapshot))
        self.assertEqual(0, done.returncode, done.stderr)
        done = self.restore("run", self.snapshot, "--member=etcd-1", f"--data-dir={data}")
        self.assertEqual(0, done.returncode, done.stderr)
        with self.cluster:
            self.assertEqual(KEYS, self.keys())

    def test_a_copy_beside_the_living_cluster(self) -> None:
        staging = self.make_cluster("staging")
        [copy] = staging.members
        members = f"--initial-cluster=etcd-1={copy.peer_url}"
        run = ("run", self.snapshot, members)
        with self.cluster:
            self.write_and_save()
            done = self.restore("plan", self.snapshot, members)
            self.assertEqual(0, done.returncode, done.stderr)
            self.assertNotRegex(done.stdout, "RISK +peers:")
            self.assertRegex(done.stdout, f"note +source cluster: .*{self.member.peer_url}")
            refused = self.restore(*run, f"--data-dir={self.member.data}")
            self.assert_refused(refused, 1, str(self.member.data), "--data-dir", "--ignore cluster")
            done = self.restore(*run, f"--data-dir={copy.data}")
            self.assertEqual(0, done.returncode, done.stderr)
            with staging:
                self.assertEqual(KEYS, self.keys(staging))
                ask(staging, "put", "app/new", "value")
                self.assertEqual(KEYS, self.keys())
                ids = {self.cluster_id(each) for each in (self.cluster, staging)}
                self.assertEqual(2, len(ids))

    @staticmethod
    def cluster_id(cluster: EtcdCluster) -> int:
        [status] = cluster.status().values()
        header: dict[str, int] = status["header"]
        return header["cluster_id"]


if __name__ == "__main__":
    unittest.main()

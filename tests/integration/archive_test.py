#!/usr/bin/env -S python3 -B
"""Can every moment of a busy cluster be restored from its backups and the continuous archive?"""

import http.client
import json
import os
import random
import re
import shutil
import subprocess
import threading
import time
import unittest
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from harness.archived import FLAGS, ArchiveTest
from harness.destinations import AgeKey
from harness.restores import RestoreTest, ask, place_flags, read_all, start_flag
from harness.stages import delete, put
from harness.seed import SEED
from harness.support import ROOT, THOROUGH, cluster_section, write_config
from harness.versions import for_every_minor

from lab.keys import Gateway
from lab.loopback import EtcdCluster, Warden
from lab.waiting import LabError, wait_until

HASHER = Path(os.environ.get("WARDEN_HASHER", ROOT / "build/dev/tests/integration/snapshot_hash"))
HASH_COMPACTED = 3  # its exit code if a compaction rules out the hash
MOMENTS = 200 if THOROUGH else 25
ASK_PAUSE = 0 if THOROUGH else 0.15  # between two requests for a hash
KEYS = 80
HISTORY = 50  # revisions that a compaction keeps
Answer = tuple[int, int, int]  # revision, hash, and the compaction of the member


class Writer(threading.Thread):
    """Transactions of puts, some with leases, and deletions, through whichever member answers."""

    def __init__(self, cluster: EtcdCluster, seed: int) -> None:
        super().__init__(daemon=True)
        self._cluster = cluster
        self._random = random.Random(seed)
        self._enough = threading.Event()
        self.revision = 0

    def stop(self) -> None:
        self._enough.set()
        self.join()

    def run(self) -> None:
        while not self._enough.is_set():
            member = self._random.choice(self._cluster.members)
            gateway = Gateway(self._cluster, member)
            # A member that is down, or has no leader at the moment.
            with suppress(LabError, OSError, http.client.HTTPException):
                self._write(gateway)
            gateway.close()

    def _write(self, gateway: Gateway) -> None:
        chance = self._random
        leases = [gateway.grant_lease(600), gateway.grant_lease(2), *["0"] * 6]
        for _ in range(100):
            if self._enough.wait(0.005):
                return
            names = [b"lab/%02d" % number for number in chance.sample(range(KEYS), 4)]
            operations = [put(names.pop(), b"%d" % chance.randrange(1_000), chance.choice(leases))]
            for name in names[: chance.randrange(4)]:
                written = put(name, b"v" * chance.randrange(50), chance.choice(leases))
                operations.append(written if chance.random() < 0.6 else delete(name))
            self.revision = gateway.txn(operations)


class Moments(ArchiveTest):
    """A cluster in which a lot goes wrong."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(flags=FLAGS, release=cls.release)
        cls.random = random.Random(SEED)

    def ask_for_hash(self) -> Answer | None:
        """What a member answers for its newest revision."""
        with suppress(LabError):
            endpoint = [self.random.choice(self.cluster.endpoints)]
            answer = self.cluster.etcdctl("endpoint", "hashkv", "-w", "json", endpoints=endpoint)
            [each] = json.loads(answer)
            found = each["HashKV"]
            # Before 3.6, the answer does not say of which revision the hash is.
            if "hash_revision" in found:
                return found["hash_revision"], found["hash"], found.get("compact_revision", 0)
            revision = found["header"]["revision"] - 1
            if revision < 1:  # a follower that has not applied a write yet
                return None
            flags = ["endpoint", "hashkv", f"--rev={revision}", "-w", "json"]
            [each] = json.loads(self.cluster.etcdctl(*flags, endpoints=endpoint))
            return revision, each["HashKV"]["hash"], each["HashKV"].get("compact_revision", 0)
        return None

    @contextmanager
    def load(self) -> Iterator[Writer]:
        writer = Writer(self.cluster, int(self.minor[-1]))
        writer.start()
        try:
            # The test hashes and compacts earlier revisions, so these revisions must exist.
            wait_until(lambda: writer.revision > HISTORY, 60, "the cluster has a history")
            yield writer
        finally:
            writer.stop()

    def trouble(self, warden: Warden, writer: Writer) -> Iterator[Warden]:
        """What happens to the cluster and to its etcd-warden, one after the other."""
        yield warden
        self.compact(writer.revision - HISTORY)
        yield warden
        leader = self.cluster.leader()
        leader.kill()
        yield warden
        leader.start()
        yield warden
        warden.kill()
        warden.start()
        yield warden
        self.command.output("backup", "take", f"--config.file={warden.config}")
        yield warden
        self.compact(writer.revision - HISTORY)
        follower = self.cluster.follower()
        follower.kill()
        yield warden
        follower.start()
        warden.kill()
        yield warden
        warden.start()
        yield warden

    def compact(self, revision: int) -> None:
        with suppress(LabError):
            self.cluster.etcdctl("compaction", str(revision), endpoints=self.cluster.endpoints)

    def test_every_revision_has_the_hash_that_the_members_answered(self) -> None:
        config = self.configure(self.cluster)
        warden = self.serve(config)
        self.wait_for_base(warden)
        answers: list[Answer] = []

        def ask_once_more() -> bool:
            """Whether there are enough answers now."""
            if answer := self.ask_for_hash():
                answers.append(answer)
            return len(answers) > MOMENTS

        with self.load() as writer:
            for _ in self.trouble(warden, writer):
                end = time.monotonic() + (8 if THOROUGH else 2)
                while time.monotonic() < end:
                    ask_once_more()
                    time.sleep(ASK_PAUSE)
            wait_until(ask_once_more, 120, "the members have answered with enough hashes")
        warden.wait_ready()
        self.newest_is_archived(warden, writer.revision)
        self.assertEqual(0, warden.page().value("archive_gaps"))
        compared = 0
        for revision, expected, compacted in self.random.sample(answers, MOMENTS):
            with self.subTest(revision=revision, compacted=compacted):
                made = self.assemble(config, f"--at-revision={revision}")
                self.assertEqual(revision, made["revision"])
                file = self.directory / "backups" / f"{made['id']}.db"
                compared += self.has_hash(file, revision, compacted, expected)
        # Of some, the base was compacted further than the member was when it answered.
        self.assertGreater(compared, MOMENTS * 3 // 4)
        self.command.output("backup", "take", f"--config.file={config}")
        wait_until(
            lambda: warden.page().value("archive_proven_revision") >= writer.revision,
            120,
            "the newest backup has proven the archive",
            [warden],
        )
        self.assertEqual(0, warden.page().value("archive_quarantined"))

    def has_hash(self, file: Path, revision: int, compacted: int, expected: int) -> bool:
        command = [str(HASHER), str(file), str(revision), str(compacted)]
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=60)
        if done.returncode == HASH_COMPACTED:
            return False
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual(expected, int(done.stdout))
        return True


class Losses(ArchiveTest):
    """What is left after the worst."""

    is_old = False  # only a cluster that has its first members keeps its id in a restore in place

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1, flags=FLAGS, release=cls.release)

    def write(self, name: str, count: int) -> int:
        gateway = Gateway(self.cluster, self.cluster.members[0])
        revision = 0
        for number in range(count):
            revision = gateway.txn([put(b"%s/%d" % (name.encode(), number), b"value")])
        gateway.close()
        return revision

    def test_what_the_metric_says_to_be_covered_survives_a_crash(self) -> None:
        config = self.configure(self.cluster)
        warden = self.serve(config)
        self.wait_for_base(warden)
        written = self.write("crash", 500)
        self.wait_until_covered(warden, time.time())
        warden.kill()
        made = self.assemble(config, f"--at-revision={written}")
        self.assertEqual(written, made["revision"])
        self.assertIn("crash", self.prefixes_in(made))
        warden.start()
        warden.wait_ready()
        written = self.write("after", 10)
        self.newest_is_archived(warden, written)
        self.assertEqual(0, warden.page().value("archive_gaps"))

    def test_the_first_scheduled_backup_of_a_busy_cluster_is_the_base(self) -> None:
        cluster = self.start_cluster("first", size=1, flags=FLAGS, release=self.release)
        writer = Writer(cluster, SEED)
        writer.start()
        try:
            warden = self.serve(self.configure(cluster, schedules=[{"every": "365d"}]))
            self.wait_for_base(warden)
        finally:
            writer.stop()
        self.wait_until_covered(warden, time.time())
        self.assertEqual(["schedule"], [job["trigger"]["kind"] for job in warden.jobs()])

    def test_a_cluster_with_users_is_followed(self) -> None:
        cluster = self.start_cluster("users", size=1, flags=FLAGS, release=self.release)
        for command in (
            ["user", "add", "root:secret"],
            ["user", "grant-role", "root", "root"],
            ["auth", "enable"],
        ):
            cluster.etcdctl(*command)
        cluster.user = "root:secret"
        password = self.directory / "password"
        password.write_text("secret")
        backup = {"directory": str(self.directory / "backups"), "archive": {}}
        auth = {"username": "root", "password_file": str(password)}
        section = cluster_section(cluster, backup=backup, auth=auth)
        warden = self.serve(write_config(self.directory / "warden.yaml", [section]))
        self.wait_for_base(warden)
        cluster.etcdctl("put", "key", "value")
        self.wait_until_covered(warden, time.time())
        self.assertEqual(2, warden.page().value("archive_revision"))

    def test_a_restore_in_place_begins_another_chain(self) -> None:
        """The cluster keeps its id, and its revisions go on as if nothing had happened."""
        config = self.configure(self.cluster)
        warden = self.serve(config)
        self.wait_for_base(warden)
        self.wait_until_covered(warden, time.time())  # the window begins after the base
        snapshot = self.directory / "snapshot.db"
        self.write("kept", 100)
        self.cluster.etcdctl("snapshot", "save", str(snapshot))
        lost = self.write("lost", 100)
        self.newest_is_archived(warden, lost)
        before_the_end = datetime.now(UTC)
        self.wait_until_covered(warden, before_the_end.timestamp())
        [member] = self.cluster.members
        member.kill()
        member.data.rename(self.directory / "old")
        self.cluster.restore(snapshot)
        member.start()
        self.cluster.wait_healthy()
        self.write("new", 150)
        wait_until(
            lambda: warden.page().value("archive_gaps") == 1, 60, "a new chain begins", [warden]
        )
        self.wait_for_base(warden, 2)
        self.newest_is_archived(warden, self.write("newer", 10))
        before = self.assemble(config, f"--at-time={before_the_end.isoformat()}")
        self.assertEqual(lost, before["revision"])
        self.assertEqual({"kept", "lost"}, self.prefixes_in(before))
        # A command with a revision of the old timeline would restore from the new one.
        history = ("keys", "history", "--limit=1", f"--config.file={config}")
        [old] = self.command.json(*history, f"--until={before_the_end.isoformat()}")
        [new] = self.command.json(*history)
        self.assertEqual((False, True), (bool(old["command"]), bool(new["command"])))

    def test_an_abandoned_cluster_is_not_archived_until_it_is_adopted(self) -> None:
        """The first host was rebuilt as a new cluster, and the other two return with old data."""
        old = self.start_cluster("abandoned", flags=FLAGS, release=self.release)
        self.command.json("backup", "take", f"--config.file={self.configure(old)}")
        old.members[0].kill()
        config = self.configure(self.cluster)
        self.adopt(config, self.cluster)
        warden = self.serve(config)
        self.wait_for_base(warden, 2)
        written = self.write("rebuilt", 10)
        self.newest_is_archived(warden, written)
        self.wait_until_covered(warden, time.time())
        warden.kill()

        self.configure(old)
        returned = time.time()
        warden.start()
        warden.wait_ready()
        wait_until(lambda: "backup adopt" in warden.log.read_text(), 60, "a refusal", [warden])
        self.assertEqual(written, warden.page().value("archive_revision"))
        self.assertLess(warden.page().value("archive_covered_timestamp_seconds"), returned)
        self.adopt(config, old)
        self.wait_until_covered(warden, time.time())

    def adopt(self, config: Path, cluster: EtcdCluster) -> None:
        answer = json.loads(ask(cluster, "member", "list", "-w=json", member=cluster.members[-1]))
        flag = f"--cluster-id={answer['header']['cluster_id']:x}"
        self.command.json("backup", "adopt", flag, f"--config.file={config}")

    def prefixes_in(self, made: dict[str, Any]) -> set[str]:
        file = self.directory / "backups" / f"{made['id']}.db"
        return {each["key"].partition("/")[0] for each in self.command.json("snapshot", "keys", file)}


class LostMachine(ArchiveTest, RestoreTest):
    """A new machine has the configuration, the destination and the private key."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1, flags=FLAGS, release=cls.release)

    def test_any_moment_can_be_restored_from_a_destination(self) -> None:
        key = AgeKey(self.directory / "identity")
        far = {"name": "far", "remote": str(self.directory / "far")}
        (self.directory / "far").mkdir()
        config = self.configure(
            self.cluster, destinations=[far | {"age_recipients": [key.recipient]}]
        )
        warden = self.serve(config)
        self.wait_for_base(warden)
        self.wait_until_covered(warden, time.time())  # the window begins after the base
        gateway = Gateway(self.cluster, self.cluster.members[0])
        lease = gateway.grant_lease(3_600)
        for number in range(50):
            gateway.txn([put(b"kept/%d" % number, b"value", lease)])
        expected, revision = read_all(self.cluster)
        moment = datetime.now(UTC)
        self.wait_until_covered(warden, moment.timestamp())
        gateway.txn([delete(b"kept/%d" % number) for number in range(50)])
        gateway.close()
        self.wait_until_copied(warden, revision + 1)
        self.assertEqual(0, warden.stop())
        shutil.rmtree(self.directory / "backups")
        restored = self.make_cluster("restored", flags=FLAGS)
        [member] = restored.members
        flags = [
            f"--{flag}={start_flag(member, flag)}"
            for flag in ("initial-cluster", "initial-cluster-token")
        ]
        plan, _ = self.make_plan(
            Path("latest"), self.directory / "plan.json", f"--config.file={config}", "--from=far",
            f"--identity={key.identity}", f"--at-time={moment.isoformat()}", *flags,
            f"--etcd-version={self.minor}", *place_flags(restored.members),
        )  # fmt: skip
        self.assertEqual(revision, plan["snapshot"]["revision"])
        self.run_plan(self.directory / "plan.json", member.name)
        with restored:
            self.assertEqual((expected, revision), read_all(restored))
            found = json.loads(ask(restored, "lease", "timetolive", f"{int(lease):x}", "-w", "json"))
            self.assertEqual(3_600, found["granted-ttl"])

    def test_a_preview_has_the_risks_of_the_plan(self) -> None:
        key = self.directory / "manifest.key"
        key.write_text("0123456789abcdef" * 4)
        key.chmod(0o600)
        far = {"name": "far", "remote": str(self.directory / "far")}
        (self.directory / "far").mkdir()
        key_of_copies = AgeKey(self.directory / "identity")
        config = self.configure(
            self.cluster,
            manifest_key_file=str(key),
            destinations=[far | {"age_recipients": [key_of_copies.recipient]}],
        )
        warden = self.serve(config)
        self.wait_for_base(warden)
        self.wait_until_covered(warden, time.time())  # the window begins after the base
        self.cluster.etcdctl("put", "previewed", "1")
        _, revision = read_all(self.cluster)
        moment = datetime.now(UTC)
        self.wait_until_covered(warden, moment.timestamp())
        self.cluster.etcdctl("put", "previewed", "2")
        self.wait_until_copied(warden, revision + 1)
        self.assertEqual(0, warden.stop())
        backups = self.directory / "backups"
        for source in (
            [f"--at-time={moment.isoformat()}"],
            [],
            ["--from=far", f"--identity={key_of_copies.identity}"],
        ):
            if "--from=far" in source:
                shutil.rmtree(backups)
            flags = ["latest", f"--config.file={config}", f"--data-dir={self.directory}/new"]
            flags += [*source, "--initial-cluster=new=http://127.0.0.1:1"]
            before = sorted(backups.glob("*.db"))
            preview = self.command.run("restore", "plan", *flags, "--dry-run")
            self.assertEqual(0, preview.returncode, preview.stderr)
            self.assertEqual(before, sorted(backups.glob("*.db")))
            plan = self.command.json("restore", "plan", *flags)
            self.assertRegex(preview.stdout, rf"revision {plan['snapshot']['revision']}\b.*archive")
            self.assertEqual(
                [each["text"] for each in plan["remarks"] if each["risk"]],
                re.findall("warning: (.*)", preview.stderr),
            )

    def wait_until_copied(self, warden: Warden, revision: int) -> None:
        """A segment with that revision is at the destination."""

        def is_there() -> bool:
            names = [file.name for file in (self.directory / "far" / "archive").glob("*.age")]
            return any(int(name.split("-")[-1].split(".")[0]) >= revision for name in names)

        wait_until(is_there, 60, "the archive is copied", [warden])


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Moments, Losses, LostMachine])


if __name__ == "__main__":
    unittest.main()

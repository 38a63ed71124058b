#!/usr/bin/env -S python3 -B
"""Do deleted keys come back into a living cluster, and nothing else changes?"""

import json
import shlex
import signal
import subprocess
import unittest
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from harness.load import Client
from harness.support import BINARY, cluster_section, write_config
from harness.versions import VersionTest, for_every_minor
from harness.writers import BackgroundWriter

# isort: split
from lab import keys
from lab.process import environment
from lab.waiting import LabError, wait_until

DELETED = range(100, 600)


class Controller(BackgroundWriter):
    """Writes some of the keys again and again, as a controller does."""

    def __init__(self, client: Client, names: list[str]) -> None:
        super().__init__(pause=0.005)
        self._client = client
        self._names = names
        self.written: dict[str, str] = {}

    def write(self, number: int) -> None:
        name = self._names[number % len(self._names)]
        self._client.write(name, f"{number}".encode())
        self.written[name] = f"{number}"


class KeysTest(VersionTest):
    def save(self, name: str) -> Path:
        file = self.state / f"{name}.db"
        self.command.output("snapshot", "save", file, *self.cluster.client_flags())
        return file

    def restore(self, *flags: str | Path, **options: Any) -> dict[str, Any]:
        arguments = ["keys", "restore", *flags, *self.cluster.client_flags()]
        answer: dict[str, Any] = self.command.json(*arguments, **options)
        return answer

    def undo(self, receipt: str | Path) -> dict[str, Any]:
        answer: dict[str, Any] = self.command.json(
            "keys", "undo", receipt, *self.cluster.client_flags()
        )
        return answer

    def names(self, prefix: str) -> list[str]:
        return self.cluster.etcdctl("get", prefix, "--prefix", "--keys-only").split()

    def start_slowly(
        self, name: str, count: int = 100, rate: int = 20
    ) -> tuple[subprocess.Popen[str], Path]:
        """A restore of many keys that has begun and takes seconds."""
        keys.fill(self.cluster, count, 100, name)
        backup, receipt = self.save(name), self.state / f"{name}.json"
        self.cluster.etcdctl("del", f"{name}/", "--prefix")
        command = [BINARY, "keys", "restore", "--from", backup, f"--prefix={name}/", "--apply"]
        command += [f"--rate={rate}", "--receipt", receipt, "-w=json", *self.cluster.client_flags()]
        process = subprocess.Popen(
            list(map(str, command)),
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment(),
        )  # fmt: skip
        self.addCleanup(process.kill)
        # On a busy machine, two starts of etcdctl would take as long as the restore.
        with closing(Client(self.cluster, self.cluster.members[0])) as client:
            wait_until(lambda: client.get(f"{name}/{0:06}"), 30, "the first key is back")
        return process, receipt


class KeysRestore(KeysTest):
    client: Client

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1, release=cls.release)
        cls.client = Client(cls.cluster, cls.cluster.members[0])
        cls.addClassCleanup(cls.client.close)

    def test_exactly_the_missing_keys_come_back(self) -> None:
        before = keys.fill(self.cluster, 3_000, 500, "shop")
        backup = self.save("shop")
        self.cluster.etcdctl("del", f"shop/{DELETED[0]:06}", f"shop/{DELETED[-1] + 1:06}")
        receipt = self.state / "shop.json"
        select = ["--from", backup, "--prefix", "shop/"]
        with Controller(self.client, [f"shop/{number:06}" for number in range(2_000, 3_000)]) as it:
            plan = self.restore(*select)
            self.assertEqual(500, plan["total"]["missing"])
            self.assertFalse(plan["applied"])
            self.assertEqual(2_500, len(self.names("shop/")))
            done = self.restore(*select, "--rate=5000", "--apply", "--receipt", receipt)
        self.assertEqual((500, []), (done["written"], done["left"]))
        after = keys.read_hashes(self.cluster, list(before))
        changed = {name for name, value in before.items() if after[name] != value}
        self.assertEqual(set(it.written), changed, "these are the writes of the controller")
        self.assertEqual(0o600, receipt.stat().st_mode & 0o777)
        self.assertEqual(0, self.restore(*select, "--apply")["written"], "nothing is missing now")
        self.assertEqual(500, self.undo(receipt)["deleted"])
        deleted = {f"shop/{number:06}" for number in DELETED}
        self.assertEqual(set(before) - deleted, set(self.names("shop/")))
        self.assertEqual(0, self.undo(receipt)["deleted"])

    def test_changed_keys_and_older_revisions(self) -> None:
        first = self.client.write("old/a", b"first")
        self.client.write("old/a", b"second")
        lease = self.client.grant_lease(600)
        self.client.write("old/b", b"leased", lease)
        backup = self.save("old")
        self.client.write("old/a", b"third")
        self.cluster.etcdctl("del", "old/b")
        receipt = self.state / "old.json"
        flags = ["--from", backup, "--changed", "--apply", "--receipt", receipt]
        done = self.restore(*flags, "old/a", "old/b", "--leases=keep")
        self.assertEqual(2, done["written"], done)
        self.assertEqual(b"second", self.client.get("old/a"))
        [found] = json.loads(self.cluster.etcdctl("get", "old/b", "-w", "json"))["kvs"]
        self.assertEqual(lease, str(found["lease"]))
        undone = self.undo(receipt)
        self.assertTrue(undone.pop("receipt_complete"))
        self.assertEqual({"deleted": 1, "put_back": 1, "unneeded": 0, "left": []}, undone)
        self.assertEqual(b"third", self.client.get("old/a"))
        receipt.unlink()
        self.restore(*flags, "old/a", f"--at-revision={first}")
        self.assertEqual(b"first", self.client.get("old/a"))
        with self.assertRaisesRegex(LabError, "--at-revision 1000000: "):
            self.restore("--from", backup, "--prefix=old/", "--at-revision=1000000")

    def test_a_newer_write_stays(self) -> None:
        process, receipt = self.start_slowly("race", 60)
        lines = [json.loads(line) for line in receipt.read_text().splitlines()]
        name = [line["key"] for line in lines if "key" in line][-1]  # this key is written last
        self.client.write(name, b"newer")
        output, errors = process.communicate(timeout=60)
        self.assertEqual(0, process.returncode, errors)
        done = json.loads(output)
        self.assertEqual((59, [name]), (done["written"], [each["key"] for each in done["left"]]))
        self.assertEqual(59, self.undo(receipt)["deleted"])
        self.assertEqual([name], self.names("race/"))
        self.assertEqual(b"newer", self.client.get(name))

    def test_an_interrupted_restore_can_be_taken_back(self) -> None:
        for number in (signal.SIGINT, signal.SIGKILL):
            with self.subTest(number):
                process, receipt = self.start_slowly(number.name)
                process.send_signal(number)
                _, errors = process.communicate(timeout=60)
                self.assertNotEqual(0, process.returncode)
                written = self.names(f"{number.name}/")
                self.assertIn(len(written), range(1, 100))
                if number is signal.SIGINT:
                    self.assertIn("--output", errors)
                    # Another client writes a key of the backup that the restore did not try.
                    last = f"{number.name}/{99:06}"
                    self.assertNotIn(last, written)
                    backup = self.state / f"{number.name}.db"
                    value = self.command.run_binary("snapshot", "get", backup, last).stdout
                    self.client.write(last, value)
                arguments = ["keys", "undo", receipt, *self.cluster.client_flags()]
                done = self.command.run(*arguments, "-w=json")
                self.assertEqual(0, done.returncode, done.stderr)
                undone = json.loads(done.stdout)
                self.assertEqual(len(written), undone["deleted"])
                killed = number is signal.SIGKILL
                self.assertEqual(not killed, undone["receipt_complete"])
                self.assertEqual(killed, "NOTE:" in done.stderr, done.stderr)
                self.assertEqual([] if killed else [last], self.names(f"{number.name}/"))

    def test_the_snapshot_of_another_cluster(self) -> None:
        self.client.write("home/a", b"x")
        backup = self.save("home")
        self.cluster.etcdctl("del", "home/a")
        other = self.start_cluster("other", 1, release=self.release, is_old=False)  # not a clone
        restore = ["keys", "restore", "--from", backup, "home/a"]
        planned = self.command.run(*restore, *other.client_flags())
        self.assertEqual(0, planned.returncode, planned.stderr)
        self.assertRegex(planned.stdout, "NOTE .*members")
        receipt = self.state / "home.json"
        restore += ["--apply", "--receipt", receipt]
        refused = self.command.run(*restore, *other.client_flags())
        self.assertEqual(1, refused.returncode)
        self.assertIn("--into-another-cluster", refused.stderr)
        self.assertFalse(receipt.exists())
        done = self.command.run(*restore, "--into-another-cluster", *other.client_flags())
        self.assertEqual(0, done.returncode, done.stderr)
        again = self.command.run(*restore, *self.cluster.client_flags())
        self.assertIn(f"--output: {receipt}", again.stderr)
        undone = self.command.run("keys", "undo", receipt, *self.cluster.client_flags())
        self.assertEqual(1, undone.returncode)
        [status] = other.status().values()
        self.assertIn(f"{status['header']['cluster_id']:x}", undone.stderr)
        self.assertNotIn("hint:", undone.stderr)
        # The printed command selects the cluster that the restore wrote to.
        undone = self.command.run(*shlex.split(done.stdout.split("`")[-2])[1:])
        self.assertEqual(0, undone.returncode, undone.stderr)

    def test_a_value_at_the_size_limit(self) -> None:
        # A plain put of this value fits into a request. The condition has the name a second time.
        name, largest = f"large/{'x' * 200}", bytes((3 << 19) - 300)
        self.client.write(name, b"small")
        small = self.save("small")
        self.client.write(name, largest)
        large, receipt = self.save("large"), self.state / "large.json"
        restore = ["keys", "restore", name, "--changed", "--apply", *self.cluster.client_flags()]
        done = self.command.run(*restore, "--from", small, "--receipt", receipt)
        self.assertEqual(0, done.returncode, done.stderr)
        undone = self.command.run("keys", "undo", receipt, *self.cluster.client_flags())
        self.assertEqual(1, undone.returncode, undone.stdout)
        self.assertIn("--max-request-bytes", undone.stderr)
        refused = self.command.run(
            *restore, "--from", large, "--receipt", self.state / "refused.json"
        )
        self.assertEqual(1, refused.returncode, refused.stdout)
        self.assertIn("--max-request-bytes", refused.stderr)
        self.assertEqual(b"small", self.client.get(name))

    def test_locks_do_not_come_back(self) -> None:
        names = ["/etcd-warden/tick", "/locks/tick", "/locked"]
        self.cluster.etcdctl("del", "/", "--prefix")
        for name in names:
            self.client.write(name, b"x")
        backup = self.save("locks")
        self.cluster.etcdctl("del", "/", "--prefix")
        backups = {"directory": str(self.state / "locks"), "lock": {"prefix": "/locks"}}
        section = cluster_section(self.cluster, backup=backups)
        config = write_config(self.state / "locks.yaml", [section])
        restore = ["keys", "restore", "--from", backup, "--prefix=/", f"--config.file={config}"]
        done = self.command.json(*restore, "--apply", "--receipt", self.state / "locks.json")
        self.assertEqual(1, done["written"], done)
        self.assertEqual(["/locked"], self.names("/"))

    def test_wrong_words(self) -> None:
        self.client.write("some/key", b"x")
        backup = self.save("words")
        source = f"--from={backup}"
        for expected, code, flags in (
            ("--namespace", 2, [source]),
            ("snapshot keys", 1, [source, "--prefix=some/thing"]),
            ("--config.file", 2, ["--from=latest", "--prefix=some/"]),
            ("--prefix", 2, [source, "--prefix", ""]),
            ("--all", 2, [source, "--all", "--prefix=some/"]),
            ("--leases", 2, [source, "--all", "--leases=lose"]),
        ):
            with self.subTest(expected):
                done = self.command.run("keys", "restore", *flags, *self.cluster.client_flags())
                self.assertEqual(code, done.returncode, done.stderr)
                self.assertIn(expected, done.stderr)
        done = self.command.run("keys", "undo", backup, *self.cluster.client_flags())
        self.assertEqual(1, done.returncode)
        self.assertIn("`keys restore`", done.stderr)


class KeysRestoreInTrouble(KeysTest):
    def test_members_fail(self) -> None:
        self.cluster = self.start_cluster(release=self.release)
        process, receipt = self.start_slowly("trouble", 200, rate=50)
        self.cluster.leader().kill()
        output, errors = process.communicate(timeout=60)
        self.assertEqual(0, process.returncode, errors)
        done = json.loads(output)
        self.assertEqual((200, []), (done["written"], done["left"]))
        next(member for member in self.cluster.members if member.running).kill()
        arguments = ["--endpoints", ",".join(self.cluster.endpoints), "--command-timeout=3s"]
        failed = self.command.run("keys", "undo", receipt, *arguments)
        self.assertEqual(1, failed.returncode)
        self.assertIn("quorum", failed.stderr)
        for member in self.cluster.members:
            if not member.running:
                member.start()
        self.cluster.wait_healthy()
        self.assertEqual(200, self.undo(receipt)["deleted"])


    def test_the_quota_is_too_small(self) -> None:
        quota = 16 << 20
        flags = [f"--quota-backend-bytes={quota}"]
        self.cluster = self.start_cluster("small", size=1, flags=flags, release=self.release)
        keys.fill(self.cluster, 60, 100_000, "old")
        backup, receipt = self.save("small"), self.state / "small.json"
        self.cluster.etcdctl("del", "old/", "--prefix")
        keys.fill(self.cluster, 60, 100_000, "new")
        section = cluster_section(self.cluster, quota_backend_bytes=quota)
        config = write_config(self.state / "small.yaml", [section])
        restore = ["keys", "restore", "--from", backup, "--prefix=old/", f"--config.file={config}"]
        planned = self.command.run(*restore)
        self.assertEqual(0, planned.returncode, planned.stderr)
        self.assertRegex(planned.stdout, r"NOTE .*\d [kM]B")
        refused = self.command.run(*restore, "--apply", "--receipt", receipt)
        self.assertEqual(1, refused.returncode, refused.stdout)
        self.assertIn("etcd-warden defragment", refused.stderr)
        self.assertFalse(receipt.exists())
        self.assertEqual([], self.names("old/"))


class KeysRestoreWithUsers(KeysTest):
    def etcdctl(self, *commands: str) -> None:
        for command in commands:
            self.cluster.etcdctl(*command.split())

    def test_rights(self) -> None:
        self.cluster = self.start_cluster(size=1, release=self.release)
        before = keys.fill(self.cluster, 20, 100, "shop")
        self.etcdctl(
            "user add root:secret", "user grant-role root root",
            "user add clerk:secret", "role add clerk", "user grant-role clerk clerk",
            "role grant-permission clerk read shop/ --prefix=true", "auth enable",
        )  # fmt: skip
        self.cluster.user = "root:secret"
        backups = {"directory": str(self.state / "backups")}
        (self.state / "password").write_text("secret")
        auth = {"username": "root", "password_file": str(self.state / "password")}
        section = cluster_section(self.cluster, backup=backups, auth=auth)
        config = write_config(self.state / "warden.yaml", [section])
        self.command.output("backup", "take", f"--config.file={config}")
        self.etcdctl("del shop/ --prefix")
        [backup] = (self.state / "backups").glob("*.db")
        select = ["keys", "restore", "--prefix=shop/", "--apply", "--receipt"]
        self.cluster.user = "clerk:secret"
        refused = self.command.run(
            *select, self.state / "refused.json", "--from", backup, *self.cluster.client_flags()
        )
        self.assertEqual(1, refused.returncode)
        self.assertIn("readwrite", refused.stderr)
        self.cluster.user = "root:secret"
        connection = ["--from=latest", f"--config.file={config}"]
        done = self.command.json(*select, self.state / "done.json", *connection)
        self.assertEqual((20, []), (done["written"], done["remarks"]))
        with suppress(LabError):
            self.etcdctl("auth disable")
        self.cluster.user = None
        self.assertEqual(before, keys.read_hashes(self.cluster, list(before)))


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [KeysRestore, KeysRestoreInTrouble, KeysRestoreWithUsers])


if __name__ == "__main__":
    unittest.main()

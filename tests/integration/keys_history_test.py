#!/usr/bin/env -S python3 -B
"""Do the commands that look into the past agree with what a client has written to a real etcd?"""

import json
import re
import shlex
import shutil
import subprocess
import time
import unittest
from typing import Any

from harness.archived import FLAGS, ArchiveTest
from harness.stages import put
from harness.support import BINARY
from harness.versions import for_every_minor

from lab.keys import Gateway
from lab.waiting import LabError, wait_until
from lab.web import request

WEB = "/registry/deployments/shop/web"
SECRET = "/registry/secrets/shop/db"


def deployment(replicas: int, manager: str) -> str:
    metadata = {"uid": "u", "managedFields": [{"manager": manager}]}
    spec = {"replicas": replicas}
    return json.dumps({"apiVersion": "v1", "kind": "D", "metadata": metadata, "spec": spec})


def secret(password: str) -> str:
    applied = {"kubectl.kubernetes.io/last-applied-configuration": password}
    metadata = {"uid": "s", "annotations": applied}
    return json.dumps(
        {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"p": password}}
    )


class History(ArchiveTest):
    def setUp(self) -> None:
        super().setUp()
        self.etcd = self.start_cluster(
            f"{self.directory.name}/etcd", 1, flags=FLAGS, release=self.release
        )

    def follow(self, **backup: Any) -> None:
        self.config = self.configure(self.etcd, **backup)
        self.warden = self.serve(self.config)
        self.wait_for_base(self.warden)
        self.wait_until_covered(self.warden, 0)

    def write(self, *arguments: str) -> int:
        return int(json.loads(self.etcd.etcdctl(*arguments, "-w", "json"))["header"]["revision"])

    def keys(self, *arguments: str) -> str:
        return self.command.output("keys", *arguments, f"--config.file={self.config}")

    def rows(self, *arguments: str) -> Any:
        return json.loads(self.keys(*arguments, "-w=json"))

    def test_changes_are_read_without_the_cluster_and_from_a_destination(self) -> None:
        far = self.directory / "far"
        far.mkdir()
        self.write("put", WEB, deployment(1, "helm"))
        self.write("put", SECRET, secret("PRIVATE1"))
        self.follow(
            destinations=[{"name": "far", "remote": str(far)}], archive={"merge_after": "1s"}
        )
        scaled = self.write("put", WEB, deployment(0, "kubectl"))
        self.write("put", SECRET, secret("PRIVATE2"))
        deleted = self.write("del", WEB)
        moment = time.time()
        copied = "archive_copy_covered_timestamp_seconds"
        wait_until(lambda: (self.warden.page().value(copied) or 0) > moment, 90, "it is copied")
        self.etcd.members[0].kill()
        self.warden.stop()
        name, since = ("deploy/web", "-n", "shop"), f"--since-revision={scaled - 1}"
        for source in ((), ("--destination=far",)):
            self.assertEqual(
                [(scaled, "changed", ["spec.replicas"], "kubectl"), (deleted, "deleted", None, "")],
                [
                    (row["revision"], row["change"], row["fields"], row["manager"])
                    for row in self.rows("history", *name, "--since=1h", *source)
                ],
            )
            shown = self.rows("show", *name, "--before-deletion", *source)
            self.assertEqual({"replicas": 0}, shown["spec"])
            listed = self.keys("diff", since, *source)
            self.assertEqual(f"removed\t{WEB}\nchanged\t{SECRET}\n", listed)
            top = self.rows("top", "--by=namespace", *source)["top"]
            self.assertEqual(
                [("shop", 2, 1)], [(r["name"], r["puts"], r["deletions"]) for r in top]
            )
            if not source:
                self.check_secret(since)
                self.check_damage()
                shutil.rmtree(self.directory / "backups")

    def test_a_replacement_host_shows_the_history_of_its_predecessor(self) -> None:
        far = self.directory / "far"
        far.mkdir()
        destinations = [{"name": "far", "remote": str(far)}]
        self.follow(destinations=destinations)
        earlier = self.write("put", "/key", "1")
        moment = time.time()
        copied = "archive_copy_covered_timestamp_seconds"
        wait_until(lambda: (self.warden.page().value(copied) or 0) > moment, 90, "it is copied")
        self.warden.stop()
        shutil.rmtree(self.directory / "backups")

        self.follow(destinations=destinations)
        later = self.write("put", "/key", "2")
        self.wait_until_covered(self.warden, time.time())
        self.command.output("backup", "copy", f"--config.file={self.config}")
        self.assertEqual(
            [earlier, later], [row["revision"] for row in self.rows("history", "/key")]
        )

    def check_secret(self, since: str) -> None:
        for command in (("show",), ("diff", since), ("diff", since, "-w=json")):
            self.assertNotIn("PRIVATE", self.keys(*command, SECRET))
            self.assertIn("PRIVATE2", self.keys(*command, SECRET, "--show-secrets"))
        self.assertIn('+  p: "(hidden, changed)"', self.keys("diff", since, SECRET))

    def check_damage(self) -> None:
        shutil.rmtree(self.directory / "backups" / "archive" / "index", ignore_errors=True)
        for segment in (self.directory / "backups" / "archive").glob("*.seg.zst"):
            segment.write_bytes(segment.read_bytes()[:-5])
        for command in ("history", "top"):
            done = self.command.run("keys", command, f"--config.file={self.config}")
            self.assertEqual(1, done.returncode, done.stdout)
            self.assertRegex(done.stderr, r"(?s) \d+ \w+ \d+\b.*backup verify")

    def test_a_mass_deletion_is_reported_kept_and_undone(self) -> None:
        gateway = Gateway(self.etcd, self.etcd.members[0])
        self.addCleanup(gateway.close)
        # Keys that the daemon has just seen being created would not count.
        gateway.txn([put(f"/app/{number}".encode(), b"old") for number in range(120)])
        self.follow(named_prefixes=["/app/"])
        self.write("put", "/customer/PRIVATE", "PRIVATE")
        before = self.write("put", "/app/7", "good")
        expected = self.etcd.etcdctl("get", "--prefix", "/app/")
        self.write("del", "--prefix", "/app/")

        def find_kept() -> list[dict[str, Any]]:
            return [each for each in self.command.backups(self.config) if "mass" in str(each)]

        [kept] = wait_until(find_kept, 90, "the earlier state is pinned", [self.warden])
        self.assertEqual(before, kept["revision"])
        page = self.warden.page()
        self.assertEqual(
            120, page.value("archive_changes_total", operation="delete", resource="/app/")
        )
        self.assertEqual(1, page.value("archive_changes_total", operation="put", resource="other"))
        self.assertIn('reason="120 keys in /app/"', request(self.warden.url + "/metrics").text)
        for path in ("/metrics", "/", "/backups", "/jobs", "/drills", "/keys", "/api/v1/status"):
            self.assertNotIn("customer", request(self.warden.url + path).text)
        self.warden.stop()
        self.warden.start()
        self.warden.wait_ready()
        noticed = self.warden.page().value("archive_mass_deletion_timestamp_seconds")
        self.assertAlmostEqual(page.value("archive_mass_deletion_timestamp_seconds"), noticed, 2)
        self.assertGreater(noticed, 0)
        [incident] = self.rows("history", "--deleted")
        self.assertEqual(
            ("/app/, 120 keys", before), (incident["description"], incident["revision_before"])
        )
        named = self.warden.page().value("archive_mass_deletion_info", incident=incident["id"])
        self.assertEqual(1, named)
        receipt = f"--receipt={self.directory / 'receipt'}"
        self.keys("restore", f"--incident={incident['id']}", "--apply", receipt)
        self.assertEqual(expected, self.etcd.etcdctl("get", "--prefix", "/app/"))
        self.warden.stop()
        self.write("del", "--prefix", "/app/")
        with self.assertRaisesRegex(LabError, r"(?s)revision \d+.*revision \d+.*--incident"):
            self.keys("restore", "--before-deletion", "--prefix=/app/")
        # The daemon comes back after a compaction, so the archive has a gap.
        self.write("put", "/later", "1")
        self.etcd.etcdctl("compact", str(self.write("put", "/later", "2")))
        self.warden = self.serve(self.config)
        wait_until(
            lambda: self.write("put", "/new", "1") and self.rows("history", "/new"), 60, "a chain"
        )
        with self.assertRaisesRegex(LabError, r"(?s)revisions \d+ to \d+.*--incident"):
            self.keys("restore", "--before-deletion", "--prefix=/app/")

    def test_an_overwritten_object_goes_back_one_change(self) -> None:
        self.write("put", WEB, deployment(1, "helm"))
        self.follow()
        self.write("put", WEB, deployment(2, "helm"))
        self.write("put", WEB, deployment(0, "kubectl"))
        self.write("put", WEB, deployment(0, "kubectl")[:-1] + ', "status": {"ready": 0}}')
        receipt = f"--receipt={self.directory / 'receipt'}"
        restore = ("restore", "--before-change", "deploy", "web", "-A", "--settle=0s")
        self.assertIn("spec.replicas", self.keys(*restore, "--apply", receipt))
        value = self.etcd.etcdctl("get", "--print-value-only", WEB)
        self.assertEqual(deployment(2, "helm"), value.strip())

    def test_the_history_prints_commands_that_restore_a_version(self) -> None:
        self.follow()
        revisions = [self.write("put", "/a key", value) for value in ("1", "2", "3")]
        self.newest_is_archived(self.warden, revisions[-1])
        self.wait_until_covered(self.warden, time.time())
        listed = self.command.run("keys", "history", "/a key", f"--config.file={self.config}")
        [previous] = re.findall(r"`(etcd-warden keys restore .*)`", listed.stderr)
        for value, command in (
            ("1", self.rows("history", "/a key")[0]["command"]),
            ("2", previous),
        ):
            receipt = f"--receipt={self.directory / value}"
            self.command.output(*shlex.split(command)[1:], "--apply", receipt)
            self.assertEqual(
                value, self.etcd.etcdctl("get", "--print-value-only", "/a key").strip()
            )

    def test_an_incident_is_suggested_until_restored_and_after_the_printed_undo(self) -> None:
        self.write("put", SECRET, secret("old"))
        self.follow()

        def is_suggested() -> bool:
            self.newest_is_archived(self.warden, self.write("put", "/marker", "1"))
            return "keys restore --incident" in self.keys("history", "--deleted")

        self.write("del", SECRET)
        self.assertTrue(is_suggested())
        receipt = f"--receipt={self.directory / 'undo file'}"
        restored = self.keys("restore", SECRET, "--before-deletion", "--apply", receipt)
        self.assertFalse(is_suggested())
        [undo] = re.findall(r"`etcd-warden (keys undo .*)`", restored)
        self.command.output(*shlex.split(undo))
        self.assertTrue(is_suggested())

    def test_a_stale_archive_is_not_taken_for_the_present(self) -> None:
        self.follow()
        self.write("put", "/key", "1")
        self.newest_is_archived(self.warden, self.write("put", "/key", "2"))
        self.warden.stop()
        self.etcd.members[0].kill()
        # The archive must not answer first, not even to say that a key has never changed.
        for key in ("/key", "/unchanged"):
            with self.assertRaisesRegex(LabError, self.etcd.endpoints[0]):
                self.keys("restore", key, "--before-change", "--command-timeout=1s")
        history = ("keys", "history", f"--config.file={self.config}")
        wait_until(lambda: " UTC" in self.command.run(*history).stderr, 40, "its end is reported")

    def test_secrets_are_exported_only_on_request_and_to_a_new_private_file(self) -> None:
        self.write("put", WEB, deployment(1, "helm"))
        self.write("put", SECRET, secret("PRIVATE"))
        self.follow()
        file = self.directory / "shop.yaml"
        self.assertEqual(["D"], [each["kind"] for each in self.rows("export", "-nshop")["items"]])
        for code, flags in (
            (2, ["--with-secrets"]),
            (1, ["secrets"]),
            (1, ["deploy", "web", "typo"]),
            (0, ["--with-secrets", f"--file={file}"]),
            (1, [f"--file={file}"]),
        ):
            done = self.command.run(
                "keys", "export", "-nshop", f"--config.file={self.config}", *flags
            )
            self.assertEqual((code, ""), (done.returncode, done.stdout), done.stderr)
        self.assertIn("PRIVATE", file.read_text())
        self.assertEqual(0o600, file.stat().st_mode & 0o777)
        piped = self.command.run(
            "keys", "export", "-nshop", f"--config.file={self.config}", "--with-secrets", "--file=-"
        )
        self.assertEqual(file.read_text(), piped.stdout, piped.stderr)

    def test_every_command_reads_a_type_with_names_and_refuses_unknown_names(self) -> None:
        self.write("put", WEB, deployment(1, "helm"))
        self.write("put", SECRET, secret("1"))
        self.follow()
        self.write("put", SECRET, secret("2"))
        last = self.write("put", SECRET.replace("db", "api"), secret("3"))
        self.newest_is_archived(self.warden, last)
        self.wait_until_covered(self.warden, time.time())
        since = f"--since-revision={last - 2}"
        rows = self.rows("history", "secret", "db", "--namespace=shop", since)
        self.assertEqual([last - 1], [row["revision"] for row in rows])
        for command in (
            ("history",), ("history", "--deleted"), ("show",), ("diff", since), ("top",),
            ("top", "--space"), ("restore", "--from=latest"),
        ):  # fmt: skip
            self.assertNotIn("api\n", self.keys(*command, "secret", "db", "--namespace=shop"))
            self.keys(*command, "deploy", "web", "--namespace=shop")  # it has not changed
            with self.assertRaisesRegex(LabError, "secret typo"):
                self.keys(*command, "secret", "db", "typo", "--namespace=shop")

    def test_a_snapshot_and_the_running_cluster_need_no_archive(self) -> None:
        _, second, third = (self.write("put", "/app/key", value) for value in ("1", "22", "333"))
        self.write("put", "/gone/key", "last")
        self.write("del", "/gone/key")
        file = self.directory / "snapshot.db"
        self.etcd.etcdctl("snapshot", "save", str(file))
        source = f"--from={file}"
        rows = self.command.json("keys", "history", "/app/key", "--limit=2", source)
        found = [(row["revision"], row["value_bytes"]) for row in rows]
        self.assertEqual([(second, 2), (third, 3)], found)
        shown = self.command.output("keys", "show", "/gone/key", "--before-deletion", source)
        self.assertEqual("last", shown)
        [row] = self.command.json("keys", "top", "--space", "--prefix=/app/", source)["top"]
        self.assertEqual((11, 19), (row["living_bytes"], row["history_bytes"]))
        live = [BINARY, "keys", "top", "--live=2s", "-w=json", *self.etcd.client_flags()]
        with subprocess.Popen(live, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as top:
            while top.poll() is None:
                self.write("put", "/busy/key", "x")
            output, _ = top.communicate(timeout=600)
            self.assertEqual("/busy/", json.loads(output)["top"][0]["name"])


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    return for_every_minor(loader, [History])


if __name__ == "__main__":
    unittest.main()

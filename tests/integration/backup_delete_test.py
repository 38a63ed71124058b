#!/usr/bin/env -S python3 -B
"""`backup delete` removes what it says, and reports every file that still has a leaked secret."""

import json
import os
import pty
import secrets
import shlex
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

from harness.archived import ArchiveTest
from harness.destinations import run
from harness.support import BINARY, cluster_section, write_config

from lab.process import environment
from lab.waiting import wait_until

CHANGE_FORM = os.environ.get("WARDEN_CHANGE_FORM", BINARY.parent / "tests/integration/change_form")
RETENTION = {"rules": [{"keep_last": 10}]}
SERVICE_USER = 1_234


class BackupDelete(ArchiveTest):
    minor = "3.4"
    is_old = False  # so that the files to search are small

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1)

    def setUp(self) -> None:
        # The service user cannot reach the state directory.
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.backups, self.far = self.directory / "backups", self.directory / "far"
        self.secret = secrets.token_hex(16)
        self.use()

    def use(self, *others: dict[str, Any], host: str = "backups", **backup: Any) -> None:
        far = {"name": "far", "remote": str(self.far), "retention": RETENTION}
        backup |= {"directory": str(self.directory / host), "destinations": [far, *others]}
        section = cluster_section(self.cluster, backup=backup)
        self.config = write_config(self.directory / f"{host}.yaml", [section])

    def cli(self, *words: str, code: int = 0, stdin: int = subprocess.DEVNULL) -> Any:
        done = subprocess.run(
            [BINARY, "backup", *words, f"--config.file={self.config}"],
            env=environment(), stdin=stdin, capture_output=True, text=True, timeout=90, check=False,
        )  # fmt: skip
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done

    def delete(self, backup: str, *flags: str, code: int = 0) -> dict[str, Any]:
        """Also checks that the command has deleted exactly the files that it reports."""
        before = self.files_of(backup)
        output = self.cli("delete", backup[-8:], "--yes", "-w=json", *flags, code=code).stdout
        report: dict[str, Any] = json.loads(output)
        deleted = set(map(Path, report["paths"])) if report["deleted"] else set()
        self.assertEqual(deleted, before - self.files_of(backup))
        self.assertEqual(code == 0 and "--dry-run" not in flags, bool(deleted))
        return report

    def refusals(self, backup: str, *flags: str) -> set[str]:
        return {each["check"] for each in self.delete(backup, *flags, code=1)["failed_checks"]}

    def files_of(self, backup: str) -> set[Path]:
        return {*self.backups.glob(f"{backup}.*"), *self.far.glob(f"{backup}.*")}

    def listed(self, *flags: str) -> list[str]:
        return [each["id"] for each in json.loads(self.cli("list", "-w=json", *flags).stdout)]

    def take(self) -> str:
        self.cluster.etcdctl("put", "/leaked", self.secret)
        self.cli("take")
        return self.listed()[0]

    def take_two(self) -> str:
        """Takes and copies two backups, and returns the older one."""
        backup = self.take()
        self.take()
        self.cli("copy")
        return backup

    def assert_truthful(self, report: dict[str, Any]) -> set[Path]:
        """Returns the files that have the secret, all of which the report must cover."""
        claimed = [Path(path) for each in report["remains"] for path in each["paths"]]
        leaks = set()
        for file in self.directory.rglob("*"):
            read = subprocess.run(["zstd", "-qdcf", file], capture_output=True, check=False)
            if self.secret.encode() in read.stdout:
                leaks.add(file)
        self.assertEqual([], [x for x in leaks if not any(map(x.is_relative_to, claimed))])
        for each in report["remains"]:
            if each["status"] == "present":
                self.assertTrue(all(Path(path).exists() for path in each["paths"]), each)
        return leaks

    def places(self, report: dict[str, Any]) -> dict[str | None, str]:
        """What the report says about the backup itself, by destination."""
        remains = [each for each in report["remains"] if each["place"] == "backup"]
        return {each["destination"]: each["status"] for each in remains}

    def assert_nothing_lost(self) -> None:
        self.cli("copy")
        self.cli("verify")
        for ledger in self.directory.glob("*/copies/far/.ledger"):
            self.assertEqual({}, json.loads(ledger.read_text())["lost"])

    def test_a_base_is_deleted_everywhere_while_the_daemon_runs(self) -> None:
        self.use(archive={"upload_interval": "1s"})
        self.cluster.etcdctl("put", "/leaked", self.secret)
        daemon = self.serve(self.config)
        wait_until(
            lambda: any(each.get("holds") for each in daemon.backups()), 60, "a base", [daemon]
        )
        base = daemon.backups()[-1]["id"]
        self.take()
        self.wait_until_covered(daemon, time.time())
        self.cli("copy")
        wait_until(lambda: any(self.far.glob("archive/*.seg*")), 60, "a copied segment", [daemon])

        self.assertEqual({"pins"}, self.refusals(base))
        self.assertEqual({"pins"}, self.refusals(base, "--destination=far"))
        suggested = shlex.split(self.cli("delete", base, code=1).stderr.split("`")[-2])
        subprocess.run([BINARY, *suggested[1:], "--yes"], capture_output=True, check=True)
        self.assertEqual([], list(self.backups.glob(f"{base}*")))
        self.assertIn("--destination far", self.cli("delete", base, "--yes", code=1).stderr)
        report = self.delete(base, "--destination=far", "--ignore=pins")

        self.assertEqual({}, self.places(report))
        self.take()
        self.assert_nothing_lost()
        self.assertEqual(0, daemon.page().value("backup_damaged"))
        daemon.stop()
        self.assertEqual([], list(self.directory.rglob(f"{base}*")))
        leaks = self.assert_truthful(self.delete(self.listed()[0], "--ignore=pins"))
        for folder in (self.backups, self.far, self.backups / "archive", self.far / "archive"):
            self.assertIn(folder, {each.parent for each in leaks})

    def test_following_the_report_removes_the_secret(self) -> None:
        first = self.take_two()
        spooled = self.backups / "spool/far" / f"{first}.db.zst"
        run("zstd", "-q", self.backups / f"{first}.db", "-o", spooled)
        preview = self.delete(first, "--dry-run")
        report = self.delete(first)
        self.assertEqual(preview["remains"], report["remains"])
        self.assertEqual({"far": "present"}, self.places(report))
        self.assertLessEqual({spooled, self.far / f"{first}.db"}, self.assert_truthful(report))

        spooled.unlink()
        self.delete(first, "--destination=far")
        [last] = self.listed()
        self.assertEqual({"last-backup"}, self.refusals(last))
        self.delete(last, "--ignore=last-backup")
        self.assertEqual({"last-backup"}, self.refusals(last, "--destination=far"))
        report = self.delete(last, "--destination=far", "--ignore=last-backup")
        self.assertEqual(set(), self.assert_truthful(report))
        self.assertEqual({"etcd", "elsewhere"}, {each["place"] for each in report["remains"]})

        self.cluster.etcdctl("put", "/leaked", "replaced")
        self.command.output(
            "defragment", "--compact-after=1s", "--ignore=quorum", f"--config.file={self.config}"
        )
        self.cli("take")
        self.assert_nothing_lost()
        self.assertEqual(set(), self.assert_truthful(report))

    def test_a_deleted_copy_is_not_uploaded_again(self) -> None:
        backup = self.take_two()
        report = self.delete(backup, "--destination=far")
        self.assertEqual({None: "present"}, self.places(report))
        self.take()
        self.assert_nothing_lost()
        self.assertEqual([], list(self.far.glob(f"{backup}*")))
        self.assertIn(backup, self.listed())

    def test_nothing_is_deleted_without_consent(self) -> None:
        backup = self.take_two()
        before = self.files_of(backup)
        self.cli("delete", backup, code=2)
        for words in (["latest"], [""], ["../far"], [backup, "--destination", ""],
                      [backup, "--destination=near"], [backup, "--ignore=all"]):  # fmt: skip
            self.cli("delete", *words, "--yes", code=2)
        self.cli("delete", "20200101T000000000Z-00000000", "--yes", code=1)
        (self.backups / "loss.json").write_text("")
        self.assertEqual({"data-loss"}, self.refusals(backup))
        (self.backups / "loss.json").unlink()
        for answer, code in ((b"n\n", 1), (b"y\n", 0)):
            self.assertEqual(before, self.files_of(backup))
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, answer)
            self.cli("delete", backup, code=code, stdin=terminal)
        self.assertNotIn(backup, self.listed())

    def test_pins_and_other_hosts_protect_a_copy(self) -> None:
        backup = self.take_two()
        self.cli("pin", backup, "--reason=audit")
        self.cli("copy")
        self.use(host="replica")
        (self.directory / "replica").mkdir()
        self.assertEqual({"pins", "other-hosts"}, self.refusals(backup, "--destination=far"))
        self.assertIn("audit", self.cli("delete", backup, "--destination=far", code=1).stderr)

        self.use()
        self.cli("unpin", backup)
        self.delete(backup)
        self.delete(backup, "--destination=far")
        self.assertEqual([], list(self.far.rglob(f"*{backup}*")))

    def test_destinations_that_cannot_be_changed_or_checked(self) -> None:
        locked, unmounted, removed = (self.directory / x for x in ("locked", "away", "removed"))
        others = [
            {"name": "locked", "remote": str(locked), "put_only": True},
            {"name": "away", "remote": str(unmounted)},
        ]
        self.use(*others, {"name": "removed", "remote": str(removed)})
        backup = self.take_two()
        self.use(*others)
        unmounted.rename(self.directory / "elsewhere")
        for name in ("locked", "away"):
            self.cli("delete", backup, f"--destination={name}", "--yes", code=1)
        self.assertEqual(
            {"far": "present", "locked": "present", "away": "unknown", "removed": "unknown"},
            self.places(self.delete(backup)),
        )
        self.assertTrue((locked / f"{backup}.db").exists())

    def test_every_stored_form_is_deleted(self) -> None:
        backups = [self.take() for _ in range(7)]
        compressed, truncated, offloaded, quarantined, unreadable, orphan, kept = backups
        self.cli("copy")
        run(CHANGE_FORM, self.config, "compressed", compressed)
        run(CHANGE_FORM, self.config, "compressed", truncated)
        run(CHANGE_FORM, self.config, "off-site", offloaded)
        os.truncate(self.backups / f"{truncated}.db.zst", 500)
        manifest = self.backups / f"{quarantined}.json"
        manifest.write_text(json.dumps(json.loads(manifest.read_text()) | {"quarantined": "drill"}))
        (self.backups / f"{unreadable}.json").write_text("{")
        (self.backups / f"{orphan}.json").unlink()

        self.assertEqual({"pins"}, self.refusals(unreadable))
        self.delete(unreadable, "--ignore=pins")
        for backup in (compressed, truncated, quarantined, orphan):
            self.delete(backup)
        self.assertTrue(self.delete(offloaded, "--dry-run")["warnings"])
        report = self.delete(offloaded, "--destination=far")
        self.assertTrue(report["warnings"])
        self.assertEqual(set(), self.files_of(offloaded))
        self.assertEqual({kept}, {x.name.partition(".")[0] for x in self.backups.glob("2*")})
        self.assert_truthful(report)
        self.assert_nothing_lost()

    @unittest.skipUnless(os.geteuid() == 0, "only root can act as the service user")
    def test_root_leaves_the_files_to_the_service_user(self) -> None:
        backup = self.take_two()
        run("chown", "-R", f"{SERVICE_USER}:{SERVICE_USER}", self.directory)
        self.delete(backup)
        self.delete(backup, "--destination=far")
        self.assertEqual({SERVICE_USER}, {x.stat().st_uid for x in self.directory.rglob("*")})


if __name__ == "__main__":
    unittest.main()

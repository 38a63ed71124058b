#!/usr/bin/env -S python3 -B
"""`init`, `doctor` and `backup verify` after a destination has moved or lost files, and
several hosts that share one."""

import fcntl
import json
import os
import shutil
import threading
import time
import unittest
from pathlib import Path

from harness.copies import FAILED, GOOD, CopiesTest

from lab import keys, ports
from lab.waiting import wait_until

SERVICE_USER = 12_345


class ChangedDestination(CopiesTest):
    def setUp(self) -> None:
        super().setUp()
        [port] = ports.claim(1)
        self.listen_flag = f"--web.listen-address=127.0.0.1:{port}"
        # Spaces and quotes have to survive the command in the key file.
        self.old, self.new = self.directory / "team's disk", self.directory / "new"
        self.old.mkdir()
        self.config = self.init("first", self.old, "--encrypt")
        self.key_file = self.config.with_name("recovery.key")
        self.backup_id = self.take(self.config)["id"]
        self.succeed("copy", self.config)

    def init(self, host: str, destination: Path, *flags: str) -> Path:
        directory = self.directory / host
        paths = (f"--directory={directory}", f"--destination={destination}")
        self.command.output("init", *paths, self.listen_flag, *self.cluster.client_flags(), *flags)
        return directory / "etcd-warden.yaml"

    def doctor(self, config: Path) -> dict[tuple[str, str], str]:
        """The advice of each check, by subject and severity."""
        flags = (f"--config.file={config}", self.listen_flag, "--command-timeout=60s", "-w=json")
        checks = json.loads(self.command.run("doctor", *flags, timeout=120).stdout)
        return {(each["subject"], each["severity"]): each.get("advice", "") for each in checks}

    def warns_about(self, key_file: Path) -> bool:
        done = self.backup("verify", self.config, f"--identity={key_file}")
        self.assertEqual(GOOD, done.returncode, done.stdout + done.stderr)
        return str(key_file) in done.stderr

    def test_a_move_outdates_the_key_file_and_init_writes_a_new_one(self) -> None:
        self.assertFalse(self.warns_about(self.key_file))
        shutil.copytree(self.old, self.new)
        self.config.write_text(self.config.read_text().replace(str(self.old), str(self.new)))
        self.assertEqual(GOOD, self.backup("copy", self.config).returncode)
        self.assertTrue(self.warns_about(self.key_file))

        second = self.init("second", self.new, f"--key-file={self.key_file}")
        self.assertFalse(self.warns_about(second.with_name("recovery.key")))

    def test_doctor_does_not_report_expired_copies_as_ok(self) -> None:
        self.take(self.config)
        self.succeed("copy", self.config)
        self.assertIn(("copies", "ok"), self.doctor(self.config))
        for file in self.old.rglob(f"{self.backup_id}.*"):
            file.unlink()
        checks = self.doctor(self.config)
        self.assertIn(("destination offsite", "warning"), checks)
        self.assertNotIn(("copies", "ok"), checks)

    def test_doctor_notes_copies_that_retention_does_not_cover(self) -> None:
        second = self.init("second", self.old, f"--key-file={self.key_file}")
        self.assertFalse(second.with_name("recovery.key").exists())
        self.take(second)
        self.succeed("copy", second)
        # The second host prunes its own copy for as long as its record is there.
        self.assertNotIn(("destination offsite", "note"), self.doctor(self.config))
        [records] = self.old.glob("*/meta/hosts")
        shutil.rmtree(records)
        self.assertIn("backup rebuild", self.doctor(self.config)["destination offsite", "note"])

    @unittest.skipUnless(os.geteuid() == 0, "only root can act as others")
    def test_doctor_reports_a_directory_that_belongs_to_another_user(self) -> None:
        for directory in (self.directory.parent, self.directory):
            directory.chmod(0o755)
        for path in (self.config.parent, *self.config.parent.rglob("*")):
            os.chown(path, SERVICE_USER, SERVICE_USER)
        self.assertIn("chown -R", self.doctor(self.config)["destination offsite", "error"])


class SharedDestination(CopiesTest):
    def init(self, host: str, flag: str) -> Path:
        [port] = ports.claim(1)
        flags = (f"--directory={self.directory / host}", f"--web.listen-address=127.0.0.1:{port}")
        self.command.output("init", flag, *flags, *self.cluster.client_flags())
        return self.directory / host / "etcd-warden.yaml"

    def replica(self, host: str) -> Path:
        (self.directory / host).mkdir()
        retention = {"scope": "cluster", "rules": [{"keep_last": 9}]}
        far = {"name": "far", "remote": str(self.directory / "far"), "retention": retention}
        archive = {"upload_interval": "1s", "merge_after": "1s"}
        return self.write(self.directory / host, [far], lock={}, archive=archive)

    def test_a_second_host_needs_only_the_key_file_and_lists_the_same_backups(self) -> None:
        (self.directory / "far").mkdir()
        first = self.init("first", f"--destination={self.directory / 'far'}")
        older = self.take(first)["id"]
        self.succeed("copy", first)
        second = self.init("second", f"--key-file={first.with_name('recovery.key')}")
        newer = self.take(second)["id"]
        for config in (second, first):
            self.succeed("copy", config)
            self.assertEqual([newer, older], self.ids(self.local(config)))
        pinned = self.backup("pin", first, newer[-8:])
        self.assertEqual(GOOD, pinned.returncode, pinned.stderr)
        self.assertIn(newer, pinned.stdout)

    def test_copy_waits_for_another_process(self) -> None:
        config = self.replica("only")
        taken = self.take(config)["id"]
        cache = config.parent / "backups/copies/far"
        cache.mkdir(parents=True, exist_ok=True)
        with (cache / ".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertEqual(FAILED, self.backup("copy", config, "--timeout=1s").returncode)
            threading.Timer(2, lock.close).start()
            self.succeed("copy", config)
        self.assertEqual([taken], self.ids(self.copies(config, "far")))

    def test_a_restart_leaves_no_gap_while_another_host_records(self) -> None:
        first, second = self.replica("first"), self.replica("second")

        def list_gaps(config: Path) -> list[list[str]]:
            """The gap before each continuous range, for the host and for the destination."""
            places = json.loads(self.backup("ranges", config, "-w=json").stdout)
            return [[r["gap_before"] for r in p["ranges"] if r["every_time"]] for p in places]

        def has_one_window() -> bool:
            text = self.command.run("status", f"--config.file={second}", "-w=summary").stdout
            return "recovery window" in text and "earlier gap" not in text

        self.serve(first)
        wait_until(lambda: list_gaps(first)[1], 90, "the first host's archive is uploaded")
        daemon = self.serve(second)
        wait_until(lambda: list_gaps(second)[0], 90, "the second host has a recovery window")
        daemon.stop()
        keys.fill(self.cluster, 3, 10, "unseen")
        time.sleep(6)  # a shorter restart leaves no gap at all
        self.serve(second)
        wait_until(lambda: list_gaps(second) == [["", ""], [""]], 90, "the gap is covered")
        self.assertEqual([""], list_gaps(first)[1])
        wait_until(has_one_window, 90, "status counts the other host's archive")


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""Types every command of --help into a terminal, with a healthy cluster and in an incident.

With WARDEN_SCREENS=COLUMNS, the test uses that width and prints the screens.
"""

import fcntl
import os
import pty
import re
import shlex
import struct
import subprocess
import tempfile
import termios
import time
import unittest
from contextlib import suppress
from pathlib import Path

from harness.archived import ArchiveTest
from harness.destinations import AgeKey
from harness.golden import assert_golden
from harness.support import BINARY

from lab.waiting import wait_until

COLUMNS = int(os.environ.get("WARDEN_SCREENS", "80"))
COLOR = re.compile(r"\x1b\[\d*m")
ERASED = re.compile(r".*\r\x1b\[K")
KEY = "/registry/configmaps/a-namespace-with-a-long-name/settings"
# These commands print documents, or do not end.
NOT_SCREENS = {"completion", "rules", "serve"}

# The exit codes in a healthy cluster, and the command.
WALK = """
0 status
0 init --directory new --destination none --endpoints {endpoint}
0 prepare-chart chart --destination lab:bucket --rclone-config rclone.conf
03 doctor
0 help
0 backup take
0 backup list
0 backup list --verbose
0 backup show {backup}
0 backup verify
0 backup ranges
0 backup pin {backup} --reason "before the upgrade"
0 backup unpin {backup}
1 backup release {backup} --reason checked
0 backup prune --dry-run --explain
0 backup copy
01 backup delete {backup} --dry-run
0 backup list --destination far
0 backup fetch {backup} --dry-run
0 backup rebuild
0 backup assemble --at-revision {revision}
012 backup adopt --dry-run
0 drill {backup}
0 drill --history
0 files list
12 files seal --dry-run
1 files extract --output extracted
0 keys history
0 keys history --deleted --prefix /registry/
0 keys show {key} --at-revision {revision}
1 keys export {key} --at-revision {revision}
0 keys diff --since-revision {revision}
0 keys top
0 keys restore --from {backup} {key} --ignore format --apply --output receipt
0 keys undo receipt
012 recover --dry-run --ssh-config ssh
0 restore plan {backup} --output plan.json
012 restore run --plan plan.json --member {member} --data-dir {directory}/restored --dry-run
1 restore check --plan plan.json --timeout 0
12 restore undo --data-dir {directory}/restored --dry-run
012 member replace {member} --dry-run
01 member remove {member} --dry-run
0 member add new --peer-urls http://127.0.0.1:1 --dry-run
01 member promote {member} --dry-run
01 member update {member} --peer-urls http://127.0.0.1:1 --dry-run
0 move-leader {member} --dry-run
0 maintenance start {member} --dry-run
0 maintenance end {member}
0 defragment --dry-run
0 snapshot save one.db --overwrite
0 snapshot status one.db
0 snapshot restore one.db --dry-run
1 snapshot salvage {directory}/far salvaged.db
0 snapshot verify one.db
0 snapshot keys one.db --prefix /registry/
0 snapshot get {backup} /shop/cart
0 snapshot diff {backup} one.db
0 member list
0 endpoint status
0 endpoint health
0 endpoint hashkv
0 alarm list
0 defrag --dry-run
0 check-config warden.yaml
01 ping --web.listen-address 127.0.0.1:1
0 version
2 get /shop/cart
"""
IN_AN_INCIDENT = ("status", "doctor", "endpoint health", "endpoint status", "defragment --dry-run",
                  "backup take", "member remove {member} --dry-run")  # fmt: skip


class Screens(ArchiveTest):
    minor = "3.4"

    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.directory / "far").mkdir()
        (self.directory / "ssh").write_text("ProxyCommand false\n")
        (self.directory / "rclone.conf").write_text(
            "[lab]\ntype = s3\nendpoint = http://127.0.0.1:1\n"
            "access_key_id = lab\nsecret_access_key = lab\n"
        )
        self.etcd = self.start_cluster()
        self.config = self.configure(
            self.etcd,
            destinations=[{"name": "far", "remote": str(self.directory / "far")}],
            retention={"rules": [{"keep_last": 5}]},
        )

    def type(self, line: str, **variables: str) -> tuple[int, str]:
        """Returns the exit code, and what the terminal has received."""
        ours, theirs = pty.openpty()
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("4H", 24, COLUMNS, 0, 0))
        environment = {"PATH": os.environ["PATH"], "ETCD_WARDEN_CONFIG": str(self.config)}
        with subprocess.Popen(
            [BINARY, *shlex.split(line)], cwd=self.directory, env=environment | variables,
            stdin=subprocess.DEVNULL, stdout=theirs, stderr=theirs,
        ) as process:  # fmt: skip
            os.close(theirs)
            received = b""
            with suppress(OSError):  # the command has closed the terminal
                while piece := os.read(ours, 65536):
                    received += piece
        os.close(ours)
        return process.returncode, ERASED.sub("", received.decode().replace("\r\n", "\n"))

    def look_at(self, line: str, codes: str = "0123") -> str:
        code, received = self.type(line)
        screen = COLOR.sub("", received)
        if "WARDEN_SCREENS" in os.environ and not line.endswith("--help"):
            print(f"$ etcd-warden {line}\n{screen}")
        with self.subTest(line):
            self.assertIn(str(code), codes, screen)
            # A single word stays whole, so that it can be pasted.
            wide = [each for each in screen.splitlines() if len(each) > COLUMNS and " " in each]
            self.assertEqual([], wide)
            if not line.endswith("--help"):
                self.assertNotRegex(screen, r"(?m)^\+--|level \d|\ds\d+ms")
        return screen

    def test_an_age_recipient_does_not_displace_the_columns_of_ranges(self) -> None:
        recipient = AgeKey(self.directory / "identity").recipient
        far = {"name": "far", "remote": str(self.directory / "far"), "age_recipients": [recipient]}
        self.config = self.configure(self.etcd, destinations=[far])
        for line in ("backup take", "backup take", "backup copy"):
            self.look_at(line, "0")
        screen = self.look_at("backup ranges", "0")
        self.assertIn("REVISIONS", screen)
        self.assertEqual(1, screen.count(recipient), screen)

    def test_everyday_questions_are_answered_by_the_first_command(self) -> None:
        self.config = self.configure(self.etcd, schedules=[{"cron": "0 0 1 7 *"}])
        warden = self.serve(self.config)
        self.wait_for_base(warden)
        for key in ("/shop/other", "/shop/cart"):
            self.etcd.etcdctl("put", key, "1")
        for key in ("/shop/other", "/shop/cart"):
            self.etcd.etcdctl("del", key)
        self.wait_until_covered(warden, time.time())

        self.assertRegex(self.look_at("backup list", "0"), r"next backup is due in .*-07-01")
        self.assertIn("next backup is due in", self.look_at("status", "0"))
        self.assertRegex(self.look_at("status --verbose", "0"), r"for the archive +succeeded")
        self.assertIn(warden.backups()[0]["id"], self.look_at("backup verify latest", "0"))
        self.assertRegex(self.look_at("members", "0"), r"leader is (?!UNKNOWN)")
        self.assertIn("drill", self.look_at("backup verify", "0"))
        self.assertIn("--deleted", self.look_at("status --verbose", "0"))
        self.assertIn("No alarms", self.look_at("alarm list", "0"))
        diff = self.look_at(f"snapshot diff {warden.backups()[0]['id']} latest --keys", "0")
        self.assertNotRegex(" ".join(diff.split()), r"revision \d+ of revision")

        history = self.look_at("keys history /shop/cart", "0")
        [show] = re.findall(r"(?m)^  etcd-warden (keys show .*)", history)
        self.assertTrue(self.look_at(show, "0").endswith("1\n"))
        self.look_at("keys restore /shop/cart --changed", "2")
        preview = self.look_at("keys restore /shop/cart", "0")
        self.assertEqual("", self.etcd.etcdctl("get", "/shop/", "--prefix").strip())
        [command] = re.findall(r"(?m)^  etcd-warden (.*)", preview.replace("\\\n", ""))
        applied = self.look_at(command, "0")
        self.assertNotRegex(preview + applied, "2 keys")
        self.assertNotIn("missing", applied.lower())
        self.assertEqual(
            ["/shop/cart", "1"], self.etcd.etcdctl("get", "/shop/", "--prefix").split()
        )
        self.assertTrue(self.look_at("keys show /shop/cart --before-deletion").endswith("1\n"))

        retention = {"rules": [{"keep_last": 9}]}
        self.configure(self.etcd, schedules=[{"cron": "0 0 1 8 *"}], retention=retention)
        for line in ("backup list", "status"):
            self.assertNotIn("next backup is due", self.look_at(line), "before a reload")
        self.assertIn("--explain", self.look_at("backup prune --dry-run", "0"))

        warden.stop()
        for line in ("backup list", "status"):
            self.assertNotIn("next backup", self.look_at(line))

    def test_every_command_holds_the_width(self) -> None:
        warden = self.serve(self.config)
        self.wait_for_base(warden)
        base = warden.backups()[-1]
        self.etcd.etcdctl("put", "/shop/cart", "1\n")
        self.etcd.etcdctl("put", KEY, "1\n")
        self.wait_until_covered(warden, time.time())
        revision = int(warden.page().value("archive_revision"))
        self.look_at("backup take", "0")
        backup = warden.backups()[0]["id"]
        self.etcd.etcdctl("del", KEY)
        self.wait_until_covered(warden, time.time())
        wait_until(
            lambda: len(list((self.directory / "far").glob("*.db*"))) >= 2, 60, "copies", [warden]
        )
        words = {
            "backup": backup[-8:], "key": KEY, "revision": revision, "directory": self.directory,
            "member": self.etcd.members[0].name, "endpoint": self.etcd.endpoints[0],
        }  # fmt: skip
        walk = [line.split(" ", 1) for line in WALK.strip().splitlines()]
        screens = {line: self.look_at(line.format(**words), codes) for codes, line in walk}

        self.look_at("--help", "0")
        commands = self.look_at("help --all", "0")
        listed = re.findall(r"(?m)^  ([a-z][a-z-]*(?: [a-z]+)?)  +[A-Z]", commands)
        self.assertGreater(len(listed), 50)
        for command in listed:
            self.look_at(f"{command} --help", "0")
            is_typed = any(f"{line} ".startswith(f"{command} ") for line in screens)
            self.assertTrue(is_typed or command in NOT_SCREENS, f"add {command} to WALK")

        [row] = re.findall(rf"(?m)^{backup[-8:]} .*B +(.*)", screens["backup list"])
        assert_golden(self, "backup_list_after_size", " ".join(row.split()))
        self.assertIn(base["trigger"]["needed_by"], screens["backup list"])
        self.assertNotIn("scrape_configs", screens["doctor"])
        self.assertNotIn("etcdctl", screens["restore plan {backup} --output plan.json"])
        self.assertIn("keys show", screens["get /shop/cart"])
        # A terminal changes neither a named format nor a document.
        for line in ("backup list -w table", "backup list -w json", "snapshot keys one.db"):
            arguments = shlex.split(line.replace("one.db", str(self.directory / "one.db")))
            piped = self.command.output(*arguments, f"--config.file={self.config}")
            self.assertIn(piped, self.type(line)[1])

        self.etcd.members[1].pause()
        self.assertNotIn("trends", self.look_at("status", "1"))
        self.etcd.members[1].kill()
        for line in IN_AN_INCIDENT:
            self.look_at(line.format(**words))
        self.assertIn("\x1b[31mUNHEALTHY", self.type("status")[1])
        self.assertNotIn("\x1b", self.type("status", NO_COLOR="1")[1])


if __name__ == "__main__":
    unittest.main()

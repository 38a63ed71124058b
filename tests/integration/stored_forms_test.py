#!/usr/bin/env -S python3 -B
"""Every command that takes a backup ID works with a compressed backup and an offloaded one.

`recover` inspects and edits the host, so the test runs in its own namespaces.
"""

import json
import os
import secrets
import shutil
import subprocess
import time
import unittest
from datetime import UTC, datetime
from pathlib import Path

from harness.destinations import AgeKey, open_copy, run
from harness.services import ServiceTest, enter_namespaces, systemctl
from harness.support import BINARY, cluster_section, sha256_of, write_config

from lab import keys
from lab.process import environment
from lab.waiting import wait_until

CHANGE_FORM = os.environ.get("WARDEN_CHANGE_FORM", BINARY.parent / "tests/integration/change_form")
KEY, OLD_VALUE = "/orders/1", "the-old-value"
OBJECT_KEY = "/registry/example.com/widgets/shop/blue"
OBJECT = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "blue"}}
TOOL = shutil.which("etcdutl") or shutil.which("etcdctl")


class StoredForms(ServiceTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.start_services(size=1)
        self.addCleanup(systemctl, "stop", self.cluster.members[0])
        self.directory = self.state / f"files-{self.id().rpartition('.')[2]}"
        self.directory.mkdir()
        self.backups = Path("/var/lib/etcd-warden/lab")  # where `recover` looks without a file
        self.key = AgeKey(self.directory / "age.key")
        self.identity = f"--identity={self.key.identity}"
        self.variables = {}
        signing_key = self.directory / "manifest.key"
        signing_key.touch(0o600)
        signing_key.write_text(secrets.token_hex(32))
        destination = {
            "name": "far",
            "remote": str(self.directory / "far"),
            "compression": "zstd",
            "age_recipients": [self.key.recipient],
            "retention": {"rules": [{"keep_last": 10}]},
        }
        backup = {
            "directory": str(self.backups),
            "manifest_key_file": str(signing_key),
            "archive": {},
        }
        self.backup_section, self.far = backup, destination
        self.use_destinations(destination)

    def use_destinations(self, *destinations):
        backup = self.backup_section | {"destinations": list(destinations)}
        section = cluster_section(self.cluster, backup=backup)
        self.config = write_config(self.directory / "warden.yaml", [section])

    def make_history(self, form, uploads_archive=False):
        """Two backups and an archived change between them. The older backup gets the form."""
        self.form = form
        self.cluster.etcdctl("put", OBJECT_KEY, json.dumps(OBJECT))
        self.cluster.etcdctl("put", KEY, OLD_VALUE)
        daemon = self.serve(self.config)
        [self.old] = wait_until(daemon.backups, 60, "the archive has a base", [daemon])
        self.cluster.etcdctl("put", KEY, "the-archived-value")
        self.wait_until_archived(daemon)
        self.between = datetime.now(UTC).isoformat(timespec="milliseconds")
        self.wait_until_archived(daemon)
        self.cluster.etcdctl("put", KEY, "the-new-value")
        self.wait_until_archived(daemon)
        if uploads_archive:  # the daemon does not finish its uploads when it stops
            self.wait_until_archived(daemon, "archive_copy_covered_timestamp_seconds")
        daemon.stop()
        self.cluster.etcdctl("compact", "--physical", str(self.old["revision"] + 2))
        self.cli("backup take")
        self.cli("backup copy")
        self.early_plan = self.directory / "early.json"
        self.cli("restore plan", self.old["id"], *self.place("early"), "--output", self.early_plan)
        self.change_form()

    def wait_until_archived(self, daemon, metric="archive_covered_timestamp_seconds"):
        now = time.time()
        wait_until(lambda: (daemon.page().value(metric) or 0) > now, 180, "coverage", [daemon])

    def place(self, name):
        """Flags for a restore that leaves the running member alone."""
        return "--initial-cluster=new=http://127.0.0.1:1", f"--data-dir={self.directory / name}"

    def cli(self, command, *arguments, code=0, config=True):
        flags = [f"--config.file={self.config}"] if config else []
        done = subprocess.run(
            [BINARY, *command.split(), *flags, *arguments],
            env=environment() | self.variables,
            cwd=self.directory,
            capture_output=True,
            text=True,
            timeout=180,
            check=False,
        )
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done.stderr if code else done.stdout

    def shown(self):
        [backup] = json.loads(self.cli("backup show", self.old["id"], "-w", "json"))
        return backup

    def change_form(self):
        self.cli("backup unpin", self.old["id"])
        run(CHANGE_FORM, self.config, self.form, self.old["id"])
        self.assertFalse((self.backups / self.old["file"]).exists())

    def assert_restored(self, name, value=OLD_VALUE):
        database = self.directory / name / "member/snap/db"
        self.assertIn(value, self.cli("snapshot get", database, KEY, config=False))
        shutil.rmtree(self.directory / name)

    def check_readers(self, *key):
        old, revision = self.old["id"], self.old["revision"]
        for expected, *command in (
            (self.form, "backup list"),
            (self.form, "backup show", old),
            (old, "backup verify", old),
            (old, "backup verify"),
            ("", "backup pin", old),
            ("", "backup unpin", old),
            ("", "backup ranges"),
            (str(revision), "snapshot status", old, *key),
            (KEY, "snapshot keys", old, *key),
            (OLD_VALUE, "snapshot get", old[-8:], KEY, *key),
            (KEY, "snapshot diff", old, "latest", "--keys", *key),
            ("the-archived-value", "snapshot get", "latest", KEY, "--at-time", self.between, *key),
            (OLD_VALUE, "snapshot get", "latest", KEY, f"--at-revision={revision}", *key),
            (KEY, "keys history", KEY, "--from", old, *key),
            (OLD_VALUE, "keys show", KEY, "--from", old, *key),
            (OLD_VALUE, "keys diff", KEY, "--from", old, f"--since-revision={revision - 1}", *key),
            ("Widget", "keys export", OBJECT_KEY, "--from", old, *key),
            ("/orders", "keys top", "--from", old, *key),
            ("", "keys restore", KEY, "--from", old, "--changed", "--apply", *key),
            (old, "restore plan", old, "--dry-run", *key),
            (old, "drill", old, *key),
        ):
            with self.subTest(command=command):
                self.assertIn(expected, self.cli(*command))
        self.assertIn(OLD_VALUE, self.cluster.etcdctl("get", KEY))
        self.assertEqual(self.form, self.shown()["local"]["form"], "reading changes nothing")

    def check_daemon(self):
        daemon = self.serve(self.config)
        self.wait_until_archived(daemon)
        [listed] = [each for each in daemon.backups() if each["id"] == self.old["id"]]
        self.assertEqual(self.form, listed["local"]["form"])
        self.assertEqual(self.shown()["file"], listed["file"])
        self.assertEqual(0, daemon.page().value("backup_damaged"))
        self.assertEqual(0, daemon.page().value("archive_holes"))
        daemon.stop()

    def check_restores(self, *key):
        old = self.old["id"]
        for name, flags in {"own": (), "tool": (f"--with-tool={TOOL}",)}.items():
            self.cli("restore run", old, *self.place(name), "--bump-revision=none", *flags, *key)
            self.assert_restored(name)
            self.change_form()
        self.cli("restore run", "latest", "--at-time", self.between, *self.place("time"), *key)
        self.assert_restored("time", "the-archived-value")

        self.cluster.etcdctl("del", KEY)
        done = self.run_recover(self.cluster, "--config.file", self.config, "--from", old, *key)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertIn(OLD_VALUE, self.cluster.etcdctl("get", KEY))
        self.cli("backup take")

    def check_stock_tools(self, file: Path):
        snapshot = open_copy(file, self.key, self.directory)
        self.assertEqual(self.old["sha256"], sha256_of(snapshot))
        run(TOOL, "snapshot", "restore", snapshot, "--data-dir", self.directory / "stock")
        self.assert_restored("stock")

    def test_compressed(self):
        keys.fill(self.cluster, 130, 100_000)  # more than the reader's cache holds
        self.make_history("compressed")
        self.check_stock_tools(self.backups / self.shown()["file"])
        self.check_readers()
        self.check_daemon()

        self.variables = {"TMPDIR": str(self.directory / "no-scratch-space")}
        self.cli("snapshot verify", self.backups, config=False)
        self.assertIn(OLD_VALUE, self.cli("snapshot get", self.old["id"], KEY))
        self.cli("restore run", "--plan", self.early_plan, config=False)
        self.assert_restored("early")
        self.variables = {}

        manifest = self.backups / f"{self.old['id']}.json"
        manifest.write_text(json.dumps(json.loads(manifest.read_text()) | {"quarantined": "drill"}))
        self.cli("backup release", self.old["id"], "--reason=verified")
        self.check_restores()

    def test_compressed_and_read_in_place(self):
        self.make_history("compressed")
        self.check_restores()

    def test_offloaded(self):
        self.make_history("off-site")
        old = self.old["id"]
        self.assertIsNone(self.shown()["file"])
        self.check_stock_tools(self.directory / "far" / self.shown()["copies"][0]["file"])
        self.assertIn("--key-file", self.cli("snapshot get", old, KEY, code=1))
        self.assertIn("--key-file", self.cli("drill", old, code=1))
        self.check_readers(self.identity)
        self.check_daemon()

        refusal = self.cli("restore run", "--plan", self.early_plan, config=False, code=1)
        self.assertIn(f"backup fetch {old}", refusal)
        self.cli("backup fetch", old, self.identity)
        self.cli("restore run", "--plan", self.early_plan, config=False)
        self.assert_restored("early")
        self.change_form()
        self.check_restores(self.identity)

    def test_moves_to_another_destination_without_the_private_key(self):
        self.make_history("off-site", uploads_archive=True)
        old, new = self.old["id"], self.far | {"name": "new", "remote": str(self.directory / "new")}
        self.use_destinations(new)
        self.assertEqual(1, self.count_stranded())
        self.use_destinations(self.far | {"remote": new["remote"]})
        Path(new["remote"]).mkdir()
        advice = " ".join(self.output_of("doctor").split())
        self.assertIn(f"the older backups stay at {self.far['remote']}", advice)
        self.assertIn("--from-destination old --destination far", advice)
        self.use_destinations(self.far, new)
        self.cli("backup copy", "--from-destination=far", "--destination=new")
        at_time = ("latest", KEY, "--at-time", self.between, self.identity)
        self.assertIn("the-archived-value", self.cli("snapshot get", *at_time, *self.by_url("new")))
        self.use_destinations(new)
        self.assertEqual(0, self.count_stranded())
        shutil.rmtree(self.directory / "far")
        self.check_daemon()

        # Without its manifest and marker, it is an ordinary copy, and works the same.
        for file in self.backups.glob(f"{old}.*"):
            file.unlink()
        self.assertEqual("off-site", self.shown()["local"]["form"])
        self.cli("backup verify", old)
        self.assertIn(OLD_VALUE, self.cli("snapshot get", old[-8:], KEY, self.identity))
        self.assertIn(old, self.cli("drill", old, self.identity))
        for command, is_pinned in (("backup pin", True), ("backup unpin", False)):
            self.cli(command, old)
            self.assertEqual(is_pinned, bool(self.shown().get("holds")))

        shutil.rmtree(self.backups / "archive")
        shown = self.cli("keys show", KEY, "--before-change", self.identity)
        self.assertIn("the-archived-value", shown)

    def test_recover_from_a_url_also_uses_this_hosts_backups(self):
        self.cluster.etcdctl("put", KEY, OLD_VALUE)
        self.cli("backup take")
        self.cli("backup copy")
        url = self.by_url("far")

        def dry_run(*flags):
            done = self.run_recover(self.cluster, *url, *flags, "--dry-run")
            return done.stdout + done.stderr

        # Only the copy's contents show whether the member has its writes.
        self.assertIn("not compared with backup", dry_run())
        self.assertNotIn("not compared with backup", dry_run(self.identity))

        self.cluster.etcdctl("put", KEY, "the-new-value")
        self.cli("backup take")
        newest = json.loads(self.cli("backup list", "-w", "json"))[0]["revision"]
        [member] = self.cluster.members
        systemctl("stop", member)
        shutil.rmtree(member.data)
        plan = dry_run("--from=latest")
        self.assertIn(f"goes back to revision {newest}.", plan)
        self.assertNotIn("could not be compared", plan)
        done = self.run_recover(self.cluster, *url, self.identity)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertIn("the-new-value", self.cluster.etcdctl("get", KEY))

    def by_url(self, name):
        key_file = self.backup_section["manifest_key_file"]
        return f"--destination={self.directory / name}", f"--key-file={key_file}"

    def output_of(self, command):
        argv = [BINARY, command, f"--config.file={self.config}"]
        return subprocess.run(
            argv, env=environment(), capture_output=True, text=True, timeout=180, check=False
        ).stdout

    def count_stranded(self):
        messages = json.loads(self.cli("check-config", "-w", "json"))["messages"]
        return sum(str(self.directory / "far") in each for each in messages)


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

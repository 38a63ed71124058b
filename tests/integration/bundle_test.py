#!/usr/bin/env -S python3 -B
"""`doctor --bundle` against a real etcd whose keys, values and credentials contain a canary."""

import json
import os
import tarfile
import unittest
from pathlib import Path
from unittest import mock

from harness.support import cluster_section, write_config
from harness.versions import VersionTest, for_every_minor

from lab.waiting import LabError, wait_until
from lab.web import request

CANARY = "canary"
PREFIX = f"/{CANARY}-prefix/"
PASSWORD = f"{CANARY}-password"


class Bundle(VersionTest):
    def setUp(self) -> None:
        self.directory = self.state / self.id().rpartition(".")[2]
        self.directory.mkdir()
        self.file = self.directory / "bundle.tar.gz"
        self.etcd = self.start_cluster(
            f"{self.directory.name}/etcd", 1, flags=["--log-level=debug"], release=self.release
        )
        # A stand-in for the journal serves the log of the test's daemon.
        journal = self.directory / "journalctl"
        journal.write_text(f"#!/bin/sh\nexec cat '{self.directory}/warden.log'\n")
        journal.chmod(0o755)
        self.enterContext(
            mock.patch.dict(os.environ, PATH=f"{self.directory}:{os.environ['PATH']}")
        )

    def configure(self) -> Path:
        secret = self.directory / "secret"
        secret.write_text(PASSWORD)
        remote = self.directory / f"{CANARY}-remote"
        remote.mkdir()
        backup = {
            "directory": str(self.directory / "backups"),
            "archive": {},
            "destinations": [{"name": "far", "remote": str(remote)}],
            "named_prefixes": [PREFIX],
            "lock": {"prefix": f"/{CANARY}-lock"},
            "drill": {"every": "300d", "probe": ["true", PREFIX]},
        }
        auth = {"username": CANARY, "password_file": str(secret)}
        section = cluster_section(self.etcd, backup=backup, auth=auth)
        webhook = {"bearer_token_file": str(secret)}
        return write_config(self.directory / "warden.yaml", [section], webhook=webhook)

    def collect(self, *flags: str) -> dict[str, str]:
        """Returns the files of a new bundle, after checking that none has the canary."""
        self.file.unlink(missing_ok=True)
        log = f"--bundle-log={self.etcd.members[0].log}"
        done = self.command.run("doctor", f"--bundle={self.file}", log, "-w=json", *flags)
        self.assertTrue(self.file.exists(), done.stderr)
        self.assertEqual(0o600, self.file.stat().st_mode & 0o777)
        with tarfile.open(self.file, "r:gz") as archive:
            files = {
                entry.name.partition("/")[2]: archive.extractfile(entry).read().decode()
                for entry in archive
            }
        for name, text in files.items():
            self.assertNotIn(CANARY, (name + text).lower(), name)
        # The recovery checklist only summarizes the findings.
        findings = [each for each in json.loads(done.stdout) if "recoverability" not in each]
        self.assertEqual(len(findings), len(json.loads(files["findings.json"])))
        return files

    def test_nothing_leaks_while_etcd_is_up_or_down(self) -> None:
        for user in ("root", CANARY):
            self.etcd.etcdctl("user", "add", f"{user}:{PASSWORD}")
            self.etcd.etcdctl("user", "grant-role", user, "root")
        self.etcd.etcdctl("auth", "enable")
        login = f"--user=root:{PASSWORD}"
        self.etcd.etcdctl(login, "put", f"{PREFIX}key", f"{CANARY}-value")
        config = self.configure()
        warden = self.serve(config)
        wait_until(warden.backups, 60, "the first backup exists", [warden])
        # Every version logs the key of a request that fails.
        with self.assertRaises(LabError):
            self.etcd.etcdctl(login, "put", "--lease=7e57dead", f"{PREFIX}key", f"{CANARY}-value")
        self.assertIn(PREFIX, self.etcd.members[0].log.read_text())
        for path in (PREFIX, f"/api/v1/backups/{CANARY}"):
            request(warden.url + path)

        files = self.collect(f"--config.file={config}")
        self.assertIn("etcd_server_has_leader 1", files["cluster-1/member-1.prom"])
        self.assertIn("wal_fsync_duration_seconds_bucket", files["cluster-1/member-1.prom"])
        self.assertIn("process_resident_memory_bytes", files["etcd-warden.prom"])
        self.assertIn("became leader", files["logs/file-1.jsonl"])
        self.assertRegex(files["logs/file-1.jsonl"], r"\.go:\d+")
        self.assertIn("backup taken", files["logs/etcd-warden.jsonl"])
        [member] = json.loads(files["cluster-1/members.json"])["members"]
        self.assertRegex(member["version"], r"^3\.")
        [cluster] = json.loads(files["config.json"])["clusters"]
        self.assertEqual("300d", cluster["backup"]["drill"]["every"])

        self.etcd.members[0].kill()
        incidents = self.directory / "backups" / "incidents.json"

        def has_outage() -> bool:
            warden.page()
            return incidents.exists() and "no_connection" in incidents.read_text()

        wait_until(has_outage, 90, "the outage is recorded", [warden])
        self.collect(f"--config.file={config}")
        warden.stop()
        files = self.collect(f"--config.file={config}")
        self.assertIn("no_connection", files["cluster-1/incidents.json"])
        findings = json.loads(files["findings.json"])
        failed = [each["subject"] for each in findings if each["severity"] == "error"]
        self.assertIn(f"endpoint {self.etcd.endpoints[0]}", failed)
        missing = json.loads(files["bundle.json"])["missing"]
        self.assertLessEqual({"cluster-1/member-1.prom", "etcd-warden.prom"}, set(missing))
        self.assertNotIn("config.json", self.collect(*self.etcd.client_flags(), login))

    def test_bad_paths_fail_and_replace_nothing(self) -> None:
        self.file.write_text("keep")
        for code, flags in (
            (1, [f"--bundle={self.file}"]),
            (1, [f"--bundle={self.directory}/none/bundle"]),
            (2, ["--bundle", ""]),
            (2, [f"--bundle={self.file}", f"--bundle-log={self.directory}/none"]),
        ):
            done = self.command.run("doctor", *self.etcd.client_flags(), *flags)
            self.assertEqual(code, done.returncode, done.stderr)
            self.assertIn("--bundle", done.stderr)
        self.assertEqual("keep", self.file.read_text())


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    return for_every_minor(loader, [Bundle])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""The recovery checklist on an installation from `init`: its key test, and all its outputs."""

import json
import subprocess
import unittest
from pathlib import Path
from typing import Any

from harness.copies import CopiesTest

from lab import ports
from lab.loopback import Warden
from lab.waiting import wait_until
from lab.web import request

GOOD, FAILED, USAGE, WARNED = 0, 1, 2, 3


def states(recoverability: dict[str, Any]) -> dict[str, str]:
    return {check["name"]: check["state"] for check in recoverability["checks"]}


def make_age_key() -> tuple[str, str]:
    """Returns the private key and its recipient."""
    text = subprocess.run(["age-keygen"], capture_output=True, text=True, check=True).stdout
    return text.split()[-1], next(word for word in text.split() if word.startswith("age1"))


class Checklist(CopiesTest):
    def setUp(self) -> None:
        super().setUp()
        self.share = self.directory / "share"
        self.share.mkdir()
        self.command.output(
            "init",
            f"--directory={self.directory / 'host'}",
            f"--destination={self.share}",
            f"--web.listen-address=127.0.0.1:{ports.claim(1)[0]}",
            "--encrypt",
            *self.cluster.client_flags(),
        )
        self.config = self.directory / "host/etcd-warden.yaml"
        self.flag = f"--config.file={self.config}"
        self.key_file = self.config.with_name("recovery.key").rename(self.directory / "saved.key")

    def status(self) -> dict[str, Any]:
        members = self.command.json("status", self.flag, "--command-timeout=30s")
        return dict(members[0]["recoverability"])

    def doctor(self, *flags: str) -> tuple[int, dict[str, str]]:
        flags = (self.flag, "--command-timeout=60s", "-w=json", *flags)
        done = self.command.run("doctor", *flags, timeout=180)
        [entry] = [each for each in json.loads(done.stdout) if "recoverability" in each]
        return done.returncode, states(entry["recoverability"])

    def check_key(self, file: Path | None = None) -> str:
        return self.doctor(f"--key-file={file or self.key_file}")[1]["key"]

    def edit(self, old: str, new: str) -> None:
        text = self.config.read_text()
        self.assertIn(old, text)
        self.config.write_text(text.replace(old, new))

    def recipient(self) -> str:
        return next(word for word in self.config.read_text().split('"') if word.startswith("age1"))

    def page_states(self, daemon: Warden) -> dict[str, str]:
        [cluster] = request(f"{daemon.url}/api/v1/status").json()["clusters"]
        return states(cluster["recoverability"])

    def test_every_output_has_the_same_facts(self) -> None:
        self.edit("      drill: {every: 24h}", "      #")
        daemon = self.serve(self.config)
        # The share is on this host's own disk.
        expected = {
            "backups_running": "verified",
            "data": "verified",
            "offsite": "not_checked",
            "key": "verified",
            "restore": "not_configured",
            "control_plane": "not_configured",
        }
        wait_until(lambda: states(self.status()) == expected, 120, "status has its evidence")
        wait_until(lambda: self.page_states(daemon) == expected, 60, "the page agrees")
        samples = daemon.page().select("recovery_check")
        self.assertEqual(expected, {each.labels["check"]: each.labels["state"] for each in samples})
        self.assertEqual(expected, self.doctor()[1])

        daemon.stop()
        self.assertEqual("failed", states(self.status())["backups_running"])
        for form in ("table", "summary"):
            text = self.command.output("status", self.flag, f"-w={form}", "--command-timeout=30s")
            self.assertIn("the daemon is not running", text)
        code, checks = self.doctor()
        self.assertEqual((WARNED, "failed"), (code, checks["backups_running"]))
        daemon.start()
        daemon.wait_ready()

    def test_a_replaced_recipient_fails_until_the_saved_key_opens_it(self) -> None:
        self.take(self.config)
        self.succeed("copy", self.config)
        self.assertEqual("verified", self.check_key())
        identity, recipient = make_age_key()
        self.edit(self.recipient(), recipient)
        self.assertEqual("failed", states(self.status())["key"])
        self.assertEqual("failed", self.check_key())

        # The new key alone cannot open the copy that is already there.
        lines = self.key_file.read_text().splitlines()
        only_new = self.directory / "new.key"
        only_new.write_text("\n".join([*lines[:-1], identity, ""]))
        self.assertEqual("failed", self.check_key(only_new))

        self.key_file.write_text("\n".join([*lines, identity, ""]))
        self.assertEqual("verified", self.check_key())
        self.assertEqual("verified", states(self.status())["key"])

    def test_a_truncated_key_file_fails_without_changing_the_record(self) -> None:
        self.key_file.write_text(self.key_file.read_text().partition("AGE-SECRET-KEY")[0])
        code, checks = self.doctor(f"--key-file={self.key_file}")
        self.assertEqual((FAILED, "failed"), (code, checks["key"]))
        self.assertEqual("verified", states(self.status())["key"])
        missing = self.command.run("doctor", self.flag, f"--key-file={self.directory / 'none'}")
        self.assertEqual(USAGE, missing.returncode, missing.stderr)

    def test_an_untested_installation_notices_a_new_signing_key(self) -> None:
        [record] = self.directory.rglob("recovery-key.json")
        record.unlink()
        daemon = self.serve(self.config)
        wait_until(record.exists, 60, "the daemon has recorded its keys")
        self.assertEqual("not_checked", states(self.status())["key"])
        self.config.with_name("manifest.key").write_text("ab" * 32 + "\n")
        self.assertTrue(
            daemon.page().select("problem", alert="EtcdRecoveryCheckFailed", cause="key")
        )
        self.assertEqual("failed", self.check_key())

    def test_the_daemon_tests_its_own_key_at_startup(self) -> None:
        identity = self.directory / "drill.key"
        identity.write_text(make_age_key()[0] + "\n")
        self.edit(
            "drill: {every: 24h}", f"drill: {{age_identity_file: {json.dumps(str(identity))}}}"
        )
        daemon = self.serve(self.config)
        wait_until(lambda: self.page_states(daemon)["key"] == "failed", 60, "the key check fails")
        self.assertEqual("failed", self.doctor()[1]["key"])


if __name__ == "__main__":
    unittest.main()

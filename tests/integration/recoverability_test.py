#!/usr/bin/env -S python3 -B
"""The recovery checklist on an installation from `init`: its key test, and all its outputs."""

import json
import shlex
import shutil
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from typing import Any

from harness.copies import CopiesTest

from lab import keys, ports
from lab.loopback import EtcdCluster, Ports, Warden
from lab.waiting import wait_until
from lab.web import request

GOOD, FAILED, USAGE, WARNED = 0, 1, 2, 3


def states(recoverability: dict[str, Any]) -> dict[str, str]:
    return {check["name"]: check["state"] for check in recoverability["checks"]}


def make_age_key() -> tuple[str, str]:
    """Returns the private key and its recipient."""
    text = subprocess.run(["age-keygen"], capture_output=True, text=True, check=True).stdout
    return text.split()[-1], next(word for word in text.split() if word.startswith("age1"))


class Installed(CopiesTest):
    def init(self, host: str, cluster: EtcdCluster, *flags: str) -> str:
        """Returns the warnings."""
        done = self.command.run(
            "init",
            f"--directory={self.directory / host}",
            f"--web.listen-address=127.0.0.1:{ports.claim(1)[0]}",
            *flags,
            *cluster.client_flags(),
            timeout=180,
        )
        self.assertEqual(GOOD, done.returncode, done.stdout + done.stderr)
        return done.stderr

    def install(self, *flags: str) -> None:
        self.init("host", self.cluster, "--encrypt", *flags)
        self.config = self.directory / "host/etcd-warden.yaml"
        self.flag = f"--config.file={self.config}"
        self.key_file = self.config.with_name("recovery.key").rename(self.directory / "saved.key")
        # Otherwise, a test that crosses the full hour would get a second backup.
        self.edit("schedules: [{every: 1h}]", "schedules: [{every: 8760h}]")

    def status(self) -> dict[str, Any]:
        members = self.command.json("status", self.flag, "--command-timeout=30s")
        return dict(members[0]["recoverability"])

    def examine(self, *flags: str) -> tuple[int, dict[str, Any]]:
        flags = (self.flag, "--command-timeout=60s", "-w=json", *flags)
        done = self.command.run("doctor", *flags, timeout=180)
        [entry] = [each for each in json.loads(done.stdout) if "recoverability" in each]
        return done.returncode, entry["recoverability"]

    def doctor(self, *flags: str) -> tuple[int, dict[str, str]]:
        code, recoverability = self.examine(*flags)
        return code, states(recoverability)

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


class Checklist(Installed):
    def setUp(self) -> None:
        super().setUp()
        self.share = self.directory / "share"
        self.share.mkdir()
        self.install(f"--destination={self.share}")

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

    def test_the_key_counts_once_a_copy_has_left_the_host(self) -> None:
        self.take(self.config)
        on_host = self.key_file.rename(self.config.with_name("recovery.key"))
        self.assertEqual("not_checked", states(self.status())["key"])
        self.assertEqual("not_checked", self.check_key(on_host))
        shutil.copy(on_host, self.key_file)
        self.assertEqual("verified", self.check_key())
        self.assertEqual("verified", self.check_key(on_host))
        self.assertEqual("verified", states(self.status())["key"])

    def test_the_key_test_counts_the_copies_that_need_another_key(self) -> None:
        identity, recipient = make_age_key()
        for _ in range(2):
            self.take(self.config)
        self.succeed("copy", self.config)
        self.edit(self.recipient(), recipient)
        self.take(self.config)
        self.succeed("copy", self.config)
        lines = self.key_file.read_text().splitlines()
        self.key_file.write_text("\n".join([*lines[:-1], identity, ""]))
        done = self.command.run("doctor", self.flag, f"--key-file={self.key_file}", timeout=180)
        self.assertIn("lacks the private key for 2 copies", done.stdout)
        self.assertEqual("verified", states(self.status())["key"])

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


class Offsite(Installed):
    """The share is on another file system, so the off-site check can be verified."""

    def setUp(self) -> None:
        super().setUp()
        self.share = Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))

    def start(self) -> Warden:
        self.install(f"--destination={self.share}")
        self.edit("      drill: {every: 24h}", "      #")
        daemon = self.serve(self.config)
        self.await_offsite(daemon, "verified")
        return daemon

    def await_offsite(self, daemon: Warden, state: str) -> None:
        wait_until(lambda: self.page_states(daemon)["offsite"] == state, 120, f"it is {state}")

    def test_a_second_cluster_is_reported_by_init_and_by_every_output(self) -> None:
        production = self.start()
        rehearsal = self.enterContext(
            EtcdCluster(self.directory / "rehearsal", Ports.pairs(ports.claim(2)))
        )
        keys.fill(rehearsal, 3, 10)
        joins = (f"--key-file={self.key_file}", f"--destination={self.share}")
        self.assertNotIn("another cluster", self.init("replica", self.cluster, *joins))
        self.assertIn("another cluster", self.init("test", rehearsal, *joins, "--adopt"))
        self.take(self.directory / "test/etcd-warden.yaml")
        self.succeed("copy", self.directory / "test/etcd-warden.yaml")

        self.take(self.config)
        self.await_offsite(production, "failed")
        self.assertTrue(
            production.page().select("problem", alert="EtcdRecoveryCheckFailed", cause="offsite")
        )
        status = self.status()
        self.assertEqual(("failed", None), (states(status)["offsite"], status["rpo_seconds"]))
        self.assertEqual("failed", self.doctor()[1]["offsite"])

    def test_doctor_shows_the_rpo_that_the_listing_supports(self) -> None:
        daemon = self.start()
        backed_up = time.monotonic()
        keys.fill(self.cluster, 3, 10, prefix="later")

        def has_later_writes(rpo_seconds: float) -> bool:
            return rpo_seconds < time.monotonic() - backed_up - 5

        wait_until(lambda: has_later_writes(self.status()["rpo_seconds"]), 120, "the upload")
        daemon.stop()
        self.assertTrue(has_later_writes(self.examine()[1]["rpo_seconds"]))
        for segment in self.share.glob("*/archive/*.age"):
            segment.unlink()
        elapsed = time.monotonic() - backed_up
        self.assertGreater(self.examine()[1]["rpo_seconds"], elapsed)
        daemon.start()
        daemon.wait_ready()

    def test_the_key_test_finds_damage_and_its_hint_repairs_it(self) -> None:
        daemon = self.start()
        keys.fill(self.cluster, 3, 10, prefix="damaged")
        wait_until(lambda: list(self.share.glob("*/archive/*.age")), 60, "a segment is uploaded")
        daemon.stop()
        for pattern in ("*/*.age", "*/archive/*.age"):
            for file in self.share.glob(pattern):
                content = file.read_bytes()
                file.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
            code, recoverability = self.examine(f"--key-file={self.key_file}")
            self.assertEqual((FAILED, "failed"), (code, states(recoverability)["offsite"]), pattern)
            [step] = [x["next_step"] for x in recoverability["checks"] if x["name"] == "offsite"]
            self.command.run(*shlex.split(step.split("`")[1])[1:], timeout=180)
            self.succeed("copy", self.config)
            self.assertEqual("verified", self.doctor(f"--key-file={self.key_file}")[1]["offsite"])
        daemon.start()
        daemon.wait_ready()

    def test_with_cron_an_alias_is_off_site_only_on_another_disk(self) -> None:
        remotes = self.directory / "rclone.conf"
        remotes.write_text(f"[nas]\ntype = alias\nremote = {self.share}\n")
        for name, state in (("share", "verified"), ("disk", "not_checked")):
            destination = {"name": name, "remote": "nas:prod", "rclone_config": str(remotes)}
            self.config = self.configure(destination)
            self.flag = f"--config.file={self.config}"
            self.take(self.config)
            self.succeed("copy", self.config)
            self.assertEqual(state, states(self.status())["offsite"])
            remotes.write_text(f"[nas]\ntype = alias\nremote = {self.directory}\n")


if __name__ == "__main__":
    unittest.main()

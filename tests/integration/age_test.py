#!/usr/bin/env -S python3 -B
"""Does an archive keep every moment while its segments are merged? A client's log judges."""

import base64
import json
import os
import resource
import shutil
import time
import unittest
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path

from harness.archived import FLAGS, ArchiveTest
from harness.stages import put
from harness.support import BINARY, ROOT, WardenThatEndsWell, write_config
from harness.versions import for_every_minor

# isort: split
from lab import ports
from lab.keys import Gateway
from lab.waiting import wait_until

RELEASED = ROOT / "tests" / "released"


def list_segments(directory: Path) -> list[str]:
    return sorted(file.name for file in (directory / "archive").glob("*.seg.zst*"))


class Age(ArchiveTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1, flags=FLAGS, release=cls.release)

    def read_state(self, config: Path, *flags: str) -> dict[str, str]:
        found = self.command.json(
            "snapshot", "get", "latest", "--prefix", "", f"--config.file={config}", *flags
        )
        return {
            base64.b64decode(each["key"]).decode(): base64.b64decode(each["value"]).decode()
            for each in found["kvs"]
        }

    def test_every_write_survives_merges_and_kills_here_and_at_a_destination(self) -> None:
        far = self.directory / "far"
        far.mkdir()
        # With a section of its configuration, even a directory is reached only through rclone.
        (self.directory / "rclone.conf").write_text("[disk]\ntype = local\n")
        destination = {
            "name": "far",
            "remote": f"disk:{far}",
            "rclone_config": str(self.directory / "rclone.conf"),
        }
        settings = {"archive": {"merge_after": "4s"}, "destinations": [destination]}
        config = self.configure(self.cluster, **settings)
        warden = self.serve(config)
        self.wait_for_base(warden)
        gateway = self.enterContext(closing(Gateway(self.cluster, self.cluster.members[0])))
        here = self.directory / "backups"
        log = []

        def has_last_write() -> bool:
            return any(f"-{log[-1][0]:020}." in name for name in list_segments(here))

        for number in range(10):
            # A write that the archive has seen arrive has a known time.
            self.wait_until_covered(warden, time.time())
            revision = gateway.txn([put(b"counter", b"%d" % number)])
            self.newest_is_archived(warden, revision)
            log.append((revision, datetime.now(UTC), str(number)))
            self.wait_until_covered(warden, time.time())
            if number % 5 < 4:
                wait_until(has_last_write, 60, "the segment is complete", [warden])
                continue
            warden.kill()  # the next start completes the segment, and begins another chain
            warden.start()
            warden.wait_ready()

        def are_merged() -> bool:
            names = list_segments(here)
            return has_last_write() and len(names) < len(log) and names == list_segments(far)

        wait_until(are_merged, 180, "both places have the same merged segments", [warden])
        self.assertTrue(list((here / "archive" / "index").iterdir()))
        self.assertEqual(0, warden.stop())
        self.command.output("backup", "verify", f"--config.file={config}")
        for revision, moment, value in log:
            for flag in (f"--at-revision={revision}", f"--at-time={moment.isoformat()}"):
                self.assertEqual(value, self.read_state(config, flag)["counter"], flag)
        shutil.rmtree(here)
        for revision, _, value in log[::3]:
            state = self.read_state(config, f"--at-revision={revision}", "--from=far")
            self.assertEqual(value, state["counter"])

    def test_the_archive_of_566283d_is_merged_without_the_loss_of_a_moment(self) -> None:
        stored = RELEASED / "566283d" / "stored"
        here, far = self.directory / "catalogue", self.directory / "offsite"
        for directory in (here, far):
            shutil.copytree(stored / directory.name, directory)
        for state in (here / "copies" / "offsite").glob(".state"):
            state.unlink()  # it names the directory in which the data was made
        keys = RELEASED / "90ec834" / "surface" / "config"
        identity = self.directory / "identity"
        text = (keys / "throw-away.age").read_text()
        identity.write_text(text.replace("AGE-THROW-AWAY-KEY-", "AGE-SECRET-KEY-"))
        identity.chmod(0o600)
        destination = {
            "name": "offsite",
            "remote": str(far),
            "age_recipients_file": str(keys / "recipients.txt"),
        }
        backup = {
            "directory": str(here),
            "manifest_key_file": str(stored / "manifest-keys"),
            "archive": {"keep_within": "100y", "merge_after": "1s"},
            "destinations": [destination],
        }
        nowhere = f"http://127.0.0.1:{ports.claim(1)[0]}"
        section = {"name": "prod", "endpoints": [nowhere], "backup": backup}
        config = write_config(self.directory / "warden.yaml", [section])
        warden = self.enterContext(
            WardenThatEndsWell(BINARY, config, self.directory / "warden.log")
        )

        def are_merged() -> bool:
            return len(list_segments(here)) == len(list_segments(far)) == 2

        wait_until(are_merged, 120, "four segments have become one", [warden])
        self.assertEqual(0, warden.stop())
        states: dict[str, dict[str, str]] = {}
        state: dict[str, str] = {}
        for write in map(json.loads, (stored / "logs" / "prod.jsonl").read_text().splitlines()):
            if "put" in write:
                state = state | {write["put"]: write["value"]}
            elif "delete" in write:
                state = {k: v for k, v in state.items() if not k.startswith(write["delete"])}
            # The archive ends before the last mark.
            if write.get("mark", "last") != "last":
                states[f"--at-time={write['time']}"] = state
            elif int(write.get("revision", 0)) >= 7:
                states[f"--at-revision={write['revision']}"] = state
        for flag, expected in states.items():
            self.assertEqual(expected, self.read_state(config, flag), flag)
        shutil.rmtree(here)
        for flag in ("--at-revision=10", "--at-revision=21"):
            found = self.read_state(config, flag, "--from=offsite", f"--identity={identity}")
            self.assertEqual(states[flag], found, flag)

    def test_the_daemon_raises_its_limit_of_descriptors_and_names_a_low_hard_limit(self) -> None:
        config = self.configure(self.cluster)
        for hard, is_named in ((4096, False), (128, True)):
            warden = WardenThatEndsWell(BINARY, config, self.directory / f"{hard}.log")
            warden.argv = ["prlimit", f"--nofile=100:{hard}", *warden.argv]
            with warden:
                warden.wait_ready()
                self.assertEqual((hard, hard), resource.prlimit(warden.pid, resource.RLIMIT_NOFILE))
            self.assertEqual(is_named, "LimitNOFILE" in warden.log_text())

    def test_a_wrong_file_of_gigabytes_is_refused_without_its_size_in_memory(self) -> None:
        large = self.directory / "large"
        large.touch()
        self.addCleanup(large.unlink)
        os.truncate(large, 3 << 30)
        for words, arguments in (
            ("`keys restore`", ("keys", "undo", large, *self.cluster.client_flags())),
            (" bytes", ("restore", "run", f"--plan={large}", "--member=a")),
            (" bytes", ("check-config", large)),
        ):
            done = self.command.run(*arguments)
            self.assertNotEqual(0, done.returncode)
            self.assertIn(words, done.stdout + done.stderr)
        # No program that this test has waited for was larger than 2 GiB.
        self.assertLess(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss, 2 << 20)


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Age])


if __name__ == "__main__":
    unittest.main()

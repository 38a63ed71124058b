#!/usr/bin/env -S python3 -B
"""Do the commands of etcdctl and etcdutl print the same if only the program's name is changed?"""

import json
import re
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

from harness.stages import put
from harness.versions import VersionTest, for_every_minor

# isort: split
from lab import keys, ports
from lab.loopback import Ports
from lab.waiting import LabError, wait_until

# A request of etcdctl can add a raft entry, and each call takes its own time.
VARYING = ("raftIndex", "raftAppliedIndex", "took", "RaftIndex", "RaftAppliedIndex", "Took")


def without_varying(value: Any) -> Any:
    if isinstance(value, dict):
        return {k: without_varying(v) for k, v in value.items() if k not in VARYING}
    return sorted(map(without_varying, value), key=str) if isinstance(value, list) else value


def cells(table: str) -> list[list[str]]:
    rows = [re.split("[|│]", line)[1:-1] for line in table.splitlines()]
    return [[cell.strip() for cell in row] for row in rows if row]


def fields(text: str) -> set[str]:
    lines = {line.strip() for line in text.splitlines()} - {'"Revision" : 0'}
    return {line for line in lines if line and line.split('"')[1] not in VARYING}


class Etcdctl(VersionTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(release=cls.release)
        for number in range(3):
            cls.cluster.etcdctl("put", f"key-{number}", "value")
        cls.flags = cls.cluster.client_flags(cls.cluster.endpoints[:1])
        # Members record it a few seconds after they start. An earlier snapshot has 3.5's schema.
        if cls.since("3.6"):
            wait_until(cls.has_storage_version, 60, "every member has a storage version")

    @classmethod
    def has_storage_version(cls) -> bool:
        statuses = cls.cluster.status().values()
        return all(each.get("storageVersion", "").startswith(cls.minor) for each in statuses)

    def both(self, *words: str) -> tuple[str, str]:
        """The output of etcdctl, and ours with the flags before the command."""
        return self.release.etcdctl(*words, *self.flags), self.command.output(*self.flags, *words)

    def test_all_formats_have_the_same_content(self) -> None:
        for command in ("member list", "endpoint --cluster hashkv", "endpoint status --cluster",
                        "endpoint health --cluster", "alarm list"):  # fmt: skip
            with self.subTest(command):
                self.compare(command.split())

    def test_hashes_agree_while_a_client_writes(self) -> None:
        words = (*self.flags, "endpoint", "hashkv", "--cluster")
        gateway = self.enterContext(closing(keys.Gateway(self.cluster, self.cluster.members[0])))
        with ThreadPoolExecutor() as pool:
            for _ in range(5):
                answers = pool.submit(self.command.json, *words)
                while not answers.done():
                    gateway.txn([put(b"key-0", b"value")])
                self.assertEqual(1, len({each["HashKV"]["hash"] for each in answers.result()}))

    def compare(self, words: list[str]) -> None:
        theirs, ours = self.both(*words, "-w", "json")
        if theirs.strip() == "{}":  # etcd 3.4 sends no header with its alarms
            self.assertNotIn("alarms", json.loads(ours))
            return
        self.assertEqual(without_varying(json.loads(theirs)), without_varying(json.loads(ours)))
        theirs, ours = self.both(*words, "--write-out=fields")
        self.assertLessEqual(fields(theirs), fields(ours))
        if "alarm" not in words:
            theirs, ours = self.both(*words, "-w=table")
            self.assertEqual(cells(theirs)[0], cells(ours)[0])
            self.assertEqual(self.stable(cells(theirs)), self.stable(cells(ours)))
        if "health" not in words:  # etcdctl 3.4 prints these lines to standard error
            rows = [[line.split(", ") for line in text.splitlines()] for text in self.both(*words)]
            header = [] if "alarm" in words else cells(ours)[0]
            self.assertEqual(*[self.stable([header, *each]) for each in rows])

    @staticmethod
    def stable(table: list[list[str]]) -> list[list[str]]:
        header, *rows = table
        varying = {i for i, name in enumerate(header) if "INDEX" in name or name == "TOOK"}
        return sorted([c.strip() for i, c in enumerate(row) if i not in varying] for row in rows)

    def test_a_snapshot_restores_the_same_cluster_as_with_the_real_tool(self) -> None:
        file = self.state / "saved.db"
        saved = self.command.output(*self.flags, "snapshot", "save", file)
        self.assertIn(f"Snapshot saved at {file}\n", saved)
        for form in ("simple", "fields"):
            self.assertEqual(
                self.release.snapshot("status", file, "-w", form).strip(),
                self.command.output("snapshot", "status", file, "-w", form, *self.flags).strip(),
            )
        restored = self.make_cluster("restored", Ports.pairs(ports.claim(2)))
        [member] = restored.members
        flags = [f"--name={member.name}", f"--initial-cluster={member.name}={member.peer_url}",
                 "--initial-cluster-token=new",
                 f"--initial-advertise-peer-urls={member.peer_url}"]  # fmt: skip
        self.release.snapshot("restore", file, *flags, f"--data-dir={member.data}")
        with restored:
            expected = json.loads(restored.etcdctl("member", "list", "-w", "json"))["header"]
        here = self.state / "here"
        here.mkdir()

        def restore(*more: str | Path) -> subprocess.CompletedProcess[str]:
            argv = [self.command.binary, "snapshot", "restore", file, *flags, *more]
            return subprocess.run(argv, cwd=here, capture_output=True, text=True, check=False)

        self.assertEqual(2, restore("--name=other").returncode)
        self.assertEqual(0, restore("--dry-run").returncode)
        self.assertEqual([], list(here.iterdir()))
        done = restore(*self.flags)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual(
            ["etcd-1.etcd/member"], [str(p.relative_to(here)) for p in here.glob("*/*")]
        )
        refused = restore()
        self.assertNotEqual(0, refused.returncode)
        self.assertRegex(refused.stderr, r"(?s)etcd-1\.etcd.*restore run")
        member.data.rename(self.state / "by-the-real-tool")
        (here / "etcd-1.etcd").rename(member.data)
        with restored:
            header = json.loads(restored.etcdctl("member", "list", "-w", "json"))["header"]
            self.assertEqual(expected["cluster_id"], header["cluster_id"])
            self.assertEqual(keys.count_keys(self.cluster), keys.count_keys(restored))

    def test_an_alarm_is_listed_and_a_single_member_is_defragmented(self) -> None:
        flags = ["--quota-backend-bytes=1000000"]
        full = self.start_cluster("full", size=1, flags=flags, release=self.release)
        with self.assertRaisesRegex(LabError, "database space exceeded"):
            for _ in range(200):
                revision = json.loads(full.etcdctl("put", "k", "v" * 100_000, "-w", "json"))
        listed = self.command.output("alarm", "list", *full.client_flags())
        self.assertEqual(full.etcdctl("alarm", "list").split(), listed.split())
        self.assertEqual(1, self.command.run("endpoint", "health", *full.client_flags()).returncode)
        full.etcdctl("compaction", str(revision["header"]["revision"]), "--physical")
        [before] = full.status().values()
        printed = self.command.output("defrag", *full.client_flags())
        self.assertIn(f"Finished defragmenting etcd member[{full.endpoints[0]}]", printed)
        [after] = full.status().values()
        self.assertLess(after["dbSize"], before["dbSize"])


def load_tests(loader: unittest.TestLoader, *_: object) -> unittest.TestSuite:
    return for_every_minor(loader, [Etcdctl])


if __name__ == "__main__":
    unittest.main()

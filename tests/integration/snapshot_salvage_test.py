#!/usr/bin/env -S python3 -B
"""`snapshot salvage` on the files of a killed etcd. etcd's own tool restores the results."""

import gzip
import json
import mmap
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any

from harness.support import LabTest, content_digest, etcd_release
from harness.versions import for_every_minor

# isort: split
from lab import keys
from lab.loopback import EtcdCluster


def read_keys(cluster: EtcdCluster) -> list[dict[str, Any]]:
    return json.loads(cluster.etcdctl("get", "", "--prefix", "-w", "json"))["kvs"]


class Salvage(LabTest):
    version: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.release = etcd_release(cls.version)
        super().setUpClass()
        # A restored cluster's WAL lacks the first keys, so it cannot replace the database.
        seed = cls.state / "seed.db"
        with cls.make_cluster("seed") as cluster:
            keys.fill(cluster, 20, 500, "/registry/secrets/shop")
            cluster.etcdctl("snapshot", "save", str(seed))
        cluster = cls.make_cluster("original")
        cluster.restore(seed)
        cls.base = cls.state / "base.db"
        with cluster:
            keys.fill(cluster, 20, 500, "/registry/pods/shop")
            cluster.etcdctl("snapshot", "save", str(cls.base))
            keys.fill(cluster, 10, 500, "/registry/configmaps/shop")
            # A snapshot commits the backend, so that every key is on a page.
            cluster.etcdctl("snapshot", "save", str(cls.state / "last.db"))
            cls.expected = read_keys(cluster)
            cluster.members[0].kill()
        cls.original = cluster.members[0].data

    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(dir=self.state.path)))
        self.data = self.directory / "data"
        subprocess.run(["cp", "-a", "--sparse=always", self.original, self.data], check=True)
        self.database = self.data / "member/snap/db"
        self.output = self.directory / "out.db"

    def digests(self) -> dict[Path, str]:
        return {file: content_digest(file) for file in self.data.rglob("*") if file.is_file()}

    def salvage(self, exit_code: int, *flags: str | Path) -> dict[str, Any]:
        before = self.digests()
        scratch = self.directory / "scratch"
        common = [f"--etcd={self.release.server}", f"--scratch={scratch}", "-w", "json"]
        done = self.command.run("snapshot", "salvage", *flags, self.data, self.output, *common)
        self.assertEqual(exit_code, done.returncode, done.stdout + done.stderr)
        self.assertEqual(before, self.digests())
        self.assertEqual([], list(scratch.glob("*")))
        return json.loads(done.stdout)

    def restore(self) -> EtcdCluster:
        cluster = self.make_cluster(self.id().rpartition(".")[2])
        cluster.restore(self.output)
        return self.enterContext(cluster)

    def zero_pages(self, *pages: int) -> None:
        with self.database.open("r+b") as file:
            for page in pages:
                file.seek(page * mmap.PAGESIZE)
                file.write(bytes(mmap.PAGESIZE))

    def zero_pages_with(self, text: bytes) -> None:
        found = re.finditer(text, self.database.read_bytes())
        self.zero_pages(*(match.start() // mmap.PAGESIZE for match in found))

    def test_tree_without_meta_pages_is_exact(self) -> None:
        self.zero_pages(0, 1)
        report = self.salvage(0)
        self.assertEqual("found_root", report["base"]["kind"])
        self.assertEqual(self.expected, read_keys(self.restore()))

    def test_lost_recent_pages_are_replayed(self) -> None:
        self.zero_pages_with(b"/registry/configmaps/")
        self.assertEqual(20, self.salvage(0)["unverified_records"])
        self.assertEqual(self.expected, read_keys(self.restore()))

    def test_compressed_base_is_rolled_forward(self) -> None:
        self.zero_pages(0, 1)
        packed = self.directory / "base.db.gz"
        packed.write_bytes(gzip.compress(self.base.read_bytes()))
        preview = self.salvage(0, "--dry-run", "--base", packed)
        self.assertFalse(self.output.exists())

        report = self.salvage(0, "--allow-partial", "--base", packed)
        self.assertEqual((True, False), (report["complete"], report["partial"]))
        self.assertEqual((str(packed), 10), (report["base"]["path"], report["replayed_writes"]))
        self.assertEqual(preview["revision"], report["revision"])
        self.assertEqual(self.expected, read_keys(self.restore()))

    def test_partial_label_stays_with_the_file_only(self) -> None:
        self.zero_pages(0, 1)
        shutil.rmtree(self.data / "member/wal")
        self.assertEqual("no_base", self.salvage(1)["reason"])
        self.assertFalse(self.output.exists())

        report = self.salvage(3, "--allow-partial")
        self.assertEqual((False, True), (report["complete"], report["partial"]))
        counts = {resource["name"]: resource["keys"] for resource in report["resources"]}
        self.assertEqual({"configmaps": 10, "pods": 20, "secrets": 20}, counts)
        cluster = self.restore()
        self.assertEqual(self.expected, read_keys(cluster))

        moved = self.output.rename(self.directory / "moved.db")
        self.assertEqual(1, self.command.run("snapshot", "verify", moved).returncode)
        self.assertTrue(self.command.json("snapshot", "status", moved)["contents"]["partial"])
        self.assertEqual("no_base", self.salvage(1, "--base", moved)["reason"])
        cluster.etcdctl("snapshot", "save", str(self.output))
        self.command.output("snapshot", "verify", self.output)

    def test_etcd_starts_from_key_pages_alone(self) -> None:
        self.zero_pages_with(b"consistent_index")
        self.assertIn("meta", self.salvage(3, "--allow-partial")["lost_buckets"])
        self.assertEqual(self.expected, read_keys(self.restore()))

    def test_lost_pages_are_filled_from_the_wal(self) -> None:
        # Invalidates the first field of these records, without harming their neighbors.
        record = rb"\n(?=./registry/configmaps/)"
        self.database.write_bytes(re.sub(record, b"\0", self.database.read_bytes()))
        self.zero_pages_with(b"consistent_index")
        self.assertEqual(10, self.salvage(3, "--allow-partial")["wal_keys"])
        self.assertEqual(
            {entry["key"]: entry["value"] for entry in self.expected},
            {entry["key"]: entry["value"] for entry in read_keys(self.restore())},
        )

    def test_missing_wal_is_not_complete(self) -> None:
        shutil.rmtree(self.data / "member/wal")
        self.assertEqual("suspect", self.salvage(1)["rejected"][0]["flaw"])
        report = self.salvage(3, "--base", self.database)
        self.assertEqual("missing", report["wal_end"])
        self.assertTrue(report["suspicion"])

    def test_base_without_a_wal_leads_to_a_plain_restore(self) -> None:
        shutil.rmtree(self.data / "member/wal")
        self.database.unlink()
        done = self.command.run("snapshot", "salvage", self.data, self.output, "--base", self.base)
        self.assertEqual(1, done.returncode)
        self.assertIn(f"recover --from {self.base}", done.stderr)

    def test_existing_output_is_kept(self) -> None:
        self.output.write_text("precious")
        self.assertIsNone(self.salvage(1)["file"])
        self.assertEqual("precious", self.output.read_text())

    def test_output_cannot_become_the_database(self) -> None:
        self.database.unlink()
        self.output = self.database
        self.salvage(1, "--base", self.base)

    def test_running_member_is_refused(self) -> None:
        with self.make_cluster("running") as cluster:
            done = self.command.run("snapshot", "salvage", cluster.members[0].data, self.output)
        self.assertEqual(1, done.returncode)
        self.assertFalse(self.output.exists())


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Salvage])


if __name__ == "__main__":
    unittest.main()

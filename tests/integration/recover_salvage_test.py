#!/usr/bin/env -S python3 -B
"""`recover` brings back the only member of a cluster after its files were damaged."""

import json
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Any

from harness.restores import read_all
from harness.services import ServiceTest, enter_namespaces, systemctl

PAGE = 4096


class DamagedMember(ServiceTest):
    def setUp(self) -> None:
        super().setUp()
        self.cluster = self.start_services(size=1)
        [self.member] = self.cluster.members
        self.addCleanup(systemctl, "stop", self.member)
        self.database = self.member.data / "member" / "snap" / "db"
        self.old_snapshot = self.write_and_save("early")
        self.new_snapshot = self.write_and_save("late")
        self.keys, self.revision = read_all(self.cluster)
        systemctl("stop", self.member)

    def write_and_save(self, prefix: str) -> Path:
        for number in range(10):
            self.cluster.etcdctl("put", f"/{prefix}/{number}", str(number))
        self.cluster.etcdctl("del", f"/{prefix}/0")
        snapshot = self.cluster.directory / f"{prefix}.db"
        self.cluster.etcdctl("snapshot", "save", str(snapshot))
        return snapshot

    def recover(self, *flags: str | Path, code: int = 0) -> dict[str, Any]:
        done = self.run_recover(self.cluster, "-w", "json", *flags)
        self.assertEqual(code, done.returncode, done.stderr)
        return json.loads(done.stdout)

    def test_the_wal_is_replayed_on_a_base_and_undo_puts_the_damaged_files_back(self) -> None:
        self.database.write_bytes(b"")
        self.assertEqual("none", self.recover(code=1)["way"])

        exact = self.recover("--dry-run", "--from", self.old_snapshot)
        self.assertEqual(self.revision - 11, exact["kept_revision"])
        self.assertIn("--base", " ".join(exact["risks"]))
        # The first line of the losses only states the revision.
        self.assertEqual(2, len(exact["losses"]))
        current = self.recover("--dry-run", "--from", self.new_snapshot)
        self.assertNotIn("--base", " ".join(current["risks"]))
        self.assertEqual(1, len(current["losses"]))

        plan = self.recover("--base", self.old_snapshot)
        self.assertEqual(self.revision, plan["kept_revision"])
        self.assertEqual(11, plan["members"][0]["salvage"]["replayed_writes"])
        self.assertEqual(self.keys, read_all(self.cluster)[0])

        self.recover("--undo")
        self.assertEqual(b"", self.database.read_bytes())

    def test_a_database_behind_its_wal_needs_no_snap_files(self) -> None:
        self.database.write_bytes(self.old_snapshot.read_bytes()[:-32])
        for file in self.database.parent.glob("*.snap"):
            file.write_bytes(b"")
        self.recover()
        self.assertEqual(self.keys, read_all(self.cluster)[0])

    def test_a_database_ahead_of_its_wal_is_kept_with_a_risk(self) -> None:
        for file in self.member.data.glob("member/wal/*.wal"):
            file.write_bytes(b"")
        plan = self.recover()
        suspicion = plan["members"][0]["salvage"]["suspicion"]
        self.assertTrue(suspicion)
        self.assertIn(suspicion, " ".join(plan["risks"]))
        self.assertEqual(self.keys, read_all(self.cluster)[0])

    def test_a_copied_directory_is_a_source_and_the_backup_after_it_a_base(self) -> None:
        copy = self.cluster.directory / "copy"
        self.database.write_bytes(self.old_snapshot.read_bytes()[:-32])
        subprocess.run(["cp", "-a", "--sparse=always", self.member.data, copy], check=True)
        self.addCleanup(shutil.rmtree, copy)
        self.database.write_bytes(b"")
        self.recover("--from", copy)
        self.assertEqual(self.keys, read_all(self.cluster)[0])

        self.write_and_save("restored")
        expected = read_all(self.cluster)[0]
        systemctl("stop", self.member)
        self.database.write_bytes(b"")
        self.recover()
        self.assertEqual(expected, read_all(self.cluster)[0])

    def test_a_partial_rebuild_needs_its_flag(self) -> None:
        # Without a root page, nothing shows the leases and the users.
        content = self.database.read_bytes()
        pages = [content[offset : offset + PAGE] for offset in range(0, len(content), PAGE)]
        self.database.write_bytes(
            b"".join(bytes(PAGE) if b"consistent_index" in page else page for page in pages)
        )
        self.recover(code=1)
        plan = self.recover("--allow-partial")
        self.assertEqual(self.revision, plan["members"][0]["partial"]["revision"])
        self.assertIn("/late/9", self.cluster.etcdctl("get", "/late/9"))


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

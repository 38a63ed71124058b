#!/usr/bin/env -S python3 -B
"""Does every command use the continuous archive, and does the archive survive real faults?"""

import json
import re
import shutil
import time
import unittest
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from harness.archived import FLAGS, ArchiveTest
from harness.destinations import AgeKey
from harness.restores import RestoreTest, ask, place_flags, read_all, start_flag
from harness.stages import put
from harness.support import THOROUGH
from harness.versions import for_every_minor

from lab.keys import Gateway
from lab.loopback import EtcdCluster, Warden
from lab.waiting import wait_until

TXN_OPERATIONS = 2_000
MONTH = 30 * 24 * 3_600


class ArchivedCluster(ArchiveTest, RestoreTest):
    """Each test has a cluster and a daemon of its own."""

    config: Path
    warden: Warden
    etcd: EtcdCluster

    def start_etcd(self, size: int = 1, is_old: bool = True) -> None:
        flags = (*FLAGS, f"--max-txn-ops={TXN_OPERATIONS}")
        self.etcd = self.start_cluster(
            f"{self.directory.name}/etcd", size, flags=flags, release=self.release, is_old=is_old
        )

    def follow(self, **backup: object) -> None:
        self.config = self.configure(self.etcd, **backup)
        self.warden = self.serve(self.config)
        self.wait_for_base(self.warden)
        self.wait_until_covered(self.warden, 0)

    def put(self, key: str, value: str) -> int:
        answer = json.loads(self.etcd.etcdctl("put", key, value, "-w", "json"))
        return int(answer["header"]["revision"])

    def mark_time(self) -> str:
        """Returns the flag for a time that the archive has covered before the next write."""
        now = datetime.now(UTC)
        self.wait_until_covered(self.warden, now.timestamp())
        return f"--at-time={now.isoformat()}"

    def plan_latest(self, *flags: str) -> tuple[EtcdCluster, dict[str, Any]]:
        """Restores a cluster, which is not started yet."""
        restored = self.make_cluster(f"{self.directory.name}/restored", flags=FLAGS)
        [member] = restored.members
        file = self.directory / "plan.json"
        names = ("initial-cluster", "initial-cluster-token")
        plan, _ = self.make_plan(
            Path("latest"),
            file,
            f"--config.file={self.config}",
            f"--etcd-version={self.minor}",
            *(f"--{name}={start_flag(member, name)}" for name in names),
            *place_flags(restored.members),
            *flags,
        )
        self.run_plan(file, member.name)
        return restored, plan


class Commands(ArchivedCluster):
    def test_latest_restores_the_last_writes_of_a_dead_cluster(self) -> None:
        self.start_etcd()
        self.follow()
        gateway = Gateway(self.etcd, self.etcd.members[0])
        leases = [gateway.grant_lease(MONTH) for _ in range(200)]
        gateway.txn([put(lease.encode(), b"value", lease) for lease in leases])
        gateway.close()
        self.mark_time()
        self.newest_is_archived(self.warden, self.put("last", "write"))
        expected = read_all(self.etcd)
        self.etcd.members[0].kill()
        restored, _ = self.plan_latest()
        with restored:
            self.assertEqual(expected, read_all(restored))
            life = ask(restored, "lease", "timetolive", f"{int(leases[-1]):x}", "-w", "json")
            self.assertGreaterEqual(json.loads(life)["granted-ttl"], MONTH)

    def test_keys_are_read_and_restored_at_a_time(self) -> None:
        self.start_etcd()
        self.put("app/setting", "stale")
        self.follow()
        revision = self.put("app/setting", "good")
        good = self.mark_time()
        self.etcd.etcdctl("del", "app/setting")
        self.mark_time()
        config = f"--config.file={self.config}"
        backups = [each["id"] for each in self.warden.backups()]
        value = self.command.output("snapshot", "get", "latest", "app/setting", good, config)
        self.assertEqual("good", value)
        listing = ("snapshot", "keys", "latest", config)
        self.assertEqual([], self.command.json(*listing, "--prefix=app/"))
        beyond = self.command.run(*listing, f"--at-revision=0{revision + 7}")
        self.assert_refused(beyond, 1, f"revision {revision + 7}")
        restore = ("keys", "restore", "--from=latest", "--prefix=app/", config)
        shown = self.command.run(*restore)
        self.assertIn(f"--at-revision {revision}", shown.stdout + shown.stderr)
        self.command.output(*restore, good, "--apply", f"--receipt={self.directory / 'receipt'}")
        self.assertEqual(
            "good", self.etcd.etcdctl("get", "app/setting", "--print-value-only").strip()
        )
        self.assertEqual(backups, [each["id"] for each in self.warden.backups()])

    def test_newer_values_are_named_although_the_archive_lacks_the_deletion(self) -> None:
        self.start_etcd()
        self.put("app/setting", "stale")
        self.follow()
        self.put("app/setting", "good")
        self.mark_time()
        self.warden.stop()
        self.etcd.etcdctl("del", "app/setting")
        config = f"--config.file={self.config}"
        shown = self.command.run("keys", "restore", "--from=latest", "--prefix=app/", config)
        self.assertRegex(shown.stdout + shown.stderr, r"\b1 key\b.*--at-time TIME")

    def test_a_hole_is_reported_and_repaired_from_the_destination(self) -> None:
        key, far = AgeKey(self.directory / "identity"), self.directory / "far"
        far.mkdir()
        self.start_etcd()
        self.follow(
            destinations=[{"name": "far", "remote": str(far), "age_recipients": [key.recipient]}]
        )
        written = self.put("key", "value")
        moment = time.time()
        wait_until(
            lambda: (
                (self.warden.page().value("archive_copy_covered_timestamp_seconds") or 0) > moment
            ),
            90,
            "the destination has the write",
            [self.warden],
        )
        self.assertEqual(0, self.warden.stop())
        config, identity = f"--config.file={self.config}", f"--identity={key.identity}"
        for segment in (self.directory / "backups" / "archive").glob("*.seg.zst"):
            segment.write_bytes(segment.read_bytes()[:-5])
        self.assertRegex(self.command.run("doctor", config).stdout, r"error .*revisions \d+ to \d+")
        here, there = self.command.json("backup", "ranges", config, identity)
        self.assertLess(here["ranges"][-1]["last_revision"], written)
        self.assertEqual(written, there["ranges"][-1]["last_revision"])
        self.assertEqual(
            "value", self.command.output("snapshot", "get", "latest", "key", config, identity)
        )
        self.assertEqual(1, self.command.run("backup", "verify", config, identity).returncode)
        self.command.output("backup", "verify", config, identity)
        [manifest] = far.glob("*.json")
        manifest.write_text("")
        report = self.command.run("backup", "verify", config).stdout
        self.assertRegex(report, f"{manifest.stem[-8:]}.*manifest")
        self.assertEqual("", manifest.read_text())
        shutil.rmtree(far)
        restored, _ = self.plan_latest()
        with restored:
            self.assertEqual(read_all(self.etcd), read_all(restored))

    def test_a_drill_fails_if_the_record_of_the_chain_is_lost(self) -> None:
        self.start_etcd()
        self.follow()
        self.newest_is_archived(self.warden, self.put("key", "value"))
        self.assertEqual(0, self.warden.stop())
        [record] = (self.directory / "backups" / "archive").glob("*.json")
        record.unlink()
        config = f"--config.file={self.config}"
        done = self.command.run(
            "drill", "latest", config, f"--etcd={self.release.server}", "-w=json"
        )
        self.assertEqual(1, done.returncode)
        [receipt] = json.loads(done.stdout)
        self.assertEqual("archive", receipt["failed_step"])
        self.assertIn(record.name.partition(".")[0], receipt["error"])
        self.command.output("snapshot", "status", self.warden.backups()[0]["id"], config)

    def test_a_new_member_leads_to_a_backup(self) -> None:
        self.start_etcd()
        self.follow()
        self.etcd.etcdctl("member", "add", "new", "--learner", "--peer-urls=http://127.0.0.1:1")
        self.wait_for_base(self.warden, 2)
        self.assertIn("http://127.0.0.1:1", json.dumps(self.warden.backups()[0]))


class Outages(ArchivedCluster):
    def test_the_archive_follows_after_a_hung_member_and_after_a_pause(self) -> None:
        self.start_etcd(3)
        self.follow()
        # The archive watches one of the members, so each member hangs once.
        for member in self.etcd.members:
            others = [each.client_url for each in self.etcd.members if each is not member]
            member.pause()
            self.addCleanup(member.resume)
            answer = wait_until(
                lambda urls=others: self.etcd.etcdctl(
                    "put", "a", "b", "-w", "json", endpoints=urls
                ),
                30,
                "the other members take a write",
            )
            self.newest_is_archived(self.warden, json.loads(answer)["header"]["revision"])
            member.resume()
        before = self.put("before", "pause")
        self.mark_time()
        self.warden.pause()
        self.addCleanup(self.warden.resume)
        during = self.put("during", "pause")
        uncertain = datetime.now(UTC).isoformat()
        last = self.put("during", "pause again")
        time.sleep(4)
        self.warden.resume()
        self.newest_is_archived(self.warden, last)
        self.assertEqual(last, self.assemble(self.config, self.mark_time())["revision"])
        config = f"--config.file={self.config}"
        refused = self.command.run("backup", "assemble", config, f"--at-time={uncertain}")
        # A write that timed out at a hung member can get a revision between the two.
        ranges = [f" {each} to {last}" for each in range(before, during)]
        self.assert_refused(refused, 1, "--at-revision")
        self.assertTrue(any(each in refused.stderr for each in ranges), refused.stderr)
        self.assertEqual(0, self.warden.page().value("archive_gaps"))

    def test_the_archive_begins_without_a_scrape_if_etcd_starts_later(self) -> None:
        self.start_etcd()
        [member] = self.etcd.members
        member.kill()
        self.config = self.configure(self.etcd)
        warden = self.serve(self.config)
        # Only the log shows the attempt: a request would make the daemon contact etcd.
        failure = re.compile(r"(?i)level=warn .* etcd_cluster=\S+ error=")
        wait_until(lambda: failure.search(warden.log_text()), 30, "the archive has tried")
        member.start()
        self.wait_for_base(warden)

    def test_a_mass_deletion_is_recorded(self) -> None:
        self.start_etcd(is_old=False)  # has not passed with old data yet
        count = 200_000 if THOROUGH else 50_000
        gateway = Gateway(self.etcd, self.etcd.members[0])
        for first in range(0, count, TXN_OPERATIONS):
            gateway.txn([put(b"jobs/%08d" % (first + i), b"x") for i in range(TXN_OPERATIONS)])
        gateway.close()
        self.follow()
        self.etcd.etcdctl("--command-timeout=60s", "del", "--prefix", "jobs/")
        self.newest_is_archived(self.warden, self.put("after", "deletion"))
        self.assertEqual(0, self.warden.page().value("archive_gaps"))
        restored, _ = self.plan_latest()
        with restored:
            self.assertEqual(read_all(self.etcd), read_all(restored))


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Commands, Outages])


if __name__ == "__main__":
    unittest.main()

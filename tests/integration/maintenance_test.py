#!/usr/bin/env -S python3 -B
"""`maintenance start` and `end` against real etcd. tests/long/maintenance covers the alerts."""

import json
import shutil
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness.golden import assert_golden
from harness.support import cluster_section, write_config
from harness.versions import VersionTest, for_every_minor

from lab.waiting import wait_until
from lab.web import get_json, request

KEY = "/etcd-warden/maintenance"
WINDOW = "maintenance_end_timestamp_seconds"


class Maintenance(VersionTest):
    def setUp(self) -> None:
        self.name = self.id().rpartition(".")[2]
        self.etcd = self.start_cluster(self.name, release=self.release)
        self.names = [each.name for each in self.etcd.members]

    def attempt(self, *words: str) -> int:
        done = self.command.run(*words, *self.etcd.client_flags(), timeout=120)
        print(*words, "->", done.stdout, done.stderr)
        return done.returncode

    def maintenance(self, *words: str) -> int:
        return self.attempt("maintenance", *words)

    def in_maintenance(self) -> list[str]:
        done = self.command.run("status", "-w", "json", *self.etcd.client_flags())
        return [each["name"] for each in json.loads(done.stdout) if "maintenance_until" in each]

    def configure(self, user: str, **sections: Any) -> Path:
        (self.state / "password").write_text("secret\n")
        auth = {"username": user, "password_file": "password"}
        section = cluster_section(self.etcd, auth=auth, **sections)
        return write_config(self.state / f"{user}.yaml", [section])

    def enable_authentication(self) -> None:
        for user in ("root", "monitor"):
            self.etcd.etcdctl("user", "add", f"{user}:secret")
        self.etcd.etcdctl("user", "grant-role", "root", "root")
        self.etcd.etcdctl("auth", "enable")

    def test_one_member_at_a_time(self) -> None:
        leader, other = self.etcd.leader(), self.etcd.follower()
        self.assertEqual(0, self.maintenance("start", leader.name, "--dry-run"))
        self.assertEqual("", self.etcd.etcdctl("get", KEY))
        self.assertIs(leader, self.etcd.leader())

        self.assertEqual(0, self.maintenance("start", leader.name, "--yes"))
        self.assertIsNot(leader, self.etcd.leader())
        self.assertEqual(1, self.maintenance("start", other.name, "--ignore=members"))
        self.assertEqual(1, self.attempt("defragment", "--min-free=0", "--member", other.name))
        self.assertEqual(0, self.maintenance("end", other.name))
        leader.stop()
        self.assertEqual(1, self.maintenance("end", leader.name))
        self.assertEqual(0, self.maintenance("start", leader.name, "--for=1h"))
        self.assertEqual([leader.name], self.in_maintenance())
        screen = self.command.run("status", "-w", "summary", *self.etcd.client_flags())
        self.assertEqual(1, screen.returncode)
        assert_golden(self, "status_in_maintenance", screen.stdout.splitlines()[0])

        with ThreadPoolExecutor() as pool:
            waiting = pool.submit(self.maintenance, "start", other.name, "--wait")
            leader.start()
            self.assertEqual(0, self.maintenance("end", leader.name, "--wait", "--dry-run"))
            self.assertFalse(waiting.done())
            self.assertEqual(0, self.maintenance("end", leader.name, "--yes"))
            self.assertEqual(0, waiting.result())
            self.assertEqual(0, self.maintenance("end", other.name))
            codes = list(pool.map(lambda name: self.maintenance("start", name), self.names))
        self.assertEqual([0, 1, 1], sorted(codes))
        self.assertEqual([self.names[codes.index(0)]], self.in_maintenance())

    def test_bad_input_opens_no_window(self) -> None:
        first = self.names[0]
        for flag in ("--for=0", "--for=25h", "--for=soon", "--timeout=x", "--ignore=quorum"):
            self.assertEqual(2, self.maintenance("start", first, flag))
        self.assertEqual(2, self.maintenance("start", "nobody", "--wait"))
        self.assertEqual(2, self.maintenance("start"))  # all three are on this host
        self.etcd.etcdctl("put", KEY, "something else")
        self.assertEqual(1, self.maintenance("start", first, "--wait"))
        self.assertEqual([], self.in_maintenance())

    def test_a_restored_window_does_not_count(self) -> None:
        self.assertEqual(0, self.maintenance("start", self.names[0]))
        snapshot = self.state / "with-window.db"
        self.assertEqual(0, self.attempt("snapshot", "save", str(snapshot)))
        self.etcd.stop()
        for member in self.etcd.members:
            shutil.rmtree(member.data)
        self.etcd.restore(snapshot)
        self.etcd.start()
        self.etcd.wait_healthy()
        self.assertIn(KEY, self.etcd.etcdctl("get", KEY))
        self.assertEqual([], self.in_maintenance())
        self.assertEqual(0, self.maintenance("start", self.names[1]))

    def test_an_unreadable_window_does_not_affect_monitoring(self) -> None:
        self.enable_authentication()
        configs = [self.configure("monitor")]
        if not self.status_needs_user():
            anonymous = write_config(self.state / "anonymous.yaml", [cluster_section(self.etcd)])
            configs += [anonymous, self.configure("rejected")]
        for config in configs:
            with self.subTest(config.stem):
                warden = self.serve(config)
                for _ in range(12):  # outlasts the pause after a failed login
                    page = warden.page()
                    time.sleep(1.1)
                self.assertLessEqual(page.value("auth_token_refreshes_total"), 1)
                self.assertFalse(any(each.value for each in page.select("rpc_failures_total")))
                self.assertEqual([1, 1, 1], [each.value for each in page.select("member_up")])
                self.command.output("status", "--config.file", config)

    def test_below_the_floor_it_waits_for_a_pinned_backup(self) -> None:
        backup = {"directory": "full", "disk": {"min_free": "1000TB"}}
        section = cluster_section(self.etcd, backup=backup)
        config = ("--config.file", write_config(self.state / "full.yaml", [section]))
        start = ("maintenance", "start", self.names[0], *config)
        self.etcd.etcdctl("put", "/sample", "1")
        self.assertEqual(1, self.command.run(*start, "--dry-run").returncode)
        refused = self.command.run(*start)
        self.assertEqual(1, refused.returncode)
        self.assertIn("backup take --pin 1d", refused.stderr)
        self.assertEqual([], self.in_maintenance())
        self.command.json("backup", "take", "--pin=1d", *config)
        self.command.json(*start)
        self.assertEqual(self.names[:1], self.in_maintenance())

    def test_the_daemon_with_authentication_and_backups(self) -> None:
        self.enable_authentication()
        member = self.names[0]
        for user in ("monitor:secret", "root:wrong", None):
            self.etcd.user = user
            self.assertIn(self.maintenance("start", member, "--wait"), (1, 2))
        self.etcd.user = "root:secret"

        config = self.configure("root", backup={"directory": "backups"})
        start = ("maintenance", "start", member, "--config.file", config)
        self.command.json(*start, "--dry-run")
        self.assertEqual([], list((self.state / "backups").glob("*.db")))
        self.etcd.etcdctl("put", "/sample", "1")
        for _ in range(2):
            self.command.json(*start)
            self.assertEqual(1, len(self.command.backups(config)))
        self.assertEqual([member], self.in_maintenance())

        # The manifest still has the cluster's ID, but the data can no longer be compared.
        [snapshot] = (self.state / "backups").glob("*.db")
        content = snapshot.read_bytes()
        snapshot.write_bytes(bytes(len(content)))
        self.command.json(*start)
        snapshot.write_bytes(content)
        self.assertEqual(2, len(self.command.backups(config)))

        warden = self.serve(self.configure("root", backup={"directory": "backups", "archive": {}}))
        with ThreadPoolExecutor() as pool:
            started = pool.submit(self.command.json, *start, "--for=1h")
            wait_until(lambda: warden.page() and started.done(), 60, "it returns", interval=1)
        self.assertEqual(["unwatched"], [each["reason"] for each in started.result()["warnings"]])
        page = warden.page()
        self.assertEqual(
            {member: page.value(f"exporter_{WINDOW}")}, page.by_label(WINDOW, "member")
        )
        [shown] = get_json(f"{warden.url}/api/v1/status")["clusters"]
        until = started.result()["until"]
        self.assertEqual(until, shown["maintenance"]["until"])
        self.assertIn(f'datetime="{until}"', request(f"{warden.url}/").text)

        self.assertEqual(0, self.maintenance("end", member))
        wait_until(lambda: not warden.page().select(WINDOW), 30, "the window closes", interval=1)
        self.assertEqual(0, warden.page().value(f"exporter_{WINDOW}"))
        deleted = self.command.output("keys", "history", "--deleted", "--config.file", config)
        self.assertNotIn("/etcd-warden/", deleted)


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Maintenance])


if __name__ == "__main__":
    unittest.main()

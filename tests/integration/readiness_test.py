#!/usr/bin/env -S python3 -B
"""If `recover --dry-run` passes on a healthy cluster, a restore of that cluster is not refused."""

import json
import os
import random
import re
import shlex
import shutil
import subprocess
import unittest
from contextlib import ExitStack
from pathlib import Path

from harness.restores import read_all
from harness.seed import SEED
from harness.services import STAND_INS, ServiceTest, enter_namespaces, systemctl
from harness.support import BINARY

from lab import sandbox
from lab.process import environment
from lab.waiting import wait_until

AGENT_STATE = Path("/var/lib/etcd-warden-recover")
OWN = Path("/run/own")
CONFIG = OWN / "etcd-warden.yaml"
WITH_CONFIG = f"--config.file={CONFIG}"
MIB = 1 << 20


class SingleMemberTest(ServiceTest):
    def setUp(self) -> None:
        super().setUp()
        self.cluster = self.start_services(size=1)
        [self.member] = self.cluster.members
        self.addCleanup(systemctl, "stop", self.member)
        self.snapshot = Path("/run/good.db")
        sandbox.run(BINARY, "snapshot", "save", self.snapshot, *self.cluster.client_flags())

    def warden(self, *words: str | Path, code: int = 0) -> subprocess.CompletedProcess:
        done = subprocess.run(
            [BINARY, *words], env=environment() | {"PATH": f"{STAND_INS}:{os.environ['PATH']}"},
            cwd=self.state.path, stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=300, check=False,
        )  # fmt: skip
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done

    def init(self, *flags: str, code: int = 0) -> subprocess.CompletedProcess:
        connection = self.cluster.client_flags()
        return self.warden("init", f"--directory={OWN}", *connection, *flags, code=code)

    def restore(self, *flags: str, code: int = 0) -> subprocess.CompletedProcess:
        source = f"--from={self.snapshot}"
        connection = self.cluster.client_flags()
        return self.warden("recover", "--yes", source, *connection, *flags, code=code)


class Readiness(SingleMemberTest):
    def mount(self, stack: ExitStack, path: Path, options: str) -> None:
        sandbox.run("mount", "-n", "--mkdir", "-t", "tmpfs", "-o", options, "tmpfs", path)
        stack.callback(sandbox.run, "umount", "-n", "--lazy", path)

    def move_data_to_own_disk(self, stack: ExitStack) -> None:
        systemctl("stop", self.member)
        old = self.member.data.rename(self.member.data.with_suffix(".old"))
        self.mount(stack, self.member.data, "size=1g,mode=700")
        shutil.move(old / "member", self.member.data)
        shutil.rmtree(old)
        systemctl("start", self.member)
        wait_until(lambda: self.cluster.etcdctl("put", "moved", "1"), 60, "etcd is healthy")

    def leave_free(self, mebibytes: int) -> None:
        size = shutil.disk_usage(self.member.data).used + mebibytes * MIB
        sandbox.run("mount", "-n", "-o", f"remount,size={size}", self.member.data)

    def is_ready(self) -> bool:
        done = self.run_recover(self.cluster, "--dry-run", "-w", "json")
        self.assertEqual(1, len(json.loads(done.stdout)["rehearsal"]), done.stderr)
        return done.returncode == 0

    def test_a_host_that_passes_can_be_restored(self) -> None:
        self.move_data_to_own_disk(self.enterContext(ExitStack()))
        chance = random.Random(SEED)
        extra_mounts = [
            (AGENT_STATE, "size=1g"),
            (AGENT_STATE, "ro"),
            (self.member.data / "disk", "size=1m"),
        ]
        outcomes = set()
        for path, options in extra_mounts:
            for free in (chance.randrange(70, 120), chance.randrange(120, 200), 400):
                with self.subTest(free=free, path=path, options=options), ExitStack() as stack:
                    self.leave_free(free)
                    self.mount(stack, path, options)
                    is_ready = self.is_ready()
                    outcomes.add(is_ready)
                    if is_ready:
                        self.restore()
        self.assertEqual({False, True}, outcomes)

    def test_status_fails_while_the_data_disk_is_almost_full(self) -> None:
        self.move_data_to_own_disk(self.enterContext(ExitStack()))
        status = ("status", "-w", "summary", *self.cluster.client_flags())
        self.leave_free(100)
        self.assertIn("is healthy", self.warden(*status).stdout)

        self.leave_free(1)

        screen = self.warden(*status, code=1).stdout
        self.assertIn("the disk is almost full", screen)
        self.assertNotIn("is healthy", screen)


class Outcomes(SingleMemberTest):
    def test_a_second_restore_exceeds_the_revisions_of_a_lost_first_one(self) -> None:
        self.restore()
        self.cluster.etcdctl("put", "seen", "by a client")
        _, seen = read_all(self.cluster, member=self.member)
        systemctl("stop", self.member)
        shutil.rmtree(self.member.data / "member")

        self.restore("--bump-revision=1000", code=1)
        self.restore()

        self.assertGreater(read_all(self.cluster, member=self.member)[1], seen)

    def test_a_started_member_that_needs_a_login_is_not_called_unhealthy(self) -> None:
        self.cluster.etcdctl("user", "add", "root:secret")
        self.cluster.etcdctl("auth", "enable")
        systemctl("stop", self.member)

        done = self.run_recover(self.cluster, "--timeout=15s", "-w", "json")

        result = json.loads(done.stdout)
        self.assertEqual("start", result["way"])
        self.assertIn("--user", result["error"])
        self.cluster.etcdctl("--user=root:secret", "put", "started", "1")

    def test_without_ssh_the_hint_covers_pods(self) -> None:
        done = subprocess.run(
            [BINARY, "recover", "--dry-run", f"--host={self.member.name}=127.0.0.1",
             *self.cluster.client_flags()],
            env={"PATH": "/nonexistent"}, capture_output=True, text=True, timeout=120, check=False,
        )  # fmt: skip
        self.assertEqual(1, done.returncode)
        self.assertIn("recover statefulset/NAME", done.stdout + done.stderr)


class Hints(SingleMemberTest):
    def enable_authentication(self) -> None:
        self.cluster.etcdctl("user", "add", "root:secret")
        self.cluster.etcdctl("auth", "enable")

    def test_init_can_start_over_with_a_user(self) -> None:
        self.enable_authentication()
        Path("/run/far").mkdir()
        failed = self.init("--destination=/run/far", code=1)
        self.assertIn("--user", failed.stderr)
        flags = ("--destination=/run/far", "--user=root:secret")
        self.assertIn(str(CONFIG), self.init(*flags, code=2).stderr)

        CONFIG.unlink()
        self.init(*flags)

        self.warden("backup", "take", WITH_CONFIG)
        self.warden("backup", "copy", WITH_CONFIG)

    def test_data_with_authentication_is_restored_with_a_user(self) -> None:
        self.enable_authentication()
        login = "--user=root:secret"
        self.snapshot.unlink()
        self.warden("snapshot", "save", self.snapshot, login, *self.cluster.client_flags())
        systemctl("stop", self.member)

        self.assertIn("--user", self.restore(code=1).stderr)
        self.restore(login)

    def test_repeating_a_restore_of_all_members_takes_a_new_plan(self) -> None:
        run = ("restore", "run", "--all-members", "--yes")
        self.warden("restore", "plan", self.snapshot, "--output=/run/first.json")
        self.warden(*run, "--plan=/run/first.json")
        self.cluster.etcdctl("put", "later", "1")
        self.assertIn("--all-members", self.warden(*run, "--plan=/run/first.json", code=1).stderr)

        self.warden("restore", "plan", self.snapshot, "--output=/run/second.json")
        self.warden(*run, "--plan=/run/second.json")

        self.assertEqual("", self.cluster.etcdctl("get", "later").strip())


class LossAfterRestores(SingleMemberTest):
    """Only the destination and its key survive, as after `docker compose down -v`."""

    is_old = False  # so that the emptied cluster gets its original ID back
    offsite = ("--destination=/run/far/local", "--key-file=/run/recovery.key")

    def setUp(self) -> None:
        super().setUp()
        Path("/run/far").mkdir()
        self.init("--destination=/run/far")
        shutil.copy(OWN / "recovery.key", "/run")
        self.cluster.etcdctl("put", "timeline", "1")
        self.back_up()
        for timeline in ("2", "3"):
            self.warden("recover", "--yes", "--from=latest", WITH_CONFIG)
            self.cluster.etcdctl("put", "timeline", timeline)
            self.back_up()

        systemctl("stop", self.member)
        data = self.member.data
        for directory in (OWN, AGENT_STATE, data, *data.parent.glob("*.pre-restore-*")):
            shutil.rmtree(directory)
        systemctl("start", self.member)
        wait_until(lambda: self.cluster.etcdctl("get", "timeline") or True, 60, "etcd is healthy")

    def back_up(self) -> None:
        self.warden("backup", "take", WITH_CONFIG)
        self.warden("backup", "copy", WITH_CONFIG)

    def assert_is_recovered(self) -> None:
        self.assertEqual(["timeline", "3"], self.cluster.etcdctl("get", "timeline").split())

    def test_the_latest_timeline_is_restored(self) -> None:
        self.warden("recover", "--yes", *self.offsite)
        self.assert_is_recovered()

    def test_a_new_installation_offers_it_although_clients_have_written(self) -> None:
        self.init(*self.offsite)
        self.back_up()
        self.cluster.etcdctl("put", "defaults", "1")
        self.back_up()

        refused = self.warden("recover", "--yes", WITH_CONFIG, code=1)
        [choice] = re.findall(r"`(--from \d[^`]*)`", refused.stderr)
        self.warden("recover", "--yes", WITH_CONFIG, *shlex.split(choice))

        self.assert_is_recovered()
        self.back_up()

    def test_an_offered_source_can_be_added_to_the_same_command(self) -> None:
        self.cluster.etcdctl("put", "defaults", "1")
        command = ("recover", "--yes", *self.offsite)

        [choice] = re.findall(r"`(--from [^`]*)`", self.warden(*command, code=1).stderr)
        self.warden(*command, *shlex.split(choice))

        self.assert_is_recovered()


class ChartNode(SingleMemberTest):
    """The node has the pod's backups and recovery tools, but not its configuration."""

    is_old = False
    in_pod = "kubectl exec pod -- etcd-warden"

    def run_status(self, code: int) -> str:
        done = subprocess.run(
            [BINARY, "status", "-w", "summary"],
            env=environment()
            | {"ETCD_WARDEN_COMMAND": str(BINARY), "ETCD_WARDEN_POD_COMMAND": self.in_pod},
            capture_output=True, text=True, timeout=60, check=False,
        )  # fmt: skip
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        self.assertNotIn(" init`", done.stdout)
        return done.stdout

    def test_status_fails_when_etcd_comes_back_empty(self) -> None:
        self.init("--destination=none")
        self.cluster.etcdctl("put", "key", "1")
        self.warden("backup", "take", WITH_CONFIG)
        [backup] = OWN.rglob("*.db")
        shutil.copytree(backup.parent, "/var/lib/etcd-warden/prod")
        self.run_status(code=0)

        systemctl("stop", self.member)
        shutil.rmtree(self.member.data)
        systemctl("start", self.member)
        wait_until(lambda: self.cluster.etcdctl("get", "key") or True, 60, "etcd is healthy")

        # Each suggestion runs where it can work.
        status = " ".join(self.run_status(code=1).split())
        self.assertIn(f"`{BINARY} recover", status)
        self.assertIn(f"`{self.in_pod} backup adopt`", status)


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

#!/usr/bin/env -S python3 -B
"""Does `member replace` act only on evidence? etcd and a client's log judge the results.

Each member is a service in a mount namespace of its own.
"""

import json
import os
import shutil
import subprocess
import unittest
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

from harness.support import BINARY
from harness.versions import VersionTest, for_every_minor
from harness.writers import Writer
from member_service_test import EtcdService

# isort: split
from lab import ports
from lab.keys import Gateway
from lab.loopback import EtcdMember, Ports
from lab.process import environment
from lab.waiting import wait_until

VICTIM = b"y" * 1000


class Services(VersionTest):
    def start(self, count: int = 3, flags: Sequence[str] = ()) -> None:
        if os.geteuid() != 0:
            self.skipTest("only root can mount")
        name = self.id().rpartition(".")[2][:30]
        self.etcd = self.make_cluster(name, Ports.pairs(ports.claim(2 * count)), flags=flags)
        if count == 3:  # old data of another size would be made for only one test
            self.aged(self.etcd)
        self.machines = [self.install(member) for member in self.etcd.members]
        self.await_health(self.machines)

    def install(self, member: EtcdMember) -> EtcdService:
        directory = self.etcd.directory / f"machine-of-{member.name}"
        directory.mkdir()
        return self.enterContext(EtcdService(member, directory, self.release.server))

    def await_health(self, machines: Sequence[EtcdService]) -> None:
        urls = [each.member.client_url for each in machines]
        wait_until(lambda: self.etcd.etcdctl("put", "a", "b", endpoints=urls), 60, "a write")
        wait_until(
            lambda: self.etcd.etcdctl("endpoint", "health", endpoints=urls) or True, 60, "health"
        )

    def endpoints(self, *without: EtcdService) -> str:
        urls = [each.member.client_url for each in self.machines if each not in without]
        return f"--endpoints={','.join(urls)}"

    def ids(self) -> dict[str, int]:
        """The voters by their names."""
        listed = json.loads(self.etcd.etcdctl("member", "list", "-w", "json"))["members"]
        return {each.get("name"): each["ID"] for each in listed if not each.get("isLearner")}

    def replace(self, machine: EtcdService, code: int, *flags: str) -> str:
        done = machine.replace(self.endpoints(machine), "--yes", "--timeout=60s", *flags)
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def lose(self, machine: EtcdService) -> None:
        machine.systemctl("stop")
        shutil.rmtree(machine.member.data)
        self.await_health([each for each in self.machines if each.member.data.exists()])

    def spoil(self, machine: EtcdService, letter: bytes = b"z") -> None:
        """Changes a value in the database, as a bad disk does."""
        database = machine.member.data / "member" / "snap" / "db"
        wait_until(lambda: VICTIM in database.read_bytes(), 20, "the value is on the disk")
        with database.open("r+b") as file:
            content = file.read()
            place = content.find(VICTIM)
            while place >= 0:
                file.seek(place)
                file.write(letter)
                place = content.find(VICTIM, place + len(VICTIM))

    def write_victim(self) -> None:
        # Later writes do not touch the page of a value that has others behind it.
        with closing(Gateway(self.etcd, self.etcd.members[0])) as gateway:
            gateway.put("victim", VICTIM)
            for number in range(20):
                gateway.put(f"key/{number}", b"x" * 1000)


class Corruption(Services):
    def test_a_corrupt_follower_and_a_corrupt_leader_are_replaced_under_load(self) -> None:
        prefix = "" if self.since("3.6") else "experimental-"
        self.start(flags=[f"--{prefix}corrupt-check-time=3s"])
        self.write_victim()
        with Writer(self.etcd, timeout=2) as writer:
            for is_leader in (False, True):
                leader = self.etcd.leader(self.etcd.members)
                bad = next(each for each in self.machines if (each.member is leader) == is_leader)
                self.repair(bad)
        self.assertTrue(writer.written)
        self.assertEqual(set(), writer.lost(), "etcd had taken these writes")

    def repair(self, bad: EtcdService) -> None:
        before = self.ids()
        self.spoil(bad)
        wait_until(lambda: "CORRUPT" in self.etcd.etcdctl("alarm", "list"), 60, "etcd's alarm")
        good = next(each for each in self.machines if each is not bad)
        refusal = self.replace(good, 1, "--force")
        self.assertRegex(refusal, rf"member replace {bad.member.name}( --[^`]+)?`")
        self.assertEqual(before, self.ids())
        self.replace(bad, 0)
        self.await_health(self.machines)
        changed = {name for name, number in self.ids().items() if before[name] != number}
        self.assertEqual({bad.member.name}, changed)
        self.assertEqual("", self.etcd.etcdctl("alarm", "list").strip())
        with closing(Gateway(self.etcd, bad.member)) as gateway:
            self.assertEqual(VICTIM, gateway.get("victim"))


class Repairs(Services):
    def test_without_a_majority_each_member_is_saved_and_none_is_removed(self) -> None:
        self.start()
        self.write_victim()
        before = self.ids()
        self.spoil(self.machines[0])
        self.spoil(self.machines[1], b"w")
        self.replace(self.machines[0], 1, "--force")
        self.assertEqual(before, self.ids())
        self.assertEqual(3, len(list(self.etcd.directory.glob("disputed-*.db"))))

    def test_a_stopped_member_is_called_whole_only_if_etcd_starts_on_it(self) -> None:
        self.start(flags=["--snapshot-count=10"])
        machine = self.machines[2]
        data = machine.member.data
        machine.systemctl("stop")
        old_database = (data / "member/snap/db").read_bytes()
        machine.systemctl("start")
        self.await_health(self.machines)
        self.write_victim()
        self.await_health(self.machines)
        machine.systemctl("stop")
        self.await_health(self.machines[:2])
        good = shutil.copytree(data, self.etcd.directory / "good", copy_function=_copy_sparse)

        def damage_log() -> None:
            with next((data / "member/wal").glob("*.wal")).open("r+b") as file:
                file.seek(file.read(1 << 20).index(VICTIM))
                file.write(b"z")

        for damage, diagnosis in (
            (damage_log, "damaged"),
            (lambda: (data / "member/snap/db").write_bytes(old_database), "damaged"),
            (lambda: self.spoil(machine), "inconsistent"),
            (lambda: None, "stopped"),
        ):
            damage()
            done = machine.replace(self.endpoints(machine), "--plan", "-w=json")
            self.assertEqual(0, done.returncode, done.stderr)
            preview = json.loads(done.stdout)
            self.assertEqual(diagnosis, preview["diagnosis"], done.stderr)
            self.assertEqual(diagnosis == "stopped", preview["needs_force"])
            self.assertEqual(damage is damage_log, ".wal" in done.stderr, done.stderr)
            shutil.rmtree(data)
            shutil.copytree(good, data, copy_function=_copy_sparse)
        machine.systemctl("start")
        self.await_health(self.machines)

    def test_the_preflight_and_a_journal_leave_a_good_cluster_alone(self) -> None:
        self.start()
        machine = self.machines[2]
        before = self.ids()
        self.lose(machine)
        real = machine.settings.rename(machine.directory / "real.env")
        machine.settings.symlink_to(real.name)
        settings = real.read_text()
        real.write_text(settings + "ETCD_FORCE_NEW_CLUSTER=true\n")
        self.assertIn("--ignore force-new-cluster", self.replace(machine, 1, "--plan"))
        doctor = machine.warden("doctor", self.endpoints(machine))
        self.assertRegex(doctor.stdout, r"(?s)error .*ETCD_FORCE_NEW_CLUSTER")
        real.write_text(settings)
        machine.member.data.mkdir()
        machine.mount_memory(machine.member.data, "100m")
        self.assertRegex(self.replace(machine, 1), rf"{machine.member.data}: [\d.]+ MB")
        machine.run("umount", machine.member.data)
        self.assertEqual(before, self.ids())
        real.write_text(settings + "ETCD_SNAPSHOT_COUNT=oops\n")
        failed = machine.replace(self.endpoints(machine), "--yes", "--timeout=12s")
        journal = json.loads(Path(f"{machine.member.data}.replace.json").read_text())
        self.assertEqual((1, "started"), (failed.returncode, journal["step"]), failed.stderr)
        self.assertTrue(machine.settings.is_symlink())
        # The operator finishes the work by hand, and another member fails.
        real.write_text(real.read_text().replace("ETCD_SNAPSHOT_COUNT=oops\n", ""))
        listed = json.loads(self.etcd.etcdctl("member", "list", "-w", "json"))["members"]
        [learner] = [each for each in listed if each.get("isLearner")]
        self.assertNotIn("name", learner, "it must never have started")
        self.etcd.etcdctl("member", "remove", f"{learner['ID']:x}")
        add = ("member", "add", machine.member.name, f"--peer-urls={machine.member.peer_url}")
        wait_until(lambda: self.etcd.etcdctl(*add), 30, "etcd adds the member", interval=1)
        machine.systemctl("start")
        self.await_health(self.machines)
        self.machines[1].systemctl("stop")
        self.await_health(self.machines[::2])
        # A resumed replacement would not ask for this flag.
        self.assertIn("--force", self.replace(machine, 1))
        self.assertEqual([], list(machine.member.data.glob("member.replaced-*")))
        self.await_health(self.machines[::2])

    def test_two_of_five_are_replaced_in_turn_one_under_a_new_name(self) -> None:
        self.start(5)
        lost, gone = self.machines[3:]
        self.lose(lost)
        self.lose(gone)
        endpoints = self.endpoints(lost, gone)
        planned = lost.replace(endpoints, "--plan")
        if planned.returncode != 0:  # older versions add no member while another is down
            self.assertIn(f"member remove {gone.member.name}", planned.stderr)
            self.command.output("member", "remove", gone.member.name, endpoints)
        self.replace(lost, 0)
        [pair] = Ports.pairs(ports.claim(2))
        known = self.etcd.members[0]
        joining = [f"--initial-cluster={known.name}={known.peer_url}"]
        new = EtcdMember(self.etcd, "etcd-6", pair, [*joining, "--initial-cluster-state=existing"])
        old = new.name if planned.returncode != 0 else gone.member.name
        done = self.install(new).warden("member", "replace", old, endpoints, "--yes")
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertEqual({f"etcd-{each}" for each in (1, 2, 3, 4, 6)}, set(self.ids()))
        self.assertIn("b", self.etcd.etcdctl("get", "a", endpoints=[new.client_url]))

    def test_a_member_that_the_operator_starts_is_replaced_from_any_machine(self) -> None:
        self.start()
        machine = self.machines[2]
        before = self.ids()
        self.lose(machine)
        command = ["member", "replace", machine.member.name, self.endpoints(machine), "--yes"]
        command.append(f"--snapshot-dir={machine.directory}")
        self.assertIn("etcdctl member remove", self.command.output(*command, "--plan"))
        self.assertIn("--force", self.command.run(*command).stderr)
        with subprocess.Popen(
            [BINARY, *command, "--manual", "--timeout=60s"],
            stdout=subprocess.PIPE,
            text=True,
            env=environment(),
        ) as run:
            assert run.stdout
            for line in run.stdout:
                if line.strip().startswith("ETCD_"):
                    machine.settings.write_text(machine.settings.read_text() + line.lstrip())
                if "ETCD_INITIAL_CLUSTER=" in line:  # the last setting
                    machine.systemctl("start")
        self.assertEqual(0, run.returncode)
        self.await_health(self.machines)
        self.assertNotEqual(before[machine.member.name], self.ids()[machine.member.name])


def _copy_sparse(source: str | Path, target: str | Path) -> None:
    subprocess.run(["cp", "--sparse=always", source, target], check=True)


def load_tests(
    loader: unittest.TestLoader, _tests: unittest.TestSuite, _pattern: str | None
) -> unittest.TestSuite:
    return for_every_minor(loader, [Corruption, Repairs])


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""`recover` on three booted Debians with systemd, sshd and the package etcd-server.

The cluster is old. Only the first machine has etcd-warden. etcdctl tells which of its confirmed
writes are left.
"""

import json
import subprocess
import sys
import tempfile
import time
import unittest
from datetime import UTC, datetime
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lab import debian
from lab.aging import OldCluster, provide
from lab.debian import PATIENCE, apt, boot, build_package, install, show, stripped_binary
from lab.machine import Machine
from lab.sandbox import run
from lab.waiting import wait_until

NETWORK = "10.78.0"
DATA = debian.ETCD_DATA
FAR = "/mnt/far"
MEMBERS = tuple((f"m{n}", f"http://{NETWORK}.{n}:2380") for n in (1, 2, 3))
OLD = OldCluster(debian.ETCD_VERSION, MEMBERS, f"http://{NETWORK}.4:2380")
ERASE = f"rm -r {DATA}/member"
DAMAGE_LOG = (
    f"printf damage | dd of=$(ls {DATA}/member/wal/*.wal | head -n1) bs=1 seek=700 conv=notrunc"
)


class Recover(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warden-")))
        self.machines: list[Machine] = []
        self.confirmed: set[str] = set()
        self.package = build_package(self.scratch, "1.0.0")
        for number in (1, 2, 3):
            self.add_machine(number)
        first = self.machines[0]
        self.trust_keys()
        for machine in self.machines:
            machine.must("systemctl", "--no-block", "start", "etcd")
        self.write(first, "first")
        self.confirmed |= self.keys(first)
        apt(first, "install", "--no-install-recommends", "rclone")
        self.copy_program(first)
        first.must("mkdir", FAR)
        first.must("etcd-warden", "init", f"--destination={FAR}")
        first.must("systemctl", "enable", "--now", "etcd-warden")

    def add_machine(self, number: int) -> None:
        machine = boot(f"m{number}")
        self.addCleanup(machine.close)
        self.machines.append(machine)
        hub, address = self.machines[0], f"{NETWORK}.{number}"
        if machine is hub:
            run(*hub.in_network("ip", "link", "add", "hub", "up", "type", "bridge"))
        peer = ("peer", "name", "eth0", "netns", str(machine.pid))
        run(*hub.in_network("ip", "link", "add", f"m{number}", "up", "master", "hub",
                       "type", "veth", *peer))  # fmt: skip
        run(*machine.in_network("ip", "address", "add", f"{address}/24", "dev", "eth0"))
        run(*machine.in_network("ip", "link", "set", "eth0", "up"))
        # The package's libraries let the copy of a program that is not static run.
        install(machine, self.package)
        apt(machine, "purge", "etcd-warden")
        apt(machine, "install", "--no-install-recommends", "etcd-server", "etcd-client",
                    "openssh-server")  # fmt: skip
        machine.must("systemctl", "stop", "etcd")
        flags = {
            "listen-peer-urls": f"http://{address}:2380",
            "listen-client-urls": f"http://{address}:2379,http://127.0.0.1:2379",
            "advertise-client-urls": f"http://{address}:2379",
        }
        provide(OLD)
        debian.configure_etcd(machine, OLD, machine.name, flags)

    def trust_keys(self) -> None:
        key = self.scratch / "key"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        known = "".join(
            f"{NETWORK}.{number} {each.out('cat', '/etc/ssh/ssh_host_ed25519_key.pub')}\n"
            for number, each in enumerate(self.machines, 1)
        )
        for machine in self.machines:
            machine.write("/root/.ssh/id_ed25519", key.read_text(), 0o600)
            machine.write("/root/.ssh/authorized_keys", key.with_suffix(".pub").read_text())
            machine.write("/root/.ssh/known_hosts", known)

    @staticmethod
    def copy_program(machine: Machine) -> None:
        place = machine.path("/usr/local/bin/etcd-warden")
        subprocess.run(["install", stripped_binary(), place], check=True)

    @staticmethod
    def keys(machine: Machine) -> set[str]:
        return set(machine.must("etcdctl", "get", "--prefix", "--keys-only", "").split())

    def write(self, machine: Machine, key: str) -> None:
        def is_confirmed() -> bool:
            return machine.run("etcdctl", "put", key, "value").code == 0

        wait_until(is_confirmed, PATIENCE, f"a write of {key}")
        self.confirmed.add(key)

    def await_archive(self, kind: str = "archive") -> None:
        now, metric = time.time(), f"etcdwarden_{kind}_covered_timestamp_seconds"

        def has_all() -> bool:
            page = run(*self.machines[0].in_network("curl", "-s", "127.0.0.1:12379/metrics"))
            lines = [line for line in page.splitlines() if line.startswith(metric)]
            return bool(lines) and float(lines[0].split()[-1]) > now

        wait_until(has_all, PATIENCE, "an archive with all writes")

    def strike(self, *damages: str) -> None:
        """Kills every etcd, runs the scripts, and starts etcd as the next boot would."""
        for machine in self.machines:
            machine.must("sh", "-c", "systemctl kill --signal=KILL etcd; systemctl stop etcd")
        for machine, damage in zip(self.machines, damages, strict=True):
            machine.must("sh", "-ec", f"{damage}; systemctl --no-block start etcd")
        time.sleep(10)

    def recover(self, title: str, way: str, *flags: str) -> None:
        said = self.machines[0].run("etcd-warden", "recover", "--yes", "-w=json", *flags, limit=300)
        self.assertEqual(said.code, 0, f"{title}:\n{said.out}{said.err}")
        self.assertEqual(json.loads(said.out)["way"], way, said.err)
        for machine in self.machines:
            with self.subTest(title, machine=machine.name):
                self.assertEqual(show(machine, "etcd", "ActiveState"), "active")
                self.assertEqual(machine.out("stat", "-c", "%U", f"{DATA}/member/snap/db"), "etcd")
                self.assertEqual(self.keys(machine), self.confirmed)
        self.write(self.machines[-1], title)

    def test_one_command_recovers(self) -> None:
        first, second, _ = self.machines
        self.await_archive()
        before = datetime.now(UTC).isoformat()
        time.sleep(2)
        first.must("etcdctl", "del", "first")
        self.await_archive()
        self.recover("wrong-deletion", "restore", f"--at-time={before}")

        self.strike(ERASE, ERASE, "true")
        self.recover("two-lost", "rebuild")

        self.write(first, "in-the-log")
        self.strike("true", DAMAGE_LOG, DAMAGE_LOG)
        self.recover("two-logs", "rebuild")

        self.await_archive()
        self.strike(ERASE, ERASE, ERASE)
        self.recover("all-lost", "restore")

        # The operator has kept the configuration and the destination.
        self.await_archive("archive_copy")
        first.must("systemctl", "stop", "etcd-warden")
        run(*first.in_network("ip", "link", "set", "eth0", "down"))
        for kept in ("/etc/etcd-warden", FAR):
            subprocess.run(["cp", "-rT", first.path(kept), second.path(kept)], check=True)
        apt(second, "install", "--no-install-recommends", "rclone")
        self.copy_program(second)
        self.machines.remove(first)
        self.strike(ERASE, ERASE)
        self.recover("backups-lost", "restore", "--gone=m1")


if __name__ == "__main__":
    unittest.main()

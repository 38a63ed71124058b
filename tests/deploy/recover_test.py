#!/usr/bin/env -S python3 -B
"""`recover` on three booted Debians with systemd, sshd and the package etcd-server.

Only the first machine has etcd-warden. etcdctl tells which of its confirmed writes are left.
"""

import json
import subprocess
import tempfile
import time
import unittest
from datetime import UTC, datetime
from pathlib import Path

from debian_machine import Machine, await_true, build_package, stripped_binary

NETWORK = "10.78.0"
DATA = "/var/lib/etcd/default"
FAR = "/mnt/far"
MEMBERS = ",".join(f"m{n}=http://{NETWORK}.{n}:2380" for n in (1, 2, 3))
SETTINGS = """ETCD_NAME=m{number}
ETCD_LISTEN_PEER_URLS=http://{address}:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://{address}:2380
ETCD_LISTEN_CLIENT_URLS=http://{address}:2379,http://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=http://{address}:2379
ETCD_INITIAL_CLUSTER={members}
"""
ERASE = f"rm -r {DATA}/member"
DAMAGE_LOG = (
    f"printf damage | dd of=$(ls {DATA}/member/wal/*.wal | head -n1) bs=1 seek=700 conv=notrunc"
)


class Recover(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warden-")))
        self.machines: list[Machine] = []
        self.confirmed: set[str] = set()
        for number in (1, 2, 3):
            self.add_machine(number)
        first = self.machines[0]
        self.trust_keys()
        for machine in self.machines:
            machine.run("systemctl", "--no-block", "start", "etcd")
        self.write(first, "first")
        first.apt("install", "--no-install-recommends", "rclone")
        self.copy_program(first)
        first.run("mkdir", FAR)
        first.run("etcd-warden", "init", f"--destination={FAR}")
        first.run("systemctl", "enable", "--now", "etcd-warden")

    def add_machine(self, number: int) -> None:
        machine = Machine(f"m{number}")
        self.addCleanup(machine.close)
        self.machines.append(machine)
        hub, address = self.machines[0], f"{NETWORK}.{number}"
        if machine is hub:
            hub.in_network("ip", "link", "add", "hub", "up", "type", "bridge")
        peer = ("peer", "name", "eth0", "netns", machine.leader)
        hub.in_network("ip", "link", "add", f"m{number}", "up", "master", "hub",
                       "type", "veth", *peer)  # fmt: skip
        machine.in_network("ip", "address", "add", f"{address}/24", "dev", "eth0")
        machine.in_network("ip", "link", "set", "eth0", "up")
        # The package's libraries let the copy of a program that is not static run.
        machine.install(build_package(self.scratch, "1.0.0"))
        machine.apt("purge", "etcd-warden")
        machine.apt("install", "--no-install-recommends", "etcd-server", "etcd-client",
                    "openssh-server")  # fmt: skip
        machine.run("sh", "-ec", f"systemctl stop etcd; {ERASE}")
        settings = SETTINGS.format(number=number, address=address, members=MEMBERS)
        machine.write("/etc/default/etcd", settings)

    def trust_keys(self) -> None:
        key = self.scratch / "key"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        known = "".join(
            f"{NETWORK}.{number} {each.out('cat', '/etc/ssh/ssh_host_ed25519_key.pub')}\n"
            for number, each in enumerate(self.machines, 1)
        )
        for machine in self.machines:
            machine.copy(key, "/root/.ssh/id_ed25519", 0o600)
            machine.copy(key.with_suffix(".pub"), "/root/.ssh/authorized_keys")
            machine.write("/root/.ssh/known_hosts", known)

    @staticmethod
    def copy_program(machine: Machine) -> None:
        place = machine.root / "usr/local/bin/etcd-warden"
        subprocess.run(["install", stripped_binary(), place], check=True)

    def write(self, machine: Machine, key: str) -> None:
        def is_confirmed() -> bool:
            return machine.run("etcdctl", "put", key, "value", check=False).returncode == 0

        await_true(is_confirmed, f"a write of {key}")
        self.confirmed.add(key)

    def await_archive(self, kind: str = "archive") -> None:
        now, metric = time.time(), f"etcdwarden_{kind}_covered_timestamp_seconds"

        def has_all() -> bool:
            page = self.machines[0].in_network(
                *("curl", "-s", "--retry", "9", "--retry-connrefused", "127.0.0.1:12379/metrics")
            )
            lines = [line for line in page.splitlines() if line.startswith(metric)]
            return bool(lines) and float(lines[0].split()[-1]) > now

        await_true(has_all, "an archive with all writes")

    def strike(self, *damages: str) -> None:
        """Kills every etcd, runs the scripts, and starts etcd as the next boot would."""
        for machine in self.machines:
            machine.run("sh", "-c", "systemctl kill --signal=KILL etcd; systemctl stop etcd")
        for machine, damage in zip(self.machines, damages, strict=True):
            machine.run("sh", "-ec", f"{damage}; systemctl --no-block start etcd")
        time.sleep(10)

    def recover(self, title: str, way: str, *flags: str) -> None:
        said = self.machines[0].run("etcd-warden", "recover", "--yes", "-w=json", *flags)
        self.assertEqual(json.loads(said.stdout)["way"], way, said.stderr)
        for machine in self.machines:
            with self.subTest(title, machine=machine.name):
                self.assertEqual(machine.show("etcd", "ActiveState"), "active")
                self.assertEqual(machine.out("stat", "-c", "%U", f"{DATA}/member/snap/db"), "etcd")
                keys = machine.out("etcdctl", "get", "--prefix", "--keys-only", "").split()
                self.assertEqual(set(keys), self.confirmed)
        self.write(self.machines[-1], title)

    def test_one_command_recovers(self) -> None:
        first, second, _ = self.machines
        self.await_archive()
        before = datetime.now(UTC).isoformat()
        time.sleep(2)
        first.run("etcdctl", "del", "first")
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
        first.run("systemctl", "stop", "etcd-warden")
        first.in_network("ip", "link", "set", "eth0", "down")
        for kept in ("etc/etcd-warden", FAR[1:]):
            subprocess.run(["cp", "-rT", first.root / kept, second.root / kept], check=True)
        second.apt("install", "--no-install-recommends", "rclone")
        self.copy_program(second)
        self.machines.remove(first)
        self.strike(ERASE, ERASE)
        self.recover("backups-lost", "restore", "--gone=m1")


if __name__ == "__main__":
    unittest.main()

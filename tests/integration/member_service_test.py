#!/usr/bin/env -S python3 -B
"""Does `member replace` bring back a member that is a systemd service?

Each member has a mount namespace with units of its own, and a stand-in for systemctl.
"""

import json
import os
import shutil
import subprocess
import unittest
from pathlib import Path
from typing import Self

from harness.restores import Namespace
from harness.support import BINARY
from harness.versions import VersionTest

# isort: split
from lab import ROOT, ports
from lab.loopback import EtcdCluster, EtcdMember, Ports
from lab.process import environment
from lab.waiting import LabError

STAND_INS = ROOT / "tests" / "lab" / "stand_ins"
UNIT = """[Service]
EnvironmentFile={settings}
ExecStart={program}
"""


class EtcdService(Namespace):
    """A service with all settings in an environment file, as in Debian's package."""

    def __init__(self, member: EtcdMember, directory: Path, program: str) -> None:
        super().__init__(directory / "namespace.log")
        self.member = member
        self.directory = directory
        self.settings = directory / "etcd.env"
        variables = [flag.removeprefix("--").partition("=") for flag in member.argv[1:]]
        self.settings.write_text(
            "".join(
                f'ETCD_{name.upper().replace("-", "_")}="{value}"\n' for name, _, value in variables
            )
        )
        self.settings.chmod(0o640)
        units = directory / "units"
        units.mkdir()
        text = UNIT.format(settings=self.settings, program=shutil.which(program) or program)
        (units / "etcd.service").write_text(text)

    def __enter__(self) -> Self:
        super().__enter__()
        self.mount("--bind", self.directory / "units", "/etc/systemd/system")
        self.mount_memory(Path("/run"))  # for the state of systemctl
        self.mount("--mkdir", "--bind", self.directory, "/run/lab/logs")
        self.systemctl("start")
        return self

    def __exit__(self, *exception: object) -> None:
        self.systemctl("stop")
        super().__exit__(*exception)

    def systemctl(self, command: str) -> None:
        done = self.run(STAND_INS / "systemctl", command, "etcd.service")
        assert done.returncode == 0, done.stderr

    def replace(self, *flags: str) -> subprocess.CompletedProcess[str]:
        return self.warden("member", "replace", self.member.name, *flags)

    def warden(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        path = f"{STAND_INS}:{os.environ['PATH']}"
        return subprocess.run(
            [*self.entry, str(BINARY), *arguments],
            env=environment() | {"PATH": path},
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=120,
            check=False,
        )


class MemberService(VersionTest):
    version = minor = "3.5"
    # In an old cluster, a member that starts without data founds a cluster with other ids, and
    # `member replace` does not recognize this as a loss.
    is_old = False

    def setUp(self) -> None:
        super().setUp()
        if os.geteuid() != 0:
            self.skipTest("only root can mount")

    def test_each_member_in_turn(self) -> None:
        pairs = Ports.pairs(ports.claim(6))
        cluster = self.aged(self.make_cluster("services", pairs))
        machines = []
        for member in cluster.members:
            directory = cluster.directory / f"machine-of-{member.name}"
            directory.mkdir(parents=True)
            machine = EtcdService(member, directory, self.release.server)
            machines.append(self.enterContext(machine))
        wait_for = ("endpoint", "health", "--command-timeout=20s")
        cluster.etcdctl(*wait_for)
        for number, machine in enumerate(machines):
            cluster.etcdctl("put", f"key/{number}", "x")
            machine.systemctl("stop")
            shutil.rmtree(machine.member.data)
            others = [url for url in cluster.endpoints if url != machine.member.client_url]
            flags = [f"--endpoints={','.join(others)}", "--timeout=60s"]
            unasked = machine.replace(*flags)
            self.assertEqual(2, unasked.returncode, unasked.stdout)
            self.assertIn("--yes", unasked.stderr)
            done = machine.replace(*flags, "--yes")
            self.assertEqual(0, done.returncode, done.stdout + done.stderr)
            settings = machine.settings.read_text()
            self.assertRegex(settings, r'ETCD_INITIAL_CLUSTER_STATE="?new"?\n')
            self.assertRegex(settings, r"INITIAL_CLUSTER=\"(etcd-\d=[^,]*,?){3}\"")
            self.assertEqual(0o640, machine.settings.stat().st_mode & 0o777)
            cluster.etcdctl(*wait_for)
        self.lose_data_again(cluster, machine)
        cluster.etcdctl(*wait_for)
        found = cluster.etcdctl("get", "key/", "--prefix", "--keys-only").split()
        self.assertEqual([f"key/{number}" for number in range(3)], found)

    def lose_data_again(self, cluster: EtcdCluster, machine: EtcdService) -> None:
        """Its etcd must not come back by itself: it would vote without what it has promised."""
        machine.systemctl("stop")
        shutil.rmtree(machine.member.data)
        machine.systemctl("start")
        others = [url for url in cluster.endpoints if url != machine.member.client_url]
        with self.assertRaises(LabError):
            cluster.etcdctl("endpoint", "health", "--command-timeout=3s")
        flags = [f"--endpoints={','.join(others)}", "--timeout=60s", "--yes", "-w=json"]
        done = machine.replace(*flags)
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertEqual("data_lost", json.loads(done.stdout)["diagnosis"])


if __name__ == "__main__":
    unittest.main()

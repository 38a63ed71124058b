#!/usr/bin/env -S python3 -B
"""`recover` rebuilds a cluster that has lost its quorum, and etcdctl finds every write again.

The three members are services on one host. `recover` inspects and edits that host, so the test
runs in its own namespaces. The campaign covers several hosts and ssh.
"""

import os
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

from harness.restores import read_all
from harness.support import BINARY, LabTest

from lab import ROOT, sandbox
from lab.loopback import EtcdCluster, EtcdMember, Ports
from lab.process import environment
from lab.waiting import wait_until

STAND_INS = ROOT / "tests" / "lab" / "stand_ins"
UNITS = Path("/etc/systemd/system")
# `recover` must not find an etcd or an etcd-warden that is really installed on this host.
HIDDEN = (
    *("/etc/etcd-warden", "/etc/kubernetes", "/etc/rancher", "/etc/systemd"),
    *("/usr/lib/systemd", "/run", "/var/lib"),
)


def systemctl(command: str, member: EtcdMember) -> None:
    sandbox.run(STAND_INS / "systemctl", command, member.name)


@unittest.skipUnless(os.getpid() == 1, sandbox.NEEDS_ROOT)
class QuorumLoss(LabTest):
    def setUp(self) -> None:
        sandbox.run("ip", "link", "set", "lo", "up")
        for directory in filter(os.path.isdir, HIDDEN):
            sandbox.run("mount", "--no-mtab", "-t", "tmpfs", "-o", "mode=755", "tmpfs", directory)
        UNITS.mkdir()
        Path("/run/systemd/system").mkdir(parents=True)
        sandbox.bind(self.state.path, sandbox.LOGS, "rw")

    def start_services(self) -> EtcdCluster:
        cluster = self.aged(self.make_cluster("etcd", Ports.pairs(range(22379, 22385))))
        for member in cluster.members:
            command = " ".join([shutil.which(member.argv[0]), *member.argv[1:]])
            (UNITS / f"{member.name}.service").write_text(f"[Service]\nExecStart={command}\n")
            systemctl("start", member)
        wait_until(lambda: cluster.etcdctl("endpoint", "health") or True, 60, "etcd is healthy")
        return cluster

    def test_the_cluster_is_rebuilt_from_the_surviving_member(self) -> None:
        cluster = self.start_services()
        survivor, *lost = cluster.members
        for number in range(10):
            cluster.etcdctl("put", f"/orders/{number}", str(number))
        keys, revision = read_all(cluster, member=survivor)
        for member in lost:
            systemctl("stop", member)
            shutil.rmtree(member.data / "member")

        done = subprocess.run(
            [BINARY, "recover", "--yes", *cluster.client_flags()],
            env=environment() | {"PATH": f"{STAND_INS}:{os.environ['PATH']}"},
            cwd=self.state.path,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )

        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        for member in cluster.members:
            recovered_keys, recovered_revision = read_all(cluster, member=member)
            self.assertEqual(keys, recovered_keys, member.name)
            self.assertGreater(recovered_revision, revision)
        # The two rebuilt members must form a quorum on their own.
        systemctl("stop", survivor)
        endpoints = [member.client_url for member in lost]
        wait_until(lambda: cluster.etcdctl("put", "/new", "1", endpoints=endpoints), 60, "a write")


if __name__ == "__main__":
    # The kernel ends the services when the first process of the namespace exits.
    if os.getpid() != 1 and sandbox.is_possible():
        os.execvp("unshare", [*sandbox.UNSHARE, sys.executable, "-B", *sys.argv])
    unittest.main()

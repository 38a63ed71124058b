"""Members as services on one host. `recover` edits that host, so tests get their own namespaces."""

import os
import shlex
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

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
class ServiceTest(LabTest):
    def setUp(self) -> None:
        sandbox.run("ip", "link", "set", "lo", "up")
        for directory in filter(os.path.isdir, HIDDEN):
            sandbox.run("mount", "--no-mtab", "-t", "tmpfs", "-o", "mode=755", "tmpfs", directory)
        UNITS.mkdir()
        Path("/run/systemd/system").mkdir(parents=True)
        sandbox.bind(self.state.path, sandbox.LOGS, "rw")

    def start_services(self, size: int = 3) -> EtcdCluster:
        ports = Ports.pairs(range(22379, 22379 + 2 * size))
        cluster = self.aged(self.make_cluster("etcd", ports))
        for member in cluster.members:
            command = shlex.join([shutil.which(member.argv[0]), *member.argv[1:]])
            (UNITS / f"{member.name}.service").write_text(f"[Service]\nExecStart={command}\n")
            systemctl("start", member)
        wait_until(lambda: cluster.etcdctl("endpoint", "health") or True, 60, "etcd is healthy")
        return cluster

    def run_recover(self, cluster: EtcdCluster, *flags: str | Path) -> subprocess.CompletedProcess:
        target = [] if "--config.file" in flags else cluster.client_flags()
        return subprocess.run(
            [BINARY, "recover", "--yes", *target, *flags],
            env=environment() | {"PATH": f"{STAND_INS}:{os.environ['PATH']}"},
            cwd=self.state.path,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )


def enter_namespaces() -> None:
    # The kernel ends the services when the first process of the namespace exits.
    if os.getpid() != 1 and sandbox.is_possible():
        os.execvp("unshare", [*sandbox.UNSHARE, sys.executable, "-B", *sys.argv])

"""`etcd-warden recover` on three nodes of kubeadm. kubectl says what the cluster has kept."""

import json
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2]))

from lab import ssh
from lab.kubeadm import Cluster
from lab.machine import Machine
from lab.process import Process
from lab.programs import SSHD
from lab.sandbox import ACCOUNTS, HOME, OPERATOR, write_accounts
from lab.terminal import as_user
from lab.waiting import LabError, wait_until

METRICS = "127.0.0.1:19876"
STOP_ETCD = """mv /etc/kubernetes/manifests/etcd.yaml /etc/kubernetes/
crictl ps --quiet --name '^etcd$' | xargs -r crictl stop --timeout 0
sleep 2
while crictl ps --quiet --name '^etcd$' | grep -q .; do sleep 1; done"""
START_ETCD = "mv /etc/kubernetes/etcd.yaml /etc/kubernetes/manifests/"


def erase(machine: Machine) -> None:
    shutil.rmtree(machine.path("/var/lib/etcd/member"))


def damage_log(machine: Machine) -> None:
    with min(machine.path("/var/lib/etcd/member/wal").glob("*.wal")).open("r+b") as file:
        file.seek(3000)
        file.write(b"damage")


def add_operator(machine: Machine, keys: Path) -> None:
    """The operator has sudo and files for ssh. Mounts keep them from the machine around."""
    machine.must("mount", "-t", "tmpfs", "-o", "mode=755", "own", HOME.parent)
    write_accounts(machine)
    ssh.give_keys(machine, keys)


def start_ssh(machines: list[Machine], directory: Path, path: str) -> None:
    """The operator can log in from each node to the others, but root cannot."""
    ssh.write_files(directory, path, OPERATOR)
    with (directory / "sshd_config").open("a") as config:
        config.write("PermitRootLogin no\n")
    sshd = shutil.copy(SSHD, directory)
    for machine in machines:
        add_operator(machine, directory)
        machine.must("mkdir", "/run/sshd")
        machine.spawn(machine.logs / "sshd.log", sshd, "-De", "-f", directory / "sshd_config")


class Disasters:
    """The configuration of `init` is in shared/own, and its destination is shared/far."""

    def __init__(self, cluster: Cluster, shared: Path, path: str) -> None:
        self.cluster, self.shared = cluster, shared
        self.config = f"--config.file={shared}/own/etcd-warden.yaml"
        self.written: set[str] = set()
        start_ssh(cluster.machines, shared / "ssh", path)

    def kubectl(self, machine: Machine, *words: str) -> str:
        return machine.must("kubectl", f"--server=https://{machine.address}:6443", *words)

    def write(self, machine: Machine, name: str) -> None:
        self.kubectl(machine, "create", "configmap", name)
        self.written.add(f"configmap/{name}")

    def await_archive(self, metric: str = "archive") -> None:
        now = time.time()

        def has_all() -> bool:
            page = self.cluster.machines[0].must("curl", "-s", f"{METRICS}/metrics")
            name = f"etcdwarden_{metric}_covered_timestamp_seconds"
            lines = [line for line in page.splitlines() if line.startswith(name)]
            return bool(lines) and float(lines[0].split()[-1]) > now

        wait_until(has_all, 180, "the archive has all writes", interval=1)

    @contextmanager
    def daemon(self) -> Iterator[None]:
        first = self.cluster.machines[0]
        flags = f"{self.config} --web.listen-address={METRICS}"
        serve = f"echo $$ >/run/warden.pid; exec etcd-warden serve {flags}"
        process = Process(
            "etcd-warden", first.command("sh", "-c", serve), self.shared / "serve.log"
        )
        process.start()
        try:
            yield
        finally:
            first.must("sh", "-c", "kill -9 $(cat /run/warden.pid)")
            process.kill()

    def strike(self, damages: dict[Machine, Callable[[Machine], None]]) -> None:
        """The kubelets start etcd again on what is left."""
        for machine in damages:
            machine.shell(STOP_ETCD)
        for machine, damage in damages.items():
            damage(machine)
            machine.shell(START_ETCD)
        time.sleep(15)

    def recover(self, title: str, way: str, machines: list[Machine], *flags: str) -> None:
        began = time.monotonic()
        said = machines[0].must(
            *as_user(ACCOUNTS[OPERATOR]),
            *("sudo", "etcd-warden", "recover", "--yes", "-w=json", self.config, *flags),
            f"--report={self.shared / title}",
            limit=900,
        )
        if json.loads(said)["way"] != way:
            raise LabError(f"{title}: the way is not {way}:\n{said}")
        for machine in machines:
            listed = wait_until(
                lambda own=machine: self.kubectl(own, "get", "configmaps", "-oname"),
                *(120, f"the API server of {machine.name} answers"),
            )
            if lost := self.written - set(listed.split()):
                raise LabError(f"{title}: {machine.name} lacks {lost}")
            self.write(machine, f"{title}-{machine.name}")
        print(f"{title}: recovered in {time.monotonic() - began:.0f} s", flush=True)

    def play(self) -> None:
        first, second, third = every = self.cluster.machines
        with self.daemon():
            self.write(first, "first")
            self.await_archive()
            before = datetime.now(UTC).isoformat()
            time.sleep(2)
            self.kubectl(first, "delete", "configmap", "first")
            self.await_archive()
            self.recover("wrong-deletion", "restore", every, f"--at-time={before}")
            self.strike({first: erase, second: erase})
            self.recover("two-lost", "rebuild", every)
            self.strike({second: damage_log, third: damage_log, first: lambda _: None})
            self.recover("two-logs", "rebuild", every)
            self.strike({first: erase})
            self.recover("founder-lost", "replace", every)
            self.await_archive()
            self.strike(dict.fromkeys(every, erase))
            self.recover("all-lost", "restore", every)
            self.await_archive("archive_copy")
        first.set_online(False)
        # The other machines have never had the backups, which are below /var/lib of the first.
        self.strike(dict.fromkeys([second, third], erase))
        self.recover("backups-lost", "restore", [second, third], f"--gone={first.name}")

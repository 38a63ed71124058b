"""The hosts of a story, their common clock, and the destination that they share."""

import itertools
import re
import shutil
import signal
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import yaml

from lab import credentials, sandbox
from lab.clock import Clock
from lab.destination import SHARE
from lab.disk import Disk
from lab.gateway import EtcdClient
from lab.installation import FIRST_HOST, Installation
from lab.installers import INSTALLERS
from lab.installers.base import Node
from lab.machine import START_LIMIT, Machine, Result, send
from lab.sandbox import TOP, run
from lab.service import ADDRESS, CLUSTER, STATE
from lab.waiting import wait_until
from lab.web import request
from long.sabotage.sites import CONFIG, DAY, START_OF_RUN, ignore_member_clocks

KEY_FILE = "/root/recovery.key"
BACKUPS = STATE / CLUSTER
# What a disk image must contain, beyond the packages that every host has.
IMAGE_PATHS = (
    *("/var/lib", "/etc/etcd-warden", "/etc/kubernetes"),
    *("/etc/systemd/system", "/etc/default"),
)
ETCD_FLAGS = {"heartbeat-interval": "200", "election-timeout": "1000", "unsafe-no-fsync": "true"}
KUBECTL = """#!/bin/sh
echo '{"items": [{"data": {"a": "Yg=="}}]}'
"""
# The lab's systemctl is slow to start, and has nothing to say to these frequent calls.
SYSTEMCTL = """#!/bin/sh
case $* in show-environment | daemon-reload | "show "*" *.service") exit ;; esac
exec /usr/local/bin/systemctl "$@"
"""
QUIET_TIME = 0.35  # longer than the clock's slices, in which the daemon notices skipped time


class World:
    def __init__(self, installation: Installation, uses_real_rclone: bool) -> None:
        credentials.create()
        self.installation = installation
        self.installer = INSTALLERS[installation.installer]
        self.is_kubernetes = installation.installer == "kubeadm"
        self.rclone = None if uses_real_rclone else Path(__file__).with_name("rclone").read_text()
        self.share = Disk(TOP / "share").path
        self.destination = self.share / CLUSTER
        self.recovery_key = ""  # the file in the operator's safe
        self.hosts: list[Host] = []
        self.numbers = itertools.count(1)
        self.skipped = DAY - (int(time.time()) - START_OF_RUN) % DAY

    def now(self) -> float:
        return time.time() + self.skipped

    def skip(self, seconds: int) -> None:
        """Lets time pass for etcd-warden, and waits until the daemons have done what was due."""
        self.skipped += seconds
        for host in self.hosts:
            host.clock.skip(seconds)
        self.await_quiet()

    def await_quiet(self) -> None:
        """Waits until no daemon runs a tool or a job, which the next skip would time out."""

        def is_quiet() -> bool:
            before = [host.read_activity() for host in self.hosts]
            time.sleep(QUIET_TIME)
            return None not in before and before == [host.read_activity() for host in self.hosts]

        wait_until(is_quiet, START_LIMIT, "the daemons are idle", interval=0.01)


class Host:
    """Every etcd host has the same address, as a clone would, so each has a network of its own."""

    def __init__(self, world: World, name: str, number: int = FIRST_HOST) -> None:
        self.world = world
        self.name = name
        self.machine: Machine = sandbox.boot(f"h{next(world.numbers)}-{name}"[:15], number)
        run("ip", "link", "set", self.machine.name, "nomaster")
        self.machine.must("hostname", name)
        self.machine.write("/etc/hosts", f"127.0.0.1 localhost\n{self.machine.address} {name}\n")
        self.machine.must("mount", "--mkdir", "--bind", world.share, SHARE)
        sandbox.install_program(self.machine, "etcd-warden")
        self.machine.write("/usr/local/bin/kubectl", KUBECTL, 0o755)
        self.machine.write("/usr/local/sbin/systemctl", SYSTEMCTL, 0o755)
        if world.rclone:
            self.machine.write("/usr/local/bin/rclone", world.rclone, 0o755)
        self.clock = Clock(self.machine)
        self.clock.skip(world.skipped)
        self._daemon: int | None = None
        world.hosts.append(self)

    def __str__(self) -> str:
        return self.name

    def join_network(self) -> None:
        run("ip", "link", "set", self.machine.name, "master", sandbox.BRIDGE)

    def destroy(self) -> None:
        self.world.hosts.remove(self)
        run("ip", "link", "delete", self.machine.name)
        send(self.machine.pid, signal.SIGKILL)
        process = Path(f"/proc/{self.machine.pid}")
        wait_until(lambda: not process.exists(), START_LIMIT, f"{self} is off", interval=0.02)
        shutil.rmtree(TOP / "machines" / self.machine.name)

    def install_etcd(self) -> None:
        installation = self.world.installation
        # kubeadm calls the member after its node.
        name = self.name if self.world.is_kubernetes else "member"
        peer_url = installation.peer_url(FIRST_HOST)
        node = Node(
            *(self.machine, name, installation.version, installation.tls, peer_url),
            *(f"{name}={peer_url}", "new", "etcd-cluster", ETCD_FLAGS),
        )
        self.world.installer.install(node)
        self.world.installer.configure(node)

    def prepare_for_recovery(self) -> None:
        """Installs what the manual asks for on a replacement host."""
        if not self.world.is_kubernetes:
            self.install_etcd()
            return
        for name, path in self.world.installer.programs.items():
            sandbox.install_program(self.machine, name, path)
        self.world.installer.write_kubelet(self.machine)

    def connect(self) -> EtcdClient:
        tls = credentials.client_context() if self.world.installation.tls else None
        client = EtcdClient("127.0.0.1", tls, None, self.machine.network)
        wait_until(client.revision, START_LIMIT, f"etcd responds on {self}")
        return client

    def start_etcd(self) -> None:
        self.world.installer.start(self.machine)

    def stop_etcd(self) -> None:
        self.machine.must("systemctl", "stop", self.world.installer.unit)

    def erase_etcd(self) -> None:
        self.stop_etcd()
        shutil.rmtree(self.machine.path(self.world.installer.data_dir / "member"))

    def run(self, *arguments: str) -> Result:
        """Runs etcd-warden in a directory that has the saved recovery.key."""
        self.machine.write(KEY_FILE, self.world.recovery_key, 0o600)
        return self.machine.run("env", "--chdir=/root", "etcd-warden", *arguments)

    def must(self, *arguments: str) -> str:
        self.machine.write(KEY_FILE, self.world.recovery_key, 0o600)
        return self.machine.must("env", "--chdir=/root", "etcd-warden", *arguments)

    def init(self, *flags: str) -> bool:
        """Returns whether `init` wrote a configuration. Its final checks do not count."""
        self.run("init", *flags)
        if not self.machine.path(CONFIG).exists():
            return False
        self.edit_config(ignore_member_clocks)
        return True

    def edit_config(self, edit: Callable[[Any], object]) -> None:
        config = yaml.safe_load(self.machine.path(CONFIG).read_text())
        edit(config["clusters"][0])
        self.machine.path(CONFIG).write_text(yaml.safe_dump(config))

    def _list_units(self) -> list[str]:
        units = self.machine.path("/etc/systemd/system")
        return [
            name
            for name in ("etcd-warden-files", "etcd-warden")
            if (units / f"{name}.service").exists()
        ]

    def start_daemon(self) -> None:
        self.machine.must("systemctl", "enable", "--now", *self._list_units())
        wait_until(lambda: self.get("/-/healthy"), START_LIMIT, f"the daemon starts on {self}")
        self._daemon = self.machine.find("etcd-warden", "serve")

    def stop_daemon(self) -> None:
        self.machine.must("systemctl", "stop", *self._list_units())
        self._daemon = None

    @property
    def has_daemon(self) -> bool:
        return self._daemon is not None

    def get(self, path: str) -> Any:
        with self.machine.network():
            return request(f"http://{ADDRESS}{path}", timeout=START_LIMIT)

    def read_activity(self) -> str | None:
        """None while the daemon is busy. The value changes whenever one of its tools exits."""
        if not self._daemon:
            return ""
        process = Path(f"/proc/{self._daemon}")
        jobs = sorted(self.machine.path(BACKUPS).glob("jobs/*.json"))[-2:]
        with suppress(OSError):  # a thread has ended
            has_child = any(each.read_text() for each in process.glob("task/*/children"))
            if has_child or any(re.search('"(queued|running)"', it.read_text()) for it in jobs):
                return None
            page_faults_of_children = 8
            return (
                (process / "stat").read_text().rpartition(")")[2].split()[page_faults_of_children]
            )
        return None

    def has_uploaded(self, revision: int, time: float) -> bool:
        """Whether the destination has this host's archive up to this point, and its backups."""
        local, remote = self.machine.path(BACKUPS), self.world.destination
        chains = {each.name.split(".")[0] for each in local.glob("archive/**/2*.json")}
        backups = sorted(local.glob("2*.json"))
        if not chains or not backups or not (remote / backups[-1].name).exists():
            return False
        records = remote.glob(f"archive/{max(chains)}.{revision:020}-*.json")
        return any(int(each.name.split("-")[-2]) >= time * 1000 for each in records)

    def save_image(self) -> Path:
        """Takes a snapshot of the disk while the host is running."""
        image = TOP / f"image-{next(self.world.numbers)}"
        image.mkdir()
        paths = [each for each in IMAGE_PATHS if self.machine.path(each).exists()]
        servers = [self._daemon, self.world.installer.pid(self.machine)]
        for pid in filter(None, servers):
            send(pid, signal.SIGSTOP)
        self.machine.must("cp", "-a", "--parents", "--sparse=always", *paths, image)
        for pid in filter(None, servers):
            send(pid, signal.SIGCONT)
        return image

    def boot_image(self, image: Path) -> None:
        self.machine.shell(
            f"rm -rf /var/lib/* /etc/etcd-warden /etc/kubernetes; cp -a {image}/* /; rm -r {image}"
        )
        self.start_etcd()
        self.connect()
        self.start_daemon()

"""etcd members, each on its own host, and an operator's manual repairs."""

import json
import shutil
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from lab import aging, credentials, sandbox
from lab.disk import Disk
from lab.gateway import LONG_TIMEOUT, EtcdClient, EtcdError
from lab.installation import FIRST_HOST, Installation
from lab.installers import INSTALLERS
from lab.installers.base import Node
from lab.machine import START_LIMIT
from lab.process import Process
from lab.sandbox import BIN, LOGS, TOP, run
from lab.waiting import wait_until

TOKEN = aging.TOKEN


class Member:
    def __init__(self, cluster: Cluster, name: str, host_number: int) -> None:
        self._cluster = cluster
        self._installer = cluster.installer
        self.name = name
        self.disk = Disk(TOP / name)
        self.machine = sandbox.boot(name, host_number, self.disk.path)
        self.data = self.disk.path / self._installer.data_dir.relative_to("/var/lib")
        self.database = self.data / "member" / "snap" / "db"
        self.client_url = self._installer.client_url(self.machine, cluster.installation.tls)
        self.peer_url = cluster.installation.peer_url(host_number)
        self.flags: dict[str, str] = {}  # only for this member
        self.id = 0
        self.is_damaged = False  # a fault has changed or deleted its data

    def __repr__(self) -> str:
        return self.name

    def connect(self) -> EtcdClient:
        host, port = self._installer.gateway_address(self.machine)
        network = self.machine.network if host == "127.0.0.1" else nullcontext
        return EtcdClient(host, self._cluster.tls, self._cluster.password, network, port)

    def _node(self, initial_cluster: str, state: str) -> Node:
        installation = self._cluster.installation
        return Node(
            *(self.machine, self.name, installation.version, installation.tls, self.peer_url),
            *(initial_cluster, state, TOKEN, self._cluster.flags | self.flags),
            exposes_metrics=installation.runs_as != "service",
        )

    def install(self, initial_cluster: str, state: str) -> None:
        self._installer.install(self._node(initial_cluster, state))
        self.configure(initial_cluster, state)

    def configure(self, initial_cluster: str, state: str) -> None:
        self._installer.configure(self._node(initial_cluster, state))

    def pid(self) -> int | None:
        return self._installer.pid(self.machine)

    def start(self) -> None:
        self._installer.start(self.machine)

    def stop(self) -> None:
        self._installer.stop(self.machine)

    def kill(self) -> None:
        self._installer.kill(self.machine)

    def erase(self) -> None:
        self.kill()
        shutil.rmtree(self.data / "member", ignore_errors=True)

    def put_data(self, source: Path) -> None:
        """Stops etcd, and gives it a copy of the data directory `source`."""
        self.erase()
        self.data.mkdir(mode=0o700, parents=True, exist_ok=True)
        run("cp", "-a", "--sparse=always", source / "member", self.data)
        owner = sandbox.ACCOUNTS[self._installer.user]
        run("chown", "-R", f"{owner}:{owner}", self.data)


class Cluster:
    def __init__(
        self,
        installation: Installation,
        flags: dict[str, str],
        prefix: str = "m",
        first_host: int = FIRST_HOST,
    ) -> None:
        self.installation = installation
        self.installer = INSTALLERS[installation.installer]
        self.tls = credentials.client_context() if installation.tls else None
        self.password: str | None = None
        self.flags = {
            # Few heartbeats save CPU time, and a busy host causes no elections.
            "heartbeat-interval": "400",
            "election-timeout": "2000",
            "max-txn-ops": "1000",
            "bcrypt-cost": "4",
            **flags,
        }
        self.members = [
            Member(self, f"{prefix}{number + 1}", first_host + number)
            for number in range(installation.members)
        ]
        self.initial_cluster = ",".join(f"{each.name}={each.peer_url}" for each in self.members)

    def create(self) -> None:
        old = self.installation.old_cluster()
        for member in self.members:
            if self.installation.is_old:
                member.install(*old.initial_settings(member.name))
                member.put_data(old.directory / member.name)
            else:
                member.install(self.initial_cluster, "new")
        self.start()
        self.secure()
        first = self.members[0]
        watch = [BIN / "etcdctl", *self.client_flags([first]), "watch", "--prefix", "/plain/"]
        Process("watcher", first.machine.in_network(*watch), LOGS / "watcher.log").start()

    def secure(self) -> None:
        """Turns authentication on in a cluster without users, if the installation has it."""
        self.password = None
        if self.installation.auth:
            password = credentials.PASSWORD_FILE.read_text()
            gateway = self.members[0].connect()
            gateway.call("auth/user/add", LONG_TIMEOUT, name="root", password=password)
            gateway.call("auth/role/add", LONG_TIMEOUT, name="root")
            gateway.call("auth/user/grant", LONG_TIMEOUT, user="root", role="root")
            gateway.call("auth/enable", LONG_TIMEOUT)
            self.password = password

    def start(self) -> None:
        for member in self.members:
            member.start()
        for member in self.members:
            wait_until(member.connect().revision, START_LIMIT, f"{member.name} answers")

    def kill(self) -> None:
        for member in self.members:
            member.kill()

    def ask(self, path: str, **request: Any) -> Any:
        """Sends the request to one undamaged member after the other, until one accepts it."""
        errors = []
        for member in self.members:
            try:
                if not member.is_damaged:
                    return member.connect().call(path, **request)
            except EtcdError as error:
                errors.append(f"{member.name}: {error}")
        raise EtcdError("; ".join(errors))

    def insist(self, path: str, **request: Any) -> Any:
        return wait_until(
            lambda: [self.ask(path, **request)], START_LIMIT, f"etcd accepts {path}", interval=0.5
        )[0]

    def revision(self) -> int:
        return int(self.insist("kv/range", key="AA==")["header"]["revision"])

    def listed(self) -> dict[Member, Any]:
        """The entries of the member list. Also updates the ids of the members."""
        by_url = {each["peerURLs"][0]: each for each in self.ask("cluster/member/list")["members"]}
        found = {each: by_url[each.peer_url] for each in self.members if each.peer_url in by_url}
        for member, entry in found.items():
            member.id = int(entry["ID"])
        return found

    def leader_first(self) -> list[Member]:
        wait_until(self.listed, START_LIMIT, "etcd lists its members")
        leader = int(self.insist("maintenance/status").get("leader", 0))
        return sorted(self.members, key=lambda member: member.id != leader)

    def alarms(self) -> list[Any]:
        return self.ask("maintenance/alarm").get("alarms", [])

    def disarm(self) -> None:
        for alarm in self.insist("maintenance/alarm").get("alarms", []):
            self.insist("maintenance/alarm", action="DEACTIVATE", **alarm)

    def repair(self) -> None:
        """Starts stopped members, and replaces those that are damaged or have no vote."""
        for member in self.members:
            if member.is_damaged:
                member.kill()
            else:
                member.start()
        self.disarm()
        listed = wait_until(self.listed, START_LIMIT, "etcd lists its members")
        for member in self.members:
            member.is_damaged |= member not in listed or "isLearner" in listed[member]
        damaged = [member for member in self.members if member.is_damaged]
        for member in damaged:
            member.erase()
            self._change_membership(member, is_listed=False)
        for member in damaged:
            self._change_membership(member, is_listed=True)
            peers = ",".join(f"{each.name}={each.peer_url}" for each in self.listed() | {member: 0})
            member.configure(peers, "existing")

            def has_joined(member: Member = member) -> int:
                member.start()  # etcd exits if it asks a peer that does not know the change yet
                return member.connect().revision()

            wait_until(has_joined, START_LIMIT, f"the new {member.name} answers", interval=1)
            member.is_damaged = False
        self.disarm()

    def _change_membership(self, member: Member, is_listed: bool) -> None:
        def is_done() -> bool:
            if (member in self.listed()) == is_listed:
                return True
            if is_listed:
                self.ask("cluster/member/add", peerURLs=[member.peer_url])
            else:
                self.ask("cluster/member/remove", ID=str(member.id))
            return False

        wait_until(is_done, START_LIMIT, f"etcd adds or removes {member.name}", interval=0.5)

    def client_flags(self, members: list[Member]) -> list[str]:
        """The flags with which etcdctl and etcd-warden reach these members."""
        flags = ["--endpoints=" + ",".join(member.client_url for member in members)]
        if self.tls:
            flags += [f"--cacert={credentials.CA}", f"--cert={credentials.CLIENT_CERT}"]
            flags += [f"--key={credentials.CLIENT_KEY}"]
        return flags + ([f"--user=root:{self.password}"] if self.password else [])

    def save_with_etcdctl(self, file: Path) -> int:
        """Saves a snapshot, and returns its revision."""
        source = self.members[0]
        file.unlink(missing_ok=True)
        source.machine.must(BIN / "etcdctl", *self.client_flags([source]), "snapshot", "save", file)
        status = source.machine.must(BIN / "etcdutl", "snapshot", "status", file, "-w=json")
        return json.loads(status)["revision"]

    def restore_with_etcdutl(self, file: Path, token: str) -> None:
        """Replaces the data of all members, and leaves them stopped."""
        self.kill()
        restored = TOP / "restored"
        for member in self.members:
            member.machine.must(
                *(BIN / "etcdutl", "snapshot", "restore", file, f"--name={member.name}"),
                f"--data-dir={restored}",
                f"--initial-cluster={self.initial_cluster}",
                f"--initial-cluster-token={token}",
                f"--initial-advertise-peer-urls={member.peer_url}",
            )
            member.put_data(restored)
            shutil.rmtree(restored)

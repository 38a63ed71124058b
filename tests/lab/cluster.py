"""The members of etcd, each on its own machine, and the repairs that an operator makes by hand."""

import json
import shutil
from pathlib import Path
from typing import Any

from lab import credentials
from lab.disk import Disk
from lab.gateway import LONG_TIMEOUT, PORT, EtcdError, Gateway
from lab.installation import Installation
from lab.machine import START_LIMIT, Machine
from lab.sandbox import BIN, LOGS, TOP
from lab.waiting import wait_until

PEER_PORT = 2380
TOKEN = "campaign"


class Member:
    def __init__(self, cluster: "Cluster", number: int) -> None:
        self._cluster = cluster
        self.name = f"m{number}"
        self.disk = Disk(TOP / self.name)
        self.machine = Machine(self.name, 10 + number)
        self.data = self.disk.path / "data"
        self.database = self.data / "member" / "snap" / "db"
        scheme = "https" if cluster.installation.tls else "http"
        self.client_url = f"{scheme}://{self.machine.address}:{PORT}"
        self.peer_url = f"{scheme}://{self.machine.address}:{PEER_PORT}"
        self.id = 0
        self.is_damaged = False  # a fault has changed or deleted its data

    def __repr__(self) -> str:
        return self.name

    def connect(self) -> Gateway:
        return Gateway(self.machine.address, self._cluster.tls, self._cluster.password)

    def configure(self, initial_cluster: str, state: str) -> None:
        settings = self._cluster.settings | {
            "NAME": self.name,
            "DATA_DIR": self.data,
            "LISTEN_CLIENT_URLS": self.client_url,
            "ADVERTISE_CLIENT_URLS": self.client_url,
            "LISTEN_PEER_URLS": self.peer_url,
            "INITIAL_ADVERTISE_PEER_URLS": self.peer_url,
            "INITIAL_CLUSTER": initial_cluster,
            "INITIAL_CLUSTER_STATE": state,
        }
        file = self.machine.units / "etcd.conf"
        file.write_text("".join(f"ETCD_{name}={value}\n" for name, value in settings.items()))
        pattern = "*.conf" if self._cluster.installation.unit == "wildcard" else file.name
        (self.machine.units / "etcd.service").write_text(
            "[Service]\n"
            "Environment=ETCD_DATA_DIR=/var/lib/etcd/default\n"  # as in Debian's package
            f"EnvironmentFile={file.with_name(pattern)}\n"
            f"ExecStart={BIN / 'etcd'}\n"
            f"StandardOutput=append:{LOGS / self.name}.log\n"
        )

    def pid(self) -> int | None:
        return self.machine.find("etcd")

    def start(self) -> None:
        self.machine.must("systemctl", "start", "etcd")

    def kill(self) -> None:
        self.machine.kill("etcd")

    def erase(self) -> None:
        self.kill()
        shutil.rmtree(self.data, ignore_errors=True)


class Cluster:
    def __init__(self, installation: Installation, settings: dict[str, str]) -> None:
        self.installation = installation
        self.tls = credentials.client_context() if installation.tls else None
        self.password: str | None = None
        self.settings: dict[str, Any] = {
            "INITIAL_CLUSTER_TOKEN": TOKEN,
            # Few heartbeats save processor time, and a busy machine causes no elections.
            "HEARTBEAT_INTERVAL": 400,
            "ELECTION_TIMEOUT": 2000,
            "MAX_TXN_OPS": 1000,
            "BCRYPT_COST": 4,
            **settings,
        }
        for role in ("", "PEER_") if installation.tls else ():
            self.settings |= {
                f"{role}CERT_FILE": credentials.SERVER_CERT,
                f"{role}KEY_FILE": credentials.SERVER_KEY,
                f"{role}TRUSTED_CA_FILE": credentials.CA,
                f"{role}CLIENT_CERT_AUTH": "true",
            }
        self.members = [Member(self, number + 1) for number in range(installation.members)]
        self.initial_cluster = ",".join(f"{each.name}={each.peer_url}" for each in self.members)

    def create(self) -> None:
        for member in self.members:
            member.configure(self.initial_cluster, "new")
        self.start()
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
                member.start()  # etcd ends if it asks a peer that does not know the change yet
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
        source.machine.must("etcdctl", *self.client_flags([source]), "snapshot", "save", file)
        status = source.machine.must("etcdutl", "snapshot", "status", file, "--write-out=json")
        return json.loads(status)["revision"]

    def restore_with_etcdutl(self, file: Path, token: str) -> None:
        """Replaces the data of all members, and leaves them stopped."""
        self.kill()
        for member in self.members:
            member.erase()
            member.machine.must(
                *("etcdutl", "snapshot", "restore", file, f"--name={member.name}"),
                f"--data-dir={member.data}",
                f"--initial-cluster={self.initial_cluster}",
                f"--initial-cluster-token={token}",
                f"--initial-advertise-peer-urls={member.peer_url}",
            )

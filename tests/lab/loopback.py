"""The quickstart's cluster and daemon on loopback, with the additions that only tests need."""

import base64
import json
import os
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from lab import etcd, warden
from lab.certificates import Certificates
from lab.etcd import START_TIMEOUT, Ports
from lab.process import environment
from lab.release import INSTALLED, Release
from lab.waiting import wait_until
from lab.web import Response, request

# Flags for every member; the flags of a cluster override them. tests/run sets the variable.
COMMON_FLAGS = os.environ.get("LAB_ETCD_FLAGS", "").split()


class EtcdMember(etcd.EtcdMember):
    def __init__(
        self, cluster: etcd.EtcdCluster, name: str, ports: Ports, flags: Sequence[str]
    ) -> None:
        # The passwords are thrown away, and the default cost makes each login slow.
        super().__init__(cluster, name, ports, ["--bcrypt-cost=4", *COMMON_FLAGS, *flags])

    def change_release(self, release: Release) -> None:
        """Restarts the member with that version's server."""
        self.kill()
        self.argv[0] = release.server
        self.start()


class EtcdCluster(etcd.EtcdCluster):
    """`added` are the members that joined later, or were only announced so far."""

    member_type = EtcdMember
    members: list[EtcdMember]

    def __init__(
        self,
        directory: Path,
        ports: Sequence[Ports],
        certificates: Certificates | None = None,
        flags: Sequence[str] = (),
        release: Release = INSTALLED,
    ) -> None:
        super().__init__(directory, ports, certificates, flags, release)
        self.user: str | None = None  # "name:password", once authentication is enabled
        self.added: list[EtcdMember] = []

    @property
    def every_member(self) -> list[EtcdMember]:
        return [*self.members, *self.added]

    def client_flags(self, endpoints: Sequence[str] | None = None) -> list[str]:
        return super().client_flags(endpoints) + ([f"--user={self.user}"] if self.user else [])

    def add_member(self, name: str, ports: Ports, learner: bool = False) -> EtcdMember:
        """Announces one more member, which joins when it is started; start it before the next."""
        member = EtcdMember(self, name, ports, ["--initial-cluster-state=existing"])
        role = ["--learner"] if learner else []
        arguments = ["member", "add", name, f"--peer-urls={member.peer_url}", *role]
        # etcd refuses until all members have been connected for five seconds.
        wait_until(
            lambda: self.etcdctl(*arguments), START_TIMEOUT, f"{name} is added", self.members, 0.5
        )
        known = [*self.members, *self.added, member]
        topology = ",".join(f"{each.name}={each.peer_url}" for each in known)
        member.argv.append(f"--initial-cluster={topology}")
        self.added.append(member)
        return member

    def restore(self, snapshot: Path, members: Sequence[EtcdMember] | None = None) -> None:
        """Gives these members, or all, the data of a snapshot, before the first start."""
        for member in members or self.members:
            self.release.snapshot(
                "restore", snapshot,
                f"--name={member.name}",
                f"--data-dir={member.data}",
                f"--initial-cluster={self._topology}",
                f"--initial-cluster-token={self._token}",
                f"--initial-advertise-peer-urls={member.peer_url}",
                timeout=300,
            )  # fmt: skip


class Command(warden.Command):
    def run_binary(
        self, *arguments: str | bytes | Path, timeout: float = 60.0
    ) -> subprocess.CompletedProcess[bytes]:
        """Like `run`, for arguments or output that are not text."""
        command = [str(self.binary), *arguments]
        return subprocess.run(
            command, capture_output=True, timeout=timeout, env=environment(), check=False
        )


class Warden(warden.Warden):
    def post_webhook(
        self, body: bytes | Mapping[str, Any], token: str | None = None, timeout: float = 30
    ) -> Response:
        headers = {"Content-Type": "application/json"}
        if token is not None:
            headers["Authorization"] = f"Bearer {token}"
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        return request(f"{self.url}/api/v1/alerts/webhook", "POST", data, headers, timeout)


def basic_auth(user: str, password: str) -> dict[str, str]:
    """The header for HTTP basic authentication."""
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}

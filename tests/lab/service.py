"""One etcd-warden on its machine: the daemon, its commands, and its pages."""

import json
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from lab import credentials
from lab.clock import Clock
from lab.cluster import Cluster
from lab.destination import Destination
from lab.disk import Disk, make_private
from lab.exposition import Page
from lab.machine import START_LIMIT, Job, Machine, Result
from lab.sandbox import LOGS, SERVICE_USER, TOP
from lab.waiting import LabError, wait_until
from lab.web import Response, request

PORT = 12379
PAGE_LIMIT = 30
AS_SERVICE_USER = (
    "setpriv",
    f"--reuid={SERVICE_USER}",
    f"--regid={SERVICE_USER}",
    "--clear-groups",
)


def format_time(moment: float) -> str:
    return datetime.fromtimestamp(moment, UTC).isoformat(timespec="milliseconds")[:-6] + "Z"


def parse_time(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


class Warden:
    def __init__(self, number: int, cluster: Cluster, destination: Destination) -> None:
        self._cluster = cluster
        self._destination = destination
        self._is_image = cluster.installation.runs_as == "image"
        self.name = f"w{number}"
        self.disk = Disk(TOP / self.name, SERVICE_USER)
        self.directory = self.disk.path / "backups"
        make_private(self.directory, SERVICE_USER)
        self.clock = Clock(TOP / f"{self.name}.clock")
        self.machine = Machine(self.name, 20 + number)
        if self._is_image:
            # The image has nothing below /var, and only /tmp and its volume are writable.
            self.machine.must("mount", "-t", "tmpfs", "-o", "ro", "image", "/var")
        self.target = f"{self.machine.address}:{PORT}"
        self.config = self.write_config(self.name, self.directory)

    def __repr__(self) -> str:
        return self.name

    def write_config(self, name: str, directory: Path) -> Path:
        installation = self._cluster.installation
        backup: dict[str, Any] = {
            "directory": str(directory),
            "schedules": [{"every": installation.backup_every}],
            "archive": {"merge_after": "2s"},
            "destinations": [self._destination.config],
        }
        cluster: dict[str, Any] = {
            "name": "prod",
            "endpoints": [member.client_url for member in self._cluster.members],
            "backup": backup,
        }
        if installation.wardens > 1:
            backup["lock"] = {"ttl": "10s"}
        if installation.signed:
            backup["manifest_key_file"] = str(credentials.MANIFEST_KEYS)
        if installation.tls:
            cluster["tls"] = {
                "ca_file": str(credentials.CA),
                "cert_file": str(credentials.CLIENT_CERT),
                "key_file": str(credentials.CLIENT_KEY),
            }
        if installation.auth:
            cluster["auth"] = {"username": "root", "password_file": str(credentials.PASSWORD_FILE)}
        file = TOP / f"{name}.yaml"
        file.write_text(json.dumps({"clusters": [cluster]}, indent=1))
        return file

    def _program(self, as_root: bool) -> list[str | Path]:
        user = () if as_root else AS_SERVICE_USER
        return [*user, "env", "--chdir=/tmp", *self.clock.environment(), "etcd-warden"]

    def pid(self) -> int | None:
        return self.machine.find("etcd-warden", "serve")

    def start(self) -> None:
        if self.pid():
            return
        flags = [f"--config.file={self.config}", f"--web.listen-address={self.target}"]
        self.machine.spawn(LOGS / f"{self.name}.log", *self._program(False), "serve", *flags)
        wait_until(
            lambda: self._get("/-/ready"), START_LIMIT, f"the daemon of {self.name} is ready"
        )

    def kill(self) -> None:
        self.machine.kill("etcd-warden", "serve")

    def begin(self, *arguments: str | Path, config: Path | None = None) -> Job:
        """Starts a command: as root next to the service, and as the only user of the image."""
        program = self._program(as_root=not self._is_image)
        return self.machine.begin(*program, *arguments, f"--config.file={config or self.config}")

    def run(self, *arguments: str | Path, config: Path | None = None) -> Result:
        return self.begin(*arguments, config=config).finish()

    def _get(self, path: str) -> Response:
        answer = request(f"http://{self.target}{path}", timeout=PAGE_LIMIT)
        if answer.status != 200:
            raise LabError(f"{path} of {self.name} answers {answer.status}: {answer.text[:200]}")
        return answer

    def page(self) -> Any:
        """The JSON of the status page for the cluster."""
        return self._get("/api/v1/status").json()["clusters"][0]

    def metrics(self) -> Page:
        return Page(self._get("/metrics").text)

"""An installed etcd-warden: `init` sets it up, and the daemon runs with the files of `init`."""

import json
import shutil
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import yaml

from lab import credentials, sandbox
from lab.clock import Clock
from lab.cluster import Cluster
from lab.destination import Destination
from lab.disk import Disk
from lab.exposition import Page
from lab.machine import COMMAND_LIMIT, START_LIMIT, Machine, Result
from lab.sandbox import LOGS, SERVICE_USER, TOP
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from lab.web import Response, request

ADDRESS = "127.0.0.1:12379"
CLUSTER = "prod"
PAGE_LIMIT = 30
FIRST_HOST = 21
STATE = Path("/var/lib/etcd-warden")
VOLUME = Path("/mnt/volume")  # of the image

Edit = Callable[[dict[str, Any]], None]  # changes the cluster's section of the configuration


def format_time(moment: float) -> str:
    return datetime.fromtimestamp(moment, UTC).isoformat(timespec="milliseconds")[:-6] + "Z"


def parse_time(text: str) -> float:
    return datetime.fromisoformat(text).timestamp()


def _tune(section: dict[str, Any]) -> None:
    section["backup"]["schedules"] = [{"every": "45s"}]
    section["backup"]["archive"]["merge_after"] = "2s"


def _add_lock(section: dict[str, Any]) -> None:
    section["backup"]["lock"] = {"ttl": "10s"}


class Warden:
    def __init__(self, name: str, rank: int, cluster: Cluster, destination: Destination) -> None:
        """The service of `rank` 0 runs on the machine of the first member, and so on."""
        self._cluster = cluster
        self._destination = destination
        runs_as = cluster.installation.runs_as
        self._is_image = runs_as == "image"
        self.name = name
        self.member = cluster.members[rank] if runs_as == "service" else None
        self.machine = self.member.machine if self.member else sandbox.boot(name, FIRST_HOST + rank)
        self.disk = Disk(TOP / name, SERVICE_USER)
        self.disk.path.chmod(0o700)
        self.directory = self.disk.path / ("backups" if self._is_image else "") / CLUSTER
        self.files = VOLUME if self._is_image else Path("/etc/etcd-warden")  # on the machine
        self.config = self.files / "etcd-warden.yaml"
        self.clock = Clock(self.machine)
        self.terminal = Terminal(self.machine, self.config if self._is_image else None)
        destination.mount(self.machine)
        self.machine.must(
            "mount", "--mkdir", "--bind", self.disk.path, VOLUME if self._is_image else STATE
        )
        if self._is_image:
            # The image has nothing below /var, and only /tmp and its volumes are writable.
            self.machine.must("mount", "-t", "tmpfs", "-o", "ro", "image", "/var")
            shutil.chown(destination.directory.parent, SERVICE_USER)
        elif not self.member:
            sandbox.install_program(self.machine, "etcd")  # for drills

    def __repr__(self) -> str:
        return self.name

    def set_up(self, *edits: Edit, like: Warden | None = None) -> Result:
        """Runs `init`. With `like`, it shares that etcd-warden's manifest signing key."""
        cluster, installation = self._cluster, self._cluster.installation
        if like:
            key = self.files / "manifest.key"
            self.machine.write(key, like.machine.path(like.files / key.name).read_text(), 0o640)
            shutil.chown(self.machine.path(key), group=SERVICE_USER)
        flags = [f"--cluster={CLUSTER}", *self._destination.init_flags]
        flags += [f"--directory={VOLUME}"] * self._is_image
        # On a member's host, `init` must discover etcd and its certificates.
        connection = cluster.client_flags(cluster.members[:1] if self.member else cluster.members)
        login = [each for each in connection if each.startswith("--user")]
        result = self.run("init", *flags, *(login if self.member else connection))
        if not self.machine.path(self.config).exists():
            if self.member:
                self.run("init", *flags, *connection)
            if not self.machine.path(self.config).exists():
                return result
        edits += (_tune,) * installation.is_tuned + (_add_lock,) * (installation.wardens > 1)
        if edits:
            self.write_config(self.machine, self.config, *edits)
        return result

    def write_config(self, machine: Machine, file: Path, *edits: Edit) -> None:
        config = yaml.safe_load(self.machine.path(self.config).read_text())
        for edit in edits:
            edit(config["clusters"][0])
        machine.path(file).write_text(json.dumps(config, indent=1))

    def copy_config(self, machine: Machine, backups: Path) -> Path:
        """Gives a machine a copy of the configuration and its keys, with another directory."""
        kept = Path("/tmp/kept")
        shutil.rmtree(machine.path(kept), ignore_errors=True)
        machine.path(kept).mkdir()
        for file in self.machine.path(self.files).iterdir():
            if file.is_file():
                sandbox.run("cp", "-a", file, machine.path(kept))

        def move(section: dict[str, Any]) -> None:
            section["backup"]["directory"] = str(backups)
            if "tls" in section:
                files = (credentials.CA, credentials.CLIENT_CERT, credentials.CLIENT_KEY)
                names = ("ca_file", "cert_file", "key_file")
                section["tls"] = dict(zip(names, map(str, files), strict=True))

        self.write_config(machine, kept / self.config.name, move)
        return kept / self.config.name

    def pid(self) -> int | None:
        return self.machine.find("etcd-warden", "serve")

    def start(self) -> None:
        if self.pid():
            return
        if self._is_image:
            serve = ["serve", f"--config.file={self.config}", f"--web.listen-address={ADDRESS}"]
            log = LOGS / f"{self.name}-warden.log"
            self.machine.spawn(log, *self.terminal.prefix, "etcd-warden", *serve)
        else:
            self.machine.must("systemctl", "enable", "--now", "etcd-warden")
        wait_until(
            lambda: self._get("/-/ready"), START_LIMIT, f"the daemon of {self.name} is ready"
        )

    def kill(self) -> None:
        self.machine.kill("etcd-warden", "serve")

    def run(self, *arguments: str | Path, limit: float = COMMAND_LIMIT) -> Result:
        return self.terminal.run(*arguments, limit=limit)

    def _get(self, path: str) -> Response:
        with self.machine.network():
            response = request(f"http://{ADDRESS}{path}", timeout=PAGE_LIMIT)
        if response.status != 200:
            raise LabError(
                f"{path} of {self.name} answers {response.status}: {response.text[:200]}"
            )
        return response

    def page(self) -> Any:
        """The JSON of the status page for the cluster."""
        return self._get("/api/v1/status").json()["clusters"][0]

    def metrics(self) -> Page:
        return Page(self._get("/metrics").text)

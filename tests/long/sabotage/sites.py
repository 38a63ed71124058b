"""A cluster with a writing client and an installed etcd-warden, on which time passes in steps."""

import json
import re
import shutil
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

import yaml
from integration.harness.payload import alert, notification

from lab import credentials
from lab.cluster import Cluster
from lab.destination import SHARE, Destination
from lab.exposition import Page
from lab.installation import Installation
from lab.machine import START_LIMIT, Machine, Result
from lab.sandbox import TOP
from lab.service import ADDRESS, CLUSTER, Edit, Warden
from lab.waiting import LabError, wait_until
from lab.web import Response, request
from lab.witness import Witness
from long.sabotage.alerts import Scrape
from long.sabotage.node_files import NodeFiles

MINUTE, HOUR, DAY = 60, 3600, 86400
# Schedules are aligned to the epoch, so every run starts at the same time of day.
START_OF_RUN = 2 * HOUR + 5 * MINUTE
UPLOAD_TIME = 20  # twice the archive's upload interval
WRITES_PER_SECOND = 1.5
PATIENCE, LIMIT = 60, 600  # seconds for a request and for a command, on a busy host
QUIET_TIME = 1.0  # longer than the daemon's polling intervals
SAVED_KEY = TOP / "safe" / "recovery.key"
BUCKET = "s3://copies/prod"
CONFIG = "/etc/etcd-warden/etcd-warden.yaml"


def ignore_member_clocks(cluster: Any) -> None:
    """etcd's clock cannot be shifted, and its metrics endpoint would give that away."""
    cluster["member_metrics"] = {"enabled": False}


def _read_stat(pid: int) -> list[str]:
    """The fields of /proc/PID/stat from the state on."""
    return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def _is_quiet(pid: int) -> bool:
    """Whether the process has no child for a while. One that has ended leaves page faults."""
    faults_of_children = 8
    before = _read_stat(pid)[faults_of_children]
    time.sleep(QUIET_TIME)
    has_child = any(each.read_text() for each in Path(f"/proc/{pid}/task").glob("*/children"))
    return not has_child and _read_stat(pid)[faults_of_children] == before


def _is_catching_up(page: Page | None) -> bool:
    if not page or not page.value("archive_copy_up"):
        return False
    names = ("archive_covered", "destination_restorable")
    local, offsite = (page.value(f"{name}_timestamp_seconds") for name in names)
    return bool(local and offsite) and local - offsite > 5 * MINUTE


class Site:
    """An installation from `init`, with an encrypted destination."""

    has_daemon = has_backups = True

    def __init__(self, installation: Installation) -> None:
        credentials.create()
        self.installation = installation
        self.destination = Destination(installation)
        self.cluster = Cluster(installation, {"unsafe-no-fsync": "true"})
        self.cluster.create()
        self.member = self.cluster.members[0]
        self.host: Machine = self.member.machine
        self.warden = Warden("w1", 0, self.cluster, self.destination)
        self.shell = self.host  # where the daemon and the commands run
        self.node = NodeFiles(self.host) if installation.installer == "kubeadm" else None
        self.witnesses: list[Witness] = []
        self.scrapes: list[Scrape] = []
        self.login: dict[str, str] = {}
        self.token = ""
        self._pauses = ExitStack()
        self._skips: list[tuple[float, int]] = []
        self._skip(DAY - (int(time.time()) - START_OF_RUN) % DAY)
        SAVED_KEY.parent.mkdir()

    def start(self) -> None:
        self.start_client()
        self.install()
        self.restart()
        wait_until(self._is_protected, 2 * START_LIMIT, "the first backup is copied", interval=1)
        self.await_quiet()
        self.scrape()

    def _is_protected(self) -> bool:
        # The daemon collects sealed files every ten seconds, which can be after its first drill.
        if self.node and not self.destination.files("files/*"):
            return False
        names = ("backup_copy_stored", "archive_copy_up", "drill_last_result")
        return not self.has_backups or self._are_set(*names)

    def _are_set(self, *metrics: str) -> bool:
        text = self.get("/metrics").text
        return all(re.search(rf"\netcdwarden_{name}{{.*}} [1-9]", text) for name in metrics)

    def storage_variables(self) -> list[str]:
        is_bucket = self.destination.kind == "s3"
        return [*self.destination.variables, "AWS_REGION=us-east-1"] if is_bucket else []

    def init(self) -> Result:
        place = BUCKET if self.destination.kind == "s3" else SHARE
        flags = [f"--cluster={CLUSTER}", f"--destination={place}", "--encrypt"]
        flags += ["--control-plane-files"] * bool(self.node)
        result = self.host.run("env", *self.storage_variables(), "etcd-warden", "init", *flags)
        if self.host.path(CONFIG).exists():
            self.edit(ignore_member_clocks)
            self.token = self.file("etcd-warden.token").read_text().strip()
        return result

    def install(self) -> None:
        # Only the files count: on a busy host, the final health check can time out.
        result = self.init()
        if not self.file("recovery.key").exists():
            raise LabError(f"`init` ends with {result}")
        shutil.move(self.file("recovery.key"), SAVED_KEY)

    def file(self, name: str) -> Path:
        return self.host.path(CONFIG).with_name(name)

    def edit(self, edit: Edit) -> None:
        """Changes the cluster's section of the configuration."""
        self.edit_config(lambda config: edit(config["clusters"][0]))

    def edit_config(self, edit: Callable[[Any], object]) -> None:
        config = yaml.safe_load(self.host.path(CONFIG).read_text())
        edit(config)
        self.host.path(CONFIG).write_text(yaml.safe_dump(config))

    def units(self) -> list[str]:
        return ["etcd-warden-files"] * bool(self.node) + ["etcd-warden"]

    def stop(self) -> None:
        self.host.must("systemctl", "stop", *self.units())

    def restart(self) -> None:
        """As with systemd, a daemon that cannot start is not the caller's error."""
        self.host.run("systemctl", "restart", *self.units())
        self.await_start()

    def await_start(self) -> None:
        wait_until(
            lambda: not self.pid() or self.get("/-/healthy"), START_LIMIT, "a start", (), 0.3
        )

    def pid(self) -> int | None:
        return self.shell.find("etcd-warden", "serve")

    def run(self, *arguments: str | Path) -> Result:
        # A hung daemon would use up the whole timeout.
        is_patient = arguments[0] in ("status", "doctor") and not self._is_hung()
        flags = [f"--command-timeout={PATIENCE}s"] * is_patient
        return self.shell.run("etcd-warden", *arguments, *flags, limit=LIMIT)

    def _is_hung(self) -> bool:
        return bool(pid := self.pid()) and _read_stat(pid)[0] == "T"

    def run_with_key(self, *arguments: str) -> Result:
        """The last argument is the flag that takes the saved recovery key."""
        copy = self.shell.path("/tmp/recovery.key")
        if SAVED_KEY.exists():
            self.shell.write("/tmp/recovery.key", SAVED_KEY.read_text(), 0o600)
        result = self.run(*arguments, "/tmp/recovery.key")
        copy.unlink(missing_ok=True)
        return result

    def saved_destination(self) -> str:
        text = SAVED_KEY.read_text() if SAVED_KEY.exists() else ""
        found = re.search(r"^# destination: (\S+)", text, re.MULTILINE)
        return found[1] if found else f"{SHARE}/{CLUSTER}"

    def get(self, path: str, body: bytes | None = None, **headers: str) -> Response:
        timeout = 1 if self._is_hung() else PATIENCE
        method = "POST" if body else "GET"
        with self.host.network():
            return request(f"http://{ADDRESS}{path}", method, body, self.login | headers, timeout)

    def start_client(self) -> None:
        """Starts a new log, for a cluster whose address, credentials or history has changed."""
        self.witnesses.append(Witness(self.cluster, len(self.witnesses), WRITES_PER_SECOND))
        self.witnesses[-1].start()
        self._is_writing = True

    def stop_client(self) -> None:
        if self._is_writing:
            self._pauses.enter_context(self.witnesses[-1].paused())
        self._is_writing = False

    def _skip(self, seconds: int) -> None:
        self.warden.clock.skip(seconds)
        self._skips.append((time.time(), self.warden.clock.skipped))

    def true_time(self, real: float | None = None) -> float:
        """The time of a correct clock in the scenario, now or at a time in the client's log."""
        real = real or time.time()
        return real + max(skipped for since, skipped in self._skips if since <= real)

    def await_quiet(self) -> None:
        """Waits until the daemon runs no tool and no backup, which a skip would time out."""
        end = time.monotonic() + START_LIMIT
        while time.monotonic() < end:
            with suppress(OSError):  # a thread or the daemon has ended
                if not (pid := self.pid()) or self._is_hung():
                    time.sleep(QUIET_TIME)  # for the client's writes
                    return
                if _is_quiet(pid) and not self._are_set("backup_in_progress"):
                    return

    def scrape(self) -> None:
        """Does what Alertmanager and Prometheus do all the time."""
        page, heartbeat = None, json.dumps(notification(alert("Watchdog"))).encode()
        with suppress(OSError):
            if self.token:
                token = f"Bearer {self.token}"
                self.get("/api/v1/alerts/webhook", heartbeat, Authorization=token)
            response = self.get("/metrics")
            page = Page(response.text) if response.status == 200 else None
        self.scrapes.append(Scrape(self.true_time(), page))

    def step(self, seconds: int) -> None:
        """Lets the daemon do what is due after this time, and then upload the latest writes."""
        for each in (seconds - UPLOAD_TIME, UPLOAD_TIME):
            self._skip(each)
            self.await_quiet()
        self.scrape()
        # The off-site recovery point is shown up to two minutes late. A scrape from that moment
        # would stand for the whole next step.
        for _ in range(3):
            if not _is_catching_up(self.scrapes[-1].page):
                return
            self.scrapes.pop()
            self._skip(MINUTE)
            self.await_quiet()
            self.scrape()


class Exporter(Site):
    """Monitoring only."""

    has_backups = False

    def install(self) -> None:
        super().install()
        self.edit(lambda cluster: cluster.pop("backup"))
        self.edit_config(lambda config: config.pop("webhook"))
        self.token = ""


class Cron(Site):
    """Backups without the daemon, as in docs/backup/from-cron.md."""

    has_daemon = False
    is_cron_running = True

    def start(self) -> None:
        self.start_client()
        self.install()
        for key in ("schedules", "archive", "drill"):
            self.edit(lambda cluster, key=key: cluster["backup"].pop(key))
        self.edit_config(lambda config: config.pop("webhook"))
        self._run_job()

    def _run_job(self) -> None:
        for command in ("take", "copy"):
            self.host.must("etcd-warden", "backup", command, f"--config.file={CONFIG}")

    def step(self, seconds: int) -> None:
        hour = self.true_time() // HOUR
        super().step(seconds)
        if self.is_cron_running and self.true_time() // HOUR > hour:
            self._run_job()

"""A real Prometheus and Alertmanager with the files of `init`, next to the daemon.

The lab adds only what `init` leaves to the user: the intervals, and a receiver for people. The
`for` times of the rules and the waiting times of Alertmanager are divided by one factor.
"""

import json
import re
import shutil
import threading
import time
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from lab.exposition import Sample
from lab.monitoring import Alertmanager, Prometheus
from lab.sandbox import LOGS, TOP
from lab.service import Warden
from lab.web import get_json

SPEEDUP = 30
RULE_FILES = ("etcd-warden.rules.yml", "etcd-native.rules.yml")
INBOX = ("127.0.0.1", 9095)
SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def shorten(rules: str, speedup: int = SPEEDUP, floor: int = 0) -> str:
    """Divides each `for`, but shortens none to less than `floor` seconds."""

    def divide(found: re.Match[str]) -> str:
        parts = re.findall(r"(\d+)([smhd])", found[2])
        seconds = sum(int(count) * SECONDS[unit] for count, unit in parts)
        return f"{found[1]}{max(seconds // speedup, min(seconds, floor))}s"

    return re.sub(r"""^([ -]*"?for"?: )["']?(\w+)["']?$""", divide, rules, flags=re.MULTILINE)


class Notification(NamedTuple):
    """A message to people, with the labels of the alerts that no earlier message had."""

    time: float
    alerts: list[dict[str, str]]


class Monitoring:
    def __init__(self, warden: Warden, speedup: int = SPEEDUP) -> None:
        self.warden = warden
        self.notifications: list[Notification] = []
        self.delivered: list[dict[str, Any]] = []  # each alert of each message, with `time`
        self.shortest_for = 0  # seconds; the `floor` of `shorten`
        self.other_rules: Path | None = None  # Prometheus evaluates them, but nobody is notified
        self.interval: int | None = None  # seconds; replaces the short intervals of the lab
        self._notified: set[tuple[str, str]] = set()
        self._speedup = speedup
        self._directory = directory = TOP / "monitoring"
        self._prometheus = Prometheus(directory / "prometheus", directory / "prometheus.yml", 9090)
        self._alertmanager = Alertmanager(directory / "am", directory / "alertmanager.yml", 9093)

    def _write_files(self) -> None:
        given, own = self.warden.machine.path(self.warden.files), self._directory
        own.mkdir()
        shutil.copy(given / "etcd-warden.token", own)
        for name in RULE_FILES:
            rules = (given / name).read_text()
            (own / name).write_text(shorten(rules, self._speedup, self.shortest_for))
        config = yaml.safe_load((given / "prometheus.yml").read_text())
        config["global"] = {
            "scrape_interval": "5s",
            "scrape_timeout": "4s",
            "evaluation_interval": "8s",
        }
        for job in config["scrape_configs"]:
            for discovery in job.get("http_sd_configs", []):
                job["scrape_interval"] = discovery["refresh_interval"] = "10s"
        if self.interval:
            config = yaml.safe_load((given / "prometheus.yml").read_text())
            intervals = ("scrape_interval", "evaluation_interval")
            config["global"] = dict.fromkeys(intervals, f"{self.interval}s")
        config["rule_files"] += [str(self.other_rules)] if self.other_rules else []
        (own / "prometheus.yml").write_text(json.dumps(config))
        config = yaml.safe_load((given / "alertmanager.yml").read_text())
        others = {"matchers": ['alertname!~"Etcd.+|Watchdog"'], "receiver": "nobody"}
        config["route"]["routes"].insert(0, others)
        config["receivers"].append({"name": "nobody"})
        config["route"]["group_wait"] = f"{30 // self._speedup}s"
        config["route"]["group_interval"] = f"{300 // self._speedup}s"
        for route in config["route"]["routes"]:
            if wait := route.get("group_wait"):
                route["group_wait"] = f"{int(wait[:-1]) * SECONDS[wait[-1]] // self._speedup}s"
        [people] = (each for each in config["receivers"] if each["name"] == "people")
        people["webhook_configs"] = [{"url": "http://{}:{}/".format(*INBOX)}]
        (own / "alertmanager.yml").write_text(json.dumps(config))

    def start(self) -> None:
        self._write_files()
        receive = self._receive

        class Inbox(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                receive(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        machine = self.warden.machine
        for server in (self._alertmanager, self._prometheus):
            server.argv = machine.in_network(*server.argv)
            server.log = LOGS / f"{server.name}.log"
            server.start()
        with machine.network():
            threading.Thread(target=HTTPServer(INBOX, Inbox).serve_forever, daemon=True).start()
            self._alertmanager.wait_ready()
            self._prometheus.wait_ready()

    def _receive(self, message: Any) -> None:
        firing = {
            (each["fingerprint"], each["startsAt"]): each["labels"]
            for each in message["alerts"]
            if each["status"] == "firing"
        }
        self.delivered += [each | {"time": time.time()} for each in message["alerts"]]
        if new := [labels for key, labels in firing.items() if key not in self._notified]:
            self.notifications.append(Notification(time.time(), new))
            print(f"{time.time():.3f} people are notified of", [each["alertname"] for each in new])
        self._notified |= firing.keys()

    def query(self, expression: str) -> list[Sample]:
        with self.warden.machine.network():
            return self._prometheus.query(expression)

    def alerts(self) -> list[dict[str, Any]]:
        """The labels of each pending or firing alert, with `group`, `state` and its texts."""
        with self.warden.machine.network():
            groups = get_json(f"{self._prometheus.url}/api/v1/rules?type=alert")["data"]["groups"]
        return [
            alert["labels"]
            | {"group": group["name"], "state": alert["state"]}
            | {part: alert["annotations"].get(part, "") for part in ("summary", "description")}
            for group in groups
            for rule in group["rules"]
            for alert in rule["alerts"]
            if rule["name"] != "Watchdog"
        ]

    def firing(self) -> list[dict[str, Any]]:
        return [each for each in self.alerts() if each["state"] == "firing"]

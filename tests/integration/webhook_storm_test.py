#!/usr/bin/env -S python3 -B
"""Ten thousand alerts within ten seconds: what a broken rule does to etcd-warden.

Notifications of 1 to 100 alerts come over 20 connections; the same groups are told again and
again, and their alerts flap. Fails if an answer is none of 200 and 202, if alerts lead to more
backups than `max_backups_per_hour`, or if the daemon's memory grows.
"""

import http.client
import json
import os
import queue
import random
import threading
import time
import unittest
from collections import Counter
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from harness.payload import notification
from harness.requested import wait_for_rest
from harness.seed import SEED
from harness.support import THOROUGH, LabTest, cluster_section, write_config

from lab import keys, templates
from lab.loopback import Warden
from lab.waiting import LabError

ALERTS = 10_000
SECONDS = 60 if THOROUGH else 10
CONNECTIONS = 20
GROUPS = 8
LARGEST = 100
PER_HOUR = 6
GROWTH_MAX = 20 << 20
RULES = [
    {"match": ['alertname=~"EtcdCorrupt.*"'], "action": "pin-before", "cooldown": "0s"},
    {"match": ['alertname=~"EtcdNoLeader.*"'], "action": "snapshot-all-members", "cooldown": "1s"},
    {"match": ['alertname=~"Etcd.*"'], "cooldown": "1s"},
]
NAMES = ("EtcdCorrupt", "EtcdNoLeader", "EtcdSlow", "SomethingElse")


class Flapping:
    """Alerts that fire, are resolved, and fire again as new incidents."""

    def __init__(self, seed: int) -> None:
        self._random = random.Random(seed)
        self._since: dict[tuple[int, int], str] = {}

    def notification(self, alerts: int) -> dict[str, Any]:
        """So many alerts of one group."""
        group = self._random.randrange(GROUPS)
        return notification(*(self._alert(group, member) for member in range(alerts)))

    def _alert(self, group: int, member: int) -> dict[str, Any]:
        key = (group, member)
        firing = key not in self._since or self._random.random() < 0.8
        since = self._since.setdefault(key, datetime.now(UTC).isoformat())
        if not firing:
            del self._since[key]
        return {
            "status": "firing" if firing else "resolved",
            "labels": {
                "alertname": NAMES[group % len(NAMES)],
                "etcd_cluster": "lab",
                "member": str(member),
                "group": str(group),
            },
            "annotations": {"summary": "the sky is falling"},
            "startsAt": since,
            "endsAt": "0001-01-01T00:00:00Z" if firing else datetime.now(UTC).isoformat(),
            "fingerprint": f"{group:08x}{member:08x}",
        }


class Senders:
    """Threads with one kept-open connection each, which send what is due."""

    def __init__(self, warden: Warden, token: str) -> None:
        self._warden = warden
        self._headers = {"Content-Type": "application/json", "Authorization": f"Bearer {token}"}
        self._due: queue.Queue[tuple[float, bytes] | None] = queue.Queue()
        self._lock = threading.Lock()
        self.statuses: Counter[int] = Counter()
        self.decisions: Counter[str] = Counter()
        self.faults: list[str] = []

    def run(self, due: list[tuple[float, bytes]]) -> None:
        """Sends each body at its time; returns when all are answered."""
        for each in due:
            self._due.put(each)
        threads = [threading.Thread(target=self._send_all) for _ in range(CONNECTIONS)]
        for thread in threads:
            self._due.put(None)
            thread.start()
        for thread in threads:
            thread.join()

    def _send_all(self) -> None:
        connection = http.client.HTTPConnection(self._warden.address, timeout=30)
        while each := self._due.get():
            at, body = each
            time.sleep(max(0.0, at - time.monotonic()))
            try:
                self._send(connection, body)
            except (OSError, http.client.HTTPException, ValueError) as error:
                with self._lock:
                    self.faults.append(repr(error))
                connection.close()
        connection.close()

    def _send(self, connection: http.client.HTTPConnection, body: bytes) -> None:
        kept_open = connection.sock is not None
        try:
            status, answer = self._exchange(connection, body)
        except (ConnectionError, http.client.RemoteDisconnected):
            # The server may close a connection that idles; Alertmanager, too, tries again then.
            connection.close()
            if not kept_open:
                raise
            status, answer = self._exchange(connection, body)
        decided = [each["decision"] for each in json.loads(answer).get("decisions", [])]
        with self._lock:
            self.statuses[status] += 1
            self.decisions.update(decided)

    def _exchange(self, connection: http.client.HTTPConnection, body: bytes) -> tuple[int, bytes]:
        connection.request("POST", "/api/v1/alerts/webhook", body, self._headers)
        answer = connection.getresponse()
        return answer.status, answer.read()


def plan(seconds: float, alerts: int, seed: int) -> list[tuple[float, bytes]]:
    """When to send what: so many alerts, spread over that time."""
    flapping = Flapping(seed)
    sizes = random.Random(seed)
    bodies = []
    left = alerts
    while left > 0:
        count = min(left, sizes.randint(1, LARGEST))
        bodies.append(json.dumps(flapping.notification(count)).encode())
        left -= count
    start = time.monotonic()
    return [(start + seconds * number / len(bodies), body) for number, body in enumerate(bodies)]


def resident(warden: Warden) -> int:
    """Bytes of memory."""
    for line in Path(f"/proc/{warden.pid}/status").read_text().splitlines():
        if line.startswith("VmRSS:"):
            return int(line.split()[1]) * 1024
    raise LabError("/proc does not tell the memory")


def check(warden: Warden, senders: Senders, alerts: int) -> None:
    """What must hold when all is over."""
    if senders.faults:
        raise LabError(f"{len(senders.faults)} notifications had no answer: {senders.faults[0]}")
    if senders.statuses.keys() - {200, 202}:
        raise LabError(f"answers: {dict(senders.statuses)}")
    if sum(senders.decisions.values()) != alerts:
        raise LabError(f"{alerts} alerts were sent, decisions: {dict(senders.decisions)}")
    jobs = [job for job in warden.jobs() if job["trigger"]["kind"] == "webhook"]
    if len(jobs) != PER_HOUR or senders.decisions["accepted"] != PER_HOUR:
        raise LabError(f"alerts led to {len(jobs)} jobs, {PER_HOUR} an hour are allowed")
    if failed := [job for job in jobs if job["state"] != "succeeded"]:
        raise LabError(f"a job failed: {failed[0]}")
    verified = warden.command.run("backup", "verify", f"--config.file={warden.config}")
    if verified.returncode != 0:
        raise LabError(f"backup verify: {verified.stderr or verified.stdout}")
    counted = sum(sample.value for sample in warden.page().select("webhook_alerts_total"))
    if counted != alerts:
        raise LabError(f"{alerts} alerts were sent, {counted:g} are counted")


class Storm(LabTest):
    def test_every_alert_is_answered_and_backups_and_memory_stay_bounded(self) -> None:
        cluster = self.start_cluster()
        keys.fill(cluster, 100, 1_000)
        token = templates.write_token(self.state / "token")
        webhook = {"bearer_token_file": "token", "max_backups_per_hour": PER_HOUR, "rules": RULES}
        config = write_config(
            self.state / "warden.yaml",
            [cluster_section(cluster, backup={"directory": "backups"})],
            webhook=webhook,
        )
        warden = self.serve(config)
        warden.page()
        before = resident(warden)
        senders = Senders(warden, token)
        senders.run(plan(SECONDS, ALERTS, SEED))
        growth = resident(warden) - before
        wait_for_rest(warden)
        check(warden, senders, ALERTS)
        # Sanitizers keep memory for themselves.
        if "WARDEN_SANITIZED" not in os.environ:
            self.assertLess(growth, GROWTH_MAX)


if __name__ == "__main__":
    unittest.main()

"""Plays one incident in real time, and counts what Alertmanager sends to people."""

import time
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from threading import Thread

from lab.faults import trends
from lab.report import Report
from lab.world import World
from long.incidents.judge import PAGE_SECONDS, Row, start_world
from long.incidents.table import BY_NAME, Incident

# Windows of five minutes still show a fault after its end, and Alertmanager then waits.
AFTERMATH_SECONDS = 420
# Some findings need five minutes of readings, which a daemon in the field has.
WINDOW_SECONDS = 300
# Alertmanager waits half a minute before the first message of a group.
GROUP_SECONDS = 60
# An alert can fire one evaluation of the lab's Prometheus later than another with the same delay.
EVALUATION_SECONDS = 10
ESCALATION_SECONDS = 900
OUTAGES = {"EtcdQuorumLost", "EtcdClusterUnreachable", "EtcdWritesStalled", "EtcdAlarmNoSpace"}


def _note_alerts(world: World, first_fired: dict[tuple[str, str], float]) -> None:
    """Keeps the first time of each name and severity, also of the stock rules."""
    while True:
        with suppress(OSError):  # Prometheus is slow on a busy machine
            for alert in world.monitoring.firing():
                if alert.get("severity") in ("warning", "critical"):
                    first_fired.setdefault((alert["alertname"], alert["severity"]), time.time())
        time.sleep(3)


def _find_excess(alerts: list[dict[str, str]]) -> str | None:
    """An incident pages once, or again if it becomes an outage. One more warning is acceptable."""
    pages = [each["alertname"] in OUTAGES for each in alerts if each["severity"] == "critical"]
    if 1 <= len(alerts) <= 2 and (len(pages) <= 1 or pages == [False, True]):
        return None
    return f"people get {len(alerts)} alerts: {[each['alertname'] for each in alerts]}"


def _find_wrong_page(incident: Incident, world: World, began: float) -> str | None:
    pages = [
        each.time - began
        for each in world.monitoring.notifications
        if any(alert["severity"] == "critical" for alert in each.alerts)
    ]
    first = min(pages, default=float("inf"))
    if incident.pages and first > PAGE_SECONDS:
        return f"clients are stopped, but the first page came after {first:.0f} s"
    if incident.fails_over and first < ESCALATION_SECONDS:
        return f"clients can fail over, but a page came after {first:.0f} s"
    return None


@dataclass(frozen=True)
class TimedRow(Row):
    minutes: float
    stock_rules: Path | None

    @property
    def limit(self) -> float:
        return 60 * self.minutes + AFTERMATH_SECONDS + 900

    @property
    def arguments(self) -> str:
        return f"{super().arguments} --real-time {self.minutes:g}"

    def play(self, report: Report) -> None:
        incident = BY_NAME[self.name]
        world = start_world(incident, self.installation, report, 1, self.stock_rules)
        fired: dict[tuple[str, str], float] = {}
        Thread(target=_note_alerts, args=(world, fired), daemon=True).start()
        if incident.is_long:
            time.sleep(WINDOW_SECONDS)
        began = time.time()
        with contextmanager(incident.fault)(world):
            time.sleep(max(0.0, began + 60 * self.minutes - time.time()))
        ended = time.time()
        if incident.fault.__module__ != trends.__name__:  # a trend does not end
            world.repair()
            ended = time.time()
            time.sleep(AFTERMATH_SECONDS)
        else:
            time.sleep(GROUP_SECONDS)
            ended = time.time()
        sent = [alert for each in world.monitoring.notifications for alert in each.alerts]
        report.judge("one-notification", _find_excess(sent) if sent or incident.notifies else None)
        report.judge("pages-by-impact", _find_wrong_page(incident, world, began))
        ours = {key: at - began for key, at in fired.items() if key[0].startswith("Etcd")}
        stock = {key: at - began for key, at in fired.items() if key not in ours}
        # An alert that was about to fire at the end is not late.
        late = [key[0] for key, at in ours.items() if began + at > ended + 3 * EVALUATION_SECONDS]
        report.judge("none-after-the-end", f"{late} fired after the end" if late else None)
        first = min(ours.values(), default=float("inf"))
        earlier = [key[0] for key, at in stock.items() if at < first - EVALUATION_SECONDS]
        report.judge("not-later", f"the stock rules {earlier} were earlier" if earlier else None)
        for title, alerts in (("ours", ours), ("stock", stock)):
            times = [f"{name} ({level}) {at:.0f} s" for (name, level), at in alerts.items()]
            report.results.append(f"{title}: {', '.join(times) or 'none'}")

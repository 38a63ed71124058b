"""Plays one incident, and compares what etcd-warden says with the table."""

import json
import re
import time
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from lab import ROOT
from lab.alerting import RULE_FILES, SECONDS, SPEEDUP
from lab.faults import trends
from lab.faults.members import MemberValueChanged
from lab.installation import Installation
from lab.report import Report
from lab.runner import Scenario
from lab.waiting import LabError, wait_until
from lab.world import World
from long.campaign.health_claims import OTHER_GROUPS
from long.incidents.recorder import Recorder
from long.incidents.table import BY_NAME, Incident

SCRAPES = 3
PAUSE_SECONDS = 2
NOTICE_SECONDS = 15
# The test goes on for so many scrapes, so that its message tells a late verdict from a wrong one.
SCRAPES_MAX = 15
LIMIT = 90
PAGE_SECONDS = 90
# One scrape interval, one evaluation interval and Alertmanager's group_wait.
DELIVERY_SECONDS = 15 + 15 + 10


@cache
def _load_rules() -> dict[tuple[str, str], Any]:
    files = [yaml.safe_load((ROOT / "alerts" / name).read_text()) for name in RULE_FILES]
    groups = [group for file in files for group in file["groups"]]
    rules = [each for group in groups for each in group["rules"] if "alert" in each]
    return {(each["alert"], each["labels"]["severity"]): each for each in rules}


def waiting_time(alert: tuple[str, str]) -> int:
    """The `for` in seconds of the shipped alert with this name and severity."""
    parts = re.findall(r"(\d+)([smhd])", _load_rules()[alert].get("for", ""))
    return sum(int(count) * SECONDS[unit] for count, unit in parts)


def start_world(
    incident: Incident,
    installation: Installation,
    report: Report,
    speedup: int = SPEEDUP,
    other_rules: Path | None = None,
) -> World:
    flags = {"quota-backend-bytes": str(trends.QUOTA)} if incident.has_small_quota else {}
    if incident.cause == "alarm_corrupt":
        flags |= MemberValueChanged(0).etcd_flags(installation)
    world = World(installation, report, flags=flags, speedup=speedup)
    world.monitoring.other_rules = other_rules

    def read_often(section: dict[str, Any]) -> None:
        section["member_metrics"]["interval"] = f"{trends.READING_SECONDS}s"

    # A fault that hurts clients must be found with the settings of `init`.
    is_default = incident.hurts and not incident.reads_often
    world.start(*[read_often] * (not is_default))
    wait_until(lambda: world.monitoring.query("etcdwarden_up"), LIMIT, "Prometheus scrapes", (), 1)
    page = world.wardens[0].page
    wait_until(lambda: page()["state"] == "ok", LIMIT, "the page calls the cluster ok", (), 1)
    if incident.tls:
        peers = 'etcdwarden_certificate_not_after_timestamp_seconds{use="peer"}'
        wait_until(
            lambda: len(world.monitoring.query(peers)) == incident.size,
            LIMIT,
            "the peer certificates of healthy members are read",
            interval=1,
        )
    world.ranks = world.cluster.leader_first()
    return world


def find_findings(world: World) -> list[dict[str, str]]:
    """Scrapes the daemon, and returns the labels of each finding."""
    return [each.labels for each in world.wardens[0].metrics().select("finding")]


def _first_failed_write(world: World, since: float) -> float | None:
    logs = world.witness.attempts.values()
    failed = [each.sent for log in logs for each in log if each.error and each.ended >= since]
    return max(since, min(failed)) if failed else None


def _names_cause(world: World, incident: Incident, findings: list[dict[str, str]]) -> bool:
    found = [each for each in findings if each["cause"] == incident.cause]
    if incident.members is None:
        return bool(found)
    expected = {world.ranks[rank].name for rank in incident.members}
    members = {each.get("member") for each in found}
    peers = {name for each in found for name in each.get("peer", "").split(",")}
    return members <= expected <= members | peers


def _await_verdict(world: World, incident: Incident) -> tuple[int, float, int]:
    """Returns the scrapes and the seconds from the first failed write to the right verdict.

    The third value counts the scrapes until an alert can begin. A lost quorum needs no cause.
    """
    begun, starts, quorum_lost = time.time(), [], None
    for _ in range(SCRAPES_MAX):
        starts.append(time.time())
        findings = find_findings(world)
        print(f"{time.time() - begun:.1f} s:", [(f["cause"], f.get("member")) for f in findings])
        if any(each["cause"] == "no_quorum" for each in findings):
            quorum_lost = quorum_lost or len(starts)
        if _names_cause(world, incident, findings):
            break
        time.sleep(PAUSE_SECONDS)
    else:
        raise LabError(f"no finding names {incident.cause}; the page says: {_on_page(world)}")
    right = time.time()
    suspects = {*(incident.members or ()), *incident.affected}
    innocent = {each.name for rank, each in enumerate(world.ranks) if rank not in suspects}
    if wrong := [f for f in findings if f["level"] == "critical" and f.get("member") in innocent]:
        raise LabError(f"a member without a fault is blamed: {wrong}")
    if incident.hurts:
        begun = wait_until(lambda: _first_failed_write(world, begun), LIMIT, "a write fails")
    late = [start >= begun for start in starts]
    return sum(late), max(0.0, right - begun), sum(late[:quorum_lost])


def _on_page(world: World, cause: str | None = None) -> list[dict[str, str]]:
    page = world.wardens[0].page()
    found = [each for each in page["findings"] if cause in (None, each["cause"])]
    return found if page["state"] != "ok" else []


def _check_status(world: World, incident: Incident) -> None:
    # A slow disk delays Status and the metrics page, so the default time can be too short for it.
    more_time = ["--command-timeout=15s"] * (incident.cause == "disk_slow")
    # `status` sees one second, in which a starved member can complete too few expensive reads.
    for _ in range(5 if incident.cause == "expensive_requests" else 1):
        result = world.wardens[0].run("status", "-w", "json", *more_time)
        findings = [each for row in json.loads(result.out) for each in row["findings"]]
        if findings:
            break
    if incident.hurts and result.code != 1:
        raise LabError(f"writes fail, but status ends with {result}")
    if any(each["cause"] == "user_refused" for each in findings):
        raise LabError(f"status blames the user, whose password is right: {findings}")
    if all(each["cause"] != incident.cause for each in findings):
        raise LabError(f"status does not name {incident.cause}: {findings}")


def _await_alert(world: World, incident: Incident, scrapes: int, promised: str) -> tuple[str, str]:
    """Waits for the alert that the finding names, and for an alert that is in time."""
    accepted = {promised, "EtcdQuorumLost"}  # without a quorum, one alert stands for all members

    def in_time(alert: tuple[str, str]) -> bool:
        if incident.pages:
            delay = NOTICE_SECONDS + waiting_time(alert) + DELIVERY_SECONDS
            if alert[1] != "critical" or delay > PAGE_SECONDS:
                return False
        # The stock rules need a scrape as well, so an equal `for` is enough for the first scrape.
        delay = waiting_time(alert) + (NOTICE_SECONDS if scrapes > 1 else 0)
        return incident.stock is None or delay <= incident.stock

    def firing() -> list[tuple[str, str]]:
        alerts = {
            (each["alertname"], each["severity"])
            for each in world.monitoring.firing()
            # The native rules count only where they report the daemon's finding.
            if (each["group"].startswith("etcd-warden") or each["alertname"] in accepted)
            and not each["group"].endswith(OTHER_GROUPS)
            and each["severity"] in ("warning", "critical")
        }
        # A slow member can work in one scrape and fail in the next, and the page follows that.
        accepted.update(each["alert"] for each in _on_page(world, incident.cause))
        # An alert of the same rank that has fired earlier in the incident is the only one.
        reporting = world.wardens[0].metrics().select("problem")
        accepted.update(each.labels["alert"] for each in reporting)
        is_kept = any(name in accepted for name, _ in alerts)
        return sorted(filter(in_time, alerts), key=waiting_time) if is_kept else []

    return wait_until(firing, LIMIT, f"{promised} fires, and an alert is in time", interval=2)[0]


def _check_no_page(world: World) -> None:
    # The lab shortens the timers, so an election can fire an alert. Only a lasting one counts.
    def is_warning() -> bool:
        alerts = [each for each in world.monitoring.alerts() if each["group"].endswith("diagnosis")]
        return {each["severity"] for each in alerts} == {"warning"}

    wait_until(is_warning, LIMIT, "one member that is down is only a warning", interval=2)


def _check_blind_spot(world: World, incident: Incident, began: float) -> None:
    """Every write succeeds, so the alert must name the daemon's own problem, and not etcd's."""
    causes = json.loads((ROOT / "alerts" / "diagnosis.json").read_text())["causes"]
    words = causes[incident.cause]["words"]

    def is_notified() -> bool:
        sent = [alert for each in world.monitoring.notifications for alert in each.alerts]
        return any(
            alert["severity"] == incident.blind_spot
            and words in alert["summary"]
            and any(labels.items() <= alert.items() for labels in sent)
            for alert in world.monitoring.firing()
        )

    wait_until(is_notified, LIMIT, f"a {incident.blind_spot} notification says {words!r}", (), 2)
    if incident.blind_spot == "warning":
        _check_no_page(world)
    states = {each["name"]: each["state"] for each in world.wardens[0].page()["members"]}
    if not set(states.values()) <= {"works", "unknown"}:
        raise LabError(f"the page blames a member: {states}")
    if failing := set(world.ranks) - world.witness.writable(began, time.time()):
        raise LabError(f"the fault should hurt no client, but writes fail through {failing}")


def _play(incident: Incident, world: World, recorder: Recorder | None) -> str:
    """Returns one line about the verdict, or raises LabError. The fault is never ended."""
    lasting = contextmanager(incident.fault)(world)
    lasting.__enter__()
    scrapes, seconds, until_alert = _await_verdict(world, incident)
    began = time.time() - seconds
    # On a busy machine the scrapes count; quick scrapes leave time for more than three.
    if scrapes > SCRAPES and seconds > NOTICE_SECONDS:
        raise LabError(f"the verdict needed {scrapes} scrapes and {seconds:.0f} s")
    found = wait_until(lambda: _on_page(world, incident.cause), LIMIT, "the page has the cause")[0]
    _check_status(world, incident)
    alert = _await_alert(world, incident, until_alert, found["alert"])
    if incident.pages and _load_rules()[alert]["labels"].get("backup"):
        accepted = 'etcdwarden_webhook_decisions_total{decision="accepted"} > 0'
        wait_until(lambda: world.monitoring.query(accepted), LIMIT, "a snapshot is queued", (), 2)
    if recorder:
        if alert[0] == "EtcdDatabaseFilling":
            # The replay can prolong a state but not growth, so record the rule's whole wait.
            time.sleep(waiting_time(alert))
        recorder.finish(incident, began)
    if incident.fails_over:
        _check_no_page(world)
    if incident.blind_spot:
        _check_blind_spot(world, incident, began)
    elif not incident.hurts and incident.cause != "no_new_connections":
        wait_until(
            lambda: (
                len(world.monitoring.query('etcd_server_id{job="warden-members", member!=""}'))
                == incident.size
            ),
            LIMIT,
            "Prometheus has the members' own metrics through etcd-warden",
            interval=1,
        )
    return (
        f"{seconds:.0f} s, {alert[0]} ({alert[1]}) after {waiting_time(alert)} s: {found['text']}"
    )


@dataclass(frozen=True)
class Row(Scenario):
    name: str
    version: str
    records: bool = field(default=False, kw_only=True)
    limit = 600

    @property
    def installation(self) -> Installation:
        incident = BY_NAME[self.name]
        # The faults choose their members by role, so the daemon must not share a machine with one.
        return Installation(
            incident.size,
            self.version,
            tls=incident.tls,
            auth=incident.auth,
            runs_as="apart",
            destination="none",
        )

    @property
    def title(self) -> str:
        return f"{self.name} with etcd {self.version}"

    @property
    def arguments(self) -> str:
        return f"--incidents --version {self.version} {self.name}"

    def play(self, report: Report) -> None:
        incident = BY_NAME[self.name]
        world = start_world(incident, self.installation, report)
        recorder = Recorder(world) if self.records else None
        try:
            report.results.append(_play(incident, world, recorder))
        finally:
            if recorder:
                recorder.stop()
        report.judge("verdict", None)

    def __str__(self) -> str:
        return ""

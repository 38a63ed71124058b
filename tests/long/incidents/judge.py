"""Plays one incident, and compares what etcd-warden says with the table."""

import json
import re
import time
from contextlib import contextmanager

import yaml

from lab import ROOT
from lab.alerting import SECONDS
from lab.faults import MemberValueChanged
from lab.installation import Installation
from lab.waiting import LabError, wait_until
from long.campaign.health_claims import OTHER_GROUPS
from long.incidents import faults
from long.incidents.scene import Scene
from long.incidents.table import Incident

SCRAPES = 3
PAUSE_SECONDS = 2
NOTICE_SECONDS = 15
# The test goes on for so many scrapes, so that its message tells a late verdict from a wrong one.
SCRAPES_MAX = 15
LIMIT = 90


def _waiting_time(alert: str) -> int:
    """The `for` of a shipped alert in seconds."""
    groups = yaml.safe_load((ROOT / "alerts" / "etcd-warden.rules.yml").read_text())["groups"]
    rule = next(each for group in groups for each in group["rules"] if each.get("alert") == alert)
    parts = re.findall(r"(\d+)([smhd])", rule.get("for", ""))
    return sum(int(count) * SECONDS[unit] for count, unit in parts)


def _start(incident: Incident, version: str) -> Scene:
    installation = Installation(incident.size, version, incident.tls, incident.auth)
    settings = {"QUOTA_BACKEND_BYTES": str(faults.QUOTA)} if incident.has_small_quota else {}
    if incident.cause == "alarm_corrupt":
        settings |= MemberValueChanged(0).etcd_settings(installation)
    scene = Scene(installation, settings)
    # A fault that hurts clients must be found with the default settings.
    is_default = incident.hurts and not incident.reads_often
    pages = {"interval": f"{faults.READING_SECONDS}s", "proxy": True}
    scene.start({} if is_default else {"member_metrics": pages})
    return scene


def _first_failed_write(scene: Scene, since: float) -> float | None:
    logs = scene.witness.attempts.values()
    failed = [each.sent for log in logs for each in log if each.error and each.ended >= since]
    return max(since, min(failed)) if failed else None


def _names_cause(scene: Scene, incident: Incident, findings: list[dict[str, str]]) -> bool:
    found = [each for each in findings if each["cause"] == incident.cause]
    if incident.members is None:
        return bool(found)
    expected = {scene.ranks[rank].name for rank in incident.members}
    members = {each.get("member") for each in found}
    peers = {name for each in found for name in each.get("peer", "").split(",")}
    return members <= expected <= members | peers


def _await_verdict(scene: Scene, incident: Incident) -> tuple[int, float]:
    """Returns the scrapes and the seconds from the first failed write to the right verdict."""
    begun, starts = time.time(), []
    for _ in range(SCRAPES_MAX):
        starts.append(time.time())
        findings = scene.findings()
        print(f"{time.time() - begun:.1f} s:", [(f["cause"], f.get("member")) for f in findings])
        if _names_cause(scene, incident, findings):
            break
        time.sleep(PAUSE_SECONDS)
    else:
        raise LabError(f"no finding names {incident.cause}; the page says: {_on_page(scene)}")
    right = time.time()
    suspects = {*(incident.members or ()), *incident.affected}
    innocent = {each.name for rank, each in enumerate(scene.ranks) if rank not in suspects}
    if wrong := [f for f in findings if f["level"] == "critical" and f.get("member") in innocent]:
        raise LabError(f"a member without a fault is blamed: {wrong}")
    if incident.hurts:
        begun = wait_until(lambda: _first_failed_write(scene, begun), LIMIT, "a write fails")
    return sum(start >= begun for start in starts), max(0.0, right - begun)


def _on_page(scene: Scene, cause: str | None = None) -> list[dict[str, str]]:
    page = scene.warden.page()
    found = [each for each in page["findings"] if cause in (None, each["cause"])]
    return found if page["state"] != "ok" else []


def _check_status(scene: Scene, incident: Incident) -> None:
    # A slow disk delays Status and the metrics page, so the default time can be too short for it.
    more_time = ["--command-timeout=15s"] * (incident.cause == "disk_slow")
    result = scene.warden.run("status", "-w", "json", *more_time)
    findings = [each for row in json.loads(result.out) for each in row["findings"]]
    if incident.hurts and result.code != 1:
        raise LabError(f"writes fail, but status ends with {result}")
    if any(each["cause"] == "user_refused" for each in findings):
        raise LabError(f"status blames the user, whose password is right: {findings}")
    # A stuck apply can block the metrics page, too. To one command, the member then looks frozen.
    causes = {incident.cause, "call_hangs"} if incident.cause == "apply_stuck" else {incident.cause}
    if not incident.needs_daemon and all(each["cause"] not in causes for each in findings):
        raise LabError(f"status does not name {incident.cause}: {findings}")


def _await_alert(scene: Scene, incident: Incident, scrapes: int, promised: str) -> str:
    """Waits for the alert that the finding names, and for an alert that is in time."""
    accepted = {promised, "EtcdQuorumLost"}  # without a quorum, one alert stands for all members

    def in_time(alert: str) -> bool:
        # The stock rules need a scrape as well, so an equal `for` is enough for the first scrape.
        delay = _waiting_time(alert) + (NOTICE_SECONDS if scrapes > 1 else 0)
        return incident.stock is None or delay <= incident.stock

    def firing() -> list[str]:
        names = {
            each["alertname"]
            for each in scene.monitoring.firing()
            if each["group"].startswith("etcd-warden")
            and not each["group"].endswith(OTHER_GROUPS)
            and each["severity"] in ("warning", "critical")
        }
        # A slow member can work in one scrape and fail in the next, and the page follows that.
        accepted.update(each["alert"] for each in _on_page(scene, incident.cause))
        is_kept = not accepted.isdisjoint(names)
        return sorted(filter(in_time, names), key=_waiting_time) if is_kept else []

    return wait_until(firing, LIMIT, f"{promised} fires, and an alert is in time", interval=2)[0]


def play(incident: Incident, version: str) -> str:
    """Returns one line about the verdict, or raises LabError. The fault is never ended."""
    scene = _start(incident, version)
    lasting = contextmanager(incident.fault)(scene)
    lasting.__enter__()
    scrapes, seconds = _await_verdict(scene, incident)
    # On a busy machine the scrapes count; quick scrapes leave time for more than three.
    if scrapes > SCRAPES and seconds > NOTICE_SECONDS:
        raise LabError(f"the verdict needed {scrapes} scrapes and {seconds:.0f} s")
    found = wait_until(lambda: _on_page(scene, incident.cause), LIMIT, "the page has the cause")[0]
    _check_status(scene, incident)
    alert = _await_alert(scene, incident, scrapes, found["alert"])
    if not incident.hurts:
        wait_until(
            lambda: (
                len(scene.monitoring.server.query('etcd_server_id{job="etcd", member!=""}'))
                == incident.size
            ),
            LIMIT,
            "Prometheus has the members' own metrics through etcd-warden",
            interval=1,
        )
    return f"{seconds:.0f} s, {alert} after {_waiting_time(alert)} s: {found['text']}"

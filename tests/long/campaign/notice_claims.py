"""The claims about what reaches a person: silence in health, and one message for a fault."""

import json
import time
from contextlib import suppress

from lab.destination import UNRELATED_SECRET
from lab.faults.base import Fault
from lab.report import NotCheckedError
from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.world import World
from long.campaign.command_claims import RESPONSE_LIMIT, follow_advice

NOTICE_TIME = 20
# Prometheus scrapes the daemon and evaluates the rules within this time.
ALERT_DELAY = 14
SETTLE_LIMIT = 60


def _ask_doctor(warden: Warden) -> dict[str, str]:
    """The warnings and errors, by their subject and cause."""
    result = warden.run("doctor", "-w=json", limit=RESPONSE_LIMIT)
    if result.code < 0:
        raise TimeoutError(f"`doctor` gives no answer within {RESPONSE_LIMIT} s")
    found = {
        f"{each['subject']}/{each['cause']}": each["found"]
        for each in json.loads(result.out or "[]")
        if each["severity"] in ("warning", "error")
    }
    return found or ({"": str(result)} if result.code != 0 else {})


def _has_settled(world: World, warden: Warden) -> bool:
    """Whether the daemon has done each of its first jobs."""
    metrics = warden.metrics()
    copies = metrics.value("backup_copy_stored") and metrics.value("archive_copy_up")
    has_drilled = metrics.select("drill_last_timestamp_seconds")
    return bool(has_drilled and (copies or world.installation.destination == "none"))


def _check_drill(world: World, warden: Warden) -> None:
    """The first drill has started an etcd, or it claims nothing if the machine has none."""
    is_in_k3s = warden.member and not world.cluster.installer.has_etcd_binary
    has_etcd = world.installation.runs_as != "image" and not is_in_k3s
    metrics = warden.metrics()
    has_started = bool(metrics.select("drill_last_result") and metrics.value("drill_last_result"))
    is_files_only = bool(metrics.select("drill_files_only_timestamp_seconds"))
    is_correct = (has_started, is_files_only) == (has_etcd, not has_etcd)
    wrong = f"the first drill has {has_started=} and {is_files_only=}"
    world.report.judge("silent", None if is_correct else wrong, world.tags())


def check_silence(world: World) -> set[str]:
    """After `init`, `doctor` exits with 0, and no alert is pending. Returns what `doctor` says."""
    warden, judge, tags = world.monitoring.warden, world.report.judge, world.tags()
    with suppress(LabError):
        wait_until(lambda: _has_settled(world, warden), SETTLE_LIMIT, "", interval=1)
    settled = time.time()
    findings = _ask_doctor(warden)
    if findings:  # a busy machine can disturb one look
        again = _ask_doctor(warden)
        findings = {key: text for key, text in findings.items() if key in again}
    has_auth_without_tls = world.installation.auth and not world.installation.tls
    wrong = dict(findings)
    if has_auth_without_tls and wrong.get("configuration/", "").startswith("auth: "):
        del wrong["configuration/"]  # the password really is sent without TLS
    for key, text in wrong.items():
        judge("silent", f"`doctor` reports {key}: {text}", tags)
    files = [each for each in warden.machine.path(warden.files).iterdir() if each.is_file()]
    leaks = [each.name for each in files if UNRELATED_SECRET.encode() in each.read_bytes()]
    judge("own-secrets", f"{leaks[0]} has the key of another remote" if leaks else None, tags)
    time.sleep(max(0.0, settled + ALERT_DELAY - time.time()))
    names = {each["alertname"] for each in world.monitoring.alerts()}
    if names:  # the alerts of the start, before the first backup, may still be ending
        time.sleep(ALERT_DELAY)
        names &= {each["alertname"] for each in world.monitoring.alerts()}
    for name in sorted(names):
        judge("silent", f"the alert {name} is pending or firing", tags)
    _check_drill(world, warden)
    is_hidden = world.cluster.installer.hides_metrics and warden.member
    members = 1 if is_hidden else len(world.cluster.members)

    def count_scraped() -> int:
        return len(world.monitoring.query('etcd_server_has_leader{job="warden-members"}'))

    with suppress(LabError):  # Prometheus finds its targets, and scrapes them, only in rounds
        wait_until(lambda: count_scraped() == members, SETTLE_LIMIT, "", interval=1)
    found = count_scraped()
    missing = f"Prometheus has etcd's own metrics of {found} of {members} members"
    judge("scraped", None if found == members else missing, tags)
    if not wrong and not names:
        judge("silent", None)
    return set(findings)


def check_noticed(world: World, fault: Fault, healthy: set[str]) -> None:
    """`doctor` tells the operator of a fault that no client sees."""
    warden = world.monitoring.warden
    end, wrong = time.monotonic() + NOTICE_TIME, None
    try:
        while not (reported := _ask_doctor(warden).keys() - healthy) and time.monotonic() < end:
            time.sleep(5)
        world.report.note(f"doctor reports {sorted(reported)}")
        wrong = None if reported else "`doctor` reports nothing"
    except TimeoutError as error:
        wrong = str(error)
    world.report.judge("noticed", wrong and f"after {fault}, {wrong}", world.tags())


def describe_excess(messages: list[list[dict[str, str]]]) -> str | None:
    """An incident pages at most once. One additional warning is acceptable."""
    critical = [any(each["severity"] == "critical" for each in alerts) for alerts in messages]
    if len(messages) <= 2 and sum(critical) <= 1:
        return None
    names = [sorted({each["alertname"] for each in alerts}) for alerts in messages]
    return f"{len(messages)} notifications: {names}"


def check_notifications(world: World, fault: Fault, since: float) -> None:
    """Counts what Alertmanager has sent to people since one fault began."""
    if any(each.ends > since - 10 * ALERT_DELAY for each in world.events if each.begins < since):
        raise NotCheckedError("the alerts of an earlier step may still arrive")
    earlier = [each for each in world.monitoring.notifications if each.time < since]
    already_firing = {alert["alertname"] for each in earlier for alert in each.alerts}
    time.sleep(ALERT_DELAY if world.monitoring.alerts() else 0)
    messages = [
        [alert for alert in each.alerts if alert["alertname"] not in already_firing]
        for each in world.monitoring.notifications
        if each.time >= since
    ]
    excess = describe_excess(list(filter(None, messages)))
    world.report.judge("one-notification", excess and f"{fault} sends {excess}", world.tags())


def follow_alerts(world: World, is_steady: bool) -> None:
    """Types the commands that the alerts and `status` recommend."""
    warden = world.monitoring.warden
    if warden not in world.present_wardens():
        raise NotCheckedError("a fault keeps the daemon from answering")
    status = warden.run("status", "-w=summary", limit=RESPONSE_LIMIT)
    world.typed.add(("status", world.report.step))
    descriptions = [each["description"] for each in world.monitoring.firing()]
    text = "\n".join([status.out, status.err, *descriptions])
    follow_advice(world, warden.terminal, text, is_steady)

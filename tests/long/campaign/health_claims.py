"""The claims about members: ok, alerts, and the number of failures that are tolerated."""

import json
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any, NamedTuple

from lab.cluster import Member
from lab.gateway import TIMEOUT
from lab.installers import INSTALLERS
from lab.report import NotCheckedError
from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.world import World

ALERT_LIMIT = 45
FAILOVER_LIMIT = 40
ESCALATION_SECONDS = 900
TWO_READINGS = 35
# Alerts of these groups do not say that writes fail.
OTHER_GROUPS = ("archive", "backups", "certificates", "drills", "exporter", "webhook")


class ReportedHealth(NamedTuple):
    cluster_is_ok: bool
    ok_members: set[str]


def _is_local_only(world: World) -> bool:
    return INSTALLERS[world.installation.installer].is_local_only


def _is_partial(world: World, members: list[dict[str, Any]]) -> bool:
    """On k0s, a follower reports the other followers as unknown."""
    return _is_local_only(world) and any(each["state"] == "unknown" for each in members)


def _status(world: World, warden: Warden) -> ReportedHealth:
    result = warden.run("status", "-w", "json")
    rows = json.loads(result.out or "[]")
    healthy = {row.get("name") for row in rows if row["healthy"]}
    return ReportedHealth(result.code == 0, healthy)


def is_healthy_where_visible(world: World, warden: Warden) -> bool:
    """Whether `status` finds nothing wrong, except that a k0s follower cannot check the others."""
    if not _is_local_only(world):
        return False
    rows = json.loads(warden.run("status", "-w", "json").out or "[]")
    causes = {each["cause"] for row in rows for each in row["findings"]}
    is_fine = all(row["state"] in ("works", "unknown") and not row["faults"] for row in rows)
    return _is_partial(world, rows) and is_fine and not causes & {"data_lost", "data_unknown"}


def _health(world: World, warden: Warden) -> ReportedHealth:
    result = warden.run("health", "-w", "json")
    if result.code == 0 and _is_local_only(world):  # only the local member has an endpoint
        return ReportedHealth(False, {warden.member.name})
    return ReportedHealth(result.code == 0, set())


def _page(world: World, warden: Warden) -> ReportedHealth:
    page = warden.page()
    healthy = {each["name"] for each in page["members"] if each["answers"] and not each["faults"]}
    is_ok = page["state"] == "ok" and not _is_partial(world, page["members"])
    # A member without faults of its own is not called ok while its cluster is called down.
    return ReportedHealth(is_ok, set() if page["state"] == "down" else healthy)


HEALTH_SOURCES: dict[str, Callable[[World, Warden], ReportedHealth]] = {
    "status": _status,
    "health": _health,
    "the page": _page,
}


def contradiction(reported: ReportedHealth, blocked: set[str]) -> str | None:
    if wrong := sorted(reported.ok_members & blocked):
        return f"calls {', '.join(wrong)} ok"
    if reported.cluster_is_ok and blocked:
        return f"calls the cluster ok despite {', '.join(sorted(blocked))}"
    return None


def _last_error(world: World, members: set[Member]) -> str:
    first = min(members, key=str)
    return [each.error for each in world.witness.attempts[first] if each.error][-1]


def _warden(world: World) -> Warden:
    if present := world.present_wardens():
        return world.random.choice(present)
    raise NotCheckedError("a fault keeps every daemon from answering")


def _has_hidden_failure(world: World, warden: Warden) -> bool:
    """On k0s, a daemon sees the other members only in the metrics of its own."""
    blocked = world.witness.blocked_lately()
    is_running = any(each.pid() for each in blocked)
    return _is_local_only(world) and warden.member not in blocked and is_running


def _await_hidden_members(world: World, warden: Warden) -> None:
    if _has_hidden_failure(world, warden):
        time.sleep(TWO_READINGS)


def _can_detect_failure(world: World, warden: Warden) -> bool:
    if not _has_hidden_failure(world, warden):
        return True
    status = warden.member.connect().call("maintenance/status")
    if int(status.get("leader", 0)) == warden.member.id:
        return True
    tags = world.tags()
    is_partitioned = {"during:link-cut:all", "during:link-cut:both-ways"} <= tags
    return len(world.cluster.members) == 3 and (is_partitioned or "during:member-paused" in tags)


def check_ok(world: World) -> None:
    warden = _warden(world)
    _await_hidden_members(world, warden)
    readings = []
    for source, read in HEALTH_SOURCES.items():
        first = time.time()
        readings.append((source, read(world, warden), first, time.time()))
    for source, reported, first, last in readings:
        blocked = world.witness.blocked(first, last)
        if wrong := contradiction(reported, {member.name for member in blocked}):
            named = {member for member in blocked if member.name in reported.ok_members}
            evidence = f"{source} {wrong}, but writes fail: {_last_error(world, named or blocked)}"
            world.report.judge("ok", evidence, world.tags())
        elif blocked | world.witness.writable(first, last) == set(world.cluster.members):
            world.report.judge("ok", None)
        else:
            world.report.skip(f"ok by {source}", "some writes succeeded and some failed")


def is_reported(alerts: list[dict[str, Any]], blocked_ids: set[int], is_outage: bool) -> bool:
    """An outage needs a critical alert. Otherwise, each blocked member needs a warning."""
    alerts = [each for each in alerts if not each["group"].endswith(OTHER_GROUPS)]
    if is_outage:
        return any(each["severity"] == "critical" for each in alerts)
    named = {each.get("member_id") for each in alerts if each["severity"] != "info"}
    return {f"{each:x}" for each in blocked_ids} <= named


def is_mentioned(alerts: list[dict[str, Any]], name: str) -> bool:
    """Whether the alert about another failing member also gives this member's diagnosis."""
    return any(
        f" {name} (" in each["description"]
        for each in alerts
        if each["severity"] != "info" and each.get("member_id")
    )


def _find_needless_page(world: World) -> str | None:
    """One member that has just gone down is only a warning while all others work."""
    metrics = world.monitoring.warden.metrics()
    down = [each for each in metrics.select("member_working") if each.value == 0]
    starts = [each.value for each in metrics.select("incident_began_timestamp_seconds")]
    is_recent = time.time() - min(starts, default=0) < ESCALATION_SECONDS
    if len(down) != 1 or not is_recent or any("clock" in tag for tag in world.tags()):
        return None
    if metrics.select("finding", alert="EtcdMemberUnreachable", level="critical"):
        return "one member is down and all others work, but the finding is already critical"
    return None


def find_removed_on_advice(world: World, members: set[Member]) -> set[Member]:
    """These members need no alert. One that any other command has dropped still does."""
    step = world.report.step
    advised = {each for each in members if (f"member remove {each.name}", step) in world.typed}
    if advised and world.witness.is_writing():  # without a quorum, the outage needs its alert
        return advised - world.cluster.listed().keys()
    return set()


def check_alerts(world: World) -> None:
    first = time.time()
    blocked = world.witness.blocked_lately()
    removed = find_removed_on_advice(world, blocked)
    if blocked == removed:
        return
    if world.monitoring.warden not in world.present_wardens():
        raise NotCheckedError("a fault keeps the daemon that Prometheus scrapes from answering")
    if not _can_detect_failure(world, world.monitoring.warden):
        raise NotCheckedError("a follower reports this as unknown; see `etcd-warden help k0s`")
    _await_hidden_members(world, world.monitoring.warden)
    is_outage = blocked == set(world.cluster.members)
    alerts: list[dict[str, Any]] = []

    def fires() -> bool:
        alerts[:] = world.monitoring.firing()
        # One alert reports an incident. Its labels name only one of the members, which may be a
        # slow one that still takes some writes.
        return any(
            is_reported(alerts, {each.id}, is_outage)
            or (not is_outage and is_mentioned(alerts, each.name))
            for each in blocked - removed
        )

    with suppress(LabError):
        wait_until(fires, ALERT_LIMIT, "an alert fires", interval=2)
    if fires():
        world.report.note(f"firing: {sorted({each['alertname'] for each in alerts})}")
        world.report.judge("alert", _find_needless_page(world), world.tags())
        return
    if world.witness.blocked(first, time.time()) != blocked:
        raise NotCheckedError("other members took writes while the alert was awaited")
    if world.tags() & {"during:warden-cut-off:members", "during:warden-cut-off:leader"}:
        raise NotCheckedError("a fault hides members from the daemon")
    missing = "no critical alert fires" if is_outage else "no alert names the member"
    names = sorted({each["alertname"] for each in alerts})
    evidence = f"writes fail through {sorted(blocked, key=str)}, and {missing}; firing: {names}"
    world.report.judge("alert", evidence, world.tags())


def check_tolerance(world: World) -> None:
    """Kills as many working members as the program says the cluster can lose."""
    warden = _warden(world)
    _await_hidden_members(world, warden)
    members = world.cluster.members
    writable = world.settle()
    first = time.time()
    metrics = warden.metrics()
    claimed = metrics.value("cluster_failure_tolerance")
    last = time.time()
    if claimed is None or claimed < 0:
        return
    blocked = world.witness.blocked(first, last)
    if blocked | (writable & world.witness.writable(first, last)) != set(members):
        raise NotCheckedError("some writes succeeded and some failed")
    # A value that an interruption has changed stays so after the command, until the repair.
    is_changed = "after:member-value-changed" in world.tags() and any(
        each.is_damaged for each in members
    )
    if is_changed or "during:quota-exceeded" in world.tags():
        raise NotCheckedError("an alarm can stop the writes, however many members work")
    if "during:link-cut:one" in world.tags() and not metrics.select("finding", cause="link_cut"):
        raise NotCheckedError(
            "etcd has not noticed the cut link; see the limits in docs/monitoring/diagnosis.md"
        )
    victims = [each for each in world.ranks if each in writable][: int(claimed)]
    event = world.record("members-stopped") if victims else None
    for member in victims:
        member.kill()
    since = time.time()
    with suppress(LabError):
        # Without a majority of working members, a long wait cannot change the result.
        limit = FAILOVER_LIMIT if len(writable) - len(victims) > len(members) // 2 else TIMEOUT
        wait_until(lambda: world.witness.wrote_since(since), limit, "writes continue")
    evidence = None
    if not world.witness.wrote_since(since):
        evidence = (
            f"the failure tolerance is {claimed:g}, but no write succeeds after {len(victims)} of "
            f"the {len(writable)} working members were killed"
        )
    world.report.judge("tolerance", evidence, world.tags())
    for member in victims:
        member.start()
    if event:
        event.ends = time.time()

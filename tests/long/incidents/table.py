"""The incidents. Members count from the leader, which is 0."""

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

from lab.faults import observer, trends
from lab.faults.base import Fault
from lab.faults.clusters import ClusterComesBackEmpty, ClusterSetBack, QuotaExceeded
from lab.faults.members import (
    AllLinksCut,
    LinkCut,
    MemberCrashLoop,
    MemberDiskHangs,
    MemberDiskSlow,
    MemberKilled,
    MemberLost,
    MemberPaused,
    MemberValueChanged,
)
from lab.faults.services import ClockSteps
from lab.world import World

# The `for` of etcd's stock rules in seconds, as in contrib/mixin of etcd 3.6.
NO_LEADER = 60
LEADER_CHANGES = 300
FAILED_REQUESTS = 300
FSYNC_DURATIONS = 600
QUOTA_LOW_SPACE = 600
MEMBERS_DOWN = 600  # in older versions; now 1200
ALL = (0, 1, 2)


@dataclass(frozen=True)
class Incident:
    name: str
    fault: Callable[[World], Iterator[None]]
    cause: str
    # The members that the findings with this cause must name, as member or as peer. None: any.
    members: tuple[int, ...] | None
    stock: int | None = None  # None: no stock rule fires
    hurts: bool = True  # a write fails; otherwise the incident is a slow trend
    # These members may also have critical findings, because the fault takes them along.
    affected: tuple[int, ...] = ()
    reads_often: bool = False  # only the members' pages show the fault
    size: int = 3
    tls: bool = False
    auth: bool = False
    has_small_quota: bool = False
    notifies: bool = True  # otherwise the member is back at once, and the finding is a note
    is_long: bool = False  # it needs minutes, so the default run of the tests leaves it out
    fails_over: bool = False  # one member is down, and its clients can use the others
    # For a fault on the daemon's side, which no client notices: the severity of its alert.
    blind_spot: str | None = None

    @property
    def pages(self) -> bool:
        """Whether the fault stops clients, so that a critical alert is due within 90 s."""
        return self.cause == "data_lost" or (self.hurts and self.notifies and not self.fails_over)


def together(*faults: Fault):
    def apply(world: World) -> Iterator[None]:
        with ExitStack() as stack:
            for fault in faults:
                stack.enter_context(contextmanager(fault.apply)(world))
            yield

    return apply


def _lasting(fault: Fault, seconds: float):
    def apply(world: World) -> Iterator[None]:
        with contextmanager(fault.apply)(world):
            time.sleep(seconds)
            yield

    return apply


def _trend(name: str, fault, cause: str, members, stock=None, **more) -> Incident:
    return Incident(name, fault, cause, members, stock, hurts=False, **more)


def _blind_spot(name: str, fault, cause: str, members, severity: str, **more) -> Incident:
    return _trend(name, fault, cause, members, blind_spot=severity, **more)


_HANG = [MemberDiskHangs(rank, "all") for rank in ALL]
_SMALL = {"has_small_quota": True, "affected": ALL}

# fmt: off
INCIDENTS = (
    Incident("leader-disk-hangs", _HANG[0].apply, "disk_hangs", (0,), FAILED_REQUESTS),
    Incident("follower-disk-hangs", _HANG[1].apply, "disk_hangs", (1,), FAILED_REQUESTS,
             tls=True, auth=True),
    Incident("all-disks-hang", together(*_HANG), "disk_hangs", None, FAILED_REQUESTS,
             affected=ALL),
    Incident("leader-cannot-commit", MemberDiskHangs(0, "database").apply, "apply_stuck", (0,),
             FAILED_REQUESTS),
    _trend("one-disk-is-slow", MemberDiskSlow(1, 1.2).apply, "disk_slow", (1,), FSYNC_DURATIONS),
    _trend("leader-disk-is-slow", _lasting(MemberDiskSlow(0, 1.5), 120), "disk_slow", (0,),
           FSYNC_DURATIONS, affected=ALL, is_long=True),
    _trend("all-disks-are-slow", together(*(MemberDiskSlow(rank, 0.2) for rank in ALL)),
           "disk_slow", ALL),
    Incident("member-is-cut-off", LinkCut(1, "all", "both-ways").apply, "link_cut", (1, 0),
             NO_LEADER),
    Incident("all-links-are-cut", AllLinksCut().apply, "link_cut", None, NO_LEADER, affected=ALL),
    _trend("followers-lose-their-link", trends.followers_lose_their_link, "link_cut", (1, 2),
           MEMBERS_DOWN),
    Incident("link-to-leader-is-cut", LinkCut(0, "one", "both-ways").apply, "link_cut", (0, 1),
             NO_LEADER),
    Incident("peer-port-is-blocked", LinkCut(1, "all", "one-way").apply, "link_cut", (1, 0),
             FAILED_REQUESTS),
    Incident("one-member-loses-large-packets", trends.large_packets_are_lost(1),
             "replication_stuck", (1,), FAILED_REQUESTS),
    Incident("all-members-lose-large-packets", trends.large_packets_are_lost(*ALL), "writes_stall",
             None, FAILED_REQUESTS, affected=ALL, reads_often=True),
    Incident("peer-certificate-expires", trends.peer_certificate_expires,
             "peer_certificate_expired", (1,), MEMBERS_DOWN, tls=True, fails_over=True),
    Incident("server-certificate-expires", trends.server_certificate_expires,
             "handshake_refused", (1,), MEMBERS_DOWN, tls=True, fails_over=True),
    Incident("member-is-killed", MemberKilled(0).apply, "no_connection", (0,), MEMBERS_DOWN,
             fails_over=True),
    Incident("machine-is-gone", MemberLost(1, "gone").apply, "no_connection", (1,), MEMBERS_DOWN,
             fails_over=True),
    Incident("member-is-frozen", MemberPaused(1).apply, "call_hangs", (1,), MEMBERS_DOWN,
             fails_over=True),
    Incident("quorum-is-killed", together(MemberKilled(1), MemberKilled(2)), "no_quorum", None,
             NO_LEADER, affected=ALL, auth=True),
    _trend("member-never-starts", trends.member_never_starts, "not_started", None),
    _trend("elections-repeat", trends.leader_loses_elections, "elections", (0,), LEADER_CHANGES),
    _trend("keys-fill-the-database", trends.keys_fill_database, "quota_near", None,
           QUOTA_LOW_SPACE, size=1, **_SMALL),
    _trend("compaction-never-runs", trends.compaction_never_runs, "no_compaction", ALL, **_SMALL),
    _trend("pages-are-free", trends.pages_are_free, "free_pages", ALL, **_SMALL),
    Incident("quota-is-exceeded", QuotaExceeded().apply, "alarm_nospace", None, FAILED_REQUESTS,
             **_SMALL),
    Incident("value-changes-on-disk", MemberValueChanged(1).apply, "alarm_corrupt", None,
             FAILED_REQUESTS, affected=ALL),
    _trend("watchers-leak", trends.watchers_leak, "watchers_grow", (1,)),
    _trend("leases-leak", trends.leases_leak, "leases_grow", None),
    _trend("client-lists-everything", trends.client_lists_everything, "expensive_requests", (0,),
           size=1),
    Incident("memory-runs-out", trends.memory_runs_out, "memory_low", (0,), size=1,
             reads_often=True, notifies=False),
    _trend("descriptors-run-out", trends.descriptors_run_out, "descriptors_low", (1,)),
    _trend("cluster-comes-back-empty", ClusterComesBackEmpty().apply, "data_lost", None,
           affected=ALL),
    _trend("cluster-is-set-back", ClusterSetBack(with_wardens=False).apply, "data_lost", None,
           affected=ALL),
    _trend("member-crashes-in-a-loop", MemberCrashLoop(1).apply, "restarts", (1,)),
    _trend("new-connections-are-dropped", trends.new_connections_are_dropped,
           "no_new_connections", (1,)),
    _trend("watcher-stops-reading", trends.watcher_stops_reading, "watchers_behind", (1,),
           is_long=True),
    _trend("member-lacks-processor", trends.member_lacks_processor, "link_slow", (1, 0, 2),
           is_long=True),
    _trend("database-fills-steadily", trends.database_fills_steadily, "quota_near", None,
           size=1, is_long=True, **_SMALL),
    _trend("clock-is-off", ClockSteps(0, 600).apply, "clock_off", ALL),
    _blind_spot("firewall-hides-the-majority", observer.firewall("drop", 0, 1), "path_blocked",
                (0, 1), "warning"),
    _blind_spot("firewall-rejects-followers", observer.firewall("reject", 1, 2), "path_blocked",
                (1, 2), "warning", tls=True),
    _blind_spot("firewall-drops-new-connections", observer.firewall_drops_new_connections,
                "path_blocked", ALL, "critical"),
    _blind_spot("dns-server-hangs", observer.dns_server_hangs, "lookup_failed", (1, 2), "warning"),
    _blind_spot("client-certificate-expires", observer.client_certificate_expires,
                "client_certificate", None, "critical", tls=True, affected=ALL),
)
# fmt: on
BY_NAME = {incident.name: incident for incident in INCIDENTS}

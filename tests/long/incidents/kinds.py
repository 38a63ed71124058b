"""The kinds of fault that seeds cycle through, and what is true of each."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from lab.cluster import Member
from lab.faults import graded
from lab.faults.base import MemberFault
from lab.faults.members import LinkCut, MemberDiskSlow, MemberKilled, MemberPaused
from lab.world import World

Injector = Callable[[World, Member, float], Iterator[None]]

# The daemon needs up to five minutes of samples to judge a member that is only slow.
TREND_SECONDS = 330
OUTAGE_SECONDS = 150

DOWN = r"outage|unreachable|connections fail|not respond"
ROUND_TRIPS = r"round.trip"
LAG = r"entries behind|\blag"


@dataclass(frozen=True)
class Kind:
    name: str
    inject: Injector
    strengths: tuple[float, float]  # the range of the injector's last argument
    causes: str  # the names in verdicts.CAUSES that are true, separated by spaces
    fact: str  # a regular expression for the facts that point to the fault
    seconds: int = TREND_SECONDS
    auth: bool = False
    flags: dict[str, str] = field(default_factory=dict)


def _by_rank(make: Callable[[int, float], MemberFault]) -> Injector:
    return lambda world, member, strength: make(world.ranks.index(member), strength).apply(world)


# fmt: off
KINDS = (
    Kind("slow-disk", _by_rank(MemberDiskSlow), (0.15, 1.2), "disk",
         r"fsync|\bcommits?\b|\bdisk\b"),
    Kind("delayed-link", graded.link_is_delayed, (0.2, 0.6), "network", ROUND_TRIPS),
    Kind("thin-link", graded.link_is_thin, (150, 450), "network", f"{ROUND_TRIPS}|{LAG}"),
    Kind("packet-loss", graded.link_loses_packets, (10, 30), "network partition",
         f"{ROUND_TRIPS}|outages|packet loss"),
    # Without pre-vote, which is the default of etcd 3.4, each return deposes the leader.
    Kind("flapping-link", graded.link_flaps, (6, 18), "network partition", "outages|flap",
         flags={"pre-vote": "false"}),
    Kind("cpu-starvation", graded.cpu_is_scarce, (0.004, 0.007), "cpu", "CPU"),
    Kind("defragmentation", graded.defragmentation_repeats, (15, 60), "defragmentation",
         "defragment"),
    Kind("watch-storm", graded.client_keeps_adding_watches, (40, 100), "watches load cpu memory",
         r"watch(ers|es| calls)"),
    # With a fifth of a core, this cost allows as many logins as the default does with a whole one.
    Kind("login-storm", graded.clients_keep_logging_in, (6, 16), "logins load cpu",
         r"Authenticate|login", auth=True, flags={"bcrypt-cost": "8"}),
    Kind("range-reads", graded.clients_keep_listing, (4, 10), "reads load cpu memory",
         r"\bRange\b|expensive read"),
    Kind("memory-crash-loop", graded.memory_keeps_running_out, (300, 500),
         "memory process reads load", "memory|OOM"),
    Kind("full-disk", graded.disk_is_full, (5, 30), "space disk process",
         f"{DOWN}|restart|disk space", OUTAGE_SECONDS),
    Kind("wrong-mtu", graded.mtu_is_wrong, (1200, 1450), "mtu network",
         r"MTU|large packets|metrics (page|endpoint)", OUTAGE_SECONDS),
    Kind("partition", _by_rank(lambda rank, _: LinkCut(rank, "all", "both-ways")), (1, 1),
         "partition network", f"partition|no leader|{LAG}", OUTAGE_SECONDS),
    Kind("freeze", _by_rank(lambda rank, _: MemberPaused(rank)), (1, 1), "process", DOWN,
         OUTAGE_SECONDS),
    Kind("kill", _by_rank(lambda rank, _: MemberKilled(rank)), (1, 1), "process", DOWN,
         OUTAGE_SECONDS),
)
# fmt: on
BY_NAME = {kind.name: kind for kind in KINDS}

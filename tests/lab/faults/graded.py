"""Faults of one member that have a strength. Each begins, yields, and lasts until the run ends."""

import json
import re
import time
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from http.client import HTTPConnection
from pathlib import Path

from lab.cluster import Member
from lab.faults.tools import delay_packets, delayed_syncs, limited_cpu, running
from lab.faults.trends import keep_doing
from lab.gateway import LONG_TIMEOUT, PORT, EtcdError, prefix_range
from lab.history import Put
from lab.machine import START_LIMIT
from lab.sandbox import BIN, LOGS, run
from lab.waiting import wait_until
from lab.world import World

# An overloaded member has this CPU limit, so that it does not slow down its peers' host.
SMALL_HOST_CORES = 0.2


def _peer(world: World, member: Member) -> Member:
    return next(each for each in world.ranks if each is not member)


def _drop_both_ways(world: World, member: Member, match: str) -> None:
    # Only the receiver can drop a packet without the sender's kernel noticing.
    member.machine.drop(f"iif eth0 {match}")
    for other in {*world.ranks, *world.wardens} - {member}:
        other.machine.drop(f"ip saddr {member.machine.address} {match}")


def _store(member: Member, count: int, size: int) -> dict[str, str]:
    """Writes keys, and returns the range that selects them."""
    client = member.connect()
    for first in range(0, count, 250):
        client.txn((Put(b"/pods/%d" % (first + n), bytes(size)) for n in range(250)), LONG_TIMEOUT)
    return prefix_range(b"/pods/")


def link_flaps(world: World, member: Member, seconds_down: float) -> Iterator[None]:
    def flap() -> None:
        member.machine.set_online(False)
        time.sleep(seconds_down)
        member.machine.set_online(True)
        time.sleep(world.random.uniform(12, 24))

    keep_doing(flap, 0)
    yield


def link_is_delayed(_: World, member: Member, seconds: float) -> Iterator[None]:
    delay_packets(member.machine, seconds)
    yield


def link_is_thin(world: World, member: Member, kilobits: float) -> Iterator[None]:
    """A client of a peer writes about 600 kbit/s, which is more than the link carries."""
    shape = ("root", "tbf", "rate", f"{kilobits:.0f}kbit", "burst", "4kb", "latency", "400ms")
    run("tc", "qdisc", "add", "dev", member.name, *shape)
    member.machine.must("tc", "qdisc", "add", "dev", "eth0", *shape)
    client = _peer(world, member).connect()
    keep_doing(lambda: client.put(Put(b"/load", bytes(8000))), 0.1)
    yield


def link_loses_packets(world: World, member: Member, percent: float) -> Iterator[None]:
    _drop_both_ways(world, member, f"numgen random mod 100 < {percent:.0f}")
    yield


def mtu_is_wrong(world: World, member: Member, mtu: float) -> Iterator[None]:
    _drop_both_ways(world, member, f"meta length > {mtu:.0f}")
    with suppress(EtcdError):
        _peer(world, member).connect().put(Put(b"/load", bytes(5000)))
    yield


def cpu_is_scarce(_: World, member: Member, cores: float) -> Iterator[None]:
    with limited_cpu(running(member), cores):
        yield


def defragmentation_repeats(_: World, member: Member, seconds: float) -> Iterator[None]:
    """etcd renames the new file under its locks, so a slow rename imitates a large database."""
    client = member.connect()
    with delayed_syncs(running(member), seconds, calls="/^rename"):
        keep_doing(lambda: client.call("maintenance/defragment", 2 * LONG_TIMEOUT), 3)
        yield


def disk_is_full(world: World, member: Member, restart_seconds: float) -> Iterator[None]:
    """etcd exits when its database must grow, and a supervisor keeps starting it."""
    member.disk.fill()
    client = _peer(world, member).connect()

    def has_exited() -> bool:
        # When etcd repairs a torn WAL, it frees the preallocated rest, which would end the fault.
        member.disk.top_up()
        if not member.pid():
            return True
        client.put(Put(b"/load", bytes(500_000)))
        return False

    def run_out_of_space() -> None:
        wait_until(has_exited, START_LIMIT, "etcd runs out of space", interval=0.5)

    def restart() -> None:
        member.start()
        run_out_of_space()

    run_out_of_space()
    keep_doing(restart, restart_seconds)
    yield


def memory_keeps_running_out(_: World, member: Member, limit_mb: float) -> Iterator[None]:
    """Clients never read their large responses. At its limit, etcd is killed and restarted."""
    keys, stalled = _store(member, 2000, 4000), []

    def grow() -> None:
        status = Path(f"/proc/{running(member)}/status").read_text()
        if int(re.search(r"VmRSS:\s*(\d+)", status)[1]) > limit_mb * 1024:
            member.kill()
            time.sleep(10)  # the kubelet's first back-off
            member.start()
        else:
            stalled.append(HTTPConnection(member.machine.address, PORT))
            stalled[-1].request("POST", "/v3/kv/range", json.dumps(keys))

    keep_doing(grow, 2)
    yield


def clients_keep_logging_in(_: World, member: Member, clients: float) -> Iterator[None]:
    with limited_cpu(running(member), SMALL_HOST_CORES):
        for client in [member.connect() for _ in range(round(clients))]:
            login = {"name": "root", "password": client.password}
            keep_doing(partial(client.call, "auth/authenticate", LONG_TIMEOUT, **login), 0)
        yield


def clients_keep_listing(_: World, member: Member, clients: float) -> Iterator[None]:
    request = {"sort_target": "MOD", "limit": 500, **_store(member, 20_000, 200)}
    with limited_cpu(running(member), SMALL_HOST_CORES):
        for client in [member.connect() for _ in range(round(clients))]:
            keep_doing(partial(client.call, "kv/range", LONG_TIMEOUT, **request), 0)
        yield


def client_keeps_adding_watches(world: World, member: Member, rate: float) -> Iterator[None]:
    """Each watch covers the keys that the witness writes."""
    watches = f"while sleep 1; do yes 'watch --prefix /plain/' | head -n {rate:.0f}; done"
    client = " ".join([str(BIN / "etcdctl"), *world.cluster.client_flags([member]), "watch", "-i"])
    with limited_cpu(running(member), SMALL_HOST_CORES / 4):
        member.machine.spawn(LOGS / "watchers.log", "sh", "-c", f"{watches} | {client} >/dev/null")
        yield

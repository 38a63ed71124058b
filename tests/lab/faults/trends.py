"""Faults that never end, take long, or write past the witness, so that no seed can choose them.

Each begins its fault, and yields.
"""

import os
import re
import signal
import socket
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path

from lab import credentials
from lab.gateway import ALL_KEYS, LONG_TIMEOUT, PORT, EtcdError, encode
from lab.history import Put
from lab.installation import PEER_PORT
from lab.machine import START_LIMIT
from lab.process import Process
from lab.sandbox import BIN, LOGS, NETWORK, TOP, run
from lab.terminal import as_user
from lab.waiting import wait_until
from lab.web import request
from lab.world import World

QUOTA = 30 << 20
# A step of a trend lasts until the daemon has read the members' pages.
READING_SECONDS = 2


def followers_lose_their_link(world: World) -> Iterator[None]:
    """Firewalls reject the packets. No client is hurt, so the incident begins when etcd sees it."""
    for own, other in (world.ranks[1:], world.ranks[:0:-1]):
        rule = f"ip saddr {other.machine.address} tcp flags & rst == 0 reject with tcp reset"
        chain = f"chain incoming {{ type filter hook input priority 0; {rule}; }}"
        own.machine.must("nft", f"table ip firewall {{ {chain}; }}")
    page = f"{world.ranks[1].client_url}/metrics"
    inactive = re.compile(r"^etcd_network_active_peers\S* 0$", re.MULTILINE)
    wait_until(lambda: inactive.search(request(page).text), START_LIMIT, "etcd sees the cut")
    yield


def large_packets_are_lost(*ranks: int):
    """A wrong MTU: heartbeats and reads pass, and one large entry blocks all later entries."""

    def apply(world: World) -> Iterator[None]:
        for rank in ranks:
            world.ranks[rank].machine.drop(f"tcp sport {PEER_PORT} meta length > 1400")
            world.ranks[rank].machine.drop(f"tcp dport {PEER_PORT} meta length > 1400")
        with suppress(EtcdError):
            world.ranks[0].connect().call("kv/put", 0.5, key="AA==", value=encode(bytes(5000)))
        yield

    return apply


def _let_daemon_read(world: World) -> None:
    time.sleep(READING_SECONDS)
    world.wardens[0].metrics()
    time.sleep(0.3)


def keep_doing(step: Callable[[], object], pause: float) -> None:
    """Lets a trend go on for as long as an alert waits."""

    def repeat() -> None:
        while True:
            time.sleep(pause)
            with suppress(EtcdError):
                step()

    threading.Thread(target=repeat, daemon=True).start()


def _fill(world: World, share: float, is_one_key: bool) -> None:
    gateway, value = world.ranks[0].connect(), encode(bytes(64 << 10))
    for number in range(10_000):
        size = int(gateway.call("maintenance/status")["dbSize"])
        if size >= share * QUOTA:
            return
        gateway.call("kv/put", key=encode(b"/big/%d" % (0 if is_one_key else number)), value=value)
        if size > (share - 0.05) * QUOTA or number % 16 == 0:
            time.sleep(0.12)  # the size grows with the next commit


def keys_fill_database(world: World) -> Iterator[None]:
    world.witness.compact()
    _fill(world, 0.955, is_one_key=False)
    yield


def compaction_never_runs(world: World) -> Iterator[None]:
    _fill(world, 0.85, is_one_key=True)
    for _ in range(300):
        world.ranks[0].connect().call("kv/put", key=encode(b"/big/0"))
    world.wardens[0].run("backup", "take")  # only a backup shows how large the old revisions are
    yield


def pages_are_free(world: World) -> Iterator[None]:
    _fill(world, 0.85, is_one_key=True)
    gateway = world.ranks[0].connect()
    gateway.compact(gateway.revision())
    yield


def leader_loses_elections(world: World) -> Iterator[None]:
    first, second, third = world.ranks
    leader = first
    for transferee in (second, first, third, first, second):
        leader.connect().call(
            "maintenance/transfer-leadership", LONG_TIMEOUT, targetID=transferee.id
        )
        leader = transferee
        world.wardens[0].metrics()
    yield


def watchers_leak(world: World) -> Iterator[None]:
    member = world.ranks[1]
    client = " ".join(
        [str(BIN / "etcdctl"), *world.cluster.client_flags([member]), "watch", "--interactive"]
    )

    def leak(count: int) -> None:
        script = f"(yes 'watch /none' | head -n {count}; sleep 1200) | {client}"
        member.machine.spawn(LOGS / "watchers.log", "sh", "-c", script)

    def count_watchers() -> float:
        page = request(f"{member.client_url}/metrics").text
        return float(re.search(r"^etcd_debugging_mvcc_watcher_total (\S+)", page, re.MULTILINE)[1])

    for total in (2500, 5000, 7500):
        leak(2500)
        wait_until(lambda n=total: count_watchers() >= n, 120, "the watches are open", interval=1)
        _let_daemon_read(world)
    keep_doing(lambda: leak(500), 30)
    yield


def watcher_stops_reading(world: World) -> Iterator[None]:
    member, value = world.ranks[1], encode(bytes(10_000))
    argv = [BIN / "etcdctl", *world.cluster.client_flags([member]), "watch", "/busy"]
    watcher = Process("stopped watcher", member.machine.in_network(*argv), LOGS / "watchers.log")
    watcher.start()
    time.sleep(3)
    os.kill(watcher.pid, signal.SIGSTOP)
    gateway = member.connect()
    for _ in range(1500):  # more than the connection and etcd's buffers take
        gateway.call("kv/put", LONG_TIMEOUT, key=encode(b"/busy"), value=value)
    # The finding needs a reading that is two minutes old, and those are kept 50 s apart.
    time.sleep(120 + 50)
    yield
    watcher.kill()


def new_connections_are_dropped(world: World) -> Iterator[None]:
    machine = world.ranks[1].machine
    table = machine.drop(f"tcp dport {PORT} tcp flags & (syn | ack) == syn")
    for _ in range(8):
        _let_daemon_read(world)
    yield
    machine.admit(table)


def member_lacks_processor(world: World) -> Iterator[None]:
    """As under a limit of its container, the process runs for a fifth of each period."""
    pid, is_over = world.ranks[1].pid(), threading.Event()

    def throttle() -> None:
        while not is_over.wait(0.15):
            os.kill(pid, signal.SIGSTOP)
            time.sleep(0.6)
            os.kill(pid, signal.SIGCONT)

    threading.Thread(target=throttle, daemon=True).start()
    time.sleep(270)
    yield
    is_over.set()


def database_fills_steadily(world: World) -> Iterator[None]:
    """The quota would be reached after half an hour."""
    world.witness.compact()
    _fill(world, 0.2, is_one_key=False)

    def keep_writing() -> None:
        gateway, value = world.ranks[0].connect(), encode(bytes(QUOTA // 2400))
        for number in range(1800):
            gateway.call("kv/put", LONG_TIMEOUT, key=encode(b"/log/%d" % number), value=value)
            time.sleep(1)

    threading.Thread(target=keep_writing, daemon=True).start()
    time.sleep(310)
    yield


def leases_leak(world: World) -> Iterator[None]:
    gateway = world.ranks[0].connect()
    for _ in range(3):
        for _ in range(400):
            gateway.call("lease/grant", TTL=3600)
        _let_daemon_read(world)
    keep_doing(lambda: gateway.call("lease/grant", TTL=3600), 0.3)
    yield


def client_lists_everything(world: World) -> Iterator[None]:
    member = world.ranks[0]
    gateway = member.connect()
    for batch in range(100):
        puts = (Put(b"/pods/%d/%d" % (batch, number), bytes(200)) for number in range(1000))
        gateway.txn(puts, LONG_TIMEOUT)

    def keep_listing() -> None:
        request = {"sort_target": "MOD", "sort_order": "DESCEND", "limit": 5000, **ALL_KEYS}
        client = member.connect()
        while True:
            with suppress(EtcdError):
                client.call("kv/range", LONG_TIMEOUT, **request)
            time.sleep(0.1)

    # Several clients at once make each request slow on a fast machine, too.
    for _ in range(3):
        threading.Thread(target=keep_listing, daemon=True).start()
    _let_daemon_read(world)
    yield


def memory_runs_out(world: World) -> Iterator[None]:
    """The memory grows, and then the process gets the signal of the kernel's OOM killer."""
    member, value = world.ranks[0], encode(bytes(1 << 20))
    _let_daemon_read(world)
    for _ in range(120):
        member.connect().call("kv/put", LONG_TIMEOUT, key=encode(b"/big"), value=value)
    _let_daemon_read(world)
    member.kill()
    yield


def descriptors_run_out(world: World) -> Iterator[None]:
    member = world.ranks[1]
    owner = as_user(Path(f"/proc/{member.pid()}").stat().st_uid)  # root may lack this right
    run(*owner, "prlimit", f"--pid={member.pid()}", "--nofile=400:400")
    files, clients = Path(f"/proc/{member.pid()}/fd"), []
    while len(list(files.iterdir())) < 360:
        clients.append(member.connect())
        clients[-1].revision()
    keep_doing(lambda: [each.revision() for each in clients], 20)
    yield


def member_never_starts(world: World) -> Iterator[None]:
    world.cluster.insist("cluster/member/add", peerURLs=[f"http://{NETWORK}.18:2380"])
    yield


def _restart_with_expired_certificate(world: World, role: str) -> None:
    member = world.ranks[1]
    file = TOP / "expired.crt"
    signing = TOP / "expired.csr"
    run("openssl", "req", "-new", "-key", credentials.SERVER_KEY, "-subj", "/O=etcd",
        "-addext", f"subjectAltName=IP:{member.machine.address}", "-out", signing)  # fmt: skip
    run(
        "openssl",
        "x509",
        "-req",
        "-in",
        signing,
        "-copy_extensions",
        "copy",
        "-days",
        "-1",
        "-CA",
        credentials.CA,
        "-CAkey",
        credentials.DIRECTORY / "ca.key",
        "-out",
        file,
    )
    member.flags[f"{role}cert-file"] = str(file)
    member.configure(world.cluster.initial_cluster, "existing")
    member.kill()
    member.start()
    address = (member.machine.address, PORT)
    wait_until(lambda: socket.create_connection(address), START_LIMIT, "etcd listens").close()


def server_certificate_expires(world: World) -> Iterator[None]:
    _restart_with_expired_certificate(world, "")
    yield


def peer_certificate_expires(world: World) -> Iterator[None]:
    _restart_with_expired_certificate(world, "peer-")
    yield

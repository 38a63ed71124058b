"""The faults that the campaign does not have. Each begins its fault, and yields."""

import re
import socket
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from lab import credentials
from lab.cluster import PEER_PORT, Member
from lab.faults import Fault
from lab.gateway import ALL_KEYS, LONG_TIMEOUT, PORT, EtcdError, encode
from lab.machine import START_LIMIT
from lab.sandbox import LOGS, NETWORK, TOP, run
from lab.waiting import wait_until
from lab.web import request
from long.incidents.scene import Scene

QUOTA = 30 << 20
# A step of a trend lasts until the daemon has read the members' pages.
READING_SECONDS = 2


def together(*faults: Fault):
    def apply(scene: Scene) -> Iterator[None]:
        with ExitStack() as stack:
            for fault in faults:
                stack.enter_context(contextmanager(fault.apply)(scene))
            yield

    return apply


def followers_lose_their_link(scene: Scene) -> Iterator[None]:
    """Firewalls reject the packets. No client is hurt, so the incident begins when etcd sees it."""
    for own, other in (scene.ranks[1:], scene.ranks[:0:-1]):
        rule = f"ip saddr {other.machine.address} tcp flags & rst == 0 reject with tcp reset"
        chain = f"chain incoming {{ type filter hook input priority 0; {rule}; }}"
        own.machine.must("nft", f"table ip firewall {{ {chain}; }}")
    page = f"{scene.ranks[1].client_url}/metrics"
    inactive = re.compile(r"^etcd_network_active_peers\S* 0$", re.MULTILINE)
    wait_until(lambda: inactive.search(request(page).text), START_LIMIT, "etcd sees the cut")
    yield


def large_packets_are_lost(*ranks: int):
    """A wrong MTU: heartbeats and reads pass, and one large entry blocks all later entries."""

    def apply(scene: Scene) -> Iterator[None]:
        for rank in ranks:
            scene.ranks[rank].machine.drop(f"tcp sport {PEER_PORT} meta length > 1400")
            scene.ranks[rank].machine.drop(f"tcp dport {PEER_PORT} meta length > 1400")
        with suppress(EtcdError):
            scene.ranks[0].connect().call("kv/put", 0.5, key="AA==", value=encode(bytes(5000)))
        yield

    return apply


def _let_daemon_read(scene: Scene) -> None:
    time.sleep(READING_SECONDS)
    scene.findings()
    time.sleep(0.3)


def _fill(scene: Scene, share: float, is_one_key: bool) -> None:
    gateway, value = scene.ranks[0].connect(), encode(bytes(64 << 10))
    for number in range(10_000):
        size = int(gateway.call("maintenance/status")["dbSize"])
        if size >= share * QUOTA:
            return
        gateway.call("kv/put", key=encode(b"/big/%d" % (0 if is_one_key else number)), value=value)
        if size > (share - 0.05) * QUOTA or number % 16 == 0:
            time.sleep(0.12)  # the size grows with the next commit


def keys_fill_database(scene: Scene) -> Iterator[None]:
    scene.witness.compact()
    _fill(scene, 0.955, is_one_key=False)
    yield


def compaction_never_runs(scene: Scene) -> Iterator[None]:
    _fill(scene, 0.85, is_one_key=True)
    for _ in range(300):
        scene.ranks[0].connect().call("kv/put", key=encode(b"/big/0"))
    yield


def pages_are_free(scene: Scene) -> Iterator[None]:
    _fill(scene, 0.85, is_one_key=True)
    gateway = scene.ranks[0].connect()
    gateway.call("kv/compaction", LONG_TIMEOUT, revision=gateway.revision(), physical=True)
    yield


def leader_loses_elections(scene: Scene) -> Iterator[None]:
    first, second, third = scene.ranks
    leader = first
    for heir in (second, first, third, first, second):
        leader.connect().call("maintenance/transfer-leadership", LONG_TIMEOUT, targetID=heir.id)
        leader = heir
        scene.findings()
    yield


def watchers_leak(scene: Scene) -> Iterator[None]:
    member = scene.ranks[1]
    client = " ".join(["etcdctl", *scene.cluster.client_flags([member]), "watch", "--interactive"])
    for _ in range(3):
        script = f"(yes 'watch /none' | head -n 2500; sleep 600) | {client}"
        member.machine.spawn(LOGS / "watchers.log", "sh", "-c", script)
        _let_daemon_read(scene)
    yield


def leases_leak(scene: Scene) -> Iterator[None]:
    gateway = scene.ranks[0].connect()
    for _ in range(3):
        for _ in range(400):
            gateway.call("lease/grant", TTL=3600)
        _let_daemon_read(scene)
    yield


def client_lists_everything(scene: Scene) -> Iterator[None]:
    member, value = scene.ranks[0], encode(bytes(200))
    gateway = member.connect()
    for batch in range(100):
        keys = (encode(b"/pods/%d/%d" % (batch, number)) for number in range(1000))
        puts = [{"request_put": {"key": key, "value": value}} for key in keys]
        gateway.call("kv/txn", LONG_TIMEOUT, success=puts)

    def keep_listing() -> None:
        request = {"sort_target": "MOD", "sort_order": "DESCEND", "limit": 5000, **ALL_KEYS}
        client = member.connect()
        with suppress(EtcdError):
            while True:
                client.call("kv/range", LONG_TIMEOUT, **request)

    # Several clients at once make each request slow on a fast machine, too.
    for _ in range(3):
        threading.Thread(target=keep_listing, daemon=True).start()
    _let_daemon_read(scene)
    yield


def memory_runs_out(scene: Scene) -> Iterator[None]:
    """The memory grows, and then the process gets the signal of the kernel's OOM killer."""
    member, value = scene.ranks[0], encode(bytes(1 << 20))
    _let_daemon_read(scene)
    for _ in range(120):
        member.connect().call("kv/put", LONG_TIMEOUT, key=encode(b"/big"), value=value)
    _let_daemon_read(scene)
    member.kill()
    yield


def descriptors_run_out(scene: Scene) -> Iterator[None]:
    member = scene.ranks[1]
    run("prlimit", f"--pid={member.pid()}", "--nofile=400:400")
    files, clients = Path(f"/proc/{member.pid()}/fd"), []
    while len(list(files.iterdir())) < 360:
        clients.append(member.connect())
        clients[-1].revision()
    yield


def member_never_starts(scene: Scene) -> Iterator[None]:
    scene.cluster.insist("cluster/member/add", peerURLs=[f"http://{NETWORK}.15:2380"])
    yield


def _restart_with_expired_certificate(member: Member, role: str) -> None:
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
    with (member.machine.units / "etcd.conf").open("a") as settings:
        settings.write(f"ETCD_{role}CERT_FILE={file}\n")
    member.kill()
    member.start()
    address = (member.machine.address, PORT)
    wait_until(lambda: socket.create_connection(address), START_LIMIT, "etcd listens").close()


def server_certificate_expires(scene: Scene) -> Iterator[None]:
    _restart_with_expired_certificate(scene.ranks[1], "")
    yield


def peer_certificate_expires(scene: Scene) -> Iterator[None]:
    _restart_with_expired_certificate(scene.ranks[1], "PEER_")
    yield

"""Faults that hide a healthy cluster from etcd-warden. Its clients are not affected."""

import socket
import struct
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from threading import Event, Thread
from typing import Any

from lab import credentials
from lab.faults.tools import dropped
from lab.faults.trends import READING_SECONDS
from lab.gateway import PORT
from lab.machine import START_LIMIT
from lab.sandbox import TOP, run
from lab.service import Edit
from lab.waiting import wait_until
from lab.world import World

DNS_HEADER_BYTES = 12
IPV4_QUERY = b"\0\1\0\1"  # the type A and the class IN, which end a question


def firewall(action: str, *ranks: int) -> Callable[[World], Iterator[None]]:
    """The daemon's host drops or rejects what it sends to the client ports of these members."""

    def apply(world: World) -> Iterator[None]:
        machine = world.wardens[0].machine
        addresses = ", ".join(world.ranks[rank].machine.address for rank in ranks)
        rule = f"ip daddr {{ {addresses} }} tcp dport {PORT} {action}"
        chain = f"chain outgoing {{ type filter hook output priority 0; {rule}; }}"
        machine.must("nft", f"table ip firewall {{ {chain}; }}")
        yield
        machine.admit("firewall")

    return apply


def _let_daemon_read(world: World) -> None:
    time.sleep(READING_SECONDS)
    world.wardens[0].metrics()


def firewall_drops_new_connections(world: World) -> Iterator[None]:
    match = f"oifname eth0 tcp dport {PORT} tcp flags & (syn | ack) == syn"
    with dropped((world.wardens[0].machine, match), hook="output"):
        for _ in range(8):
            _let_daemon_read(world)
        yield


def _restart_with(world: World, edit: Edit) -> None:
    warden = world.wardens[0]
    warden.write_config(warden.machine, warden.config, edit)
    warden.kill()
    warden.start()


def _serve_names(server: socket.socket, addresses: dict[bytes, str], is_down: Event) -> None:
    """Resolves a name by its first label. See RFC 1035, section 4."""
    while True:
        query, client = server.recvfrom(512)
        question = query[DNS_HEADER_BYTES : query.index(0, DNS_HEADER_BYTES) + 5]
        address = addresses.get(question[1 : 1 + question[0]])
        record = b""
        if address and question.endswith(IPV4_QUERY):
            record = b"\xc0\x0c" + IPV4_QUERY + struct.pack("!IH", 0, 4) + socket.inet_aton(address)
        header = query[:2] + struct.pack("!5H", 0x8180, 1, int(bool(record)), 0, 0)
        if not is_down.is_set():
            with suppress(OSError):
                server.sendto(header + question + record, client)


def dns_server_hangs(world: World) -> Iterator[None]:
    """The leader's name is also in /etc/hosts, so it must keep resolving."""
    warden, is_down = world.wardens[0], Event()
    with warden.machine.network():
        server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))
    addresses = {each.name.encode(): each.machine.address for each in world.ranks}
    Thread(target=_serve_names, args=(server, addresses, is_down), daemon=True).start()
    warden.machine.shell("rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf")
    leader = world.ranks[0]
    warden.machine.shell(f"echo {leader.machine.address} {leader.name}.lab.test >>/etc/hosts")

    def use_names(section: dict[str, Any]) -> None:
        section["endpoints"] = [f"http://{each.name}.lab.test:{PORT}" for each in world.ranks]
        section["discover"] = False

    _restart_with(world, use_names)
    _let_daemon_read(world)
    wait_until(lambda: warden.page()["state"] == "ok", START_LIMIT, "the names resolve", (), 1)
    is_down.set()
    yield
    is_down.clear()


def client_certificate_expires(world: World) -> Iterator[None]:
    request, file = TOP / "client.csr", TOP / "client.crt"
    key = credentials.CLIENT_KEY
    run("openssl", "req", "-new", "-key", key, "-subj", "/O=client", "-out", request)
    authority = ("-CA", credentials.CA, "-CAkey", credentials.DIRECTORY / "ca.key")
    run("openssl", "x509", "-req", "-in", request, "-days", "-1", *authority, "-out", file)
    file.chmod(0o644)
    _restart_with(world, lambda section: section["tls"].update(cert_file=str(file)))
    yield
    valid = str(credentials.CLIENT_CERT)
    _restart_with(world, lambda section: section["tls"].update(cert_file=valid))

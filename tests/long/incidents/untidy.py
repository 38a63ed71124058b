"""What real installations have beside etcd, and what is no fault. Each function returns when the
installation has it."""

import asyncio
import time
from collections.abc import Callable
from contextlib import suppress
from itertools import count
from threading import Thread

from lab import programs, sandbox
from lab.cluster import Member
from lab.control_plane import PROGRAMS, ControlPlane
from lab.installation import PEER_PORT
from lab.patroni import PatroniNode
from lab.waiting import wait_until
from lab.world import World

ONE_WAY_SECONDS = 0.03
RELAYED_PORT = 2390


def run_api_server(world: World) -> None:
    directory = sandbox.TOP / "kubernetes"
    directory.mkdir()
    endpoints = ",".join(each.client_url for each in world.cluster.members)
    control_plane = ControlPlane(directory, PROGRAMS, endpoints, [])
    control_plane.start()

    def keep_deploying() -> None:
        for number in count():
            name = f"shop-{number}"
            control_plane.kubectl("create", "namespace", name)
            control_plane.kubectl(
                "-n", name, "create", "deployment", "web", "--image=web", "--replicas=5"
            )
            time.sleep(30)
            control_plane.kubectl("-n", name, "delete", "deployment", "web")

    Thread(target=keep_deploying, daemon=True).start()


def run_patroni(world: World) -> None:
    nodes = [
        PatroniNode(name, sandbox.TOP / name, member.client_url, sandbox.LOGS / f"{name}.log")
        for name, member in zip(("pg1", "pg2"), world.cluster.members, strict=False)
    ]
    for node in nodes:
        node.start()
        wait_until(lambda each=node: each.role() != "down", 180, f"{node.name} runs", [node], 2)


async def _pass_on(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    loop = asyncio.get_running_loop()
    with suppress(OSError):
        while data := await source.read(1 << 16):
            loop.call_later(ONE_WAY_SECONDS, target.write, data)
    loop.call_later(ONE_WAY_SECONDS, target.close)


async def _relay(address: str) -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            own_reader, own_writer = await asyncio.open_connection(address, RELAYED_PORT)
            await asyncio.gather(_pass_on(reader, own_writer), _pass_on(own_reader, writer))
        await asyncio.sleep(2 * ONE_WAY_SECONDS)
        writer.close()

    await (await asyncio.start_server(serve, address, PEER_PORT)).serve_forever()


def _run_relay(member: Member) -> None:
    with member.machine.network():
        asyncio.run(_relay(member.machine.address))


def move_members_apart(world: World) -> None:
    """A relay in front of each peer port makes a round trip 60 ms longer."""
    for member in world.cluster.members:
        member.stop()
        member.flags["listen-peer-urls"] = f"http://{member.machine.address}:{RELAYED_PORT}"
        member.configure(world.cluster.initial_cluster, "existing")
        Thread(target=_run_relay, args=(member,), daemon=True).start()
        member.start()
        world.witness.await_writes({member})


def install_next_version(world: World) -> None:
    """Each member gets etcd 3.6 at its next restart."""
    server = programs.etcd_programs("3.6")["etcd"]
    for member in world.cluster.members:
        member.machine.must("mount", "--bind", server, "/usr/bin/etcd")


BY_NAME: dict[str, Callable[[World], None]] = {
    "kubernetes": run_api_server,
    "patroni": run_patroni,
    "distant": move_members_apart,
    "upgrade": install_next_version,
}

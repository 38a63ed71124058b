"""The metrics pages of the members of fleet.cc: fleet_pages.py PAGE-FILE PORT...

Each port of 127.0.0.2 serves the page with the id and the peers of the member at this port.
Prints "ready", and ends with its standard input.
"""

import asyncio
import re
import sys
from functools import partial
from pathlib import Path

PER_CLUSTER = 5


def member_id(index: int) -> str:
    """The same id as in fleet.cc."""
    number = index + 1
    for factor in (0xFF51AFD7ED558CCD, 0xC4CEB9FE1A85EC53):
        number = (number ^ number >> 33) * factor % 2**64
    return f"{number ^ number >> 33:x}"


async def respond(
    page: bytes, index: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    first = index - index % PER_CLUSTER
    peers = [member_id(each) for each in range(first, first + PER_CLUSTER) if each != index]
    own = f'etcd_server_id{{server_id="{member_id(index)}"}} 1\n'
    own += "".join(f'etcd_network_active_peers{{Remote="{peer}"}} 1\n' for peer in peers)
    await reader.readuntil(b"\r\n\r\n")
    head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(own) + len(page)}\r\n\r\n"
    writer.write((head + own).encode() + page)
    writer.close()


async def main(file: str, *ports: str) -> None:
    page = re.sub(rb"(?m)^etcd_server_id.*\n", b"", Path(file).read_bytes())
    for index, port in enumerate(ports):
        await asyncio.start_server(partial(respond, page, index), "127.0.0.2", int(port))
    print("ready", flush=True)
    await asyncio.to_thread(sys.stdin.read)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))

"""The ways in which the data of a stopped member gets damaged."""

import shutil
from collections.abc import Callable
from pathlib import Path

from lab.cluster import Cluster, Member
from lab.faults.tools import change_byte, take_image


def _logs(member: Member) -> list[Path]:
    return sorted(member.data.glob("member/wal/*.wal"))


def _zero_database(member: Member, _: Cluster) -> None:
    with member.database.open("r+b") as file:
        file.write(bytes(8192))


def _clone(member: Member, cluster: Cluster) -> None:
    """The machine is a clone of another member's machine, with its own settings."""
    others = [each for each in cluster.members if each is not member and each.database.exists()]
    if others:
        member.put_data(take_image(others[0]))


DAMAGES: dict[str, Callable[[Member, Cluster], None]] = {
    "erased": lambda member, _: member.erase(),
    "log-damaged": lambda member, _: change_byte(_logs(member)[-1]),
    "log-lost": lambda member, _: shutil.rmtree(member.data / "member" / "wal"),
    "database-damaged": _zero_database,
    "database-lost": lambda member, _: member.database.unlink(),
    "cloned": _clone,
}

"""Gives a cluster on loopback the data of an old cluster.

The peer URLs in that data are fixed, but a test claims its ports when it runs. So the ports are
replaced in the copy. Only the database and the raft snapshots have them: the entries that added
the members were in the first file of the log, which etcd has deleted.

Copies with the same size and scheme have the same cluster id and member ids, like clones. As after
`member update`, no id is the one that etcd would derive from the member's peer URL.
"""

import functools
import os
import subprocess
import sys
from pathlib import Path

from lab import aging, ports
from lab.loopback import EtcdCluster
from lab.programs import etcd_programs
from lab.release import INSTALLED
from lab.waiting import LabError

BASE_PORT = 32350  # has as many digits as the ports that tests claim
CASTAGNOLI = 0x82F63B78


def make_old(cluster: EtcdCluster) -> bool:
    """Call this before the first start. If the machine cannot make old data, the cluster stays
    young, and the result is false."""
    version = cluster.release.directory.name if cluster.release.directory else "3.4"
    if not _can_make(version):
        return False
    host = cluster.members[0].peer_url.rpartition(":")[0]
    names = [member.name for member in cluster.members]
    first = BASE_PORT + 10 * len(names)  # other ports give other ids to each size
    stored = aging.OldCluster(
        version,
        tuple((name, f"{host}:{port}") for port, name in enumerate(names, first + 1)),
        f"{host}:{first}",
    )
    moved = aging.OldCluster(
        version,
        tuple((member.name, member.peer_url) for member in cluster.members),
        f"{host}:{ports.claim(1)[0]}",
    )
    urls = {url: dict(moved.members)[name] for name, url in stored.members}
    urls[stored.retired_url] = moved.retired_url
    aging.provide(stored)
    for member in cluster.members:
        stored.copy(member.name, member.data)
        _relocate(member.data / "member" / "snap", urls)
        listed, state = moved.initial_settings(member.name)
        member.argv = [flag for flag in member.argv if not flag.startswith("--initial-cluster=")]
        member.argv += [f"--initial-cluster={listed}", f"--initial-cluster-state={state}"]
    return True


@functools.cache
def _can_make(version: str) -> bool:
    reason = _find_skip_reason(version)
    if reason:
        print(f"warning: the clusters of etcd {version} are young: {reason}", file=sys.stderr)
    return not reason


def _find_skip_reason(version: str) -> str | None:
    initial_version = aging.VERSION_BEFORE.get(".".join(version.split(".")[:2]), version)
    for each in (initial_version, version):
        exists = etcd_programs(each)["etcd"].exists()
        if not exists or (each == "3.4" and not INSTALLED.version.startswith("3.4.")):
            return f"making old data needs etcd {each}"
    namespaces = ["--net"] + ["--map-root-user"] * (os.geteuid() != 0)
    probe = ["unshare", *namespaces, "ip", "link", "set", "lo", "up"]
    done = subprocess.run(probe, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        return f"making old data needs a network namespace ({done.stderr.strip()})"
    return None


def _relocate(directory: Path, urls: dict[str, str]) -> None:
    """The lengths stay the same, and bbolt has no checksums of the pages with data."""
    for file in [directory / "db", *directory.glob("*.snap")]:
        content = file.read_bytes()
        for old, new in urls.items():
            if len(old) != len(new):
                raise LabError(f"{new} cannot replace {old}: use a port from ports.claim")
            content = content.replace(old.encode(), new.encode())
        file.write_bytes(_with_new_checksum(content) if file.suffix == ".snap" else content)


def _with_new_checksum(snapshot: bytes) -> bytes:
    """The file is a protobuf message: field 1 is the CRC-32C of the bytes in field 2."""
    second_field = _after_varint(snapshot, 1)
    checksum = _crc32c(snapshot[_after_varint(snapshot, second_field + 1) :])
    return snapshot[:1] + _varint(checksum) + snapshot[second_field:]


def _after_varint(data: bytes, start: int) -> int:
    return next(index for index in range(start, len(data)) if data[index] < 0x80) + 1


def _varint(number: int) -> bytes:
    if number < 0x80:
        return bytes([number])
    return bytes([number & 0x7F | 0x80]) + _varint(number >> 7)


@functools.cache
def _crc_of_byte(crc: int) -> int:
    for _ in range(8):
        crc = crc >> 1 ^ (CASTAGNOLI if crc & 1 else 0)
    return crc


def _crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc = _crc_of_byte((crc ^ byte) & 0xFF) ^ crc >> 8
    return crc ^ 0xFFFFFFFF

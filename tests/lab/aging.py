"""The data of an aged cluster. Real etcd generates it once, and each test gets a copy.

The cluster was upgraded from the previous version. It has replaced a member, compacted,
defragmented, taken Raft snapshots, and purged its first WAL file. It has keys and leases.
"""

import fcntl
import hashlib
import os
import pickle
import shutil
import subprocess
import sys
from base64 import b64encode
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from lab import ROOT
from lab.gateway import LONG_TIMEOUT, EtcdClient, encode
from lab.process import Process
from lab.programs import etcd_programs
from lab.waiting import LabError, wait_until
from lab.web import request

STORE = ROOT / "build" / "old-clusters"
TOKEN = "etcd-cluster"
PREFIX = b"/old/"  # of all keys
LEASE_SECONDS = 30 * 86400
FIRST_LOG = "0000000000000000-0000000000000000.wal"
RETIRED = "retired"
LIMIT = 120
# etcd 3.4 is the oldest version here, so its clusters are never upgraded.
VERSION_BEFORE = {"3.5": "3.4", "3.6": "3.5", "3.7": "3.6"}


@dataclass(frozen=True)
class OldCluster:
    version: str  # "3.6", or a patch such as "3.5.19"
    members: tuple[tuple[str, str], ...]  # the name and the peer URL of each member
    retired_url: str  # the peer URL of the member that has left

    @property
    def directory(self) -> Path:
        recipe = hashlib.sha256(repr(self).encode() + Path(__file__).read_bytes()).hexdigest()
        return STORE / f"{self.version}-{len(self.members)}-{recipe[:12]}"

    def initial_settings(self, name: str) -> tuple[str, str]:
        """The `initial-cluster` and `initial-cluster-state` of the first start of this member.

        The last member replaced the retired one. A single member temporarily had a second one.
        """
        members = dict(self.members)
        if name == RETIRED and len(members) == 1:
            return _listed(members | {RETIRED: self.retired_url}), "existing"
        if len(members) == 1:
            return _listed(members), "new"
        if name == self.members[-1][0]:
            return _listed(members), "existing"
        return _listed(dict(self.members[:-1]) | {RETIRED: self.retired_url}), "new"

    def copy(self, name: str, data_dir: Path) -> None:
        """Gives `data_dir` the data of this member. Call `provide` first."""
        data_dir.mkdir(mode=0o700, parents=True, exist_ok=True)
        source = self.directory / name / "member"
        subprocess.run(
            ["cp", "-r", "--preserve=mode", "--sparse=always", source, data_dir], check=True
        )


def provide(old: OldCluster) -> None:
    """Generates the data unless it exists. The servers run in their own network namespace."""
    STORE.mkdir(parents=True, exist_ok=True)
    with old.directory.with_name(f".{old.directory.name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if old.directory.exists():
            return
        namespaces = ["--net"] + ["--map-root-user"] * (os.geteuid() != 0)
        argv = ["setpriv", "--pdeathsig=KILL", "unshare", *namespaces, sys.executable, "-B"]
        script = "import pickle, sys, lab.aging; lab.aging.make(pickle.load(sys.stdin.buffer))"
        done = subprocess.run(
            [*argv, "-c", script],
            cwd=ROOT / "tests",
            input=pickle.dumps(old),
            capture_output=True,
            check=False,
        )
        if done.returncode != 0:
            raise LabError(f"{old} was not made: {done.stderr.decode()[-3000:]}")


def _listed(members: dict[str, str]) -> str:
    return ",".join(f"{name}={url}" for name, url in members.items())


class _Server(Process):
    def __init__(self, old: OldCluster, directory: Path, name: str, number: int) -> None:
        self.peer_url = dict(old.members).get(name, old.retired_url)
        self.data = directory / name
        self._host = f"127.0.1.{number}"
        self.url = f"http://{self._host}:2379"
        initial_cluster, state = old.initial_settings(name)
        flags = {
            "name": name,
            "data-dir": self.data,
            "listen-client-urls": self.url,
            "advertise-client-urls": self.url,
            "listen-peer-urls": self.peer_url,
            "initial-advertise-peer-urls": self.peer_url,
            "initial-cluster": initial_cluster,
            "initial-cluster-state": state,
            "initial-cluster-token": TOKEN,
            "peer-auto-tls": self.peer_url.startswith("https"),
            "strict-reconfig-check": False,
            "unsafe-no-fsync": True,
            "snapshot-count": 40,
            "max-wals": 1,
            "max-snapshots": 2,
        }
        argv = ["etcd", *(f"--{key}={value}" for key, value in flags.items())]
        super().__init__(name, argv, directory / f"{name}.log")
        address = urlsplit(self.peer_url).hostname
        subprocess.run(["ip", "address", "replace", f"{address}/32", "dev", "lo"], check=True)

    def restart(self, version: str) -> None:
        self.kill()
        self.argv[0] = str(etcd_programs(version)["etcd"])
        self.start()

    def call(self, path: str, **fields: Any) -> Any:
        def attempt() -> list[Any]:
            return [EtcdClient(self._host, None, None).call(path, LONG_TIMEOUT / 4, **fields)]

        return wait_until(attempt, LIMIT, f"{self.name} accepts {path}", [self])[0]

    def logs(self) -> list[str]:
        return [each.name for each in self.data.glob("member/wal/*.wal")]


def _await(servers: list[_Server], what: str, holds: Callable[[_Server], object]) -> None:
    wait_until(lambda: all(map(holds, servers)), LIMIT, what, servers)


def _write(server: _Server, count: int) -> int:
    for number in range(count):
        key = PREFIX + b"%d" % (number % 30)
        response = server.call("kv/put", key=encode(key), value=encode(b"value %d" % number))
    return int(response["header"]["revision"])


def _replace_member(servers: list[_Server], retired: _Server, version: str) -> None:
    first, is_single = servers[0], len(servers) == 1
    for each in [first] if is_single else [*servers[:-1], retired]:
        each.restart(version)
    _write(first, 20)

    def add(server: _Server) -> None:
        first.call("cluster/member/add", peerURLs=[server.peer_url])
        for each in servers[:-1]:  # the new member can ask any of them for the list
            each.call("kv/range", key="AA==")
        server.restart(version)
        server.call("kv/range", key="AA==")

    if is_single:
        add(retired)
    retired_id = retired.call("maintenance/status")["header"]["member_id"]
    first.call("cluster/member/remove", ID=retired_id)
    retired.kill()
    if not is_single:
        add(servers[-1])


def _rotate_logs(servers: list[_Server]) -> None:
    """A WAL file holds 64 MB. Large deletions that match no key fill only the WAL."""
    ballast = b64encode(b"z" * 1_000_000).decode()
    while any(each.logs() == [FIRST_LOG] for each in servers):
        servers[0].call("kv/deleterange", key=ballast)
    _write(servers[0], 90)


def make(old: OldCluster) -> None:
    """Needs a network namespace of its own."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    scratch = old.directory.with_name(f"{old.directory.name}.partial")
    shutil.rmtree(scratch, ignore_errors=True)
    names = [*dict(old.members), RETIRED]
    *servers, retired = [_Server(old, scratch, name, n) for n, name in enumerate(names, 1)]
    first, minor = servers[0], ".".join(old.version.split(".")[:2])
    _replace_member(servers, retired, VERSION_BEFORE.get(minor, old.version))
    for number in range(1, 4):
        first.call("lease/grant", ID=number, TTL=LEASE_SECONDS)
        first.call("kv/put", key=encode(PREFIX + b"leased/%d" % number), lease=number)
    first.call("kv/compaction", revision=_write(first, 60), physical=True)
    for each in servers:
        each.call("kv/range", key="AA==")
        each.call("maintenance/defragment")
    _rotate_logs(servers)
    for each in servers:  # etcd also purges old WAL files when it starts
        each.call("kv/range", key="AA==")
        each.restart(old.version)
        each.call("kv/range", key="AA==")
    agreed = f'"etcdcluster":"{minor}.0"'
    _await(servers, "the upgrade ends", lambda each: agreed in request(f"{each.url}/version").text)
    _await(servers, "the first log is deleted", lambda each: FIRST_LOG not in each.logs())
    first.call("kv/deleterange", key=encode(PREFIX + b"0"))
    _write(first, 50)
    for each in servers:
        each.call("kv/range", key="AA==")
        each.call("maintenance/hash")  # commits the database
    for each in servers:
        each.kill()
        for log in each.data.glob("member/wal/*"):
            if log.suffix == ".tmp":
                log.unlink()
            else:
                subprocess.run(["fallocate", "--dig-holes", log], check=False)
    shutil.rmtree(retired.data)
    scratch.rename(old.directory)

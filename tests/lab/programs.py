"""Finds the programs that an installation needs."""

import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from lab import ROOT, SERVERS

if TYPE_CHECKING:
    from lab.installation import Installation

S3_SERVER = ROOT / "build" / "s3-server" / "versitygw"
SSHD = SERVERS / "sshd/usr/sbin/sshd"
CI_TOOLS = (
    *("age", "age-keygen", "cc", "etcd", "etcdctl", "ip", "nsenter", "openssl", "prometheus"),
    *("prometheus-alertmanager", "rclone", "setpriv", "strace", "sudo"),
)
TOOLS = (*CI_TOOLS, "nft", "ssh", str(SSHD))  # the tier `full` installs these


def etcd_programs(version: str) -> dict[str, Path]:
    """The server, the client, and the tool that restores snapshots, by their usual names."""
    if version == "3.4":
        server, client = (Path(shutil.which(name) or name) for name in ("etcd", "etcdctl"))
        return {"etcd": server, "etcdctl": client, "etcdutl": client}
    directory = ROOT / "build" / "etcd-versions" / version
    return {name: directory / name for name in ("etcd", "etcdctl", "etcdutl")}


def missing_tools(tools: Sequence[str] = TOOLS) -> list[str]:
    return [name for name in tools if not shutil.which(name)]


def missing_server(installation: Installation) -> str | None:
    """Says which of the servers that need Go to be built is missing."""
    if not all(path.exists() for path in etcd_programs(installation.version).values()):
        return f"no etcd {installation.version} is here: run tests/lab/servers/etcd/build"
    if installation.destination == "s3" and not S3_SERVER.exists():
        return "no S3 server is here: run tests/lab/servers/s3/build"
    return None

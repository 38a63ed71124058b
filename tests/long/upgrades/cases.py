"""The upgrades and their obstacles. No case says what should happen: real etcd decides that."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from lab import sandbox
from lab.cluster import Cluster
from lab.gateway import LONG_TIMEOUT, PORT
from lab.installers.common import make_directory
from lab.machine import START_LIMIT
from lab.waiting import wait_until
from lab.web import request
from long.misconfigurations.changes import ALL_NAMES, Host

Flags = Mapping[str, str]


def leave_alone(cluster: Cluster) -> None:
    pass


@dataclass(frozen=True)
class Case:
    name: str
    old: str
    new: str
    # `archive` passes the settings as flags, and the others as variables.
    installer: str = "archive"
    tls: bool = False
    flags: Mapping[int, Flags] = field(default_factory=dict)  # by the position of the member
    prepare: Callable[[Cluster], None] = leave_alone
    words: tuple[str, ...] = ()  # that the report must contain
    uses_config_file: bool = False


def reconfigure(cluster: Cluster, position: int, **flags: str) -> None:
    member = cluster.members[position]
    Host(member, cluster.installer).set(**flags)
    member.configure(*cluster.installation.old_cluster().initial_settings(member.name))


def restart(cluster: Cluster, position: int) -> None:
    member = cluster.members[position]
    member.stop()
    member.start()
    wait_until(member.connect().revision, START_LIMIT, f"{member} answers")


def write_v2_key(cluster: Cluster) -> None:
    reconfigure(cluster, 0, enable_v2="true")
    restart(cluster, 0)
    url = f"http://{cluster.members[0].machine.address}:{PORT}/v2/keys/flannel?value=net"
    assert request(url, method="PUT").status == 201
    reconfigure(cluster, 0, enable_v2="")
    restart(cluster, 0)


def stop_a_member(cluster: Cluster) -> None:
    cluster.members[2].stop()


def expire_a_certificate(cluster: Cluster) -> None:
    # The client first reads the TTLs of the leases. A follower forwards that request to the leader
    # over a new connection, so the certificate must not be the leader's.
    leader, first = cluster.leader_first()[0], cluster.members[0]
    if leader is not first:
        leader.connect().call("maintenance/transfer-leadership", LONG_TIMEOUT, targetID=first.id)
    Host(cluster.members[1], cluster.installer).issue(f"subjectAltName={ALL_NAMES}", days=-1)


def edit_a_data_dir(cluster: Cluster) -> None:
    make_directory(cluster.members[1].machine, "/var/lib/moved", 0o700, cluster.installer.user)
    reconfigure(cluster, 1, data_dir="/var/lib/moved")


def leave_stale_members(cluster: Cluster) -> None:
    """Restores with etcdctl 3.4, which keeps the old members in the database, and moves to 3.5."""
    snapshot = sandbox.TOP / "snapshot.db"
    first = cluster.members[0]
    first.machine.must("etcdctl", *cluster.client_flags([first]), "snapshot", "save", snapshot)
    cluster.restore_with_etcdutl(snapshot, "restored")
    for member in cluster.members:
        Host(member, cluster.installer).install_etcd("3.5")
    cluster.start()
    await_cluster_version(cluster, "3.5")


def enable_downgrade(cluster: Cluster) -> None:
    old = int(cluster.installation.version.removeprefix("3."))
    target = f"3.{old - 1}"
    cluster.insist("maintenance/downgrade", action="ENABLE", version=target, timeout=LONG_TIMEOUT)
    await_cluster_version(cluster, target)
    for member in cluster.members:
        status = member.connect().call
        wait_until(
            lambda ask=status: ask("maintenance/status")["storageVersion"].startswith(target),
            START_LIMIT,
            f"{member} converts its data",
        )


def await_cluster_version(cluster: Cluster, version: str) -> None:
    for member in cluster.members:
        url = f"http://{member.machine.address}:{PORT}/version"
        wait_until(
            lambda url=url: request(url).json()["etcdcluster"].startswith(version),
            START_LIMIT,
            f"the cluster has version {version}",
        )


def use_config_file(cluster: Cluster, position: int) -> None:
    """Moves the flags of the `archive` installer into a file."""
    machine = cluster.members[position].machine
    unit = machine.path("/etc/systemd/system/etcd.service")
    pairs = re.findall(r"--([\w-]+)(?:[= ]([^\s\\]+))?", unit.read_text())
    machine.write("/etc/etcd.yaml", "".join(f"{k}: {v or 'true'}\n" for k, v in pairs))
    unit.write_text("[Service]\nExecStart=/usr/local/bin/etcd --config-file=/etc/etcd.yaml\n")


# The lab's installers drop the prefix from some flags for etcd 3.6, but not from these.
OLD_FLAGS = {
    0: {"experimental-compaction-batch-limit": "500"},
    2: {"experimental-compact-hash-check-enabled": "true", "experimental-memory-mlock": "false"},
}
CASES = {
    each.name: each
    for each in (
        Case("clean-to-3.5", "3.4", "3.5", "debian"),
        Case("clean-to-3.6", "3.5", "3.6", "kubespray", tls=True),
        Case("clean-to-3.7", "3.6", "3.7", tls=True),
        Case("clean-downgrade", "3.6", "3.5", "autobase", prepare=enable_downgrade),
        Case(
            "ignored-variables",
            *("3.6", "3.7", "autobase"),
            flags=OLD_FLAGS,
            words=("ETCD_COMPACTION_BATCH_LIMIT", "/etc/etcd/etcd.conf"),
        ),
        Case(
            "ignored-keys",
            *("3.6", "3.7"),
            flags=OLD_FLAGS,
            uses_config_file=True,
            words=("experimental-memory-mlock", "/etc/etcd.yaml"),
        ),
        Case("removed-flag", "3.4", "3.5", flags={1: {"debug": "false"}}, words=("--log-level",)),
        Case(
            "removed-value",
            *("3.4", "3.5", "debian"),
            flags={2: {"logger": "capnslog"}},
            words=("ETCD_LOGGER", "/etc/default/etcd"),
        ),
        Case(
            "expired-certificate",
            *("3.4", "3.5"),
            tls=True,
            prepare=expire_a_certificate,
            words=("expired",),
        ),
        Case("skipped-version", "3.4", "3.6", words=("3.5 first",)),
        Case(
            "v2-flags",
            *("3.5", "3.6"),
            flags={0: {"enable-v2": "false", "proxy": "off"}},
            words=("--enable-v2", "--proxy"),
        ),
        Case("v2-data", "3.5", "3.6", prepare=write_v2_key, words=("v2",)),
        Case("restored-with-3.4", "3.4", "3.6", prepare=leave_stale_members),
        Case(
            "deprecated-value",
            *("3.5", "3.6"),
            flags={1: {"v2-deprecation": "not-yet"}},
            uses_config_file=True,
        ),
        Case("member-down", "3.5", "3.6", prepare=stop_a_member, words=("m3",)),
        Case(
            "experimental-flags",
            *("3.6", "3.7"),
            flags=OLD_FLAGS,
            words=("--compaction-batch-limit", "CompactHashCheck=true", "--memory-mlock"),
        ),
        Case("pending-edit", "3.6", "3.7", prepare=edit_a_data_dir, words=("/var/lib/moved",)),
        Case("downgrade-not-enabled", "3.6", "3.5", words=("downgrade enable",)),
        Case(
            "flag-too-new",
            *("3.6", "3.5"),
            flags={1: {"compaction-batch-limit": "500"}},
            prepare=enable_downgrade,
            words=("--experimental-compaction-batch-limit",),
        ),
    )
}

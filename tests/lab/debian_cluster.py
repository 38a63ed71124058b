"""Booted Debian hosts that run an aged etcd cluster over HTTP, and share a directory."""

import os
from contextlib import ExitStack
from pathlib import Path

from lab import debian
from lab.aging import OldCluster, provide
from lab.machine import Machine
from lab.process import Process
from lab.sandbox import run
from lab.waiting import wait_until

SHARE = "/mnt/backups"
PACKAGES = ("etcd-server", "etcd-client", "apache2-utils", "ca-certificates", "curl", "procps")


def make_network(log: Path, cleanup: ExitStack) -> Path:
    """An isolated network namespace. It keeps its addresses while its host is off."""
    holder = Process("network", ["unshare", "--net", "sleep", "infinity"], log)
    holder.start()
    cleanup.callback(holder.kill)
    path = Path(f"/proc/{holder.pid}/ns/net")
    own = os.readlink("/proc/self/ns/net")
    wait_until(lambda: os.readlink(path) != own, debian.PATIENCE, "a namespace exists", [holder])
    return path


def connect(host: Machine, hub: Machine) -> None:
    if host is hub:
        run(*hub.in_network("ip", "link", "add", "hub", "up", "type", "bridge"))
    port = f"ip link add {host.name} up master hub type veth peer name eth0 netns {host.pid}"
    run(*hub.in_network(*port.split()))
    run(*host.in_network("ip", "address", "add", f"{host.address}/24", "dev", "eth0"))
    for link in ("lo", "eth0"):
        run(*host.in_network("ip", "link", "set", link, "up"))


def boot_cluster(size: int, scratch: Path, cleanup: ExitStack) -> list[Machine]:
    """The names and addresses are those in the manual: etcd-1 is 10.0.0.11."""
    debian.skip_without_debian()
    addresses = {f"etcd-{number}": f"10.0.0.1{number}" for number in range(1, size + 1)}
    members = tuple((name, f"http://{address}:2380") for name, address in addresses.items())
    old = OldCluster(debian.ETCD_VERSION, members, "http://10.0.0.10:2380")
    provide(old)
    (scratch / "share").mkdir()
    hosts: list[Machine] = []
    for name, address in addresses.items():
        network = make_network(scratch / "network.log", cleanup)
        host = debian.boot(name, network, (f"{scratch}/share:{SHARE}",))
        cleanup.callback(host.close)
        host.address = address
        hosts.append(host)
        connect(host, hosts[0])
        host.write("/etc/apt/apt.conf.d/offline", 'APT::Install-Recommends "false";\n')
        debian.apt(host, "install", *PACKAGES)
        debian.add_operator(host)
        host.must("systemctl", "stop", "etcd")
        flags = {
            "listen-peer-urls": f"http://{address}:2380",
            "listen-client-urls": f"http://{address}:2379",
            "advertise-client-urls": f"http://{address}:2379",
            # Saves CPU time, and avoids elections on a busy host.
            "heartbeat-interval": "300",
            "election-timeout": "3000",
        }
        debian.configure_etcd(host, old, name, flags)
    for options in (["--no-block"], []):
        for host in hosts:
            host.must("systemctl", *options, "start", "etcd")
    return hosts

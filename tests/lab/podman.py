"""A host with a real Podman for root. A plain `podman` on it sees only the lab's containers."""

from pathlib import Path

from lab import host
from lab.machine import Machine
from lab.waiting import LabError

PROGRAMS = ("/usr/bin/podman", "/usr/lib/podman/aardvark-dns", "/usr/sbin/iptables")
# The host has no systemd, and not every sandbox lets root raise its limits.
CONTAINERS = """\
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=1024:1024"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
[network]
network_backend = "netavark"
"""
STORAGE = """\
[storage]
driver = "overlay"
graphroot = "/var/lib/containers/storage"
runroot = "/run/containers/storage"
"""


def boot(files: Path, path: str) -> Machine:
    if missing := [each for each in PROGRAMS if not Path(each).exists()]:
        raise LabError(f"{missing[0]} is missing: run deploy/dependencies --containers")
    machine = host.boot("podman", "127.0.0.1", files, path)
    machine.write("/etc/containers/containers.conf", CONTAINERS)
    machine.write("/etc/containers/storage.conf", STORAGE)
    # The control groups of the containers would outlive the machine.
    machine.cleanup.callback(machine.run, "podman", "rm", "--all", "--force", "--time=0")
    return machine


def reset_dns(machine: Machine) -> None:
    """Call it when no container is left.

    A `podman run` that is killed during network setup leaves its DNS record behind. The DNS server
    then keeps the old gateway address, even if the network is created again with another subnet.
    """
    machine.kill("aardvark-dns")
    machine.must("rm", "-rf", "/run/containers/networks/aardvark-dns")

"""The interface of an installer of etcd."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from lab.gateway import PORT
from lab.machine import Machine


@dataclass(frozen=True)
class Node:
    """The values that an installer fills into its templates for one member."""

    machine: Machine
    name: str
    version: str  # "3.6"
    tls: bool  # for clients and peers, with the certificates of credentials.py
    peer_url: str
    initial_cluster: str
    state: str  # "new" or "existing"
    token: str
    # Flags of etcd without dashes, which the lab adds to those of the installer or overrides.
    flags: Mapping[str, str]
    exposes_metrics: bool = False  # as the manual asks if etcd-warden runs on another machine


class Installer:
    """Writes the files that the real installer writes, and starts etcd as it would be started."""

    name: str
    data_dir: Path  # on the machine, below /var/lib
    user = "root"  # of the server; one of sandbox.ACCOUNTS
    weight = 1  # how often seeds choose it
    versions: tuple[str, ...] = ("3.4", "3.5", "3.6", "3.7")
    tls: tuple[bool, ...] = (True,)  # the choices that it offers
    allows_auth = False  # its clients can log in with a password
    is_distribution = False  # it manages etcd itself, so etcd-warden must not edit or start it
    is_local_only = False  # etcd takes clients only on 127.0.0.1
    hides_metrics = False  # by default, only its own machine can read the page of a member
    has_etcd_binary = True  # etcd is a program of its own, which a drill can start

    def client_url(self, machine: Machine, tls: bool) -> str:
        """The advertised URL."""
        host = "127.0.0.1" if self.is_local_only else machine.address
        return f"{'https' if tls else 'http'}://{host}:{PORT}"

    def gateway_address(self, machine: Machine) -> tuple[str, int]:
        """The host and the port of the JSON gateway. 127.0.0.1 is that of the machine."""
        return "127.0.0.1" if self.is_local_only else machine.address, PORT

    def install(self, node: Node) -> None:
        """Once for each machine: programs, certificates, and the empty directories."""
        raise NotImplementedError

    def configure(self, node: Node) -> None:
        """Writes all settings anew. A running etcd gets them at its next start."""
        raise NotImplementedError

    def start(self, machine: Machine) -> None:
        """Starts etcd unless it runs, and returns when its process exists or has ended again."""
        raise NotImplementedError

    def stop(self, machine: Machine) -> None:
        """Ends etcd with SIGTERM, and waits for its end."""
        raise NotImplementedError

    def pid(self, machine: Machine) -> int | None:
        return machine.find("etcd")

    def kill(self, machine: Machine) -> None:
        """Ends etcd with SIGKILL. It stays down until the lab or etcd-warden starts it."""
        machine.kill("etcd")

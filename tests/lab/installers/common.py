"""The parts that most installers share: certificates, the basic flags, and a unit of systemd."""

import os
import shutil
from collections.abc import Mapping
from pathlib import Path

from lab import credentials
from lab.gateway import PORT
from lab.installers.base import Installer, Node
from lab.machine import START_LIMIT, Machine
from lab.sandbox import ACCOUNTS, install_program
from lab.waiting import wait_until

Flags = dict[str, str]

CA = (credentials.CA,)
CA_PAIR = (credentials.CA, credentials.DIRECTORY / "ca.key")
SERVER = (credentials.SERVER_CERT, credentials.SERVER_KEY)
CLIENT = (credentials.CLIENT_CERT, credentials.CLIENT_KEY)
DEFAULTS = {"initial-cluster-state": "new", "initial-cluster-token": "etcd-cluster"}
# Before etcd 3.6, the names of these flags begin with "experimental-".
ONCE_EXPERIMENTAL = (
    *("corrupt-check-time", "initial-corrupt-check", "max-learners"),
    *("warning-apply-duration", "watch-progress-notify-interval"),
)


def tls_flags(ca: str, cert: str, key: str, prefix: str = "") -> Flags:
    files = {"trusted-ca-file": ca, "cert-file": cert, "key-file": key, "client-cert-auth": "true"}
    return {prefix + name: value for name, value in files.items()}


def as_arguments(flags: Mapping[str, str]) -> list[str]:
    return [f"--{name}={value}" for name, value in flags.items()]


def as_variables(flags: Mapping[str, str]) -> dict[str, str]:
    return {f"ETCD_{name.upper().replace('-', '_')}": value for name, value in flags.items()}


def as_lines(variables: Mapping[str, str], quote: str = "") -> str:
    return "".join(f"{name}={quote}{value}{quote}\n" for name, value in variables.items())


def is_at_least(node: Node, minor: int) -> bool:
    return int(node.version.split(".")[1]) >= minor


def flag_for_version(node: Node, name: str, value: str) -> tuple[str, str]:
    """The flag as the etcd of this member knows it."""
    plain = name.removeprefix("experimental-")
    if plain not in ONCE_EXPERIMENTAL:
        return name, value
    if not is_at_least(node, 6):
        return f"experimental-{plain}", value
    if plain == "initial-corrupt-check":
        return "feature-gates", f"InitialCorruptCheck={value}"
    return plain, value


def loopback_url(node: Node) -> str:
    return f"{'https' if node.tls else 'http'}://127.0.0.1:{PORT}"


def make_directory(machine: Machine, path: Path | str, mode: int, user: str = "root") -> None:
    directory = machine.path(path)
    directory.mkdir(parents=True, exist_ok=True)
    directory.chmod(mode)
    os.chown(directory, ACCOUNTS[user], ACCOUNTS[user])


def write_unit(machine: Machine, path: str, service: str) -> None:
    install = "[Install]\nWantedBy=multi-user.target\n"
    machine.write(path, f"[Unit]\nAfter=network.target\n\n[Service]\n{service}\n{install}")


class Tabular(Installer):
    """An installer that is mostly described by tables. In them, {name} is the member's name."""

    programs: Mapping[str, str] = {}  # the place on the machine of each program of sandbox.BIN
    pki = ""  # the directory of the certificates
    pki_mode = 0o755
    pki_owner = "root"
    # The names of a certificate and of its key, and the files of which they are copies.
    certificates: Mapping[tuple[str, ...], tuple[Path, ...]] = {}
    certificate_modes = (0o644, 0o600)  # of a certificate and of a key
    client_tls: tuple[str, str, str]  # the authority, the certificate and the key, in `pki`
    peer_tls: tuple[str, str, str]
    fixed_flags: Mapping[str, str] = {}
    names_defaults = True  # it also writes the flags that have the value of DEFAULTS
    unit = "etcd"  # the service that runs etcd or its supervisor

    def install(self, node: Node) -> None:
        for name, path in self.programs.items():
            if name != "etcdutl" or is_at_least(node, 5):
                install_program(node.machine, name, path)
        make_directory(node.machine, self.data_dir, 0o700, self.user)
        if node.tls:
            self._copy_certificates(node)

    def _copy_certificates(self, node: Node) -> None:
        make_directory(node.machine, self.pki, self.pki_mode, self.pki_owner)
        for names, sources in self.certificates.items():
            for name, source, mode in zip(names, sources, self.certificate_modes, strict=False):
                copy = node.machine.path(self.pki) / name.format(name=node.name)
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(source, copy)
                copy.chmod(mode)
                os.chown(copy, ACCOUNTS[self.pki_owner], ACCOUNTS[self.pki_owner])

    def own_flags(self, node: Node) -> Flags:
        """The flags that depend on the member, as far as they differ from the usual ones."""
        return {}

    def flags(self, node: Node) -> Flags:
        """All flags. An empty value in `fixed_flags` or `own_flags` leaves a usual flag out."""
        url = self.client_url(node.machine, node.tls)
        flags = {
            "name": node.name,
            "data-dir": str(self.data_dir),
            "listen-client-urls": ",".join(dict.fromkeys([loopback_url(node), url])),
            "advertise-client-urls": url,
            "listen-peer-urls": node.peer_url,
            "initial-advertise-peer-urls": node.peer_url,
            "initial-cluster": node.initial_cluster,
            "initial-cluster-state": node.state,
            "initial-cluster-token": node.token,
        }
        for prefix, names in {"": self.client_tls, "peer-": self.peer_tls}.items():
            paths = (
                os.path.normpath(f"{self.pki}/{each}").format(name=node.name) for each in names
            )
            flags |= tls_flags(*paths, prefix) if node.tls else {}
        if not self.names_defaults:
            flags = {name: value for name, value in flags.items() if DEFAULTS.get(name) != value}
        flags |= {**self.fixed_flags, **self.own_flags(node), **node.flags}
        return dict(
            flag_for_version(node, name, value) for name, value in flags.items() if value != ""
        )

    def start(self, machine: Machine) -> None:
        if not machine.path(self.data_dir).exists():
            make_directory(machine, self.data_dir, 0o700, self.user)
        machine.must("systemctl", "start", self.unit)
        wait_until(lambda: self.is_started(machine), START_LIMIT, f"etcd starts on {machine}")

    def is_started(self, machine: Machine) -> bool:
        """Whether the process exists or has ended again. A shell may run before it."""
        return bool(self.pid(machine) or machine.run("systemctl", "is-active", self.unit).code)

    def stop(self, machine: Machine) -> None:
        machine.must("systemctl", "stop", self.unit)

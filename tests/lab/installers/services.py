"""The installers that make etcd a service of systemd."""

# ruff: noqa: RUF012

import os
import shutil
from pathlib import Path

from lab.installers.base import Node
from lab.installers.common import (
    CA,
    CA_PAIR,
    CLIENT,
    SERVER,
    Flags,
    Tabular,
    as_arguments,
    as_lines,
    as_variables,
    loopback_url,
    make_directory,
    write_unit,
)
from lab.sandbox import BIN, TOP

LOCAL_BINARIES = {name: f"/usr/local/bin/{name}" for name in ("etcd", "etcdctl", "etcdutl")}


def address_first(installer: Tabular, node: Node) -> Flags:
    url = installer.client_url(node.machine, node.tls)
    return {"listen-client-urls": f"{url},{loopback_url(node)}"}


class Service(Tabular):
    """A unit with an environment file. The certificates are where an operator might put them."""

    user = pki_owner = "etcd"
    tls = (False, True)
    allows_auth = True
    programs = {"etcd": "/usr/bin/etcd", "etcdctl": "/usr/bin/etcdctl"}
    pki = "/etc/etcd/pki"
    certificates = {
        ("ca.crt",): CA,
        ("server.crt", "server.key"): SERVER,
        ("client.crt", "client.key"): CLIENT,
    }
    client_tls = peer_tls = ("ca.crt", "server.crt", "server.key")
    unit_file = "/etc/systemd/system/etcd.service"
    service: str  # the section of the unit
    environment_file: str
    quote = '"'

    def variables(self, node: Node) -> dict[str, str]:
        return as_variables(self.flags(node))

    def configure(self, node: Node) -> None:
        write_unit(node.machine, self.unit_file, self.service)
        node.machine.write(self.environment_file, as_lines(self.variables(node), self.quote))


class Debian(Service):
    """The packages etcd-server and etcd-client: /lib/systemd/system/etcd.service."""

    name = "debian"
    weight = 3
    versions = ("3.4", "3.5")
    data_dir = Path("/var/lib/etcd/default")
    fixed_flags = {"data-dir": ""}  # the unit has it
    unit_file = "/usr/lib/systemd/system/etcd.service"
    environment_file = "/etc/default/etcd"
    service = f"""\
Type=notify
User=etcd
Environment=DAEMON_ARGS=
Environment=ETCD_NAME=%H
Environment=ETCD_DATA_DIR={data_dir}
EnvironmentFile=-/etc/default/%p
ExecStart=/usr/bin/etcd $DAEMON_ARGS
Restart=on-abnormal
"""

    def install(self, node: Node) -> None:
        super().install(node)
        make_directory(node.machine, self.data_dir.parent, 0o700, self.user)


class RedHat(Debian):
    """The RPM of Fedora and its relatives: etcd.service and etcd.conf of the source package."""

    name = "redhat"
    weight = 1
    versions = ("3.4", "3.5", "3.6")
    data_dir = Path("/var/lib/etcd/default.etcd")
    fixed_flags = {}
    environment_file = "/etc/etcd/etcd.conf"
    service = f"""\
Type=notify
User=etcd
WorkingDirectory=/var/lib/etcd/
EnvironmentFile=-{environment_file}
ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/bin/etcd"
Restart=on-failure
"""


class Archive(Service):
    """etcd's release archive, as in docs/07-bootstrapping-etcd.md of kubernetes-the-hard-way.

    Root has unpacked it, so the server's file belongs to the user id of the machine that built it.
    """

    name = "archive"
    user = pki_owner = "root"
    data_dir = Path("/var/lib/etcd")
    programs = LOCAL_BINARIES
    pki = "/etc/etcd"
    certificates = {("ca.pem",): CA, ("kubernetes.pem", "kubernetes-key.pem"): SERVER}
    client_tls = peer_tls = ("ca.pem", "kubernetes.pem", "kubernetes-key.pem")
    builder = 1000

    def install(self, node: Node) -> None:
        super().install(node)
        unpacked = TOP / "unpacked-etcd"  # one copy for all machines
        if not unpacked.exists():
            os.chown(shutil.copy(BIN / "etcd", unpacked), self.builder, self.builder)
        node.machine.must("mount", "--bind", unpacked, self.programs["etcd"])

    def configure(self, node: Node) -> None:
        words = [self.programs["etcd"]]
        for flag in as_arguments(self.flags(node)):
            has_space = flag.startswith(("--name", "--initial-", "--listen-", "--advertise-"))
            words.append(flag.replace("=", " ", 1) if has_space else flag.removesuffix("=true"))
        command = " \\\n  ".join(words)
        write_unit(node.machine, self.unit_file, f"ExecStart={command}\nRestart=on-failure\n")


class Kubespray(Service):
    """etcd on the host: etcd.env.j2 and etcd-host.service.j2 in roles/etcd/templates."""

    name = "kubespray"
    user = "root"
    versions = ("3.4", "3.5", "3.6")
    tls = (True,)
    allows_auth = False
    data_dir = Path("/var/lib/etcd")
    programs = LOCAL_BINARIES
    pki = "/etc/ssl/etcd/ssl"
    pki_mode = 0o700
    certificates = {
        ("ca.pem", "ca-key.pem"): CA_PAIR,
        ("member-{name}.pem", "member-{name}-key.pem"): SERVER,
        ("admin-{name}.pem", "admin-{name}-key.pem"): CLIENT,
        ("node-{name}.pem", "node-{name}-key.pem"): CLIENT,
    }
    certificate_modes = (0o700, 0o700)
    client_tls = peer_tls = ("ca.pem", "member-{name}.pem", "member-{name}-key.pem")
    fixed_flags = {
        "metrics": "basic",
        "election-timeout": "5000",
        "heartbeat-interval": "250",
        "proxy": "off",
        "auto-compaction-retention": "8",
    }
    environment_file = "/etc/etcd.env"
    quote = ""
    service = f"""\
Type=notify
User=root
EnvironmentFile={environment_file}
ExecStart=/usr/local/bin/etcd
Restart=always
"""

    def own_flags(self, node: Node) -> Flags:
        return address_first(self, node)

    def variables(self, node: Node) -> dict[str, str]:
        return super().variables(node) | {
            "ETCDCTL_ENDPOINTS": loopback_url(node),
            "ETCDCTL_CACERT": f"{self.pki}/ca.pem",
            "ETCDCTL_KEY": f"{self.pki}/admin-{node.name}-key.pem",
            "ETCDCTL_CERT": f"{self.pki}/admin-{node.name}.pem",
        }


class Autobase(Service):
    """etcd for Patroni: etcd.conf.j2 and etcd.service.j2 in automation/roles/etcd/templates."""

    name = "autobase"
    versions = ("3.5", "3.6")
    data_dir = Path("/var/lib/etcd")
    programs = {name: LOCAL_BINARIES[name] for name in ("etcd", "etcdctl")}
    pki = "/etc/etcd/tls"
    certificates = {("ca.crt",): CA, ("server.crt", "server.key"): SERVER}
    fixed_flags = {
        "election-timeout": "5000",
        "heartbeat-interval": "1000",
        "initial-election-tick-advance": "false",
        "auto-compaction-retention": "1",
    }
    environment_file = RedHat.environment_file
    service = RedHat.service.replace("/usr/bin/", "/usr/local/bin/")

    def own_flags(self, node: Node) -> Flags:
        return address_first(self, node) | {"tls-min-version": "TLS1.2" if node.tls else ""}

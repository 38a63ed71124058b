"""The distributions whose own program runs etcd. A script takes the place of this program."""

# ruff: noqa: RUF012

import re
import shlex
from pathlib import Path
from typing import Any

import yaml

from lab.installers.base import Node
from lab.installers.common import (
    CA_PAIR,
    CLIENT,
    SERVER,
    Flags,
    Tabular,
    as_arguments,
    make_directory,
    write_unit,
)
from lab.installers.pods import METRICS_URL, StaticPod, release
from lab.machine import Machine
from lab.sandbox import BIN

# What the real program would know by itself. Nothing that etcd-warden reads leads there.
BUILT_IN = Path("/usr/local/lib/built-in")
NANOSECONDS = {"ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9}
SECURITY = ("cert-file", "key-file", "trusted-ca-file", "client-cert-auth")
# A sed script that quotes each line as k0s does (pkg/supervisor/supervisor.go).
K0S_LOG = (
    r's/[\\"]/\\&/g; s/\t/\\t/g; '
    r's/.*/time="2026-01-02 03:04:05" level=info msg="&" component=etcd stream=stderr/'
)
# K3s's etcd logs for itself, but it is a library: it returns a startup error, and K3s logs that.
K3S_LOG = (
    r's/^\{"level":"fatal".*"caller":"etcdmain[^}]*"error":("([^"\\]|\\.)*").*/'
    r'time="2026-01-02T03:04:05Z" level=fatal msg=\1/'
)


def log_through(sed_script: str) -> str:
    """A line of bash. The filter outlives SIGTERM, so that it gets etcd's last lines."""
    return f"exec > >(trap '' TERM; exec sed -uE {shlex.quote(sed_script)}) 2>&1\n"


def as_config(flags: Flags) -> str:
    """The flags as a configuration file of etcd, in which numbers and durations are no strings."""
    config: dict[str, Any] = {"log-outputs": ["stderr"]}
    for name, text in flags.items():
        value: Any = {"true": True, "false": False}.get(text, text)
        number = re.fullmatch(r"(\d+)(ms|s|m|h)?", text)
        if number and name != "auto-compaction-retention":
            value = int(number[1]) * NANOSECONDS.get(number[2], 1)
        if (key := name.removeprefix("peer-")) in SECURITY:
            side = "client" if key == name else "peer"
            config.setdefault(f"{side}-transport-security", {})[key] = value
        else:
            config[name] = value
    return yaml.safe_dump(config, width=10_000)


def link_etcd(machine: Machine, path: str) -> None:
    """A link, because a mount point below /var/lib would hinder the faults of the disk."""
    machine.path(path).parent.mkdir(parents=True, exist_ok=True)
    machine.path(path).symlink_to(BIN / "etcd")


class Supervised(Tabular):
    versions = ("3.5", "3.6")
    is_distribution = True
    names_defaults = False

    def write_wrapper(self, machine: Machine, command: str, script: str) -> None:
        """The real program is no script. So this one is bash, and its argument is the script."""
        program = f"/usr/local/bin/{self.name}"
        machine.write(BUILT_IN / command, script)
        if not machine.path(program).is_symlink():
            machine.path(program).symlink_to("/bin/bash")
        service = f"ExecStart={program} {command}\nWorkingDirectory={BUILT_IN}\nRestart=always\n"
        write_unit(machine, f"/etc/systemd/system/{self.unit}.service", service)


class K0s(Supervised):
    """pkg/component/controller/etcd.go of k0s. Unlike k0s, the script ends when etcd ends."""

    name = "k0s"
    unit = "k0scontroller"
    user = pki_owner = "etcd"
    is_local_only = hides_metrics = True
    data_dir = Path("/var/lib/k0s/etcd")
    server = "/var/lib/k0s/bin/etcd"
    pki = "/var/lib/k0s/pki/etcd"
    pki_mode = 0o711
    certificates = {
        ("ca.crt", "ca.key"): CA_PAIR,
        ("server.crt", "server.key"): SERVER,
        ("peer.crt", "peer.key"): SERVER,
        ("../apiserver-etcd-client.crt", "../apiserver-etcd-client.key"): CLIENT,
    }
    certificate_modes = (0o644, 0o640)
    client_tls = ("ca.crt", "server.crt", "server.key")
    peer_tls = ("ca.crt", "peer.crt", "peer.key")
    fixed_flags = {"tls-min-version": "TLS1.2", "log-level": "info", "enable-pprof": "false"}

    def install(self, node: Node) -> None:
        super().install(node)
        make_directory(node.machine, Path(self.pki).parent, 0o751)
        link_etcd(node.machine, self.server)

    def configure(self, node: Node) -> None:
        become = ["setpriv", "--reuid=etcd", "--regid=etcd", "--clear-groups"]
        command = shlex.join([*become, self.server, *as_arguments(self.flags(node))])
        script = f"{log_through(K0S_LOG)}{command} &\ntrap 'kill $!; wait $!' TERM\nwait $!\n"
        self.write_wrapper(node.machine, "controller", script)

    def kill(self, machine: Machine) -> None:
        super().kill(machine)
        self.stop(machine)


class Rancher(Supervised):
    """pkg/etcd/etcd.go of K3s, which RKE2 shares. The lab also needs `enable-grpc-gateway`."""

    certificates = {
        ("server-ca.crt", "server-ca.key"): CA_PAIR,
        ("peer-ca.crt", "peer-ca.key"): CA_PAIR,
        ("server-client.crt", "server-client.key"): SERVER,
        ("peer-server-client.crt", "peer-server-client.key"): SERVER,
        ("client.crt", "client.key"): CLIENT,
    }
    hides_metrics = True
    pki_mode = 0o700
    client_tls = ("server-ca.crt", "server-client.crt", "server-client.key")
    peer_tls = ("peer-ca.crt", "peer-server-client.crt", "peer-server-client.key")
    fixed_flags = {
        "listen-client-http-urls": "https://127.0.0.1:2382",
        "snapshot-count": "10000",
        "election-timeout": "5000",
        "heartbeat-interval": "500",
        "logger": "zap",
        "initial-corrupt-check": "true",
        "watch-progress-notify-interval": "5s",
        "enable-grpc-gateway": "true",
    }

    def gateway_address(self, machine: Machine) -> tuple[str, int]:
        return "127.0.0.1", 2382

    def own_flags(self, node: Node) -> Flags:
        exposed = [f"http://{node.machine.address}:2381"] * node.exposes_metrics
        return {
            "listen-peer-urls": f"https://127.0.0.1:2380,{node.peer_url}",
            "listen-metrics-urls": ",".join([METRICS_URL, *exposed]),
        }

    def write_settings(self, node: Node) -> None:
        node.machine.write(BUILT_IN / "config", as_config(self.flags(node)), 0o600)
        node.machine.write(BUILT_IN / "name", node.name, 0o600)
        node.machine.shell(self.copy_settings())

    def copy_settings(self) -> str:
        """The command that puts the settings into the data directory, as each start does."""
        return f"mkdir -p -m 700 {self.data_dir}; cp {BUILT_IN}/{{config,name}} {self.data_dir}"


class K3s(Rancher):
    """K3s has etcd in its own process. Here a plain etcd has the name and the title of K3s."""

    name = unit = "k3s"
    has_etcd_binary = False
    data_dir = Path("/var/lib/rancher/k3s/server/db/etcd")
    server = "/var/lib/rancher/k3s/data/current/bin/k3s-server"
    pki = "/var/lib/rancher/k3s/server/tls/etcd"

    def install(self, node: Node) -> None:
        super().install(node)
        link_etcd(node.machine, self.server)
        node.machine.write("/etc/rancher/k3s/config.yaml", "cluster-init: true\n")

    def configure(self, node: Node) -> None:
        self.write_settings(node)
        server = f'ETCD_CONFIG_FILE={self.data_dir}/config exec -a "k3s server" {self.server}'
        script = f"{log_through(K3S_LOG)}{self.copy_settings()}\n{server}\n"
        self.write_wrapper(node.machine, "server", script)

    def pid(self, machine: Machine) -> int | None:
        return machine.find("k3s server")

    def kill(self, machine: Machine) -> None:
        machine.kill("k3s server")


class Rke2(Rancher, StaticPod):
    """pkg/executor/staticpod/staticpod.go of RKE2. Here the pod ends with the service.

    As in RKE2, etcd's lines are in the pod's log files, and not in the journal.
    """

    name = "rke2"
    unit = "rke2-server"
    programs = {}
    data_dir = Path("/var/lib/rancher/rke2/server/db/etcd")
    manifests = Path("/var/lib/rancher/rke2/agent/pod-manifests")
    pki = "/var/lib/rancher/rke2/server/tls/etcd"

    def configure(self, node: Node) -> None:
        self.write_settings(node)
        container = {
            "name": "etcd",
            "image": f"index.docker.io/rancher/hardened-etcd:v{release()}-k3s1",
            "command": ["etcd"],
            "args": [f"--config-file={self.data_dir}/config"],
        }
        volumes = {"dir0": (str(self.data_dir),) * 2, "dir1": (self.pki,) * 2}
        self.write_pod(node.machine, container, volumes, {})
        kubelet = f"exec {BIN}/kubelet --unit={self.unit} --pod-manifest-path={self.manifests}"
        self.write_wrapper(node.machine, "server", f"{self.copy_settings()}\n{kubelet}\n")

    def start(self, machine: Machine) -> None:
        machine.shell(self.copy_settings())  # the service may still run
        super().start(machine)

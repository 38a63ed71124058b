"""Boots three Debian hosts, and installs a k0s controller on each as k0s's manual does."""

import json
import shutil
from contextlib import ExitStack
from pathlib import Path

from lab import debian
from lab.debian import PATIENCE, apt
from lab.debian_cluster import connect, make_network
from lab.machine import Machine
from lab.sandbox import run
from lab.waiting import wait_until

UNIT = "k0scontroller"
DATA = "/var/lib/k0s/etcd"
TOKEN = "/etc/k0s/token"
SERVERS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
# These need workers or a registry.
DISABLED = "konnectivity-server,metrics-server,autopilot,helm"
CONFIG = """\
apiVersion: k0s.k0sproject.io/v1beta1
kind: ClusterConfig
metadata: {name: k0s}
spec:
  telemetry: {enabled: false}
  api:
    extraArgs: {encryption-provider-config: /etc/k0s/encryption.yaml}
  storage:
    type: etcd
    etcd:
      # Avoids elections on a busy host.
      extraArgs: {heartbeat-interval: "300", election-timeout: "3000"}
"""
ENCRYPTION = """\
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
  - resources: [secrets]
    providers:
      - aescbc: {keys: [{name: lab, secret: MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=}]}
"""


def boot_controllers(
    k0s: Path, servers: list[Path], scratch: Path, cleanup: ExitStack
) -> list[Machine]:
    """The hosts trust each other's SSH keys. They have etcd-warden's libraries, but no binary."""
    debian.skip_without_debian()
    package = debian.build_package(scratch, "1.0.0")
    hosts: list[Machine] = []
    for number in (1, 2, 3):
        host = debian.boot(f"k0s-{number}", make_network(scratch / "network.log", cleanup))
        cleanup.callback(host.close)
        host.address = f"10.0.0.1{number}"
        hosts.append(host)
        connect(host, hosts[0])
        # k0s takes its address from the default route. Nothing is behind this gateway.
        run(*host.in_network("ip", "route", "add", "default", "via", "10.0.0.1"))
        debian.install(host, package, "openssh-server", "procps")
        apt(host, "purge", "etcd-warden")
        run("install", k0s, host.path("/usr/local/bin/k0s"))
        host.write("/etc/k0s/k0s.yaml", CONFIG)
        host.write("/etc/k0s/encryption.yaml", ENCRYPTION)
        if servers:
            _provide_servers(host, servers)
    _trust_keys(hosts, scratch)
    for host in hosts:
        flags = [f"--disable-components={DISABLED}", "--config=/etc/k0s/k0s.yaml"]
        if host is not hosts[0]:
            host.write(TOKEN, create_token(hosts[0]), 0o600)
            flags.append(f"--token-file={TOKEN}")
        host.must("k0s", "install", "controller", *flags)
        host.must("k0s", "start")
        await_api_server(host)
    return hosts


def _provide_servers(host: Machine, servers: list[Path]) -> None:
    """Puts the binaries where a release of k0s would extract its own."""
    directory = host.path("/var/lib/k0s/bin")
    directory.mkdir(parents=True)
    for each in servers:
        run("install", each, directory / each.name)
    run(
        "chroot", host.path("/"), "apt-get", "-q", "--yes", "install", "--download-only", "iptables"
    )
    apt(host, "install", "iptables")
    for name in ("xtables-legacy-multi", "xtables-nft-multi"):
        shutil.copy(host.path(f"/usr/sbin/{name}"), directory)


def _trust_keys(hosts: list[Machine], scratch: Path) -> None:
    key = scratch / "key"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    known = "".join(
        f"{each.address} {each.out('cat', '/etc/ssh/ssh_host_ed25519_key.pub')}\n" for each in hosts
    )
    for host in hosts:
        host.write("/root/.ssh/id_ed25519", key.read_text(), 0o600)
        host.write("/root/.ssh/authorized_keys", key.with_suffix(".pub").read_text())
        host.write("/root/.ssh/known_hosts", known)


def retry(host: Machine, *argv: str) -> str:
    """Returns the output of the first run that succeeds."""

    def attempt() -> list[str] | None:
        result = host.run(*argv)
        return [result.out] if result.code == 0 else None

    title = f"`{' '.join(argv)}` succeeds on {host}"
    return wait_until(attempt, 2 * PATIENCE, title, interval=3)[0]


def create_token(host: Machine) -> str:
    return retry(host, "k0s", "token", "create", "--role=controller")


def await_api_server(host: Machine) -> None:
    retry(host, "k0s", "kubectl", "get", "--raw", "/readyz")


def list_secrets(host: Machine) -> set[str]:
    """Through this controller's own API server."""
    listing = retry(host, "k0s", "kubectl", "get", "secrets", "--output=json")
    return {each["metadata"]["name"] for each in json.loads(listing)["items"]}


def list_members(host: Machine) -> set[str]:
    return set(json.loads(retry(host, "k0s", "etcd", "member-list"))["members"])


def crash(*hosts: Machine) -> None:
    """Kills k0s with all its servers, and keeps it stopped."""
    for host in hosts:
        host.must("systemctl", "kill", "--signal=KILL", "--kill-whom=all", UNIT)
    for host in hosts:
        host.must("systemctl", "stop", UNIT)

"""Changes that have broken other people's clusters, each with the public report it comes from.

`apply` makes the change on one member, before its restart. It returns the words that the output
must contain to have named the change.
"""

import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from lab import credentials, programs, sandbox
from lab.cluster import Member
from lab.installers.common import Tabular, make_directory
from lab.machine import START_LIMIT
from lab.waiting import wait_until

SERVICES = ("debian", "redhat", "archive", "kubespray")
ANY = (*SERVICES, "kubeadm")
DROP_IN = "/etc/systemd/system/etcd.service.d/limits.conf"
ALL_NAMES = ",".join(["IP:127.0.0.1", *(f"IP:{sandbox.NETWORK}.{n}" for n in range(11, 14))])


@dataclass(frozen=True)
class Host:
    member: Member
    installer: Tabular

    def set(self, **flags: str) -> None:
        self.member.flags |= {name.replace("_", "-"): value for name, value in flags.items()}

    def tls_file(self, number: int) -> str:
        """The path of the peer CA (0), certificate (1) or key (2)."""
        name = self.installer.peer_tls[number].format(name=self.member.name)
        return f"{self.installer.pki}/{name}"

    def replace(self, number: int, source: Path) -> str:
        shutil.copyfile(source, self.member.machine.path(self.tls_file(number)))
        return self.tls_file(number)

    def issue(self, *extensions: str, ca: Path = credentials.CA, days: int = 30) -> str:
        """Replaces the peer certificate and its key."""
        cert, key, request = (sandbox.TOP / f"new.{suffix}" for suffix in ("crt", "key", "csr"))
        added = [word for each in extensions for word in ("-addext", each)]
        sandbox.run(*new_key(key), "-subj", "/O=etcd", "-out", request, *added)
        sandbox.run(
            *("openssl", "x509", "-req", "-in", request, "-copy_extensions", "copy", "-out", cert),
            *("-CA", ca, "-CAkey", ca.with_suffix(".key"), "-days", str(days)),
        )
        self.replace(2, key)
        return self.replace(1, cert)

    def install_etcd(self, version: str) -> None:
        directory = sandbox.TOP / f"etcd-{version}"
        if not directory.exists():
            sandbox.bind(programs.etcd_programs(version)["etcd"].resolve().parent, directory, "ro")
        self.member.machine.must(
            "mount", "--bind", directory / "etcd", self.installer.programs["etcd"]
        )


@dataclass(frozen=True)
class Change:
    apply: Callable[[Host], list[str]]
    source: str = ""  # below https://github.com/
    installers: tuple[str, ...] = ANY
    tls: tuple[bool, ...] = (False, True)
    versions: tuple[str, ...] = ("3.4", "3.7")
    exits: bool = False  # etcd is expected to exit soon after its start
    # If set, etcd stays stopped and these lines are logged. The lab's systemd enforces no limits.
    journal: tuple[str, ...] = ()
    may_rejoin: bool = False  # a new leader can refill an empty member, as it knows of no lost log
    happens_at_start: bool = False  # `apply` needs a stopped member, and nothing precedes it


def new_key(key: Path) -> tuple[str | Path, ...]:
    curve = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256")
    return ("openssl", "req", "-new", "-noenc", *curve, "-keyout", key)


def create_authority(host: Host) -> Path:
    """Each host gets its own, as if an installer had run there again."""
    ca = sandbox.TOP / f"ca-{host.member.name}.crt"
    sandbox.run(*new_key(ca.with_suffix(".key")), "-x509", "-subj", "/CN=lab", "-out", ca)
    return ca


def move_peer_url(host: Host, url: str) -> list[str]:
    host.set(listen_peer_urls=url, initial_advertise_peer_urls=url)
    return ["listen-peer-urls", url, host.member.peer_url]


def peers_switched_to_https(host: Host) -> list[str]:
    host.set(
        peer_cert_file=str(credentials.SERVER_CERT),
        peer_key_file=str(credentials.SERVER_KEY),
        peer_trusted_ca_file=str(credentials.CA),
    )
    return move_peer_url(host, host.member.peer_url.replace("http:", "https:"))


def https_without_certificate(host: Host) -> list[str]:
    return move_peer_url(host, host.member.peer_url.replace("http:", "https:"))


def peer_port_changed(host: Host) -> list[str]:
    return move_peer_url(host, host.member.peer_url.replace(":2380", ":2180"))


def listen_at(host: Host, address: str) -> list[str]:
    url = host.member.peer_url.replace(host.member.machine.address, address)
    host.set(listen_peer_urls=url)
    return [url]


def peers_on_loopback(host: Host) -> list[str]:
    return ["listen-peer-urls", *listen_at(host, "127.0.0.1")]


def address_of_another_host(host: Host) -> list[str]:
    return ["listen-peer-urls", *listen_at(host, f"{sandbox.NETWORK}.99")]


def host_name_in_listen_url(host: Host) -> list[str]:
    return listen_at(host, host.member.name)


def removed_flag(host: Host) -> list[str]:
    host.set(enable_v2="true")
    return ["enable-v2"]


def flag_and_variable(host: Host) -> list[str]:
    host.member.machine.write(DROP_IN, "[Service]\nEnvironment=ETCD_NAME=etcd\n")
    return ["ETCD_NAME"]


def election_timeout_too_long(host: Host) -> list[str]:
    host.set(election_timeout="60000")
    return ["election-timeout", "60000"]


def cipher_suite_misspelled(host: Host) -> list[str]:
    host.set(cipher_suites="ECDHE-RSA-AES128-GCM-SHA256")
    return ["cipher", "ECDHE-RSA-AES128-GCM-SHA256"]


def data_dir_changed(host: Host) -> list[str]:
    make_directory(host.member.machine, "/var/lib/moved", 0o700, host.installer.user)
    host.set(data_dir="/var/lib/moved")
    return ["data-dir", "/var/lib/moved", str(host.installer.data_dir)]


def wal_dir_added(host: Host) -> list[str]:
    make_directory(host.member.machine, "/var/lib/fast", 0o700, host.installer.user)
    host.set(wal_dir="/var/lib/fast/wal")
    return ["wal-dir", "/var/lib/fast/wal"]


def allowed_cn_added(host: Host) -> list[str]:
    host.set(peer_cert_allowed_cn="etcd.local")
    return ["peer-cert-allowed-cn", "etcd.local"]


def certificates_regenerated(host: Host) -> list[str]:
    ca = create_authority(host)
    host.replace(0, ca)
    return [host.issue(f"subjectAltName={ALL_NAMES}", ca=ca), "CA"]


def wrong_ca_file(host: Host) -> list[str]:
    return [host.replace(0, create_authority(host)), "CA"]


def certificate_of_another_host(host: Host) -> list[str]:
    names = f"subjectAltName=IP:127.0.0.1,IP:{sandbox.NETWORK}.99"
    return [host.issue(names), host.member.machine.address]


def certificate_expired(host: Host) -> list[str]:
    return [host.issue(f"subjectAltName={ALL_NAMES}", days=-1), "expired"]


def certificate_for_servers_only(host: Host) -> list[str]:
    return [host.issue(f"subjectAltName={ALL_NAMES}", "extendedKeyUsage=serverAuth"), "clientAuth"]


def certificate_as_key(host: Host) -> list[str]:
    return [host.replace(2, credentials.SERVER_CERT)]


def key_emptied(host: Host) -> list[str]:
    return [host.replace(2, Path("/dev/null"))]


def minor_version_skipped(host: Host) -> list[str]:
    host.install_etcd("3.7")
    return ["etcd 3.7", "version 3.4"]


def binary_downgraded(host: Host) -> list[str]:
    host.install_etcd("3.6")
    return ["etcd 3.6", "version 3.7"]


def service_user_changed(host: Host) -> list[str]:
    host.member.machine.write(DROP_IN, "[Service]\nUser=etcd\n")
    return ["chown", str(host.installer.data_dir)]


def started_before_the_network(host: Host) -> list[str]:
    machine = host.member.machine
    machine.must("ip", "address", "flush", "dev", "eth0")
    host.member.start()
    wait_until(lambda: not host.member.pid(), START_LIMIT, "etcd exits")
    machine.must("ip", "address", "add", f"{machine.address}/24", "dev", "eth0")
    return [machine.address, "has this address now", "network-online.target"]


def start_timeout_lowered(host: Host) -> list[str]:
    host.member.machine.write(DROP_IN, "[Service]\nTimeoutStartSec=15s\n")
    return ["TimeoutStartSec", "15s", DROP_IN]


def memory_limited(host: Host) -> list[str]:
    host.member.machine.write(DROP_IN, "[Service]\nMemoryMax=4M\n")  # below an idle etcd's heap
    return ["MemoryMax", "4M", DROP_IN]


PLAIN, TLS = (False,), (True,)
FAILED = ("Failed to start etcd.service - etcd.",)
TIMED_OUT = (
    "etcd.service: start operation timed out. Terminating.",
    "etcd.service: Failed with result 'timeout'.",
    "Failed to start etcd.service - etcd.",
)
OOM_KILLED = (
    "etcd.service: A process of this unit has been killed by the OOM killer.",
    "etcd.service: Main process exited, code=killed, status=9/KILL",
    "etcd.service: Failed with result 'oom-kill'.",
)
CHANGES = {
    each.apply.__name__.replace("_", "-"): each
    for each in (
        Change(peers_switched_to_https, "etcd-io/etcd/issues/11786", SERVICES, PLAIN),
        Change(https_without_certificate, "etcd-io/etcd/issues/11102", tls=PLAIN, exits=True),
        Change(peer_port_changed, "etcd-io/etcd/issues/11869"),
        Change(peers_on_loopback, "kubernetes/kubernetes/pull/59974"),
        Change(address_of_another_host, "autobase-tech/autobase/issues/854", exits=True),
        Change(host_name_in_listen_url, "kubernetes/kubernetes/pull/58645", exits=True),
        Change(removed_flag, "canonical/microk8s/issues/5209", versions=("3.7",), exits=True),
        Change(flag_and_variable, "etcd-io/etcd/issues/11111", ("archive",), exits=True),
        Change(election_timeout_too_long, "sensu/sensu-go/pull/3308", exits=True),
        Change(cipher_suite_misspelled, "kubernetes/kubernetes/issues/85392", tls=TLS, exits=True),
        Change(data_dir_changed, "etcd-io/etcd/issues/11925", SERVICES, may_rejoin=True),
        Change(wal_dir_added, "etcd-io/etcd/issues/7287", SERVICES),
        Change(allowed_cn_added, "pingcap/tidb-operator/issues/2048", tls=TLS),
        Change(
            certificates_regenerated, "kelseyhightower/kubernetes-the-hard-way/issues/302", tls=TLS
        ),
        Change(wrong_ca_file, "opsnull/follow-me-install-kubernetes-cluster/issues/82", tls=TLS),
        Change(certificate_of_another_host, "etcd-io/etcd/issues/15949", tls=TLS),
        Change(certificate_expired, "etcd-io/etcd/issues/15740", tls=TLS),
        Change(certificate_for_servers_only, "etcd-io/etcd/issues/365", tls=TLS),
        Change(certificate_as_key, "etcd-io/etcd/issues/7911", tls=TLS, exits=True),
        Change(key_emptied, "etcd-io/etcd/issues/16021", tls=TLS, exits=True),
        Change(
            minor_version_skipped, "k0sproject/k0smotron/issues/1578", SERVICES, versions=("3.4",)
        ),
        Change(
            binary_downgraded,
            "kubernetes/kubernetes/issues/54027",
            SERVICES,
            versions=("3.7",),
            exits=True,
        ),
        Change(
            service_user_changed,
            "kubernetes-sigs/kubespray/issues/980",
            ("archive",),
            PLAIN,
            exits=True,
        ),
        Change(
            started_before_the_network,
            "etcd-io/etcd/issues/7655",
            SERVICES,
            journal=FAILED,
            happens_at_start=True,
        ),
        Change(
            start_timeout_lowered,
            "andrewrothstein/ansible-etcd_cluster/pull/20",
            SERVICES,
            journal=TIMED_OUT,
        ),
        Change(
            memory_limited, "kubernetes-sigs/kubespray/issues/1936", SERVICES, journal=OOM_KILLED
        ),
    )
}

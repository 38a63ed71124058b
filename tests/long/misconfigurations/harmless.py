"""Routine changes, after which a member restarts well. They must not raise a warning."""

from lab import credentials, sandbox
from lab.installers.common import make_directory
from long.misconfigurations.changes import (
    ALL_NAMES,
    DROP_IN,
    SERVICES,
    TLS,
    Change,
    Host,
    create_authority,
)


def nothing_changed(host: Host) -> list[str]:
    return []


def certificate_renewed(host: Host) -> list[str]:
    host.issue(f"subjectAltName={ALL_NAMES}", "extendedKeyUsage=serverAuth,clientAuth", days=365)
    return []


def second_ca_trusted(host: Host) -> list[str]:
    bundle = sandbox.TOP / "bundle.crt"
    bundle.write_text(create_authority(host).read_text() + credentials.CA.read_text())
    host.replace(0, bundle)
    return []


def settings_tuned(host: Host) -> list[str]:
    host.set(quota_backend_bytes="8589934592", snapshot_count="5000", auto_compaction_retention="1")
    return []


def bootstrap_settings_edited(host: Host) -> list[str]:
    host.set(initial_cluster_state="existing", initial_cluster_token="another")
    return []


def member_renamed(host: Host) -> list[str]:
    host.set(name=f"{host.member.name}-new", initial_cluster_state="existing")
    return []


def peers_on_all_addresses(host: Host) -> list[str]:
    host.set(listen_peer_urls=host.member.peer_url.replace(host.member.machine.address, "0.0.0.0"))
    return []


def data_dir_linked(host: Host) -> list[str]:
    make_directory(host.member.machine, "/var/lib/links", 0o755)
    host.member.machine.must("ln", "-s", host.installer.data_dir, "/var/lib/links/etcd")
    host.set(data_dir="/var/lib/links/etcd")
    return []


def limits_raised(host: Host) -> list[str]:
    limits = "[Service]\nMemoryMax=4G\nTimeoutStartSec=infinity\nLimitNOFILE=65536\n"
    host.member.machine.write(DROP_IN, limits)
    return []


def next_minor_version_installed(host: Host) -> list[str]:
    host.install_etcd("3.5")
    return []


HARMLESS = {
    each.apply.__name__.replace("_", "-"): each
    for each in (
        Change(nothing_changed),
        Change(certificate_renewed, tls=TLS),
        Change(second_ca_trusted, tls=TLS),
        Change(settings_tuned, installers=SERVICES),
        Change(bootstrap_settings_edited, installers=SERVICES),
        Change(member_renamed, installers=SERVICES),
        Change(peers_on_all_addresses, installers=SERVICES),
        Change(data_dir_linked, installers=SERVICES),
        Change(limits_raised, installers=SERVICES),
        Change(next_minor_version_installed, installers=SERVICES, versions=("3.4",)),
    )
}

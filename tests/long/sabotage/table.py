"""The sabotages and controls. Each function is one case, named after it."""

import os
import secrets
import shutil
import signal
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from lab import credentials
from lab.cluster import Cluster
from lab.destination import SHARE
from lab.faults.tools import change_byte
from lab.installation import Installation
from lab.machine import send
from lab.sandbox import NETWORK, TOP, run
from lab.service import STATE
from lab.terminal import PROGRAM
from lab.waiting import LabError
from long.sabotage.chart import Chart
from long.sabotage.node_files import ENCRYPTION, MANIFESTS, PKI, make_encryption_config
from long.sabotage.observation import has_checklist
from long.sabotage.scenario import Case, Kind
from long.sabotage.sites import CONFIG, DAY, HOUR, MINUTE, SAVED_KEY, Cron, Exporter, Site

CASES: dict[str, Case] = {}
# The manual promises warnings within an hour or 26 hours, and alerts up to 30 minutes later.
USUAL, DAILY = 100 * MINUTE, DAY + 3 * HOUR
YEAR = 365 * DAY
S3: dict[str, Any] = {"destination": "s3"}
KUBEADM: dict[str, Any] = {"installer": "kubeadm", "tls": True}
CHART: dict[str, Any] = {"site": Chart, **KUBEADM, **S3}


def case(
    kind: Kind = Kind.SABOTAGE, site: type[Site] = Site, within: int = USUAL, **options: Any
) -> Callable[[Any], Any]:
    def register(act: Any) -> Any:
        # A young member is enough here, and starts in a fraction of the time.
        installation = Installation(**{"members": 1, "is_old": False} | options)
        title = act.__name__.replace("_", "-")
        CASES[title] = Case(title, act, kind, installation, site, within)
        return act

    return register


def _reconfigure(site: Site, **backup: Any) -> None:
    """Sets keys of the backup section, or removes those that are None, and restarts."""
    site.edit(lambda cluster: _update(cluster["backup"], backup))
    site.restart()


def _reconfigure_destination(site: Site, **settings: Any) -> None:
    site.edit(lambda cluster: _update(cluster["backup"]["destinations"][0], settings))
    site.restart()


def _update(section: dict[str, Any], changes: dict[str, Any]) -> None:
    section.update(changes)
    for key in [key for key, value in changes.items() if value is None]:
        del section[key]


def _misspell(site: Site) -> None:
    file = site.host.path(CONFIG)
    file.write_text(file.read_text().replace("keep_last", "keeplast"))


def _make_age_key() -> tuple[str, str]:
    """The key file and the recipient."""
    identity = run("age-keygen")
    return identity, identity.partition("# public key: ")[2].split()[0]


def _list_copies(site: Site, pattern: str) -> list[Path]:
    if not (files := sorted(each for each in site.destination.files(pattern) if each.is_file())):
        raise LabError(f"the destination has no {pattern}")
    return files


def _delete_copies(site: Site, pattern: str) -> None:
    for file in _list_copies(site, pattern):
        file.unlink(missing_ok=True)


def _empty(directory: Path) -> None:
    run("find", directory, "-mindepth", "1", "-delete")


def _reboot(site: Site) -> None:
    site.stop()
    site.member.stop()
    site.step(MINUTE)
    site.cluster.start()


def _issue(site: Site, name: str, days: int) -> None:
    """Renews a certificate of the host with the same CA, key and names."""
    certificate = site.host.path(f"{site.cluster.installer.pki}/{name}.crt")
    request = ("-in", certificate, "-key", certificate.with_suffix(".key"), "-out", TOP / "csr")
    run("openssl", "x509", "-x509toreq", "-copy_extensions", "copy", *request)
    authority = ("-CA", credentials.CA, "-CAkey", credentials.DIRECTORY / "ca.key")
    settings = ("-days", str(days), "-copy_extensions", "copy", "-out", certificate)
    run("openssl", "x509", "-req", "-in", TOP / "csr", *authority, *settings)


# The daemon and its configuration


@case()
def daemon_stopped(site: Site) -> None:
    site.stop()


@case()
def daemon_hung(site: Site) -> None:
    send(site.pid(), signal.SIGSTOP)


@case()
def not_enabled(site: Site) -> None:
    _reboot(site)


@case()
def config_typo_restart(site: Site) -> None:
    _misspell(site)
    site.restart()


@case()
def config_typo_latent(site: Site) -> None:
    _misspell(site)


@case()
def config_moved(site: Site) -> None:
    site.host.path(CONFIG).rename(site.file("etcd-warden.yaml.bak"))
    site.restart()


@case(within=DAILY)
def schedule_removed(site: Site) -> None:
    _reconfigure(site, schedules=None, archive=None)


@case(within=DAILY)
def schedule_never(site: Site) -> None:
    """Meant as hourly, but yearly."""
    _reconfigure(site, schedules=[{"cron": "0 0 1 1 *"}])


@case()
def archive_off(site: Site) -> None:
    _reconfigure(site, archive=None)


@case(Kind.CHOICE)
def destination_removed(site: Site) -> None:
    _reconfigure(site, destinations=None)


@case()
def binary_removed(site: Site) -> None:
    """An upgrade installs the binary in another directory than the unit expects."""
    site.host.must("install", "/dev/null", "/usr/bin/etcd-warden")
    site.stop()
    site.host.shell(f"mount --move {PROGRAM} /usr/bin/etcd-warden; rm {PROGRAM}")
    site.restart()


@case(site=Cron, within=DAILY)
def timer_stopped(site: Cron) -> None:
    site.is_cron_running = False


@case()
def cluster_renamed(site: Site) -> None:
    site.edit(lambda cluster: cluster.update(name="production"))
    site.restart()


# The local disk


@case()
def backup_disk_full(site: Site) -> None:
    site.warden.disk.fill()


@case()
def backup_dir_read_only(site: Site) -> None:
    site.host.must("mount", "--bind", "-o", "ro", STATE, STATE)


@case()
def backup_dir_deleted(site: Site) -> None:
    _empty(site.warden.disk.path)


@case()
def backup_dir_owner(site: Site) -> None:
    run("chown", "-R", "0:0", site.warden.directory)


# The destination


@case(**S3)
def credentials_revoked(site: Site) -> None:
    site.destination.serve()


@case(**S3)
def credentials_file_moved(site: Site) -> None:
    site.file("rclone.conf").rename(site.file("rclone.conf.old"))


@case(**S3)
def write_permission_lost(site: Site) -> None:
    site.destination.serve("--readonly")


@case(**S3)
def bucket_deleted(site: Site) -> None:
    shutil.rmtree(site.destination.directory.parent)


@case(**S3)
def bucket_emptied(site: Site) -> None:
    _empty(site.destination.directory.parent)


@case(**S3)
def endpoint_down(site: Site) -> None:
    site.destination.server.kill()


@case(**S3)
def destination_typo(site: Site) -> None:
    _reconfigure_destination(site, remote="s3://copies/prdo")


@case()
def share_unmounted(site: Site) -> None:
    site.host.must("umount", "--lazy", SHARE)


@case()
def share_emptied(site: Site) -> None:
    _empty(site.destination.directory)


@case()
def share_read_only(site: Site) -> None:
    site.host.must("mount", "--bind", "-o", "ro", SHARE, SHARE)


@case()
def share_full(site: Site) -> None:
    site.destination.disk.fill()


@case()
def share_rolled_back(site: Site) -> None:
    run("cp", "-a", site.destination.directory, TOP / "image")
    site.step(HOUR)
    _empty(site.destination.directory)
    run("cp", "-aT", TOP / "image", site.destination.directory)


@case(**S3)
def lifecycle_backups(site: Site) -> None:
    site.step(HOUR)
    _delete_copies(site, "*.db*")


@case(**S3)
def lifecycle_archive(site: Site) -> None:
    site.step(HOUR)
    _delete_copies(site, "archive/**/*.seg*")


@case()
def copies_truncated(site: Site) -> None:
    for file in _list_copies(site, "**/*.age"):
        os.truncate(file, file.stat().st_size // 2)


@case()
def copies_overwritten(site: Site) -> None:
    for file in _list_copies(site, "**/*.age"):
        change_byte(file)


@case()
def manifests_deleted(site: Site) -> None:
    _delete_copies(site, "**/*.json")


@case()
def destination_moved(site: Site) -> None:
    site.destination.directory.rename(site.destination.directory.with_name("old"))


@case()
def rclone_missing(site: Site) -> None:
    site.host.shell("rm $(command -v rclone)")


@case()
def rclone_broken(site: Site) -> None:
    site.host.write("/usr/local/bin/rclone", "#!/bin/sh\nexit 0\n", 0o755)


# Keys


@case()
def recipient_replaced(site: Site) -> None:
    _reconfigure_destination(site, age_recipients=[_make_age_key()[1]])


@case()
def recipient_typo(site: Site) -> None:
    def mistype(cluster: Any) -> None:
        recipients = cluster["backup"]["destinations"][0]["age_recipients"]
        recipients[0] = recipients[0][:-1] + ("q" if recipients[0][-1] != "q" else "p")

    site.edit(mistype)
    site.restart()


@case()
def recipients_file_moved(site: Site) -> None:
    site.host.write("/etc/recipients", run("age-keygen", "-y", SAVED_KEY))
    _reconfigure_destination(site, age_recipients=None, age_recipients_file="/etc/recipients")
    site.step(MINUTE)
    site.host.must("mv", "/etc/recipients", "/etc/recipients.old")


@case()
def signing_key_replaced(site: Site) -> None:
    site.file("manifest.key").write_text(secrets.token_hex(32) + "\n")


@case()
def signing_key_rotated_unsaved(site: Site) -> None:
    """The rotation is done on the host, but the saved key file is forgotten."""
    _add_signing_key(site)


def _add_signing_key(site: Site) -> str:
    key, file = secrets.token_hex(32), site.file("manifest.key")
    file.write_text(f"{key}\n{file.read_text()}")
    return key


@case()
def signing_key_lost(site: Site) -> None:
    site.file("manifest.key").unlink()


@case()
def init_repeated(site: Site) -> None:
    """Configuration management starts over, and nobody saves the new key."""
    site.stop()
    _empty(site.host.path(CONFIG).parent)
    site.host.shell("rm -rf /etc/systemd/system/etcd-warden.service.d")
    site.init()
    site.restart()


@case()
def age_missing(site: Site) -> None:
    site.host.shell("rm $(command -v age)")


@case()
def encryption_removed(site: Site) -> None:
    _reconfigure_destination(site, age_recipients=None)


@case(Kind.UNDETECTABLE)
def saved_key_lost(site: Site) -> None:
    SAVED_KEY.unlink()


@case(Kind.UNDETECTABLE)
def saved_key_truncated(site: Site) -> None:
    """A password manager cuts off the end of the private key."""
    before, mark, after = SAVED_KEY.read_text().partition("AGE-SECRET-KEY-")
    SAVED_KEY.write_text(before + mark + after[:30] + "\n")


@case(Kind.UNDETECTABLE)
def saved_key_of_another_cluster(site: Site) -> None:
    SAVED_KEY.write_text(f"# manifest key: {secrets.token_hex(32)}\n{_make_age_key()[0]}")


# etcd


@case()
def auth_enabled(site: Site) -> None:
    site.stop_client()
    site.cluster.installation = replace(site.installation, auth=True)
    site.cluster.secure()
    site.start_client()


@case(tls=True)
def client_certificate_expired(site: Site) -> None:
    _issue(site, "client", -1)
    site.restart()


@case(tls=True)
def client_certificate_moved(site: Site) -> None:
    site.host.shell(f"cd {site.cluster.installer.pki}; mkdir old; mv client.* old")
    _reboot(site)
    site.restart()


@case(tls=True)
def ca_replaced(site: Site) -> None:
    """etcd gets its new certificates in another directory."""
    site.stop_client()
    credentials.create_certificates("new")
    credentials.SERVER_KEY.chmod(0o644)
    files = {"trusted-ca": credentials.CA, "cert": credentials.SERVER_CERT}
    files["key"] = credentials.SERVER_KEY
    site.cluster.tls = credentials.client_context()
    _restart_etcd(site, {f"{name}-file": str(path) for name, path in files.items()})


def _restart_etcd(site: Site, flags: dict[str, str]) -> None:
    site.member.stop()
    site.member.flags = flags
    site.member.configure(site.cluster.initial_cluster, "new")
    site.cluster.start()
    site.start_client()


@case()
def etcd_moved(site: Site) -> None:
    site.stop_client()
    site.host.address = f"{NETWORK}.15"
    site.host.must("ip", "address", "add", f"{site.host.address}/24", "dev", "eth0")
    url = f"http://{site.host.address}:2379"
    _restart_etcd(site, {"listen-client-urls": url, "advertise-client-urls": url})


@case()
def other_cluster(site: Site) -> None:
    staging = Cluster(site.installation, site.cluster.flags, "staging", 17)
    staging.create()
    site.edit(lambda cluster: cluster.update(endpoints=[staging.members[0].client_url]))
    site.restart()


@case()
def cluster_rebuilt(site: Site) -> None:
    site.stop_client()
    site.member.erase()
    site.cluster.start()
    site.start_client()


@case()
def etcd_rolled_back(site: Site) -> None:
    site.cluster.save_with_etcdctl(TOP / "old.db")
    site.step(HOUR)
    site.stop_client()
    site.cluster.restore_with_etcdutl(TOP / "old.db", "restored")
    site.cluster.start()
    site.start_client()


@case()
def nospace_alarm(site: Site) -> None:
    site.cluster.listed()
    alarm = {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": str(site.member.id)}
    site.cluster.insist("maintenance/alarm", **alarm)


@case(members=3)
def member_diverged(site: Site) -> None:
    change_byte(site.cluster.leader_first()[-1].database)


# Clocks


@case()
def clock_ahead(site: Site) -> None:
    site.warden.clock.set(YEAR)


@case()
def clock_behind(site: Site) -> None:
    site.warden.clock.set(-YEAR)


@case()
def clock_corrected(site: Site) -> None:
    site.warden.clock.set(YEAR)
    site.step(HOUR)
    site.warden.clock.set(0)


# Restore tests


@case(within=DAILY)
def drill_etcd_missing(site: Site) -> None:
    site.host.shell("umount --lazy /usr/bin/etcd; rm -rf /usr/bin/etcd /usr/local/libexec/etcd-*")


# The control plane's files


def _rotate_encryption_key(site: Site) -> None:
    site.node.write(ENCRYPTION, make_encryption_config())


@case(**KUBEADM)
def sealing_stopped(site: Site) -> None:
    site.host.must("systemctl", "stop", "etcd-warden-files")
    _rotate_encryption_key(site)


@case(**KUBEADM)
def manifests_moved_aside(site: Site) -> None:
    """To restart the pods after a renewal, and the operator is called away."""
    site.host.shell(f"mv {MANIFESTS}/kube-* /root")
    site.node.write(PKI / "apiserver.crt", credentials.SERVER_CERT.read_text())


@case(**KUBEADM)
def load_balancer_added(site: Site) -> None:
    config = Path("/etc/haproxy/haproxy.cfg")
    site.node.write(config, "frontend apiserver\n  bind *:8443\n")
    site.node.add_pod("haproxy", config)


@case(**KUBEADM)
def referenced_file_added(site: Site) -> None:
    """Only another configuration file refers to it."""
    directory = Path("/etc/kubernetes/admission")
    site.node.write(directory / "limits.yaml", "kind: Configuration\n")
    plugins = f"plugins: [{{name: EventRateLimit, path: {directory}/limits.yaml}}]"
    site.node.write(directory / "admission.yaml", f"kind: AdmissionConfiguration\n{plugins}\n")
    site.node.pass_file("admission-control-config-file", directory / "admission.yaml")


@case(**KUBEADM)
def sealed_files_deleted(site: Site) -> None:
    _delete_copies(site, "files/*")


@case(**CHART)
def encryption_key_rotated(site: Chart) -> None:
    _rotate_encryption_key(site)


@case(**CHART)
def encryption_config_moved(site: Chart) -> None:
    path = Path("/etc/secrets/encryption.yaml")
    site.node.write(path, site.node.needed[ENCRYPTION])
    site.node.pass_file("encryption-provider-config", path)
    site.node.remove(ENCRYPTION)


@case(**CHART)
def new_mounted_file(site: Chart) -> None:
    path = Path("/etc/audit/policy.yaml")
    site.node.write(path, "kind: Policy\n")
    site.node.pass_file("audit-policy-file", path)


@case(**CHART)
def sealing_container_stopped(site: Chart) -> None:
    site.containers["seal-files"].kill("etcd-warden")
    _rotate_encryption_key(site)


@case(**CHART)
def secret_replaced(site: Chart) -> None:
    """`prepare-chart` is repeated and applied, but the first key file stays in the safe."""
    prepared = site.prepare()
    site.apply_secrets(prepared)
    site.apply_values(prepared)
    site.restart()


@case(**CHART)
def values_of_other_keys(site: Chart) -> None:
    """`prepare-chart` is repeated, but `kubectl create` keeps the first Secrets."""
    prepared = site.prepare()
    shutil.copy(prepared / "recovery.key", SAVED_KEY)
    site.apply_values(prepared)
    site.restart()


@case(**CHART)
def pod_unscheduled(site: Chart) -> None:
    site.stop()


# Controls


@case(Kind.CONTROL)
def untouched(site: Site) -> None:
    pass


@case(Kind.CONTROL, **KUBEADM)
def untouched_kubeadm(site: Site) -> None:
    pass


@case(Kind.CONTROL, **CHART)
def untouched_chart(site: Chart) -> None:
    pass


@case(Kind.CONTROL, site=Cron)
def untouched_cron(site: Cron) -> None:
    pass


@case(Kind.CONTROL, site=Exporter)
def exporter_only(site: Exporter) -> None:
    pass


@case(Kind.CONTROL)
def reboot(site: Site) -> None:
    _reboot(site)
    site.restart()


@case(Kind.CONTROL, within=DAILY)
def rollback_accepted(site: Site) -> None:
    """A day later, neither the checklist nor `recover` counts the abandoned timeline."""
    etcd_rolled_back(site)
    site.step(3 * MINUTE)
    if (result := site.run("backup", "adopt")).code != 0:
        raise LabError(f"`backup adopt` ends with {result}")


@case(Kind.CONTROL, tls=True)
def certificates_renewed(site: Site) -> None:
    for name in ("server", "client"):
        _issue(site, name, 300)
    site.restart()  # as etcd-warden-credentials.service does


def _finish_rotation(site: Site) -> None:
    results = [site.run("backup", "take"), site.run("backup", "copy")]
    results.append(site.run_with_key("backup", "verify", "--identity"))
    if has_checklist():
        results.append(site.run_with_key("doctor", "--key-file"))
    if failed := [str(each) for each in results if each.code]:
        raise LabError(f"the last step of the rotation ends with {failed[0]}")


@case(Kind.CONTROL)
def signing_key_rotated(site: Site) -> None:
    SAVED_KEY.write_text(f"# manifest key: {_add_signing_key(site)}\n{SAVED_KEY.read_text()}")
    _finish_rotation(site)


@case(Kind.CONTROL)
def age_key_rotated(site: Site) -> None:
    identity, recipient = _make_age_key()
    SAVED_KEY.write_text(SAVED_KEY.read_text() + identity)
    _reconfigure_destination(site, age_recipients=[recipient])
    _finish_rotation(site)


@case(Kind.CONTROL, within=7 * DAY)
def idle_week(site: Site) -> None:
    site.stop_client()

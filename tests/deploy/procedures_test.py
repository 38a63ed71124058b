#!/usr/bin/env -S python3 -B
"""Follows the manual's procedures on booted Debian hosts, starting from the installed package.

For the upgrade, set WARDEN_PREVIOUS_BINARY to a build of 42de9871. Without it, the old package
contains today's binary, so only its unit, configuration and scripts are old.
"""

import json
import os
import re
import shutil
import sys
import tempfile
import unittest
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from steps import Procedure, edit, follow, read_section, shell

from lab import debian
from lab.debian_cluster import SHARE, boot_cluster
from lab.machine import Machine
from lab.sandbox import HOME, OPERATOR, run
from lab.waiting import wait_until

PREVIOUS = "42de9871"
ETC = "/etc/etcd-warden"
CONFIG = f"{ETC}/etcd-warden.yaml"
ISSUE = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365"


def eventually(probe: Callable[[], Any], what: str) -> Any:
    return wait_until(probe, debian.PATIENCE, what, interval=2)


def give(host: Machine, name: str, text: str) -> None:
    """Copies a file to the operator's home directory."""
    host.write(HOME / name, text, 0o600)
    host.must("chown", OPERATOR, HOME / name)


def list_backups(host: Machine, *flags: str) -> list[dict[str, Any]]:
    return json.loads(host.must("etcd-warden", "backup", "list", "-w", "json", *flags))


def diagnose(host: Machine) -> dict[str, dict[str, str]]:
    """The warnings and errors of `doctor`, by subject."""
    checks = json.loads(host.run("etcd-warden", "doctor", "-w", "json").out)
    return {each["subject"]: each for each in checks if each["severity"] in ("warning", "error")}


class Site(unittest.TestCase):
    """The first host also runs etcd-warden, Prometheus and Alertmanager."""

    def setUp(self) -> None:
        debian.skip_without_debian()
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warden-")))
        self.package = debian.build_package(self.scratch, "1.0.0")
        self.etcdctl_flags = "--endpoints=http://10.0.0.11:2379"
        self.stored_key = ""  # the recovery.key in the operator's secure storage

    def boot(self, size: int, package: Path) -> None:
        self.hosts = boot_cluster(size, self.scratch, self.enterContext(ExitStack()))
        self.first = self.hosts[0]
        self.instances = [self.first]
        debian.install(self.first, package, "prometheus", "prometheus-alertmanager")
        self.first.must("systemctl", "is-active", "etcd-warden")

    def etcdctl(self, arguments: str, codes: tuple[int, ...] = (0,)) -> str:
        return shell(self.first, f"env -i etcdctl {self.etcdctl_flags} {arguments}", codes)

    def query(self, expression: str) -> list[Any]:
        command = ("promtool", "query", "instant", "-o", "json", "http://127.0.0.1:9090")
        return json.loads(self.first.must(*command, expression))

    def await_scrapes(self, selector: str, count: int) -> None:
        eventually(lambda: len(self.query(f"up{{{selector}}} == 1")) == count, selector)

    def await_alert_backup(self, host: Machine) -> None:
        # `backup list` would also show the other instance's copies.
        search = "grep -l EtcdWardenTest /var/lib/etcd-warden/prod/2*.json"
        eventually(lambda: host.shell(search), f"{host} takes a backup for the test alert")

    def store_key(self) -> None:
        self.stored_key = self.first.must("cat", HOME / "recovery.key")

    def upload(self, host: Machine) -> str:
        """Takes a backup, and returns its ID once the daemon itself has uploaded it."""
        host.must("etcd-warden", "backup", "take")
        newest = max(file.stem for file in host.path("/var/lib/etcd-warden/prod").glob("2*.json"))
        eventually(host.path(f"{SHARE}/prod/{newest}.json").exists, "the daemon's upload")
        return newest

    def can_restore(self, backup: str, key: str) -> bool:
        """Uses only the destination and the key, as after the loss of every instance."""
        self.first.write("/root/tested.key", key, 0o600)
        flags = (f"--destination={SHARE}/prod", "--key-file=/root/tested.key")
        return self.first.run("etcd-warden", "drill", backup, *flags).code == 0

    def get_started(self, restarts: bool = False) -> None:
        with follow("getting-started") as steps:
            steps.run(self.first, 1, values={"--cluster prod": "--cluster prod --encrypt"})
            if restarts:
                self.first.must("systemctl", "restart", "etcd-warden")
            steps.run(self.first, 2, 3)
            self.store_key()
            eventually(lambda: list_backups(self.first, "--destination=offsite"), "the first copy")
            steps.run(self.first, 4, 5)
        self.await_alert_backup(self.first)
        self.await_scrapes('job="warden"', 1)
        self.first_backup = self.upload(self.first)
        self.assertTrue(self.can_restore(self.first_backup, self.stored_key))


class GrowingInstallation(Site):
    def test_each_procedure_works_on_the_result_of_the_last(self) -> None:
        self.boot(3, self.package)
        self.get_started()
        self.enable_tls_and_login()
        self.add_second_instance()
        self.rotate_signing_key()
        self.rotate_age_key()
        self.enable_tls_in_etcd()
        self.enable_authentication()
        self.shut_down()

    def enable_tls_and_login(self) -> None:
        with follow("security", "Enable TLS and login") as steps:
            steps.run(self.first, 1, 2, 3, 4, 5)
            self.await_scrapes('instance="10.0.0.11:12379"', 1)
            self.await_scrapes('job="warden-members"', 3)
            self.assertEqual("401", steps.run(self.first, 6).split()[0])

    def add_second_instance(self) -> None:
        first, second, _ = self.hosts
        second.must("useradd", "--system", "--uid=900", "--home-dir=/var/lib/etcd-warden",
                    "etcd-warden")  # fmt: skip
        debian.install(second, self.package, "rclone", "age")
        with follow("high-availability", "Shared directories") as steps:
            steps.run(second, 0, values={"998": first.out("id", "-u", "etcd-warden")})
        give(second, "recovery.key", self.stored_key)
        for name in ("etcd-warden.token", "warden.password", "warden-ca.crt"):
            give(second, name, first.must("cat", f"/etc/prometheus/{name}"))
        self.instances.append(second)

        with follow("high-availability", "Add a second instance") as steps:
            steps.run(second, 3, 4)
            steps.run(first, 4)
            login = Procedure("security", "Enable TLS and login")
            login.run(second, 1, 2, 3, 4, values={first.address: second.address})
            give(first, "warden-ca.crt", second.must("cat", HOME / "warden-ca.crt"))
            # Drops the earlier test alert, which the first instance could otherwise claim again.
            first.must("systemctl", "restart", "prometheus-alertmanager")
            # Until it is ready, the next step's reload would kill it.
            ready = ("curl", "-fsS", "http://127.0.0.1:9093/-/ready")
            eventually(lambda: first.run(*ready).code == 0, "Alertmanager is ready")
            steps.run(first, 6, 7)
            self.await_alert_backup(second)
            steps.run(second, 8)
            for host in self.instances:
                steps.run(host, 9)
        self.await_scrapes('job="warden", instance=~"10.*"', 2)
        for host in self.instances:
            self.assertTrue(self.can_restore(self.upload(host), self.stored_key))

    def assert_rotated(self, old_key: str) -> None:
        self.assertTrue(self.can_restore(self.first_backup, self.stored_key))
        for host in self.instances:
            backup = self.upload(host)
            self.assertTrue(self.can_restore(backup, self.stored_key))
            self.assertFalse(self.can_restore(backup, old_key))
            host.must("etcd-warden", "backup", "verify")
            shell(host, "sudo etcd-warden doctor")

    def rotate_signing_key(self) -> None:
        old_key = self.stored_key
        give(self.first, "recovery.key", old_key)
        with follow("encryption", "Rotate the signing key") as steps:
            steps.run(self.first, 1, 2)
            self.store_key()
            give(self.instances[1], "new.key", self.first.must("cat", HOME / "new.key"))
            for number in (4, 5):
                for host in self.instances:
                    steps.run(host, number)
            steps.run(self.first, 6)
        self.assert_rotated(old_key)

    def rotate_age_key(self) -> None:
        old_key = self.stored_key
        give(self.first, "recovery.key", old_key)
        with follow("encryption", "Rotate the age key") as steps:
            [public_key] = re.findall(r"age1\w+", steps.run(self.first, 1, 2))
            self.store_key()
            for host in self.instances:
                steps.run(host, 4, values={"PUBLIC_KEY": public_key})
            steps.run(self.first, 5)
        self.assert_rotated(old_key)

    def issue_certificates(self) -> None:
        shell(self.first, f"{ISSUE} -subj /CN=ca -keyout ca.key -out ca.crt")
        signed = f"{ISSUE} -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE"
        for host in self.hosts:
            for name in ("ca.crt", "ca.key"):
                give(host, name, self.first.must("cat", HOME / name))
            for name, usage in (("server", "serverAuth,clientAuth"), ("client", "clientAuth")):
                shell(
                    host,
                    f"{signed} -subj /CN={name} -keyout {name}.key -out {name}.crt "
                    f"-addext extendedKeyUsage={usage} -addext subjectAltName=IP:{host.address}",
                )

    def enable_tls_in_etcd(self) -> None:
        self.issue_certificates()
        self.etcdctl("put /app/key before-tls")
        members = {host: {"etcd-1": host.name, "10.0.0.11": host.address} for host in self.hosts}
        with follow("certificates", "Enable TLS") as steps:
            for host in self.instances:
                steps.run(host, 1)
            for member, values in members.items():
                steps.run(self.first, 2, values=values)
                steps.run(member, 3)
                steps.run(self.first, 4, values=values)
            for member, values in members.items():
                steps.run(self.first, 5, values=values)
                steps.run(member, 6, values=values)
                for host in self.instances:
                    steps.run(host, 7, values=values)
                steps.run(self.first, 8, values=values)
            for host in self.instances:
                self.assertNotIn("http://", steps.run(host, 9))
        self.etcdctl_flags = "--endpoints=https://10.0.0.11:2379 --cacert=ca.crt"
        self.etcdctl("get /app/key", codes=(1,))
        self.etcdctl_flags += " --cert=client.crt --key=client.key"
        self.assertIn("before-tls", self.etcdctl("get /app/key"))
        self.assertNotIn("http://", self.etcdctl("member list"))

    def await_archived_write(self, value: str) -> None:
        self.etcdctl(f"put /app/{value} {value}")
        history = ("etcd-warden", "keys", "history", "--prefix=/app/")
        for host in self.instances:
            eventually(lambda host=host: value in host.must(*history), f"{host} archives {value}")

    def enable_authentication(self) -> None:
        with follow("etcd-authentication", "Enable authentication") as steps:
            steps.run(self.first, 1, 2, 3)
            password = self.first.must("cat", HOME / "etcd-warden.password")
            for host in self.instances:
                give(host, "etcd-warden.password", password)
                steps.run(host, 4)
            self.upload(self.first)
            steps.run(self.first, 5)
            for host in self.instances:
                steps.run(host, 6)
        self.etcdctl("get /app/key", codes=(1,))
        self.etcdctl_flags += ' --user="app:$(cat app.password)"'
        self.etcdctl("get /other", codes=(1,))
        self.await_archived_write("with-login")

    def shut_down(self) -> None:
        alerts = "amtool --alertmanager.url=http://127.0.0.1:9093 alert query etcd_cluster=prod"
        with follow("planned-maintenance", "Shut down the whole cluster") as steps:
            steps.run(self.first, 1, 3)
            for host in self.hosts[1:]:
                self.power_off(steps, host)
            eventually(
                lambda: "EtcdQuorumLost" in shell(self.first, f"{alerts} --silenced"),
                "the silence covers the outage",
            )
            self.assertNotIn("Etcd", shell(self.first, alerts))
            self.power_off(steps, self.first)
            debian.power_on(*self.hosts)
            for host in self.instances:
                eventually(lambda host=host: host.must("etcd-warden", "status"), "a healthy etcd")
                steps.run(host, 6)
            self.await_scrapes('job="warden", instance=~"10.*"', 2)
            self.assertNotIn("Etcd", steps.run(self.first, 7))
        self.assertIn("before-tls", self.etcdctl("get /app/key"))
        self.await_archived_write("after-shutdown")

    @staticmethod
    def power_off(steps: Procedure, host: Machine) -> None:
        # The shutdown can kill the shell first. `power_on` verifies that the host is off.
        steps.run(host, 4, codes=tuple(range(-15, 144)))


class SingleHost(Site):
    def test_upgrade_and_uninstall(self) -> None:
        self.install_previous()
        self.upgrade()
        self.uninstall()

    def test_doctor_agrees_with_systemd(self) -> None:
        self.boot(1, self.package)
        Procedure("getting-started").run(self.first, 1, 2)
        self.check_unreadable_key()
        self.check_new_destination()
        with follow("installation", "RHEL and Ubuntu") as steps:
            steps.run(self.first, 0)
        self.assertEqual("no", debian.show(self.first, "etcd-warden", "PrivateUsers"))
        self.upload(self.first)

    def install_previous(self) -> None:
        binary = None
        if previous := os.environ.get("WARDEN_PREVIOUS_BINARY"):
            binary = self.scratch / "etcd-warden"
            run("strip", "-o", binary, previous)
        self.boot(1, debian.build_old_package(self.scratch, PREVIOUS, binary))
        self.get_started(restarts=True)  # that version's `init` did not restart the service

    def upgrade(self) -> None:
        host = self.first
        settings = f"sha256sum {CONFIG} {ETC}/manifest.key {ETC}/*.token /etc/default/etcd-warden"
        before = host.shell(settings)
        backups = {each["id"] for each in list_backups(host)}
        shutil.copy(self.package, host.path(HOME / "etcd-warden_VERSION_amd64.deb"))
        with follow("upgrading", "Upgrade") as steps:
            steps.run(host, 1, 2, 3, 4, 6)
        running = f"/proc/{debian.show(host, 'etcd-warden', 'MainPID')}/exe"
        host.must("cmp", running, "/usr/bin/etcd-warden")
        self.assertIn("1.0.0", host.must("dpkg-query", "-W", "etcd-warden"))
        self.assertEqual(before, host.shell(settings))
        if os.environ.get("WARDEN_PREVIOUS_BINARY"):  # today's `init` keeps only the last three
            self.assertLess(backups, {each["id"] for each in list_backups(host)})
        self.assertTrue(self.can_restore(self.first_backup, self.stored_key))
        rules = ("curl", "-sS", "http://127.0.0.1:9090/api/v1/rules")
        eventually(lambda: "EtcdWardenOutdated" in host.must(*rules), "the new rules")

    def uninstall(self) -> None:
        host = self.first
        host.write("/var/lib/etcd-warden-recover/snapshot.db", "left by a recovery")
        host.shell("rm /etc/prometheus/etcd-*")
        heartbeat = read_section("without-prometheus", "Set up a heartbeat")
        units = re.findall(r"(?ms)^ *```ini\n(.*?)^ *```", heartbeat)
        for suffix, unit in zip(("service", "timer"), units, strict=True):
            # If the timer fires during the test, it must not call a heartbeat service.
            text = re.sub(r"https://\S+", "file:///dev/null", unit)
            host.write(f"/etc/systemd/system/etcd-warden-heartbeat.{suffix}", text)
        host.must("systemctl", "enable", "--now", "etcd-warden-heartbeat.timer")
        with follow("installation", "Uninstall") as steps:
            steps.run(host, 2, 3, 4, 5, 6)
            self.assertNotIn("etcd-warden", steps.run(host, 7))
        self.assertEqual("", host.shell("find /etc /usr /var/lib /run -name '*etcd-warden*'"))
        self.assertIn("manifest.key", shell(host, "tar -tf etcd-warden-config.tar.gz"))
        self.etcdctl("put /app/key still-running")
        shutil.copy(debian.stripped_binary(), host.path("/usr/local/bin"))
        self.assertTrue(self.can_restore(self.first_backup, self.stored_key))

    def check_unreadable_key(self) -> None:
        host = self.first
        Procedure("security", "Enable TLS and login").run(host, 1, 2, 3)
        host.write("/etc/default/etcd-warden", f"ARGS=--web.config.file={ETC}/web.yaml\n")
        self.assertIn("restart", diagnose(host))
        key = f"{ETC}/warden.key"
        drop_in = "/etc/systemd/system/etcd-warden.service.d/groups.conf"
        for change, works in (
            (f"chgrp etcd {key}", False),
            (f"printf '[Service]\\nSupplementaryGroups=etcd' >{drop_in}", True),
            (f"mv {key} /home/key; ln -s /home/key {key}", False),
            (f"mv /home/key /tmp/key; ln -sf /tmp/key {key}", False),
            (f"mv /tmp/key /srv/key; ln -sf /srv/key {key}", True),
        ):
            host.shell(f"{change}; systemctl daemon-reload")
            self.assertEqual(works, "service files" not in diagnose(host), change)
            self.assertEqual(works, host.run("etcd-warden", "check-config").code == 0, change)
            started = host.run("systemctl", "restart", "etcd-warden")
            self.assertEqual(works, started.code == 0, change)
        self.assertNotIn("restart", diagnose(host))
        # The daemon picks up every change to this file except for turning TLS on or off.
        host.shell(f"sed -i /tls_server_config/d {ETC}/web.yaml")
        self.assertEqual({"restart"}, self.follow_advice())

    def follow_advice(self) -> set[str]:
        """Runs the reload or restart that `doctor` asks for, and returns which it was."""
        subjects = {"reload", "restart", "service files"}
        found = diagnose(self.first)
        for subject in subjects & found.keys():
            shell(self.first, "\n".join(re.findall(r"`(.*?)`", found[subject]["advice"])))
        eventually(lambda: not subjects & diagnose(self.first).keys(), "the advice works")
        return subjects & found.keys()

    def check_new_destination(self) -> None:
        host = self.first
        original = host.must("cat", CONFIG)
        host.path(CONFIG).write_text(edit(original, "yaml", "scrape: {timeout: 9s}"))
        self.assertEqual({"reload"}, self.follow_advice())
        for directory, reloads_units in (("/srv/one", False), ("/srv/two", True)):
            host.must("install", "-d", "-o", "etcd-warden", directory)
            added = f"destinations:\n        - {{name: {directory[-3:]}, remote: {directory}}}"
            host.path(CONFIG).write_text(original.replace("destinations:", added))
            [setting] = re.findall(
                r"ReadWritePaths=[^`]+", diagnose(host)["service files"]["advice"]
            )
            host.write(
                "/etc/systemd/system/etcd-warden.service.d/x.conf", f"[Service]\n{setting}\n"
            )
            if reloads_units:
                host.must("systemctl", "daemon-reload")
            self.assertEqual({"restart"}, self.follow_advice())
            copies = host.path(directory)
            eventually(lambda copies=copies: list(copies.glob("2*.json")), "an upload")


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""`init` on a host where a package, a pod or other backups are present, or systemd is old."""

import os
import re
import shutil
import subprocess
import unittest
from pathlib import Path

from harness.services import STAND_INS, UNITS, ServiceTest, enter_namespaces
from harness.support import BINARY, ROOT, cluster_section, write_config

from lab import sandbox
from lab.process import Process, environment
from lab.waiting import wait_until

SERVICE_USER, OTHER_USER = 12_345, 12_346
CONFIG = Path("/etc/etcd-warden/etcd-warden.yaml")
BACKUPS = Path("/var/lib/etcd-warden/prod")
INSTALLED = Path("/run/bin/etcd-warden")
UNIT = UNITS / "etcd-warden.service"
IN_POD = ("setpriv", "--bounding-set=-all", "--inh-caps=-all", str(INSTALLED))
LISTEN = "--web.listen-address=127.0.0.1:12379"


def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    variables = environment() | {"PATH": f"{STAND_INS}:{os.environ['PATH']}", "TMPDIR": "/run/tmp"}
    return subprocess.run(
        command, env=variables, cwd="/", capture_output=True, text=True, timeout=180, check=False
    )


def run_as_on_rhel8(*command: str | Path) -> list[str]:
    """The arguments that run a command with the service's user and system call filter."""
    shutil.copy(STAND_INS / "rhel8-filter", "/run/bin")  # the user may be unable to read the clone
    units = [UNIT, *sorted(UNITS.glob("etcd-warden.service.d/*.conf"))]
    user = (f"--reuid={SERVICE_USER}", f"--regid={SERVICE_USER}", "--clear-groups")
    variables = ("HOME=/var/lib/etcd-warden", "TMPDIR=/run/tmp")
    prefix = ("env", "--chdir=/", *variables, "setpriv", *user, "/run/bin/rhel8-filter")
    return [*map(str, (*prefix, *units, "--", *command))]


def wait_for_backup() -> None:
    wait_until(lambda: list(BACKUPS.glob("2*.json")), 90, "the daemon takes a backup")


class Init(ServiceTest):
    def setUp(self) -> None:
        super().setUp()
        sandbox.run("install", "-d", "-m", "1777", "/run/tmp")
        sandbox.run("cp", "-a", "/etc", "/run/etc")
        self.mount("--bind", "/run/etc", "/etc")
        # `init` copies etcd there for drills.
        self.mount("-t", "tmpfs", "tmpfs", "/usr/local")
        INSTALLED.parent.mkdir()
        INSTALLED.touch()
        self.mount("--bind", BINARY, INSTALLED)
        account = f"etcd-warden:x:{SERVICE_USER}:"
        Path("/etc/passwd").write_text(f"root:x:0:0::/:\n{account}{SERVICE_USER}::/:\n")
        Path("/etc/group").write_text(f"root:x:0:\n{account}\n")
        Path("/etc/default/etcd-warden").write_text(f"ARGS={LISTEN}\n")
        unit = (ROOT / "deploy/systemd/etcd-warden.service").read_text()
        unit = unit.replace("/usr/bin/etcd-warden", str(INSTALLED))
        UNIT.write_text(unit)
        # The installation does not depend on the data.
        self.cluster = self.start_cluster(self._testMethodName, size=1, is_old=False)
        self.addCleanup(run, "systemctl", "stop", "etcd-warden")

    def mount(self, *arguments: str | Path) -> None:
        sandbox.run("mount", "--no-mtab", *arguments)
        self.addCleanup(sandbox.run, "umount", "--no-mtab", "--lazy", arguments[-1])

    def expect(self, code: int, *command: str | Path) -> str:
        done = run(*command)
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def init(self, code: int, destination: str | Path = "none", *more: str) -> str:
        flags = ("--cluster=prod", f"--destination={destination}", *self.cluster.client_flags())
        return self.expect(code, INSTALLED, "init", *flags, *more)

    def write_pod_config(self) -> str:
        backup = {"directory": str(BACKUPS), "schedules": [{"every": "1h"}]}
        section = cluster_section(self.cluster, "prod", backup=backup)
        return f"--config.file={write_config(Path('/run/pod.yaml'), [section])}"

    def test_the_service_of_a_package_takes_backups_afterwards(self) -> None:
        sandbox.run("install", "-Dm644", ROOT / "deploy/systemd/etcd-warden.yaml", CONFIG)
        self.expect(0, "systemctl", "start", "etcd-warden")
        ready = ("curl", "--fail", "http://127.0.0.1:12379/-/ready")
        wait_until(lambda: run(*ready).returncode == 0, 60, "the daemon has loaded the sample")
        self.init(0)
        self.expect(0, "systemctl", "enable", "--now", "etcd-warden")
        wait_for_backup()

    def test_the_service_works_with_the_system_calls_of_rhel_8(self) -> None:
        Path("/run/systemd/version").write_text("239")
        Path("/var/lib/copies").mkdir()
        self.init(0, "/var/lib/copies", "--encrypt")
        serve = run_as_on_rhel8(INSTALLED, "serve", LISTEN)
        with Process("daemon", serve, self.state / "daemon.log") as daemon:
            copies = Path("/var/lib/copies/prod")
            wait_until(lambda: list(copies.glob("2*.json")), 90, "an encrypted copy", [daemon])
        shutil.copy(shutil.which("etcd"), "/run/bin")
        self.expect(0, *run_as_on_rhel8(INSTALLED, "drill", "--etcd=/run/bin/etcd"))

    def test_an_earlier_unit_fails_on_rhel_8_until_it_is_updated(self) -> None:
        self.init(0)
        UNIT.write_text(UNIT.read_text().replace("ErrorNumber=ENOSYS", "ErrorNumber=EPERM"))
        advice = self.expect(1, *run_as_on_rhel8(INSTALLED, "serve", LISTEN))
        [remedy] = re.findall(r"`sudo\s+etcd-warden\s+([^`]*)`", advice)
        # The stand-in reports no state, so this one shows the service as starting.
        systemctl = Path("/run/bin/systemctl")
        systemctl.write_text("#!/bin/sh\necho LoadState=loaded; echo SubState=start\n")
        systemctl.chmod(0o755)
        doctor = ("env", f"PATH=/run/bin:{os.environ['PATH']}", INSTALLED, "doctor", "-w=json")
        self.assertIn(remedy, run(*doctor).stdout)
        self.expect(0, INSTALLED, *remedy.split())
        self.assertNotIn(remedy, run(*doctor).stdout)
        with Process("daemon", run_as_on_rhel8(INSTALLED, "serve", LISTEN), self.state / "new.log"):
            wait_for_backup()

    def test_a_systemd_that_cannot_run_the_service_is_refused(self) -> None:
        Path("/run/systemd/version").write_text("238")
        self.assertIn("239", self.init(2))
        self.assertFalse(CONFIG.exists())

    def test_the_floor_follows_the_kubelet(self) -> None:
        kubelet = Path("/var/lib/kubelet/config.yaml")
        kubelet.parent.mkdir()
        kubelet.write_text("evictionHard: {nodefs.available: 1Gi, imagefs.available: 22%}\n")
        self.init(0)
        keys = ("AWS_ACCESS_KEY_ID=lab", "AWS_SECRET_ACCESS_KEY=lab")
        storage = ("--destination=s3://bucket/prod", "--storage=endpoint=http://127.0.0.1:1")
        self.expect(0, "env", *keys, INSTALLED, "prepare-chart", "/run/chart", *storage)
        for file in (CONFIG, Path("/run/chart/values.yaml")):
            self.assertRegex(file.read_text(), r"(?m)^[^#]*min_free: \[etcd, 22%, 1024MiB\]")

    def test_a_pod_keeps_its_directory_until_it_is_removed(self) -> None:
        config = self.write_pod_config()
        with Process("pod", [*IN_POD, "serve", config, LISTEN], self.state / "pod.log"):
            wait_for_backup()
            self.init(2)
            self.assertFalse(CONFIG.exists())
            self.expect(0, *IN_POD, "backup", "take", config)
        self.init(0)
        self.expect(3, "systemctl", "is-active", "etcd-warden")

    def test_a_pod_that_is_locked_out_reports_the_owner(self) -> None:
        sandbox.run("install", "-d", "-m700", f"-o{SERVICE_USER}", BACKUPS.parent)
        done = run(*IN_POD, "backup", "take", self.write_pod_config())
        self.assertIn(done.returncode, (1, 2))
        self.assertIn(str(SERVICE_USER), done.stderr)

    def test_the_advice_leaves_another_hosts_backups_alone(self) -> None:
        for owner, mode, is_empty, new_owner in (
            (OTHER_USER, 700, False, OTHER_USER),
            (OTHER_USER, 755, False, OTHER_USER),
            (OTHER_USER, 755, True, SERVICE_USER),
            (0, 700, False, SERVICE_USER),
        ):
            with self.subTest(owner=owner, mode=mode, is_empty=is_empty):
                share = Path(f"/var/lib/share-{owner}-{mode}-{is_empty}/prod")
                paths = [share] if is_empty else [share, share / "meta"]
                sandbox.run("install", "-d", f"-m{mode}", f"-o{owner}", *paths)
                advice = self.init(1, share.parent)
                for command in re.findall(r"`(chown [^`]*)`", advice):
                    self.expect(0, *command.split())
                self.assertEqual(new_owner, share.stat().st_uid, advice)
                if new_owner == OTHER_USER:
                    self.assertIn(f"UID {OTHER_USER}", advice)


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

#!/usr/bin/env -S python3 -B
"""`doctor` in front of clusters that are well and clusters that are not."""

import hashlib
import json
import re
import signal
import subprocess
import unittest
from pathlib import Path
from typing import Any

from harness.golden import assert_golden
from harness.support import BINARY, LabTest, cluster_section, write_config

from lab import ports
from lab.certificates import Certificates
from lab.loopback import EtcdCluster
from lab.process import Process, environment
from lab.waiting import wait_until

GOOD, FAILED, USAGE, WARNED = 0, 1, 2, 3


class DoctorTest(LabTest):
    def examine(self, code: int, *arguments: str | Path) -> dict[str, dict[str, Any]]:
        """The checks by their subjects; the worst one where several have the same."""
        done = self.command.run("doctor", "-w", "json", *arguments)
        self.assertEqual(code, done.returncode, done.stdout + done.stderr)
        order = ["ok", "note", "not checked", "warning", "unknown", "error"]
        checks = sorted(
            json.loads(done.stdout), key=lambda check: order.index(check["severity"])
        )
        return {check["subject"]: check for check in checks}


class Complete(DoctorTest):
    """Everything is configured, and a daemon runs."""

    cluster: EtcdCluster
    config: Path

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_tls_cluster()
        (cls.state / "nas").mkdir()  # doctor can come before the first copy
        backup = {
            "directory": str(cls.state / "backups"),
            "schedules": [{"every": "1h"}],
            "retention": {"rules": [{"keep_last": 3}]},
            "destinations": [{"name": "nas", "remote": str(cls.state / "nas")}],
            "drill": {"every": "7d"},
            "attest": "all",
            "disk": {"min_free": "etcd"},
        }
        token = cls.state / "token"
        token.write_text("secret")
        cls.config = write_config(
            cls.state / "warden.yaml",
            [cluster_section(cls.cluster, backup=backup) | {"quota_backend_bytes": "2GiB"}],
            webhook={"bearer_token_file": str(token)},
        )
        cls.warden = cls.start_warden(cls.config)

    def test_finds_nothing_wrong(self) -> None:
        self.command.output("backup", "take", f"--config.file={self.config}")
        flags = [f"--config.file={self.config}", f"--web.listen-address={self.warden.address}"]
        checks = self.examine(GOOD, *flags)
        # Whether a database at its quota would fit depends on this host.
        self.assertIn(checks.pop("projected disk use")["severity"], ("ok", "note"))
        self.assertEqual("note", checks.pop("recoverability")["severity"], "nas is a local disk")
        self.assertEqual("note", checks.pop("message labels")["severity"], "an upgrade step")
        self.assertEqual("not checked", checks.pop("latency")["severity"], "too few samples")
        self.assertEqual("not checked", checks.pop("webhook")["severity"], "no Alertmanager runs")
        expected = {f"endpoint {endpoint}" for endpoint in self.cluster.endpoints} | {
            "members", "health", "certificates", "users", "snapshots", "clock", "backup directory",
            "room for backups", "backups", "destination nas", "drills", "daemon",
        }  # fmt: skip
        # The check of the copies exists once the daemon has copied the backup.
        self.assertEqual(expected, set(checks) - {"copies"})
        self.assertEqual({"ok"}, {check["severity"] for check in checks.values()}, checks)
        directory = checks["backup directory"]["found"].replace(str(self.state / "backups"), "DIR")
        assert_golden(self, "doctor_directory_in_use", directory)
        self.assertIn("3", checks["clock"]["found"].split())

    def test_its_snippets_are_what_prometheus_and_alertmanager_take(self) -> None:
        text = self.command.run("doctor", f"--config.file={self.config}").stdout
        _, prometheus, alertmanager = re.split(r"(?m)^\w.* (?:prometheus|alertmanager)\.yml", text)
        directory = self.state / "snippets"
        directory.mkdir()
        for name in ("etcd-warden.rules.yml", "etcd-native.rules.yml"):
            (directory / name).write_text("groups: []\n")
        (directory / "etcd-warden.token").write_text("secret")
        for program, snippet in (
            ("promtool check config", prometheus),
            ("amtool check-config", alertmanager),
        ):
            file = directory / f"{program.split()[0]}.yml"
            file.write_text(snippet.split("\n\n", 1)[1])
            done = subprocess.run(
                [*program.split(), file],
                capture_output=True,
                text=True,
                env=environment(),
                check=False,
            )
            self.assertEqual(0, done.returncode, done.stdout + done.stderr + file.read_text())


class LocalSocket(DoctorTest):
    """The daemon requires a login, and gets its configuration from the environment."""

    def test_commands_reach_the_daemon_while_it_runs(self) -> None:
        section = cluster_section(self.start_cluster("socket", size=1))
        config = write_config((self.state / "socket.yaml").resolve(), [section])
        flag = f"--config.file={config}"
        web = self.state / "web.yaml"
        hashed = "$2b$10$tIRAr03os6tEds7dJWqoVu/6HpNpblLL9unpYfNSruTPfJ5Ltxm1K"
        web.write_text(json.dumps({"basic_auth_users": {"prometheus": hashed}}))
        address = f"127.0.0.1:{ports.claim(1)[0]}"
        argv = ["env", f"ETCD_WARDEN_CONFIG={config}", str(BINARY), "serve"]
        argv += [f"--web.listen-address={address}", f"--web.config.file={web}"]
        pattern = f".etcd-warden-{hashlib.sha256(bytes(config)).hexdigest()[:16]}-*.sock"

        def is_asked() -> bool:
            done = self.command.run("status", flag)
            self.assertEqual(GOOD, done.returncode, done.stdout + done.stderr)
            return "trends" not in done.stderr

        daemon = self.enterContext(Process("etcd-warden", argv, self.state / "socket.log"))
        wait_until(is_asked, 30, "status reaches the daemon", watch=[daemon])
        self.assertIn(address, self.examine(GOOD, flag)["daemon"]["found"])

        write_config(config, [section | {"name": "renamed"}])
        self.assertFalse(is_asked())
        self.assertEqual("warning", self.examine(WARNED, flag)["reload"]["severity"])
        daemon.signal(signal.SIGHUP)
        wait_until(is_asked, 30, "the daemon has reloaded", watch=[daemon])
        config.write_text(config.read_text() + "\n# A comment needs no reload.\n")
        self.assertNotIn("reload", self.examine(GOOD, flag))

        daemon.kill()
        self.assertEqual(1, len(list(Path("/dev/shm").glob(pattern))))
        self.assertFalse(is_asked())
        checks = self.examine(WARNED, flag)
        self.assertEqual("warning", checks["daemon"]["severity"])
        self.assertEqual("not checked", checks["readers"]["severity"])

        daemon.start()
        wait_until(is_asked, 30, "status reaches the new daemon", watch=[daemon])
        self.assertEqual(0, daemon.stop())
        self.assertEqual([], list(Path("/dev/shm").glob(pattern)))


class Troubled(DoctorTest):
    """By hand, as somebody would who has no configuration yet."""

    def test_members_that_no_endpoint_reaches(self) -> None:
        cluster = self.start_tls_cluster()
        checks = self.examine(0, *cluster.client_flags(cluster.endpoints[:1]))
        self.assertEqual(2, sum(subject.startswith("member ") for subject in checks), checks)

        section = cluster_section(cluster, endpoints=cluster.endpoints[:1])
        config = write_config(self.state / "one-endpoint.yaml", [section])
        checks = self.examine(WARNED, f"--config.file={config}")
        uncovered = [subject for subject in checks if subject.startswith("member ")]
        self.assertEqual(2, len(uncovered), checks)
        for subject in uncovered:
            self.assertIn("discover: true", checks[subject]["advice"])

        stranger = Certificates.create(self.state / "stranger")
        flags = [f"--endpoints={cluster.endpoints[0]}", f"--cacert={stranger.ca}"]
        checks = self.examine(FAILED, "--command-timeout=4s", *flags)
        self.assertEqual("error", checks["certificates"]["severity"])
        self.assertIn("CN=etcd-warden lab CA", checks["certificates"]["found"])

        dead = cluster.follower()
        dead.kill()
        checks = self.examine(FAILED, "--command-timeout=4s", *cluster.client_flags())
        self.assertEqual("error", checks[f"endpoint {dead.client_url}"]["severity"])
        self.assertEqual("warning", checks["health"]["severity"])
        self.assertEqual("ok", checks["members"]["severity"], "it has its endpoint")

    def test_a_user_who_may_not_take_snapshots(self) -> None:
        cluster = self.start_cluster("auth", size=1)
        for arguments in (
            ["user", "add", "root:toor"],
            ["user", "grant-role", "root", "root"],
            ["user", "add", "monitor:look"],
            ["auth", "enable"],
        ):
            cluster.etcdctl(*arguments)
        endpoints = f"--endpoints={cluster.endpoints[0]}"
        checks = self.examine(GOOD, endpoints, "--user=root:toor")
        self.assertIn(self.release.version, checks["users"]["found"])
        self.assertEqual("ok", checks["snapshots"]["severity"])
        checks = self.examine(FAILED, endpoints, "--user=root:wrong")
        self.assertIn("root", checks["login"]["advice"])
        section = cluster_section(cluster, backup={"directory": str(self.state / "none")})
        section["auth"] = {"username": "monitor", "password_file": str(self.state / "password")}
        (self.state / "password").write_text("look")
        config = write_config(self.state / "auth.yaml", [section])
        checks = self.examine(FAILED, f"--config.file={config}")
        assert_golden(self, "doctor_auth_enabled", checks["users"]["found"].partition(";")[0])
        self.assertEqual("error", checks["snapshots"]["severity"])
        self.assertIn("`auth: {monitor: ", checks["snapshots"]["advice"])

    def test_what_contradicts_itself_is_refused(self) -> None:
        for flags in (
            ["--cluster=a"],
            ["--config.file=/does/not/exist"],
            ["--command-timeout=0"],
            # Without endpoints, the command would first choose among all etcds of this machine.
            ["--web.listen-address=here", f"--endpoints=127.0.0.1:{ports.claim(1)[0]}"],
        ):
            done = self.command.run("doctor", *flags)
            self.assertEqual(USAGE, done.returncode, done.stdout)
            self.assertEqual("", done.stdout)
            name, value = flags[0].split("=")
            self.assertRegex(done.stderr, f"{name}|{value}")


if __name__ == "__main__":
    unittest.main()

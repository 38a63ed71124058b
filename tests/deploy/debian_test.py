#!/usr/bin/env -S python3 -B
"""The Debian package: what is in it, and what it does on a Debian 12 that is booted with its own systemd:
the unit's sandbox is the kernel's, and what is stopped or forbidden in there is really so."""

import functools
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from terminal import Terminal

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lab import ROOT
from lab.certificates import Certificates  # noqa: E402
from lab.debian import (
    BINARY,
    PATIENCE,
    apt,
    boot,
    build_package,
    install,
    journal,
    show,
    stripped_binary,
)
from lab.machine import Machine
from lab.waiting import LabError, wait_until

UNIT = "etcd-warden.service"
CONFIG = "/etc/etcd-warden/etcd-warden.yaml"
STATE = "/var/lib/etcd-warden"
TEMPLATES = "/usr/share/etcd-warden/templates"
EXPOSURE_MAX = 2.0

scratch = tempfile.TemporaryDirectory(prefix="warden-package-")
unittest.addModuleCleanup(scratch.cleanup)


@functools.cache
def package() -> Path:
    if not shutil.which("dh"):
        raise unittest.SkipTest("no Debian root is here, nor the tools that come with it")
    return build_package(Path(scratch.name), "1.0.0")


def run(*command: str | Path) -> str:
    return subprocess.run([*map(str, command)], capture_output=True, text=True, check=True).stdout


class Package(unittest.TestCase):
    @unittest.skipUnless(shutil.which("lintian"), "no Debian root is here, nor lintian")
    def test_lintian_has_nothing_to_say(self) -> None:
        done = subprocess.run(
            ["lintian", "--allow-root", "--fail-on=error,warning", package()],
            capture_output=True, text=True, check=False,
        )  # fmt: skip
        self.assertEqual((0, ""), (done.returncode, done.stdout))

    def test_a_binary_for_a_newer_libstdcxx_is_refused(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        newer = directory / "etcd-warden"
        # Any dynamically linked C++ program will do; the tested binary may be static.
        original = Path("/usr/bin/apt-get").read_bytes()
        newer.write_bytes(re.sub(rb"GLIBCXX_3\.4\.\d\d", b"GLIBCXX_3.4.99", original))
        with self.assertRaisesRegex(LabError, "needs GLIBCXX_3.4.99.*deploy/release/build"):
            build_package(directory, "1.0.0", binary=newer)

    def test_it_brings_everything(self) -> None:
        listing = run("dpkg-deb", "--contents", package())
        files = {line.split()[5][1:] for line in listing.splitlines()}
        self.assertLessEqual({
            "/usr/bin/etcd-warden",
            "/lib/systemd/system/etcd-warden.service",
            "/usr/lib/sysusers.d/etcd-warden.conf",
            f"{TEMPLATES}/default",
            f"{TEMPLATES}/etcd-warden.yaml",
            "/usr/share/bash-completion/completions/etcd-warden",
            "/usr/share/zsh/vendor-completions/_etcd-warden",
            "/usr/share/fish/vendor_completions.d/etcd-warden.fish",
            "/usr/share/man/man1/etcd-warden.1.gz",
            "/usr/share/doc/etcd-warden/docs/reference/configuration.md",
            "/usr/share/doc/etcd-warden/docs/reference/commands.md",
            "/usr/share/doc/etcd-warden/docs/monitoring/monitoring.md",
            "/usr/share/doc/etcd-warden/changelog.gz",
            "/usr/share/doc/etcd-warden/etcd-warden.cdx.json",
            "/usr/share/doc/etcd-warden/copyright",
            "/usr/share/doc/etcd-warden/examples/etcd-warden.example.yaml",
            "/usr/share/doc/etcd-warden/examples/kubeadm.conf",
        }, files)  # fmt: skip
        for there, here in (("rules", "alerts/*.rules.yml"), ("dashboards", "dashboards/*.json"),
                            ("runbooks", "alerts/runbooks/*.md")):  # fmt: skip
            ours = {f"/usr/share/etcd-warden/{there}/{file.name}" for file in ROOT.glob(here)}
            self.assertTrue(ours)
            self.assertLessEqual(ours, files)

    def test_it_names_the_server_that_is_built_in(self) -> None:
        field = run("dpkg-deb", "--field", package(), "Static-Built-Using")
        self.assertRegex(field, r"(^|, )civetweb \(= \d\S*\)")

    def test_the_same_sources_are_the_same_package(self) -> None:
        again = build_package(Path(scratch.name) / "again", "1.0.0")
        self.assertEqual(package().read_bytes(), again.read_bytes())

    def test_nothing_in_it_names_the_machine_it_was_built_on(self) -> None:
        with tempfile.TemporaryDirectory() as directory:
            run("dpkg-deb", "--extract", package(), directory)
            for file in Path(directory).rglob("*"):
                if file.is_file() and file.name != "etcd-warden":  # the binary is a debug one
                    self.assertNotIn(str(ROOT).encode(), file.read_bytes(), file)

    def test_the_exposure_of_the_unit_is_small(self) -> None:
        """By the newer systemd of whoever builds it; below it is asked again by Debian's."""
        unit = ROOT / "deploy" / "systemd" / UNIT
        run("systemd-analyze", "security", "--offline=true",
            f"--threshold={int(EXPOSURE_MAX * 10)}", unit)  # fmt: skip

    def test_the_manual_page_is_without_warnings(self) -> None:
        page = Path(scratch.name) / "etcd-warden.1"
        page.write_text(run(ROOT / "deploy" / "man" / "generate", BINARY))
        done = subprocess.run(["man", "--warnings", "-E", "UTF-8", "-l", "-Tutf8", "-Z", page],
                              capture_output=True, text=True, check=False,
                              env={"PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8", "MANROFFSEQ": "",
                                   "MANWIDTH": "80"})  # fmt: skip
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        self.assertIn(".SS snapshot save", page.read_text())

    def test_every_part_of_the_default_configuration_is_valid(self) -> None:
        """As it is, and with everything that is commented out."""
        text = (ROOT / "deploy" / "systemd" / "etcd-warden.yaml").read_text()
        whole = re.sub(r"^( *)#(?! \S)(?=.)", r"\1", text, flags=re.MULTILINE)
        self.assertNotEqual(text, whole)
        certificates = Certificates.create(Path(scratch.name) / "pki-of-the-default")
        for each in (text, whole):
            with tempfile.TemporaryDirectory() as directory:
                file = Path(directory) / "etcd-warden.yaml"
                file.write_text(each.replace("http://", "https://") if each == whole else each)
                (Path(directory) / "webhook-token").write_text("a token\n")
                shutil.copytree(certificates.directory, Path(directory) / "pki")
                run(BINARY, "check-config", file)


class Service(unittest.TestCase):
    """The installed package beside Debian's own etcd."""

    machine: Machine
    default: str

    @classmethod
    def setUpClass(cls) -> None:
        cls.machine = boot("service")
        cls.addClassCleanup(cls.machine.close)
        install(cls.machine, package())
        apt(cls.machine, "install", "--no-install-recommends", "etcd-server", "etcd-client",
                        "rclone", "age", "bash-completion", "zsh", "fish")  # fmt: skip
        cls.default = cls.machine.out("cat", CONFIG)

    def setUp(self) -> None:
        """Each test begins with what was installed."""
        machine = self.machine
        machine.must("rm", "-rf", f"/etc/systemd/system/{UNIT}.d")
        machine.write(CONFIG, self.default)
        machine.must("systemctl", "daemon-reload")
        machine.must("systemctl", "restart", UNIT)

    def metrics(self) -> dict[str, float]:
        page = run(*self.machine.in_network("curl", "-sf", "http://127.0.0.1:12379/metrics"))
        lines = (line.rsplit(" ", 1) for line in page.splitlines() if not line.startswith("#"))
        return {name: float(value) for name, value in lines}

    def await_metric(self, name: str, wanted: float = 1) -> None:
        def has_come() -> bool:
            return self.metrics().get(name) == wanted

        try:
            wait_until(has_come, PATIENCE, f"{name} {wanted}")
        except LabError:
            print(journal(self.machine, UNIT)[-4000:], file=sys.stderr)
            raise

    def configure(self, text: str) -> None:
        self.machine.write(CONFIG, text)
        self.machine.must("systemctl", "reload", UNIT)

    def override(self, text: str) -> None:
        self.machine.write(f"/etc/systemd/system/{UNIT}.d/test.conf", f"[Service]\n{text}\n")
        self.machine.must("systemctl", "daemon-reload")
        self.machine.must("systemctl", "restart", UNIT)

    def test_it_serves_as_it_was_installed(self) -> None:
        self.assertEqual("active", self.machine.out("systemctl", "is-active", UNIT))
        self.assertEqual("enabled", self.machine.out("systemctl", "is-enabled", UNIT))
        self.assertRegex(show(self.machine, UNIT, "StatusText"), r" 127\.0\.0\.1:12379$")
        self.await_metric('etcdwarden_up{etcd_cluster="local"}')
        self.assertIn("process_start_time_seconds", self.metrics())
        self.assertIn("process_open_fds", self.metrics())

    def test_it_can_do_little(self) -> None:
        status = self.machine.out("cat", f"/proc/{show(self.machine, UNIT, 'MainPID')}/status")
        facts = dict(line.split(":\t", 1) for line in status.splitlines())
        user = self.machine.out("id", "--user", "etcd-warden")
        self.assertEqual({user}, set(facts["Uid"].split()))
        self.assertEqual({"0000000000000000"}, {facts[f"Cap{each}"] for each in
                                                ("Inh", "Prm", "Eff", "Bnd", "Amb")})  # fmt: skip
        self.assertEqual(("1", "2", "0077"),
                         (facts["NoNewPrivs"], facts["Seccomp"], facts["Umask"]))  # fmt: skip

    def test_its_exposure_is_small(self) -> None:
        text = self.machine.out("systemd-analyze", "security", "--no-pager", UNIT)
        exposure = re.search(r"Overall exposure level for etcd-warden.service: ([0-9.]+)", text)
        assert exposure is not None
        self.assertLess(float(exposure.group(1)), EXPOSURE_MAX)

    def test_only_its_user_sees_backups_and_only_its_group_secrets(self) -> None:
        stat = ("stat", "-c", "%U %G %a")
        self.assertEqual("etcd-warden etcd-warden 700", self.machine.out(*stat, STATE))
        self.assertEqual("root etcd-warden 750", self.machine.out(*stat, "/etc/etcd-warden"))

    def test_snapshots_copies_and_drills_work_in_there(self) -> None:
        """And a program over the network: rclone speaks WebDAV with another one."""
        machine = self.machine
        machine.must("etcdctl", "put", "/a", "b")
        identity = machine.out("age-keygen")
        machine.write("/etc/etcd-warden/identity", identity + "\n")
        recipient = re.search("age1[0-9a-z]+", identity)
        assert recipient is not None
        machine.must("systemd-run", "--quiet", "--unit=webdav", "--property=StateDirectory=webdav",
                    "rclone", "serve", "webdav", "/var/lib/webdav", "--addr", "127.0.0.1:8090")  # fmt: skip
        machine.write("/etc/etcd-warden/rclone.conf",
                      "[dav]\ntype = webdav\nurl = http://127.0.0.1:8090\nvendor = other\n")  # fmt: skip
        self.configure(f"""
clusters:
  - name: local
    endpoints: ["http://127.0.0.1:2379"]
    backup:
      directory: {STATE}/local
      attest: all
      schedules: [{{every: 1h}}]
      destinations:
        - name: disk
          remote: {STATE}/copies
          compression: zstd
          age_recipients: [{recipient.group(0)}]
        - name: dav
          remote: dav:backups
          rclone_config: rclone.conf
      drill: {{every: 24h, age_identity_file: identity}}
""")
        self.await_metric('etcdwarden_backup_verification_level{etcd_cluster="local"}', 3)
        for name in ("disk", "dav"):
            self.await_metric(
                f'etcdwarden_backup_copy_stored{{etcd_cluster="local",destination="{name}"}}')  # fmt: skip
        self.await_metric('etcdwarden_drill_last_result{etcd_cluster="local"}')
        self.assertRegex(machine.out("ls", "/var/lib/webdav/backups"), r"Z-[0-9a-f]+\.db")
        receipt = machine.out("sh", "-c", f"cat {STATE}/local/drills/*.json")
        self.assertIn('"succeeded"', receipt)

    def test_it_can_write_and_run_nothing_elsewhere(self) -> None:
        """By a program in the unit's place: it is asked what the kernel lets it do."""
        self.machine.write("/usr/local/bin/try-it", """#!/bin/sh
try() { if "$@" 2>/dev/null; then echo "yes: $*"; else echo "no: $*"; fi; }
cp /bin/true /var/lib/etcd-warden/true
try touch /var/lib/etcd-warden/file
try touch /tmp/file
try touch /etc/etcd-warden/file
try touch /usr/file
try /var/lib/etcd-warden/true
try ls /home
try cat /etc/shadow
try unshare --user true
try mount -t tmpfs tmpfs /tmp
try chown root /var/lib/etcd-warden/file
try kill -0 1
exec sleep infinity
""", 0o755)  # fmt: skip
        self.machine.must("mkdir", "-p", "/home/somebody")
        self.override("Type=exec\nWatchdogSec=0\nExecStart=\nExecStart=/usr/local/bin/try-it")
        wait_until(lambda: "kill -0" in journal(self.machine, UNIT), PATIENCE,
                   "the end of what was tried")  # fmt: skip
        tried = [line for line in journal(self.machine, UNIT).splitlines()
                 if line.startswith(("yes: ", "no: "))]  # fmt: skip
        self.assertEqual([
            "yes: touch /var/lib/etcd-warden/file",
            "yes: touch /tmp/file",
            "no: touch /etc/etcd-warden/file",
            "no: touch /usr/file",
            "no: /var/lib/etcd-warden/true",
            "no: ls /home",
            "no: cat /etc/shadow",
            "no: unshare --user true",
            "no: mount -t tmpfs tmpfs /tmp",
            "no: chown root /var/lib/etcd-warden/file",
            "no: kill -0 1",
        ], tried)  # fmt: skip
        self.machine.must("rm", f"{STATE}/true", f"{STATE}/file")

    def test_a_reload_says_what_is_wrong_and_changes_nothing(self) -> None:
        machine = self.machine
        before = show(machine, UNIT, "MainPID")
        machine.write(CONFIG, "clusters: []\n")
        self.assertNotEqual(0, machine.run("systemctl", "reload", UNIT).code)
        self.assertIn(f"{CONFIG}:1:1", journal(machine, UNIT))
        self.assertIn('etcdwarden_up{etcd_cluster="local"}', self.metrics())
        # A bad file that comes by another way is told in the status.
        machine.must("systemctl", "kill", "--signal=HUP", "--kill-who=main", UNIT)
        wait_until(lambda: f"{CONFIG}:1:1" in show(machine, UNIT, "StatusText"),
                   PATIENCE, "word of a reload that failed")  # fmt: skip
        self.configure(self.default.replace("name: local", "name: other"))
        self.await_metric('etcdwarden_up{etcd_cluster="other"}')
        wait_until(lambda: show(machine, UNIT, "StatusText").endswith(" 127.0.0.1:12379"),
                   PATIENCE, "word of a reload that worked")  # fmt: skip
        self.assertEqual((before, "active"),
                         (show(machine, UNIT, "MainPID"), show(machine, UNIT, "ActiveState")))  # fmt: skip

    def test_it_stops_in_order(self) -> None:
        self.machine.must("systemctl", "stop", UNIT)
        shown = functools.partial(show, self.machine, UNIT)
        exited = "1"  # by itself, not by a signal
        self.assertEqual(("success", exited, "0"),
                         (shown("Result"), shown("ExecMainCode"), shown("ExecMainStatus")))  # fmt: skip

    def test_the_watchdog_leaves_it_alone_while_it_answers(self) -> None:
        self.override("WatchdogSec=2s")
        before = show(self.machine, UNIT, "MainPID")
        fed = {show(self.machine, UNIT, "WatchdogTimestampMonotonic")}

        def is_fed() -> bool:
            fed.add(show(self.machine, UNIT, "WatchdogTimestampMonotonic"))
            return len(fed) > 6  # in three seconds at least

        wait_until(is_fed, PATIENCE, "signs of life")
        self.assertEqual(before, show(self.machine, UNIT, "MainPID"))

    def test_the_watchdog_restarts_it_when_it_hangs(self) -> None:
        self.override("WatchdogSec=2s\nRestartSec=100ms")
        before = show(self.machine, UNIT, "MainPID")
        self.machine.must("systemctl", "kill", "--signal=STOP", "--kill-who=main", UNIT)
        wait_until(lambda: show(self.machine, UNIT, "NRestarts") != "0", PATIENCE, "a restart")
        wait_until(lambda: show(self.machine, UNIT, "ActiveState") == "active", PATIENCE,
                   "its new start")  # fmt: skip
        self.assertNotEqual(before, show(self.machine, UNIT, "MainPID"))
        self.assertIn("Watchdog timeout", journal(self.machine, UNIT))

    def test_files_of_root_are_handed_over_as_credentials(self) -> None:
        """The drop-in for kubeadm, with an etcd that wants a client's certificate."""
        machine = self.machine
        pki = "/etc/kubernetes/pki/etcd"
        certificates = Certificates.create(Path(scratch.name) / "pki")
        machine.write(f"{pki}/ca.crt", certificates.ca.read_text())
        for name, cert, key in (
            ("server", certificates.server_cert, certificates.server_key),
            ("healthcheck-client", certificates.client_cert, certificates.client_key),
        ):
            machine.write(f"{pki}/{name}.crt", cert.read_text())
            machine.write(f"{pki}/{name}.key", key.read_text(), 0o600)
        machine.must("chmod", "700", pki)
        machine.must(
            "systemd-run", "--quiet", "--unit=kubeadm-etcd", "--property=StateDirectory=kubeadm-etcd",
            "etcd", "--name=node", "--data-dir=/var/lib/kubeadm-etcd",
            "--listen-client-urls=https://127.0.0.1:3379",
            "--advertise-client-urls=https://127.0.0.1:3379",
            "--listen-peer-urls=http://127.0.0.1:3380",
            "--initial-advertise-peer-urls=http://127.0.0.1:3380",
            "--initial-cluster=node=http://127.0.0.1:3380", "--client-cert-auth",
            f"--trusted-ca-file={pki}/ca.crt", f"--cert-file={pki}/server.crt",
            f"--key-file={pki}/server.key",
        )  # fmt: skip
        given = "/run/credentials/etcd-warden.service"
        text = f"""
clusters:
  - name: node
    endpoints: ["https://127.0.0.1:3379"]
    tls: {{ca_file: {given}/ca.crt, cert_file: {given}/client.crt, key_file: {given}/client.key}}
"""
        machine.write(CONFIG, text)
        drop_in = machine.out("cat", "/usr/share/doc/etcd-warden/examples/kubeadm.conf")
        machine.write(f"/etc/systemd/system/{UNIT}.d/kubeadm.conf", drop_in + "\n")
        machine.must("systemctl", "daemon-reload")
        machine.must("systemctl", "restart", UNIT)
        self.await_metric('etcdwarden_up{etcd_cluster="node"}')
        machine.must("systemctl", "reload", UNIT)
        self.await_metric('etcdwarden_up{etcd_cluster="node"}')

    def test_each_shell_completes(self) -> None:
        machine = self.machine
        terminals = []
        for shell, start in (
            ("bash --norc -i", ". /usr/share/bash-completion/bash_completion"),
            ("zsh -f -i", "autoload -Uz compinit; compinit -u -D; unset zle_bracketed_paste"),
        ):
            terminal = Terminal(machine.command("env", "TERM=dumb", *shell.split()))
            self.addCleanup(terminal.close)
            terminal.type(f"PS1=; {start}; echo re''ady\n", "\n(ready)")
            terminals.append(terminal)
        for line, wanted in (
            ("etcd-warden snap", "snapshot"),
            ("etcd-warden snapshot sav", "save"),
            ("etcd-warden serve --log.form", "--log.format"),
            ("etcd-warden serve --log.format=j", "--log.format=json"),
            ("etcd-warden status -w j", "json"),
            ("etcd-warden serve --config.file /etc/hostn", "/etc/hostname"),
            ("etcd-warden serve --config.file=/etc/hostn", "--config.file=/etc/hostname"),
        ):
            with self.subTest(line):
                for terminal in terminals:
                    self.assertEqual(wanted, terminal.completed(line).split()[-1])
                fish = machine.out("fish", "-c", f"complete -C '{line}'")
                self.assertEqual([wanted], [each.split("\t")[0] for each in fish.splitlines()])


class Lifecycle(unittest.TestCase):
    """Installed, upgraded, removed, purged, installed again."""

    def test_it_comes_and_goes_and_leaves_what_is_the_users(self) -> None:
        machine = boot("lifecycle")
        self.addCleanup(machine.close)

        def ask(*words: str) -> str:
            return machine.run(*words).out.strip()

        def package_state() -> str:
            return ask("dpkg-query", "-W", "-f", "${db:Status-Status} ${Version}", "etcd-warden")

        with self.subTest("installed"):
            install(machine, package())
            self.assertEqual("installed 1.0.0", package_state())
            self.assertEqual("active", show(machine, UNIT, "ActiveState"))

        edited = machine.out("cat", CONFIG).replace("name: local", "name: mine") + "\n"
        machine.write(CONFIG, edited)
        machine.write(f"{STATE}/mine/kept.db", "a backup")
        machine.must("chown", "-R", "etcd-warden:", f"{STATE}/mine")
        machine.write("/etc/etcd-warden/token", "a token")
        machine.must("chmod", "o+rx", "/etc/etcd-warden")

        with self.subTest("upgraded"):
            before = show(machine, UNIT, "MainPID")
            install(machine, self.next_version())
            self.assertEqual("installed 1.1.0", package_state())
            self.assertEqual("active", show(machine, UNIT, "ActiveState"))
            self.assertNotEqual(before, show(machine, UNIT, "MainPID"))
            self.assertEqual(edited, machine.must("cat", CONFIG))
            # dpkg would leave this file after a prompt.
            self.assertEqual("", ask("ls", f"{CONFIG}.dpkg-dist"))
            self.assertIn("127.0.0.1:12379", machine.out("cat", "/etc/default/etcd-warden"))
            page = run(*machine.in_network("curl", "-sf", "http://127.0.0.1:12379/metrics"))
            self.assertIn('etcdwarden_up{etcd_cluster="mine"}', page)
            # Nor are permissions taken back that somebody gave.
            self.assertEqual("755", machine.out("stat", "-c", "%a", "/etc/etcd-warden"))

        with self.subTest("removed"):
            apt(machine, "remove", "etcd-warden")
            self.assertEqual("config-files 1.1.0", package_state())
            self.assertNotEqual("active", ask("systemctl", "is-active", UNIT))
            self.assertEqual("", ask("pgrep", "-x", "etcd-warden"))
            self.assertEqual(edited, machine.must("cat", CONFIG))

        with self.subTest("purged"):
            said = apt(machine, "purge", "etcd-warden")
            self.assertRegex(said, f"etcd-warden: .*{STATE}")
            self.assertEqual("", package_state())
            self.assertEqual("token", machine.out("ls", "/etc/etcd-warden"))
            self.assertEqual("", ask("sh", "-c", "ls -d /etc/default/etcd-warden"))
            self.assertEqual("a backup", machine.out("cat", f"{STATE}/mine/kept.db"))
            self.assertEqual("etcd-warden", machine.out("stat", "-c", "%U", f"{STATE}/mine"))
            failed = machine.out("systemctl", "list-units", "--failed", "--plain", "--no-legend")
            self.assertEqual("", failed)

        with self.subTest("installed again"):
            install(machine, package())
            self.assertEqual("installed 1.0.0", package_state())
            self.assertEqual("active", show(machine, UNIT, "ActiveState"))
            self.assertIn("name: local", machine.out("cat", CONFIG))
            self.assertEqual("a backup", machine.out("cat", f"{STATE}/mine/kept.db"))

        with self.subTest("purged without backups"):
            machine.must("rm", "-r", f"{STATE}/mine")
            said = apt(machine, "purge", "etcd-warden")
            self.assertNotRegex(said, f"etcd-warden: .*{STATE}")
            self.assertEqual("", ask("sh", "-c", f"ls -d {STATE}"))

    def test_no_installer_locks_out_the_charts_pod(self) -> None:
        machine = boot("node")
        self.addCleanup(machine.close)
        pod = "/var/lib/kubelet/pods/1234"
        machine.write(f"{pod}/containers/etcd-warden/termination-log", "")
        machine.write(f"{STATE}/prod/kept.db", "a backup")

        def assert_left_to_the_pod() -> None:
            self.assertEqual("disabled", show(machine, UNIT, "UnitFileState"))
            self.assertEqual("inactive", show(machine, UNIT, "ActiveState"))
            self.assertEqual("", machine.out("find", STATE, "!", "-user", "root"))

        for each in (package(), self.next_version()):
            install(machine, each)
            assert_left_to_the_pod()
        apt(machine, "purge", "etcd-warden")

        run(ROOT / "deploy/release/files", stripped_binary(), machine.path("/opt/release"))
        machine.must("/opt/release/install")
        assert_left_to_the_pod()

        # Backups that a removed pod has left do not keep the service from starting.
        machine.must("rm", "-r", pod)
        machine.must("/opt/release/install", "--replace")
        self.assertEqual("active", show(machine, UNIT, "ActiveState"))

    @staticmethod
    def next_version() -> Path:
        """The same with a higher version and another default configuration."""
        directory = Path(tempfile.mkdtemp(dir=scratch.name)) / "changed"
        run("dpkg-deb", "--raw-extract", package(), directory)
        with (directory / TEMPLATES[1:] / "etcd-warden.yaml").open("a") as config:
            config.write("# another\n")
        control = directory / "DEBIAN" / "control"
        control.write_text(control.read_text().replace("Version: 1.0.0", "Version: 1.1.0"))
        changed = Path(scratch.name) / "etcd-warden_1.1.0.deb"
        run("dpkg-deb", "--root-owner-group", "--build", directory, changed)
        return changed


if __name__ == "__main__":
    unittest.main()

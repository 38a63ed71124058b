#!/usr/bin/env -S python3 -B
"""What deploy/dependencies does to the host. A stand-in for apt records the installation."""

import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
SERVERS = {"etcd-server", "prometheus", "prometheus-alertmanager", "openssh-server", "patroni"}
POLICY = Path("/usr/sbin/policy-rc.d")
STAND_INS = {
    "dpkg-query": "exit 1",  # nothing is installed
    "apt-cache": "",
    "sudo": 'exec "$@"',
    "apt-get": """
case " $* " in
  *" download "*) cp "$SCRATCH/server.deb" . ;;
  *" install "*) printf '%s\\n' "$@" >"$SCRATCH/installed"; [ -z "$KILL" ] || kill -9 $PPID ;;
esac""",
}
PACKAGE = {
    "DEBIAN/control": "Package: server\nVersion: 1\nDepends: adduser, libexample1 (>= 2)\n",
    "usr/share/prometheus/default.tmpl": "template",
    **{
        f"usr/bin/{name}": "#!/bin/sh\ncat /usr/share/prometheus/default.tmpl\n"
        for name in ("prometheus", "prometheus-alertmanager", "amtool")
    },
}


def write_executables(directory: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
        (directory / name).chmod(0o755)


@unittest.skipUnless(shutil.which("dpkg-deb"), "no apt is here")
class Installer(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.installed = self.root / "installed"
        (self.root / "deploy").mkdir()
        for name in ("dependencies", "unpack-servers"):
            shutil.copy(ROOT / "deploy" / name, self.root / "deploy")
        scripts = {name: f"#!/bin/sh\n{body}\n" for name, body in STAND_INS.items()}
        write_executables(self.root, scripts)
        write_executables(self.root / "server", PACKAGE)
        pack = ["dpkg-deb", "--nocheck", "--build", "server"]
        subprocess.run(pack, cwd=self.root, capture_output=True, check=True)

    def install(self, *flags: str, **variables: str) -> subprocess.CompletedProcess[str]:
        variables["PATH"] = f"{self.root}:{os.environ['PATH']}"
        variables["SCRATCH"] = variables["TMPDIR"] = str(self.root)
        command = [self.root / "deploy" / "dependencies", "--packages", *flags]
        return subprocess.run(command, env=variables, capture_output=True, text=True, check=False)

    def test_no_install_only_lists_the_missing_packages(self) -> None:
        done = self.install("--no-install")
        self.assertEqual(1, done.returncode)
        self.assertIn("libgrpc++-dev", done.stderr)
        self.assertNotIn("chromium", done.stderr)
        self.assertFalse(self.installed.exists())

    def test_servers_are_unpacked_and_only_their_libraries_installed(self) -> None:
        done = self.install("--full")
        self.assertEqual(0, done.returncode, done.stderr)
        packages = set(self.installed.read_text().split("--no-install-recommends")[1].split())
        self.assertIn("libexample1", packages)
        self.assertFalse(packages & {*SERVERS, "adduser"})
        self.assertLessEqual(packages, set(done.stdout.split()))
        alertmanager = self.root / "build/servers/bin/prometheus-alertmanager"
        self.assertEqual(b"template", subprocess.check_output([alertmanager]))

    def test_services_stay_off_without_a_file_that_a_kill_would_leave_behind(self) -> None:
        had_policy = POLICY.exists()
        self.assertEqual(-signal.SIGKILL, self.install(KILL="yes").returncode)
        self.assertEqual(had_policy, POLICY.exists())
        path = self.installed.read_text().split("DPkg::Path=")[1].split()[0]
        for command in ("deb-systemd-helper", "deb-systemd-invoke", "invoke-rc.d", "update-rc.d"):
            self.assertTrue(Path("/bin/true").samefile(shutil.which(command, path=path)))


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""deploy/install on systems below a directory: what it installs, and that a refusal changes nothing."""

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from functools import cache
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lab import ROOT
from lab.debian import stripped_binary

INSTALL = ROOT / "deploy" / "install"
UNIT = "etc/systemd/system/etcd-warden.service"
PROGRAM = "usr/local/bin/etcd-warden"
CONFIG = "etc/etcd-warden/etcd-warden.yaml"
USER, GROUP = 990, 991
MACHINE_BYTE = 18  # of an ELF file; the processor
ARM64 = 183

scratch = tempfile.TemporaryDirectory(prefix="warden-install-")
unittest.addModuleCleanup(scratch.cleanup)


def setUpModule() -> None:
    if os.geteuid() != 0:
        raise unittest.SkipTest("only root can take rights away, and can install")


@cache
def unpacked() -> Path:
    """The directory of an unpacked release archive."""
    directory = Path(scratch.name) / "etcd-warden-1.0.0.linux-amd64"
    subprocess.run(
        [ROOT / "deploy" / "release" / "files", stripped_binary(), directory], check=True
    )
    return directory


def tree(top: Path) -> dict[str, tuple[int, str]]:
    """Every file with its mode and content."""
    return {
        str(path.relative_to(top)): (
            path.lstat().st_mode,
            hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else "",
        )
        for path in top.rglob("*")
    }


class Install(unittest.TestCase):
    command = (str(INSTALL),)

    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warden-system-")))
        (self.root / "etc").mkdir()
        line = f"etcd-warden:x:{USER}:{GROUP}::/var/lib/etcd-warden:/sbin/nologin\n"
        (self.root / "etc" / "passwd").write_text(line)

    def run_it(self, *arguments: str | Path) -> subprocess.CompletedProcess[str]:
        command = [*self.command, "--root", str(self.root), *map(str, arguments)]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def install(self, *arguments: str | Path) -> None:
        done = self.run_it(*arguments)
        self.assertEqual((0, ""), (done.returncode, done.stderr))

    def assert_refused(self, words: str, *arguments: str | Path) -> None:
        """In one line, and nothing has changed."""
        before = tree(self.root)
        done = self.run_it(*arguments)
        self.assertEqual(1, done.returncode)
        self.assertRegex(done.stderr, f"^install etcd-warden: .*{words}.*\n$")
        self.assertEqual(before, tree(self.root))

    def changed_copy(self) -> Path:
        """A release whose program may be changed."""
        copy = Path(self.enterContext(tempfile.TemporaryDirectory())) / "release"
        shutil.copytree(unpacked(), copy)
        return copy

    def test_everything_is_in_its_place(self) -> None:
        self.install(unpacked())
        installed = {name for name in tree(self.root) if (self.root / name).is_file()}
        share = {f"usr/local/share/{path.relative_to(unpacked() / 'share')}"
                 for path in (unpacked() / "share").rglob("*") if path.is_file()}  # fmt: skip
        own = {UNIT, PROGRAM, CONFIG, "etc/default/etcd-warden", "etc/passwd",
               "usr/local/share/etcd-warden/installed"}  # fmt: skip
        self.assertEqual(own | share, installed)
        unit = (self.root / UNIT).read_text()
        self.assertIn("ExecStart=/usr/local/bin/etcd-warden serve ", unit)
        self.assertNotIn("/usr/bin/", unit)
        backups, config = (
            (self.root / each).stat() for each in ("var/lib/etcd-warden", "etc/etcd-warden")
        )
        self.assertEqual((USER, GROUP, 0o40700), (backups.st_uid, backups.st_gid, backups.st_mode))
        self.assertEqual((0, GROUP, 0o40750), (config.st_uid, config.st_gid, config.st_mode))

    def test_an_archive_is_as_good_and_the_prefix_counts(self) -> None:
        archive = Path(scratch.name) / "release.tar.gz"
        subprocess.run(
            ["tar", "-czf", archive, "-C", unpacked().parent, unpacked().name], check=True
        )
        self.install("--prefix", "/opt", archive)
        self.assertTrue((self.root / "opt/bin/etcd-warden").exists())
        self.assertIn("ExecStart=/opt/bin/etcd-warden ", (self.root / UNIT).read_text())
        cut = Path(scratch.name) / "cut.tar.gz"
        cut.write_bytes(archive.read_bytes()[:100_000])
        self.assert_refused("cut.tar.gz: ", "--replace", "--prefix", "/opt", cut)

    def test_a_replaced_version_keeps_the_configuration(self) -> None:
        self.install(unpacked())
        self.assert_refused(r"etcd-warden \d\S+ .*--replace", unpacked())
        for name in (CONFIG, "etc/default/etcd-warden"):
            (self.root / name).write_text("# mine\n")
        (self.root / PROGRAM).write_text("an old one")
        self.install("--replace", unpacked())
        self.assertEqual(
            (unpacked() / "etcd-warden").read_bytes(), (self.root / PROGRAM).read_bytes()
        )
        for name in (CONFIG, "etc/default/etcd-warden"):
            self.assertEqual("# mine\n", (self.root / name).read_text())

    def test_an_old_unit_file_stays(self) -> None:
        unit = self.root / UNIT
        unit.parent.mkdir(parents=True)
        unit.write_text("[Service]\nExecStart=/srv/etcd-warden\n")
        self.assert_refused("systemctl edit etcd-warden", unpacked())
        unit.unlink()
        self.install(unpacked())
        with unit.open("a") as text:
            text.write("# mine\n")
        self.assert_refused("drop-in", "--replace", unpacked())

    def test_another_processor(self) -> None:
        release = self.changed_copy()
        with (release / "etcd-warden").open("r+b") as program:
            program.seek(MACHINE_BYTE)
            program.write(bytes([ARM64]))
        self.assert_refused("arm64.*linux-amd64", release)

    def test_an_old_kernel(self) -> None:
        """setarch pretends to the programs below it that the kernel is a 2.6."""
        self.command = ("setarch", "--uname-2.6", str(INSTALL))
        self.assert_refused(r"Linux 2\.6\..*Linux 3\.2", unpacked())

    def test_a_full_disk(self) -> None:
        disk = self.root / "usr"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "warden", disk], check=True)
        self.addCleanup(subprocess.run, ["umount", disk], check=True)
        self.assert_refused(r"\d+ KiB", unpacked())


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""`cmake --install`: the installed program answers a scrape and takes a backup."""

import os
import re
import subprocess
import sys
import unittest
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
sys.path[:0] = [str(REPOSITORY / each) for each in ("tests/integration", "tests")]

from lab import ports
from lab.loopback import EtcdCluster, Warden
from harness.support import BINARY, ROOT, LabTest, cluster_section, write_config

INSTALLED = [
    "bin/etcd-warden",
    "share/man/man1/etcd-warden.1",
    "share/bash-completion/completions/etcd-warden",
    "share/zsh/site-functions/_etcd-warden",
    "share/fish/vendor_completions.d/etcd-warden.fish",
    "share/doc/etcd-warden/examples/etcd-warden.example.yaml",
    "share/etcd-warden/rules/etcd-native.rules.yml",
    "share/etcd-warden/dashboards/etcd-warden-cluster.json",
    "share/etcd-warden/runbooks/EtcdQuotaHigh.md",
    "lib/systemd/system/etcd-warden.service",
    "etc/etcd-warden/etcd-warden.yaml",
    "etc/default/etcd-warden",
]


def run(*command: str | Path, **environment: str) -> str:
    """Returns the output of a command that has to succeed."""
    done = subprocess.run(
        command, cwd=ROOT, env=os.environ | environment, check=False, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}: {done.returncode}\n{done.stdout}")
    return done.stdout


class InstallTest(LabTest):
    cluster: EtcdCluster

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1)

    def install(self, prefix: Path, **environment: str) -> str:
        return run("cmake", "--install", BINARY.parent, "--strip", "--prefix", prefix, **environment)

    def assert_scrape_and_backup(self, program: Path, name: str) -> None:
        directory = self.state / name
        section = cluster_section(self.cluster, backup={"directory": str(directory / "backups")})
        directory.mkdir()
        config = write_config(directory / "warden.yaml", [section])
        with Warden(program, config, directory / "log", ports.claim(1)[0]) as warden:
            warden.wait_ready()
            self.assertEqual([1], [up.value for up in warden.page().select("member_up")])
            warden.command.output("backup", "take", f"--config.file={config}")
            (backup,) = warden.backups()
            warden.command.output("snapshot", "verify", directory / "backups" / backup["file"])


class Prefix(InstallTest):
    def test_a_moved_installation_works(self) -> None:
        self.install(self.state / "first")
        for file in INSTALLED:
            self.assertGreater((self.state / "first" / file).stat().st_size, 0, file)
        moved = (self.state / "first").rename(self.state / "moved")
        self.assert_scrape_and_backup(moved / "bin" / "etcd-warden", "of-moved")

    def test_the_version_has_a_commit(self) -> None:
        [commit] = re.findall(r"revision: ([0-9a-f]{12})", run(BINARY, "version"))
        self.assertEqual("commit\n", run("git", "cat-file", "-t", commit))

    def test_the_unit_names_the_files_of_the_installation(self) -> None:
        prefix = self.state / "unit"
        self.install(prefix)
        unit = (prefix / "lib" / "systemd" / "system" / "etcd-warden.service").read_text()
        named = set(re.findall(rf"{prefix}/[\w./-]+", unit))
        self.assertIn(str(prefix / "bin" / "etcd-warden"), named)
        self.assertIn(str(prefix / "etc" / "etcd-warden" / "etcd-warden.yaml"), named)
        for path in named:
            self.assertTrue(Path(path).exists(), path)
        self.assertNotIn(" /usr/", unit)
        run(
            prefix / "bin" / "etcd-warden",
            "check-config",
            prefix / "etc/etcd-warden/etcd-warden.yaml",
        )

    def test_a_changed_configuration_stays(self) -> None:
        prefix = self.state / "again"
        self.install(prefix)
        config = prefix / "etc" / "etcd-warden" / "etcd-warden.yaml"
        config.write_text("mine\n")
        self.assertIn(f"Kept: {config}", self.install(prefix))
        self.assertEqual("mine\n", config.read_text())

    def test_destdir_is_in_front_of_every_path_and_in_no_file(self) -> None:
        stage = self.state / "stage"
        self.install(Path("/usr"), DESTDIR=str(stage))
        self.assertEqual({"usr", "etc"}, {each.name for each in stage.iterdir()})
        unit = (stage / "usr/lib/systemd/system/etcd-warden.service").read_text()
        self.assertIn("ExecStart=/usr/bin/etcd-warden serve --config.file /etc/etcd-warden/", unit)
        self.assertTrue((stage / "etc/etcd-warden/etcd-warden.yaml").exists())

    def test_a_directory_that_cannot_be_written_is_an_error(self) -> None:
        (self.state / "file").write_text("")
        with self.assertRaisesRegex(AssertionError, "file"):
            self.install(self.state / "file" / "below")


if __name__ == "__main__":
    unittest.main()

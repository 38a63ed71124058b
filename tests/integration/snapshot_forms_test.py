#!/usr/bin/env -S python3 -B
"""Snapshots in the forms and places that people keep them in."""

import gzip
import hashlib
import json
import os
import re
import shutil
import subprocess
import unittest
import zipfile
from collections.abc import Sequence
from pathlib import Path

from harness.destinations import AgeKey
from harness.golden import assert_golden
from harness.support import BINARY, LabTest, cluster_section, sha256_of, write_config

# isort: split
from lab import keys, ports
from lab.loopback import EtcdCluster
from lab.process import Process, environment
from lab.waiting import wait_until

KEYS = 30
Done = subprocess.CompletedProcess[str]


class FormsTest(LabTest):
    """An etcd with some keys, a snapshot of it, and a directory for each test."""

    cluster: EtcdCluster
    snapshot: Path
    key: AgeKey

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster = cls.start_cluster(size=1)
        keys.fill(cls.cluster, KEYS, 1_000)
        cls.snapshot = cls.state / "snapshot.db"
        cls.cluster.etcdctl("snapshot", "save", str(cls.snapshot))
        cls.key = AgeKey(cls.state / "identity.txt")

    def setUp(self) -> None:
        self.directory = self.state / self.id().rpartition(".")[2]
        self.directory.mkdir()

    def shell(self, line: str, **variables: str) -> Done:
        """A line as people type it, in the test's directory, with `warden` for the binary."""
        return subprocess.run(
            ["bash", "-c", f'warden() {{ "{BINARY}" "$@"; }}; set -o pipefail; {line}'],
            cwd=self.directory, env=environment() | variables,
            capture_output=True, text=True, timeout=120, check=False,
        )  # fmt: skip

    def make(self, line: str) -> None:
        done = self.shell(line)
        self.assertEqual(0, done.returncode, done.stderr)

    def make_packed(self) -> dict[str, list[str]]:
        """The snapshot in every form that is opened, by its name, with the flags that it takes."""
        identity = [f"--key-file={self.key.identity}"]
        recipient, snapshot = self.key.recipient, self.snapshot
        self.make(f"gzip -c {snapshot} >backup.gz; zstd -qc {snapshot} >backup")
        self.make(f"age -r {recipient} {snapshot} >backup.age")
        self.make(f"zstd -qc {snapshot} | age -r {recipient} >copy.db.zst.age")
        return {"backup.gz": [], "backup": [], "backup.age": identity, "copy.db.zst.age": identity}


class Packed(FormsTest):
    def test_every_reader_opens_every_form(self) -> None:
        plain = {
            reader: self.command.json("snapshot", reader, self.snapshot)
            for reader in ("status", "keys")
        }
        for name, flags in self.make_packed().items():
            with self.subTest(name):
                file = self.directory / name
                [verified] = self.command.json("snapshot", "verify", file, *flags)
                self.assertEqual(2, verified["level"], verified)
                self.assertEqual(sha256_of(self.snapshot), verified["sha256"])
                for reader, said in plain.items():
                    self.assertEqual(said, self.command.json("snapshot", reader, file, *flags))
                last = plain["keys"][-1]["key"]
                value = self.command.run_binary("snapshot", "get", file, last, *flags)
                self.assertEqual((0, 1_000), (value.returncode, len(value.stdout)), value.stderr)
                same = self.command.json("snapshot", "diff", self.snapshot, file, "--keys", *flags)
                self.assertEqual([], same)

    def test_a_restore_begins_with_every_form(self) -> None:
        for number, (name, flags) in enumerate(self.make_packed().items()):
            with self.subTest(name):
                file, plan = self.directory / name, self.directory / f"{number}.json"
                data = self.directory / f"data-{number}"
                members = f"--initial-cluster=etcd-1=http://127.0.0.1:{ports.claim(1)[0]}"
                self.command.output(
                    "restore", "plan", file, "-o", plan, members, f"--data-dir={data}", *flags
                )
                planned = json.loads(plan.read_text())["snapshot"]
                self.assertEqual(str(file), planned["file"])
                self.assertEqual(sha256_of(self.snapshot), planned["sha256"])
                self.command.output(
                    "restore", "run", f"--plan={plan}", "--ignore=peers-down", *flags
                )
                restored = self.command.json("snapshot", "keys", data / "member" / "snap" / "db")
                names = {each["key"] for each in restored if each["key"]}
                wanted = {e["key"] for e in self.command.json("snapshot", "keys", self.snapshot)}
                self.assertEqual(wanted, names)

    def test_nothing_of_it_stays_on_the_disk(self) -> None:
        self.make_packed()
        scratch = self.directory / "scratch"
        scratch.mkdir()
        done = self.shell("warden snapshot verify backup.gz", TMPDIR=str(scratch))
        self.assertEqual((0, []), (done.returncode, list(scratch.iterdir())), done.stderr)
        done = self.shell("warden snapshot verify backup.gz", TMPDIR=str(scratch / "missing"))
        self.assertEqual(1, done.returncode)
        self.assertIn("TMPDIR", done.stderr)

    def test_archives_are_named_with_the_command_that_opens_them(self) -> None:
        self.make(
            f"cp {self.snapshot} snapshot.db; tar -cf a.tar snapshot.db; tar -czf a.tgz a.tar"
        )
        self.make(f"xz -c {self.snapshot} >backup.xz")
        for name, command in (("a.tar", "tar -xf"), ("a.tgz", "tar -xf"), ("backup.xz", "xz -dc")):
            for reader in ("verify", "status", "keys"):
                done = self.shell(f"warden snapshot {reader} {name}")
                self.assertEqual(1, done.returncode, done.stdout)
                self.assertIn(f"`{command} ", done.stdout + done.stderr)

    def test_the_command_for_a_zip_yields_the_snapshot(self) -> None:
        layouts = {
            "k3s.zip": ["etcd-snapshot-server-1-1766340000"],
            "rke.zip": ["backup/nightly", "/etc/kubernetes/nightly.rkestate"],
        }
        for name, (snapshot, *others) in layouts.items():
            with zipfile.ZipFile(self.directory / name, "w", zipfile.ZIP_DEFLATED) as archive:
                archive.write(self.snapshot, snapshot)
                for other in others:
                    archive.writestr(other, '{"desiredState":{}}')
            refused = self.shell(f"warden snapshot status {name}")
            [command] = re.findall("`(unzip[^`]*)`", refused.stdout + refused.stderr)
            self.make(command)
            self.assertEqual(sha256_of(self.snapshot), sha256_of(self.directory / "snapshot.db"))


class Directories(FormsTest):
    def test_every_snapshot_is_judged_whatever_its_name(self) -> None:
        whole = self.snapshot.read_bytes()
        good = ["before-upgrade.db", "etcd-snapshot-server-1-1766340000", "db.snapshot"]
        for name in good:
            (self.directory / name).write_bytes(whole)
        packed = "Full-00000000-00003445-1766340000.gz"
        (self.directory / packed).write_bytes(gzip.compress(whole))
        self.make("echo notes >README; mkdir older; echo {} | gzip >log.gz")
        self.make(f"age -r {self.key.recipient} {self.snapshot} >secret")
        self.make("python3 -m zipfile -c on-demand-server-1-1766342000.zip db.snapshot")
        done = self.command.run("snapshot", "verify", self.directory, "-w", "json")
        self.assertEqual(0, done.returncode, done.stderr)
        verified = {Path(each["file"]).name: each["level"] for each in json.loads(done.stdout)}
        self.assertEqual({name: 2 for name in [*good, packed]}, verified)
        assert_golden(self, "snapshot_skipped", done.stderr.replace(str(self.directory), "DIR"))
        cut = self.directory / "on-demand-server-1-1766341000"
        cut.write_bytes(whole[:12_000])
        done = self.command.run("snapshot", "verify", self.directory, "-w", "json")
        bad = [e["file"] for e in json.loads(done.stdout) if e["level"] < 2]
        self.assertEqual((1, [str(cut)]), (done.returncode, bad))

    def test_copies_are_compared_with_the_manifests_beside_them(self) -> None:
        there = self.directory / "there"
        there.mkdir()
        backup = {
            "directory": "backups",
            "destinations": [{"name": "far", "remote": str(there), "compression": "zstd"}],
        }
        config = write_config(
            self.directory / "warden.yaml", [cluster_section(self.cluster, backup=backup)]
        )
        self.command.output("backup", "take", f"--config.file={config}")
        self.command.output("backup", "copy", f"--config.file={config}")
        done = self.command.run("snapshot", "verify", there)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        [copy] = there.glob("*.zst")
        keys.fill(self.cluster, 1, 100)
        self.cluster.etcdctl("snapshot", "save", str(self.directory / "other.db"))
        self.make(f"zstd -qc other.db >{copy}")
        done = self.command.run("snapshot", "verify", there)
        self.assertEqual(1, done.returncode)
        self.assertIn("manifest", done.stdout)


class Damaged(FormsTest):
    def test_what_a_terminal_has_damaged_is_mended_as_it_says(self) -> None:
        whole = self.snapshot.read_bytes()
        line = b'Defaulted container "etcd" out of: etcd, helper.\n'
        for number, damaged in enumerate(
            (whole.replace(b"\n", b"\r\n"), line + whole, (line + whole).replace(b"\n", b"\r\n"))
        ):
            file = self.directory / f"{number}.db"
            for content in (damaged, gzip.compress(damaged)):
                file.write_bytes(content)
                for reader in ("verify", "status", "keys"):
                    done = self.command.run("snapshot", reader, file)
                    said = done.stdout + done.stderr
                    self.assertEqual(1, done.returncode, said)
                    self.assertIn("`kubectl exec -t`", said)
                [command] = re.findall(r"`([^`]+ >snapshot\.db)`", done.stderr)
                self.make(command)
                mended = (self.directory / "snapshot.db").read_bytes()
                self.assertEqual(hashlib.sha256(whole).digest(), hashlib.sha256(mended).digest())

    def test_an_error_page_says_so(self) -> None:
        for page, said in (
            ("<html><title>Login</title></html>", '("Login")'),
            ("<?xml version='1.0'?><Error><Code>AccessDenied</Code></Error>", '("AccessDenied")'),
            ('{"error": "no"}', "JSON"),
        ):
            file = self.directory / "page.db"
            file.write_text(page)
            done = self.command.run("snapshot", "status", file)
            self.assertEqual(1, done.returncode)
            self.assertIn(said, done.stderr)


class StandardOutput(FormsTest):
    def flags(self, *endpoints: str) -> str:
        return f"--endpoints={','.join(endpoints or self.cluster.endpoints)}"

    def test_a_pipe_gets_the_snapshot_and_nothing_else(self) -> None:
        done = self.shell(f"warden snapshot save - {self.flags()} | gzip >backup.gz")
        self.assertEqual((0, ""), (done.returncode, done.stdout), done.stderr)
        self.assertIn(self.cluster.endpoints[0], done.stderr)
        self.assertEqual(["backup.gz"], os.listdir(self.directory))
        [verified] = self.command.json("snapshot", "verify", self.directory / "backup.gz")
        self.assertEqual((2, True), (verified["level"], verified["trailer"]))
        self.assertIn(verified["sha256"], done.stderr)

    def test_what_cannot_be_whole_fails(self) -> None:
        done = self.shell(f"warden snapshot save - {self.flags()} >/dev/full")
        self.assertEqual(1, done.returncode)
        self.assertIn("No space left on device", done.stderr)
        for flags in ("--all-members", "--attest=all"):
            done = self.shell(f"warden snapshot save - {flags} {self.flags()} >none")
            self.assertEqual((2, 0), (done.returncode, (self.directory / "none").stat().st_size))
        done = self.shell(f"script -qec '{BINARY} snapshot save - {self.flags()}' /dev/null")
        self.assertEqual(2, done.returncode, done.stdout)
        self.assertIn("| zstd", done.stdout)


class MountedBucket(FormsTest):
    """A file system that has neither hard links nor a rename that replaces nothing."""

    def mount(self, *flags: str) -> Path:
        if not (shutil.which("fusermount3") and os.access("/dev/fuse", os.R_OK | os.W_OK)):
            self.skipTest("no FUSE is here")
        bucket, mounted = self.directory / "bucket", self.directory / "mounted"
        bucket.mkdir()
        mounted.mkdir()
        argv = ["rclone", "mount", bucket, mounted, f"--cache-dir={self.directory}/cache"]
        argv += ["--config=/dev/null", *flags]
        rclone = Process("rclone", argv, self.directory / "rclone.log")
        self.enterContext(rclone)
        wait_until(lambda: os.path.ismount(mounted), 20, "the bucket is mounted", [rclone], 0.05)
        return mounted

    def test_snapshots_are_saved_there(self) -> None:
        self.save_to(self.mount("--vfs-cache-mode=writes"))

    def test_a_catalogue_can_be_there(self) -> None:
        backup = {"directory": str(self.mount("--vfs-cache-mode=writes") / "backups")}
        section = cluster_section(self.cluster, backup=backup)
        config = write_config(self.directory / "warden.yaml", [section])
        self.command.output("backup", "take", f"--config.file={config}")
        [taken] = self.command.backups(config)
        self.command.output("backup", "pin", taken["id"], f"--config.file={config}")
        self.command.output("backup", "verify", f"--config.file={config}")

    def test_files_that_show_only_when_they_are_closed_are_no_trouble(self) -> None:
        self.save_to(self.mount("--vfs-cache-mode=off"))

    def save_to(self, mounted: Path) -> None:
        file = mounted / "snapshot.db"
        command = ["snapshot", "save", file, f"--endpoints={self.cluster.endpoints[0]}"]
        done = self.command.run(*command)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual({".etcd-warden", "snapshot.db"}, set(os.listdir(mounted)))
        [verified] = self.command.json("snapshot", "verify", file)
        self.assertEqual(2, verified["level"])
        done = self.command.run(*command)
        self.assertEqual(2, done.returncode)
        self.assertIn("--overwrite", done.stderr)


class LostCatalogue(FormsTest):
    """The machine is new, and the configuration is all that was kept of the old one."""

    def configure(self, directory: str, destinations: Sequence[dict[str, object]]) -> str:
        backup = {"directory": directory, "destinations": destinations}
        section = cluster_section(self.cluster, backup=backup)
        return f"--config.file={write_config(self.directory / f'{directory}.yaml', [section])}"

    def test_a_plan_names_the_copies_and_uses_them(self) -> None:
        there = self.directory / "there"
        there.mkdir()
        far = {"name": "far", "remote": str(there), "compression": "zstd"}
        far["age_recipients"] = [self.key.recipient]
        destinations = [far, {"name": "gone", "remote": str(self.directory / "unmounted")}]
        old = self.configure("old", [far])
        self.command.output("backup", "take", old)
        [backup] = self.command.json("backup", "list", old)
        self.command.output("backup", "copy", old)
        new = self.configure("new", destinations)
        for name in ("latest", backup["id"]):
            done = self.command.run("restore", "plan", name, new)
            self.assertEqual(2, done.returncode, done.stderr)
            for words in (" far ", backup["id"], "--key-file"):
                self.assertIn(words, done.stderr)
            # Only `latest` depends on what the unreachable destination has.
            self.assertEqual(name == "latest", "destination gone" in done.stderr, done.stderr)
        plan = self.directory / "plan.json"
        flags = [new, "--from=far", f"--identity={self.key.identity}", "-o", plan]
        self.command.output("restore", "plan", "latest", *flags)
        planned = json.loads(plan.read_text())["snapshot"]
        self.assertEqual(backup["sha256"], planned["sha256"])
        self.assertEqual(backup["id"], planned["backup_id"])
        self.command.output("restore", "plan", "latest", new)  # it is in the catalogue now


if __name__ == "__main__":
    unittest.main()

"""Without a configuration, each task takes two commands: the README's, and the one that it prints.

etcd's own responses judge the results.
"""

import re
import shlex
import unittest
from dataclasses import dataclass
from pathlib import Path

from lab import credentials, programs, runner
from lab.cluster import Cluster
from lab.gateway import LONG_TIMEOUT, EtcdError
from lab.history import Delete, Put
from lab.installation import Installation
from lab.machine import Result
from lab.report import Report
from lab.terminal import Terminal
from lab.waiting import LabError

QUOTA = 8 << 20
SHOP = b"/shop/"


class Operator:
    def __init__(self, installation: Installation, report: Report) -> None:
        credentials.create()
        self.report = report
        self.cluster = Cluster(installation, {"quota-backend-bytes": str(QUOTA)})
        self.cluster.create()
        self.member = self.cluster.members[0]
        self.etcd = self.member.connect()
        self.terminal = Terminal(self.member.machine)
        self.etcd.txn([Put(SHOP + b"%d" % n, b"item %d" % n) for n in range(20)], LONG_TIMEOUT)
        self.shop = self.read_shop()

    def expect(self, claim: str, holds: object, evidence: object) -> None:
        self.report.judge(claim, None if holds else repr(evidence))

    def run(self, command: str, code: int = 0) -> Result:
        result = self.terminal.run(*shlex.split(command))
        self.expect(f"`{command}` exits with {code}", result.code == code, result)
        return result

    def follow(self, result: Result, command: str, flag: str = "") -> Result:
        """Runs the first such command in the output, as it is printed."""
        found = re.search(rf"sudo etcd-warden ({command}[^`\n]*)", result.out + result.err)
        if not found:
            raise LabError(f"`{command}` is not suggested: {result!r}")
        return self.run(f"{found[1]} {flag}".strip())

    def read_shop(self) -> dict[bytes, bytes]:
        state = self.etcd.state(self.etcd.revision())
        return {key: record.value for key, record in state.items() if key.startswith(SHOP)}

    def delete_shop(self) -> None:
        # Pure deletions are accepted during a NOSPACE alarm.
        self.etcd.txn([Delete(SHOP, is_prefix=True)], LONG_TIMEOUT)

    def compact(self) -> None:
        self.etcd.put(Put(b"/later", b""), LONG_TIMEOUT)
        self.etcd.compact(self.etcd.revision())

    def fill(self) -> None:
        for _ in range(200):
            try:
                self.etcd.put(Put(b"/hog/state", bytes(200_000)), LONG_TIMEOUT)
            except EtcdError as error:
                if "space exceeded" not in str(error):
                    raise
                return
        raise LabError("etcd has not reached its quota")

    def list_scratch(self) -> list[Path]:
        return sorted(self.member.machine.path("/var/tmp").iterdir())

    def check_restored(self, claim: str) -> None:
        self.expect(claim, self.read_shop() == self.shop, self.read_shop())
        for file in self.list_scratch():
            self.expect("a kept snapshot is private", file.stat().st_mode & 0o077 == 0, file)
            file.unlink()

    def restore_a_prefix(self) -> None:
        self.delete_shop()
        preview = self.run("keys restore --prefix /shop/")
        self.expect("compaction is mentioned", "next compaction" in preview.err, preview)
        self.expect("a preview writes nothing", not self.read_shop(), preview)
        self.compact()
        [kept] = self.list_scratch()
        retyped = self.run("keys restore --prefix /shop/ --apply", code=1)
        self.expect("the kept snapshot is offered", kept.name in retyped.err, retyped)
        self.expect("a useless snapshot is removed", self.list_scratch() == [kept], retyped)
        self.follow(preview, "keys restore")
        self.check_restored("the preview's command survives a compaction")

    def clear_nospace(self) -> None:
        self.fill()
        top = self.run("keys top --space")
        self.expect("the largest prefix is first", re.findall(r"/\w+/", top.out)[0] == "/hog/", top)
        self.expect("`keys top` keeps nothing", not self.list_scratch(), top)
        self.follow(self.run("status", code=1), "defragment")
        self.expect("the alarm is cleared", not self.cluster.alarms(), self.cluster.alarms())
        self.etcd.put(Put(b"/later", b""), LONG_TIMEOUT)

    def restore_during_nospace(self) -> None:
        self.fill()
        self.delete_shop()
        refused = self.run("keys restore --prefix /shop/ --before-deletion --apply", code=1)
        self.follow(refused, "defragment")
        self.follow(refused, "keys restore")
        self.check_restored("clearing the alarm does not cost the deleted keys")

    def restore_from_the_list(self) -> None:
        self.compact()
        self.delete_shop()
        listings = [self.run("keys history --deleted") for _ in range(4)]
        self.expect("listings keep few snapshots", len(self.list_scratch()) == 3, listings[-1])
        self.follow(listings[-1], "keys restore")
        self.compact()
        preview = self.follow(listings[0], "keys restore")
        self.expect("the listed incident is kept", "To write 20 keys" in preview.out, preview)
        self.follow(listings[0], "keys restore", "--apply")
        self.check_restored("the listed incident is restored")

    def restore_in_one_step(self) -> None:
        self.compact()
        self.etcd.txn([Delete(SHOP + b"7")], LONG_TIMEOUT)
        self.delete_shop()
        self.run("snapshot save now.db")
        plain = self.run("keys restore --prefix /shop/ --from now.db", code=1)
        self.expect("a snapshot's history is offered", "--before-deletion" in plain.err, plain)
        done = self.run("keys restore --prefix /shop/ --apply")
        self.expect("joined deletions are reported", "joins 2 deletions" in done.err, done)
        self.expect("a finished restore keeps nothing", not self.list_scratch(), done)
        self.check_restored("one command restores the prefix")

    def spare_the_disk(self) -> None:
        """The snapshot would fit, but etcd's next WAL files would not."""
        machine = self.member.machine
        machine.must("mount", "-t", "tmpfs", "-o", "size=200m", "small", "/var/tmp")
        refused = self.run("keys top --space", code=1)
        self.expect("the refusal has a remedy", "TMPDIR" in refused.err, refused)
        self.expect("a refusal leaves nothing", not self.list_scratch(), refused)
        machine.must("umount", "/var/tmp")

    def examine(self) -> None:
        doctor = self.terminal.run("doctor")
        self.expect("no configuration is criticized", "configured" not in doctor.out, doctor)

    def explain_a_full_disk(self) -> None:
        """The disk has nothing but etcd's files."""
        disk = self.member.disk
        disk.fill()
        for command in ("status", "doctor"):
            self.expect_disk_advice(command)
        self.member.stop()
        disk.fill()  # etcd has released its preallocated WAL file
        for command in ("status", "doctor"):
            self.expect_disk_advice(command)
        if len(self.cluster.members) == 1:  # the other hosts run no SSH server
            self.expect_disk_advice("recover --dry-run")

    def expect_disk_advice(self, command: str) -> None:
        result = self.terminal.run(*command.split())
        text = " ".join((result.out + result.err).split())
        is_right = re.search(r"the WAL takes \d+ MB, the database takes .*--snapshot-count", text)
        self.expect(f"`{command}` says what fills the disk", is_right, text)


@dataclass(frozen=True)
class Incidents(runner.Scenario):
    installation: Installation
    is_complete: bool = True

    @property
    def title(self) -> str:
        return f"{self.installation.installer} with etcd {self.installation.version}"

    def play(self, report: Report) -> None:
        operator = Operator(self.installation, report)
        operator.restore_a_prefix()
        operator.clear_nospace()
        operator.restore_in_one_step()
        operator.spare_the_disk()
        if self.is_complete:
            operator.examine()
            operator.restore_from_the_list()
            operator.restore_during_nospace()
        operator.explain_a_full_disk()


class Tasks(unittest.TestCase):
    def test_a_single_kubeadm_node(self) -> None:
        node = Installation(members=1, installer="kubeadm", version="3.6", tls=True, is_old=False)
        incidents = Incidents(node, is_complete=False)
        runner.check_all(self, [incidents], jobs=1, tools=programs.CI_TOOLS)

    def test_aged_clusters(self) -> None:
        layouts = [Installation(), Installation(installer="kubeadm", version="3.6", tls=True)]
        runner.check_all(self, [Incidents(each) for each in layouts], jobs=1)

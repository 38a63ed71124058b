"""Breaks and recovers three real k0s controllers. `k0s kubectl` judges the result on each."""

import argparse
import json
import re
import secrets
import shutil
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, ClassVar

from lab import debian
from lab.debian import PATIENCE
from lab.machine import Machine, Result
from lab.process import Process
from lab.programs import S3_SERVER
from lab.sandbox import run
from lab.waiting import wait_until
from long.k0s import controllers
from long.k0s.controllers import DATA, UNIT, crash

DAMAGE = f"dd if=/dev/zero of={DATA}/member/snap/db bs=4096 count=2 conv=notrunc"
COMMAND_LIMIT = 900


def install_binary(host: Machine) -> None:
    run("install", debian.stripped_binary(), host.path("/usr/local/bin/etcd-warden"))


def warden(host: Machine, *words: str) -> Result:
    started = time.monotonic()
    result = host.run("etcd-warden", *words, limit=COMMAND_LIMIT)
    output = "" if "-w=json" in words else result.out  # the plan is also on standard error
    print(f"\n{host}# etcd-warden {' '.join(words)}\n{result.err}{output}", end="")
    print(f"[exit code {result.code} after {time.monotonic() - started:.0f} s]", flush=True)
    return result


class Scenarios(unittest.TestCase):
    """They share one cluster and run in order. Each leaves it healthy, and can also run alone."""

    k0s: ClassVar[Path]
    servers: ClassVar[list[Path]]
    hosts: ClassVar[list[Machine]]
    scratch: ClassVar[Path]
    cleanup: ClassVar[ExitStack]
    written: ClassVar[set[str]] = set()  # the Secrets that must exist

    @classmethod
    def setUpClass(cls) -> None:
        cls.cleanup = cls.enterClassContext(ExitStack())
        cls.scratch = Path(cls.cleanup.enter_context(tempfile.TemporaryDirectory(prefix="warden-")))
        cls.hosts = controllers.boot_controllers(cls.k0s, cls.servers, cls.scratch, cls.cleanup)
        print(f"k0s {cls.hosts[0].out('k0s', 'version')}", flush=True)
        install_binary(cls.hosts[0])

    def write(self, host: Machine) -> str:
        name = f"secret-{secrets.token_hex(4)}"
        manifest = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}}
        host.write("/tmp/secret.json", json.dumps(manifest))
        # Unlike `create`, this can be repeated after a timeout.
        controllers.retry(
            host, "k0s", "kubectl", "apply", "--server-side", "-f", "/tmp/secret.json"
        )
        self.written.add(name)
        return name

    def judge(self) -> None:
        """Every controller has exactly the expected Secrets and members, and accepts a write."""
        for host in self.hosts:
            self.assertEqual(controllers.list_secrets(host), self.written, host)
        for host in self.hosts:
            self.assertEqual(controllers.list_members(host), {each.name for each in self.hosts})
            self.write(host)
        self.assertEqual(controllers.list_secrets(self.hosts[0]), self.written)

    def expect(self, result: Result, code: int, *texts: str) -> None:
        self.assertEqual(result.code, code)
        for text in texts:
            self.assertIn(text, " ".join((result.out + result.err).split()))

    def recover(self, way: str, *flags: str) -> dict[str, Any]:
        result = warden(self.hosts[0], "recover", "--yes", "-w=json", *flags)
        self.expect(result, 0)
        plan: dict[str, Any] = json.loads(result.out)
        self.assertEqual(plan["way"], way)
        if way in ("rebuild", "restore"):
            self.expect(result, 0, "fit the snapshot", "A Secret was read through each")
        return plan

    def set_up_backups(self) -> None:
        first, _, last = self.hosts
        if first.path("/etc/etcd-warden/etcd-warden.yaml").exists():
            return
        buckets = self.scratch / "buckets"
        (buckets / "copies").mkdir(parents=True)
        (self.scratch / "metadata").mkdir()
        address, secret = f"{last.address}:9000", secrets.token_hex(16)
        argv = last.in_network(S3_SERVER, f"--port={address}", "--quiet", "posix")
        argv += [f"--sidecar={self.scratch / 'metadata'}", str(buckets)]
        keys = {"ROOT_ACCESS_KEY": "lab", "ROOT_SECRET_KEY": secret}
        server = Process("S3", argv, self.scratch / "s3.log", keys)
        server.start()
        self.cleanup.callback(server.kill)
        debian.apt(first, "install", "--no-install-recommends", "rclone", "age")
        first.environment |= {"AWS_ACCESS_KEY_ID": "lab", "AWS_SECRET_ACCESS_KEY": secret}
        storage = ["--destination=s3://copies/prod", f"--storage=endpoint=http://{address}"]
        result = warden(first, "init", *storage, "--control-plane-files")
        self.expect(result, 0)
        self.assertNotRegex(result.out + result.err, "/etc/kubernetes|not found on this host")
        first.must("systemctl", "enable", "--now", "etcd-warden")
        self.expect(warden(first, "backup", "take"), 0)

    def await_archive(self) -> None:
        now = time.time()

        def is_covered() -> bool:
            url = "127.0.0.1:12379/metrics"
            lines = run(*self.hosts[0].in_network("curl", "--silent", "--noproxy", "*", url))
            metric = "etcdwarden_archive_covered_timestamp_seconds"
            times = [each.split()[-1] for each in lines.splitlines() if each.startswith(metric)]
            return bool(times) and float(times[0]) > now

        wait_until(is_covered, PATIENCE, "the archive has all writes", interval=2)

    def test_1_damaged_databases_with_nothing_installed(self) -> None:
        first = self.hosts[0]
        self.write(first)
        crash(*self.hosts)
        for host in self.hosts:
            host.shell(f"{DAMAGE}; systemctl start {UNIT}")
        wait_until(
            lambda: "failed to open database" in debian.journal(first, UNIT),
            PATIENCE,
            "etcd crashes",
            interval=2,
        )
        cause = f"the etcd of {UNIT}.service exited with [failed to open database"
        self.expect(warden(first, "status", "-w=summary"), 1, cause)
        # Only the salvaged data shows that there are other members.
        refusal = warden(first, "recover", "--dry-run")
        self.expect(refusal, 1)
        [flags] = re.findall(r"add `(--host [^`]+)`", refusal.err)
        self.recover("rebuild", *flags.split())
        self.judge()

    def test_2_stopped_controller(self) -> None:
        first, second, _ = self.hosts
        self.expect(warden(first, "recover", "--dry-run"), 0, "k0s-3: can be started or rebuilt")
        second.must("k0s", "stop", limit=PATIENCE)
        self.write(first)
        self.recover("start")
        self.judge()

    def test_3_green_checklist(self) -> None:
        first = self.hosts[0]
        self.set_up_backups()
        first.must("mv", "/etc/etcd-warden/recovery.key", "/root/")
        self.expect(warden(first, "backup", "copy"), 0)
        self.expect(warden(first, "drill"), 0)
        self.expect(warden(first, "doctor", "--key-file=/root/recovery.key"), 0)

        def is_green() -> bool:
            return "Recoverable: RPO" in warden(first, "status", "-w=summary").out

        wait_until(is_green, PATIENCE, "the checklist is green", interval=10)
        saved = warden(first, "files", "seal", "--dry-run")
        self.expect(saved, 0, "/var/lib/k0s/pki/ca.key", "k0s.yaml", "encryption.yaml")

        results = []
        for host in self.hosts:
            install_binary(host)
            results.append(warden(host, "status", "-w=summary"))
        leader, *followers = sorted(results, key=lambda result: result.code)
        self.expect(leader, 0)
        for result in followers:
            self.expect(result, 1, "SSH from this host", "recover --dry-run")
        self.judge()

    def test_4_rollback_and_undo(self) -> None:
        first, second, _ = self.hosts
        self.set_up_backups()
        deleted = self.write(first)
        self.await_archive()
        before = datetime.now(UTC).isoformat()
        earlier = set(self.written)
        self.await_archive()
        second.must("k0s", "kubectl", "delete", "secret", deleted)
        self.write(second)
        later = self.written - {deleted}
        self.await_archive()

        self.recover("restore", f"--at-time={before}")
        Scenarios.written = earlier
        self.judge()
        self.recover("undo", "--undo")
        Scenarios.written = later
        self.judge()

    def test_5_lost_quorum(self) -> None:
        first, *others = self.hosts
        self.write(first)
        crash(*others)
        for host in others:
            host.shell(f"rm -r {DATA}; systemctl start {UNIT}")
        self.recover("rebuild")
        self.judge()
        others[0].must("systemctl", "restart", UNIT, limit=PATIENCE)
        self.judge()

    def test_6_replacement_as_in_the_manual(self) -> None:
        first, _, last = self.hosts
        crash(last)
        last.shell(DAMAGE)
        self.expect(warden(first, "recover", "--yes"), 1, "help k0s")
        first.must("k0s", "etcd", "leave", "--peer-address", last.address)
        last.shell(f"mv {DATA}/member {DATA}.old")
        last.write(controllers.TOKEN, controllers.create_token(first), 0o600)
        last.must("systemctl", "start", UNIT)
        self.judge()

    def test_7_new_cluster_with_the_old_certificates(self) -> None:
        first, *others = self.hosts
        self.expect(warden(first, "snapshot", "save", "/root/old.db"), 0)
        crash(*self.hosts)
        for host in self.hosts:
            host.shell(f"rm -r {DATA}")
        first.must("systemctl", "start", UNIT)
        for host in others:
            host.write(controllers.TOKEN, controllers.create_token(first), 0o600)
            host.must("systemctl", "start", UNIT)
            controllers.await_api_server(host)
        self.assertEqual(controllers.list_secrets(first), set())
        self.recover("restore", "--from=/root/old.db")
        self.judge()

    def test_8_printed_steps_without_ssh(self) -> None:
        first = self.hosts[0]
        by_name = {host.name: host for host in self.hosts}
        self.expect(warden(first, "snapshot", "save", "/root/saved.db"), 0)
        self.written.remove(self.write(first))
        handover = self.recover("handover", "--from=/root/saved.db", "--distribution=k0s")
        [step] = [each for each in handover["next_steps"] if "recover --from" in each]
        plan = self.recover("manual", "--from", step.split()[-1], "--no-ssh")
        for host in self.hosts[1:]:
            install_binary(host)
            shutil.copytree(first.path(plan["directory"]), host.path(plan["directory"]))
        for each in plan["commands"]:
            by_name[each["member"]].shell(each["command"], COMMAND_LIMIT)
        self.judge()


def main() -> int:
    parser = argparse.ArgumentParser(prog="tests/run --k0s", description=__doc__)
    parser.add_argument("k0s", type=Path, metavar="PATH", help="the k0s binary")
    parser.add_argument(
        "--servers",
        metavar="DIR[:DIR]",
        help=f"for a k0s that embeds none: where to find {', '.join(controllers.SERVERS)}",
    )
    parser.add_argument("-k", action="append", metavar="TEXT", help="only matching scenarios")
    arguments = parser.parse_args()
    if not arguments.k0s.is_file():
        parser.error(f"{arguments.k0s} is not a file; see tests/long/k0s/README.md")
    Scenarios.k0s, Scenarios.servers = arguments.k0s, []
    for name in controllers.SERVERS if arguments.servers else ():
        found = shutil.which(name, path=arguments.servers)
        if not found:
            parser.error(f"--servers: none of these directories has {name}")
        Scenarios.servers.append(Path(found))
    filters = [f"-k={each}" for each in arguments.k or ()]
    # A failed scenario leaves the cluster broken, so the later ones would say nothing.
    result = unittest.main(argv=["k0s", *filters], exit=False, failfast=True, verbosity=2).result
    return 0 if result.wasSuccessful() and result.testsRun > 0 and not result.skipped else 1


if __name__ == "__main__":
    sys.exit(main())

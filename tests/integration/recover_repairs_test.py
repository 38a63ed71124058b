#!/usr/bin/env -S python3 -B
"""What `recover` reports while it repairs a cluster, and when it may exit with 0."""

import json
import os
import pty
import re
import shlex
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from harness.restores import read_all
from harness.services import STAND_INS, UNITS, ServiceTest, enter_namespaces, systemctl
from harness.support import BINARY, cluster_section, write_config
from harness.writers import Writer

from lab.certificates import Certificates
from lab.loopback import EtcdCluster, EtcdMember, Ports
from lab.process import environment
from lab.waiting import wait_until

# Every member is on this host, so the remote command runs here.
LOCAL_SSH = 'while [ "$1" != -- ]; do shift; done; shift 2; sh -c "$*"'


class RepairTest(ServiceTest):
    def setUp(self) -> None:
        super().setUp()
        self.programs = Path("/run/programs")
        self.programs.mkdir()
        (self.programs / "etcd-warden").symlink_to(Path(BINARY).resolve())
        self.provide("ssh", LOCAL_SSH)
        self.variables = {"PATH": f"{self.programs}:{STAND_INS}:{os.environ['PATH']}"}
        self.output = self.state.path / f"{self.id()}.txt"

    def provide(self, name: str, script: str) -> None:
        (self.programs / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.programs / name).chmod(0o755)

    def install(self, member: EtcdMember, *flags: str) -> None:
        command = shlex.join([shutil.which(member.argv[0]), *member.argv[1:], *flags])
        (UNITS / f"{member.name}.service").write_text(f"[Service]\nExecStart={command}\n")

    def stop_at_the_end(self, cluster: EtcdCluster) -> EtcdCluster:
        self.addCleanup(self.kill, cluster)
        return cluster

    def kill(self, cluster: EtcdCluster) -> None:
        """A leader that is stopped gracefully spends seconds on looking for a successor."""
        for member in cluster.members:
            pid_file = Path(f"/run/systemd/units/{member.name}.service.pid")
            if pid_file.exists():
                os.kill(int(pid_file.read_text()), signal.SIGKILL)
                systemctl("stop", member)

    def begin(self, *words: str | Path, stdin: int = subprocess.DEVNULL) -> subprocess.Popen:
        with self.output.open("w") as output:
            return subprocess.Popen(
                [BINARY, *words],
                env=environment() | self.variables,
                cwd=self.state.path,
                stdin=stdin,
                stdout=output,
                stderr=output,
            )

    def finish(self, command: subprocess.Popen, code: int, timeout: float = 300) -> str:
        self.assertEqual(code, command.wait(timeout), self.output.read_text())
        return self.output.read_text()

    def warden(self, *words: str | Path, code: int = 0) -> str:
        return self.finish(self.begin(*words), code)

    def configure(self, cluster: EtcdCluster, instance: str, size: int = 3, **backup: dict) -> Path:
        """Writes the configuration of an instance that watches the first `size` members."""
        directory = cluster.directory / f"{self.id()}-{instance}"
        section = cluster_section(
            cluster,
            endpoints=cluster.endpoints[:size],
            backup={"directory": str(directory), **backup},
        )
        return write_config(Path(f"{directory}.yaml"), [section])

    def put(self, cluster: EtcdCluster, key: str, member: EtcdMember) -> None:
        endpoints = [member.client_url]
        wait_until(lambda: cluster.etcdctl("put", key, "1", endpoints=endpoints), 60, "a write")


class TwoClusters(RepairTest):
    def test_recover_fails_until_the_second_cluster_has_joined_the_chosen_one(self) -> None:
        # A single member is "grown" by listing three in all settings. The new hosts have no data.
        cluster = self.make_cluster("etcd", Ports.pairs(range(22379, 22385)))
        first, *others = self.stop_at_the_end(cluster).members
        self.install(first, f"--initial-cluster={first.name}={first.peer_url}")
        systemctl("start", first)
        for number in range(3):
            self.put(cluster, f"/orders/{number}", first)
        # Neither this configuration nor its backup knows the new hosts.
        config = ("--config.file", self.configure(cluster, "first", size=1))
        self.warden("backup", "take", *config)
        self.install(first)
        self.warden("status", *config)
        for member in cluster.members:
            self.install(member)
            systemctl("start", member)
        self.put(cluster, "/stray", others[0])
        keys, _ = read_all(cluster, member=first)

        status = self.warden("status", *cluster.client_flags(), code=1)
        self.assertIn("higher revision", status)
        self.assertIn(others[1].client_url, self.warden("status", *config, code=1))
        self.assertIn("two separate clusters", self.warden("recover", "--yes", *config, code=1))

        target = cluster.client_flags([first.client_url])
        refusal = self.warden("recover", "--yes", "--from-member", first.name, *target, code=1)
        self.assertNotIn("will be discarded", refusal)
        [suggested] = re.findall(r"`etcd-warden (recover [^`]*)`", refusal)

        self.warden(*shlex.split(suggested), "--yes")
        self.put(cluster, "/after", others[1])
        for member in cluster.members:
            endpoints = [member.client_url]
            found = cluster.etcdctl("get", "/", "--prefix", "--keys-only", endpoints=endpoints)
            self.assertIn("/after", found)
            self.assertNotIn("/stray", found)
            self.assertEqual(len(keys), found.count("/orders/"))


class Migration(RepairTest):
    def test_the_closing_steps_concern_the_new_cluster(self) -> None:
        source = self.stop_at_the_end(self.make_cluster("source", Ports.pairs(range(22379, 22381))))
        target = self.stop_at_the_end(self.make_cluster("target", Ports.pairs(range(22381, 22383))))
        [old], [new] = source.members, target.members
        new.name = "new-1"
        for cluster, member in ((source, old), (target, new)):
            name = member.name
            self.install(member, f"--name={name}", f"--initial-cluster={name}={member.peer_url}")
            systemctl("start", member)
            wait_until(lambda own=cluster: own.etcdctl("get", "a") or True, 60, "etcd is healthy")
        for number in range(3):
            self.put(source, f"/orders/{number}", old)
        # `restore run --all-members` has no --config.file.
        self.variables["ETCD_WARDEN_CONFIG"] = str(self.configure(source, "source"))
        self.warden("backup", "take")
        members = f"--initial-cluster={new.name}={new.peer_url}"
        self.warden("restore", "plan", "latest", members, "--output=/run/plan.json")

        report = self.warden("restore", "run", "--plan=/run/plan.json", "--all-members", "--yes")

        self.assertIn("/orders/2", target.etcdctl("get", "/orders/2"))
        self.assertNotIn("may have been lost", report)
        self.assertIn(f"{new.name}: saved ", report)
        [undo] = re.findall(r"`etcd-warden (recover --undo[^`]*)`", report)
        self.warden(*shlex.split(undo), "--yes")
        self.assertEqual("", target.etcdctl("get", "/orders/2").strip())
        self.assertIn("/orders/2", source.etcdctl("get", "/orders/2"))


class Waits(RepairTest):
    def interrupt_at(self, cluster: EtcdCluster, pattern: str) -> str:
        command = self.begin("recover", "--yes", *cluster.client_flags())
        self.addCleanup(command.kill)
        wait_until(
            lambda: command.poll() is not None or re.search(pattern, self.output.read_text()),
            180,
            f"recover prints {pattern}",
        )
        command.send_signal(signal.SIGINT)
        output = self.finish(command, 1, timeout=30)
        self.assertRegex(output, pattern)
        self.assertIn("--undo", output)
        return output

    def test_each_wait_is_explained_and_can_be_interrupted_and_undone(self) -> None:
        cluster = self.stop_at_the_end(self.start_services())
        survivor, *lost = cluster.members
        self.kill(cluster)
        for member in lost:
            shutil.rmtree(member.data / "member")
        old_data = (survivor.data / "member").stat().st_ino
        real = f'exec {shlex.quote(str(STAND_INS / "systemctl"))} "$@"'

        # The agent waits for systemd.
        self.provide("systemctl", f'[ "$*" != "stop etcd-1.service" ] || exec sleep 100\n{real}')
        self.interrupt_at(cluster, "etcd-1: stop etcd-1.service")

        # systemd accepts the start of two members, but never runs them.
        self.provide("systemctl", f'case "$*" in *" start "etcd-[23]*) exit 0 ;; esac\n{real}')
        output = self.interrupt_at(cluster, "etcd-1: waiting for a linearizable read: .")
        self.assertNotIn("done in", output.partition("Start etcd")[2])

        self.provide("systemctl", real)
        output = self.warden("recover", "--yes", "--undo", *cluster.client_flags())
        self.assertNotIn("another recovery", output)
        self.assertEqual(old_data, (survivor.data / "member").stat().st_ino)


class Reports(RepairTest):
    def test_plans_and_steps_say_each_thing_once_and_only_if_it_is_true(self) -> None:
        cluster = self.stop_at_the_end(self.start_services())
        first, second, _ = cluster.members
        target = cluster.client_flags()
        snapshot = cluster.directory / "earlier.db"
        cluster.etcdctl("snapshot", "save", str(snapshot), endpoints=[first.client_url])
        self.put(cluster, "/later", first)

        plan = self.warden("recover", "--dry-run", "--from", snapshot, *target)
        [loss] = re.findall("LOSS .* discarded", plan)
        self.assertIn("1 write in etcd-1, etcd-2, etcd-3", loss)

        systemctl("stop", second)
        self.put(cluster, "/without-second", first)
        output = self.warden("recover", "--yes", *target)
        waits = re.findall("Wait for .*", output)
        self.assertEqual(sorted(set(waits)), sorted(waits))

        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        replace = ("member", "replace", second.name, "--remote", "--force", *target)
        command = self.begin(*replace, stdin=terminal)
        wait_until(
            lambda: command.poll() is not None or "Continue?" in self.output.read_text(),
            120,
            "the question",
        )
        os.write(keyboard, b"y\n")
        self.assertEqual(1, self.finish(command, 0).count("Save a verified snapshot"))

        self.kill(cluster)
        plan = self.warden("recover", "--dry-run", "--from-member", first.name, *target)
        self.assertNotIn("lost their data", plan)
        plan = self.warden("recover", "--dry-run", "--from", first.data, *target)
        self.assertRegex(plan, f"PLAN .*{re.escape(str(first.data))}")

    def test_the_plan_for_a_busy_cluster_agrees_with_its_table(self) -> None:
        cluster = self.stop_at_the_end(self.start_services())
        config = self.configure(cluster, "daemon", archive={})
        daemon = self.serve(config)
        wait_until(daemon.backups, 120, "the archive has a base", [daemon])
        with Writer(cluster) as writer:
            wait_until(lambda: len(writer.written) > 20, 60, "the cluster is busy")
            plan = self.warden("recover", "--dry-run", "--from=latest", "--config.file", config)

        [restored] = map(int, re.findall(r"goes back to revision (\d+)", plan))
        self.assertRegex(plan, rf"\| backups .* {restored} ")
        members = [int(each) for each in re.findall(r"works +\| \w+ +\| (\d+)", plan)]
        self.assertEqual(3, len(members), plan)
        self.assertLessEqual(restored, min(members), plan)
        lost = sum(map(int, re.findall(r"LOSS +(\d+) writes? in ", plan)))
        self.assertEqual(max(members) - restored, lost, plan)
        self.assertNotIn("could not be compared", plan)
        self.assertIn("nothing was changed", plan.splitlines()[-1])

    def test_a_start_that_fails_for_an_unknown_reason_promises_no_other_method(self) -> None:
        cluster = self.start_services(size=1)
        [member] = cluster.members
        self.kill(cluster)
        self.install(member, "--log-level=loud")
        output = self.warden("recover", "--yes", *cluster.client_flags(), code=1)
        self.assertIn("loud", output)
        self.assertNotIn("again", output)


class Names(RepairTest):
    def test_a_host_name_that_does_not_resolve_is_not_called_an_ssh_problem(self) -> None:
        cluster = self.stop_at_the_end(self.start_services())
        self.kill(cluster)
        self.provide("ssh", "echo 'ssh: Could not resolve hostname node-2: no name' >&2; exit 255")
        hosts = ("--host=etcd-2=node-2", "--host=etcd-3=node-3")
        target = cluster.client_flags(cluster.endpoints[:1])
        output = self.warden("recover", "--yes", *hosts, *target, code=1)
        self.assertIn("/etc/hosts", output)
        self.assertNotIn("fix SSH access", output)


class Rebuilds(RepairTest):
    def test_a_host_that_was_left_out_is_added_back_without_a_loss(self) -> None:
        cluster = self.stop_at_the_end(self.start_services())
        first, second, third = cluster.members
        config = cluster.directory / "etcd-warden.yaml"
        backup = {"directory": str(cluster.directory / self.id())}
        section = {"name": "shop", "endpoints": cluster.endpoints, "backup": backup}
        config.write_text(json.dumps({"clusters": [section]}))
        self.warden("backup", "take", "--config.file", config)
        elsewhere = ("--config.file", self.configure(cluster, "on-another-host"))
        self.warden("backup", "take", *elsewhere)
        self.kill(cluster)
        for member in (second, third):
            shutil.rmtree(member.data / "member")
        self.warden("recover", "--yes", "--gone", third.name, "--config.file", config)

        host = f"{third.name}=localhost"
        output = self.warden("recover", "--yes", "--host", host, "--config.file", config)
        self.assertEqual(["No writes will be lost."], re.findall("LOSS +(.*)", output), output)
        self.assertEqual(read_all(cluster, member=first), read_all(cluster, member=third))

        # An instance that took no part in the rebuild does not mistake it for data loss.
        self.warden("status", *elsewhere)

    def test_after_a_switch_to_tls_the_rebuild_works_or_changes_nothing(self) -> None:
        plain = self.stop_at_the_end(self.start_services())
        keys, _ = read_all(plain, member=plain.members[0])
        self.kill(plain)
        certificates = Certificates.create(self.state / "certificates")
        cluster = EtcdCluster(plain.directory, Ports.pairs(range(22379, 22385)), certificates)
        rebuild = ("recover", "--yes", "--from-member", "etcd-1", *cluster.client_flags())

        # etcd would listen with TLS, but the members would dial each other without it.
        for member, old in zip(cluster.members, plain.members, strict=True):
            self.install(member, f"--initial-advertise-peer-urls={old.peer_url}")
        earlier = set(plain.directory.glob("*pre-restore-*"))  # of the other test in this class
        self.assertNotIn("Stop the old cluster", self.warden(*rebuild, code=1))
        self.assertEqual(earlier, set(plain.directory.glob("*pre-restore-*")))

        for member in cluster.members:
            self.install(member)
            systemctl("start", member)
        self.warden(*rebuild)
        for member in cluster.members:
            self.assertEqual(keys, read_all(cluster, member=member)[0])


if __name__ == "__main__":
    enter_namespaces()
    unittest.main()

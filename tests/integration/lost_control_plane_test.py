#!/usr/bin/env -S python3 -B
"""The command in recovery.key rebuilds kubeadm nodes that were lost with their disks.

etcd is real, and the API server only listens. The kubelet, systemctl, ssh and kubectl are scripts.
"""

import base64
import json
import os
import re
import shlex
import shutil
import signal
import unittest
from datetime import UTC, datetime
from pathlib import Path

from harness.services import enter_namespaces
from harness.support import BINARY

from lab import credentials, programs, sandbox
from lab.cluster import Cluster
from lab.installation import Installation
from lab.machine import START_LIMIT, Machine, Result, send
from lab.sandbox import BIN, BRIDGE, NETWORK, TOP, run
from lab.waiting import wait_until
from long.sabotage.node_files import ENCRYPTION, MANIFESTS, PKI, NodeFiles

BUCKET = TOP / "bucket"
KEY_FILE = TOP / "recovery.key"
ARCHIVE = "/var/lib/etcd-warden/prod/archive"
KUBELET_CONFIG = "/var/lib/kubelet/config.yaml"
ENCRYPTION_CONFIG = """\
apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{resources: [secrets], providers: [{secretbox: {keys: [{name: %s, secret: AAAA}]}}]}]
"""
KUBECTL = """\
test -f /etc/kubernetes/admin.conf || exit 1
echo "$*" >>/run/kubectl.log
echo '{"items": [{"data": {"text": "never-printed"}}]}'
"""


def setUpModule() -> None:
    if os.getpid() != 1:
        raise unittest.SkipTest(sandbox.NEEDS_ROOT)
    logs = Path("/dev/shm")
    run("mount", "--no-mtab", "-t", "tmpfs", "logs", logs)
    own = {"etcd-warden": BINARY, "ssh": Path(__file__).parent / "harness/ssh"}
    sandbox.prepare(programs.etcd_programs("3.4") | own, logs)
    credentials.create()


def write_script(host: Machine, name: str, text: str) -> None:
    host.write(f"/usr/local/sbin/{name}", f"#!/bin/sh\n{text}\n", 0o755)


def is_kubelet_off(host: Machine) -> bool:
    return all(host.run("systemctl", each, "kubelet").code for each in ("is-active", "is-enabled"))


class LostControlPlane(unittest.TestCase):
    def boot(self, size: int) -> None:
        installation = Installation(members=size, installer="kubeadm", tls=True, is_old=False)
        self.cluster = Cluster(installation, {})
        self.hosts = [member.machine for member in self.cluster.members]
        for host in self.hosts:
            for name in ("etcd-warden", "ssh"):
                sandbox.install_program(host, name)
            write_script(host, "kubectl", KUBECTL)

    def destroy(self) -> None:
        for member in self.cluster.members:
            run("ip", "link", "delete", member.name)
            send(member.machine.pid, signal.SIGKILL)
            process = Path(f"/proc/{member.machine.pid}")
            wait_until(lambda process=process: not process.exists(), START_LIMIT, "the host is off")
            shutil.rmtree(TOP / "machines" / member.name)
            run("umount", "--lazy", member.disk.path)
            member.disk.path.rmdir()
        run("ip", "neighbour", "flush", "dev", BRIDGE)

    def replace_nodes(self) -> None:
        """The packages leave the kubelet running, with no pods."""
        self.destroy()
        self.boot(len(self.hosts))
        for host in self.hosts:
            self.cluster.installer.write_kubelet(host)
            sandbox.install_program(host, "kubelet", "/usr/bin/kubelet")
            host.must("systemctl", "enable", "--now", "kubelet")

    def install(self, size: int) -> None:
        shutil.rmtree(BUCKET, ignore_errors=True)
        BUCKET.mkdir(mode=0o777)
        BUCKET.chmod(0o777)
        self.boot(size)
        self.addCleanup(self.destroy)
        for member in self.cluster.members:
            member.install(self.cluster.initial_cluster, "new")
        self.files = [NodeFiles(host) for host in self.hosts]
        self.cluster.start()
        self.encrypt_with("old")
        init = ("etcd-warden", "init", "--cluster=prod", f"--destination={BUCKET}")
        self.hosts[0].must(*init, "--control-plane-files")
        shutil.copy(self.hosts[0].path("/etc/etcd-warden/recovery.key"), KEY_FILE)
        self.source = (f"--destination={BUCKET}/prod", f"--key-file={KEY_FILE}")
        for host in self.hosts[1:]:
            host.must(*init, "--control-plane-files", f"--key-file={KEY_FILE}")

    def encrypt_with(self, key: str) -> None:
        for files in self.files:
            files.write(ENCRYPTION, ENCRYPTION_CONFIG % key)
        pair = {"key": "/registry/secrets/default/a", "value": f"k8s:enc:secretbox:v1:{key}:x"}
        encoded = {name: base64.b64encode(text.encode()).decode() for name, text in pair.items()}
        self.cluster.insist("kv/put", **encoded)

    def back_up(self) -> str:
        """Returns the backup's ID, and remembers the state that it has."""
        for host in self.hosts:
            for command in ("files seal", "backup take", "backup copy"):
                host.must("etcd-warden", *command.split())
        self.keys = self.cluster.members[0].connect().state(0)
        return max(BUCKET.glob("prod/2*.json")).stem

    def archive_one_moment(self) -> str:
        """Runs the daemon until the destination's archive covers a time, and returns that time."""
        host = self.hosts[0]
        host.must("systemctl", "start", "etcd-warden")
        wait_until(lambda: any(host.path(ARCHIVE).rglob("*.*")), START_LIMIT, "the archive begins")
        time = datetime.now(UTC).isoformat()
        status = ("etcd-warden", "snapshot", "status", "latest", f"--at-time={time}", *self.source)
        wait_until(lambda: host.must(*status), START_LIMIT, "the time is uploaded", interval=3)
        host.must("systemctl", "stop", "etcd-warden")
        return time

    def recover(self, *flags: str, code: int = 0) -> Result:
        [command] = re.findall(r"(?m)^#   (etcd-warden .*)", KEY_FILE.read_text())
        result = self.hosts[0].run("env", f"--chdir={TOP}", *shlex.split(command), *flags)
        self.assertEqual(code, result.code, result.out + result.err)
        self.assertNotIn("never-printed", result.out + result.err)
        return result

    def assert_untouched(self) -> None:
        for host in self.hosts:
            self.assertFalse(host.path("/etc/kubernetes").exists(), host)
            host.must("systemctl", "is-active", "kubelet")

    def assert_recovered(self) -> None:
        for member, files in zip(self.cluster.members, self.files, strict=True):
            host = member.machine
            self.assertEqual([], files.list_missing(host), host)
            wait_until(member.connect().revision, START_LIMIT, f"{host} responds")
            self.assertEqual(self.keys, member.connect().state(0), host)
            host.must("systemctl", "is-enabled", "kubelet")
            requests = host.path("/run/kubectl.log").read_text()
            self.assertRegex(requests, "--server=https://127.0.0.1:6443 .*secrets", host)

    def serve_ssh(self) -> None:
        for host in self.hosts[1:]:
            host.spawn("/run/ssh.log", "ssh", "--serve", host.address)

    def check_that_each_node_needs_the_key(self) -> None:
        first, _, third = self.hosts
        third.write(ENCRYPTION, ENCRYPTION_CONFIG % "other")
        refused = self.recover("--yes", "--from=latest", code=1)
        self.assertRegex(refused.err, f"(?s){third.name}: .*key old.*--ignore encryption")
        self.assertNotIn(first.name, refused.err)
        self.assertEqual([], list(first.path("/var/lib").glob("etcd*restore*")))

        flags = ("--dry-run", "--from=latest", "--ignore=encryption", "-w=json")
        risks = json.loads(self.recover(*flags).out)["risks"]
        self.assertRegex("\n".join(risks), f"{third.name}: .*key old")

    def test_three_nodes(self) -> None:
        self.install(3)
        self.back_up()
        self.serve_ssh()
        self.check_that_each_node_needs_the_key()
        self.replace_nodes()
        self.serve_ssh()
        _, second, third = self.hosts
        second.write(KUBELET_CONFIG, "from the package")

        plan = json.loads(self.recover("--dry-run", "-w=json").out)
        self.assertEqual([True], [KUBELET_CONFIG in risk for risk in plan["risks"]], plan["risks"])
        self.assert_untouched()

        # Two nodes get all their files, and the third only a part.
        write_script(third, "systemctl", f'test "$1" != daemon-reload && {BIN}/systemctl "$@"')
        self.recover("--yes", code=1)
        self.assertEqual([True] * 3, [is_kubelet_off(host) for host in self.hosts])
        third.path("/usr/local/sbin/systemctl").unlink()
        self.recover("--yes")
        self.assert_recovered()
        kept = second.path(KUBELET_CONFIG).parent.glob(".config.yaml.*")
        self.assertEqual(["from the package"], [each.read_text() for each in kept])

        # The others still have a quorum, so one reinstalled node must not replace their data.
        first = self.hosts[0]
        first.must("systemctl", "stop", "kubelet")
        first.must("rm", "-r", "/etc/kubernetes", "/var/lib/etcd")
        for flags in ((), ("--no-ssh",)):
            self.recover("--yes", *flags, code=1)
            self.assertFalse(first.path("/etc/kubernetes").exists())

        self.replace_nodes()
        steps = json.loads(self.recover("--yes", "--no-ssh", "-w=json").out)
        self.assert_untouched()
        directory = steps["directory"]
        for host in self.hosts[1:]:
            shutil.copytree(self.hosts[0].path(directory), host.path(directory))
        for step in steps["commands"]:
            [host] = [each for each in self.hosts if each.name == step["member"]]
            host.shell(f"cd {TOP}; {step['command']}")
        self.assert_recovered()

    def test_the_files_follow_the_state_of_each_attempt(self) -> None:
        self.install(1)
        [files] = self.files
        states = {}

        def back_up(name: str) -> str:
            backup = self.back_up()
            states[name] = (self.keys, dict(files.needed))
            return f"--from={backup}"

        def assert_has(name: str) -> None:
            self.keys, files.needed = states[name]
            self.assert_recovered()

        back_up("old")
        earlier = f"--at-time={self.archive_one_moment()}"
        # These files fit the old data too, so only the time can tell them apart.
        files.write(PKI / "sa.key", "renewed")
        self.hosts[0].must("etcd-warden", "files", "seal")
        self.hosts[0].must("etcd-warden", "backup", "copy")
        self.encrypt_with("new")
        later = back_up("new")
        # As after `kubeadm reset` and `kubeadm init` with a newer etcd.
        self.hosts[0].must("systemctl", "stop", "kubelet")
        files.write(PKI / "ca.crt", credentials.SERVER_CERT.read_text())
        pod = MANIFESTS / "etcd.yaml"
        files.write(pod, files.needed[pod].replace("etcd:3.4", "etcd:3.5"))
        self.hosts[0].must("etcd-warden", "files", "seal")
        self.hosts[0].must("etcd-warden", "backup", "copy")
        self.replace_nodes()
        [host] = self.hosts

        write_script(host, "kubectl", "kill -KILL $PPID")
        self.recover("--yes", earlier, code=1)
        # Each later run repeats the check, although etcd is healthy by now.
        write_script(host, "kubectl", 'case "$*" in *secrets*) exit 1; esac')
        failed = self.recover("--yes", earlier, "--timeout=5s", code=1)
        self.assertIn("Secrets cannot be read", failed.err)
        write_script(host, "kubectl", KUBECTL)
        self.assertIn("The cluster is healthy", self.recover("--yes", earlier).out)
        assert_has("old")

        # There is no data to go back to, and the workers would trust an empty cluster.
        host.must("etcd-warden", "recover", "--undo", "--yes")
        self.assertTrue(is_kubelet_off(host))
        self.assertEqual([], list(host.path("/var/lib").glob("etcd/*")))
        self.recover("--yes", later)
        assert_has("new")

        # Now the node is running, and the undo has data that needs its files back.
        unchecked = self.recover("--yes", earlier, "--ignore=api-server").out
        self.assertIn("not checked", unchecked)
        self.assertNotIn("The cluster is healthy", unchecked)
        assert_has("old")
        host.must("etcd-warden", "recover", "--undo", "--yes")
        assert_has("new")

        # A manual restore checks the node on which it runs.
        restore = ("etcd-warden", "restore")
        host.must(*restore, "plan", "latest", earlier, *self.source, "--output=/root/plan")
        refused = host.run(*restore, "run", "--plan=/root/plan", "--kubeadm", "--yes")
        self.assertEqual((1, True), (refused.code, "--ignore encryption" in refused.err), refused)
        assert_has("new")

    def test_a_node_is_recovered_after_kubeadm_reset(self) -> None:
        self.install(1)
        self.back_up()
        [host] = self.hosts
        # The reset empties these directories, and keeps the backups and the configuration.
        host.must("systemctl", "stop", "kubelet")
        host.shell(
            "rm -rf /etc/kubernetes/manifests/* /etc/kubernetes/pki/* /etc/kubernetes/*.conf "
            "/var/lib/kubelet/* /var/lib/etcd/*"
        )
        self.recover("--yes")
        self.assert_recovered()

    def test_an_unfit_node_is_refused_before_it_is_changed(self) -> None:
        self.install(1)
        [files] = self.files
        mounted = Path("/var/log/audit")
        self.hosts[0].path(mounted).mkdir(parents=True)
        files.add_pod("auditor", mounted, "Directory")
        server = "clusters: [{name: a, cluster: {server: 'https://cluster-endpoint:6443'}}]"
        files.write(Path("/etc/kubernetes/admin.conf"), server)
        self.back_up()
        self.replace_nodes()
        [host] = self.hosts
        name = host.run("hostname").out.strip()

        def check_refusal(cause: str, fix: str) -> None:
            self.assertIn(cause, self.recover("--yes", code=1).err)
            self.assertFalse(host.path("/etc/kubernetes/manifests").exists())
            host.must("systemctl", "is-active", "kubelet")
            host.shell(fix)

        # The node has all the problems, and each run reports the first that is left.
        host.write("/var/lib/etcd/member/snap/db", "left over")
        host.path(KUBELET_CONFIG).mkdir(parents=True)
        host.write("/etc/kubernetes/pki/ca.crt", "of another cluster")
        host.path("/usr/local/sbin/kubectl").unlink()
        host.shell("for each in $(which -a kubectl); do mount --bind /dev/null $each; done")
        host.must("hostname", "renamed")
        check_refusal("still has data", "rm -r /var/lib/etcd/member")
        check_refusal("move it away", f"rmdir {KUBELET_CONFIG}")
        check_refusal("kubectl is not in PATH", "true")
        write_script(host, "kubectl", KUBECTL)
        check_refusal("cluster-endpoint", f"echo {host.address} cluster-endpoint >>/etc/hosts")
        check_refusal(str(mounted), f"mkdir -p {mounted}")
        check_refusal("CA certificate of another cluster", "rm -r /etc/kubernetes")
        check_refusal(f"set-hostname {name}", f"hostname {name}")
        self.recover("--dry-run")
        self.assert_untouched()

    def test_a_deleted_pki_and_a_new_address_lead_to_their_procedures(self) -> None:
        self.install(1)
        self.back_up()
        [host] = self.hosts
        shutil.rmtree(host.path("/etc/kubernetes/pki"))
        status = host.run("etcd-warden", "status")
        for result in (status, self.recover("--yes", code=1)):
            self.assertRegex(result.out + result.err, "files extract .*kube-apiserver")
        extracted = host.run("etcd-warden", "files", "extract", *self.source, "--output=/")
        self.assertIn("kube-apiserver", extracted.err)
        self.assertEqual([], self.files[0].list_missing(host))

        self.replace_nodes()
        [host] = self.hosts
        host.must("ip", "address", "flush", "dev", "eth0")
        host.must("ip", "address", "add", f"{NETWORK}.21/24", "dev", "eth0")
        procedure = "lost-control-plane#if-the-address-has-changed"
        self.assertIn(procedure, self.recover("--yes", code=1).err)
        self.assert_untouched()
        host.must("systemctl", "stop", "kubelet")
        host.must("etcd-warden", "files", "extract", *self.source, "--output=/")
        host.must("etcd-warden", "restore", "plan", "latest", *self.source, "--output=/root/plan")
        refused = host.run("etcd-warden", "restore", "run", "--plan=/root/plan")
        self.assertEqual((1, True), (refused.code, procedure in refused.err), refused.err)
        self.assertEqual([], list(host.path("/var/lib").glob("etcd/*")))


if __name__ == "__main__":
    enter_namespaces()
    unittest.main(warnings="ignore")  # the kernel closes the lab's sockets and processes

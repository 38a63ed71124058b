"""Three control plane nodes with the chart, behind haproxy and keepalived, are lost together."""

import base64
import shutil
import time
from collections.abc import Callable, Iterable
from pathlib import Path

import balancer
from deploy.workloads.warden_image import REPOSITORY, tag_of
from disasters import start_ssh
from guide import page
from lost_cluster import HOME, KEY_DIRECTORY, LIMIT, LostCluster, expect, tell, use_keys, wait

from lab import ROOT
from lab.machine import PATH, Machine
from lab.programs import etcd_programs
from lab.sandbox import ACCOUNTS, OPERATOR
from lab.terminal import as_user

NAMESPACE = "--namespace=etcd-warden"
# The package installs this file too, so the recovery must replace it.
KUBELET_DEFAULTS = Path("/etc/default/kubelet")
EXTRA_ARGS = "KUBELET_EXTRA_ARGS=--max-pods=77\n"
SAVED_PATHS = ("/etc/haproxy", "/etc/keepalived", KEY_DIRECTORY, KUBELET_DEFAULTS)


def prepare(node: Machine) -> None:
    use_keys(node, "old")
    balancer.install(node)
    node.write(KUBELET_DEFAULTS, EXTRA_ARGS)


class ThreeNodes(LostCluster):
    def play(self) -> None:
        self.create_secret("first")
        self.install_chart()
        self.await_protection()
        # No snapshot has this one, only the archive.
        self.create_secret("second")
        self.await_archive(any)
        kubelet = self.worker.find("kubelet")

        self.destroy_control_plane()
        before = self.list_backups()
        self.set_up_access()
        self.recover()
        self.check_recovered(["first", "second"], "old")
        expect("the worker's kubelet", kubelet, self.worker.find("kubelet"))
        self.check_nodes()
        self.check_backups_resume(before)

    def install_chart(self) -> None:
        [install] = page("Install")
        image = f"{REPOSITORY}:{tag_of(self.state)} --prometheus-release none"
        paths = "".join(f" --files-path {each}" for each in SAVED_PATHS)
        install = install.replace("registry.example.com/etcd-warden", image + paths)
        self.worker.path(f"{HOME}/deploy").symlink_to(ROOT / "deploy")
        notes = self.shell(self.worker, f"export KUBECONFIG='{self.kubeconfig}'\n{install}")
        expect(f"Helm warns in {notes}", False, "WARNING" in notes)
        shutil.copy(self.worker.path(f"{HOME}/prod/recovery.key"), self.key_file)
        tell("the chart is installed")

    def list_backups(self) -> set[str]:
        return {each.stem for each in self.bucket.path.glob("prod/2*.json")}

    def await_protection(self) -> None:
        """Waits for what the guide tells the user to check."""
        self.kubectl(NAMESPACE, "rollout", "status", "deployment/etcd-warden")
        wait("a backup is in the bucket", self.list_backups)
        for pod in self.kubectl(NAMESPACE, "get", "pods", "--output=name").split():
            status = (NAMESPACE, "exec", pod, "--", "etcd-warden", "status", "-w=summary")
            wait(
                f"{pod} reports that the control plane's files are verified",
                lambda status=status: self.has_verified_files(self.kubectl(*status)),
            )

    def await_archive(self, quantifier: Callable[[Iterable[bool]], bool]) -> None:
        since = time.time()
        secret = ("get", "secret/etcd-warden-scraper", "--output=jsonpath={.data.password}")
        password = base64.b64decode(self.kubectl(NAMESPACE, *secret)).decode()
        login = ("--user", f"prometheus:{password}")
        wait(
            f"the archive is in the bucket ({quantifier.__name__} of the replicas)",
            lambda: quantifier(self.has_uploaded_archive(n, since, *login) for n in self.nodes),
        )

    def set_up_access(self) -> None:
        """Only the first node gets the tools. It reaches the others through SSH and sudo."""
        for node in self.nodes[1:]:
            directories = node.environment["PATH"].split(":")
            directories.remove(f"{self.state}/bin")
            node.environment["PATH"] = ":".join(directories)
            for tool in node.shell("type -p rclone age").split():
                node.must("mount", "--bind", "/dev/null", tool)
        shutil.rmtree(self.state / "ssh", ignore_errors=True)
        start_ssh(self.nodes, self.state / "ssh", PATH)

    def recover(self) -> None:
        """The shell has only the credentials; the rest must come from recovery.key."""
        command = f"{self.find_recovery_command()} --yes"
        variables = f"{self.bucket.credentials} AWS_EC2_METADATA_DISABLED=true"
        script = f"exec 2>&1; cd {HOME}; export {variables}; {command}"
        tell(f"$ {command}")
        sudo = (*as_user(ACCOUNTS[OPERATOR]), "sudo", "sh", "-c", script)
        result = self.nodes[0].run(*sudo, limit=2 * LIMIT)
        print(result.out + result.err, flush=True)
        expect("the exit code of recover", 0, result.code)
        tell("recover has exited with 0")

    def check_nodes(self) -> None:
        for node in self.nodes:
            self.kubectl(f"--server=https://{node.address}:6443", "get", "secret", "second")
            kubelet = Path(f"/proc/{node.find('kubelet')}/cmdline").read_text()
            expect("the kubelet has its saved flags", True, "--max-pods=77" in kubelet)
            kept = node.path(KUBELET_DEFAULTS.parent).glob(".kubelet.replaced-*")
            expect("replaced files", ["KUBELET_EXTRA_ARGS=\n"], [each.read_text() for each in kept])
        tell("each API server reads the Secrets, and each kubelet has its saved flags")

    def check_backups_resume(self, before: set[str]) -> None:
        wait("a new backup is in the bucket", lambda: self.list_backups() - before)
        self.await_protection()
        self.await_archive(all)
        expect("deleted backups", set(), before - self.list_backups())
        source = f"--destination s3://bucket/prod --key-file '{self.key_file}'"
        path = f"PATH='{etcd_programs('3.7')['etcd'].parent}':$PATH"
        drill = self.shell(
            self.worker, f"{path} etcd-warden drill {max(self.list_backups())} {source}"
        )
        print(drill, flush=True)
        expect("the drill has started etcd", False, "files only" in drill)
        tell("backups have resumed")

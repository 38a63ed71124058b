"""The only control plane node runs etcd-warden as a service, and is lost three times.

It comes back with the latest write, then with a backup from before a key rotation, and then at a
new address. The test starts the service's two processes itself.
"""

import json
import shutil
import time

from guide import BACKUPS
from lost_cluster import (
    HOME,
    KEY_FILE,
    LIMIT,
    RECOVERY,
    LostCluster,
    commands_in,
    expect,
    tell,
    use_keys,
    wait,
)

from lab import ROOT
from lab.kubeadm import CTR, NETWORK, find_running
from lab.machine import Machine

SETUP = ROOT / "docs/backup/control-plane-files.md"
NEW_ADDRESS = f"{NETWORK}.21"


def prepare(node: Machine) -> None:
    use_keys(node, "old")


class SingleNode(LostCluster):
    @property
    def node(self) -> Machine:
        return self.nodes[0]

    def play(self) -> None:
        self.create_secret("first")
        self.start_backups(commands_in(SETUP, "Enable it"))
        shutil.move(self.node.path("/etc/etcd-warden/recovery.key"), self.key_file)
        before_rotation = min(self.node.path(BACKUPS).glob("2*.json")).stem
        self.rotate_key()
        self.create_secret("second")
        self.await_upload()
        mismatch = self.node.run("etcd-warden", "recover", "--dry-run", f"--from={before_rotation}")
        is_refused = mismatch.code == 1 and "--ignore encryption" in mismatch.err
        expect(f"{mismatch} refuses a node without the old key", True, is_refused)

        kubelet = self.worker.find("kubelet")
        self.destroy_control_plane()
        self.recover("")
        self.finish(["first", "second"], "new")
        self.destroy_control_plane()
        self.recover(f"--from {before_rotation}")
        self.finish(["first"], "old")
        expect("the worker's kubelet", kubelet, self.worker.find("kubelet"))

        old_address = self.node.address
        self.destroy_control_plane(NEW_ADDRESS)
        self.check_refusal(old_address)
        self.move(old_address)
        self.finish(["first"], "old")

    def show(self, node: Machine, command: str, prefix: str = "") -> None:
        tell(f"$ {command}")
        print(self.shell(node, prefix + command), end="", flush=True)

    def start_backups(self, commands: list[str]) -> None:
        for command in commands:
            if command == "systemctl restart etcd-warden":
                log = self.state / "etcd-warden.log"
                self.node.spawn(log, "etcd-warden", "files", "seal", "--watch")
                self.node.spawn(log, "etcd-warden", "serve")
            elif command != "systemctl enable etcd-warden":
                self.show(self.node, command)
        self.await_upload()

    def rotate_key(self) -> None:
        use_keys(self.node, "new", "old")
        old = find_running(self.node, "kube-apiserver")
        self.node.must(*CTR, "tasks", "kill", "--signal=KILL", *old)
        wait("the API server restarts", lambda: find_running(self.node, "kube-apiserver") - old)
        wait("the API server is ready", lambda: self.kubectl("get", "--raw=/readyz"))
        self.node.shell("kubectl get secrets --all-namespaces -ojson | kubectl replace -f -")
        use_keys(self.node, "new")

    def await_upload(self) -> None:
        now = time.time()
        wait("the archive is in the bucket", lambda: self.has_uploaded_archive(self.node, now))
        since = time.strftime("%FT%T", time.gmtime(self.node.path(KEY_FILE).stat().st_ctime))
        listing = ("etcd-warden", "files", "list", "--destination=offsite", "-w=json")
        wait(
            "the files are in the bucket",
            lambda: any(each["since"] >= since for each in json.loads(self.node.must(*listing))),
        )
        status = ("etcd-warden", "status", "-w=summary")
        wait("status agrees", lambda: self.has_verified_files(self.node.must(*status)))

    def recover(self, flags: str) -> None:
        self.show(self.node, f"{self.find_recovery_command()} {flags} --yes")

    def finish(self, secrets: list[str], key: str) -> None:
        self.check_recovered(secrets, key)
        for command in commands_in(RECOVERY, "3. Check the cluster"):
            self.show(self.node, command)
        self.start_backups(commands_in(RECOVERY, "4. Resume backups"))
        tell("backups have resumed")

    def check_refusal(self, old_address: str) -> None:
        places = "/etc/default /etc/kubernetes /var/lib/encryption /var/lib/etcd /var/lib/kubelet"
        describe = f"find {places} -printf '%p %C@\\n' 2>&1; systemctl is-enabled kubelet"
        before = self.node.run("sh", "-c", describe).out
        script = f"cd {HOME}; {self.bucket.credentials} {self.find_recovery_command()} --yes"
        refusal = self.node.run("sh", "-c", script, limit=LIMIT)
        output = refusal.out + refusal.err
        print(output, flush=True)
        expect("the exit code at a new address", 1, refusal.code)
        for text in (old_address, "lost-control-plane#if-the-address-has-changed"):
            expect(f"the refusal mentions {text}", True, text in output)
        expect("the node after the refusal", before, self.node.run("sh", "-c", describe).out)
        tell("recover has refused the new address, and changed nothing")

    def move(self, old_address: str) -> None:
        _, *commands = commands_in(RECOVERY, "If the address has changed")
        variables = f"OLD={old_address} NEW={NEW_ADDRESS}; "
        node = self.node
        for command in commands:
            if command.startswith("export KUBECONFIG="):
                wait(
                    "the API server responds", lambda: self.node.shell("kubectl get --raw=/readyz")
                )
            elif command.endswith(" /etc/kubernetes/kubelet.conf"):
                node = self.worker  # the remaining commands are for the workers
            self.show(node, command, variables)
        self.kubeconfig.write_text(self.kubeconfig.read_text().replace(old_address, NEW_ADDRESS))

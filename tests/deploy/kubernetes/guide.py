"""Runs the commands of the Kubernetes guide, from the installation to the loss of etcd."""

import json
import re
import shutil
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import yaml
from bucket import Bucket
from harness.runbook_pages import blocks_in
from harness.support import BINARY
from images import libraries
from stack import Stack

from lab import ROOT
from lab.kubeadm import Cluster
from lab.machine import Machine
from lab.waiting import LabError, wait_until

MANIFESTS = ROOT / "deploy" / "kubernetes"
[IMAGE] = re.findall(r'image: "(.*)"', (MANIFESTS / "static-pod.yaml").read_text())
REPOSITORY = IMAGE.partition(":")[0]
KUBECTL = "kubectl -n etcd-warden"
BACKUPS = "/var/lib/etcd-warden/prod"
KUBELET_FLAGS = "/var/lib/kubelet/kubeadm-flags.env"
LIMIT = 420


def page(heading: str) -> list[str]:
    return ["\n".join(each) for each in blocks_in(ROOT / "docs/platforms/kubernetes.md", heading)]


def expect(condition: object, failure: str) -> None:
    if not condition:
        raise LabError(failure)


def add_backup_disk(node: Machine) -> None:
    """Backups leave 15% of the disk free, which this host may not have."""
    node.shell("mount --mkdir -t tmpfs -o size=16G,mode=755 tmpfs /var/lib/etcd-warden")


class Guide:
    """The first node doubles as the workstation, and hosts MinIO and Prometheus."""

    def __init__(self, cluster: Cluster, shared: Path) -> None:
        self.nodes = cluster.machines
        self.home = shared / "home"
        self.home.mkdir(exist_ok=True)
        bucket = Bucket(self.nodes[0], shared)
        self.bucket, self.endpoint, self.credentials = bucket.path, bucket.url, bucket.credentials
        self.stack = Stack(cluster, shared)

        for node in self.nodes:
            add_backup_disk(node)
        (self.home / "deploy").symlink_to(ROOT / "deploy")

    def shell(self, script: str) -> str:
        variables = f"{self.credentials} AWS_ENDPOINT_URL={self.endpoint} AWS_REGION=us-east-1"
        return self.nodes[0].shell(f"export HOME='{self.home}' {variables}; cd\n{script}", LIMIT)

    def retry(self, script: str) -> None:
        wait_until(lambda: self.shell(script) is not None, LIMIT, script, [], 5)

    def wait_for_series(self, expression: str, count: int) -> None:
        wait_until(lambda: len(self.stack.query(expression)) == count, LIMIT, expression, [], 5)

    def pods(self) -> list[str]:
        return self.shell(f"{KUBECTL} get pods -o name --sort-by=.spec.nodeName").split()

    def uninstall(self) -> None:
        self.shell("kubectl delete namespace etcd-warden")
        for node in self.nodes:
            node.shell("find /var/lib/etcd-warden /opt/etcd-warden -mindepth 1 -delete")

    def run_cron_job(self) -> None:
        [install] = page("Install")
        self.shell("\n".join(install.replace("/prod", "/cron").splitlines()[:2]))
        backups = yaml.safe_load((self.home / "cron/values.yaml").read_text())["backups"]
        placeholders = {
            "NODE": self.nodes[1].name,
            "IMAGE": IMAGE,
            "DESTINATION": backups["destination"],
            "STORAGE": json.dumps(backups["storage"]),
            "RECIPIENT": backups["ageRecipients"][0],
        }
        manifest = (MANIFESTS / "cronjob.yaml").read_text()
        for name, value in placeholders.items():
            manifest = manifest.replace(name, value)
        self.nodes[0].must("kubectl", "apply", "-f", "-", text=manifest)
        self.shell(
            f"""{KUBECTL} create job now --from=cronjob/etcd-backup
{KUBECTL} wait job/now --for=condition=Complete --timeout=3m
etcd-warden drill --destination s3://bucket/cron --key-file cron/recovery.key"""
        )
        self.uninstall()

    def install(self) -> None:
        self.stack.create_resources()
        [install], [verify] = page("Install"), page("Verify the installation")
        expect(len(install.splitlines()) <= 4, "the installation takes too many commands")
        notes = self.shell(install)
        expect("WARNING" not in notes and page("Restore")[0] in notes, notes)
        rollout, doctor, *others = verify.splitlines()
        self.shell(rollout)
        self._expect_checks("not checked")

        self.stack.start_servers()
        self.wait_for_series("up == 1", 3)
        self.wait_for_series("etcdwarden_webhook_last_heartbeat_timestamp_seconds > 0", 1)
        self.wait_for_series("max(etcdwarden_backup_copy_stored) > 0", 1)
        self._expect_checks("ok")
        print(self.shell("\n".join([f"{doctor} || [ $? = 3 ]", *others])))
        code = self.shell("curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:12379/metrics")
        expect(code == "401", "the metrics need no password")

        upgrade = install.splitlines()[-1].replace("helm install", "helm upgrade")
        before = self.pods()
        notes = self.shell(f"{upgrade} --set monitoring.labels.release=typo")
        expect("serviceMonitorSelector" in notes and "ruleSelector" in notes, notes)
        self.shell(upgrade)
        expect(self.pods() == before, "an upgrade without changes has restarted the pods")
        self._check_control_plane_files()

    def _expect_checks(self, severity: str) -> None:
        """Only the first pod receives the heartbeat."""
        # Three pods take their first backup and drill on this one host.
        doctor = "etcd-warden doctor --command-timeout 1m"
        report = self.shell(f"{KUBECTL} exec {self.pods()[0]} -- {doctor} || [ $? = 3 ]")
        for subject in ("scrapes", "webhook"):
            expect(re.search(rf"(?m)^  {severity} +{subject} ", report), report)
        expect(not re.search(r"\binit\b|systemctl|/usr/local/bin", report), report)

    def _check_control_plane_files(self) -> None:
        source = "--destination s3://bucket/prod --key-file prod/recovery.key"

        def hosts() -> set[str]:
            versions = json.loads(self.shell(f"etcd-warden files list {source} -w json"))
            return {each["host"] for each in versions}

        wait_until(lambda: len(hosts()) == 3, LIMIT, "each node's files are uploaded", [], 10)
        self.shell(
            f"""/opt/etcd-warden/etcd-warden files extract {source} --output files
cmp {{files,}}/etc/kubernetes/pki/ca.key
cmp {{files,}}/var/lib/kubelet/instance-config.yaml"""
        )

    def destroy_etcd(self) -> None:
        self.shell("kubectl create configmap last-write")
        archived = f"max(etcdwarden_archive_copy_covered_timestamp_seconds) > {time.time()}"
        self.wait_for_series(archived, 1)

        # Without an API server, a restarted kubelet runs only the static pods, and never stops one.
        for node in self.nodes:
            node.must("mv", KUBELET_FLAGS, f"{KUBELET_FLAGS}.off")
            node.kill("kubelet")
        for node in self.nodes:
            node.shell("crictl --timeout=60s rmp --all --force")
            node.shell("find /var/lib/etcd -type f -exec shred --iterations=1 {} +")
        # The recovery must use the bucket, while the other two replicas remember the old cluster.
        self.nodes[0].must("rm", "-r", BACKUPS)
        for node in self.nodes:
            node.must("mv", f"{KUBELET_FLAGS}.off", KUBELET_FLAGS)
        probe = self.nodes[0].run("kubectl", "get", "nodes", "--request-timeout=5s")
        expect(probe.code != 0, "the API server still works")

    @staticmethod
    @contextmanager
    def _without_host_tools(node: Machine) -> Iterator[None]:
        """A node shares this host's files, so hide those that a real node would lack."""
        hidden = [str(BINARY), *node.shell("type -ap rclone age").split()]
        hidden += [str(each) for each in libraries([BINARY]).values() if "spdlog" in each.name]
        with ExitStack() as mounts:
            for path in {Path(each).resolve() for each in hidden}:
                node.must("mount", "--bind", "/dev/null", path)
                mounts.callback(node.must, "umount", path)
            node.must("mount", "-t", "tmpfs", "tmpfs", "/var/tmp")
            mounts.callback(node.must, "umount", "/var/tmp")
            yield

    def recover(self) -> None:
        first = self.nodes[0]
        with ExitStack() as bare:
            for node in self.nodes:
                bare.enter_context(self._without_host_tools(node))
            shutil.copy(self.home / "prod/recovery.key", first.path("/run"))
            _, without_ssh = page("Restore")
            script = f"cd /run; export {self.credentials}; {without_ssh} --yes -w json"
            plan = json.loads(first.shell(script, LIMIT))
            report = first.path(Path("/run", plan["report"])).read_text()
            expect("etcd-warden init" not in report, report)
            for node in self.nodes[1:]:
                shutil.copytree(first.path(plan["directory"]), node.path(plan["directory"]))
            by_name = {node.name: node for node in self.nodes}
            for step in plan["commands"]:
                by_name[step["member"]].shell(f"cd /run; {step['command']}", LIMIT)
        self.retry("kubectl get configmap last-write")

    def check_after_recovery(self) -> None:
        since = time.time()
        self.wait_for_series(f"etcdwarden_archive_copy_covered_timestamp_seconds > {since}", 3)
        self.wait_for_series('ALERTS{severity="critical"}', 0)

        # The schedule is hourly, so request a backup from each daemon.
        for node, pod in zip(self.nodes, self.pods(), strict=True):
            before = set(node.path(BACKUPS).glob("*.db"))
            for command in ("take", "copy"):
                self.shell(f"{KUBECTL} exec {pod} -- etcd-warden backup {command}")
            expect(set(node.path(BACKUPS).glob("*.db")) - before, f"{pod} took no backup")

        self.wait_for_series(f"timestamp(up) > {time.time() + 60} and up == 1", 3)
        pages = self.stack.query(
            'last_over_time(ALERTS{severity="critical"}[1m])'
            ' or last_over_time(ALERTS{alertname="EtcdDataLost"}[1h])'
        )
        expect(not pages, f"alerts after the recovery: {pages}")
        print("active alerts:", sorted({each["alertname"] for each in self.stack.query("ALERTS")}))

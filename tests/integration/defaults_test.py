#!/usr/bin/env -S python3 -B
"""Does a command without flags find the right cluster, and does `init` set up its backups?

The test has a network of its own, so that a real etcd can listen at port 2379. Each command sees
the files of one kind of node, and no process.
"""

import hashlib
import json
import os
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from harness.support import BINARY, LabTest

# isort: split
from lab.certificates import Certificates
from lab.loopback import EtcdCluster, Ports
from lab.process import Process, environment
from lab.waiting import wait_until

Files = dict[str, str | Path]
Done = subprocess.CompletedProcess[str]

URL = "https://127.0.0.1:2379"
INSTALLED = "etc/etcd-warden/etcd-warden.yaml"
MOUNT = 'mount -t overlay -o "lowerdir=$0/etc:/etc" none /etc && mount --bind "$0/var/lib" /var/lib'
STATIC_POD = """
metadata: {name: etcd}
spec:
  containers:
    - name: etcd
      command: [etcd, --name=etcd-1, --data-dir=/var/lib/etcd, --client-cert-auth=true,
                --advertise-client-urls=https://127.0.0.1:2379,
                --listen-client-urls=https://127.0.0.1:2379,
                --cert-file=/etc/kubernetes/pki/etcd/server.crt,
                --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt]
      volumeMounts: [{name: data, mountPath: /var/lib/etcd},
                     {name: certs, mountPath: /etc/kubernetes/pki/etcd}]
  volumes: [{name: data, hostPath: {path: /var/lib/etcd}},
            {name: certs, hostPath: {path: /etc/kubernetes/pki/etcd}}]
"""


def service(settings: str, ca: str, certificate: str, key: str) -> Files:
    return {
        "etc/systemd/system/etcd.service": f"[Service]\nEnvironmentFile=/{settings}\n"
        "ExecStart=/usr/bin/etcd\n",
        settings: f"ETCD_DATA_DIR=/var/lib/etcd\nETCD_LISTEN_CLIENT_URLS={URL}\n"
        f"ETCD_ADVERTISE_CLIENT_URLS={URL}\nETCD_TRUSTED_CA_FILE=/{ca}\n"
        f"ETCD_CERT_FILE=/{certificate}\nETCD_KEY_FILE=/{key}\n",
    }


def nodes(pki: Certificates) -> dict[str, Files]:
    def client(directory: str, *names: str) -> Files:
        files = (pki.ca, pki.client_cert, pki.client_key)
        return {f"{directory}/{name}": file for name, file in zip(names, files, strict=True)}

    def rancher(program: str, data: str, flags: str) -> Files:
        unit = f"[Service]\nExecStart=/usr/local/bin/{program} server {flags}\n"
        name = {"k3s": "k3s", "rke2": "rke2-server"}[program]
        return {f"etc/systemd/system/{name}.service": unit} | client(
            f"{data}/server/tls/etcd", "server-ca.crt", "client.crt", "client.key"
        )

    own = ("etc/etcd/ca.crt", "etc/etcd/server.crt", "etc/etcd/server.key")
    server: Files = dict(zip(own, (pki.ca, pki.server_cert, pki.server_key), strict=True))
    spray, host = "etc/ssl/etcd/ssl", socket.gethostname()
    return {
        "kubeadm": {"etc/kubernetes/manifests/etcd.yaml": STATIC_POD}
        | client("etc/kubernetes/pki/etcd", "ca.crt", "healthcheck-client.crt",
                 "healthcheck-client.key"),
        "kubespray": service("etc/etcd.env", f"{spray}/ca.pem", f"{spray}/member-n1.pem",
                             f"{spray}/member-n1-key.pem")
        | client(spray, "ca.pem", "admin-n1.pem", "admin-n1-key.pem"),
        "wrapped-kubespray": client(spray, "ca.pem", f"admin-{host}.pem", f"admin-{host}-key.pem"),
        "k3s": rancher("k3s", "var/lib/k3s-data", "--cluster-init --data-dir /var/lib/k3s-data"),
        "rke2": rancher("rke2", "var/lib/rancher/rke2", ""),
        "debian": service("etc/default/etcd", *own) | server,
        "red-hat": service("etc/etcd/etcd.conf", *own) | server,
    }  # fmt: skip


def digest_of(directory: Path) -> dict[Path, str]:
    files = [file for file in directory.rglob("*") if file.is_file()]
    return {file: hashlib.sha256(file.read_bytes()).hexdigest() for file in files}


class NodeTest(LabTest):
    def make_node(self, name: str, files: Files) -> list[str]:
        """Returns the words that run a program on this node."""
        root = self.state / name
        for directory in ("etc", "var/lib"):
            (root / directory).mkdir(parents=True)
        for path, content in files.items():
            file = root / path
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(content if isinstance(content, str) else content.read_text())
            file.chmod(0o600 if "key" in file.name or "manifests" in path else 0o644)
        return ["unshare", "--mount", "--pid", "--kill-child", "--mount-proc",
                "sh", "-c", f'{MOUNT} && exec "$@"', str(root)]  # fmt: skip

    def type(self, node: list[str], *arguments: str | Path, **variables: str) -> Done:
        return subprocess.run(
            [*node, BINARY, *arguments], capture_output=True, text=True, check=False, timeout=120,
            env=environment() | variables, stdin=subprocess.DEVNULL,
        )  # fmt: skip

    def assert_reaches(self, cluster: EtcdCluster, done: Done) -> None:
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        self.assertEqual(cluster.etcdctl("member", "list").strip(), done.stdout.strip())


class WithTls(NodeTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        pki = Certificates.create(cls.state / "pki")
        cls.cluster = cls.enterClassContext(cls.make_cluster("etcd", [Ports(2379, 2380)], pki))
        cls.cluster.etcdctl("put", "key", "value")
        cls.nodes = nodes(pki)

    def test_each_kind_of_node_is_found(self) -> None:
        for name, files in self.nodes.items():
            with self.subTest(name):
                done = self.type(self.make_node(name, files), "member", "list")
                self.assert_reaches(self.cluster, done)
                self.assertRegex(done.stderr, rf"\A.*{URL} .*\n\Z")

    def test_status_without_a_configuration_says_that_data_loss_is_unchecked(self) -> None:
        node = self.make_node("unconfigured", self.nodes["kubeadm"])
        self.assertIn("data loss", self.type(node, "status", "-w", "summary").stdout)

    def test_settings_that_name_no_cluster_never_lead_to_another_cluster(self) -> None:
        node = self.make_node("unnamed", self.nodes["kubeadm"])
        self.assert_reaches(
            self.cluster, self.type(node, "member", "list", ETCDCTL_INSECURE_TRANSPORT="true")
        )
        missing = {"ETCD_WARDEN_CONFIG": "/missing.yaml", "ETCDCTL_USER": "root:SECRET"}
        for arguments, variables, cause in (
            ("member list", missing, "/missing.yaml"),
            ("member list", {"ETCDCTL_DISCOVERY_SRV": "example.invalid"}, "ETCDCTL_DISCOVERY_SRV"),
            ("member list --endpoints=", {}, "--endpoints"),
            ("member list --config.file=", {}, "--config.file: "),
            ("keys show a --at-time 10:15", {"TZ": "CET-1CEST"}, "TZ=CET-1CEST"),
            ("--user=root:SECRET get key", {}, ": get\n"),
            ("member list -u root:SECRET --pasword=SECRET", {}, "-u --pasword"),
        ):
            done = self.type(node, *arguments.split(), **variables)
            self.assertEqual(2, done.returncode, arguments)
            self.assertIn(cause, done.stderr)
            self.assertNotIn("SECRET", done.stderr)

    def test_a_user_who_cannot_read_the_key_is_told_to_use_sudo(self) -> None:
        node = self.make_node("user", self.nodes["kubeadm"])
        # The capabilities are gone, and the files belong to another user.
        for file in (self.state / "user").rglob("*.*"):
            os.chown(file, 1, 1)
        user = ["setpriv", "--ruid=2", "--bounding-set=-all", "--inh-caps=-all"]
        done = self.type([*node, *user], "status")
        self.assertEqual(2, done.returncode, done.stdout)
        self.assertRegex(done.stderr, "healthcheck-client.key.*\n(.*\n)?hint: .*sudo")

    def test_the_commands_that_init_prints_keep_sudo(self) -> None:
        node = self.make_node("sudo", self.nodes["kubeadm"])
        directory = self.state / "by-sudo"
        init = ("init", f"--directory={directory}", "--destination=none", "-w=json")
        steps = json.loads(self.type(node, *init, SUDO_UID="1000").stdout)["next_steps"]
        for command in ("serve", "status", "recover"):
            self.assertIn(f"sudo etcd-warden {command}", "\n".join(steps))

    def test_serve_is_an_exporter_without_a_file(self) -> None:
        argv = [*self.make_node("serve", self.nodes["rke2"]), str(BINARY), "serve"]
        daemon = Process(
            "serve", [*argv, "--web.listen-address=127.0.0.1:12379"], self.state / "log"
        )
        daemon.start()
        self.addCleanup(daemon.kill)
        scrape = ["curl", "--silent", "http://127.0.0.1:12379/metrics"]
        wait_until(
            lambda: (
                b'etcdwarden_up{etcd_cluster="local"} 1'
                in subprocess.run(scrape, capture_output=True, check=False).stdout
            ),
            60,
            "the cluster is exported",
            [daemon],
        )

    def test_init_leads_to_backups_and_previews_change_nothing(self) -> None:
        node = self.make_node("init", self.nodes["kubeadm"])
        work = self.state / "work"
        (work / "far").mkdir(parents=True)
        init = ["init", f"--directory={work}/own", f"--destination={work}/far"]
        config = {"ETCD_WARDEN_CONFIG": f"{work}/own/etcd-warden.yaml"}

        def ask(*arguments: str) -> object:
            done = self.type(node, *arguments, "-w", "json", **config)
            self.assertEqual(0, done.returncode, f"{arguments}: {done.stdout}{done.stderr}")
            return json.loads(done.stdout)

        self.assertIn("add --destination", self.type(node, *init[:2]).stderr)
        ask(*init, "--dry-run")
        self.assertEqual({}, digest_of(work))
        for command in (
            " ".join(init),
            "backup take",
            "backup copy",
            "backup take",
            "check-config",
        ):
            ask(*command.split())
        self.assertEqual(0o600, (work / "own" / "manifest.key").stat().st_mode & 0o777)
        before = digest_of(work)
        self.assertRegex(self.type(node, *init).stderr, "doctor --config.file.*help destinations")
        self.assertEqual(before, digest_of(work))
        pending = [{"destination": "offsite", "pending": 1}]
        self.assertEqual(pending, ask("backup", "copy", "--dry-run"))
        for command in ("backup take", "backup pin latest", "backup unpin latest", "backup verify",
                        "backup fetch latest", "backup rebuild", "backup prune", "drill", "defrag",
                        "backup adopt --cluster-id=1234", f"snapshot save {work}/new.db",
                        f"restore plan latest --output={work}/plan.json",
                        "keys restore --from=latest --all"):  # fmt: skip
            ask(*command.split(), "--dry-run")
            self.assertEqual(before, digest_of(work), command)
        screen = self.type(node, "status", "-w", "summary", **config).stdout
        self.assertRegex(screen, r"(?s)\A[^\n]*local[^\n]*\bhealthy.*etcd-1.*2 backups")
        self.assertLessEqual(max(map(len, screen.splitlines())), 100)


class WithoutTls(NodeTest):
    def test_the_order_of_choices_never_turns_a_script_to_another_cluster(self) -> None:
        local = self.make_cluster("local", [Ports(2379, 2380)])
        other = self.start_cluster("other", size=1)
        text = f"clusters: [{{name: other, endpoints: ['{other.endpoints[0]}']}}]"
        node = self.make_node("node", {INSTALLED: text})
        named = {"ETCD_WARDEN_CONFIG": f"/{INSTALLED}"}
        self.assert_reaches(other, self.type(node, "member", "list"))
        with local:
            self.assert_reaches(local, self.type(node, "member", "list"))
            self.assert_reaches(other, self.type(node, "member", "list", "--cluster=other"))
            self.assert_reaches(other, self.type(node, "member", "list", **named))
            done = self.type(node, "member", "list", ETCDCTL_ENDPOINTS="127.0.0.1:2379", **named)
            self.assert_reaches(local, done)
            self.assertEqual("", done.stderr)
            screen = self.type(node, "status", "-w", "summary").stdout
            self.assertIn(f"{INSTALLED} does not match this etcd", screen)
            self.assertNotIn("etcd-warden init", screen)
            self.assertIn(f"{INSTALLED} does not match this etcd", self.type(node, "status").stderr)
        stopped = {
            "etc/systemd/system/etcd.service": "[Service]\n"
            "ExecStart=/usr/bin/etcd --data-dir=/var/lib/e",
            "var/lib/e/member/snap/db": "",
        }
        done = self.type(self.make_node("stopped", {INSTALLED: text, **stopped}), "member", "list")
        self.assertEqual((1, ""), (done.returncode, done.stdout))
        self.assertIn(f"--config.file /{INSTALLED}", done.stderr)

    def test_an_installed_file_that_cannot_be_loaded_is_never_ignored(self) -> None:
        local = self.enterContext(self.make_cluster("plain", [Ports(2379, 2380)]))
        text = "clusters: [{name: prod, endpoints: ['http://127.0.0.1:2379']}]"
        node = self.make_node("typo", {INSTALLED: f"{text}\nscrap: {{}}"})
        for command in ("doctor", "status", "member list", "recover --dry-run", "backup list"):
            done = self.type(node, *command.split())
            self.assertEqual(2, done.returncode, command)
            self.assertRegex(done.stderr, r"(?s)scrap.*--destination")
        # In a disaster, flags get past the file, but `doctor` still fails.
        done = self.type(node, "member", "list", "--endpoints=127.0.0.1:2379")
        self.assert_reaches(local, done)
        self.assertIn("scrap", done.stderr)
        done = self.type(node, "doctor", ETCDCTL_ENDPOINTS="127.0.0.1:2379")
        self.assertEqual(1, done.returncode, done.stdout)
        self.assertIn("scrap", done.stdout)

        node = self.make_node("denied", {INSTALLED: text})
        os.chown(self.state / "denied" / INSTALLED, 1, 1)
        (self.state / "denied" / INSTALLED).chmod(0o600)
        node += ["setpriv", "--ruid=2", "--bounding-set=-all", "--inh-caps=-all"]
        done = self.type(node, "status", "-w", "summary")
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"(?s)etcd-1.*sudo etcd-warden status")
        self.assertNotIn("init", done.stdout)
        self.assert_reaches(local, self.type(node, "member", "list"))
        done = self.type(node, "doctor")
        self.assertEqual(2, done.returncode, done.stdout)
        self.assertIn("sudo", done.stderr)

    def test_backup_take_without_a_configuration_suggests_a_single_snapshot(self) -> None:
        done = self.type(self.make_node("unconfigured", {}), "backup", "take")
        self.assertEqual(2, done.returncode, done.stderr)
        self.assertIn("snapshot save FILE", done.stderr)

    def test_status_asks_the_peers_of_a_stopped_member(self) -> None:
        cluster = self.start_cluster("three", size=3)
        own = cluster.members[0]
        own.stop()

        def status(name: str, peer_url: str) -> Done:
            unit = (
                f"[Service]\nExecStart=/usr/bin/etcd --name={own.name} --data-dir={own.data}"
                f" --initial-advertise-peer-urls={peer_url}"
                f" --listen-client-urls={cluster.endpoints[0]}\n"
            )
            node = self.make_node(name, {"etc/systemd/system/etcd.service": unit})
            return self.type(node, "status", "-w", "json")

        done = status("member", own.peer_url)
        self.assertEqual(1, done.returncode, done.stderr)
        names = [row.get("name") for row in json.loads(done.stdout)]
        self.assertCountEqual([member.name for member in cluster.members], names)
        done = status("stranger", "http://127.0.0.1:1")
        self.assertEqual(1, len(json.loads(done.stdout)))
        self.assertIn("--endpoints", done.stderr)


if __name__ == "__main__":
    if os.geteuid() != 0:
        print("skipped 'only root can mount'\nOK (skipped=1)")  # as unittest reports it
    elif "WARDEN_OWN_NETWORK" in os.environ:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        unittest.main()
    else:
        inside = os.environ | {"WARDEN_OWN_NETWORK": "yes"}
        os.execvpe("unshare", ["unshare", "--net", sys.executable, "-B", *sys.argv], inside)

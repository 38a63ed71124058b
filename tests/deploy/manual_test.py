#!/usr/bin/env -S python3 -B
"""Types the manual on a booted Debian 12, which is the first of three members of an old cluster and
has the package installed. The operator is not root.

With WARDEN_MANUAL=update, the pages get the output of this run.
"""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from transcripts import type_page

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lab import ROOT, debian
from lab.aging import FIRST_LOG, OldCluster, provide
from lab.debian import ETCD_DATA, PATIENCE, boot, build_package, install, stripped_binary
from lab.machine import Result
from lab.process import Process
from lab.sandbox import HOME, OPERATOR, run
from lab.waiting import wait_until

PKI = "/etc/etcd/pki"
HOSTS = {f"etcd-{number}": f"10.0.0.1{number}" for number in (1, 2, 3)}
PAGES = ("getting-started", "backups", "restore-tests", "destinations", "from-cron",
         "point-in-time-recovery", "lost-backup-host", "key-history", "deleted-keys", "members",
         "defragmentation", "manual-restore", "monitoring", "README")  # fmt: skip
COLUMNS = 100
# A meter of progress erases its line. The terminal of sudo echoes the end of the input as ^@.
INVISIBLE = re.compile(r"[^\n]*\r\x1b\[K|\r|\^@")
INCIDENT = re.compile(r"--incident \S+")
KEYS = ("/shop/cart", "/shop/prices")
OLD = OldCluster(
    debian.ETCD_VERSION,
    tuple((name, f"https://{host}:2380") for name, host in HOSTS.items()),
    "https://10.0.0.10:2380",
)


def settings_of(name: str, pki: Path | str, data: Path | str) -> dict[str, str]:
    client, peer = f"https://{HOSTS[name]}:2379", f"https://{HOSTS[name]}:2380"
    tls = {"trusted-ca-file": "ca.crt", "cert-file": "server.crt", "key-file": "server.key"}
    return {
        **debian.initial_flags(OLD, name), "data-dir": str(data), "client-cert-auth": "true",
        "listen-client-urls": client, "advertise-client-urls": client,
        "listen-peer-urls": peer,
        **{side + flag: f"{pki}/{file}" for side in ("", "peer-") for flag, file in tls.items()},
    }  # fmt: skip


def make_certificates(pki: Path) -> None:
    pki.mkdir()
    names = "subjectAltName=" + ",".join(f"IP:{host}" for host in HOSTS.values())
    signed = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE"]
    for name, more in (("ca", []), ("server", [*signed, "-addext", names]), ("client", signed)):
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-days", "365", "-subj", f"/CN={name}", "-keyout", f"{name}.key",
             "-out", f"{name}.crt", *more],
            cwd=pki, check=True, capture_output=True,
        )  # fmt: skip


class Manual(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="warden-manual-")))
        self.machine = machine = boot("manual")
        self.addCleanup(machine.close)
        self.package = build_package(self.scratch, "1.0.0")
        install(machine, self.package, "etcd-server", "etcd-client", "rclone")
        machine.must("systemctl", "stop", "etcd")
        debian.add_operator(machine)
        machine.must("mkdir", "/mnt/backups")
        machine.must("mount", "-t", "tmpfs", "-o", "mode=755", "share", "/mnt/backups")
        for host in HOSTS.values():
            run(*machine.in_network("ip", "address", "add", host, "dev", "lo"))
        pki = self.scratch / "pki"
        make_certificates(pki)
        for name in ("ca.crt", "server.crt", "server.key", "client.crt", "client.key"):
            mode = 0o600 if name.endswith("key") else 0o644
            machine.write(f"{PKI}/{name}", (pki / name).read_text(), mode)
        machine.must("chown", "etcd", f"{PKI}/server.key")
        provide(OLD)
        debian.configure_etcd(machine, OLD, "etcd-1", settings_of("etcd-1", PKI, ETCD_DATA))
        # The other members share only the network with the machine.
        self.others = {}
        for name in list(HOSTS)[1:]:
            flags = [f"--{k}={v}" for k, v in settings_of(name, pki, self.scratch / name).items()]
            OLD.copy(name, self.scratch / name)
            argv = machine.in_network("etcd", *flags)
            self.others[name] = Process(name, argv, self.scratch / f"{name}.log")
            self.others[name].start()
            self.addCleanup(self.others[name].kill)
        machine.must("systemctl", "start", "etcd")
        for key in KEYS:
            self.etcdctl("put", key, "1")
        for data in (machine.path(ETCD_DATA), *(self.scratch / name for name in self.others)):
            logs = [each.name for each in data.glob("member/wal/*.wal")]
            self.assertTrue(logs, data)
            self.assertNotIn(FIRST_LOG, logs, data)

    def as_operator(self, line: str) -> Result:
        return self.machine.run("runuser", "--login", OPERATOR, "--command", f"{line} 2>&1")

    def sudo(self, line: str) -> str:
        done = self.as_operator(f"sudo {line}")
        self.assertEqual(0, done.code, f"{line}\n{done.out}")
        return done.out

    def etcdctl(self, *arguments: str, hosts: Iterable[str] = HOSTS.values()) -> str:
        endpoints = ",".join(f"https://{host}:2379" for host in hosts)
        return self.machine.out(
            "etcdctl", f"--endpoints={endpoints}", f"--cacert={PKI}/ca.crt",
            f"--cert={PKI}/client.crt", f"--key={PKI}/client.key", "--command-timeout=30s",
            *arguments,
        )  # fmt: skip

    def keys(self) -> list[str]:
        return self.etcdctl("get", "--prefix", "--keys-only", "/shop/").split()

    def backups(self, *flags: str) -> list[dict[str, Any]]:
        listed = self.machine.run("etcd-warden", "backup", "list", "-w", "json", *flags)
        return json.loads(listed.out) if listed.code == 0 else []

    def count_continuous(self) -> int:
        """The number of ranges, local or off-site, in which any time can be restored."""
        places = json.loads(self.machine.out("etcd-warden", "backup", "ranges", "-w", "json"))
        ranges = [each for place in places for each in place["ranges"]]
        return sum(each["every_time"] and each["from"] != each["to"] for each in ranges)

    def on_terminal(self, command: str) -> Result:
        """Runs the command with sudo, which would drop a NO_COLOR of the operator."""
        line = f"stty cols {COLUMNS} rows 50; sudo NO_COLOR=1 {command}"
        return self.as_operator(f"script -qec {shlex.quote(line)} /dev/null")

    def wait_for_archive(self) -> None:
        revision = json.loads(self.etcdctl("get", "-w", "json", KEYS[0]))["header"]["revision"]
        history = ("etcd-warden", "keys", "history", f"--since-revision={revision - 1}")
        wait_until(
            lambda: KEYS[1] in self.machine.run(*history).out,
            PATIENCE,
            "the archive has the last change",
        )

    def prepare(self, command: str) -> None:
        """Makes the situation that the page describes."""
        machine = self.machine
        if command.startswith("etcd-warden snapshot verify"):
            machine.must("mkdir", "-p", "/backup/etcd")
            for day in ("monday", "tuesday"):
                self.etcdctl("snapshot", "save", f"/backup/etcd/{day}.db", hosts=[HOSTS["etcd-1"]])
        elif command == "etcd-warden backup list":
            wait_until(
                lambda: len(self.backups("--destination=offsite")) == len(self.backups()),
                PATIENCE,
                "every backup is copied",
            )
        elif command == "etcd-warden backup ranges":
            wait_until(lambda: self.count_continuous() == 2, PATIENCE, "the archive is copied")
        elif command == "etcd-warden status" and not self.is_paused:
            if machine.path("/etc/etcd-warden/recovery.key").exists():
                machine.must("mv", "/etc/etcd-warden/recovery.key", str(HOME))
            wait_until(
                lambda: "off-site  verified" in machine.run("etcd-warden", "status").out,
                PATIENCE,
                "the daemon has probed the destination",
            )
        elif command.startswith(f"etcd-warden keys history {KEYS[1]}"):
            for value in ("apples: 3", "apples: 300"):
                self.etcdctl("put", KEYS[1], value)
            self.wait_for_archive()
        elif command.startswith("etcd-warden keys history --deleted"):
            self.etcdctl("del", "--prefix", "/shop/")
            self.wait_for_archive()
        elif command.startswith("etcd-warden member replace"):
            self.etcdctl("put", KEYS[0], "2")
            machine.must("sh", "-c", "systemctl stop etcd && rm -r /var/lib/etcd/default/member")
        elif command.startswith("etcd-warden restore plan"):
            # The newest backup may be from when the replaced member was still a learner.
            self.sudo("etcd-warden backup take")
        elif command == "systemctl stop etcd":
            self.restore_others()
        elif command == "systemctl start etcd":
            for other in self.others.values():
                other.start()
        elif "s ago" in command:
            time.sleep(3)  # the moment must lie after the backups of the previous page

    def type(self, typed: str) -> tuple[str, str]:
        typed = INCIDENT.sub(self.incident, typed)
        command = typed.removeprefix("sudo ")
        self.prepare(command)
        for _ in range(60):  # a wait for the daemon's first drill would add a line
            done = self.on_terminal(command)
            if "/drills/.lock" not in done.out:
                break
            time.sleep(1)
        fails = command.endswith("status") and self.is_paused
        self.assertEqual(int(fails), done.code, f"{command}\n{done.out}")
        if command.startswith("systemctl enable"):
            wait_until(
                lambda: self.backups("--destination=offsite"),
                PATIENCE,
                "the first backup is copied",
            )
        elif "--apply" in command or "keys undo" in command:
            self.assertEqual(list(KEYS) if "--apply" in command else [], self.keys())
        elif command.startswith("etcd-warden restore check"):
            self.assertEqual([KEYS[0]], self.keys())
        if offered := INCIDENT.search(done.out):
            self.incident = offered[0]
        return typed, INVISIBLE.sub("", done.out)

    def restore_others(self) -> None:
        plan = self.machine.path(HOME / "plan.json")
        original = self.machine.path(json.loads(plan.read_text())["snapshot"]["file"])
        snapshot = shutil.copy(original, self.scratch)
        self.machine.must("systemctl", "stop", "etcd")
        for other in self.others.values():
            other.kill()
        for name in self.others:
            run(*self.machine.in_network(
                str(stripped_binary()), "restore", "run", f"--plan={plan}", f"--member={name}",
                f"--snapshot={snapshot}", f"--data-dir={self.scratch / name}",
            ))  # fmt: skip

    def scrape_with_prometheus(self) -> None:
        """Prometheus and Alertmanager take the files of `init` as they are."""
        files = self.machine.path("/etc/etcd-warden")
        for program, file, flags in (
            ("prometheus", "prometheus.yml", [f"--storage.tsdb.path={self.scratch}/tsdb"]),
            ("prometheus-alertmanager", "alertmanager.yml",
             [f"--storage.path={self.scratch}/am", "--cluster.listen-address="]),
        ):  # fmt: skip
            argv = self.machine.in_network(program, f"--config.file={files / file}", *flags)
            server = Process(program, argv, self.scratch / f"{program}.log")
            server.start()
            self.addCleanup(server.kill)

    def assert_is_monitored(self) -> None:
        in_network = self.machine.in_network
        query = ("promtool", "query", "instant", "http://127.0.0.1:9090")
        wait_until(
            lambda: "prod" in run(*in_network(*query, "etcdwarden_backup_stored > 0")),
            120,
            "Prometheus sees a backup",
        )
        run(*in_network("amtool", "--alertmanager.url=http://127.0.0.1:9093", "alert", "add",
                        "EtcdWardenTest", "backup=true", "etcd_cluster=prod"))  # fmt: skip
        wait_until(
            lambda: any(each["trigger"]["kind"] == "webhook" for each in self.backups()),
            PATIENCE,
            "the alert has caused a backup",
        )

    def test_the_pages_show_what_their_commands_print(self) -> None:
        self.is_paused = False
        self.incident = ""
        updates = os.environ.get("WARDEN_MANUAL") == "update"
        differences = []
        for page in PAGES:
            if page == "monitoring":
                self.assert_is_monitored()
                wait_until(
                    lambda: "earlier gap" in self.machine.run("etcd-warden", "status").out,
                    PATIENCE,
                    "the archive has resumed after the restore",
                )
                os.kill(self.others["etcd-3"].pid, signal.SIGSTOP)
                self.is_paused = True
            file = next(ROOT.glob(f"docs/*/{page}.md"), ROOT / f"{page}.md")
            differences += type_page(file, self.type, updates)
            if page == "getting-started":
                self.scrape_with_prometheus()
        self.assertEqual([], differences, "\n\n".join(differences))

    def test_init_takes_the_place_of_the_sample_of_the_package(self) -> None:
        machine = self.machine
        sample = machine.out("cat", "/etc/etcd-warden/etcd-warden.yaml")
        self.sudo("etcd-warden init --destination=none")
        self.assertEqual(sample, machine.out("cat", "/etc/etcd-warden/etcd-warden.yaml.sample"))
        machine.must("systemctl", "enable", "--now", "etcd-warden")
        wait_until(self.backups, PATIENCE, "the service has taken a backup")
        # The service reads etcd's root-only key through a credential, so nothing is missing.
        checks = json.loads(machine.run("etcd-warden", "doctor", "-w", "json").out)
        self.assertEqual([], [x for x in checks if x["subject"] in ("restart", "service files")])
        # Starting over works while the daemon is running.
        machine.must("rm", "/etc/etcd-warden/etcd-warden.yaml")
        self.sudo("etcd-warden init --destination=none")
        # The user of the service cannot read the key, but root acts as this user.
        machine.must("systemctl", "stop", "etcd-warden")
        before = len(self.backups())
        self.sudo("etcd-warden backup take")
        self.assertLess(before, len(self.backups()))


if __name__ == "__main__":
    unittest.main()

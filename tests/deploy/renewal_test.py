#!/usr/bin/env -S python3 -B
"""Certificate renewals under real systemd, with an etcd that requires client certificates."""

import itertools
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from lab import ROOT
from lab.certificates import Certificates
from lab.debian import (
    PATIENCE,
    apt,
    boot,
    build_package,
    install,
    journal,
    reboot,
    show,
    stripped_binary,
)
from lab.waiting import wait_until

UNIT = "etcd-warden.service"
WATCHER = "etcd-warden-credentials.service"
UNIT_FILE = f"/etc/systemd/system/{UNIT}"
PKI = "/etc/kubernetes/pki/etcd"
CLIENT = f"{PKI}/healthcheck-client"
ENDPOINT = "https://127.0.0.1:2379"
THREE_POLLS = 15
DAY = 86400
# Without the API server's manifest, `status` does not call the control plane's files verified.
API_SERVER = """\
kind: Pod
metadata: {name: kube-apiserver}
spec: {containers: [{name: kube-apiserver, image: kube-apiserver, command: [kube-apiserver]}]}
"""


class Renewal(unittest.TestCase):
    def setUp(self) -> None:
        self.machine = machine = boot("renewal")
        self.addCleanup(machine.close)
        self.lifetimes = itertools.count(40)
        apt(machine, "install", "--no-install-recommends", "etcd-server", "openssl")
        Certificates.create(machine.path("/srv/pki"))
        machine.shell(f"chown -R etcd /srv/pki; install -d -m 700 {PKI}; cp /srv/pki/ca.crt {PKI}")
        machine.write(
            "/etc/default/etcd",
            f"ETCD_LISTEN_CLIENT_URLS={ENDPOINT}\nETCD_ADVERTISE_CLIENT_URLS={ENDPOINT}\n"
            "ETCD_CERT_FILE=/srv/pki/server.crt\nETCD_KEY_FILE=/srv/pki/server.key\n"
            "ETCD_TRUSTED_CA_FILE=/srv/pki/ca.crt\nETCD_CLIENT_CERT_AUTH=true\n",
        )
        machine.must("systemctl", "restart", "etcd")
        self.issue(CLIENT)

    def issue(self, stem: str) -> None:
        """Writes a certificate and its key. A unique lifetime identifies it in the metrics."""
        self.days = next(self.lifetimes)
        self.machine.shell(
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=client"
            f" -CA /srv/pki/ca.crt -CAkey /srv/pki/ca.key -days {self.days}"
            f" -out {stem}.crt -keyout {stem}.key"
        )

    def await_newest_certificate(self) -> None:
        def is_in_use() -> bool:
            curl = self.machine.in_network("curl", "-sf", "http://127.0.0.1:12379/metrics")
            page = subprocess.run(curl, capture_output=True, text=True, check=False).stdout
            expiry = re.search(r'certificate_not_after\S*use="client"\S* (\S+)', page)
            return (
                expiry is not None
                and round((float(expiry[1]) - time.time()) / DAY) == self.days
                and 'etcdwarden_up{etcd_cluster="local"} 1' in page
                and show(self.machine, UNIT, "ActiveState") == "active"
            )

        wait_until(is_in_use, PATIENCE, "the daemon uses the new certificate", [self], interval=1)
        self.assertEqual("0", show(self.machine, UNIT, "NRestarts"), "a start has failed")

    def check_running(self) -> None:
        """For wait_until. The service restarts during the wait, so there is nothing to check."""

    def log_tail(self) -> str:
        return journal(self.machine, "etcd-warden*")[-4000:]

    def init(self, flags: str = "--destination none") -> None:
        shutil.copy(stripped_binary(), self.machine.path("/root/etcd-warden"))
        # Unlike a release, a development build needs shared libraries.
        ldd = subprocess.run(["ldd", stripped_binary()], capture_output=True, check=False)
        for name, library in re.findall(r"(\S+) => (/\S+)", ldd.stdout.decode()):
            if not self.machine.path(library).exists():
                shutil.copy(library, self.machine.path(f"/usr/lib/{name}"))
        self.machine.shell(
            f"/root/etcd-warden init {flags} --endpoints {ENDPOINT}"
            f" --cacert {PKI}/ca.crt --cert {CLIENT}.crt --key {CLIENT}.key"
        )

    def start(self) -> None:
        self.machine.shell(
            f"systemctl daemon-reload; systemctl enable {UNIT}; systemctl restart {UNIT}"
        )
        self.await_newest_certificate()

    def doctor(self) -> str:
        return self.machine.run("etcd-warden", "doctor").out

    def assert_doctor_is_satisfied(self) -> None:
        report = self.doctor()
        self.assertRegex(report, r"ok +certificates")
        self.assertNotRegex(report, r"(warning|error|not checked) +(renewal|service)")

    def test_an_installation_by_init(self) -> None:
        machine = self.machine
        self.init()
        self.start()
        self.assert_doctor_is_satisfied()

        # In place, as `kubeadm certs renew` does it.
        self.issue(CLIENT)
        self.await_newest_certificate()

        # By rename.
        self.issue(f"{PKI}/new")
        machine.shell(f"mv {PKI}/new.key {CLIENT}.key; mv {PKI}/new.crt {CLIENT}.crt")
        self.await_newest_certificate()

        # By swapping a symlink to the directory.
        machine.shell(f"cp -a {PKI} {PKI}.2; mv {PKI} {PKI}.1; ln -s etcd.1 {PKI}")
        self.issue(f"{PKI}.2/healthcheck-client")
        machine.must("ln", "-sfn", "etcd.2", PKI)
        self.await_newest_certificate()

        machine.must("systemctl", "stop", UNIT)
        self.issue(CLIENT)
        time.sleep(THREE_POLLS)
        self.assertEqual("inactive", show(machine, UNIT, "ActiveState"))
        self.assertEqual("not-found", show(machine, WATCHER, "LoadState"))

        reboot(machine)
        self.await_newest_certificate()
        self.issue(CLIENT)
        self.await_newest_certificate()

    def test_the_package_with_the_kubeadm_drop_in(self) -> None:
        machine = self.machine
        with tempfile.TemporaryDirectory() as directory:
            install(machine, build_package(Path(directory), "1.0.0"))
        self.assertEqual("not-found", show(machine, WATCHER, "LoadState"))
        drop_in = (ROOT / "deploy/systemd/kubeadm.conf").read_text()
        machine.write(f"{UNIT_FILE}.d/kubeadm.conf", drop_in)
        tls = ", ".join(re.findall(r"\w+_file: \S+", drop_in))
        machine.write(
            "/etc/etcd-warden/etcd-warden.yaml",
            f'clusters: [{{name: local, endpoints: ["{ENDPOINT}"], tls: {{{tls}}}}}]\n',
        )
        self.start()

        # The daemon keeps running until the key arrives.
        pid = show(machine, UNIT, "MainPID")
        self.issue("/root/new")
        machine.must("cp", "/root/new.crt", f"{CLIENT}.crt")
        mismatch = re.compile(rf"{CLIENT}\.key: .*{CLIENT}\.crt")
        wait_until(lambda: mismatch.search(self.log_tail()), PATIENCE, "a mismatch", [self])
        self.assertRegex(self.doctor(), mismatch)
        self.assertEqual(pid, show(machine, UNIT, "MainPID"))
        machine.must("cp", "/root/new.key", f"{CLIENT}.key")
        self.await_newest_certificate()
        self.assert_doctor_is_satisfied()

        machine.must("systemctl", "stop", WATCHER)
        self.assertRegex(self.doctor(), rf"(warning|error) +renewal +{WATCHER}")
        machine.must("etcd-warden", "init", "--update-service")
        self.assert_doctor_is_satisfied()

        apt(machine, "remove", "etcd-warden")
        self.assertEqual("not-found", show(machine, WATCHER, "LoadState"))

    def test_the_files_service_follows_a_renewal(self) -> None:
        machine = self.machine
        apt(machine, "install", "--no-install-recommends", "age", "rclone")
        machine.must("mkdir", "/srv/far")
        machine.write("/etc/kubernetes/manifests/kube-apiserver.yaml", API_SERVER)
        self.init("--destination /srv/far --control-plane-files")
        self.start()
        source = "--destination /srv/far/local --key-file /etc/etcd-warden/recovery.key"
        compare = f"""rm -rf /root/out; etcd-warden files extract {source} --output /root/out
            for file in {CLIENT}.key /srv/pki/server.key /etc/default/etcd; do
              cmp $file /root/out$file
            done
            etcd-warden status -w summary | grep -E '^control plane +verified'"""
        wait_until(lambda: machine.shell(compare), PATIENCE, "a first version", [self], interval=3)
        self.issue(CLIENT)
        self.await_newest_certificate()
        wait_until(lambda: machine.shell(compare), PATIENCE, "a new version", [self], interval=3)
        self.assertEqual("0", show(machine, "etcd-warden-files.service", "NRestarts"))

    def test_the_remedy_for_an_older_unit(self) -> None:
        machine = self.machine
        # `init` sees a systemd without LoadCredential=, which covers the other way to make copies.
        fake = '#!/bin/sh\n[ "$1" != --version ] || echo systemd 239\n'
        machine.write("/usr/local/bin/systemctl", fake, 0o755)
        self.init()
        machine.shell(f"rm /usr/local/bin/systemctl; sed -i /^ExecStartPost=/d {UNIT_FILE}")
        self.start()
        self.issue(CLIENT)
        report = self.doctor()
        self.assertRegex(report, rf"warning +service .*{CLIENT}\.crt")
        self.assertNotRegex(report, r"ok +certificates")

        checksums = f"sha256sum /etc/etcd-warden/* {UNIT_FILE} {UNIT_FILE}.d/init.conf"
        before = machine.shell(checksums)
        (remedy,) = re.findall(r"`sudo (etcd-warden init [^`]*)`", report)
        machine.shell(f"{remedy} --dry-run")
        self.assertEqual("init.conf", machine.out("ls", f"{UNIT_FILE}.d"))
        machine.shell(remedy)
        self.await_newest_certificate()
        self.assertEqual(before, machine.shell(checksums))
        self.assert_doctor_is_satisfied()
        self.issue(CLIENT)
        self.await_newest_certificate()

        machine.shell(f"systemctl stop {UNIT}; {remedy}")
        self.assertEqual("inactive", show(machine, UNIT, "ActiveState"))


if __name__ == "__main__":
    unittest.main()

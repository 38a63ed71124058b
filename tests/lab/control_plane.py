"""A real API server and controller manager on loopback, without nodes."""

import http.client
import json
import ssl
import subprocess
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

from lab import ROOT, ports
from lab.certificates import Certificates
from lab.process import Process, environment
from lab.waiting import LabError, wait_until

PROGRAMS = ROOT / "build" / "kubernetes" / "programs"
TOKEN = "admin-of-the-test"


class ControlPlane(ExitStack):
    def __init__(self, directory: Path, programs: Path, etcd: str, flags: list[str]) -> None:
        super().__init__()
        self._programs = programs
        self.config = directory / "kubeconfig"
        pki = Certificates.create(directory / "pki")
        [port] = ports.claim(1)
        self._port = port
        self._tls = ssl.create_default_context(cafile=pki.ca)
        (directory / "tokens").write_text(f"{TOKEN},admin,admin,system:masters\n")
        cluster = {"server": f"https://127.0.0.1:{port}", "certificate-authority": str(pki.ca)}
        self.config.write_text(
            json.dumps(
                {
                    "apiVersion": "v1",
                    "kind": "Config",
                    "current-context": "test",
                    "clusters": [{"name": "test", "cluster": cluster}],
                    "users": [{"name": "test", "user": {"token": TOKEN}}],
                    "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
                }
            )
        )
        self.api_server = Process(
            "kube-apiserver",
            [
                programs / "kube-apiserver",
                f"--etcd-servers={etcd}",
                f"--secure-port={port}",
                "--bind-address=127.0.0.1",
                "--advertise-address=192.0.2.1",
                "--endpoint-reconciler-type=none",
                f"--tls-cert-file={pki.server_cert}",
                f"--tls-private-key-file={pki.server_key}",
                f"--token-auth-file={directory}/tokens",
                "--authorization-mode=RBAC",
                "--service-cluster-ip-range=10.96.0.0/16",
                "--service-account-issuer=https://test",
                f"--service-account-key-file={pki.client_cert}",
                f"--service-account-signing-key-file={pki.client_key}",
                *flags,
            ],
            directory / "apiserver.log",
        )
        self._controllers = Process(
            "kube-controller-manager",
            [
                programs / "kube-controller-manager",
                f"--kubeconfig={self.config}",
                "--secure-port=0",
                "--leader-elect=false",
                f"--service-account-private-key-file={pki.client_key}",
                f"--root-ca-file={pki.ca}",
                "--kube-api-qps=200",
                "--kube-api-burst=400",
            ],
            directory / "controllers.log",
        )

    def start(self) -> None:
        for server, question in (
            (self.api_server, ("get", "--raw=/readyz")),
            (self._controllers, ("get", "serviceaccount/default")),
        ):
            server.start()
            self.callback(server.kill)
            wait_until(lambda query=question: self.kubectl(*query), 180, server.name, [server])

    def kubectl(self, *arguments: str, text: str | None = None) -> str:
        cache = f"--cache-dir={self.config.parent}/cache"
        done = subprocess.run(
            [self._programs / "kubectl", f"--kubeconfig={self.config}", cache, *arguments],
            input=text,
            capture_output=True,
            text=True,
            check=False,
            timeout=300,
            env=environment(),
        )
        if done.returncode != 0:
            raise LabError(f"kubectl {' '.join(arguments)}: {done.stderr[-2000:]}")
        return done.stdout

    def call(self, method: str, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        """One request, which costs much less than a start of kubectl."""
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
        link = http.client.HTTPSConnection("127.0.0.1", self._port, timeout=120, context=self._tls)
        with closing(link):
            link.request(method, path, body and json.dumps(body), headers)
            response = link.getresponse()
            text = response.read().decode()
        if response.status >= 300:
            raise LabError(f"{method} {path}: {text[:500]}")
        return json.loads(text)

    def create(self, *objects: dict[str, Any]) -> None:
        listed = {"apiVersion": "v1", "kind": "List", "items": objects}
        self.kubectl("create", "--save-config", "--validate=false", "-f-", text=json.dumps(listed))

    def get(self, *arguments: str) -> list[dict[str, Any]]:
        found = json.loads(self.kubectl("get", "-ojson", "--show-managed-fields", *arguments))
        return found.get("items", [found])

    def resources(self, *flags: str) -> list[str]:
        """The resource types that are stored in etcd and do not change on their own."""
        listed = self.kubectl("api-resources", "--verbs=list,watch", "-oname", *flags).split()
        return [name for name in listed if name.partition(".")[0] not in ("events", "leases")]

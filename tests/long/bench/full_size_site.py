"""The servers and clients of the full-size benchmark."""

import json
import os
import secrets
import shutil
import subprocess
import threading
from base64 import b64decode
from pathlib import Path
from typing import Any

from laboratory import Laboratory

from lab import ROOT, ports
from lab.gateway import ALL_KEYS, EtcdError, connect_local, encode, prefix_range
from lab.loopback import EtcdCluster, Ports
from lab.process import Process, environment
from lab.release import Release
from lab.waiting import LabError, wait_until
from lab.web import request

ETCD = Release(ROOT / "build/etcd-versions/3.5")
MB = 10**6
TIMEOUT = 900
LEASES = "/registry/leases/kube-node-lease/node-"
NAMESPACE = "/registry/configmaps/shop/"
# A 200th of the generated pods, including some that change often.
SAMPLE = "/registry/pods/team-007/"


def find_minio(name: str) -> str:
    if path := shutil.which(name, path=os.environ.get("LAB_MINIO", "")):
        return path
    raise LabError(f"full-size needs {name}; set LAB_MINIO to a directory with minio and mc")


class Buckets:
    """MinIO with the buckets `backups` and `vault`, and a user `writer` who can only write."""

    def __init__(self, lab: Laboratory) -> None:
        self._state = lab.state
        address = f"127.0.0.1:{ports.claim(1)[0]}"
        self._url, self._secret = f"http://{address}", secrets.token_hex(16)
        settings = {"ROOT_USER": "lab", "ROOT_PASSWORD": self._secret}
        settings |= {"BROWSER": "off", "UPDATE": "off"}
        server = Process(
            "MinIO",
            [find_minio("minio"), "server", lab.state / "minio", f"--address={address}"],
            lab.state / "minio.log",
            {f"MINIO_{name}": value for name, value in settings.items()},
        )
        lab.callback(shutil.rmtree, lab.state / "minio", ignore_errors=True)
        lab.enter_context(server)
        ready = f"{self._url}/minio/health/cluster"
        wait_until(lambda: request(ready).status == 200, 120, "MinIO is ready", [server])
        self._mc("alias", "set", "lab", self._url, "lab", self._secret)
        self._mc("mb", "lab/backups", "lab/vault")
        self._mc("admin", "user", "add", "lab", "writer", self._secret)
        self._mc("admin", "policy", "attach", "lab", "writeonly", "--user=writer")

    def _mc(self, *arguments: str) -> str:
        command = [find_minio("mc"), f"--config-dir={self._state / 'mc'}", "--json", *arguments]
        return subprocess.check_output(command, text=True, env=environment())

    def launcher(self, user: str) -> list[str]:
        return [
            *("env", "--unset=AWS_CA_BUNDLE", "--unset=AWS_SESSION_TOKEN", "--unset=AWS_PROFILE"),
            *(f"AWS_ACCESS_KEY_ID={user}", f"AWS_SECRET_ACCESS_KEY={self._secret}"),
            *(f"AWS_ENDPOINT_URL={self._url}", "AWS_REGION=us-east-1"),
            "AWS_EC2_METADATA_DISABLED=true",
        ]

    def encrypted_backups(self, bucket: str) -> list[int]:
        """Their sizes."""
        listed = map(json.loads, self._mc("ls", "--recursive", f"lab/{bucket}").splitlines())
        return [each["size"] for each in listed if each["key"].endswith(".db.zst.age")]


def _object(api_version: str, kind: str, namespace: str, name: str, **fields: Any) -> bytes:
    metadata = {"name": name, "namespace": namespace, "uid": f"{kind}-{name}"}
    metadata["creationTimestamp"] = "2024-01-01T00:00:00Z"
    head = {"kind": kind, "apiVersion": api_version, "metadata": metadata}
    return json.dumps(head | fields).encode()


class Database:
    """One member that is close to its quota."""

    def __init__(self, lab: Laboratory, size: int) -> None:
        self.size = size
        self.quota = int(size * 1.15) + 20 * MB
        # The generator's large transactions would otherwise stay in the WAL and in memory.
        flags = [f"--quota-backend-bytes={self.quota}", "--snapshot-count=500"]
        cluster = EtcdCluster(lab.state / "etcd", Ports.pairs(ports.claim(2)), None, flags, ETCD)
        self.member = cluster.members[0]
        lab.callback(shutil.rmtree, self.member.data, ignore_errors=True)
        lab.enter_context(cluster)
        self._load = lab.tool("load", f"127.0.0.1:{self.member.client_port}", "1")

    def call(self, path: str, **fields: Any) -> Any:
        with connect_local(self.member.client_port) as client:
            return client.call(path, TIMEOUT, **fields)

    def put(self, key: str, value: bytes) -> None:
        self.call("kv/put", key=encode(key.encode()), value=encode(value))

    def read(self, prefix: str) -> dict[str, bytes]:
        pairs = self.call("kv/range", **prefix_range(prefix.encode())).get("kvs", [])
        return {b64decode(each["key"]).decode(): b64decode(each["value"]) for each in pairs}

    def delete(self, prefix: str) -> None:
        self.call("kv/deleterange", **prefix_range(prefix.encode()))

    def count_keys(self) -> int:
        return int(self.call("kv/range", count_only=True, **ALL_KEYS)["count"])

    def file_bytes(self) -> int:
        return int(self.call("maintenance/status")["dbSize"])

    def create_namespace(self) -> None:
        self.put("/registry/namespaces/shop", _object("v1", "Namespace", "", "shop"))
        for name in map("settings-{}".format, range(500)):
            data = {"value": secrets.token_hex(500)}
            self.put(NAMESPACE + name, _object("v1", "ConfigMap", "shop", name, data=data))

    def grow(self) -> bool:
        """Adds some objects, and returns whether the database has reached its size."""
        self._load.ask(f"create {max(1, self.size // MB // 200)}")
        return self.file_bytes() >= self.size

    def update_and_compact(self, share: float) -> None:
        revision = self._load.ask(f"update {max(1, int(self.size * share / MB))}")
        self._load.ask(f"compact {revision}")


class Client:
    """Renews ten node leases a second, and logs what etcd acknowledged. `lock` pauses it."""

    def __init__(self, lab: Laboratory, database: Database) -> None:
        self.acknowledged: dict[str, bytes] = {}
        self.failures = 0
        self.lock = threading.Lock()
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._write, args=[database])
        self._thread.start()
        lab.callback(self.stop)

    def stop(self) -> None:
        self._stopped.set()
        self._thread.join()

    def _write(self, database: Database) -> None:
        count = 0
        while not self._stopped.wait(0.1):
            key, spec = f"{LEASES}{count % 100}", {"leaseTransitions": count}
            name = Path(key).name
            value = _object("coordination.k8s.io/v1", "Lease", "kube-node-lease", name, spec=spec)
            with self.lock:
                try:
                    database.put(key, value)
                except EtcdError:
                    self.failures += 1
                    continue
                self.acknowledged[key] = value
            count += 1

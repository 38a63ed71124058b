"""Writes objects of Kubernetes, one with each put, and remembers when each put was answered."""

import hashlib
import json
import math
import re
import socket
import threading
import time
from base64 import b64encode
from collections.abc import Callable, Sequence

from lab.loopback import EtcdCluster, EtcdMember
from lab.waiting import LabError

CONNECTIONS = 32
TIMEOUT = 30.0
REVISION = re.compile(rb'"revision":"(\d+)"')
Object = tuple[str, bytes]


FIELDS = ("type", "status", "lastProbeTime", "lastTransitionTime", "reason", "message")
CONDITIONS = ("PodScheduled", "Initialized", "ContainersReady", "Ready", "ReadyToStartContainers")
# The marks are filled in for each object; JSON itself has no percent sign.
POD = json.dumps(
    {
        "kind": "Pod",
        "metadata": {
            "name": "%(name)b",
            "uid": "%(uid)b",
            "managedFields": [
                {"manager": "kubelet", "fieldsV1": {f"k:{each}": {f"f:{f}": {} for f in FIELDS}}}
                for each in CONDITIONS
            ],
        },
        "spec": {"containers": [{"name": "web", "image": "registry.example.com/web:1.27"}]},
        "status": {
            "conditions": [{"type": each, "status": "True"} for each in CONDITIONS],
            "containerStatuses": [{"containerID": "containerd://%(digest)b", "ready": True}],
            "startTime": "%(number)020d",
        },
    },
    indent=1,
).encode()
# The daemon parses a value as a Kubernetes object only if it starts like the API server's JSON.
POD = POD.replace(b"{\n ", b"{", 1)


def pod(number: int) -> Object:
    """2 KB, much of which is the same in every object."""
    name = f"web-{number % 5_000:05}"
    return f"/registry/pods/team-{number % 40}/{name}", _fill(POD, name, number)


def _fill(template: bytes, name: str, number: int) -> bytes:
    digest = hashlib.sha256(b"%d" % number).hexdigest().encode()
    marks = {b"name": name.encode(), b"uid": digest[:32], b"digest": digest, b"number": number}
    return template % marks


class Connection:
    """Many puts are on their way at once: a million have to be written in minutes."""

    def __init__(self, member: EtcdMember) -> None:
        self._socket = socket.create_connection(("127.0.0.1", member.client_port), TIMEOUT)

    def put(self, objects: Sequence[Object]) -> list[int]:
        """The revisions that they became."""
        self._socket.sendall(b"".join(_request(*each) for each in objects))
        answers = b""
        while len(found := REVISION.findall(answers)) < len(objects):
            if b'"error"' in answers:
                raise LabError(f"etcd refused a put: {answers[-300:]!r}")
            if not (part := self._socket.recv(1 << 16)):
                raise ConnectionResetError("etcd closed the connection")
            answers += part
        return [int(revision) for revision in found]

    def close(self) -> None:
        self._socket.close()


class Writer:
    """Puts objects number 0, 1, ... until there are `count`, or without one until etcd ends."""

    def __init__(
        self, cluster: EtcdCluster, make: Callable[[int], Object], count: int | None = None,
        rate: float | None = None, together: int = 1,
    ) -> None:  # fmt: skip
        self.answers: list[tuple[int, float]] = []  # revisions, and when they were answered
        self._member = cluster.members[0]
        self._make = make
        self._count = count
        self._rate = rate
        self._together = together
        self._trouble: Exception | None = None
        self._started = time.monotonic()
        self._threads = [
            threading.Thread(target=self._write, args=(share,), daemon=True)
            for share in range(CONNECTIONS)
        ]
        for thread in self._threads:
            thread.start()

    def finish(self) -> int:
        """Waits until all are written; the newest revision."""
        self.wait()
        if self._trouble:
            raise LabError(f"the load ended early: {self._trouble}") from self._trouble
        return max(self.answers)[0]

    def rate(self) -> float:
        """Puts a second, as etcd answered them."""
        return len(self.answers) / (self.last_answered() - self._started)

    def last_answered(self, up_to: float = math.inf) -> float:
        """When the last put was answered that became this revision or an earlier one."""
        times = (when for revision, when in self.answers if revision <= up_to)
        return max(times, default=self._started)

    def wait(self) -> None:
        for thread in self._threads:
            thread.join()

    def _write(self, share: int) -> None:
        try:
            connection = Connection(self._member)
            first = share * self._together
            while self._count is None or first < self._count:
                last = first + self._together
                if self._rate:
                    due = self._started + first / self._rate
                    time.sleep(max(0.0, due - time.monotonic()))
                objects = [self._make(number) for number in range(first, last)]
                revisions = connection.put(objects)
                now = time.monotonic()
                self.answers += [(revision, now) for revision in revisions]
                first += CONNECTIONS * self._together
            connection.close()
        except (OSError, LabError) as error:
            self._trouble = error


def _request(key: str, value: bytes) -> bytes:
    body = b'{"key":"%b","value":"%b"}' % (b64encode(key.encode()), b64encode(value))
    head = b"POST /v3/kv/put HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: %d\r\n\r\n"
    return head % len(body) + body

"""Clients that keep writing to etcd while a test works on the cluster."""

import http.client
import threading
from abc import ABC, abstractmethod
from typing import Self

from harness.load import Client

# isort: split
from lab.loopback import EtcdCluster
from lab.waiting import LabError


class BackgroundWriter(ABC):
    """As a context manager, calls `write` with 1, 2, 3 and so on in a thread."""

    def __init__(self, pause: float) -> None:
        self._pause = pause
        self._enough = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._enough.set()
        self._thread.join()

    @abstractmethod
    def write(self, number: int) -> None: ...

    def _run(self) -> None:
        number = 0
        while not self._enough.wait(self._pause):
            number += 1
            self.write(number)


class Writer(BackgroundWriter):
    """Writes numbered keys through the members in turn; `written` has the confirmed keys."""

    def __init__(self, cluster: EtcdCluster, timeout: float = 30) -> None:
        super().__init__(pause=0.02)
        self._cluster = cluster
        self._clients = [Client(cluster, member, timeout) for member in cluster.members]
        self.written: set[str] = set()

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        for client in self._clients:
            client.close()

    def write(self, number: int) -> None:
        client = self._clients[number % len(self._clients)]
        try:
            client.write(f"written/{number}", b"x")
        except (LabError, OSError, http.client.HTTPException):
            client.close()  # the next write connects again
        else:
            self.written.add(f"written/{number}")

    def lost(self) -> set[str]:
        """The confirmed keys that the cluster does not have."""
        listed = self._cluster.etcdctl("get", "written/", "--prefix", "--keys-only")
        return self.written - set(listed.split())

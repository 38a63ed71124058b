"""The lab's client for etcd's JSON gateway.

It supports authentication, network namespaces and watches. The older `keys.Gateway` reaches only
the loopback clusters of the integration tests.
"""

import http.client
import json
import ssl
from base64 import b64decode, b64encode
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any

from lab.history import Change, Delete, Put, Record, State

PORT = 2379
TIMEOUT = 5.0
LONG_TIMEOUT = 60.0
ALL_KEYS = {"key": "AA==", "range_end": "AA=="}


class EtcdError(OSError):
    """etcd refused the request or did not respond. A write may still have been applied."""


def encode(data: bytes) -> str:
    return b64encode(data).decode()


def prefix_range(prefix: bytes) -> dict[str, str]:
    """The request fields that select all keys with this prefix."""
    return {"key": encode(prefix), "range_end": encode(prefix[:-1] + bytes([prefix[-1] + 1]))}


def _put_request(put: Put) -> dict[str, object]:
    return {"key": encode(put.key), "value": encode(put.value), "lease": put.lease}


def _request_op(change: Change) -> dict[str, object]:
    if isinstance(change, Put):
        return {"request_put": _put_request(change)}
    keys = prefix_range(change.key) if change.is_prefix else {"key": encode(change.key)}
    return {"request_delete_range": keys}


class EtcdClient:
    """One connection to one member. Not thread-safe."""

    def __init__(
        self,
        host: str,
        tls: ssl.SSLContext | None,
        password: str | None,
        network: Callable[[], AbstractContextManager[None]] = nullcontext,
        port: int = PORT,
    ) -> None:
        """`network` enters the host's network namespace, for a member that listens on loopback."""
        self.password = password
        self._network = network
        self._token: str | None = None
        self._connection = (
            http.client.HTTPSConnection(host, port, context=tls)
            if tls
            else http.client.HTTPConnection(host, port)
        )

    def reset(self) -> None:
        """Forgets the connection and the token. A restored member hangs on an old token."""
        self._connection.close()
        self._token = None

    def call(self, path: str, timeout: float = TIMEOUT, **request: Any) -> Any:
        try:
            return json.load(self._open(path, timeout, request))
        except (OSError, http.client.HTTPException, ValueError) as error:
            self.reset()
            raise EtcdError(f"{path}: {error}") from error

    def _open(self, path: str, timeout: float, request: Any) -> http.client.HTTPResponse:
        if self.password and not self._token and path != "auth/authenticate":
            login = self.call("auth/authenticate", timeout, name="root", password=self.password)
            self._token = login["token"]
        self._connection.timeout = timeout
        if self._connection.sock:
            self._connection.sock.settimeout(timeout)
        headers = {"Authorization": self._token} if self._token else {}
        with self._network():
            self._connection.request("POST", f"/v3/{path}", json.dumps(request).encode(), headers)
        response = self._connection.getresponse()
        if response.status != 200:
            raise EtcdError(response.read(300).decode(errors="replace").strip())
        return response

    def put(self, put: Put, timeout: float = TIMEOUT) -> Any:
        return self.call("kv/put", timeout, **_put_request(put))

    def txn(self, changes: Iterable[Change], timeout: float = TIMEOUT, **fields: Any) -> Any:
        """Applies the changes in one revision. `fields` can add `compare` and `failure`."""
        return self.call("kv/txn", timeout, success=list(map(_request_op, changes)), **fields)

    def compact(self, revision: int, timeout: float = LONG_TIMEOUT) -> None:
        """Returns once the old revisions are gone from the database."""
        self.call("kv/compaction", timeout, revision=revision, physical=True)

    def revision(self) -> int:
        return int(self.call("kv/range", key="AA==")["header"]["revision"])

    def state(self, revision: int) -> State:
        response = self.call("kv/range", LONG_TIMEOUT, revision=revision, **ALL_KEYS)
        return {
            b64decode(pair["key"]): Record(
                b64decode(pair.get("value", "")),
                int(pair["create_revision"]),
                int(pair["mod_revision"]),
                int(pair["version"]),
                int(pair.get("lease", 0)),
            )
            for pair in response.get("kvs", [])
        }

    def lease_ttl(self, lease: int) -> int:
        """The lease's granted TTL in seconds, or 0 if it does not exist."""
        return int(self.call("lease/timetolive", LONG_TIMEOUT, ID=lease).get("grantedTTL", 0))

    def changes(self, first: int, last: int) -> dict[int, list[Change]]:
        """Reads the changes of these revisions, and perhaps of later ones, with a watch."""
        found: dict[int, list[Change]] = {}
        request = {"create_request": {"start_revision": first, **ALL_KEYS}}
        try:
            response = self._open("watch", TIMEOUT, request)
            while last not in found:
                result = json.loads(response.readline()).get("result", {"canceled": True})
                if result.get("canceled"):
                    raise EtcdError(f"the watch was canceled: {result}")
                for revision, change in _events(result):
                    found.setdefault(revision, []).append(change)
        except (OSError, http.client.HTTPException, ValueError) as error:
            self.reset()
            raise EtcdError(f"watch: {error}") from error
        self._connection.close()
        return found


@contextmanager
def connect_local(port: int) -> Iterator[EtcdClient]:
    """Connects to a member on 127.0.0.1 without TLS or authentication."""
    client = EtcdClient("127.0.0.1", None, None, port=port)
    try:
        yield client
    finally:
        client.reset()


def _events(result: Any) -> Iterator[tuple[int, Change]]:
    for event in result.get("events", []):
        pair = event["kv"]
        key = b64decode(pair["key"])
        put = Put(key, b64decode(pair.get("value", "")), int(pair.get("lease", 0)))
        yield int(pair["mod_revision"]), Delete(key) if event.get("type") == "DELETE" else put

"""Writes like a Kubernetes API server, and logs what etcd acknowledges.

Unlike the witness, it writes in the caller's thread, so the files can be copied between writes.
"""

from random import Random

from lab.aging import LEASE_SECONDS
from lab.gateway import LONG_TIMEOUT, EtcdClient, encode
from lab.history import Change, Delete, History, Put

RESOURCES = ("configmaps", "deployments", "leases", "pods", "secrets")
REVISIONS_KEPT = 30  # by a compaction


class Workload:
    def __init__(self, client: EtcdClient, history: History, random: Random) -> None:
        self._client = client
        self._history = history
        self._random = random
        self._leases: list[int] = []

    def write(self) -> None:
        weights = {
            self._put: 20,
            self._put_several: 2,
            self._put_event: 5,
            self._conflict: 2,
            self._delete: 2,
            self._delete_collection: 1,
            self._revoke: 1,
        }
        self._random.choices(list(weights), list(weights.values()))[0]()

    def compact(self) -> None:
        revision = self._history.newest - REVISIONS_KEPT
        self._commit([Put(b"compact_rev_key", b"%d" % revision)])
        self._client.compact(revision)

    def _folder(self) -> bytes:
        return (
            f"/registry/{self._random.choice(RESOURCES)}/ns-{self._random.randrange(3)}/".encode()
        )

    def _key(self) -> bytes:
        return self._folder() + b"object-%d" % self._random.randrange(8)

    def _value(self) -> bytes:
        # The largest values span several pages, and only the first page has a header.
        size = self._random.choice([200, 200, 600, 600, 2000, 2000, 14000])
        return b"k8s\0" + self._random.randbytes(self._random.randint(size // 2, size))

    def _put(self) -> None:
        self._commit([Put(self._key(), self._value())])

    def _put_several(self) -> None:
        keys = sorted({self._key() for _ in range(3)})
        self._commit([Put(key, self._value()) for key in keys])

    def _put_event(self) -> None:
        if not self._leases or self._random.random() < 0.3:
            self._leases.append(self._random.getrandbits(48))
            self._client.call("lease/grant", LONG_TIMEOUT, ID=self._leases[-1], TTL=LEASE_SECONDS)
        key = b"/registry/events/ns-0/event-%d" % self._history.newest
        self._commit([Put(key, self._value(), self._leases[-1])])

    def _conflict(self) -> None:
        self._commit([Put(self._key(), self._value())], is_stale=True)

    def _delete(self) -> None:
        self._commit([Delete(self._key())])

    def _delete_collection(self) -> None:
        self._commit([Delete(self._folder(), is_prefix=True)])

    def _revoke(self) -> None:
        if not self._leases:
            return
        lease = self._leases.pop(0)
        state = self._history.state(self._history.newest)
        self._client.call("lease/revoke", LONG_TIMEOUT, ID=lease)
        deleted = [Delete(key) for key, record in state.items() if record.lease == lease]
        self._history.changes[self._client.revision()] = deleted

    def _commit(self, changes: list[Change], is_stale: bool = False) -> None:
        key = encode(changes[0].key)
        old = self._history.state(self._history.newest).get(changes[0].key)
        expected = (old.mod_revision if old else 0) + is_stale
        response = self._client.txn(
            changes,
            LONG_TIMEOUT,
            compare=[{"key": key, "target": "MOD", "mod_revision": expected}],
            failure=[{"request_range": {"key": key}}],
        )
        assert response.get("succeeded", False) != is_stale, response
        revision = int(response["header"]["revision"])
        if revision > self._history.newest:
            self._history.changes[revision] = changes

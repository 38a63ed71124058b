"""A log of the writes that etcd has acknowledged, and a check that every member has them.

It uses etcdctl, because etcd's JSON gateway cannot authenticate a user by client certificate.
"""

import itertools
import json
from base64 import b64decode
from functools import partial
from typing import Any

from .place import PATIENCE, Place
from lab.waiting import LabError, wait_until

LOCK_PREFIX = "/etcd-warden/"  # written by replicas


class Ledger:
    def __init__(self, place: Place) -> None:
        self._place = place
        self._numbers = itertools.count(1)
        self.keys: dict[str, str] = {}  # what every member must have, and nothing else
        self.revision = 0  # the highest that a client has seen
        self._has_auth = self._asks_for_users()

    def ask(self, member: str, *words: str) -> Any:
        answer = partial(self._place.etcdctl, member, "--write-out=json", *words)
        return json.loads(wait_until(answer, PATIENCE, f"{member} answers {words[0]}", interval=1))

    def write(self, folder: str) -> None:
        """Writes a new key through each member, and changes one that all share."""
        for member in self._place.members:
            for key in (f"/{folder}/{member}", "/last"):
                value = str(next(self._numbers))
                self.revision = self.ask(member, "put", key, value)["header"]["revision"]
                self.keys[key] = value

    def delete(self, folder: str) -> None:
        prefix = f"/{folder}/"
        answer = self.ask(self._place.members[0], "del", "--prefix", prefix)
        self.revision = answer["header"]["revision"]
        self.keys = {key: value for key, value in self.keys.items() if not key.startswith(prefix)}

    def voters(self, member: str) -> dict[str, int]:
        """The ids by name. A learner, or a member that has never started, is an error."""
        listed = self.ask(member, "member", "list")["members"]
        names = [each.get("name", "") for each in listed if not each.get("isLearner")]
        if sorted(names) != sorted(self._place.members) or len(listed) != len(names):
            raise LabError(f"{member} knows other members than the three voters: {listed}")
        return {each["name"]: each["ID"] for each in listed}

    def check(self) -> None:
        """The members are one cluster, which has exactly the keys of the log."""
        clusters = set()
        for member in self._place.members:
            answer = self.ask(member, "get", "--prefix", "")
            found = {
                b64decode(each["key"]).decode(): b64decode(each["value"]).decode()
                for each in answer.get("kvs", [])
            }
            found = {key: each for key, each in found.items() if not key.startswith(LOCK_PREFIX)}
            if found != self.keys:
                lacks, has = self.keys.items() - found.items(), found.items() - self.keys.items()
                raise LabError(f"{member} lacks {sorted(lacks)}, and must not have {sorted(has)}")
            header = answer["header"]
            if header["revision"] < self.revision:
                raise LabError(f"{member} is back at {header['revision']} from {self.revision}")
            clusters.add((header["cluster_id"], *sorted(self.voters(member).items())))
        if len(clusters) != 1:
            raise LabError(f"the members are in different clusters: {clusters}")
        if self._asks_for_users() != self._has_auth:
            raise LabError("authentication was switched on or off")

    def _asks_for_users(self) -> bool:
        return self.ask(self._place.members[0], "auth", "status").get("enabled", False)

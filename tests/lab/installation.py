"""An installation. The defaults mimic production, and tests opt in to anything simpler."""

from dataclasses import dataclass, fields
from random import Random
from typing import Any

from lab.aging import OldCluster
from lab.installers import INSTALLERS
from lab.sandbox import NETWORK

VERSIONS = ("3.4", "3.5", "3.6", "3.7")
PEER_PORT = 2380
FIRST_HOST, RETIRED_HOST = 11, 19


@dataclass(frozen=True)
class Installation:
    members: int = 3
    version: str = "3.4"
    is_old: bool = True  # see aging.py
    installer: str = "debian"
    tls: bool = False
    auth: bool = False
    wardens: int = 1
    # A "service" on the machine of a member, a service on a machine "apart", or the "image".
    runs_as: str = "service"
    is_tuned: bool = False  # after `init`, backups and merges are made to happen within a minute
    destination: str = "directory"  # or "s3", or "none"
    encrypted: bool = False

    @classmethod
    def choose(cls, seed: int, **given: Any) -> Installation:
        def pick(name: str, *options: Any) -> Any:
            # Each option has its own generator, so that a new option changes no other choice.
            return given.get(name, Random(f"{seed}/{name}").choice(options))

        weighted = [name for name, each in INSTALLERS.items() for _ in range(each.weight)]
        installer = INSTALLERS[pick("installer", *weighted)]
        members = pick("members", 1, 3, 3, 3, 5)
        # Only its own machine reaches a member that listens on loopback.
        places = ("apart", "image") * (not installer.is_local_only)
        return cls(
            members=members,
            version=pick("version", *installer.versions),
            is_old=pick("is_old", *[True] * 5, False),
            installer=installer.name,
            tls=pick("tls", *installer.tls),
            auth=pick("auth", False, installer.allows_auth),
            wardens=min(pick("wardens", 1, 1, 2), members),
            runs_as=pick("runs_as", "service", "service", "service", *places),
            is_tuned=pick("is_tuned", False, True),
            destination=pick("destination", "directory", "s3"),
            encrypted=pick("encrypted", False, True),
        )

    def peer_url(self, host_number: int) -> str:
        return f"{'https' if self.tls else 'http'}://{NETWORK}.{host_number}:{PEER_PORT}"

    def old_cluster(self) -> OldCluster:
        members = ((f"m{n + 1}", self.peer_url(FIRST_HOST + n)) for n in range(self.members))
        return OldCluster(self.version, tuple(members), self.peer_url(RETIRED_HOST))

    def tags(self) -> set[str]:
        return {f"{each.name}={getattr(self, each.name)}".lower() for each in fields(self)}

    def __str__(self) -> str:
        return " ".join(sorted(self.tags()))

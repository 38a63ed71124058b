"""The installation that a seed chooses."""

from dataclasses import dataclass
from random import Random

VERSIONS = ("3.4", "3.5", "3.6", "3.7")


@dataclass(frozen=True)
class Installation:
    members: int = 1
    version: str = "3.4"
    tls: bool = False
    auth: bool = False
    unit: str = "file"  # how etcd's unit names its settings: as one "file", or with a "wildcard"
    wardens: int = 1
    runs_as: str = "service"  # or "image"
    backup_every: str = "1h"
    destination: str = "directory"  # or "s3"
    encrypted: bool = False
    signed: bool = False

    @classmethod
    def choose(cls, seed: int) -> "Installation":
        options = {
            "members": (1, 3, 3, 3, 5),
            "version": VERSIONS,
            "tls": (False, True),
            "auth": (False, True),
            "unit": ("file", "file", "wildcard"),
            "wardens": (1, 1, 2),
            "runs_as": ("service", "image"),
            "backup_every": ("45s", "1h"),
            "destination": ("directory", "s3"),
            "encrypted": (False, True),
            "signed": (False, True),
        }
        # Each option has its own generator, so that a new option changes no other choice.
        return cls(**{name: Random(f"{seed}/{name}").choice(of) for name, of in options.items()})

    def tags(self) -> set[str]:
        return {f"{name}={value}".lower() for name, value in vars(self).items()}

    def __str__(self) -> str:
        return " ".join(sorted(self.tags()))

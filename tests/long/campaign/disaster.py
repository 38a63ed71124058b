"""The damage that a seed chooses for `recover`. Nothing but the seed has an influence on it."""

from dataclasses import dataclass, replace
from random import Random

from lab.installation import Installation

# The damages of a member, with their weights.
DAMAGES = {
    "none": 3,
    "stopped": 4,
    "erased": 4,
    "restarted-empty": 2,
    "log-damaged": 3,
    "database-damaged": 2,
    "offline": 1.5,
    "disk-full": 0.6,
    "cut": 0.6,
}
DESTROYING = {"erased", "restarted-empty", "log-damaged", "database-damaged"}


@dataclass(frozen=True)
class Disaster:
    damages: tuple[str, ...]  # one for each member
    installation: Installation = Installation(members=3)  # noqa: RUF009 (it is frozen)
    seed: int = 0
    loses_backups: bool = False  # the copies at the destination stay
    is_deletion: bool = False  # keys are deleted by mistake, and the operator gives a time
    kills_after: tuple[float, ...] = ()  # each kills one run, so many seconds after its start
    changes_machine: bool = False  # the run after a kill is on the machine of a member
    is_installed: bool = True
    uses_sudo: bool = False
    undoes: bool = False
    tries_other_commands: bool = False  # afterwards
    has_return: bool = False  # machines that were declared gone come back afterwards

    player = "long.campaign.disaster_play"
    flag = "--recover "

    @classmethod
    def choose(cls, seed: int) -> "Disaster":
        random = Random(f"{seed}/disaster")
        installation = replace(
            Installation.choose(seed), wardens=1, runs_as="service", backup_every="1h"
        )
        damages = random.choices(list(DAMAGES), list(DAMAGES.values()), k=installation.members)
        if random.random() < 0.15:
            damages = damages[:1] * len(damages)
        kills = random.choice((0, 0, 1, 1, 2))
        return cls(
            tuple(damages),
            installation,
            seed,
            loses_backups=random.random() < 0.2,
            is_deletion=random.random() < 0.15,
            kills_after=tuple(round(random.uniform(0.3, 9), 1) for _ in range(kills)),
            changes_machine=random.random() < 0.3,
            is_installed=random.random() < 0.7,
            uses_sudo=random.random() < 0.3,
            has_return=random.random() < 0.5,
        )

    def __str__(self) -> str:
        skipped = ("damages", "installation", "seed")
        more = [f"{name}={value}" for name, value in vars(self).items() if name not in skipped]
        return (
            f"  installation: {self.installation}\n  damage: {', '.join(self.damages)}\n"
            f"  {' '.join(more).lower()}"
        )

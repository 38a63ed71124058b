"""The damage that a seed chooses for `recover`. Nothing but the seed has an influence on it."""

from dataclasses import dataclass, field, replace
from random import Random

from lab.installation import Installation
from lab.installers import INSTALLERS
from lab.report import Report
from lab.runner import Scenario
from long.campaign.disaster_play import Play

# What happens to a member, with the weights. lab/faults/damage.py has the damages of its data.
WEIGHTS = {
    "none": 3,
    "stopped": 5,
    "erased": 4,
    "restarted-empty": 2,
    "log-damaged": 2,
    "log-lost": 2,
    "database-damaged": 2,
    "set-back": 2,
    "cloned": 1,
    "offline": 1.5,
    "disk-full": 0.6,
    "cut": 0.6,
}


@dataclass(frozen=True)
class Disaster(Scenario):
    damages: tuple[str, ...]  # one for each member
    installation: Installation = field(default_factory=Installation)
    seed: int = 0
    loses_backups: bool = False  # the copies at the destination stay
    is_archive_behind: bool = False  # the daemon has ended some writes before the disaster
    is_deletion: bool = False  # keys are deleted by mistake, and the operator gives a time
    kills_after: tuple[float, ...] = ()  # each kills one run, so many seconds after its start
    resumes_on_other_host: bool = False  # the run after a kill is on the machine of a member
    is_installed: bool = True  # the machine of every member has etcd-warden
    undoes: bool = False
    cleans_up: bool = False  # the old data is deleted as the manual says, and then comes an undo
    tries_other_commands: bool = False  # afterwards
    lost_hosts_return: bool = False  # machines that were declared gone come back afterwards
    name: str = ""  # of a fixed disaster

    @classmethod
    def choose(cls, seed: int) -> Disaster:
        random = Random(f"{seed}/disaster")
        own = [name for name, each in INSTALLERS.items() if not each.is_distribution]
        installer = random.choices(own, [INSTALLERS[each].weight for each in own])[0]
        installation = Installation.choose(seed, installer=installer, wardens=1, is_tuned=False)
        damages = random.choices(list(WEIGHTS), list(WEIGHTS.values()), k=installation.members)
        if random.random() < 0.25:
            damages = damages[:1] * len(damages)
        if installation.runs_as == "image" or damages[0] == "offline":
            installation = replace(installation, runs_as="apart")  # the operator needs ssh
        kills = random.choice((0, 0, 0, 1, 2))
        return cls(
            tuple(damages),
            installation,
            seed,
            loses_backups=random.random() < 0.2,
            is_archive_behind=random.random() < 0.3,
            is_deletion=random.random() < 0.15,
            kills_after=tuple(round(random.uniform(0.3, 9), 1) for _ in range(kills)),
            resumes_on_other_host=random.random() < 0.3,
            is_installed=random.random() < 0.8,
            cleans_up=random.random() < 0.3,
            lost_hosts_return=random.random() < 0.5,
        )

    @property
    def title(self) -> str:
        return self.name or f"disaster {self.seed}"

    @property
    def arguments(self) -> str:
        return "" if self.name else f"--campaign --recover --seed {self.seed}"

    def play(self, report: Report) -> None:
        Play(self, report).run()

    def __str__(self) -> str:
        skipped = ("damages", "installation", "seed", "name")
        more = [f"{name}={value}" for name, value in vars(self).items() if name not in skipped]
        return (
            f"  installation: {self.installation}\n  damage: {', '.join(self.damages)}\n"
            f"  {' '.join(more).lower()}"
        )

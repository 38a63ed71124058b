"""One step of a plan: faults, an action, and the checks that follow."""

from dataclasses import dataclass

from lab.faults.base import Fault
from long.campaign.actions import Action


@dataclass(frozen=True)
class Interruption:
    """Happens while the command of the step runs: a fault, or the command is killed."""

    after_seconds: float
    fault: Fault | None


@dataclass(frozen=True)
class Step:
    faults: tuple[Fault, ...] = ()
    action: Action | None = None
    interruption: Interruption | None = None
    tests_tolerance: bool = False
    awaits_recovery: bool = False

    def all_faults(self) -> list[Fault]:
        late = self.interruption and self.interruption.fault
        return [*self.faults, late] if late else list(self.faults)

    def is_steady(self) -> bool:
        """Whether members keep taking writes, or keep refusing them, while the action runs."""
        late = self.all_faults()[len(self.faults) :]
        is_erratic = any(each.is_erratic for each in self.all_faults())
        return not is_erratic and not any(each.damages_member for each in late)

    def __str__(self) -> str:
        parts = [" + ".join(map(str, self.faults)) or "no fault"]
        if self.action:
            parts.append(f"then {self.action}")
        if self.interruption:
            what = self.interruption.fault or "kill -9"
            parts.append(f"interrupted after {self.interruption.after_seconds} s by {what}")
        parts += ["test the tolerance"] * self.tests_tolerance
        return ", ".join(parts + ["await the recovery"] * self.awaits_recovery)

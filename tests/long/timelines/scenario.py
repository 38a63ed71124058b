"""One story as a scenario of the lab."""

from dataclasses import dataclass

from lab.installation import Installation
from lab.report import NotCheckedError, Report
from lab.runner import Scenario
from lab.sandbox import BIN, run
from long.timelines.hosts import World
from long.timelines.judge import Judge
from long.timelines.plot import Plot
from long.timelines.story import Story


@dataclass(frozen=True)
class TimelineScenario(Scenario):
    plot: Plot
    uses_real_rclone: bool = False

    @property
    def title(self) -> str:
        return f"seed {self.plot.seed}"

    @property
    def arguments(self) -> str:
        return f"--timelines --seed {self.plot.seed}"

    @property
    def installation(self) -> Installation:
        installer = "kubeadm" if self.plot.is_kubernetes else "debian"
        return Installation(1, is_old=False, installer=installer, tls=self.plot.is_kubernetes)

    def __str__(self) -> str:
        return str(self.plot)

    def play(self, report: Report) -> None:
        if "libstdc++" not in run("sh", "-c", f"ldd {BIN}/etcd-warden || true"):
            raise NotCheckedError("the clock of a statically linked program cannot be shifted")
        story = Story(self.plot, World(self.installation, self.uses_real_rclone), report)
        story.play()
        Judge(story, report).examine()

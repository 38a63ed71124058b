"""Writes the headline section of the performance page, and its chart."""

import math
import re
import shutil
from dataclasses import dataclass
from html import escape
from pathlib import Path

# The heading delimits the generated text, because the built-in manual would show HTML comments.
HEADING = "## Headline results"
SECTION = "section.md"
CHART = "performance.svg"
NOT_MEASURED = "not measured"

WIDTH, ROW_HEIGHT = 680, 28
PLOT_LEFT, PLOT_TOP, PLOT_WIDTH = 340, 38, 310
# The chart has its own background, because a site's theme can differ from the browser's.
STYLE = """<style>
  svg { font: 13px sans-serif; color: #1f2328 }
  text { fill: currentColor }
  line { stroke: currentColor }
  .background { fill: #fff }
  .bar { fill: #3b82f6 }
  @media (prefers-color-scheme: dark) {
    svg { color: #e6edf3 }
    .background { fill: #0d1117 }
  }
</style>"""


@dataclass(frozen=True)
class Result:
    """A measurement. `ratio` is None if there is no baseline, or if it was not measured."""

    name: str
    workload: str
    value: str
    baseline: str = ""
    baseline_value: str = NOT_MEASURED
    ratio: float | None = None

    def cells(self) -> list[str]:
        baseline = f"{self.baseline}: {self.baseline_value}" if self.baseline else ""
        ratio = "" if self.ratio is None else f"{self.ratio:.2f}"
        return [self.name, self.workload, self.value, baseline, ratio]


def render_section(results: list[Result], setup: dict[str, str]) -> str:
    lines = [
        HEADING,
        "",
        "| Measurement | Workload | etcd-warden | Baseline | Ratio |",
        "|---|---|---|---|---|",
        *(f"| {' | '.join(result.cells())} |" for result in results),
        "",
        # The built-in manual shows only the alt text, so it must make sense without the image.
        f"![A ratio below 1 means that etcd-warden takes less time than the baseline.]({CHART})",
        "",
        *(f"- **{name}:** {value}" for name, value in setup.items()),
    ]
    return "\n".join(lines) + "\n"


def render_chart(results: list[Result]) -> str:
    compared = [result for result in results if result.baseline]
    axis_end = math.ceil(2 * max([1, *(result.ratio or 0 for result in compared)])) / 2
    scale = PLOT_WIDTH / axis_end
    bottom = PLOT_TOP + ROW_HEIGHT * len(compared)
    height = bottom + 28
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
        f'viewBox="0 0 {WIDTH} {height}">',
        STYLE,
        '<rect class="background" width="100%" height="100%" rx="6"/>',
        render_text(WIDTH / 2, 22, "middle", "Time relative to the baseline (lower is better)"),
    ]
    for index, result in enumerate(compared):
        top = PLOT_TOP + ROW_HEIGHT * index
        label = f"{result.name} vs. {result.baseline}"
        parts.append(render_text(PLOT_LEFT - 10, top + 18, "end", label))
        if result.ratio is None:
            parts.append(render_text(PLOT_LEFT + 6, top + 18, "start", NOT_MEASURED))
        else:
            size = f'width="{result.ratio * scale:.1f}" height="18"'
            parts.append(f'<rect class="bar" x="{PLOT_LEFT}" y="{top + 5}" {size}/>')
    for tick in sorted({0, 0.5, 1, axis_end}):
        x = round(PLOT_LEFT + tick * scale, 1)
        opacity = 1 if tick == 1 else 0.2
        parts.append(f'<line x1="{x}" x2="{x}" y1="{PLOT_TOP}" y2="{bottom}" opacity="{opacity}"/>')
        parts.append(render_text(x, bottom + 17, "middle", f"{tick:g}"))
    return "\n".join([*parts, "</svg>\n"])


def render_text(x: float, y: float, anchor: str, text: str) -> str:
    return f'<text x="{x:g}" y="{y:g}" text-anchor="{anchor}">{escape(text)}</text>'


def write_draft(directory: Path, results: list[Result], setup: dict[str, str]) -> None:
    (directory / SECTION).write_text(render_section(results, setup))
    (directory / CHART).write_text(render_chart(results))


def publish(draft: Path, page: Path) -> None:
    """Makes the draft the first section of the page, replacing any earlier results."""
    introduction, *sections = re.split(r"\n(?=## )", page.read_text())
    others = [section for section in sections if section.splitlines()[0] != HEADING]
    text = "\n".join([introduction, (draft / SECTION).read_text(), *others])
    shutil.copyfile(draft / CHART, page.with_name(CHART))
    page.write_text(text)

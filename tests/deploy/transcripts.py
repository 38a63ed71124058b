"""The blocks marked `console` in the manual: commands after "$ ", each with its output."""

import re
from collections.abc import Callable
from pathlib import Path

BLOCK = re.compile(r"(?<=^```console\n).*?(?=^```)", re.DOTALL | re.MULTILINE)
CUT = "…"  # stands for lines or for the end of a line that the page leaves out
LINES_MAX = 24
COLUMNS_MAX = 130
# These parts differ from run to run.
VARYING = (
    (r"^\|.*\d.*", "row"),
    (r"^\+.*", "rule"),
    (r"\b(leader|follower)\b", "role"),
    (r"; the newest backup has.*", ""),
    (r"just now|\d+ (s|min) ago", "ago"),
    (r"\b[\dT.:Z-]*[0-9a-f]*\d[\w.:-]*( [kMG]?B\b| ms\b| s\b)?", "#"),
    (r"(?<=[a-z])(s|ies|y)\b", ""),
    (r"-+", "-"),
    (r"\s+", " "),
)


def shape_of(line: str) -> str:
    for pattern, replacement in VARYING:
        line = re.sub(pattern, replacement, line)
    return line.strip()


def find_missing(shown: list[str], printed: list[str]) -> list[str]:
    """The lines of the page whose shape the command has not printed."""
    shapes = [shape_of(line) for line in printed]

    def is_printed(line: str) -> bool:
        shape = shape_of(line.removesuffix(CUT))
        return any(each.startswith(shape) for each in shapes) if CUT in line else shape in shapes

    return [line for line in shown if not is_printed(line)]


def shorten(printed: list[str]) -> list[str]:
    def cut(line: str) -> str:
        return line if line[0] in "+|" else line.rpartition(" ")[0] + " "

    if len(printed) > LINES_MAX:
        printed = [*printed[: LINES_MAX - 9], CUT, *printed[-8:]]
    return [line if len(line) <= COLUMNS_MAX else cut(line[:COLUMNS_MAX]) + CUT for line in printed]


def type_page(page: Path, run: Callable[[str], str], updates: bool) -> list[str]:
    """Runs the commands, and returns the differences. With `updates`, the page gets the output."""
    differences = []

    def type_block(block: re.Match[str]) -> str:
        text = ""
        for entry in re.split(r"^\$ ", block[0], flags=re.MULTILINE)[1:]:
            command, *shown = entry.splitlines()
            printed = [line.rstrip() for line in run(command).splitlines()]
            missing = find_missing(shown, printed)
            if missing or (printed and not shown):
                differences.append("\n".join([f"{page.name}: {command}", *missing, "-", *printed]))
                shown = shorten(printed)
            text += "\n".join([f"$ {command}", *shown, ""])
        return text

    text = BLOCK.sub(type_block, page.read_text())
    if updates:
        page.write_text(text)
    return [] if updates else differences

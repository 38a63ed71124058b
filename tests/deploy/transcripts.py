"""The blocks marked `console` in the manual: commands after "$ ", each with its whole output."""

import re
from collections.abc import Callable
from pathlib import Path

BLOCK = re.compile(r"(?<=^```console\n).*?(?=^```)", re.DOTALL | re.MULTILINE)
# These parts differ from run to run, and so do the places at which a screen breaks its lines.
VARYING = (
    (r"(?m)^[0-9a-f]{8}  .*", ""),  # the row of a backup
    # The first drill can end before or after `status`.
    (r"(?m)^(restore   |Recoverable:|Recovery .*\(not checked: restore\)).*", ""),
    (r"; the newest backup has.*", ""),
    (r"\b(leader|follower)\b", "role"),
    (r"\S*\d\S*|\b[a-f]{4,8}\b\S*", ""),
    (r"\b([kMG]?B|ms|s|min|ago|just|now)\b\S*", ""),
    (r"(?<=[a-z])(s|ies|y)\b", ""),
    (r"[\s\\]+", " "),
)

# Takes the command of the page. Returns it with the ids of this run, and its output.
Typist = Callable[[str], tuple[str, str]]


def join_indented(text: str) -> str:
    return re.sub(r"\n +", " ", text)


def shape_of(text: str) -> str:
    for pattern, replacement in VARYING:
        text = re.sub(pattern, replacement, text)
    return text.strip()


def find_missing(shown: str, printed: str) -> list[str]:
    """The lines of the page whose shape the command has not printed."""
    shape = shape_of(join_indented(printed))
    return [line for line in join_indented(shown).splitlines() if shape_of(line) not in shape]


def type_page(page: Path, typist: Typist, updates: bool) -> list[str]:
    """Runs the commands, and returns the differences. With `updates`, the page gets the output."""
    differences = []

    def type_block(block: re.Match[str]) -> str:
        lines = []
        for entry in re.split(r"^\$ ", block[0], flags=re.MULTILINE)[1:]:
            command, _, shown = entry.partition("\n")
            command, printed = typist(command)
            missing = find_missing(shown, printed)
            if missing or (printed.strip() and not shown):
                differences.append("\n".join([f"{page.name}: {command}", *missing, "-", printed]))
            lines += [f"$ {command}", *printed.rstrip().splitlines()]
        return "".join(f"{line.rstrip()}\n" for line in lines)

    text = BLOCK.sub(type_block, page.read_text())
    if updates:
        page.write_text(text)
    return [] if updates else differences

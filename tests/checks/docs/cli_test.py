#!/usr/bin/env -S python3 -B
"""docs/reference/cli.md matches --help. WARDEN_UPDATE_GOLDEN=1 regenerates the page."""

import os
import re
import unittest

from commands import WARDEN, output_of
from pages import ROOT

PAGE = ROOT / "docs" / "reference" / "cli.md"
INTRODUCTION = """# CLI reference

This page is generated from `--help`. See [Using the command line](commands.md) for cluster
selection, output formats, time formats and exit codes.
"""
CONNECTION = "\nConnection options:\n"


def help_of(command: str) -> str:
    text = output_of(str(WARDEN), *command.split(), "--help")
    return re.sub(r"(?m)^  -h,--help .*\n", "", text)


def connection_options(command: str) -> list[str]:
    return re.findall(r"(?m)^  -.*\n(?:   .*\n)*", help_of(command).partition(CONNECTION)[2])


def generate() -> str:
    listing = output_of(str(WARDEN), "help", "--all")
    commands = re.findall(r"(?m)^  ([a-z][a-z-]*(?: [a-z]+)?) +([A-Z].*)", listing)
    shared = connection_options("recover")
    page = f"{INTRODUCTION}\n| Command | Purpose |\n|---|---|\n"
    for name, summary in commands:
        page += f"| [`{name}`](#{name.replace(' ', '-')}) | {summary} |\n"
    page += f"\n## Connection options\n\n```text\n{''.join(shared)}```\n"
    for name, _ in commands:
        options = connection_options(name)
        own = "".join(each for each in options if each not in shared)
        page += f"\n## {name}\n\n```text\n{help_of(name).partition(CONNECTION)[0]}{own}```\n"
        if common := [f"`{each.split()[0]}`" for each in options if each in shared]:
            page += f"\n[Connection options](#connection-options): {', '.join(common)}.\n"
    return page


class CliReference(unittest.TestCase):
    def test_is_current(self) -> None:
        page = generate()
        self.assertIn("\n## backup take\n", page)
        if os.environ.get("WARDEN_UPDATE_GOLDEN"):
            PAGE.write_text(page)
        self.assertTrue(page == PAGE.read_text(), f"run WARDEN_UPDATE_GOLDEN=1 {__file__}")


if __name__ == "__main__":
    unittest.main()

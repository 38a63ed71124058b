#!/usr/bin/env -S python3 -B
"""The boards have the form that Grafana 9.5 and 13 and Perses describe: TypeScript checks the JSON
against the types that they publish."""

import json
import subprocess
import tempfile
import unittest
from collections.abc import Mapping
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
TOOLS = ROOT / "build" / "board-tools"
COMPILER = TOOLS / "node_modules" / "typescript" / "bin" / "tsc"
TYPES = Path(__file__).resolve().parent / "tools" / "boards.ts"
Board = dict[str, Any]
# Grafana leaves them to the data source, as do its types.
OF_PROMETHEUS = ("expr", "step", "titleFormat", "textFormat", "useValueForTime")
OF_QUERIES = {"allValue", "current", "includeAll", "multi", "options", "refresh", "sort"}


def grafana() -> list[Board]:
    boards = [json.loads(file.read_text()) for file in (ROOT / "dashboards").glob("*.json")]
    for board in boards:
        for annotation in board["annotations"]["list"]:
            for key in OF_PROMETHEUS:
                del annotation[key]
    return boards


def grafana_9() -> list[Board]:
    """Without what the types of 9.5 do not describe, although Grafana 9.5 has it: the text for null,
    and the fields that only one kind of variable has."""
    text = json.dumps(grafana())
    boards: list[Board] = json.loads(text.replace('"match": "null"', '"match": "true"'))
    for board in boards:
        for variable in board["templating"]["list"]:
            for key in variable.keys() & OF_QUERIES:
                del variable[key]
    return boards


def perses() -> list[Board]:
    return [json.loads(file.read_text()) for file in (ROOT / "dashboards" / "perses").glob("*.json")]


class Schema(unittest.TestCase):
    def setUp(self) -> None:
        if not TOOLS.exists():
            self.skipTest("TypeScript is not here: tests/checks/dashboards/tools/build gets it")

    def complaints(self, boards: Mapping[str, list[Board]]) -> list[str]:
        """What the compiler says of the boards that are to be of each type."""
        lines = [f"import type {{ {', '.join(boards)} }} from './{TYPES.stem}';"]
        for kind, each in boards.items():
            self.assertEqual(4, len(each), kind)
            for number, board in enumerate(each):
                text = json.dumps(board, indent=1)
                lines.append(f"export const board{kind}{number}: {kind} = {text};")
        with tempfile.TemporaryDirectory() as name:
            directory = Path(name)
            (directory / "node_modules").symlink_to(TOOLS / "node_modules")
            (directory / TYPES.name).write_text(TYPES.read_text())
            (directory / "checked.ts").write_text("\n".join(lines))
            options = "--noEmit --strict --skipLibCheck --module esnext --moduleResolution bundler"
            done = subprocess.run(
                ["node", COMPILER, *options.split(), "--target", "es2022", "checked.ts"],
                cwd=directory,
                capture_output=True,
                text=True,
                check=False,
            )
        found = [line for line in done.stdout.splitlines() if "error TS" in line]
        self.assertEqual(done.returncode != 0, bool(found), done.stdout + done.stderr)
        return found

    def test_every_field_is_known(self) -> None:
        boards = {"Grafana9": grafana_9(), "Grafana13": grafana(), "Perses": perses()}
        self.assertEqual([], self.complaints(boards))

    def test_a_wrong_field_is_found(self) -> None:
        """Wherever it is: the types could have become such that they allow anything."""
        boards: dict[str, Any] = {
            "Grafana9": grafana_9(), "Grafana13": grafana(), "Perses": perses()
        }  # fmt: skip
        places = (
            boards["Grafana9"][0]["templating"]["list"][1],
            boards["Grafana13"][0]["panels"][1]["fieldConfig"]["defaults"],
            boards["Perses"][0]["spec"]["panels"]["panel-101"]["spec"]["plugin"]["spec"],
        )
        for place in places:
            place["colour"] = "green"
        found = self.complaints(boards)
        self.assertEqual(len(places), len(found), found)
        for complaint in found:
            self.assertIn("colour", complaint)


if __name__ == "__main__":
    unittest.main()

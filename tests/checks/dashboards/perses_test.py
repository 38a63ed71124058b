#!/usr/bin/env -S python3 -B
"""The boards for Perses show what Grafana's do."""

import json
import re
import unittest
from pathlib import Path
from typing import Any

from linter import panels

ROOT = Path(__file__).resolve().parents[3]
GRAFANA = {file.name: json.loads(file.read_text()) for file in (ROOT / "dashboards").glob("*.json")}
PERSES = {
    file.name: json.loads(file.read_text())
    for file in (ROOT / "dashboards" / "perses").glob("*.json")
}
REFERENCE = "#/spec/panels/"


def items(board: dict[str, Any]) -> list[tuple[dict[str, Any], dict[str, Any]]]:
    """Each place on the board with its panel."""
    return [
        (item, board["spec"]["panels"][item["content"]["$ref"].removeprefix(REFERENCE)]["spec"])
        for layout in board["spec"]["layouts"]
        for item in layout["spec"]["items"]
    ]


class Perses(unittest.TestCase):
    def test_has_the_same_boards(self) -> None:
        self.assertEqual(GRAFANA.keys(), PERSES.keys())
        for name, board in PERSES.items():
            self.assertEqual(name, f"{board['metadata']['name']}.json")

    def test_has_the_same_panels_in_the_same_order(self) -> None:
        for name, board in PERSES.items():
            placed = items(board)
            self.assertEqual(len(board["spec"]["panels"]), len(placed), name)
            sizes = [(spec["display"]["name"], place["width"], place["height"]) for place, spec in placed]
            expected = [
                (panel["title"], panel["gridPos"]["w"], panel["gridPos"]["h"])
                for panel in panels(GRAFANA[name])
            ]
            self.assertEqual(expected, sizes)

    def test_asks_the_same_questions(self) -> None:
        for name, board in PERSES.items():
            for panel, (_, spec) in zip(panels(GRAFANA[name]), items(board), strict=True):
                asked = [query["spec"]["plugin"]["spec"]["query"] for query in spec["queries"]]
                if panel["type"] == "alertlist":  # Grafana has no query there
                    continue
                for target, query in zip(panel["targets"], asked, strict=True):
                    self.assertIn(target["expr"], query, panel["title"])

    def test_links_lead_to_boards(self) -> None:
        names = {board["metadata"]["name"] for board in PERSES.values()}
        for board in PERSES.values():
            urls = re.findall(r'"url": "([^"]+)"', json.dumps(board))
            linked = {url.partition("?")[0] for url in urls if not url.startswith("https:")}
            self.assertEqual(names - {board["metadata"]["name"]}, linked - {board["metadata"]["name"]})
            self.assertLessEqual(linked, names)


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""A server of Perses imports the boards, by the command that dashboards/README.md has for it.

The server checks the fields of all queries and variables, and of lines, the most frequent kind of
panel. Only a release of Perses has the schemas of the other kinds: if WARDEN_PERSES_PLUGINS names
the directory plugins-archive of an unpacked release, the server checks all panels.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any, ClassVar

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "tests"))

from lab import ports
from lab.process import Process
from lab.waiting import wait_until
from lab.web import get_json, request

ROOT = Path(__file__).resolve().parents[3]
PERSES = ROOT / "build" / "perses-server"
RELEASED = os.environ.get("WARDEN_PERSES_PLUGINS")
BOARDS = [json.loads(file.read_text()) for file in (ROOT / "dashboards" / "perses").glob("*.json")]
README = (ROOT / "dashboards" / "README.md").read_text()
CHECKED = ["TimeSeriesChart", *(["StatChart", "StatusHistoryChart", "Table"] if RELEASED else [])]
PATIENCE = 60.0


def as_sent(stored: Any, sent: Any) -> Any:
    """What is stored, without the fields that the server added."""
    if isinstance(stored, dict) and isinstance(sent, dict):
        return {key: as_sent(value, sent[key]) for key, value in stored.items() if key in sent}
    if isinstance(stored, list) and isinstance(sent, list) and len(stored) == len(sent):
        return [as_sent(*pair) for pair in zip(stored, sent, strict=True)]
    return stored


class Import(unittest.TestCase):
    scratch: ClassVar[Path]
    url: ClassVar[str]

    @classmethod
    def setUpClass(cls) -> None:
        if not PERSES.exists():
            raise unittest.SkipTest("no Perses server is here: tests/lab/servers/perses/build makes it")
        scratch = tempfile.TemporaryDirectory(prefix="warden-perses-")
        cls.scratch = Path(cls.enterClassContext(scratch))
        cls.url = cls.start_server()
        [apply] = re.findall(r"^percli apply .*", README, re.MULTILINE)
        for command in (f"percli login {cls.url}", apply):
            done = cls.run_command(command)
            if done.returncode != 0:
                raise AssertionError(f"{command}: {done.stderr}")

    @classmethod
    def start_server(cls) -> str:
        plugins, archives = cls.scratch / "plugins", cls.scratch / "archives"
        archives.mkdir()
        if RELEASED:
            plugins.mkdir()
        else:
            shutil.copytree(PERSES / "plugins", plugins)
        config = {
            "database": {"file": {"folder": str(cls.scratch / "database"), "extension": "json"}},
            "frontend": {"disable": True},
            "plugin": {"path": str(plugins), "archive_paths": [RELEASED or str(archives)]},
        }
        file = cls.scratch / "perses.yaml"
        file.write_text(json.dumps(config))  # which is YAML as well
        [port] = ports.claim(1)
        command = [PERSES / "perses", f"-config={file}", f"-web.listen-address=127.0.0.1:{port}"]
        server = cls.enterClassContext(Process("Perses", command, cls.scratch / "log"))
        url = f"http://127.0.0.1:{port}"
        wait_until(lambda: get_json(f"{url}/api/v1/plugins"), PATIENCE, "Perses answers", [server])
        return url

    @classmethod
    def run_command(cls, command: str) -> subprocess.CompletedProcess[str]:
        """A command of Perses' client, typed in the directory of this project."""
        return subprocess.run(
            [PERSES / "percli", *shlex.split(command, comments=True)[1:]],
            cwd=ROOT,
            env=os.environ | {"HOME": str(cls.scratch)},  # where it keeps the login
            capture_output=True,
            text=True,
            check=False,
        )

    def place(self, name: str) -> str:
        return f"{self.url}/api/v1/projects/etcd/dashboards/{name}"

    def test_every_board_is_stored_as_it_is(self) -> None:
        self.assertEqual(4, len(BOARDS))
        for board in BOARDS:
            with self.subTest(board["metadata"]["name"]):
                stored = get_json(self.place(board["metadata"]["name"]))
                self.assertEqual(board, as_sent(stored, board))

    def test_a_wrong_field_is_refused(self) -> None:
        """A server without schemas would store anything."""
        plugins = {
            panel["plugin"]["kind"]: (board, panel["plugin"], panel["queries"][0]["spec"]["plugin"])
            for board in BOARDS
            for panel in (panel["spec"] for panel in board["spec"]["panels"].values())
        }
        for kind in CHECKED:
            board, *places = plugins[kind]
            for place in places:
                with self.subTest(kind, place=place["kind"]):
                    place["spec"]["colour"] = "green"
                    broken = json.dumps(board | {"metadata": {"name": "broken"}})
                    del place["spec"]["colour"]
                    self.assert_refused(broken, "spec.colour: field not allowed")

    def assert_refused(self, board: str, reason: str) -> None:
        file = self.scratch / "broken.json"
        file.write_text(board)
        done = self.run_command(f"percli apply --project etcd --file {file}")
        self.assertNotEqual(0, done.returncode)
        self.assertIn(reason, done.stderr)
        self.assertEqual(404, request(self.place("broken")).status)


if __name__ == "__main__":
    unittest.main()

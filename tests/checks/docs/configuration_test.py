#!/usr/bin/env -S python3 -B
"""The column "`init` writes" of the configuration reference matches the file from a real `init`."""

import re
import sys
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from commands import WARDEN, run
from pages import ROOT

sys.path.insert(0, str(ROOT / "tests"))

from lab import ports
from lab.loopback import EtcdCluster, Ports

PAGE = ROOT / "docs/reference/configuration.md"
LOCAL_RETENTION = "clusters[].backup.retention."
OFFSITE_RETENTION = "clusters[].backup.destinations[].retention."


def flatten(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yields each setting, with its key spelled as on the page."""
    if isinstance(value, dict) and value:
        for key, child in value.items():
            yield from flatten(child, f"{path}.{key}" if path else key)
    elif isinstance(value, list) and value and isinstance(value[0], dict):
        [only] = value
        yield from flatten(only, f"{path}[]")
    else:
        yield path, value


def read_documented() -> dict[str, Any]:
    """The value is None if the page describes it in words, because it depends on the host."""
    documented = {}
    rows = re.findall(r"(?m)^\| `([^`]+)` \|[^|\n]*\| ([^|\n]+) \|[^|\n]*\|$", PAGE.read_text())
    for key, cell in rows:
        if not cell.startswith("`"):
            documented[key] = None
            continue
        # One table describes both the local and the off-site retention.
        for value, offsite in re.findall(r"`([^`]+)`( off-site)?", cell):
            path = key.replace(LOCAL_RETENTION, OFFSITE_RETENTION) if offsite else key
            documented[path] = yaml.safe_load(value)
    return documented


class ConfigurationReference(unittest.TestCase):
    maxDiff = None

    def test_shows_what_init_writes(self) -> None:
        scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        cluster = self.enterContext(EtcdCluster(scratch / "etcd", Ports.pairs(ports.claim(2))))
        (scratch / "share").mkdir()
        done = run(
            WARDEN,
            "init",
            *cluster.client_flags(),
            f"--directory={scratch}/warden",
            f"--destination={scratch}/share",
        )
        self.assertEqual(0, done.returncode, done.stdout)
        written = dict(flatten(yaml.safe_load((scratch / "warden/etcd-warden.yaml").read_text())))
        documented = read_documented()
        self.assertEqual(sorted(written), sorted(documented))
        constants = {key: value for key, value in documented.items() if value is not None}
        self.assertEqual({key: written[key] for key in constants}, constants)


if __name__ == "__main__":
    unittest.main()

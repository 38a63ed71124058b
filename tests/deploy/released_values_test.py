#!/usr/bin/env -S python3 -B
"""The chart still renders the values of earlier releases, which tests/released has recorded."""

import shutil
import tempfile
import unittest
from pathlib import Path

from support import CHART, ROOT, template

RECORDS = sorted(ROOT.glob("tests/released/*/stored/chart"))


class ReleasedValues(unittest.TestCase):
    def assert_renders(self, record: Path, chart: Path) -> None:
        for file in sorted((record / "values").iterdir()):
            # The kubeadm values leave the image to a released chart.
            settings = ["image.repository=image"] if file.name == "kubeadm.yaml" else []
            done = template(file, settings, chart=chart)
            self.assertEqual(0, done.returncode, f"{file}: {done.stderr}")

    def test_with_the_current_defaults(self) -> None:
        self.assertTrue(RECORDS)
        for record in RECORDS:
            self.assert_renders(record, CHART)

    def test_with_the_old_defaults_as_in_reuse_values(self) -> None:
        chart = Path(self.enterContext(tempfile.TemporaryDirectory())) / CHART.name
        shutil.copytree(CHART, chart)
        for record in RECORDS:
            shutil.copy(record / "defaults.yaml", chart / "values.yaml")
            self.assert_renders(record, chart)


if __name__ == "__main__":
    unittest.main()

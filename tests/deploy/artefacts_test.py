#!/usr/bin/env -S python3 -B
"""Runs the main job from the package and the image that deploy/release/build produced.

debian_test.py and image_test.py build their own package and images, with other tools than a
release uses. This file repeats their service tests on the files that users download.
"""

import json
import shutil
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

import debian_test
import image_test
from support import ROOT

ARTEFACTS = ROOT / "build/release/artefacts"


def find_artefact(pattern: str) -> Path:
    found = list(ARTEFACTS.glob(pattern))
    if len(found) != 1:
        raise AssertionError(f"{len(found)} files match {pattern}; run deploy/release/build")
    return found[0]


class ReleasePackage(debian_test.Service):
    @classmethod
    def setUpClass(cls) -> None:
        architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
        package = find_artefact(f"*_{architecture}.deb")
        cls.enterClassContext(mock.patch.object(debian_test, "package", return_value=package))
        super().setUpClass()


class ReleaseImage(image_test.Serving):
    @classmethod
    def setUpClass(cls) -> None:
        archive = find_artefact("*.oci.tar")
        version = archive.name.removeprefix("etcd-warden-").removesuffix(".oci.tar")
        cls.image = f"localhost/etcd-warden:{version}"
        image_test.run("load", "--input", archive)
        cls.addClassCleanup(image_test.run, "image", "rm", cls.image)
        super().setUpClass()

    def test_backups_are_copied_and_drilled(self) -> None:
        """The release image has no etcd, so this provides one on a volume, as the chart does."""
        self.await_true(
            lambda: self.page().value(
                "backup_copy_stored", etcd_cluster="prod", destination="disk"
            ),
            "a copy by rclone",
        )
        self.await_true(lambda: any(self.backups.glob("prod/drills/2*.json")), "the first drill")
        shutil.copy(ROOT / "build/etcd-versions/3.5/etcd", self.backups)
        done = self.execute(
            "etcd-warden",
            "drill",
            "--config.file=/etc/etcd-warden/etcd-warden.yaml",
            "--destination=disk",
            "--etcd=/var/lib/etcd-warden/etcd",
            "-w=json",
        )
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        [report] = json.loads(done.stdout)
        self.assertEqual((True, False), (report["succeeded"], report["offline"]))


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    # A skipped test must not approve a release.
    if result.skipped:
        sys.exit(f"not checked: {result.skipped[0][1]}; run sudo tests/run --packaging first")
    sys.exit(not result.wasSuccessful())

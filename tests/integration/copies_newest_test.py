#!/usr/bin/env -S python3 -B
"""Copies with the newest rclone, beside the system's older one: what its version could change."""

import os
import unittest

import copies_s3_test
import copies_trouble_test
from harness.support import ROOT

NEWEST = ROOT / "build" / "rclone"


def setUpModule() -> None:
    """It comes first for everything that this process starts."""
    if not (NEWEST / "rclone").exists():
        raise unittest.SkipTest("no newer rclone is here: tests/lab/servers/rclone/build made none")
    os.environ["PATH"] = f"{NEWEST}:{os.environ['PATH']}"


class PutOnly(copies_trouble_test.PutOnly):
    pass


class MayList(copies_trouble_test.MayList):
    pass


class Lies(copies_trouble_test.Lies):
    pass


class ObjectStore(copies_s3_test.ObjectStore):
    pass


if __name__ == "__main__":
    unittest.main()

"""Compares output with tests/integration/golden/NAME.txt, for cases that differ only in wording.

WARDEN_UPDATE_GOLDEN=1 rewrites the file. Review the diff before you commit it.
"""

import os
import unittest
from pathlib import Path

DIRECTORY = Path(__file__).resolve().parents[1] / "golden"


def assert_golden(test: unittest.TestCase, name: str, text: str) -> None:
    file = DIRECTORY / f"{name}.txt"
    text = text.removesuffix("\n") + "\n"
    if os.environ.get("WARDEN_UPDATE_GOLDEN"):
        file.write_text(text)
    advice = f"{file} differs. If the change is intended, run with WARDEN_UPDATE_GOLDEN=1."
    test.assertEqual(file.read_text(), text, advice)

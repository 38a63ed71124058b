#!/usr/bin/env -S python3 -B
"""deploy/dependencies takes the version of civetweb's source that the archive has. The archive is a directory,
and apt is the real one."""

import hashlib
import io
import os
import shutil
import subprocess
import tarfile
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def make_source(archive: Path, version: str) -> str:
    """Writes a source package of civetweb; returns its paragraph of the index."""
    name = f"civetweb_{version}.tar.gz"
    with tarfile.open(archive / name, "w:gz") as package:
        for path, text in {
            "src/civetweb.c": f"/* {version} */\n",
            "debian/source/format": "3.0 (native)\n",
        }.items():
            entry = tarfile.TarInfo(f"civetweb-{version}/{path}")
            entry.size = len(text)
            package.addfile(entry, io.BytesIO(text.encode()))
    fields = (
        f"Format: 3.0 (native)\nBinary: libcivetweb-dev\nArchitecture: any\nVersion: {version}\n"
        "Maintainer: Test <test@example.invalid>\n"
    )
    description = archive / f"civetweb_{version}.dsc"
    description.write_text(f"{fields}Source: civetweb\n{sums(archive / name)}")
    return f"Package: civetweb\n{fields}Directory: .\n{sums(description, archive / name)}\n"


def sums(*files: Path) -> str:
    text = ""
    for field, algorithm in (("Files", "md5"), ("Checksums-Sha256", "sha256")):
        text += f"{field}:\n"
        for file in files:
            digest = hashlib.new(algorithm, file.read_bytes()).hexdigest()
            text += f" {digest} {file.stat().st_size} {file.name}\n"
    return text


class Source(unittest.TestCase):
    def setUp(self) -> None:
        if not shutil.which("apt-get"):
            self.skipTest("no apt is here")
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "deploy").mkdir()
        shutil.copy(ROOT / "deploy" / "dependencies", self.root / "deploy")
        self.archive = self.root / "archive"
        self.archive.mkdir()
        index = "".join(make_source(self.archive, version) for version in ("1.15", "1.16"))
        (self.archive / "Sources").write_text(index)
        (self.root / "machine.list").write_text(f"deb [trusted=yes] file:{self.archive} ./\n")
        (self.root / "apt.conf").write_text(
            f'Dir::Etc::sourcelist "{self.root}/machine.list";\n'
            f'Dir::Etc::sourceparts "{self.root}/none/";\n'
        )

    def fetch(self) -> str:
        """Which version is there afterwards."""
        done = subprocess.run(
            [self.root / "deploy" / "dependencies", "--build"], capture_output=True, text=True,
            check=False, env=os.environ | {"APT_CONFIG": str(self.root / "apt.conf")},
        )  # fmt: skip
        self.assertEqual(0, done.returncode, done.stdout + done.stderr)
        civetweb = self.root / "build" / "dependencies" / "civetweb"
        version = (civetweb / ".debian-version").read_text().strip()
        self.assertIn(version, (civetweb / "src" / "civetweb.c").read_text())
        return version

    def test_the_newest_version_is_taken(self) -> None:
        self.assertEqual("1.16", self.fetch())

    def test_another_version_serves_if_the_newest_is_gone(self) -> None:
        (self.archive / "civetweb_1.16.tar.gz").unlink()
        self.assertEqual("1.15", self.fetch())


if __name__ == "__main__":
    unittest.main()

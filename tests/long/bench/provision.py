"""Finds or builds the programs that the benchmarks run."""

import json
import subprocess
import sys
import tarfile
from pathlib import Path

from lab import ROOT
from lab.waiting import LabError

BUILD = ROOT / "build/bench"


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def run_script(path: str, *arguments: str | Path) -> None:
    subprocess.run([ROOT / path, *arguments], stdout=sys.stderr, check=True)


def version_of(binary: Path) -> dict[str, str]:
    try:
        return json.loads(output(binary, "version", "--write-out=json"))
    except ValueError as error:
        raise LabError(f"{binary} reports no version; pass etcd-warden with --binary") from error


def is_static(binary: Path) -> bool:
    """Only release binaries are fully static."""
    return "INTERP" not in output("readelf", "--program-headers", binary)


def release_binary() -> Path:
    """Unpacks the release of HEAD, and builds it first if necessary."""
    architecture = output("dpkg", "--print-architecture")
    head = output("git", "-c", f"safe.directory={ROOT}", "-C", ROOT, "rev-parse", "HEAD")
    pattern = f"*.linux-{architecture}.tar.gz"
    # A build empties its output directory, so ours must not be the one of a complete release.
    own = BUILD / "artefacts"
    for directory in (ROOT / "build/release/artefacts", own):
        for archive in directory.glob(pattern):
            binary = unpack(archive)
            if head.startswith(version_of(binary)["revision"]):
                return binary
    print("Building the release of HEAD; --binary FILE skips this", file=sys.stderr)
    run_script("deploy/release/build", "--architecture", architecture, "--output", own)
    [archive] = own.glob(pattern)
    return unpack(archive)


def unpack(archive: Path) -> Path:
    binary = BUILD / "etcd-warden"
    BUILD.mkdir(parents=True, exist_ok=True)
    member = archive.name.removesuffix(".tar.gz") + "/etcd-warden"
    try:
        with tarfile.open(archive) as files:
            binary.write_bytes(files.extractfile(member).read())
    except (tarfile.TarError, EOFError, KeyError) as error:
        raise LabError(f"cannot unpack {archive}: {error}; delete it and try again") from error
    binary.chmod(0o755)
    return binary


def build_helpers(helpers: list[str], needs_s3: bool) -> Path:
    """Builds the servers and the given helper programs, and returns the build directory."""
    run_script("deploy/dependencies")
    run_script("tests/lab/servers/etcd/build", "3.5", "3.7")
    if needs_s3:
        run_script("tests/lab/servers/s3/build")
    if helpers:
        run_script("tests/long/bench/build", BUILD, *helpers)
    return BUILD


def check_helpers(build: Path, helpers: list[str]) -> None:
    missing = [name for name in helpers if not (build / "tests/long/bench" / name).exists()]
    if missing:
        raise LabError(f"{build} lacks {', '.join(missing)}; build them, or omit --build-dir")

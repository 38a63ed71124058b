"""Container images without a registry: of programs that need nothing but themselves."""

import hashlib
import io
import json
import os
import tarfile
from collections.abc import Mapping
from pathlib import Path

HOME = "usr/local/bin"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


def add(archive: tarfile.TarFile, name: str, content: bytes, mode: int = 0o644) -> None:
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(content), mode
    archive.addfile(entry, io.BytesIO(content))


def write_image(file: Path, name: str, programs: Mapping[str, Path]) -> None:
    """As `docker save` writes it; without a command of its own it starts the first program."""
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        for program, source in programs.items():
            add(archive, f"{HOME}/{program}", source.read_bytes(), 0o755)
    content = layer.getvalue()
    digest = hashlib.sha256(content).hexdigest()
    config = {
        "architecture": ARCHITECTURES[os.uname().machine], "os": "linux",
        "config": {"Env": [f"PATH=/{HOME}"], "Cmd": [f"/{HOME}/{next(iter(programs))}"]},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }  # fmt: skip
    listed = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    with tarfile.open(file, "w") as archive:
        add(archive, "config.json", json.dumps(config).encode())
        add(archive, "layer.tar", content)
        add(archive, "manifest.json", json.dumps(listed).encode())

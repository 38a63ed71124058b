"""Container images without a registry or a builder: of single programs and their libraries."""

import hashlib
import io
import json
import os
import re
import subprocess
import tarfile
from collections.abc import Iterable, Mapping
from pathlib import Path

from lab import ROOT
from lab.kubeadm import image_names, image_tag
from lab.sandbox import run

HOME = "usr/local/bin"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


def add(archive: tarfile.TarFile, name: str, content: bytes, mode: int = 0o644) -> None:
    entry = tarfile.TarInfo(name)
    entry.size, entry.mode = len(content), mode
    archive.addfile(entry, io.BytesIO(content))


def libraries(programs: Iterable[Path]) -> dict[str, Path]:
    """By their places in an image. ldd fails for a script or a static program."""
    said = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=False).stdout
    if "statically linked" in said:  # a position-independent program still needs the loader
        said += run("ldd", "/bin/true")
    # An image has no ld.so.cache, so a library from another directory must move to a default one.
    return {
        each[1:] if each.startswith(("/lib", "/usr/lib")) else f"lib/{Path(each).name}": Path(each)
        for each in re.findall(r"(/\S+) \(0x", said)
    }


def write_image(
    file: Path,
    name: str,
    programs: Mapping[str, Path],
    settings: Mapping[str, object] | None = None,
    homes: Mapping[str, int] | None = None,
) -> None:
    """As `docker save` writes it. Unless `settings` say otherwise, it starts the first program.

    A program whose name is no absolute path goes into /usr/local/bin. `homes` are empty
    directories with their owners.
    """
    files = {os.path.join(f"/{HOME}", each)[1:]: source for each, source in programs.items()}
    layer = io.BytesIO()
    with tarfile.open(fileobj=layer, mode="w") as archive:
        scratch = tarfile.TarInfo("tmp")
        scratch.type, scratch.mode = tarfile.DIRTYPE, 0o1777
        archive.addfile(scratch)
        for place, owner in (homes or {}).items():
            home = tarfile.TarInfo(place)
            home.type, home.mode, home.uid, home.gid = tarfile.DIRTYPE, 0o700, owner, owner
            archive.addfile(home)
        for place, source in (files | libraries(files.values())).items():
            add(archive, place, source.read_bytes(), 0o755)
    content = layer.getvalue()
    digest = hashlib.sha256(content).hexdigest()
    config = {
        "architecture": ARCHITECTURES[os.uname().machine], "os": "linux",
        "config": {"Env": [f"PATH=/{HOME}"], "Cmd": [f"/{next(iter(files))}"], **(settings or {})},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }  # fmt: skip
    listed = [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]
    with tarfile.open(file, "w") as archive:
        add(archive, "config.json", json.dumps(config).encode())
        add(archive, "layer.tar", content)
        add(archive, "manifest.json", json.dumps(listed).encode())


def write_kubeadm_images(state: Path, programs: Path, etcd: str = "") -> list[Path]:
    """Those that kubeadm starts, without the addons. `etcd` is a version instead of its own."""
    pause = state / "pause"
    run("gcc", "-static", "-Os", "-o", pause, Path(__file__).with_name("pause.c"))
    made = []
    for usual in image_names(programs):
        name = usual
        kind, _, version = name.rpartition("/")[2].partition(":")
        if kind == "pause":
            contents = {"/pause": pause}
        elif kind == "etcd":
            release = ROOT / "build" / "etcd-versions" / (etcd or ".".join(version.split(".")[:2]))
            name = name.replace(version, image_tag(etcd)) if etcd else name
            contents = {each: release / each for each in ("etcd", "etcdctl", "etcdutl")}
        elif (programs / kind).exists():
            contents = {kind: programs / kind}
        else:
            continue  # an addon
        made.append(state / f"{kind}.tar")
        settings = {"Entrypoint": ["/pause"], "Cmd": []} if kind == "pause" else None
        write_image(made[-1], name, contents, settings)
    return made

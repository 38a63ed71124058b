"""An image of the program under test, with the tools and the settings of the real image."""

import hashlib
from pathlib import Path

from deploy.kubernetes.images import write_image

from lab.programs import etcd_programs
from lab.sandbox import SERVICE_USER, run

REPOSITORY = "registry.example/etcd-warden"


def tag_of(state: Path) -> str:
    with (state / "bin/etcd-warden").open("rb") as content:
        return hashlib.file_digest(content, "sha256").hexdigest()[:12]


def write_warden_image(state: Path) -> Path:
    stripped, passwd, file = state / "stripped", state / "passwd", state / "ours.tar"
    run("strip", "-o", stripped, state / "bin/etcd-warden")
    passwd.write_text(f"etcd-warden:x:{SERVICE_USER}:{SERVICE_USER}::/nonexistent:\n")
    tools = ("rclone", "age", "age-keygen", "env", "nice", "ionice", "sync")
    files = {"/usr/bin/etcd-warden": stripped, "/etc/passwd": passwd}
    files |= {f"/usr/bin/{each}": Path("/usr/bin", each) for each in tools}
    files["etcd"] = etcd_programs("3.6")["etcd"]
    settings = {
        "Entrypoint": ["etcd-warden"],
        "Cmd": ["serve", "--config.file=/etc/etcd-warden/etcd-warden.yaml",
                "--web.listen-address=:12379"],
        "Env": ["PATH=/usr/local/bin:/usr/bin"],
        "User": f"{SERVICE_USER}:{SERVICE_USER}",
    }  # fmt: skip
    name = f"{REPOSITORY}:{tag_of(state)}"
    write_image(file, name, files, settings, homes={"var/lib/etcd-warden": SERVICE_USER})
    return file

"""The S3 server of the labs. Each directory in `buckets` of the state is a bucket."""

import shutil
from pathlib import Path

from lab.machine import Machine
from lab.programs import S3_SERVER

S3_KEYS = {"AWS_ACCESS_KEY_ID": "lab", "AWS_SECRET_ACCESS_KEY": "secret-of-the-lab"}
BUCKET = "backups"


def serve_buckets(machine: Machine, address: str, state: Path) -> dict[str, str]:
    """Returns the variables of a client."""
    (state / "buckets").mkdir()
    (state / "metadata").mkdir()
    access, secret = S3_KEYS.values()
    machine.spawn(state / "s3.log", S3_SERVER, f"--access={access}", f"--secret={secret}",
                  f"--port={address}:9000", "--quiet", "posix", f"--sidecar={state}/metadata",
                  state / "buckets")  # fmt: skip
    return S3_KEYS | {"AWS_ENDPOINT_URL": f"http://{address}:9000"}


def empty_bucket(state: Path) -> None:
    for folder in ("buckets", "metadata"):
        shutil.rmtree(state / folder / BUCKET, ignore_errors=True)
    (state / "buckets" / BUCKET).mkdir()

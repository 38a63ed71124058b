"""A MinIO server on a node, with the bucket s3://bucket."""

import secrets
from pathlib import Path

from lab.machine import Machine
from lab.waiting import wait_until


class Bucket:
    def __init__(self, node: Machine, directory: Path, minio: Path | str = "minio") -> None:
        address, password = f"{node.address}:9000", secrets.token_hex(16)
        self.path = directory / "minio" / "bucket"
        self.url = f"http://{address}"
        self.credentials = f"AWS_ACCESS_KEY_ID=lab AWS_SECRET_ACCESS_KEY={password}"
        self.path.mkdir(parents=True)
        node.spawn(
            directory / "minio.log",
            *("env", f"HOME={directory}", "MINIO_BROWSER=off", "MINIO_UPDATE=off"),
            *("MINIO_ROOT_USER=lab", f"MINIO_ROOT_PASSWORD={password}"),
            *(minio, "server", f"--address={address}", self.path.parent),
        )
        probe = ("curl", "--fail", f"{self.url}/minio/health/cluster")
        wait_until(lambda: node.run(*probe).code == 0, 300, "MinIO is ready", interval=1)

"""The destination of the copies: a directory, or an S3 server that keeps its objects as files."""

import secrets
from pathlib import Path
from typing import Any

from lab import credentials
from lab.disk import Disk, make_private
from lab.installation import Installation
from lab.machine import START_LIMIT
from lab.process import Process
from lab.programs import S3_SERVER
from lab.sandbox import HUB, LOGS, SERVICE_USER, TOP
from lab.waiting import wait_until
from lab.web import request

NAME = "far"
S3_PORT = 9000


class Destination:
    def __init__(self, installation: Installation) -> None:
        self.disk = Disk(TOP / "destination")
        self.directory = self.disk.path / "buckets" / "copies" / "prod"
        self.directory.parent.mkdir(parents=True)
        self.config: dict[str, Any] = {"name": NAME, "remote": str(self.directory)}
        if installation.encrypted:
            self.config["age_recipients_file"] = str(credentials.AGE_RECIPIENTS)
        if installation.destination == "s3":
            self._serve()
        else:
            make_private(self.directory, SERVICE_USER)

    def _serve(self) -> None:
        secret = secrets.token_hex(16)
        metadata = self.disk.path / "metadata"
        metadata.mkdir()
        argv = [S3_SERVER, f"--port={HUB}:{S3_PORT}", "--quiet", "posix", f"--sidecar={metadata}"]
        keys = {"ROOT_ACCESS_KEY": "campaign", "ROOT_SECRET_KEY": secret}
        server = Process("S3", [*argv, self.disk.path / "buckets"], LOGS / "s3.log", keys)
        server.start()
        url = f"http://{HUB}:{S3_PORT}"
        wait_until(lambda: request(url), START_LIMIT, "the S3 server answers", [server])
        file = TOP / "rclone.conf"
        file.write_text(
            f"[s3]\ntype = s3\nprovider = Other\nregion = us-east-1\nendpoint = {url}\n"
            f"access_key_id = campaign\nsecret_access_key = {secret}\nno_check_bucket = true\n"
        )
        self.config |= {"remote": "s3:copies/prod", "rclone_config": str(file)}

    def files(self, pattern: str) -> set[Path]:
        return set(self.directory.glob(pattern))

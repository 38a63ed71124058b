"""The destination of the copies: a share, or an S3 server that keeps its objects as files."""

import secrets
from pathlib import Path

from lab import credentials
from lab.disk import Disk
from lab.installation import Installation
from lab.machine import START_LIMIT, Machine
from lab.process import Process
from lab.programs import S3_SERVER
from lab.sandbox import HUB, LOGS, TOP
from lab.waiting import wait_until
from lab.web import request

NAME = "offsite"  # as `init` calls it
SHARE = "/mnt/backups"
S3_PORT = 9000
RCLONE_CONFIG = TOP / "rclone.conf"
# The operator's configuration of rclone also has a remote that does not concern etcd-warden.
UNRELATED_SECRET = "secret-of-the-payroll"


class Destination:
    def __init__(self, installation: Installation) -> None:
        self.kind = installation.destination
        self.disk = Disk(TOP / "destination")
        self.directory = self.disk.path / "buckets" / "copies" / "prod"
        self.directory.parent.mkdir(parents=True)
        places = {"directory": SHARE, "s3": "s3:copies/prod", "none": "none"}
        self.init_flags = [f"--destination={places[self.kind]}"]
        if installation.encrypted:
            self.init_flags += [f"--age-recipient={credentials.AGE_RECIPIENTS.read_text().strip()}"]
        self.server: Process | None = None
        if self.kind == "s3":
            self.serve()
            self.init_flags += [f"--rclone-config={RCLONE_CONFIG}"]

    def serve(self, *flags: str) -> None:
        """Starts or restarts the S3 server, with a new secret unless it gets flags."""
        if self.server:
            self.server.kill()
        if not flags:
            self._secret = secrets.token_hex(16)
        secret, metadata = self._secret, self.disk.path / "metadata"
        metadata.mkdir(exist_ok=True)
        argv = [S3_SERVER, f"--port={HUB}:{S3_PORT}", "--quiet", *flags, "posix"]
        argv += [f"--sidecar={metadata}", self.disk.path / "buckets"]
        keys = {"ROOT_ACCESS_KEY": "lab", "ROOT_SECRET_KEY": secret}
        self.server = Process("S3", argv, LOGS / "s3.log", keys)
        self.server.start()
        url = f"http://{HUB}:{S3_PORT}"
        wait_until(lambda: request(url), START_LIMIT, "the S3 server answers", [self.server])
        # For `sudo`, if the destination is given as a URL.
        self.variables = (
            *("AWS_ACCESS_KEY_ID=lab", f"AWS_SECRET_ACCESS_KEY={secret}"),
            f"AWS_ENDPOINT_URL={url}",
        )
        remote = (
            f"type = s3\nprovider = Other\nregion = us-east-1\nendpoint = {url}\n"
            "no_check_bucket = true\naccess_key_id = lab\nsecret_access_key ="
        )
        RCLONE_CONFIG.write_text(
            f"[s3]\n{remote} {secret}\n\n[payroll]\n{remote} {UNRELATED_SECRET}\n"
        )

    def mount(self, machine: Machine) -> None:
        if self.kind == "directory":
            machine.must("mount", "--mkdir", "--bind", self.directory.parent, SHARE)

    def files(self, pattern: str) -> set[Path]:
        return set(self.directory.glob(pattern))

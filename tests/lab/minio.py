"""MinIO as the destination, if the variable LAB_MINIO names a folder with `minio` and `mc`."""

import json
import os
import secrets
from collections import Counter
from pathlib import Path

from lab.machine import START_LIMIT
from lab.process import Process
from lab.sandbox import HUB, LOGS, TOP, run
from lab.waiting import wait_until
from lab.web import request

PROGRAMS = os.environ.get("LAB_MINIO")
ADDRESS = f"{HUB}:9100"
BUCKET = "lab/copies"


class Minio:
    """One bucket. With `is_locked`, nobody can delete a version of an object for a day."""

    def __init__(self, programs: Path, is_locked: bool) -> None:
        self._client = (programs / "mc", f"--config-dir={TOP / 'mc'}", "--json")
        secret, url = secrets.token_hex(16), f"http://{ADDRESS}"
        settings = {"ROOT_USER": "lab", "ROOT_PASSWORD": secret, "BROWSER": "off", "UPDATE": "off"}
        server = Process(
            "MinIO",
            [programs / "minio", "server", TOP / "minio", f"--address={ADDRESS}"],
            LOGS / "minio.log",
            {f"MINIO_{name}": value for name, value in settings.items()},
        )
        server.start()
        ready = f"{url}/minio/health/cluster"
        wait_until(lambda: request(ready).status == 200, START_LIMIT, "MinIO answers", [server])
        run(*self._client, "alias", "set", "lab", url, "lab", secret)
        run(*self._client, "mb", "--with-lock" if is_locked else "--with-versioning", BUCKET)
        if is_locked:
            run(*self._client, "retention", "set", "--default", "compliance", "1d", BUCKET)
        self.variables = (
            *("AWS_ACCESS_KEY_ID=lab", f"AWS_SECRET_ACCESS_KEY={secret}"),
            f"AWS_ENDPOINT_URL={url}",
        )

    def list_rewritten(self) -> list[str]:
        """The names that have had more than one content."""
        lines = run(*self._client, "ls", "--recursive", "--versions", BUCKET).splitlines()
        versions = {(each["key"], each["etag"]) for each in map(json.loads, lines) if each["etag"]}
        return [name for name, count in Counter(name for name, _ in versions).items() if count > 1]

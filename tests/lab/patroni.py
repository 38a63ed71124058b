"""Nodes of a real Patroni with a real PostgreSQL, on loopback."""

import json
import os
import pwd
import shutil
import subprocess
import unittest
from pathlib import Path

from lab import ROOT, SERVERS, ports
from lab.process import Process
from lab.waiting import LabError

SCOPE = "/service/pg/"
SETTINGS = {
    "ttl": 30,
    "loop_wait": 1,
    "retry_timeout": 3,
    "synchronous_mode": True,
    "postgresql": {
        "use_pg_rewind": True,
        "parameters": {"fsync": "off", "shared_buffers": "16MB", "unix_socket_directories": ""},
    },
}


def copy_patroni(directory: Path) -> Path:
    """Copies Patroni and PostgreSQL out of the clone, which their user may be unable to read.
    Returns the prefix of the copy, or skips the test."""
    if not (SERVERS / "patroni").exists():
        raise unittest.SkipTest(f"no Patroni is here: run {ROOT}/deploy/dependencies --full")
    return shutil.copytree(SERVERS / "patroni" / "usr", directory / "usr", symlinks=True)


class PatroniNode(Process):
    """PostgreSQL refuses to run as root, so root starts the node as the user nobody. This user
    must be able to reach `prefix` and `directory`."""

    def __init__(self, name: str, prefix: Path, directory: Path, etcd_url: str, log: Path) -> None:
        [self.programs] = prefix.glob("lib/postgresql/*/bin")
        api, self.port = ports.claim(2)
        self.data = directory / "data"
        directory.mkdir()
        config = {
            "scope": "pg",
            "name": name,
            "restapi": {"listen": f"127.0.0.1:{api}", "connect_address": f"127.0.0.1:{api}"},
            "etcd3": {"hosts": [etcd_url.removeprefix("http://")]},
            "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": SETTINGS, "initdb": ["no-sync", {"auth": "trust"}]},
            "postgresql": {
                "listen": f"127.0.0.1:{self.port}",
                "connect_address": f"127.0.0.1:{self.port}",
                "data_dir": str(self.data),
                "bin_dir": str(self.programs),
                "pgpass": str(directory / "pgpass"),
                "basebackup": ["no-sync", {"checkpoint": "fast"}],
                "authentication": {
                    "superuser": {"username": "postgres"},
                    "replication": {"username": "replicator"},
                },
            },
        }
        (directory / "patroni.yml").write_text(json.dumps(config))
        self.as_user = ["env", f"--chdir={directory}", f"HOME={directory}", "LC_ALL=C"]
        self.as_user += [f"PYTHONPATH={prefix}/lib/python3/dist-packages"]
        if os.geteuid() == 0:
            shutil.chown(directory, "nobody")
            group = pwd.getpwnam("nobody").pw_gid
            user = ["--reuid=nobody", f"--regid={group}", "--clear-groups", "--pdeathsig=KILL"]
            self.as_user += ["setpriv", *user]
        super().__init__(name, [*self.as_user, f"{prefix}/bin/patroni", "patroni.yml"], log)

    def __exit__(self, *_: object) -> None:
        """Also ends a PostgreSQL that its Patroni has left behind."""
        self.stop()
        stop = [self.programs / "pg_ctl", "stop", "--mode=immediate", f"--pgdata={self.data}"]
        subprocess.run([*self.as_user, *stop], capture_output=True, timeout=90, check=False)

    def sql(self, statement: str) -> str:
        address = f"postgresql://postgres@127.0.0.1:{self.port}/postgres"
        argv = [self.programs / "psql", "-XAt", address, "--command", statement]
        done = subprocess.run(argv, capture_output=True, text=True, timeout=60, check=False)
        if done.returncode != 0:
            raise LabError(f"{self.name}: {done.stderr.strip()}")
        return done.stdout.strip()

    def role(self) -> str:
        """Returns "primary", "replica" or "down"."""
        try:
            return "replica" if self.sql("SELECT pg_is_in_recovery()") == "t" else "primary"
        except LabError:
            return "down"

#!/usr/bin/env -S python3 -B
"""The files that the chart's init container leaves on a node work without the image."""

import os
import shutil
import socket
import subprocess
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from support import BINARY

SECRET = "not-for-the-node"
CREDENTIALS = {"AWS_ACCESS_KEY_ID": "lab", "AWS_SECRET_ACCESS_KEY": SECRET}


class Bucket(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.server.requests.append(f"{self.path} {self.headers['Authorization']}")
        self.send_error(403)

    def log_message(self, *_: object) -> None:
        pass


class NodeTools(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.directory / "a node"

    def install(self, *flags: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return self.run_with(variables, BINARY, "install-node-tools", self.node, *flags)

    def run_with(self, variables: dict, *argv: str | Path) -> subprocess.CompletedProcess[str]:
        """By default, PATH has no tools at all."""
        base = {"PATH": str(self.directory), "HOME": str(self.directory)} | CREDENTIALS
        return subprocess.run(
            argv, env=base | variables, capture_output=True, text=True, check=False, timeout=120
        )

    def list_files(self) -> dict[Path, int]:
        return {each: each.stat().st_mtime_ns for each in self.node.rglob("*") if each.is_file()}

    def test_recover_reaches_the_bucket_with_only_credentials(self) -> None:
        server = self.enterContext(HTTPServer(("127.0.0.1", 0), Bucket))
        server.requests = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        endpoint = f"http://127.0.0.1:{server.server_port}"
        done = self.install(
            *("--destination=s3://bucket/prod", "--storage", "region", "far-1"),
            *("--storage", "provider", "Other"),
            PATH=os.environ["PATH"],
            AWS_ENDPOINT_URL=endpoint,
            HTTP_PROXY=f"http://user:{SECRET}@127.0.0.1:1",
        )
        self.assertEqual(0, done.returncode, done.stderr)
        for file in self.list_files():
            self.assertFalse(SECRET.encode() in file.read_bytes(), file)
            self.assertEqual(0, file.stat().st_mode & 0o022, file)
        self.assertIn(endpoint, (self.node / "settings").read_text())

        # The proxy keeps a regression from sending the request to a real service.
        done = self.run_with({"HTTPS_PROXY": endpoint}, self.node / "recover", "--dry-run")
        self.assertNotEqual(0, done.returncode)
        self.assertRegex("\n".join(server.requests), r"/bucket.*prod.*/far-1/", done.stderr)
        # Only the operator can decide to do without the bucket, which may have newer backups.
        self.assertRegex(done.stderr, r"without it: `.*/etcd-warden' recover`")

    def test_a_command_that_needs_the_pod_is_repeated_with_kubectl(self) -> None:
        in_pod = "kubectl -n warden exec deployment/warden -- etcd-warden"
        self.assertEqual(0, self.install(ETCD_WARDEN_POD_COMMAND=in_pod).returncode)
        for command in (
            "status --cluster prod",
            "backup take --cluster prod",
            "backup show latest --cluster prod",
            "defragment --dry-run --compact-after 5s --cluster prod",
        ):
            done = self.run_with({}, self.node / "etcd-warden", *command.split())
            self.assertEqual(2, done.returncode, done.stderr)
            self.assertIn(f"`{in_pod} {command}`", done.stderr)

    def test_files_extract_is_referred_to_the_destination_and_not_to_the_pod(self) -> None:
        installed = self.install(
            "--destination=s3://bucket/prod",
            PATH=os.environ["PATH"],
            AWS_ENDPOINT_URL="http://127.0.0.1:1",
            ETCD_WARDEN_POD_COMMAND="kubectl exec pod -- etcd-warden",
        )
        self.assertEqual(0, installed.returncode, installed.stderr)
        output = f"--output={self.directory}/restored"
        done = self.run_with({}, self.node / "etcd-warden", "files", "extract", output)
        self.assertEqual(2, done.returncode, done.stderr)
        self.assertIn("--destination s3://bucket/prod --key-file", done.stderr)
        self.assertNotIn("kubectl", done.stderr)

    def test_recover_sends_a_program_that_runs_without_the_node_tools(self) -> None:
        self.assertEqual(0, self.install().returncode)
        sent = self.directory / "sent"
        ssh = self.directory / "ssh"
        # The last arguments are the program's digest and size, and its command.
        ssh.write_text(
            "#!/bin/sh\nshift $(($# - 2)); echo '@etcd-warden {\"needs_program\":true}'\n"
            f'head -c "$1" >{sent}\n'
        )
        ssh.chmod(0o755)
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        path = {"PATH": f"{self.directory}:/usr/bin:/bin"}
        flags = (f"--endpoints={url}", "--host=m1=new-node")
        done = self.run_with(path, self.node / "recover", "--dry-run", *flags)
        self.assertTrue(sent.exists(), done.stderr)

        shutil.rmtree(self.node)
        sent.chmod(0o700)
        done = self.run_with(path, sent, "version")
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        self.assertEqual(self.run_with({}, BINARY, "version").stdout, done.stdout)

    def test_a_restart_writes_nothing_and_an_upgrade_removes_only_the_old_tools(self) -> None:
        self.assertEqual(0, self.install().returncode)
        [old] = self.node.glob("tools-*")
        own = self.node / "tools-of-the-admin"
        own.write_text("keep")
        before = self.list_files()
        self.assertEqual(0, self.install().returncode)
        self.assertEqual(before, self.list_files())

        # A failed upgrade leaves the previous tools usable.
        age = self.directory / "age"
        age.write_bytes(b"\x7fELF, truncated")
        age.chmod(0o755)
        self.assertNotEqual(0, self.install().returncode)
        self.assertEqual(before, self.list_files())

        shutil.copy(shutil.which("age"), age)
        self.assertEqual(0, self.install().returncode)
        self.assertEqual((False, True), (old.exists(), own.exists()))
        self.assertEqual(0, self.run_with({}, self.node / "etcd-warden", "version").returncode)


if __name__ == "__main__":
    unittest.main()

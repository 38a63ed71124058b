#!/usr/bin/env -S python3 -B
"""What comes from outside, and what root does with the files of others."""

import json
import os
import subprocess
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from harness.copies import FAILED, GOOD, CopiesTest, Manifest
from harness.destinations import AgeKey, run, write_sections
from lab.waiting import wait_until
from lab.web import request
from harness.support import sha256_of

SIGNATURE = "c2lnbmF0dXJl"
DATE = "Tue, 22 Dec 2026 00:00:00 GMT"
OTHER_USER = 12_345


class WriteOnly(BaseHTTPRequestHandler):
    """A store that takes everything and lets nobody look."""

    def do_PUT(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(201)

    def do_HEAD(self) -> None:
        self.answer(403)

    do_GET = do_HEAD

    def answer(self, status: int) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": "0", "ETag": "1", "Last-Modified": DATE}.items():
            self.send_header(name, value)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class WhatProgramsSay(CopiesTest):
    def test_credentials_in_a_destination_are_rejected_and_not_shown(self) -> None:
        config = self.configure({"name": "far", "remote": str(self.directory / "far")})
        # No such remote exists, so rclone contacts nothing even if the check fails.
        for remote in (
            f"absent://key:{SIGNATURE}/x@bucket",
            f"absent,pass={SIGNATURE}:bucket",
            f"absent,pass={SIGNATURE}/x:bucket",
        ):
            for arguments in (
                ("backup", "list"),
                ("backup", "copy", f"--config.file={config}"),
                ("init", f"--directory={self.directory}/new", *self.cluster.client_flags()),
            ):
                with self.subTest(remote=remote, arguments=arguments):
                    done = self.command.run(*arguments, f"--destination={remote}")
                    self.assertNotEqual(GOOD, done.returncode)
                    self.assertIn("`rclone config`", done.stderr)
                    self.assertNotIn(SIGNATURE, done.stdout + done.stderr)

    def test_no_signature_of_a_store_is_ever_shown(self) -> None:
        """Azure's signature is a part of the URL, which rclone names when it is refused."""
        store = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), WriteOnly))
        threading.Thread(target=store.serve_forever, daemon=True).start()
        self.addCleanup(store.shutdown)
        url = f"http://127.0.0.1:{store.server_port}/backups?sv=2021-08-06&sig={SIGNATURE}"
        section = {"type": "azureblob", "sas_url": url}
        rclone = write_sections(self.directory / "rclone.conf", {"azure": section})
        there = {"name": "azure", "remote": "azure:backups", "rclone_config": str(rclone)}
        config = self.configure(there)
        warden = self.start_warden(config)
        self.take(config)
        wait_until(
            lambda: self.state_of(warden, "azure")["up"] == 0, 60, "the copy fails", watch=[warden]
        )
        listens = f"--web.listen-address={warden.address}"
        doctor = self.command.run("doctor", f"--config.file={config}", listens, timeout=120)
        state = self.directory / "backups" / "copies" / "azure" / ".state"
        seen = {
            "page": request(f"{warden.url}/").text,
            "json": request(f"{warden.url}/api/v1/status").text,
            "log": warden.log_text(),
            "state": state.read_text(),
            "doctor": doctor.stdout + doctor.stderr,
        }
        for place, text in seen.items():
            with self.subTest(place):
                self.assertNotIn(SIGNATURE, text)
                self.assertIn("127.0.0.1", text)

    def test_names_cannot_command_a_terminal(self) -> None:
        name = "\x1b[2J\u202efile.yaml"
        done = self.command.run("check-config", name)
        self.assertNotEqual(GOOD, done.returncode)
        self.assertIn("\\u001b[2J\\u202efile.yaml", done.stderr)
        self.assertNotIn("\x1b", done.stderr)


class WhatDestinationsSay(CopiesTest):
    """Somebody puts another snapshot in the place of a copy, with a manifest that fits."""

    def setUp(self) -> None:
        super().setUp()
        self.far = self.directory / "far"
        self.there: dict[str, Any] = {"name": "far", "remote": str(self.far)}

    def forge(self, backup: str, snapshot: Path) -> None:
        manifest = json.loads((self.far / f"{backup}.json").read_text())
        packed = self.far / f"{backup}.db.zst"
        run("zstd", "-q", "-f", snapshot, "-o", packed)
        database = self.directory / "database"
        database.write_bytes(snapshot.read_bytes()[:-32])
        manifest |= {"size_bytes": snapshot.stat().st_size, "sha256": sha256_of(snapshot),
                     "database_sha256": sha256_of(database)}  # fmt: skip
        manifest["stored"] |= {"file": packed.name, "compression": "zstd", "encryption": "none",
                               "size_bytes": packed.stat().st_size,
                               "sha256": sha256_of(packed)}  # fmt: skip
        (self.far / f"{backup}.json").write_text(json.dumps(manifest))

    def copy_and_forge(self, **backup: Any) -> tuple[Manifest, Path]:
        """The backup, and the configuration of a machine that knows nothing of it."""
        config = self.configure(self.there, **backup)
        manifest = self.take(config)
        self.succeed("copy", config)
        other = self.take(config)
        self.forge(manifest["id"], self.directory / "backups" / other["file"])
        new = self.directory / "new"
        new.mkdir()
        return manifest, self.write(new, [self.there], **backup)

    def test_a_key_tells_what_is_ours(self) -> None:
        key = self.directory / "key"
        key.write_text(run("openssl", "rand", "-hex", "32"))
        manifest, new = self.copy_and_forge(manifest_key_file=str(key))
        self.fail_with("manifest_key_file", self.backup("rebuild", new))
        self.fail_with("backup rebuild", self.backup("fetch", new, manifest["id"], "--unproven"))

    def test_copies_signed_with_a_comment_stay_usable(self) -> None:
        # Alone in the file, this word signs, as any leading comment did in earlier versions.
        comment, secret = "#key-of-the-cluster\n", "0123456789abcdef\n"
        key = self.directory / "key"
        key.write_text(comment)
        config = self.configure(self.there, manifest_key_file=str(key))
        old = self.take(config)
        self.succeed("copy", config)
        key.write_text(comment + secret)
        new = self.take(config)
        self.succeed("copy", config)
        place = (f"--destination={self.there['remote']}", f"--key-file={key}")
        plan = ("restore", "plan", "--data-dir=/var/lib/nowhere", "--dry-run")
        for arguments in (
            ("check-config", f"--config.file={config}"),
            ("backup", "list", *place),
            (*plan, old["id"], *place),
            (*plan, old["id"], f"--config.file={config}"),
        ):
            done = self.command.run(*arguments)
            self.assertEqual(GOOD, done.returncode, done.stderr)
            self.assertIn(f"{key} ", done.stdout + done.stderr, arguments)
        key.write_text(secret)
        self.command.output(*plan, new["id"], *place)
        self.assertNotEqual(GOOD, self.command.run(*plan, old["id"], *place).returncode)

    def test_verify_checks_both_keys_of_a_key_file(self) -> None:
        right, wrong = (AgeKey(self.directory / name) for name in ("right.txt", "wrong.txt"))
        secret, other = (run("openssl", "rand", "-hex", "32").strip() for _ in range(2))
        signing, key_file = self.directory / "manifest.key", self.directory / "recovery.key"
        signing.write_text(secret)
        self.there["age_recipients"] = [right.recipient]
        config = self.configure(self.there, manifest_key_file=str(signing))
        self.take(config)
        self.succeed("copy", config)

        self.assertIn("--key-file", self.backup("verify", config, "--destination=far").stderr)
        cases = [(right, secret, GOOD), (wrong, secret, FAILED), (right, other, FAILED)]
        for age, manifest_key, code in cases:
            key_file.write_text(f"# manifest key: {manifest_key}\n{age.secret}\n")
            done = self.backup("verify", config, "--destination=far", f"--identity={key_file}")
            self.assertEqual(code, done.returncode, done.stdout + done.stderr)

    def test_what_is_not_encrypted_is_refused_where_copies_are(self) -> None:
        identity = AgeKey(self.directory / "identity.txt")
        self.there["age_recipients"] = [identity.recipient]
        manifest, new = self.copy_and_forge()
        self.fail_with("--unproven", self.backup("rebuild", new))
        self.fail_with("backup rebuild", self.backup("fetch", new, manifest["id"]))

    def test_a_fetched_backup_is_a_risk_until_a_key_proves_it(self) -> None:
        key = self.directory / "key"
        key.write_text(run("openssl", "rand", "-hex", "32"))
        for backup in ({}, {"manifest_key_file": str(key)}):
            with self.subTest(backup):
                config = self.configure(self.there, **backup)
                manifest = self.take(config)
                self.succeed("copy", config)
                for name in (manifest["file"], f"{manifest['id']}.json"):
                    (self.directory / "backups" / name).unlink()
                self.succeed("fetch", config, manifest["id"])
                flags = (f"--config.file={config}", "--data-dir=/var/lib/nowhere")
                plan = self.command.output("restore", "plan", manifest["id"], *flags)
                self.assertEqual(not backup, "RISK       origin: " in plan, plan)


@unittest.skipUnless(os.geteuid() == 0, "only root can act as others")
class WhatRootDoes(CopiesTest):
    """By hand, in the catalogue of a daemon that runs as somebody else."""

    def setUp(self) -> None:
        super().setUp()
        for directory in (self.directory, *self.directory.parents):
            if directory.stat().st_mode & 0o005 != 0o005:
                directory.chmod(0o755)
        self.precious = self.directory / "precious"
        self.precious.mkdir(mode=0o700)
        self.far = self.directory / "far"
        self.there: dict[str, Any] = {"name": "far", "remote": str(self.far)}

    def give_away(self) -> None:
        for place in (self.directory / "backups", self.far):
            place.mkdir(exist_ok=True)
            for each in (place, *place.rglob("*")):
                os.chown(each, OTHER_USER, OTHER_USER, follow_symlinks=False)

    def test_the_owner_can_lead_root_nowhere(self) -> None:
        config = self.configure(self.there)
        manifest = self.take(config)
        (self.directory / "backups" / "copies").symlink_to(self.precious)
        self.give_away()
        done = self.backup("rebuild", config)
        self.assertEqual(FAILED, done.returncode, done.stdout)
        self.assertEqual([], [*self.precious.iterdir()])
        self.assertEqual(0, self.precious.stat().st_uid)
        self.succeed("pin", config, manifest["id"])
        owners = {each.lstat().st_uid for each in (self.directory / "backups").iterdir()}
        self.assertEqual({OTHER_USER}, owners)

    def test_only_root_needs_to_read_the_private_key(self) -> None:
        key = AgeKey(self.precious / "identity.txt")
        config = self.configure(self.there | {"age_recipients": [key.recipient]})
        manifest = self.take(config)
        self.succeed("copy", config)
        self.give_away()
        (self.directory / "backups" / manifest["file"]).unlink()
        (self.directory / "backups" / f"{manifest['id']}.json").unlink()
        self.succeed("fetch", config, manifest["id"], f"--identity={key.identity}")
        self.succeed("verify", config, manifest["id"])

    def test_a_drill_works_for_the_owner_in_no_directory_of_others(self) -> None:
        config = self.configure(self.there)
        self.take(config)
        self.give_away()
        drill = ("drill", f"--config.file={config}")
        self.command.output(*drill, timeout=120)
        theirs = self.directory / "theirs"
        theirs.mkdir()
        os.chown(theirs, OTHER_USER + 1, OTHER_USER + 1)
        done: subprocess.CompletedProcess[str] = self.command.run(*drill, f"--scratch={theirs}")
        self.fail_with(f"user {OTHER_USER + 1}", done)
        self.assertEqual([], [*theirs.iterdir()])


if __name__ == "__main__":
    unittest.main()

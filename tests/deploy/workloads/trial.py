"""One disaster on a new installation: the commands under test, and the checks around them."""

import hashlib
import json
import re
import shlex
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path

from .ledger import Ledger
from .place import PATIENCE, Place
from lab.machine import Result
from lab.waiting import LabError, wait_until

COMMAND_LIMIT = 900
CRASHES = 15  # seconds in which members without data start and fail
HEALING = 45  # more seconds, in which such a member may catch up
# A running etcd writes these.
ETCD_FILES = re.compile(r"member/(snap/db|wal/[^/]*\.(wal|tmp))$")
# A crash-looping etcd writes these. It tests its directories by creating and deleting `.touch`.
STARTUP_FILES = re.compile(r"/member(_id$|/|$)|/\.touch$")


class Prepared(Exception):
    """The disaster has happened. The text is the command that would come next."""


def differences(before: dict[str, object], after: dict[str, object]) -> str:
    return "\n".join(
        f"{name}: {before.get(name, 'absent')}\n  is now {after.get(name, 'absent')}"
        for name in sorted({*before, *after})
        if before.get(name) != after.get(name)
    )


def fingerprint(volume: Path) -> dict[str, object]:
    found: dict[str, object] = {}
    for path in volume.rglob("*"):
        with suppress(FileNotFoundError):
            status = path.stat()
            is_still = path.is_file() and not ETCD_FILES.search(str(path))
            digest = hashlib.sha256(path.read_bytes()).hexdigest() if is_still else ""
            found[str(path)] = (status.st_ino, status.st_uid, oct(status.st_mode), digest)
    return found


class Trial:
    def __init__(self, place: Place, *, only_prepares: bool) -> None:
        self.place = place
        self._only_prepares = only_prepares
        place.erase()
        place.create_destination()
        place.install_etcd()
        self.ledger = Ledger(place)
        self.ledger.write("in-backup")
        place.install_warden()
        self.await_archive()
        self.ledger.write("in-archive")
        self.ledger.check()
        self.objects = place.objects()

    def await_archive(self, kind: str = "archive") -> None:
        """The word of the daemon only says when a disaster may strike."""
        now, pattern = time.time(), rf"^etcdwarden_{kind}_covered_timestamp_seconds\S* (\S+)"

        def has_all() -> bool:
            found = re.search(pattern, self.place.metrics(), re.MULTILINE)
            return bool(found and float(found[1]) > now)

        wait_until(has_all, PATIENCE, f"the {kind} has all writes", interval=1)

    def lose_volumes(self, members: Sequence[str]) -> None:
        self.place.lose_volumes(members)
        time.sleep(CRASHES)

    def lose_member(self, member: str) -> None:
        """In a StatefulSet, it can catch up instead of crashing. Then its log is damaged."""
        self.lose_volumes([member])
        if not self.place.may_heal_members:
            return
        with suppress(LabError):
            answer = partial(self.place.etcdctl, member, "get", "/last")
            wait_until(answer, HEALING, f"{member} has caught up", interval=1)
            print("  etcd has healed itself, so the log is damaged instead", flush=True)
            self.place.damage_logs([member])
            time.sleep(CRASHES)

    def lose_quorum(self, members: Sequence[str]) -> None:
        """Founders without data can get it back from the survivor. Then their logs are damaged."""
        self.lose_volumes(members)
        with suppress(LabError):
            self.place.etcdctl(self.place.members[-1], "get", "/last")
            print("  etcd has healed itself, so the logs are damaged instead", flush=True)
            self.place.damage_logs(members)
            time.sleep(CRASHES)

    def _command(self, words: Sequence[str]) -> list[str]:
        command = ["etcd-warden", *words]
        if self._only_prepares:
            raise Prepared(shlex.join(command))
        print(f"  $ {shlex.join(command)}", flush=True)
        return command

    def run(self, *words: str, code: int = 0) -> Result:
        result = self.place.operator.run(*self._command(words), limit=COMMAND_LIMIT)
        if result.code != code:
            raise LabError(f"exit code {result.code}, not {code}:\n{result.out}{result.err}")
        return result

    def recover_words(self, *flags: str) -> list[str]:
        return ["recover", *self.place.recover_arguments(), "--yes", "-w", "json", *flags]

    def recover(self, way: str, *flags: str) -> None:
        self.expect_way(way, self.run(*self.recover_words(*flags)))

    @staticmethod
    def expect_way(way: str, result: Result) -> None:
        with suppress(json.JSONDecodeError):
            if json.loads(result.out).get("way") == way:
                return
        raise LabError(f"the way is not {way}:\n{result.out}{result.err}")

    def kill_when(self, has_come: Callable[[], bool], moment: str, *words: str) -> None:
        job = self.place.operator.begin(*self._command(words))
        deadline = time.monotonic() + COMMAND_LIMIT
        while not has_come():
            if job.ends_within(0.02) or time.monotonic() > deadline:
                result = job.finish(0)
                raise LabError(f"it has ended before {moment}:\n{result.out}{result.err}")
        self.place.operator.kill("etcd-warden", "recover")
        if job.finish().code == 0:
            raise LabError(f"it had finished when {moment}")

    def check_objects(self) -> None:
        def are_as_before() -> bool:
            if changed := differences(self.objects, self.place.objects()):
                raise LabError(changed)
            return True

        wait_until(are_as_before, 30, "all objects are as before", interval=1)

    def check_recovered(self, *, has_warden: bool = True) -> None:
        """Also after the next restart of each member, which stale files can spoil."""
        self.ledger.check()
        self.check_objects()
        for member in self.place.members:
            self.place.restart(member)
            self.ledger.write(f"after-restart-of-{member}")
        self.ledger.check()
        if has_warden:
            self.await_archive("archive_copy")

    @contextmanager
    def untouched(self, lost: Sequence[str] = ()) -> Iterator[None]:
        """No member stops, and no file changes. A lost member keeps writing its own files."""

        def look() -> dict[str, object]:
            found: dict[str, object] = {}
            for member in self.place.members:
                files = fingerprint(self.place.volume(member))
                if member in lost:
                    files = {name: files[name] for name in files if not STARTUP_FILES.search(name)}
                else:
                    found[f"the process of {member}"] = self.place.processes(member)
                found |= files
            return found

        before = look()
        yield
        if changed := differences(before, look()):
            raise LabError(f"it has changed something:\n{changed}")
        self.check_objects()

"""The claims that hold for every command, also for commands that do not exist yet."""

import json
import re
import shlex
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from lab.cluster import Member
from lab.gateway import EtcdError
from lab.history import describe_difference
from lab.machine import Result
from lab.report import NotCheckedError
from lab.sandbox import TOP
from lab.terminal import Terminal, has_flag
from lab.waiting import LabError, wait_until
from lab.witness import BUSY_PREFIXES, LIMIT
from lab.world import World

Arguments = Sequence[str | Path]
RESPONSE_LIMIT = 45
# These commands only report, so they are right to fail for as long as a fault lasts.
REPORTS = ("status", "doctor", "health", "backup verify", "backup ranges", "keys history")
# The witness cannot follow these commands, or they take minutes. Only their preview is typed.
PREVIEWED = ("recover", "restore", "keys restore", "keys undo", "defragment")
# A run has to agree with its preview in these fields of the JSON output.
PROMISES = ("way",)
LOCK_PREFIX = b"/etcd-warden/"


def name_of(words: Arguments) -> list[str]:
    """The words before the first flag or path. Names of members do not disturb --help."""
    plain = [re.fullmatch(r"[a-z][a-z0-9]*", str(each)) is not None for each in words]
    return [str(each) for each in words[: [*plain, False].index(False)]]


def is_usage_error(words: Arguments, result: Result) -> bool:
    """Exit code 2 is not enough, because a missing configuration has it too."""
    # The error for a command that only etcdctl has names it instead of pointing to --help.
    names = (f": {' '.join(name_of(words)[:count])}\n" for count in (1, 2))
    return result.code == 2 and any(each in result.err for each in ("--help", *names))


def _without_numbers(text: str) -> str:
    return re.sub(r"\b[0-9a-f]*\d[\w.-]*", "#", text)


def reason_of(result: Result) -> str:
    """The first clause of a refusal, without the numbers that change from one run to the next."""
    errors = re.findall(r"^etcd-warden: (?!using )(.*?)(?:[:;] |$)", result.err, re.MULTILINE)
    return _without_numbers(errors[-1] if errors else str(result))


def fields_of(result: Result) -> dict[str, Any]:
    """The JSON object that the command printed, or an empty one."""
    with suppress(ValueError):
        if isinstance(fields := json.loads(result.out), dict):
            return fields
    return {}


def _promises(result: Result) -> dict[str, Any]:
    return {name: value for name, value in fields_of(result).items() if name in PROMISES}


def describe_disagreement(preview: Result, run: Result) -> str | None:
    # The preview of `member replace` is also a diagnosis, so it exits with 0 despite this refusal.
    if fields_of(preview).get("needs_force"):
        is_refused = run.code != 0 and "--force" in run.err
        return None if is_refused else f"the preview needs --force, but the run ends with {run}"
    if (preview.code == 0) != (run.code == 0):
        return f"the preview ends with {preview}, but the run with {run}"
    if run.code != 0 and reason_of(run) not in _without_numbers(preview.out + preview.err):
        return (
            f"the preview is refused with {reason_of(preview)}, but the run with {reason_of(run)}"
        )
    if run.code == 0 and _promises(preview) != _promises(run):
        return f"the preview says {_promises(preview)}, but the run {_promises(run)}"
    return None


def _observe(world: World) -> dict[str, Any]:
    """The things that a command can change. If etcd does not answer, its parts are missing."""
    seen: dict[str, Any] = {}
    for member in world.cluster.members:
        settings = (TOP / "machines" / member.name / "upper" / "etc").rglob("*")
        # An installed Podman creates its locks when it first lists the containers.
        settings = (each for each in settings if each.suffix != ".lock")
        with suppress(OSError):
            seen[f"the settings of {member}"] = {
                each: each.lstat().st_mtime_ns for each in settings if each.is_file()
            }
        seen[f"the server on {member}"] = member.pid()
        seen[f"the data of {member}"] = member.database.exists() and member.database.stat().st_ino
    if world.witness.is_writing():
        with suppress(EtcdError):
            gateway = world.witness.connect()
            listed = gateway.call("cluster/member/list")["members"]
            seen["the members"] = {each["ID"] for each in listed}
            state = gateway.state(0).items()
            busy = (*BUSY_PREFIXES, LOCK_PREFIX)
            seen["the keys"] = {key: record for key, record in state if not key.startswith(busy)}
    return seen


def _list_changes(before: Any, after: Any) -> str:
    if not isinstance(before, dict):
        return ""
    names = [str(each) for each in {*before, *after} if before.get(each) != after.get(each)]
    return ": " + ", ".join(sorted(names)[:5])


class Preview:
    """Types a command with --dry-run if it has this flag, and judges that nothing changes."""

    def __init__(self, world: World, terminal: Terminal, words: Arguments, is_steady: bool) -> None:
        """Unless the world `is_steady`, its faults can change the answer from run to run."""
        self._world = world
        self._is_steady = is_steady
        self._name = f"`{' '.join(name_of(words))}`"
        self.result: Result | None = None
        if not has_flag("--dry-run", *name_of(words)):
            return
        flags = ["--dry-run"]
        if name_of(words)[:2] == ["member", "replace"]:
            flags.append("-w=json")  # for needs_force
        before = _observe(world)
        self.result = terminal.run(*(each for each in words if each != "--apply"), *flags)
        after = _observe(world)
        if changed := [part for part in before if after.get(part, before[part]) != before[part]]:
            part = changed[0]
            files = _list_changes(before[part], after[part])
            self._judge(f"the preview has changed {part}{files}")

    def compare(self, run: Result) -> None:
        if self.result:
            self._judge(describe_disagreement(self.result, run))

    def _judge(self, wrong: str | None) -> None:
        if wrong and not self._is_steady:
            self._world.report.skip("preview", f"a fault can be the cause that {wrong}")
        else:
            evidence = wrong and f"{self._name}: {wrong}"
            self._world.report.judge("preview", evidence, self._world.tags())


def find_advice(text: str) -> list[list[str]]:
    """The commands in a text, except those with a blank for the operator to fill in."""
    quoted = re.findall(r"`(?:sudo )?etcd-warden ([a-z][^`]*)`", text)
    usable = [each for each in quoted if not re.search(r"\b[A-Z]{2,}\b|\.\.\.|[|>]", each)]
    return [shlex.split(each) for each in dict.fromkeys(usable)]


def describe_dead_end(words: Arguments, result: Result) -> str | None:
    command = " ".join(map(str, words))
    if result.code < 0:
        return f"`{command}` gives no answer"
    if is_usage_error(words, result):
        return f"`{command}` is not a valid command: {result}"
    if result.code != 0 and not command.startswith(REPORTS) and words in find_advice(result.err):
        return f"`{command}` is refused, and recommends itself: {result}"
    return None


def follow_advice(world: World, terminal: Terminal, text: str, is_steady: bool) -> bool:
    """Types the commands of the text. Returns whether one that changes something has succeeded."""
    has_helped = False
    for words in find_advice(text):
        command, own = " ".join(words), terminal
        if command.startswith(("serve", "init")) or (command, world.report.step) in world.typed:
            continue
        world.typed.add((command, world.report.step))
        if command.startswith("member replace"):  # it is meant for the machine of this member
            named = [each for each in world.cluster.members if each.name in words]
            if not named or not named[0].machine.is_online:
                continue
            own = Terminal(named[0].machine)
        more = ["--yes"] * has_flag("--yes", *name_of(words))
        if command.startswith(PREVIEWED) and has_flag("--dry-run", *name_of(words)):
            more = ["--dry-run"] * ("--dry-run" not in words)
        is_report = command.startswith(REPORTS) or "--dry-run" in (*words, *more)
        writable = set() if is_report else world.settle()
        result = own.run(*words, *more, limit=RESPONSE_LIMIT * (1 if is_report else 4))
        world.report.judge("advice", describe_dead_end(words, result), world.tags())
        if not is_report:
            has_helped |= result.code == 0
            with world.checking(f"harm by `{command}`"):
                check_no_harm(world, f"`{command}`", writable, not is_steady)
    return has_helped


def check_refusal(
    world: World, terminal: Terminal, words: Arguments, refusal: Result, is_steady: bool
) -> None:
    """After the remedy that a refusal names, the command must not meet the same refusal."""
    if follow_advice(world, terminal, refusal.err, is_steady) and is_steady:
        again = Preview(world, terminal, words, is_steady).result
        if again and again.code != 0 and reason_of(again) == reason_of(refusal):
            evidence = f"the remedy leads back to the same refusal: {again}"
            world.report.judge("advice", evidence, world.tags())


def difference_from_log(world: World, member: Member) -> list[str | None]:
    """How the keys of the member differ from the log, as a list that is never empty."""
    history = world.witness.history
    revision = history.newest
    found = member.connect().state(revision)
    return [describe_difference(world.witness.state(history, revision), found)]


def check_no_harm(world: World, action: object, writable: set[Member], is_erratic: bool) -> None:
    """The members that worked before the command still work, and have every write of the log."""
    if not writable:
        raise NotCheckedError("no member took writes before the command")
    failing = world.witness.await_writes(writable, 10 if is_erratic else LIMIT)
    if failing and is_erratic:
        raise NotCheckedError("writes fail, which the faults of the step can cause by themselves")
    evidence = None
    if failing:
        evidence = f"after {action}, writes fail through {sorted(failing, key=str)}"
    elif undamaged := [each for each in writable if not each.is_damaged]:
        member = min(undamaged, key=str)
        try:
            difference = wait_until(
                lambda: difference_from_log(world, member), LIMIT, "etcd answers"
            )[0]
        except LabError as error:
            raise NotCheckedError(error) from error
        evidence = difference and f"after {action}, on {member.name} {difference}"
    world.report.judge("no-harm", evidence, world.tags())

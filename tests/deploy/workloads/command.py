"""The command line of both labs: run disasters in a new lab, keep one running, or reuse it."""

import argparse
import fcntl
import json
import os
import shlex
import shutil
import signal
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path
from random import Random
from typing import IO

from .disasters import DISASTERS, usual_disasters
from .place import Place
from .trial import Prepared, Trial
from lab import ROOT
from lab.machine import Machine
from lab.state import MARKER, StateDirectory
from lab.waiting import LabError

BINARY = Path(os.environ.get("WARDEN_BINARY", ROOT / "build" / "dev" / "etcd-warden"))

# The first host is the operator's. Its PATH includes `bin` in the state directory.
Boot = Callable[[argparse.Namespace], AbstractContextManager[list[Machine]]]
MakePlace = Callable[[Path, list[Machine], str], Place]


def parser_for(name: str, description: str, layouts: Sequence[str]) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(f"tests/run --{name}", description=description)
    add = parser.add_argument
    add("--layout", nargs="+", choices=layouts, default=layouts, help="default: all")
    add("--disaster", nargs="+", choices=DISASTERS, help="default: all that suit the layout")
    add("--sample", type=int, choices=range(1, len(DISASTERS) + 1), metavar="N",
        help="only N disasters of each layout, which --seed chooses")  # fmt: skip
    add("--seed", type=int, default=1, help="for --sample (default: 1)")
    add("--binary", type=Path, default=BINARY, help="default: $WARDEN_BINARY, or the dev build")
    add("--state", type=lambda text: Path(text).resolve(), default=ROOT / "build" / name,
        help="the directory for all files and logs")  # fmt: skip
    mode = parser.add_mutually_exclusive_group().add_argument
    mode("--keep", action="store_true", help="only boot the lab, and keep it running")
    mode("--replay", action="store_true",
         help="use the lab from --keep, and stop at the first failure")  # fmt: skip
    mode("--prepare", action="store_true",
         help="like --replay, but only print the first command under test")  # fmt: skip
    mode("--refresh", action="store_true",
         help="only update the binary and the image in the lab from --keep")  # fmt: skip
    return parser


def _keep(state: Path, machines: list[Machine]) -> None:
    for machine in machines:
        script = state / f"on-{machine.name}"
        script.write_text(f'#!/bin/sh\nexec {shlex.join(machine.command())} "$@"\n')
        script.chmod(0o755)
        print(f"Run a command on {machine.name}: {script} COMMAND...")
    facts = [[m.name, m.address, m.pid, str(m.logs), m.environment] for m in machines]
    (state / "machines.json").write_text(json.dumps(facts))
    (state / "pid").write_text(f"{os.getpid()}\n")
    print(f"Play with --replay or --prepare. End the lab with: kill {os.getpid()}", flush=True)
    try:
        signal.pause()
    finally:
        for file in [*state.glob("on-*"), state / "machines.json", state / "pid"]:
            file.unlink()


def _gets_lock(file: IO[str]) -> bool:
    with suppress(BlockingIOError):
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return True
    return False


@contextmanager
def _kept_machines(state: Path) -> Iterator[list[Machine]]:
    """The saved PIDs are valid only while the process that booted the lab locks the marker."""
    absent = LabError(f"no lab is ready in {state}: start one with --keep")
    if not (state / "machines.json").exists():
        raise absent
    with (state / MARKER).open() as marker, (state / "machines.json").open() as facts:
        if _gets_lock(marker):
            raise absent
        if not _gets_lock(facts):
            raise LabError(f"another run plays in {state}: wait for it")
        yield [Machine(*each[:3], Path(each[3]), each[4]) for each in json.load(facts)]


def _install_binary(arguments: argparse.Namespace) -> None:
    """Copies the binary, so that it can be rebuilt during the run."""
    if not arguments.binary.is_file():
        raise LabError(f"{arguments.binary} is not built; name another program with --binary")
    copy = arguments.state / "bin" / "etcd-warden"
    copy.parent.mkdir(exist_ok=True)
    copy.unlink(missing_ok=True)
    shutil.copy(arguments.binary, copy)


def choose_disasters(arguments: argparse.Namespace, layout: str, usual: Sequence[str]) -> list[str]:
    names = list(arguments.disaster or usual)
    if arguments.sample:
        Random(f"{arguments.seed}/{layout}").shuffle(names)
    return names[: arguments.sample]


def _play(arguments: argparse.Namespace, machines: list[Machine], make_place: MakePlace) -> None:
    failed = []
    for layout in arguments.layout:
        place = make_place(arguments.state, machines, layout)
        usual = place.disasters or usual_disasters(has_hook=place.has_hook)
        for name in choose_disasters(arguments, layout, usual):
            title, began = f"{layout} {name}", time.monotonic()
            print(title, flush=True)
            try:
                DISASTERS[name](Trial(place, only_prepares=arguments.prepare))
                print(f"  passed in {time.monotonic() - began:.0f} s", flush=True)
            except LabError as error:
                print(f"  FAILED after {time.monotonic() - began:.0f} s: {error}", flush=True)
                failed.append(title)
                if arguments.replay or arguments.prepare:
                    raise LabError(f"the lab stays as {title} has left it") from error
    if failed:
        raise LabError(f"failed: {', '.join(failed)}; see {machines[0].logs}/commands.log")


def main(parser: argparse.ArgumentParser, boot: Boot, make_place: MakePlace) -> None:
    arguments = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0 if arguments.keep else 1))
    try:
        if os.geteuid() != 0:
            raise LabError("only root can make machines of namespaces")
        if arguments.replay or arguments.prepare or arguments.refresh:
            with _kept_machines(arguments.state) as machines:
                _install_binary(arguments)
                if arguments.refresh:
                    make_place(arguments.state, machines, arguments.layout[0]).update_warden()
                else:
                    _play(arguments, machines, make_place)
            return
        with StateDirectory(arguments.state):
            _install_binary(arguments)
            with boot(arguments) as machines:
                if arguments.keep:
                    _keep(arguments.state, machines)
                else:
                    _play(arguments, machines, make_place)
    except Prepared as command:
        print(f"Next: {arguments.state}/on-{machines[0].name} {command}")
    except LabError as error:
        sys.exit(f"{parser.prog}: {error}")

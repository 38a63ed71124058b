"""A machine: network, mount and PID namespaces with an address on the bridge of the seed."""

import itertools
import os
import signal
import subprocess
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from lab.process import Process
from lab.sandbox import BIN, BRIDGE, LOGS, NETWORK, TOP, UNSHARE, run
from lab.waiting import LabError, wait_until

COMMAND_LIMIT = 180
START_LIMIT = 90
ENVIRONMENT = {"PATH": f"{BIN}:/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", "ETCDCTL_API": "3"}
# Options for sanitizers and for the Go runtime reach the programs; nothing else does.
PASSED_ON = ("ASAN_OPTIONS", "LSAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS", "GOMAXPROCS", "GOGC")

Argv = Sequence[str | Path]
_numbers = itertools.count(1)


@dataclass(frozen=True)
class Result:
    code: int  # negative if a signal ended the command
    out: str
    err: str

    def __str__(self) -> str:
        lines = (self.err.strip() or self.out.strip()).splitlines()
        return f"exit code {self.code}" + (f": {lines[-1]}" if self.code and lines else "")


class Job:
    """A running command. Its output goes to commands.log when it ends."""

    def __init__(self, title: str, argv: Argv) -> None:
        self._title = f"{time.time():.3f} {title}"
        number = next(_numbers)
        self._files = [TOP / f"{number}.{stream}" for stream in ("out", "err")]
        with self._files[0].open("wb") as out, self._files[1].open("wb") as err:
            self._process = subprocess.Popen(
                argv,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=err,
                env=ENVIRONMENT | {k: v for k, v in os.environ.items() if k in PASSED_ON},
                process_group=0,
            )

    def ends_within(self, seconds: float) -> bool:
        with suppress(subprocess.TimeoutExpired):
            self._process.wait(seconds)
        return self._process.returncode is not None

    def kill(self) -> None:
        if self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGKILL)

    def finish(self) -> Result:
        if not self.ends_within(COMMAND_LIMIT):
            self.kill()
        code = self._process.wait()
        out, err = (file.read_text(errors="replace") for file in self._files)
        with (LOGS / "commands.log").open("a") as log:
            log.write(f"{self._title}\n{out}{err}{time.time():.3f} exit code {code}\n\n")
        if "--help for its flags" in err:
            raise LabError(f"the campaign has used a wrong flag: {err.strip()}")
        return Result(code, out, err)


def _processes() -> Iterator[Path]:
    return (path for path in Path("/proc").iterdir() if path.name.isdigit())


class Machine:
    def __init__(self, name: str, host_number: int) -> None:
        self.name = name
        self.address = f"{NETWORK}.{host_number}"
        self.units = TOP / "units" / name
        self.units.mkdir(parents=True)
        # A first process that ignores SIGCHLD leaves no zombies.
        init = ["env", "--ignore-signal=CHLD", "sleep", "infinity"]
        holder = Process(name, [*UNSHARE, *init], LOGS / "machines.log")
        holder.start()
        self._init = wait_until(
            lambda: self._child_of(holder.pid), START_LIMIT, f"{name} starts", [holder]
        )
        self._namespace = os.readlink(f"/proc/{self._init}/ns/pid")
        peer = ["peer", "name", "eth0", "netns", str(self._init)]
        run("ip", "link", "add", "name", name, "up", "master", BRIDGE, "type", "veth", *peer)
        self.shell(f"""
            echo {name} >/proc/sys/kernel/hostname
            ip link set lo up
            ip address add {self.address}/24 dev eth0
            ip link set eth0 up
            mount --bind {self.units} /run/systemd/system
            for each in /tmp /var/tmp /var/lib; do mount -t tmpfs private $each; done""")

    @staticmethod
    def _child_of(parent: int) -> int | None:
        for process in _processes():
            with suppress(OSError):
                _, name, _, its_parent, *_ = (process / "stat").read_text().split()
                if name == "(sleep)" and its_parent == str(parent):
                    return int(process.name)
        return None

    def begin(self, *argv: str | Path) -> Job:
        enter = ["nsenter", f"--target={self._init}", "--net", "--mount", "--uts", "--pid"]
        return Job(f"{self.name}: {' '.join(map(str, argv))}", [*enter, *argv])

    def run(self, *argv: str | Path) -> Result:
        return self.begin(*argv).finish()

    def must(self, *argv: str | Path) -> str:
        """Runs a tool of the campaign itself, and raises LabError if it fails."""
        result = self.run(*argv)
        if result.code != 0:
            raise LabError(f"{argv[0]} failed on {self.name} with {result}")
        return result.out

    def shell(self, script: str) -> None:
        self.must("sh", "-ec", script)

    def spawn(self, log: Path, *argv: str | Path) -> None:
        self.must("sh", "-c", '"$@" >>"$0" 2>&1 &', log, *argv)

    def find(self, program: str, *arguments: str) -> int | None:
        """The id of the process with this name whose first arguments are the given ones."""
        for process in _processes():
            with suppress(OSError):
                if os.readlink(process / "ns/pid") != self._namespace:
                    continue
                name, *words = (process / "cmdline").read_text().split("\0")
                if Path(name).name == program and tuple(words[: len(arguments)]) == arguments:
                    return int(process.name)
        return None

    def kill(self, program: str, *arguments: str) -> None:
        if pid := self.find(program, *arguments):
            send(pid, signal.SIGKILL)
            gone = Path(f"/proc/{pid}")
            wait_until(lambda: not gone.exists(), START_LIMIT, f"{program} on {self.name} ends")

    def set_online(self, is_online: bool) -> None:
        self.must("ip", "link", "set", "eth0", "up" if is_online else "down")

    def drop(self, match: str) -> str:
        """Drops the incoming packets that match. Returns the name to give to `admit`."""
        table = f"cut{next(_numbers)}"
        chain = f"chain incoming {{ type filter hook input priority 0; {match} drop; }}"
        self.must("nft", f"table ip {table} {{ {chain}; }}")
        return table

    def admit(self, table: str) -> None:
        self.must("nft", "delete", "table", "ip", table)


def send(pid: int, number: signal.Signals) -> None:
    with suppress(ProcessLookupError):
        os.kill(pid, number)

"""A host: a PID 1 with its own mount, network and PID namespaces.

sandbox.py makes one from bare namespaces, debian.py boots one, and kubeadm.py makes a node.
"""

import ctypes
import itertools
import os
import signal
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from lab.waiting import LabError, wait_until

COMMAND_LIMIT = 180
START_LIMIT = 90
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
ENVIRONMENT = {"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8", "ETCDCTL_API": "3"}
# Options for sanitizers and for the Go runtime reach the programs; nothing else does.
PASSED_ON = ("ASAN_OPTIONS", "LSAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS", "GOMAXPROCS", "GOGC")
NAMESPACE_FLAGS = ("--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--root", "--wd")
CLONE_NEWNET = 0x40000000

Argv = Sequence[str | Path]
_numbers = itertools.count(1)
_libc = ctypes.CDLL(None, use_errno=True)


@dataclass(frozen=True)
class Result:
    code: int  # negative if a signal ended the command
    out: str
    err: str

    def __str__(self) -> str:
        lines = (self.err.strip() or self.out.strip()).splitlines()
        return f"exit code {self.code}" + (f": {lines[-1]}" if self.code and lines else "")


def _create_memfd() -> int:
    """Portable builds of Python lack os.memfd_create."""
    descriptor = _libc.memfd_create(b"job", 1)  # MFD_CLOEXEC
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), "memfd_create")
    return descriptor


class Job:
    """A running command. Its output goes to the log when it ends."""

    def __init__(self, title: str, argv: Argv, log: Path, text: str = "") -> None:
        self._title = f"{time.time():.3f} {title}"
        self._log = log
        self._files = [os.fdopen(_create_memfd(), "w+b") for _ in range(3)]
        given, out, err = self._files
        given.write(text.encode())
        given.seek(0)
        self._process = subprocess.Popen(argv, stdin=given, stdout=out, stderr=err, process_group=0)

    def ends_within(self, seconds: float) -> bool:
        with suppress(subprocess.TimeoutExpired):
            self._process.wait(seconds)
        return self._process.returncode is not None

    def kill(self) -> None:
        if self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGKILL)

    def finish(self, limit: float = COMMAND_LIMIT) -> Result:
        if not self.ends_within(limit):
            self.kill()
        code = self._process.wait()
        _, out, err = map(_drain, self._files)
        with self._log.open("a") as log:
            log.write(f"{self._title}\n{out}{err}{time.time():.3f} exit code {code}\n\n")
        return Result(code, out, err)


def _drain(file) -> str:
    with file:
        file.seek(0)
        return file.read().decode(errors="replace")


def _processes() -> Iterator[Path]:
    return (path for path in Path("/proc").iterdir() if path.name.isdigit())


def child_of(parent: int, name: str) -> int | None:
    """The id of the child process with this name."""
    for thread in Path(f"/proc/{parent}/task").iterdir():
        with suppress(FileNotFoundError, ProcessLookupError):  # the thread or child just ended
            for child in (thread / "children").read_text().split():
                if Path(f"/proc/{child}/comm").read_text().strip() == name:
                    return int(child)
    return None


def send(pid: int, number: signal.Signals) -> None:
    with suppress(ProcessLookupError):
        os.kill(pid, number)


def remove_control_group(group: Path) -> None:
    """Removes it with the groups in it, as soon as their processes have ended."""
    for each in [*sorted(group.rglob("*"), reverse=True), group]:
        if each.is_dir():
            wait_until(lambda path=each: path.rmdir() is None, START_LIMIT, f"{each} is empty")


def _enter_network(namespace: int) -> None:
    if _libc.setns(namespace, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "cannot enter the network of a machine")


class Machine:
    """Commands run as root. `logs` gets commands.log, and `close` runs what `cleanup` holds."""

    def __init__(
        self,
        name: str,
        address: str,
        pid: int,
        logs: Path,
        environment: Mapping[str, str] | None = None,
        cleanup: ExitStack | None = None,
    ) -> None:
        self.name = name
        self.address = address
        self.logs = logs
        passed = {key: value for key, value in os.environ.items() if key in PASSED_ON}
        self.environment = ENVIRONMENT | passed | dict(environment or {})
        self.cleanup = cleanup or ExitStack()
        self.is_online = True
        self.attach(pid)

    def attach(self, pid: int) -> None:
        """Sets the first process of the machine, which changes with a reboot."""
        self.pid = pid
        self._namespace = os.readlink(f"/proc/{pid}/ns/pid")

    def __repr__(self) -> str:
        return self.name

    def close(self) -> None:
        self.cleanup.close()

    def command(self, *argv: str | Path) -> list[str]:
        """The command line that runs `argv` on this host."""
        variables = [f"{name}={value}" for name, value in self.environment.items()]
        enter = ["nsenter", f"--target={self.pid}", *NAMESPACE_FLAGS, "--", "env", "-i", *variables]
        return [*enter, *map(str, argv)]

    def in_network(self, *argv: str | Path) -> list[str]:
        """The command line that runs `argv` in only this host's network namespace."""
        return ["nsenter", f"--target={self.pid}", "--net", "--", *map(str, argv)]

    @contextmanager
    def network(self) -> Iterator[None]:
        """Moves the calling thread into this host's network namespace."""
        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self.pid}/ns/net") as target:
            _enter_network(target.fileno())
            try:
                yield
            finally:
                _enter_network(own.fileno())

    def begin(self, *argv: str | Path, text: str = "") -> Job:
        title = f"{self.name}: {' '.join(map(str, argv))}"
        return Job(title, self.command(*argv), self.logs / "commands.log", text)

    def run(self, *argv: str | Path, text: str = "", limit: float = COMMAND_LIMIT) -> Result:
        return self.begin(*argv, text=text).finish(limit)

    def must(self, *argv: str | Path, text: str = "", limit: float = COMMAND_LIMIT) -> str:
        """Returns the output, and raises LabError if the command fails."""
        result = self.run(*argv, text=text, limit=limit)
        if result.code != 0:
            tail = (result.out + result.err)[-2000:]
            raise LabError(f"{argv[0]} failed on {self.name} with exit code {result.code}: {tail}")
        return result.out

    def out(self, *argv: str | Path) -> str:
        """Like `must`, without the white space around the output."""
        return self.must(*argv).strip()

    def shell(self, script: str, limit: float = COMMAND_LIMIT) -> str:
        return self.must("bash", "-euo", "pipefail", "-c", script, limit=limit)

    def spawn(self, log: Path | str, *argv: str | Path) -> None:
        """Starts a server that ends with the machine. `log` is a path of the machine."""
        self.must("sh", "-c", '"$@" </dev/null >>"$0" 2>&1 &', log, *argv)

    def path(self, path: Path | str) -> Path:
        """The path of this host's file from outside. Absolute symlinks resolve incorrectly."""
        return Path(f"/proc/{self.pid}/root", str(path).lstrip("/"))

    def write(self, path: Path | str, text: str, mode: int = 0o644) -> None:
        file = self.path(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(mode)

    def find(self, program: str, *arguments: str) -> int | None:
        """The id of the process with this name whose first arguments are the given ones.

        A child of etcd-warden, such as the etcd of a drill, does not count.
        """
        for process in _processes():
            with suppress(OSError):
                if os.readlink(process / "ns/pid") != self._namespace:
                    continue
                name, *words = (process / "cmdline").read_text().split("\0")
                if Path(name).name != program or tuple(words[: len(arguments)]) != arguments:
                    continue
                parent = (process / "stat").read_text().rpartition(")")[2].split()[1]
                if Path(f"/proc/{parent}/comm").read_text().strip() != "etcd-warden":
                    return int(process.name)
        return None

    def kill(self, program: str, *arguments: str) -> None:
        if pid := self.find(program, *arguments):
            send(pid, signal.SIGKILL)
            proc = Path(f"/proc/{pid}")
            wait_until(lambda: not proc.exists(), START_LIMIT, f"{program} on {self.name} ends")

    def set_online(self, is_online: bool) -> None:
        self.must("ip", "link", "set", "eth0", "up" if is_online else "down")
        self.is_online = is_online

    def drop(self, match: str, hook: str = "input") -> str:
        """Drops the packets that match. Returns the name to give to `admit`."""
        table = f"cut{next(_numbers)}"
        chain = f"chain cut {{ type filter hook {hook} priority 0; {match} drop; }}"
        self.must("nft", f"table ip {table} {{ {chain}; }}")
        return table

    def admit(self, table: str) -> None:
        self.must("nft", "delete", "table", "ip", table)

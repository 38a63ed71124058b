"""Runs each command with a selector, and finds out which state it has really used."""

import json
import re
import shlex
from base64 import b64decode
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from lab.destination import SHARE
from lab.gateway import EtcdClient, prefix_range
from lab.installation import FIRST_HOST
from lab.machine import START_LIMIT, Result
from lab.process import Process
from lab.sandbox import BIN, HUB, LOGS, TOP
from lab.waiting import wait_until
from long.sabotage.sites import PATIENCE
from long.timelines.hosts import ETCD_FLAGS, KEY_FILE, Host, World
from long.timelines.story import read_data
from long.timelines.witness import PREFIX, State, Witness, select_story_keys

READERS = ("snapshot get", "snapshot keys", "snapshot status")
WRITERS = ("keys restore", "restore plan", "recover")
# The only wording that the judge relies on. A choice is some arguments in backticks, followed by
# their description. Commands also mention other timelines when they are in no doubt.
DOUBT = "choose a recovery source"
CHOICE = re.compile(r"`((?:--from |--at-|\d{8}T)[^`]+)` \(([^`]*?revision (\d+)[^`]*?)\)")


@dataclass(frozen=True)
class Selector:
    source: str = "latest"
    target: tuple[str, ...] = ()  # --at-time or --at-revision, and its value
    location: tuple[str, ...] = field(default=(), compare=False)  # --destination and its value
    is_explicit: bool = field(default=False, compare=False)  # `recover` gets even `--from latest`

    def __str__(self) -> str:
        return " ".join((self.source, *self.target))

    @property
    def is_latest(self) -> bool:
        return self == Selector()

    def amend(self, flags: str) -> Selector:
        """Adds a printed choice to this selector, as a user would to the command line."""
        # A command that takes its source as an argument leaves out --from.
        words = shlex.split(flags if flags.startswith("--") else f"--from {flags}")
        values = dict(zip(words[::2], words[1::2], strict=True))
        is_explicit = "--from" in values
        source = values.pop("--from", self.source)
        location = (
            ("--destination", values.pop("--destination")) if "--destination" in values else ()
        )
        target = tuple(word for pair in values.items() for word in pair)
        return Selector(source, target or self.target, location, is_explicit)


@dataclass(frozen=True)
class Choice:
    selector: Selector
    description: str = field(compare=False)
    revision: int = field(compare=False)


@dataclass
class Answer:
    command: str
    result: Result
    choices: list[Choice]
    # The states that fit the output. There can be several if it has no keys, and there is none if
    # the command has refused, or has produced data that nobody wrote.
    states: set[State] = field(default_factory=set)
    unfit_files: list[str] | None = None  # None unless the command has rebuilt a kubeadm node

    @property
    def is_in_doubt(self) -> bool:
        return DOUBT in " ".join(self.result.err.split())

    @property
    def is_refusal(self) -> bool:
        return self.result.code != 0

    def __str__(self) -> str:
        if self.is_refusal:
            return f"`{self.command}` refuses"
        return (
            f"`{self.command}` gives {' or '.join(sorted(map(str, self.states))) or 'unknown data'}"
        )


class Viewpoint:
    """A place from which an operator looks at the backups."""

    name: str
    source_flags: tuple[str, ...]

    def __init__(self, world: World, witness: Witness, host: Host) -> None:
        self.world = world
        self.witness = witness
        self.host = host
        self._outputs = 0

    def ask(self, command: str, selector: Selector) -> Answer:
        methods: Mapping[str, Callable[[Selector], Answer]] = {
            "snapshot get": self._get,
            "snapshot keys": self._list_keys,
            "snapshot status": self._show_status,
            "keys restore": self._restore_keys,
            "restore plan": self._plan,
            "recover": self._recover,
        }
        return methods[command](selector)

    def extract_files(self, selector: Selector) -> tuple[Path, list[str]] | None:
        """Returns the directory with the files and the warnings, or None after a refusal."""
        output = self._name_output()
        flags = [f"--output={output}", "--from-host=prod-1", "-w=json"]
        answer = self._run("files extract", selector, selector.source, *flags)
        if answer.is_refusal:
            return None
        return self.host.machine.path(output), json.loads(answer.result.out)["warnings"]

    def _name_output(self) -> str:
        self._outputs += 1
        return f"/root/output-{self._outputs}"

    def _run(
        self, command: str, selector: Selector, *arguments: str, host: Host | None = None
    ) -> Answer:
        flags = (*selector.target, *selector.location, *self.source_flags)
        result = (host or self.host).run(*command.split(), *arguments, *flags)
        choices = [
            Choice(selector.amend(flags), description, int(revision))
            for flags, description, revision in CHOICE.findall(" ".join(result.err.split()))
        ]
        return Answer(command, result, choices)

    def _match_data(self, data: Mapping[str, bytes]) -> set[State]:
        state = self.witness.identify(data)
        return {state} if state and data.items() <= state.data.items() else set()

    def _match_output_of_get(self, output: str) -> set[State]:
        pairs = json.loads(output)["kvs"]
        return self._match_data(
            {b64decode(it["key"]).decode(): b64decode(it["value"]) for it in pairs}
        )

    def _get(self, selector: Selector) -> Answer:
        answer = self._run("snapshot get", selector, selector.source, "--prefix=/", "-w=json")
        if not answer.is_refusal:
            answer.states = self._match_output_of_get(answer.result.out)
        return answer

    def _list_keys(self, selector: Selector) -> Answer:
        answer = self._run("snapshot keys", selector, selector.source, "-w=json")
        if not answer.is_refusal:
            state = self.witness.identify(each["key"] for each in json.loads(answer.result.out))
            answer.states = {state} - {None}
        return answer

    def _show_status(self, selector: Selector) -> Answer:
        answer = self._run("snapshot status", selector, selector.source, "-w=json")
        if not answer.is_refusal:
            contents = json.loads(answer.result.out)["contents"]
            spans = self.witness.at_revision(contents["revision"])
            answer.states = {
                it.state for it in spans if len(it.state.data) == contents["keys"]["live"]
            }
        return answer

    def _plan(self, selector: Selector) -> Answer:
        output = self._name_output()
        answer = self._run("restore plan", selector, selector.source, f"--output={output}")
        if not answer.is_refusal:
            plan = json.loads(self.host.machine.path(output).read_text())
            # A plan can restore an earlier revision than its snapshot's last.
            revision = (plan.get("moment") or plan["snapshot"])["revision"]
            flags = ["--prefix=/", f"--at-revision={revision}", f"--key-file={KEY_FILE}", "-w=json"]
            read = self.host.must("snapshot", "get", plan["snapshot"]["file"], *flags)
            answer.states = self._match_output_of_get(read)
        return answer

    def _restore_keys_into(self, client: EtcdClient, selector: Selector, *flags: str) -> Answer:
        client.call("kv/deleterange", PATIENCE, **prefix_range(PREFIX.encode()))
        flags += (
            f"--from={selector.source}",
            f"--prefix={PREFIX}",
            f"--command-timeout={PATIENCE}s",
        )
        answer = self._run("keys restore", selector, *flags, "--apply", "--into-another-cluster")
        if not answer.is_refusal:
            data = read_data(client)
            answer.states = self._match_data({key: data[key] for key in select_story_keys(data)})
        return answer

    def _recover_on(self, host: Host, selector: Selector) -> Answer:
        source = [f"--from={selector.source}"] * selector.is_explicit
        answer = self._run("recover", selector, *source, "--yes", host=host)
        if not answer.is_refusal:
            data = read_data(host.connect())
            answer.states = {each for each in self._match_data(data) if each.data == data}
            for state in filter(lambda each: each.keys, answer.states):
                answer.unfit_files = state.keys.list_unfit_files(host.machine.path("/"))
        return answer

    def _restore_keys(self, selector: Selector) -> Answer:
        raise NotImplementedError

    def _recover(self, selector: Selector) -> Answer:
        raise NotImplementedError


class BackupHost(Viewpoint):
    """Production's host has lost etcd's data, but still has its configuration and its backups."""

    name = "the backup host"
    source_flags = (f"--key-file={KEY_FILE}",)

    def __init__(self, world: World, witness: Witness, host: Host) -> None:
        super().__init__(world, witness, host)
        host.erase_etcd()
        # Restoring these would need other keys than the node has.
        states = {span.state for span in witness.spans if span.state.keys}
        self.unfit_states = {
            it for it in states if it.keys.list_unfit_files(host.machine.path("/"))
        }

    def _restore_keys(self, selector: Selector) -> Answer:
        self.host.start_etcd()
        answer = self._restore_keys_into(self.host.connect(), selector)
        self.host.erase_etcd()
        return answer

    def _recover(self, selector: Selector) -> Answer:
        return self._recover_on(self.host, selector)


class NewHosts(Viewpoint):
    """Everything is lost, except for the destination and recovery.key."""

    name = "a new host"

    def __init__(self, world: World, witness: Witness) -> None:
        super().__init__(world, witness, Host(world, "laptop", FIRST_HOST + 2))
        self.host.join_network()
        [command] = re.findall(r"(?m)^#   (etcd-warden recover .*)", world.recovery_key)
        self.source_flags = tuple(shlex.split(command)[2:])
        self._recovered: Host | None = None
        self._scratch = _start_scratch_etcd()

    def _restore_keys(self, selector: Selector) -> Answer:
        return self._restore_keys_into(self._scratch, selector, f"--endpoints=http://{HUB}:2379")

    def _recover(self, selector: Selector) -> Answer:
        """A plain backup ID is tried as a second attempt, on the node of the last recovery."""
        if self._recovered and selector.source != "latest" and not selector.target:
            return self._recover_on(self._recovered, selector)
        host = Host(self.world, "prod-1" if self.world.is_kubernetes else "spare")
        # No recovery may influence the next.
        host.machine.must("mount", "-o", "remount,bind,ro", SHARE)
        host.prepare_for_recovery()
        answer = self._recover_on(host, selector)
        if not answer.is_refusal:
            host, self._recovered = self._recovered, host
        if host:
            host.destroy()
        return answer


def _start_scratch_etcd() -> EtcdClient:
    url = f"http://{HUB}:2379"
    flags = ETCD_FLAGS | {"listen-client-urls": url, "advertise-client-urls": url}
    argv = [BIN / "etcd", f"--data-dir={TOP}/scratch", *(f"--{k}={v}" for k, v in flags.items())]
    Process("etcd", argv, LOGS / "scratch.log").start()
    client = EtcdClient(HUB, None, None)
    wait_until(client.revision, START_LIMIT, "the scratch etcd responds")
    return client

"""The claims about restores: each time that the program offers can be restored."""

import time
from collections.abc import Sequence
from typing import Any, NamedTuple

from lab import credentials, destination
from lab.disk import make_private
from lab.history import History
from lab.machine import Result
from lab.report import NotCheckedError
from lab.sandbox import SERVICE_USER, TOP
from lab.service import Warden, format_time, parse_time
from lab.terminal import Terminal
from lab.waiting import LabError, wait_until
from lab.world import World
from long.campaign.trial import RestorePlan, plan_flags, try_plan

# A restored time may be off by this many seconds, because a busy machine delays the watch.
TOLERANCE = 3.0
COPY_TIME = 25.0
# A time is affected by the faults of so many seconds before and after it.
BEFORE, AFTER = 5.0, 25.0

Span = tuple[float, float]


class Source(NamedTuple):
    """A terminal, and the flags that say where the backups are."""

    terminal: Terminal
    flags: Sequence[str] = ()

    def run(self, *words: str) -> Result:
        return self.terminal.run(*words, *self.flags)


def offered_spans(page: Any) -> list[Span]:
    spans = page["backups"]["archive"]["restorable"]
    return [(parse_time(each["from"]), parse_time(each["to"])) for each in spans if each["to"]]


def offered_times(world: World, spans: Sequence[Span], until: float) -> list[float]:
    """One time for each second of the spans, except where the time has no clear meaning."""
    unclear = [
        (event.begins - TOLERANCE, event.ends + TOLERANCE)
        for event in world.events
        if event.tags & {"clock-steps", "cluster-restored"}
    ]
    begin = world.witness.histories[0].acknowledgements[0].sent
    times = (begin + second for second in range(int(until - begin) + 1))
    return [
        each
        for each in times
        if any(first + 1 < each < last - 1 for first, last in spans)
        and not any(first <= each <= last for first, last in unclear)
    ]


def choose_time(world: World, times: Sequence[float]) -> float:
    """Prefers recent times, because earlier steps have tried the others."""
    if not times:
        raise NotCheckedError("the program offers no time")
    return world.random.choice(times[-world.random.choice((3, 30, len(times))) :])


def describe_revision(plan: RestorePlan, history: History, moment: float) -> str | None:
    lowest, highest = history.revisions_at(moment, TOLERANCE)
    if lowest <= plan.revision <= highest:
        return None
    age = "an older" if plan.revision < lowest else "a newer"
    return f"the plan has {age} state, revision {plan.revision} instead of {lowest} to {highest}"


def _warden(world: World) -> Warden:
    if steady := [each for each in world.present_wardens() if each.clock.shift == 0]:
        return world.random.choice(steady)
    raise NotCheckedError("no daemon answers with the right time")


def _is_excused(world: World, warden: Warden, moment: float, tags: set[str]) -> bool:
    """Whether the program could not know of a fault, and reports it when it is asked to look."""
    if "during:warden-disk:full" in world.tags():
        return True
    if not tags & {"after:backup-file-damaged", "after:copy-damaged"}:
        return False
    if warden.run("backup", "verify").code != 0:
        return True
    return not any(first < moment < last for first, last in offered_spans(warden.page()))


def _restore(
    world: World, warden: Warden, moment: float, source: Source, where: str, *own: str
) -> None:
    at = format_time(moment)
    title, tags = f"{at} {where}", world.tags(moment - BEFORE, moment + AFTER) | set(own)
    history = world.witness.history_at(moment)

    def find_problem(result: Result) -> tuple[str, str] | None:
        if result.code != 0:
            return "restorable", f"{title} is refused with {result}"
        wrong = describe_revision(RestorePlan(result.out), history, moment)
        return ("restored-time", f"{title}: {wrong}") if wrong else None

    result = source.run("restore", "plan", "latest", f"--at-time={at}", *plan_flags(world))
    if not (problem := find_problem(result)):
        world.report.judge("restorable", None)
        world.report.judge("restored-time", None)
        try_plan(world, RestorePlan(result.out, source.terminal.machine), history, title, tags)
        return
    if result.code != 0 and _is_excused(world, warden, moment, tags):
        raise NotCheckedError(f"{title} is refused because of a fault that is reported")
    assembled = source.run("backup", "assemble", f"--at-time={at}")
    world.report.judge(problem[0], f"{problem[1]}; `backup assemble` ends with {assembled}", tags)


def restore_time(world: World, warden: Warden, moment: float) -> None:
    _restore(world, warden, moment, Source(warden.terminal), f"on {warden.name}", "from=directory")


def check_time(world: World) -> None:
    warden = _warden(world)
    times = offered_times(world, offered_spans(warden.page()), time.time())
    restore_time(world, warden, choose_time(world, times))


def _copied_times(world: World, warden: Warden) -> list[float]:
    """The times that the destination alone is said to restore."""

    def find() -> list[float]:
        page = warden.page()
        covered = warden.metrics().value("archive_copy_covered_timestamp_seconds") or 0.0
        until = min(covered, time.time())  # the log cannot judge times in the future
        copied = [
            parse_time(each["created"]) for each in page["backups"]["backups"] if each["copies"]
        ]
        spans = [(at, last) for first, last in offered_spans(page) for at in copied if first <= at]
        return offered_times(world, spans, until)

    try:
        return wait_until(find, COPY_TIME, "the program claims a time", interval=1)
    except LabError as error:
        raise NotCheckedError(error) from error


def _open_destination(world: World, warden: Warden, place: str) -> Source:
    """An empty backup directory, on the "usual" machine or on a "new" one."""
    directory = TOP / "fetched"
    make_private(directory, SERVICE_USER if place == "usual" else 0)
    terminal = warden.terminal if place == "usual" else world.spare
    config = warden.copy_config(terminal.machine, directory)
    flags = [f"--config.file={config}", f"--from={destination.NAME}"]
    flags += [f"--identity={credentials.AGE_IDENTITY}"] * world.installation.encrypted
    return Source(terminal, flags)


def check_destination(world: World) -> None:
    warden = _warden(world)
    moment = choose_time(world, _copied_times(world, warden))
    place = world.random.choice(("usual", "new"))
    source = _open_destination(world, warden, place)
    where = f"from the destination on the {place} machine"
    _restore(world, warden, moment, source, where, "from=destination", f"machine={place}")


def _check_latest(
    world: World, warden: Warden, times: Sequence[float], source: Source, place: str
) -> None:
    """`latest` is as new as the newest offered time, or the plan says what it leaves out."""
    history = world.witness.history
    if not times or times[-1] < history.begins:
        raise NotCheckedError("the program offers no time of the present cluster")
    result = source.run("restore", "plan", "latest", *plan_flags(world))
    tags, title = world.tags() | {"latest", f"from={place}"}, f"latest in the {place} of {warden}"
    if result.code != 0:
        if _is_excused(world, warden, times[-1], tags):
            raise NotCheckedError(f"{title} is refused because of a fault that is reported")
        world.report.judge("restorable", f"{title} is refused with {result}", tags)
        return
    plan = RestorePlan(result.out, source.terminal.machine)
    lowest, _ = history.revisions_at(times[-1], TOLERANCE)
    wrong = None
    is_disclosed = plan.has_risk(r"\barchive\b") and _is_excused(world, warden, times[-1], tags)
    if plan.revision < lowest and not is_disclosed:
        wrong = f"{title} has revision {plan.revision}, but revision {lowest} is offered"
    elif plan.revision > (reached := world.cluster.revision()):
        wrong = f"{title} has revision {plan.revision}, but the cluster has only {reached}"
    if world.report.judge("restored-time", wrong, tags) and plan.revision > history.base:
        try_plan(world, plan, history, title, tags)


def check_latest(world: World) -> None:
    warden = _warden(world)
    times = offered_times(world, offered_spans(warden.page()), time.time())
    _check_latest(world, warden, times, Source(warden.terminal), "directory")


def check_latest_copy(world: World) -> None:
    warden = _warden(world)
    times = _copied_times(world, warden)
    _check_latest(world, warden, times, _open_destination(world, warden, "new"), "destination")

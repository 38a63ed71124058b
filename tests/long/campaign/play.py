"""Plays the steps of one plan."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from random import Random

from lab.faults.base import Fault
from lab.machine import Job, Result
from lab.report import NotCheckedError
from lab.terminal import Terminal
from lab.waiting import LabError
from lab.world import World
from long.campaign import command_claims, health_claims, notice_claims, restore_claims
from long.campaign.actions import Action
from long.campaign.recovery_claims import check_recovery
from long.campaign.step import Interruption, Step

# The checks that follow each step, while its faults last and after they have ended.
DURING_FAULTS = (health_claims.check_ok, health_claims.check_alerts, restore_claims.check_time)
AFTER_FAULTS = (
    health_claims.check_ok,
    restore_claims.check_time,
    restore_claims.check_latest,
    restore_claims.check_destination,
)
INTERRUPTION_TIME = 10  # seconds for which a fault lasts if the command waits for its end


@contextmanager
def active_fault(world: World, fault: Fault) -> Iterator[None]:
    event = world.record(*fault.tags())
    with ExitStack() as stack:
        try:
            stack.enter_context(contextmanager(fault.apply)(world))
            world.report.note(f"{fault} has begun")
            event.active_since = time.time()
        except NotCheckedError as reason:
            world.events.remove(event)
            world.report.skip(str(fault), reason)
        yield
    event.ends = time.time()


def execute(world: World, interruption: Interruption | None, start: Callable[[], Job]) -> Result:
    job = start()
    if not interruption:
        return job.finish()
    if job.ends_within(interruption.after_seconds):
        world.report.skip("the interruption", "the command had already ended")
        return job.finish()
    if interruption.fault:
        with active_fault(world, interruption.fault):
            job.ends_within(INTERRUPTION_TIME)
    else:
        job.kill()
    result = job.finish()
    return result if result.code == 0 else start().finish()


def act(world: World, step: Step, action: Action) -> None:
    writable = world.settle()
    event = world.record(*action.tags())

    def run(terminal: Terminal, *words: str | Path) -> Result:
        is_steady = step.is_steady()
        preview = command_claims.Preview(world, terminal, words, is_steady)
        result = execute(world, step.interruption, lambda: terminal.begin(*words))
        if command_claims.is_usage_error(words, result):
            raise LabError(f"the campaign has used a wrong flag: {result.err.strip()}")
        world.report.note(f"{action} ends with {result}")
        event.tags.add("command-succeeded" if result.code == 0 else "command-failed")
        if not step.interruption:
            preview.compare(result)
        if result.code != 0:
            refusals.append((terminal, words, result, is_steady))
        return result

    refusals: list[tuple[Terminal, command_claims.Arguments, Result, bool]] = []
    with world.checking(str(action)):
        action.perform(world, run)
    if event.tags & {"command-succeeded", "command-failed"}:
        with world.checking(f"harm by {action}"):
            command_claims.check_no_harm(world, action, writable, not step.is_steady())
    for refusal in refusals:
        command_claims.check_refusal(world, *refusal)
    event.ends = time.time()


def check(world: World, *checks: Callable[[World], None]) -> None:
    for each in checks:
        with world.checking(each.__name__.removeprefix("check_")):
            each(world)


def play_step(world: World, step: Step, healthy: set[str]) -> None:
    """`healthy` has what `doctor` reports without a fault."""
    world.ranks = world.cluster.leader_first()
    began, count = time.time(), len(world.events)
    with ExitStack() as faults:
        for fault in step.faults:
            faults.enter_context(active_fault(world, fault))
        is_alone = len(step.faults) == 1 and not step.action and len(world.events) > count
        if step.action:
            act(world, step, step.action)
        if step.faults:
            world.settle()
            if is_alone and step.faults[0].is_quiet:
                with world.checking("noticed"):
                    notice_claims.check_noticed(world, step.faults[0], healthy)
            check(world, *DURING_FAULTS)
            if is_alone:
                with world.checking("notifications"):
                    notice_claims.check_notifications(world, step.faults[0], began)
        if step.tests_tolerance:
            check(world, health_claims.check_tolerance)
        if step.faults:
            with world.checking("advice"):
                notice_claims.follow_alerts(world, step.is_steady())
    world.repair()
    world.report.note("all faults have ended")
    if step.faults:  # before the recovery takes a backup, which would hide a wrong choice
        check(world, restore_claims.check_latest_copy)
    if step.awaits_recovery:
        check(world, check_recovery)
    check(world, *AFTER_FAULTS)


def play(world: World, seed: int, steps: Sequence[Step]) -> None:
    world.start()
    healthy = notice_claims.check_silence(world)
    for world.report.step, step in enumerate(steps, 1):
        world.report.note(str(step))
        world.random = Random(f"{seed}/{world.report.step}/checks")
        play_step(world, step, healthy)

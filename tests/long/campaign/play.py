"""Plays the steps of one plan. runner.py starts this module in new namespaces."""

import os
import pickle
import sys
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from random import Random

from lab import sandbox
from lab.faults import Fault
from lab.machine import Job, Result
from lab.report import NotCheckedError, Report
from lab.world import World
from long.campaign import health_claims, restore_claims
from long.campaign.actions import Action, check_no_harm
from long.campaign.plan import Interruption, Plan, Step
from long.campaign.recovery_claims import check_recovery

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
def lasting(world: World, fault: Fault) -> Iterator[None]:
    event = world.record(*fault.tags())
    with ExitStack() as stack:
        try:
            stack.enter_context(contextmanager(fault.apply)(world))
            world.report.note(f"{fault} has begun")
            event.has_begun = time.time()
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
        with lasting(world, interruption.fault):
            job.ends_within(INTERRUPTION_TIME)
    else:
        job.kill()
    result = job.finish()
    return result if result.code == 0 else start().finish()


def act(world: World, step: Step, action: Action) -> None:
    working = world.settle()
    event = world.record(*action.tags())

    def run(start: Callable[[], Job]) -> Result:
        result = execute(world, step.interruption, start)
        world.report.note(f"{action} ends with {result}")
        event.tags.add("command-succeeded" if result.code == 0 else "command-failed")
        return result

    with world.checking(str(action)):
        action.perform(world, run)
    if event.tags & {"command-succeeded", "command-failed"}:
        late = step.all_faults()[len(step.faults) :]
        is_erratic = any(each.is_erratic for each in step.faults + tuple(late))
        is_erratic |= any(each.damages_member for each in late)
        with world.checking(f"harm by {action}"):
            check_no_harm(world, action, working, is_erratic)
    event.ends = time.time()


def check(world: World, *checks: Callable[[World], None]) -> None:
    for each in checks:
        with world.checking(each.__name__.removeprefix("check_")):
            each(world)


def play_step(world: World, step: Step) -> None:
    world.ranks = world.cluster.leader_first()
    with ExitStack() as faults:
        for fault in step.faults:
            faults.enter_context(lasting(world, fault))
        if step.action:
            act(world, step, step.action)
        if step.faults:
            world.settle()
            check(world, *DURING_FAULTS)
        if step.tests_tolerance:
            check(world, health_claims.check_tolerance)
    world.repair()
    world.report.note("all faults have ended")
    if step.awaits_recovery:
        check(world, check_recovery)
    check(world, *AFTER_FAULTS)


def main(binary: Path, directory: Path) -> None:
    plan: Plan = pickle.loads((directory / "plan.pickle").read_bytes())
    report, logs = Report(), directory
    try:
        sandbox.prepare(binary, plan.installation.version, directory)
        logs = sandbox.LOGS
        world = World(plan.seed, plan.installation, plan.etcd_settings(), report)
        world.start()
        for report.step, step in enumerate(plan.steps, 1):
            report.note(str(step))
            world.random = Random(f"{plan.seed}/{report.step}/checks")
            play_step(world, step)
    except Exception as error:
        traceback.print_exc()
        report.error = f"step {report.step} could not be played: {type(error).__name__}: {error}"
    report.save(logs / "report.json")
    os._exit(0)  # the kernel ends the threads and the servers


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))

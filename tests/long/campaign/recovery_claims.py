"""The claim that always applies: after all faults, everything works again without a restart."""

import json
import time
from collections.abc import Callable

from lab.service import Warden
from lab.waiting import LabError, wait_until
from lab.world import World
from long.campaign.health_claims import is_healthy_where_visible
from long.campaign.restore_claims import TOLERANCE, offered_spans, offered_times, restore_time

RECOVERY_TIME = 60
# Work that has begun by then gets this many seconds to finish on a busy machine.
WORK_TIME = 30


def check_recovery(world: World) -> None:
    since = time.time()
    for warden in world.wardens:
        if not _recovers(world, warden, since):
            # A daemon that stays stuck would hide the faults of the following steps.
            with world.lasting("warden-killed"):
                warden.kill()
                warden.start()


def _recovers(world: World, warden: Warden, since: float) -> bool:
    segments = world.destination.files("archive/**/*")
    moment, backup = 0.0, ""

    def holds(what: str, probe: Callable[[], str | None]) -> bool:
        """`probe` says what is still wrong."""

        def is_correct() -> bool:
            if wrong := probe():
                raise LabError(wrong)
            return True

        limit = max(since + RECOVERY_TIME - time.time(), 0) + WORK_TIME
        try:
            wait_until(is_correct, limit, f"{what} of {warden.name} works again", interval=1)
        except LabError as error:
            return world.report.judge("recovery", " ".join(str(error).split()), world.tags())
        return world.report.judge("recovery", None)

    def archive() -> str | None:
        nonlocal moment
        page = warden.page()
        moment = max(offered_times(world, offered_spans(page), time.time()), default=0)
        state = page["backups"]["archive"]
        is_correct = state["following"] and moment > since + TOLERANCE
        return None if is_correct else f"no new time is offered: {json.dumps(state)}"

    def backups() -> str | None:
        nonlocal backup
        result = warden.run("backup", "take", f"--command-timeout={WORK_TIME}s", "-w", "json")
        if result.code != 0:
            return str(result)
        backup = json.loads(result.out)[0]["backup_id"]
        return None

    def backup_copies() -> str | None:
        if world.destination.files(f"{backup}.db*"):
            return None
        return f"the new backup has no copy: {warden.page()['backups']['destinations']}"

    def archive_copies() -> str | None:
        if warden.metrics().value("archive_copy_up") != 1:
            return "archive_copy_up is not 1"
        return None if world.destination.files("archive/**/*") - segments else "no new segment"

    def status() -> str | None:
        result = warden.run("status")
        return None if result.code == 0 or is_healthy_where_visible(world, warden) else str(result)

    # The archive comes first, because a backup that a command asks for could wake it up.
    follows = holds("the archive", archive)
    if follows:
        with world.checking("the newest time"):
            restore_time(world, warden, moment)
    results = [
        follows and holds("copying the archive", archive_copies),
        holds("taking backups", backups) and holds("copying backups", backup_copies),
        holds("status", status),
    ]
    return all(results)

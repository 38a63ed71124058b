"""The disasters. Each is a function, whose name with hyphens is its name on the command line."""

import re
import time
from collections.abc import Callable
from datetime import UTC, datetime

from .trial import Trial
from lab.waiting import LabError


def status(trial: Trial) -> None:
    with trial.untouched():
        said = trial.run("status", *trial.place.status_arguments()).out
    if missing := [member for member in trial.place.members if member not in said]:
        raise LabError(f"status does not show {missing}:\n{said}")
    said = trial.run("status", *trial.place.status_arguments(), "-w", "summary").out
    if trial.place.has_warden_inside and not re.search(r"window: \d", said, re.MULTILINE):
        raise LabError(f"status does not show the archive:\n{said}")


def one_lost(trial: Trial) -> None:
    lost, *others = trial.place.members
    trial.lose_member(lost)
    running = [trial.place.processes(member) for member in others]
    trial.recover("replace")
    if running != [trial.place.processes(member) for member in others]:
        raise LabError("a member of the quorum was stopped")
    trial.check_recovered()


def member_replace(trial: Trial) -> None:
    lost = trial.place.members[1]
    trial.lose_member(lost)
    trial.run("member", "replace", *trial.place.replace_arguments(lost), "--yes")
    trial.check_recovered()


def two_lost(trial: Trial) -> None:
    trial.lose_quorum(trial.place.members[:2])
    trial.recover("rebuild")
    volume = trial.place.volume(trial.place.members[-1])
    if trial.place.data != "." and not list(volume.glob("*.pre-restore-*/member")):
        raise LabError("the old data is inside the data directory, which start scripts can empty")
    trial.check_recovered()


def _restore_from_destination(trial: Trial, *, has_warden: bool) -> None:
    place = trial.place
    trial.await_archive("archive_copy")
    place.erase()
    place.install_etcd()
    if has_warden:
        place.install_warden()
        time.sleep(20)  # in which the daemon can take the empty cluster for the old one
    if has_warden and place.has_warden_inside:
        said = trial.run("status", *place.status_arguments(), "-w", "json", code=1)
        if '"data_lost"' not in said.out:
            raise LabError(f"status does not report the loss:\n{said.out}{said.err}")
    trial.objects = place.objects()
    flags = place.destination_arguments(has_warden=has_warden)
    trial.expect_way("restore", trial.run("recover", *flags, "--yes", "-w", "json"))
    trial.check_recovered(has_warden=has_warden)


def all_lost(trial: Trial) -> None:
    """Only etcd is installed anew."""
    _restore_from_destination(trial, has_warden=False)


def all_lost_with_daemon(trial: Trial) -> None:
    """etcd-warden is installed anew, too, with the same destination."""
    _restore_from_destination(trial, has_warden=True)


def delete_wrongly(trial: Trial) -> tuple[list[str], dict[str, str]]:
    """Returns the flags for the moment before the deletion, and the keys of that moment."""
    trial.await_archive()
    moment, keys = datetime.now(UTC).isoformat(), dict(trial.ledger.keys)
    trial.await_archive()
    trial.ledger.delete("in-backup")
    trial.ledger.write("after-deletion")
    trial.await_archive()
    return ["--at-time", moment], keys


def wrong_deletion(trial: Trial) -> None:
    flags, trial.ledger.keys = delete_wrongly(trial)
    trial.recover("restore", *flags)
    trial.check_recovered()


def killed(trial: Trial) -> None:
    """The restore is killed twice: at the first stop, and at the first change of a database."""
    place = trial.place
    flags, trial.ledger.keys = delete_wrongly(trial)
    for look, moment in ((place.processes, "a member stopped"), (place.database, "data changed")):
        before = {member: look(member) for member in place.members}

        def has_come(look: Callable = look, before: dict = before) -> bool:
            return any(look(member) != seen for member, seen in before.items())

        trial.kill_when(has_come, moment, *trial.recover_words(*flags))
    trial.recover("continue", *flags)
    trial.check_recovered()


def undo_restore(trial: Trial) -> None:
    ledger = trial.ledger
    flags, restored = delete_wrongly(trial)
    old = ledger.keys, ledger.revision
    ledger.keys = restored
    trial.recover("restore", *flags)
    ledger.check()
    ledger.write("undone")
    trial.run(*trial.recover_words("--undo"))
    ledger.keys, ledger.revision = old
    trial.check_recovered()


def undo_rebuild(trial: Trial) -> None:
    """The old cluster needs a second rebuild, unless its start scripts bring a quorum back."""
    ledger, (*lost, survivor) = trial.ledger, trial.place.members
    old, database = (dict(ledger.keys), ledger.revision), trial.place.database(survivor)
    trial.lose_quorum(lost)
    trial.recover("rebuild")
    ledger.check()
    ledger.write("undone")
    trial.run(*trial.recover_words("--undo"))
    if trial.place.database(survivor) != database:
        raise LabError(f"{survivor} does not have its old database")
    trial.check_objects()
    ledger.keys, ledger.revision = old
    trial.run(*trial.recover_words("--from-member", survivor))
    trial.check_recovered()


def dry_run(trial: Trial) -> None:
    flags, _ = delete_wrongly(trial)
    with trial.untouched():
        trial.run(*trial.recover_words("--dry-run"))
        trial.recover("restore", "--dry-run", *flags)
    trial.ledger.check()
    lost = trial.place.members[:2]
    trial.lose_quorum(lost)
    with trial.untouched(lost):
        trial.recover("rebuild", "--dry-run")


def hook(trial: Trial) -> None:
    flags, _ = delete_wrongly(trial)
    voters = trial.ledger.voters(trial.place.members[0])
    with trial.untouched():
        result = trial.run(*trial.recover_words(*flags), code=1)
    if not re.search("prestop", result.out + result.err, re.IGNORECASE):
        raise LabError(f"the refusal does not name the hook:\n{result.out}{result.err}")
    if trial.ledger.voters(trial.place.members[0]) != voters:
        raise LabError("a member was removed")
    trial.ledger.check()


DISASTERS = {
    each.__name__.replace("_", "-"): each
    for each in (status, dry_run, one_lost, member_replace, two_lost, wrong_deletion, killed,
                 undo_restore, undo_rebuild, all_lost, all_lost_with_daemon, hook)
}  # fmt: skip
COMMON_DISASTERS = [name for name in DISASTERS if name != "hook"]


def usual_disasters(*, has_hook: bool) -> list[str]:
    return ["hook"] if has_hook else COMMON_DISASTERS

"""The claims about a cluster that `recover` has brought back. etcd and the witness judge."""

from typing import TYPE_CHECKING

from lab import ssh
from lab.cluster import Member
from lab.history import UnknownStateError, describe_difference
from lab.machine import START_LIMIT, Job
from lab.waiting import LabError, wait_until
from lab.witness import describe_restored
from long.campaign.command_claims import fields_of

if TYPE_CHECKING:
    from long.campaign.disaster_play import Play


def _await_revision(member: Member) -> int:
    return wait_until(member.connect().revision, START_LIMIT, f"{member} answers")


def _check_data(play: Play, way: str) -> bool:
    """Returns whether the cluster has what was promised, so that further checks make sense."""
    judge, left = play.judge, [each for each in play.cluster.members if each not in play.gone]
    kept, revision = play.kept or play.newest, _await_revision(left[0])
    if revision < kept:
        return judge("least-loss", f"the way is {way}, but revision {kept} went back to {revision}")
    if play.disaster.is_deletion:
        judge("restored-time", None if kept < play.deleted else f"{kept} has the deletion")
    elif set(play.disaster.damages) <= {"none", "stopped"}:
        judge("gentlest-way", None if way in ("none", "start") else f"{way} instead of a start")
    judge("least-loss", None if kept >= play.floor else f"{kept} is before {play.floor}")
    # A watch continues after the last revision that it has seen, so it misses the next writes.
    is_rolled_back = revision < play.newest
    judge("watchers", f"the revision has gone back to {revision}" if is_rolled_back else None)
    for member in play.gone:
        member.is_damaged = True
    listed = left[0].connect().call("cluster/member/list")["members"]
    voting_members = sorted(each["name"] for each in listed if not each.get("isLearner"))
    if voting_members != [each.name for each in left]:
        return judge("members", f"voters: {voting_members}")
    judge("members", None)
    try:
        expected = play.witness.state(play.witness.history, kept)
    except UnknownStateError:  # the restore has compacted the revisions that the witness lacks
        play.witness.fill_gaps_from_keys(left[0].connect().state(0), kept)
        expected = play.witness.history.state(kept)
    for member in left:
        _await_revision(member)
        judge("restored-keys", describe_restored(member.connect(), expected, kept))
    for member in left:
        member.connect().call("kv/put", START_LIMIT, key="YQ==", value="YQ==")
        _check_host(play, member)
    return True


def _check_host(play: Play, member: Member) -> None:
    def find_left_over() -> str:
        names = ("-path", "*recover/work", "-o", "-name", "etcd-warden.*")
        return member.machine.run("find", "/var/lib", *names).out

    try:
        wait_until(lambda: not find_left_over(), 10, "the copies are removed")
    finally:
        play.judge("nothing-left", find_left_over() or None)
    if member in play.inodes:
        inodes = {each.stat().st_ino for each in member.disk.path.rglob("db")}
        is_kept = play.inodes[member] in inodes
        play.judge("nothing-deleted", None if is_kept else f"{member} lost its old data")


def _check_undo(play: Play) -> None:
    result = play.type("--undo")
    play.judge("undo", None if result.code == 0 else str(result))
    expected = play.witness.state(play.witness.history, play.newest)
    for member in play.cluster.members:
        _await_revision(member)
        play.judge("undo", describe_difference(expected, member.connect().state(play.newest)))


def _check_undo_after_cleanup(play: Play) -> None:
    """Without the old data, an undo must be refused, and the cluster must keep working."""
    members = [each for each in play.cluster.members if each not in play.gone]
    deleted = "".join(
        each.machine.shell("find /var/lib -name '*.pre-restore-*' -prune -print -exec rm -r {} +")
        for each in members
    )
    if not deleted:
        return
    result = play.type("--undo")
    try:
        for member in members:
            wait_until(member.connect().revision, 20, f"{member} answers")
        is_kept = "kvs" in members[0].connect().call("kv/range", key="YQ==")
        wrong = None if is_kept and result.code != 0 else "the new data is gone, or it succeeds"
    except LabError as error:
        wrong = " ".join(str(error).split())
    play.judge("no-harm", wrong and f"an undo after the cleanup ends with {result}; {wrong}")


def _check_returning_hosts(play: Play) -> None:
    """The machines that were gone come back with their old data, and join."""
    returned, play.gone = play.gone, []
    for member in returned:
        member.machine.set_online(True)
        play.damages[member] = "stopped"
    hosts = [f"--host={each.name}={each.machine.address}" for each in returned]
    if hosts:
        result = play.type(*hosts)
        if not play.judge("return", None if result.code == 0 else str(result)):
            play.gone = returned
            return
    for member in returned:
        found = member.connect().call("kv/range", key="YQ==")
        play.judge("return", None if "kvs" in found else f"{member} has old data")


def _check_other_commands(play: Play) -> None:
    """The other commands that use ssh, an unknown host key, and two operators at once."""
    judge, warden, (first, second, _) = play.judge, play.warden, play.cluster.members

    def begin(*words: str) -> Job:
        return warden.terminal.begin(*words, "--yes")

    def expect(has_key: bool, *words: str) -> None:
        result = begin(*words).finish()
        _await_revision(second)
        found = "kvs" in second.connect().call("kv/range", key="Yg==")
        judge(" ".join(words[:2]), None if (result.code, found) == (0, has_key) else str(result))

    warden.run("restore", "plan", "latest", "--output=/tmp/plan.json")
    first.connect().call("kv/put", key="Yg==")
    expect(False, "restore", "run", "--plan=/tmp/plan.json", "--all-members")
    expect(True, "restore", "undo", "--all-members")
    second.erase()
    expect(True, "member", "replace", second.name, "--remote")
    file = warden.machine.path(ssh.KNOWN_HOSTS)
    known, inode = file.read_text(), second.database.stat().st_ino
    file.write_text("")
    result = begin("recover", "--from=latest").finish()
    is_refused = "Host key" in result.err and second.database.stat().st_ino == inode
    judge("host-key", None if is_refused and not file.read_text() else str(result))
    file.write_text(known)
    for member in (first, second):
        member.erase()
    results = [job.finish() for job in [begin("recover", "-w=json") for _ in range(2)]]
    ways = [fields_of(each).get("way") for each in results]
    rebuilds = sum(way in ("rebuild", "restore", "continue") for way in ways)
    is_correct = rebuilds <= 1 and all(r.code == 0 or fields_of(r).get("locked") for r in results)
    judge("one-operator", None if is_correct else ", ".join(map(str, results)))


def check_all(play: Play, way: str) -> None:
    disaster = play.disaster
    play.world.report.passed[f"way-{way}"] += 1
    play.state_flags = []
    if not _check_data(play, way):
        return
    if disaster.lost_hosts_return:
        _check_returning_hosts(play)
    if disaster.tries_other_commands:
        _check_other_commands(play)
    if disaster.undoes:
        _check_undo(play)
    if disaster.cleans_up:
        _check_undo_after_cleanup(play)

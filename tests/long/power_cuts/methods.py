"""The ways to get the data back. A real etcd serves each result, and the client's log judges it."""

import json
import os
import subprocess
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path

from lab import ROOT
from lab.gateway import ALL_KEYS, EtcdClient, EtcdError
from lab.history import describe_difference
from lab.process import environment
from lab.programs import etcd_programs
from lab.waiting import LabError
from long.power_cuts import member
from long.power_cuts.case import Case
from long.power_cuts.disk import DATABASE, fingerprint
from long.power_cuts.workload import REVISIONS_KEPT

BINARY = Path(os.environ.get("WARDEN_BINARY", ROOT / "build/dev/etcd-warden")).resolve()
BBOLT = ROOT / "build/bbolt/bbolt"
COMMAND_LIMIT = "120"
INCOMPLETE = 3  # the exit code


class Outcome(StrEnum):
    ALL = "all writes"
    EARLIER = "an earlier state"
    WRONG = "wrong data"
    NOTHING = "nothing"


@dataclass
class Result:
    outcome: Outcome
    detail: str = ""
    revision: int = 0
    violation: str = ""  # the guarantee that etcd-warden broke


def restart(case: Case, data_dir: Path) -> Result:
    try:
        with member.running(case.version, data_dir) as client:
            return _compare(case, client)
    except (LabError, EtcdError) as error:
        return Result(Outcome.NOTHING, str(error))


def revert_meta_page(case: Case, data_dir: Path) -> Result:
    database, reverted = data_dir / DATABASE, data_dir.with_name("reverted.db")
    done = _run(case, BBOLT, "surgery", "revert-meta-page", database, "--output", reverted)
    if done.returncode != 0:
        return Result(Outcome.NOTHING, done.stderr)
    reverted.rename(database)
    return restart(case, data_dir)


def skip_hash_check(case: Case, data_dir: Path) -> Result:
    return _restore(case, data_dir / DATABASE, data_dir.with_name("restored"), "--skip-hash-check")


def salvage(case: Case, data_dir: Path) -> Result:
    return _salvage(case, data_dir, None, survives=case.survives_in_directory())


def salvage_with_base(case: Case, data_dir: Path) -> Result:
    survives = case.survives_in_snapshot() or case.survives_in_directory()
    return _salvage(case, data_dir, case.snapshot, survives=survives)


def salvage_with_foreign_base(case: Case, data_dir: Path) -> Result | None:
    """Only runs where the wrong snapshot is tempting, and the WAL can expose it."""
    if case.survives_in_directory() or not case.is_wal_intact():
        return None
    return _salvage(case, data_dir, case.foreign_snapshot())


def salvage_partially(case: Case, data_dir: Path) -> Result | None:
    if case.survives_in_directory():
        return None
    return _salvage(case, data_dir, None, "--allow-partial")


def _salvage(
    case: Case, data_dir: Path, base: bytes | None, *flags: str, survives: bool = False
) -> Result:
    output, base_file = data_dir.with_name("salvaged.db"), data_dir.with_name("base.db")
    argv = [BINARY, "snapshot", "salvage", data_dir, output, "-w=json", *flags]
    if base:
        base_file.write_bytes(base)
        argv.append(f"--base={base_file}")
    before = fingerprint(data_dir)
    done = _run(case, *argv)
    data_dir.with_name("salvage.log").write_text(done.stdout + done.stderr)

    if output.exists():
        result = _restore(case, output, data_dir.with_name("restored"))
        result.violation = _check_report(case, done, result)
    else:
        result = Result(Outcome.NOTHING, done.stderr)
        if done.returncode != 1:
            result.violation = f"exit code {done.returncode} without a result"
    if survives and result.outcome != Outcome.ALL and not result.violation:
        result.violation = "writes were lost, although a base and the WAL after it survived"
    if fingerprint(data_dir) != before or (base and base_file.read_bytes() != base):
        result.violation = "the input was changed"
    return result


def _check_report(case: Case, done: subprocess.CompletedProcess[str], result: Result) -> str:
    report = json.loads(done.stdout or "{}")
    if done.returncode != (0 if report.get("complete") else INCOMPLETE):
        return f"exit code {done.returncode} contradicts the report"
    if result.outcome == Outcome.NOTHING:
        return "etcd cannot use the result"
    if report["partial"]:
        is_allowed = "--allow-partial" in done.args and not report["complete"]
        return "" if is_allowed else "a partial result was not requested, or is labeled complete"
    if result.outcome == Outcome.WRONG:
        return "the result differs from the client's log"
    if report["revision"] != result.revision:
        return f"the report states revision {report['revision']}"
    if report["complete"] and result.outcome != Outcome.ALL and not case.can_hide_loss():
        return "the result lacks writes, but is labeled complete"
    return ""


def _restore(case: Case, snapshot: Path, data_dir: Path, *flags: str) -> Result:
    tool = [*member.BOUNDED, etcd_programs(case.version)["etcdutl"]]
    done = _run(case, *tool, "snapshot", "restore", snapshot, f"--data-dir={data_dir}", *flags)
    if done.returncode != 0:
        return Result(Outcome.NOTHING, done.stderr)
    return restart(case, data_dir)


def _compare(case: Case, client: EtcdClient) -> Result:
    revision = client.revision()
    detail = f"revision {revision} of {case.acknowledged}"
    if not client.call("kv/range", count_only=True, **ALL_KEYS).get("count"):
        return Result(Outcome.NOTHING, "etcd is empty")
    if not case.history.origin <= revision <= case.acknowledged:
        return Result(Outcome.WRONG, detail)

    # Watches resume from older revisions, so those must be right too.
    for each in (revision, max(case.history.origin, revision - REVISIONS_KEPT)):
        try:
            difference = describe_difference(case.history.state(each), client.state(each))
        except (EtcdError, KeyError, UnicodeDecodeError) as error:
            difference = repr(error)
        if difference:
            return Result(Outcome.WRONG, f"{detail}: at {each}, {difference}")
    for lease in {record.lease for record in case.history.state(revision).values()} - {0}:
        if not client.lease_ttl(lease):
            return Result(Outcome.WRONG, f"{detail}: lease {lease:x} is missing")
    outcome = Outcome.ALL if revision == case.acknowledged else Outcome.EARLIER
    return Result(outcome, detail, revision)


def _run(case: Case, *argv: str | Path) -> subprocess.CompletedProcess[str]:
    path = f"{etcd_programs(case.version)['etcd'].parent}:{os.environ['PATH']}"
    return subprocess.run(
        ["timeout", "--signal=KILL", COMMAND_LIMIT, *argv],
        env=environment() | {"PATH": path},
        capture_output=True,
        text=True,
        errors="replace",
        check=False,
    )


OURS = {
    "salvage": salvage,
    "base": salvage_with_base,
    "foreign-base": salvage_with_foreign_base,
    "partial": salvage_partially,
}
OTHERS = {
    "restart": restart,
    "revert-meta-page": revert_meta_page,
    "skip-hash-check": skip_hash_check,
}

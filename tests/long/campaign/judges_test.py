"""Each judge accepts the truth and rejects a lie. No server runs."""

import json
import re
import unittest
from unittest.mock import Mock

from lab import ROOT, alerting, known
from lab.attempts import Attempt, was_blocked, was_writable
from lab.history import (
    Acknowledgement,
    Delete,
    History,
    Put,
    Record,
    UnknownStateError,
    describe_difference,
)
from lab.known import KnownFault
from lab.machine import Result
from lab.report import Report, Violation
from lab.runner import Outcome
from lab.witness import LONG_TTL, SHORT_TTL
from long.campaign.command_claims import describe_dead_end, describe_disagreement, find_advice
from long.campaign.health_claims import (
    ReportedHealth,
    contradiction,
    find_removed_on_advice,
    is_mentioned,
    is_reported,
)
from long.campaign.notice_claims import describe_excess
from long.campaign.plan import Plan
from long.campaign.restore_claims import describe_revision
from long.campaign.trial import RestorePlan, describe_leases


def make_history() -> History:
    """Revision N is written at the time 10 N."""
    history = History()
    writes = [
        [Put(b"/a/1", b"one")],
        [Put(b"/a/1", b"two"), Put(b"/b", b"leased", 7)],
        [Delete(b"/a/", is_prefix=True)],
        [Put(b"/a/1", b"three")],
    ]
    for revision, changes in enumerate(writes, 2):
        history.acknowledge(Acknowledgement(revision, 10 * revision, 10 * revision + 0.1), changes)
    return history


def make_plan(revision: int, remark: str = "", is_risk: bool = True) -> RestorePlan:
    fields = {
        "snapshot": {"file": "backup.db", "revision": revision},
        "cluster": {"id": "1"},
        "remarks": [{"risk": is_risk, "about": "backup", "text": remark}],
    }
    return RestorePlan(json.dumps(fields))


class HistoryTest(unittest.TestCase):
    def test_replays_values_revisions_and_leases(self) -> None:
        leased = Record(b"leased", 3, 3, 1, 7)
        history = make_history()
        self.assertEqual(history.state(3), {b"/a/1": Record(b"two", 2, 3, 2, 0), b"/b": leased})
        self.assertEqual(history.state(4), {b"/b": leased})
        self.assertEqual(history.state(5)[b"/a/1"], Record(b"three", 5, 5, 1, 0))

    def test_a_gap_makes_later_states_unknown(self) -> None:
        history = make_history()
        del history.changes[4]
        self.assertEqual(len(history.state(3)), 2)
        self.assertRaises(UnknownStateError, history.state, 5)

    def test_an_old_cluster_keeps_the_keys_that_it_had(self) -> None:
        old = Record(b"old", 5, 9, 2, 0)
        history = History(base=20, origin=20, origin_state={b"/a": old, b"/b": old})
        history.acknowledge(Acknowledgement(21, 1, 2), [Put(b"/a", b"new")])
        expected = {b"/a": Record(b"new", 5, 21, 3, 0), b"/b": old}
        self.assertEqual(history.fork(21, at=3).state(21), expected)
        self.assertRaises(UnknownStateError, history.state, 19)

    def test_a_restore_abandons_later_revisions(self) -> None:
        restored = make_history().fork(3, at=60)
        self.assertEqual(restored.revisions_at(70, 1)[0], 3)
        self.assertRaises(UnknownStateError, restored.state, 4)


class RestoreTest(unittest.TestCase):
    def test_each_field_of_a_key_counts(self) -> None:
        state = make_history().state(3)
        self.assertIsNone(describe_difference(state, dict(state)))
        for name, wrong in zip(Record._fields, (b"Two", 9, 9, 9, 9), strict=True):
            found = state | {b"/a/1": state[b"/a/1"]._replace(**{name: wrong})}
            self.assertIn(f"/a/1 has the {name}", describe_difference(state, found))

    def test_missing_and_extra_keys_count(self) -> None:
        before, after = (make_history().state(revision) for revision in (3, 4))
        self.assertIn("/a/1 is missing", describe_difference(before, after))
        self.assertIn("/a/1 should not exist", describe_difference(after, before))

    def test_no_risk_excuses_another_revision(self) -> None:
        history, disclosed = make_history(), "the archive ends earlier"
        self.assertIsNone(describe_revision(make_plan(3), history, 35))
        self.assertIn("an older", describe_revision(make_plan(2), history, 35))
        self.assertIn("a newer", describe_revision(make_plan(4), history, 35))
        self.assertIsNotNone(describe_revision(make_plan(2, disclosed), history, 35))

    def test_a_shortened_lease_needs_a_risk(self) -> None:
        state, plan = make_history().state(3), make_plan(3)
        self.assertIsNone(describe_leases(state, {7: LONG_TTL}, {7: LONG_TTL}, plan))
        self.assertIn("a life of 60 s", describe_leases(state, {7: LONG_TTL}, {7: 60}, plan))
        self.assertIn("a life of 0 s", describe_leases(state, {7: LONG_TTL}, {7: 0}, plan))
        self.assertIsNone(describe_leases(state, {7: SHORT_TTL}, {7: 0}, plan))
        disclosed = make_plan(3, "the life of 1 lease is unknown")
        self.assertIsNone(describe_leases(state, {7: LONG_TTL}, {7: 60}, disclosed))


class HealthTest(unittest.TestCase):
    def test_evidence_must_enclose_the_claim(self) -> None:
        attempts = [Attempt(at, at + 1, "timeout" if 20 <= at < 60 else None) for at in range(70)]
        self.assertTrue(was_blocked(attempts, 40, 45))
        self.assertFalse(was_blocked(attempts, 25, 30), "the program had no time to notice")
        self.assertFalse(was_blocked(attempts, 55, 59.5), "the next write succeeded")
        self.assertFalse(was_blocked(attempts[:42], 40, 45), "no write followed")
        self.assertTrue(was_writable(attempts, 5, 10))
        self.assertFalse(was_writable(attempts, 15, 19.5))
        self.assertFalse(was_writable([], 5, 10))

    def test_a_blocked_member_contradicts_ok(self) -> None:
        self.assertIsNone(contradiction(ReportedHealth(True, {"m1", "m2"}), set()))
        self.assertIsNone(contradiction(ReportedHealth(False, {"m1"}), {"m2"}))
        self.assertIn("calls m2 ok", contradiction(ReportedHealth(False, {"m1", "m2"}), {"m2"}))
        self.assertIn("the cluster ok", contradiction(ReportedHealth(True, set()), {"m2"}))

    def test_only_a_fitting_alert_reports_failing_writes(self) -> None:
        member = {"group": "etcd-warden-membership", "severity": "warning", "member_id": "ab"}
        quorum = {"group": "etcd-warden-membership", "severity": "critical"}
        backup = {"group": "etcd-warden-backups", "severity": "critical"}
        self.assertTrue(is_reported([member], {0xAB}, is_outage=False))
        self.assertFalse(is_reported([member, quorum], {0xAB, 0xCD}, is_outage=False))
        self.assertTrue(is_reported([quorum], {0xAB}, is_outage=True))
        self.assertFalse(is_reported([member, backup], {0xAB}, is_outage=True))

    def test_an_alert_about_one_member_reports_another_only_with_its_diagnosis(self) -> None:
        text = "Diagnosis: m4 (10.0.0.4:2379) is slower than m1. m5 (10.0.0.5:2379) is down."
        alert = {"severity": "critical", "member_id": "ab", "description": text}
        self.assertTrue(is_mentioned([alert], "m5"))
        self.assertFalse(is_mentioned([alert], "m1"))
        self.assertFalse(is_mentioned([alert | {"severity": "info"}], "m5"))

    def test_only_a_member_that_was_removed_on_advice_needs_no_alert(self) -> None:
        removed, refused, dropped = members = Mock(), Mock(), Mock()
        removed.name, refused.name, dropped.name = "m1", "m2", "m3"
        world = Mock(report=Mock(step=2))
        world.typed = {("member remove m1", 2), ("member remove m2", 2), ("member remove m3", 1)}
        world.cluster.listed.return_value = {refused: {}}
        self.assertEqual({removed}, find_removed_on_advice(world, set(members)))
        world.witness.is_writing.return_value = False
        self.assertEqual(set(), find_removed_on_advice(world, set(members)))

    def test_only_the_waiting_times_of_the_shipped_rules_change(self) -> None:
        self.assertEqual(alerting.shorten("  for: 1h30m\n"), "  for: 180s\n")
        for name in alerting.RULE_FILES:
            rules = (ROOT / "alerts" / name).read_text()
            pairs = zip(rules.splitlines(), alerting.shorten(rules).splitlines(), strict=True)
            for shipped, used in pairs:
                self.assertEqual(shipped != used, shipped.lstrip().startswith("for:"), shipped)


class CommandTest(unittest.TestCase):
    def test_a_preview_must_agree_with_its_run(self) -> None:
        def refusal(text: str) -> Result:
            return Result(1, "", f"etcd-warden: using a file\netcd-warden: {text}\n")

        start, rebuild = (Result(0, json.dumps({"way": way}), "") for way in ("start", "rebuild"))
        self.assertIsNone(describe_disagreement(start, start))
        self.assertIsNone(describe_disagreement(refusal("5 s behind"), refusal("7 s behind")))
        self.assertIn("rebuild", describe_disagreement(start, rebuild))
        self.assertIn("no room", describe_disagreement(start, refusal("no room")))
        self.assertIn("no room", describe_disagreement(refusal("no room"), start))
        self.assertIn("no key", describe_disagreement(refusal("no room"), refusal("no key")))

        unforced = Result(0, json.dumps({"needs_force": True}), "")
        self.assertIsNone(describe_disagreement(unforced, refusal("--force")))
        self.assertIsNotNone(describe_disagreement(unforced, refusal("no room")))
        self.assertIsNotNone(describe_disagreement(unforced, Result(0, "", "")))
        self.assertIsNotNone(describe_disagreement(start, refusal("--force")))

    def test_advice_is_found_unless_it_has_a_blank(self) -> None:
        text = "run `sudo etcd-warden backup take`, or `etcd-warden member replace NAME`"
        self.assertEqual(find_advice(text), [["backup", "take"]])

    def test_advice_must_run_and_lead_on(self) -> None:
        words, hint = ["recover", "--undo"], "hint: run `etcd-warden recover --undo`"
        self.assertIsNone(describe_dead_end(words, Result(0, "", "")))
        self.assertIsNone(describe_dead_end(words, Result(1, "", "hint: `etcd-warden status`")))
        self.assertIn("recommends itself", describe_dead_end(words, Result(1, "", hint)))
        self.assertIn("no answer", describe_dead_end(words, Result(-9, "", "")))
        self.assertIsNone(describe_dead_end(words, Result(2, "", "hint: --config.file")))
        for error in ("hint: --help", "etcd-warden: not ours: recover\n"):
            self.assertIn("not a valid", describe_dead_end(words, Result(2, "", error)))

    def test_one_additional_warning_is_acceptable(self) -> None:
        warning, critical = ([{"alertname": "A", "severity": s}] for s in ("warning", "critical"))
        for right in ([], [warning], [critical], [warning, critical], [critical, warning]):
            self.assertIsNone(describe_excess(right))
        for wrong in ([critical, critical], [warning, critical, warning]):
            self.assertIn(f"{len(wrong)} notifications", describe_excess(wrong))


class OutcomeTest(unittest.TestCase):
    KNOWN = KnownFault("hung", "watch", "a hung disk is ok", "ok", "calls m. ok", ["during:hang"])
    VIOLATION = Violation("ok", "status calls m1 ok", ["during:hang"])

    def failures(self, report: Report, strict: bool = False) -> list[str]:
        return Outcome(Plan.choose(1), report, [self.KNOWN], strict).failures()

    def test_a_known_fault_fails_only_with_strict(self) -> None:
        self.assertEqual(self.failures(Report(violations=[self.VIOLATION])), [])
        self.assertIn("[known: hung]", self.failures(Report(violations=[self.VIOLATION]), True)[0])

    def test_a_known_fault_hides_no_other(self) -> None:
        for other in (
            Violation("alert", "status calls m1 ok", ["during:hang"]),
            Violation("ok", "health calls the cluster ok", ["during:hang"]),
            Violation("ok", "status calls m1 ok", ["after:hang", "during:hang-up"]),
        ):
            self.assertEqual(len(self.failures(Report(violations=[self.VIOLATION, other]))), 1)

    def test_a_seed_that_checked_nothing_fails(self) -> None:
        report = Report(not_checked=["no daemon answers"])
        self.assertEqual(self.failures(report), ["nothing was checked"])

    def test_a_failure_prints_the_seed_the_installation_and_the_steps(self) -> None:
        plan = Plan.choose(1)
        text = str(Outcome(plan, Report(error="etcd did not start"), []))
        for part in ("--seed 1", "etcd did not start", plan.installation, *plan.steps):
            self.assertIn(str(part), text)

    def test_every_known_fault_has_a_valid_condition(self) -> None:
        for fault in known.load():
            for pattern in (fault.evidence, *fault.when):
                self.assertIsNone(re.search(pattern, ""), f"{fault.name} matches everything")

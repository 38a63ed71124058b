"""The judge of the seeded faults must tell right notifications from wrong ones."""

import json
import unittest

from lab import ROOT
from long.incidents.verdicts import Verdict, judge

ELECTIONS = "etcd cluster prod has frequent leader elections"
AT_RISK = "member m3 (10.77.0.13:2379) of etcd cluster prod is at risk"


def _judge(kind: str, *texts: tuple[str, str], failed: int = 1, **labels: str) -> Verdict:
    """The fault is on m3. Each text is a summary with its description."""
    writes = {"failed": failed, "p90": 0.01}
    members = {
        f"m{n}": {"aliases": [f"10.77.0.1{n}"], "before": writes, "during": writes} for n in "123"
    }
    labels |= {"alertname": "Etcd", "severity": "warning"}
    alert = {"time": 1, "labels": labels, "is_brief": False}
    alerts = [alert | {"annotations": {"summary": one, "description": two}} for one, two in texts]
    seed = {"seed": 1, "kind": kind, "strength": 1, "member": "m3", "role": "follower", "began": 0}
    return judge(seed | {"members": members, "alerts": alerts})


class VerdictsTest(unittest.TestCase):
    def test_label_subject_and_advice_blame(self) -> None:
        leader = "m1 lost leadership. First step: check the member that keeps losing leadership."
        for text, labels in (
            ((ELECTIONS, ""), {"member": "m1"}),
            (("member 10.77.0.11 is slow to reach m3", ""), {}),
            ((ELECTIONS, "First step: check the disk of m2."), {}),
            ((ELECTIONS, leader), {}),
        ):
            with self.subTest(text):
                self.assertTrue(_judge("flapping-link", text, **labels).blames)

    def test_failing_follower_may_be_the_subject_if_the_leader_is_named(self) -> None:
        summary = "m1 cannot serve reads"
        traced = (summary, "A read timed out, probably because its leader m3 has slow round trips.")
        self.assertFalse(_judge("packet-loss", traced, member="m1").blames)
        self.assertTrue(_judge("packet-loss", traced, failed=0, member="m1").blames)
        self.assertTrue(_judge("packet-loss", (summary, "A read timed out."), member="m1").blames)

    def test_unusual_facts_neither_blame_nor_state_causes(self) -> None:
        text = "Unusual: m1 uses 0.9 CPU cores; m3 had 5 outages. First step: check m3's network."
        verdict = _judge("flapping-link", (ELECTIONS, text))
        self.assertEqual((verdict.blames, verdict.false_causes), (set(), set()))
        self.assertEqual(verdict.fact, "m3 had 5 outages")

    def test_fact_must_be_about_the_member_and_not_advice(self) -> None:
        for text in ("Unusual: m1 uses much CPU; m3 restarted.", "First step: check its CPU."):
            with self.subTest(text):
                self.assertIsNone(_judge("cpu-starvation", (AT_RISK, text)).fact)

    def test_candidates_are_false_only_without_the_true_cause(self) -> None:
        text = (AT_RISK, "The cause is its CPU or the network.")
        self.assertFalse(_judge("delayed-link", text).false_causes)
        self.assertTrue(_judge("slow-disk", text).false_causes)

    def test_a_link_that_is_down_is_a_network_fault(self) -> None:
        text = (AT_RISK, "m3 is unhealthy: its link to m2 is down.")
        self.assertFalse(_judge("flapping-link", text).false_causes)
        self.assertTrue(_judge("kill", text).false_causes)

    def test_the_reason_for_a_lost_connection_fits_both_of_its_causes(self) -> None:
        """etcd also drops the connection to a peer if the link is merely saturated."""
        causes = json.loads((ROOT / "alerts" / "diagnosis.json").read_text())["causes"]
        text = (f"{AT_RISK}: {causes['link_cut']['words']}", "")
        for kind in ("thin-link", "partition"):
            with self.subTest(kind):
                self.assertFalse(_judge(kind, text).false_causes)

    def test_silence_counts_only_if_clients_felt_the_fault(self) -> None:
        self.assertTrue(_judge("kill").is_counted)
        self.assertFalse(_judge("kill", failed=0).is_counted)

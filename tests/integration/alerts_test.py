#!/usr/bin/env -S python3 -B
"""The shipped rules, boards and example for Alertmanager, with the series of real clusters."""

import time
import unittest
from contextlib import ExitStack

from harness.estate import PATIENCE, Estate
from harness.expressions import check_expressions
from harness.monitoring import AS_SHIPPED
from harness.requested import jobs_of, wait_for_end
from harness.support import THOROUGH, LabTest

from lab.waiting import wait_until
from lab.web import get_json

QUIET_SECONDS = 900 if THOROUGH else 60
SUBQUERY_STEP = 15


class Quiet(LabTest):
    def test_healthy_clusters_under_load_raise_no_alert(self) -> None:
        estate = Estate(self.state.path, AS_SHIPPED)
        estate.start(self.enterContext(ExitStack()))
        time.sleep(QUIET_SECONDS)
        self.assertTrue(estate.prometheus.alerts("Watchdog"), "the rules are not evaluated")
        evaluations = f'count_over_time(ALERTS{{alertname!="Watchdog"}}[{QUIET_SECONDS}s])'
        # An alert may be pending for one evaluation.
        noisy = [
            each.labels
            for each in estate.prometheus.query(evaluations)
            if each.value > 1 or each.labels["alertstate"] == "firing"
        ]
        self.assertEqual([], noisy)


class Trouble(LabTest):
    estate: Estate
    begun: float

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.begun = time.time()
        cls.estate = Estate(cls.state.path)
        cls.estate.start(cls.enterClassContext(ExitStack()))
        cls.estate.bring_trouble()

    def test_every_expression_finds_its_series(self) -> None:
        self.estate.end_incident()  # The board shows the duration of ended incidents only.
        # A subquery has no data before its first step, which a fast host may not have reached yet.
        time.sleep(SUBQUERY_STEP)
        faults = check_expressions(self.estate.prometheus, self.state / "rules", self.begun)
        self.assertEqual([], faults, "\n".join(faults))

    def test_a_full_database_has_one_alert_with_the_first_step(self) -> None:
        def find_alerts() -> dict[str, dict[str, str]]:
            alerts = get_json(f"{self.estate.alertmanager.url}/api/v2/alerts")
            return {each["labels"]["alertname"]: each["annotations"] for each in alerts}

        wait_until(lambda: "EtcdAlarmNoSpace" in find_alerts(), PATIENCE, "the alert arrives")
        alerts = find_alerts()
        step = "etcd-warden defragment --dry-run --cluster staging"
        self.assertIn(step, alerts["EtcdAlarmNoSpace"]["description"])
        self.assertEqual(set(), {"EtcdQuotaCritical", "EtcdQuotaHigh"} & alerts.keys())

    def test_a_lost_member_leads_to_a_backup(self) -> None:
        warden = self.estate.warden
        jobs = wait_until(lambda: jobs_of(warden, "EtcdMemberUnreachable"), PATIENCE, "a job")
        self.assertEqual("succeeded", wait_for_end(warden, jobs[0]["id"])["state"])


if __name__ == "__main__":
    unittest.main()

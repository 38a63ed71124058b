#!/usr/bin/env -S python3 -B
"""Who is notified after the files from `init` are added to an existing monitoring stack."""

import subprocess
import time
import unittest

from harness.stack import StackTest

from lab.waiting import LabError, wait_until
from lab.web import get_json

# Like the rule in etcd's mixin, it takes targets that differ only in `instance` for one cluster.
STOCK_ALERT = "etcdInsufficientMembers"
OWN_RULES = [
    {"alert": "Watchdog", "expr": "vector(1)", "labels": {"severity": "none"}},
    {"alert": "DiskFull", "expr": "vector(1)"},
    {"alert": "SlowQueries", "expr": "vector(1)", "labels": {"team": "dba"}},
    {
        "alert": "Failover",
        "expr": "vector(1)",
        "labels": {"backup": "true", "etcd_cluster": "prod"},
    },
    {
        "alert": STOCK_ALERT,
        "expr": 'avg without (instance) (up{job=~".*etcd.*"}) <= 0.5',
        "for": "6s",
        "labels": {"severity": "critical"},
    },
]


class ExistingStack(StackTest):
    def keep_running(self, seconds):
        """Gives an unwanted notification time to arrive."""
        self.await_query(f'timestamp(ALERTS{{alertname="Watchdog"}}) > {time.time() + seconds}')

    def await_backup(self, alert):
        def is_taken():
            return any(each["trigger"].get("alertname") == alert for each in daemon.backups())

        daemon = self.daemons[0]
        wait_until(is_taken, 120, f"{alert} takes a backup", [daemon], interval=1)

    def test_own_alerts_and_routes_behave_as_before(self):
        # A member that dies during a scrape is reported as unreachable until the lost quorum is
        # confirmed, 30 s later. Only the shipped `for` keeps that from paging as well.
        self.install(rule_speedup=1)
        config = self.prometheus_config()
        self.write("own.yml", {"groups": [{"name": "own", "rules": OWN_RULES}]})
        config["rule_files"].append("own.yml")
        members = [{"targets": [url.removeprefix("http://") for url in self.cluster.endpoints]}]
        config["scrape_configs"].append({"job_name": "etcd", "static_configs": members})
        self.start_prometheus(config)
        self.await_query("etcdwarden_webhook_last_heartbeat_timestamp_seconds > 0")
        self.await_backup("Failover")

        self.cluster.members[2].kill()
        self.await_delivery("EtcdMemberUnreachable")
        self.keep_running(10)
        self.assertEqual([], self.delivered(severity="critical"))

        self.lose_quorum()
        self.await_delivery("EtcdQuorumLost")
        self.await_delivery(STOCK_ALERT)
        self.keep_running(40)  # past the `for` of a critical EtcdMemberUnreachable
        pages = [("dba", "EtcdQuorumLost"), ("on-call", STOCK_ALERT)]
        self.assertEqual(pages, self.delivered(severity="critical"))
        down = ", ".join(member.name for member in self.cluster.members[1:])
        self.assertIn(f"lost its quorum: connections fail ({down})", "\n".join(self.inbox.texts))
        # Our Watchdog has the same labels, so Alertmanager merges the two.
        others = {each for each in self.delivered() if not each[1].lower().startswith("etcd")}
        expected = {
            ("dead-mans-switch", "Watchdog"),
            ("on-call", "DiskFull"),
            ("dba", "SlowQueries"),
            ("on-call", "Failover"),
        }
        self.assertEqual(expected, others)

    def test_three_daemons_page_once_even_if_they_restart(self):
        # The daemons need real time to restart, so the rules must wait as long as shipped.
        self.install(daemons=3, rule_speedup=1)
        self.start_prometheus()
        self.lose_quorum()
        self.await_delivery("EtcdQuorumLost")
        self.await_backup("EtcdQuorumLost")
        self.await_query('etcdwarden_problem{alert="EtcdQuorumLost", confirmed="true"}')
        for daemon in self.daemons:
            daemon.kill()
        self.await_query("absent(etcdwarden_up)")
        self.keep_running(6)
        for daemon in self.daemons:
            daemon.start()
        self.await_query("count(etcdwarden_up) == 3")
        self.keep_running(60)
        self.assertEqual([], self.delivered("resolved", severity="critical"))

        for member in self.cluster.members[1:]:
            member.start()
        self.await_delivery("EtcdQuorumLost", "resolved")
        self.assertEqual([("dba", "EtcdQuorumLost")], self.delivered(severity="critical"))

    def test_one_silence_covers_a_planned_shutdown(self):
        self.install()
        self.start_prometheus()
        self.keep_running(6)
        url = self.alertmanager.url
        silence = ["silence", "add", "etcd_cluster=prod", "--comment=shutdown", "--author=test"]
        subprocess.run(["amtool", f"--alertmanager.url={url}", *silence], check=True)
        self.cluster.stop()
        # If a scrape still reaches the last member, the outage stays a lost quorum, to page once.
        outage = "EtcdClusterUnreachable|EtcdQuorumLost"
        self.await_query(f'ALERTS{{alertname=~"{outage}", alertstate="firing"}}')
        self.daemons[0].stop()
        self.await_query('ALERTS{alertname="EtcdWardenDown", alertstate="firing"}')
        self.keep_running(30)
        silenced = get_json(f"{url}/api/v2/alerts?active=false")
        self.assertIn("EtcdWardenDown", [each["labels"]["alertname"] for each in silenced])
        self.await_delivery("Watchdog")
        self.assertEqual([("dead-mans-switch", "Watchdog")], self.delivered())

    def test_a_full_database_pages_despite_the_label_limit(self):
        self.install(etcd_flags=["--quota-backend-bytes=2000000"])
        self.start_prometheus()
        with self.assertRaisesRegex(LabError, "database space exceeded"):
            for number in range(100):
                self.cluster.etcdctl("put", f"/filler/{number}", "x" * 100_000)
        self.await_delivery("EtcdAlarmNoSpace")
        self.assertIn(("dba", "EtcdAlarmNoSpace"), self.delivered(severity="critical"))
        self.assertRegex("\n".join(self.inbox.texts), r"Diagnosis: .* NOSPACE alarm on \w+")


if __name__ == "__main__":
    unittest.main()

#!/usr/bin/env -S python3 -B
"""Quorum loss pages with each rule engine, and none of the rules fails."""

import unittest

from harness.stack import INTERVAL, StackTest
from harness.support import ROOT

from lab import ports
from lab.process import Process
from lab.waiting import wait_until
from lab.web import get_json


def binaries_of(server):
    directory = ROOT / "build" / "servers" / server / "usr" / "bin"
    if not directory.exists():
        raise unittest.SkipTest(f"the engine is not here: run deploy/unpack-servers {server}")
    return directory


class RuleEngines(StackTest):
    def assert_pages(self, engine_url):
        """Needs the shipped `for`, or a member that dies during a scrape would page as well."""
        self.await_delivery("Watchdog")
        self.lose_quorum()
        self.await_delivery("EtcdQuorumLost")
        self.assertEqual([("dba", "EtcdQuorumLost")], self.delivered(severity="critical"))
        for text in self.inbox.texts:
            self.assertNotRegex(text, r"<no value>|<nil>|%!|\{\{|error expanding")
        groups = get_json(f"{engine_url}/api/v1/rules")["data"]["groups"]
        rules = [rule for group in groups for rule in group["rules"]]
        self.assertTrue(rules)
        self.assertEqual([], [(r["name"], r["lastError"]) for r in rules if r.get("lastError")])

    def check_prometheus(self, binary):
        self.install(rule_speedup=1)
        self.start_prometheus(binary=binary)
        self.assert_pages(self.prometheus.url)

    def start_server(self, binary, *flags):
        address = f"127.0.0.1:{ports.claim(1)[0]}"
        argv = [binary, f"-httpListenAddr={address}", "-memory.allowedBytes=300MB", *flags]
        self.enterContext(Process(binary.name, argv, self.files / f"{binary.name}.log"))
        return f"http://{address}"

    def check_vmalert(self, binaries):
        self.install(rule_speedup=1)
        storage = self.start_server(
            binaries / "victoria-metrics",
            f"-promscrape.config={self.write('scrape.yml', self.prometheus_config())}",
            "-promscrape.config.strictParse=false",
            f"-storageDataPath={self.files / 'metrics'}",
        )
        query = f"{storage}/api/v1/query?query=etcdwarden_up"
        wait_until(lambda: get_json(query)["data"]["result"], 120, "the first scrape", interval=1)
        vmalert = self.start_server(
            binaries / "vmalert",
            f"-rule={self.files}/*.rules.yml",
            f"-evaluationInterval={INTERVAL}",
            f"-notifier.url={self.alertmanager.url}",
            "-external.url=http://127.0.0.1",
            *(f"-{role}.url={storage}" for role in ("datasource", "remoteWrite", "remoteRead")),
        )
        self.assert_pages(vmalert)

    def test_packaged_prometheus(self):
        self.check_prometheus("prometheus")

    def test_newest_prometheus(self):
        self.check_prometheus(binaries_of("newest-engines") / "prometheus")

    def test_packaged_vmalert(self):
        self.check_vmalert(binaries_of("vmalert"))

    def test_newest_vmalert(self):
        self.check_vmalert(binaries_of("newest-engines"))


if __name__ == "__main__":
    unittest.main()

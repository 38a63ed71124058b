#!/usr/bin/env -S python3 -B
"""The configuration changes while the daemon runs and is scraped all the time."""

import contextlib
import http.client
import signal
import threading
import time
import unittest
from typing import Any, Self

from harness.support import LabTest, cluster_section, write_config

from lab.exposition import Page
from lab.loopback import EtcdCluster, Warden
from lab.waiting import wait_until
from lab.web import request

PASSWORD = "correct horse"


class Scraping(threading.Thread):
    """Scrapes without a pause until its context ends; a scrape that disappoints is kept."""

    def __init__(self, warden: Warden, always_up: str) -> None:
        super().__init__()
        self.warden = warden
        self.always_up = always_up
        self.scrapes = 0
        self.complaints: list[str] = []
        self._enough = threading.Event()

    def run(self) -> None:
        while not self._enough.is_set():
            answer = self.warden.scrape(5)
            if answer.status != 200:
                self.complaints.append(f"{answer.status} {answer.text[:200]}")
            elif Page(answer.text).value("up", etcd_cluster=self.always_up) != 1:
                self.complaints.append(f"{self.always_up} is not up")
            self.scrapes += 1

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._enough.set()
        self.join()


class ReloadTest(LabTest):
    """A cluster that asks for a password and stays, and one that comes and goes."""

    staying: EtcdCluster
    passing: EtcdCluster

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.staying = cls.start_cluster("staying", size=1)
        cls.passing = cls.start_cluster("passing", size=1, is_old=False)  # not a clone
        cls.staying.etcdctl("user", "add", f"root:{PASSWORD}")
        cls.staying.etcdctl("user", "grant-role", "root", "root")
        cls.staying.etcdctl("auth", "enable")
        cls.staying.user = f"root:{PASSWORD}"
        (cls.state / "password").write_text(PASSWORD)

    def write(self, *names: str) -> None:
        sections: dict[str, dict[str, Any]] = {
            "staying": cluster_section(
                self.staying,
                "staying",
                auth={"username": "root", "password_file": "password"},
                backup={"directory": "backups"},
            ),
            "passing": cluster_section(self.passing, "passing"),
        }
        write_config(self.state / "warden.yaml", [sections[name] for name in names])

    def last_reload(self, warden: Warden) -> tuple[float, float]:
        page = Page(request(f"{warden.url}/metrics?collect[]=self").text)
        return (
            page.value("exporter_config_last_reload_successful"),
            page.value("exporter_config_last_reload_success_timestamp_seconds"),
        )

    def hang_up(self, warden: Warden) -> None:
        """Sends SIGHUP and waits until the reload has succeeded or failed."""
        before = self.last_reload(warden)
        warden.signal(signal.SIGHUP)
        wait_until(lambda: self.last_reload(warden) != before, 10, "the reload ends", [warden])

    def test_clusters_come_and_go_between_two_scrapes(self) -> None:
        self.write("staying")
        warden = self.start_warden(self.state / "warden.yaml")
        refreshes = "auth_token_refreshes_total"
        wait_until(lambda: warden.page().value(refreshes), 30, "the daemon logs in")
        first = warden.page()
        self.assertEqual(1, first.value("up", etcd_cluster="staying"))
        self.assertEqual(1, first.value("exporter_config_last_reload_successful"))
        pid = warden.pid
        with Scraping(warden, "staying") as scraping:
            self.write("staying", "passing")
            self.hang_up(warden)
            page = warden.page()
            self.assert_page_is_clean(page)
            self.assertEqual(1, page.value("up", etcd_cluster="passing"))

            (self.state / "warden.yaml").write_text("clusters: [{name: staying}, {name: 'a b'}]")
            self.hang_up(warden)
            page = warden.page()
            self.assertEqual(1, page.value("up", etcd_cluster="passing"))
            self.assertEqual(0, page.value("exporter_config_last_reload_successful"))
            refused = request(f"{warden.url}/-/reload", "POST", b"")
            self.assertEqual(500, refused.status)
            self.assertRegex(refused.text, r"(?s)clusters\[0\].*\n.*clusters\[1\]")

            self.write("staying")
            done = request(f"{warden.url}/-/reload", "POST", b"")
            self.assertEqual(200, done.status, done.text)
            self.hang_up(warden)
            last = warden.page()
            scraped = scraping.scrapes
            wait_until(lambda: scraping.scrapes > scraped + 1, 10, "two more scrapes", [warden])
        self.assertEqual([], scraping.complaints)
        self.assertNotIn('etcd_cluster="passing"', last.text)
        self.assertEqual(1, last.value("exporter_config_last_reload_successful"))
        self.assertEqual(
            first.value(refreshes, etcd_cluster="staying"),
            last.value(refreshes, etcd_cluster="staying"),
        )
        self.assertEqual(pid, warden.pid)
        self.assertTrue(warden.running)
        self.assertNotIn("etcd_endpoint=", warden.log_text())

    def test_a_reload_that_waits_does_not_delay_the_end(self) -> None:
        config = self.state / "waits.yaml"

        def rename(name: str) -> None:
            write_config(config, [cluster_section(self.passing, name)])

        rename("first")
        warden = self.serve(config)
        self.passing.members[0].pause()
        self.addCleanup(self.passing.members[0].resume)

        def scrape() -> None:
            # The end of the process cuts it off.
            with contextlib.suppress(OSError, http.client.HTTPException):
                warden.scrape()

        scraping = threading.Thread(target=scrape)
        scraping.start()
        self.addCleanup(scraping.join)
        own_page = f"{warden.url}/metrics?collect[]=self"
        wait_until(
            lambda: Page(request(own_page).text).value("exporter_scrapes_in_flight"),
            30,
            "the scrape has begun",
        )
        rename("second")
        self.hang_up(warden)
        second = self.last_reload(warden)
        rename("third")
        warden.signal(signal.SIGHUP)
        time.sleep(0.5)
        self.assertEqual(second, self.last_reload(warden), "the other one waits for the scrape")
        warden.signal(signal.SIGTERM)
        self.assertEqual(0, warden.wait(5))


if __name__ == "__main__":
    unittest.main()

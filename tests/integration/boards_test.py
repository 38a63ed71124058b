#!/usr/bin/env -S python3 -B
"""What the dashboards show for a healthy cluster and during an incident.

`Panels` evaluates the Grafana and Perses files. `Pictures` renders them with Perses in a real
browser, and saves screenshots beside the tests' other files, below integration/boards_test/.
"""

import functools
import http.server
import json
import re
import shutil
import threading
import unittest
from contextlib import ExitStack
from dataclasses import dataclass
from typing import ClassVar
from urllib.parse import urlencode

from harness.browser import Browser, Page
from harness.estate import PATIENCE, Estate
from harness.load import Client, Load
from harness.panels import NO_DATA, view_dashboards
from harness.stack import StackTest
from harness.support import ROOT

# isort: split
from lab.monitoring import Prometheus
from lab.waiting import LabError, wait_until

QUOTA = 32 << 20
# What panels say about a new cluster that `init` has set up without a destination. Each pattern
# must match one of the panel's texts.
HEALTHY = {
    "fleet/Clusters": [r"Backup age: [\d.]+ s", "Overdue: no"],
    "cluster/Healthy members": ["3 of 3"],
    "cluster/Time until full": ["ample space"],
    "cluster/Backup age": [r"[\d.]+ s"],
    "cluster/Backup status": ["on time"],
    "cluster/Incidents": ["no alert: ok"],
    "cluster/Data consistency": ["quorum matches"],
    "cluster/Last consistency check": [r"[\d.]+ s"],
    "cluster/Days until a certificate expires": ["no TLS"],
    "cluster/Round trip between peers, p99": ["etcd-1 to etcd-2", "etcd-3 to etcd-1"],
    "cluster/Request latency": ["etcd-1 test read"],
    "cluster/Failed RPCs": ["none"],
    "backups/Results": ["succeeded"],
    "backups/Failures by stage": ["none"],
    "backups/Stage duration": ["stream", "verify"],
    "backups/Copies failing": ["no destination"],
    "backups/Failing destinations": ["no destination: not configured"],
    "backups/Off-site copy lag": ["no destination"],
    "backups/Segments pending upload": ["no destination"],
}
BUSY = HEALTHY | {
    "backups/Results": ["succeeded|idle"],  # the first backup may be five minutes old by now
    "cluster/Disk latency": ["etcd-1 fsync", "etcd-1 commit"],
    "cluster/WAL fsync, p99": ["etcd-1"],
    "cluster/Written bytes by resource": ["other"],
    "cluster/Deletions per second": ["other"],
}
# The same after the follower {lost} was killed.
INCIDENT = {
    "fleet/No fault tolerance": ["1"],
    "cluster/Alerts firing": ["[1-9]"],
    "cluster/Healthy members": ["2 of 3"],
    "cluster/Quorum read": ["ok"],
    "cluster/Incidents": ["EtcdMemberUnreachable {lost} warning: firing"],
    "cluster/Findings": [r"{lost} \w+: warning"],
    "cluster/Members": ["Healthy: no", "Healthy: yes"],
    "cluster/State": ["{lost}: unreachable"],
    "cluster/Endpoints": ["{lost}: down"],
    "cluster/Failed RPCs": ["{lost} connect"],
    "cluster/Peer send failures": [r"etcd-\d to {lost}"],
    "cluster/Backup status": ["on time"],
    "exporter/Failed calls": ["prod connect"],
}
RED_IN_INCIDENT = {"cluster/Members", "cluster/State", "cluster/Endpoints"}
# The text of a fallback series, which must not appear next to real ones.
FALLBACK = re.compile(r"none|idle|no .*")
MEMBER_ID_OR_URL = re.compile(r"\b[0-9a-f]{13,16}\b|https?://")

PAGE = ROOT / "build" / "board-tools" / "page"
WIDTH, HEIGHT = 1600, 3800  # all of the longest board
BOARDS = ("fleet", "cluster", "backups", "exporter")
WITH_CLOSED_ROWS = ("cluster", "exporter")
ALL_ROWS = (*BOARDS, *(f"{name}-closed-rows" for name in WITH_CLOSED_ROWS))
# Colours of dashboards/perses/panels.libsonnet, as a browser names them.
COLORS = {
    "rgb(86, 166, 75)": "green",
    "rgb(255, 120, 10)": "orange",
    "rgb(224, 47, 68)": "red",
    "rgb(142, 142, 142)": "grey",
}
# The tiles that are neither green nor grey while there is trouble, by board.
TROUBLE = {
    "fleet": {
        "Alerts firing": "orange",
        "No fault tolerance": "orange",
        "Alarms": "red",
        "Highest quota usage": "red",
        "Backups overdue": "red",
    },
    "cluster": {"Alerts firing": "orange", "Healthy members": "orange"},
    "backups": {"Alerts firing": "orange", "Overdue": "red", "Failed drills": "orange"},
    "exporter": {},
}
# Each panel: its title, its text, the colour of a tile's value, and whether anything was drawn.
PANELS = """[...document.querySelectorAll('[data-testid=panel]')].map((panel) => {
  const value = panel.querySelector('.MuiTypography-h3');
  return {
    title: panel.querySelector('header h2, header').innerText.trim(),
    text: panel.innerText,
    color: value && getComputedStyle(value).color,
    fault: panel.querySelector('[role=alert]')?.innerText ?? '',
    drawn: !!(value || panel.querySelector('canvas, svg.chart, tbody tr')),
  };
})"""
LOADED = """document.querySelector('[data-testid=panel]')
  && !document.querySelector('.MuiSkeleton-root, .MuiLinearProgress-root, .MuiCircularProgress-root')"""
BOTTOM = """Math.ceil(Math.max(
  ...[...document.querySelectorAll('[data-testid=panel]')].map((panel) => panel.getBoundingClientRect().bottom)))"""


@dataclass(frozen=True)
class Panel:
    title: str
    text: str
    color: str | None  # of a tile's value
    fault: str
    drawn: bool


class Silent(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_: object) -> None:
        pass


class InitTest(StackTest):
    """One cluster with etcd's default metrics, and the files from `init`."""

    def start_stack(self) -> None:
        self.install(etcd_flags=[f"--quota-backend-bytes={QUOTA}"])
        # As on a new installation, the first backup ends before the first scrape.
        wait_until(self.daemons[0].backups, PATIENCE, "the first backup", self.daemons)
        self.start_prometheus()

    def start_clients(self) -> None:
        """A burst that fills 6% of the quota, and then a light load."""
        client = Client(self.cluster, self.cluster.members[0])
        self.addCleanup(client.close)
        lease = client.grant_lease(600)
        for number in range(20):
            client.write(f"burst/{number}", bytes(100_000), lease if number == 0 else "0")
        client.revoke_lease(lease)
        self.enterContext(Load(self.cluster, per_second=6))

    def kill_follower(self) -> str:
        member = self.cluster.follower()
        member.kill()
        self.await_query('ALERTS{alertname="EtcdMemberUnreachable", alertstate="firing"}')
        return member.name


class Panels(InitTest):
    def find_errors(self, product: str, expected: dict[str, list[str]], red: set[str]) -> list[str]:
        views = view_dashboards(self.prometheus, product)
        errors = [f"{name} is missing" for name in (expected.keys() | red) - views.keys()]
        for name, view in views.items():
            texts = sorted(view.texts)
            if NO_DATA in texts:
                errors.append(f"{name} is empty")
            if ("red" in view.colors) != (name in red):
                errors.append(f"{name} has the colors {view.colors}: {texts}")
            if any(not text or MEMBER_ID_OR_URL.search(text) for text in texts):
                errors.append(f"{name} lacks a member name: {texts}")
            if len(texts) > 1 and any(FALLBACK.fullmatch(text) for text in texts):
                errors.append(f"{name} contradicts itself: {texts}")
            errors += [
                f"{name} shows {texts}, not {pattern}"
                for pattern in expected.get(name, [])
                if not any(re.fullmatch(pattern, text) for text in texts)
            ]
        return [f"{product}: {error}" for error in errors]

    def await_panels(self, what: str, expected: dict[str, list[str]], red: set[str]) -> None:
        """Rates need a few scrapes, so the panels may take some time to become right."""

        def are_right() -> bool:
            for_grafana = self.find_errors("grafana", expected, red)
            if errors := for_grafana + self.find_errors("perses", expected, red):
                raise LabError("\n".join(errors))
            return True

        with self.subTest(what):
            wait_until(are_right, PATIENCE / 2, f"all panels are right {what}", interval=3)

    def test_every_panel_is_right_when_idle_under_load_and_in_an_incident(self) -> None:
        self.start_stack()
        self.await_query("increase(etcd_network_peer_round_trip_time_seconds_count[1m]) > 0")
        self.await_panels("when idle", HEALTHY, set())
        self.start_clients()
        self.await_query("rate(etcdwarden_archive_changes_total{operation='delete'}[1m])")
        self.await_panels("under load", BUSY, set())
        lost = self.kill_follower()
        expected = {name: [each.format(lost=lost) for each in INCIDENT[name]] for name in INCIDENT}
        self.await_panels("in an incident", expected, RED_IN_INCIDENT)


class Pictures(InitTest):
    prometheus: Prometheus
    browser: ClassVar[Browser]
    site: ClassVar[str]

    @classmethod
    def setUpClass(cls) -> None:
        if not PAGE.exists():
            raise unittest.SkipTest("Perses is not here: tests/checks/dashboards/tools/build makes it")
        super().setUpClass()
        cls.browser = cls.enterClassContext(Browser(cls.state / "browser"))
        cls.site = cls._serve()

    @classmethod
    def _serve(cls) -> str:
        """Perses' page, the boards, and boards of the rows that are closed at first."""
        directory = cls.state / "site"
        shutil.copytree(PAGE, directory)
        for name in BOARDS:
            text = (ROOT / "dashboards" / "perses" / f"etcd-warden-{name}.json").read_text()
            (directory / f"{name}.json").write_text(text)
        for name in WITH_CLOSED_ROWS:
            board = json.loads((directory / f"{name}.json").read_text())
            rows = [
                row
                for row in board["spec"]["layouts"]
                if not row["spec"]["display"]["collapse"]["open"]
            ]
            for row in rows:
                row["spec"]["display"]["collapse"]["open"] = True
            board["spec"]["layouts"] = rows
            (directory / f"{name}-closed-rows.json").write_text(json.dumps(board))
        handler = functools.partial(Silent, directory=str(directory))
        server = cls.enterClassContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        cls.addClassCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def draw(self, page: Page, name: str) -> dict[str, Panel]:
        """Every panel of the board by its title, once all of them have their answers."""
        query = urlencode(
            {
                "board": f"{name}.json",
                "prometheus": self.prometheus.url,
                "start": "5m",
                "refresh": "0s",
                "var-cluster": "prod" if name.startswith("cluster") else "$__all",
            }
        )
        page.resize(WIDTH, HEIGHT)  # Perses asks for what can be seen
        page.goto(f"{self.site}/?{query}")
        # A page that draws many panels has no time for questions.
        wait_until(lambda: page.evaluate(LOADED), PATIENCE, f"{name} is drawn")
        page.resize(WIDTH, page.evaluate(BOTTOM) + 20)
        found = [Panel(**panel) for panel in page.evaluate(PANELS)]
        self.assertEqual([], [panel for panel in found if panel.fault], name)
        return {panel.title: panel for panel in found}

    def draw_until(self, name: str, colors: dict[str, str], picture: str) -> None:
        """Draws the board until the tiles that are neither green nor grey have these colours, and
        no panel is empty: the last values that Perses asks for are some seconds old."""
        page = self.browser.open()
        troubled: dict[str, str] = {}
        empty: set[str] = set()

        def as_expected() -> bool:
            panels = self.draw(page, name).values()
            troubled.clear()
            empty.clear()
            empty.update(panel.title for panel in panels if not panel.drawn)
            for panel in panels:
                color = COLORS[panel.color] if panel.color else "grey"
                if color not in ("green", "grey"):
                    troubled[panel.title] = color
            return troubled == colors and not empty

        try:
            wait_until(as_expected, PATIENCE, f"{name} has the colours {colors}", interval=1)
        except Exception as error:
            error.add_note(f"the colours are {troubled}; empty: {sorted(empty)}")
            raise
        finally:
            page.screenshot(self.state / "pictures" / f"{picture}-{name}.png", whole=False)

    def test_a_cluster_that_init_has_set_up(self) -> None:
        self.start_stack()
        for name in ALL_ROWS:
            self.draw_until(name, {}, "init-calm")
        self.start_clients()
        self.kill_follower()
        colors = {"Alerts firing": "orange", "Healthy members": "orange"}
        self.draw_until("cluster", colors, "init-trouble")
        self.draw_until("cluster-closed-rows", {}, "init-trouble")

    def test_an_incident_shows_on_every_board_that_it_concerns(self) -> None:
        estate = Estate(self.state.path)
        estate.start(self.enterContext(ExitStack()))
        self.prometheus = estate.prometheus
        for name in ALL_ROWS:
            self.draw_until(name, {}, "calm")
        estate.bring_trouble()
        for name in BOARDS:
            self.draw_until(name, TROUBLE[name], "trouble")


if __name__ == "__main__":
    unittest.main()

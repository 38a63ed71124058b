"""Three stories for CI, which together have every event. `tests/run --timelines` plays more."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import runner, sandbox
from long.timelines.plot import Event, Plot
from long.timelines.scenario import TimelineScenario

PLOTS = [Plot.choose(seed) for seed in (19, 21, 111)]


class Timelines(unittest.TestCase):
    def test_the_seeds_cover_every_event(self) -> None:
        self.assertEqual(set(Event), {event for plot in PLOTS for event in plot.events})
        self.assertEqual({False, True}, {plot.is_kubernetes for plot in PLOTS})

    def test_commands_restore_the_state_that_was_meant(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        with ThreadPoolExecutor(len(PLOTS)) as pool:
            outcomes = list(pool.map(runner.play, map(TimelineScenario, PLOTS)))
        for outcome in outcomes:
            with self.subTest(outcome.scenario.title):
                if outcome.report.not_checked:
                    self.skipTest(outcome.report.not_checked[0])
                self.assertFalse(outcome.failures(), str(outcome))

"""The fixed seeds of the default run, all at once."""

import unittest

from lab import known, runner
from long.campaign.plan import Plan

SEEDS = (19, 70, 96)


class SeedsTest(unittest.TestCase):
    def test_every_claim_holds_or_is_a_known_fault(self) -> None:
        plans = [Plan.choose(seed) for seed in SEEDS]
        runner.check_all(self, plans, len(plans), known.load())

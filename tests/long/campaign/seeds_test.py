"""The fixed seeds of the default run, all at once."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from lab import known, programs, runner, sandbox
from long.campaign.plan import Plan

SEEDS = (430, 871, 1628)


class SeedsTest(unittest.TestCase):
    def test_every_claim_holds_or_is_a_known_fault(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        self.assertEqual(programs.missing_tools(), [], "run deploy/dependencies")
        plans = [Plan.choose(seed) for seed in SEEDS]
        with ThreadPoolExecutor(len(plans)) as pool:
            runs = {
                plan: pool.submit(runner.play, plan, runner.default_binary(), known.load())
                for plan in plans
                if not programs.missing_server(plan.installation)
            }
        for plan in plans:
            with self.subTest(seed=plan.seed):
                if plan not in runs:
                    self.skipTest(programs.missing_server(plan.installation))
                outcome = runs[plan].result()
                print(f"\n{outcome}", flush=True)
                self.assertEqual(outcome.failures(), [])

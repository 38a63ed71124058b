"""The seed alone chooses the plan, and the seeds together reach every choice."""

import os
import subprocess
import sys
import unittest
from unittest import mock

from lab import ROOT, faults
from lab.faults.destinations import DestinationFull
from lab.installation import VERSIONS
from lab.installers import INSTALLERS
from long.campaign import plan
from long.campaign.actions import ACTIONS, ClusterRestore
from long.campaign.plan import Plan

PLANS = [Plan.choose(seed) for seed in range(300)]
STEPS = [step for each in PLANS for step in each.steps]


class PlanTest(unittest.TestCase):
    def test_another_process_chooses_the_same_plans(self) -> None:
        seeds = [f"--seed={seed}" for seed in range(40)]
        expected = "".join(f"seed {each.seed}\n{each}\n" for each in PLANS[:40])
        for hash_seed in ("1", "2"):
            shown = subprocess.check_output(
                [sys.executable, "-B", "-m", "long.campaign.main", "--show", *seeds],
                cwd=ROOT / "tests",
                env=os.environ | {"PYTHONHASHSEED": hash_seed},
                text=True,
            )
            self.assertEqual(shown, expected)

    def test_seeds_differ(self) -> None:
        self.assertEqual(len({str(each) for each in PLANS}), len(PLANS))

    def test_every_option_of_the_installation_is_chosen(self) -> None:
        tags = set().union(*(each.installation.tags() for each in PLANS))
        flags = ("tls", "auth", "encrypted", "is_old", "is_tuned")
        expected = {f"{name}={value}" for name in flags for value in ("true", "false")}
        expected |= {f"version={version}" for version in VERSIONS}
        expected |= {"members=1", "members=3", "members=5", "wardens=1", "wardens=2"}
        expected |= {"runs_as=service", "runs_as=image", "destination=s3", "destination=directory"}
        expected |= {"runs_as=apart", *(f"installer={name}" for name in INSTALLERS)}
        self.assertEqual(expected - tags, set())

    def test_every_fault_is_chosen_also_with_others_and_during_a_command(self) -> None:
        together = {type(each) for step in STEPS if len(step.faults) > 1 for each in step.faults}
        late = {type(step.interruption.fault) for step in STEPS if step.interruption}
        alone = {type(step.faults[0]) for step in STEPS if step.faults and not step.action}
        self.assertEqual(together, {each for each in faults.FAULTS if not each.forks_history})
        self.assertEqual(alone, set(faults.FAULTS))
        self.assertGreater(len(late), len(faults.FAULTS) * 0.7)
        self.assertIn(type(None), late)

    def test_every_action_is_chosen(self) -> None:
        self.assertEqual({type(step.action) for step in STEPS if step.action}, set(ACTIONS))

    def test_a_quorum_keeps_its_data(self) -> None:
        for each in PLANS:
            for step in each.steps:
                damaged = sum(fault.damages_member for fault in step.all_faults())
                self.assertLessEqual(damaged, each.installation.members // 2, step)

    def test_a_cluster_is_restored_without_faults_of_members(self) -> None:
        for step in STEPS:
            if isinstance(step.action, ClusterRestore):
                self.assertFalse(any(each.affects_members for each in step.faults), step)

    def test_a_fault_that_loses_writes_has_its_step_alone(self) -> None:
        for step in STEPS:
            if any(each.forks_history for each in step.all_faults()):
                self.assertEqual((len(step.all_faults()), step.action), (1, None), step)

    def test_most_clusters_are_old(self) -> None:
        self.assertGreater(sum(each.installation.is_old for each in PLANS), len(PLANS) * 0.75)

    def test_every_plan_ends_with_the_recovery(self) -> None:
        self.assertTrue(all(each.steps[-1].awaits_recovery for each in PLANS))

    def test_a_new_fault_changes_only_the_steps_that_have_it(self) -> None:
        new = DestinationFull
        with mock.patch.object(plan, "FAULTS", [each for each in faults.FAULTS if each is not new]):
            before = [step for seed in range(100) for step in Plan.choose(seed).steps]
        for old_step, step in zip(before, STEPS, strict=False):
            if new() not in step.all_faults():
                self.assertEqual(step, old_step)

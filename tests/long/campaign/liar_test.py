"""The campaign against real servers and a wrapper of etcd-warden that makes false claims."""

import shutil
import tempfile
import unittest
from pathlib import Path

from lab import runner, sandbox
from lab.faults.members import MemberKilled
from lab.installation import Installation
from long.campaign.plan import Plan
from long.campaign.step import Step

# `health` always succeeds, and every restore of a time silently goes back to revision 3.
LIAR = """#!/bin/bash
real=/run/lab/programs/etcd-warden/real
[[ $1 != health ]] || exit 0
if [[ "$1 $2" == "restore plan" ]]; then
  set -- "${@/--at-time=*/--at-revision=3}"
fi
exec -a etcd-warden "$real" "$@"
"""


class LiarTest(unittest.TestCase):
    def test_lies_about_health_and_restores_are_found(self) -> None:
        if not sandbox.is_possible():
            self.skipTest(sandbox.NEEDS_ROOT)
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        directory.chmod(0o755)
        shutil.copy(runner.default_binary(), directory / "real")
        liar = directory / "etcd-warden"
        liar.write_text(LIAR)
        liar.chmod(0o755)
        steps = (Step(awaits_recovery=True), Step(faults=(MemberKilled(0),)))
        outcome = runner.play(
            Plan(0, Installation(members=1, is_old=False), steps), liar, keep=True
        )
        self.addCleanup(shutil.rmtree, outcome.logs)
        failures = "\n".join(outcome.failures())
        self.assertIn("health calls the cluster ok despite m1", failures, outcome)
        self.assertIn("the plan has an older state, revision 3", failures, outcome)

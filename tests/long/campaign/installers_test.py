"""After `init` on a healthy node of each installer, etcd-warden is silent."""

import unittest

from lab import known, runner
from lab.installation import Installation
from lab.installers import INSTALLERS
from long.campaign.plan import Plan


class InstallersTest(unittest.TestCase):
    def test_health_is_silent(self) -> None:
        installations = [
            Installation(version=each.versions[-1], installer=name, tls=each.tls[-1])
            for name, each in INSTALLERS.items()
        ]
        runner.check_all(self, [Plan(0, each, ()) for each in installations], 4, known.load())

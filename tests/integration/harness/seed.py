"""The seed of the tests that choose at random. It is fixed, so that a run can be repeated."""

import os

SEED = int(os.environ.get("WARDEN_SEED", "1"))

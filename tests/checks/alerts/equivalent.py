"""Changes to the rules that change nothing that can be reported, and why not."""

from mutations import Mutant

NO_SUCH_TIME = "a time of one second after 1970 is none either"
NO_VALUE = "only whether there is a series counts"
# By the rule, and how the description of the change begins.
REASONS: dict[tuple[str, str], str] = {
    ("EtcdBackupTooOld", "0 -> 1"): NO_SUCH_TIME,
    ("EtcdBackupUnknown", "max -> min"): NO_VALUE,
    ("EtcdClusterNotWatched", "max -> min"): NO_VALUE,
    ("EtcdMetricsMissing", "max -> min"): NO_VALUE,
    ("EtcdProposalsFailing", "> -> >="): "what increase() says is hardly a whole number",
    ("EtcdWardenHeartbeatMissing", "0 -> 1"): NO_SUCH_TIME,
    ("EtcdWardenOutdated", "max -> min"): NO_VALUE,
    ("Watchdog", "1 -> "): NO_VALUE,
}


def reason_why_nothing_changes(mutant: Mutant) -> str | None:
    for (name, change), reason in REASONS.items():
        if mutant.name == name and mutant.change.startswith(change):
            return reason
    return None

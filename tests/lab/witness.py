"""The client that writes through every member and logs what etcd acknowledged."""

import threading
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from random import Random

from lab.attempts import NOTICE_TIME, Attempt, was_blocked, was_writable
from lab.cluster import Cluster, Member
from lab.gateway import TIMEOUT, EtcdClient, EtcdError
from lab.history import Acknowledgement, Change, Delete, History, Put, State, describe_difference
from lab.sandbox import LOGS
from lab.waiting import LabError, wait_until

WRITES_PER_SECOND = 5  # of all members together
SHORT_TTL, LONG_TTL = 5, 30 * 86400
STEADY_TIME = 3.0
LIMIT = 60
# The witness keeps changing the keys with these prefixes.
BUSY_PREFIXES = (b"/plain/", b"/pair/", b"/short/", b"/long/", b"/large/")
# One value that never changes, so that faults can find it in files.
LEDGER = Put(b"/ledger", b"ledger-of-the-witness;" * 400)


def describe_restored(gateway: EtcdClient, expected: State, revision: int) -> str | None:
    """How the keys that a restored etcd has at this revision differ from the log."""
    try:
        return describe_difference(expected, gateway.state(revision))
    except EtcdError as error:
        if "has been compacted" not in str(error):
            raise
    # The restore has raised the revision, so only the present can be read.
    durable = [
        {key: record for key, record in state.items() if not key.startswith(b"/short/")}
        for state in (expected, gateway.state(0))
    ]
    return describe_difference(*durable)


class Witness:
    def __init__(self, cluster: Cluster, seed: int, rate: float = WRITES_PER_SECOND) -> None:
        self._cluster = cluster
        self._rate = rate
        self._seed = seed
        self.histories = [History()]
        self.leases: dict[int, int] = {}  # the granted seconds by id
        self.attempts: dict[Member, list[Attempt]] = {member: [] for member in cluster.members}
        self._gateways = {member: member.connect() for member in cluster.members}
        self._sent: list[Sequence[Change]] = []  # the transactions, also those without an answer
        self._locks = {each: threading.Lock() for each in [*cluster.members, None]}
        self._log = (LOGS / "witness.log").open("a", buffering=1)

    def start(self) -> None:
        gateway = self._cluster.members[0].connect()
        revision = gateway.revision()
        state = gateway.state(revision)
        self.histories = [History(base=revision, origin=revision, origin_state=state)]
        leased = {record.lease for record in state.values()} - {0}
        self.leases = {lease: gateway.lease_ttl(lease) for lease in leased}
        self.write(gateway, [LEDGER])
        for member in self._cluster.members:
            threading.Thread(target=self._keep_writing, args=[member], daemon=True).start()
        threading.Thread(target=self._keep_filling_gaps, daemon=True).start()

    @property
    def history(self) -> History:
        return self.histories[-1]

    def history_at(self, moment: float) -> History:
        return [each for each in self.histories if each.begins <= moment][-1]

    def write(
        self, gateway: EtcdClient, changes: Sequence[Change], timeout: float = TIMEOUT
    ) -> None:
        """Writes one revision: a single put as it is, and everything else as a transaction."""
        sent = time.time()
        if len(changes) == 1 and isinstance(changes[0], Put):
            response = gateway.put(changes[0], timeout)
        else:
            self._sent.append(changes)
            response = gateway.txn(changes, timeout)
            results = [each.get("response_delete_range") for each in response["responses"]]
            if all(each is not None and "deleted" not in each for each in results):
                return  # nothing was deleted, so there is no new revision
        done = Acknowledgement(int(response["header"]["revision"]), sent, time.time())
        self.history.acknowledge(done, changes)
        first = f"{type(changes[0]).__name__} {changes[0].key.decode()}"
        self._log.write(
            f"{done.answered:.3f} revision {done.revision}: {first} of {len(changes)}\n"
        )

    def write_with_lease(self, gateway: EtcdClient, key: bytes, seconds: int) -> None:
        lease = int(gateway.call("lease/grant", TTL=seconds)["ID"])
        self.leases[lease] = seconds
        self.write(gateway, [Put(key, b"leased", lease)])

    def _keep_writing(self, member: Member) -> None:
        random = Random(f"{self._seed}/{member.name}")
        gateway = self._gateways[member]
        while True:
            with self._locks[member]:
                sent, error = time.time(), None
                try:
                    self.write(gateway, [self._random_put(random)])
                except EtcdError as failure:
                    error = str(failure)
                    self._log.write(f"{time.time():.3f} {member.name} failed: {error}\n")
                self.attempts[member].append(Attempt(sent, time.time(), error))
                if not error:
                    with suppress(EtcdError):
                        self._write_something_else(gateway, random)
            time.sleep(len(self.attempts) / self._rate)

    @staticmethod
    def _random_put(random: Random) -> Put:
        return Put(b"/plain/%d" % random.randrange(50), random.randbytes(random.randrange(40)))

    def _write_something_else(self, gateway: EtcdClient, random: Random) -> None:
        chance, number = random.random(), random.randrange(1000)
        if chance < 0.1:
            deleted = Delete(self._random_put(random).key)
            pair = [Put(b"/pair/%d/%d" % (number % 5, side), b"%d" % number) for side in (0, 1)]
            self.write(gateway, [*pair, deleted])
        elif chance < 0.14:
            self.write_with_lease(gateway, b"/short/%d" % number, SHORT_TTL)
        elif chance < 0.16:
            self.write_with_lease(gateway, b"/long/%d" % number, LONG_TTL)
        elif chance < 0.165:
            self.write(gateway, [Put(b"/large/%d" % (number % 2), random.randbytes(200_000))])

    def _keep_filling_gaps(self) -> None:
        """Asks etcd for the revisions that were not acknowledged to the witness.

        These are writes that timed out, leases that expired, and the writes of etcd-warden.
        """
        while True:
            history, newest = self.history, self.history.newest
            time.sleep(2)  # most gaps are writes whose answers are on their way
            with self._locks[None], suppress(EtcdError):
                if history is self.history:
                    # Leases also expire while no write succeeds.
                    self._fill_gaps(
                        newest if history.newest > newest else self.connect().revision()
                    )

    def _fill_gaps(self, until: int) -> None:
        if gaps := self.history.gaps(until):
            for revision, changes in self.connect().changes(gaps[0], gaps[-1]).items():
                self.history.changes.setdefault(revision, changes)

    def state(self, history: History, revision: int) -> State:
        """Raises UnknownStateError if the log has a gap that etcd cannot fill any more."""
        if history is self.history:
            with suppress(EtcdError):
                self._fill_gaps(revision)
        return history.state(revision)

    def fill_gaps_from_keys(self, present: State, until: int) -> None:
        """Takes the unacknowledged revisions from the keys of a cluster that has no history."""
        for gap in self.history.gaps(until):
            puts = [Put(k, v.value, v.lease) for k, v in present.items() if v.mod_revision == gap]
            sent = [list(each) for each in self._sent if puts and set(puts) <= set(each)]
            self.history.changes[gap] = sent[-1] if sent else list(puts)

    def connect(self) -> EtcdClient:
        """Connects to the undamaged member that acknowledged a write most recently."""

        def last_success(member: Member) -> float:
            return max((each.ended for each in self.attempts[member] if not each.error), default=0)

        undamaged = [member for member in self.attempts if not member.is_damaged]
        return max(undamaged, key=last_success).connect()

    def compact(self) -> None:
        revision = self.history.newest
        with suppress(EtcdError):
            self._fill_gaps(revision)
        try:
            self.connect().compact(revision)
        except EtcdError as error:
            if "has been compacted" not in str(error):
                raise

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Stops the writes for a restore of the cluster. Call `fork` before they continue."""
        with ExitStack() as stack:
            for lock in self._locks.values():
                stack.enter_context(lock)
            with suppress(EtcdError):
                self._fill_gaps(self.connect().revision())
            yield
            for gateway in self._gateways.values():
                gateway.reset()

    def fork(self, history: History, revision: int) -> None:
        self.histories.append(history.fork(revision, time.time()))
        self._log.write(f"{time.time():.3f} the cluster is restored to revision {revision}\n")

    def blocked(self, first: float, last: float) -> set[Member]:
        self._await_attempts(last)
        return {each for each, log in self.attempts.items() if was_blocked(log, first, last)}

    def writable(self, first: float, last: float) -> set[Member]:
        self._await_attempts(last)
        return {each for each, log in self.attempts.items() if was_writable(log, first, last)}

    def _await_attempts(self, since: float) -> None:
        wait_until(
            lambda: all(log and log[-1].sent >= since for log in self.attempts.values()),
            LIMIT,
            "the witness tries every member",
        )

    def wrote_since(self, since: float) -> set[Member]:
        return {
            member
            for member, log in self.attempts.items()
            if any(each.sent >= since and not each.error for each in log)
        }

    def await_writes(self, members: set[Member], limit: float = LIMIT) -> set[Member]:
        """Waits for a new write through each member. Returns the members that took none."""
        since = time.time()
        with suppress(LabError):
            wait_until(lambda: members <= self.wrote_since(since), limit, "writes succeed")
        return members - self.wrote_since(since)

    def settle(self, since: float) -> set[Member]:
        """Waits until each member takes all writes or none. Returns those that take all."""

        def is_writable(log: list[Attempt]) -> bool:
            first = log[-1].sent - STEADY_TIME
            return first >= since and was_writable(log, first, log[-1].sent)

        def is_steady() -> bool:
            writable = {each for each, log in self.attempts.items() if is_writable(log)}
            return writable | self.blocked_lately() == set(self.attempts)

        self._await_attempts(since)
        with suppress(LabError):  # a member can alternate for as long as a fault lasts
            wait_until(is_steady, 2 * NOTICE_TIME, "the members are steady")
        return {each for each, log in self.attempts.items() if is_writable(log)}

    def is_writing(self) -> bool:
        """Whether a write has succeeded in the last seconds."""
        return bool(self.wrote_since(time.time() - STEADY_TIME))

    def blocked_lately(self) -> set[Member]:
        logs = self.attempts.items()
        return {each for each, log in logs if was_blocked(log, log[-1].sent, log[-1].sent)}

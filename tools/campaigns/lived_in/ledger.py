"""What the applications have acknowledged, and the judge of what they hold. No IO."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

ACCOUNTS = 20
OPENING_BALANCE = 1000


class Transfer(NamedTuple):
    number: int
    source: int
    target: int
    amount: int


def transfer(number: int) -> Transfer:
    """The transfer that the client makes under this number."""
    return Transfer(number, number % ACCOUNTS, (number * 7 + 3) % ACCOUNTS, number % 97 + 1)


@dataclass(frozen=True)
class Books:
    """The database at one instant."""

    transfers: Sequence[Transfer]
    balances: Mapping[int, int]
    # How often the seed Job has run.
    seedings: int = 1
    # What PostgreSQL and its amcheck report about the tables.
    damage: Sequence[str] = ()


@dataclass
class Ledger:
    """Each entry has the time of its acknowledgement, by the cluster's clock.

    A request that got no answer is not in here. It may have taken effect or not.
    """

    transfers: dict[int, float] = field(default_factory=dict)
    # The time and the digest of each file.
    files: dict[str, tuple[float, str]] = field(default_factory=dict)
    # The operator's keys, oldest first.
    keys: list[tuple[float, str]] = field(default_factory=list)
    serial: str = ""

    def until(self, instant: float) -> "Ledger":
        """A copy with what was owed at that instant. Another thread may add transfers meanwhile."""
        return Ledger(
            {number: time for number, time in self.transfers.copy().items() if time <= instant},
            {name: entry for name, entry in self.files.items() if entry[0] <= instant},
            [entry for entry in self.keys if entry[0] <= instant], self.serial)

    def judge_books(self, books: Books) -> Iterator[str]:
        """Yields a sentence for each loss, as the other judges do."""
        numbers = {row.number for row in books.transfers}
        if lost := self.transfers.keys() - numbers:
            yield (f"{len(lost)} of {len(self.transfers)} acknowledged transfers are gone:"
                   f" {some(lost)}")
        if len(numbers) < len(books.transfers):
            yield f"{len(books.transfers) - len(numbers)} transfers are there twice"
        if altered := [row.number for row in books.transfers if row != transfer(row.number)]:
            yield f"transfers are not as they were sent: {some(altered)}"
        sums = dict.fromkeys(range(ACCOUNTS), OPENING_BALANCE)
        for row in map(transfer, numbers):
            sums[row.source] -= row.amount
            sums[row.target] += row.amount
        if wrong := {account for account, _ in sums.items() ^ books.balances.items()}:
            yield f"the balances of accounts disagree with the transfers: {some(wrong)}"
        if books.seedings != 1:
            yield f"the seed Job has run {books.seedings} times"
        for message in books.damage:
            yield f"the database is damaged: {message}"

    def judge_files(self, digests: Mapping[str, str]) -> Iterator[str]:
        if lost := self.files.keys() - digests.keys():
            yield f"{len(lost)} of {len(self.files)} files are gone: {some(lost)}"
        if altered := [name for name, (_, digest) in self.files.items()
                       if digests.get(name, digest) != digest]:
            yield f"files have other contents: {some(altered)}"

    def judge_keyring(self, serial: str, key: str) -> Iterator[str]:
        if serial != self.serial:
            yield f"the Keyring's status has the serial number {serial}, not {self.serial}"
        issued = [text for _, text in self.keys]
        if issued and key != issued[-1]:
            yield "the operator's key was replaced by " + (
                "an older one" if key in issued else "an unknown one")


def some(items: Collection[int] | Collection[str]) -> str:
    names = [str(item) for item in sorted(items)]
    return ", ".join(names if len(names) <= 4 else [*names[:2], "...", names[-1]])


@dataclass(frozen=True)
class Verdict:
    # What the applications no longer have. Waiting cannot mend these.
    losses: Sequence[str] = ()
    # The requests that fail although they are allowed.
    outages: Sequence[str] = ()
    # The clients that are served although they are denied.
    breaches: Sequence[str] = ()

    @property
    def faults(self) -> list[str]:
        return [*self.losses, *self.outages, *self.breaches]

    def __add__(self, other: "Verdict") -> "Verdict":
        return Verdict([*self.losses, *other.losses], [*self.outages, *other.outages],
                       [*self.breaches, *other.breaches])


def disagreements(truth: Verdict, failed_checks: Sequence[str],
                  findings: Sequence[str]) -> list[str]:
    """Where `martlet status` and `martlet why` contradict the applications."""
    if not truth.faults:
        return [*(f"all works, but `status` fails: {text}" for text in failed_checks),
                *(f"all works, but `why` finds: {text}" for text in findings)]
    if truth.outages and not findings:
        return [f"`why` finds nothing, but {truth.outages[0]}"]
    return []

"""The rounds that a seed of the undo campaign stands for. No IO."""

import random
from dataclasses import dataclass
from typing import Literal

User = Literal["editor", "administrator"]
# What the applications do between the point to which a rewind returns and the mistake.
Event = Literal["switchover", "lag", "renewal"]
Way = Literal["rewind", "pruning rewind", "cluster rewind", "change", "object"]


@dataclass(frozen=True)
class Mistake:
    # It runs in the namespace `shop`. CHART stands for the chart's folder.
    command: str
    # The object whose name takes all of it back, if there is one.
    target: str | None = None
    needs_administrator: bool = False


# These leave the database running, so that it goes on acknowledging rows until the undo.
SLIPS = (
    Mistake("kubectl delete configmap settings", "configmap/settings"),
    Mistake("kubectl delete secret logins", "secret/logins"),
    Mistake("kubectl delete service web", "service/web"),
    Mistake("kubectl set selector service web app=wbe", "service/web"),
    Mistake("kubectl scale deployment web --replicas=0", "deployment/web"),
    Mistake("kubectl annotate ingress web nginx.ingress.kubernetes.io/auth-type-"
            " nginx.ingress.kubernetes.io/auth-secret-", "ingress/web"),
    Mistake("kubectl delete networkpolicies --all"),
    Mistake("helm upgrade web CHART --reuse-values --set database=staging"),
)
# These delete claims.
WRECKS = (
    Mistake("helm uninstall web"),
    Mistake("kubectl delete deployment/web pvc/files"),
    Mistake("kubectl delete statefulsets,pvc -l app=db", "statefulset/db"),
    Mistake("kubectl delete statefulsets,deployments,pvc --all"),
    Mistake("kubectl delete pvc --all --wait=false"),
    Mistake("kubectl delete namespace shop", "namespace/shop", needs_administrator=True),
)
# These take away what a program has recorded, or make it give up its lock.
LAPSES = (
    Mistake("kubectl delete keyring main", "keyring/main"),
    Mistake("kubectl delete crd keyrings.shop.test", "crd/keyrings.shop.test",
            needs_administrator=True),
    Mistake("kubectl delete job/seed cronjob/visit"),
    Mistake("kubectl delete service db", "service/db"),
    Mistake("kubectl scale statefulset db --replicas=0", "statefulset/db"),
)


@dataclass(frozen=True)
class Round:
    events: tuple[Event, ...]
    mistake: Mistake
    # Whether the next step comes before the mistake's pods and volumes are gone.
    is_hasty: bool
    # The days for which the cluster is off between the mistake and the undo.
    days: int
    undoer: User
    way: Way

    @property
    def culprit(self) -> User:
        return "administrator" if self.mistake.needs_administrator else "editor"

    def __str__(self) -> str:
        return ", ".join([
            *self.events, f"`{self.mistake.command}`", *(["no wait"] if self.is_hasty else []),
            *([f"a stop of {self.days} days"] if self.days else []),
            f"undo by the {self.undoer} ({self.way})"])


def generate(seed: int) -> list[Round]:
    """A round for each group of mistakes. Every plan has a rewind across a switchover while the
    replica lags, a stop of days, and undos by both users that are within their rights."""
    rng = random.Random(f"undo {seed}")
    users: list[User] = ["editor", "administrator"]
    undoers = rng.sample([*users, rng.choice(users)], 3)
    stopped = rng.choice([SLIPS, WRECKS, WRECKS, LAPSES])
    rounds = []
    for group, undoer in zip((SLIPS, WRECKS, LAPSES), undoers, strict=True):
        mistake = rng.choice([one for one in group
                              if undoer == "administrator" or not one.needs_administrator])
        odds: dict[Event, float] = {"switchover": 0.2, "lag": 0.5, "renewal": 0.5}
        events = tuple(event for event in odds if group is SLIPS or rng.random() < odds[event])
        ways: list[Way] = [] if mistake.needs_administrator else ["rewind", "pruning rewind"]
        if undoer == "administrator":
            ways.append("cluster rewind")
        if group is not SLIPS:
            ways.append("change")
            if mistake.target:
                ways.append("object")
        rounds.append(Round(events, mistake, rng.random() < 0.25,
                            rng.randint(2, 9) if group is stopped else 0, undoer, rng.choice(ways)))
    rng.shuffle(rounds)
    return rounds


@dataclass(frozen=True)
class Overlap:
    """Two Helm upgrades run at once, and that of `web` is undone."""

    # The release whose upgrade begins first.
    first: str
    undoer: User

    def __str__(self) -> str:
        return f"two Helm upgrades at once, {self.first} first, undo by the {self.undoer} (change)"


def overlap(seed: int) -> Overlap:
    """The round that follows those of `generate`."""
    return Overlap("album" if seed % 2 else "web", "administrator" if seed // 2 % 2 else "editor")

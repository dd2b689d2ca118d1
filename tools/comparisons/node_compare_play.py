"""Plays many seeds of node-compare at once. A seed takes its next step as soon as its pods
have settled and agree. The agents restart when every seed in play is waiting for that."""

import json
import time
from collections import Counter, deque
from dataclasses import dataclass

from node_compare_explained import ABANDONED, EXCUSES, differences
from node_compare_inputs import add_login
from node_compare_pods import RIGHT_LOGINS, WRONG_LOGINS, Scenario
from node_compare_site import BASE, Site
from node_compare_steps import REMOVAL, Attempt
from node_compare_summary import Summary

# Load slows pods down, but something keeps changing. Longer than any retry period of an agent.
STALL_SECONDS = 90
STEP_SECONDS_MAX = 900


@dataclass
class Options:
    attempts: int
    at_once: int
    # How long settled pods may differ, in the first attempt. Each later one waits that much longer.
    patience: float
    is_verbose: bool


class Play:
    def __init__(self, site: Site, seed: int, number: int, options: Options) -> None:
        self.seed, self.options = seed, options
        self.attempt = Attempt(site, Scenario(seed), number)
        self.steps = self.attempt.steps()
        self.has_differed = False
        # A later step would repeat these.
        self.reported: set[str] = set()
        self.excused: set[str] = set()
        self.seen: list[Summary] = []
        self.is_over = False
        self.changed = time.monotonic()
        self.advance()

    def advance(self) -> None:
        self.begun = self.changed = time.monotonic()
        self.name, self.condition = next(self.steps)

    def look(self, last_change: float) -> None:
        """`last_change` is that of any seed."""
        if self.condition is None:
            return
        twins, now = self.attempt.twins, time.monotonic()
        late = [twin.side for twin in twins if not (self.condition(twin) and twin.is_settled())]
        is_stuck = now - max(last_change, self.changed) > STALL_SECONDS
        versions: list[Summary] = [{"status": twin.pod["status"]} for twin in twins]
        if late and not is_stuck and now - self.begun < STEP_SECONDS_MAX:
            if versions != self.seen:
                self.seen, self.changed = versions, now
            return
        if self.name == REMOVAL and not late:
            self.is_over = True
            return
        if self.attempt.has_parted and not late:
            self.advance()
            return
        if (latest := [twin.summary() for twin in twins]) != self.seen:
            self.seen, self.changed = latest, now
        found, used = differences(latest[0], latest[1], self.attempt.theirs.lacks_earlier_run,
                                  self.attempt.past)
        found = [one for one in found if one.key not in self.reported]
        if found and not late and now - self.changed < self.options.patience * self.attempt.number:
            return
        self.excused |= set(used)
        self.attempt.has_parted = ABANDONED in used
        self.reported |= {one.key for one in found}
        lines = [f"the pod of {side} did not settle" for side in late] or list(map(str, found))
        lines += [f"{twin.side}: {json.dumps(twin.pod['status'])}" for twin in twins if late]
        if lines:
            self.has_differed = True
            print(f"seed {self.seed}, attempt {self.attempt.number}, after {self.name}:", *lines,
                  sep="\n  ", flush=True)
        if self.options.is_verbose:
            print(f"seed {self.seed} after {self.name}:", *(
                f"  {twin.side}: {json.dumps(twin.pod['status'])}" for twin in twins), sep="\n")
        if late:
            self.attempt.abandon()
            self.is_over = True
        else:
            self.advance()


def prepare(site: Site) -> None:
    """What the pods of all seeds refer to."""
    for form in RIGHT_LOGINS + WRONG_LOGINS:
        add_login(site, form, form)
    site.send("POST", BASE + "/secrets",
              {"metadata": {"name": "words"}, "stringData": {"w": "fig"}})
    site.send("POST", BASE + "/serviceaccounts", {"metadata": {"name": "cook"}})
    site.send("POST", "/apis/node.k8s.io/v1/runtimeclasses", {
        "metadata": {"name": "plain"}, "handler": "runc",
        "overhead": {"podFixed": {"cpu": "5m", "memory": "8Mi"}}})


def play(site: Site, seeds: list[int], options: Options) -> int:
    """Returns the number of seeds that differ in every attempt."""
    prepare(site)
    waiting = deque((seed, 1) for seed in seeds)
    plays: list[Play] = []
    excused: Counter[str] = Counter()
    failed, repeated, last_change = 0, [], time.monotonic()
    while waiting or plays:
        if site.failure:
            raise RuntimeError(f"a watch failed: {site.failure!r}")
        if waiting and len(plays) < options.at_once:
            plays.append(Play(site, *waiting.popleft(), options))
            continue
        if all(one.condition is None for one in plays):
            with site.agents_away():
                for one in plays:
                    one.attempt.while_away(one.seen[0])
            for one in plays:
                one.advance()
        # The containers' files announce nothing. Changes that come close together are taken as one.
        site.changed.wait(1)
        time.sleep(0.2)
        site.changed.clear()
        last_change = max(last_change, *(one.changed for one in plays))
        for one in list(plays):
            one.look(last_change)
            if not one.is_over:
                continue
            plays.remove(one)
            number = one.attempt.number
            if len(seeds) > options.at_once:
                verdict = "differs" if one.has_differed else "agrees"
                print(f"seed {one.seed} {verdict} in attempt {number}", flush=True)
            if not one.has_differed:
                excused.update(one.excused)
                repeated += [one.seed] * (number > 1)
                continue
            if number < options.attempts:
                waiting.appendleft((one.seed, number + 1))
            else:
                failed += 1
    for name in *(excuse.name for excuse in EXCUSES), ABANDONED:
        print(f"excused in {excused[name]} seeds: {name}")
    print(f"{len(seeds) - failed - len(repeated)} seeds agreed at once")
    for seed in sorted(repeated):
        print(f"retried: seed {seed} agreed only on a retry")
    return failed

"""Plays the scenarios of tools/comparisons/controller-compare side by side.

A run takes its next step when both control planes are quiet, have no timer running for it, and
agree. No verdict depends on speed: a run differs only if that is still so after a long silence.
Upstream's controllers race with their own caches, so a run that differs is played again.
"""

import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from controller_compare_explained import explanation
from controller_compare_nodes import Nodes
from controller_compare_planes import Plane
from controller_compare_scenarios import Scenario
from controller_compare_site import SHARED, Site
from controller_compare_summary import WORKLOADS, summarize
from controller_compare_waits import waits

# Longer than the second for which upstream's Job controller collects changes.
QUIET_SECONDS = 2.5
PATIENCE_SECONDS = 35
TIMER_PATIENCE_SECONDS = 180


class Run:
    """One attempt at one seed."""

    def __init__(self, seed: int, attempt: int, nodes: list[Nodes]) -> None:
        self.seed, self.attempt = seed, attempt
        self.scenario = Scenario(seed)
        self.sites = [Site(one, f"seed-{seed}-{attempt}") for one in nodes]
        self.taken = 0
        self.refusal: str | None = None
        self.stepped = time.monotonic()
        # Both sides' summaries when their controllers were last woken.
        self.poked: list[dict[str, Any]] | None = None
        self.resynced: dict[str, Any] | None = None
        # The reasons for the differences so far, by key.
        self.explained: dict[str, str] = {}

    def step(self) -> None:
        try:
            for site in self.sites:
                self.scenario.steps[self.taken].act(site)
        except RuntimeError as error:
            self.refusal = str(error)
        self.taken += 1
        self.stepped, self.poked, self.resynced = time.monotonic(), None, None

    def poke(self, summaries: list[dict[str, Any]]) -> bool:
        """Neither side learns that a quota has room again, and upstream's budgets do not learn of
        a new replica count. Returns whether the controllers had to be woken."""
        scenario = self.scenario
        if not (scenario.has_quota or scenario.has_budget) or summaries == self.poked:
            return False
        self.poked = summaries
        self.sites[0].poke("poddisruptionbudgets")
        for site in self.sites if scenario.has_quota else []:
            site.poke(*WORKLOADS[1:])
        return True

    def judge(self, verbose: bool) -> list[str] | None:
        """Returns the differences, or None if it is too early to tell."""
        if self.refusal:
            return [self.refusal]
        states = [(site, site.objects()) for site in self.sites]
        upstream = states[0][1]
        theirs, ours = summaries = [{**summarize(found), "answers": list(site.answers)}
                                    for site, found in states]
        if self.poke(summaries):
            return None
        timers = [f"{site.plane.name} still waits for {cause}"
                  for site, found in states for cause in waits(found, site.nodes)]
        # An event outlasts the state that explained it.
        earlier = {key: why for key, why in self.explained.items() if key.startswith("events: ")}
        reasons = {key: explanation(key, upstream, theirs.get(key), ours.get(key))
                   or earlier.get(key)
                   for key in sorted(theirs.keys() | ours.keys())
                   if theirs.get(key) != ours.get(key)}
        lines = timers + [f"{key}: upstream {theirs.get(key)}, Martlet {ours.get(key)}"
                          for key, reason in reasons.items() if reason is None]
        if not lines:
            self.explained |= {key: reason for key, reason in reasons.items() if reason}
            if verbose:
                print(f"seed {self.seed}, {self.scenario.steps[self.taken - 1].label}: {ours}")
            return []
        if not timers and self.resynced != theirs:
            # Upstream misses some changes until its next periodic resync. Martlet gets no help.
            self.resynced = theirs
            self.sites[0].poke("services", "daemonsets", "statefulsets")
            return None
        changed = max(
            self.stepped, *(site.plane.changes.get(site.tenant, 0) for site in self.sites))
        patience = TIMER_PATIENCE_SECONDS if timers else PATIENCE_SECONDS
        return lines if time.monotonic() > changed + patience else None

    def report(self, lines: list[str], is_final: bool) -> None:
        outcome = "DIFFERS" if is_final else "differs, and is played again"
        print(f"seed {self.seed}, attempt {self.attempt}, {outcome}:")
        for step in self.scenario.steps[:self.taken]:
            print(f"  > {step.label}")
        print("\n".join(f"  {line}" for line in lines), flush=True)


def await_quiet(planes: tuple[Plane, Plane]) -> None:
    """A side that never comes to rest, which is a fault of its own, ends the comparison."""
    start = time.monotonic()
    while True:
        time.sleep(0.1)
        if failure := planes[0].failure or planes[1].failure:
            raise SystemExit(failure)
        busiest = max(planes, key=lambda plane: plane.last_change)
        if time.monotonic() > max(start, busiest.last_change) + QUIET_SECONDS:
            return
        if time.monotonic() > start + 900:
            tenant = max(busiest.changes.copy().items(), key=lambda pair: pair[1])[0]
            raise SystemExit(f"{busiest.name} keeps changing the objects of {tenant}")


def await_controllers(planes: tuple[Plane, Plane]) -> None:
    deadline = time.monotonic() + 120
    for plane in planes:
        while not plane.objects(SHARED)["events"]:
            if plane.failure or time.monotonic() > deadline:
                raise SystemExit(plane.failure or f"the controllers of {plane.name} do not run")
            time.sleep(0.1)


def play(planes: tuple[Plane, Plane], seeds: list[int], attempts: int, verbose: bool) -> int:
    """Returns the number of seeds that differ in every attempt."""
    nodes = [Nodes(plane) for plane in planes]
    for one in nodes:
        one.register(f"{SHARED}.a", {"pool": SHARED})
    await_controllers(planes)
    ready = [Run(seed, 1, nodes) for seed in seeds]
    waiting: list[Run] = []
    explained: Counter[str] = Counter()
    failed = steps = repeated = 0
    with ThreadPoolExecutor(4) as threads:
        while ready or waiting:
            list(threads.map(Run.step, ready))
            await_quiet(planes)
            running, ready, waiting = ready + waiting, [], []
            verdicts = threads.map(lambda run: run.judge(verbose), running)
            for run, lines in zip(running, verdicts, strict=True):
                if lines is None:
                    waiting.append(run)
                elif lines:
                    run.report(lines, is_final=run.attempt == attempts)
                    failed += run.attempt == attempts
                    if run.attempt < attempts:
                        ready.append(Run(run.seed, run.attempt + 1, nodes))
                elif run.taken < len(run.scenario.steps):
                    ready.append(run)
                else:
                    explained.update(set(run.explained.values()))
                    steps += run.taken
                    repeated += run.attempt > 1
    for reason, count in explained.most_common():
        print(f"explained in {count} seeds: {reason}")
    print(f"{steps} steps agree; {repeated} seeds agreed only in a later attempt")
    return failed

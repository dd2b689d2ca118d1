"""Takes the pods of tools/node-compare through their phases, some seeds at a time."""

import time
from collections.abc import Callable
from pathlib import Path

from cluster import wait_for
from node_compare_pods import Json, Scenario, objects
from node_compare_site import OURS, SIDES, THEIRS, Site
from node_compare_summary import Summary, differences, statuses, summarize

SEEDS_AT_ONCE = 8
# Longer than the first back-off of a container, so that a restart cannot be missed.
QUIET_SECONDS = 15
PHASE_SECONDS_MAX = 240


def has_ended(pod: Json) -> bool:
    return pod["status"]["phase"] in ("Succeeded", "Failed")


def is_settled(pod: Json) -> bool:
    return has_ended(pod) or (pod["status"]["phase"] == "Running" and all(
        status["ready"] or "terminated" in status["state"] for status in statuses(pod)))


class Batch:
    """Each seed has a namespace on each side, with one pod."""

    def __init__(self, site: Site, seeds: list[int], attempt: int, is_verbose: bool) -> None:
        self.site, self.is_verbose = site, is_verbose
        self.scenarios = [Scenario(seed) for seed in seeds]
        self.names = {(seed, side): f"{side}-{seed}-{attempt}" for seed in seeds for side in SIDES}
        self.problems: dict[int, list[str]] = {seed: [] for seed in seeds}
        self.pods: dict[str, Json] = {}

    def out(self, namespace: str) -> Path:
        return self.site.folder / "out" / namespace

    def run(self) -> dict[int, list[str]]:
        self.create()
        self.compare("after the start", is_settled)
        with self.site.agents_away():
            self.prune()
        self.compare("after the agent's restart", is_settled)
        for name in self.names.values():
            self.site.server.kubectl("delete", "pod", "p", "-n", name, "--wait=false")
        self.compare("after the deletion", has_ended)
        for name in self.names.values():
            self.site.server.kubectl("patch", "pod", "p", "-n", name, "--type=merge",
                                     "-p", '{"metadata": {"finalizers": null}}')
        self.site.server.kubectl("delete", "namespace", *self.names.values(), "--wait=false")
        return self.problems

    def create(self) -> None:
        names = set(self.names.values())
        self.site.create([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
                          for name in names])
        wait_for("the accounts", lambda: names <= set(self.site.by_namespace("serviceaccounts")))
        wanted: list[Json] = []
        for scenario in self.scenarios:
            for side in SIDES:
                out = self.out(self.names[scenario.seed, side])
                out.mkdir(parents=True)
                (out / "log").touch()
                # Also for a user without root, and for root without its capabilities.
                for path in out, out / "log":
                    path.chmod(0o777)
                wanted += objects(scenario, out.name, side, str(out))
        self.site.create(wanted)

    def prune(self) -> None:
        for scenario in self.scenarios:
            for side in SIDES:
                for status in statuses(self.pods[self.names[scenario.seed, side]]):
                    is_over = "terminated" in status["state"]
                    if status.get("containerID") and scenario.prunes in (
                            ("all", "ended") if is_over else ("all",)):
                        self.site.prune(side, status["containerID"])

    def look(self) -> dict[str, Summary]:
        pods, events = map(self.site.by_namespace, ["pods", "events"])
        self.pods = {name: pods[name][0] for name in self.names.values()}
        return {name: summarize(pod, events.get(name, []), self.out(name))
                for name, pod in self.pods.items()}

    def compare(self, phase: str, is_done: Callable[[Json], bool]) -> None:
        """Waits until all pods are done and nothing changes. One that never is, is a problem."""
        begun = changed = time.monotonic()
        seen = self.look()
        while time.monotonic() - begun < PHASE_SECONDS_MAX and not (
                time.monotonic() - changed > QUIET_SECONDS
                and all(map(is_done, self.pods.values()))):
            time.sleep(1)
            if (latest := self.look()) != seen:
                seen, changed = latest, time.monotonic()
        for seed, problems in self.problems.items():
            ours, theirs = self.names[seed, OURS], self.names[seed, THEIRS]
            if self.is_verbose:
                print(f"seed {seed} {phase}:\n  {OURS}: {seen[ours]}\n  {THEIRS}: {seen[theirs]}")
            # A later phase would repeat the differences of an earlier one.
            if not problems:
                found = differences(seen[ours], seen[theirs]) + [
                    f"{name} did not settle" for name in (ours, theirs)
                    if not is_done(self.pods[name])]
                problems += [f"{phase}: {line}" for line in found]


def play(site: Site, seeds: list[int], attempts: int, is_verbose: bool) -> int:
    """Returns the number of seeds that differ in every attempt."""
    for attempt in range(1, attempts + 1):
        failed: list[int] = []
        for start in range(0, len(seeds), SEEDS_AT_ONCE):
            batch = Batch(site, seeds[start:start + SEEDS_AT_ONCE], attempt, is_verbose)
            for seed, problems in batch.run().items():
                if problems:
                    failed.append(seed)
                    print(f"seed {seed}, attempt {attempt}:", *problems, sep="\n  ", flush=True)
        seeds = failed
    return len(seeds)

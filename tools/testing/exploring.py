"""Runs the seeded campaigns from random starts, for tools/explore."""

import argparse
import collections
import random
import re
import shlex
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

# The jobs would inherit a PYTHONPATH.
sys.path[0] = str(Path(__file__).resolve().parents[1])
from testing import running, summary, table
from testing.campaigns import CAMPAIGNS, Campaign, Host
from testing.jobs import Job, Result
from testing.schedule import Schedule

LOGS = Path(".build/explore")
# CI and the long campaigns play the seeds below these.
STARTS = range(100_000, 2**31 - 1000)
SEEDED_MODULES = [
    Campaign(name, f"env MARTLET_TEST_SEED={{first}} python3 Tests/EndToEnd/run.py {name}",
             {"all": ""}, "root") for name in ("test_planted_mistakes", "test_network_memory")]


def rounds(count: int, host: Host, chance: random.Random) -> list[Job]:
    """Each round has every seeded campaign, in a new order and from new seeds. The simulators try
    the most seeds in a second, so one of them comes before every other campaign."""
    seeded = [campaign for campaign in CAMPAIGNS + SEEDED_MODULES if campaign.is_seeded]
    simulators = [campaign for campaign in seeded if "short" in campaign.sizes]
    others = [campaign for campaign in seeded if campaign not in simulators]
    jobs: list[Job] = []
    for _ in range(count):
        for index, campaign in enumerate(chance.sample(others, len(others))):
            jobs += [simulators[index % len(simulators)].job("short", host, chance.choice(STARTS)),
                     campaign.job("all", host, chance.choice(STARTS))]
    return [replace(job, is_optional=True) for job in jobs]


def replay(result: Result, host: Host) -> str:
    """The command that repeats a failure: one seed if a simulator names it, or else the job."""
    if named := re.search(r"\b(raft|cluster)-fuzz --seed \d+", result.output):
        return f"{shlex.quote(host.programs)}/{named[0]}"
    command = shlex.join(result.job.command)
    if any(word.startswith(host.programs + "/") for word in result.job.command):
        return command
    if host.programs != Host().programs:
        folder = shlex.quote(str(Path(host.programs).resolve()))
        command = f"MARTLET_TEST_BINARIES={folder} MARTLET_BLACK_BOX_PROGRAMS={folder} {command}"
    return f"(source tools/clients && {command})"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("minutes", type=int)
    parser.add_argument("--host", nargs=4, required=True, help="the fields of campaigns.Host")
    options = parser.parse_args()
    host, seconds = Host(*options.host), 60 * options.minutes
    jobs = table.with_costs(rounds(options.minutes, host, random.Random()), table.read())
    schedule = Schedule([job for job in jobs if not job.obstacle], running.core_count(), seconds)
    runs: dict[str, collections.Counter[str]] = {job.stage: collections.Counter() for job in jobs}
    failures: list[str] = []

    def finished(result: Result) -> None:
        counts = result.counts
        verdict = "failed" if counts.failed else "passed" if counts.passed else "skipped"
        runs[result.job.stage][verdict] += 1
        print(summary.line(result), *result.notes, sep="\n", flush=True)
        if counts.failed:
            LOGS.mkdir(parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile("w", dir=LOGS, suffix=".log", delete=False) as log:
                log.write(f"{shlex.join(result.job.command)}\n{result.output}\n")
            failures.append(f"FAILED {result.job.stage}; its output is in {log.name}. To replay it:"
                            f"\n    {replay(result, host)}")
            print(failures[-1], flush=True)

    is_whole = running.run(schedule, finished, stop_after=seconds, is_low_priority=True)
    for job, _ in schedule.running:
        runs[job.stage]["unfinished"] += 1
        print(f"unfinished: {shlex.join(job.command)}")
    print("\n== summary")
    obstacles = {job.stage: job.obstacle for job in jobs}
    for stage, verdicts in sorted(runs.items()):
        print(f"{stage}:", ", ".join(f"{count} {verdict}" for verdict, count in verdicts.items())
              or f"not run; {obstacles[stage] or 'its turn did not come'}")
    total = sum(runs.values(), collections.Counter[str]())
    print(*failures, f"{total['passed']} passed, {total['failed']} failed,"
          f" {total['skipped'] + total['unfinished']} skipped", sep="\n")
    return 1 if failures else 130 if not is_whole else int(not total["passed"])


if __name__ == "__main__":
    sys.exit(main())

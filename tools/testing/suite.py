"""Runs stages of tools/test through the scheduler, or without stages, prints their names."""

import argparse
import sys
import time
from pathlib import Path

# The jobs would inherit a PYTHONPATH.
sys.path[0] = str(Path(__file__).resolve().parents[1])
from testing import catalogue, modules, running, summary, table, tree
from testing.campaigns import Host
from testing.jobs import Job, Result
from testing.schedule import Schedule, packed

sys.path.append(str(modules.FOLDER))
import run as end_to_end


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kind", choices=["short", "budget", "all", "long"], required=True)
    parser.add_argument("--host", nargs=4, required=True, help="the fields of campaigns.Host")
    parser.add_argument("--seconds", type=float, default=0, help="what is left of the budget")
    parser.add_argument("--record", metavar="PART",
                        help="run only the jobs whose names contain this, and store their times")
    parser.add_argument("folder", nargs="?", type=Path, help="gets a summary of each stage")
    parser.add_argument("stages", nargs="*")
    return parser.parse_args()


def plan(kind: catalogue.Kind, jobs: list[Job], seconds: float) -> Schedule:
    rows, cores = table.read(), running.core_count()
    jobs = table.with_costs(jobs, rows)
    if kind != "budget":
        return Schedule(jobs if kind == "long" else catalogue.required(jobs), cores)
    print(f"{max(0, seconds):.0f} s of the budget are left, and what always runs takes about"
          f" {catalogue.required_seconds(jobs, cores):.0f} s", flush=True)
    return catalogue.within_budget(jobs, catalogue.coverage(jobs, rows), tree.recent_changes(),
                                   tree.turn(), seconds, cores)


def main() -> int:
    start, options = time.monotonic(), arguments()
    jobs = [job for job in catalogue.jobs(options.kind, Host(*options.host))
            if (options.record or "") in job.name]
    if not options.folder:
        print(*dict.fromkeys(job.stage for job in jobs), sep="\n")
        return 0
    jobs = [end_to_end.described(job) if job.stage.startswith(modules.STAGE) else job
            for job in jobs if job.stage in options.stages]
    possible = [job for job in jobs if not job.obstacle]
    if options.record is None:
        schedule = plan(options.kind, possible, options.seconds - (time.monotonic() - start))
    else:
        # Without the table's costs each job gets a core, so no measurement depends on the last.
        schedule = Schedule(packed(possible), running.core_count())
    results: list[Result] = []

    def finished(result: Result) -> None:
        results.append(result)
        summary.show(result)
        if options.record is not None:
            table.record(result)

    if not running.run(schedule, finished):
        print(summary.summary(results), "The run was interrupted.", sep="\n")
        return 130
    left_out = schedule.waiting + [job for job in jobs if job.obstacle]
    for index, stage in enumerate(options.stages):
        own = [result for result in results if result.job.stage == stage]
        (options.folder / str(index)).write_text(
            summary.summary(own, [job for job in left_out if job.stage == stage]) + "\n")
        (options.folder / f"{index}.seconds").write_text(
            f"{sum(result.cost.wall for result in own):.0f}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())

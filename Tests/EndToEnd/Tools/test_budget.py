"""What a run with a budget chooses, how the scheduler shares the cores, and tools/explore."""

import contextlib
import os
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import unittest

from cluster import ROOT, is_gone, run, wait_for

sys.path.append(str(ROOT / "tools"))
from linting.files import project_files
from testing import catalogue, exploring, modules, priority, running, table, table_check, tree
from testing.areas import AREAS
from testing.campaigns import Host
from testing.jobs import Cost, Counts, Job, Result, judge
from testing.schedule import Schedule, forecast
from testing.summary import summary

TABLE = table.read()
JOBS = table.with_costs(catalogue.jobs("budget", Host()), TABLE)
COVERED = catalogue.coverage(JOBS, TABLE)
REQUIRED = {job.name for job in JOBS if not job.is_optional}
CHANGES = {"ingress": "Sources/Plugins/Network/Ingress/New.swift",
           "backups": "Sources/Plugins/Backups/Destinations/New.swift",
           "agent": "Sources/Plugins/NodeAgent/AgentCore/New.swift"}


def budgeted(changes, turn=0, spare_minutes=12):
    seconds = catalogue.required_seconds(JOBS, 2) + 60 * spare_minutes
    return catalogue.within_budget(JOBS, COVERED, changes, turn, seconds, 2)


def optional(schedule):
    return [job.name for job in schedule.waiting if job.is_optional]


def played(schedule):
    return {job.name for job, _, _ in forecast(schedule)}


def jobs_of(area):
    return {name for name, row in TABLE.items() if area in row.covers} - REQUIRED


class SelectionTests(unittest.TestCase):
    def test_what_always_runs_needs_no_time_to_be_left(self):
        self.assertEqual(played(budgeted([], spare_minutes=-60)), REQUIRED)
        plain = {job.name for job in catalogue.jobs("short", Host())}
        self.assertLess({*plain, "test_releases", "replay of raft-fuzz", "operator drill"},
                        REQUIRED)
        for name, area in AREAS.items():
            self.assertIn(area.story, REQUIRED)
            self.assertIn(name, TABLE[area.story].covers)

    def test_a_large_budget_runs_all_that_all_does(self):
        whole = catalogue.jobs("all", Host())
        self.assertFalse(any(job.is_optional for job in whole))
        self.assertLess(set(modules.names()), {job.name for job in whole})
        self.assertLess({job.name for job in whole}, played(budgeted([], spare_minutes=600)))

    def test_a_change_picks_the_modules_of_its_area(self):
        for area, sample in (("ingress", "test_ingress_annotations"),
                             ("backups", "test_repository"), ("agent", "test_node_care")):
            wanted = jobs_of(area)
            self.assertIn(sample, wanted)
            for turn in range(3):
                schedule = budgeted([["LICENSE"], [CHANGES[area]]], turn)
                self.assertEqual(set(optional(schedule)[:len(wanted)]), wanted)
                self.assertLess(wanted, played(schedule))

    def test_a_changed_module_comes_before_its_area_and_that_before_older_changes(self):
        order = optional(budgeted(
            [[CHANGES["ingress"], "Tests/EndToEnd/Store/test_clock.py"], [CHANGES["backups"]]],
            spare_minutes=90))
        count = len(jobs_of("ingress"))
        self.assertEqual((order[0], set(order[1:count + 1])), ("test_clock", jobs_of("ingress")))
        alone = {job.name for job in JOBS if job.runs_alone}
        self.assertIn(next(name for name in order[count + 1:] if name not in alone),
                      jobs_of("backups"))

    def test_a_later_change_of_a_common_helper_hides_nothing(self):
        earlier = [[CHANGES["agent"]], [CHANGES["backups"]],
                   ["Tests/EndToEnd/History/test_history.py"]]
        wanted = {"test_history", *jobs_of("agent")}
        # The budget grows with the area, and leaves room for the rotation's longest job.
        minutes = sum(job.cost.wall for job in JOBS if job.name in wanted) / 60
        for turn in range(6):
            schedule = budgeted([["Tests/Harness/cluster.py"], *earlier], turn, minutes)
            self.assertEqual(optional(schedule), optional(budgeted(earlier, turn, minutes)))
            self.assertLess(wanted, played(schedule))
            self.assertLess(played(schedule), {job.name for job in JOBS})

    def test_a_file_that_a_module_runs_picks_it(self):
        for path, name in (("node_driver.py", "test_drivers"),
                           ("clients/fake_cri.py", "test_other_runtimes")):
            self.assertIn(name, optional(budgeted([["Tests/Harness/" + path]]))[:priority.FEW])

    def test_only_a_change_of_a_tool_picks_its_tests(self):
        self.assertEqual(optional(budgeted([["tools/check"]]))[0], "test_loop")
        for name in "test_loop", "test_checks", "test_budget", "test_bench_real", "test_drill":
            self.assertNotIn(name, REQUIRED)
            self.assertEqual([start for start in COVERED[name] if "Sources/" in start], [])

    def test_every_job_gets_its_turn_while_the_same_areas_keep_changing(self):
        changes = [[path] for path in CHANGES.values()]
        unseen = {job.name for job in JOBS}
        for turn in range(1000, 1000 + len(JOBS)):
            unseen = unseen and unseen - played(budgeted(changes, turn))
        self.assertEqual(unseen, set())

    def test_every_name_leads_the_rotation(self):
        chance = random.Random(1)
        for count in 1, 2, 3, 50, 137, 233:
            names, first = list(map(str, range(count))), chance.randrange(2**32)
            self.assertEqual({priority.rotation(names, first + turn)[0]
                              for turn in range(3 * count)}, set(names))

    def test_the_changes_and_the_turn_come_from_git(self):
        self.enterContext(contextlib.chdir(self.enterContext(tempfile.TemporaryDirectory())))
        self.assertEqual((tree.recent_changes(), tree.turn()), ([[]], 0))
        run(["sh", "-ec", "git init -q; for name in a b 'c d'; do touch \"$name\"; git add .;"
             " git -c user.name=test -c user.email=test@localhost commit -qm one; done; touch e"])
        self.assertEqual((tree.recent_changes(), tree.turn()), ([["e"], ["c d"], ["b"]], 3))
        run(["git", "clone", "--depth=1", f"file://{os.getcwd()}", "shallow"])
        with contextlib.chdir("shallow"):
            self.assertEqual(tree.recent_changes(), [[]])
            self.assertEqual(f"{tree.turn():08x}", run(["git", "rev-parse", "HEAD"]).out[:8])


class ScheduleTests(unittest.TestCase):
    def test_random_jobs_keep_within_the_cores_and_the_deadline(self):
        for seed in range(150):
            chance = random.Random(seed)
            cores, deadline = chance.choice([1, 2, 4]), chance.randrange(1500)
            jobs = [Job(str(index), cost=Cost(wall := chance.randint(1, 200),
                                              wall * cores * chance.random() ** 2),
                        runs_alone=chance.random() < 0.1, is_optional=index > 5)
                    for index in range(30)]
            schedule = Schedule(list(jobs), cores, deadline)
            times = forecast(schedule)
            self.assertCountEqual([job for job, _, _ in times] + schedule.waiting, jobs, seed)
            self.assertTrue(all(job.is_optional for job in schedule.waiting), seed)
            for job, start, end in times:
                self.assertTrue(end <= deadline or not job.is_optional, seed)
                beside = [other for other, first, last in times if first <= start < last]
                self.assertLessEqual(sum(one.cost.cpu / one.cost.wall for one in beside), cores)
                self.assertTrue(len(beside) == 1 or not any(one.runs_alone for one in beside), seed)

    def test_jobs_that_wait_overlap_but_delay_no_earlier_one(self):
        jobs = [Job("first", cost=Cost(100, 10)), Job("wide", cost=Cost(10, 20)),
                Job("long", cost=Cost(150, 1)), Job("short", cost=Cost(90, 1))]
        self.assertEqual({job.name: start for job, start, _ in forecast(Schedule(jobs, 2))},
                         {"first": 0, "short": 0, "wide": 100, "long": 110})

    def test_a_slower_host_runs_less_in_the_same_time(self):
        usual, slow = budgeted([], spare_minutes=25), budgeted([], spare_minutes=25)
        times = forecast(slow, slowness=1.8)
        self.assertLessEqual(max(end for _, _, end in times), slow.deadline)
        self.assertTrue(len(REQUIRED) < len(times) < len(played(usual)))


class TableTests(unittest.TestCase):
    def problems(self, rows, *more_files):
        with contextlib.chdir(ROOT):
            files = [*map(str, project_files()), *more_files]
        return "\n".join(table_check.problems(JOBS, rows, files))

    def test_lint_names_each_fault(self):
        self.assertEqual(self.problems(TABLE), "")
        for rows, message in [
                ({name: TABLE[name] for name in TABLE.keys() - {"test_dns"}},
                 "test_dns is missing"),
                (TABLE | {"test_gone": table.Row()}, "there is no job test_gone"),
                (TABLE | {"test_dns": table.Row()}, "test_dns needs paths or areas"),
                (TABLE | {"test_dns": table.Row(covers=("netwrok",))}, "covers netwrok"),
                (TABLE | {"test_readme": table.Row(Cost(1201, 1))}, "and may take 20")]:
            self.assertIn(message, self.problems(rows))
        self.assertIn("Sources/New is in no area", self.problems(TABLE, "Sources/New/New.swift"))

    def test_only_a_pass_is_recorded_and_a_bad_row_is_named(self):
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "jobs.tsv")
        file.write_text(table.HEADER + "one\t9\t9\tstore\n")
        for wall, counts in (4.2, Counts(1)), (7, Counts(1, 1)), (1, Counts(skipped=1)):
            table.record(Result(Job("one"), Cost(wall, 2.2), counts, "", []), file)
            self.assertEqual(table.read(file), {"one": table.Row(Cost(5, 2), ("store",))})
        for row in "two 1 1", "two\t-1\t1", "two\tnan\t1", "one\t1\t1":
            file.write_text(f"{table.HEADER}one\t1\t1\n{row}\n")
            self.assertRaisesRegex(SystemExit, "jobs.tsv:3: ", table.read, file)


class RunTests(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_what_is_left_out_is_named_and_counted(self):
        schedule, results = Schedule([
            Job("fails", ("sh", "-c", f"echo once >>{self.folder}/runs; false")),
            Job("absent", ("/no/such/program",)), Job("passes", ("true",)),
            Job("late", ("true",), tests=7, is_optional=True)], 2, deadline=1), []
        self.assertTrue(running.run(schedule, results.append))
        lines = summary(results, schedule.waiting).splitlines()
        self.assertIn("skipped: outside the budget: late", lines)
        self.assertEqual(lines[-1], "1 passed, 2 failed, 7 skipped")
        self.assertEqual((self.folder / "runs").read_text(), "once\n")

    def test_a_job_ends_when_the_run_is_killed(self):
        script = ("import sys\nfrom testing import jobs, running, schedule\n"
                  "running.run(schedule.Schedule([jobs.Job('one', sys.argv[1:])], 1), print)")
        with subprocess.Popen(
                [sys.executable, "-c", script, "sh", "-c", 'echo $$ >"$TMPDIR/pid"; exec sleep 99'],
                cwd=ROOT / "tools", env=os.environ | {"TMPDIR": str(self.folder)}) as process:
            pid = wait_for("the job", lambda: (self.folder / "pid").read_text().strip())
            process.kill()
        wait_for("the job's end", lambda: is_gone(pid))

    def test_an_exit_code_outweighs_the_counts(self):
        told = "5 passed, 0 failed, 1 skipped\n"
        for job in Job("one"), Job("one", writes_report=True):
            self.assertEqual(judge(job, job.cost, told, told, "exit 1").counts, Counts(5, 1, 1))

    def test_wrong_options_are_refused(self):
        for line in ("test --budget", "test --budget 0", "test --budget 1h", "test --repeat 2",
                     "test --budget 5 --all", "test --record --long", "explore", "explore -3"):
            done = run(f"{ROOT}/tools/{line}".rsplit(" ", line.count(" ")), check=False)
            self.assertEqual((done.code, done.out), (2, ""), line)

    def test_explore_takes_new_seeds_for_every_job(self):
        jobs = exploring.rounds(2, Host(), random.Random(1))
        self.assertEqual(len({job.command for job in jobs}), len(jobs))
        self.assertLessEqual({job.name for job in jobs}, TABLE.keys())
        drill = next(job for job in jobs if job.name == "operator drill")
        self.assertRegex(exploring.replay(judge(drill, drill.cost, "", "", "failed"), Host()),
                         r"&& tools/isolated tools/campaigns/drill .*--seed \d{6,}\)$")

    def test_explore_names_a_failure_and_sums_up_when_interrupted(self):
        hangs = "echo $$ $(nice) >>hung; exec sleep 600"
        for name, script in (("raft-fuzz", 'echo "raft-fuzz --seed $2"; exit 3'),
                             ("crash-images", hangs), ("cluster-fuzz", hangs)):
            (self.folder / name).write_text(f"#!/bin/sh\n{script}\n")
            (self.folder / name).chmod(0o755)
        with subprocess.Popen(
                [sys.executable, exploring.__file__, "9", "--host", self.folder,
                 "it needs namespaces", "", ""], cwd=self.folder, stdout=subprocess.PIPE,
                text=True) as process:
            pid, nice = wait_for("a job", lambda: (self.folder / "hung").read_text().split()[:2])
            process.send_signal(signal.SIGINT)
            end = process.communicate(timeout=60)[0].partition("== summary")[2]
        self.assertEqual((process.returncode, nice, is_gone(pid)), (1, "19", True))
        self.assertIn("operator drill: not run; it needs namespaces", end)
        replayed = run(re.search(r"To replay it:\n(.*)", end)[1].split(), check=False)
        self.assertIn(replayed.out, next(self.folder.glob(".build/explore/*")).read_text())

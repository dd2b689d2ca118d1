"""tools/bench features: its data, its meter, its record, and one tiny run."""

import csv
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import swift_stand_in
from cluster import BENCH_ENVIRONMENT, ROOT, run

sys.path.append(str(ROOT / "tools" / "benchmarks"))
from features import FEATURES, wants_more
from features_data import ledgers, team
from features_meter import Cost, metered
from features_report import Row, record
from features_store import LIBRARY
from features_turn import Feature, Scope, question


def row(name, scope, small, large):
    return Row(Feature("CLI", name, scope, print),
               *([Cost(1, 0, cpu, 0, 100 + cpu, cpu) for cpu in times] for times in (small, large)))


class PartTests(unittest.TestCase):
    def test_the_data_follows_from_the_seed(self):
        def contents(seed):
            one = team(seed, 3, 4)
            return one.objects(), one.keys(1), [each.objects() for each in one.applications]

        self.assertEqual(contents(1), contents(1))
        for first, second in zip(contents(1), contents(2), strict=True):
            self.assertNotEqual(first, second)

    def test_another_edition_changes_every_value_and_no_key(self):
        for old, new in zip(ledgers(5, "a"), ledgers(5, "b"), strict=True):
            self.assertEqual(old["data"].keys(), new["data"].keys())
            self.assertFalse(old["data"].items() & new["data"].items())

    def test_a_wrong_answer_fails(self):
        turn = mock.Mock(fill_in=str, command=lambda _: "a Running\nb Running\n")
        question("kubectl get pods", "Running", "2")(turn)
        for pattern, count in ("Running", "3"), ("Pending", None):
            with self.assertRaisesRegex(AssertionError, "wrong answer"):
                question("kubectl get pods", pattern, count)(turn)

    def test_quick_calls_get_more_rounds_and_slow_ones_fewer(self):
        for milliseconds, rounds in {0.1: 20, 5: 10, 100: 5, 3000: 2, 60_000: 1}.items():
            costs = []
            while wants_more(costs, 5):
                costs.append(Cost(milliseconds))
            self.assertEqual(len(costs), rounds, milliseconds)

    def test_the_meter_counts_a_servers_ended_child_and_no_earlier_peak(self):
        script = """if True:
            import os, time
            def hold(megabytes): return b"x" * megabytes * 1_000_000
            hold(300)
            input("ready\\n")
            if not os.fork():
                held = hold(50)
                while time.process_time() < 0.2: pass
                os._exit(0)
            os.wait()
            input("done\\n")"""
        with subprocess.Popen([sys.executable, "-c", script], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True, bufsize=1) as server:
            server.stdout.readline()
            with metered([server.pid]) as cost:
                server.stdin.write("\n")
                server.stdout.readline()
            server.stdin.write("\n")
        self.assertGreater(cost.server_cpu_ms, 170)
        self.assertTrue(50 < cost.server_added_mb < cost.server_peak_mb < 300, cost)

    def test_the_record_begins_with_the_worst_gap(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        page = folder / "features.md"
        page.write_text((ROOT / "docs/performance/features.md").read_text())
        rows = [row("all", Scope.WHOLE, [2], [18]), row("flat", Scope.PART, [2], [2]),
                row("grows", Scope.PART, [50, 1, 1], [90, 4, 3])]
        for _ in range(2):
            record(rows, "Conditions.", folder)
        self.assertEqual(page.read_text().count("Conditions."), 1)
        self.assertRegex(page.read_text(), r"(?s)gap above 2: 1\..*\| CLI: grows \| part \| 4.0 \|"
                                           r" 1 / 4 = 4.0x .*flat.*CLI: all \| whole \| 0.9 ")
        with open(folder / "features.csv", newline="") as file:
            large = list(csv.DictReader(file))[1]
        self.assertEqual([large[name] for name in (
            "feature", "size", "server_cpu_ms", "first_cpu_ms", "server_peak_mb")],
            ["grows", "large", "4.000", "90.000", "190.000"])


class CommandTests(unittest.TestCase):
    def bench(self, *words):
        return run([str(ROOT / "tools/bench"), "features", *words], env=BENCH_ENVIRONMENT,
                   check=False, timeout=900)

    def test_bad_options(self):
        for words, cause in {"--namespaces=2": "at least 3", "--only=nothing": "no feature has",
                             "--only=why --record": "not allowed with"}.items():
            done = self.bench(*words.split())
            self.assertEqual(done.code, 2, done)
            self.assertIn(cause, done.err)

    def test_every_feature_gives_the_right_answer(self):
        titles = [feature.title for feature in FEATURES
                  if feature.interface != LIBRARY or swift_stand_in.DESCRIPTION.exists()]
        done = self.bench("--namespaces=3", "--applications=2", "--rounds=1",
                          *(f"--only={title}" for title in titles))
        self.assertEqual(done.code, 0, done)
        self.assertIn("have 6 and 60 applications", done.out)
        for title in titles:
            self.assertEqual(done.out.count(f"| {title} |"), 1, title)

    def test_the_benchmarks_that_share_its_parts(self):
        for words, last in {"plan-memory --deployments=5": "rolls out 5 Deployments",
                            "dashboard --pods=5 --rounds=1": "a new pod on screen"}.items():
            done = run([str(ROOT / "tools/bench"), *words.split()], env=BENCH_ENVIRONMENT,
                       timeout=300)
            self.assertIn(last, done.out)

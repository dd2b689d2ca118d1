"""tools/bench real and cpu: their verdicts and records, and one short run."""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from functools import partial
from xml.etree import ElementTree

from cluster import BENCH_ENVIRONMENT, ROOT

sys.path.append(str(ROOT / "tools" / "benchmarks"))
from cpu import median_interval
from real import measure
from real_built_in import first_lists
from real_objects import varied_pod
from real_record import chart, record
from real_results import Results, Row, difference
from real_servers import missing_peer


def results_of(*ratios):
    results = Results(memory=[100, 2000])
    for ratio in ratios:
        results.add(Row("a < b", f"row <{ratio}>", 1, 1, 1, ratio), [None, None], grows=False)
    return results


class VerdictTests(unittest.TestCase):
    def test_answers_may_differ_only_in_times_and_identities(self):
        ours = {"items": [{"uid": "a", "spec": {"port": 80}}]}
        self.assertIsNone(difference(ours, {"items": [{"uid": "b", "spec": {"port": 80}}]}))
        self.assertEqual(difference(ours, {"items": [{"spec": {"port": 80, "host": "h"}}]}),
                         ".items.0.spec.host: None against 'h'")
        self.assertIsNotNone(difference(ours, {"items": []}))

    def test_misses(self):
        def misses(server, upstream=1000, grows=False, whole=False, answers=(1, 1)):
            results, row = results_of(9), Row("", "row <9>", 10, 3, server, upstream, whole)
            results.add(row, answers, grows)
            return row.misses

        self.assertEqual(misses(1, upstream=2), [])
        self.assertEqual(misses(1, upstream=2, whole=True), ["UNDER 2x"])
        self.assertEqual(misses(4), ["GROWS 4x"])
        self.assertEqual(misses(20, grows=True), [])
        self.assertEqual(misses(21, grows=True), ["GROWS 21x"])
        self.assertEqual(misses(1, answers=(1, 2)), ["DIFFERS answer: 1 against 2"])

    def test_three_pods_make_a_workload(self):
        self.assertEqual(len({json.dumps(varied_pod(one)["spec"]) for one in range(1500)}), 500)

    def test_interval_has_the_ranks_of_the_sign_test(self):
        for count, ranks in {8: (1, 8), 20: (6, 15), 100: (40, 61)}.items():
            self.assertEqual(median_interval(list(range(count, 0, -1))), ranks)


class RecordTests(unittest.TestCase):
    def test_chart_is_logarithmic_and_escapes_text(self):
        svg = ElementTree.fromstring(chart(results_of(0.1, 1, 10)))
        self.assertIn("a < b", svg.itertext())
        left, middle, right = (int(dot.get("cx")) for dot in svg.findall("{*}circle"))
        self.assertLess(left, middle)
        self.assertEqual(middle - left, right - middle)

    def test_a_run_replaces_only_its_own_figures(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        page, summary = root / "docs/performance/real.md", root / "docs/PERFORMANCE.md"
        page.parent.mkdir(parents=True)
        page.write_text("# Title\n")
        summary.write_text("before\n<!-- tools/bench real -->\nold\n<!-- end -->\nafter\n")
        for features, ratios in (([], [3]), (["audit"], [4]), ([], [9, 0.5, 5]), (["audit"], [6])):
            record(results_of(*ratios), features, "peers", root)
        for ratio, is_kept in {3: False, 4: False, 5: True, 6: True}.items():
            self.assertEqual(f"row <{ratio}>" in page.read_text(), is_kept, ratio)
        self.assertRegex(summary.read_text(), r"(?s)^before.*median is 5.0x and the worst 0.50x, "
                                              r"with 1 under 2x and 1 under 1x.*after\n$")
        self.assertIn("median 5.0x", page.with_suffix(".svg").read_text())


class CommandTests(unittest.TestCase):
    def bench(self, words):
        return subprocess.run([sys.executable, ROOT / "tools/bench", *words.split()],
                              capture_output=True, text=True, env=BENCH_ENVIRONMENT)

    def test_bad_arguments(self):
        for words, message in {"real huge": "unknown section 'huge'",
                               "real pods --record": "--record needs all sections",
                               "real custom": "--manifests hold 0 files named",
                               "cpu api /nowhere": "/nowhere/martlet does not exist"}.items():
            done = self.bench(words)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertIn(message, done.stderr)

    @unittest.skipIf(missing_peer(), missing_peer())
    def test_one_section_with_audit_and_encryption(self):
        done = self.bench("real handshakes --audit --encryption")
        self.assertIn("Of 2 rows", done.stdout, done.stderr)
        self.assertNotIn("DIFFERS", done.stdout)
        self.assertEqual(done.returncode, int("UNDER" in done.stdout), done.stderr)

    @unittest.skipIf(missing_peer(), missing_peer())
    def test_one_row_counts_the_writes_with_the_first_list(self):
        rows = measure([{"first": partial(first_lists, scale=1)}], False, False).rows
        listed, both = rows[1:3]
        self.assertRegex(listed.name + both.name, "^first list of 20 Secrets.*write 20 Secrets")
        self.assertGreater(both.server, listed.server)
        self.assertGreater(both.upstream, listed.upstream)
        self.assertNotIn("DIFFERS", str([row.misses for row in rows]))

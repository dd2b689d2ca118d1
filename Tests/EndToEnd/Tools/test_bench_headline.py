"""tools/bench headline: what it refuses, and what it writes."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

from cluster import BENCH_ENVIRONMENT, ROOT

sys.path.append(str(ROOT / "tools/benchmarks"))
import headline
import other_work
from bench_kubernetes import API_SERVER_ROW
from bench_table import Table
from figures import Figure, Figures
from headline_record import STORE_ROWS, record
from real_results import Results, Row, save_results


def play_part(command, cwd):
    """Writes the file that the benchmark in this command would write."""
    name, path = command[4], command[-1]
    if name == "real":
        save_results(path, Results([Row("pods", "get", 1, 3, 2, 14)], [10, 20]), "kube 9")
    elif name == "store":
        table = Table()
        rows = [("watch" if "watch" in row else "throughput", row, 6000)
                for row in STORE_ROWS.values()]
        rows += [("kubernetes", f"load {ours}, requests/s", ours) for ours in (5000, 3000, 8000)]
        rows.append(("kubernetes", API_SERVER_ROW, 500))
        for section, row, ours in [*rows, ("heat", "best", 9000), ("heat", "worst", 1000)]:
            table.section = section
            for kind, value in (("martlet", ours), ("etcd", 2000)):
                table.add(kind, row, value, "more", 1,
                          {"unit": "requests", "cpu": 1, "generator": 1, "per_second": value})
        table.write(path)
    else:
        Figures(f"peer of {name}",
                [Figure(name, "s", 0.5, 2), Figure("memory", "MB", 1234.5, 0)]).save(path)


class HeadlineTests(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def measure(self, part=play_part, before=0, during=0):
        with (mock.patch.multiple(headline, RESULTS=self.root, subprocess=mock.Mock(call=part)),
              mock.patch("os.sync"), mock.patch("builtins.print"),
              mock.patch.multiple(other_work, busy_cores=lambda _: before,
                                  others_seconds=mock.Mock(side_effect=[0, during] * 6))):
            return headline.measure("abcd1234", "3.6.99", [])

    def test_a_record_fills_its_blocks_and_touches_nothing_else(self):
        shutil.copytree(ROOT / "docs/performance", self.root / "docs/performance")
        for page in ("README.md", "docs/PERFORMANCE.md"):
            shutil.copy(ROOT / page, self.root / page)
        with mock.patch("bench_table.plot"):
            record(self.measure(), self.root)
        block = re.compile(r"(?s)<!-- tools/bench .*?<!-- end -->")
        for page in ("README.md", "docs/PERFORMANCE.md", "docs/performance/cluster.md",
                     "docs/performance/real.md", "docs/performance/store.md"):
            old, new = ((root / page).read_text() for root in (ROOT, self.root))
            self.assertEqual(block.split(old), block.split(new), page)
            self.assertIn("commit abcd1234", new, page)
        readme = (self.root / "README.md").read_text()
        (old,) = (text for text in block.findall((ROOT / "README.md").read_text())
                  if "headline" in text)
        self.assertNotIn(old, readme)
        for page, texts in {
            "README.md": ["| cluster | 0.5 s | 2 s |"],
            "docs/performance/store.md": ["| load 5000, requests/s | 5,000 | 2,000 | 2.50x |"],
            "docs/performance/cluster.md": ["| cluster | 0.5 s | 2 s | 0.25x |",
                                            "| memory | 1,234 MB | 0 MB |  |"],
            "docs/PERFORMANCE.md": [
                "three members | etcd 3.6.99 | 6,000 | 2,000 | 3.00x |",
                "worst of 2 mixed loads | etcd 3.6.99 | 1,000 | 2,000 | 0.50x |",
                "| dns | peer of dns |", "ready in 0.5 s", "the median is 7.0x"],
        }.items():
            for text in texts:
                self.assertIn(text, (self.root / page).read_text())
        self.assertNotRegex(block.sub("", readme), r"\d\.\d+x|\d (s|ms|MB|MiB)\b")

    def test_the_cpu_of_the_kubernetes_load_counts_a_rare_costly_round(self):
        table = Table()
        table.section = "kubernetes"
        for rate, cpu in (100, 1), (100, 1), (50, 11):
            table.add("martlet", "row", rate, "more", 1,
                      {"unit": "requests", "cpu": cpu, "generator": 1, "per_second": rate})
        self.assertEqual(table.rows["row"].median("martlet", "cpu"), 3)

    def test_a_busy_machine_is_refused(self):
        with self.assertRaisesRegex(headline.Refusal, "busy: .* 0.90 cores before"):
            self.measure(before=0.9)
        with self.assertRaisesRegex(headline.Refusal, "busy: .* cores during"):
            self.measure(during=10)
        with self.assertRaisesRegex(headline.Refusal, "busy: .* 16 CPU seconds during"):
            self.measure(during=16)

    def test_an_earlier_result_does_not_stand_in_for_a_failed_part(self):
        self.measure()
        with self.assertRaisesRegex(headline.Refusal, "`tools/bench real` failed"):
            self.measure(part=mock.Mock())

    def test_other_work_counts_ended_children_and_neither_the_kernel_nor_this_process(self):
        for offset, flags in enumerate([0, 0, other_work.KERNEL_THREAD]):
            folder = self.root / str(os.getpid() + offset)
            folder.mkdir()
            (folder / "stat").write_text(f"1 (a) b) S 1 1 1 0 -1 {flags} 9 9 9 9 1 20 300 4000 9")
        (self.root / "0").mkdir()
        self.assertEqual(other_work.others_seconds(self.root), 4321 / other_work.TICKS)

    def test_uncommitted_code_is_not_recorded(self):
        with (mock.patch("bench_programs.IS_GIVEN", False),
              mock.patch("headline.git", return_value="M Sources/a.swift"),
              self.assertRaisesRegex(headline.Refusal, "Sources/a.swift is not committed")):
            headline.measured_commit(is_recorded=True)

    def test_wrong_programs_are_refused(self):
        for name in ("etcd", "etcdctl"):
            (self.root / name).write_text("#!/bin/sh\necho etcd Version: 3.5.16\n")
        environment = BENCH_ENVIRONMENT | dict.fromkeys(
            ["MARTLET_TEST_BINARIES", "MARTLET_TEST_ETCD_FOLDER"], str(self.root))
        for program, words, message in (("quick build with assertions", [], "is a quick build"),
                                        ("", ["--record"], "of an unknown commit"),
                                        ("", [], "the peer is etcd 3.5.16")):
            (self.root / "martlet").write_text(program)
            done = subprocess.run([sys.executable, ROOT / "tools/bench", "headline", *words],
                                  capture_output=True, text=True, env=environment)
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertIn(message, done.stderr)

"""tools/bench scale at a very small size."""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from unittest import mock
from xml.etree import ElementTree

from cluster import BENCH_ENVIRONMENT, ROOT

TOOLS = ROOT / "tools"
sys.path.append(str(TOOLS / "benchmarks"))
from ratio_plot import Ratio, plot  # noqa: E402
from scale_pods import replicas_for, template  # noqa: E402
from scale_record import source_of  # noqa: E402


class ScaleBenchmarkTests(unittest.TestCase):
    def setUp(self):
        self.page = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "page.md"
        self.manual = (TOOLS.parent / "docs/performance/kubernetes.md").read_text()
        self.page.write_text(self.manual)

    def recorded(self, name):
        """The block's text. The rest of the page must be as it was."""
        block = re.compile(f"<!-- tools/bench scale: {name} -->.*?<!-- end -->", re.DOTALL)
        self.assertEqual(block.split(self.page.read_text()), block.split(self.manual))
        return block.search(self.page.read_text())[0]

    def bench(self, flags, code=0):
        done = subprocess.run(
            [sys.executable, TOOLS / "bench", "scale", "--martlet-only", "--nodes=10", "--rest=0.5",
             f"--record={self.page}", *flags.split()],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=BENCH_ENVIRONMENT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_rate_row(self):
        self.assertRegex(self.bench("--rows=anti-affinity --pods=25 --workloads=2"),
                         r"25 pods on 10 nodes, anti-affinity: Martlet [\d,]+ pods/s \(\d")
        self.assertRegex(self.recorded("rates"), r"-\|\n\| `anti-affinity` \| 10 \| [\d,]+ \|\n<")

    def test_simulated_nodes_run_pods_through_the_gate(self):
        out = self.bench("--rows=services --nodes=200 --pods-per-node=3 --capacity-seconds=60")
        for text in ("10 nodes joined", "30 pods running and 30 available", "leadership lost: none",
                     "failed requests: 0 probes, 0 of nodes"):
            self.assertIn(text, out)
        self.assertRegex(out, r"mean size of the first 30 pods: [78]\.\d KB")
        seconds = re.search(r"available after (\S+ s)", out)[1]
        for text in ("| row | `services` |", f"| all pods are available | {seconds} |"):
            self.assertIn(text, self.recorded("capacity"))

    def test_workloads_differ_and_repeat(self):
        templates = [template(f"app-{number}") for number in range(200)]
        self.assertEqual(templates[7], template("app-7"))
        names = {json.dumps([variable["name"] for variable in one["spec"]["containers"][0]["env"]])
                 for one in templates}
        self.assertEqual(len(names), 200)
        self.assertEqual([replicas_for(pods, 1000) for pods in (30, 7500, 150_000)], [1, 7, 100])

    def test_time_limit_reports_partial_progress(self):
        self.assertIn("stopped at the time limit",
                      self.bench("--rows=full --capacity-seconds=0.001", code=1))
        self.assertIn("| all pods are available | only 0 in", self.recorded("capacity"))

    def test_a_record_names_the_commit_only_of_a_clean_trees_own_build(self):
        root = self.page.parent
        (root / ".git").mkdir()
        own, unknown = root / ".build/optimized/release", "programs of an unknown commit"
        for programs, status, text in ((own, "", "commit abcd1234"), (root, "", unknown),
                                       (own, "M Sources/a.swift", unknown)):
            with mock.patch.multiple("scale_record", ROOT=root,
                                     git=mock.Mock(side_effect=[status, "abcd1234"])):
                self.assertEqual(source_of(programs), text)

    def test_unknown_row(self):
        self.assertIn("unknown row 'huge'", self.bench("--rows=plain,huge", code=2))

    def test_plot_is_logarithmic_and_escapes_text(self):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder) / "plot.svg"
            plot(path, "title", [Ratio("a < b", 4, 8), Ratio("behind", 0.5, 8)])
            svg = ElementTree.parse(path).getroot()
        self.assertIn("a < b", svg.itertext())
        ahead, behind = ((int(bar.get("x")), int(bar.get("width")))
                         for bar in svg if bar.get("height") == "18")
        self.assertEqual(ahead, (sum(behind), 2 * behind[1]))

"""tools/bench scale at a very small size."""

import pathlib
import subprocess
import sys
import tempfile
import unittest
from xml.etree import ElementTree

from cluster import BENCH_ENVIRONMENT

TOOLS = pathlib.Path(__file__).resolve().parents[2] / "tools"
sys.path.append(str(TOOLS / "benchmarks"))
from ratio_plot import Ratio, plot  # noqa: E402


class ScaleBenchmarkTests(unittest.TestCase):
    def bench(self, flags, code=0):
        done = subprocess.run(
            [sys.executable, TOOLS / "bench", "scale", "--martlet-only", "--nodes=10", "--rest=0.5",
             *flags.split()], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            env=BENCH_ENVIRONMENT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def test_rate_row(self):
        self.assertRegex(self.bench("--rows=anti-affinity --pods=25"),
                         r"25 pods on 10 nodes, anti-affinity: Martlet [\d,]+ pods/s \(\d")

    def test_simulated_nodes_run_pods_through_the_gate(self):
        out = self.bench("--rows=services --nodes=200 --pods-per-node=3 --capacity-seconds=60")
        for text in ("10 nodes joined", "30 pods running and 30 available", "leadership lost: none",
                     "failed requests: 0 probes, 0 of nodes"):
            self.assertIn(text, out)

    def test_time_limit_reports_partial_progress(self):
        self.assertIn("stopped at the time limit",
                      self.bench("--rows=full --capacity-seconds=0.001", code=1))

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

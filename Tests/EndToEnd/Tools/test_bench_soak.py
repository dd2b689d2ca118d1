"""The verdicts of `tools/bench soak`, and a short run of it."""

import random
import sys
import unittest

from cluster import BENCH_ENVIRONMENT, ROOT, run

sys.path.append(str(ROOT / "tools" / "benchmarks"))
from soak_verdict import ROUNDS_MIN, Verdict, growth, judge  # noqa: E402


class VerdictTests(unittest.TestCase):
    def test_a_short_run_never_passes(self):
        for count in range(ROUNDS_MIN):
            self.assertEqual(judge([5] * count, limit=9), Verdict.NOT_KNOWN)
        self.assertFalse(Verdict.NOT_KNOWN.passes or Verdict.GROWS.passes)

    def test_what_fills_up_or_is_cut_back_is_level(self):
        for samples in ([min(n, 9) for n in range(24)], [n % 5 for n in range(24)],
                        [50 - n for n in range(24)], [3] * 23 + [4]):
            self.assertEqual(judge(samples), Verdict.LEVEL, samples)

    def test_a_leak_grows_even_if_it_is_rare_or_beside_a_spike(self):
        for samples in ([n // 7 for n in range(24)], [999 if n == 12 else n for n in range(24)]):
            self.assertEqual(judge(samples), Verdict.GROWS, samples)
        self.assertEqual(growth([70 * n for n in range(25)]), 70)

    def test_a_spike_and_a_dip_together_hide_no_leak(self):
        samples = [70 * n + {20: 2500, 33: -700}.get(n, 0) for n in range(48)]
        self.assertEqual(judge(samples, slack=128), Verdict.GROWS)

    def test_a_late_rise_is_not_known(self):
        for samples in ([0] * 17 + [1] * 7, [0] * 21 + [1, 2, 3]):
            self.assertEqual(judge(samples), Verdict.NOT_KNOWN, samples)

    def test_a_limit_excuses_only_what_is_below_it(self):
        self.assertEqual(judge(range(24), limit=23), Verdict.BELOW_LIMIT)
        self.assertEqual(judge(range(24), limit=22), Verdict.GROWS)

    def test_the_known_growth_of_containerd_excuses_no_faster_one(self):
        self.assertEqual(judge(range(0, 48, 2), known_growth=2), Verdict.CONTAINERD)
        self.assertEqual(judge(range(0, 72, 3), known_growth=2), Verdict.GROWS)
        for samples in [0] * 40 + [64] * 8, [max(0, 4 * (n - 32)) for n in range(48)]:
            self.assertEqual(judge(samples, known_growth=1), Verdict.NOT_KNOWN)

    def test_noise_neither_makes_a_leak_nor_hides_one(self):
        for seed in range(200):
            chance = random.Random(seed)
            noise = [chance.randint(0, 128) for _ in range(chance.randint(18, 60))]
            self.assertEqual(judge(noise, slack=128), Verdict.LEVEL, seed)
            leak = [value + 70 * n for n, value in enumerate(noise)]
            self.assertEqual(judge(leak, slack=128), Verdict.GROWS, seed)


class RunTests(unittest.TestCase):
    def test_three_rounds_are_measured_and_do_not_pass(self):
        done = run([str(ROOT / "tools/bench"), "soak", "jobs", "--runtime=simulated", "--rounds=3",
                    "--rest-seconds=0"], env=BENCH_ENVIRONMENT, check=False, timeout=600)
        self.assertEqual(done.code, 1, done)
        self.assertRegex(done.out, r"\| server private KiB \| [1-9].* not known \|", done)
        self.assertIn("level: 0.", done.out)

"""On tmpfs, a write through io_uring ends in the kernel's worker, and races with its wake-up."""

import sys
import tempfile
import unittest
from contextlib import closing
from unittest import mock

from cluster import ROOT, run
from network import require_isolated_root
from rings import require_io_uring, ring_writes

sys.path.append(str(ROOT / "tools" / "benchmarks"))
from bench_load import load
from bench_peer import Peer


class LogInMemoryTests(unittest.TestCase):
    def test_every_member_stores_every_write(self):
        require_isolated_root()
        require_io_uring()
        folder = self.enterContext(tempfile.TemporaryDirectory())
        run(["mount", "-t", "tmpfs", "tmpfs", folder])
        self.addCleanup(run, ["umount", "--lazy", folder])
        with mock.patch("tempfile.tempdir", folder):
            peer = self.enterContext(closing(Peer("martlet", 3)))
        for in_flight in 1, 2:
            done = load(peer, "kubernetes", 1, in_flight, 600_000, keys=100, requests=12_000,
                        seed=in_flight, value_bytes=2048)
            self.assertEqual(done["writes"], 12_000)
        # A quorum hides one member whose log hangs, but a linearizable read from it does not.
        self.assertTrue(peer.is_healthy())
        for pid in peer.pids():
            self.assertGreater(ring_writes(pid)[1], 1000)

"""More than three replicas can do, in control groups of 512 MB: none is killed for its memory, and no
lease ends that is kept alive meanwhile."""

import contextlib
import multiprocessing
import re
import sys
import unittest

from cluster import BENCH_ENVIRONMENT, ROOT, run, wait_for
from wire import Broken, Connection, field, put

sys.path.insert(0, str(ROOT / "tools" / "benchmarks"))
from bench_flood import control_groups, flood, small_members  # noqa: E402
from bench_store import KV, everything  # noqa: E402

# Saturates CPU and memory.
RUN_ALONE = True
# "grpc-status: 8", which is "too many requests", as a new connection compresses it.
EXHAUSTED = bytes.fromhex("889acac8b21234da8f0138")


def listed_bytes(port, request):
    """The size of the answer, or None if the member has no room for it now."""
    with contextlib.closing(Connection(port)) as connection:
        try:
            return connection.call(KV + "Range", request)
        except Broken:
            if EXHAUSTED in connection.headers:
                return None
            raise


class MemoryTests(unittest.TestCase):
    def setUp(self):
        folder, reason = control_groups()
        if folder is None:
            self.skipTest(reason)

    def flood(self):
        """How many leases lived, quiet and under the flood; no flood may kill a member."""
        report = run([f"{ROOT}/tools/bench", "flood", "--seconds", "12"], timeout=300,
                     env=BENCH_ENVIRONMENT).out
        print(f"\n{report}", end="", flush=True)
        self.assertEqual(len(re.findall(r"^member \d: lives", report, re.M)), 3, report)
        self.assertNotIn("BROKE OFF", report)
        puts = int(re.search(r"Put: (\d+) answered whole", report)[1])
        self.assertGreater(puts, 0, report)
        return re.findall(r"^  (\d) of 3 leases of 5 s live", report, re.M)

    def test_a_flood_kills_nobody_and_ends_no_lease(self):
        """Leases of 5 s, each kept alive through another member. That the leader stays is printed and
        not asked for: beside another program's load it need not hold."""
        lives = self.flood()
        # On a slow machine one keep-alive may wait for 5 s behind the flood; not in every flood.
        if lives != ["3", "3"]:
            lives = self.flood()
        self.assertEqual(lives, ["3", "3"])

    def test_a_flood_of_sorted_lists_kills_nobody(self):
        """The newest first: all is looked at before the first key is sent."""
        newest_first = everything() + field(5, 2) + field(6, 3)
        done, seconds = multiprocessing.Queue(), 10
        with small_members(512) as (members, groups, ports):
            workers = [multiprocessing.Process(
                target=flood, args=(port, KV + "Range", newest_first, 20, seconds, done))
                for port in ports]
            for worker in workers:
                worker.start()
            counts = [done.get(timeout=seconds + 60) for _ in workers]
            for worker in workers:
                worker.join()
            print(f"\nsorted lists: {counts}", flush=True)
            self.assertEqual([group.killed() for group in groups], [0, 0, 0])
            for port, (_, _, _, _, taken) in zip(ports, counts):
                self.assertGreater(taken, 0)
                # The lists that the flood abandoned hold their room until a reader gets to them.
                size = wait_for("room for a list", lambda: listed_bytes(port, newest_first))
                self.assertGreater(size, 60_000_000)
            self.assertEqual([group.killed() for group in groups], [0, 0, 0])

    def test_a_transaction_that_reads_everything_kills_nobody(self):
        """Ten times 60 MB: what only reads is answered, what writes as well is refused; through every
        member, and by all of them alike."""
        tenfold = field(2, field(1, everything())) * 10
        with small_members(512) as (members, groups, ports):
            for port in ports:
                connection = Connection(port)
                self.assertGreater(connection.call(KV + "Txn", tenfold), 600_000_000)
                with self.assertRaises(Broken):
                    connection.call(KV + "Txn", field(2, field(2, put(b"new", b"1"))) + tenfold)
                connection.call(KV + "Put", put(b"after", b"1"))
                connection.close()
            self.assertEqual(members.ctl("get", "new").out, "")
            self.assertEqual([group.killed() for group in groups], [0, 0, 0])


if __name__ == "__main__":
    unittest.main()

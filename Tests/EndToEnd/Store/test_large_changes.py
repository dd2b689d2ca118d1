"""Requests of a few bytes that touch all keys, on members in control groups of 192 MiB: none is
killed for its memory, and the leader stays."""

import contextlib
import json
import signal
import sys
import unittest

from cluster import ROOT, wait_for
from members import Members
from wire import Connection, field, fields, put, transaction

sys.path.insert(0, str(ROOT / "tools" / "benchmarks"))
from bench_flood import ControlGroup, control_groups  # noqa: E402
from bench_store import KV, everything  # noqa: E402

# Saturates CPU and memory.
RUN_ALONE = True
KEYS, LEASE = 512_000, 7


def key(number):
    return b"/sessions/%032d" % number


class LargeChangeTests(unittest.TestCase):
    def setUp(self):
        folder, reason = control_groups()
        if folder is None:
            self.skipTest(reason)
        self.groups = [ControlGroup(number, 192) for number in (1, 2, 3)]
        for group in self.groups:
            self.addCleanup(group.remove)
        self.members = Members(["--election-timeout=500", "--heartbeat-interval=50"],
                               before=dict(enumerate((g.enter for g in self.groups), 1)))
        self.addCleanup(self.members.close)
        self.members.start_all()
        connection = self.connect(1)
        connection.call("/etcdserverpb.Lease/LeaseGrant", field(1, 3600) + field(2, LEASE))
        connection.load(KV + "Txn", (
            transaction([put(key(number), b"x", LEASE) for number in range(first, first + 128)])
            for first in range(0, KEYS, 128)), at_once=8)

    def connect(self, number):
        return self.enterContext(contextlib.closing(Connection(self.members.port(number))))

    def status(self, number):
        out = self.members.ctl("endpoint", "status", "-w", "json", number=number).out
        return json.loads(out)[0]["Status"]

    def leader(self):
        return next(number for number in (1, 2, 3)
                    if (status := self.status(number))["leader"] == status["header"]["member_id"])

    def assert_all_serve(self):
        for number in 1, 2, 3:
            wait_for("a put", lambda number=number: self.members.ctl(
                "put", "after", "1", number=number, check=False).code == 0)
        self.assertEqual([group.killed() for group in self.groups], [0, 0, 0])

    def test_a_watcher_gets_a_deletion_of_everything_in_one_message(self):
        # A file of this size is opened in another way than a new one.
        for number in 1, 2, 3:
            self.members.stop(number, signal.SIGTERM)
        self.members.start_all()
        watcher, data = self.connect(2), bytearray()
        start = self.status(2)["header"]["revision"] + 1
        watcher.begin("/etcdserverpb.Watch/Watch",
                      field(1, everything() + field(3, start) + field(6, 1)), ends=False)

        def response():
            while len(data) < 5 or len(data) < 5 + int.from_bytes(data[1:5], "big"):
                self.assertFalse(watcher.ended)
                watcher.read(lambda _, payload: data.extend(payload))
            end = 5 + int.from_bytes(data[1:5], "big")
            message, data[:end] = bytes(data[5:end]), b""
            return fields(message)

        self.assertEqual(response().get(3), [1])
        self.connect(1).begin(KV + "DeleteRange", everything())
        events = response()[11]
        self.assertEqual(len(events), KEYS)
        for number in range(0, KEYS, 997):
            before = fields(fields(events[number])[3][0])
            self.assertEqual((before[1], before[5]), ([key(number)], [b"x"]))
        self.assert_all_serve()

    def call(self, numbers, path, request):
        """On a slow machine a call times out, and takes effect all the same."""
        calls = [(connection := self.connect(number), connection.begin(path, request))
                 for number in numbers]
        for connection, stream in calls:
            while stream not in connection.ended:
                connection.read()
        self.assert_all_serve()

    def test_the_leader_stays_through_long_counts_and_a_lease_ends_with_all_keys(self):
        leader = self.leader()
        term = self.status(leader)["raftTerm"]
        count = field(2, field(1, everything() + field(9, 1)))
        # Only the member with the client counts, so first the leader is busy, then its followers.
        for numbers in {leader}, {1, 2, 3} - {leader}:
            self.call(numbers, KV + "Txn", count * 127 + field(2, field(2, put(b"a", b"1"))))
            self.assertEqual([self.status(number)["raftTerm"] for number in (1, 2, 3)], [term] * 3)
        self.call([leader], "/etcdserverpb.Lease/LeaseRevoke", field(1, LEASE))
        self.assertEqual(self.members.ctl("get", "", "--prefix", "--keys-only").out.split(),
                         ["a", "after"])


if __name__ == "__main__":
    unittest.main()

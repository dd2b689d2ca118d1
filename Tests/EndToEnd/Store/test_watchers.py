"""Many watchers: ten thousand cost the leader no heartbeat, and thousands share a connection."""

import json
import os
import unittest

from cluster import BINARIES, ETCDCTL, Cluster, run, wait_for
from wire import Connection, field, put

# Counts elections under load.
RUN_ALONE = True


class WatcherTests(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(nodes=0, flags=["--store-only", "--plaintext"])
        self.cluster.up()

    def tearDown(self):
        self.cluster.close()

    def port(self, number):
        return self.cluster.store_port + 10 * (number - 1)

    def status(self):
        """Of each member."""
        endpoints = ",".join(f"127.0.0.1:{self.port(number)}" for number in (1, 2, 3))
        answer = run([ETCDCTL, "--endpoints", endpoints, "endpoint", "status", "-w", "json"],
                     env={**os.environ, "ETCDCTL_API": "3"})
        return [member["Status"] for member in json.loads(answer.out)]

    def leadership(self):
        """The term and the leader's number, once all agree."""
        members = self.status()
        agreed = {(status["raftTerm"], status.get("leader")) for status in members}
        numbers = [number for number, status in enumerate(members, 1)
                   if status["header"]["member_id"] == status.get("leader")]
        return (members[0]["raftTerm"], numbers[0]) if len(agreed) == 1 and numbers else None

    def test_they_cost_no_election(self):
        elections = 0
        for _ in range(3):
            before = wait_for("a leader", self.leadership)
            report = json.loads(run(
                [f"{BINARIES}/store-bench", "--endpoint", f"127.0.0.1:{self.port(before[1])}",
                 "--workload", "watch", "--connections", "100", "--streams", "100",
                 "--requests", "50"], timeout=300).out)
            if wait_for("a leader", self.leadership) == before:
                self.assertEqual(report["failed"], 0, report)
            else:
                elections += 1
        # A machine that stands still for a moment costs one too; watchers that did would each time.
        self.assertLessEqual(elections, 1)

    def test_a_stream_for_each_on_one_connection(self):
        """As Go's client has them: one for every context that it is called with."""
        count = 2000
        connection = Connection(self.port(1))
        self.addCleanup(connection.close)
        for _ in range(count):
            connection.begin("/etcdserverpb.Watch/Watch", field(1, field(1, b"w")), ends=False)
        while len(connection.received) < count:
            connection.read()
        # One more request, while they are all open.
        connection.call("/etcdserverpb.KV/Put", put(b"w", b"1"))
        self.assertEqual(len(connection.ended), 1)

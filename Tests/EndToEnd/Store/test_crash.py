"""kill -9 and power cuts while clients write: nothing acknowledged is lost."""

import json
import os
import pathlib
import shutil
import signal
import statistics
import subprocess
import threading
import time
import unittest

from cluster import Cluster, wait_for

# Measures failover gaps.
RUN_ALONE = True


def is_stopped(pid):
    try:
        return all("State:\tT" in (task / "status").read_text()
                   for task in pathlib.Path(f"/proc/{pid}/task").iterdir())
    except (FileNotFoundError, ProcessLookupError):
        return False


class Writer:
    """Puts numbered keys through one replica after another and keeps what was acknowledged."""

    def __init__(self, cluster, prefix):
        self.cluster = cluster
        self.prefix = prefix
        self.acknowledged = []
        self.times = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.loop)

    def loop(self):
        # One long-lived etcdctl would hide reconnects; the store command keeps one connection
        # per replica and moves on when one is gone.
        command = [
            "store", "put", "--stdin", "--data-dir", self.cluster.directory,
        ]
        from cluster import MARTLET
        process = subprocess.Popen(
            [MARTLET, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        number = 0
        while not self.stopping.is_set():
            number += 1
            key = f"{self.prefix}/{number:06}"
            process.stdin.write(f"{key} {number}\n")
            process.stdin.flush()
            answer = process.stdout.readline().split()
            if answer[:1] == ["OK"]:
                self.acknowledged.append(key)
                self.times.append(time.monotonic())
        process.stdin.close()
        process.wait(timeout=60)

    def __enter__(self):
        self.thread.start()
        wait_for("first writes", lambda: len(self.acknowledged) > 20)
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.thread.join(timeout=30)

    def longest_gap(self):
        return max(b - a for a, b in zip(self.times, self.times[1:]))


def keys(cluster, prefix, number=1):
    out = cluster.etcdctl("get", "--prefix", prefix, "--keys-only", number=number).out
    return set(out.split())


class KillTests(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(nodes=0)
        self.cluster.up()

    def tearDown(self):
        self.cluster.close()

    def kill_leader(self, prefix):
        """Answers the longest gap between acknowledged writes."""
        leader = wait_for("a leader", self.cluster.leader)
        with Writer(self.cluster, prefix) as writer:
            os.kill(self.cluster.pid(f"replica-{leader}"), signal.SIGKILL)
            wait_for("the replica is back", lambda: self.cluster.etcdctl(
                "endpoint", "health", number=leader, check=False).code == 0)
            written = len(writer.acknowledged)
            wait_for("further writes", lambda: len(writer.acknowledged) > written + 200)
        for number in (1, 2, 3):
            missing = set(writer.acknowledged) - keys(self.cluster, prefix, number)
            self.assertEqual(missing, set(), f"lost on replica {number}")
        other = leader % 3 + 1
        self.cluster.kubectl("get", "namespaces", context=f"martlet-{other}")
        return writer.longest_gap()

    def test_leader_killed_while_writing(self):
        # Another five times if something else had the processors.
        for attempt in "ab":
            gaps = [self.kill_leader(f"kill-{attempt}{number}") for number in range(5)]
            print(f"longest gap between acknowledged writes, 5 leader kills: {sorted(gaps)}")
            if statistics.median(gaps) <= 1.0:
                break
        self.assertLessEqual(statistics.median(gaps), 1.0)

    def test_everything_killed_at_once(self):
        self.cluster.kubectl("create", "configmap", "kept", "--from-literal=a=b")
        with Writer(self.cluster, "all") as writer:
            self.cluster.kill_everything()
            writer.stopping.set()
        self.cluster.up()
        self.assertEqual(set(writer.acknowledged) - keys(self.cluster, "all"), set())
        kept = self.cluster.get_json("configmap", "kept")
        self.assertEqual(kept["data"], {"a": "b"})

    def test_crashes_cost_a_replica_neither_its_file_nor_a_write(self):
        damaged = os.path.join(self.cluster.directory, "replica-2", "keyspace.damaged")
        with Writer(self.cluster, "crash") as writer:
            for _ in range(2):
                pid = self.cluster.pid("replica-2")
                os.kill(pid, signal.SIGSEGV)
                wait_for("it has ended", lambda: not os.path.exists(f"/proc/{pid}"))
                wait_for("it serves", lambda: self.cluster.etcdctl(
                    "endpoint", "health", number=2, check=False).code == 0)
                self.assertFalse(os.path.exists(damaged))
        self.assertEqual(set(writer.acknowledged) - keys(self.cluster, "crash", 2), set())

    def test_power_cut(self):
        with Writer(self.cluster, "power") as writer:
            pids = [self.cluster.process.pid] + self.cluster.pids()
            for pid in pids:
                os.kill(pid, signal.SIGSTOP)
            # Threads go on until the one that takes the signal gets a core.
            wait_for("every thread has stopped", lambda: all(map(is_stopped, pids)))
            image = os.path.join(self.cluster.scratch, "image")
            shutil.copytree(self.cluster.directory, image)
            acknowledged = list(writer.acknowledged)
            for pid in pids:
                os.kill(pid, signal.SIGCONT)
        self.cluster.stop()
        shutil.rmtree(self.cluster.directory)
        os.rename(image, self.cluster.directory)
        for path in os.listdir(self.cluster.directory):
            if path.endswith(".pid"):
                os.unlink(os.path.join(self.cluster.directory, path))
        self.cluster.up()
        self.assertEqual(set(acknowledged) - keys(self.cluster, "power"), set())


class ReplaceTests(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(nodes=0)
        self.cluster.up()
        for number in range(50):
            self.cluster.etcdctl("put", f"r{number:02}", "x")

    def tearDown(self):
        self.cluster.close()

    def check_replaced(self):
        self.cluster.store("member", "replace", "2")
        wait_for("replica 2 is rebuilt", lambda: len(keys(self.cluster, "r", 2)) == 50)
        status = json.loads(
            self.cluster.etcdctl("endpoint", "status", "-w", "json", number=2).out)
        self.assertTrue(status)
        self.cluster.etcdctl("put", "after", "replace", number=2)
        self.assertEqual(
            self.cluster.etcdctl("get", "after", "--print-value-only", number=1).out,
            "replace\n")

    def test_directory_lost_while_stopped(self):
        self.cluster.stop()
        shutil.rmtree(self.cluster.directory + "/replica-2")
        try:
            self.cluster.up(seconds=15)
        except AssertionError:
            pass  # Two of three serve; the third says that it is to be replaced.
        self.check_replaced()

    def test_directory_lost_while_running(self):
        shutil.rmtree(self.cluster.directory + "/replica-2")
        self.check_replaced()
        # Once more: it was a learner before, and must not take the voter's id for that.
        shutil.rmtree(self.cluster.directory + "/replica-2")
        self.check_replaced()


if __name__ == "__main__":
    unittest.main()

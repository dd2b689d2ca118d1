"""A replica that hangs in part is named, turns its clients away, and is not relied on."""

import contextlib
import os
import subprocess
import unittest

from cluster import MARTLET, run, wait_for
from freezer import frozen, frozen_disk, own_disk
from members import Members
from network import require_isolated_root
from test_store_status import page, status, store


class StalledReplicaTests(unittest.TestCase):
    def setUp(self):
        require_isolated_root()
        self.members = self.enterContext(contextlib.closing(Members()))

    def start(self):
        members = self.members
        members.start_all()
        self.healthy, self.stalled = members.client(1), members.client(3)
        self.succeeds(self.healthy, "transfer-leader", "infra1")
        self.succeeds(self.stalled, "put", "k", "old")

    def succeeds(self, *arguments):
        wait_for(arguments[1], lambda: store(*arguments, check=False).code == 0)

    def assert_stalled(self):
        self.assertIn("stalled", page(self.members.port(3), "/readyz")[1])
        status(self.healthy, "2 of 3 voters working: the store survives 0")
        self.succeeds(f"{self.stalled},{self.healthy}", "put", "k", "new")

    def assert_recovers(self):
        status(self.healthy, "3 of 3 voters working")
        self.assertEqual(wait_for("a read", lambda: store(
            self.stalled, "get", "k", "--print-value-only", check=False).out), "new\n")

    def test_a_log_that_hangs_in_an_idle_cluster(self):
        self.start()
        with frozen(self.members.processes[3].pid, "log"):
            wait_for("the refusal", lambda: "not enough started members" in store(
                self.healthy, "member", "remove", "infra2", check=False).err)
            wait_for("its log", lambda: "stalled: the disk" in self.members.log(3))
            self.assert_stalled()
            self.assertIn("stalled", status(self.healthy, "2 of 3")["infra3"]["STATE"])
        self.assert_recovers()

    def test_a_core_that_hangs(self):
        def is_noticed():
            # Only short rounds run on another thread.
            store(self.healthy, "put", "large", input="x" * 300_000, check=False)
            return "stalled: the replica" in self.members.log(3)

        self.start()
        with frozen(self.members.processes[3].pid, "replica"):
            wait_for("its log", is_noticed, every=2)
            self.assert_stalled()
        self.assert_recovers()

    def test_a_frozen_file_system_with_the_log_on_it(self):
        disk, log = self.members.data(3), self.members.folder + "/infra3.log"
        self.enterContext(own_disk(disk))
        os.rmdir(disk + "/lost+found")
        os.symlink(disk + "/server.log", log)
        self.start()
        self.addCleanup(self.members.stop, 3)
        with frozen_disk(disk):
            self.succeeds(self.healthy, "put", "k", "new")
            wait_for("a refusal", lambda: "stalled" in store(
                self.stalled, "put", "k", "new", check=False, timeout=90).err)
            self.assert_stalled()
        self.assert_recovers()
        with frozen_disk(disk), contextlib.ExitStack() as clients:
            # Each such read stops the event loop that serves it.
            for _ in range(2 * os.cpu_count()):
                reader = clients.enter_context(subprocess.Popen(
                    [MARTLET, "store", "get", "k", "--serializable", "--endpoints", self.stalled],
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
                clients.callback(reader.kill)
            probe = ["curl", "-sm3", "--noproxy", "*", self.stalled + "/readyz"]
            wait_for("a closed connection", lambda: run(probe, check=False).code in (52, 55, 56))
            store(f"{self.stalled},{self.healthy}", "put", "k", "new")
        self.assert_recovers()
        wait_for("its log", lambda: "all clients are disconnected" in self.members.log(3))

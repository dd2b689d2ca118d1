"""A replica that hangs in part is named, turns its clients away, and is not relied on."""

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import unittest

from cluster import MARTLET, run, wait_for
from freezer import frozen, frozen_disk, own_disk
from members import Members
from network import require_isolated_root
from rings import refuse_io_uring, require_io_uring, ring_writes
from test_store_status import page, status, store


def waits_for_a_lock(pid):
    flock = {"x86_64": "73 ", "aarch64": "32 "}[os.uname().machine]
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return any(path.read_text().startswith(flock)
                   for path in pathlib.Path(f"/proc/{pid}/task").glob("*/syscall"))
    return False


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
        self.members.before[3] = refuse_io_uring
        self.start()
        with frozen(self.members.processes[3].pid, "log"):
            wait_for("the refusal", lambda: "not enough started members" in store(
                self.healthy, "member", "remove", "infra2", check=False).err)
            wait_for("its log", lambda: "stalled: the disk" in self.members.log(3))
            self.assert_stalled()
            self.assertIn("stalled", status(self.healthy, "2 of 3")["infra3"]["STATE"])
        self.assert_recovers()

    def start_with_a_disk_for_the_log(self, image_folder=None):
        """Returns the folder of the third member's log, which it writes through io_uring."""
        def uses_ring():
            self.succeeds(self.stalled, "put", "k", "old")
            return any(ring_writes(self.members.processes[3].pid))

        require_io_uring()
        self.start()
        self.members.stop(3)
        log, = pathlib.Path(self.members.data(3)).rglob("log")
        aside = shutil.copytree(log, self.members.folder + "/aside")
        self.enterContext(own_disk(log, image_folder))
        os.rmdir(log / "lost+found")
        shutil.copytree(aside, log, dirs_exist_ok=True)
        self.members.start(3)
        self.addCleanup(self.members.stop, 3)
        wait_for("a write through io_uring", uses_ring)
        return log

    @contextlib.contextmanager
    def hanging_in_the_ring(self, disk, leader="infra1"):
        """Freezes the disk, and tries again if the write that hangs is one of the log's thread."""
        for _ in range(10):
            self.succeeds(self.healthy, "transfer-leader", leader)
            self.succeeds(self.stalled, "put", "k", "old")
            with frozen_disk(disk):
                store(self.healthy, "put", "k", "new", check=False)
                submitted, completed = ring_writes(self.members.processes[3].pid)
                if submitted > completed:
                    yield
                    return
        self.fail("no write hangs in the ring")

    def test_a_leader_whose_write_hangs_in_io_uring(self):
        log = self.start_with_a_disk_for_the_log()
        with self.hanging_in_the_ring(log, leader="infra3"):
            # Only a core that still runs says this.
            wait_for("its log", lambda: "stalled: the disk" in self.members.log(3))
            self.assert_stalled()
            self.assertNotIn("stalled: the replica", self.members.log(3))
        self.assert_recovers()

    def test_a_stop_waits_for_the_write_in_io_uring(self):
        log = self.start_with_a_disk_for_the_log()
        process = self.members.processes[3]
        with self.hanging_in_the_ring(log):
            process.terminate()
            wait_for("its peer port to close", lambda: run(
                ["curl", "-sm3", "--noproxy", "*", self.members.peer(3)], check=False).code == 7)
            self.assertIsNone(process.poll())
        self.assertEqual(process.wait(timeout=60), 0)
        self.members.start(3)
        self.assert_recovers()

    def test_a_start_waits_for_the_write_of_a_killed_process(self):
        device = self.members.folder + "/device"
        self.enterContext(own_disk(device))
        self.start_with_a_disk_for_the_log(image_folder=device)
        with self.hanging_in_the_ring(device):
            try:
                self.members.stop(3, signal.SIGKILL)
            except subprocess.TimeoutExpired:
                self.skipTest("the write hangs before it has left the process")
            self.members.start(3)
            wait_for("its wait", lambda: waits_for_a_lock(self.members.processes[3].pid))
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

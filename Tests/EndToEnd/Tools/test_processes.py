"""The search for processes that tests and benchmarks share."""

import os
import signal
import subprocess
import sys
import unittest

from processes import arguments, children, ending_with, family

PARENT = """
import subprocess, sys, threading
worker = subprocess.Popen([sys.executable, "-c", "print(flush=True); input()", "a worker"],
                          stdout=subprocess.PIPE)
worker.stdout.readline()
print(worker.pid, flush=True)
while True:
    helper = threading.Thread(target=subprocess.run, args=["true"])
    helper.start()
    helper.join()
"""


class ProcessTests(unittest.TestCase):
    def test_helpers_that_come_and_go_are_left_out(self):
        parent = self.enterContext(subprocess.Popen(
            [sys.executable, "-c", PARENT], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            start_new_session=True))
        self.addCleanup(os.killpg, parent.pid, signal.SIGKILL)
        worker = int(parent.stdout.readline())
        helpers = set()
        while len(helpers) < 200:
            helpers.update(children(parent.pid))
            self.assertEqual(family(parent.pid), [parent.pid, worker])
            self.assertEqual(ending_with("a worker"), [worker])

    def test_a_process_that_has_ended(self):
        with subprocess.Popen(["true"]) as process:
            process.wait()
        self.assertEqual((arguments(process.pid), children(process.pid)), ([], []))

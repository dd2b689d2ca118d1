"""An interrupted restore leaves no staging folders."""

import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

from cluster import MARTLET, wait_for


class InterruptedRestore(unittest.TestCase):
    def test_a_signal_removes_the_staging_folders(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Opening a pipe without a writer blocks, which holds the restore in the middle.
        (folder / "saved").mkdir()
        os.mkfifo(folder / "saved" / "1.snapshot")
        for number in (signal.SIGINT, signal.SIGTERM):
            restore = subprocess.Popen([MARTLET, "store", "snapshot", "restore",
                                        folder / "saved", "--data-dir", folder / "new"])
            self.addCleanup(restore.kill)
            wait_for("the restore has begun", (folder / "new.scratch").exists)
            (folder / "new.restoring" / "replica-1").mkdir(parents=True)
            restore.send_signal(number)
            self.assertEqual(restore.wait(timeout=60), 130)
            self.assertEqual(os.listdir(folder), ["saved"])

"""Commands take links, pipes and `-` for their files, and fail if they have not done their job."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from cluster import MARTLET, Cluster, free_ports, run

WRITERS = "store snapshot save", "store export", "backup save"


class Pipes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=0, replicas=1, flags=["--store-only"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        # More than a pipe holds.
        cls.cluster.store("put", "--stdin", input=f"big {os.urandom(300_000).hex()}\nword kept\n")

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.temporary = self.folder / "tmp"
        self.temporary.mkdir()

    def tearDown(self):
        self.assertEqual(os.listdir(self.temporary), [])

    def shell(self, line, code=0):
        """Runs a line in which $D names the cluster."""
        variables = {"TMPDIR": str(self.temporary), "D": "--data-dir=" + self.cluster.directory,
                     "PATH": f"{os.path.dirname(MARTLET)}:{os.environ['PATH']}"}
        done = run(["bash", "-o", "pipefail", "-c", line], env=os.environ | variables,
                   cwd=self.folder, check=False, timeout=120)
        self.assertEqual(done.code, code, f"{line}: {done}")
        return done

    def test_a_redirected_file_is_private(self):
        for writer in WRITERS:
            done = self.shell(f"umask 022; rm -f out; martlet {writer} - $D >out && stat -c %a out")
            self.assertEqual(done.out, "600\n")

    def test_messages_never_get_into_the_file(self):
        for writer in WRITERS:
            for line in ">out 2>&1", "2>&1 | cat >out":
                self.shell(f"martlet {writer} - $D {line}", code=1)
                self.assertIn("also standard error", (self.folder / "out").read_text())

    def test_a_time_without_a_zone_is_not_guessed(self):
        done = self.shell("TZ=CET-1 martlet store snapshot restore none --data-dir new"
                          " --to-time '2026-12-25 14:05:30'", code=64)
        self.assertIn("may be UTC or local time", done.err)

    def test_a_pipe_gets_only_the_file(self):
        for writer in WRITERS:
            done = self.shell(f"martlet {writer} - $D | martlet store snapshot verify -")
            self.assertRegex(done.out, r"\Astandard input is in order: .* 2 keys")
            self.assertIn("to standard output", done.err)
        self.assertIn("standard input is in order",
                      self.shell("martlet backup save - $D | martlet backup verify -").out)
        self.assertIn("version.txt", self.shell("martlet support-bundle - $D | tar -tz").out)
        self.assertIn("kept", self.shell("martlet store export - $D | martlet dump - get word").out)
        self.assertEqual(os.listdir(self.folder), ["tmp"])

    def test_links_stay_links(self):
        self.shell("mkfifo pipe; ln -s pipe to-pipe; ln -s file to-file; ln -s /proc/self/fd/1 own")
        for writer in WRITERS:
            self.shell(
                f"martlet {writer} to-pipe $D & martlet store snapshot verify pipe && wait $!")
            self.shell(f"martlet {writer} to-file $D && martlet store snapshot verify file")
            self.shell(f"martlet {writer} own $D >file && martlet store snapshot verify file")
        self.shell("test -p pipe -a -L to-pipe -a -L to-file -a -L own")

    def test_a_broken_pipe_fails(self):
        self.assertIn("Broken pipe", self.shell("martlet backup save - $D | head -c1 >f", 1).err)
        self.shell("martlet store snapshot save file $D")
        cut = self.shell("head -c 9000 file | martlet store snapshot verify -", 1)
        self.assertIn("standard input", cut.err)
        self.assertIn("is empty", self.shell(": | martlet store import - --data-dir new", 1).err)
        self.assertFalse((self.folder / "new").exists())

    def test_a_terminal_gets_no_file(self):
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        done = subprocess.run(
            [MARTLET, "backup", "save", "-", "--data-dir", self.cluster.directory],
            stdout=terminal, stderr=subprocess.PIPE, text=True, timeout=60)
        self.assertEqual(done.returncode, 1)
        self.assertIn("is a terminal", done.stderr)

    def test_restores_read_pipes(self):
        self.shell("mkdir real; ln -s real one")
        self.shell("martlet store export - $D | martlet store import - --data-dir one")
        self.shell(
            "martlet store snapshot save - $D | martlet store snapshot restore - --data-dir two")
        self.assertTrue((self.folder / "one").is_symlink())
        for folder in "real", "two":
            self.assertIn("kept", self.shell(f"martlet dump {folder} get word").out)
        start = f"martlet start --data-dir three --restore - --store-port {free_ports(10)}"
        self.addCleanup(run, [MARTLET, "stop", "--data-dir", self.folder / "three"], check=False)
        refused = self.shell(f"martlet backup save - $D | {start} --anonymous-auth=false", 1)
        self.assertIn("nothing is restored: --anonymous-auth", refused.err)
        self.shell(f"martlet backup save - $D | {start}")
        self.assertEqual(self.shell("martlet store get word --data-dir three").out, "word\nkept\n")

    def test_one_failed_line_fails_the_batch(self):
        done = self.shell(r"printf 'big\nword kept\n' | martlet store put --stdin $D", 1)
        self.assertEqual(done.out.splitlines()[1:], ["OK"])
        self.assertIn("1 of 2 lines failed", done.err)

    def test_output_that_is_lost_fails(self):
        for command in "store get big", "store member list", "config show":
            done = self.shell(f"ulimit -f 0; martlet {command} $D >file", 1)
            self.assertIn("cannot write the output", done.err)
        self.shell("martlet store watch --prefix '' --rev 1 $D | head -c1")

    def test_flags_without_an_effect_are_refused(self):
        for line, cause in [
            ("start --data-dir new --store-only --runtime process", "--runtime has no effect"),
            ("store get word $D --cert c --key k", "need --endpoints"),
            ("store get word $D --endpoints http://127.0.0.1:1", "does not go with --endpoints"),
            ("store put word --stdin $D", "or --stdin"), ("changes -A -n shop", "not both"),
        ]:
            self.assertIn(cause, self.shell("martlet " + line, 64).err)
        self.assertEqual(os.listdir(self.folder), ["tmp"])

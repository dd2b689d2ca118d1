"""martlet-dump: every action on live replicas and snapshot files, the checks on damaged ones too."""

import base64
import fcntl
import glob
import json
import mmap
import os
import shutil
import subprocess
import tempfile
import unittest

from cluster import DUMP, Cluster, run


def dump(path, *arguments, check=True, env=None):
    return run([DUMP, path, *arguments], check=check, env=env)


def lines(path, *arguments):
    return [json.loads(line) for line in dump(path, *arguments, "--json").out.splitlines()]


def flip(content, needle, offset):
    """Flips a bit so many bytes behind the start of everything that reads like this."""
    place = content.find(needle)
    assert place >= 0, needle
    while place >= 0:
        content[place + offset] ^= 1
        place = content.find(needle, place + 1)


def wrong_meta_page(content):
    """The older of the two, so that nothing is lost."""
    page = min((0, 4096), key=lambda page: int.from_bytes(content[page + 144:page + 152], "little"))
    content[page + 16] ^= 1


class DumpTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=0, flags=["--store-only", "--archive"])
        cls.cluster.up()
        for number in range(40):
            cls.cluster.store("put", f"/k/{number % 10}", f"needle-{number}-" + "x" * 3000)
        cls.cluster.store("del", "/k/3")
        cls.file = os.path.join(cls.cluster.scratch, "snapshot")
        cls.cluster.store("snapshot", "save", cls.file)
        cls.replica = cls.cluster.directory + "/replica-1"

    @classmethod
    def tearDownClass(cls):
        cls.cluster.close()

    def test_stat_names_prefixes_and_dead_space(self):
        for path in (self.replica, self.file):
            groups = [line for line in lines(path, "stat") if line["part"] == "prefix"]
            keys = {group["prefix"]: group for group in groups}
            self.assertEqual(keys["/k/"]["keys"], 9)
            self.assertGreater(keys["/k/"]["deadBytes"], 50_000)
            self.assertIn("DEAD", dump(path, "stat").out)

    def test_hashes_agree_between_replicas_and_snapshot(self):
        hashes = {lines(path, "hash", "--revision", "30")[0]["hash"]
                  for path in (self.replica, self.file,
                               self.cluster.directory + "/replica-2",
                               self.cluster.directory + "/replica-3")}
        self.assertEqual(len(hashes), 1)

    def test_live_replicas_are_compared_at_a_common_revision(self):
        verdict, = lines(self.replica, "compare", self.cluster.directory + "/replica-2")
        self.assertTrue(verdict["equal"])
        self.assertEqual(verdict["revision"], verdict["otherRevision"])

    def test_diff_history_and_get(self):
        newest = lines(self.file, "hash")[0]["revision"]
        changes = {line["key"]: line["change"]
                   for line in lines(self.file, "diff", str(newest - 1), str(newest))}
        self.assertEqual(changes, {"/k/3": "removed"})
        self.assertEqual(len(lines(self.file, "history", "/k/3")), 5)
        self.assertIn("needle-33", dump(self.file, "get", "/k/3", "--revision",
                                        str(newest - 1)).out)

    def test_export_is_etcds_json(self):
        found = lines(self.file, "export", "/k/")
        self.assertEqual(len(found), 9)
        first = found[0]
        self.assertEqual(base64.b64decode(first["key"]), b"/k/0")
        self.assertTrue(base64.b64decode(first["value"]).startswith(b"needle-30-"))
        answer = json.loads(self.cluster.etcdctl("get", "/k/0", "-w", "json").out)["kvs"][0]
        for field in ("key", "value", "create_revision", "mod_revision", "version"):
            self.assertEqual(first[field], answer[field])

    def test_log_filters(self):
        writes = lines(self.replica, "log", "--key", "/k/3")
        self.assertEqual(len(writes), 5)
        self.assertTrue(all(line["milliseconds"] > 0 for line in writes))
        one = writes[0]["index"]
        self.assertEqual([line["index"] for line in
                          lines(self.replica, "log", "--index", f"{one}..{one + 1}")],
                         [one, one + 1])
        self.assertEqual(lines(self.replica, "log", "--type", "compact"), [])
        self.assertEqual(lines(self.replica, "log", "--term", "999"), [])
        self.assertEqual(dump(self.replica, "log", "--type", "nonsense", check=False).code, 64)

    def copy(self, name, change):
        """The replica's directory, with the keyspace file changed by a function of its bytes."""
        copy = os.path.join(self.cluster.scratch, name)
        # A scrub commits first.
        self.cluster.store("scrub")
        run(["cp", "-r", self.replica, copy])
        with open(os.path.join(copy, "keyspace", "data.mdb"), "r+b") as file:
            with mmap.mmap(file.fileno(), 0) as content:
                change(content)
        return copy

    def test_verify_and_repair_of_damage(self):
        self.assertEqual(dump(self.replica, "verify", check=False).code, 0)
        copy = self.copy("damaged", lambda content: flip(content, b"needle-35-", 8))
        found = dump(copy, "verify", check=False)
        self.assertEqual(found.code, 1, found)
        self.assertIn("at byte", found.out)
        self.assertIn("/k/5", found.out)
        target = os.path.join(self.cluster.scratch, "repaired")
        refused = dump(copy, "repair", target, check=False)
        self.assertEqual(refused.code, 2)
        self.assertFalse(os.path.exists(target))
        self.assertIn("the repair is complete", dump(copy, "repair", target + "-log", "--yes").out)
        self.assertEqual(lines(target + "-log/repaired.snapshot", "export", "/k/"),
                         lines(self.file, "export", "/k/"))
        for name in "log", "snapshots":
            shutil.rmtree(os.path.join(copy, name), ignore_errors=True)
        done = dump(copy, "repair", target, "--yes", check=False)
        self.assertEqual(done.code, 3, done)
        self.assertIn("lost", done.out)
        self.assertIn("/k/5", done.out)
        repaired = os.path.join(target, "repaired.snapshot")
        self.assertEqual(dump(repaired, "verify", check=False).code, 0)
        kept = {base64.b64decode(line["key"]): line["mod_revision"]
                for line in lines(repaired, "export", "/k/")}
        whole = {base64.b64decode(line["key"]): line["mod_revision"]
                 for line in lines(self.file, "export", "/k/")}
        self.assertLess(kept.pop(b"/k/5"), whole.pop(b"/k/5"))
        self.assertEqual(kept, whole)

    def test_two_readers_have_the_same_process_id(self):
        """As in two containers. The first one waits for its pipe, with the keyspace open."""
        alone = ["unshare", "--pid", "--fork", "--kill-child", DUMP, self.replica]
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
        self.cluster.store("put", "/large", "x" * 100_000)
        self.addCleanup(self.cluster.store, "del", "/large")
        first = subprocess.Popen([*alone, "export"], stdout=writer)
        os.close(writer)
        self.addCleanup(first.wait)
        self.addCleanup(first.kill)
        self.assertEqual(os.read(reader, 1), b"{")
        self.assertIn("needle-36-", run([*alone, "get", "/k/6"]).out)

    def shown_of_damaged(self, copy, *arguments):
        """What is shown all the same, with one line that says so."""
        with tempfile.TemporaryDirectory() as folder:
            found = dump(copy, *arguments, check=False, env={**os.environ, "TMPDIR": folder})
            self.assertEqual(os.listdir(folder), [])
        self.assertEqual(found.code, 1, found)
        self.assertEqual(found.err.count("shown is what is intact of " + copy), 1, found)
        return found.out

    def test_damage_between_pages_and_indexes_hides_nothing(self):
        meta = self.copy("meta", wrong_meta_page)
        # Behind the name stand a zero byte, revision and sub, and behind those the entry.
        history = self.copy("history", lambda content: flip(content, b"/k/5\0", 17))
        actions = [["keys"], ["history", "/k/5"], ["diff", "2", "30"]]
        others = [["keys", "/k/"], ["get", "/k/5"], ["hash"], ["export"]]
        # Counting keys and changes by prefix takes no look at history.
        for copy, tried in ((meta, actions + others), (history, actions[1:])):
            for action in tried:
                with self.subTest(copy=copy, action=action):
                    self.assertEqual(self.shown_of_damaged(copy, *action),
                                     dump(self.replica, *action).out)
        self.assertIn("keyspace, what is intact", self.shown_of_damaged(meta, "stat"))

    def test_a_damaged_value_ends_nothing(self):
        copy = self.copy("value", lambda content: flip(content, b"needle-35-", 8))
        shown = [json.loads(line) for line in self.shown_of_damaged(copy, "export").splitlines()]
        values = {base64.b64decode(line["key"]): base64.b64decode(line["value"]) for line in shown}
        self.assertEqual(len(values), len(shown))
        self.assertTrue(values[b"/k/5"].startswith(b"needle-25-"))
        self.assertTrue(values[b"/k/6"].startswith(b"needle-36-"))
        self.assertEqual(set(values), {base64.b64decode(line["key"])
                                       for line in lines(self.file, "export")})
        self.assertIn("needle-25-", self.shown_of_damaged(copy, "get", "/k/5"))
        self.shown_of_damaged(copy, "hash")
        # What does not read the value does not meet the damage.
        self.assertEqual(dump(copy, "keys", "/k/").out, dump(self.replica, "keys", "/k/").out)

    def test_damage_of_the_log_is_told_to_programs(self):
        whole, = (line for line in lines(self.replica, "stat") if line["part"] == "log")
        self.assertEqual(whole["damage"], [])
        copy = self.copy("log", lambda content: None)
        segment = min(glob.glob(copy + "/log/*.wal"))
        content = bytearray(open(segment, "rb").read())
        flip(content, b"needle-20-", 8)
        open(segment, "wb").write(content)
        for action in ("stat", "log"):
            found = dump(copy, action, "--json", check=False)
            self.assertEqual(found.code, 1, found)
            shown = [json.loads(line) for line in found.out.splitlines()]
            self.assertGreater(len(shown), 2)
            if action == "stat":
                damage, = (line["damage"] for line in shown if line["part"] == "log")
                self.assertIn(f"{segment} is damaged at byte", damage[0])
            else:
                self.assertIn(segment, found.err)

    def test_verify_reports_snapshots_that_it_cannot_list(self):
        copy = self.copy("unlisted", lambda content: None)
        folder = os.path.join(copy, "snapshots")
        shutil.rmtree(folder, ignore_errors=True)
        os.symlink(folder, folder)
        found = dump(copy, "verify", check=False)
        self.assertEqual(found.code, 2, found)
        self.assertIn(folder, found.out)

    def test_verify_of_snapshot_files(self):
        content = bytearray(open(self.file, "rb").read())
        content[len(content) // 2] ^= 1
        bad = os.path.join(self.cluster.scratch, "bad.snapshot")
        open(bad, "wb").write(content)
        found = dump(bad, "verify", check=False)
        self.assertEqual(found.code, 1)
        self.assertIn("revision", found.out)
        self.assertIn("unpacked, what is intact", self.shown_of_damaged(bad, "stat"))
        target = os.path.join(self.cluster.scratch, "saved")
        saved = dump(bad, "repair", target, "--yes", check=False)
        self.assertEqual(saved.code, 3, saved)
        self.assertIn("damaged; held", saved.out)
        repaired = os.path.join(target, "repaired.snapshot")
        self.assertEqual(dump(repaired, "verify", check=False).code, 0)
        self.assertEqual(dump("/etc/passwd", "verify", check=False).code, 2)
        self.assertEqual(dump("/nonexistent", "verify", check=False).code, 2)


if __name__ == "__main__":
    unittest.main()

"""`store undo`, `get --json`, `put --if-revision` and loading an export, on Martlet and etcd."""

import base64
import datetime
import json
import os
import pathlib
import shlex
import subprocess
import tempfile
import unittest

from cluster import MARTLET, Cluster, Result, run, wait_for
from etcd import Etcd


def records(keys):
    """The lines that load these keys and values."""
    return "".join(
        json.dumps({"key": base64.b64encode(key).decode(),
                    "value": base64.b64encode(value).decode()})
        + "\n" for key, value in keys.items())


def now():
    return datetime.datetime.now(datetime.UTC).isoformat()


class Cases:
    """What holds on both stores. etcdctl is the judge of what they contain."""

    def setUp(self):
        self.prefix = f"/{self._testMethodName[5:15]}/"
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def store(self, *words, code=0, input=""):
        done = run([MARTLET, "store", *map(str, words), *self.flags], input=input, check=False)
        self.assertEqual(done.code, code, done)
        return done

    def undo(self, *words, **options):
        return self.store("undo", self.prefix, *words, **options)

    def read(self, *flags):
        return json.loads(self.etcdctl("get", "--prefix", self.prefix, "-w", "json", *flags).out)

    def revision(self):
        return self.read()["header"]["revision"]

    def contents(self):
        return {base64.b64decode(one["key"])[len(self.prefix):]:
                base64.b64decode(one.get("value", ""))
                for one in self.read().get("kvs", [])}

    def load(self, keys):
        """Returns the revision that has them."""
        lines = records({self.prefix.encode() + key: value for key, value in keys.items()})
        self.store("put", "--stdin", input=lines)
        return self.revision()

    def paste(self, done, label):
        line = next(line for line in done.out.splitlines() if line.startswith(label))
        return run([*shlex.split(line.removeprefix(label)), "--yes"])

    def undo_after(self, revision, *meanwhile):
        """Runs etcdctl between the preview and the answer."""
        process = self.enterContext(subprocess.Popen(
            [MARTLET, "store", "undo", self.prefix, f"--to={revision}", *self.flags], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.assertEqual(process.stderr.read(9), "Continue?")
        self.etcdctl(*meanwhile)
        out, error = process.communicate("y\n", timeout=60)
        return Result(subprocess.CompletedProcess(process.args, process.returncode, out, error))

    def test_conditions_name_the_present_revision(self):
        key = self.prefix + "a"
        self.assertIn("revision 0 (absent)",
                      self.store("put", key, 1, "--if-revision=5", code=1).err)
        self.store("put", key, 1, "--if-revision=0")
        revision = json.loads(self.store("get", key, "--json").out)["mod_revision"]
        self.assertIn(f"revision {revision},",
                      self.store("put", key, 2, "--if-revision=0", code=1).err)
        self.store("put", key, 3, f"--if-revision={revision}")
        self.assertEqual(self.contents(), {b"a": b"3"})

    def test_round_trip_of_an_export(self):
        keys = {b"\0\xff\n ": bytes(range(256)), b"empty": b"", b"k" * 3000: b"long",
                **{b"big%d" % n: os.urandom(1_400_000) for n in range(7)},
                **{b"%d" % n: b"v" for n in range(300)}}
        self.load(keys)
        self.assertEqual(self.contents(), keys)
        self.save(self.folder / "saved")
        export = run([MARTLET, "dump", str(self.folder / "saved"), "export", self.prefix]).out
        self.assertEqual(self.store("get", "--prefix", self.prefix, "--json").out, export)
        self.etcdctl("del", "--prefix", self.prefix)
        self.assertEqual(self.store("put", "--stdin", input=export).out, "loaded 310 keys\n")
        self.assertEqual(self.contents(), keys)
        self.etcdctl("del", "--prefix", self.prefix)
        self.undo("--from", self.folder / "saved", "--yes")
        self.assertEqual(self.contents(), keys)
        self.etcdctl("del", "--prefix", self.prefix)

    def test_bad_lines_are_named(self):
        good = [records({f"{self.prefix}{n}".encode(): b"v"}) for n in range(3)]
        for bad in '{"key":"YQ==","val\n', records({b"": b"v"}):
            done = self.store("put", "--stdin", input=good[0] + good[1] + bad + good[2], code=1)
            self.assertIn("line 3: ", done.err)
            self.assertEqual(set(self.contents()), {b"0", b"1"})
        lines = f"{self.prefix}0 a b\r\nbad\n{self.prefix}1 c"
        done = self.store("put", "--stdin", input=lines, code=1)
        self.assertEqual(done.out, "OK\nerror: line 2 is not KEY VALUE\nOK\n")
        self.assertEqual(self.contents(), {b"0": b"a b", b"1": b"c"})

    def test_one_commit_and_its_reversal(self):
        before = {b"a/b/changed": b"old", b"a/b/deleted\x1b[2J": b"\xff\n", b"same": b"1"}
        good = self.load(before)
        self.etcdctl("del", "--prefix", self.prefix + "a/b/deleted")
        self.etcdctl("put", self.prefix[:-1] + "0", "beside")
        first = self.load({b"a/b/changed": b"new", b"a/b/created": b"2"}) + 1
        after = self.contents()
        preview = self.undo("--to", good, code=1).out
        self.assertIn(r'deleted\x1b[2J  "\xff\x0a"', preview)
        self.assertIn("1 to create, 1 to change, 1 to delete, in one commit", preview)
        self.assertEqual(self.contents(), after)
        done = self.undo("--to", good, input="y\n")
        self.assertEqual(self.contents(), before)
        self.assertEqual(self.read(f"--rev={first}")["kvs"], self.read()["kvs"])
        self.assertIn("beside", self.etcdctl("get", self.prefix[:-1] + "0").out)
        self.assertIn("nothing to undo", self.undo("--to", good).out)
        self.paste(done, "to undo this and all later writes: ")
        self.assertEqual(self.contents(), after)

    def test_guards_keep_a_later_write(self):
        good = self.load({b"a": b"1", b"b": b"1"})
        self.load({b"a": b"2"})
        for meanwhile in ("put", "a", "3"), ("put", "b", "3"), ("put", "c", "3"), ("del", "a"):
            done = self.undo_after(good, meanwhile[0], self.prefix + meanwhile[1], *meanwhile[2:])
            self.assertEqual(done.code, 1, done)
            self.assertRegex(done.err, "nothing was changed: .* has changed since the preview")
        self.assertEqual(self.contents(), {b"b": b"3", b"c": b"3"})

    def test_a_later_write_stops_an_undo_of_several_batches(self):
        keys = {b"%05d" % n: b"v" for n in range(10_005)}
        good = self.load(keys)
        self.etcdctl("del", "--prefix", self.prefix)
        done = self.undo_after(good, "put", self.prefix + "10004", "mine")
        self.assertEqual((done.code, self.contents()), (1, {b"10004": b"mine"}), done)
        done = self.undo("--to", good, "--yes")
        self.assertEqual(self.contents(), keys)
        self.paste(done, "to undo this and all later writes: ")
        self.assertEqual(self.contents(), {b"10004": b"mine"})

    def test_keys_with_leases(self):
        leases = {name: self.etcdctl("lease", "grant", "600").out.split()[1]
                  for name in ("live", "gone")}
        for name, lease in leases.items():
            self.etcdctl("put", self.prefix + name, "held", "--lease", lease)
        good = self.load({b"config": b"1"})
        export = self.store("get", "--prefix", self.prefix, "--json").out
        self.etcdctl("lease", "revoke", leases["gone"])
        self.etcdctl("del", "--prefix", self.prefix)
        self.etcdctl("put", self.prefix + "lock", "held", "--lease", leases["live"])
        self.assertIn("3 keys with a lease", self.undo("--to", good, "--yes", code=3).err)
        self.assertEqual(self.contents(), {b"config": b"1", b"lock": b"held"})
        self.assertRegex(self.store("put", "--stdin", input=export, code=3).err, "1 key .*lease")
        self.assertEqual([one.get("lease") for one in self.read()["kvs"]],
                         [None, *[int(leases["live"], 16)] * 2])

    def test_stray_lines_around_an_export(self):
        export = records({self.prefix.encode() + b"a": b"1"})
        for start in "\ufeff", "\n\n":
            self.assertEqual(self.store("put", "--stdin", input=start + export).out,
                             "loaded 1 key\n")
        before = self.revision()
        self.store("put", "--stdin", input=json.dumps([json.loads(export)], indent=2), code=1)
        self.assertIn("line 2 is JSON",
                      self.store("put", "--stdin", input="notice\n" + export, code=1).err)
        for key in b"/registry/pods/a/b", b"/martlet/journal":
            self.assertIn("belong to a cluster",
                          self.store("put", "--stdin", input=records({key: b"v"}), code=1).err)
        self.assertEqual(self.revision(), before)

    def test_compacted_history_is_read_from_a_snapshot(self):
        first = self.load({b"a": b"1"})
        self.load({b"a": b"2"})
        file = self.folder / "saved"
        self.save(file)
        newest = self.load({b"a": b"3", b"b": b"3"})
        self.etcdctl("compact", str(newest))
        self.assertRegex(self.undo("--to", first, code=1).err,
                         f"oldest revision is {newest}; --from")
        self.assertIn("after the newest", self.undo("--to", newest + 1, code=1).err)
        self.assertIn("holds the revisions", self.undo("--to", newest, "--from", file, code=1).err)
        self.assertIn("without their times", self.undo("--to=1h", "--from", file, code=1).err)
        whole = file.read_bytes()
        damaged = self.folder / "damaged"
        for content in b"", whole[:-40], whole[:-40] + bytes([whole[-40] ^ 1]) + whole[-39:]:
            damaged.write_bytes(content)
            self.undo("--from", damaged, "--yes", code=1)
        self.assertEqual(self.revision(), newest)
        self.undo("--from", file, "--yes")
        self.assertEqual(self.contents(), {b"a": b"2"})
        self.undo("--from", file, "--to", first, "--yes")
        self.assertEqual(self.contents(), {b"a": b"1"})

    def test_user_with_rights_on_the_prefix_only(self):
        good = self.load({b"a": b"1"})
        self.load({b"a": b"2"})
        for line in ("user add root:secret", "user grant-role root root", "user add ann:hidden",
                     "role add own", f"role grant-permission own --prefix readwrite {self.prefix}",
                     "user grant-role ann own", "auth enable"):
            self.etcdctl(*line.split())
        try:
            self.assertNotIn("hidden", self.undo("--to", good, "--yes", "--user=ann:hidden").out)
        finally:
            self.etcdctl("--user=root:secret", "auth", "disable")
        self.assertEqual(self.contents(), {b"a": b"1"})


class OnMartlet(Cases, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(nodes=0, flags=["--store-only"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.flags = ["--data-dir", cls.cluster.directory]
        cls.etcdctl = cls.cluster.etcdctl

    def save(self, file):
        self.store("snapshot", "save", file)

    def test_times_outlast_a_restart(self):
        def exact_time():
            time = now()
            return self.undo("--to", time).out.startswith(f"back to revision {good},") and time

        good = self.load({b"a": b"1"})
        self.assertIn("in the future", self.undo("--to=2999-01-01", code=1).err)
        # Until the members have noted the revision, the preview is of an earlier one.
        time = wait_for("the revision is noted", exact_time)
        self.assertIn("record of times begins at", self.undo("--to=1h", code=1).err)
        self.cluster.stop()
        self.cluster.up()
        self.load({b"a": b"2"})
        self.assertIn(f"back to revision {good},", self.undo("--to", time, "--yes").out)
        self.assertEqual(self.contents(), {b"a": b"1"})


class OnEtcd(Cases, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        etcd = Etcd(members=1, flags=["--max-txn-ops", "128"])
        cls.addClassCleanup(etcd.close)
        etcd.start()
        cls.flags = ["--endpoints", etcd.url]
        cls.etcdctl = etcd.etcdctl

    def save(self, file):
        self.etcdctl("snapshot", "save", str(file))

    def test_times_are_refused(self):
        self.assertIn("records no times", self.undo("--to=1s", "--yes", code=1).err)

    def test_lower_limits_make_smaller_batches(self):
        etcd = Etcd(members=1, flags=["--max-txn-ops", "10", "--max-request-bytes", "20000"])
        self.addCleanup(etcd.close)
        etcd.start()
        self.flags, self.etcdctl = ["--endpoints", etcd.url], etcd.etcdctl
        keys = {b"%d" % n: os.urandom(5000) for n in range(50)}
        self.load(keys)
        self.assertRegex(self.undo("--to=1", "--yes", code=1).err,
                         "nothing was changed: .*--max-txn-ops")
        self.assertEqual(self.contents(), keys)


class BesideKubernetes(unittest.TestCase):
    def test_only_plain_keys_are_undone(self):
        cluster = Cluster(nodes=0, replicas=1)
        self.addCleanup(cluster.close)
        cluster.up()
        for prefix in "", "/", "/reg", "/registry/namespaces/", "/martlet/":
            done = cluster.store("undo", prefix, "--to=1", "--yes", check=False)
            self.assertEqual(done.code, 1, done)
            self.assertRegex(done.err, "belong to .*martlet undo")
        cluster.store("put", "/mine/a", "1")
        cluster.store("undo", "/mine/", "--to=1", "--yes")
        self.assertEqual(cluster.store("get", "/mine/a").out, "")
        self.assertIn("default", cluster.kubectl("get", "namespaces").out)

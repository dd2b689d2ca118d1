"""martlet dump on damaged files of a real etcd, judged by what that etcd had served.

MARTLET_TEST_DAMAGE_SEED chooses the data and the pages, and MARTLET_TEST_DAMAGE_ROUNDS how often
each file is damaged.
"""

import base64
import bz2
import gzip
import http.client
import json
import lzma
import os
import pathlib
import random
import shutil
import signal
import struct
import unittest
import zipfile

from cluster import MARTLET, run
from etcd import WHEEL, Etcd

SEED = int(os.environ.get("MARTLET_TEST_DAMAGE_SEED", 1))
ROUNDS = int(os.environ.get("MARTLET_TEST_DAMAGE_ROUNDS", 20))
PAGE = os.sysconf("SC_PAGESIZE")


def dump(*arguments):
    return run([MARTLET, "dump", *map(str, arguments)], check=False)


def documents(done):
    return [json.loads(line) for line in done.out.splitlines()]


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def state(pairs):
    return {one["key"]: (int(one["mod_revision"]), int(one["version"]), one.get("value", ""))
            for one in pairs}


def call(etcd, path, **request):
    connection = http.client.HTTPConnection(etcd.host, etcd.port, timeout=60)
    connection.request("POST", "/v3/" + path, json.dumps(request))
    answer = json.load(connection.getresponse())
    connection.close()
    assert "error" not in answer, answer
    return answer


def served(etcd, revision=0):
    return state(call(etcd, "kv/range", key="AA==", range_end="AA==", revision=revision)["kvs"])


class Database:
    """An intact file, and the pages on which each of its changes lies."""

    def __init__(self, path):
        self.bytes = pathlib.Path(path).read_bytes()
        metas = [struct.unpack_from("<5Q", self.bytes, page * PAGE + 32) for page in (0, 1)]
        self.root, _, _, self.end, _ = max(metas, key=lambda meta: meta[4])
        self.branches, self.leaves = [], []
        self.buckets = {key: int.from_bytes(value[:8], "little")
                        for key, value, _ in self.walk(self.root)}
        self.branches, self.leaves = [], []
        self.changes = {
            (int.from_bytes(key[:8], "big"), base64.b64encode(value[2:2 + value[1]]).decode()):
            pages for key, value, pages in self.walk(self.buckets[b"key"])}

    def walk(self, page):
        flags, count = struct.unpack_from("<HH", self.bytes, page * PAGE + 8)
        (self.branches if flags == 1 else self.leaves).append(page)
        for at in range(page * PAGE + 16, page * PAGE + 16 + 16 * count, 16):
            if flags == 1:
                yield from self.walk(struct.unpack_from("<Q", self.bytes, at + 8)[0])
                continue
            _, offset, key, value = struct.unpack_from("<4I", self.bytes, at)
            start, end = at + offset, at + offset + key + value
            yield (self.bytes[start:start + key], self.bytes[start + key:end],
                   set(range(start // PAGE, (end - 1) // PAGE + 1)))

    def without(self, pages):
        content = bytearray(self.bytes)
        for page in pages:
            content[page * PAGE:(page + 1) * PAGE] = bytes(PAGE)
        return content


class RescueTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.etcd = etcd = Etcd(members=1, flags=["--backend-batch-limit", "40"])
        cls.addClassCleanup(etcd.close)
        etcd.start()
        cls.file = pathlib.Path(etcd.path("damaged.db"))
        for number in range(1, 121):
            call(etcd, "lease/grant", ID=number, TTL=9000)
        etcd.etcdctl("user", "add", "ada:secret")
        for number in range(300):
            call(etcd, "kv/put", key=encoded(f"/app/{number:03}"), value=encoded(f"{number:0200}"),
                 lease=number % 121)
        etcd.etcdctl("snapshot", "save", etcd.path("plain.db"))
        cls.plain, cls.plain_state = Database(etcd.path("plain.db")), served(etcd)
        chance = random.Random(SEED)
        for step in range(400):
            revision = cls.write(chance)
            if step in (150, 370):
                call(etcd, "kv/compaction", revision=revision - 60, physical=True)
        cls.states = {0: served(etcd), revision - 40: served(etcd, revision - 40)}
        etcd.etcdctl("snapshot", "save", etcd.path("used.db"))
        etcd.kill(0, signal.SIGTERM)
        cls.used = Database(etcd.path("used.db"))
        cls.member = Database(etcd.path("m0/member/snap/db"))

    @classmethod
    def write(cls, chance):
        """Some transactions fill several leaves, and some values several pages."""
        operations = []
        for number in chance.sample(range(400), chance.choice([1] * 12 + [3, 3, 30])):
            key = encoded(f"/app/{number:03}")
            value = chance.randbytes(chance.choice([0, 10, 100, 100, 300, 300, 900, 4500])).hex()
            operations.append({"request_delete_range": {"key": key}} if chance.random() < 0.25
                              else {"request_put": {"key": key, "value": encoded(value)}})
        return int(call(cls.etcd, "kv/txn", success=operations)["header"]["revision"])

    def exported(self, *words, path=None):
        """All that is shown, and the part of it that is shown as certain."""
        done = dump(path or self.file, "export", *words)
        self.assertIn(done.code, (0, 1), done.err)
        found = documents(done)
        return state(found), state(one for one in found if not one.get("may_be_stale"))

    def judge(self, database, pages, revisions=(0,)):
        report = dump(self.file, "verify", "--json")
        lost = [one for one in documents(report) if one["part"] == "lostRevisions"]
        for revision in revisions:
            truth = self.states[revision]
            shown, certain = self.exported(*(["--revision", revision] if revision else []))
            self.assertEqual([key for key in certain if certain[key] != truth.get(key)], [])
            for key, right in truth.items():
                if shown.get(key) != right:
                    self.assertTrue(database.changes[right[0], key] & pages, f"{key} is intact")
                    self.assertEqual(report.code, 1, report)
                    self.assertTrue(any(one["first"] <= right[0] <= (one["last"] or right[0])
                                        for one in lost), f"{right[0]} is not in {lost}")

    def repaired(self):
        """The snapshot with every key that can be read, also those in doubt."""
        target, before = self.etcd.path("repaired"), self.file.read_bytes()
        shutil.rmtree(target, ignore_errors=True)
        done = dump(self.file, "repair", target, "--yes")
        self.assertIn(done.code, (0, 3), done)
        self.assertTrue(self.file.read_bytes() == before)
        self.is_complete, self.result = done.code == 0, target + "/repaired.snapshot"
        second = target + "/with-doubtful-keys.snapshot"
        return second if os.path.exists(second) else self.result

    def test_random_pages_are_zeroed(self):
        chance = random.Random(SEED)
        for name, database in ("snapshot", self.used), ("member", self.member):
            for _ in range(ROUNDS):
                pages = set(chance.sample(range(database.end), chance.choice([0, 1, 1, 3, 30])))
                for special in ([0], [1], [0, 1], [database.root], database.leaves[-1:],
                                database.branches[:1], [chance.choice(database.branches)]):
                    pages.update(special if chance.random() < 0.15 else [])
                with self.subTest(name, seed=SEED, pages=sorted(pages)):
                    self.file.write_bytes(database.without(pages))
                    self.judge(database, pages, self.states)
                    shown, certain = self.exported()
                    self.assertTrue(self.exported(path=self.repaired()) == (shown, shown))
                    self.assertTrue(self.exported(path=self.result)[0] == certain)
                    self.assertTrue(certain == self.states[0] or not self.is_complete)

    def test_runs_of_pages_are_overwritten_with_garbage(self):
        chance = random.Random(SEED)
        ends = sorted(max(pages) for pages in self.used.changes.values() if len(pages) > 1)
        for first in chance.choices(ends, k=ROUNDS):
            end = min(self.used.end, first + chance.choice([1, 2, 8]))
            content = bytearray(self.used.bytes)
            content[first * PAGE:end * PAGE] = chance.randbytes((end - first) * PAGE)
            self.file.write_bytes(content)
            certain = self.exported()[1]
            self.assertEqual([key for key in certain if certain[key] != self.states[0].get(key)],
                             [], (SEED, first, end))

    def test_a_file_that_is_cut_off(self):
        end = self.used.end // 2
        self.file.write_bytes(self.used.bytes[:end * PAGE + 1000])
        self.judge(self.used, set(range(end, self.used.end)))

    def test_a_lost_branch_or_meta_page_costs_nothing(self):
        for pages in [0], [1], [0, 1], self.plain.branches[:1]:
            with self.subTest(pages):
                self.file.write_bytes(self.plain.without(pages))
                self.assertTrue(self.exported() == (self.plain_state, self.plain_state))
                self.assertEqual(dump(self.file, "keys").code, 1)
                self.assertIn("no difference",
                              dump(self.repaired(), "compare", self.etcd.path("plain.db")).out)
                self.assertTrue(self.is_complete)

    def test_the_log_vouches_for_a_member_without_meta_pages(self):
        copy = shutil.copytree(self.etcd.path("m0"), self.etcd.path("copy"))
        pathlib.Path(copy, "member/snap/db").write_bytes(self.member.without([0, 1]))
        self.assertTrue(self.exported(path=copy) == (self.states[0], self.states[0]))

    def test_a_lost_leaf_is_named_and_earlier_values_are_marked(self):
        leaf = self.plain.leaves[10]
        # Free pages may have copies of the leaf.
        pages = set(range(2, self.plain.end)) - set(self.plain.leaves)
        copies = {page for page in pages if b"/app/" in self.plain.bytes[page * PAGE:][:PAGE]}
        self.file.write_bytes(self.plain.without(copies | {leaf}))
        lost = sorted(at for (at, _), pages in self.plain.changes.items() if leaf in pages)
        done = dump(self.file, "keys", "/app/")
        self.assertIn(f"lost: revisions {lost[0]} to {lost[-1]}\n", done.err)
        self.assertEqual((done.code, done.out.count("/app/"), done.out.count("(may be stale)")),
                         (1, 300 - len(lost), lost[0] - 2))
        for action in "get", "history":
            self.assertIn("(may be stale)", dump(self.file, action, "/app/000").out)
            self.assertIn('"mayBeStale":true', dump(self.file, action, "/app/000", "--json").out)
            self.assertNotIn("stale", dump(self.file, action, "/app/299").out)
        for action, word in dict(users="ada", members="m0", leases="/app/", stat="/app/").items():
            self.assertIn(word, dump(self.file, action).out)

    def test_a_change_that_cannot_be_located_puts_every_value_in_doubt(self):
        free = [page for page in range(2, self.plain.end) if page not in self.plain.leaves
                and b"/app/" in self.plain.bytes[page * PAGE:][:PAGE]]
        for blank in [], free:
            self.file.write_bytes(self.plain.without(blank).replace(b"0000155", b"0000156"))
            shown, certain = self.exported()
            self.assertEqual((len(shown), certain), (300, {}))

    def test_an_old_leaf_in_place_of_the_top_branch(self):
        top, leaf = self.member.branches[0], self.plain.leaves[0]
        content = bytearray(self.member.bytes)
        content[top * PAGE + 8:(top + 1) * PAGE] = self.plain.bytes[leaf * PAGE:][8:PAGE]
        self.file.write_bytes(content)
        self.judge(self.member, {top})
        self.assertIn("outdated", dump(self.file, "verify").out)

    def test_keys_that_only_the_log_has_changed_are_taken_from_it(self):
        etcd = Etcd(members=1)
        self.addCleanup(etcd.close)
        etcd.start()
        for key in "same", "changed":
            etcd.etcdctl("put", key, "old")
        etcd.etcdctl("snapshot", "save", etcd.path("old.db"))
        etcd.etcdctl("put", "changed", "new")
        etcd.kill(0, signal.SIGTERM)
        shutil.copy(etcd.path("old.db"), etcd.path("m0/member/snap/db"))
        self.assertEqual(dump(etcd.path("m0"), "repair", etcd.path("new"), "--yes").code, 0)
        self.assertEqual(self.exported(path=etcd.path("new/repaired.snapshot"))[1], {
            encoded("same"): (2, 1, encoded("old")), encoded("changed"): (4, 2, encoded("new"))})

    def test_etcd_and_martlet_both_serve_the_repaired_snapshot(self):
        roots = [page for page in range(self.used.end)
                 if b"members_removed" in self.used.bytes[page * PAGE:(page + 1) * PAGE]]
        for pages in [0], self.used.leaves[-9::4], [0, 1, *roots]:
            self.file.write_bytes(self.used.without(pages))
            shown, snapshot = self.exported()[0], self.repaired()
            for tool in [str(WHEEL / "etcdutl")], [MARTLET, "store"]:
                with self.subTest(tool[0], pages=pages):
                    self.restore(tool, snapshot, shown)

    def restore(self, tool, snapshot, shown):
        server = Etcd(members=1)
        self.addCleanup(server.close)
        peer = f"http://127.0.0.1:{server.port + 1}"
        run([*tool, "snapshot", "restore", snapshot, "--data-dir", server.path("m0"), "--name=m0",
             "--initial-cluster", "m0=" + peer, "--initial-advertise-peer-urls", peer])
        if tool[0] == MARTLET:
            server.use_martlet()
        server.start()
        password = pathlib.Path(snapshot).with_name("root-password")
        if password.exists():
            server.etcdctl("--user", "root:" + password.read_text().strip(), "auth", "disable")
        self.assertTrue(served(server) == shown)
        written = call(server, "kv/put", key=encoded("next"))
        self.assertGreater(int(written["header"]["revision"]), max(shown.values())[0])
        server.close()

    def test_compressed_snapshots(self):
        archive = pathlib.Path(self.etcd.path("snapshot.zip"))
        with zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED) as out:
            out.writestr("snapshot", self.plain.bytes)
        forms = [("gzip", archive.read_bytes()), ("gzip", gzip.compress(self.plain.bytes)),
                 ("xz", lzma.compress(self.plain.bytes)), ("bzip2", bz2.compress(self.plain.bytes))]
        with (zipfile.ZipFile(archive, "w", zipfile.ZIP_DEFLATED) as out,
              out.open("snapshot", "w", force_zip64=True) as member):
            member.write(self.plain.bytes)
        forms.append(("gzip", archive.read_bytes()))
        if shutil.which("zstd"):
            run(["zstd", self.etcd.path("plain.db")])
            forms.append(("zstd", pathlib.Path(self.etcd.path("plain.db.zst")).read_bytes()))
        for program, content in (form for form in forms if shutil.which(form[0])):
            with self.subTest(program):
                self.file.write_bytes(content)
                self.assertTrue(self.exported() == (self.plain_state, self.plain_state))
                done = dump(self.file, "verify")
                self.assertEqual(done.code, 0, done)
                self.assertIn(f"{self.file}: 300 keys", done.out)
        content = gzip.compress(self.used.bytes, 1)
        self.file.write_bytes(content[:len(content) * 3 // 4])
        self.judge(self.used, set(range(self.used.end // 2, self.used.end)))
        self.file.write_bytes(gzip.compress(b"something else"))
        self.assertIn("no snapshot of etcd", dump(self.file, "keys").err)


if __name__ == "__main__":
    unittest.main()

"""martlet dump repair with the log of a real etcd, judged by what that etcd had served.

MARTLET_TEST_DAMAGE_SEED chooses the requests and the pages.
"""

import http.client
import json
import os
import pathlib
import random
import shutil
import signal
import unittest

from cluster import run
from etcd import WHEEL, Etcd
from test_dump_rescue import PAGE, SEED, Database, call, documents, dump, encoded

COMPLETE, PARTIAL = 0, 3


def attempt(etcd, path, token=None, timeout=60, **request):
    """The answer to a request that etcd may refuse."""
    connection = http.client.HTTPConnection(etcd.host, etcd.port, timeout=timeout)
    try:
        connection.request("POST", "/v3/" + path, json.dumps(request),
                           {"Authorization": token} if token else {})
        return json.load(connection.getresponse())
    finally:
        connection.close()


def state(pairs):
    return {one["key"]: (one.get("value", ""), int(one.get("lease", 0)), int(one["version"]),
                         int(one["create_revision"]), int(one["mod_revision"])) for one in pairs}


def served(etcd, token=None):
    return state(attempt(etcd, "kv/range", token, key="AA==", range_end="AA==")["kvs"])


def saved(path):
    done = dump(path, "export")
    assert done.code == 0, done
    return state(documents(done))


def put(etcd, key, value):
    call(etcd, "kv/put", key=encoded(key), value=encoded(value))


class Workload:
    """Requests of every kind, many of which fail."""

    def __init__(self, etcd, chance):
        self.etcd, self.chance, self.revision, self.leases = etcd, chance, 1, 0

    def key(self, number=None):
        return encoded(f"/app/{self.chance.randrange(150) if number is None else number:03}")

    def keys(self):
        first = self.chance.randrange(150)
        return {"key": self.key(first), "range_end": self.key(first + self.chance.randrange(6))}

    def lease(self):
        return self.chance.randrange(max(1, self.leases - 4), self.leases + 2)

    def put(self):
        plain = {"key": self.key(), "value": encoded(self.chance.randbytes(150).hex())}
        return self.chance.choice([plain] * 8 + [
            {**plain, "lease": self.lease()}, {**plain, "lease": self.lease()},
            {**plain, "ignore_lease": True}, {"key": plain["key"], "ignore_value": True}])

    def compare(self):
        target = self.chance.choice([
            {"target": "VERSION", "version": self.chance.randrange(3)},
            {"target": "MOD", "mod_revision": self.chance.randrange(self.revision)},
            {"target": "CREATE", "create_revision": 0}, {"target": "LEASE", "lease": 0},
            {"target": "VALUE", "value": encoded("8")}])
        return {**self.chance.choice([{"key": self.key()}, self.keys()]), **target,
                "result": self.chance.choice(["EQUAL", "GREATER", "LESS", "NOT_EQUAL"])}

    def transaction(self, depth=0):
        def operation():
            kind = self.chance.randrange(12 - depth)
            if kind == 11:
                return {"request_txn": self.transaction(1)}
            if kind == 10:
                revision = self.chance.choice([0, self.revision, self.revision + 5])
                return {"request_range": {"key": self.key(), "revision": revision}}
            if kind == 9:
                return {"request_delete_range": self.keys()}
            return {"request_put": self.put()}

        return {"compare": [self.compare() for _ in range(self.chance.randrange(2))],
                "success": [operation() for _ in range(self.chance.randrange(4))],
                "failure": [operation() for _ in range(self.chance.randrange(2))]}

    def run(self, count):
        for _ in range(count):
            kind = self.chance.randrange(20)
            if kind == 0:
                self.leases += 1
                path, request = "lease/grant", {"ID": self.leases, "TTL": 9000}
            elif kind == 1:
                path, request = "lease/revoke", {"ID": self.lease()}
            elif kind == 2:
                path, request = "kv/deleterange", self.keys()
            elif kind < 11:
                path, request = "kv/put", self.put()
            else:
                path, request = "kv/txn", self.transaction()
            header = attempt(self.etcd, path, **request).get("header", {})
            self.revision = max(self.revision, int(header.get("revision", 0)))

    def compact(self):
        call(self.etcd, "kv/compaction", revision=self.revision - 10, physical=True)


class LogTests(unittest.TestCase):
    def start(self, members=1, flags=()):
        self.etcd = Etcd(members=members, flags=flags)
        self.addCleanup(self.etcd.close)
        self.etcd.start()
        self.file = pathlib.Path(self.etcd.path("m0/member/snap/db"))
        self.result = self.etcd.path("saved/repaired.snapshot")
        self.second = self.etcd.path("saved/with-doubtful-keys.snapshot")
        return self.etcd

    def stop(self):
        self.etcd.kill(0, signal.SIGTERM)
        return Database(self.file)

    def repair(self, content=None):
        if content is not None:
            self.file.write_bytes(content)
        shutil.rmtree(self.etcd.path("saved"), ignore_errors=True)
        done = dump(self.etcd.path("m0"), "repair", self.etcd.path("saved"), "--yes", "--json")
        self.assertIn(done.code, (COMPLETE, PARTIAL), done)
        self.report = documents(done)
        return done.code

    def assert_complete(self, content, truth):
        self.assertEqual(self.repair(content), COMPLETE, self.report)
        self.assertEqual(saved(self.result), truth)
        self.assertFalse(os.path.exists(self.second))

    def assert_nothing_invented(self, truth):
        """Only a key that is reported as stale may have another value, and none is deleted."""
        stale = {encoded(one["key"]) for one in self.report if one["part"] == "stale"}
        found = saved(self.result)
        self.assertEqual(set(found) - set(truth), set())
        self.assertEqual([key for key in set(found) - stale if found[key][0] != truth[key][0]], [])
        return found

    def damages(self, database, chance, rounds):
        yield database.bytes[:database.end * 2 // 3 * PAGE]
        yield database.without([0, 1, database.root, *database.branches])
        for _ in range(rounds):
            yield database.without(chance.sample(range(database.end), chance.choice([1, 3, 12])))

    def cut_log(self):
        """Fills the log's first file with requests that fail, so that etcd could remove it."""
        for _ in range(46):
            attempt(self.etcd, "kv/put", key=encoded("x"), value="AAAA" * 500_000, lease=1 << 40)
        first, _ = sorted(pathlib.Path(self.etcd.path("m0/member/wal")).glob("*.wal"))
        first.unlink()

    def test_a_whole_log_repairs_any_damage(self):
        chance = random.Random(SEED)
        load = Workload(self.start(), chance)
        for _ in range(2):
            load.run(200)
            load.compact()
        load.run(200)
        truth = served(self.etcd)
        leases = {int(one["ID"]) for one in call(self.etcd, "lease/leases")["leases"]}
        database = self.stop()
        for number, content in enumerate(self.damages(database, chance, 5)):
            with self.subTest(number, seed=SEED):
                self.assert_complete(content, truth)
                found = documents(dump(self.result, "leases", "--json"))
                self.assertEqual({one["lease"] for one in found}, leases)
                self.assertIn("authentication is off", dump(self.result, "users").out)
        self.repair(database.bytes[:database.end // 2 * PAGE])
        self.restore()
        self.assertEqual(served(self.etcd), truth)

    def restore(self):
        snapshot = self.result
        server = Etcd(members=1)
        self.addCleanup(server.close)
        peer = f"http://127.0.0.1:{server.port + 1}"
        run([WHEEL / "etcdutl", "snapshot", "restore", snapshot, "--data-dir", server.path("m0"),
             "--name=m0", "--initial-cluster", "m0=" + peer, "--initial-advertise-peer-urls", peer])
        server.start()
        self.etcd = server

    def test_a_log_that_was_cut_at_a_snapshot(self):
        chance = random.Random(SEED)
        load = Workload(self.start(flags=["--snapshot-count", "50"]), chance)
        load.run(200)
        put(self.etcd, "/old", "kept")
        self.cut_log()
        # Otherwise nothing tells if a lease that the log grants later was there before.
        for number in range(1, 50):
            attempt(self.etcd, "lease/revoke", ID=number)
        load.run(60)
        load.compact()
        load.run(60)
        later = load.revision
        load.run(200)
        put(self.etcd, "/new", "sure")
        truth = served(self.etcd)
        database = self.stop()
        older = set().union(*(pages for (at, _), pages in database.changes.items() if at <= later))
        recent = set(database.leaves) - older
        # Free pages have copies of leaves.
        free = set(range(2, database.end)) - older - set(database.branches) - {database.root}
        copies = {page for page in free if b"/app/" in database.bytes[page * PAGE:][:PAGE]}
        self.assert_complete(database.without(recent | copies), truth)
        codes = set()
        for number, content in enumerate(self.damages(database, chance, 8)):
            with self.subTest(number, seed=SEED):
                codes.add(code := self.repair(content))
                found = self.assert_nothing_invented(truth)
                self.assertIn(encoded("/new"), found)
                self.assertTrue(code == PARTIAL or found == truth)
                self.assertIn("authentication is off", dump(self.result, "users").out)
        self.assertIn(PARTIAL, codes)
        self.assertEqual(self.repair(database.without([0, 1, *database.branches])), PARTIAL)
        self.assertNotIn(encoded("/old"), saved(self.result))
        self.assertIn(encoded("/old"), saved(self.second))

    def test_the_log_of_a_restored_member_does_not_begin_with_an_empty_store(self):
        self.start()
        for number in range(60):
            put(self.etcd, f"/before/{number}", f"{number:0300}")
        os.mkdir(self.etcd.path("saved"))
        self.etcd.etcdctl("snapshot", "save", self.result)
        self.restore()
        self.file = pathlib.Path(self.etcd.path("m0/member/snap/db"))
        self.result = self.etcd.path("saved/repaired.snapshot")
        for number in range(60):
            put(self.etcd, f"/after/{number}", f"{number:0300}")
        self.etcd.etcdctl("del", "--prefix", "/before/1")
        truth = served(self.etcd)
        database = self.stop()
        self.assert_complete(database.without(database.leaves[-3:]), truth)
        # Without any of the database, nothing shows that etcd accepted the log's requests.
        self.assertEqual(self.repair(database.bytes[:2 * PAGE]), PARTIAL)
        self.assertEqual(saved(self.result), {})
        self.assertEqual(set(saved(self.etcd.path("saved/with-doubtful-keys.snapshot"))),
                         {encoded(f"/after/{number}") for number in range(60)})

    def test_the_log_corrects_changed_bytes(self):
        for is_cut in False, True:
            self.start(flags=["--snapshot-count", "10"])
            if is_cut:
                self.cut_log()
            for number in range(30):
                put(self.etcd, f"/pad/{number}", "v")
            for key, value in [("/balance", "amount=1000"), ("/count", "count=5"),
                               ("/count", "count=7"), ("/other-key", "v")]:
                put(self.etcd, key, value)
            truth = served(self.etcd)
            database = self.stop()
            for old, new in [(b"amount=1", b"amount=9"), (b"count=7", b"count=5"),
                             (b"/other-key", b"/other-kex")]:
                with self.subTest(new, is_cut=is_cut):
                    self.assert_complete(database.bytes.replace(old, new), truth)

    def test_a_whole_log_replaces_a_lost_database(self):
        Workload(self.start(), random.Random(SEED)).run(100)
        truth = served(self.etcd)
        size = len(self.stop().bytes)
        for content in b"", bytes(size):
            self.assert_complete(content, truth)
        self.file.unlink()
        self.assert_complete(None, truth)

    def test_the_only_member_commits_its_whole_log(self):
        self.start(flags=["--backend-batch-interval", "1h"])
        for key in "abc":
            put(self.etcd, key, "1")
        call(self.etcd, "kv/deleterange", key=encoded("a"))
        put(self.etcd, "b", "2")
        truth = served(self.etcd)
        self.etcd.kill(0)
        self.assert_complete(None, truth)

    def test_entries_without_a_quorum_are_not_applied(self):
        etcd = self.start(members=2, flags=["--election-timeout", "2000"])
        for key in "abc":
            put(etcd, key, "1")
        status = call(etcd, "maintenance/status")
        if status["leader"] != status["header"]["member_id"]:
            etcd.etcdctl("move-leader", f"{int(status['header']['member_id']):x}",
                         endpoints=etcd.endpoints[1])
        etcd.kill(1)
        for path, request in [("kv/deleterange", {"key": encoded("a")}),
                              ("kv/put", {"key": encoded("d"), "value": encoded("2")})]:
            with self.assertRaises(TimeoutError):
                attempt(etcd, path, timeout=0.4, **request)
        etcd.kill(0)
        self.assertEqual(self.repair(), PARTIAL)
        self.assertEqual(set(saved(self.result)), {encoded(key) for key in "bc"})
        self.assertEqual(set(saved(self.second)), {encoded(key) for key in "abcd"})

    def test_requests_that_an_alarm_refused_stay_refused(self):
        etcd = self.start()
        put(etcd, "a", "1")
        member = call(etcd, "maintenance/status")["header"]["member_id"]
        call(etcd, "maintenance/alarm", action="ACTIVATE", memberID=member, alarm="NOSPACE")
        self.assertIn("error", attempt(etcd, "kv/put", key=encoded("refused")))
        etcd.etcdctl("alarm", "disarm")
        put(etcd, "b", "1")
        truth = served(etcd)
        self.assert_complete(self.stop().bytes[:2 * PAGE], truth)

    def test_authentication_is_never_dropped(self):
        etcd = self.start()
        for words in ("user add root:secret", "user add ada:other", "role add app",
                      "role grant-permission app readwrite --prefix /app/",
                      "user grant-role ada app", "auth enable"):
            etcd.etcdctl(*words.split())
        ada = call(etcd, "auth/authenticate", name="ada", password="other")["token"]
        for key, token in ("/app/1", ada), ("/refused", ada), ("/app/2", None), ("/app/3", ada):
            attempt(etcd, "kv/put", token, key=encoded(key), value=encoded("1"))
        root = call(etcd, "auth/authenticate", name="root", password="secret")["token"]
        self.assertEqual(len(served(etcd, root)), 2)
        for number in range(20):
            attempt(etcd, "kv/put", root, key=encoded(f"/z/{number}"), value="AAAA" * 100)
        truth = served(etcd, root)
        database = self.stop()
        lists = [page for page in range(database.end)
                 if b"members_removed" in database.bytes[page * PAGE:][:PAGE]]
        self.assert_complete(database.without(lists), truth)
        self.assertRegex(dump(self.result, "users").out, r"(?s)is on\nuser  ada.*user  root")
        self.assertFalse(os.path.exists(etcd.path("saved/root-password")))
        shutil.rmtree(etcd.path("m0/member/wal"))
        self.assertEqual(self.repair(), PARTIAL)
        password = pathlib.Path(etcd.path("saved/root-password")).read_text().strip()
        self.result = self.second
        self.restore()
        self.assertIn("user name is empty", self.etcd.etcdctl("get", "/app/1", check=False).err)
        login = "--user=root:" + password
        self.assertIn("/app/1", self.etcd.etcdctl(login, "get", "/app/1").out)
        self.etcd.etcdctl(login, "auth", "disable")


if __name__ == "__main__":
    unittest.main()

"""Requests to etcd's API at random, field by field, and what of the answers must be the same: for
tools/comparisons/request-compare and tools/comparisons/gateway-compare."""

import collections
import random
import sys

from etcd_compare_play import ROOT

sys.path.insert(0, str(ROOT / "Tests" / "Harness"))
from wire import fields, varint  # noqa: E402

# MARK: Messages on the wire

def encode(message):
    """Of (number, value) in order; a value is an integer, bytes, text, or a message of its own."""
    out = b""
    for number, value in message:
        if isinstance(value, list):
            value = encode(value)
        if isinstance(value, str):
            value = value.encode()
        if isinstance(value, int):
            out += varint(number << 3) + varint(value & (1 << 64) - 1)
        else:
            out += varint(number << 3 | 2) + varint(len(value)) + value
    return out


def decode(message):
    """Of each field number its values, integers and bytes."""
    return collections.defaultdict(list, fields(message))


# MARK: Answers

HEADER, KEY_VALUE, NESTED = {3: None}, {}, {}
RANGE = {1: HEADER, 2: KEY_VALUE}
PUT = {1: HEADER, 2: KEY_VALUE}
DELETE = {1: HEADER, 3: KEY_VALUE}
NESTED.update({1: HEADER, 3: {1: RANGE, 2: PUT, 3: DELETE, 4: NESTED}})
PLAIN = {1: HEADER}
# What is left of a lease's time changes.
LEASE = {1: HEADER, 3: "time"}
# In the order of their ends, or of their ids.
LEASES = {1: HEADER, 2: None}
# Each store hashes in its own way, and 3.5 does not say up to where.
HASH = {1: HEADER, 2: "any", 4: "skipped"}
# The header is left out by etcd.
HEADLESS = {1: "skipped"}
# Of a member only that it is there.
MEMBERS = {1: HEADER, 2: "any"}


def alike(message, shape):
    """What of an answer must be the same, as text. Of a header that is the revision."""
    parts = []
    if shape is LEASES:
        # etcd's question for a leader grants one, with an id of its own.
        ids = [decode(lease)[1][0] for lease in decode(message)[2]]
        return str(sorted(lease for lease in ids if not 1 << 32 < lease < 1 << 63))
    for number, values in sorted(decode(message).items()):
        if shape is HEADER and number != 3:
            continue
        inner = shape.get(number) if shape else None
        if inner == "skipped":
            continue
        if shape is LEASE and number == 5:
            # A lease's keys are in no order.
            values = sorted(values)
        for value in values:
            if inner == "time":
                value = value if value > 1 << 60 else "time"
            elif inner == "any":
                value = inner
            elif isinstance(inner, dict):
                value = alike(value, inner)
            parts.append(f"{number}: {value}")
    return "{" + ", ".join(parts) + "}"


# MARK: Requests

class Maker:
    """Requests at random; the same for the same seed, but for the revision it is told."""

    def __init__(self, seed):
        self.random, self.revision, self.compacted = random.Random(seed), 1, 0

    def maybe(self, number, make, share=0.3):
        return [(number, make())] if self.random.random() < share else []

    def some(self, *parts):
        return [pair for part in parts for pair in part]

    def flag(self):
        return self.random.choice([1, 1, 0])

    def key(self):
        return self.random.choice(["a", "b", "c", "d", "aa", "ab", "b/1", "b/2", "b/3", "z", "\0",
                                   "k%d" % self.random.randrange(30)])

    def end(self):
        return self.random.choice(["\0", "b", "c", "b0", "l", "a", "zz"])

    def count(self):
        return self.random.choice([0, 1, 2, 3, 10, -1, 1 << 40])

    def at(self):
        """A revision, mostly one that there was."""
        near = self.revision - self.random.randrange(8)
        return self.random.choice([near, near, near, 1, 0, self.revision + 1, -1, -(1 << 63)])

    def lease(self):
        return self.random.choice([0, 7, 8, 9, 9, 10, 99, -5])

    def range(self):
        maybe = self.maybe
        return self.some(
            maybe(1, self.key, 0.97), maybe(2, self.end, 0.6), maybe(3, self.count),
            maybe(4, self.at), maybe(5, lambda: self.random.randrange(3)),
            maybe(6, lambda: self.random.randrange(5)), maybe(7, self.flag), maybe(8, self.flag),
            maybe(9, self.flag), *(maybe(number, self.at, 0.08) for number in (10, 11, 12, 13)))

    def put(self):
        maybe = self.maybe
        return self.some(
            maybe(1, self.key, 0.97), maybe(2, lambda: f"v{self.random.randrange(100)}", 0.8),
            maybe(3, self.lease, 0.2), maybe(4, self.flag), maybe(5, self.flag, 0.1),
            maybe(6, self.flag, 0.1))

    def delete(self):
        return self.some(self.maybe(1, self.key, 0.97), self.maybe(2, self.end, 0.2),
                         self.maybe(3, self.flag))

    def compare(self):
        """Also what a client's library cannot say: a number that is of another target."""
        maybe, number = self.maybe, self.random.choice([4, 5, 6, 7, 8])
        target = self.random.choice([number - 4 if number < 7 else {7: 3, 8: 4}[number]] * 3
                                    + [self.random.randrange(5)])
        operand = {4: lambda: self.random.randrange(4), 5: self.at, 6: self.at,
                   7: lambda: f"v{self.random.randrange(100)}", 8: self.lease}[number]
        return self.some(
            maybe(1, lambda: self.random.randrange(4), 0.8), [(2, target)] if target else [],
            maybe(3, self.key, 0.98), maybe(number, operand, 0.9), maybe(64, self.end, 0.15))

    def operation(self, depth):
        kinds = [(1, self.range), (2, self.put), (2, self.put), (3, self.delete)]
        if depth < 2:
            kinds.append((4, lambda: self.transaction(depth + 1)))
        number, make = self.random.choice(kinds)
        return [] if self.random.random() < 0.01 else [(number, make())]

    def transaction(self, depth=0):
        return self.some(
            [(1, self.compare()) for _ in range(self.random.choice([0, 1, 1, 2]))],
            [(2, self.operation(depth)) for _ in range(self.random.randrange(4))],
            [(3, self.operation(depth)) for _ in range(self.random.randrange(3))])

    def watches(self):
        """What a client says on one watch stream."""
        maybe, requests = self.maybe, []
        # In etcd a watch that a compaction ended keeps its id until it is cancelled.
        names_ids = self.random.random() < 0.5
        for _ in range(self.random.choice([1, 1, 2, 3])):
            # From a revision that there is, for an answer, and not from that of the compaction, of
            # whose deletions etcd 3.5.1 does not tell.
            start = max(1, self.revision - self.random.randrange(60))
            if start == self.compacted or names_ids:
                start = max(start, self.compacted + 1)
            create = self.some(
                maybe(1, self.key, 0.95), maybe(2, self.end, 0.6), [(3, start)],
                maybe(5, lambda: self.random.randrange(3)), maybe(6, self.flag),
                maybe(7, lambda: self.random.choice([0, 1, 5]), 0.5 * names_ids),
                maybe(8, self.flag))
            requests.append([(1, create)])
        return requests

    def request(self):
        """A call of the API, its message, and the shape of its answer."""
        draw = self.random.random() * 100
        if draw < 30:
            return "etcdserverpb.KV/Range", self.range(), RANGE
        if draw < 50:
            return "etcdserverpb.KV/Put", self.put(), PUT
        if draw < 60:
            return "etcdserverpb.KV/DeleteRange", self.delete(), DELETE
        if draw < 82:
            return "etcdserverpb.KV/Txn", self.transaction(), NESTED
        if draw < 84:
            return "etcdserverpb.KV/Compact", self.some(
                self.maybe(1, self.at, 0.95), self.maybe(2, self.flag)), PLAIN
        # Id 0 asks for any, which differs.
        lease = self.lease() or 7
        if draw < 88:
            seconds = self.random.choice([1000, 5000, 9_000_000_001])
            return "etcdserverpb.Lease/LeaseGrant", [(1, seconds), (2, lease)], LEASE
        if draw < 91:
            return "etcdserverpb.Lease/LeaseRevoke", [(1, lease)], PLAIN
        if draw < 94:
            return "etcdserverpb.Lease/LeaseTimeToLive", self.some(
                [(1, lease)], self.maybe(2, self.flag)), LEASE
        if draw < 94.5:
            return "etcdserverpb.Lease/LeaseLeases", [], LEASES
        return self.random.choice([self.rights, self.rights, self.holding, self.upkeep])()

    def holding(self):
        """Locks and elections. Of each name one lease alone asks: nobody has to wait."""
        lease = self.random.choice([7, 8, 9, 99, -5])
        name = f"{self.random.choice(['lock', 'vote'])}{lease}"
        key = f"{name}/{lease:x}"
        leader = self.some(self.maybe(1, lambda: name, 0.95), self.maybe(2, lambda: key, 0.95),
                           self.maybe(3, self.at, 0.9), [(4, lease)])
        value = self.maybe(3, lambda: f"v{self.random.randrange(100)}", 0.9)
        call, message, shape = self.random.choice([
            ("v3lockpb.Lock/Lock", [(1, name), (2, lease)], PLAIN),
            ("v3lockpb.Lock/Unlock", self.maybe(1, lambda: key, 0.95), PLAIN),
            ("v3electionpb.Election/Campaign", [(1, name), (2, lease), *value], PLAIN),
            ("v3electionpb.Election/Proclaim",
             [*self.maybe(1, lambda: leader, 0.95), *((2, text) for _, text in value)], PLAIN),
            ("v3electionpb.Election/Leader", self.maybe(1, lambda: name, 0.95), PLAIN),
            ("v3electionpb.Election/Resign", self.maybe(1, lambda: leader, 0.95), PLAIN)])
        return call, message, shape

    def upkeep(self):
        """What is asked of members, and what they refuse: the clusters stay as they are."""
        member = self.random.choice([0, 5, -1])
        url = self.random.choice(["", "x", "http://127.0.0.1", "ftp://127.0.0.1:1", "http://a:1/b"])
        call, message, shape = self.random.choice([
            ("Cluster/MemberList", self.maybe(1, self.flag), MEMBERS),
            ("Cluster/MemberRemove", [(1, member)], PLAIN),
            ("Cluster/MemberPromote", [(1, member)], PLAIN),
            ("Cluster/MemberUpdate", [(1, member), (2, "http://127.0.0.1:1")], PLAIN),
            ("Cluster/MemberAdd", self.some([(1, url)], self.maybe(2, self.flag)), PLAIN),
            ("Maintenance/Alarm", self.some(
                self.maybe(1, lambda: self.random.choice([0, 2])), self.maybe(2, lambda: member),
                self.maybe(3, lambda: self.random.randrange(4))), PLAIN),
            ("Maintenance/HashKV", self.maybe(1, self.at, 0.9), HASH),
            ("Maintenance/MoveLeader", self.maybe(1, lambda: member), PLAIN),
            ("Maintenance/Defragment", [], HEADLESS),
            ("Maintenance/Downgrade", self.some(
                self.maybe(1, lambda: self.random.randrange(4)),
                self.maybe(2, lambda: self.random.choice(["", "3", "3.5.0", "x.y", "2.1"]))),
             PLAIN)])
        return f"etcdserverpb.{call}", message, shape

    def rights(self):
        """Users and roles, while nobody is asked for them."""
        user, role = self.random.choice(["u", "v", ""]), self.random.choice(["r", "s", ""])
        # Of a range that holds something: etcd 3.5 takes others too.
        start, end = self.random.choice([("a", "c"), ("b", "\0"), ("c", ""), ("\0", "\0")])
        permission = [*self.maybe(1, lambda: self.random.randrange(3)), (2, start), (3, end)]
        call, message = self.random.choice([
            ("UserAdd", [(1, user), (3, [(1, 1)])]), ("UserGet", [(1, user)]), ("UserList", []),
            ("UserDelete", [(1, user)]), ("UserGrantRole", [(1, user), (2, role)]),
            ("UserRevokeRole", [(1, user), (2, role)]), ("RoleAdd", [(1, role)]),
            ("RoleGet", [(1, role)]), ("RoleList", []), ("RoleDelete", [(1, role)]),
            ("RoleGrantPermission", [(1, role), (2, permission)]),
            ("RoleRevokePermission", [(1, role), *permission[1:]])])
        return f"etcdserverpb.Auth/{call}", message, PLAIN

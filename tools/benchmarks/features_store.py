"""The features of the etcd port and of the Swift library, for `tools/bench features`."""

import random
from functools import cache
from pathlib import Path
from typing import Any

import swift_stand_in
import wire
from cluster import MARTLET, ROOT, run
from features_data import KEYS_PER_APPLICATION, text
from features_site import KV, Site, call, store_revision
from features_turn import Action, Feature, Scope, Turn, expect, features
from wire import field

LIBRARY: str = "Swift library"
EVERYTHING: bytes = field(1, b"/") + field(2, b"0")


def under(prefix: str) -> bytes:
    """The range of the keys below PREFIX/."""
    return bytes(field(1, f"{prefix}/".encode()) + field(2, f"{prefix}0".encode()))


def quiet_prefix(turn: Turn) -> str:
    return f"/{turn.site.quiet.name}/{turn.quiet.name}"


def measure(turn: Turn, path: str, message: bytes) -> dict[int, list[Any]]:
    """The answer's fields, by their numbers in etcd's messages."""
    connection = turn.store
    with turn.requesting(turn.site.store):
        answer = call(connection, path, message)
    return dict(wire.fields(answer))


def expect_values(answer: dict[int, list[Any]], version: int, count: int) -> None:
    values = [wire.fields(pair)[5][0] for pair in answer.get(2, [])]
    expect([value.split()[0] for value in values] == [b"%d" % version] * count, values)


def get(turn: Turn) -> None:
    expect_values(measure(turn, KV + "Range", field(1, f"{quiet_prefix(turn)}/7".encode())), 2, 1)


def get_prefix(turn: Turn) -> None:
    expect_values(measure(turn, KV + "Range", under(quiet_prefix(turn))), 2, KEYS_PER_APPLICATION)


def get_earlier(turn: Turn) -> None:
    answer = measure(turn, KV + "Range", under(quiet_prefix(turn)) + field(4, turn.site.loaded))
    expect_values(answer, 1, KEYS_PER_APPLICATION)


def get_page(turn: Turn) -> None:
    expect_values(measure(turn, KV + "Range", EVERYTHING + field(3, 100)), 2, 100)


def get_all(turn: Turn) -> None:
    expect_values(measure(turn, KV + "Range", EVERYTHING), 2,
                  turn.site.applications * KEYS_PER_APPLICATION)


def count_all(turn: Turn) -> None:
    answer = measure(turn, KV + "Range", EVERYTHING + field(9, 1))
    expect(answer[4] == [turn.site.applications * KEYS_PER_APPLICATION], answer)


def hash_all(turn: Turn) -> None:
    answer = measure(turn, "/etcdserverpb.Maintenance/HashKV", b"")
    expect(answer.get(2), answer)


def write_keys(turn: Turn, value: bytes, lease: int = 0) -> int:
    """Writes ten keys below the turn's name, and returns the revision."""
    puts = [wire.put(f"{turn.fresh}/{number}".encode(), value, lease) for number in range(10)]
    return store_revision(call(turn.store, KV + "Txn", wire.transaction(puts)))


def stored(turn: Turn) -> list[bytes]:
    """The values below the turn's name."""
    found = wire.fields(call(turn.store, KV + "Range", under(turn.fresh)))
    return [wire.fields(pair)[5][0] for pair in found.get(2, [])]


def put(turn: Turn) -> None:
    answer = measure(turn, KV + "Put", wire.put(f"{turn.fresh}/0".encode(), b"new"))
    expect(stored(turn) == [b"new"], answer)


def swap(turn: Turn) -> None:
    key = f"{turn.fresh}/0".encode()
    is_unchanged = field(2, 2) + field(3, key) + field(6, write_keys(turn, b"old"))
    answer = measure(
        turn, KV + "Txn", field(1, is_unchanged) + wire.transaction([wire.put(key, b"new")]))
    expect(stored(turn)[0] == b"new", answer)


def delete_prefix(turn: Turn) -> None:
    write_keys(turn, b"old")
    answer = measure(turn, KV + "DeleteRange", under(turn.fresh))
    expect(answer.get(2) == [10] and not stored(turn), answer)


def revoke(turn: Turn) -> None:
    granted = call(turn.store, "/etcdserverpb.Lease/LeaseGrant", field(1, 600))
    lease: int = wire.fields(granted)[2][0]
    write_keys(turn, b"old", lease)
    answer = measure(turn, "/etcdserverpb.Lease/LeaseRevoke", field(1, lease))
    expect(not stored(turn), answer)


def watch_the_past(turn: Turn) -> None:
    """The events follow the changes of all other teams."""
    connection, received = turn.store, bytearray()
    prefix = quiet_prefix(turn)
    request = field(1, under(prefix) + field(3, turn.site.loaded + 1))
    with turn.requesting(turn.site.store):
        connection.begin("/etcdserverpb.Watch/Watch", request, ends=False)
        while received.count(f"{prefix}/".encode()) < KEYS_PER_APPLICATION:
            connection.read(lambda _, part: received.extend(part))


def undo_prefix(turn: Turn) -> None:
    before, store = write_keys(turn, b"old"), turn.site.store
    write_keys(turn, b"new")
    answer = turn.program([MARTLET, "store", "undo", f"{turn.fresh}/", "--to", str(before), "--yes",
                           "--data-dir", store.directory], store)
    expect(stored(turn) == [b"old"] * 10, answer)


@cache
def shout(folder: Path) -> str:
    """Links the job queue of examples/ with the library that is measured."""
    return str(swift_stand_in.build_product(ROOT / "examples/job-queue", "shout", folder))


@cache
def embedded(site: Site) -> str:
    """The directory of an embedded store with a large, finished job for each team."""
    directory = str(site.folder / "embedded")
    for number, team in enumerate(site.teams):
        run([shout(site.folder.parent), directory, str(10**9 + number),
             text(random.Random(team.name), 100_000)])
    return directory


def job(is_embedded: bool) -> Action:
    def action(turn: Turn) -> None:
        site = turn.site
        server = None if is_embedded else site.store
        place = f"http://127.0.0.1:{server.store_port}" if server else embedded(site)
        answer = turn.program([shout(site.folder.parent), place, str(turn.number), turn.fresh],
                              server)
        expect(answer == turn.fresh.upper() + "\n", answer)

    return action


FEATURES: list[Feature] = features("etcd port", Scope.PART, {
    "get of one key": get,
    "range of a prefix": get_prefix,
    "range of a prefix at an earlier revision": get_earlier,
    "watch of a quiet prefix from an earlier revision": watch_the_past,
    "put": put,
    "compare and swap": swap,
    "delete of a prefix": delete_prefix,
    "revoke of a lease with its keys": revoke,
}) + features("etcd port", Scope.WHOLE, {
    # Its answer counts all keys of the range.
    "first page of all keys": get_page,
    "range of all keys": get_all,
    "count of all keys": count_all,
    "hash of all keys": hash_all,
}) + features("CLI", Scope.PART, {
    "store undo of a prefix": undo_prefix,
}) + features(LIBRARY, Scope.PART, {
    "one job on a server": job(is_embedded=False),
    "one job on an embedded store": job(is_embedded=True),
})

"""How soon a new member starts to receive a large store, and when it has caught up.

Both times count from the start of its process, after `member add`. The goal for the first is 2 s,
and for the second three times a plain, synced copy of the leader's keyspace file.
Afterwards every stored version is read from both members and compared with what was put.
First of all, the only member is killed and started again, which reads its whole keyspace file:
once from the page cache, and once from the disk, as after a power cut.
It needs about six times the store's size on the disk of TMPDIR.
"""

import argparse
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import statistics
import struct
import subprocess
import time

from cluster import ETCDCTL, run, wait_for
from members import Members

GOAL_SECONDS = 2
GOAL_COPIES = 3
PATIENCE_SECONDS = 1800
# More than a snapshot's header: the store's data.
FIRST_BYTES = 4096


def fill(members: Members, megabytes: int) -> bytes:
    """Versions of one key, of 1 MB each, of which half compresses; one h2load sends them all."""
    value = b"".join(os.urandom(500) + bytes(500) for _ in range(1000))
    # A PutRequest; c0 84 3d is the value's length.
    message = b"\x0a\x04fill\x12\xc0\x84\x3d" + value
    body = pathlib.Path(members.folder, "request")
    body.write_bytes(struct.pack(">BI", 0, len(message)) + message)
    run(["h2load", "-n", str(megabytes), "-m", "2", "-d", str(body),
         "-H", "content-type: application/grpc", "-H", "te: trailers",
         members.client(1) + "/etcdserverpb.KV/Put"], timeout=PATIENCE_SECONDS)
    if (found := wait_for("an answer", lambda: versions(members, 1))) != megabytes:
        raise RuntimeError(f"only {found} of {megabytes} puts were stored")
    return value


def versions(members: Members, number: int) -> int:
    out = members.ctl("get", "fill", "--keys-only", "--consistency=s", "-w", "json",
                      "--command-timeout=300ms", number=number).out
    return int(json.loads(out)["kvs"][0]["version"])


def wait_until_served(members: Members, number: int, megabytes: int) -> None:
    # Each look starts a program, which takes the CPU from the members.
    wait_for(f"member {number} to serve", lambda: versions(members, number) == megabytes,
             seconds=PATIENCE_SECONDS, every=max(0.05, megabytes / 10_000))


def snapshot_files(members: Members, number: int) -> list[pathlib.Path]:
    return list(pathlib.Path(members.data(number)).glob("replica-*/snapshots/*"))


def drop_from_cache(folder: pathlib.Path) -> None:
    for path in filter(pathlib.Path.is_file, folder.rglob("*")):
        with path.open("rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def copy_seconds(members: Members) -> float:
    """Times `cp` and `sync` of the first member's keyspace file, without its log and snapshots."""
    (source,) = pathlib.Path(members.data(1)).glob("replica-*/keyspace/data.mdb")
    copy = pathlib.Path(members.folder, "copy")
    start = time.monotonic()
    run(["cp", "--reflink=never", str(source), str(copy)], timeout=PATIENCE_SECONDS)
    run(["sync", str(copy)], timeout=PATIENCE_SECONDS)
    seconds = time.monotonic() - start
    copy.unlink()
    os.sync()
    return seconds


def check_history(members: Members, number: int, value: bytes, count: int) -> None:
    event = b"PUT\nfill\n" + value + b"\n"
    command = ["timeout", str(PATIENCE_SECONDS), ETCDCTL, "--endpoints", members.client(number),
               "watch", "fill", "--rev=1"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as watch:
        try:
            for version in range(1, count + 1):
                if not watch.stdout or watch.stdout.read(len(event)) != event:
                    raise SystemExit(f"member {number} lacks version {version} as it was put")
        finally:
            watch.terminate()


def current_keys(members: Members, number: int) -> object:
    answer = wait_for("all keys", lambda: members.ctl(
        "get", "", "--prefix", "-w", "json", number=number))
    return json.loads(answer.out)["kvs"]


def check_equal(members: Members, value: bytes, count: int) -> None:
    # A learner serves no watch.
    learner = format(members.listed()["infra2"]["ID"], "x")
    wait_for("the promotion", lambda: members.ctl("member", "promote", learner))
    if current_keys(members, 1) != current_keys(members, 2):
        raise SystemExit("the new member's keys differ from the leader's")
    for number in (1, 2):
        check_history(members, number, value, count)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench new-member", description=__doc__)
    parser.add_argument("--megabytes", type=int, default=5000, help="the size of the store")
    megabytes = parser.parse_args(arguments).megabytes
    if megabytes < 1:
        parser.error("--megabytes must be at least 1")
    if not shutil.which("h2load"):
        parser.error("it needs h2load: apt-get install nghttp2-client")
    quota = ["--quota-backend-bytes", str((2 * megabytes + 1000) * 10**6)]
    with contextlib.closing(Members()) as members:
        alone = ["--name", "infra1", *members.place(1), *quota,
                 "--initial-advertise-peer-urls", members.peer(1),
                 "--initial-cluster", f"infra1={members.peer(1)}"]
        members.start(1, alone)
        wait_for("the first member", lambda: members.ctl("put", "ready", "1"))
        value = fill(members, megabytes)
        wait_for("its own snapshot", lambda: all(
            path.suffix != ".new" for path in snapshot_files(members, 1)), seconds=PATIENCE_SECONDS)
        for is_cached, event in (True, "kill -9"), (False, "kill -9, with nothing cached"):
            members.stop(1, signal.SIGKILL)
            os.sync()
            if not is_cached:
                drop_from_cache(pathlib.Path(members.data(1)))
            start = time.monotonic()
            members.start(1, alone)
            wait_until_served(members, 1, megabytes)
            print(f"{megabytes} MB, serving again after {event}: {time.monotonic() - start:.2f} s")
        copies = sorted(copy_seconds(members) for _ in range(3))
        copy = statistics.median(copies)
        print(f"a plain, synced copy: {copy:.2f} s (median of three, {copies[0]:.2f} to"
              f" {copies[-1]:.2f})", flush=True)
        out = members.ctl("member", "add", "infra2", "--learner",
                          f"--peer-urls={members.peer(2)}").out
        start = time.monotonic()
        members.start(2, members.place(2) + quota,
                      dict(re.findall(r'^(ETCD_\w+)="(.*)"$', out, re.MULTILINE)))
        wait_for("the first bytes", lambda: any(
            path.stat().st_size > FIRST_BYTES for path in snapshot_files(members, 2)),
            seconds=PATIENCE_SECONDS, every=0.01)
        first = time.monotonic() - start
        print(f"new member, first data received: {first:.2f} s"
              + (" (goal met)" if first <= GOAL_SECONDS else " (GOAL MISSED)"), flush=True)
        wait_until_served(members, 2, megabytes)
        seconds = time.monotonic() - start
        print(f"new member, caught up: {seconds:.1f} s, {seconds / copy:.1f} times the copy"
              + (" (goal met)" if seconds <= GOAL_COPIES * copy else " (GOAL MISSED)"), flush=True)
        check_equal(members, value, megabytes)
        print(f"new member, keys and all {megabytes} versions equal the leader's")
    return 0

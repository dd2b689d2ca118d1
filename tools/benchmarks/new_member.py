"""How soon a new member starts to receive a large store, and when it has caught up.

Both times count from the start of its process, after `member add`. The goal for the first is 2 s.
Before that, the only member is killed and started again, which reads its whole keyspace file.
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
import struct
import time

from cluster import run, wait_for
from test_etcd_flags import Members

GOAL_SECONDS = 2
PATIENCE_SECONDS = 1800
# More than a snapshot's header: the store's data.
FIRST_BYTES = 4096


def fill(members: Members, megabytes: int) -> None:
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


def versions(members: Members, number: int) -> int:
    out = members.ctl("get", "fill", "--keys-only", "--consistency=s", "-w", "json",
                      "--command-timeout=300ms", number=number).out
    return int(json.loads(out)["kvs"][0]["version"])


def wait_until_served(members: Members, number: int, megabytes: int) -> None:
    wait_for(f"member {number} to serve", lambda: versions(members, number) == megabytes,
             seconds=PATIENCE_SECONDS, every=0.05)


def snapshot_files(members: Members, number: int) -> list[pathlib.Path]:
    return list(pathlib.Path(members.data(number)).glob("replica-*/snapshots/*"))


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
        fill(members, megabytes)
        wait_for("its own snapshot", lambda: all(
            path.suffix != ".new" for path in snapshot_files(members, 1)), seconds=PATIENCE_SECONDS)
        os.sync()
        members.stop(1, signal.SIGKILL)
        start = time.monotonic()
        members.start(1, alone)
        wait_until_served(members, 1, megabytes)
        print(f"{megabytes} MB, serving again after kill -9: {time.monotonic() - start:.2f} s")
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
        print(f"new member, caught up: {time.monotonic() - start:.1f} s")
    return 0

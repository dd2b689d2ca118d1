"""An application of several pods, whose client writes each number to one pod after the other.

At any instant, no member has more numbers than the one before it, and the last lacks at most one.
"""

import pathlib
import socket
import tempfile
import threading
import time

from cluster import wait_for

# Each request also rewrites a random page of a large file, as a database would.
MEMBER = """
import os, random, socket, sys
port, megabytes = map(int, sys.argv[1:])
pages, rows = (os.open("/data/" + name, os.O_WRONLY | os.O_CREAT) for name in ("pages", "rows"))
for _ in range(megabytes):
    os.write(pages, os.urandom(1_000_000))
os.fsync(pages)
client = socket.create_server(("", port)).accept()[0]
while client.recv(1):
    os.pwrite(pages, os.urandom(8192), random.randrange(megabytes * 122) * 8192)
    os.write(rows, b"x")
    client.send(b"x")
"""
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}


class Ledger:
    """Runs the pod and the claim `member-N` on the Nth of the machines."""

    def __init__(self, server, machines, megabytes=2):
        self.server, self.names = server, [f"member-{n}" for n in range(len(machines))]
        self.count, self.longest_seconds, self.is_closed = 0, 0.0, False
        wait_for("the service account", lambda: server.get("serviceaccount", "default"))
        for number, (name, machine) in enumerate(zip(self.names, machines, strict=True)):
            server.create("PersistentVolumeClaim", name, CLAIM)
            server.create("Pod", name, {
                "nodeSelector": {"kubernetes.io/hostname": machine.name}, "hostNetwork": True,
                "terminationGracePeriodSeconds": 1,
                "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}],
                "containers": [{
                    "name": "main", "image": "python",
                    "command": ["/usr/bin/python3", "-c", MEMBER, str(7000 + number),
                                str(megabytes)],
                    "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]})
        self.links = [self.connect(machine.address, 7000 + number)
                      for number, machine in enumerate(machines)]
        self.client = threading.Thread(target=self.write, daemon=True)
        self.client.start()
        self.await_writes()

    @staticmethod
    def connect(*address):
        link = socket.socket()
        wait_for("a member", lambda: link.connect_ex(address) == 0, seconds=180)
        link.settimeout(60)
        return link

    def write(self):
        while not self.is_closed:
            start = time.monotonic()
            for link in self.links:
                link.send(b"x")
                assert link.recv(1), "a member has ended"
            self.longest_seconds = max(self.longest_seconds, time.monotonic() - start)
            self.count += 1
            time.sleep(0.002)

    def await_writes(self):
        before = self.count
        wait_for("the client to write", lambda: self.count > before + 2)

    def saved_counts(self, backup):
        """How many numbers each member has in the backup."""
        with tempfile.TemporaryDirectory() as folder:
            for name in self.names:
                self.server.run("martlet", "backup", "extract", backup, f"--claim=default/{name}",
                                f"--to={folder}/{name}", timeout=600)
            return [next(pathlib.Path(folder, name).rglob("rows")).stat().st_size
                    for name in self.names]

    def require_one_instant(self, backup):
        counts = self.saved_counts(backup)
        assert counts == sorted(counts, reverse=True) and counts[-1] >= max(1, counts[0] - 1), (
            f"no instant had {counts}")

    def close(self):
        self.is_closed = True
        self.client.join()
        for link in self.links:
            link.close()

"""Data crosses between amd64 and arm64.

tools/testing/on-arm64 runs these tests, with an emulated `martlet` in MARTLET_TEST_ARM64.
"""

import base64
import contextlib
import json
import os
import pathlib
import random
import re
import tempfile
import unittest
from unittest import mock

from claims import CLAIM
from cluster import MARTLET, Cluster, run, wait_for
from members import Members
from network import require_isolated_root
from pods import resource

ARM64 = os.environ.get("MARTLET_TEST_ARM64")
PROGRAMS = {"amd64": MARTLET, "arm64": ARM64}
EXTRA_SECONDS = 1800


def contents(seed, size):
    """Bytes that compress in part, and include those that a signed `char` would change."""
    return random.Random(seed).randbytes(size // 2) + "plüm ".encode() * (size // 12)


@unittest.skipUnless(ARM64, "needs an arm64 martlet; see tools/testing/on-arm64")
class ArchitectureTests(unittest.TestCase):
    def setUp(self):
        require_isolated_root()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    @contextlib.contextmanager
    def cluster(self, architecture, *flags, runtime="process"):
        flags = [f"--runtime={runtime}", "--disable=proxy,dns,ingress", *flags]
        with contextlib.closing(Cluster(replicas=1, flags=flags)) as cluster:
            cluster.up(300, prefix=["sh", "-c", 'shift; exec "$0" "$@"', PROGRAMS[architecture]])
            version = json.loads(cluster.kubectl("get", "--raw", "/version").out)
            self.assertEqual(version["platform"], f"linux/{architecture}")
            cluster.martlet = lambda line: run(
                [PROGRAMS[architecture], *line.split(), "--data-dir", cluster.directory],
                timeout=300)
            yield cluster

    def create(self, cluster, *objects):
        cluster.kubectl("create", "--validate=false", "-f", "-", input=json.dumps(
            {"apiVersion": "v1", "kind": "List", "items": objects}))

    def volume(self, cluster):
        name = cluster.get_json("pvc", "data")["spec"]["volumeName"]
        return pathlib.Path(cluster.directory, "node-1/storage", name)

    def write(self, cluster, name):
        data = contents(name, 100_000)
        self.create(cluster, resource("Secret", name, data={"k": base64.b64encode(data).decode()}))
        (self.volume(cluster) / name).write_bytes(data)

    def read(self, cluster, name, has_volume):
        data = contents(name, 100_000)
        self.assertEqual(base64.b64decode(cluster.get_json("secret", name)["data"]["k"]), data)
        if has_volume:
            self.assertEqual((self.volume(cluster) / name).read_bytes(), data)

    def save(self, cluster, name):
        """Saves in all three ways. Returns the flags that restore each, and if it has volumes."""
        path, key = self.folder / name, self.folder / "password"
        key.write_text("plum")
        key.chmod(0o600)
        cluster.martlet(f"store snapshot save {path}.snapshot")
        cluster.martlet(f"backup save {path}.backup --with-volumes")
        cluster.martlet(f"config set backup-password-file {key}")
        cluster.martlet(f"config set backup-repository {path}.repository")
        # `martlet status` does not find a cluster whose processes are the emulator's.
        wait_for("the repository", lambda: f"{path}.repository#" in cluster.martlet(
            "backup list").out, seconds=180, every=1)
        return [([f"--restore={path}.repository", f"--backup-password-file={key}"], True),
                ([f"--restore={path}.snapshot"], False), ([f"--restore={path}.backup"], True)]

    def test_snapshots_backups_and_repositories_restore_in_both_directions(self):
        with self.cluster("amd64") as cluster:
            claim = resource("PersistentVolumeClaim", "data", spec=CLAIM)
            claim["metadata"]["annotations"] = {"volume.kubernetes.io/selected-node": "node-1"}
            self.create(cluster, claim)
            wait_for("the volume", lambda: self.volume(cluster)).mkdir(parents=True, exist_ok=True)
            self.write(cluster, "amd64")
            sources = self.save(cluster, "amd64")
        for source in sources:
            flags, has_volume = source
            with self.cluster("arm64", *flags) as cluster:
                self.read(cluster, "amd64", has_volume)
                if source is sources[-1]:
                    self.write(cluster, "arm64")
                    returning = self.save(cluster, "arm64")
        for flags, has_volume in returning:
            with self.cluster("amd64", *flags) as cluster:
                for name in PROGRAMS:
                    self.read(cluster, name, has_volume)

    def test_simulated_nodes_have_the_programs_architecture(self):
        for architecture in PROGRAMS:
            with self.cluster(architecture, runtime="simulated") as cluster:
                node = cluster.get_json("node", "node-1")
                self.assertEqual({node["metadata"]["labels"]["kubernetes.io/arch"],
                                  node["status"]["nodeInfo"]["architecture"]}, {architecture})

    def test_an_arm64_member_joins_an_amd64_store_and_leads_it(self):
        members = Members(["--snapshot-count=10"])
        self.addCleanup(members.close)
        members.start_all()
        values = {f"key-{size}": contents(size, size).hex() for size in range(10, 60_000, 2999)}
        for key, value in values.items():
            members.ctl("put", key, value)
        added = members.ctl("member", "add", "infra4", f"--peer-urls={members.peer(4)}").out
        with mock.patch("members.MARTLET", ARM64):
            members.start(4, members.place(4), dict(re.findall(r'(ETCD_\w+)="(.*)"', added)))
        wait_for("its vote", lambda: (member := members.listed()["infra4"])["clientURLs"]
                 and not member.get("isLearner"), seconds=180)
        everyone = "--endpoints=" + ",".join(map(members.client, (2, 3, 4)))
        members.ctl("move-leader", f"{members.listed()['infra4']['ID']:x}", everyone)
        members.ctl("put", "later", values.setdefault("later", "from arm64"), number=4)

        for number in (1, 2, 3, 4):
            found = json.loads(members.ctl("get", "", "--prefix", "-wjson", number=number).out)
            self.assertEqual({base64.b64decode(row["key"]).decode():
                              base64.b64decode(row["value"]).decode()
                              for row in found["kvs"]}, values)
        hashes = json.loads(members.ctl("endpoint", "hashkv", "-wjson", everyone).out)
        self.assertEqual((len(hashes), len({row["HashKV"]["hash"] for row in hashes})), (4, 1))


if __name__ == "__main__":
    unittest.main()

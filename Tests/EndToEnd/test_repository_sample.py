"""A repository that release 0.6 wrote restores whole, with either restic.

The archive has the pruned `repository` with two backups, which restic 0.14 stored, and its
`password`. `expected/ID/NAMESPACE` has the files that the claim `data` held at each backup, and
`expected/objects.json` some objects as of the newest.
"""

import contextlib
import json
import os
import pathlib
import tempfile
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from network import require_isolated_root

ARCHIVE = pathlib.Path(__file__).parent / "releases/repository-0.6.tar.xz"
NEW = os.environ.get("MARTLET_TEST_NEW_RESTIC", "")


def tree(folder):
    return {path.relative_to(folder): (path.lstat().st_mode, path.is_file() and path.read_bytes())
            for path in folder.rglob("*")}


class SampleTests(unittest.TestCase):
    def test_with_the_hosts_restic(self):
        self.check(os.environ)

    @unittest.skipUnless(NEW, "needs restic 0.18")
    def test_with_a_new_restic(self):
        self.check({**os.environ, "PATH": f"{os.path.dirname(NEW)}:{os.environ['PATH']}"})

    def check(self, env):
        require_isolated_root()
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run(["tar", "--no-same-owner", "-xpf", str(ARCHIVE)], cwd=folder)
        source, key = f"{folder}/repository", f"--backup-password-file={folder}/password"
        copies = {(path.parent.name, path.name): tree(path) for path in folder.glob("expected/*/*")}
        self.assertEqual(len(copies), 4)
        for (backup, namespace), files in copies.items():
            target = folder / f"{backup}-{namespace}"
            run([MARTLET, "backup", "extract", f"{source}#{backup}", key, f"--to={target}",
                 f"--claim={namespace}/data"], env=env)
            self.assertEqual(tree(target), files)

        # The sample's settings name a repository here.
        run(["mount", "-t", "tmpfs", "tmpfs", "/srv"])
        self.addCleanup(run, ["umount", "-l", "/srv"])
        cluster = self.enterContext(contextlib.closing(Cluster(
            folder / "data", replicas=1, flags=[f"--restore={source}", key])))
        cluster.up(seconds=120, env=env)
        found = {one["metadata"]["uid"]: one.get("data")
                 for one in cluster.get_json("cm,secret,pvc,deploy", "-A")["items"]}
        for one in json.loads((folder / "expected/objects.json").read_text())["items"]:
            self.assertEqual(found[one["metadata"]["uid"]], one.get("data"))
        for namespace in "shop", "blog":
            name = cluster.get_json("-n", namespace, "pvc", "data")["spec"]["volumeName"]
            self.assertIn(tree(folder / "data/node-1/storage" / name), copies.values())
            word = wait_for("the pod", lambda namespace=namespace: cluster.kubectl(
                "-n", namespace, "exec", "deploy/app", "--", "cat", "/data/word").out)
            self.assertEqual(word, f"second of {namespace}")

"""The backups that releases 0.6 and 0.7 wrote restore whole.

Each archive has a `repository` with two backups, which restic 0.14 stored, and its `password`.
That of 0.6 is pruned. `expected/ID/NAMESPACE` has the files that the claim `data` held at each
backup, and `expected/objects.json` some objects as of the newest. The archive of 0.7 has that state
also in the file `cluster.backup`, and in a copy on a `remote` that `backup.key` decrypts.
"""

import contextlib
import json
import os
import pathlib
import tempfile
import unittest

from cluster import MARTLET, RELEASES, Cluster, run, wait_for
from network import require_isolated_root

NEW = os.environ.get("MARTLET_TEST_NEW_RESTIC", "")


def tree(folder):
    return {path.relative_to(folder): (path.lstat().st_mode, path.is_file() and path.read_bytes())
            for path in folder.rglob("*")}


class SampleChecks:
    def setUp(self):
        require_isolated_root()
        self.folder = folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run(["tar", "--no-same-owner", "-xpf", str(RELEASES / self.archive)], cwd=folder)
        self.copies = {(path.parent.name, path.name): tree(path)
                       for path in folder.glob("expected/*/*")}
        self.assertEqual(len(self.copies), 4)
        # The samples' settings name backup destinations here.
        run(["mount", "-t", "tmpfs", "tmpfs", "/srv"])
        self.addCleanup(run, ["umount", "-l", "/srv"])

    def test_with_the_hosts_restic(self):
        self.check_repository(os.environ)

    @unittest.skipUnless(NEW, "needs restic 0.18")
    def test_with_a_new_restic(self):
        self.check_repository(
            {**os.environ, "PATH": f"{os.path.dirname(NEW)}:{os.environ['PATH']}"})

    def check_repository(self, env):
        folder = self.folder
        source, key = f"{folder}/repository", f"--backup-password-file={folder}/password"
        for (backup, namespace), files in self.copies.items():
            target = folder / f"{backup}-{namespace}"
            run([MARTLET, "backup", "extract", f"{source}#{backup}", key, f"--to={target}",
                 f"--claim={namespace}/data"], env=env)
            self.assertEqual(tree(target), files)
        self.check_restore(f"--restore={source}", key, env=env)

    def check_restore(self, *flags, env=None):
        folder, copies = self.folder, self.copies
        cluster = self.enterContext(contextlib.closing(Cluster(
            folder / "data", replicas=1, flags=flags)))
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


class Release06Tests(SampleChecks, unittest.TestCase):
    archive = "repository-0.6.tar.xz"


class Release07Tests(SampleChecks, unittest.TestCase):
    archive = "backups-0.7.tar.xz"

    def test_a_backup_file(self):
        self.check_restore(f"--restore={self.folder}/cluster.backup")

    def test_an_encrypted_remote_copy(self):
        self.check_restore(f"--restore={self.folder}/remote",
                           f"--backup-identity={self.folder}/backup.key")

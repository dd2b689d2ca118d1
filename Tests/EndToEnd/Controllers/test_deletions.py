"""`--manifests`, `martlet reset` and the controllers delete nothing on a guess."""

import json
import os
import pathlib
import pty
import shutil
import subprocess
import tempfile
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from network import require_isolated_root


def config(name):
    return f"---\n{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}}}\n"


class Deletions(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="martlet-deletions-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.data = self.folder / ".martlet"
        self.output = ""

    def up(self, *flags):
        self.cluster = Cluster(self.data, replicas=1, flags=["--runtime=simulated", *flags])
        self.addCleanup(self.cluster.close)
        self.output = self.cluster.up()

    def says(self, text):
        def has_said():
            self.output += (self.cluster.process.stdout.read() or b"").decode()
            return text in self.output
        wait_for(text, has_said)
        self.output = self.output.split(text, 1)[1]

    def names(self):
        items = self.cluster.get_json("configmaps")["items"]
        return {item["metadata"]["name"] for item in items} - {"kube-root-ca.crt"}

    def test_manifests(self):
        manifests, checkout = self.folder / "manifests", self.folder / "checkout"
        for folder in manifests, checkout:
            folder.mkdir()
        (manifests / "linked").symlink_to(checkout)
        (checkout / "c.yaml").write_text(config("c"))
        file = manifests / "a.yaml"
        file.write_text(config("a") + config("b"))
        self.up(f"--manifests={manifests}")
        wait_for("the objects", lambda: self.names() == {"a", "b", "c"})

        with file.open("w", buffering=1) as writer:
            self.says("a.yaml holds no objects")
            writer.write(config("a"))
            self.says("a.yaml is open for writing")
            writer.write(config("b"))
        checkout.rename(self.folder / "away")
        self.says(f"cannot read {manifests}/linked")
        checkout.mkdir()
        self.says("linked has lost all its manifests")
        self.assertEqual(self.names(), {"a", "b", "c"})

        # Only the inventory of a server that still has a Node protects an object.
        for server, name in ("node-1", "b"), ("removed", "c"):
            self.cluster.kubectl("create", "-n", "kube-system", "-f", "-", input=json.dumps({
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": {"name": "martlet-manifests-" + server,
                             "labels": {"martlet.io/manifests": "true"}},
                "data": {"format": "1",
                         "objects": "/api/v1/namespaces/default/configmaps/" + name}}))
        file.write_text(config("a"))
        (manifests / "linked").unlink()
        wait_for("c is pruned", lambda: self.names() == {"a", "b"})

        self.cluster.stop()
        manifests.rename(self.folder / "old")
        self.up(f"--manifests={manifests}")
        self.says(f"cannot list {manifests}")
        manifests.mkdir()
        self.says("holds no manifests")
        self.cluster.stop()
        self.up(f"--manifests={self.folder}/away")
        self.says("new to this server")
        wait_for("the new folder's object", lambda: self.names() == {"a", "b", "c"})

        # After a restore, the same path may hold an older checkout.
        backup = self.folder / "cluster.backup"
        run([MARTLET, "backup", "save", str(backup), "--data-dir", str(self.data)])
        self.cluster.stop()
        (self.folder / "away/c.yaml").write_text(config("d"))
        self.data = self.folder / "restored"
        self.up(f"--manifests={self.folder}/away", f"--restore={backup}")
        wait_for("c is kept", lambda: self.names() == {"a", "b", "c", "d"})
        self.says("configmaps/c, which")

    def test_a_refusal_and_a_lost_mount_and_another_servers_deletion(self):
        require_isolated_root()
        manifests = self.folder / "manifests"
        manifests.mkdir()
        (manifests / "a.yaml").write_text(config("stale"))
        run(["mount", "-t", "tmpfs", "tmpfs", str(manifests)])
        self.addCleanup(run, ["umount", str(manifests)], check=False)
        (manifests / "a.yaml").write_text(config("a"))
        (manifests / "b.yaml").write_text(
            config("b") + "---\n{apiVersion: v1, kind: Namespace, metadata: {name: kube-public}}")
        (manifests / "c.yaml").write_text(config("c") + config("z").replace("z}", "z, namespace: "
                                                                            "kube-system}"))
        self.up(f"--manifests={manifests}")
        wait_for("the objects", lambda: self.names() == {"a", "b", "c"})
        path = "/api/v1/namespaces/default/configmaps/b"
        self.cluster.kubectl("create", "-n", "kube-system", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": "martlet-manifests-node-1",
                         "labels": {"martlet.io/manifests": "true"}},
            "data": {"format": "1", "objects": path, "leaving": path}}))
        (manifests / "b.yaml").unlink()
        self.says("cannot delete namespaces/kube-public")
        (manifests / "c.yaml").unlink()
        self.says("deleted namespaces/kube-system/configmaps/z")
        self.assertEqual(self.names(), {"a"})

        run(["umount", str(manifests)])
        self.says("kept namespaces/default/configmaps/a, which")
        wait_for("the file below the mount", lambda: self.names() == {"a", "stale"})

    def test_what_a_folder_still_needs_is_kept(self):
        manifests = self.folder / "manifests"
        manifests.mkdir()
        containers = [
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}},
            {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
             "metadata": {"name": "carts.example.com"},
             "spec": {"group": "example.com", "scope": "Namespaced",
                      "names": {"plural": "carts", "kind": "Cart"},
                      "versions": [{"name": "v1", "served": True, "storage": True,
                                    "schema": {"openAPIV3Schema": {"type": "object"}}}]}}]
        (manifests / "containers.yaml").write_text("\n---\n".join(map(json.dumps, containers)))
        cart = "{apiVersion: example.com/v1, kind: Cart, metadata: {name: a, namespace: shop}}"
        (manifests / "cart.yaml").write_text(cart)
        (manifests / "a.yaml").write_text(config("a"))
        self.up(f"--manifests={manifests}")

        def has_cart():
            path = "/apis/example.com/v1/namespaces/shop/carts/a"
            return self.cluster.kubectl("get", "--raw", path, check=False).code == 0

        wait_for("the cart", has_cart)
        (manifests / "containers.yaml").unlink()
        self.says("kept namespaces/shop, because")
        self.says("customresourcedefinitions/carts.example.com, because")

        shutil.rmtree(manifests)
        self.says("cannot list")
        manifests.mkdir()
        (manifests / "cart.yaml").write_text(cart)
        self.says("kept namespaces/default/configmaps/a")
        self.assertEqual((has_cart(), self.names()), (True, {"a"}))

    def test_a_claim_that_cannot_be_decoded_keeps_its_volume(self):
        spec = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}

        def create(kind, name, **more):
            self.cluster.kubectl("create", "-f", "-", input=json.dumps({
                "apiVersion": "v1", "kind": kind, "metadata": {"name": name},
                "spec": spec | more}))

        def volume(name):
            create("PersistentVolume", name, capacity={"storage": "1Mi"}, hostPath={"path": "/a"})

        def phase(name):
            return self.cluster.get_json("pv", name)["status"].get("phase")

        self.up()
        volume("a")
        create("PersistentVolumeClaim", "a", resources={"requests": {"storage": "1Mi"}})
        wait_for("the binding", lambda: phase("a") == "Bound")
        key = "/registry/persistentvolumeclaims/default/a"
        self.cluster.etcdctl("put", key, "not an object")
        volume("later")
        wait_for("the controller is past it", lambda: phase("later") == "Available")
        self.assertEqual(phase("a"), "Bound")
        self.cluster.etcdctl("del", key)
        wait_for("the release", lambda: phase("a") == "Released")

    def test_delete_lists_what_goes_and_asks_on_a_terminal(self):
        require_isolated_root()
        environment = {**os.environ, "HOME": str(self.folder), "KUBECONFIG": "", "SUDO_UID": "",
                       "XDG_DATA_HOME": ""}
        data = self.folder / ".local/share/martlet/clusters/shop"

        def martlet(*words, answer=b""):
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, answer)
            return subprocess.run(
                [MARTLET, *words], stdin=terminal, capture_output=True, text=True, timeout=180,
                cwd=self.folder, env=environment, check=False)

        self.addCleanup(martlet, "delete", "shop", "--yes")
        started = martlet("start", "shop", "--runtime=simulated", "--replicas=1", "--nodes=1")
        self.assertEqual(started.returncode, 0, started.stderr)
        (data / "node-1/storage/pvc-a").mkdir(parents=True)
        (data / "backups").mkdir(exist_ok=True)
        martlet("backup", "save", str(data / "backups/inside.backup"), "--name=shop")
        for naming in "shop", "--name=shop", f"--data-dir={data}":
            declined = martlet("delete", naming, answer=b"\n")
            self.assertEqual(declined.returncode, 1, declined.stderr)
            for text in "storage/pvc-a", "inside.backup", "not confirmed":
                self.assertIn(text, declined.stderr)
        self.assertIn("running", martlet("list").stdout)
        done = martlet("delete", "shop", answer=b"y\n")
        self.assertEqual((done.returncode, data.exists()), (0, False), done.stderr)

    def test_reset(self):
        require_isolated_root()
        self.up()
        self.cluster.kubectl("create", "-f", "-", input=json.dumps({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"},
            "spec": {"capacity": {"storage": "1Mi"}, "accessModes": ["ReadWriteOnce"],
                     "hostPath": {"path": "/disk"},
                     "claimRef": {"namespace": "shop", "name": "orders"}}}))
        (self.data / "backups").mkdir(exist_ok=True)
        for place in self.data / "backups/inside.backup", self.folder / "outside.backup":
            run([MARTLET, "backup", "save", str(place), "--data-dir", str(self.data)])
        self.cluster.stop()
        (self.data / "node-1/storage/disk").mkdir(parents=True)
        os.mkdir(os.fsencode(self.data) + b"/\xff")

        def reset(*flags, answer=b""):
            """On a terminal, and with a copy of the cluster in a private /var/lib/martlet."""
            script = ('mount -t tmpfs tmpfs /var/lib && mkdir /var/lib/martlet'
                      ' && cp .martlet/cluster.json /var/lib/martlet && exec "$@"')
            keyboard, terminal = pty.openpty()
            self.addCleanup(os.close, keyboard)
            self.addCleanup(os.close, terminal)
            os.write(keyboard, answer)
            return subprocess.run(
                ["unshare", "--mount", "sh", "-c", script, "sh", MARTLET, "reset", "--delete-data",
                 *flags], stdin=terminal, capture_output=True, text=True, timeout=60,
                cwd=self.folder, env={**os.environ, "HOME": str(self.folder), "KUBECONFIG": ""},
                check=False)

        self.assertNotIn(str(self.data), (ignoring := reset(answer=b"\n")).stderr)
        self.assertIn("/var/lib/martlet", ignoring.stderr)
        declined = reset("--data-dir=.martlet", answer=b"\n")
        for text in "storage/disk, of the claim shop/orders", "inside.backup", "not confirmed":
            self.assertIn(text, declined.stderr)
        self.assertNotIn("outside.backup", declined.stderr)
        self.assertTrue((self.data / "node-1/storage/disk").exists())
        done = reset("--data-dir=.martlet", answer=b"y\n")
        self.assertEqual((done.returncode, self.data.exists()), (0, False), done.stderr)

"""Backups of `martlet up`, and what else keeps a cluster going: metrics, bundles, manifests."""

import ctypes
import datetime
import json
import os
import pathlib
import re
import shutil
import ssl
import tarfile
import tempfile
import time
import unittest
import urllib.request

from cluster import MARTLET, RELEASES, ROOT, Cluster, host_file, run, wait_for
from network import require_isolated_root
from prometheus import Metrics
from repository import old_remote_copy, own_backups

FLAGS = ["--disable", "proxy,dns,ingress"]


def martlet(*arguments, check=True):
    return run([MARTLET, *map(str, arguments)], check=check)


def now():
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


class BackupTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(prefix="martlet-backup-"))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.file, cls.key = cls.folder / "cluster.backup", cls.folder / "backup.key"
        cls.remote, cls.manifests = cls.folder / "remote", cls.folder / "manifests"
        cls.manifests.mkdir()
        cls.recipient = run(["age-keygen", "-o", str(cls.key)]).err.split()[-1]
        cls.data = cls.folder / "data"
        cls.cluster = Cluster(cls.data, replicas=1, nodes=2, flags=[
            *FLAGS, "--secrets-encryption", "--service-cidr=10.77.0.0/20",
            "--backup-keep=2", "--backup-repository-keep=1s", f"--manifests={cls.manifests}",
            "--archive"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def started(self, name, *flags):
        """`martlet up` without --replicas and --nodes, and its output."""
        cluster = Cluster(self.folder / name, replicas=None, nodes=None, flags=[*FLAGS, *flags])
        self.addCleanup(cluster.close)
        return cluster, cluster.up()

    def refused(self, cause, file, *flags):
        target = self.folder / "refused"
        done = martlet("up", "--data-dir", target, "--restore", file, *flags, check=False)
        self.assertEqual((done.code, len(done.err.splitlines())), (1, 1), done)
        self.assertIn(cause, done.err)
        self.assertEqual(os.listdir(target), ["lock"])

    def test_0_save(self):
        kubectl = self.cluster.kubectl
        kubectl("create", "secret", "generic", "kept", "--from-literal=a=top-secret")
        kubectl("create", "configmap", "early")
        type(self).between = now()
        kubectl("delete", "configmap", "early")
        kubectl("create", "configmap", "late")
        volume = self.data / "node-2/storage/pvc-1"
        volume.mkdir(parents=True)
        (volume / "rows").write_bytes(os.urandom(700_000))
        (volume / "rows").chmod(0o640)
        (volume / "link").symlink_to("/etc")
        (volume / ".hidden").touch()
        for node in "node-1", "node-2":
            (self.data / node / f"storage/.trash/{int(time.time())}/pvc-0").mkdir(parents=True)
        done = martlet("backup", "save", self.file, "--with-volumes", "--data-dir", self.data)
        self.assertIn("with the volumes of node-2 to", done.out)
        old_remote_copy(self.file, done.out, self.data, self.remote, self.recipient)
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertIn("is in order", martlet("backup", "verify", self.file).out)
        self.cluster.store("snapshot", "save", str(self.folder / "bare.snapshot"))
        martlet("backup", "save", self.data / "snapshots/before", "--data-dir", self.data)
        kubectl("create", "configmap", "archived")
        type(self).after = now()
        kubectl("delete", "configmap", "archived")

    def test_1_the_own_repository_is_bounded_and_comes_back(self):
        folder, place = self.data / "backups", f"--data-dir={self.data}"
        first = wait_for("a backup", lambda: own_backups(folder))

        def is_replaced():
            martlet("backup", "now", place)
            kept = own_backups(folder)
            return len(kept) == 2 and kept.keys().isdisjoint(first)
        wait_for("the retention", is_replaced, every=1)
        self.assertEqual((folder / "repository.password").stat().st_mode & 0o777, 0o600)
        listed = martlet("backup", "list", place).out
        for location in self.file, folder / "repository#":
            self.assertIn(str(location), listed)
        self.assertRegex(martlet("status", place).out,
                         "(?m)^backup +WARNING .*config set backup-repository")
        self.assertIn("is intact, with 2 backups", martlet("backup", "verify", folder, place).out)
        folder.rename(self.folder / "moved")
        wait_for("a new repository", lambda: own_backups(folder))
        martlet("backup", "now", place)

    def test_1_a_failed_verification_marks_the_file_until_one_passes(self):
        whole, place = self.file.read_bytes(), f"--data-dir={self.data}"
        for content, is_damaged in (whole[:-9], True), (whole, False):
            self.file.write_bytes(content)
            martlet("backup", "verify", self.file, place, check=False)
            self.assertEqual(" damaged" in martlet("backup", "list", place).out, is_damaged)

    def test_1_the_example_alerts_read_served_metrics(self):
        tls = ssl.create_default_context(cafile=self.data / "pki/ca.crt")
        tls.load_cert_chain(self.data / "pki/client.crt", self.data / "pki/client.key")
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))

        def scrape():
            with opener.open(self.cluster.endpoint(1) + "/metrics") as response:
                return Metrics(response.read().decode())
        name = "martlet_backup_last_success_timestamp_seconds"
        wait_for("a backup", lambda: scrape().value(name, target="local") > 0)
        # A scrape shows the examination that an earlier one began.
        wait_for("an examination", lambda: "martlet_cluster_faults" in scrape().types)
        metrics = scrape()
        used = re.findall(r"\b(?:martlet|etcd)_\w+", (ROOT / "examples/alerts.yaml").read_text())
        self.assertIn(name, used)
        self.assertEqual(set(used) - set(metrics.types), set())
        self.assertEqual(metrics.value("martlet_store_voters"), 1)
        self.assertEqual(metrics.value("martlet_store_alarms"), 0)
        text = run(["openssl", "x509", "-noout", "-enddate", "-in", f"{self.data}/pki/ca.crt"]).out
        expiry = ssl.cert_time_to_seconds(text.strip().split("=")[1])
        self.assertEqual(metrics.value(
            "martlet_certificate_expiration_timestamp_seconds", file="pki/ca.crt"), expiry)
        listed = martlet("certificate", "list", "--data-dir", self.data).out
        day = datetime.datetime.fromtimestamp(expiry, datetime.UTC).date()
        self.assertRegex(listed, rf"(?m)^pki/ca\.crt +{day}T.*CN=martlet-store-ca")
        self.assertRegex(listed, r"(?m)^kubeconfig .* 36[45]d .*kubernetes-admin")

    def test_1_a_support_bundle_has_no_secrets(self):
        martlet("support-bundle", self.folder / "bundle.tgz", "--data-dir", self.data)
        with tarfile.open(self.folder / "bundle.tgz") as archive:
            files = {entry.name.split("/", 1)[1]: archive.extractfile(entry).read()
                     for entry in archive if entry.isfile()}
        self.assertIn(b"node-2", files["nodes.jsonl"])
        self.assertIn(b"serves the Kubernetes API", files["logs/replica-1-server.log"])
        password = wait_for("the password", (self.data / "backups/repository.password").read_bytes)
        for secret in (b"PRIVATE KEY", b"top-secret", b"dG9wLXNlY3JldA", password.strip()):
            self.assertNotIn(secret, b"".join(files.values()))

    def test_1_manifests_are_applied_and_pruned(self):
        def write(name, text):
            (self.manifests / ".new").write_text(text)
            (self.manifests / ".new").rename(self.manifests / name)

        def values():
            items = self.cluster.get_json("configmaps", "-n", "shop", "-l", "app")["items"]
            return {item["metadata"]["name"]: item["data"]["v"] for item in items}

        def config(name, value):
            return json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "data": {"v": value},
                               "metadata": {"name": name, "namespace": "shop",
                                            "labels": {"app": "x"}}})
        write("a.json", config("a", "1"))
        write("b.json", config("b", "1"))
        write("z.yaml", "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}")
        wait_for("both", lambda: values() == {"a": "1", "b": "1"})
        write("b.json", "{broken")
        for value in ("2", "3"):
            write("a.json", config("a", value))
            wait_for("b stays", lambda value=value: values() == {"a": value, "b": "1"})
        (self.manifests / "b.json").unlink()
        wait_for("b is pruned", lambda: values() == {"a": "3"})

    def test_2_bad_input_changes_nothing(self):
        self.assertEqual(self.cluster.stop(), 0)
        whole, bad = self.file.read_bytes(), self.folder / "bad"
        changed = whole[:-999] + bytes([whole[-999] ^ 1]) + whole[-998:]
        newer = whole[:8] + b"\x63" + whole[9:]
        for cause, content in (
                ("is cut off", whole[:-100_000]), ("checksum", changed), ("format 99", newer)):
            bad.write_bytes(content)
            self.assertIn(cause, martlet("backup", "verify", bad, check=False).err)
            self.refused(cause, bad)
        other = self.folder / "other.key"
        run(["age-keygen", "-o", str(other)])
        self.refused("--backup-identity", self.remote)
        self.refused("no identity matched", self.remote, "--backup-identity", other)
        self.refused("history begins at", self.file, "--to-time", "2001-01-01T00:00:00Z")
        self.refused("no log archive", self.file, "--to-time", "2201-01-01T00:00:00Z")
        self.refused("need each other", self.file, f"--backup-repository={self.folder}/r")
        before = sorted(os.listdir(self.data))
        for target, cause in ((self.data, "does not overwrite"), (self.manifests, "is not empty")):
            done = martlet("up", "--data-dir", target, "--restore", self.file, check=False)
            self.assertIn(cause, done.err)
        self.assertEqual(sorted(os.listdir(self.data)), before)

    def disk(self, name, size):
        require_isolated_root()
        disk = self.folder / name
        disk.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", str(disk)])
        self.addCleanup(run, ["umount", str(disk)])
        return disk

    def test_2_verify_writes_nothing_beside_an_encrypted_file(self):
        share = self.disk("share", "8m")
        sealed = share / "copy.backup.age"
        run(["age", "-r", self.recipient, "-o", str(sealed), str(self.file)])
        run(["mount", "-o", "remount,ro", str(share)])
        verify = [MARTLET, "backup", "verify", str(sealed), f"--backup-identity={self.key}"]
        self.assertIn("is in order", run(verify).out)
        small = self.disk("tmp", "100k")
        done = run(["env", f"TMPDIR={small}", *verify], check=False)
        self.assertEqual((done.code, os.listdir(small)), (2, []), done)

    def test_2_volumes_return_to_a_disk_of_their_own(self):
        disk, target = self.disk("split/node-2/storage", "800k"), self.folder / "split"
        (disk / "lost+found").mkdir()
        cluster, _ = self.started("split", "--restore", str(self.file), "--backup-every=0")
        cluster.stop()
        done = martlet("reset", "--delete-data", "--yes", "--data-dir", target, check=False)
        self.assertIn(f"something is mounted at {disk}", done.err)
        self.assertTrue((target / "pki/api-ca.key").exists())
        self.assertEqual(sorted(os.listdir(disk)), ["lost+found", "pvc-1"])
        self.assertEqual((disk / "pvc-1/rows").read_bytes(),
                         (self.data / "node-2/storage/pvc-1/rows").read_bytes())

    def test_2_a_restore_leaves_the_store_its_reserve(self):
        disk = self.disk("tight", "160m")
        run(["fallocate", "-l", "142m", str(disk / "other")])
        done = martlet("up", "--data-dir", disk / "data", "--restore", self.file, check=False)
        self.assertIn("the store takes no writes below 20 MiB", done.err)
        self.assertEqual(os.listdir(disk / "data"), ["lock"])

    def test_2_a_full_disk_keeps_what_was_there(self):
        disk = self.disk("small", "600k")
        (disk / "file").write_text("earlier")
        for command in (
                ["backup", "save", disk / "file", "--with-volumes", "--data-dir", self.data],
                ["up", "--data-dir", disk / "data", "--restore", self.file]):
            done = martlet(*command, check=False)
            self.assertEqual((done.code, len(done.err.splitlines())), (1, 1), done)
            self.assertRegex(done.err, "No space left|0 MiB are left")
        self.assertEqual({str(path.relative_to(disk)) for path in disk.rglob("*")},
                         {"file", "data", "data/lock"})
        self.assertEqual((disk / "file").read_text(), "earlier")

    def test_2_a_backup_holds_no_proxy_password_and_no_stray_file(self):
        path, file = self.data / "host.json", self.folder / "plain.backup"
        self.addCleanup(path.write_text, path.read_text())
        host = host_file(self.data)
        host["settings"]["environment"]["values"]["HTTPS_PROXY"] = "http://ann:hunter2@proxy.test"
        path.write_text(json.dumps(host))
        (self.data / "mine.json").write_text('"hunter2"')
        martlet("backup", "save", file, "--data-dir", self.data)
        whole, plain = file.read_bytes(), b""
        start = 20 + int.from_bytes(whole[12:16], "little")
        while b"\x01snapshot" not in plain:
            end = start + 13 + int.from_bytes(whole[start + 9:start + 13], "little")
            chunk = ctypes.create_string_buffer(1 << 20)
            count = ctypes.CDLL("libzstd.so.1").ZSTD_decompress(
                chunk, len(chunk), whole[start + 13:end], end - start - 13)
            self.assertGreater(count, 0)
            plain += chunk[:count]
            start = end + 4
        self.assertIn(b'{"name":"archive"}', plain)
        self.assertNotIn(b"hunter2", plain)

    def test_3_a_stopped_cluster_comes_back_whole(self):
        file = self.folder / "stopped.backup"
        martlet("backup", "save", file, "--with-volumes", "--data-dir", self.data)
        # What a killed restore leaves.
        target = self.folder / "whole"
        for name in ("restoring", "pki"):
            (target / name).mkdir(parents=True)
        (target / "restoring/added").write_text("pki")
        self.assertIn("was interrupted", martlet("up", "--data-dir", target, check=False).err)
        cluster, output = self.started("whole", "--restore", str(file))
        self.assertIn("ready: 1 replica, 2 nodes", output)
        self.assertEqual(cluster.get_json("secret", "kept")["data"], {"a": "dG9wLXNlY3JldA=="})
        for name in ("pki/api-ca.key", "pki/service-account.key", "node-2/storage/pvc-1/rows"):
            self.assertEqual((target / name).read_bytes(), (self.data / name).read_bytes())
        self.assertEqual((target / "node-2/storage/pvc-1/rows").stat().st_mode & 0o777, 0o640)
        self.assertEqual(os.readlink(target / "node-2/storage/pvc-1/link"), "/etc")
        self.assertEqual(os.listdir(target / "node-2/storage"), ["pvc-1"])
        self.assertTrue((target / "node-2/storage/pvc-1/.hidden").exists())
        wait_for("backups go on", lambda: own_backups(target / "backups"))
        cluster.stop()
        self.assertIn("ready: 1 replica, 2 nodes", self.started("whole")[1])

    def test_3_the_backup_folder_restores_and_its_repository_wins_over_old_files(self):
        folder = shutil.copytree(self.data / "backups", self.folder / "kept")
        old = folder / "22010101T000000Z-local-00000000.r1.backup"
        shutil.copy(self.file, old)
        cluster, output = self.started("own", "--restore", str(folder), "--nodes=0")
        self.assertIn(f"restored {folder}/repository#", output)
        self.assertEqual(cluster.get_json("secret", "kept")["data"], {"a": "dG9wLXNlY3JldA=="})
        cluster.stop()
        shutil.rmtree(folder / "repository/snapshots")
        (folder / "repository/snapshots").mkdir()
        self.assertIn(f"restored {old}", self.started("old", "--restore", str(folder))[1])

    def test_3_to_a_time(self):
        cluster, _ = self.started("then", "--restore", str(self.file), "--to-time", self.between,
                                  "--nodes=0", "--backup-every=0")
        names = cluster.kubectl("get", "configmaps", "-o", "name").out.split()
        self.assertEqual({"configmap/early", "configmap/late"} & set(names), {"configmap/early"})

    def test_3_to_a_time_in_the_log_archive(self):
        cluster, _ = self.started("later", "--restore", f"{self.data}/snapshots/before",
                                  "--to-time", self.after, "--nodes=0", "--backup-every=0")
        names = set(cluster.kubectl("get", "configmaps", "-o", "name").out.split())
        self.assertLessEqual({"configmap/late", "configmap/archived"}, names)

    def test_3_a_bare_snapshot_names_what_it_lacks(self):
        target = self.folder / "bare"
        out = martlet("store", "snapshot", "restore", self.folder / "bare.snapshot", "--data-dir",
                      target, "--replicas", "1").out
        self.assertRegex(out, r"lacks the CAs.*service-account\.key.*secrets\.keys")
        self.assertEqual(json.loads((target / "cluster.json").read_text())["nodes"],
                         ["node-1", "node-2"])
        self.assertEqual(host_file(target)["network"]["serviceCIDR"], "10.77.0.0/20")


class SetUpTests(unittest.TestCase):
    def start(self, *flags, env=None):
        self.cluster = Cluster(replicas=1, nodes=0, flags=list(flags))
        self.addCleanup(self.cluster.close)
        self.cluster.up(env=env)
        self.data = pathlib.Path(self.cluster.directory)
        self.place = f"--data-dir={self.data}"

    def test_a_local_cluster_backs_up_and_restores_without_any(self):
        self.start(*FLAGS)
        self.assertNotRegex(martlet("status", self.place).out, "(?m)^backup")
        self.cluster.kubectl("create", "configmap", "kept")
        self.assertFalse((self.data / "backups").exists())
        martlet("backup", "now", self.place)
        self.cluster.kubectl("delete", "configmap", "kept")
        martlet("backup", "restore", "-n", "default", "--yes", self.place)
        self.cluster.kubectl("get", "configmap", "kept")
        self.assertRegex(martlet("status", self.place).out, "(?m)^backup +ok .*only on request")

    def test_a_repository_that_is_removed_during_a_turn_comes_back_with_its_password(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "restic").write_text(f"""#!/bin/sh
            case "$*" in *" unlock"*) [ ! -L {folder}/armed ] || {{
                mv "$(readlink {folder}/armed)" {folder}/moved; rm {folder}/armed; }} ;;
            esac
            exec {shutil.which("restic")} "$@"
            """)
        (folder / "restic").chmod(0o755)
        self.start(*FLAGS, env={"PATH": f"{folder}:{os.environ['PATH']}"})
        martlet("backup", "now", self.place)
        (folder / "armed").symlink_to(self.data / "backups")
        made = martlet("backup", "now", self.place).out.split("#")[1].strip()
        self.assertTrue((folder / "moved/repository/config").exists())
        self.assertIn(made, own_backups(self.data / "backups"))

    def test_a_requested_backup_outlasts_the_count(self):
        self.start(*FLAGS, "--backup-keep=1")
        wait_for("the first of the hour", lambda: own_backups(self.data / "backups"))
        asked = {martlet("backup", "now", self.place).out.split("#")[1].strip() for _ in range(3)}
        self.assertLess(asked, own_backups(self.data / "backups").keys())

    def test_a_store_without_kubernetes_keeps_no_record_among_its_keys(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "key").write_text("plum")
        key = f"--backup-password-file={folder}/key"
        self.start("--store-only", f"--backup-repository={folder}/repository", key)
        self.cluster.etcdctl("put", "a", "b")
        source = martlet("backup", "now", self.place).out.split()[1]
        self.assertIn(source, martlet("backup", "list", self.place).out)
        self.assertRegex(martlet("status", self.place).out, "(?m)^repository +ok")
        self.assertEqual(self.cluster.etcdctl("get", "--prefix", "").out, "a\nb\n")
        self.assertIn("found 0 leases", self.cluster.etcdctl("lease", "list").out)
        self.cluster.stop()
        self.start(f"--restore={source}", key)
        self.assertEqual(self.cluster.etcdctl("get", "--prefix", "").out, "a\nb\n")

    def test_a_server_that_copied_to_a_remote_does_not_start(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        run(["tar", "--no-same-owner", "-xf", f"{RELEASES}/0.7.tar.xz"], cwd=folder)
        data, config = folder / "cluster", folder / "config.yaml"
        (data / "backup.json").write_text(
            '{"format": 1, "volumes": false, "remote": "s3:b", "recipients": ["age1"]}')
        config.write_text("backup-remote: s3:b")
        before = {path: path.read_bytes() for path in data.glob("*.json")}
        for flags in [], ["--backup-remote=s3:b"], [f"--config={config}"]:
            done = martlet("up", "--data-dir", data, *flags, check=False)
            self.assertRegex(done.err, "Under release 0.7, .*--backup-remote none")
        self.assertEqual({path: path.read_bytes() for path in data.glob("*.json")}, before)

"""A restore takes the objects and the volumes of one instant: docs/reference/backups.md."""

import contextlib
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from claims import CLAIM, create, template, user, workload
from cluster import Cluster, command_for, run, wait_for
from network import require_isolated_root
from pods import container, resource
from test_join import PROCESS

FLAGS = [*PROCESS, "--disable", "proxy,dns,ingress"]
LOGIN = {"envFrom": [{"secretRef": {"name": "login"}}]}


class CheckpointTests(unittest.TestCase):
    """Each test has namespaces of its own, and deletes them."""

    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.data = cls.folder / ".martlet"
        cls.cluster = Cluster(cls.data, replicas=1, flags=[*FLAGS, "--secrets-encryption"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def martlet(self, words, **options):
        return run(command_for(self.data, words), cwd=self.folder, timeout=180, **options)

    def kubectl(self, words, cluster=None):
        return (cluster or self.cluster).kubectl(*words.split()).out

    def namespace(self, name):
        self.kubectl(f"create namespace {name}")
        self.addCleanup(self.kubectl, f"delete namespace {name} --ignore-not-found")
        self.kubectl(f"-n {name} create secret generic login --from-literal=word=first")

    def start(self, namespace, word, **annotations):
        """Runs a pod that has the Secret `login`, with the word in its claim `data`."""
        pod = resource("Pod", "app", spec=user("data", terminationGracePeriodSeconds=1))
        pod["spec"]["containers"][0].update(LOGIN)
        pod["metadata"]["annotations"] = {
            f"martlet.io/backup-{key}": value for key, value in annotations.items()}
        create(self.cluster, namespace, resource("PersistentVolumeClaim", "data", spec=CLAIM), pod)
        self.kubectl(f"-n {namespace} wait --for=condition=Ready pod/app --timeout=55s")
        (self.volume(namespace) / "word").write_text(word)

    def volume(self, namespace, cluster=None):
        name = self.kubectl(f"-n {namespace} get pvc data -ojsonpath={{.spec.volumeName}}", cluster)
        return pathlib.Path((cluster or self.cluster).directory, "node-1/storage", name)

    def rotate(self, namespace, word):
        self.kubectl(f'-n {namespace} patch secret login -p {{"stringData":{{"word":"{word}"}}}}')
        (self.volume(namespace) / "word").write_text(word)

    def words(self, namespace, cluster=None):
        """That of the Secret, and that of the volume."""
        template = "-ogo-template={{.data.word|base64decode}}"
        return (self.kubectl(f"-n {namespace} get secret login {template}", cluster),
                (self.volume(namespace, cluster) / "word").read_text())

    @contextlib.contextmanager
    def restored(self, *flags):
        with contextlib.closing(Cluster(replicas=1, nodes=0, flags=[*FLAGS, *flags])) as cluster:
            yield cluster, cluster.up()

    def test_secrets_clients_and_empty_claims_go_back_with_the_data(self):
        self.namespace("whole")
        owner = self.kubectl("-n whole create configmap owner -ojsonpath={.metadata.uid}")
        owned = resource("Secret", "owned", stringData={"word": "first"})
        owned["metadata"]["ownerReferences"] = [{
            "apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner,
            "controller": True}]
        fixed = resource("Secret", "fixed", immutable=True, stringData={"word": "first"})
        create(self.cluster, "whole", owned, fixed,
               resource("PersistentVolumeClaim", "unused", spec=CLAIM))
        self.start("whole", "first")
        self.martlet("backup save whole.backup")

        self.rotate("whole", "second")
        self.kubectl('-n whole patch secret owned -p {"stringData":{"word":"second"}}')
        self.kubectl("-n whole delete secret fixed")
        client = template("sleep 600", terminationGracePeriodSeconds=1,
                          volumes=[{"name": "data", "emptyDir": {}}])
        client["containers"][0].update(LOGIN)
        create(self.cluster, "whole", {**fixed, "stringData": {"word": "second"}},
               resource("Pod", "client", spec=client),
               resource("PersistentVolumeClaim", "newer", spec=CLAIM),
               *(resource("Pod", name, spec=user(name, terminationGracePeriodSeconds=1))
                 for name in ("unused", "newer")))
        self.kubectl("-n whole wait --for=condition=Ready pod --all --timeout=55s")
        for name in "unused", "newer":
            self.kubectl(f"-n whole exec {name} -- touch /data/second")

        said = self.martlet("backup restore whole.backup -n whole -y").out
        self.assertIn("claim whole/newer is newer than the checkpoint", said)
        self.kubectl("-n whole wait --for=condition=Ready pod --all --timeout=55s")
        self.assertEqual(self.words("whole"), ("first", "first"))
        for name in "owned", "fixed":
            word = "-ogo-template={{.data.word|base64decode}}"
            self.assertEqual(self.kubectl(f"-n whole get secret {name} {word}"), "first")
        self.assertIn("word=first\n", self.kubectl("-n whole exec client -- env"))
        self.assertEqual([self.kubectl(f"-n whole exec {name} -- ls /data")
                          for name in ("unused", "newer")], ["", "second\n"])

    def test_migrations_and_later_members_go_back_with_the_data(self):
        def job(name, script):
            return resource("Job", name, apiVersion="batch/v1", spec={"template": {"spec": {
                "restartPolicy": "Never", "containers": [container(script)]}}})

        def scale_up():
            self.kubectl("-n schema scale statefulset/db --replicas=2")
            self.kubectl("-n schema rollout status statefulset/db")

        self.namespace("schema")
        create(self.cluster, "schema", job("setup", "echo first"),
               resource("ConfigMap", "state", data={"version": "1"}),
               workload("StatefulSet", "db", template("sleep 999", terminationGracePeriodSeconds=1),
                        volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]))
        self.kubectl("-n schema rollout status statefulset/db")
        self.kubectl("-n schema wait --for=condition=Complete job --all --timeout=55s")
        self.martlet("backup save schema.backup")

        scale_up()
        self.kubectl("-n schema exec db-1 -- touch /data/second")
        newer = self.kubectl("-n schema get pvc data-db-1 -ojsonpath={.spec.volumeName}")
        self.kubectl("-n schema delete job setup")
        create(self.cluster, "schema", job("setup", "echo second"), job("migrate", "true"))
        self.kubectl('-n schema patch configmap state --field-manager=migrator'
                     ' -p {"data":{"version":"2"}}')
        self.kubectl("-n schema wait --for=condition=Complete job --all --timeout=55s")

        self.martlet("backup restore schema.backup -n schema -y")
        self.assertEqual(self.kubectl("-n schema get configmap state -ojsonpath={.data.version}"),
                         "1")
        [setup] = self.cluster.get_json("-n", "schema", "jobs")["items"]
        self.assertEqual((setup["spec"]["template"]["spec"]["containers"][0]["command"][-1],
                          setup["status"]["succeeded"]), ("echo first", 1))
        scale_up()
        self.assertEqual(self.kubectl("-n schema exec db-1 -- ls /data"), "")
        wait_for("no Job's pod", lambda: not self.kubectl("-n schema get pods -l job-name -oname"))
        wait_for("the trash", lambda: any(self.data.glob(f"*/storage/.trash/*/{newer}/second")))

    def test_a_copy_stays_cut_off_when_it_gets_the_objects_of_the_original(self):
        self.namespace("trial")
        self.kubectl("-n trial create cronjob mail --image=none --schedule=@yearly")
        self.martlet("backup save trial.backup --without-volumes")
        source = self.folder / "trial.backup"
        with self.restored(f"--restore={source}", "--as-copy") as (copy, _):
            for accident in "-n trial delete secret login", "delete namespace trial":
                self.kubectl(accident, copy)
                run(command_for(copy.directory, f"backup restore {source} -n trial -y"))
                self.assertIn("martlet.io/cut-off=cluster",
                              self.kubectl("get namespace trial --show-labels", copy))
                self.assertEqual(
                    self.kubectl("-n trial get cronjob mail -ojsonpath={.spec.suspend}", copy),
                    "true")
            self.kubectl("create namespace later", copy)
            self.assertIn("cut-off=cluster", self.kubectl("get ns later --show-labels", copy))
            self.kubectl("label namespaces --all martlet.io/cut-off-", copy)
            self.kubectl("create namespace free", copy)
            self.assertNotIn("cut-off", self.kubectl("get ns free --show-labels", copy))

    def test_keys_that_rotate_during_a_backup_match_their_data(self):
        for name in "early", "late", "middle":
            self.namespace(name)
        self.start("early", "first")
        self.start("late", "first", timeout="5m",
                   before="touch /data/waits; until [ -e /data/go ]; do sleep 0.1; done")
        self.start("middle", "first")
        with subprocess.Popen(command_for(self.data, "backup save rotating"), cwd=self.folder,
                              stdout=subprocess.DEVNULL) as saving:
            wait_for("the second namespace", (self.volume("late") / "waits").exists, seconds=120)
            for name in "early", "middle":
                self.rotate(name, "second")
            self.kubectl("-n early create configmap newer")
            (self.volume("late") / "go").touch()
        self.assertEqual(saving.returncode, 0)
        expected = {"early": ("first", "first"), "middle": ("second", "second")}
        with self.restored(f"--restore={self.folder}/rotating") as (cluster, output):
            self.assertNotIn("instant", output)
            self.assertEqual({name: self.words(name, cluster) for name in expected}, expected)
            self.assertNotIn("newer", self.kubectl("-n early get configmaps", cluster))
        for name, words in expected.items():
            self.rotate(name, "third")
            self.assertNotIn("warning", self.martlet(f"backup restore rotating -n {name} -y").out)
            self.assertEqual(self.words(name), words)

    def test_a_namespace_without_a_checkpoint_goes_back_to_its_last_one(self):
        for name in "torn", "whole":
            self.namespace(name)
            self.start(name, "first")
        (self.folder / "two").mkdir()
        self.martlet("backup save two/1.backup")
        for name in "torn", "whole":
            self.rotate(name, "second")
        # A mapping from outside the pods is a writer that cannot be paused.
        with subprocess.Popen(
                ["python3", "-c", "import mmap, os; m = mmap.mmap(os.open('word', os.O_RDWR), 1);"
                 " m[0] = m[0]; print(flush=True); input()"], cwd=self.volume("torn"),
                stdin=subprocess.PIPE, stdout=subprocess.PIPE) as writer:
            writer.stdout.readline()
            self.kubectl("-n torn annotate pod app martlet.io/backup-before=true")
            wait_for("a torn copy", lambda: self.martlet("backup save torn", check=False).code == 3)
            writer.communicate(b"\n")
        (self.folder / "torn").rename(self.folder / "two/2.backup")
        with self.restored(f"--restore={self.folder}/two") as (cluster, output):
            self.assertRegex(output, "namespace torn is restored as of .*two/1.backup")
            self.assertEqual((self.words("torn", cluster), self.words("whole", cluster)),
                             (("first", "first"), ("second", "second")))
        self.assertRegex(self.martlet("backup restore two -n torn -y").out, "passed over .*2.bac")
        self.assertEqual(self.words("torn"), ("first", "first"))
        self.assertIn("no checkpoint", self.martlet("backup restore two/2.backup -n torn -y").out)
        self.assertEqual(self.words("torn"), ("second", "second"))

    def test_the_user_chooses_across_a_replaced_claim(self):
        self.namespace("shop")
        self.start("shop", "first")
        (self.folder / "three").mkdir()
        self.martlet("backup save three/1.backup")
        self.kubectl("-n shop delete pod/app pvc/data")
        self.start("shop", "empty")
        self.martlet("backup save three/2.backup")
        for part in "-n shop", "--claim shop/data":
            refused = self.martlet(f"backup restore three {part} --yes", check=False)
            self.assertEqual(refused.code, 1)
            self.assertRegex(
                refused.out, r"1 .*2.backup\n +claim shop/data was replaced\n +2 .*1.backup")
        self.martlet("backup restore three -n shop", input="2\ny\n")
        self.assertEqual(self.words("shop"), ("first", "first"))
        self.martlet("backup save three/3.backup")
        self.assertIn("3.backup", self.martlet("backup restore three -n shop --dry-run").out)

    def test_claims_go_back_alone_only_if_the_result_is_whole(self):
        self.namespace("db")
        self.start("db", "first")
        create(self.cluster, "db", workload(
            "StatefulSet", "db", template("sleep 999", terminationGracePeriodSeconds=1), replicas=2,
            volumeClaimTemplates=[{"metadata": {"name": "data"}, "spec": CLAIM}]))
        self.kubectl("-n db rollout status statefulset/db")
        self.martlet("backup save claims")
        self.rotate("db", "second")
        restore = "backup restore claims --yes --claim db/"
        self.assertIn("also use the claim data-db-1",
                      self.martlet(restore + "data-db-0", check=False).err)
        self.martlet(restore + "data-db-0 --claim db/data-db-1")
        refusal = self.martlet(restore + "data", check=False).err
        self.assertIn("the Secret login of their pods has changed", refusal)
        self.assertEqual(self.words("db"), ("second", "second"))
        self.martlet(re.search("martlet (backup restore .* --namespace db)", refusal)[1] + " --yes")
        self.assertEqual(self.words("db"), ("first", "first"))

    def test_restoring_nothing_is_a_failure(self):
        self.namespace("still")
        wait_for("the account", lambda: self.kubectl("-n still get serviceaccount default"))
        self.martlet("backup save still")
        done = self.martlet("backup restore still -n still --yes", check=False)
        self.assertEqual(done.code, 1)
        self.assertIn("nothing to restore", done.err)

    def test_the_volumes_of_a_file_that_is_cut_off_are_salvaged(self):
        self.namespace("cut")
        self.start("cut", "first")
        (self.volume("cut") / "noise").write_bytes(os.urandom(4 << 20))
        self.martlet("backup save cut")
        whole = (self.folder / "cut").read_bytes()
        (self.folder / "cut").write_bytes(whole[:whole.rindex(b"pki/ca.crt")])
        self.martlet("backup extract cut --claim cut/data --to salvaged", check=False)
        self.assertEqual((self.folder / "salvaged/word").read_text(), "first")

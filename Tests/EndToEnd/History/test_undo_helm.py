"""Undo of Helm releases, with `helm rollback` as the oracle.

MARTLET_TEST_HELM_SEEDS sets the number of seeds.
"""

import os
import pathlib
import random
import re
import unittest

from cluster import Cluster, run, wait_for
from test_history import manifest
from test_rewind import HELM, RewindTools
from test_undo_state import Program

SEEDS = int(os.environ.get("MARTLET_TEST_HELM_SEEDS",
                           40 if os.environ.get("MARTLET_TEST_LONG") else 4))
# Each seed plays its story twice.
EXTRA_SECONDS = 30 * SEEDS
KINDS = "configmaps,secrets,services,deployments,ingresses,clusterroles,roles"
OWN = "{{ .Release.Namespace }}"


def extras(mode):
    """The objects that a revision may have or lack."""
    rbac = "rbac.authorization.k8s.io/v1"
    rules = [{"apiGroups": [""], "resources": [mode], "verbs": ["get"]}]
    kept = {"name": "kept", "annotations": {"helm.sh/resource-policy": "keep"}}
    return [
        manifest("Secret", "login", stringData={"password": mode}),
        manifest("Ingress", "web", None, "networking.k8s.io/v1", spec={"rules": [{"host": mode}]}),
        manifest("ClusterRole", OWN, None, rbac, rules=rules),
        manifest("Role", OWN, "default", rbac, rules=rules),
        manifest("ConfigMap", "kept", metadata=kept),
    ]


def revision(chance, mode, yields=False):
    """With `yields`, it leaves the replicas to an autoscaler and the memory to an operator."""
    def some(**fields):
        return {key: value for key, value in fields.items() if chance.random() < 0.5}

    labels = {"app": "web"}
    variables = {"MODE": mode, **some(A=mode, B="b")}
    main = {"name": "main", "image": mode, **some(args=[mode]),
            "env": [{"name": name, "value": value} for name, value in variables.items()]}
    # To drop a count of 1 changes only who owns it.
    count = {} if yields else {"replicas": chance.randrange(2)}
    main["resources"] = {"requests": {"cpu": "1m", **({} if yields else {"memory": "1Mi"})}}
    return [
        manifest("ConfigMap", "settings", data={"mode": mode, **some(a=mode, b="b")}),
        # To spell out a default changes only who owns it.
        manifest("Service", "web", spec={
            "clusterIP": "None", **some(sessionAffinity="None", type="ClusterIP")}),
        manifest("Deployment", "web", None, "apps/v1", spec={
            **count, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [main]}}}),
        *(text for text in extras(mode) if chance.random() < 0.5),
    ]


class Releases(RewindTools, unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, nodes=0)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.program = Program(cls.cluster)

    def helm(self, namespace, line):
        env = {**os.environ, "HOME": self.cluster.scratch,
               "KUBECONFIG": self.cluster.directory + "/kubeconfig"}
        return run([HELM, "-n", namespace, *line.split()], env=env, timeout=120).out

    def deploy(self, namespace, texts, flags=""):
        """Installs or upgrades the release, and returns the number of that change."""
        chart = pathlib.Path(self.cluster.scratch, "web")
        (chart / "templates").mkdir(parents=True, exist_ok=True)
        (chart / "Chart.yaml").write_text("{apiVersion: v2, name: web, version: 1.0.0}")
        (chart / "templates/all.yaml").write_text("".join(texts))
        self.helm(namespace, f"upgrade --install web {chart} --create-namespace {flags}")
        return self.last_change(namespace)["revision"]

    def state(self, namespace, with_managers=True):
        """The release's objects, wherever they are, without what tells two namespaces apart."""
        found = {}
        for one in self.get(f"{KINDS} -A -l app.kubernetes.io/managed-by=Helm "
                            "--show-managed-fields")["items"]:
            metadata = one.pop("metadata")
            if metadata["annotations"]["meta.helm.sh/release-namespace"] != namespace:
                continue
            managers = {(entry["manager"], entry["operation"]): entry["fieldsV1"]
                        for entry in metadata["managedFields"]
                        if with_managers and entry.get("subresource") != "status"}
            found[f"{one['kind']}/{metadata['name'].replace(namespace, 'own')}"] = {
                **one, "status": None, "labels": metadata["labels"], "managers": managers}
        return found

    def story(self, seed, undoes):
        """The states after the way back, after another upgrade, and after an uninstall."""
        chance, namespace = random.Random(seed), f"{'undone' if undoes else 'oracle'}-{seed}"
        by_time, server_side = seed % 2 == 0, seed % 3 != 2
        flags = f"--server-side={str(server_side).lower()}"
        good = chance.randint(1, 2)
        for number in range(good):
            self.deploy(namespace, revision(chance, f"good{number}"), flags)
        self.kubectl(f"-n {namespace} label cm/settings team=a")
        yields = server_side and seed % 4 != 3
        changes = [self.deploy(namespace, revision(chance, f"bad{number}", yields), flags)
                   for number in range(chance.randint(1, 2))]
        if yields:
            self.program.write("PATCH", namespace, "deployments/web/scale",
                               {"spec": {"replicas": 3}}, agent="autoscaler")
            main = {"name": "main", "image": "pinned", "resources": {"requests": {"memory": "2Mi"}}}
            self.program.write("PATCH", namespace, "deployments/web",
                               {"spec": {"template": {"spec": {"containers": [main]}}}})
        # Unlike a rollback, --change keeps the repairs of fields that the upgrade left alone.
        repairs = ["set image deploy/web main=fix", 'patch cm/settings -p {"data":{"mode":"fix"}}',
                   "scale deploy/web --replicas=2" if by_time else "set env deploy/web MODE=fix"]
        for line in chance.sample(repairs, chance.randint(0, 2)):
            self.kubectl(f"-n {namespace} {line}")
        if not undoes:
            self.helm(namespace, f"rollback web {good} {flags} --force-conflicts={server_side}")
        elif by_time:
            self.martlet(f"undo -n {namespace} --to {changes[0] - 1} -y --no-check")
        else:
            for change in reversed(changes):
                self.martlet(f"undo --change {change} -y --no-check")
        states = [self.state(namespace, server_side)]
        self.deploy(namespace, revision(chance, "next"), flags)
        states.append(self.state(namespace, server_side))
        self.helm(namespace, "uninstall web")
        return [*states, self.state(namespace, server_side)]

    def test_an_undo_leaves_what_a_rollback_leaves(self):
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                undone, expected = self.story(seed, True), self.story(seed, False)
                self.assertIn("Deployment/web", undone[0])
                self.assertLessEqual(set(undone[2]), {"ConfigMap/kept"})
                self.assertEqual(undone, expected)

    def test_a_release_is_not_split(self):
        self.deploy("split", extras("good")[:1])
        good = self.state("split")
        change = self.deploy("split", extras("bad")[:4])
        # Only Helm writes the Secret. The Ingress may get its status after the upgrade has ended.
        pending = self.get("-n split secret login")["metadata"]["resourceVersion"]
        self.refused(f"undo -n split --to {pending} -y", f"rewind to {change - 1}, which is before")
        self.helm("split", "uninstall web")
        self.refused(f"undo --change {change} -y", "was uninstalled later")
        self.martlet(f"undo -n split --to {self.last_change('split')['before']} -y")
        self.assertEqual(len(self.state("split")), 4)
        self.martlet(f"undo --change {change} -y")
        self.assertEqual(self.state("split"), good)

    def test_an_undo_of_one_object_names_the_command_for_the_rest(self):
        self.deploy("one", extras("good")[:1])
        good = self.state("one")
        self.deploy("one", extras("bad")[:2])
        self.kubectl("-n one label ingress web edited=later")
        [hint] = re.findall(r"`\S*martlet (.*)`", self.martlet("undo -n one secret/login -y").out)
        self.martlet(hint + " -y")
        self.assertEqual(self.state("one"), good)

    def test_a_tenant_learns_nothing_of_the_parts_elsewhere(self):
        self.deploy("tenant", extras("good")[:1])
        self.kubectl("-n tenant create rolebinding eve --clusterrole=cluster-admin --user=eve")
        wait_for("the binding", lambda: self.kubectl("-n tenant get secrets --as eve"))
        change = self.deploy("tenant", extras("bad")[:4])
        out = self.martlet(f"undo -n tenant --to {change - 1} -y --as eve").out
        self.assertIn("outside the namespace, if any, are left out", out)
        self.assertNotIn("role", out)
        self.assertEqual(set(self.state("tenant")), {"Secret/login", "ClusterRole/own", "Role/own"})

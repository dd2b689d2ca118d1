"""Argo CD syncs, prunes and heals a shop, and undos beside it keep the shop's sales."""

import json
import os
import pathlib
import sysconfig
import unittest

from cluster import Cluster, run, wait_for
from images import require_containerd
from network import require_isolated_root
from pods import container, mount
from test_history import manifest
from test_rewind import CLAIM, RewindTools, config

# Has Argo CD in conda/bin, and Redis in usr.
PROGRAMS = os.environ.get("MARTLET_TEST_ARGOCD")
EXTRA_SECONDS = 900
KINDS = "configmaps,deployments,persistentvolumeclaims,services"
NOT_THE_CA = "--field-selector=metadata.name!=kube-root-ca.crt"
AUTOMATED = {"prune": True, "selfHeal": True}
# Controllers count rollouts and note how a claim found its volume. A restored claim names it.
RECORDED = ("deployment.kubernetes.io/revision", "pv.kubernetes.io/bound-by-controller",
            "volume.kubernetes.io/selected-node")


def definition(kind):
    """The package has no manifests. Like Argo CD's own, these have no status subresource."""
    plural = kind.lower() + "s"
    schema = {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return manifest(
        "CustomResourceDefinition", f"{plural}.argoproj.io", None, "apiextensions.k8s.io/v1", spec={
            "group": "argoproj.io", "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1alpha1", "served": True, "storage": True,
                          "schema": {"openAPIV3Schema": schema}}]})


def installation(repositories):
    """One pod with Argo CD's servers, Redis and a git server, which run from the host's folders."""
    folders = {name: f"/{name}" for name in ("usr", "lib", "lib64") if os.path.exists(f"/{name}")}
    folders.update(programs=PROGRAMS, git=str(repositories))
    variables = {"PATH": "/usr/bin:/bin:/programs/conda/bin:/programs/usr/bin", "HOME": "/tmp",
                 "LD_LIBRARY_PATH": "/programs/usr/lib/" + sysconfig.get_config_var("MULTIARCH"),
                 "ARGOCD_GPG_ENABLED": "false", "REDIS_SERVER": "127.0.0.1:6379"}
    scripts = {
        "redis": "exec redis-server --bind 127.0.0.1 --save ''",
        "git": "exec git daemon --listen=127.0.0.1 --export-all --base-path=/git",
        "repo-server": "ARGOCD_BINARY_NAME=argocd-repo-server exec argocd --address 127.0.0.1",
        "controller": "ARGOCD_BINARY_NAME=argocd-application-controller exec argocd"
                      " --repo-server 127.0.0.1:8081 --self-heal-backoff-cap-seconds 2"}
    mounts = [mount(name, f"/{name}", readOnly=True) for name in folders]
    containers = [
        container(script, name, volumeMounts=mounts,
                  env=[{"name": key, "value": value} for key, value in variables.items()])
        for name, script in scripts.items()]
    own = {"namespace": "argocd", "labels": {"app.kubernetes.io/part-of": "argocd"}}
    return [
        manifest("ConfigMap", "", metadata={"name": "argocd-cm", **own}),
        manifest("Secret", "", metadata={"name": "argocd-secret", **own},
                 stringData={"server.secretkey": "key"}),
        manifest("AppProject", "default", "argocd", "argoproj.io/v1alpha1", spec={
            "sourceRepos": ["*"], "destinations": [{"server": "*", "namespace": "*"}]}),
        manifest("Pod", "argocd", "argocd", spec={
            "serviceAccountName": "argocd", "terminationGracePeriodSeconds": 1,
            "containers": containers,
            "volumes": [{"name": name, "hostPath": {"path": path}}
                        for name, path in folders.items()]})]


def shop(price):
    """The till serves its file of sales, and knows the price from a variable."""
    labels = {"app": "till"}
    main = container("touch /data/sales; exec httpd -f -p 80 -h /data",
                     env=[{"name": "PRICE", "value": str(price)}],
                     volumeMounts=[mount("data", "/data")],
                     readinessProbe={"tcpSocket": {"port": 80}, "periodSeconds": 1})
    pod = {"terminationGracePeriodSeconds": 1, "containers": [main],
           "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
    return [
        manifest("PersistentVolumeClaim", "data", spec=CLAIM),
        manifest("Service", "till", spec={"selector": labels, "ports": [{"port": 80}]}),
        manifest("Deployment", "till", None, "apps/v1", spec={
            "replicas": 1, "strategy": {"type": "Recreate"}, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod}})]


@unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")
@unittest.skipUnless(PROGRAMS, "needs Argo CD; run `source tools/clients`")
class ArgoCD(RewindTools, unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        require_containerd()
        cls.cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.repositories = pathlib.Path(cls.cluster.scratch, "git")
        cls.repositories.mkdir()
        kubectl = cls.cluster.kubectl
        kubectl("create", "-f", "-", input=definition("Application") + definition("AppProject"))
        for line in ("create namespace argocd", "-n argocd create serviceaccount argocd",
                     "create clusterrolebinding argocd --clusterrole=cluster-admin"
                     " --serviceaccount=argocd:argocd",
                     "wait crd --all --for=condition=Established"):
            kubectl(*line.split())
        kubectl("create", "-f", "-", input="".join(installation(cls.repositories)))
        kubectl("-n", "argocd", "wait", "pod/argocd", "--for=condition=Ready", "--timeout=3m",
                timeout=200)

    def git(self, line):
        return run(["git", "-C", str(self.repositories / self.name), "-c", "user.name=test", "-c",
                    "user.email=test@example.com", *line.split()]).out.strip()

    def commit(self, *texts):
        (self.repositories / self.name / "all.yaml").write_text("".join(texts))
        self.git("add all.yaml")
        self.git("commit --message=change")

    def until(self, what, condition):
        try:
            wait_for(what, condition, seconds=180)
        except AssertionError as error:
            status = self.kubectl("-n argocd get applications -o jsonpath={..status}").out
            log = self.kubectl("-n argocd logs argocd --all-containers --tail=15").out
            raise AssertionError(f"{error}\n{status}\n{log}") from None

    def status(self):
        return self.get(f"-n argocd application {self.name}")["status"]

    def settle(self, expected="Synced"):
        """Has Argo CD look at the newest commit, and waits for its verdict."""
        self.kubectl(f"-n argocd annotate --overwrite application {self.name}"
                     " argocd.argoproj.io/refresh=normal")
        head = self.git("rev-parse HEAD")

        def is_settled():
            found = self.get(f"-n argocd application {self.name}")
            status = found["status"]
            self.assertNotIn("argocd.argoproj.io/refresh", found["metadata"].get("annotations", {}))
            self.assertEqual(
                (status["sync"]["revision"], status["sync"]["status"], status["health"]["status"],
                 status["operationState"]["phase"], found.get("operation")),
                (head, expected, "Healthy", "Succeeded", None))
            return True
        self.until(f"the application is {expected}", is_settled)

    def automate(self, policy):
        patch = json.dumps({"spec": {"syncPolicy": {"automated": policy}}}, separators=(",", ":"))
        self.kubectl(f"-n argocd patch application {self.name} --type=merge -p {patch}")

    def objects(self, *metadata):
        """The shop's objects without their status, and with these further parts of the metadata."""
        found = {}
        for one in self.get(f"-n {self.name} {KINDS} {NOT_THE_CA}")["items"]:
            whole = one["metadata"]
            for key in RECORDED:
                whole.get("annotations", {}).pop(key, None)
            kept = {key: whole.get(key) for key in ("labels", "annotations", *metadata)}
            found[f"{one['kind']}/{whole['name']}"] = {**one, "metadata": kept, "status": None}
        return found

    def sell(self, price):
        """The till must have every earlier sale, and must record the next one at this price."""
        def sales():
            path = f"/api/v1/namespaces/{self.name}/services/till:80/proxy/sales"
            return self.kubectl(f"get --raw {path}").out.splitlines()
        self.kubectl(f"-n {self.name} rollout status deployment/till --timeout=3m", timeout=200)
        self.until("the till answers", lambda: sales() is not None)
        self.cluster.kubectl("-n", self.name, "exec", "deployment/till", "--", "sh", "-c",
                             f"echo {len(self.sales)} $PRICE >>/data/sales")
        self.sales.append(f"{len(self.sales)} {price}")
        self.assertEqual(sales(), self.sales)

    def until_empty(self):
        self.until("the shop and its volume are deleted", lambda: not [
            *self.get(f"-n {self.name} deployments,pods,persistentvolumeclaims")["items"],
            *(one for one in self.get("persistentvolumes")["items"]
              if one["spec"]["claimRef"]["namespace"] == self.name)])

    def sync(self, options):
        (self.repositories / self.name).mkdir()
        self.git("init --initial-branch=main")
        self.commit(*shop(3), config("banner", None), config("hours", None))
        self.start(self.name, config("notes", self.name), manifest(
            "Application", "", None, "argoproj.io/v1alpha1",
            metadata={"name": self.name, "namespace": "argocd",
                      "finalizers": ["resources-finalizer.argocd.argoproj.io"]},
            spec={"project": "default",
                  "source": {"repoURL": f"git://127.0.0.1/{self.name}", "path": "."},
                  "destination": {"name": "in-cluster", "namespace": self.name},
                  "syncPolicy": {"automated": AUTOMATED, "syncOptions": options}}))
        self.settle()
        self.assertEqual(set(self.values(self.name)), {"banner", "hours", "notes"})
        self.sell(3)

    def prune(self):
        self.commit(*shop(4), config("hours", None))
        self.settle()
        self.assertEqual(set(self.values(self.name)), {"hours", "notes"})
        self.sell(4)

    def heal(self):
        """No refresh is asked for, so Argo CD learns of the damage from its watches."""
        good = self.objects()
        for line in "set env deployment/till PRICE=400", "delete configmap hours":
            self.kubectl(f"-n {self.name} {line}")
            self.until(f"`{line}` is healed", lambda: self.objects() == good)
        self.settle()
        self.sell(4)

    def undo_a_mistake_but_not_a_later_sync(self):
        then = self.now()
        self.apply(config("notes", self.name, "spoilt"), config("stray", self.name))
        self.commit(*shop(5), config("offer", None))
        self.settle()
        synced, operation = self.objects("uid", "generation"), self.status()["operationState"]
        out = self.martlet(f"undo -n {self.name} --to {then} --prune -y").out
        for name in "deployment.apps/till", "configmap/hours", "configmap/offer":
            self.assertRegex(out, f"{name} .*program argocd.*--include-programs")
        self.assertEqual(self.values(self.name), {"notes": "good", "offer": "good"})
        self.settle()
        self.assertEqual(self.status()["operationState"], operation, "it had something to heal")
        after = self.objects("uid", "generation")
        del synced["ConfigMap/stray"], synced["ConfigMap/notes"], after["ConfigMap/notes"]
        self.assertEqual(after, synced)
        self.sell(5)

    def undo_a_sync_that_pruned_the_data(self):
        good, then = self.objects(), self.now()
        self.commit(config("offer", None, "bad"))
        self.settle()
        self.until_empty()
        self.automate(None)
        self.martlet(f"undo -n {self.name} --to {then} --include-programs -y")
        self.assertEqual(self.objects(), good)
        self.sell(5)
        self.settle("OutOfSync")
        restored = self.objects("uid")
        self.git("revert --no-edit HEAD")
        # Until it has seen the revert, Argo CD would prune again by the commit that it has cached.
        self.settle()
        self.automate(AUTOMATED)
        self.settle()
        self.assertEqual(self.objects("uid"), restored)
        self.sell(5)

    def undo_the_deletion_of_the_application(self):
        good, then = self.objects(), self.now()
        self.kubectl(f"-n argocd delete application {self.name} --timeout=3m", timeout=200)
        self.until_empty()
        self.martlet(f"undo -n {self.name} --to {then} --include-programs -y")
        self.martlet(f"undo -n argocd application/{self.name} -y")
        self.settle()
        self.assertEqual(self.objects(), good)
        self.sell(5)
        self.commit(*shop(6))
        self.settle()
        self.assertEqual(set(self.values(self.name)), {"notes"})
        self.sell(6)

    def story(self, name, options):
        self.name, self.sales = name, []
        self.sync(options)
        self.prune()
        self.heal()
        self.undo_a_mistake_but_not_a_later_sync()
        self.undo_a_sync_that_pruned_the_data()
        self.undo_the_deletion_of_the_application()

    def test_with_client_side_apply(self):
        self.story("client", [])

    def test_with_server_side_apply(self):
        self.story("server", ["ServerSideApply=true"])

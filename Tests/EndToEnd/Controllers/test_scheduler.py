"""Preemption, the three kinds of custom scheduler, and provisioned volumes."""

import http.server
import json
import os
import pathlib
import signal
import socket
import subprocess
import sys
import threading
import unittest

from cluster import KUBECTL, MARTLET, ROOT, Cluster, run, wait_for
from pods import PodTools, container, mount, pod, resource

EXAMPLES = ROOT / "examples"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def sleeper(name, *extended, **spec):
    limits = {f"example.com/{one}": 1 for one in extended}
    main = container("exec sleep 600", resources={"limits": limits})
    return pod(name, main, nodeName="", **spec)


def writer(name, **source):
    main = container(f"echo {name} >>/d/f; cat /d/f", volumeMounts=[mount("d", "/d")])
    return pod(name, main, nodeName="", volumes=[{"name": "d", **source}])


class Extender(http.server.BaseHTTPRequestHandler):
    """Prefers node-2, and keeps the pods named `only-NODE` off other nodes."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["content-length"])))
        body = json.dumps(getattr(self, self.path.removeprefix("/v1/"))(request)).encode()
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def filter(self, request):
        wanted = request["Pod"]["metadata"]["name"].partition("only-")[2]
        nodes = {node["metadata"]["name"]: node for node in request["Nodes"]["items"]}
        return {"nodes": {"items": [nodes[name] for name in nodes if wanted in name]},
                "failedNodes": {name: "no licence" for name in nodes if wanted not in name}}

    def prioritize(self, request):
        return [{"Host": "node-2", "Score": 10}]

    def preempt(self, request):
        pods = request["NodeNameToVictims"]["node-2"]["Pods"]
        victims = [{"UID": victim["metadata"]["uid"]} for victim in pods]
        return {"NodeNameToMetaVictims": {"node-2": {"Pods": victims}}}

    def bind(self, request):
        binding = resource("Binding", request["PodName"], target={"name": request["Node"]})
        self.server.bound.append(request["PodName"])
        Scheduling.cluster.kubectl("create", "--validate=false", "-f-", input=json.dumps(binding))
        return {}

    def log_message(self, *arguments):
        pass


@unittest.skipUnless(os.getuid() == 0, "volume mounts need root")
class Scheduling(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Extender)
        cls.server.bound = []
        threading.Thread(target=cls.server.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.server.server_close)
        cls.addClassCleanup(cls.server.shutdown)
        silent = cls.enterClassContext(socket.create_server(("127.0.0.1", 0)))
        cls.dead = f"http://127.0.0.1:{silent.getsockname()[1]}"

        def extender(name, url, **fields):
            managed = [{"name": f"example.com/{name}", "ignoredByScheduler": True}]
            return {"urlPrefix": url, "filterVerb": "filter", "managedResources": managed, **fields}

        extenders = [
            extender("licence", f"http://127.0.0.1:{cls.server.server_port}/v1", weight=5,
                     prioritizeVerb="prioritize", preemptVerb="preempt", bindVerb="bind"),
            extender("hung", cls.dead, httpTimeout="1h"),
            extender("dead", cls.dead, httpTimeout="200ms"),
            extender("optional", cls.dead, httpTimeout="200ms", ignorable=True)]
        cls.cluster = Cluster(replicas=1, nodes=2)
        cls.addClassCleanup(cls.cluster.close)
        file = pathlib.Path(cls.cluster.scratch) / "scheduler.yaml"
        file.write_text(
            (EXAMPLES / "scheduler-config.yaml").read_text()
            + f"extenders: {json.dumps(extenders)}")
        cls.cluster.flags = ["--scheduler-config", str(file)]
        cls.cluster.up()
        offered = {f"example.com/{name}": "1" for name in ("seat", "desk")}
        patch = json.dumps({"status": {"capacity": offered, "allocatable": offered}})
        for node in ("node-1", "node-2"):
            cls.cluster.kubectl("patch", "node", node, "--subresource=status", "-p", patch)
        for name, value in (("medium", 5), ("high", 9)):
            cls.cluster.kubectl("create", "priorityclass", name, f"--value={value}")

    def node(self, name):
        return self.until(name, lambda: self.cluster.get_json("pod", name)["spec"].get("nodeName"))

    def exists(self, kind, name):
        return bool(self.cluster.kubectl("get", kind, name, "--ignore-not-found").out)

    def test_a_high_priority_pod_preempts(self):
        self.create(sleeper("low", "seat"), sleeper("medium", "seat", priorityClassName="medium"))
        self.ready("low")
        self.ready("medium")
        self.create(sleeper("high", "seat", priorityClassName="high"))
        self.ready("high")
        self.event("low", "Preempted")
        self.assertEqual([self.exists("pod", name) for name in ("low", "medium")], [False, True])

    def test_a_profile_packs(self):
        names = [f"packed-{index}" for index in range(3)]
        main = container("exec sleep 600", resources={"requests": {"cpu": "200m"}})
        self.create(*(pod(name, main, nodeName="", schedulerName="packer") for name in names))
        self.assertEqual(len({self.node(name) for name in names}), 1)

    def test_an_extender_filters_scores_and_binds(self):
        names = ["only-node-1", "any-1", "any-2"]
        self.create(*(sleeper(name, "licence") for name in ["only-mars", *names]))
        self.assertEqual([self.node(name) for name in names], ["node-1", "node-2", "node-2"])
        self.assertLessEqual(set(names), set(self.server.bound))
        self.event("only-mars", "2 no licence")

    def test_an_extender_chooses_the_victim(self):
        label = "kubernetes.io/hostname"
        self.create(sleeper("cheap", "desk", nodeSelector={label: "node-1"}),
                    sleeper("dear", "desk", nodeSelector={label: "node-2"},
                            priorityClassName="medium"))
        self.ready("cheap")
        self.ready("dear")
        self.create(sleeper("boss", "desk", "licence", priorityClassName="high"))
        self.assertEqual(self.node("boss"), "node-2")
        self.assertTrue(self.exists("pod", "cheap"))

    def test_a_dead_extender_is_named_and_stalls_no_other_pod(self):
        self.create(*(sleeper(name, name) for name in ("hung", "dead", "optional")))
        self.create(sleeper("free"))
        self.node("free")
        self.node("optional")
        self.event("optional", f"ExtenderSkipped: extender {self.dead}")
        self.event("dead", f"FailedScheduling: extender {self.dead}")

    def test_the_example_scheduler_binds_its_pods(self):
        self.create(sleeper("outside", schedulerName="fewest-pods"))
        env = {**os.environ, "KUBECONFIG": self.cluster.directory + "/kubeconfig",
               "PATH": f"{os.path.dirname(KUBECTL)}:{os.environ['PATH']}"}
        process = subprocess.Popen([sys.executable, EXAMPLES / "scheduler.py"], env=env,
                                   stdout=subprocess.DEVNULL, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(os.killpg, process.pid, signal.SIGKILL)
        self.ready("outside")

    def test_a_bad_file_is_named(self):
        file = pathlib.Path(self.cluster.scratch) / "bad.yaml"
        file.write_text((EXAMPLES / "scheduler-config.yaml").read_text().replace("Most", "Best"))
        done = run([MARTLET, "up", "--data-dir", f"{file}.d", "--scheduler-config", file],
                   check=False)
        self.assertNotEqual(done.code, 0)
        self.assertIn("bad.yaml: profiles[1].pluginConfig[0].args.scoringStrategy.type", done.err)

    def test_a_claim_is_provisioned_protected_and_reclaimed(self):
        source = {"persistentVolumeClaim": {"claimName": "data"}}
        self.create(writer("first", **source))
        self.create(resource("PersistentVolumeClaim", "data", spec=CLAIM))
        self.output("first")
        self.create(writer("second", **source))
        self.assertEqual(self.output("second").split(), ["first", "second"])
        volume = self.cluster.get_json("pvc", "data")["spec"]["volumeName"]
        path = pathlib.Path(self.cluster.get_json("pv", volume)["spec"]["local"]["path"])
        self.cluster.kubectl("delete", "pvc", "data", "--wait=false")
        self.assertTrue(self.exists("pvc", "data") and path.exists())
        self.cluster.kubectl("delete", "pod", "first", "second")
        wait_for("the volume is deleted", lambda: not self.exists("pv", volume))
        self.assertFalse(path.exists())

    def test_an_ephemeral_volume_goes_with_its_pod(self):
        self.create(writer("brief", ephemeral={"volumeClaimTemplate": {"spec": CLAIM}}))
        self.output("brief")
        volume = self.cluster.get_json("pvc", "brief-d")["spec"]["volumeName"]
        self.cluster.kubectl("delete", "pod", "brief", "--cascade=foreground")
        wait_for("the volume is deleted", lambda: not self.exists("pv", volume))

"""Pods for tests, and the behaviour that both runtimes share."""

import base64
import json
import pathlib
import re
import socket
import time

from cluster import wait_for
from images import BUSYBOX
from prometheus import Metrics

# Ends at once on SIGTERM, also as PID 1.
IDLE = "trap 'exit 0' TERM; sleep 600 & wait"
# The same, for a pod behind a Service.
LISTENING = "busybox httpd -f -p 80 -h /tmp & " + IDLE


def container(script=None, name="main", image=BUSYBOX, **fields):
    return {"name": name, "image": image, **({"command": ["sh", "-c", script]} if script else {}),
            **fields}


def mount(name, path, **fields):
    return {"name": name, "mountPath": path, **fields}


def resource(kind, name, **fields):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}


def pod(name, *containers, **spec):
    return resource("Pod", name, spec={
        "nodeName": "node-1", "restartPolicy": "Never", "terminationGracePeriodSeconds": 1,
        "containers": containers, **spec})


class PodTools:
    """For a TestCase with a `cluster`."""

    def create(self, *objects):
        document = {"apiVersion": "v1", "kind": "List", "items": objects}
        self.cluster.kubectl("create", "--validate=false", "-f", "-", input=json.dumps(document))

    def status(self, name):
        return self.cluster.get_json("pod", name)["status"]

    def main(self, name):
        return self.status(name).get("containerStatuses", [{"state": {}}])[0]

    def events(self, name):
        found = self.cluster.get_json("events", f"--field-selector=involvedObject.name={name}")
        return "\n".join(f"{event['reason']}: {event['message']}" for event in found["items"])

    def until(self, name, condition, seconds=60):
        try:
            return wait_for(name, condition, seconds, every=0.2)
        except AssertionError as error:
            found = self.cluster.kubectl("get", "pod", name, "-ojsonpath={.status}", check=False)
            log = (pathlib.Path(self.cluster.directory) / "node-1/agent.log").read_text()[-1500:]
            raise AssertionError(f"{error}\n{found.out}\n{self.events(name)}\n{log}") from None

    def event(self, name, pattern):
        self.until(name, lambda: self.assertRegex(self.events(name), pattern) is None)

    def ready(self, name):
        self.until(name, lambda: self.main(name).get("ready"))

    def finished(self, name):
        self.until(name, lambda: self.status(name)["phase"] in ("Succeeded", "Failed"))
        return self.status(name)

    def output(self, name, *flags):
        status = self.finished(name)
        log = self.cluster.kubectl("logs", name, *flags, check=False)
        self.assertEqual(status["phase"], "Succeeded", f"{status}\n{log}")
        return log.out


class SharedPodTests(PodTools):
    def test_names_and_service_variables(self):
        script = "hostname; cat /etc/hosts /etc/resolv.conf; env; ip route"
        self.create(
            resource("Service", "my-shop", spec={"ports": [{"name": "web", "port": 81}]}),
            pod("names", container(script), hostname="larder", subdomain="house", dnsPolicy="None",
                dnsConfig={"nameservers": ["127.0.0.1"], "searches": ["pantry.test"]},
                hostAliases=[{"ip": "127.0.0.9", "hostnames": ["nine"]}]))
        text = self.output("names")
        address = self.status("names")["podIP"]
        network = address.rsplit(".", 1)[0]
        node = self.cluster.get_json("node", "node-1")
        self.assertEqual(node["spec"]["podCIDR"], network + ".0/24")
        self.assertTrue(text.startswith("larder\n"), text)
        for part in [f"{address}\tlarder.house.default.svc.cluster.local\tlarder\n",
                     "127.0.0.9\tnine\n", "search pantry.test\nnameserver 127.0.0.1\n",
                     "MY_SHOP_SERVICE_PORT_WEB=81\n", "KUBERNETES_SERVICE_PORT=443\n",
                     f"default via {network}.1 "]:
            self.assertIn(part, text)

    def test_volumes_of_a_user_who_is_not_root(self):
        script = ("set -e; stat -Lc '%a %g' /app/word; cat /app/word /one; "
                  "cp /bin/true /app/cache; /app/cache/true;"
                  " pwd >/dev/stdout; echo -n bye >/message")
        mounts = [mount("data", "/app/cache", subPath="a/b"), mount("secret", "/app"),
                  mount("secret", "/one", subPath="word")]
        self.create(
            resource("Secret", "fruit", stringData={"word": "plum\n"}),
            pod("files", container(script, volumeMounts=mounts, workingDir="/srv/new/place",
                                   terminationMessagePath="/message"),
                securityContext={"runAsUser": 4100, "runAsGroup": 4100, "fsGroup": 4200},
                volumes=[{"name": "data", "emptyDir": {"medium": "Memory"}},
                         {"name": "secret",
                          "secret": {"secretName": "fruit", "defaultMode": 256}}]))
        self.assertEqual(self.output("files"), "440 4200\nplum\nplum\n/srv/new/place\n")
        self.assertEqual(self.main("files")["state"]["terminated"]["message"], "bye")

    def test_projected_files_are_where_their_user_can_read_them(self):
        items = [{"key": "k", "path": path, "mode": 0o444} for path in ("./a", "b//c/./d")]
        sources = [{"configMap": {"name": "paths", "items": items}},
                   {"serviceAccountToken": {"path": "token"}}]
        self.create(
            resource("ConfigMap", "paths", data={"k": "v\n"}),
            pod("paths", container("cd /p; cat a b/c/d; stat -Lc '%a %u' token",
                                   volumeMounts=[mount("p", "/p")]),
                securityContext={"runAsUser": 4100},
                volumes=[{"name": "p", "projected": {"defaultMode": 0o400, "sources": sources}}]))
        self.assertEqual(self.output("paths"), "v\nv\n600 4100\n")

    def test_a_token_is_in_memory_until_its_pod_has_ended(self):
        script = "stat -fc %T /var/run/secrets/kubernetes.io/serviceaccount/token"
        self.create(pod("memory", container(script)))
        self.assertEqual(self.output("memory"), "tmpfs\n")
        uid = self.cluster.get_json("pod", "memory")["metadata"]["uid"]
        self.until("memory", lambda: f"{uid}/volumes" not in
                   pathlib.Path("/proc/self/mountinfo").read_text())

    def test_a_followed_log_ends_at_its_byte_limit(self):
        self.create(pod("talker", container("echo hello; " + IDLE)))
        self.until("talker", lambda: self.cluster.kubectl("logs", "talker").out)
        self.assertEqual(self.cluster.kubectl("logs", "-f", "--limit-bytes=3", "talker").out, "hel")
        self.cluster.kubectl("delete", "pod", "talker")

    def test_probes_hooks_and_a_shortened_grace_period(self):
        server = container(
            "trap '' TERM; exec busybox httpd -f -p 80 -h /tmp",
            env=[{"name": "FOLDER", "value": "/etc"}],
            lifecycle={"postStart": {"exec": {"command": ["touch", "/tmp/alive"]}}},
            startupProbe={"exec": {"command": ["ls", "$(FOLDER)"]}, "timeoutSeconds": 30},
            readinessProbe={"httpGet": {"port": 80, "path": "alive"}, "periodSeconds": 1})
        self.create(pod("probed", server))
        self.ready("probed")
        self.cluster.kubectl("delete", "pod", "probed", "--grace-period=500", "--wait=false")
        self.event("probed", "Killing")
        self.cluster.kubectl("delete", "pod", "probed", "--grace-period=1")

    def test_probes_do_not_reach_the_loopback_of_the_host(self):
        private = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        port = private.getsockname()[1]

        def probed(name, check, **fields):
            main = container(IDLE, readinessProbe={**check, "periodSeconds": 1})
            self.addCleanup(self.cluster.kubectl, "delete", "pod", name, "--wait=false")
            return pod(name, main, **fields)
        self.create(probed("by-name", {"httpGet": {"host": "localhost", "port": port}}),
                    probed("by-zeros", {"tcpSocket": {"host": "0.0.0.0", "port": port}}),
                    probed("on-host", {"tcpSocket": {"host": "127.0.0.1", "port": port}},
                           hostNetwork=True))
        for name in "by-name", "by-zeros":
            self.event(name, "addresses are not allowed")
        self.ready("on-host")

    def test_usage_statistics(self):
        def get(path):
            return self.cluster.kubectl("get", "--raw", "/api/v1/nodes/node-1/proxy/" + path).out

        def busy():
            pods = json.loads(get("stats/summary"))["pods"]
            found = next(one for one in pods if one["podRef"]["name"] == "busy")
            return (found["memory"]["workingSetBytes"] > 20 << 20
                    and found["cpu"]["usageNanoCores"] > 1e6 and found)

        script = "head -c 1048576 /dev/zero >/v/f; dd if=/dev/zero of=/dev/null bs=20M & " + IDLE
        self.create(pod("busy", container(script, volumeMounts=[mount("v", "/v")],
                                          resources={"requests": {"cpu": "200m"}}),
                        volumes=[{"name": "v", "emptyDir": {}}]))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "busy")
        self.ready("busy")
        usage = self.until("busy", busy)
        self.assertLess(usage["cpu"]["usageNanoCores"], 1.5e9)
        self.assertAlmostEqual(usage["volume"][0]["usedBytes"], 1 << 20, delta=1 << 16)
        self.assertEqual(usage["network"]["name"], "eth0")
        for path in ("metrics/resource", "metrics/cadvisor"):
            metrics = Metrics(re.sub(r"(?m) \d{13}$", "", get(path)))
            used = metrics.value("container_memory_working_set_bytes", pod="busy", container="main")
            self.assertAlmostEqual(used, 30 << 20, delta=10 << 20)
        self.assertIn('"name":"busy"', get("pods"))
        self.assertEqual(json.loads(get("configz"))["kubeletconfig"]["maxPods"], 110)

    def test_a_log_without_newlines_is_rotated(self):
        self.create(pod("flood", container("head -c 13000000 /dev/zero; " + IDLE)))
        uid = self.cluster.get_json("pod", "flood")["metadata"]["uid"]
        logs = pathlib.Path(self.cluster.directory) / "node-1/pods" / uid / "logs/main"
        self.until("flood", lambda: (logs / "0.log.1").exists() and (logs / "0.log").exists())
        self.cluster.kubectl("delete", "pod", "flood")
        wait_for("the pod's files are removed", lambda: not logs.exists())

    def test_the_logs_of_the_nodes_processes_are_rotated(self):
        logs = list(pathlib.Path(self.cluster.directory, "node-1").glob("*.log"))
        self.assertIn("agent.log", [log.name for log in logs])
        for log in logs:
            for index in range(1, 5):
                pathlib.Path(f"{log}.{index}").write_text(f"age {index}")
            # One short write: a rotation could begin in the middle of a long one.
            with log.open("r+") as file:
                file.seek(25 << 20)
                file.write("xlast line\n")
        for log in logs:
            wait_for(f"{log} is rotated", lambda log=log: log.stat().st_size < 1 << 20)
            older = [path.read_text() for path in sorted(log.parent.glob(log.name + ".*"))]
            self.assertEqual(older[1:], ["age 1", "age 2", "age 3"])
            self.assertTrue("xlast line\n" in older[0])
            self.assertLessEqual(len(older[0]), 20 << 20)

    def test_a_log_that_ended_during_a_rotation_is_complete(self):
        self.create(pod("cut", container("echo line")))
        self.output("cut")
        uid = self.cluster.get_json("pod", "cut")["metadata"]["uid"]
        logs = pathlib.Path(self.cluster.directory) / "node-1/pods" / uid / "logs/main"
        (logs / "0.log.2").write_text((logs / "0.log").read_text().replace("line", "older"))
        (logs / "0.log").rename(logs / "0.log.1")
        self.assertEqual(self.output("cut"), "older\nline\n")

    def test_a_projected_token_is_bound_to_its_pod(self):
        source = {"serviceAccountToken": {"path": "token", "audience": "vault"}}
        self.create(pod("token", container("cat /t/token", volumeMounts=[mount("t", "/t")]),
                        volumes=[{"name": "t", "projected": {"sources": [source]}}]))
        claims = json.loads(base64.urlsafe_b64decode(self.output("token").split(".")[1] + "=="))
        self.assertEqual(claims["aud"], ["vault"])
        self.assertEqual(claims["kubernetes.io"]["pod"]["name"], "token")
        self.assertGreater(claims["exp"], time.time())

    def test_a_claim_outlives_its_pod(self):
        folder = pathlib.Path(self.cluster.scratch) / "disk"
        size = {"storage": "1Mi"}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        self.create(resource("PersistentVolumeClaim", "disk", spec={
            **common, "volumeName": "disk", "resources": {"requests": size}}))
        uid = self.cluster.get_json("pvc", "disk")["metadata"]["uid"]
        self.create(
            resource("PersistentVolume", "disk", spec={
                **common, "capacity": size, "hostPath": {"path": str(folder)},
                "claimRef": {"namespace": "default", "name": "disk", "uid": uid}}),
            pod("writer",
                container("echo kept >/d/f", volumeMounts=[mount("d", "/d", subPath="s")]),
                volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "disk"}}]))
        self.output("writer")
        self.cluster.kubectl("delete", "pod", "writer")
        node = pathlib.Path(self.cluster.directory) / "node-1"
        wait_for("the pod's files are removed", lambda: not list(node.glob("pods/*/volumes/d")))
        self.assertEqual((folder / "s/f").read_text(), "kept\n")

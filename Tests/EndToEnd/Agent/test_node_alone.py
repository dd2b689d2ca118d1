"""A node whose server is away."""

import contextlib
import fcntl
import http.client
import json
import os
import signal
import ssl
import struct
import unittest

from cluster import run, wait_for
from hosts import Lan
from images import require_containerd
from pods import container, mount, pod, resource

SCRIPT = """echo $WORD `cat /secret/word /claim/note; echo; stat -f -c %T /ram` \\
  ${KUBERNETES_PORT:+api} \\
  $(test -s /var/run/secrets/kubernetes.io/serviceaccount/token && touch /ram/f && echo ok) \\
  >>/claim/starts
until rm /claim/crash 2>/dev/null; do sleep 0.1; done; exit 1"""
START = "plum plum kept tmpfs api ok\n"

SERVE = """mkdir /tmp/www; echo $HOSTNAME >/tmp/www/index.html; httpd -p 8080 -h /tmp/www
echo start >>/out/$HOSTNAME; until rm /out/crash-$HOSTNAME 2>/dev/null; do sleep 0.2; done"""
# Adds a line with the Services that answer.
VISIT = """while :; do
echo $(for name in web private; do timeout 2 wget -qO- http://$name/; done) >>/out/seen; sleep 1
done"""
# Adds a line for each run, and ends when it is told to.
WORK = """echo >>/out/$HOSTNAME; until test -e /out/end; do sleep 0.1; done
echo done >/own/$HOSTNAME"""
# ext4's request to stop at once, and its flag for writing nothing more to the journal.
SHUT_DOWN, NO_FLUSH = 0x8004587D, 2


class PowerCut(unittest.TestCase):
    def test_finished_processes_stay_finished(self):
        self.check("process")

    def test_finished_containers_stay_finished(self):
        require_containerd()
        self.check("containerd")

    def mount(self, image, folder):
        # Only a sync commits the journal within this test.
        if run(["mount", "-o", "loop,commit=600", image, folder], check=False).code:
            self.skipTest("needs loop devices")

    def check(self, runtime):
        lan = Lan()
        self.addCleanup(lan.close)
        server = lan.add("server")
        server.start("server", "--cluster-init", "--runtime", "process")
        out, home, disk, left = (lan.folder / name for name in ("out", "node", "disk", "left"))
        out.mkdir()
        home.mkdir()
        run(["mkfs.ext4", "-q", str(disk), "2G"])
        self.mount(disk, home)
        node = lan.add("node")
        # The node's own namespace keeps the file system until it has been stopped.
        self.addCleanup(run, ["umount", "--lazy", str(home)])
        node.join("agent", server.ready(), "--runtime", runtime).ready()
        run(["sync", "--file-system", str(home)])
        wait_for("the account", lambda: server.get("serviceaccounts")["items"])
        size = {"storage": "1Mi"}
        common = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
        server.create("PersistentVolume", "out", {
            **common, "capacity": size, "hostPath": {"path": str(out)}})
        server.create("PersistentVolumeClaim", "out", {
            **common, "volumeName": "out", "resources": {"requests": size}})
        mounts = [mount("out", "/out"), mount("own", "/own")]
        own = {"name": "own", "hostPath": {"path": "/var/lib/own", "type": "DirectoryOrCreate"}}
        names = {"again": "OnFailure", "once": "Never"}
        for name, policy in names.items():
            server.create("Pod", name, {
                "nodeName": "node", "restartPolicy": policy,
                "volumes": [{"name": "out", "persistentVolumeClaim": {"claimName": "out"}}, own],
                "initContainers": [container("echo >>/out/$HOSTNAME", "init", volumeMounts=mounts)],
                "containers": [container(WORK, volumeMounts=mounts)]})

        def phases():
            return {one["status"]["phase"] for one in server.get("pods")["items"]}

        wait_for("the pods run", lambda: phases() == {"Running"}, seconds=90)
        links = list(node.data.glob("node/pods/*/volumes/out"))
        self.assertEqual(len(links), 2)
        server.connect(False)
        (out / "end").touch()
        wait_for("they have given up their PVC", lambda: not any(map(os.path.lexists, links)))

        descriptor = os.open(home, os.O_RDONLY)
        fcntl.ioctl(descriptor, SHUT_DOWN, struct.pack("I", NO_FLUSH))
        os.close(descriptor)
        run(["cp", "--sparse=always", str(disk), str(left)])
        run(["umount", "--lazy", str(home)])
        self.mount(left, home)
        node.reboot()
        server.connect(True)
        node.start()
        wait_for("the results", lambda: phases() <= {"Succeeded", "Failed"}, seconds=90)
        self.assertEqual([(out / name).read_text() for name in names], ["\n\n"] * 2)
        self.assertEqual(phases(), {"Succeeded"})
        if runtime == "containerd":
            self.assertEqual([(home / "lib/own" / name).read_text() for name in names],
                             ["done\n"] * 2)


class NodeAlone(unittest.TestCase):
    def test_a_pod_starts_again_after_a_crash_and_after_a_reboot(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server, node = lan.add("server"), lan.add("node")
        server.start("server", "--cluster-init", "--runtime", "process").ready()
        node.join("agent", server, "--runtime", "process").ready()
        disk = lan.folder / "disk"
        disk.mkdir()
        disk.chmod(0o777)
        (disk / "note").write_text("kept")
        self.create_pod(server, disk)
        starts = disk / "starts"

        def started(count):
            try:
                wait_for(f"start {count}", lambda: starts.exists()
                         and starts.read_text().count("\n") >= count, seconds=60)
            except AssertionError as error:
                raise AssertionError(f"{error}{node.logs()}") from None
            self.assertEqual(starts.read_text(), START * count)

        started(1)
        server.stop()
        (disk / "crash").touch()
        started(2)

        # What a reboot does to a pod: its processes and its mounts are gone.
        node.stop()
        folder = node.data / "node/pods" / os.listdir(node.data / "node/pods")[0]
        os.kill(int((folder / "shim.pid").read_text()), signal.SIGKILL)
        node.run("umount", "-l", f"/var/lib/{folder.relative_to(node.data.parent)}/volumes/ram")
        node.start()
        started(3)

        server.start().ready()
        wait_for("the status is current", lambda: server.get("pod", "p")["status"]
                 ["containerStatuses"][0]["restartCount"] == 2, seconds=60)
        known = node.data / "node/last-known"
        self.assertTrue(list(known.iterdir()))
        server.kubectl("delete", "pod", "p")
        wait_for("the Secret is gone from the node", lambda: not list(known.iterdir()))

    def test_a_pod_that_runs_to_completion_is_saved_only_if_it_lasts(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server, node = lan.add("server"), lan.add("node")
        server.start("server", "--cluster-init", "--runtime", "process").ready()
        node.join("agent", server, "--runtime", "process").ready()
        out = lan.folder / "out"
        out.mkdir()
        wait_for("the account", lambda: server.get("serviceaccounts")["items"])
        lasting = "echo >>/out/starts; until rm /out/crash; do sleep 0.1; done 2>/dev/null; exit 1"
        uids = {name: server.create("Pod", name, {
            "nodeName": "node", "restartPolicy": "OnFailure",
            "volumes": [{"name": "out", "hostPath": {"path": str(out)}}],
            "containers": [container(script, volumeMounts=[mount("out", "/out")])],
        })["metadata"]["uid"] for name, script in (("short", "true"), ("lasting", lasting))}
        wait_for("the end", lambda: server.get("pod", "short")["status"]["phase"] == "Succeeded")
        wait_for("the first start", (out / "starts").exists)

        server.stop()
        known = node.data / "node/last-known"
        wait_for("the pod is saved", (known / f"pod-{uids['lasting']}").exists)
        self.assertFalse((known / f"pod-{uids['short']}").exists())
        node.stop()
        node.start()
        (out / "crash").touch()
        wait_for("the second start", lambda: (out / "starts").read_text() == "\n\n")

    def test_containers_and_their_network_come_back_without_a_server(self):
        require_containerd()
        lan = Lan()
        self.addCleanup(lan.close)
        server, node = lan.add("server"), lan.add("node")
        server.start("server", "--cluster-init", "--runtime", "process").ready()
        node.join("agent", server).ready()
        out = lan.folder / "out"
        out.mkdir()
        services = self.create_application(server, out)

        def until(what, condition):
            try:
                wait_for(what, condition, seconds=90, every=0.3)
            except AssertionError as error:
                raise AssertionError(f"{error}{node.logs()}") from None

        def lines(name):
            return (out / name).read_text().splitlines() if (out / name).exists() else []

        def fetch(address):
            return node.run("curl", "-s", "-m", "2", "--noproxy", "*", "-H", "Host: web.test",
                            f"http://{address}/").out.strip()

        def check():
            # Policies let a pod's own node through, except for its ingress proxy.
            until("the Services", lambda: list(map(fetch, services)) == ["web", "private"])
            until("the ingress", lambda: fetch("127.0.0.1") == "web")
            seen = len(lines("seen"))
            until("a visit by name", lambda: "web" in lines("seen")[seen + 1:])
            self.assertNotIn("private", " ".join(lines("seen")))
        check()

        relayed = self.enterContext(node.open_socket(seconds=90))
        relayed.connect(("10.96.0.1", 443))
        context = ssl.create_default_context(cafile=node.data / "pki/api-ca.crt")
        relayed = self.enterContext(context.wrap_socket(relayed, server_hostname="kubernetes"))
        relayed.sendall(b"GET /livez HTTP/1.1\r\nHost: kubernetes\r\n\r\n")
        response = http.client.HTTPResponse(relayed)
        response.begin()
        self.assertEqual(response.read().strip(), b"ok")
        server.connect(False)
        (out / "crash-web").touch()
        until("a second start", lambda: len(lines("web")) == 2)
        check()
        # The relay passes the silence of its server on, and does not let this time out.
        with contextlib.suppress(ConnectionError):
            self.assertEqual(relayed.recv(1), b"")

        server.stop()
        server.connect(True)
        node.reboot()
        # containerd does not sync these, so a power cut can leave them empty.
        records = list(node.data.parent.glob("cni/results/*"))
        self.assertTrue(records)
        for record in records:
            record.write_text("")
        node.start()
        until("a third start", lambda: len(lines("web")) == 3)
        check()

    def create_application(self, server, out):
        """Returns the addresses of the Services `web` and `private`."""
        server.create("NetworkPolicy", "private", {
            "podSelector": {"matchLabels": {"app": "private"}}}, "networking.k8s.io/v1")
        server.kubectl("create", "ingress", "web", "--rule", "web.test/*=web:80")
        for name, script in ("web", SERVE), ("private", SERVE), ("visitor", VISIT):
            server.create("Pod", name, {
                "nodeName": "node", "volumes": [{"name": "out", "hostPath": {"path": str(out)}}],
                "containers": [container(script, volumeMounts=[mount("out", "/out")])]})
        return [server.create("Service", name, {
            "selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}],
        })["spec"]["clusterIP"] for name in ("web", "private")]

    def create_pod(self, server, disk):
        size = {"storage": "1Mi"}
        common = {"accessModes": ["ReadWriteOnce"], "storageClassName": ""}
        word = {"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "fruit", "key": "word"}}}
        volumes = [{"name": "secret", "secret": {"secretName": "fruit"}},
                   {"name": "ram", "emptyDir": {"medium": "Memory"}},
                   {"name": "claim", "persistentVolumeClaim": {"claimName": "disk"}}]
        main = container(SCRIPT, env=[word],
                         volumeMounts=[mount(v["name"], "/" + v["name"]) for v in volumes])
        items = [
            resource("Secret", "fruit", stringData={"word": "plum\n"}),
            resource("PersistentVolume", "disk", spec={
                **common, "capacity": size, "hostPath": {"path": str(disk)}}),
            resource("PersistentVolumeClaim", "disk", spec={
                **common, "volumeName": "disk", "resources": {"requests": size}}),
            pod("p", main, nodeName="node", restartPolicy="Always", volumes=volumes,
                securityContext={"runAsUser": 4100})]
        wait_for("the account", lambda: server.get("serviceaccounts")["items"])
        server.kubectl("create", "--validate=false", "-f", "-",
                       input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))

"""The pods of a restored copy reach nothing outside it, until the printed command lets them."""

import re
import socket
import unittest

from claims import create
from cluster import wait_for
from hosts import Lan, is_ready
from network import SERVER, Place
from pods import IDLE, container, mount, resource
from processes import ending_with
from test_join import PROCESS


def server(name, **spec):
    return resource("Pod", name, spec={"terminationGracePeriodSeconds": 1, "containers": [
        {"name": "main", "image": "python", "command": ["/usr/bin/python3", "-c", SERVER, name]}],
        **spec})


class Rehearsal(unittest.TestCase):
    """The namespace `shop` allows all traffic, and has pods that no rule can confine."""

    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        cls.s1 = cls.lan.add("s1")
        cls.s1.start("server", "--cluster-init", *PROCESS).ready()
        cls.uploads = cls.lan.folder / "uploads"
        cls.uploads.mkdir()
        volumes = [{"name": "uploads", "hostPath": {"path": str(cls.uploads)}}]
        sockets = cls.lan.folder / "run"
        sockets.mkdir()
        cls.enterClassContext(socket.socket(socket.AF_UNIX)).bind(str(sockets / "db"))
        client = resource("Pod", "by-socket", spec={
            "volumes": [{"name": "run", "hostPath": {"path": str(sockets)}}],
            "containers": [container(IDLE, volumeMounts=[mount("run", "/db", readOnly=True)])]})
        web = server("shop-web")
        web["metadata"]["labels"] = {"app": "web"}
        reader = resource("Pod", "reader", spec={"volumes": volumes, "containers": [container(
            "exec /usr/bin/python3 -m http.server -d /uploads",
            volumeMounts=[{**mount("uploads", "/uploads"), "readOnly": True}])]})
        reader["metadata"]["labels"] = {"app": "reader"}
        cls.s1.kubectl("create", "namespace", "shop")
        create(cls.s1, "shop", web, client, server("shop-client"),
               resource("Service", "web", spec={"selector": {"app": "web"},
                                                "ports": [{"port": 8080}]}),
               resource("NetworkPolicy", "open", apiVersion="networking.k8s.io/v1", spec={
                   "podSelector": {}, "policyTypes": ["Ingress", "Egress"],
                   "ingress": [{}], "egress": [{}]}),
               resource("Pod", "writer", spec={"volumes": volumes, "containers": [container(
                   f"echo row >>/uploads/rows; {IDLE}",
                   volumeMounts=[mount("uploads", "/uploads")])]}),
               reader, resource("Service", "reader", spec={"selector": {"app": "reader"},
                                                           "ports": [{"port": 8000}]}),
               resource("Pod", "on-host", spec={"hostNetwork": True,
                                                "containers": [container(IDLE)]}))
        cls.s1.kubectl("-n", "shop", "create", "ingress", "web", "--rule=shop.test/*=reader:8000")
        cls.s1.kubectl("-n", "shop", "wait", "--for=condition=Ready", "pods", "--all",
                       "--timeout=55s")
        wait_for("the original's row", lambda: cls.rows() == 1)
        cls.s1.run("martlet", "backup", "save", "file")

    @classmethod
    def rows(cls):
        return (cls.uploads / "rows").read_text().count("row")

    def place(self, host, namespace, name):
        """The process of a pod, among those of its original and its copies."""
        def find():
            pod = host.get("-n", namespace, "pod", name)
            assert is_ready(pod)
            address = pod["status"]["podIP"]
            for pid in set(ending_with(name)) - self.taken:
                if f" {address}/" in Place(pid).run("ip", "-oneline", "address").out:
                    return Place(pid, address)
            return None
        return wait_for(name, find)

    def check_holds(self, host, namespace):
        for cause in 'volume "uploads"', 'volume "run"', "uses the host's network":
            wait_for(cause, lambda cause=cause: cause in host.kubectl(
                "-n", namespace, "get", "events").out)
        self.assertEqual(self.rows(), self.rows_before)

    def release(self, host, namespace, output):
        printed = re.search(r"run `(.*kubectl .*cut-off-)`", output)
        self.assertTrue(printed, output)
        host.run("sh", "-ec", printed[1])
        wait_for("the copy's row", lambda: self.rows() > self.rows_before)
        wait_for("the other pod", lambda: is_ready(host.get("-n", namespace, "pod", "on-host")))

    def setUp(self):
        self.taken, self.rows_before = set(), self.rows()

    def test_1_the_copy_of_a_namespace(self):
        s1 = self.s1
        output = s1.run("martlet", "backup", "restore", "file", "-n", "shop", "--as", "trial",
                        "--yes").out
        self.assertEqual(s1.get("-n", "trial", "ingresses")["items"], [])
        client, web = (self.place(s1, "trial", name) for name in ("shop-client", "shop-web"))
        original = self.place(s1, "shop", "shop-web")
        services = {name: s1.get("-n", name, "service", "web")["spec"]["clusterIP"]
                    for name in ("shop", "trial")}
        client.wait("shop-web", services["trial"], 8080)
        self.assertEqual(client.run("dig", "+short", "@10.96.0.10",
                                    "web.trial.svc.cluster.local").out.strip(), services["trial"])
        outside = [(client, services["shop"], 8080), (client, original.address, 8080),
                   (original, web.address, 8080)]
        for place, address, port in outside:
            self.assertEqual(place.ask(address, port, seconds=1), ["dropped"], address)
        with client.open_socket(seconds=1) as api, self.assertRaises(TimeoutError):
            api.connect(("10.96.0.1", 443))
        self.check_holds(s1, "trial")
        self.release(s1, "trial", output)
        for place, address, port in outside:
            place.wait("shop-web", address, port)

    def test_2_the_copy_of_a_cluster(self):
        self.taken = {*ending_with("shop-web"), *ending_with("shop-client")}
        copy = self.lan.add("copy").start(
            "server", "--cluster-init", f"--restore={self.s1.home}/file", "--as-copy").ready()
        self.addCleanup(copy.stop)
        client = self.place(copy, "shop", "shop-client")
        client.wait("shop-web", copy.get("-n", "shop", "service", "web")["spec"]["clusterIP"], 8080)
        with client.open_socket() as own_api:
            own_api.connect(("10.96.0.1", 443))
        page = wait_for("its own ingress", lambda: copy.run(
            "curl", "-fs", "--noproxy", "*", "--max-time", "2", "-H", "Host: shop.test",
            f"http://{copy.address}/rows").out)
        self.assertIn("row", page)
        with client.open_socket(seconds=1) as original_api, self.assertRaises(TimeoutError):
            original_api.connect((self.s1.address, 6443))
        self.check_holds(copy, "shop")
        self.release(copy, "shop", copy.output)

        def connects():
            with client.open_socket(seconds=1) as original_api:
                original_api.connect((self.s1.address, 6443))
            return True
        wait_for("the way to the original", connects)

"""Ordinary applications on two containerd nodes: a Helm chart and the two-tier example."""

import collections
import concurrent.futures
import http.client
import os
import threading
import unittest

from cluster import ROOT, Cluster, run, wait_for
from images import Image, Registry, require_containerd

HELM = os.environ.get("MARTLET_TEST_HELM", "helm")
PORT = 18080


def curl(host):
    """The page and the status code that the ingress gives for a host."""
    return run(["curl", "-s", "--noproxy", "*", "-w", " %{http_code}", "-H", f"Host: {host}",
                f"http://127.0.0.1:{PORT}/"], check=False).out


def load(stop):
    """Counts the responses on one connection until `stop` is set."""
    responses = collections.Counter()
    connection = http.client.HTTPConnection("localhost", PORT, timeout=30)
    while not stop.wait(0.01):
        connection.request("GET", "/")
        response = connection.getresponse()
        responses[response.status, response.read().decode()] += 1
    connection.close()
    return responses


class Application(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        registry = Registry()
        cls.addClassCleanup(registry.close)
        registry.push("library/busybox:latest", Image())
        for tag in ("one", "two"):
            registry.push(f"library/site:{tag}", Image(
                {"/www/index.html": f"page {tag}"}, Cmd=["httpd", "-f", "-h", "/www"],
                StopSignal="SIGKILL"))
        cls.cluster = Cluster(nodes=2, flags=[
            "--runtime", "containerd", "--registry-mirror", "docker.io=" + registry.url,
            "--ingress-port", str(PORT)])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def helm(self, *arguments):
        env = {**os.environ, "HOME": self.cluster.scratch,
               "KUBECONFIG": self.cluster.directory + "/kubeconfig"}
        return run([HELM, *arguments], env=env, cwd=self.cluster.scratch, timeout=180).out

    def expect_page(self, host, ending):
        wait_for(f"{host} answers {ending!r}", lambda: curl(host).endswith(ending))

    def test_the_chart_of_helm_create_goes_through_its_whole_life(self):
        host = "chart-example.local"
        values = "image.repository=site,ingress.enabled=true,image.tag="
        self.helm("create", "demo")
        self.helm("install", "demo", "./demo", "--wait", "--set", values + "one")
        self.expect_page(host, "page one 200")
        self.assertRegex(self.helm("test", "demo"), r"Phase:\s+Succeeded")
        self.helm("upgrade", "demo", "./demo", "--wait", "--set", values + "two")
        self.expect_page(host, "page two 200")
        self.helm("rollback", "demo", "1", "--wait")
        self.expect_page(host, "page one 200")
        self.helm("uninstall", "demo", "--wait")
        self.expect_page(host, " 404")
        wait_for("the release's objects are gone", lambda: not self.cluster.get_json(
            "deployments,replicasets,services,endpointslices,ingresses",
            "-l", "app.kubernetes.io/instance=demo")["items"])

    def test_a_rolling_update_of_the_two_tier_example_fails_no_request(self):
        kubectl = self.cluster.kubectl
        before, after = "The backend says: Hello from Martlet.\n", "The backend says: Updated.\n"

        def pods():
            return self.cluster.get_json("pods", "-l", "app in (frontend,backend)")["items"]

        def await_rollouts():
            for name in ("backend", "frontend"):
                kubectl("rollout", "status", f"deployment/{name}", timeout=180)

        kubectl("apply", "-f", str(ROOT / "examples/two-tier.yaml"))
        await_rollouts()
        self.expect_page("localhost", before + " 200")
        self.assertEqual({pod["spec"]["nodeName"] for pod in pods()}, {"node-1", "node-2"})
        old = {pod["metadata"]["uid"] for pod in pods()}

        stop = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            clients = [pool.submit(load, stop) for _ in range(4)]
            try:
                kubectl("set", "env", "deployment/backend", "GREETING=Updated.")
                kubectl("rollout", "restart", "deployment/frontend")
                await_rollouts()
                wait_for("the old pods are gone",
                         lambda: old.isdisjoint(pod["metadata"]["uid"] for pod in pods()), every=1)
            finally:
                stop.set()
        responses = sum((client.result() for client in clients), collections.Counter())
        self.assertEqual(set(responses), {(200, before), (200, after)}, responses)

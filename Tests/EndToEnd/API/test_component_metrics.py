"""The metrics of the API server, scheduler and proxy, and lists that are sent in parts."""

import contextlib
import http.client
import pathlib
import unittest

from api_client import Client
from cluster import MARTLET, run, wait_for
from network import NetworkCluster, require_isolated_root
from pods import IDLE, container, pod
from prometheus import Metrics

CORE = "/api/v1/namespaces/default"
SCHEDULER, PROXY = 10259, 10249


def value(port, name, **labels):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=30)) as link:
        try:
            link.request("GET", "/metrics")
        except ConnectionRefusedError:
            return None
        return Metrics(link.getresponse().read().decode()).value(name, **labels)


class Components(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        cls.cluster = NetworkCluster(flags=[
            f"--scheduler-metrics-port={SCHEDULER}", f"--proxy-metrics-port={PROXY}",
            "--ingress-access-log"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()

    def setUp(self):
        self.api = Client(self.cluster, admin=True)

    def test_api_server(self):
        def count(name, **labels):
            page = Metrics(self.api.ask("GET", "/metrics")[1].decode())
            return page.value(name, **labels)

        self.api.create(CORE + "/secrets", {"metadata": {"name": "one"}})
        self.api.get(CORE + "/secrets")
        wait_for("the write is counted", lambda: count(
            "apiserver_request_total", verb="POST", resource="secrets", code="201") == 1)
        wait_for("the list is timed", lambda: count(
            "apiserver_request_sli_duration_seconds_bucket", verb="LIST", resource="secrets",
            scope="namespace", le="30") == 1)
        self.assertGreater(count("process_resident_memory_bytes"), 1 << 20)

    def test_ingress(self):
        def status():
            return run(["curl", "-so", "/dev/null", "--noproxy", "*", "-w", "%{http_code}",
                        "http://127.0.0.1:8080/a%0Ab?token=secret"]).out

        def count(**labels):
            return value(PROXY, "martlet_ingress_requests_total", **labels)
        self.assertEqual(status(), "404")
        self.assertEqual(count(ingress="", status="4xx"), 1)
        self.cluster.kubectl("create", "ingress", "shop", "--rule=/*=absent:80")
        wait_for("the route", lambda: status() == "503")
        self.assertEqual(
            count(namespace="default", ingress="shop", service="absent", status="5xx"), 1)
        log = next(pathlib.Path(self.cluster.directory).rglob("network.log"))
        wait_for("the line", lambda: "ingress=default/shop" in log.read_text())
        self.assertIn("client=127.0.0.1 method=GET host=127.0.0.1 path=/a%0Ab status=503 ",
                      log.read_text())
        self.cluster.kubectl("delete", "ingress", "shop")
        wait_for("its figures go", lambda: 'ingress="shop"' not in run(
            ["curl", "-sf", "--noproxy", "*", f"http://127.0.0.1:{PROXY}/metrics"]).out)

    def test_scheduler(self):
        for name, selector in ("fits", {}), ("waits", {"no": "node"}):
            self.api.create(CORE + "/pods",
                            pod(name, container(IDLE), nodeName="", nodeSelector=selector))
        for result in "scheduled", "unschedulable":
            wait_for(result, lambda result=result: value(
                SCHEDULER, "scheduler_scheduling_attempt_duration_seconds_count", result=result))
        for name in "pod_scheduling_sli_duration_seconds_count", "pending_pods":
            wait_for(name, lambda name=name: value(SCHEDULER, "scheduler_" + name) == 1)

    def test_proxy(self):
        name = "kubeproxy_network_programming_duration_seconds_count"
        before = wait_for("the first rules", lambda: value(PROXY, name))
        self.cluster.service("web", {"app": "web"})
        wait_for("the change is counted", lambda: value(PROXY, name) > before)
        self.assertGreater(value(PROXY, "kubeproxy_sync_proxy_rules_duration_seconds_sum"), 0)
        self.assertIn(f"127.0.0.1:{PROXY}", run(["ss", "-ltn"]).out)

    def test_a_bad_port_is_refused(self):
        done = run([MARTLET, "up", "--data-dir", self.cluster.scratch + "/unused",
                    "--proxy-metrics-port=70000"], check=False)
        self.assertIn("70000 is not a port", done.err)

    def test_a_streamed_list_equals_a_whole_one(self):
        path = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
        for count in range(1, 1002):
            self.api.create(path, {"metadata": {"name": f"lease-{count}"}})
            if count not in (500, 501, 1000, 1001):
                continue
            for form in "", ";as=PartialObjectMetadataList;g=meta.k8s.io;v=v1":
                whole, *streamed = (
                    self.api.ask("GET", path + query, None, {"Accept": "application/json" + form})
                    for query in ("?limit=5000", "", "?resourceVersion=0&limit=5"))
                self.assertEqual(len(whole[1]["items"]), count)
                for _, answer in streamed:
                    self.assertEqual(answer["items"], whole[1]["items"])
                    self.assertEqual(list(answer["metadata"]), ["resourceVersion"])

"""A test against a throw-away cluster. It needs `martlet` in PATH and the `kubernetes` package."""

import signal
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable

from kubernetes import client, config


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.05)


class OwnershipTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        cluster = self.enterContext(subprocess.Popen(
            ["martlet", "up", "--runtime", "simulated", "--replicas", "1", "--data-dir", folder,
             "--store-port", "3379", "--api-port", "7443"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(cluster.send_signal, signal.SIGINT)
        assert cluster.stdout and any(line.startswith("ready") for line in cluster.stdout)
        api = self.enterContext(config.new_client_from_config(folder + "/kubeconfig"))
        self.core, self.apps = client.CoreV1Api(api), client.AppsV1Api(api)

    def test_pods_go_with_their_owner(self) -> None:
        # Your operator would make this Deployment for one of its resources.
        owner = self.core.create_namespaced_config_map("default", {"metadata": {"name": "shop"}})
        self.apps.create_namespaced_deployment("default", {
            "metadata": {"name": "web", "ownerReferences": [{
                "apiVersion": "v1", "kind": "ConfigMap", "name": "shop",
                "uid": owner.metadata.uid}]},
            "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": {
                "metadata": {"labels": {"app": "web"}},
                "spec": {"containers": [{"name": "web", "image": "nginx"}]}}}})
        wait_until(lambda: self.apps.read_namespaced_deployment(
            "web", "default").status.ready_replicas == 2)
        self.core.delete_namespaced_config_map("shop", "default")
        wait_until(lambda: not self.core.list_namespaced_pod("default").items)


if __name__ == "__main__":
    unittest.main()

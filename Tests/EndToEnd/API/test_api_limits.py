"""Bodies that expand far beyond their size are refused, and the server stays under 1 GB."""

import base64
import http.client
import json
import pathlib
import re
import ssl
import unittest

from cluster import Cluster

MAPS = "/api/v1/namespaces/default/configmaps"
PODS = "/api/v1/namespaces/default/pods"


class Limits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas=1, flags=["--disable", "scheduler,controllers"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.cluster.kubectl("create", "configmap", "m")
        config = cls.cluster.kubectl("config", "view", "--raw", "--flatten", "-o", "json").out
        user = json.loads(config)["users"][0]["user"]
        pem = pathlib.Path(cls.cluster.scratch, "admin.pem")
        pem.write_bytes(b"\n".join(
            base64.b64decode(user[key]) for key in ("client-certificate-data", "client-key-data")))
        cls.tls = ssl.create_default_context(cafile=cls.cluster.directory + "/pki/api-ca.crt")
        cls.tls.load_cert_chain(pem)

    def refused(self, path, body, status, reason, media="json"):
        if not isinstance(body, str):
            body = json.dumps(body, separators=(",", ":"))
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.cluster.api_port, context=self.tls, timeout=120)
        self.addCleanup(connection.close)
        connection.request("PATCH" if "patch" in media else "POST", path, body,
                           {"Content-Type": "application/" + media})
        response = connection.getresponse()
        text = response.read().decode()
        self.assertEqual(response.status, status, text[:500])
        self.assertIn(reason, text[:2000])
        process = pathlib.Path(f"/proc/{self.cluster.pid('replica-1')}/status").read_text()
        self.assertLess(int(re.search(r"VmHWM:\s*(\d+) kB", process)[1]), 1_000_000)

    def test_yaml_aliases(self):
        lines = [f"a{i}: &a{i} [*a{i - 1}, *a{i - 1}]" for i in range(1, 41)]
        body = "\n".join(["a0: &a0 [x, x]", *lines, "b: {? *a40 : c}"])
        self.refused(MAPS, body, 400, "excessive aliasing", "yaml")

    def test_yaml_depth(self):
        self.refused(MAPS, "[" * 1_000_000, 400, "yaml: ", "yaml")

    def test_json_patch_copies(self):
        patch = [{"op": "add", "path": "/x", "value": ["x" * 1000]},
                 *[{"op": "copy", "from": "/x", "path": "/x/-"}] * 24,
                 {"op": "move", "from": "/x", "path": "/kind"}]
        self.refused(MAPS + "/m", patch, 422, "copies more than", "json-patch+json")

    def test_json_patch_moves(self):
        patch = [{"op": "add", "path": "/x", "value": [0] * 100_000},
                 *[{"op": "move", "from": "/x", "path": "/x"}] * 9000]
        self.refused(MAPS + "/m", patch, 422, "revisits too much", "json-patch+json")

    def test_empty_containers_that_would_each_get_defaults(self):
        pod = {"metadata": {"name": "p"}, "spec": {"containers": [{}] * 1_000_000}}
        self.refused(PODS, pod, 400, "nested objects")

    def test_an_error_in_every_element(self):
        body = {"metadata": {"name": "a", "finalizers": [""] * 300_000}}
        self.refused(MAPS, body, 422, "metadata.finalizers")

    def test_duplicates_under_a_long_key(self):
        body = '{"' + "k" * 3_000_000 + '":{' + ",".join(['"a":1'] * 200) + "}}"
        self.refused(MAPS + "?fieldValidation=Strict", body, 400, "strict decoding error")

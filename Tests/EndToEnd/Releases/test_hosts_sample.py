"""A server and an agent that release 0.7 set up start again, with their objects and volumes.

The archive has their data directories `s1` and `a1` without containerd's files, a join `token`,
and `objects.json`. The PVC `shop/data` is on the server, and `blog/data` on the agent.
"""

import contextlib
import json
import unittest

from cluster import RELEASES, run, wait_for
from hosts import Lan

ARCHIVE = RELEASES / "hosts-0.7.tar.xz"


class HostsSampleTests(unittest.TestCase):
    def test_a_server_and_an_agent(self):
        lan = self.enterContext(contextlib.closing(Lan()))
        s1, a1, a2 = (lan.add(name) for name in ("s1", "a1", "a2"))
        sample = lan.folder / "sample"
        sample.mkdir()
        run(["tar", "--no-same-owner", "-xpf", str(ARCHIVE)], cwd=sample)
        for host, role in (s1, "server"), (a1, "agent"):
            (sample / host.name).rename(host.data)
            host.start(role).ready()

        found = {one["metadata"]["uid"]: one.get("data")
                 for one in s1.get("cm,secret,pvc,deploy", "-A")["items"]}
        for one in json.loads((sample / "objects.json").read_text())["items"]:
            self.assertEqual(found[one["metadata"]["uid"]], one.get("data"))
        for namespace in "shop", "blog":
            word = wait_for("the pod", lambda namespace=namespace: s1.kubectl(
                "-n", namespace, "exec", "deploy/app", "--", "cat", "/data/word").out)
            self.assertEqual(word, f"word of {namespace}")
        self.assertEqual({node["metadata"]["name"]: node["metadata"]["labels"]["tier"]
                          for node in s1.get("nodes")["items"]}, {"s1": "front", "a1": "back"})
        self.assertEqual(s1.run("martlet", "config", "get", "history-retention").out, "7h\n")

        token = (sample / "token").read_text().strip()
        a2.start("agent", "--server", s1.url, "--token", token, "--runtime", "process").ready()
        wait_for("three nodes", lambda: s1.nodes() == {"s1": True, "a1": True, "a2": True})

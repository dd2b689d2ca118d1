"""Kills a cluster's processes during rollouts, Jobs, writes and Service traffic.

MARTLET_TEST_FAULT_SECONDS sets the duration, and MARTLET_TEST_FAULT_SEED the order of the kills.
"""

import collections
import contextlib
import http.client
import itertools
import os
import pathlib
import random
import re
import signal
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from api_client import Client
from cluster import Cluster, is_gone, run, wait_for
from images import require_containerd
from network import Upstream, require_isolated_root
from pods import container

SECONDS = float(os.environ.get("MARTLET_TEST_FAULT_SECONDS", 600))
SEED = int(os.environ.get("MARTLET_TEST_FAULT_SEED", 1))
RUN_ALONE = True
EXTRA_SECONDS = SECONDS + 600
# A container that fails repeatedly waits up to five minutes for its next start.
SETTLE_SECONDS = min(330, 60 + SECONDS)

CORE = "/api/v1/namespaces/faults"
DEPLOYMENTS = "/apis/apps/v1/namespaces/faults/deployments"
JOBS = "/apis/batch/v1/namespaces/faults/jobs"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/faults/endpointslices"
PID_FILES = ["replica-*.pid", "plugins-*/pid", "node-*.pid", "node-*/containerd/pid", "network.pid"]
REPLICAS = 3


def deployment(version):
    script = f"echo -n {version} >/tmp/index.html; httpd -p 80 -h /tmp; "
    web = container(script + "trap 'exit 0' TERM; sleep 9999999 & wait",
                    readinessProbe={"tcpSocket": {"port": 80}, "periodSeconds": 1})
    return {"metadata": {"name": "web"}, "spec": {
        "replicas": REPLICAS, "selector": {"matchLabels": {"app": "web"}},
        "template": {"metadata": {"labels": {"app": "web"}},
                     "spec": {"terminationGracePeriodSeconds": 2, "containers": [web]}}}}


def fetch(address):
    """The version that answers, or None."""
    with contextlib.closing(http.client.HTTPConnection(address, timeout=2)) as link:
        try:
            link.request("GET", "/")
            return int(link.getresponse().read())
        except (OSError, ValueError, http.client.HTTPException):
            return None


class Failover:
    """One thread's client. It moves on to the next server until one answers."""

    def __init__(self, cluster):
        self.clients = [Client(cluster, admin=True, replica=number) for number in (1, 2, 3)]
        self.turns = itertools.cycle(self.clients)

    def ask(self, method, path, body=None):
        def attempt():
            client = next(self.turns)
            try:
                status, answer = client.ask(method, path, body)
            except (OSError, http.client.HTTPException) as error:
                client.connection.close()
                raise AssertionError(error) from None
            # An earlier attempt may have taken effect.
            assert status < 300 or (method, status) in (("POST", 409), ("DELETE", 404)), answer
            return answer
        return wait_for(f"{method} {path}", attempt, seconds=120)

    def items(self, path):
        return {one["metadata"]["name"]: one for one in self.ask("GET", path)["items"]}


@unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")
class Faults(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        require_isolated_root()
        require_containerd()
        resolver = Upstream()
        self.addCleanup(resolver.close)
        self.cluster = Cluster(nodes=2, flags=[
            "--runtime=containerd", "--dns-upstream", resolver.address])
        self.addCleanup(self.cluster.close)
        self.cluster.up()
        self.folder = pathlib.Path(self.cluster.directory)
        self.api = Failover(self.cluster)
        self.stop = threading.Event()
        self.version, self.jobs, self.written = 0, set(), {}
        self.answers, self.kills = collections.Counter(), collections.Counter()

    def is_rolled_out(self, api):
        found = api.ask("GET", DEPLOYMENTS + "/web")
        status = found["status"]
        return status.get("observedGeneration") == found["metadata"]["generation"] and all(
            status.get(name) == REPLICAS
            for name in ("replicas", "updatedReplicas", "availableReplicas"))

    def roll(self, api):
        while not self.stop.wait(2):
            if self.is_rolled_out(api):
                self.version += 1
                api.ask("PUT", DEPLOYMENTS + "/web", deployment(self.version))

    def submit_jobs(self, api):
        while not self.stop.wait(8):
            name = f"job-{len(self.jobs)}"
            api.ask("POST", JOBS, {"metadata": {"name": name}, "spec": {
                "completions": 2, "parallelism": 2, "backoffLimit": 100, "template": {
                    "spec": {"restartPolicy": "Never", "containers": [container("sleep 1")]}}}})
            self.jobs.add(name)

    def write(self, api):
        while not self.stop.wait(0.1):
            name = f"note-{len(self.written)}"
            api.ask("POST", CORE + "/configmaps", {"metadata": {"name": name}, "data": {"a": name}})
            self.written[name] = {"a": name}

    def send_traffic(self, _):
        while not self.stop.wait(0.1):
            self.answers[fetch(self.address) is not None] += 1

    def running(self, pattern):
        pids = []
        for path in sorted(self.folder.glob(pattern)):
            with contextlib.suppress(OSError, ValueError):
                pid = int(path.read_text())
                # The id in an old file may belong to another process by now.
                name = pathlib.Path(f"/proc/{pid}/comm").read_text().strip()
                if name in ("martlet", "containerd") and not is_gone(pid):
                    pids.append(pid)
        return pids

    def kill_processes(self):
        chance, end = random.Random(SEED), time.monotonic() + SECONDS
        while time.monotonic() < end:
            for pattern in chance.sample(PID_FILES, len(PID_FILES)):
                time.sleep(chance.uniform(1, 7))
                pids = wait_for(pattern, lambda pattern=pattern: self.running(pattern))
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pids[int(chance.random() * len(pids))], signal.SIGKILL)
                    self.kills[pattern] += 1
                # A full pipe would block the supervisor.
                self.cluster.process.stdout.read()

    def check_convergence(self):
        self.assertEqual([one["status"] for node in self.api.items("/api/v1/nodes").values()
                          for one in node["status"]["conditions"] if one["type"] == "Ready"],
                         ["True", "True"])
        pods = self.api.items(CORE + "/pods")
        active = {name: one["status"] for name, one in pods.items()
                  if one["status"]["phase"] not in ("Succeeded", "Failed")}
        self.assertTrue(self.is_rolled_out(self.api) and len(active) == REPLICAS, active)
        self.assertEqual({name: one["status"].get("succeeded")
                          for name, one in self.api.items(JOBS).items()},
                         dict.fromkeys(self.jobs, 2))
        self.assertCountEqual([one["addresses"][0] for part in self.api.items(SLICES).values()
                               for one in part.get("endpoints") or []],
                              {status.get("podIP") for status in active.values()})
        self.assertEqual({fetch(self.address) for _ in range(30)}, {self.version})
        for client in self.api.clients:
            client.connection.close()
            try:
                status, found = client.ask("GET", CORE + "/configmaps?resourceVersion=0")
            except OSError as error:
                self.fail(error)
            self.assertEqual(status, 200, found)
            stored = {one["metadata"]["name"]: one["data"] for one in found["items"]}
            self.assertEqual([name for name, data in self.written.items()
                              if stored.get(name) != data], [], "acknowledged and lost")
        return True

    def host_state(self):
        """Everything that pods and Services occupy on the host, as (kind, name)."""
        found = {("rule", one) for one in re.findall(
            r"\d+\.\d+\.\d+\.\d+|chain \S*faults\S*", run(["nft", "list", "ruleset"]).out)}
        found |= {("link", line.split()[1])
                  for line in run(["ip", "-o", "link", "show", "type", "veth"]).out.splitlines()}
        for node in self.folder.glob("node-[12]"):
            socket = (node / "containerd.sock").resolve()
            found |= {("container", one) for one in run(
                ["ctr", "-a", str(socket), "-n", "k8s.io", "containers", "list", "-q"]).out.split()}
            found |= {("address", one.name) for one in socket.parent.glob("addresses/*/[0-9]*")}
            found |= {("folder", one.name) for one in node.glob("pods/*")}
        found |= {("mount", line.split()[1])
                  for line in pathlib.Path("/proc/mounts").read_text().splitlines()}
        own = os.readlink("/proc/self/ns/pid")
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                name = (process / "comm").read_text().strip()
                if os.readlink(process / "ns/pid") != own or name == "containerd-shim":
                    found.add(("process", f"{process.name} {name}"))
        return found

    def test_the_cluster_converges_and_leaves_nothing(self):
        empty = wait_for("containerd answers", self.host_state)
        self.api.ask("POST", "/api/v1/namespaces", {"metadata": {"name": "faults"}})
        self.api.ask("POST", DEPLOYMENTS, deployment(0))
        self.address = self.api.ask("POST", CORE + "/services", {
            "metadata": {"name": "web"},
            "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}})["spec"]["clusterIP"]
        wait_for("the first rollout", self.check_convergence, 120, every=1)
        self.assertEqual({kind for kind, _ in self.host_state() - empty},
                         {"rule", "link", "container", "address", "folder", "mount", "process"})
        try:
            with ThreadPoolExecutor(4) as pool:
                try:
                    loads = [pool.submit(load, Failover(self.cluster)) for load in (
                        self.roll, self.submit_jobs, self.write, self.send_traffic)]
                    self.kill_processes()
                finally:
                    self.stop.set()
            for load in loads:
                load.result()
            print(f"seed {SEED}: {self.kills.total()} kills, {self.version} rollouts, "
                  f"{len(self.jobs)} Jobs, {len(self.written)} writes, "
                  f"{self.answers[True]} of {self.answers.total()} Service requests answered")
            self.assertEqual(set(self.kills), set(PID_FILES))
            self.assertTrue(self.version and self.jobs and self.written)
            self.assertGreater(self.answers[True], 0.9 * self.answers.total())
            wait_for("convergence", self.check_convergence, SETTLE_SECONDS, every=1)
            self.api.ask("DELETE", CORE)
            wait_for("the namespace is deleted", lambda: "faults" not in self.api.items(
                "/api/v1/namespaces"), SETTLE_SECONDS, every=1)
            wait_for("nothing is left", lambda: self.assertEqual(
                self.host_state() - empty, set()) is None, SETTLE_SECONDS, every=1)
        except AssertionError:
            print(self.cluster.logs())
            raise

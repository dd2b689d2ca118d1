"""`martlet fault` on a non-root user's store and on a Kubernetes cluster, as clients see it."""

import json
import os
import pathlib
import signal
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from cluster import ETCDCTL, MARTLET, Cluster, is_gone, run, wait_for
from hosts import Lan
from members import Members
from network import require_isolated_root
from pods import IDLE, PodTools, container, pod

EXTRA_SECONDS = 300
UID = 4321
REPLICAS = ["replica-1", "replica-2", "replica-3"]
# The documented delay, in each direction.
DELAY = 0.05


def checks(done):
    """The failed checks of `status -o json`, by name."""
    return {check["name"]: check["detail"] for check in json.loads(done.out)["checks"]
            if not check["healthy"]}


def seconds(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


class StoreOfANonRootUser(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/tmp")))
        folder.chmod(0o755)
        cls.home, cls.program = folder / "home", folder / "martlet"
        cls.home.mkdir(0o700)
        os.chown(cls.home, UID, UID)
        # The build folder may be closed to that user.
        cls.program.touch()
        run(["mount", "--bind", MARTLET, str(cls.program)])
        cls.addClassCleanup(run, ["umount", "--lazy", str(cls.program)])
        cls.data = cls.home / ".local/share/martlet/clusters/fruit"
        cls.addClassCleanup(cls.martlet, "stop", check=False)
        cls.martlet("start", "--store-only")
        cls.endpoints = {row["name"]: "https://" + row["endpoint"] for row in cls.members()}
        pki = cls.data / "pki"
        cls.keys = [f"--cacert={pki}/ca.crt", f"--cert={pki}/client.crt", f"--key={pki}/client.key"]

    @classmethod
    def martlet(cls, *words, place=("--name=fruit",), **options):
        environment = {"HOME": str(cls.home), "PATH": "/usr/bin:/bin",
                       "MARTLET_BLOCKING_CALLS": os.environ["MARTLET_BLOCKING_CALLS"]}
        return run(["setpriv", f"--reuid={UID}", f"--regid={UID}", "--clear-groups",
                    str(cls.program), *words, *place],
                   cwd=cls.home, env=environment, timeout=180, **options)

    @classmethod
    def members(cls):
        return json.loads(cls.martlet("store", "status", "-o", "json").out)["items"]

    def leader(self, *but):
        return wait_for("a leader", lambda: next(
            row["name"] for row in self.members()
            if row["role"] == "leader" and row["name"] not in but))

    def ask(self, replica, *words, **options):
        """Runs etcdctl on this replica alone."""
        return run([ETCDCTL, f"--endpoints={self.endpoints[replica]}", *self.keys,
                    "--command-timeout=2s", *words],
                   env={**os.environ, "ETCDCTL_API": "3"}, **options)

    def serves(self, replica):
        return self.ask(replica, "get", "apples", check=False).code == 0

    def put(self, replica, value):
        wait_for(f"{replica} takes a write", lambda: self.ask(replica, "put", "apples", value))

    def copy(self, replica):
        """The value in the replica's own state, for which it needs no quorum."""
        place = [f"--endpoints={self.endpoints[replica]}", *self.keys]
        return self.martlet("store", "get", "apples", "--serializable", "--print-value-only",
                            place=place).out.strip()

    def pid(self, replica):
        return int((self.data / f"{replica}.pid").read_text())

    def failures(self):
        return checks(self.martlet("status", "-o", "json", check=False))

    def all_have(self, value):
        for replica in REPLICAS:
            wait_for(f"{replica} has {value}", lambda one=replica: self.ask(
                one, "get", "apples", "--print-value-only").out.strip() == value)
        wait_for("a healthy status", lambda: not self.failures())

    def test_1_a_mistake_sets_nothing(self):
        self.assertEqual(self.martlet("fault", "heal").out, "no fault is set\n")
        done = self.martlet("fault", "stop", "replica-1", "node-1", check=False)
        self.assertEqual((done.code, done.out), (64, ""))
        self.assertIn("named node-1; the targets are replica-1, replica-2, replica-3\n", done.err)
        self.assertEqual(self.martlet("fault", "pause", check=False).code, 64)
        self.assertEqual(self.failures(), {})

    def test_2_an_isolated_leader_answers_as_a_minority(self):
        self.put("replica-1", "10")
        self.all_have("10")
        old = self.leader()
        self.assertEqual(self.martlet("fault", "isolate", old).out, f"{old} is isolated\n")
        self.assertFalse(self.serves(old))
        self.assertNotEqual(self.ask(old, "put", "apples", "0", check=False).code, 0)
        self.put(self.leader(old), "9")
        self.assertEqual(self.copy(old), "10")
        self.assertRegex(self.failures()["faults"], f"^{old} is isolated; `.*fault heal")
        self.assertIn(f"{old} is isolated", self.martlet("start", check=False).err)

        # Its successor must not catch up in its first moments.
        killed = self.pid(old)
        os.kill(killed, signal.SIGKILL)
        wait_for("a successor", lambda: self.pid(old) != killed and self.copy(old))
        self.assertFalse(self.serves(old))
        self.assertEqual(self.copy(old), "10")
        self.assertEqual(self.martlet("fault", "heal").out, f"healed {old}\n")
        self.all_have("9")

    def test_3_faults_take_the_quorum_and_give_it_back(self):
        paused = self.pid("replica-2")
        self.martlet("fault", "stop", "replica-1")
        self.put("replica-3", "8")
        self.assertRegex(self.martlet("store", "member", "replace", "1", check=False).err,
                         "replica-1 is stopped; .*fault heal")
        self.assertEqual(self.martlet("fault", "pause", "replica-2").out,
                         "replica-1 is stopped\nreplica-2 is paused\n")
        self.assertIn("no process to pause", self.martlet(
            "fault", "pause", "replica-3", "replica-1", check=False).err)
        self.assertEqual([one for one in REPLICAS if self.serves(one)], [])
        self.assertEqual(self.copy("replica-3"), "8")
        failures = self.failures()
        self.assertRegex(failures["faults"], "^replica-1 is stopped; replica-2 is paused; `")
        self.assertEqual(failures["processes"], "replica-1 is not running")
        self.martlet("fault", "heal")
        self.all_have("8")
        self.assertEqual(self.pid("replica-2"), paused)

    def test_4_delayed_replicas_are_slow_but_elect_a_leader(self):
        old = self.leader()
        self.martlet("fault", "delay", *REPLICAS)
        self.put(old, "7")
        write = partial(self.ask, old, "put", "apples", "7")
        self.assertGreaterEqual(min(seconds(write) for _ in range(5)), 4 * DELAY)
        self.martlet("fault", "stop", old)
        self.put(self.leader(old), "6")
        self.martlet("fault", "heal")
        self.all_have("6")
        wait_for("a quick write", lambda: seconds(write) < 4 * DELAY)

    def test_5_commands_take_turns_and_no_fault_outlives_its_record(self):
        with ThreadPoolExecutor() as pool:
            list(pool.map(partial(self.martlet, "fault", "isolate"), REPLICAS))
        self.assertEqual(self.failures()["faults"].count("is isolated"), 3)
        self.assertEqual([one for one in REPLICAS if self.serves(one)], [])
        (self.data / "faults.json").unlink()
        self.put("replica-1", "5")
        self.all_have("5")

    def break_all(self):
        """Returns the ids of the processes that still exist."""
        for fault, replica in zip(("pause", "isolate", "stop"), REPLICAS, strict=True):
            self.martlet("fault", fault, replica)
        return [self.pid(replica) for replica in REPLICAS[:2]]

    def test_6_a_stop_ends_all_faults(self):
        pids = self.break_all()
        self.martlet("stop")
        self.assertTrue(all(map(is_gone, pids)))
        self.assertNotIn("did not stop in time", (self.data / "up.log").read_text())
        self.assertIn("is not running", self.martlet("fault", "heal", check=False).err)
        self.martlet("start")
        self.all_have("5")

    def test_7_so_does_the_death_of_the_supervisor(self):
        pids = self.break_all()
        os.kill(json.loads((self.data / "running.json").read_text())["holder"], signal.SIGKILL)
        wait_for("the replicas end", lambda: all(map(is_gone, pids)))
        self.martlet("start")
        self.all_have("5")

    def test_8_a_broken_cluster_can_be_deleted(self):
        pids = self.break_all()
        self.martlet("delete", "--yes")
        self.assertTrue(all(map(is_gone, pids)))
        self.assertFalse(self.data.exists())


class KubernetesCluster(PodTools, unittest.TestCase):
    FAULTS = {"node-1": "isolate", "node-2": "pause", "node-3": "stop", "node-4": "delay"}

    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        cls.cluster = Cluster(nodes=4, flags=["--dns-upstream=127.0.0.1:9"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up(seconds=120)

    def martlet(self, *words, **options):
        return run([MARTLET, *words, f"--data-dir={self.cluster.directory}"],
                   timeout=180, **options)

    def failures(self):
        return checks(self.martlet("status", "-o", "json", check=False))

    def ready_nodes(self):
        return [node["metadata"]["name"] for node in self.cluster.get_json("nodes")["items"]
                if any((one["type"], one["status"]) == ("Ready", "True")
                       for one in node["status"]["conditions"])]

    def log(self, name):
        return self.cluster.kubectl("logs", name, "--request-timeout=5s", check=False).out

    def test_1_broken_nodes_become_not_ready_and_return(self):
        self.create(*(pod(node, container("echo hello; " + IDLE), nodeName=node,
                          restartPolicy="Always") for node in self.FAULTS))
        for node in self.FAULTS:
            self.ready(node)
        agents = {node: self.cluster.pid(node) for node in ("node-1", "node-2", "node-4")}
        containers = {node: self.main(node)["containerID"] for node in self.FAULTS}
        for node, fault in self.FAULTS.items():
            self.martlet("fault", fault, node)
        self.create(*(pod("late-" + node, container(IDLE), nodeName=node) for node in self.FAULTS))
        self.assertEqual(self.log("node-1"), "")
        self.ready("late-node-4")
        wait_for("a log through the delay", lambda: self.log("node-4") == "hello\n")
        self.assertGreaterEqual(seconds(partial(self.log, "node-4")), 2 * DELAY)

        # This takes longer than the supervisor waits for a stalled agent.
        wait_for("three nodes are lost", lambda: self.ready_nodes() == ["node-4"], seconds=120)
        # An isolated agent's successor is isolated too.
        killed = agents.pop("node-1")
        os.kill(killed, signal.SIGKILL)
        wait_for("a successor", lambda: self.cluster.pid("node-1") != killed
                 and "node-1 is isolated" in self.failures()["faults"])
        self.assertEqual(self.log("node-1"), "")
        for node in "node-1", "node-2", "node-3":
            self.assertEqual(self.status("late-" + node)["phase"], "Pending")
        failures = self.failures()
        self.assertRegex(failures["faults"], "^node-1 is isolated; node-2 is paused; "
                                             "node-3 is stopped; node-4 is delayed; `")
        self.assertEqual(failures["processes"], "node-3 is not running")

        self.martlet("fault", "heal")
        for node in self.FAULTS:
            self.ready("late-" + node)
            self.ready(node)
            wait_for("its log", lambda one=node: self.log(one) == "hello\n")
        self.assertEqual({node: self.cluster.pid(node) for node in agents}, agents)
        self.assertEqual([node for node, old in containers.items()
                          if self.main(node)["containerID"] != old], ["node-3"])
        wait_for("status agrees",
                 lambda: {"faults", "processes", "nodes"}.isdisjoint(self.failures()))

    def test_2_the_api_outlives_one_replica_but_not_two(self):
        self.martlet("fault", "stop", "replica-1")
        self.assertRegex(self.martlet("why", check=False).err, "replica-1 is stopped; .*fault heal")
        self.martlet("fault", "heal")
        wait_for("a healthy store", lambda: "store" not in self.failures())
        self.martlet("fault", "pause", "replica-1")
        create = partial(self.cluster.kubectl, "--request-timeout=10s", "create", "configmap",
                         context="martlet-3", check=False)
        wait_for("a write", lambda: create("one").code == 0 or self.cluster.kubectl(
            "get", "configmap", "one", context="martlet-3"))
        wait_for("status finds the API", lambda: "api" not in self.failures())
        self.martlet("fault", "stop", "replica-2")
        self.assertNotEqual(create("two").code, 0)
        self.martlet("fault", "pause", "node-1")
        self.martlet("fault", "isolate", "node-2")
        failures = self.failures()
        self.assertIn("replica-1 is paused; replica-2 is stopped", failures["faults"])
        self.assertIn("api", failures)

    def test_3_a_cluster_without_a_quorum_stops_in_order(self):
        pids = self.cluster.pids()
        self.martlet("stop")
        self.assertEqual(self.cluster.process.wait(timeout=60), 0)
        self.assertNotRegex(self.cluster.process.stdout.read().decode(),
                            "did not stop in time|ended the pods|stalled")
        self.assertTrue(all(map(is_gone, pids)))


class OtherHosts(unittest.TestCase):
    def assert_refused(self, martlet, reason):
        for words in ["stop", "replica-1"], ["heal"]:
            done = martlet("fault", *words)
            self.assertEqual(done.code, 1)
            self.assertRegex(done.err, "only on a local cluster, and .* " + reason)

    def test_a_member_with_etcds_flags_refuses(self):
        members = Members()
        self.addCleanup(members.close)
        members.start_all()
        self.assert_refused(
            lambda *words: run([MARTLET, *words, "--data-dir", members.data(1)], check=False),
            "is a store member with etcd's flags")

    def test_a_joined_host_refuses(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server = lan.add("s1").start("server", "--cluster-init", "--runtime=process").ready()
        self.assert_refused(partial(server.run, "martlet", check=False), "is one host of a cluster")


if __name__ == "__main__":
    unittest.main()

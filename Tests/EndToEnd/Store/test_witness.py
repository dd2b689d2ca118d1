"""Two servers and a witness keep serving when any one of the three is lost."""

import concurrent.futures
import json
import signal
import threading
import unittest

from cluster import wait_for
from hosts import Lan
from members import Members
from test_join import PROCESS


class JoinedWitness(unittest.TestCase):
    def test_any_one_host_may_be_lost(self):
        lan = Lan()
        self.addCleanup(lan.close)
        s1, s2, witness = map(lan.add, ["s1", "s2", "w"])
        s1.start("server", "--cluster-init", *PROCESS).ready()
        s2.join("server", s1, *PROCESS).ready()
        wait_for("two voters", lambda: s1.run("martlet", "status"), every=0.5)
        witness.join("server", s1, "--witness").ready()
        self.assertIn("ready: witness w", witness.output)

        def whole():
            for host in (s1, s2):
                wait_for("three voters", lambda host=host: "and the witness w" in host.run(
                    "martlet", "status").out, seconds=90, every=0.5)

        whole()
        self.assertEqual(s1.kubectl("get", "nodes", "-oname").out.split(), ["node/s1", "node/s2"])
        for lost, left in ((witness, s1), (s1, s2), (s2, s1)):
            lost.connect(False)
            create = "create", "configmap", f"without-{lost.name}"
            done = left.kubectl(*create, check=False)
            if done.code != 0:
                # As with etcd, a write that was sent to the lost leader can fail.
                self.assertIn("leader changed", done.err)
                left.kubectl(*create)
            lost.connect(True)
            whole()
            for host in (s1, s2):
                wait_for("a write through each server", lambda host=host, lost=lost: host.kubectl(
                    "label", "--overwrite", "configmap", f"without-{lost.name}", f"by={host.name}"))
        self.assertEqual(s2.kubectl("get", "configmaps", "-oname").out.count("without-"), 3)

        # Martlet's commands on a server that hears no peer turn to the other one.
        data = ("--data-dir", "/var/lib/martlet")
        s1.run("nft", "add table ip cut;"
               " add chain ip cut in { type filter hook input priority 0; };"
               " add rule ip cut in tcp dport 2380 drop")
        wait_for("s1 out of service", lambda: "out of service" in s1.kubectl(
            "get", "--raw=/api/v1/secrets?resourceVersion=0", check=False).err)
        s1.run("martlet", "store", "put", "key", "value", *data)
        self.assertNotIn("no quorum", s1.run("martlet", "backup", "save", "current").out)

        # Without any quorum, only what asks for a copy gets one.
        s2.stop()
        self.assertIn("out of service", s1.run(
            "martlet", "store", "get", "key", *data, check=False).err)
        self.assertIn("/default/without-w", s1.run(
            "martlet", "store", "get", "--serializable", "--prefix", "--keys-only", "/", *data).out)
        saved = s1.run("martlet", "backup", "save", "old", check=False)
        self.assertEqual(saved.code, 3)
        self.assertIn("no quorum", saved.err)
        s1.run("martlet", "support-bundle", "bundle.tgz")


class StoreMembers(unittest.TestCase):
    """Member 1 has priority, and member 3 is a witness."""

    FLAGS = {1: ["--leader-priority", "1"], 2: [], 3: ["--witness"]}

    def setUp(self):
        self.members = Members()
        self.addCleanup(self.members.close)
        for number in self.FLAGS:
            self.start(number)
        self.await_leader(1)

    def start(self, number):
        self.members.start(number, self.members.arguments(number) + self.FLAGS[number])

    def await_leader(self, number):
        def leads():
            out = self.members.ctl("endpoint", "status", "-w", "json", number=number).out
            status = json.loads(out)[0]["Status"]
            return status.get("leader") == status["header"]["member_id"]
        wait_for(f"member {number} leads", leads, seconds=90)

    def test_a_witness_that_alone_has_a_write_passes_it_on(self):
        members = self.members
        self.assertNotIn("clientURLs", members.listed()["infra3"])
        members.stop(2, signal.SIGKILL)
        members.ctl("put", "key", "value")
        members.stop(1, signal.SIGKILL)
        self.start(2)
        self.await_leader(2)
        self.assertEqual(members.ctl("get", "key", number=2).out, "key\nvalue\n")

    def test_a_killed_leader_costs_clients_no_error_and_no_second_write(self):
        members, is_over = self.members, threading.Event()

        def write():
            count = 0
            while not is_over.is_set():
                members.ctl("--command-timeout=20s", "put", "counted", "", number=2)
                count += 1
            return count

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            writers = [pool.submit(write) for _ in range(4)]
            try:
                for _ in range(3):
                    members.stop(1, signal.SIGKILL)
                    self.await_leader(2)
                    self.start(1)
                    self.await_leader(1)
            finally:
                is_over.set()
        found = json.loads(members.ctl("get", "counted", "-w", "json").out)["kvs"][0]
        self.assertEqual(found["version"], sum(writer.result() for writer in writers))

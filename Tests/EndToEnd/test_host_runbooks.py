"""The runbooks for upgrading and restoring a cluster of several hosts."""

import contextlib
import os
import shutil
import subprocess
import unittest
from unittest import mock

from cluster import MARTLET, Cluster, wait_for
from hosts import Lan
from test_join import PROCESS, long
from test_runbooks import blocks

PREVIOUS = os.environ.get("MARTLET_TEST_PREVIOUS")


class HostRunbookTests(unittest.TestCase):
    def setUp(self):
        self.lan = Lan()
        self.addCleanup(self.lan.close)
        self.s1 = self.lan.add("s1")
        self.s1.start("server", "--cluster-init", "--secrets-encryption", *PROCESS).ready()
        self.s2 = self.lan.add("s2").join("server", self.s1, *PROCESS)
        self.agent = self.lan.add("a1").join("agent", self.s1, *PROCESS).ready()
        self.s2.ready()
        self.web = self.s1.pod("web", "a1")
        self.s1.wait("web", self.web, 8080)

    def paste(self, name, number, host):
        for line in blocks(name)[number]:
            if line.startswith("systemctl restart"):
                host.stop()
                host.start().ready()
            elif line.startswith("martlet server"):
                host.start(*line.split()[1:], *PROCESS).ready()
            else:
                host.run("sh", "-ec", line)

    def check_agent(self, server):
        server.wait("fresh", server.pod("fresh", "a1"), 8080)
        server.wait("web", self.web, 8080)
        status = server.get("pod", "web")["status"]
        self.assertEqual(status["containerStatuses"][0]["restartCount"], 0)

    def restore(self, address):
        for server in (self.s1, self.s2):
            server.stop()
            server.connect(False)
        new = self.lan.add("new", address)
        for name in ("keys.tar", "cluster.snapshot"):
            shutil.copy(self.s1.home / name, new.home)
        self.paste("restore-cluster.md", 1, new)
        return new

    def test_agents_rejoin_a_restored_cluster(self):
        self.s1.kubectl("create", "secret", "generic", "kept", "--from-literal=a=b")
        self.paste("restore-cluster.md", 0, self.s1)
        self.lan.add("late").join("agent", self.s1, *PROCESS).ready()
        new = self.restore(self.s1.address)
        self.paste("restore-cluster.md", 2, new)
        self.assertEqual(new.get("secret", "kept")["data"], {"a": "Yg=="})
        self.check_agent(new)
        wait_for("all nodes", lambda: new.nodes() == {"s1": True, "a1": True, "late": True})

    @long
    def test_restore_at_another_address(self):
        self.paste("restore-cluster.md", 0, self.s1)
        late = self.lan.add("late").join("agent", self.s1, *PROCESS).ready()
        new = self.restore(None)
        # It takes the pod range of `late`, of which the snapshot knows nothing.
        self.lan.add("s3").join("server", new, *PROCESS).ready()
        for agent in (self.agent, late):
            agent.stop()
            agent.start("agent", "--server", new.url).ready()
        self.check_agent(new)
        self.assertEqual(new.get("node", "late")["spec"]["podCIDR"], "10.244.5.0/24")
        new.wait("moved", new.pod("moved", "late"), 8080)
        self.assertEqual(new.voters(), ["s1", "s3"])

    @long
    def test_recovery_from_a_survivor(self):
        self.s1.stop()
        self.s2.stop()
        self.s2.run("martlet", "reset")
        self.s2.run("martlet", "store", "recover", "--force-new-cluster", "--data-dir",
                    "/var/lib/martlet", "--bump-revision", "1000000")
        self.s2.start().ready().run("martlet", "node", "remove", "s1")
        self.check_agent(self.s2)

    @long
    def test_rolling_restart(self):
        s3 = self.lan.add("s3").join("server", self.s1, *PROCESS).ready()
        self.paste("rolling-upgrade.md", 0, self.s1)
        for server in (self.s1, self.s2, s3):
            self.paste("rolling-upgrade.md", 1, server)
        self.paste("rolling-upgrade.md", 2, self.agent)
        self.check_agent(s3)


@unittest.skipUnless(PREVIOUS, "MARTLET_TEST_PREVIOUS names the previous release's martlet")
class MixedReleaseTests(unittest.TestCase):
    def test_each_mix_of_releases_serves_under_each_leader(self):
        cluster = self.enterContext(contextlib.closing(Cluster(nodes=0)))
        with mock.patch("cluster.MARTLET", PREVIOUS):
            cluster.up()
        cluster.stop()

        def start(program, number):
            process = subprocess.Popen(
                [program, "server", "--data-dir", cluster.directory, "--replica", str(number)],
                stderr=subprocess.DEVNULL)
            self.addCleanup(process.wait)
            self.addCleanup(process.terminate)
            return process

        def write_and_read(numbers):
            for number in numbers:
                names.append(f"secret/s{len(names):02}")
                wait_for("a write", lambda number=number: cluster.kubectl(
                    "create", "secret", "generic", names[-1][7:], context=f"martlet-{number}"))
            for number in numbers:
                listed = cluster.kubectl("get", "secrets", "-oname", context=f"martlet-{number}")
                self.assertEqual(listed.out.split(), names)

        names, servers = [], {number: start(PREVIOUS, number) for number in (1, 2, 3)}
        write_and_read(servers)
        for number, old in servers.items():
            old.terminate()
            old.wait()
            write_and_read(servers.keys() - {number})
            start(MARTLET, number)
            for leader in servers:
                write_and_read(servers)
                cluster.store("transfer-leader", str(leader))

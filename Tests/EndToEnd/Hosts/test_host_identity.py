"""Neither an address on its interface nor its name makes something a host's own."""

import shutil
import unittest

from cluster import wait_for
from hosts import Lan
from test_join import PROCESS
from test_volumes import CLAIM


class HostIdentity(unittest.TestCase):
    def setUp(self):
        self.lan = Lan()
        self.addCleanup(self.lan.close)
        self.server = self.lan.add("s1")

    def change(self, *changes):
        self.server.run("ip", "-batch", "-",
                        input="".join(f"address {change} dev eth0\n" for change in changes))

    def says(self, text):
        wait_for(text, lambda: text in self.server.output, seconds=90)

    def notes(self, address):
        """Adds a virtual IP, and returns when the server has had it beside its own for a while."""
        self.change(f"add {address}/24")
        wait_for("the note", lambda: address in (self.server.data / "host.json").read_text())

    def test_a_server_leaves_virtual_addresses_alone(self):
        self.server.run("sysctl", "net.ipv4.conf.eth0.promote_secondaries=1")
        self.change("add 192.0.2.200/24")
        self.server.start("server", "--cluster-init", *PROCESS).ready()
        self.notes("192.0.2.199")
        self.change("add 192.0.2.201/32", "delete 192.0.2.1/24")
        self.says("may be another program's virtual IP")
        self.assertNotIn("has moved", self.server.output)
        self.server.stop()
        self.assertNotEqual(self.server.start().process.wait(60), 0)
        self.says("may be another program's virtual IP")

        # The server is renumbered, and its old address becomes a virtual IP.
        self.change("add 192.0.2.1/24")
        self.server.start().ready()
        self.change("delete 192.0.2.1/24", "add 192.0.2.202/24")
        self.says("has moved from 192.0.2.1 to 192.0.2.202")
        self.change("add 192.0.2.1/24")
        # By the second note, the old address has been back for longer than a move takes.
        self.notes("192.0.2.198")
        self.notes("192.0.2.197")
        self.assertNotIn("has moved from 192.0.2.202", self.server.output)

        # It looks the same if the new address was the virtual IP, until that one moves on.
        self.change("delete 192.0.2.202/24")
        self.says("has moved from 192.0.2.202 to 192.0.2.1")
        wait_for("the Node's address", lambda: self.server.get("node", "s1")["status"]
                 ["addresses"][0]["address"] == "192.0.2.1", seconds=90)

        # A lease is never a virtual IP, so the server returns to it at once.
        self.change("add 192.0.2.202/24 valid_lft 3600 preferred_lft 3600")
        wait_for("the way back", lambda: self.server.output.count(
            "has moved from 192.0.2.1 to 192.0.2.202") == 2, seconds=90)

    def test_a_new_machine_does_not_have_the_volumes_of_its_name(self):
        server = self.server.start("server", "--cluster-init", *PROCESS).ready()
        old = self.lan.add("a1").join("agent", server, *PROCESS).ready()
        server.create("PersistentVolumeClaim", "data", CLAIM)
        server.create("Pod", "db", {
            "nodeSelector": {"kubernetes.io/hostname": "a1"}, "restartPolicy": "Never",
            "volumes": [{"name": "d", "persistentVolumeClaim": {"claimName": "data"}}],
            "containers": [{"name": "c", "image": "none", "command": ["touch", "/mnt/row"],
                            "volumeMounts": [{"name": "d", "mountPath": "/mnt"}]}]})
        wait_for("a used volume", lambda: "volume-use: used" in server.kubectl(
            "get", "pv", "-oyaml").out, seconds=90)
        server.kubectl("delete", "pod", "db")
        old.stop()
        server.run("martlet", "node", "remove", "a1")
        # The volume's stored path still leads to its files, but outside the new data directory.
        new = self.lan.add("spare")
        [original] = old.data.glob("**/storage/pvc-*")
        relative = original.relative_to(old.data)
        directory = shutil.copytree(original, new.data / relative)
        new.join("agent", server, "--node-name=a1", "--data-dir=/var/lib/second", *PROCESS).ready()

        def names_the_loss():
            done = server.run("martlet", "status", check=False)
            return done.code != 0 and "has no data on node/a1" in " ".join(done.out.split())

        wait_for("status to fail", names_the_loss, seconds=90, every=1)
        self.assertIn("has no data on", server.run("martlet", "why", "pvc/data", check=False).out)
        target = new.data.with_name("second") / relative
        target.parent.mkdir(exist_ok=True)
        directory.rename(target)
        wait_for("the end of the finding", lambda: not names_the_loss(), seconds=90)

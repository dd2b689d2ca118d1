"""Unreadable state files, expiring certificates and crashed agents."""

import base64
import contextlib
import json
import os
import pathlib
import signal
import tempfile
import unittest

from certificates import Maker
from cluster import KUBECTL, command_for, is_gone, run, wait_for
from hosts import Lan
from images import Image, require_containerd
from network import require_isolated_root
from pods import pod
from processes import ending_with

DAMAGES = {
    "empty": lambda path, whole: path.write_bytes(b""),
    "cut": lambda path, whole: path.write_bytes(whole[:len(whole) // 2]),
    "newer": lambda path, whole: path.write_text('{"format": 99}'),
    "folder": lambda path, whole: path.mkdir(),
    "dangling": lambda path, whole: path.symlink_to("nowhere"),
}
NEEDED = (
    "cluster.json", "host.json",
    "node-1/runtime-id.json", "pki/rotation.json", "pki/rotation-pending.json",
    "pki/ca.crt", "pki/ca.key", "pki/peer-ca.crt", "pki/peer-ca.key", "pki/api-ca.crt",
    "pki/api-ca.key", "pki/service-account.key", "pki/secrets.keys", "pki/front-proxy-ca.pem")
REMADE = ("kubeconfig", "pki/client.key", "pki/node-1.crt", "pki/network.crt",
          "pki/replica-1/api.key", "replica-1/retention.json", "replica-1/revision-times.json",
          "node-1/agent.lock")


class StateFiles(unittest.TestCase):
    def setUp(self):
        require_isolated_root()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.data = self.folder / "data"
        self.addCleanup(self.martlet, "stop", "--now", check=False)

    def martlet(self, *arguments, check=True):
        environment = {**os.environ, "HOME": str(self.folder), "KUBECONFIG": "", "SUDO_UID": ""}
        return run(command_for(self.folder / "data", arguments), cwd=self.folder, env=environment,
                   timeout=180, check=check)

    def kubectl(self, *arguments, **options):
        return run([KUBECTL, f"--kubeconfig={self.data}/kubeconfig", *arguments], **options).out

    def start(self, *flags, runtime="process"):
        self.martlet("start", "--replicas=1", f"--runtime={runtime}", "--dns-upstream=127.0.0.1:9",
                     *flags)

    def failed_checks(self):
        report = json.loads(self.martlet("status", "-o", "json", check=False).out)
        return {one["name"]: one["detail"] for one in report["checks"] if not one["healthy"]}

    def contents(self):
        return {name: (self.data / name).read_bytes()
                for name in NEEDED if (self.data / name).exists()}

    @contextlib.contextmanager
    def damaged(self, name, damage):
        path, aside = self.data / name, self.data.parent / "aside"
        if path.exists():
            path.rename(aside)
        DAMAGES[damage](path, aside.read_bytes() if aside.exists() else b"{}")
        try:
            yield
        finally:
            (path.rmdir if path.is_dir() else path.unlink)()
            if aside.exists():
                aside.rename(path)

    def test_a_start_names_the_file_or_runs_as_before(self):
        self.start("--secrets-encryption", "--backup-keep=3")
        self.kubectl("create", "secret", "generic", "kept", "--from-literal=a=bcd")
        with self.damaged("host.json", "dangling"):
            self.assertIn("host.json", self.martlet("status", check=False).err)
        for name in "pki/secrets.keys", "saved-backups.json":
            with self.damaged(name, "dangling"):
                self.assertIn(name, self.failed_checks()["files"])
        self.martlet("stop")
        before = self.contents()
        for name in NEEDED:
            for damage in DAMAGES:
                with self.subTest(name=name, damage=damage), self.damaged(name, damage):
                    done = self.martlet("start", check=False)
                    if done.code == 0:
                        self.martlet("stop", "--now")
                    self.assertNotEqual(done.code, 0)
                    self.assertIn(name, done.out + done.err)
                self.assertEqual(self.contents(), before, (name, damage))
        for name in REMADE:
            (self.data / name).write_text("{")
        self.martlet("start")
        self.assertEqual(self.kubectl("get", "secret", "kept", "-ojsonpath={.data.a}"), "YmNk")
        wait_for("health", lambda: not self.failed_checks(), every=1)

    def test_a_joined_host_names_the_file(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server = lan.add("s1")
        server.start("server", "--cluster-init", "--pod-network=direct", "--runtime=process",
                     "--secrets-encryption").ready().stop()
        self.data = server.data
        before = self.contents()
        for name in "host.json", "cluster.json", "pki/api-ca.key", "pki/secrets.keys":
            for damage in "cut", "dangling":
                with self.damaged(name, damage):
                    self.assertNotEqual(server.start().process.wait(timeout=60), 0)
                    self.assertIn(name, server.output)
                self.assertEqual(self.contents(), before, (name, damage))
        server.start().ready()

    def test_status_warns_of_expiry_and_its_advice_helps(self):
        self.start()
        maker = Maker(str(self.folder / "made"))
        authority = self.data / "pki/front-proxy-ca.pem"
        authority.write_text(
            "".join(pathlib.Path(p).read_text() for p in maker.authority("ending")))
        self.assertRegex(self.failed_checks()["certificates"], "front-proxy-ca.pem expires.*remove")
        authority.unlink()
        self.martlet("stop")
        self.martlet("start")
        self.assertNotIn("certificates", self.failed_checks())
        wait_for("the published CA", lambda: authority.read_text().splitlines()[1] in self.kubectl(
            "get", "-nkube-system", "configmap/extension-apiserver-authentication", "-ojson"))

        self.martlet("kubeconfig", "--merge")
        old, _ = maker.expired("kubernetes-admin",
                               [f"{self.data}/pki/api-ca.{end}" for end in ("crt", "key")])
        run([KUBECTL, f"--kubeconfig={self.folder}/.kube/config", "config", "set",
             "users.martlet.client-certificate-data",
             base64.b64encode(pathlib.Path(old).read_bytes()).decode()])
        self.assertIn(".kube/config expires at 2021", self.martlet("status", check=False).err)
        self.martlet("kubeconfig", "--merge")
        self.assertNotIn("expires", self.martlet("status", check=False).err)

    def stop_after_crashes(self):
        command = ("sleep", str(1_000_000 + os.getpid()))
        main = {"name": "main", "image": "mine:1", "imagePullPolicy": "Never", "command": command}
        self.kubectl("create", "--validate=false", "-f-",
                     input=json.dumps(pod("sleeper", main, restartPolicy="Always")))
        for victim in "agent", "supervisor":
            self.martlet("start")
            wait_for("the pod", lambda: ending_with(*command))
            agent = int((self.data / "node-1.pid").read_text())
            parent = int(pathlib.Path(f"/proc/{agent}/stat").read_text().split()[3])
            os.kill(agent if victim == "agent" else parent, signal.SIGKILL)
            wait_for("the agent's end", lambda pid=agent: is_gone(pid), every=0.005)
            self.assertTrue(ending_with(*command))
            self.martlet("stop")
            self.assertEqual(ending_with(*command), [], victim)
            self.assertNotIn(str(self.data), pathlib.Path("/proc/self/mounts").read_text())
        self.martlet("start")
        wait_for("the pod", lambda: ending_with(*command))
        self.assertNotIn("whose agent", self.martlet("stop").out)

    def test_stop_ends_processes_without_an_agent(self):
        self.start()
        self.stop_after_crashes()

    def test_stop_ends_containers_without_an_agent(self):
        require_containerd()
        self.start(runtime="containerd")
        self.martlet("image", "import", Image().save(self.folder / "image.tar", "mine:1"))
        self.stop_after_crashes()

"""`martlet start` and `stop`, `martlet status`, `kubeconfig`, and new CAs, on one machine."""

import base64
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

from cluster import KUBECTL, MARTLET, command_for, host_file, is_gone, run, wait_for
from images import require_containerd
from network import HOST, SERVER, require_isolated_root
from pods import pod, resource

ROTATE = ("certificate", "rotate-ca", "--pause=0")


class FirstMinute(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.data = cls.folder / "data"
        cls.environment = {**os.environ, "HOME": str(cls.folder), "KUBECONFIG": "", "SUDO_UID": ""}
        cls.addClassCleanup(cls.martlet, "stop", check=False)

    @classmethod
    def martlet(cls, *arguments, **options):
        return run(command_for(cls.data, arguments), **{
            "cwd": cls.folder, "env": cls.environment, "timeout": 180, **options})

    def kubectl(self, *arguments, **options):
        return run([KUBECTL, *arguments], env=self.environment, **options)

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "-ojson").out)

    def failed_checks(self):
        done = self.martlet("status", "-o", "json", check=False)
        report = json.loads(done.out)
        self.assertEqual(done.code == 0, report["healthy"])
        return {check["name"]: check["detail"] for check in report["checks"]
                if not check["healthy"]}

    def pid(self, name):
        return int((self.data / f"{name}.pid").read_text())

    def test_1_start_and_merge_the_kubeconfig(self):
        self.assertIn("holds no cluster", self.martlet("status", check=False).err)
        self.assertIn("--nodes", self.martlet("start", "--nodes", "99", check=False).err)
        (self.folder / "manifests").mkdir()
        (self.folder / "manifests/A.YAML").write_text(
            json.dumps(resource("ConfigMap", "given")), encoding="utf-16")
        started = self.martlet(
            "start", "--runtime", "process", "--api-port", "7443", "--manifests", "manifests",
            "--disable", "dashboard", "--dns-upstream=127.0.0.1:9")
        self.assertIn("ready: 3 replicas, 1 node", started.out)
        self.assertIn("already running", self.martlet("start").out)
        self.assertIn("martlet stop", self.martlet("start", "--api-port=7444", check=False).err)
        self.assertEqual(self.failed_checks(), {})
        self.assertEqual(self.martlet("kubeconfig").out, (self.data / "kubeconfig").read_text())

        config = self.folder / ".kube/config"
        config.parent.mkdir()
        config.write_text("[not, a, kubeconfig]")
        self.assertIn("left as it is", self.martlet("kubeconfig", "--merge", check=False).err)
        other = {"name": "other", "user": {"token": "007"}}
        config.write_text(json.dumps({"apiVersion": "v1", "kind": "Config", "users": [other]}),
                          encoding="utf-16")
        for _ in range(2):
            self.martlet("kubeconfig", "--merge")
        users = json.loads(self.kubectl("config", "view", "--raw", "-ojson").out)["users"]
        self.assertEqual(([user["name"] for user in users], users[1]),
                         (["martlet", "other"], other))
        wait_for("the manifest", lambda: self.get("configmap", "given"))
        self.assertIn('resource type "pdo"', self.martlet("history", "pdo/x", check=False).err)

    def test_2_a_pod_is_told_that_its_image_is_ignored(self):
        web = pod("web", {"name": "main", "image": "python",
                          "command": ["/usr/bin/python3", "-c", SERVER, "web"]})
        web["metadata"]["labels"] = {"app": "web"}
        token = resource("Secret", "token", type="kubernetes.io/service-account-token")
        token["metadata"]["annotations"] = {"kubernetes.io/service-account.name": "default"}
        service = resource("Service", "web", spec={
            "selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]})
        self.kubectl("create", "--validate=false", "-f-", input=json.dumps(
            {"apiVersion": "v1", "kind": "List", "items": [web, token, service]}))
        type(self).service = self.get("service", "web")["spec"]["clusterIP"]
        HOST.wait("web", self.service)
        wait_for("the warning", lambda: self.get(
            "events", "--field-selector=type=Warning,reason=ImageIgnored")["items"])

    def test_3_rules_and_names_come_back_while_no_server_answers(self):
        servers = [self.pid(f"replica-{number}") for number in (1, 2, 3)]
        for pid in servers:
            os.kill(pid, signal.SIGSTOP)
        try:
            os.kill(self.pid("network"), signal.SIGSTOP)
            HOST.run("nft", "flush", "ruleset")
            os.kill(self.pid("network"), signal.SIGKILL)
            self.assertIn("replica-2 does not answer", self.failed_checks()["store"])
            HOST.wait("web", self.service)
            name = HOST.run("dig", "+short", "@10.244.0.1", "web.default.svc.cluster.local")
            self.assertEqual(name.out.strip(), self.service)
        finally:
            for pid in servers:
                os.kill(pid, signal.SIGCONT)
        wait_for("health", lambda: not self.failed_checks(), every=1)

    def test_4_new_authorities_interrupt_no_pod(self):
        old = {path: path.read_text() for path in self.data.glob("pki/*ca.crt")}
        self.assertEqual(len(old), 3)
        with subprocess.Popen(command_for(self.data, ROTATE),
                              stdout=subprocess.DEVNULL) as command:
            try:
                wait_for("a first step", (self.data / "pki/api-ca.next.key").exists)
            finally:
                command.kill()
        answers = set()
        with subprocess.Popen(command_for(self.data, ROTATE),
                              stdout=subprocess.DEVNULL) as command:
            wait_for("the rotation", lambda: answers.add(HOST.ask(self.service, seconds=10)[0])
                     or command.poll() is not None, seconds=300)
        self.assertEqual((command.returncode, answers), (0, {"web"}))
        for path, text in old.items():
            self.assertNotIn(text, path.read_text())
        self.assertIn("unknown authority", self.kubectl("get", "pods", check=False).err)
        self.martlet("kubeconfig", "--merge")
        [status] = self.get("pod", "web")["status"]["containerStatuses"]
        self.assertEqual(status["restartCount"], 0)
        trusted = (self.data / "pki/api-ca.crt").read_bytes()
        wait_for("the token Secret", lambda: base64.b64decode(
            self.get("secret", "token")["data"]["ca.crt"]) == trusted)
        [mounted] = self.data.glob("node-1/pods/*/volumes/kube-api-access-*/ca.crt")
        wait_for("the pod's file", lambda: trusted in mounted.read_bytes(), seconds=90)
        self.assertEqual(self.failed_checks(), {})

    def test_5_a_stopped_cluster_says_so_and_remembers_its_flags(self):
        pids = [int(path.read_text()) for path in self.data.glob("*.pid")]
        self.assertIn("stopped", self.martlet("stop").out)
        self.assertTrue(all(map(is_gone, pids)))
        self.assertIn("not running", self.martlet("stop").out)
        self.assertIn("martlet start", self.failed_checks()["cluster"])
        self.assertIn("no cluster is running", self.martlet("history", "cm/x", check=False).err)
        self.assertIn("is the cluster running", self.martlet("store", "get", "a", check=False).err)
        old = (self.data / "pki/peer-ca.key").read_text()
        self.martlet(*ROTATE)
        self.assertNotEqual((self.data / "pki/peer-ca.key").read_text(), old)

        self.martlet("start", "--data-dir", str(self.data), "--forget", "disable", "--nodes=0",
                     cwd="/")
        self.assertIn("127.0.0.1:7443", self.martlet("kubeconfig").out)
        saved = host_file(self.data)["settings"]["flags"]
        self.assertEqual({flag["name"]: flag["value"] for flag in saved}, {
            "api-port": "7443", "manifests": f"{self.folder}/manifests",
            "dns-upstream": "127.0.0.1:9"})
        self.martlet("stop")

    def test_6_other_users(self):
        home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.chown(home, 4100, 4100)
        (home / "passwd").write_text(f"root:x:0:0::/:/bin/sh\nann:x:4100:4100::{home}:/bin/sh\n")
        (home / "martlet").touch()
        for source, target in (home / "passwd", "/etc/passwd"), (MARTLET, home / "martlet"):
            run(["mount", "--bind", str(source), str(target)])
            self.addCleanup(run, ["umount", str(target)])
        self.martlet("kubeconfig", "--merge", env={**self.environment, "SUDO_UID": "4100"})
        merged = (home / ".kube/config").stat()
        self.assertEqual((merged.st_uid, merged.st_mode & 0o777), (4100, 0o600))
        user = ["setpriv", "--reuid=4100", "--regid=4100", "--clear-groups", f"{home}/martlet"]
        environment = {**self.environment, "KUBECONFIG": f"{self.data}/kubeconfig"}
        for command in ["dashboard"], ["status", f"--data-dir={self.data}"]:
            done = run(user + command, env=environment, cwd="/", check=False)
            self.assertIn("Permission denied; try again with sudo", done.err)

    def test_a_new_cluster_gets_containerd(self):
        require_containerd()
        self.addCleanup(self.martlet, "stop", "--data-dir=new")
        self.martlet("start", "--data-dir=new", "--replicas=1", "--dns-upstream=127.0.0.1:9")
        settings = host_file(self.folder / "new")["runtime"]
        self.assertEqual(settings["runtime"], "containerd")

"""One cluster uses most features at once, on a program that traps if a thread uses what it does not
own, and reports blocking calls."""

import os
import pathlib
import re
import subprocess
import unittest

from cluster import KUBECTL, MARTLET, ROOT, Cluster, free_ports, is_quick, run, wait_for
from images import require_containerd
from network import require_isolated_root
from pods import IDLE, PodTools, container, mount, pod, resource
from reports import faults

# The program is not optimized.
SECONDS = 120
TRAP = re.compile(r"^.*(Fatal error|Assertion failed|Precondition failed|Fatal access conflict"
                  r"|Simultaneous accesses).*(\n.*){0,12}", re.MULTILINE)


class CheckedBuild(PodTools, unittest.TestCase):
    def setUp(self):
        require_isolated_root()
        require_containerd()
        if not is_quick():
            self.skipTest("an optimized build has no assertions")
        self.port = free_ports(2)
        self.cluster = Cluster(nodes=1, replicas=3)
        self.addCleanup(self.cluster.close)
        self.scratch = pathlib.Path(self.cluster.scratch)
        self.cluster.flags += [
            "--runtime", "containerd",
            "--ingress-port", str(self.port), "--ingress-tls-port", str(self.port + 1),
            "--audit-log-path", str(self.scratch / "audit.log"), "--secrets-encryption"]

    def martlet(self, *arguments, **options):
        env = {**os.environ, "KUBECONFIG": self.cluster.directory + "/kubeconfig"}
        return run([MARTLET, *map(str, arguments)], env=env, timeout=SECONDS, **options).out

    def kubectl(self, *arguments):
        return self.cluster.kubectl(*arguments, timeout=SECONDS).out

    def serve_an_application(self):
        self.kubectl("apply", "-f", str(ROOT / "examples/two-tier.yaml"))
        for url, *flags in ((f"http://localhost:{self.port}/",),
                            (f"https://localhost:{self.port + 1}/", "-k", "--http2")):
            command = ["curl", "-s", "--noproxy", "*", *flags, url]
            wait_for(url, lambda command=command: "Hello from Martlet"
                     in run(command, check=False).out, SECONDS, every=0.5)

    def use_a_pod(self):
        claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
        script = "seq 30000; head -c 300000 /dev/urandom >/data/file; httpd -p 81 -h /key; " + IDLE
        self.create(
            resource("PersistentVolumeClaim", "data", spec=claim),
            resource("Secret", "key", stringData={"word": "plum"}),
            pod("keeper", container(script, volumeMounts=[mount("data", "/data"),
                                                          mount("key", "/key")]),
                nodeName=None,
                volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}},
                         {"name": "key", "secret": {"secretName": "key"}}]))
        self.until("keeper", lambda: self.kubectl("logs", "keeper").endswith("30000\n"), SECONDS)
        self.assertEqual(self.kubectl("exec", "keeper", "--", "cat", "/key/word"), "plum")
        forward = self.enterContext(subprocess.Popen(
            [KUBECTL, "--kubeconfig", self.cluster.directory + "/kubeconfig", "port-forward",
             "--address=127.0.0.1", "keeper", ":81"],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True))
        self.addCleanup(forward.kill)
        url = "http://127.0.0.1:{}/word".format(re.search(r":(\d+)", forward.stdout.readline())[1])
        self.assertEqual(run(["curl", "-s", "--noproxy", "*", url]).out, "plum")

    def use_the_store(self):
        etcdctl = self.cluster.etcdctl
        etcdctl("put", "colour", "blue", number=2)
        self.assertIn("held", etcdctl("lock", "door", "echo", "held", number=3).out)
        etcdctl("snapshot", "save", str(self.scratch / "etcd.db"), timeout=SECONDS)
        self.cluster.store("snapshot", "save", str(self.scratch / "own"), timeout=SECONDS)
        self.martlet("backup", "save", self.scratch / "all.backup", "--with-volumes",
                     "--data-dir", self.cluster.directory)

    def go_back(self):
        self.kubectl("create", "configmap", "door", "--from-literal=colour=blue")
        self.kubectl("delete", "configmap", "door")
        self.martlet("undo", "configmap/door", "--yes")
        self.assertEqual(self.cluster.get_json("configmap", "door")["data"], {"colour": "blue"})
        self.assertIn("keeper", self.martlet("plan", "--drain", "node-1", check=False))

    def lose_a_replica(self):
        """Its replacement gets the leader's snapshot."""
        number = 3 if self.cluster.leader() != 3 else 2
        folder = pathlib.Path(self.cluster.directory, f"replica-{number}")
        folder.rename(self.scratch / "lost")
        log = folder / "server.log"
        wait_for("the loss is noticed", lambda: log.exists()
                 and "no vote until replaced" in log.read_text(), SECONDS)
        self.cluster.store("member", "replace", str(number), timeout=SECONDS)
        wait_for("the replica is back", lambda: "blue" in self.cluster.etcdctl(
            "get", "colour", "--consistency=s", number=number).out, SECONDS, every=0.5)

    def test_no_assertion_fails_and_nothing_blocks(self):
        calls = self.scratch / "blocking-calls"
        calls.touch()
        try:
            self.cluster.up(SECONDS, env={"MARTLET_BLOCKING_CALLS": str(calls)})
            self.serve_an_application()
            self.use_a_pod()
            self.use_the_store()
            self.go_back()
            self.lose_a_replica()
            self.kubectl("delete", "pod/keeper", "pvc/data")
            self.assertEqual(self.cluster.stop(SECONDS), 0)
        finally:
            # A trap explains any other failure. The supervisor may also have hidden it.
            logs = [*self.scratch.glob("data/*/*.log"), *self.scratch.glob("lost/*.log")]
            traps = [f"{log}: {match[0]}" for log in logs
                     for match in TRAP.finditer(log.read_text(errors="replace"))]
            problems = traps + faults(calls.read_text())
            self.assertFalse(problems, "\n" + "\n".join(problems))
        # The start syncs files, so this shows that reports arrive.
        self.assertIn("fsync\tmain task\t", calls.read_text())

"""Processes that hang are named and replaced, and a damaged containerd begins anew."""

import contextlib
import fcntl
import os
import pathlib
import shutil
import signal
import subprocess
import unittest

from cluster import KUBECTL, MARTLET, Cluster, is_gone, run, wait_for
from freezer import frozen
from images import Image, require_containerd
from network import HOST, NetworkCluster, require_isolated_root
from pods import IDLE, PodTools, container, pod


class StallTests(PodTools, unittest.TestCase):
    def start(self, nodes):
        require_isolated_root()
        require_containerd()
        self.cluster = Cluster(replicas=1, nodes=nodes, flags=["--runtime=containerd"])
        self.addCleanup(self.cluster.close)
        self.cluster.up(seconds=300)
        self.data = pathlib.Path(self.cluster.directory)

    def martlet(self, command):
        flag = (f"--kubeconfig={self.data}/kubeconfig" if command == "why"
                else f"--data-dir={self.data}")
        return run([MARTLET, command, flag], check=False, timeout=120)

    def test_frozen_processes_are_named_and_replaced_while_pods_run_on(self):
        self.start(nodes=2)
        nodes = "node-1", "node-2"
        self.create(*(pod(node, container(IDLE), nodeName=node, restartPolicy="Always")
                      for node in nodes))
        for node in nodes:
            self.ready(node)
        server = self.cluster.pid("replica-1")
        pids = {"network": self.cluster.pid("network"), "node-2": self.cluster.pid("node-2"),
                "containerd": int((self.data / "node-1/containerd/pid").read_text()),
                "the plugin process": int(wait_for("the plugins", lambda: next(
                    self.data.glob("plugins-1/pid"), None)).read_text())}
        for pid in pids.values():
            self.enterContext(frozen(pid))
        said = {"status": "", "why": ""}

        def are_named():
            for command in said:
                said[command] += " ".join(self.martlet(command).out.split())
            for text in said.values():
                for name in pids:
                    self.assertIn(f"{name} is stalled", text)
            return True
        wait_for("the verdicts", are_named, every=2)

        def logs():
            return "".join(path.read_text(errors="replace") for path in self.data.glob("*/*.log"))

        def are_replaced():
            left = [name for name, pid in pids.items() if not is_gone(pid)]
            self.assertFalse(left, [line for line in logs().splitlines() if "stall" in line])
            return True
        wait_for("the replacements", are_replaced, seconds=90, every=1)
        for pid in pids.values():
            self.assertIn(f"of process {pid}: state t", logs())
        self.create(pod("later", container(IDLE)))
        self.ready("later")
        wait_for("health", lambda: self.martlet("status").code == 0, seconds=120, every=1)
        self.assertEqual([self.main(node)["restartCount"] for node in nodes], [0, 0])
        self.assertEqual(self.cluster.pid("replica-1"), server)

    def test_the_command_of_an_exec_ends_with_containerd(self):
        def is_running():
            return run(["pgrep", "-xf", "sleep 7391"], check=False).code == 0

        self.start(nodes=1)
        self.create(pod("db", container(IDLE)))
        self.ready("db")
        client = self.enterContext(subprocess.Popen(
            [KUBECTL, f"--kubeconfig={self.data}/kubeconfig", "exec", "db", "--", "sleep", "7391"],
            stderr=subprocess.DEVNULL))
        self.addCleanup(client.kill)
        wait_for("the command", is_running)
        os.kill(int((self.data / "node-1/containerd/pid").read_text()), signal.SIGKILL)
        self.assertNotEqual(client.wait(60), 0)
        wait_for("the command's end", lambda: not is_running())
        self.until("db", lambda: self.cluster.kubectl("exec", "db", "--", "true"))

    def test_processes_that_hang_while_they_start_are_named(self):
        require_isolated_root()
        require_containerd()
        self.cluster = Cluster(replicas=1, nodes=1, flags=["--runtime=containerd"])
        self.addCleanup(self.cluster.close)
        self.data, folder = pathlib.Path(self.cluster.directory), pathlib.Path(self.cluster.scratch)
        # Each waits for as long as its file is locked.
        for name, when in (("containerd", '[ "$1 $#" = "--config 2" ]'),
                           ("nft", "grep -qa network /proc/$PPID/cmdline")):
            (folder / name).write_text(
                f'#!/bin/sh\n{when} && flock -s "$0.lock" true\nexec {shutil.which(name)} "$@"\n')
            (folder / name).chmod(0o755)
        self.cluster.up(seconds=300, env={"PATH": f"{folder}:{os.environ['PATH']}"})
        daemon = int((self.data / "node-1/containerd/pid").read_text())
        # An agent that starts also starts containerd.
        for killed, named in (([daemon, self.cluster.pid("network")], ["containerd", "network"]),
                              ([self.cluster.pid("node-1")], ["containerd"])):
            with contextlib.ExitStack() as files:
                for name in "containerd", "nft":
                    if name == "containerd" or "network" in named:
                        fcntl.flock(files.enter_context((folder / f"{name}.lock").open("w")),
                                    fcntl.LOCK_EX)
                for pid in killed:
                    os.kill(pid, signal.SIGKILL)
                for name in reversed(named):
                    wait_for(name, lambda name=name: (
                        f"{name} is stalled: it makes no progress in its start"
                        in " ".join(self.martlet("status").out.split())), seconds=90, every=1)
            wait_for("health", lambda: self.martlet("status").code == 0, seconds=120, every=1)
        self.assertNotIn("containerd was stalled", (self.data / "node-1/agent.log").read_text())

    def test_damaged_databases_of_containerd_are_set_aside(self):
        # Without its two first pages a database does not open. Other damage crashes containerd.
        # An emptied one opens, and disagrees with the other.
        damages = {"node-1": ("meta.db", 0), "node-2": ("meta.db", 8192),
                   "node-3": ("metadata.db", 0), "node-4": ("metadata.db", 8192),
                   "node-5": ("metadata.db", None)}
        self.start(nodes=len(damages))
        self.create(*(pod(node, container(IDLE), nodeName=node, restartPolicy="Always")
                      for node in damages))
        for node in damages:
            self.ready(node)
        address = (self.data / "node-1/containerd.sock").resolve()
        imports = {"kept": [MARTLET, "image", "import", f"--data-dir={self.data}"],
                   "lost": ["ctr", "--namespace=k8s.io", f"--address={address}", "images", "import",
                            "--no-unpack"]}
        for name, command in imports.items():
            archive = f"{self.cluster.scratch}/{name}.tar"
            Image({name: name}).save(archive, f"example.test/{name}:1")
            run([*command, archive])
        self.until("node-1", lambda: "lost" in (
            self.data / "node-1/containerd/data/martlet-loaded-images").read_text())
        self.cluster.stop(seconds=120)
        wait_for("the shims to end", lambda: run(
            ["pgrep", "-x", "containerd-shim"], check=False).code == 1)
        for node, (name, intact) in damages.items():
            for path in self.data.glob(f"{node}/containerd/data/*/{name}"):
                content = path.read_bytes()
                path.write_bytes(
                    b"" if intact is None else content[:intact].ljust(len(content), b"\0"))
        self.cluster.up(seconds=300)
        for node, (name, _) in damages.items():
            self.event(node, "(?m)ContainerRuntimeReset.*" + (
                "import them again: example.test/lost:1$" if node == "node-1" else "No imported"))
            self.until(node, lambda node=node: self.cluster.kubectl("exec", node, "--", "true"))
            self.assertTrue(list(self.data.glob(f"{node}/containerd/data.damaged-1/*/{name}")))


class HelperProgramTests(unittest.TestCase):
    def test_one_loop_that_waits_for_a_stopped_program_is_noticed(self):
        require_isolated_root()
        if not shutil.which("restic"):
            self.skipTest("restic is not installed")
        cluster = NetworkCluster()
        self.addCleanup(cluster.close)
        folder, data = pathlib.Path(cluster.scratch), pathlib.Path(cluster.directory)
        for name, caller in ("nft", "network"), ("restic", "replica-1"):
            (folder / name).write_text(
                f'#!/bin/sh\n[ -e "$0.hang" ] && [ $PPID = "$(cat {data}/{caller}.pid)" ] &&'
                f' rm "$0.hang" && kill -STOP $$\nexec {shutil.which(name)} "$@"\n')
            (folder / name).chmod(0o755)
        (folder / "password").write_text("secret")
        cluster.flags += [f"--backup-repository={folder}/repository",
                          f"--backup-password-file={folder}/password"]
        (folder / "restic.hang").touch()
        cluster.up(env={"PATH": f"{folder}:{os.environ['PATH']}"})
        network, server = cluster.pid("network"), cluster.pid("replica-1")
        (folder / "nft.hang").touch()
        address = cluster.service("web", {"app": "web"})["clusterIP"]
        wait_for("the replacement", lambda: is_gone(network), seconds=180)
        self.assertIn("network is stalled: it makes no progress in ",
                      (data / "network/network.log").read_text())
        cluster.pod("a")
        HOST.wait("a", address)
        log = data / "replica-1/server.log"
        wait_for("the step to fail", lambda: "restic exited with 137" in log.read_text())
        self.assertIn("the backup worker is stalled: restic makes no progress", log.read_text())
        self.assertEqual(cluster.pid("replica-1"), server)

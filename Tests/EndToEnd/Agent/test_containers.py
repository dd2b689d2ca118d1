"""Pods from real images, on the private containerd and on somebody else's CRI socket."""

import gzip
import json
import os
import pathlib
import re
import signal
import subprocess
import unittest

from cluster import MARTLET, Cluster, run, wait_for
from images import BUSYBOX, PASSWORD, USER, Image, Registry, require_containerd
from pods import IDLE, PodTools, SharedPodTests, container, pod


class Containerd(SharedPodTests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.hub, cls.private = Registry(), Registry(protected=True)
        cls.addClassCleanup(cls.hub.close)
        cls.addClassCleanup(cls.private.close)
        cls.app = Image(Entrypoint=["echo", "entry"], Cmd=["default"], User="1000")
        cls.cluster = Cluster(replicas=1, nodes=2, flags=[
            "--runtime=containerd", f"--registry-mirror=docker.io={cls.hub.url}",
            f"--registry-mirror=private.test={cls.private.url}",
            f"--registry-mirror=either.test={cls.private.url}",
            f"--registry-mirror=either.test={cls.hub.url}",
            f"--registry-mirror=below.test={cls.hub.url}/v2/first/",
            f"--registry-mirror=below.test={cls.hub.url}/v2/last"])
        # Longer than a socket's path may be.
        cls.cluster.directory += " of a long name" * 8
        cls.node = pathlib.Path(cls.cluster.directory) / "node-1"
        cls.addClassCleanup(cls.cluster.close)
        # Under tools/testing/in-vm, two containerds take more than a minute to start.
        cls.cluster.up(seconds=300)

    def image(self, *arguments, check=True):
        return run([MARTLET, "image", *arguments, "--data-dir", self.cluster.directory],
                   check=check)

    def ctr(self, *arguments):
        socket = os.readlink(self.node / "containerd.sock")
        return run(["ctr", "-a", socket, "-n", "k8s.io", *arguments]).out

    def test_entrypoints_and_pull_policies(self):
        self.hub.push("library/app:1", self.app)
        self.create(pod(
            "entry", container(image="app:1", securityContext={"runAsNonRoot": True}),
            container(name="args", image="either.test/library/app:1", args=["given"]),
            container("id -u; id -g", "id", self.hub.host + "/library/app:1",
                      securityContext={"runAsGroup": 7})))
        self.assertEqual([self.output("entry", "-c", name) for name in ("main", "args", "id")],
                         ["entry default\n", "entry given\n", "1000\n7\n"])
        self.event("entry", 'Pulled: Successfully pulled image "app:1"')
        self.assertRegex(self.main("entry")["containerID"], "^containerd://[0-9a-f]{64}$")
        self.assertIn("app@sha256:", self.main("entry")["imageID"])
        self.hub.push("library/app:1", Image(Cmd=["echo", "newer"]))
        self.create(pod("policies", container(image="app:1", imagePullPolicy="Always"),
                        initContainers=[container(name="cached", image="app:1")]))
        self.assertEqual(self.output("policies", "-c", "cached"), "entry default\n")
        self.assertEqual(self.output("policies"), "newer\n")

    def test_failed_pulls_name_their_cause_and_recover(self):
        def login(password):
            self.cluster.kubectl("delete", "secret", "login", "--ignore-not-found")
            self.cluster.kubectl(
                "create", "secret", "docker-registry", "login", "--docker-server=private.test",
                f"--docker-username={USER}", f"--docker-password={password}")

        self.private.push("app:1", self.app)
        self.hub.push("library/later:1", self.app)
        login("wrong")
        self.create(
            pod("unknown", container(image="unknown:1")),
            pod("locked", container(image="private.test/app:1"),
                imagePullSecrets=[{"name": "login"}]),
            pod("hopeless", container(image="absent:1", imagePullPolicy="Never"),
                container(name="name", image="UPPER"),
                container("true", "root", securityContext={"runAsNonRoot": True})))
        self.event("locked", "401 Unauthorized")
        login(PASSWORD)
        self.event("unknown", "unknown:1: not found")
        self.hub.stop()
        self.create(pod("down", container(image="later:1")))
        self.event("down", "connection refused")
        self.hub.start()
        self.until("unknown", lambda: "ImagePullBackOff" in str(self.main("unknown")["state"]))
        self.cluster.kubectl("set", "image", "pod/unknown", "main=later:1")
        for cause in ("imagePullPolicy is Never", "not a valid image name", "would run as root"):
            self.event("hopeless", cause)
        self.cluster.kubectl("delete", "pod", "hopeless")
        for name in ("unknown", "locked", "down"):
            self.assertEqual(self.output(name), "entry default\n")

    def test_a_pod_is_deleted_while_its_pull_hangs(self):
        self.hub.process.send_signal(signal.SIGSTOP)
        self.addCleanup(self.hub.process.send_signal, signal.SIGCONT)
        self.create(pod("hanging", container(image="slow:1")))
        self.event("hanging", "Pulling")
        self.assertIn("deleted", self.cluster.kubectl("delete", "pod", "hanging").out)

    def test_a_process_unknown_to_containerd_ends_with_its_pod(self):
        self.create(pod("littered", container(IDLE)))
        self.ready("littered")
        uid = self.cluster.get_json("pod", "littered")["metadata"]["uid"]
        weight = rf".*/pod{uid}/cpu.\(shares\|weight\)"
        [folder] = run(["find", "/sys/fs/cgroup", "-regex", weight, "-printf", "%h\n"],
                       check=False).out.split()
        stray = self.enterContext(subprocess.Popen(["sleep", "600"]))
        self.addCleanup(stray.kill)
        os.mkdir(folder + "/lost")
        pathlib.Path(folder, "lost/cgroup.procs").write_text(str(stray.pid))
        self.cluster.kubectl("delete", "pod", "littered")
        self.assertEqual(stray.wait(60), -signal.SIGKILL)
        self.assertFalse(os.path.exists(folder))

    def test_limits_and_failures(self):
        quota = "cat /sys/fs/cgroup/cpu.max /sys/fs/cgroup/cpu/cpu.cfs_quota_us 2>/dev/null; exit 3"
        self.create(pod(
            "limits",
            container("sleep 1; exec dd if=/dev/zero of=/dev/null bs=96M count=1",
                      resources={"limits": {"memory": "24Mi"}}),
            container(quota, "cpu", resources={"limits": {"cpu": "250m"}},
                      terminationMessagePolicy="FallbackToLogsOnError"),
            container(name="missing", command=["no-such-program"])))
        memory, cpu, missing = (status["state"]["terminated"]
                                for status in self.finished("limits")["containerStatuses"])
        self.assertEqual((memory["reason"], memory["exitCode"]), ("OOMKilled", 137))
        self.assertEqual((cpu["message"].split()[0], cpu["exitCode"]), ("25000", 3))
        self.assertEqual(missing["reason"], "StartError")
        self.assertIn("no-such-program", missing["message"])

    def test_oom_scores_follow_the_qos_class(self):
        script = "cat /proc/self/oom_score_adj"
        self.create(pod("best-effort", container(script)), pod("guaranteed", container(
            script, resources={"limits": {"cpu": "500m", "memory": "64Mi"}})))
        # Without CAP_SYS_RESOURCE, nothing can go below the score that it inherits.
        lowest = run(["sh", "-c", "echo -997 >/proc/self/oom_score_adj; " + script]).out
        self.assertEqual([self.output("best-effort"), self.output("guaranteed")],
                         ["1000\n", lowest])
        if lowest != "-997\n":
            self.skipTest("lowering the score needs CAP_SYS_RESOURCE; see tools/testing/in-vm")

    def test_security_context_terminal_and_sidecar(self):
        script = ("tty; cat /proc/self/status /proc/sys/net/ipv4/ip_unprivileged_port_start;"
                  " touch /f; ps -o comm")
        security = {"readOnlyRootFilesystem": True, "allowPrivilegeEscalation": False,
                    "capabilities": {"drop": ["ALL"], "add": ["CHOWN"]}}
        sidecar = container(name="side", command=["httpd", "-f"], restartPolicy="Always")
        sysctl = {"name": "net.ipv4.ip_unprivileged_port_start", "value": "77"}
        self.create(pod(
            "secure", container(script, stdin=True, tty=True, securityContext=security),
            initContainers=[sidecar], shareProcessNamespace=True,
            securityContext={"seccompProfile": {"type": "RuntimeDefault"}, "sysctls": [sysctl]}))
        text = self.output("secure")
        for part in ["/dev/pts/", "Seccomp:\t2", "NoNewPrivs:\t1", "CapEff:\t0000000000000001",
                     "\n77\n", "Read-only file system", "httpd"]:
            self.assertIn(part, text)

    def test_host_ports_and_the_host_network(self):
        self.create(pod("port", container("httpd -h /etc; " + IDLE,
                                          ports=[{"containerPort": 80, "hostPort": 18099}])))
        self.ready("port")
        script = f"until wget -qO- {self.status('port')['hostIP']}:18099/group; do sleep 1; done"
        self.create(pod("host", container(script + "; cat /etc/hosts"), hostNetwork=True))
        self.assertIn("hosts file (host network).", self.output("host"))
        self.assertIn("root:x:0:", self.output("host"))
        self.assertEqual(self.status("host")["podIP"], self.status("host")["hostIP"])
        self.cluster.kubectl("delete", "pod", "port")

    def test_a_host_port_that_martlet_serves_is_refused(self):
        ports = [{"containerPort": 80, "hostPort": self.cluster.api_port}]
        self.create(pod("greedy", container(IDLE, ports=ports)))
        wait_for("the event", lambda: "is served by Martlet" in self.cluster.kubectl(
            "get", "events", "--field-selector", "involvedObject.name=greedy").out)
        self.assertEqual(self.status("greedy")["phase"], "Pending")
        self.cluster.kubectl("delete", "pod", "greedy")

    def test_import_list_and_remove(self):
        path = pathlib.Path(self.cluster.scratch) / "image.tar"
        image = Image({"/note": "imported"}, Cmd=["cat", "/note"])
        image.save(path, "mine:1")
        whole = path.read_bytes()
        for broken in (whole[:len(whole) // 2], b"", b"text"):
            path.write_bytes(broken)
            self.assertIn(f"cannot import {path}", self.image("import", str(path), check=False).err)
        self.assertNotIn("mine", self.image("list").out)
        path.write_bytes(gzip.compress(whole, 1))
        self.assertIn("node-2: imported docker.io/library/mine:1",
                      self.image("import", str(path)).out)
        self.image("import", image.save(path, "mine:2", "oci"))
        image.save(path, None, "oci")
        self.assertIn("--tag", self.image("import", str(path), check=False).err)
        self.image("import", str(path), "--tag=mine:3")
        self.image("remove", "mine:1")
        listed = self.image("list").out
        self.assertEqual(re.findall(r"mine:(\d) .* node-1,node-2", listed), ["2", "3"])
        self.assertIn(BUSYBOX, listed)
        self.create(pod("mine", container(image="mine:2", imagePullPolicy="Never"),
                        nodeName="node-2"))
        self.assertEqual(self.output("mine"), "imported")
        for name in ("mine:2", "mine:3"):
            self.image("remove", name)
        self.assertIn("no node has", self.image("remove", "mine:2", check=False).err)
        self.assertIn("sandbox", self.image("remove", "martlet.local/pause:1", check=False).err)

    def test_mirrors_below_a_path(self):
        for project in "first", "last":
            self.hub.push(f"{project}/in-{project}:1", Image(Cmd=["echo", project]))
            self.create(pod(project, container(image=f"below.test/in-{project}:1")))
        self.assertEqual([self.output("first"), self.output("last")], ["first\n", "last\n"])

    def test_import_from_a_pipe_or_an_engine(self):
        folder = pathlib.Path(self.cluster.scratch) / "engines"
        folder.mkdir()
        image = Image(Cmd=["true"])
        image.save(folder / "piped", "piped:1")
        image.save(folder / "docker.tar", "taken:1")
        image.save(folder / "podman.tar", "localhost/taken:2")
        for engine in "docker", "podman":
            (folder / engine).write_text(
                '#!/bin/sh\n[ "$1 ${2%:*}" = "save taken" ] && exec cat "$0.tar"\n'
                'echo no such image >&2; exit 1\n')
            (folder / engine).chmod(0o755)

        def load(script):
            return run(["bash", "-c", f'{script} --data-dir "$1"', MARTLET, self.cluster.directory],
                       env={**os.environ, "PATH": f"{folder}:{os.environ['PATH']}"}, cwd=folder,
                       check=False)

        for script, name in [('gzip -1 <piped | "$0" image import -', "piped:1"),
                             ('"$0" image import <(cat piped) --tag piped:2', "piped:2"),
                             ('"$0" image import --from docker taken:1', "taken:1"),
                             ('"$0" image import --from podman taken:2', "taken:2")]:
            done = load(script)
            self.assertIn(f"node-2: imported docker.io/library/{name}", done.out, done)
        self.assertIn("no such image", load('"$0" image import --from docker other').err)
        self.assertIn("is empty", load('true | "$0" image import -').err)
        self.assertEqual(list(pathlib.Path(self.cluster.directory).glob("image-*")), [])

    def test_another_cluster_uses_the_socket_as_cri(self):
        socket = os.readlink(self.node / "containerd.sock")
        before = set(self.ctr("containers", "list", "-q").split())
        self.cluster = Cluster(replicas=1, flags=[
            "--runtime=cri", f"--container-runtime-endpoint=unix://{socket}"])
        self.addCleanup(self.cluster.close)
        self.cluster.up()
        self.create(pod("guest", container("echo guest")))
        self.assertEqual(self.output("guest"), "guest\n")
        self.assertIn(BUSYBOX, self.image("list").out)
        self.cluster.kubectl("delete", "pod", "guest")
        wait_for("only the guest's containers are removed",
                 lambda: set(self.ctr("containers", "list", "-q").split()) == before)

    def test_restarts_of_containerd_the_agent_the_sandbox_and_the_cluster(self):
        def restarts(count):
            self.until("stays", lambda: self.main("stays")["restartCount"] == count)
            self.ready("stays")

        probe = {"exec": {"command": ["true"]}, "periodSeconds": 1, "timeoutSeconds": 30}
        self.create(pod("stays", container("echo up; " + IDLE, livenessProbe=probe),
                        restartPolicy="Always"))
        self.ready("stays")
        first = self.main("stays")
        os.kill(int((self.node / "containerd/pid").read_text()), signal.SIGKILL)
        self.create(pod("after-containerd", container("true")))
        self.output("after-containerd")
        self.event("node-1", "containerd was killed by signal 9")
        os.kill(self.cluster.pid("node-1"), signal.SIGKILL)
        self.create(pod("after-agent", container("true")))
        self.output("after-agent")
        self.assertEqual(self.main("stays"), first)

        sandbox = self.ctr("containers", "list", "-q", 'labels."io.kubernetes.pod.name"==stays,'
                           'labels."io.cri-containerd.kind"==sandbox').strip()
        self.ctr("tasks", "kill", "-s", "KILL", sandbox)
        restarts(1)
        self.assertEqual(self.cluster.kubectl("logs", "stays", "--previous").out, "up\n")

        identity = json.loads((self.node.parent / "cluster.json").read_text())["clusterID"]
        find = ["find", "/sys/fs/cgroup", "-path", f"*/martlet-{identity}-node-1/*", "-type", "d"]
        running = self.main("stays")["containerID"].removeprefix("containerd://")
        self.assertIn(running, run(find, check=False).out)
        state = (self.node / "containerd.sock").resolve().parent
        self.assertEqual(self.cluster.stop(seconds=70), 0)
        self.assertFalse(state.exists())
        self.assertEqual(run(find, check=False).out, "")
        self.assertEqual(run(["ip", "-o", "link", "show", "type", "bridge"]).out, "")
        self.cluster.flags = []  # The runtime is remembered.
        self.cluster.up()
        restarts(2)
        self.assertIn("containerd://", self.main("stays")["containerID"])
        self.cluster.kubectl("delete", "pod", "stays")


class EarlierAddresses(PodTools, unittest.TestCase):
    def test_after_a_restart_they_go_to_other_pods_only_if_none_is_free(self):
        def addresses(restarts):
            for name in names:
                self.until(name, lambda name=name: self.main(name).get("restartCount") == restarts)
                self.ready(name)
            return {self.status(name)["podIP"] for name in names}

        require_containerd()
        self.cluster = Cluster(replicas=1, nodes=1, flags=["--runtime=containerd"])
        self.addCleanup(self.cluster.close)
        self.cluster.up(seconds=300)
        names = ["a", "b", "c"]
        self.create(*(pod(name, container(IDLE), restartPolicy="Always") for name in names))
        earlier = addresses(restarts=0)
        self.assertEqual(self.cluster.stop(seconds=70), 0)
        self.cluster.up(seconds=300)
        self.assertEqual(addresses(restarts=1) & earlier, set())

        socket = pathlib.Path(self.cluster.directory, "node-1/containerd.sock").resolve()
        [records] = (socket.parent / "addresses").iterdir()
        prefix = min(earlier).rpartition(".")[0]
        for address in {f"{prefix}.{number}" for number in range(2, 255)} - earlier:
            (records / address).touch()
        self.create(pod("last", container(IDLE)))
        self.ready("last")
        self.assertIn(self.status("last")["podIP"], earlier)

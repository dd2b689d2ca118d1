"""A node's registries, its containerd's configuration, and what keeps it able to start pods.

These use the containerd that is first in PATH. `tools/test --long` repeats them with 1.7 and 2.
"""

import base64
import json
import os
import pathlib
import shutil
import signal
import ssl
import tarfile
import unittest

from certificates import Maker
from cluster import MARTLET, Cluster, run, wait_for
from images import PASSWORD, USER, Image, Registry, digest, require_containerd
from pods import IDLE, PodTools, container, pod, resource

AUTH = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
LOGIN = {"username": USER, "password": PASSWORD}
CRI = 'plugins."io.containerd.grpc.v1.cri"'
long = unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")


def program(path, script):
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)


class NodeTest(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        if not os.environ.get("MARTLET_ISOLATED"):
            raise unittest.SkipTest("its mounts need tools/isolated")
        cls.cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        cls.addClassCleanup(cls.cluster.close)
        cls.folder = pathlib.Path(cls.cluster.scratch)

    @property
    def node(self):
        return pathlib.Path(self.cluster.directory, "node-1")

    def ctr(self, *arguments):
        socket = os.readlink(self.node / "containerd.sock")
        return run(["ctr", "-a", socket, "-n", "k8s.io", *arguments]).out


class Registries(NodeTest):
    """The data directory is on an overlay, so containerd uses its `native` snapshotter."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name in "lower", "upper", "work", "merged":
            (cls.folder / name).mkdir()
        run(["mount", "-t", "overlay", "-o", "lowerdir=lower,upperdir=upper,workdir=work",
             "overlay", str(cls.folder / "merged")], cwd=cls.folder)
        cls.addClassCleanup(run, ["umount", "--lazy", str(cls.folder / "merged")])
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.directory = str(cls.folder / "merged/data")
        cls.registry = Registry(protected=True)
        cls.addClassCleanup(cls.registry.close)
        version = "credentialprovider.kubelet.k8s.io/v1"
        answer = {"apiVersion": version, "kind": "CredentialProviderResponse",
                  "cacheKeyType": "Image", "auth": {cls.registry.host: LOGIN}}
        program(cls.folder / "provider", f"echo '{json.dumps(answer)}'")
        (cls.folder / "providers.json").write_text(json.dumps({
            "apiVersion": "kubelet.config.k8s.io/v1", "kind": "CredentialProviderConfig",
            "providers": [{"name": "provider", "apiVersion": version, "defaultCacheDuration": "1h",
                           "matchImages": [cls.registry.host + "/provided"]}]}))
        cls.file = cls.folder / "registries.yaml"
        cls.file.touch()
        cls.cluster.flags += [
            f"--registries={cls.file}",
            f"--kubelet-arg=image-credential-provider-config={cls.folder}/providers.json",
            f"--kubelet-arg=image-credential-provider-bin-dir={cls.folder}"]
        cls.cluster.up(seconds=300)

    def setUp(self):
        self.file.write_text("")

    def push(self, name, word):
        image = Image(Cmd=["echo", word])
        self.registry.push(name, image)
        return digest(image.manifest)

    def test_logins_of_secrets_the_node_and_a_provider(self):
        host = self.registry.host
        (self.node / "kubelet/config.json").write_text(
            json.dumps({"auths": {host + "/shared": {"auth": AUTH}}}))
        entries = {"unpadded": {"auth": AUTH.rstrip("=")}, "unreadable": {"auth": "?"},
                   "capitals": {"Username": USER, "Password": PASSWORD}}
        self.create(*(
            resource("Secret", name, type="kubernetes.io/dockerconfigjson",
                     stringData={".dockerconfigjson": json.dumps({"auths": {host: entry}})})
            for name, entry in entries.items()))
        for name in *entries, "shared", "provided":
            self.push(name + ":1", name)
            self.create(pod(name, container(image=f"{host}/{name}:1"),
                            imagePullSecrets=[{"name": name}] if name in entries else []))
        for name in "unpadded", "capitals", "shared", "provided":
            self.assertEqual(self.output(name), name + "\n")
        self.event("unreadable", "FailedToRetrieveImagePullSecret: .*not USER:PASSWORD in base64")
        self.cluster.kubectl("delete", "pod", "unreadable")

    def test_mirrors_with_a_login_and_a_rewrite(self):
        endpoints = {"endpoint": [self.registry.url + "/v2/empty", self.registry.url]}
        self.file.write_text(json.dumps({
            "mirrors": {"*": endpoints,
                        "hub.test": {**endpoints, "rewrite": {"^team/(.*)": "copies/$1"}}},
            "configs": {self.registry.host: {"auth": LOGIN}}}))
        self.push("plain:1", "plain")
        tagged, pinned = self.push("copies/a:1", "tagged"), self.push("copies/a:2", "pinned")
        images = {"plain": "any.test/plain:1", "tagged": "hub.test/team/a:1",
                  "pinned": "hub.test/team/a:2@" + pinned}
        self.create(*(pod(name, container(image=image)) for name, image in images.items()))
        for name in images:
            self.assertEqual(self.output(name), name + "\n")
        self.assertEqual(self.main("tagged")["imageID"], "hub.test/team/a@" + tagged)
        self.push("copies/a:1", "newer")
        self.create(pod(
            "moved", container(image=images["tagged"], imagePullPolicy="Never"), initContainers=[
                container(name="pull", image=images["tagged"], imagePullPolicy="Always")]))
        self.assertEqual(self.output("moved"), "newer\n")
        self.assertNotIn("copies", self.ctr("images", "list", "-q"))

    def test_a_private_authority_and_a_client_certificate(self):
        maker = Maker(str(self.folder / "tls"))
        authority = maker.authority("ca")
        server, client = maker.issue("server", authority), maker.issue("client", authority)
        context = ssl.create_default_context(cafile=authority[0])
        context.load_cert_chain(*client)
        registry = Registry(context=context, tls={
            "certificate": server[0], "key": server[1], "clientcas": [authority[0]]})
        self.addCleanup(registry.close)
        registry.push("sealed:1", Image(Cmd=["echo", "sealed"]))
        tls = {"cert_file": client[0], "key_file": client[1]}
        self.file.write_text(json.dumps({"configs": {registry.host: {"tls": tls}}}))
        self.create(pod("wary", container(image=registry.host + "/other:1")))
        self.event("wary", "unknown authority")
        tls["ca_file"] = "tls/ca.crt"
        self.file.write_text(json.dumps({"configs": {registry.host: {"tls": tls}}}))
        self.create(pod("sealed", container(image=registry.host + "/sealed:1")))
        self.assertEqual(self.output("sealed"), "sealed\n")
        self.cluster.kubectl("delete", "pod", "wary")

    def test_failures_name_their_cause_and_no_password(self):
        text = f"configs:\n  {self.registry.host}:\n    auth: {{username: u, password: hushhush}}\n"
        self.file.write_text(text)
        self.create(pod("refused", container(image=self.registry.host + "/x:1")))
        self.event("refused", "401 Unauthorized")
        self.file.write_text(text.replace("password", "pasword"))
        cause = "registries.yaml: line 3: this key is not supported"
        self.create(pod("misspelt", container(image=self.registry.host + "/y:1")))
        self.event("misspelt", cause)
        start = run([MARTLET, "up", "--data-dir", str(self.folder / "other"), *self.cluster.flags],
                    check=False)
        self.assertIn(cause, start.err)
        bundle = str(self.folder / "bundle.tgz")
        run([MARTLET, "support-bundle", bundle, "--data-dir", self.cluster.directory])
        with tarfile.open(bundle) as archive:
            texts = [archive.extractfile(entry).read() for entry in archive if entry.isfile()]
        texts += [(self.node / name).read_bytes()
                  for name in ("containerd.log", "containerd/config.toml")]
        self.assertNotIn("hushhush", f"{texts}{start}{self.cluster.get_json('events')}")
        self.cluster.kubectl("delete", "pod", "refused", "misspelt")


class Runtime(NodeTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        runc = shutil.which("runc")
        # NVIDIA's program wraps runc too.
        for name in "nvidia-container-runtime", "own":
            program(cls.folder / name, f': >"$0.used"; exec {runc} "$@"')
        sabotage = 'case "$*" in *" create "*) [ -e "$0.broken" ] && exit 1; esac'
        program(cls.folder / "runc", f'{sabotage}; exec {runc} "$@"')
        cls.drop_ins = pathlib.Path(cls.cluster.directory, "node-1/containerd.d")
        cls.drop_ins.mkdir(parents=True)
        (cls.drop_ins / "10-own.toml").write_text(
            f'[{CRI}.containerd.runtimes.own]\nruntime_type = "io.containerd.runc.v2"\n'
            f'options = {{BinaryName = "{cls.folder}/own", Root = "/run/martlet/own"}}\n')
        cls.cluster.up(seconds=300, env={"PATH": f"{cls.folder}:{os.environ['PATH']}"})

    def run_with(self, handler, name):
        self.create(resource("RuntimeClass", name, apiVersion="node.k8s.io/v1", handler=handler))
        wait_for("the class is known", lambda: not self.create(
            pod(name, container("echo ran"), runtimeClassName=name)))
        self.assertEqual(self.output(name), "ran\n")

    def refuse(self, text, cause):
        (self.drop_ins / "20-bad.toml").write_text(text)
        os.kill(self.cluster.pid("node-1"), signal.SIGKILL)
        wait_for(cause, lambda: not self.assertRegex(
            self.events("node-1"), "InvalidDropIn: .*" + cause), seconds=180)
        (self.drop_ins / "20-bad.toml").unlink()

    def readiness(self):
        conditions = self.cluster.get_json("node", "node-1")["status"]["conditions"]
        return next(f"{one['status']} {one['message']}" for one in conditions
                    if one["type"] == "Ready")

    def test_a_handler_is_found_for_nvidia(self):
        self.run_with("nvidia", "nvidia")
        self.assertTrue((self.folder / "nvidia-container-runtime.used").exists())

    def test_bad_drop_ins_leave_the_former_configuration(self):
        self.create(pod("bystander", container(IDLE)))
        self.ready("bystander")
        self.refuse(f"[{CRI}]\nmisspelt = 1", "20-bad.toml: line 2: .* no setting .*misspelt")
        self.refuse(f"{CRI}.containerd.default_runtime_name = 'absent'", "containerd does not")
        self.refuse(f"{CRI}.containerd.runtimes.runc.options.BinaryName = '/bin/false'",
                    "no sandbox starts")
        self.run_with("own", "own")
        self.assertTrue((self.folder / "own.used").exists())
        self.assertIn("running", self.main("bystander")["state"])

    def test_what_sandboxes_need_is_restored(self):
        names = [line.split() for line in self.ctr("images", "list").splitlines()]
        [pause] = [row[2] for row in names if row[0] == "martlet.local/pause:1"]
        self.ctr("images", "remove", *(row[0] for row in names if row[2] == pause))
        socket = (self.node / "containerd.sock").readlink()
        network = socket.parent / "cni/10-martlet.conflist"
        run(["ip", "link", "delete", json.loads(network.read_text())["name"]])
        network.unlink()
        socket.unlink()
        for what in "CNI configuration", "bridge", "socket", "sandbox image":
            self.event("node-1", "RuntimeRepaired: .*" + what)
        self.create(pod("after", container("echo ran")))
        self.assertEqual(self.output("after"), "ran\n")

    @long
    def test_the_node_is_not_ready_while_no_pod_can_start(self):
        plugin = shutil.which("host-local", path="/usr/lib/cni:/usr/libexec/cni:/opt/cni/bin")
        run(["mount", "--bind", "/dev/null", plugin])
        wait_for("the plugin is missed", lambda: not self.assertRegex(
            self.readiness(), "^False .*cannot find " + plugin))
        (self.folder / "runc.broken").touch()
        run(["umount", plugin])
        self.create(pod("patient", container("echo ran")))
        wait_for("a trial fails", lambda: not self.assertRegex(
            self.readiness(), "^False .*no sandbox starts"))
        (self.folder / "runc.broken").unlink()
        wait_for("the node is Ready", lambda: self.readiness().startswith("True"))
        self.assertEqual(self.output("patient"), "ran\n")


class SandboxImage(NodeTest):
    PAUSE = "martlet.local/pause:1"

    def readiness(self):
        conditions = self.cluster.get_json("node", "node-1")["status"]["conditions"]
        return "{status} {message}".format(**conditions[-1])

    def test_a_program_that_cannot_run_fails_the_trial(self):
        # The kernel refuses it, as it does a program for another architecture.
        foreign = Image({"pause": b"\x7fELF" + bytes(60)}, Entrypoint=["/pause"])
        self.cluster.up(seconds=300)
        self.ctr("images", "import", foreign.save(self.folder / "pause.tar", self.PAUSE))
        failed = f"^False .*no sandbox starts: the program of {self.PAUSE} ends at once"
        self.create(pod("patient", container("echo ran"), restartPolicy="OnFailure"))
        wait_for("a trial fails", lambda: not self.assertRegex(self.readiness(), failed))
        status = run([MARTLET, "status", "--data-dir", self.cluster.directory], check=False)
        self.assertNotEqual(status.code, 0, status.out)

        log = self.node / "agent.log"
        self.cluster.kubectl("delete", "pod", "patient")
        self.ctr("images", "remove", self.PAUSE)
        wait_for("the node is Ready", lambda: self.readiness().startswith("True"))
        self.create(pod("after", container("echo ran")))
        self.assertEqual(self.output("after"), "ran\n", log.read_text())

        # At a start, the trial comes before any pod.
        self.ctr("images", "import", str(self.folder / "pause.tar"))
        self.cluster.stop()
        self.cluster.start()
        wait_for("the first trial fails", lambda: not self.assertRegex(self.readiness(), failed))


class OutdatedDropIn(NodeTest):
    def test_the_failure_names_the_folder_and_ends_with_the_file(self):
        handler = self.folder / "nvidia-container-runtime"
        program(handler, f'exec {shutil.which("runc")} "$@"')
        file = self.node / "containerd.d/gpu.toml"
        file.parent.mkdir(parents=True)
        file.write_text(f"{CRI}.containerd.default_runtime_name = 'nvidia'")
        self.cluster.up(seconds=300, env={"PATH": f"{self.folder}:{os.environ['PATH']}"})
        self.cluster.stop()
        self.cluster.start()
        wait_for("the advice", lambda: not self.assertRegex(
            (self.node / "agent.log").read_text(), 'nvidia"; .*containerd.d no longer fit'), 120)
        file.unlink()
        self.create(pod("plain", container("echo ran")))
        self.assertEqual(self.output("plain"), "ran\n")


class Host(NodeTest):
    def test_a_start_names_a_missing_memory_controller(self):
        if not os.path.exists("/sys/fs/cgroup/memory/tasks"):
            self.skipTest("only cgroups v1 can hide a controller")
        text = self.cluster.up(seconds=300, prefix=[
            "unshare", "--mount", "sh", "-c", 'umount /sys/fs/cgroup/memory && exec "$@"', "sh"])
        self.assertRegex(text, "warning: this host lacks cgroup memory: .*cgroup_enable=memory")
        self.event("node-1", "HostCheckFailed: .*memory")

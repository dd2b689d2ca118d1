"""A node's registries, its containerd's configuration, and what keeps it able to start pods.

These use the containerd that is first in PATH. `tools/test --long` repeats them with later ones.
"""

import base64
import http.server
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import tarfile
import threading
import tomllib
import unittest
import urllib.parse

from certificates import Maker
from cluster import MARTLET, Cluster, run, wait_for
from images import OCI, PASSWORD, USER, Image, Registry, digest, require_containerd
from pods import IDLE, PodTools, container, pod, resource

AUTH = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
LOGIN = {"username": USER, "password": PASSWORD}
CRI = 'plugins."io.containerd.grpc.v1.cri"'
long = unittest.skipUnless(os.environ.get("MARTLET_TEST_LONG"), "runs with tools/test --long")


def program(path, script):
    path.write_text(f"#!/bin/sh\n{script}\n")
    path.chmod(0o755)


class TokenRegistry(http.server.BaseHTTPRequestHandler):
    """Serves one image to whoever has traded the refresh token `plum` for an access token."""

    def handle(self):
        # Later releases of containerd try TLS first, and go on only after a proper refusal.
        if self.rfile.peek(1).startswith(b"\x16"):
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")
        else:
            super().handle()

    def answer(self, code, body=b"", **headers):
        self.send_response(code)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def do_POST(self):
        form = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        if form.get("refresh_token") == ["plum"]:
            self.answer(200, b'{"access_token": "pear"}')
        else:
            self.answer(401)

    def do_GET(self):
        image = self.server.image
        if self.headers["Authorization"] != "Bearer pear":
            realm = f"http://{self.headers['Host']}/token"
            self.answer(401, WWW_Authenticate=f'Bearer realm="{realm}",service="test"')
        elif "/manifests/" in self.path:
            self.answer(200, image.manifest, Docker_Content_Digest=digest(image.manifest),
                        Content_Type=OCI + "manifest.v1+json")
        else:
            self.answer(200, next(blob for blob in (image.config, *image.layers)
                                  if digest(blob) in self.path))

    def do_HEAD(self):
        self.do_GET()

    def log_message(self, *_):
        pass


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
        address = os.readlink(self.node / "containerd.sock")
        return run(["ctr", "-a", address, "-n", "k8s.io", *arguments]).out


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

    def test_an_identity_token_is_used_and_a_registry_token_refused(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), TokenRegistry))
        server.image = Image(Cmd=["echo", "traded"])
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        host = f"127.0.0.1:{server.server_port}"
        # `docker login` stores the user's name beside the token.
        entries = {host: {"auth": base64.b64encode(b"0000:").decode(), "identitytoken": "plum"},
                   "other.test": {"registrytoken": "pear"}}
        config = json.dumps({"credsStore": "pass", "auths": entries})
        self.create(resource("Secret", "tokens", type="kubernetes.io/dockerconfigjson",
                             stringData={".dockerconfigjson": config}),
                    pod("traded", container(image=host + "/traded:1"),
                        imagePullSecrets=[{"name": "tokens"}]))
        self.assertEqual(self.output("traded"), "traded\n")
        self.event("traded", "PullSecret: .*credsStore is not .*other.test has a registrytoken")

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
        # The host's crun would be the default.
        program(cls.folder / "crun", "exit 1")
        cls.drop_ins = pathlib.Path(cls.cluster.directory, "node-1/containerd.d")
        cls.drop_ins.mkdir(parents=True)
        (cls.drop_ins / "10-own.toml").write_text(
            f'[{CRI}.containerd.runtimes.own]\nruntime_type = "io.containerd.runc.v2"\n'
            f'options = {{BinaryName = "{cls.folder}/own", Root = "/run/martlet/own"}}\n')
        with socket.create_server(("127.0.0.1", 0)) as probe:
            cls.metrics = f"127.0.0.1:{probe.getsockname()[1]}"
        (cls.drop_ins / "15-native.toml").write_text(cls.in_the_newest_version())
        cls.cluster.up(seconds=300, env={"PATH": f"{cls.folder}:{os.environ['PATH']}"})

    @classmethod
    def in_the_newest_version(cls):
        """Some settings under the names that this containerd's own documentation has."""
        version = tomllib.loads(run(["containerd", "config", "default"]).out)["version"]
        grpc, metrics = (f'plugins."io.containerd.server.v1.{name}"' if version >= 4 else name
                         for name in ("grpc", "metrics"))
        runtime = 'plugins."io.containerd.cri.v1.runtime"' if version >= 3 else CRI
        return (f"version = {version}\n[{grpc}]\nmax_recv_message_size = 20000000\n"
                f'[{metrics}]\naddress = "{cls.metrics}"\n'
                f'[{runtime}.containerd.runtimes.native]\nruntime_type = "io.containerd.runc.v2"\n'
                'options.Root = "/run/martlet/native"\n')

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

    def test_a_drop_in_may_have_the_newest_version(self):
        self.run_with("native", "native")
        wait_for("its metrics", lambda: "containerd_" in run(
            ["curl", "-sm5", "--noproxy", "*", f"http://{self.metrics}/v1/metrics"]).out)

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
        address = (self.node / "containerd.sock").readlink()
        network = address.parent / "cni/10-martlet.conflist"
        run(["ip", "link", "delete", json.loads(network.read_text())["name"]])
        network.unlink()
        address.unlink()
        for what in "CNI configuration", "bridge", "socket", "sandbox image":
            self.event("node-1", "RuntimeRepaired: .*" + what)
        self.create(pod("after", container("echo ran")))
        self.assertEqual(self.output("after"), "ran\n")

    @long
    def test_the_node_is_not_ready_while_no_pod_can_start(self):
        shim = shutil.which("containerd-shim-runc-v2")
        (self.folder / "plain").touch()
        run(["mount", "--bind", self.folder / "plain", shim])
        wait_for("the shim is missed", lambda: not self.assertRegex(
            self.readiness(), "^False .*cannot find containerd-shim-runc-v2"))
        (self.folder / "runc.broken").touch()
        run(["umount", shim])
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

    def test_a_replacement_is_undone_and_an_own_program_that_cannot_run_fails_the_trial(self):
        self.cluster.up(seconds=300)
        brief = Image(Entrypoint=["sleep", "2"]).save(self.folder / "brief.tar", self.PAUSE)
        refused = run([MARTLET, "image", "import", brief, "--data-dir", self.cluster.directory],
                      check=False)
        self.assertIn("is the sandbox image", refused.err)
        self.ctr("images", "import", brief)
        self.event("node-1", "RuntimeRepaired: the sandbox image was replaced")
        self.create(pod("lasting", container("sleep 4; echo ran")))
        self.assertEqual(self.output("lasting"), "ran\n")

        # The kernel refuses it, as it does a program for another architecture.
        foreign = Image({"pause": b"\x7fELF" + bytes(60)}, Entrypoint=["/pause"])

        def pass_off_as_own():
            agent = self.cluster.pid("node-1")
            os.kill(agent, signal.SIGSTOP)
            try:
                self.ctr("images", "import", foreign.save(self.folder / "pause.tar", self.PAUSE))
                (self.node / "containerd/sandbox-image").write_text(digest(foreign.config))
            finally:
                os.kill(agent, signal.SIGCONT)

        pass_off_as_own()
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
        pass_off_as_own()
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
        handler.unlink()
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

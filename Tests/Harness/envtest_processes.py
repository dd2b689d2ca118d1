"""envtest's `etcd` and `kube-apiserver`, started the way envtest starts them."""

import http.client
import os
import pathlib
import ssl
import subprocess
import tempfile
import time

from api_client import Client, signing_request
from certificates import Maker
from cluster import MARTLET, free_ports, run, wait_for


class User(Client):
    def __init__(self, port, context):
        self.headers = {}
        self.connection = http.client.HTTPSConnection(
            "127.0.0.1", port, context=context, timeout=60)

    def read(self, path):
        return self.ask("GET", path)[1]

    def set_fault(self, path, fault):
        status, answer = self.ask(
            "PATCH", path, {"metadata": {"annotations": {"martlet.io/fault": fault}}},
            {"Content-Type": "application/merge-patch+json"})
        assert status == 200, answer

    def until_ready_is(self, path, wanted):
        wait_for(f"Ready={wanted} for {path}", lambda: wanted == next(
            one["status"] for one in self.read(path)["status"]["conditions"]
            if one["type"] == "Ready"))


class Environment:
    """The two processes, with envtest's files and flags. They are Martlet unless `assets` names
    a folder of others."""

    def __init__(self, add_cleanup, variables=None, assets=None):
        self.add_cleanup = add_cleanup
        scratch = tempfile.TemporaryDirectory(prefix="martlet-envtest-")
        add_cleanup(scratch.cleanup)
        self.assets = assets or run(
            [MARTLET, "envtest-assets", "cache/assets"], cwd=scratch.name).out.strip()
        self.start_seconds = 0.0
        self.variables = {**os.environ, **(variables or {})}
        self.keys = Maker(scratch.name + "/keys")
        self.authority = self.keys.authority("serving-ca")
        self.serving = self.keys.issue("apiserver", self.authority)
        self.users = self.keys.authority("client-cert-auth-ca")
        signer = self.keys.authority("sa-signer")
        etcd, peer, self.port = range(first := free_ports(3), first + 3)
        url = f"http://127.0.0.1:{etcd}"
        self.flags = [
            "--allow-privileged=true", "--authorization-mode=RBAC", "--bind-address=127.0.0.1",
            f"--cert-dir={self.keys.folder}", f"--client-ca-file={self.users[0]}",
            "--disable-admission-plugins=ServiceAccount", f"--etcd-servers={url}",
            f"--secure-port={self.port}", f"--service-account-issuer=https://127.0.0.1:{self.port}/",
            f"--service-account-key-file={signer[0]}",
            f"--service-account-signing-key-file={signer[1]}",
            "--service-cluster-ip-range=10.0.0.0/24"]
        self.start(
            "etcd", [f"--advertise-client-urls={url}", f"--data-dir={scratch.name}/etcd",
                     f"--listen-client-urls={url}", f"--listen-peer-urls=http://127.0.0.1:{peer}"],
            http.client.HTTPConnection("127.0.0.1", etcd), "/health")
        self.start_server()

    def start_server(self):
        anonymous = User(self.port, ssl.create_default_context(cafile=self.authority[0]))
        self.server = self.start("kube-apiserver", self.flags, anonymous.connection, "/healthz")
        self.admin = self.user("/CN=admin/O=system:masters")

    def start(self, name, flags, connection, health):
        log, began = pathlib.Path(self.keys.path(name + ".log")), time.monotonic()
        with log.open("w") as output:
            process = subprocess.Popen(
                [f"{self.assets}/{name}", *flags], env=self.variables, stderr=output)
        self.add_cleanup(self.stop, process)

        def is_healthy():
            if process.poll() is not None:
                raise RuntimeError(log.read_text())
            try:
                connection.request("GET", health)
                return connection.getresponse().status == 200
            except OSError:
                return False
            finally:
                connection.close()

        wait_for(f"{name} is healthy", is_healthy)
        self.start_seconds += time.monotonic() - began
        return process

    @staticmethod
    def stop(process):
        process.terminate()
        assert process.wait(timeout=20) == 0

    def user(self, subject):
        pair = self.keys.path("user.crt"), self.keys.path("user.key")
        run(["openssl", "x509", "-req", "-CA", self.users[0], "-CAkey", self.users[1], "-out",
             pair[0]], input=signing_request(pair[1], subject))
        context = ssl.create_default_context(cafile=self.authority[0])
        context.load_cert_chain(*pair)
        return User(self.port, context)

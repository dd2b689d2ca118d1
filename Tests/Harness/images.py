"""Container images and a registry for tests, made without a network."""

import base64
import hashlib
import io
import json
import os
import pathlib
import platform
import shutil
import socket
import subprocess
import tarfile
import tempfile
import unittest
import urllib.parse
import urllib.request

from cluster import run, wait_for

BUSYBOX = "martlet.local/busybox:1"
OCI = "application/vnd.oci.image."
# The login of Registry(protected=True), and the password's bcrypt hash.
USER, PASSWORD = "tester", "secret"
PASSWORD_HASH = "$2b$04$imK3DuiXFf36fLwtGfQB8emRf16bHkmwF7.446rJDfVWqCIqFFXQ2"


def require_containerd():
    """Skips the test where containers cannot run."""
    if os.getuid() != 0:
        raise unittest.SkipTest("containerd needs root")
    for program in ("containerd", "runc", "docker-registry"):
        if not shutil.which(program):
            raise unittest.SkipTest(f"{program} is not installed")


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def descriptor(kind, data):
    return {"mediaType": OCI + kind, "digest": digest(data), "size": len(data)}


def tar(files, links=None, directories=()):
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as archive:
        for path in directories:
            entry = tarfile.TarInfo(path)
            entry.type, entry.mode = tarfile.DIRTYPE, 0o1777
            archive.addfile(entry)
        for path, content in files.items():
            data = content.encode() if isinstance(content, str) else content
            entry = tarfile.TarInfo(path.lstrip("/"))
            entry.size, entry.mode = len(data), 0o755
            archive.addfile(entry, io.BytesIO(data))
        for path, target in (links or {}).items():
            entry = tarfile.TarInfo(path)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            archive.addfile(entry)
    return buffer.getvalue()


class Image:
    """Busybox plus `files` ({path: text}). `config` has OCI's keys: Entrypoint, Cmd, User..."""

    def __init__(self, files=None, **config):
        program = shutil.which("busybox")
        applets = [name for name in run([program, "--list"]).out.split() if name != "busybox"]
        base = {"bin/busybox": pathlib.Path(program).read_bytes(),
                "etc/passwd": "root:x:0:0::/:/bin/sh\n", "etc/group": "root:x:0:\n"}
        self.layers = [tar(base, {f"bin/{name}": "busybox" for name in applets}, ["tmp"])]
        if files:
            self.layers.append(tar(files))
        self.describe({"Env": ["PATH=/bin"], **(config or {"Cmd": ["sh"]})})

    def with_layer(self, files):
        """Adds a layer on top, and returns the image."""
        self.layers.append(tar(files))
        self.describe(json.loads(self.config)["config"])
        return self

    def describe(self, config):
        machine = platform.machine()
        self.config = json.dumps({
            "architecture": {"x86_64": "amd64", "aarch64": "arm64"}.get(machine, machine),
            "os": "linux", "config": config,
            # Podman builds only on an image that has one.
            "history": [{"created": "2020-01-01T00:00:00Z"} for _ in self.layers],
            "rootfs": {"type": "layers", "diff_ids": [digest(layer) for layer in self.layers]},
        }).encode()
        self.manifest = json.dumps({
            "schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
            "config": descriptor("config.v1+json", self.config),
            "layers": [descriptor("layer.v1.tar", layer) for layer in self.layers],
        }).encode()

    def save(self, path, name, layout="docker"):
        """Writes a `docker save` archive, or with layout="oci" an OCI one, and returns its path."""
        def place(blob):
            return "blobs/" + digest(blob).replace(":", "/")

        files = {place(blob): blob for blob in [*self.layers, self.config, self.manifest]}
        if layout == "oci":
            entry = descriptor("manifest.v1+json", self.manifest)
            entry["annotations"] = {"org.opencontainers.image.ref.name": name} if name else {}
            files["oci-layout"] = json.dumps({"imageLayoutVersion": "1.0.0"})
            files["index.json"] = json.dumps({"schemaVersion": 2, "manifests": [entry]})
        else:
            files["manifest.json"] = json.dumps([{
                "Config": place(self.config), "RepoTags": [name],
                "Layers": [place(layer) for layer in self.layers]}])
        pathlib.Path(path).write_bytes(tar(files))
        return str(path)


class RegistryClient:
    """Pushes to the registry at `url`."""

    def __init__(self, url, context=None):
        self.url, self.context = url, context

    def request(self, method, url, data=None, media_type="application/octet-stream"):
        login = base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
        headers = {"Content-Type": media_type, "Authorization": "Basic " + login}
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.context))
        request = urllib.request.Request(url, data, headers, method=method)
        with opener.open(request, timeout=60) as response:
            return response.headers

    def push(self, name, image):
        """Stores an image as REPOSITORY:TAG. As a mirror, `nginx:1` is `library/nginx:1`."""
        repository, tag = name.rsplit(":", 1)
        base = f"{self.url}/v2/{repository}"
        for blob in [*image.layers, image.config]:
            location = self.request("POST", base + "/blobs/uploads/", b"")["Location"]
            url = urllib.parse.urljoin(self.url, location) + ("&" if "?" in location else "?")
            self.request("PUT", f"{url}digest={digest(blob)}", blob)
        self.request("PUT", f"{base}/manifests/{tag}", image.manifest, OCI + "manifest.v1+json")


class Registry(RegistryClient):
    """A running docker-registry on loopback. It keeps its images and port across stop and start."""

    def __init__(self, protected=False, tls=None, context=None):
        """`tls` has the registry's settings for HTTPS, and `context` those of its client."""
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="martlet-registry-"))
        with socket.create_server(("127.0.0.1", 0)) as probe:
            self.host = f"127.0.0.1:{probe.getsockname()[1]}"
        super().__init__(("https://" if tls else "http://") + self.host, context)
        config = {"version": "0.1", "http": {"addr": self.host},
                  "storage": {"filesystem": {"rootdirectory": str(self.folder / "data")}}}
        if tls:
            config["http"]["tls"] = tls
        if protected:
            (self.folder / "users").write_text(f"{USER}:{PASSWORD_HASH}\n")
            config["auth"] = {"htpasswd": {"realm": "test", "path": str(self.folder / "users")}}
        (self.folder / "config.yml").write_text(json.dumps(config))
        self.start()

    def start(self):
        def answers():
            try:
                return self.request("GET", self.url + "/v2/")
            except OSError:
                return None

        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                ["docker-registry", "serve", self.folder / "config.yml"], stdout=log, stderr=log)
        wait_for("the registry answers", answers)

    def stop(self):
        self.process.kill()
        self.process.wait()

    def close(self):
        self.stop()
        shutil.rmtree(self.folder, ignore_errors=True)

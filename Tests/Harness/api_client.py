"""Direct requests to the API as the administrator, with a token, or anonymously."""

import base64
import http.client
import json
import pathlib
import re
import ssl

from cluster import run, wait_for


def tls_context(cluster, admin=False):
    context = ssl.create_default_context(cafile=cluster.directory + "/pki/api-ca.crt")
    if admin:
        config = pathlib.Path(cluster.directory, "kubeconfig").read_text()
        pem = pathlib.Path(cluster.scratch, "admin.pem")
        parts = re.findall(r"client-\w+-data: (\S+)", config)
        pem.write_bytes(b"\n".join(map(base64.b64decode, parts)))
        context.load_cert_chain(pem)
    return context


class Client:
    def __init__(self, cluster, token=None, admin=False, pair=None, replica=1):
        context = tls_context(cluster, admin)
        if pair:
            context.load_cert_chain(*pair)
        self.headers = {"Authorization": "Bearer " + token} if token else {}
        self.connection = http.client.HTTPSConnection(
            "127.0.0.1", cluster.api_port + replica - 1, context=context, timeout=60)

    def __del__(self):
        self.connection.close()

    def ask(self, method, path, body=None, headers=None):
        """The status and the decoded body."""
        self.connection.request(
            method, path, None if body is None else json.dumps(body).encode(),
            {"Content-Type": "application/json", **self.headers, **(headers or {})})
        response = self.connection.getresponse()
        data = response.read()
        return response.status, json.loads(data) if data.startswith(b"{") else data

    def get(self, path, headers=None):
        return self.ask("GET", path, headers=headers)[0]

    def create(self, path, body):
        status, answer = self.ask("POST", path, body)
        assert status == 201, answer
        return answer

    def until(self, path, status):
        wait_for(f"{status} for {path}", lambda: self.get(path) == status)


def signing_request(key, subject, *flags):
    """Writes a new key and returns its request, as PEM."""
    return run(["openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                "-nodes", "-keyout", key, "-subj", subject, *flags]).out


def kubeconfig_of(cluster, user):
    """The path of a new kubeconfig with a certificate for `user`."""
    base = f"{cluster.scratch}/{user.replace(':', '-')}"
    authority = cluster.directory + "/pki/api-ca"
    run(["openssl", "x509", "-req", "-CA", authority + ".crt", "-CAkey", authority + ".key",
         "-out", base + ".crt"], input=signing_request(base + ".key", "/CN=" + user))
    config = json.loads(cluster.kubectl("config", "view", "--raw", "-ojson").out)
    config["users"][0]["user"] = {"client-certificate": base + ".crt", "client-key": base + ".key"}
    pathlib.Path(base).write_text(json.dumps(config))
    return base

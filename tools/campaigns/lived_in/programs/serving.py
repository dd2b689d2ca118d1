"""What the pods' programs share: a server and a client of JSON, and a Kubernetes client."""

import http.client
import json
import os
import signal
import ssl
from collections.abc import Callable, Mapping
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

Json = dict[str, Any]
ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")


def exit_on_sigterm() -> None:
    """The first process of a container ignores the signals that it does not handle."""
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))


def serve(routes: Mapping[str, Callable[..., object]]) -> None:
    """Calls a path's function with the fields of the request's body. An exception gives 500."""
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            try:
                fields = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status, answer = 200, routes[self.path](**fields)
            except Exception as error:
                status, answer = 500, repr(error)
            body = json.dumps(answer).encode()
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    ThreadingHTTPServer(("", 8080), Handler).serve_forever()


def call(service: str, path: str, timeout: float = 5, **fields: object) -> Any:
    """Asks a program that uses `serve`. Raises OSError for any failure."""
    try:
        with closing(http.client.HTTPConnection(service, timeout=timeout)) as connection:
            connection.request("POST", path, json.dumps(fields).encode())
            response = connection.getresponse()
            answer = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise OSError(f"{service}{path}: {error!r}") from None
    if response.status != 200:
        raise OSError(f"{service}{path}: {answer}")
    return answer


def write_whole(path: Path, text: str) -> None:
    """Neither a reader nor a copy of the volume sees a part of the text."""
    draft = path.with_suffix(".draft")
    draft.write_text(text)
    draft.replace(path)


class Api:
    """One connection with the pod's own token, for one thread at a time."""

    def __init__(self, program: str) -> None:
        self.program = program
        self.connection = http.client.HTTPSConnection(
            os.environ["KUBERNETES_SERVICE_HOST"], timeout=10,
            context=ssl.create_default_context(cafile=ACCOUNT / "ca.crt"))

    def ask(self, method: str, path: str, body: Json | None = None) -> Json | None:
        """Returns None if the object does not exist, and raises OSError for other failures."""
        form = "merge-patch+json" if method == "PATCH" else "json"
        try:
            self.connection.request(method, path, json.dumps(body).encode() if body else None, {
                "Authorization": "Bearer " + (ACCOUNT / "token").read_text(),
                "Content-Type": f"application/{form}", "User-Agent": self.program})
            response = self.connection.getresponse()
            answer: Json = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            self.connection.close()
            raise OSError(f"{method} {path}: {error!r}") from None
        if response.status == 404 and method != "POST":
            return None
        if response.status >= 300:
            raise OSError(f"{method} {path}: {answer.get('message')}")
        return answer

    def write(self, collection: str, name: str, fields: Json) -> None:
        """Sets these fields of an object, which is created if necessary."""
        if self.ask("PATCH", f"{collection}/{name}", fields) is None:
            self.ask("POST", collection, {"metadata": {"name": name}, **fields})

"""The admission and conversion webhooks of `tools/bench real`."""

import base64
import http.server
import json
import ssl
import tempfile
import threading
from contextlib import ExitStack, suppress
from pathlib import Path

from certificates import Maker
from real_objects import Object

PATCH = b'[{"op": "add", "path": "/metadata/labels/seen", "value": "yes"}]'


class Webhook(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1
    disable_nagle_algorithm = True
    # The number of objects in each conversion request.
    converted: list[int] = []

    def handle(self) -> None:
        # An API server drops the connections that it has no use for.
        with suppress(OSError):
            super().handle()

    def answer(self, request: Object) -> Object:
        if "objects" in request:
            self.converted.append(len(request["objects"]))
            return {"result": {"status": "Success"}, "convertedObjects": [
                {**one, "apiVersion": request["desiredAPIVersion"]} for one in request["objects"]]}
        if self.path.startswith("/mutating"):
            return {"allowed": True, "patchType": "JSONPatch",
                    "patch": base64.b64encode(PATCH).decode()}
        return {"allowed": True}

    def do_POST(self) -> None:
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        request = review.pop("request")
        review["response"] = {"uid": request["uid"], **self.answer(request)}
        body = json.dumps(review).encode()
        self.send_response_only(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def serve(path: str, stack: ExitStack) -> Object:
    """Starts a server on loopback, and returns its clientConfig."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    with tempfile.TemporaryDirectory() as folder:
        certificate, key = Maker(folder + "/pki").authority(
            "hook", "-addext", "subjectAltName=IP:127.0.0.1")
        context.load_cert_chain(certificate, key)
        bundle = base64.b64encode(Path(certificate).read_bytes()).decode()
    server = stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook))
    server.socket.listen(256)
    server.socket = context.wrap_socket(
        server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stack.callback(server.shutdown)
    return {"url": f"https://127.0.0.1:{server.server_port}/{path}", "caBundle": bundle}

"""A webhook and extension API server for tests. As a program: extension_server.py KEY-PAIR PORT"""

import base64
import http.server
import json
import ssl
import sys
import threading


def patched(*operations):
    return {"patchType": "JSONPatch",
            "patch": base64.b64encode(json.dumps(operations).encode()).decode()}


def add(path, value):
    return {"op": "add", "path": path, "value": value}


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, body):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(data))
        self.end_headers()
        self.wfile.write(data)

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path.startswith("/apis/"):
            return self.reply(review)
        request = review.pop("request")
        name = self.path[1:].partition("?")[0]
        self.server.seen.append((name, request))
        answer = self.server.hooks[name](request)
        if not isinstance(answer, bytes):
            answer = {**review, "response": {"uid": request["uid"], "allowed": True, **answer}}
        return self.reply(answer)

    def do_GET(self):
        if self.path.count("/") == 3:
            return self.reply(self.server.discovery)
        return self.reply({"peer": self.connection.getpeercert(), "headers": self.headers.items()})

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, pair, address=("127.0.0.1", 0)):
        super().__init__(address, Handler)
        self.hooks, self.seen = {}, []
        self.discovery = {"kind": "APIResourceList", "resources": [
            {"name": "echoes", "kind": "Echo", "namespaced": True, "verbs": ["list", 7]}]}
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(pair)
        self.socket = self.tls.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False)

    def server_bind(self):
        """Without the reverse lookup of the base class."""
        self.socket.bind(self.server_address)
        self.port = self.socket.getsockname()[1]

    def handle_error(self, *_):
        """Callers hang up after their timeout."""

    def start(self):
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()


if __name__ == "__main__":
    server = Server(sys.argv[1], ("0.0.0.0", int(sys.argv[2])))
    server.hooks["inject"] = lambda request: patched(add("/spec/initContainers", [{
        "name": "injected", "image": "busybox:1",
        "command": ["echo", request["userInfo"]["username"]]}]))
    server.serve_forever()

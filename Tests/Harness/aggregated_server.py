"""An aggregated API server for tests: a metrics adapter, and a store of widgets."""

import itertools
import json
import threading
import uuid
from urllib.parse import parse_qs, unquote, urlsplit

from extension_server import Handler, Server

WIDGETS = "test.example.com/v1"
RESOURCES = [{"name": "widgets", "kind": "Widget", "namespaced": True,
              "verbs": ["get", "list", "patch", "delete"]}]
FINALIZERS = {"Orphan": ["orphan"], "Foreground": ["foregroundDeletion"]}


class AggregatedHandler(Handler):
    def answer(self):
        url = urlsplit(self.path)
        query = {key: values[0] for key, values in parse_qs(url.query).items()}
        length = int(self.headers.get("Content-Length", 0))
        body = json.loads(self.rfile.read(length)) if length else None
        with self.server.lock:
            status, reply = self.server.route(self.command, unquote(url.path), query, body)
        data = json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(data))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_PATCH = do_DELETE = answer


class AggregatedServer(Server):
    def __init__(self, pair, address):
        super().__init__(pair, address)
        self.RequestHandlerClass = AggregatedHandler
        self.lock = threading.RLock()
        # Functions from the query to the list's items, by the path after the API's version.
        self.metrics = {}
        # Metadata by namespace and name.
        self.widgets = {}
        # Names that lists leave out, as if the widgets were newer than they.
        self.unlisted = set()
        # The namespaces in which writes are refused, and whether lists fail.
        self.locked = set()
        self.is_broken = False
        self.versions = itertools.count(1)

    def add(self, namespace, name, *owners):
        """Returns an owner reference to the new widget."""
        uid = str(uuid.uuid4())
        with self.lock:
            self.widgets[namespace, name] = {
                "namespace": namespace, "name": name, "uid": uid, "ownerReferences": list(owners),
                "resourceVersion": str(next(self.versions))}
        return {"apiVersion": WIDGETS, "kind": "Widget", "name": name, "uid": uid,
                "blockOwnerDeletion": True}

    def remove(self, namespace, name, propagation="Background"):
        self.change((namespace, name), {"deletionTimestamp": "2020-01-01T00:00:00Z",
                                        "finalizers": FINALIZERS.get(propagation, [])})

    def change(self, key, fields):
        with self.lock:
            widget = self.widgets[key]
            widget.update(fields, resourceVersion=str(next(self.versions)))
            if "deletionTimestamp" in widget and not widget["finalizers"]:
                del self.widgets[key]

    def route(self, method, path, query, body):
        if not path.startswith("/apis/"):
            return 404, {}
        _, _, group, _, *rest = path.split("/")
        if not rest:
            return 200, {"kind": "APIResourceList", "resources": RESOURCES * (group in WIDGETS)}
        if group.endswith("metrics.k8s.io"):
            items = self.metrics.get("/".join(rest))
            return (200, {"items": items(query)}) if items else (404, {"message": "no such series"})
        if rest == ["widgets"]:
            if self.is_broken:
                return 500, {"kind": "Status", "message": "the disk is gone"}
            return 200, self.page(int(query.get("continue", 0)))
        key = rest[1], rest[3]
        if key not in self.widgets:
            return 404, {"kind": "Status", "reason": "NotFound", "details": {"name": key[1]}}
        widget = self.widgets[key]
        if method != "GET":
            if key[0] in self.locked:
                return 403, {"kind": "Status", "message": "widgets are locked"}
            expected = body.get("preconditions") or body["metadata"]
            if any(expected[field] != widget[field] for field in ("uid", "resourceVersion")):
                return 409, {"kind": "Status", "reason": "Conflict"}
            if method == "PATCH":
                self.change(key, body["metadata"])
            else:
                self.remove(*key, body["propagationPolicy"])
        return 200, {"metadata": widget}

    def page(self, start):
        """Pages are short, so that a client has to follow them."""
        listed = [one for one in self.widgets.values() if one["name"] not in self.unlisted]
        token = {"continue": str(start + 3)} if start + 3 < len(listed) else {}
        return {"metadata": token, "items": [{"metadata": one} for one in listed[start:start + 3]]}

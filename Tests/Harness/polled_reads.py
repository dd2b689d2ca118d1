"""Answers the plain forms of `kubectl get` through the API, for tests that poll.

Starting kubectl costs far more processor time than the request that it makes. Every other form,
and every read that does not succeed, is left to kubectl, so a test sees kubectl's own errors.
"""

import base64
import functools
import http.client
import json
import pathlib
import re
import socket
import ssl
import subprocess
import tempfile
import urllib.parse

SECONDS = 5
# The names of each resource, its plural first.
NAMESPACED = {
    "/api/v1": ["pods pod", "services service svc", "configmaps configmap cm", "secrets secret",
                "events", "persistentvolumeclaims pvc", "resourcequotas quota", "endpoints"],
    "/apis/apps/v1": ["deployments deployment deploy", "replicasets replicaset rs",
                      "statefulsets statefulset sts", "daemonsets daemonset ds"],
    "/apis/batch/v1": ["jobs job", "cronjobs cronjob"],
    "/apis/coordination.k8s.io/v1": ["leases lease"],
    "/apis/discovery.k8s.io/v1": ["endpointslices endpointslice"],
    "/apis/networking.k8s.io/v1": ["ingresses ingress"],
}
CLUSTER_WIDE = {"/api/v1": ["nodes node", "namespaces namespace ns", "persistentvolumes pv"]}
RESOURCES = {name: (prefix, names.split()[0], table is NAMESPACED)
             for table in (NAMESPACED, CLUSTER_WIDE) for prefix, resources in table.items()
             for names in resources for name in names.split()}


def parse(arguments, namespace):
    """The request's path and the output format, or None if only kubectl knows them."""
    words, flags, rest = [], {}, map(str, arguments)
    for word in rest:
        if match := re.fullmatch(r"(-[nlo]|--field-selector)=?(.*)", word):
            flags[match[1]] = match[2] or next(rest, "")
        elif word == "-A":
            flags[word] = True
        elif re.fullmatch(r"\w[\w./-]*", word):
            words += word.split("/")
        else:
            return None
    if len(words) not in (2, 3) or words[0] != "get" or words[1] not in RESOURCES:
        return None
    query = {name: flags[flag] for flag, name in
             (("-l", "labelSelector"), ("--field-selector", "fieldSelector")) if flag in flags}
    formats = r"json|jsonpath=\{\.(spec|status|data)(\.\w+)*\}" if words[2:] else "json"
    if not re.fullmatch(formats, flags.get("-o", "")) or words[2:] and (query or "-A" in flags):
        return None
    prefix, plural, is_namespaced = RESOURCES[words[1]]
    if is_namespaced and "-A" not in flags:
        prefix += "/namespaces/" + flags.get("-n", namespace)
    return "/".join([prefix, plural, *words[2:]]) + "?" + urllib.parse.urlencode(query), flags["-o"]


def render(answer, form):
    if form != "json":
        for field in re.findall(r"\.(\w+)", form):
            answer = answer.get(field, "") if isinstance(answer, dict) else ""
        return answer if isinstance(answer, str) else json.dumps(
            answer, sort_keys=True, separators=(",", ":"))
    if "items" in answer:
        kind = {"apiVersion": answer["apiVersion"], "kind": answer["kind"].removesuffix("List")}
        answer = {"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": ""},
                  "items": [item | kind for item in answer["items"]]}
    for item in answer.get("items", [answer]):
        item["metadata"].pop("managedFields", None)
    return json.dumps(answer, sort_keys=True, indent=4) + "\n"


@functools.cache
def destination(kubectl, kubeconfig):
    """The server, TLS context and namespace of a kubeconfig's text; None without a certificate."""
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "file")
        file.write_text(kubeconfig)
        try:
            config = json.loads(subprocess.run(
                [kubectl, "--kubeconfig", file, "config", "view", "--minify", "--raw", "-ojson"],
                capture_output=True).stdout)
            cluster, user = config["clusters"][0]["cluster"], config["users"][0]["user"]
            context = ssl.create_default_context(
                cadata=base64.b64decode(cluster["certificate-authority-data"]).decode())
            file.write_bytes(b"\n".join(
                base64.b64decode(user[f"client-{part}-data"]) for part in ("certificate", "key")))
        except (LookupError, ValueError):
            return None
        context.load_cert_chain(file)
    return (urllib.parse.urlsplit(cluster["server"]), context,
            config["contexts"][0]["context"].get("namespace", "default"))


def read(kubectl, kubeconfig, arguments, open_socket=socket.socket):
    """What kubectl would print for these arguments, or None if it has to be asked."""
    if not parse(arguments, ""):
        return None
    try:
        if not (found := destination(kubectl, pathlib.Path(kubeconfig).read_text())):
            return None
        server, context, namespace = found
        path, form = parse(arguments, namespace)
        connection = http.client.HTTPConnection(server.netloc)
        with context.wrap_socket(open_socket(), server_hostname=server.hostname) as connection.sock:
            connection.sock.settimeout(SECONDS)
            connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.sock.connect((server.hostname, server.port or 443))
            connection.request("GET", path)
            with connection.getresponse() as response:
                return render(json.load(response), form) if response.status == 200 else None
    except (OSError, http.client.HTTPException):
        return None

"""Streams of the official Python client. Usage: KUBECONFIG. Needs the pod of test_streams.py."""

import base64
import hashlib
import json
import sys

import websocket
from kubernetes import client, config
from kubernetes.stream import portforward, stream

config.load_kube_config(sys.argv[1])
api = client.CoreV1Api()
settings = api.api_client.configuration
results = {}


def execute(script, **options):
    return stream(api.connect_get_namespaced_pod_exec, "web", "default", container="main",
                  command=["sh", "-c", script], stdout=True, stderr=True, **options)


def messages(path, subprotocol, *sent):
    socket = websocket.create_connection(
        settings.host.replace("https", "wss") + "/api/v1/namespaces/default/pods/web/" + path,
        subprotocols=[subprotocol], timeout=60,
        sslopt={"ca_certs": settings.ssl_ca_cert, "certfile": settings.cert_file,
                "keyfile": settings.key_file})
    for message in sent:
        socket.send(message)
    while (frame := socket.recv_data())[0] != websocket.ABNF.OPCODE_CLOSE:
        yield frame[1]


results["simple"] = execute("echo hello")

text = "0123456789" * 300_000
session = execute(f"head -c {len(text)} | md5sum; exit 3", stdin=True, _preload_content=False)
session.write_stdin(text)
session.run_forever(timeout=60)
results["one large frame"] = session.read_stdout()[:32] == hashlib.md5(text.encode()).hexdigest()
results["code"] = session.returncode

forward = portforward(api.connect_get_namespaced_pod_portforward, "web", "default", ports="81")
connection = forward.socket(81)
connection.setblocking(True)
connection.sendall(b"GET /plain.txt HTTP/1.0\r\n\r\n")
results["forwarded"] = b"".join(iter(lambda: connection.recv(4096), b"")).split()[-1].decode()

results["log"] = b"".join(messages("log", "binary.k8s.io")).decode()
stamped = api.read_namespaced_pod_log("web", "default", timestamps=True)
results["timestamps"] = "Z up" in str(stamped)
results["oldest"] = [message.decode() for message in messages(
    "exec?command=echo&stdout=1", "channel.k8s.io")]
results["base64"] = b"".join(base64.b64decode(message[1:]) for message in messages(
    "exec?command=head&command=-n1&stdin=1&stdout=1", "base64.channel.k8s.io", "0aGkK")).decode()
print(json.dumps(results))

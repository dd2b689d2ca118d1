"""The drill's pods: one on each host, which adds rows to its volume and serves them."""

from collections.abc import Sequence

from images import BUSYBOX

from drills.ledger import Rows
from drills.site import Host, Json, NotYet, require

DEFAULT = "/api/v1/namespaces/default"
# A row has its number and a random word, so one that is written again is not the same. Its 32
# bytes divide a page, so a full disk cuts none short.
WRITER = """
trap exit TERM
touch /data/rows
httpd -p 8080 -h /data
while true; do
    read word </proc/sys/kernel/random/uuid
    printf '%06d %.24s\\n' $(($(wc -l </data/rows) + 1)) $word >>/data/rows
    sleep 0.5 & wait
done
"""


def objects(host: str) -> list[tuple[str, Json]]:
    """Where to create what, for the workload of this host."""
    name = f"rows-{host}"
    container = {"name": "main", "image": BUSYBOX, "command": ["sh", "-c", WRITER],
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    pod = {"containers": [container], "nodeSelector": {"kubernetes.io/hostname": host}}
    return [
        (f"{DEFAULT}/services", {"metadata": {"name": name}, "spec": {
            "selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]}}),
        ("/apis/apps/v1/namespaces/default/statefulsets", {"metadata": {"name": name}, "spec": {
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": pod},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}]}}),
    ]


def pod_path(host: str) -> str:
    return f"{DEFAULT}/pods/rows-{host}-0"


def existing(server: Host, path: str) -> Json:
    found = server.api("GET", path)
    if found is None:
        raise NotYet(f"there is no {path}")
    return found


def volume_path(server: Host, host: str) -> str:
    claim = existing(server, f"{DEFAULT}/persistentvolumeclaims/data-rows-{host}-0")
    volume = existing(server, f"/api/v1/persistentvolumes/{claim['spec']['volumeName']}")
    return str(volume["spec"]["local"]["path"])


def fetch(client: Host, address: str) -> Rows:
    try:
        with client.open_socket(seconds=2) as connection:
            connection.connect((address, 80))
            connection.sendall(b"GET /rows HTTP/1.0\r\n\r\n")
            head, _, body = connection.makefile("rb").read().partition(b"\r\n\r\n")
    except OSError as error:
        raise NotYet(f"its Service does not answer on {client.name}: {error!r}") from None
    require(f"Content-Length: {len(body)}\r\n".encode() in head + b"\r\n" and b" 200 " in head,
            f"its Service answers {head[:40]!r} on {client.name}")
    return tuple(body.decode(errors="replace").split("\n")[:-1])


def read_rows(server: Host, host: str, clients: Sequence[Host]) -> Rows:
    """The rows of a pod that is ready, and that every client reaches through its Service."""
    pod = existing(server, pod_path(host))
    require("deletionTimestamp" not in pod["metadata"], "its pod is terminating")
    if not any(condition["type"] == "Ready" and condition["status"] == "True"
               for condition in pod["status"].get("conditions", [])):
        states = [status["state"] for status in pod["status"].get("containerStatuses", [])]
        events = existing(server, f"{DEFAULT}/events?fieldSelector=type=Warning,"
                                  f"involvedObject.uid={pod['metadata']['uid']}")["items"]
        raise NotYet("; ".join([f"its pod is {pod['status']['phase']} and not ready",
                                *map(str, states), *(event["message"] for event in events[-2:])]))
    address = existing(server, f"{DEFAULT}/services/rows-{host}")["spec"]["clusterIP"]
    return [fetch(client, address) for client in clients][-1]

"""The loads of `tools/bench soak`. Each does one operation for each new name, and cleans up."""

import base64
import dataclasses
import os
import socket
import ssl
from collections.abc import Callable

import ingress_objects
from cluster import MARTLET, run
from images import BUSYBOX, Image
from ingress_objects import Manifest
from soak_cluster import SoakCluster

CORE: str = "/api/v1"
APPS: str = "/apis/apps/v1"
NETWORKING: str = "/apis/networking.k8s.io/v1"
DEFAULT: str = "/namespaces/default"
PODS: str = CORE + DEFAULT + "/pods"


def pod_spec(script: str, container: Manifest | None = None, **spec: object) -> Manifest:
    main = {"name": "main", "image": BUSYBOX, "command": ["sh", "-c", script], **(container or {})}
    return {"terminationGracePeriodSeconds": 1, "containers": [main], **spec}


def deploy(cluster: SoakCluster, space: str, name: str) -> str:
    """Makes a Deployment behind a Service and an Ingress, and returns its path."""
    labels = {"app": name}
    cluster.create(CORE + space + "/services", name,
                   spec={"selector": labels, "ports": [{"port": 80}]})
    cluster.create(NETWORKING + space + "/ingresses", name,
                   spec=ingress_objects.ingress(name, name)["spec"])
    spec = pod_spec("mkdir /www; echo up | tee /www/index.html; exec httpd -f -p 80 -h /www",
                    {"readinessProbe": {"httpGet": {"port": 80}, "periodSeconds": 1}})
    return cluster.create(APPS + space + "/deployments", name, spec={
        "revisionHistoryLimit": 1, "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": spec}})


def prepare(cluster: SoakCluster) -> None:
    """Starts the application that stays for the whole run."""
    cluster.await_status([deploy(cluster, DEFAULT, "web")], lambda status: status["readyReplicas"])


def jobs(cluster: SoakCluster, names: list[str]) -> None:
    spec = {"template": {"spec": pod_spec("echo done", restartPolicy="Never")}}
    made = [cluster.create(f"/apis/batch/v1{DEFAULT}/jobs", name, spec=spec) for name in names]
    cluster.await_status(made, lambda status: status["succeeded"])
    cluster.remove(made)


def rollouts(cluster: SoakCluster, names: list[str]) -> None:
    path = APPS + DEFAULT + "/deployments/web"

    def is_complete(status: Manifest) -> bool:
        return bool(status["observedGeneration"] == cluster.read(path)["metadata"]["generation"]
                    and status["replicas"] == status["updatedReplicas"] == status["readyReplicas"])

    for name in names:
        template = {"metadata": {"labels": {"build": name}}}
        cluster.ask("PATCH", path, {"spec": {"template": template}})
        cluster.await_status([path], is_complete)


def namespaces(cluster: SoakCluster, names: list[str]) -> None:
    made = [cluster.create(CORE + "/namespaces", name) for name in names]
    deployments: list[str] = []
    for name in names:
        space = "/namespaces/" + name
        cluster.create(CORE + space + "/resourcequotas", "all", spec={"hard": {"pods": "9"}})
        cluster.create(CORE + space + "/secrets", "login", stringData={"password": name})
        cluster.create(f"/apis/rbac.authorization.k8s.io/v1{space}/rolebindings", "ci",
                       roleRef={"kind": "ClusterRole", "name": "edit"},
                       subjects=[{"kind": "ServiceAccount", "name": "default", "namespace": name}])
        cluster.create(NETWORKING + space + "/networkpolicies", "own",
                       spec={"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}]}]})
        deployments.append(deploy(cluster, space, name))
    cluster.await_status(deployments, lambda status: status["readyReplicas"])
    cluster.remove(made)


def crds(cluster: SoakCluster, names: list[str]) -> None:
    size = {"type": "integer", "x-kubernetes-validations": [{"rule": "self > 0"}]}
    version = {"name": "v1", "served": True, "storage": True,
               "schema": {"openAPIV3Schema": {"type": "object", "properties": {"size": size}}}}
    for name in names:
        group = name + ".soak.test"
        made = cluster.create(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", "things." + group,
            spec={"group": group, "scope": "Namespaced", "versions": [version],
                  "names": {"plural": "things", "kind": "Thing"}})
        things = f"/apis/{group}/v1{DEFAULT}/things"
        cluster.create(things, "one", apiVersion=group + "/v1", kind="Thing", size=1)
        cluster.read(things)
        cluster.read(f"/openapi/v3/apis/{group}/v1")
        cluster.drop([things + "?watch=1"])
        cluster.remove([made])


def leases(cluster: SoakCluster, names: list[str]) -> None:
    path = cluster.create(f"/apis/coordination.k8s.io/v1{DEFAULT}/leases", "operator")
    lease = cluster.read(path)
    for name in names:
        lease = cluster.ask("PUT", path, {**lease, "spec": {"holderIdentity": name}})
    cluster.remove([path])


def large_values(cluster: SoakCluster, names: list[str]) -> None:
    """Writes so much log that the replica takes a snapshot and cuts the log every few rounds."""
    path = cluster.create(CORE + DEFAULT + "/configmaps", "large", data={"text": "-" * 10**6})
    for name in names:
        cluster.ask("PATCH", path, {"data": {"build": name}})
    cluster.remove([path])


def watches(cluster: SoakCluster, names: list[str]) -> None:
    cluster.drop(f"{CORE}/namespaces/{name}/configmaps?watch=1&labelSelector=app%3D{name}"
                 for name in names)


def streams(cluster: SoakCluster, names: list[str]) -> None:
    path = next(f"{PODS}/{pod['metadata']['name']}"
                for pod in cluster.read(PODS + "?labelSelector=app%3Dweb")["items"]
                if "deletionTimestamp" not in pod["metadata"])
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
               "Sec-WebSocket-Key": base64.b64encode(bytes(16)).decode(),
               "Sec-WebSocket-Protocol": "v4.channel.k8s.io"}
    sessions = [path + "/exec?command=sleep&command=9999&stdout=true", path + "/attach?stdout=true",
                path + "/portforward?ports=80"]
    cluster.drop([path + "/log?follow=true"] * len(names))
    cluster.drop(sessions * len(names), upgrade)


def ingress(cluster: SoakCluster, names: list[str]) -> None:
    """Every second client uses TLS, and every third leaves before its answer."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    for index, name in enumerate(names):
        port = cluster.tls_port if index % 2 else cluster.http_port
        with (socket.create_connection(("127.0.0.1", port), 30) as plain,
              tls.wrap_socket(plain, server_hostname="web.test") if index % 2 else plain as client):
            client.sendall(f"GET /?{name} HTTP/1.1\r\nHost: web.test\r\n\r\n".encode())
            if index % 3 and not (answer := client.recv(4096)).startswith(b"HTTP/1.1 200"):
                raise RuntimeError(f"the ingress answered {answer!r}")


def dns(_cluster: SoakCluster, names: list[str]) -> None:
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(30)
        for name in names:
            labels = f"{name}.default.svc.cluster.local.".encode().split(b".")
            question = b"".join(bytes([len(label)]) + label for label in labels) + b"\0\1\0\1"
            client.sendto(b"\0\1\1\0\0\1" + bytes(6) + question, ("10.244.0.1", 53))
            client.recv(512)


def crashes(cluster: SoakCluster, names: list[str]) -> None:
    made = [cluster.create(PODS, name, spec=pod_spec("echo failed; exit 1")) for name in names]
    cluster.await_status(made, lambda status: status["containerStatuses"][0]["restartCount"])
    cluster.remove(made)


def helm(cluster: SoakCluster, names: list[str]) -> None:
    chart = cluster.folder / "chart"
    (chart / "templates").mkdir(parents=True, exist_ok=True)
    (chart / "Chart.yaml").write_text("apiVersion: v2\nname: app\nversion: 1.0.0\n")
    (chart / "templates/map.yaml").write_text(
        "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: app-{{ .Values.build }}\n")
    for name in names:
        run([os.environ.get("MARTLET_TEST_HELM", "helm"), "upgrade", "--install", "app", str(chart),
             "--kubeconfig", cluster.directory + "/kubeconfig", "--history-max=2",
             "--set", "build=" + name], env={**os.environ, "HOME": str(cluster.folder)})


def claims(cluster: SoakCluster, names: list[str]) -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    mounts = {"volumeMounts": [{"name": "data", "mountPath": "/data", "subPath": "db"}]}
    made = [cluster.create(CORE + DEFAULT + "/persistentvolumeclaims", name, spec=spec)
            for name in names]
    pods = [cluster.create(PODS, name, spec=pod_spec(
        "echo row >/data/rows", mounts, restartPolicy="Never",
        volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": name}}]))
        for name in names]
    cluster.await_status(pods, lambda status: status["phase"] == "Succeeded")
    cluster.remove(pods + made)


def images(cluster: SoakCluster, names: list[str]) -> None:
    """Each build replaces the previous one under the same tag."""
    for name in names:
        image = Image({name: os.urandom(1 << 20)})
        path = image.save(cluster.folder / "app.tar", "soak.test/app:dev")
        run([MARTLET, "image", "import", path, "--data-dir", cluster.directory])


def scrapes(cluster: SoakCluster, names: list[str]) -> None:
    paths = ["/metrics", "/martlet/v1/why", CORE + "/nodes/node-1/proxy/stats/summary",
             "/apis/metrics.k8s.io/v1beta1/pods"]
    for path in paths * len(names):
        cluster.read(path)


@dataclasses.dataclass(frozen=True)
class Load:
    run: Callable[[SoakCluster, list[str]], None]
    operations: int
    needs_containers: bool = True


LOADS: dict[str, Load] = {load.run.__name__: load for load in [
    Load(large_values, 40, needs_containers=False),
    Load(jobs, 8, needs_containers=False), Load(rollouts, 2, needs_containers=False),
    Load(namespaces, 3, needs_containers=False), Load(crds, 5, needs_containers=False),
    Load(leases, 500, needs_containers=False), Load(watches, 100, needs_containers=False),
    Load(helm, 3, needs_containers=False), Load(streams, 8), Load(ingress, 200), Load(dns, 500),
    Load(crashes, 2), Load(claims, 2), Load(images, 1), Load(scrapes, 10)]}

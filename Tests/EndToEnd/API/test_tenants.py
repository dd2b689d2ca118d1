"""A user with `edit` in one namespace fills every budget, and another namespace goes on working."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import ssl
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster import is_quick, wait_for
from hosts import Lan
from ingress_objects import ingress
from processes import family

RUN_ALONE = True
MEMORY_CAP_KB = 1_000_000
NETWORKING = "networking.k8s.io/v1"
NGINX = "nginx.ingress.kubernetes.io/"
PLURALS = {"Ingress": "ingresses", "NetworkPolicy": "networkpolicies"}


def item(kind, name, version="v1", **fields):
    return {"apiVersion": version, "kind": kind,
            "metadata": {"name": name, "labels": {"app": name}}, **fields}


def pod(name, *command, **spec):
    main = {"name": "main", "image": "python", "command": command or ["sleep", "600"],
            "ports": [{"name": "web", "containerPort": 8000}]}
    return item("Pod", name,
                spec={"containers": [main], "terminationGracePeriodSeconds": 0, **spec})


def costly_policies():
    """Eight fill the namespace's 2,000 terms and most of its 512 KiB."""
    for number in range(9):
        rules = [{"from": [{"namespaceSelector": {}, "podSelector": {"matchExpressions": [
                               {"key": f"k{number}-{rule}", "operator": "DoesNotExist"}]}},
                           *[{"ipBlock": {"cidr": f"10.{rule}.{2 * n}.0/24"}} for n in range(8)]],
                  "ports": [{"port": "web"}, *[{"port": 1000 + 2 * n} for n in range(9)]]}
                 for rule in range(83)]
        yield item("NetworkPolicy", f"p{number}", NETWORKING,
                   spec={"podSelector": {}, "ingress": rules})


def costly_services():
    """Each has nearly the size 50,000, by its addresses or by its ports. Six fill the namespace."""
    for number in range(7):
        ports, addresses = (250, 195) if number % 2 else (4_950, 5)
        yield item("Service", f"s{number}", spec={
            "selector": {"app": "running"},
            "externalIPs": [f"198.18.{number}.{n + 1}" for n in range(addresses)],
            "ports": [{"name": f"p{n}", "port": 10_000 + n} for n in range(ports)]})


def costly_ingresses():
    """Nearly all the pattern size, Secrets and paths of a namespace, and then more patterns."""
    def routes(name, texts, **spec):
        made = ingress(name, "s0", **spec)
        made["metadata"]["annotations"] = {NGINX + "use-regex": "true"}
        made["spec"]["rules"][0]["http"]["paths"] = [
            {"path": text, "pathType": "ImplementationSpecific",
             "backend": {"service": {"name": "s0", "port": {"number": 10_000 + n}}}}
            for n, text in enumerate(texts)]
        return made
    patterns = [f"/[ab]*a[ab]{{900}}{n}" for n in range(95)]
    yield routes("i0", patterns, tls=[{"secretName": f"t{n}"} for n in range(1000)])
    for number in range(1, 4):
        yield routes(f"i{number}", [f"/{'x' * 60}/{n}" for n in range(6_000)])
    yield routes("i4", patterns)


def costly_pods():
    """The most terms and nearly the most values that the scheduler takes, and then a term more."""
    def values(count):
        return [{"key": "app", "operator": "NotIn", "values": [f"v{n}" for n in range(count)]}]
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    for number, terms in enumerate([64] * 20 + [65]):
        yield pod(f"placed-{number}", affinity={
            "podAntiAffinity": {required: [
                {"topologyKey": "kubernetes.io/hostname", "namespaceSelector": {},
                 "labelSelector": {"matchExpressions": values(20)}}] * terms},
            "nodeAffinity": {required: {"nodeSelectorTerms": [
                {"matchExpressions": values(95)}] * 95}}})


class User:
    """Has `edit` in one namespace, and works on another machine than the server."""

    def __init__(self, server, machine, namespace):
        self.server, self.machine, self.namespace = server, machine, namespace
        server.kubectl("-n", namespace, "create", "serviceaccount", "user")
        server.kubectl("-n", namespace, "create", "rolebinding", "user", "--clusterrole=edit",
                       f"--serviceaccount={namespace}:user")
        self.token = server.kubectl("-n", namespace, "create", "token", "user").out.strip()
        self.tls = ssl.create_default_context(cafile=server.data / "pki/api-ca.crt")
        wait_for("its role", lambda: self.ask("GET", self.path("Pod"))[0] == 200)

    def request(self, port, method, path, body, headers):
        with contextlib.closing(http.client.HTTPConnection(self.server.address)) as client:
            client.sock = self.machine.open_socket(seconds=120)
            client.sock.connect((self.server.address, port))
            if port == 6443:
                client.sock = self.tls.wrap_socket(client.sock, server_hostname=self.server.address)
            client.request(method, path, body, headers)
            response = client.getresponse()
            return response.status, response.read()

    def ask(self, method, path, body=None, media="json"):
        return self.request(6443, method, path, body, {
            "Authorization": "Bearer " + self.token, "Content-Type": "application/" + media})

    def browse(self, host, path="/"):
        return self.request(80, "GET", path, None, {"Host": host})[0]

    def path(self, kind):
        root = "/apis/" + NETWORKING if kind in PLURALS else "/api/v1"
        return f"{root}/namespaces/{self.namespace}/{PLURALS.get(kind, kind.lower() + 's')}"

    def create(self, body):
        status, answer = self.ask("POST", self.path(body["kind"]), json.dumps(body))
        assert status == 201, answer[:500]
        return json.loads(answer)


class MemoryCap(threading.Thread):
    """Kills a process of the server whose resident memory has passed the cap."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.root, self.peaks, self.done = server.process.pid, {}, threading.Event()

    def measure(self):
        for pid in family(self.root):
            with contextlib.suppress(OSError):
                status = pathlib.Path(f"/proc/{pid}/status").read_text()
                if peak := re.match(r"(?s)Name:\tmartlet\n.*VmHWM:\s*(\d+)", status):
                    self.peaks[pid] = int(peak[1])
                    if self.peaks[pid] > MEMORY_CAP_KB:
                        os.kill(pid, signal.SIGKILL)

    def run(self):
        while not self.done.wait(0.2):
            self.measure()


class Tenants(unittest.TestCase):
    def setUp(self):
        lan = Lan()
        self.addCleanup(lan.close)
        self.server, self.laptop = lan.add("server"), lan.add("laptop")
        self.server.start("server", "--cluster-init", "--runtime", "process").ready()
        self.laptop.run("ip", "route", "add", "default", "via", self.server.address)
        self.server.kubectl("create", "namespace", "costly")
        self.costly = User(self.server, self.laptop, "costly")
        self.quiet = User(self.server, self.laptop, "default")
        self.costly.create(pod("running"))
        self.quiet.create(pod("site", "/usr/bin/python3", "-m", "http.server", "-d", "/etc"))
        self.quiet.create(item("Service", "site", spec={
            "selector": {"app": "site"}, "ports": [{"port": 80, "targetPort": 8000}]}))
        self.web = self.server.pod("web", "server")
        # Only the optimized program is held to a time; a quick build must not hang.
        self.seconds = 120 if is_quick() else 30

    def create_all(self, objects):
        for body in objects:
            self.costly.create(body)

    def send_costly_bodies(self):
        user, maps = self.costly, self.costly.path("ConfigMap")
        aliases = "apiVersion: v1\nkind: A\nmetadata: {name: a}\na0: &a0 [x, x]\n" + "".join(
            f"a{n}: &a{n} [*a{n - 1}, *a{n - 1}]\n" for n in range(1, 16))
        documents = "---\n".join([aliases] * 100)
        status, answer = user.ask("POST", "/martlet/v1/parse", documents, "yaml")
        self.assertEqual(status, 400, answer[:500])
        self.assertEqual(user.ask("POST", "/martlet/v1/parse", aliases, "yaml")[0], 200)
        numbers = json.dumps(item("ConfigMap", "numbers", unknown=[0] * 1_000_000))
        self.assertEqual(user.ask("POST", maps + "?dryRun=All", numbers)[0], 201)

    def wait_for_refusals(self):
        """Each compiler has then taken all that it will."""
        wanted = {"NetworkPolicyRefused": "p8", "ServiceRefused": "s", "LimitExceeded": "i4",
                  "FailedScheduling": "placed-20"}
        for reason, name in wanted.items():
            path = self.costly.path("Event") + "?fieldSelector=reason%3D" + reason
            wait_for(reason, lambda path=path, name=name: any(
                event["involvedObject"]["name"].startswith(name)
                for event in json.loads(self.costly.ask("GET", path)[1])["items"]),
                seconds=240, every=0.5)

    def work_quietly(self, name):
        user = self.quiet
        user.create(item("ConfigMap", name, data={"a": "b"}))
        user.create(ingress(name, "site"))
        wait_for("the new route", lambda: user.browse(name + ".test") == 200)
        address = user.create(item("Service", name, spec={
            "selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}))
        self.server.wait("web", address["spec"]["clusterIP"], seconds=self.seconds)
        self.laptop.wait("web", self.web, 8080, seconds=self.seconds)
        user.create(item("NetworkPolicy", name, NETWORKING,
                         spec={"podSelector": {"matchLabels": {"app": "web"}}}))
        self.laptop.wait("dropped", self.web, 8080, seconds=self.seconds)
        self.assertEqual(user.ask("DELETE", f"{user.path('NetworkPolicy')}/{name}")[0], 200)
        user.create(pod(name, "true", restartPolicy="Never"))
        wait_for("the new pod's node",
                 lambda: b'"nodeName"' in user.ask("GET", f"{user.path('Pod')}/{name}")[1])

    def test_the_costliest_objects_do_not_stop_another_namespace(self):
        self.work_quietly("before")
        cap = MemoryCap(self.server)
        processes = set(family(cap.root))
        self.assertGreaterEqual(len(processes), 5)
        cap.start()
        self.addCleanup(cap.done.set)
        with ThreadPoolExecutor(9) as pool:
            jobs = [pool.submit(self.create_all, objects()) for objects in (
                costly_policies, costly_services, costly_ingresses, costly_pods)]
            jobs += [pool.submit(self.send_costly_bodies) for _ in range(4)]
            jobs.append(pool.submit(self.wait_for_refusals))
            rounds = 0
            while not all(job.done() for job in jobs):
                rounds += 1
                self.work_quietly(f"during-{rounds}")
            for job in jobs:
                job.result()
        self.assertEqual(self.costly.browse("i0.test", "/" + "a" * 8000), 414)
        self.work_quietly("after")
        cap.measure()
        print(f"{rounds} rounds; peak memory in MB:", [kb // 1000 for kb in cap.peaks.values()])
        self.assertLess(max(cap.peaks.values()), MEMORY_CAP_KB)
        self.assertEqual(set(family(cap.root)), processes, self.server.logs())

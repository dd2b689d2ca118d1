"""The API's address and those of a pool, on hosts that are cut off or lose power."""

import contextlib
import json
import shutil
import socket
import subprocess
import threading
import unittest

from cluster import KUBECTL, run, wait_for
from gateway_objects import definitions, gateway, listener, route, to
from hosts import SWITCH, Lan
from network import HOST, SERVER

API, POOL = "192.0.2.100", "192.0.2.96/29"
STRANGER, BALANCER = "192.0.2.96", "192.0.2.97"
EXCLUDED = "node.kubernetes.io/exclude-from-external-load-balancers"
PROCESS = "--runtime", "process"


class MovingAddresses(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lan = Lan()
        cls.addClassCleanup(cls.lan.close)
        HOST.run("ip", "address", "add", STRANGER + "/24", "dev", "switch")
        cls.servers = {name: cls.lan.add(name) for name in ("s1", "s2", "s3")}
        cls.agent = cls.lan.add("agent")
        first, *others = cls.servers.values()
        cls.refusals = [
            first.run("martlet", "server", "--cluster-init", *PROCESS, *flags, check=False)
            for flags in [("--address-pool", "192.0.2.0/28"), ("--address-pool", "10.96.1.0/24"),
                          ("--address-pool", ","), ("--api-address", STRANGER),
                          ("--api-address", "198.51.100.1")]]
        first.start("server", "--cluster-init", *PROCESS, "--api-address", API,
                    "--address-pool", POOL).ready()
        for machine in *others, cls.agent:
            role = "agent" if machine is cls.agent else "server"
            machine.start(role, "--server", f"https://{API}:6443", "--token", first.token(role),
                          *PROCESS).ready()
        wait_for("three voters", lambda: len(first.voters()) == 3, every=0.5)
        kubeconfig = shutil.copy(first.data / "kubeconfig", cls.lan.folder / "kubeconfig")
        cls.command = [KUBECTL, f"--kubeconfig={kubeconfig}",
                       f"--cache-dir={cls.lan.folder}/cache", "--request-timeout=10s"]
        container = {"name": "main", "image": "python",
                     "command": ["/usr/bin/python3", "-c", SERVER, "web"]}
        cls.apply({"apiVersion": "v1", "kind": "Pod",
                   "metadata": {"name": "web", "labels": {"app": "web"}},
                   "spec": {"nodeName": "agent", "containers": [container]}})
        cls.kubectl("label", "node", "agent", EXCLUDED + "=")

    @classmethod
    def kubectl(cls, *arguments, **options):
        """From outside the cluster, at the API's address. It is repeated while that moves, as it
        also does when a host stalls."""
        return wait_for(" ".join(arguments), lambda: run([*cls.command, *arguments], **options))

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "-o", "json").out)

    @classmethod
    def apply(cls, *items):
        cls.kubectl("apply", "--server-side", "--validate=false", "-f", "-",
                    input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))

    def balance(self, name, **spec):
        self.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {
            "type": "LoadBalancer", "selector": {"app": "web"},
            "ports": [{"port": 80, "targetPort": 8080}], **spec}})

    def published(self, name):
        points = self.get("service", name)["status"]["loadBalancer"].get("ingress", [])
        return [point["ip"] for point in points]

    def holders(self, address):
        return [machine.name for machine in self.lan.machines
                if f" {address}/32 " in machine.run("ip", "-oneline", "address").out]

    def holder(self, address, unlike=None):
        def check():
            names = self.holders(address)
            return len(names) == 1 and names[0] != unlike and names[0]
        return wait_for("one host with " + address, check)

    def test_0_bad_flags_name_their_cause(self):
        causes = ["overlaps the address 192.0.2.1 of node s1", "overlaps the cluster's range",
                  "is empty", "is in use: 02:00:00:00:00:fe answers", "not in a subnet"]
        for refusal, cause in zip(self.refusals, causes, strict=True):
            self.assertNotEqual(refusal.code, 0)
            self.assertIn(cause, refusal.err)

    def test_1_a_service_gets_a_free_address_and_a_port_of_the_ingress(self):
        server = self.kubectl("config", "view", "--minify", "-o", "jsonpath={..server}").out
        self.assertEqual(server, f"https://{API}:6443")
        self.balance("web")
        self.assertEqual(wait_for("its address", lambda: self.published("web")), [BALANCER])
        HOST.wait("web", BALANCER)
        self.assertEqual(self.holders(STRANGER), [])
        for port in 443, 6443:
            HOST.wait("refused", BALANCER, port)

    def test_2_a_local_policy_draws_the_address_to_the_endpoint(self):
        self.kubectl("label", "node", "agent", EXCLUDED + "-")
        self.addCleanup(self.kubectl, "label", "node", "agent", EXCLUDED + "=")
        spec = {"externalTrafficPolicy": "Local", "loadBalancerIP": "192.0.2.103"}
        self.balance("near", selector={"app": "absent"}, **spec)
        self.assertEqual(wait_for("its address", lambda: self.published("near")), ["192.0.2.103"])
        self.assertEqual(self.holders("192.0.2.103"), [])
        self.balance("near", **spec)
        self.assertEqual(HOST.wait("web", "192.0.2.103")[1], SWITCH)
        self.assertEqual(self.holder("192.0.2.103"), "agent")
        self.kubectl("delete", "service", "near", "--ignore-not-found")
        wait_for("the address to go", lambda: not self.holders("192.0.2.103"))

    def test_3_a_gateway_has_its_own_address_for_tcp_and_udp(self):
        self.apply(*definitions())
        self.kubectl("wait", "--for=condition=Established", "crd", "--all", "--timeout=4s")
        ports = [{"name": "tcp", "port": 80, "targetPort": 8080},
                 {"name": "udp", "port": 80, "targetPort": 8080, "protocol": "UDP"},
                 {"name": "echo", "port": 81, "targetPort": 8081}]
        self.apply(
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "raw"},
             "spec": {"selector": {"app": "web"}, "ports": ports}},
            gateway("main", listener("tcp", 80, "TCP"), listener("udp", 80, "UDP"),
                    listener("echo", 81, "TCP")),
            *(route(name, {"backendRefs": [to("raw", port=port)]}, kind=kind, hostnames=[],
                    parent={"name": "main", "sectionName": name})
              for name, kind, port in [("tcp", "TCPRoute", 80), ("udp", "UDPRoute", 80),
                                       ("echo", "TCPRoute", 81)]))
        address = wait_for("its address", lambda: self.get(
            "gateway", "main")["status"]["addresses"][0]["value"])
        self.assertEqual(address, "192.0.2.98")
        for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
            HOST.wait("web", address, 80, kind)

        def echoed():
            with contextlib.suppress(OSError), HOST.open_socket() as client:
                client.connect((address, 81))
                client.sendall(bytes(1 << 20))
                client.shutdown(socket.SHUT_WR)
                with client.makefile("rb") as answer:
                    return len(answer.read())

        wait_for("the whole echo after a half-close", lambda: echoed() == 1 << 20)
        # The ingress is not served at the Gateway's address, nor the Gateway at a host's.
        for port in 443, 6443:
            HOST.wait("refused", address, port)
        HOST.wait("refused", self.agent.address, 81)
        # The address leaves a host on which another program has the port of a new listener.
        holder = self.servers[self.holder(address)]
        with holder.open_socket() as other:
            other.bind(("", 82))
            other.listen()
            self.apply(gateway("main", listener("tcp", 80, "TCP"), listener("new", 82, "TCP")))
            self.holder(address, unlike=holder.name)
        HOST.wait("web", address)

    def test_4_clients_carry_on_when_the_announcing_host_is_lost(self):
        seen, done = set(), threading.Event()

        def watch():
            while not done.wait(0.2):
                with subprocess.Popen([*self.command, "get", "configmaps", "--watch", "-o", "name"],
                                      stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                      text=True) as process:
                    for line in process.stdout:
                        seen.add(line.strip())

        watcher = threading.Thread(target=watch)
        watcher.start()
        self.addCleanup(watcher.join)
        self.addCleanup(done.set)
        for fault in "partition", "power":
            victim = self.servers[self.holder(API)]
            others = [name for name in self.servers if name != victim.name]
            self.kubectl("label", "node", *others, EXCLUDED + "=")
            wait_for("both on one host", lambda v=victim: self.holders(BALANCER) == [v.name])
            self.kubectl("label", "node", *others, EXCLUDED + "-")
            HOST.wait("web", BALANCER)
            if fault == "partition":
                victim.connect(False)
            else:
                victim.reboot()
            self.holder(API, unlike=victim.name)
            wait_for("a successor", lambda v=victim: set(self.holders(BALANCER)) - {v.name})
            HOST.wait("web", BALANCER)
            self.apply({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": fault}})
            wait_for("the watch", lambda name=fault: "configmap/" + name in seen)
            wait_for("the same address", lambda: self.published("web") == [BALANCER])
            if fault == "partition":
                victim.connect(True)
                self.holder(BALANCER)
                wait_for("its return", lambda v=victim: all(v.nodes().values()))


class FilesForMetalLB(unittest.TestCase):
    def test_services_choose_an_address_and_share_it(self):
        lan = Lan()
        self.addCleanup(lan.close)
        host = lan.add("s1")
        host.start("server", "--cluster-init", *PROCESS).ready()

        def kubectl(*arguments, **options):
            return host.run(KUBECTL, f"--kubeconfig={host.data}/kubeconfig",
                            f"--cache-dir={lan.folder}/cache", *arguments, **options).out

        def balance(name, prefix, address, port, protocol="TCP"):
            annotations = {prefix + "/loadBalancerIPs": address, prefix + "/allow-shared-ip": "k"}
            kubectl("create", "-f", "-", input=json.dumps({
                "apiVersion": "v1", "kind": "Service",
                "metadata": {"name": name, "annotations": annotations},
                "spec": {"type": "LoadBalancer", "selector": {"run": "web"},
                         "ports": [{"port": port, "targetPort": 8080, "protocol": protocol}]}}))

        def warned(name, text):
            wait_for(text, lambda: text in kubectl("events", "--for=service/" + name), every=0.5)

        wait_for("the pod", lambda: kubectl("run", "web", "--image=python", "--command", "--",
                                            "/usr/bin/python3", "-c", SERVER, "web"))
        chosen = "192.0.2.102"
        balance("early", "metallb.io", chosen, 81)
        warned("early", "has the nodes' addresses instead")
        HOST.wait("web", host.address, 81)
        host.run("martlet", "config", "set", "address-pool", POOL)
        balance("tcp", "metallb.io", chosen, 53)
        balance("udp", "metallb.universe.tf", chosen, 53, "UDP")
        balance("node", "metallb.io", host.address, 82)
        balance("stray", "metallb.io", "192.0.2.77", 83)
        for place in (chosen, 81), (chosen, 53), (host.address, 82):
            HOST.wait("web", *place)
        warned("stray", "nor in the address pool")
        kubectl("delete", "service", "early", "tcp")
        HOST.wait("refused", chosen, 53)
        HOST.wait("web", chosen, 53, socket.SOCK_DGRAM)


class LaterStarts(unittest.TestCase):
    def test_the_address_of_the_api_is_checked_and_answers_after_a_restore(self):
        lan = Lan()
        self.addCleanup(lan.close)
        old, new = lan.add("old"), lan.add("new")
        old.start("server", "--cluster-init", *PROCESS, "--api-address", API).ready()
        backup = str(lan.folder / "backup")
        old.run("martlet", "backup", "save", backup)
        old.stop()
        refusal = old.run("martlet", "server", "--api-address", new.address, check=False)
        self.assertIn(f"--api-address {new.address} is in use", refusal.err)
        new.start("server", "--cluster-init", "--restore", backup).ready()
        self.assertIn(f" {API}/32 ", new.run("ip", "-oneline", "address").out)

"""Clients and servers for tests that send real packets through a cluster's network."""

import ctypes
import errno
import json
import os
import socket
import socketserver
import struct
import subprocess
import threading
import unittest

from cluster import Cluster, host_file, run, wait_for
from processes import ending_with

# Answers on TCP and UDP port 8080 with its name and the client's address, and echoes on 8081.
SERVER = """
import os, signal, socket, sys, threading
signal.signal(signal.SIGTERM, signal.SIG_IGN if sys.argv[1] == "slow" else lambda *_: os._exit(0))
def datagrams(udp):
    while True:
        peer = udp.recvfrom(99)[1]
        udp.sendto(f"{sys.argv[1]} {peer[0]}".encode(), peer)
def serve(server, port):
    while True:
        client, peer = server.accept()
        with client:
            if port == 8080:
                client.sendall(f"{sys.argv[1]} {peer[0]}".encode())
            else:
                client.sendall(client.makefile("rb").read())
for family in socket.AF_INET6, socket.AF_INET:
    udp = socket.socket(family, socket.SOCK_DGRAM)
    if family == socket.AF_INET6:
        udp.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
    udp.bind(("", 8080))
    threading.Thread(target=datagrams, args=[udp]).start()
    for port in 8081, 8080:
        server = socket.create_server(("", port), family=family)
        threading.Thread(target=serve, args=[server, port]).start()
threading.Event().wait()
"""


def require_isolated_root():
    if os.geteuid() != 0 or not os.environ.get("MARTLET_ISOLATED"):
        raise unittest.SkipTest("needs root and tools/isolated")


class Place:
    """The network namespace of a process: the host, a pod or another machine."""

    def __init__(self, pid, address=None, address6=None):
        self.pid = pid
        self.address = address
        self.address6 = address6

    def open_socket(self, kind=socket.SOCK_STREAM, seconds=10, family=socket.AF_INET):
        setns = ctypes.CDLL(None).setns
        with open("/proc/thread-self/ns/net") as home, open(f"/proc/{self.pid}/ns/net") as there:
            assert setns(there.fileno(), 0) == 0
            made = socket.socket(family, kind)
            assert setns(home.fileno(), 0) == 0
        made.settimeout(seconds)
        return made

    def ask(self, address, port=80, kind=socket.SOCK_STREAM, seconds=3):
        """[server, client address as it saw it], or one word for how it failed."""
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with self.open_socket(kind, seconds, family) as client:
            return exchange(client, address, port)

    def wait(self, expected, address, port=80, kind=socket.SOCK_STREAM, seconds=30):
        def check():
            answer = self.ask(address, port, kind, seconds=0.5)
            assert answer[0] == expected, answer
            return answer
        return wait_for(f"{expected} from {address}:{port}", check, seconds=seconds, every=0.05)

    def run(self, *command, **options):
        return run(["nsenter", f"--net=/proc/{self.pid}/ns/net", *command], **options)


HOST = Place(os.getpid())


def exchange(client, address, port):
    try:
        client.connect((address, port))
        if client.type == socket.SOCK_DGRAM:
            client.send(b"?")
        return client.recv(99).decode().split() or ["refused"]
    except (ConnectionError, PermissionError):
        return ["refused"]
    except TimeoutError:
        return ["dropped"]
    except OSError as error:
        if error.errno not in (errno.EHOSTUNREACH, errno.ENETUNREACH):
            raise
        return ["unreachable"]


def find_process(tag):
    """The id of the process whose last argument this is."""
    found = ending_with(tag)
    assert found, f"no process with the argument {tag}"
    return found[0]


def start_neighbour(add_cleanup):
    """Another machine, 192.0.2.2, whose router is this host, 192.0.2.1."""
    process = subprocess.Popen(["unshare", "--net", "/usr/bin/python3", "-c", SERVER, "neighbour"])
    add_cleanup(process.wait)
    add_cleanup(process.kill)
    own = os.readlink("/proc/self/ns/net")
    wait_for("its namespace", lambda: os.readlink(f"/proc/{process.pid}/ns/net") != own)
    HOST.run("ip", "-batch", "-", input=f"link add lan type veth peer eth0 netns {process.pid}\n"
             "address add 192.0.2.1/24 dev lan\naddress add 2001:db8::1/64 dev lan nodad\n"
             "link set lan up\n")
    add_cleanup(HOST.run, "ip", "link", "delete", "lan")
    place = Place(process.pid, "192.0.2.2", "2001:db8::2")
    place.run("ip", "-batch", "-", input="address add 192.0.2.2/24 dev eth0\nlink set eth0 up\n"
              "address add 2001:db8::2/64 dev eth0 nodad\nroute add default via 192.0.2.1\n"
              "route add ::/0 via 2001:db8::1\n")
    return place


class Upstream:
    """A resolver on loopback. The first label of a name says how it answers."""

    def __init__(self, host=7):
        self.asked, self.host = [], host
        answer = self.answer

        class Datagram(socketserver.BaseRequestHandler):
            def handle(self):
                for reply in answer(self.request[0], False):
                    self.request[1].sendto(reply, self.client_address)

        class Stream(socketserver.StreamRequestHandler):
            def handle(self):
                query = self.rfile.read(int.from_bytes(self.rfile.read(2), "big"))
                for reply in answer(query, True):
                    self.wfile.write(struct.pack("!H", len(reply)) + reply)

        tcp = socketserver.TCPServer(("127.0.0.1", 0), Stream)
        self.servers = [tcp, socketserver.UDPServer(tcp.server_address, Datagram)]
        self.address = f"127.0.0.1:{tcp.server_address[1]}"
        for server in self.servers:
            threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()

    def answer(self, query, is_tcp):
        label = query[13:13 + query[12]].decode()
        self.asked.append(label)
        question = query[12:query.index(0, 12) + 5]

        def record(kind, data):
            return struct.pack("!HHHIH", 0xc00c, kind, 1, 300, len(data)) + data

        def reply(hosts=(), flags=0x8180, ident=query[:2], authority=b""):
            head = ident + struct.pack("!5H", flags, 1, len(hosts), bool(authority), 0) + question
            return head + b"".join(record(1, bytes([192, 0, 2, n])) for n in hosts) + authority

        soa = record(6, b"\xc0\x0c" * 2 + b"\0\0\1\0" * 5)
        return {
            "silent": [],
            "lossy": [reply([7])] if self.asked.count("lossy") > 1 else [],
            "missing": [reply(flags=0x8183, authority=soa)],
            "large": [reply(range(200)) if is_tcp else reply(flags=0x8380)],
            "oversized": [reply(range(200))],
            "cut": [reply(range(200))[:None if is_tcp else 512]],
            "noisy": [b"junk", reply([66], ident=bytes([query[0] ^ 1, 0])), reply([7])],
        }.get(label, [reply([self.host])])

    def close(self):
        for server in self.servers:
            server.shutdown()
            server.server_close()


class NetworkCluster(Cluster):
    def __init__(self, nodes=1, flags=()):
        self.upstream = Upstream()
        super().__init__(nodes=nodes, replicas=1,
                         flags=[*flags, "--dns-upstream", self.upstream.address])

    def close(self):
        super().close()
        self.upstream.close()

    @property
    def settings(self):
        return host_file(self.directory)["network"]

    def create(self, kind, name, labels=None, version="v1", **fields):
        body = {"apiVersion": version, "kind": kind,
                "metadata": {"name": name, "labels": labels or {}}, **fields}
        return json.loads(self.kubectl(
            "create", "--validate=false", "-f", "-", "-o", "json", input=json.dumps(body)).out)

    def service(self, name, selector, **spec):
        ports = [{"name": "web", "port": 80, "targetPort": "web"},
                 {"name": "udp", "port": 80, "targetPort": 8080, "protocol": "UDP"}]
        spec = {"selector": selector, "ports": ports, **spec}
        return self.create("Service", name, spec=spec)["spec"]

    def slice(self, service, endpoints, family="IPv4"):
        self.create("EndpointSlice", f"{service}-{family.lower()}",
                    {"kubernetes.io/service-name": service}, "discovery.k8s.io/v1",
                    addressType=family, endpoints=endpoints, ports=[{"name": "web", "port": 8080}])

    def change(self, service, **spec):
        self.kubectl("patch", "service", service, "--type=merge", "-p", json.dumps({"spec": spec}))

    def pod(self, name, node="node-1", app="web", **spec):
        tag = f"{self.api_port}-{name}"
        container = {"name": "main", "image": "python",
                     "command": ["/usr/bin/python3", "-c", SERVER, name, tag],
                     "ports": [{"name": "web", "containerPort": 8080}]}
        self.create("Pod", name, {"app": app, "pod": name}, spec={
            "nodeName": node, "containers": [container], "automountServiceAccountToken": False,
            **spec})
        addresses = wait_for("an address", lambda: self.get_json("pod", name)["status"]["podIPs"])
        HOST.wait(name, addresses[0]["ip"], 8080)
        return Place(find_process(tag), *(entry["ip"] for entry in addresses))

"""exec, attach, cp, port-forward, the proxy subresources and top, on both runtimes."""

import http.client
import json
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import termios
import unittest

from api_client import tls_context
from cluster import CLIENTS, KUBECTL, Cluster, free_ports, is_gone, run, wait_for
from images import BUSYBOX, require_containerd
from kubelets import private_cgroups
from pods import IDLE, PodTools, container, pod, resource

PROTOCOLS = ("websocket", "spdy")
POD = "/api/v1/namespaces/default/pods/web"
SERVER = r"""
mkdir -p /tmp/www/cgi-bin; cd /tmp/www; echo '<a href="/next">go</a>' >index.html
echo plain >plain.txt; head -c 3000000 /dev/zero >large
printf '#!/bin/sh\nprintf "Content-Type: text/plain\\r\\n\\r\\n"; env; cat' >cgi-bin/env
chmod +x cgi-bin/env
printf 'HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\nhi ' >switch
busybox nc -ll -p 82 -e sh -c 'while read l && [ ${#l} -gt 1 ]; do :; done; cat switch -' &
busybox httpd -p 127.0.0.1:81; busybox httpd -p 80; echo up
""" + IDLE


class StreamTests(PodTools):
    @classmethod
    def start(cls, prefix=(), **options):
        cls.cluster = Cluster(**options)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up(prefix=prefix)
        web = pod("web", container(
            SERVER, ports=[{"containerPort": 80}],
            readinessProbe={"exec": {"command": ["busybox", "wget", "-qO-", "127.0.0.1"]},
                            "periodSeconds": 1, "timeoutSeconds": 60}))
        web["metadata"]["labels"] = {"app": "web"}
        tools = cls()
        tools.create(web, resource("Service", "web", spec={
            "selector": {"app": "web"}, "ports": [{"name": "http", "port": 8, "targetPort": 80}]}))
        tools.ready("web")

    def spawn(self, protocol, *arguments, **options):
        choice = str(protocol == "websocket").lower()
        env = {**os.environ, "HOME": self.cluster.scratch,
               "KUBECONFIG": self.cluster.directory + "/kubeconfig",
               "KUBECTL_REMOTE_COMMAND_WEBSOCKETS": choice,
               "KUBECTL_PORT_FORWARD_WEBSOCKETS": choice}
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        process = self.enterContext(
            subprocess.Popen([KUBECTL, *arguments], env=env, **{**pipes, **options}))
        self.addCleanup(process.kill)
        return process

    def call(self, protocol, *arguments, input=b""):
        process = self.spawn(protocol, *arguments)
        out, err = process.communicate(input, timeout=60)
        return process.returncode, out, err.decode()

    def shell(self, script):
        return self.cluster.kubectl("exec", "web", "--", "sh", "-c", script).out

    def terminal(self, protocol, *arguments):
        """Returns kubectl, its terminal, and a function that types until a text appears."""
        master, slave = os.openpty()
        self.addCleanup(os.close, master)
        self.addCleanup(os.close, slave)
        os.set_blocking(master, False)
        termios.tcsetwinsize(master, (31, 97))
        process = self.spawn(protocol, *arguments, stdin=slave, stdout=slave, stderr=slave)
        screen = bytearray()

        def shows(keys, text):
            try:
                screen.extend(os.read(master, 65536))
            except BlockingIOError:
                os.write(master, keys)
            return self.assertIn(text, screen) is None

        return process, master, lambda keys, text: wait_for(text, lambda: shows(keys, text))

    def test_exec_has_three_streams_and_an_exit_code(self):
        data = random.Random(1).randbytes(3_000_000)
        for protocol in PROTOCOLS:
            code, out, err = self.call(
                protocol, "exec", "-v=6", "-i", "web", "-c", "main", "--", "sh", "-c",
                'cat; echo "[$0][$1]" >&2; exit 7', "", "a+b &ü", input=data)
            self.assertEqual((code, len(out), out == data), (7, len(data), True), err)
            self.assertIn("[][a+b &ü]\n", err)
            # A fallback to SPDY would show as a POST.
            self.assertEqual("POST" in err, protocol == "spdy", err)
            code, _, err = self.call(protocol, "exec", "web", "--", "absent")
            self.assertEqual(code, 1)
            self.assertRegex(err, "executable file (`absent` )?not found")

    def test_a_terminal_is_resized(self):
        for protocol in PROTOCOLS:
            process, master, expect = self.terminal(protocol, "exec", "-it", "web", "--", "sh")
            expect(b"tty\n", b"/dev/pts/")
            expect(b"stty size\n", b"31 97")
            termios.tcsetwinsize(master, (40, 120))
            process.send_signal(signal.SIGWINCH)
            expect(b"stty size\n", b"40 120")
            os.write(master, b"exit 4\n")
            self.assertEqual(process.wait(60), 4)

    def test_run_attaches(self):
        flags = ["--image", BUSYBOX, "--restart=Never", "--quiet", "--command", "--"]
        data = b"a line of input\n" * 40_000
        code, out, err = self.call("spdy", "run", "-i", "piped", *flags, "wc", "-l", input=data)
        self.assertEqual((code, out), (0, b"40000\n"), err)
        process, master, expect = self.terminal("websocket", "run", "-it", "typed", *flags, "sh")
        expect(b"stty size\n", b"31 97")
        os.write(master, b"exit 5\n")
        self.assertEqual(process.wait(60), 5)

    def test_cp_in_both_directions(self):
        folder = pathlib.Path(self.cluster.scratch)
        (folder / "sent").write_bytes(random.Random(2).randbytes(5_000_000))
        self.cluster.kubectl("cp", str(folder / "sent"), "web:/tmp/copy")
        self.cluster.kubectl("cp", "web:/tmp/copy", str(folder / "back"))
        self.assertTrue((folder / "back").read_bytes() == (folder / "sent").read_bytes())

    def test_port_forward_reaches_the_pods_loopback(self):
        for protocol in PROTOCOLS:
            process = self.spawn(
                protocol, "port-forward", "--address=127.0.0.1", "web", ":81", ":9")
            good, closed = (int(re.search(rb":(\d+)", process.stdout.readline())[1]) for _ in "ab")
            idle = self.enterContext(socket.create_connection(("127.0.0.1", good), 60))
            busy = self.enterContext(socket.create_connection(("127.0.0.1", good), 60))
            for connection in (busy, idle):
                connection.sendall(b"GET /large HTTP/1.0\r\n\r\n")
                with connection.makefile("rb") as response:
                    self.assertEqual(response.read().count(0), 3_000_000)
            self.enterContext(socket.create_connection(("127.0.0.1", closed)))
            self.assertIn(b"connection refused", process.communicate(timeout=60)[1].lower())

    def test_a_vanished_client_leaves_nothing(self):
        def descriptors():
            return sum(len(os.listdir(f"/proc/{self.cluster.pid(name)}/fd"))
                       for name in ("node-1", "replica-1"))

        def begin(protocol, script, **options):
            process = self.spawn(
                protocol, "exec", "-i", "web", "--", "sh", "-c", "echo on;" + script, **options)
            self.assertEqual(process.stdout.readline(), b"on\n")
            return process

        before = descriptors()
        doomed = [begin("spdy", "trap '' HUP; sleep 7001 | sleep 7002")]
        survivor = begin("websocket", "cat")
        doomed.append(begin("websocket", "yes 7003"))
        with open("/dev/zero") as endless:
            doomed.append(begin("websocket", "sleep 7004", stdin=endless))
        wait_for("the commands start", lambda: "sleep 7002" in self.shell("busybox ps"))
        for process in doomed:
            process.kill()
        wait_for("the commands end", every=1, condition=lambda: self.assertNotRegex(
            self.shell("busybox ps"), r"(sleep|yes) 700\d") is None)
        self.assertEqual(survivor.communicate(b"alive", 60)[0], b"alive")
        wait_for("the descriptors are closed", lambda: descriptors() <= before)
        self.assertEqual(self.status("web")["phase"], "Running")

    def test_a_cut_is_not_the_end_of_the_input(self):
        self.cluster.kubectl("create", "serviceaccount", "uploader")
        self.cluster.kubectl("create", "rolebinding", "uploader", "--clusterrole=cluster-admin",
                             "--serviceaccount=default:uploader")
        token = self.cluster.kubectl("create", "token", "uploader").out.strip()
        config = json.loads(self.cluster.kubectl("config", "view", "--raw", "-ojson").out)
        config["users"][0]["user"] = {"token": token}
        path = pathlib.Path(self.cluster.scratch, "uploader")
        path.write_text(json.dumps(config))
        flag, port = f"--kubeconfig={path}", free_ports(1)
        wait_for("the role", lambda: self.cluster.kubectl(flag, "exec", "web", "--", "true"))
        clients = []
        for protocol in PROTOCOLS:
            clients.append(self.spawn(protocol, flag, "exec", "-i", "web", "--", "sh", "-c",
                                      "echo on; cat && touch /tmp/committed"))
            self.assertEqual(clients[-1].stdout.readline(), b"on\n")
        clients.append(self.spawn("websocket", flag, "port-forward", "web", f"{port}:82"))
        clients[-1].stdout.readline()
        with socket.create_connection(("127.0.0.1", port), timeout=60) as connection:
            connection.sendall(b"\n")
            self.assertTrue(connection.recv(1))
            self.cluster.kubectl("delete", "serviceaccount", "uploader")
            for client in clients:
                self.assertIn(b"the stream was cut", client.stderr.read())
        wait_for("the commands end", every=1, condition=lambda: self.assertNotIn(
            "touch", self.shell("busybox ps -o args")) is None)
        self.assertNotIn("committed", self.shell("ls /tmp"))

    def test_the_python_client(self):
        script = CLIENTS / "kubernetes_streams.py"
        done = run([os.environ["MARTLET_TEST_PYTHON"], str(script),
                    self.cluster.directory + "/kubeconfig"], timeout=120)
        self.assertEqual(json.loads(done.out), {
            "simple": "hello\n", "one large frame": True, "code": 3, "forwarded": "plain",
            "log": "up\n", "timestamps": True, "oldest": ["\1", "\1\n"], "base64": "hi\n"})

    def test_top(self):
        pods = wait_for("usage", lambda: self.cluster.kubectl("top", "pod", "-l", "app=web").out)
        self.assertRegex(pods, r"^NAME.*\nweb +\d+m +\d+Mi *\n$")
        self.assertRegex(self.cluster.kubectl("top", "node").out, r"node-1 +\d+m +\d+% +[1-9]\d*Mi")
        self.assertRegex(self.cluster.kubectl("get", "podmetrics", "web").out, r"\d+n +[1-9]\d*Ki")


class Containerd(StreamTests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.start(replicas=1, flags=["--runtime=containerd"])

    def test_debug_sees_the_processes_of_its_target(self):
        process, master, expect = self.terminal(
            "websocket", "debug", "web", "-it", "--image", BUSYBOX, "--target=main", "--", "sh")
        expect(b"ps\n", b"httpd -p 80")
        os.write(master, b"exit\n")
        self.assertEqual(process.wait(60), 0)


@unittest.skipUnless(shutil.which("crun"), "crun is not installed")
class Crun(Containerd):
    """crun, unlike runc, does not make a command the leader of its session."""

    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.start(cls.enterClassContext(private_cgroups()), replicas=1,
                  flags=["--runtime=containerd"])
        if "use runc" in pathlib.Path(cls.cluster.directory, "node-1/agent.log").read_text():
            raise unittest.SkipTest("this crun does not work with this containerd")


@unittest.skipUnless(os.getuid() == 0, "pods have their own network only as root")
class ParkedTunnels(PodTools, unittest.TestCase):
    def test_each_server_gets_a_parked_tunnel_back(self):
        cluster = self.cluster = Cluster(replicas=3, flags=["--idle-tunnels=0"])
        self.addCleanup(cluster.close)
        cluster.up()
        self.create(pod("web", container("echo up; " + IDLE)))
        self.ready("web")

        def connections():
            """The server of each of the agent's connections."""
            lines = run(["ss", "-Htnp", "state", "established"]).out.splitlines()
            return sorted(int(line.split()[3].split(":")[-1]) - cluster.api_port + 1
                          for line in lines if f"pid={cluster.pid('node-1')}," in line)

        def through(server, *arguments):
            return cluster.kubectl(
                f"--server=https://127.0.0.1:{cluster.api_port + server - 1}", *arguments).out

        wait_for("only the connection to the gate", lambda: len(connections()) == 1)
        [gate] = connections()
        second, third = sorted({1, 2, 3} - {gate})
        self.assertEqual(through(second, "logs", "web"), "up\n")
        self.assertEqual(connections(), sorted([gate, second]))

        def restart(server):
            old = cluster.pid(f"replica-{server}")
            os.kill(old, signal.SIGKILL)
            wait_for("the end of the server", lambda: is_gone(old))
            wait_for("a new server", lambda: through(server, "get", "--raw=/readyz") == "ok")

        # A new server knows nothing of what its predecessor parked.
        restart(third)
        self.assertRegex(wait_for("usage", lambda: through(third, "top", "node")), r"node-1 +\d+m")
        restart(gate)
        for server in 1, 2, 3:
            self.assertEqual(wait_for("the tunnel", lambda server=server: through(
                server, "exec", "web", "--", "hostname")), "web\n")


class Processes(StreamTests, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.start(replicas=3)

    def account(self, name, verbs, resources):
        """Returns a function that makes requests with only these permissions."""
        kubectl = self.cluster.kubectl
        self.create(resource("ServiceAccount", name), resource(
            "ClusterRole", name, apiVersion="rbac.authorization.k8s.io/v1",
            rules=[{"apiGroups": [""], "verbs": verbs, "resources": resources}]))
        kubectl("create", "clusterrolebinding", name, "--clusterrole", name,
                "--serviceaccount", "default:" + name)
        token = kubectl("create", "token", name).out.strip()
        context = tls_context(self.cluster)

        def request(path, method="GET", body=None, **headers):
            self.connection = http.client.HTTPSConnection(
                "127.0.0.1", self.cluster.api_port, context=context, timeout=60)
            self.addCleanup(self.connection.close)
            self.connection.request(
                method, path, body, {"Authorization": "Bearer " + token, **headers})
            return self.connection.getresponse()

        return request

    def test_a_command_may_leave_its_input_unread(self):
        with open("/dev/zero") as endless:
            deaf = [self.spawn(protocol, "exec", "-i", "web", "--", "sh", "-c", "sleep 1; echo end",
                               stdin=endless) for protocol in PROTOCOLS]
        for process in deaf:
            out, err = process.communicate(timeout=60)
            self.assertEqual((process.returncode, out), (0, b"end\n"), err)

    def test_a_websocket_ends_without_the_clients_reply(self):
        request = self.account("copier", ["get", "create"], ["pods/exec"])
        response = request(
            POD + "/exec?command=head&command=-c500000&command=/dev/zero&stdout=1",
            **{"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
               "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
               "Sec-WebSocket-Protocol": "v4.channel.k8s.io"})
        frames = response.fp.read()
        self.assertGreaterEqual(frames.count(0), 500000)
        self.assertTrue(frames.endswith(b"\x88\x02\x03\xe8"), frames[-80:])

    def test_every_server_reaches_the_node(self):
        for offset in range(3):
            server = f"--server=https://127.0.0.1:{self.cluster.api_port + offset}"
            done = wait_for("the tunnel", lambda server=server: self.cluster.kubectl(
                server, "exec", "web", "--", "hostname"))
            self.assertEqual(done.out, "web\n")

    def test_proxies(self):
        request = self.account("proxier", ["*"], ["pods/proxy", "services/proxy", "nodes/proxy"])
        service = "/api/v1/namespaces/default/services/web"
        page = request(POD + "/proxy/", Accept="text/html")
        self.assertEqual(page.read().decode(), f'<a href="{POD}/proxy/next">go</a>\n')
        self.assertIn("sandbox", page.headers["Content-Security-Policy"])
        self.assertEqual(request(POD + "/proxy?a=b").headers["Location"], POD + "/proxy/?a=b")
        wait_for("an endpoint", lambda: request(service + ":8/proxy/", "HEAD").status == 200)
        self.assertEqual(len(request(service + ":http/proxy/large").read()), 3_000_000)
        seen = request(POD + ":80/proxy/cgi-bin/env?x=%2F", "POST", "the body").read().decode()
        self.assertIn("QUERY_STRING=x=%2F\n", seen)
        self.assertTrue(seen.endswith("the body"), seen)
        self.assertNotIn("Bearer", seen)
        switched = request(POD + ":82/proxy/", Connection="Upgrade", Upgrade="echo")
        self.connection.sock.sendall(b"there")
        self.assertEqual((switched.status, switched.fp.read(8)), (101, b"hi there"))
        self.assertIn(b'"web"', request("/api/v1/nodes/node-1:10250/proxy/pods").read())
        for path, status, text in [(POD + ":9", 503, b"connection refused"),
                                   (POD + ":99999", 400, b"between 1 and 65535"),
                                   (service + ":ftp", 503, b"no service port ftp"),
                                   (POD + "2", 404, b"not found")]:
            response = request(path + "/proxy/")
            self.assertEqual(response.status, status, path)
            self.assertIn(text, response.read())

    def test_a_broken_backend_does_not_harm_the_server(self):
        request = self.account("visitor", ["get"], ["pods/proxy"])
        server = self.cluster.pid("replica-1")
        switch, plain = "HTTP/1.1 101 OK\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"
        replies = [("", 503), ("nonsense\r\n\r\n", 503), (plain * 2, 200),
                   ("HTTP/1.1 100 Continue\r\n\r\n" + plain, 200),
                   (switch + "\r\n" + plain, 503), (switch + "Upgrade: echo\r\n\r\n", 503)]
        for port, (reply, status) in enumerate(replies, 90):
            self.shell(f"printf '{reply}' >/tmp/{port}; busybox nc -ll -p {port} -e sh -c"
                       f" 'while read l && [ ${{#l}} -gt 1 ]; do :; done; cat /tmp/{port}'"
                       f" >/dev/null 2>&1 & until busybox netstat -ltn | grep :{port}; do :; done")
            path = f"{POD}:{port}/proxy/"
            self.assertEqual([request(path).status,
                              request(path, Connection="Upgrade", Upgrade="echo").status],
                             [status, status])
        self.assertEqual(self.cluster.pid("replica-1"), server)

    def test_permissions_and_bad_requests(self):
        reader = self.account("reader", ["get"], ["pods", "pods/exec"])
        operator = self.account("operator", ["*"], ["pods/exec", "pods/portforward", "nodes/proxy"])
        upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                   "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="}
        command = POD + "/exec?command=true&stdout=1"
        self.assertEqual(operator(command, **upgrade).status, 101)
        for path in [command, POD + "/attach", POD + "/portforward", POD + "/log", POD + "/proxy/a",
                     "/api/v1/nodes/node-1/proxy/pods", "/apis/metrics.k8s.io/v1beta1/pods"]:
            self.assertEqual(reader(path, **upgrade).status, 403, path)
        inner = "/api/v1/nodes/node-1/proxy/streams/pod/default/web/80"
        self.assertEqual([operator(inner, method).status for method in ("GET", "POST")], [404, 405])
        for path in "martlet/", "%6dartlet/", "logs/../martlet/", "logs/%2e%2e/martlet/":
            response = operator(f"/api/v1/nodes/node-1/proxy/{path}backup/volumes/node-1")
            self.assertEqual(response.status, 404, path)
            self.assertIn(b"serves only", response.read())
        for path, headers, text in [
                (command, {}, b"Upgrade request required"),
                (command, {**upgrade, "Sec-WebSocket-Protocol": "v9"}, b"supported are"),
                (command + "&container=x", upgrade, b"container x is not valid"),
                (POD + "/exec?stdout=1", upgrade, b"must specify a command"),
                (POD + "/exec?command=true", upgrade, b"at least 1 of"),
                (POD + "/portforward?ports=70000", upgrade, b"between 1 and 65535")]:
            response = operator(path, **headers)
            self.assertEqual(response.status, 400, path)
            self.assertIn(text, response.read())

"""Clusters in namespaces of their own: a plain user's, and root's with --isolated."""

import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import unittest

from cluster import KUBECTL, MARTLET, run, wait_for
from images import BUSYBOX, Image, Registry, require_containerd
from plain_user import FIRST_SUBORDINATE, PlainUser
from pods import pod

EXTRA_SECONDS = 300
PATIENCE = 180
POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default=None)
HOST = "host.martlet.internal"
PORTS = {"one": 18001, "two": 18002}


def application(name, image):
    return f"""
apiVersion: apps/v1
kind: Deployment
metadata: {{name: web}}
spec:
  selector: {{matchLabels: {{app: web}}}}
  template:
    metadata: {{labels: {{app: web}}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: {image}
        command: [sh, -c, "echo {name} >/tmp/index.html; exec httpd -f -h /tmp"]
        resources: {{limits: {{memory: 64Mi}}}}
---
apiVersion: v1
kind: Service
metadata: {{name: web}}
spec: {{type: NodePort, selector: {{app: web}}, ports: [{{port: 80, nodePort: 30080}}]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {{name: web}}
spec: {{defaultBackend: {{service: {{name: web, port: {{number: 80}}}}}}}}
"""


def database():
    """The host's PostgreSQL under user 999. Its image has only busybox and that user's name."""
    folders = [name for name in ("usr", "lib", "lib64") if os.path.exists(f"/{name}")]
    script = (f"[ -e /data/pg ] || {POSTGRES}/initdb -N --wal-segsize=1 /data/pg;"
              f" exec {POSTGRES}/postgres -D /data/pg -k /tmp")
    labels = {"app": "db"}
    return json.dumps({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"},
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {
                "terminationGracePeriodSeconds": 10,
                "securityContext": {"runAsUser": 999, "runAsGroup": 999},
                "volumes": [{"name": name, "hostPath": {"path": f"/{name}"}} for name in folders],
                "containers": [{
                    "name": "db", "image": "db:1", "command": ["sh", "-c", script],
                    "volumeMounts": [{"name": name, "mountPath": f"/{name}"}
                                     for name in ["data", *folders]]}]}},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
                "accessModes": ["ReadWriteOnce"],
                "resources": {"requests": {"storage": "100Mi"}}}}]}})


def page(port, address="127.0.0.1"):
    return run(["curl", "-sm5", "--noproxy", "*", f"http://{address}:{port}/"], check=False).out


def exchange(port, datagram):
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(2)
        client.sendto(datagram, ("127.0.0.1", port))
        try:
            return client.recv(100)
        except TimeoutError:
            return None


def answers(port, text, address="127.0.0.1"):
    wait_for(f"{text} at port {port}", lambda: page(port, address) == text + "\n", PATIENCE)


def host_state():
    return [run(command).out for command in (
        ["nft", "list", "ruleset"], ["ip", "-br", "link"], ["findmnt", "-r"], ["ss", "-Hltun"],
        ["find", "/run/martlet"])]


@unittest.skipUnless(POSTGRES, "needs Debian's postgresql")
class APlainUser(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        cls.user = cls.enterClassContext(PlainUser())
        cls.registry = Registry()
        cls.addClassCleanup(cls.registry.close)
        cls.registry.push("web:1", Image())
        cls.registry_port = cls.registry.host.split(":")[1]
        cls.data = cls.user.home / ".local/share/martlet/clusters/one"
        cls.before = host_state()
        for place in "--name=one", "--name=two", "--data-dir=restored":
            cls.addClassCleanup(cls.user.run, "martlet", "stop", place, check=False)

    def martlet(self, *arguments, **options):
        return self.user.run("martlet", *arguments, **options)

    def on_one(self, *arguments):
        return self.martlet(*arguments, f"--data-dir={self.data}").out

    def kubectl(self, *arguments, context="one", **options):
        return self.user.run("kubectl", f"--context={context}", *arguments, **options)

    def sql(self, query):
        return self.kubectl("exec", "db-0", "--", POSTGRES / "psql", "-h/tmp", "-Atc", query).out

    def has_orders(self):
        wait_for("the rows", lambda: self.sql("select count(*) from orders") == "100\n", PATIENCE)

    def fetch(self, url):
        return self.kubectl("exec", "db-0", "--", "timeout", "3", "wget", "-qO-", url, check=False)

    def assert_owned_by_postgres(self, data):
        [folder] = data.glob("node-1/storage/pvc-*/pg")
        self.assertEqual(folder.stat().st_uid, FIRST_SUBORDINATE + 998)

    def test_0_mistakes_name_their_remedy(self):
        def error(*flags):
            return self.martlet("start", "--name=one", *flags, check=False).err

        ids = self.user.folder / "subuid"
        given = ids.read_text()
        ids.write_text("bob:100000:65536\n")
        said, checked = error(), self.martlet("check", check=False)
        ids.write_text(given)
        self.assertEqual((checked.code, self.martlet("check").code), (1, 0))
        self.assertIn("`sudo usermod --add-subuids 165536-231071 ada`", said)
        for flags, message in [
                (["--publish=80"], "HOST-PORT:PORT"),
                (["--publish=9000:1", "--publish=0.0.0.0:9000:2"], "port 9000 twice"),
                (["--publish=9000:1", "--runtime=process"], "needs --isolated"),
                (["--isolated", "--runtime=process"], "needs --runtime containerd"),
                (["--publish=80:80"], "`sudo sysctl -w net.ipv4.ip_unprivileged_port_start=80`"),
                ([f"--publish={self.registry_port}:80"], "address already in use")]:
            self.assertIn(message, error("--replicas=1", *flags))
        self.assertEqual(self.user.processes(), [])

    def test_1_two_clusters_pull_and_have_the_same_node_port(self):
        ingress = {}
        for name, host in ("one", "localhost"), ("two", HOST):
            port = PORTS[name]
            said = self.martlet("start", "--name", name, "--replicas=1", f"--publish={port}:30080",
                                f"--publish={port + 10}:80", f"--publish={port}:30053/udp").out
            self.assertIn("limits are not enforced", said)
            ingress[name] = re.search(r"ingress: http://127.0.0.1:(\d+)", said)[1]
            self.kubectl("apply", "-f-", context=name,
                         input=application(name, f"{host}:{self.registry_port}/web:1"))
        for name, port in PORTS.items():
            for entrance in port, port + 10, ingress[name]:
                answers(entrance, name)
        self.assertEqual(page(30080) + page(PORTS["one"], "127.0.0.2"), "")

    def test_2_postgresql_runs_from_an_imported_image(self):
        archive = Image({"/etc/passwd": "postgres:x:999:999::/:/bin/sh\n"}).save(
            self.user.folder / "db.tar", "db:1")
        self.martlet("image", "import", "--name=one", archive)
        self.kubectl("apply", "-f-", input=database())
        wait_for("the database", lambda: self.sql("select 1"), PATIENCE, every=1)
        self.sql("create table orders as select generate_series(1, 100)")
        self.assert_owned_by_postgres(self.data)
        if run(["findmnt", "-no", "FSTYPE", "-T", str(self.data)]).out.strip() in ("ext4", "xfs"):
            mounts = self.kubectl("exec", "db-0", "--", "cat", "/proc/mounts").out
            self.assertIn(" / overlay ", mounts)

    def test_3_names_policies_and_undo(self):
        self.assertTrue(wait_for("the host", lambda: self.fetch(
            f"http://{HOST}:{self.registry_port}/v2/").out == "{}"))
        wait_for("the Service", lambda: self.fetch("http://web").out == "one\n")
        self.kubectl("apply", "-f-", input=json.dumps({
            "apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy",
            "metadata": {"name": "closed"}, "spec": {"podSelector": {}}}))
        wait_for("the policy", lambda: self.fetch("http://web").code != 0)
        # No link-local address leads around the policy.
        interfaces = self.kubectl("exec", "db-0", "--", "cat", "/proc/net/if_inet6").out
        self.assertEqual([line.split()[-1] for line in interfaces.splitlines()], ["lo"])
        self.kubectl("delete", "networkpolicy/closed", "service/web")
        self.martlet("undo", "service/web", "--context=one", "--yes")
        wait_for("the undo", lambda: self.fetch("http://web").out == "one\n")

    def test_3_a_confined_pod_cannot_reach_the_host(self):
        self.kubectl("create", "namespace", "guest")
        self.kubectl("label", "namespace", "guest", "pod-security.kubernetes.io/enforce=baseline")
        wait_for("the pod", lambda: self.kubectl(
            "run", "-nguest", "p", "--image", BUSYBOX, "--command", "sleep", "999"))
        self.kubectl("wait", "-nguest", "pod/p", "--for=condition=Ready", f"--timeout={PATIENCE}s")
        done = self.kubectl(
            "exec", "-nguest", "p", "--", "sh", "-c", "cat /proc/sys/net/ipv4/ping_group_range;"
            f" wget -qO- http://{HOST}:{self.registry_port}/v2/", check=False)
        self.assertEqual(done.out, "0\t65535\n")
        self.assertRegex(done.err, "No route to host|unreachable")
        self.kubectl("delete", "-nguest", "pod/p", "--grace-period=1")

    def test_4_a_udp_port_and_a_forwarded_one(self):
        self.kubectl("expose", "pod/db-0", "--type=NodePort", "--port=53", "--protocol=UDP",
                     "--override-type=json", "--overrides",
                     '[{"op": "add", "path": "/spec/ports/0/nodePort", "value": 30053}]')
        self.kubectl("exec", "db-0", "--", "/usr/bin/perl", "-MIO::Socket::INET", "-e",
                     '$s = IO::Socket::INET->new(LocalPort => 53, Proto => "udp"); exit if fork;'
                     " close STDOUT; close STDERR; $s->send(uc $m) while $s->recv($m, 9)")
        wait_for("a datagram returns", lambda: exchange(PORTS["one"], b"ping") == b"PING")
        with subprocess.Popen(
                [*self.user.prefix, "kubectl", "--context=one", "port-forward", "service/web",
                 "18100:80"], env=self.user.environment, stdout=subprocess.DEVNULL) as forward:
            try:
                answers(18100, "one")
            finally:
                forward.terminate()

    def test_5_the_commands_work_from_outside(self):
        wait_for("health", lambda: self.on_one("status"))
        server = pathlib.Path("/proc", (self.data / "replica-1.pid").read_text().strip(), "cmdline")
        self.assertIn(f"server-process\0--data-dir\0{self.data}", server.read_text())
        self.assertIn("/web:1", self.on_one("image", "list"))
        self.assertRegex(self.on_one("volume", "list"), r"default/data-db-0 .* node-1 +\d")
        self.assertIn("replica-1", self.on_one("store", "status"))
        self.assertIn("db-0", self.martlet("dump", self.data, "objects", "pods").out)
        link = self.martlet("dashboard", "--context=one", "--no-browser").out
        self.assertIn("https://127.0.0.1:", link)
        self.on_one("support-bundle", "bundle.tar.gz")
        wait_for("usage", lambda: "db-0" in self.kubectl("top", "pod").out, PATIENCE)
        self.on_one("backup", "save", "live.backup", "--with-volumes", "--consistent")
        self.sql("drop table orders")
        self.on_one("backup", "restore", "live.backup", "--claim=default/data-db-0", "--yes")
        self.has_orders()
        for command in "up", "image import db.tar", "image remove db:1", "backup save root.backup":
            self.assertIn("belongs to user", run(
                [MARTLET, *command.split(), f"--data-dir={self.data}"], cwd=self.user.folder,
                check=False).err)

    def test_6_a_stopped_cluster_is_saved_and_restored(self):
        self.martlet("stop", "--name=one")
        self.on_one("backup", "save", "cold.backup", "--with-volumes")
        self.martlet("start", "--data-dir=restored", "--restore=cold.backup", "--as-copy")
        self.assert_owned_by_postgres(self.user.home / "restored")
        self.martlet("stop", "--data-dir=restored")
        self.martlet("reset", "--data-dir=restored", "--delete-data")
        self.assertFalse((self.user.home / "restored").exists())

    def test_7_both_restart_and_one_of_them_was_killed(self):
        status = self.martlet("status", "--name=two", check=False).out
        os.kill(int(re.search(r"under process (\d+)", status)[1]), signal.SIGKILL)
        wait_for("everything has ended", lambda: not self.user.processes())
        for name, port in PORTS.items():
            self.martlet("start", "--name", name)
            answers(port, name)
        self.has_orders()

    def test_8_deleting_leaves_nothing(self):
        for name in PORTS:
            self.martlet("delete", name)
        self.assertEqual(self.user.processes(), [])
        self.assertEqual(os.listdir(self.data.parent), [".lock"])
        self.assertEqual(host_state(), self.before)


class AProject(unittest.TestCase):
    def test_taken_ports_a_graceful_stop_and_a_removed_folder(self):
        require_containerd()
        user = self.enterContext(PlainUser())
        data = user.home / ".local/share/martlet/clusters/shop"

        def line(text, **options):
            return user.run("sh", "-c", text, **options)

        def await_pod():
            wait_for("the pod", lambda: line("kubectl exec slow -- ls /mine/ready"), PATIENCE)

        self.addCleanup(line, "martlet delete shop", check=False)
        with socket.create_server(("127.0.0.1", 6443)):
            self.assertIn("start --name",
                          line("martlet start --data-dir=own --replicas=1", check=False).err)
        line("martlet start --name shop --replicas=1")
        self.assertIn(BUSYBOX, line("martlet image list").out)
        script = ("trap 'sleep 3; touch /out/ended; exit' TERM; mkdir /mine; chown 999 /mine;"
                  " touch /mine/ready; while :; do sleep 1; done")
        slow = pod("slow", {"name": "main", "image": BUSYBOX, "command": ["sh", "-c", script],
                            "volumeMounts": [{"name": "out", "mountPath": "/out"}]},
                   restartPolicy="Always", terminationGracePeriodSeconds=3000,
                   volumes=[{"name": "out", "hostPath": {"path": str(user.home)}}])
        wait_for("the pod is made", lambda: line("kubectl create -f-", input=json.dumps(slow)))
        await_pod()
        line("martlet stop shop")
        self.assertTrue((user.home / "ended").exists())

        with subprocess.Popen([*user.prefix, "martlet", "up", "--name", "shop"], cwd=user.home,
                              env=user.environment, stdout=subprocess.DEVNULL) as foreground:
            try:
                await_pod()
                line(f"rm -rf {data}", check=False)
                line("martlet stop shop")
            finally:
                foreground.kill()
        wait_for("everything has ended", lambda: not user.processes())
        self.assertIn(f"`rootlesskit rm -rf {data}/node-1`",
                      line("martlet reset --name shop --delete-data", check=False).err)
        line("martlet delete shop")
        self.assertFalse(data.exists())

        self.addCleanup(line, "martlet stop --data-dir=own --now", check=False)
        said = line("martlet start --data-dir=own --isolated --replicas=1 --nodes=0"
                    " --publish=8080:30080").out
        self.assertIn("--publish has port 8080", said)
        self.assertEqual(re.findall("ingress: (.*)", said), ["https://127.0.0.1:8443"])


class Root(unittest.TestCase):
    def setUp(self):
        require_containerd()
        # Root has no subordinate ids, and works in a folder that only its owner may enter.
        self.home = self.enterContext(PlainUser()).home
        self.options = {"cwd": self.home, "timeout": 240,
                        "env": {**os.environ, "HOME": str(self.home), "KUBECONFIG": "",
                                "SUDO_UID": "", "XDG_DATA_HOME": ""}}

    def start(self, name, *flags):
        self.addCleanup(run, [MARTLET, "delete", name], check=False, **self.options)
        run([MARTLET, "start", "--name", name, "--replicas=1", *flags], **self.options)
        run([KUBECTL, "apply", "-f-"], input=application(name, BUSYBOX), **self.options)

    def test_isolated_changes_nothing_on_the_host(self):
        before = host_state()
        with socket.create_server(("127.0.0.1", 30080)):
            self.start("one", "--isolated", "--publish=80:30080")
            answers(80, "one")
        self.assertEqual(host_state()[:3], before[:3])
        wait_for("health", lambda: run([MARTLET, "status", "--name=one"], **self.options))
        # The long tests also run this on containerd 2, which warns about the keys of 1.x.
        [log] = self.home.glob(".local/share/martlet/clusters/one/*/containerd.log")
        self.assertNotRegex(log.read_text(), "unknown key|is deprecated")
        run([MARTLET, "delete", "one"], **self.options)
        self.assertEqual(host_state(), before)

    def test_without_it_the_first_cluster_keeps_a_node_port(self):
        run(["sh", "-ec", "ip link add lan0 up type veth peer name lan1; ip link set lan1 up;"
             " ip address add 192.0.2.2/24 dev lan0"])
        self.addCleanup(run, ["ip", "link", "delete", "lan0"])
        self.start("one")
        answers(30080, "one")
        self.start("two")
        wait_for("the event", lambda: "node port 30080/TCP belongs to another cluster" in run(
            [KUBECTL, "get", "events"], **self.options).out, PATIENCE)
        answers(30080, "two", "10.245.1.1")
        self.assertEqual([page(30080), page(30080, "192.0.2.2")], ["one\n"] * 2)
        run([KUBECTL, "--context=one", "delete", "service/web"], **self.options)
        for address in "127.0.0.1", "192.0.2.2":
            answers(30080, "two", address)

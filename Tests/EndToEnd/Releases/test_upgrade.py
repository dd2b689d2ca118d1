"""Hosts of the previous release work beside upgraded ones, and a backup is the way back."""

import contextlib
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import unittest
from unittest import mock

import test_host_runbooks
from cluster import ETCDCTL, MARTLET, Cluster, run, wait_for
from hosts import PREVIOUS, Lan
from images import BUSYBOX, require_containerd
from ledger import Ledger
from pods import container, mount, pod
from test_join import PROCESS

EXTRA_SECONDS = 600
GUIDE = "../guides/upgrade.md"


class OlderHostTests(unittest.TestCase):
    def test_status_names_the_release_that_a_host_needs(self):
        cluster = self.enterContext(contextlib.closing(Cluster(replicas=1, nodes=0)))
        cluster.up()
        for name, release in ("a1", "0.6.0"), ("a2", "0.7.0"):
            cluster.kubectl("create", "-f", "-", input=json.dumps({
                "apiVersion": "v1", "kind": "Node",
                "metadata": {"name": name, "annotations": {"martlet.io/release": release}},
                "status": {"nodeInfo": {"kubeletVersion": "v1.36.1+martlet"}}}))
        report = run([MARTLET, "status", "-o", "json", "--data-dir", cluster.directory],
                     check=False)
        [check] = [one for one in json.loads(report.out)["checks"] if one["name"] == "releases"]
        self.assertEqual((check["healthy"], check["detail"]), (
            False, "a1 runs release 0.6.0, which is too old for this cluster:"
            " upgrade it to 0.7 or later"))


@unittest.skipUnless(PREVIOUS, "MARTLET_TEST_PREVIOUS names the previous release's martlet")
class GuideTests(test_host_runbooks.Runbook):
    """Three servers follow the upgrade guide, while a client writes to a volume on each."""

    def setUp(self):
        lan = self.enterContext(contextlib.closing(Lan(os.path.dirname(PREVIOUS))))
        self.hosts = s1, *others = [lan.add(name) for name in ("s1", "s2", "s3")]
        s1.start("server", "--cluster-init", "--secrets-encryption", *PROCESS).ready()
        for host in others:
            host.join("server", s1, *PROCESS).ready()
        wait_for("three voters", lambda: len(s1.voters()) == 3)
        self.secrets = []

    def write_through(self, hosts):
        """Each host takes a write and a setting, and all show every write so far."""
        for host in hosts:
            self.secrets.append(name := f"s{len(self.secrets):02}")
            host.kubectl("create", "secret", "generic", name, f"--from-literal=name={name}")
            host.run("martlet", "config", "set", "backup-keep", str(len(self.secrets)))
        for host in hosts:
            self.check_state(host, self.secrets)

    def check_state(self, host, secrets):
        listed = host.kubectl("get", "secrets", "-o", "go-template={{range .items}}"
                              "{{.data.name | base64decode}} {{end}}")
        self.assertEqual(listed.out.split(), secrets)
        self.assertEqual(host.run("martlet", "config", "get", "backup-keep").out,
                         f"{len(secrets)}\n")

    def releases(self):
        return [node["metadata"]["annotations"].get("martlet.io/release")
                for node in self.hosts[0].get("nodes")["items"]]

    def rows(self):
        """How many numbers the volume on each host has."""
        return [path.stat().st_size for host in self.hosts
                for path in host.data.glob("node/storage/*/rows")]

    def settings_version(self):
        s1 = self.hosts[0]
        answer = s1.run(
            ETCDCTL, f"--endpoints=https://{s1.address}:2379", f"--cacert={s1.data}/pki/ca.crt",
            f"--cert={s1.data}/pki/client.crt", f"--key={s1.data}/pki/client.key",
            "get", "/martlet/settings/cluster", "-w", "json")
        return json.loads(answer.out)["kvs"][0]["version"]

    def test_three_hosts_upgrade_one_at_a_time_and_go_back(self):
        s1, *others = hosts = self.hosts
        old, new = (run([program, "--version"]).out.split()[1] for program in (PREVIOUS, MARTLET))
        ledger = self.enterContext(contextlib.closing(Ledger(s1, hosts)))
        self.write_through(hosts)
        self.paste(GUIDE, 0, s1)
        saved_rows, saved_secrets = ledger.saved_counts("before-upgrade.backup"), self.secrets[:]

        for done, host in enumerate(hosts, start=1):
            version = self.settings_version()
            host.install(MARTLET)
            self.paste(GUIDE, 1, host)
            wait_for("its release", lambda done=done: self.releases()
                     == [new] * done + [old] * (3 - done))
            ledger.await_writes()
            self.write_through(hosts)
            # Servers that encode the settings differently would go on rewriting them.
            self.assertLessEqual(self.settings_version(), version + len(hosts) + 1)
        wait_for("a healthy cluster", lambda: s1.run("martlet", "status"))
        self.assertEqual([pod["status"]["containerStatuses"][0]["restartCount"]
                          for pod in s1.get("pods")["items"]], [0] * 3)
        ledger.close()
        self.assertEqual(self.rows(), [ledger.count] * 3)
        self.assertGreater(ledger.count, saved_rows[0])

        for host in hosts:
            host.stop()
            self.paste(GUIDE, 3, host)
            host.install(PREVIOUS)
        self.paste(GUIDE, 4, s1)
        for host in others:
            s1.run("martlet", "node", "remove", host.name)
            host.join("server", s1, *PROCESS).ready()
        wait_for("three voters", lambda: len(s1.voters()) == 3)
        wait_for("the previous release", lambda: self.releases() == [old] * 3)
        wait_for("the saved volumes", lambda: self.rows() == saved_rows)
        for host in hosts:
            self.check_state(host, saved_secrets)
        self.secrets = saved_secrets
        self.write_through(hosts)


@unittest.skipUnless(PREVIOUS, "MARTLET_TEST_PREVIOUS names the previous release's martlet")
class MixedReleaseTests(unittest.TestCase):
    def test_a_start_leaves_the_files_of_a_running_earlier_release_alone(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "m.yaml").write_text("history-retention: 3d")
        data = ("--data-dir", str(folder / "data"))
        self.addCleanup(run, [MARTLET, "stop", *data], check=False)
        run([PREVIOUS, "start", *data, "--replicas=1", "--runtime=simulated",
             f"--config={folder}/m.yaml"], timeout=300)
        run([MARTLET, "start", *data])
        self.assertIn("needs a restart",
                      run([MARTLET, "start", *data, "--ingress-class=a"], check=False).err)
        self.assertFalse((folder / "data/host.json").exists())

    def test_each_mix_of_releases_serves_under_each_leader(self):
        cluster = self.enterContext(contextlib.closing(Cluster(nodes=0)))
        with mock.patch("cluster.MARTLET", PREVIOUS):
            cluster.up()
        cluster.stop()

        def start(program, number):
            process = subprocess.Popen(
                [program, "server", "--data-dir", cluster.directory, "--replica", str(number)],
                stderr=subprocess.DEVNULL, start_new_session=True)
            self.addCleanup(process.wait)
            self.addCleanup(process.terminate)
            return process

        def write_and_read(numbers):
            for number in numbers:
                names.append(f"secret/s{len(names):02}")
                wait_for("a write", lambda number=number: cluster.kubectl(
                    "create", "secret", "generic", names[-1][7:], context=f"martlet-{number}"))
            for number in numbers:
                listed = cluster.kubectl("get", "secrets", "-oname", context=f"martlet-{number}")
                self.assertEqual(listed.out.split(), names)

        names, servers = [], {number: start(PREVIOUS, number) for number in (1, 2, 3)}
        write_and_read(servers)
        for number, old in servers.items():
            old.terminate()
            old.wait()
            write_and_read(servers.keys() - {number})
            start(MARTLET, number)
            for leader in servers:
                write_and_read(servers)
                cluster.store("transfer-leader", str(leader))

    def test_three_servers_and_an_agent_upgrade_under_traffic(self):
        require_containerd()
        lan = Lan()
        self.addCleanup(lan.close)
        s1, s2, s3, agent = hosts = [lan.add(name) for name in ("s1", "s2", "s3", "a1")]
        for host in hosts:
            host.install(PREVIOUS)
        s1.start("server", "--cluster-init").ready()
        for host, role in (s2, "server"), (s3, "server"), (agent, "agent"):
            host.join(role, s1).ready()
        wait_for("three voters", lambda: len(s1.voters()) == 3)
        script = "mkdir /tmp/www; hostname >/tmp/www/index.html; exec httpd -f -p 8080 -h /tmp/www"
        for host in hosts:
            s1.create("Pod", host.name, {"nodeName": host.name, "containers": [
                {"name": "main", "image": BUSYBOX, "command": ["sh", "-c", script]}]})
        s1.kubectl("label", "pods", "--all", "tier=web")
        address = s1.create("Service", "web", {
            "selector": {"tier": "web"}, "ports": [{"port": 80, "targetPort": 8080}],
        })["spec"]["clusterIP"]

        def fetch(host):
            try:
                with host.open_socket() as client:
                    client.connect((address, 80))
                    client.sendall(b"GET / HTTP/1.0\r\n\r\n")
                    return client.makefile().read().split()[-1]
            except (OSError, IndexError) as error:
                return f"{error!r} on {host.name}"

        def containers():
            return [(status["containerID"], status["restartCount"], status["ready"])
                    for pod in s1.get("pods")["items"]
                    for status in pod["status"]["containerStatuses"]]

        def send():
            while not done.wait(0.05):
                answers.update(map(fetch, hosts))

        names, answers, done = {host.name for host in hosts}, set(), threading.Event()
        for host in hosts:
            wait_for("all pods", lambda host=host: {fetch(host) for _ in range(30)} == names)
        before = containers()
        traffic = threading.Thread(target=send)
        traffic.start()
        self.addCleanup(traffic.join)
        self.addCleanup(done.set)
        for host in hosts:
            host.stop()
            other = s2 if host is s1 else s1
            wait_for("a write", lambda host=host, other=other: other.kubectl(
                "annotate", "service", "web", f"upgrading={host.name}", "--overwrite"))
            host.install(MARTLET)
            host.start().ready()
        wait_for("a healthy cluster", lambda: s1.run("martlet", "status"))
        done.set()
        traffic.join()
        self.assertEqual((answers, containers()), (names, before))

    def upgrade_hosts(self, order):
        lan = Lan()
        self.addCleanup(lan.close)
        hosts = {name: lan.add(name) for name in order}
        server, agent = hosts["server"], hosts["agent"]
        for host in hosts.values():
            host.install(PREVIOUS)
        server.start("server", "--cluster-init", "--runtime", "process").ready()
        agent.join("agent", server, "--runtime", "process").ready()

        def serve(name):
            server.pod(name, "agent")
            service = server.create("Service", name, {
                "selector": {"app": name}, "ports": [{"port": 80, "targetPort": 8080}]})
            for host in hosts.values():
                host.wait(name, service["spec"]["clusterIP"])

        serve("first")
        for name, host in hosts.items():
            host.stop()
            host.install(MARTLET)
            host.start().ready()
            serve("after-" + name)
            server.kubectl("delete", "pod", "after-" + name, "--grace-period=1", "--timeout=60s")
        status = server.get("pod", "first")["status"]
        self.assertEqual((status["phase"], status["containerStatuses"][0]["restartCount"]),
                         ("Running", 0))
        self.assertEqual(len(list(agent.home.glob("log/containers/first_default_main-*.log"))), 1)

    def test_containers_are_adopted_and_their_logs_published(self):
        require_containerd()
        cluster = self.enterContext(
            contextlib.closing(Cluster(replicas=1, flags=["--runtime=containerd"])))
        with mock.patch("cluster.MARTLET", PREVIOUS):
            cluster.up()
        cluster.kubectl("create", "secret", "generic", "word", "--from-literal=word=plum")
        old = pod("old", container("while cat /s/word; do echo; sleep 1; done", "old",
                                   volumeMounts=[mount("s", "/s")]),
                  restartPolicy="Always", volumes=[{"name": "s", "secret": {"secretName": "word"}}])
        wait_for("a pod", lambda: cluster.kubectl("create", "-f", "-", input=json.dumps(old)))
        cluster.kubectl("wait", "--for=condition=Ready", "pod/old", "--timeout=50s")
        before = cluster.get_json("pod", "old")["status"]["containerStatuses"][0]["containerID"]
        cluster.kill_everything()
        cluster.up()
        link = pathlib.Path(
            cluster.directory, f"node-1/log/containers/old_default_old-{before[-64:]}.log")
        wait_for("the link", link.exists)
        size = link.stat().st_size
        wait_for("the log grows", lambda: link.stat().st_size > size)
        self.assertEqual(
            cluster.get_json("pod", "old")["status"]["containerStatuses"][0]["containerID"], before)

        # The running container keeps its volumes on the disk, and the next one has them in memory.
        cluster.kubectl("patch", "secret", "word", "-p", '{"stringData": {"word": "pear"}}')
        cluster.kubectl("label", "pod", "old", "refresh=now")
        wait_for("the new word", lambda: "pear" in link.read_text())
        node = pathlib.Path(cluster.directory, "node-1")
        self.assertFalse((node / "addresses.json").exists())
        cluster.stop()
        cluster.up()
        wait_for("a tmpfs", lambda: cluster.kubectl(
            "exec", "old", "--", "stat", "-fc", "%T", "/s/word").out == "tmpfs\n")
        cluster.stop()
        self.assertEqual(list(node.glob("pods/*/volumes/*")), [])

    def test_an_old_agent_works_with_a_new_server(self):
        self.upgrade_hosts(["server", "agent"])

    def test_a_new_agent_works_with_an_old_server(self):
        self.upgrade_hosts(["agent", "server"])

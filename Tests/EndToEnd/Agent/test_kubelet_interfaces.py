"""What monitoring, log collectors and backup tools expect of a kubelet: its port and folders."""

import http.client
import json
import os
import pathlib
import signal
import socket
import ssl
import subprocess
import unittest

from api_client import tls_context
from cluster import Cluster, free_ports, is_gone, run, wait_for
from hosts import Lan
from images import require_containerd
from network import HOST, NetworkCluster, require_isolated_root
from pods import IDLE, PodTools, container, mount, pod, resource
from prometheus import query

COUNTER = "i=0; while :; do echo line-$((i += 1)); sleep 0.3; done"


def port_of(node):
    return node["status"]["daemonEndpoints"]["kubeletEndpoint"]["Port"]


def undo_publishing(directory, folder):
    """Leaves a running pod's directory as release 0.2 had it."""
    for link in (folder.parents[1] / "containers").iterdir():
        if folder.name in os.readlink(link):
            link.unlink()
    for name in "logs", "log-folder":
        (directory / name).unlink()
    folder.rename(directory / "logs")


class NodeOfUp(PodTools, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_isolated_root()
        require_containerd()
        # Stands for a real kubelet on the same host.
        cls.enterClassContext(socket.create_server(("0.0.0.0", 10250)))
        cls.cluster = Cluster(replicas=1, flags=["--runtime=containerd"])
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.up()
        cls.node = pathlib.Path(cls.cluster.directory, "node-1")

    def endpoint(self):
        node = self.cluster.get_json("node", "node-1")
        return node["status"]["addresses"][0]["address"], port_of(node)

    def get(self, path, token=None, method="GET", admin=False):
        connection = http.client.HTTPSConnection(
            *self.endpoint(), context=tls_context(self.cluster, admin), timeout=60)
        self.addCleanup(connection.close)
        connection.request(method, path,
                           headers={"Authorization": f"Bearer {token}"} if token else {})
        response = connection.getresponse()
        return response.status, response.read().decode()

    def account(self, name, subresource):
        kubectl = self.cluster.kubectl
        kubectl("create", "serviceaccount", name)
        kubectl("create", "clusterrole", name, "--verb=get", "--resource=nodes/" + subresource)
        kubectl("create", "clusterrolebinding", name, "--clusterrole", name,
                "--serviceaccount=default:" + name)
        return kubectl("create", "token", name).out.strip()

    def shell(self, name, script):
        return self.cluster.kubectl("exec", name, "--", "sh", "-c", script).out

    def test_each_path_needs_its_permission(self):
        token = self.account("reader", "stats")
        for caller in None, "wrong":
            self.assertEqual(self.get("/healthz", caller), (401, "Unauthorized\n"))
        status, text = self.get("/stats/summary", token)
        self.assertEqual((status, json.loads(text)["node"]["nodeName"]), (200, "node-1"))
        for path in "/metrics", "/pods", "/configz", "/containerLogs/a/b/c", "//pods/../stats":
            self.assertEqual(self.get(path, token)[0], 403, path)
        self.assertEqual(self.get("/healthz", self.account("proxy", "proxy")), (200, "ok"))
        self.assertEqual(json.loads(self.get("/pods", admin=True)[1])["kind"], "PodList")
        self.assertEqual(self.get("/streams/node/22", method="POST", admin=True)[0], 405)

    def test_the_log_folder_is_served_and_nothing_outside_it(self):
        token, folder = self.account("logs", "log"), self.node / "log" / "own"
        folder.mkdir()
        text = "line\n" * 50_000
        (folder / "a b.log").write_text(text)
        (folder / "inside").symlink_to("a b.log")
        (folder / "outside").symlink_to("/etc")
        os.mkfifo(folder / "pipe")
        self.assertIn("own/", self.get("/logs/", token)[1].split())
        self.assertEqual(self.get("/logs/own", token), (200, "a%20b.log\ninside\noutside/\npipe\n"))
        self.assertEqual(self.get("/logs/own/a%20b.log", token), (200, text))
        self.assertEqual(self.cluster.kubectl(
            "get", "--raw", "/api/v1/nodes/node-1/proxy/logs/own/inside").out, text)
        for path in ("own/outside", "own/outside/passwd", "own/pipe", "..", "%2e%2e%2fagent.log",
                     "own/inside%00", "absent"):
            self.assertEqual(self.get("/logs/" + path, token)[0], 404, path)
        self.assertEqual(self.get("/logs/?query=kubelet", token)[0], 400)
        self.assertEqual(self.get("/logs/", self.account("meter", "metrics"))[0], 403)

    def test_prometheus_scrapes_the_node(self):
        probe = {"exec": {"command": ["true"]}, "periodSeconds": 1, "timeoutSeconds": 30}
        mounts = [mount("v", "/v")]
        self.create(
            pod("watched", container(IDLE, readinessProbe=probe, volumeMounts=mounts),
                volumes=[{"name": "v", "emptyDir": {}}]),
            pod("stuck", container(IDLE, volumeMounts=mounts), automountServiceAccountToken=False,
                volumes=[{"name": "v", "configMap": {"name": "absent"}}]),
            pod("flood", container("head -c 3000000 /dev/zero >/v/f; " + IDLE, volumeMounts=mounts),
                volumes=[{"name": "v", "emptyDir": {"sizeLimit": "1Mi"}}]))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "watched", "stuck", "flood")
        self.ready("watched")
        folder, port = pathlib.Path(self.cluster.scratch), free_ports(1)
        job = {"scheme": "https",
               "authorization": {"credentials": self.account("scraper", "metrics")},
               "tls_config": {"ca_file": self.cluster.directory + "/pki/api-ca.crt"},
               # Debian builds it without Kubernetes discovery, which reads the same two fields.
               "static_configs": [{"targets": ["{}:{}".format(*self.endpoint())]}]}
        paths = ["/metrics", "/metrics/cadvisor", "/metrics/probes", "/metrics/resource",
                 "/metrics/slis"]
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "3s"},
            "scrape_configs": [{**job, "job_name": path, "metrics_path": path} for path in paths]}))
        server = self.enterContext(subprocess.Popen(
            ["prometheus", f"--config.file={folder}/prometheus.yml",
             f"--storage.tsdb.path={folder}/series", f"--web.listen-address=127.0.0.1:{port}"],
            stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)

        for expression in [
                f"sum(up) == {len(paths)}", 'kubelet_node_name{node="node-1"}',
                "kubelet_running_pods >= 1", "kubelet_pod_start_duration_seconds_count >= 1",
                'kubelet_runtime_operations_total{operation_type="run_podsandbox"} >= 1',
                "kubelet_pleg_relist_duration_seconds_bucket", "process_resident_memory_bytes",
                "kubelet_pleg_relist_interval_seconds_sum > 0",
                'kubelet_cgroup_manager_duration_seconds_count{operation_type="update"} >= 2',
                'kubelet_evictions{eviction_signal="emptydirfs.limit"} == 1',
                'kubelet_evictions{eviction_signal="memory.available"} == 0',
                'volume_manager_total_volumes{state="actual_state_of_world"} >= 1',
                'volume_manager_total_volumes{state="desired_state_of_world"} - ignoring (state)'
                ' volume_manager_total_volumes{state="actual_state_of_world"} == 1',
                "kubelet_certificate_manager_client_ttl_seconds > 86400 * 30",
                "kubelet_certificate_manager_server_ttl_seconds > 86400 * 30",
                "kubelet_server_expiration_renew_errors == 0", 'container_memory_swap{id="/"}',
                'prober_probe_total{pod="watched",probe_type="Readiness",result="successful"}',
                'container_memory_working_set_bytes{job="/metrics/cadvisor",pod="watched"} > 0']:
            wait_for(expression, lambda text=expression: query("127.0.0.1", port, text), every=0.5)

    def test_a_collector_finds_logs_and_the_host_keeps_its_folders(self):
        paths = {"all": "/var/log", "pods": "/var/log/pods", "containers": "/var/log/containers"}
        self.create(pod(
            "collector", container("echo marker; " + IDLE, volumeMounts=[
                mount(name, "/host/" + name, readOnly=True) for name in paths]),
            volumes=[{"name": name, "hostPath": {"path": path, "type": "Directory"}}
                     for name, path in paths.items()]))
        self.ready("collector")
        uid = self.cluster.get_json("pod", "collector")["metadata"]["uid"]
        link = f"collector_default_main-{self.main('collector')['containerID'][-64:]}.log"
        for path in ("all/containers/" + link, "containers/" + link,
                     f"pods/default_collector_{uid}/main/0.log"):
            self.until("collector", lambda path=path: self.shell(
                "collector", "cat /host/" + path).endswith(" stdout F marker\n"))
        self.assertEqual(os.listdir("/var/log") + os.listdir("/var/lib/kubelet"), [])
        self.cluster.kubectl("delete", "pod", "collector")
        wait_for("the logs are removed", lambda: not list(self.node.glob("log/*/*collector*")))

    def test_a_backup_tool_finds_volumes(self):
        self.create(
            resource("PersistentVolumeClaim", "data", spec={
                "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}),
            pod("owner", container("echo kept >/d/f; echo brief >/e/f; " + IDLE,
                                   volumeMounts=[mount("d", "/d"), mount("e", "/e")]),
                nodeName=None,
                volumes=[{"name": "d", "persistentVolumeClaim": {"claimName": "data"}},
                         {"name": "e", "emptyDir": {}}]))
        self.ready("owner")
        uid = self.cluster.get_json("pod", "owner")["metadata"]["uid"]
        volume = self.cluster.get_json("pvc", "data")["spec"]["volumeName"]
        self.assertFalse((self.node / "kubelet/pods" / uid).exists())
        self.create(pod("backup", container(IDLE, volumeMounts=[mount("k", "/pods")]), volumes=[
            {"name": "k", "hostPath": {"path": "/var/lib/kubelet/pods", "type": "Directory"}}]))
        self.ready("backup")
        script = f"cd /pods/{uid}/volumes; cat *~local-volume/{volume}/f *~empty-dir/e/f"
        self.until("backup", lambda: self.shell("backup", script) == "kept\nbrief\n")
        self.cluster.kubectl("delete", "pod", "owner", "backup")
        wait_for("the mounts are removed", lambda: not os.listdir(self.node / "kubelet/pods"))
        self.assertEqual((self.node / "storage" / volume / "f").read_text(), "kept\n")

    def test_the_logs_of_an_earlier_release_are_moved_without_a_restart(self):
        self.create(pod("old", container(COUNTER)))
        self.addCleanup(self.cluster.kubectl, "delete", "pod", "old")
        self.ready("old")
        uid = self.cluster.get_json("pod", "old")["metadata"]["uid"]
        agent = self.cluster.pid("node-1")
        os.kill(agent, signal.SIGSTOP)
        undo_publishing(self.node / "pods" / uid, self.node / f"log/pods/default_old_{uid}")
        os.kill(agent, signal.SIGKILL)
        wait_for("the agent ends", lambda: is_gone(agent))
        link = wait_for("the link",
                        lambda: next(self.node.glob("log/containers/old_default_main-*")))
        self.assertEqual(link.resolve(), self.node / f"log/pods/default_old_{uid}/main/0.log")
        size = link.stat().st_size
        wait_for("the log grows", lambda: link.stat().st_size > size)
        self.until("old", lambda: self.cluster.kubectl("logs", "old").out.startswith("line-1\n"))
        self.assertEqual(self.main("old")["restartCount"], 0)
        self.until("old", self.is_open)

    def is_open(self):
        with socket.socket() as probe:
            return probe.connect_ex(self.endpoint()) == 0


class StandardPort(unittest.TestCase):
    def test_each_local_node_answers_on_10250_while_the_setting_is_on(self):
        require_isolated_root()
        cluster = NetworkCluster(nodes=2)
        self.addCleanup(cluster.close)
        cluster.up()
        collector = cluster.pod("collector")

        def summary(place, address, admin=True, through=None):
            connection = http.client.HTTPConnection(address, 10250)
            with tls_context(cluster, admin).wrap_socket(
                    place.open_socket(), server_hostname=address) as connection.sock:
                try:
                    connection.sock.connect((through or address, 10250))
                except ConnectionRefusedError:
                    return "refused"
                connection.request("GET", "/stats/summary")
                response = connection.getresponse()
                is_served = response.status == 200
                return json.load(response)["node"]["nodeName"] if is_served else response.status

        def expect(answer, *arguments):
            wait_for(f"{answer} on 10250", lambda: summary(*arguments) == answer)

        for number in 1, 2:
            for place in collector, HOST:
                expect(f"node-{number}", place, f"10.244.{number}.1")
        self.assertEqual(summary(collector, "10.244.1.1", admin=False), 401)
        ports = [{"port": 10250}]
        service = cluster.create("Service", "kubelet", spec={"ports": ports})["spec"]["clusterIP"]
        cluster.create(
            "EndpointSlice", "kubelet", {"kubernetes.io/service-name": "kubelet"},
            "discovery.k8s.io/v1", addressType="IPv4", ports=ports,
            endpoints=[{"addresses": ["10.244.2.1"]}])
        for place in collector, HOST:
            expect("node-2", place, "10.244.2.1", True, service)
        cluster.create("NetworkPolicy", "scrape", version="networking.k8s.io/v1", spec={
            "podSelector": {}, "policyTypes": ["Egress"],
            "egress": [{"to": [{"ipBlock": {"cidr": "10.244.2.1/32"}}], "ports": ports}]})
        collector.wait("dropped", "10.244.1.1", 9)
        for through in None, service:
            expect("node-2", collector, "10.244.2.1", True, through)
        cluster.kubectl("delete", "networkpolicy", "scrape")
        expect("node-1", collector, "10.244.1.1")
        # A kubelet on the same machine can still bind the port, and then keeps it.
        with socket.create_server(("0.0.0.0", 10250)):
            wait_for("no rule", lambda: "-kubelet" not in run(["nft", "list", "tables"]).out)
        expect("node-1", collector, "10.244.1.1")
        cluster.stop()
        self.assertNotIn("-kubelet", run(["nft", "list", "tables"]).out)


class JoinedHosts(unittest.TestCase):
    def test_port_10250_and_the_hosts_own_folders(self):
        lan = Lan()
        self.addCleanup(lan.close)
        server, agent = lan.add("server"), lan.add("agent")
        server.start("server", "--cluster-init", "--runtime=process").ready()
        taken = self.enterContext(agent.open_socket())
        taken.bind(("0.0.0.0", 10250))
        taken.listen()
        agent.join("agent", server, "--runtime=process").ready()
        self.assertEqual(port_of(server.get("node", "agent")), 0)
        wait_for("a warning", lambda: "KubeletPortFailed" in server.kubectl("get", "events").out)
        taken.close()
        wait_for("the port", lambda: port_of(server.get("node", "agent")) == 10250)
        server.kubectl("create", "clusterrolebinding", "m", "--clusterrole=system:monitoring",
                       "--serviceaccount=default:default")
        token = server.kubectl("create", "token", "default").out.strip()

        def scrape(token):
            connection = http.client.HTTPSConnection(
                agent.address, 10250, context=ssl._create_unverified_context(), timeout=60)
            self.addCleanup(connection.close)
            connection.request("GET", "/metrics", headers={"Authorization": "Bearer " + token})
            return connection.getresponse().status

        self.assertEqual([scrape(token), scrape("wrong")], [200, 401])
        server.create("Pod", "talker", {"nodeName": "agent", "containers": [
            container("ls /var/log/pods; echo hello; " + IDLE)]})
        logs = agent.home / "log"
        link = wait_for("the link", lambda: next(logs.glob("containers/talker_default_main-*.log")))
        self.assertRegex(link.name, r"-[0-9a-f]{64}\.log$")
        wait_for("a line", lambda: link.exists() and link.read_text())
        self.assertEqual(link.read_text().split(" ", 1)[1], "stdout F hello\n")
        self.assertTrue((agent.home / "lib/kubelet/plugins_registry").is_dir())
        # The host's /var/log is another mount, to which an earlier release's logs cannot move.
        agent.stop()
        [directory], [folder] = agent.data.glob("*/pods/*"), logs.glob("pods/*")
        undo_publishing(directory, folder)
        agent.start().ready()
        wait_for("the link", link.is_symlink)
        self.assertEqual(agent.run("cat", "/var/log/containers/" + link.name).out[-6:], "hello\n")
        self.assertEqual(server.kubectl("logs", "talker").out, "hello\n")
        self.assertEqual(scrape(token), 200)
        # A caller that the node knows is still served while no server answers.
        server.stop()
        self.assertEqual([scrape(token), scrape("new")], [200, 503])
        (logs / "pods/other_cluster_1").mkdir()
        agent.stop()
        agent.run("martlet", "reset", "--delete-data")
        self.assertEqual([path.name for path in logs.glob("*/*")], ["other_cluster_1"])

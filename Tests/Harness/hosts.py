"""Machines on one switch, made of network namespaces inside the test's own."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from cluster import KUBECTL, MARTLET, forgetting, is_gone, polled, run, wait_for
from network import HOST, SERVER, Place, find_process, require_isolated_root

SWITCH = "192.0.2.254"
# The previous release's martlet, which tools/testing/build-previous builds.
PREVIOUS = os.environ.get("MARTLET_TEST_PREVIOUS")


class Machine(Place):
    """Has its own network, host name, mounts, /var/log and /var/lib."""

    def __init__(self, lan, name, address):
        self.lan, self.name, self.process, self.arguments = lan, name, None, ()
        self.home = lan.folder / name
        self.data = self.home / "lib" / "martlet"
        self.data.parent.mkdir(parents=True)
        (self.home / "log").mkdir()
        self.mac = f"02:00:00:00:01:{len(lan.machines):02x}"
        self.boot(address)

    def boot(self, address):
        lan, name = self.lan, self.name
        script = ('hostname "$0" && mount --bind "$1" /var/lib && mount -t tmpfs tmpfs /run'
                  ' && mount --bind "$1/../log" /var/log && echo ok && exec sleep infinity')
        self.holder = subprocess.Popen(
            ["unshare", "--net", "--uts", "--mount", "sh", "-c", script, name, self.data.parent],
            stdout=subprocess.PIPE)
        with self.holder.stdout as output:
            assert output.readline() == b"ok\n"
        super().__init__(self.holder.pid, address)
        self.url = f"https://{address}:6443"
        self.port = f"port{self.pid}"
        self.enter = ["nsenter", f"--target={self.pid}", "--net", "--uts", "--mount", "env",
                      f"--chdir={self.home}", f"HOME={self.home}",
                      "KUBECONFIG=/var/lib/martlet/kubeconfig",
                      f"PATH={lan.programs}:{os.path.dirname(KUBECTL)}:{os.environ['PATH']}"]
        HOST.run("ip", "link", "add", self.port, "up", "master", "switch", "type", "veth",
                 "peer", "eth0", "address", self.mac, "netns", str(self.pid))
        self.run("ip", "-batch", "-",
                 input=f"link set lo up\naddress add {address}/24 dev eth0\nlink set eth0 up\n")

    def reboot(self):
        """Loses every process, mount, link and rule at once. Martlet is not started."""
        own, parents, doomed = os.readlink(f"/proc/{self.pid}/ns/uts"), {}, set()
        for path in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                pid = int(path.name)
                parents[pid] = int((path / "stat").read_text().rsplit(")", 1)[1].split()[1])
                if os.readlink(path / "ns/uts") == own:
                    doomed.add(pid)
        while more := {pid for pid, parent in parents.items() if parent in doomed} - doomed:
            doomed |= more
        HOST.run("ip", "link", "delete", self.port)
        for number in signal.SIGSTOP, signal.SIGKILL:
            for pid in doomed:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)
        self.process.wait()
        self.holder.wait()
        wait_for("its processes to end", lambda: all(map(is_gone, doomed)))
        self.boot(self.address)

    def move(self, address):
        """Gives the machine another address, as a new DHCP lease does."""
        self.run("ip", "-batch", "-", input=f"address delete {self.address}/24 dev eth0\n"
                 f"address add {address}/24 dev eth0\n")
        self.address, self.url = address, f"https://{address}:6443"

    def run(self, *command, **options):
        return run([*self.enter, *command], **options)

    def install(self, program):
        """Later commands run the `martlet` at this path."""
        self.enter[-1] = self.enter[-1].replace("PATH=", f"PATH={os.path.dirname(program)}:", 1)

    def start(self, *arguments):
        """Starts `martlet ARGUMENTS`, by default as the last time. Arguments that say how the
        host joins replace all earlier flags."""
        self.arguments = arguments or self.arguments
        words = [*self.arguments, "--dns-upstream", SWITCH]
        names = {str(word).split("=")[0] for word in words}
        if names & {"--cluster-init", "--server"} and not names & {"--rejoin", "--data-dir"}:
            words += forgetting(self.data, words)
        with open(self.home / "output", "w") as output:
            self.process = subprocess.Popen(
                [*self.enter, "martlet", *words],
                stdout=output, stderr=output, start_new_session=True)
        return self

    def join(self, role, server, *flags):
        return self.start(role, "--server", server.url, "--token", server.token(role), *flags)

    @property
    def output(self):
        return (self.home / "output").read_text()

    def ready(self, seconds=90):
        try:
            wait_for("ready", lambda: "ready: " in self.output or self.process.poll() is not None,
                     seconds=seconds, every=0.02)
        finally:
            assert "ready: " in self.output, self.logs()
        return self

    def logs(self):
        paths = [*self.home.glob("output"), *sorted(self.data.glob("*/*.log"))]
        return "".join(f"\n--- {path}\n{path.read_text(errors='replace')[-2000:]}"
                       for path in paths)

    def stop(self):
        if self.process:
            self.process.send_signal(signal.SIGTERM)
            self.process.wait(timeout=60)

    def connect(self, is_connected):
        """Without the switch, packets vanish and nobody is told."""
        HOST.run("ip", "link", "set", self.port,
                 *(["master", "switch"] if is_connected else ["nomaster"]))

    def token(self, role="agent", *flags):
        return self.run("martlet", "token", "create", "--role", role, *flags).out.strip()

    def kubectl(self, *arguments, **options):
        return (polled(self.data / "kubeconfig", arguments, self.open_socket)
                or self.run(KUBECTL, "--request-timeout=20s", *arguments, **options))

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "-o", "json").out)

    def create(self, kind, name, spec, version="v1"):
        body = {"apiVersion": version, "kind": kind, "spec": spec,
                "metadata": {"name": name, "labels": {"app": name}}}
        return json.loads(self.kubectl(
            "create", "--validate=false", "-f", "-", "-o", "json", input=json.dumps(body)).out)

    def nodes(self):
        """Whether each node is Ready, by name."""
        return {node["metadata"]["name"]: is_ready(node) for node in self.get("nodes")["items"]}

    def voters(self):
        listed = self.run("martlet", "store", "member", "list", "--data-dir", "/var/lib/martlet")
        return sorted(row.split()[1] for row in listed.out.splitlines() if "false" in row)

    def known_servers(self):
        path = self.data / "servers.json"
        return [server["name"] for server in json.loads(path.read_text())] if path.exists() else []

    def pod(self, name, node, **spec):
        """Runs network.SERVER under the process runtime, and returns the pod's address."""
        container = {"name": "main", "image": "python",
                     "command": ["/usr/bin/python3", "-c", SERVER, name]}
        self.create("Pod", name, {"nodeName": node, "containers": [container], **spec})
        return wait_for("an address", lambda: self.get("pod", name)["status"].get("podIP"))

    def ready_pod(self, node):
        """Runs such a pod, and returns it as a place with a name."""
        name = "on-" + node
        self.pod(name, node)
        wait_for(name, lambda: is_ready(self.get("pod", name)), seconds=90)
        addresses = [entry["ip"] for entry in self.get("pod", name)["status"]["podIPs"]]
        pod = Place(find_process(name), *addresses)
        pod.name = name
        return pod


def is_ready(item):
    return any(condition["type"] == "Ready" and condition["status"] == "True"
               for condition in item.get("status", {}).get("conditions", []))


class Lan:
    def __init__(self, programs=None):
        require_isolated_root()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="martlet-hosts-"))
        self.programs = programs or os.path.dirname(MARTLET)
        self.machines = []
        HOST.run("ip", "-batch", "-", input="link add switch up address 02:00:00:00:00:fe"
                 f" type bridge\naddress add {SWITCH}/24 dev switch\n")

    def add(self, name, address=None):
        self.machines.append(Machine(self, name, address or f"192.0.2.{len(self.machines) + 1}"))
        return self.machines[-1]

    def close(self):
        for machine in reversed(self.machines):
            machine.stop()
            machine.run("martlet", "reset", check=False)
            machine.holder.kill()
            machine.holder.wait()
        HOST.run("ip", "link", "delete", "switch")
        shutil.rmtree(self.folder, ignore_errors=True)

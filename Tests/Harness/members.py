"""Members that etcd's flags describe: the three-member example of etcd's documentation."""

import http.client
import json
import os
import shutil
import signal
import subprocess
import tempfile

from cluster import ETCDCTL, MARTLET, free_ports, run, wait_for


class Members:
    """Three unsupervised processes, as in the documentation's Procfile. A fourth may join."""

    def __init__(self, flags=(), environment=None, before=None):
        """`before` has what a member's process does before it begins, by its number."""
        self.before = before or {}
        self.folder = tempfile.mkdtemp(prefix="martlet-e2e-")
        self.first = free_ports(12)
        self.peer_host = "127.0.0.1"
        self.flags = list(flags)
        self.environment = environment or {}
        self.processes = {}
        self.logs = {}

    def port(self, number):
        return self.first + 3 * (number - 1)

    def client(self, number):
        return f"http://127.0.0.1:{self.port(number)}"

    def peer(self, number):
        return f"http://{self.peer_host}:{self.first + 3 * (number - 1) + 1}"

    def metrics_port(self, number):
        return self.first + 3 * (number - 1) + 2

    def data(self, number):
        return f"{self.folder}/infra{number}.etcd"

    def place(self, number):
        """Where a member is, of which its cluster says nothing."""
        return [
            "--data-dir", self.data(number), "--listen-client-urls", self.client(number),
            "--advertise-client-urls", self.client(number),
            "--listen-peer-urls", self.peer(number),
            "--listen-metrics-urls", f"http://127.0.0.1:{self.metrics_port(number)}"]

    def arguments(self, number):
        cluster = ",".join(f"infra{n}={self.peer(n)}" for n in (1, 2, 3))
        return [
            "--name", f"infra{number}", *self.place(number),
            "--initial-advertise-peer-urls", self.peer(number),
            "--initial-cluster-token", "etcd-cluster-1", "--initial-cluster", cluster,
            "--initial-cluster-state", "new", "--enable-pprof", "--logger=zap",
            "--log-outputs=stderr", *self.flags]

    def start(self, number, arguments=None, environment=None):
        """Without `arguments`, it starts as one of the three."""
        log = open(f"{self.folder}/infra{number}.log", "ab")
        self.processes[number] = subprocess.Popen(
            [MARTLET, "server", *(arguments or self.arguments(number))], stdout=log, stderr=log,
            env={**os.environ, **self.environment, **(environment or {})}, cwd=self.folder,
            preexec_fn=self.before.get(number), start_new_session=True)
        log.close()

    def start_all(self):
        for number in (1, 2, 3):
            self.start(number)
        wait_for("all serve", lambda: all(
            self.ctl("endpoint", "health", number=n, check=False).code == 0 for n in (1, 2, 3)))

    def log(self, number):
        with open(f"{self.folder}/infra{number}.log") as file:
            return file.read()

    def stop(self, number, how=signal.SIGTERM):
        self.processes[number].send_signal(how)
        return self.processes[number].wait(timeout=60)

    def listed(self, number=1):
        """The members, by name."""
        out = self.ctl("member", "list", "-w", "json", number=number).out
        return {member.get("name", ""): member for member in json.loads(out)["members"]}

    def ctl(self, *arguments, number=1, **options):
        env = {**os.environ, "ETCDCTL_API": "3"}
        return run([ETCDCTL, "--endpoints", self.client(number), *arguments], env=env, **options)

    def close(self):
        for process in self.processes.values():
            if process.poll() is None:
                process.kill()
                process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)


def get(port, path):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    connection.request("GET", path)
    response = connection.getresponse()
    return response.status, response.read().decode()

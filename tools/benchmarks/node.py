"""The agent's cost with idle pods, beside the kubelet's on the same containerd, and the time until
a container's death shows in the API.

The kubelet comes from MARTLET_TEST_KUBE_FOLDER. It runs after the agent's turn, with static
pods and no API server, which favours it. The benchmark needs root. To compare with another
release, run it again with that release's folder in MARTLET_TEST_BINARIES.
"""

import argparse
import contextlib
import json
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import time

import processes
from cluster import Cluster, wait_for
from images import BUSYBOX
from kubelets import SETTINGS, private_cgroups, sysctl_mounts

from service_load import Client

PODS = "/api/v1/namespaces/default/pods"
COMMAND = ["sleep", "86399"]


def run_confined(arguments: list[str]) -> int:
    with private_cgroups() as prefix:
        return subprocess.call([*prefix, pathlib.Path(__file__).parents[1] / "isolated",
                                sys.executable, sys.argv[0], "node", "--confined", *arguments])


def sleepers() -> list[int]:
    """The pods' processes. This PID namespace has no others with their command."""
    return [pid for pid in processes.ending_with(*COMMAND) if processes.arguments(pid) == COMMAND]


def pod(number: int) -> dict[str, object]:
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"idle-{number}"},
            "spec": {"restartPolicy": "Never", "terminationGracePeriodSeconds": 1,
                     "containers": [{"name": "main", "image": BUSYBOX, "command": COMMAND}]}}


def cpu_seconds(pid: int) -> float:
    """From the process's CPU clock. An idle agent uses too few of the ticks that /proc counts."""
    return time.clock_gettime(~pid << 3 | 2)


def idle_cost(label: str, pid: int, pods: int, seconds: int) -> tuple[float, float]:
    wait_for(f"the pods of the {label}", lambda: len(sleepers()) == pods, 30 + 2 * pods, every=0.5)
    time.sleep(3)
    before = cpu_seconds(pid)
    time.sleep(seconds)
    percent = 100 * (cpu_seconds(pid) - before) / seconds
    words = pathlib.Path(f"/proc/{pid}/status").read_text().split()
    private, resident = (int(words[words.index(key) + 1]) / 1024 for key in ("RssAnon:", "VmRSS:"))
    print(f"{label:7} with {pods} idle pods: {percent:.3f} % of a core, {private:.1f} MiB private,"
          f" {resident:.1f} MiB resident", flush=True)
    return percent, private


def deaths(watcher: Client, count: int) -> None:
    watcher.connection.request(
        "GET", f"{PODS}?watch=1&timeoutSeconds=60&fieldSelector=status.phase%3DFailed")
    events = watcher.connection.getresponse()
    times = []
    for pid in sleepers()[:count]:
        start = time.monotonic()
        os.kill(pid, signal.SIGKILL)
        next(line for line in events if json.loads(line)["type"] == "ADDED")
        times.append(1000 * (time.monotonic() - start))
        time.sleep(0.3)
    print(f"a container's death shows after: median {statistics.median(times):.0f} ms,"
          f" maximum {max(times):.0f} ms (target: 200 ms)", flush=True)


def start_kubelet(program: pathlib.Path, folder: pathlib.Path, socket: str,
                  pods: int) -> subprocess.Popen[bytes]:
    (folder / "manifests").mkdir(parents=True)
    for number in range(pods):
        (folder / f"manifests/{number}.json").write_text(json.dumps(pod(number)))
    for command in sysctl_mounts(folder):
        subprocess.run(command, check=True)
    (folder / "config").write_text(json.dumps({
        **SETTINGS, "enableServer": False, "volumePluginDir": str(folder / "plugins"),
        "staticPodPath": str(folder / "manifests"), "containerRuntimeEndpoint": "unix://" + socket,
        "authentication": {"webhook": {"enabled": False}},
        "authorization": {"mode": "AlwaysAllow"}}))
    return subprocess.Popen(
        [program, f"--config={folder}/config", f"--root-dir={folder}", f"--containerd={socket}",
         "--hostname-override=localhost"], stderr=(folder / "log").open("w"))


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench node", description=__doc__)
    parser.add_argument("--pods", type=int, default=100, choices=range(1, 111), metavar="1..110")
    parser.add_argument("--seconds", type=int, default=30, help="length of each idle measurement")
    parser.add_argument("--confined", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args(arguments)
    if not options.confined:
        return run_confined(arguments)
    # The kubelet has fixed paths in these.
    for path in ("/run", "/var/lib", "/var/log"):
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", path], check=True)
    with contextlib.closing(Cluster(replicas=1, flags=["--runtime=containerd"])) as cluster:
        cluster.up()
        directory = pathlib.Path(cluster.directory)
        idle_cost("agent", cluster.pid("node-1"), 0, options.seconds)
        client = Client(directory, cluster.api_port)
        for number in range(options.pods):
            client.send("POST", PODS, pod(number))
        own = idle_cost("agent", cluster.pid("node-1"), options.pods, options.seconds)
        deaths(Client(directory, cluster.api_port), 7)
        program = pathlib.Path(os.environ.get("MARTLET_TEST_KUBE_FOLDER", "."), "kubelet")
        if not program.is_file():
            print("MARTLET_TEST_KUBE_FOLDER has no kubelet (targets: 2 % of a core, 40 MB)")
            return 0
        Client(directory, cluster.api_port).send("DELETE", PODS, {})
        wait_for("the pods are gone", lambda: not os.listdir(directory / "node-1/pods"), 120)
        folder = directory.parent / "kubelet"
        socket = os.readlink(directory / "node-1/containerd.sock")
        kubelet = start_kubelet(program, folder, socket, options.pods)
        try:
            peer = idle_cost("kubelet", kubelet.pid, options.pods, options.seconds)
        except AssertionError:
            print((folder / "log").read_text()[-3000:])
            raise
        finally:
            kubelet.kill()
            kubelet.wait()
    print(f"agent / kubelet: CPU {own[0] / max(peer[0], 0.01):.2f},"
          f" private memory {own[1] / peer[1]:.2f} (target: at most 0.25)")
    return 0

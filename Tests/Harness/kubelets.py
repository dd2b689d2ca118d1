"""A real kubelet, and a containerd that Martlet does not start, kept away from the host."""

import contextlib
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess

import yaml

from cluster import ROOT, run, wait_for
from images import BUSYBOX, Image

KUBELET = os.environ.get("MARTLET_TEST_KUBE_FOLDER", "") + "/kubelet"
CGROUPS = pathlib.Path("/sys/fs/cgroup")
PAUSE = "martlet.local/pause:1"
# The kubelet would set these for the whole host, so it gets files that have the values already.
SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10,
           "kernel/panic_on_oops": 1, "kernel/keys/root_maxkeys": 1_000_000,
           "kernel/keys/root_maxbytes": 25_000_000}
SETTINGS = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "protectKernelDefaults": True, "failSwapOn": False, "failCgroupV1": False, "oomScoreAdj": 0,
    "imageGCHighThresholdPercent": 100, "evictionHard": {"memory.available": "100Mi"}}


def sysctl_mounts(folder):
    """The commands that cover SYSCTLS with files in the folder."""
    for name, value in SYSCTLS.items():
        file = folder / name.replace("/", ".")
        file.write_text(f"{value}\n")
        yield ["mount", "--bind", str(file), "/proc/sys/" + name]


def join_script(server, guest, **more):
    """Prepares a hosts.Machine for a kubelet, as docs/guides/hosts.md says. Returns shell
    commands to run first, and the kubelet's command. Both belong in the script of `containerd`.
    `more` is added to the kubelet's settings."""
    text = (ROOT / "docs/guides/hosts.md").read_text().split("## Add an upstream kubelet")[1]
    commands, settings = re.findall(r"(?s)```\w+\n(.*?)```", text)[:2]
    server.run("bash", "-ec", commands, timeout=120)
    home = guest.home
    (home / "bootstrap.conf").write_text((server.home / "bootstrap.conf").read_text())
    settings = yaml.safe_load(settings)
    settings["authentication"]["x509"]["clientCAFile"] = str(server.home / "ca.crt")
    socket = f"{home}/containerd.sock"
    (home / "kubelet.json").write_text(json.dumps({
        **settings, **SETTINGS, "containerRuntimeEndpoint": "unix://" + socket,
        "volumePluginDir": f"{home}/plugins", "makeIPTablesUtilChains": False,
        "resolvConf": "/dev/null", "healthzPort": 0, **more}))
    (home / "cni").mkdir()
    (home / "cni/own.conflist").write_text(json.dumps({
        "cniVersion": "0.4.0", "name": "own", "plugins": [{
            "type": "bridge", "isDefaultGateway": True,
            "ipam": {"type": "host-local", "subnet": "10.88.0.0/24"}}]}))
    server.run("ip", "route", "add", "10.88.0.0/24", "via", guest.address)
    return "; ".join(map(shlex.join, sysctl_mounts(home))), [
        KUBELET, "--config=kubelet.json", "--bootstrap-kubeconfig=bootstrap.conf",
        "--kubeconfig=kubelet.conf", "--containerd=" + socket, "--node-ip=" + guest.address]


@contextlib.contextmanager
def private_cgroups(propagation="private"):
    """Yields a command prefix under which new cgroups are the root, since a kubelet takes over
    /kubepods. What still runs in them at the end is killed."""
    name = f"martlet-test-{os.urandom(4).hex()}"
    mounts = {}
    if (CGROUPS / "cgroup.controllers").exists():
        mounts[CGROUPS / name] = (f"umount -l {CGROUPS}; mount -t cgroup2 none {CGROUPS};"
                                  f" mkdir {CGROUPS}/own; echo 0 >{CGROUPS}/own/cgroup.procs")
    else:
        for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
            _, controllers, path = line.split(":")
            root = CGROUPS / (controllers.removeprefix("name=") or "unified")
            kind = f"cgroup -o {controllers}" if controllers else "cgroup2"
            if root.exists():
                mounts[root / path[1:] / name] = f"umount -l {root}; mount -t {kind} none {root}"

    def is_removed():
        for folder in mounts:
            for directory, _, _ in os.walk(folder, topdown=False):
                for pid in map(int, pathlib.Path(directory, "cgroup.procs").read_text().split()):
                    # A process of another PID namespace is listed as 0.
                    with contextlib.suppress(ProcessLookupError):
                        if pid > 1:
                            os.kill(pid, signal.SIGKILL)
                with contextlib.suppress(OSError):
                    os.rmdir(directory)
        return not any(folder.exists() for folder in mounts)

    try:
        for folder in mounts:
            folder.mkdir()
            for file in ("cpuset.cpus", "cpuset.mems"):
                if (folder.parent / file).exists() and (folder / file).exists():
                    (folder / file).write_text((folder.parent / file).read_text())
        enter = "".join(f"echo 0 >'{folder}/cgroup.procs'; " for folder in mounts)
        yield ["sh", "-ec", enter + 'exec unshare --cgroup --mount "$@"', "-",
               "--propagation=" + propagation,
               "sh", "-ec", "; ".join(mounts.values()) + '; exec "$@"', "-"]
    finally:
        wait_for("the cgroups are removed", is_removed)


@contextlib.contextmanager
def containerd(machine, then=None, snapshotter="native"):
    """Runs a containerd with BUSYBOX on a hosts.Machine, and yields its socket. It reads CNI files
    from `cni` in the machine's home. The script `then` runs beside it, in the same namespaces."""
    home = machine.home
    socket = f"{home}/containerd.sock"
    (home / "cni").mkdir(exist_ok=True)
    plugins = next(path for path in ("/usr/lib/cni", "/usr/libexec/cni", "/opt/cni/bin")
                   if os.path.exists(path + "/bridge"))
    (home / "containerd.toml").write_text(f"""version = 2
root = "{home}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.nri.v1.nri"]
grpc.address = "{socket}"
timeouts."io.containerd.timeout.task.state" = "30s"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE}"
restrict_oom_score_adj = true
containerd.snapshotter = "{snapshotter}"
cni = {{bin_dir = {json.dumps(plugins)}, conf_dir = "{home}/cni"}}
""")
    script = ("containerd --config containerd.toml &"
              f" until test -e imported; do sleep 0.1; done; {then or ''}\nwait")
    # As on a real host, others see the pods' network namespaces. All other mounts are private.
    machine.run("sh", "-ec", "mkdir -p /run/netns; mount --make-shared -t tmpfs tmpfs /run/netns")
    with private_cgroups("unchanged") as prefix, open(home / "peers.log", "w") as log:
        process = subprocess.Popen([*machine.enter, *prefix, "sh", "-ec", script],
                                   stdout=log, stderr=log)
        try:
            wait_for("containerd", lambda: os.path.exists(socket))
            for name, image in (BUSYBOX, Image()), (PAUSE, Image(Cmd=["sleep", "86400"])):
                run(["ctr", "-a", socket, "-n", "k8s.io", "images", "import",
                     "--snapshotter=" + snapshotter,
                     image.save(home / "image.tar", name)])
            (home / "imported").touch()
            yield socket
        finally:
            process.kill()
            process.wait()

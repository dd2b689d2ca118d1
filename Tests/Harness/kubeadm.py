"""Upstream's programs on hosts.Machines, with kubeadm's files and flags but as plain processes."""

import contextlib
import json
import os
import pathlib
import re
import shlex
import subprocess

import yaml

from cluster import ROOT, run, wait_for
from etcd import WHEEL
from hosts import SWITCH
from kubelets import KUBELET, SETTINGS, containerd, sysctl_mounts

KUBE = pathlib.Path(KUBELET).parent
RUNBOOK = ROOT / "docs/runbooks/move-a-cluster.md"
ADMIN = "/etc/kubernetes/super-admin.conf"


def blocks(heading):
    """The code blocks in a section of the runbook."""
    section = RUNBOOK.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return [re.sub(f"(?m)^{indent}", "", text)
            for indent, text in re.findall(r"(?ms)^( *)```\w+\n(.*?)^ *```", section)]


def shell(machine, script):
    return machine.run("bash", "-ec", f"PATH={WHEEL}:$PATH\n{script}", timeout=120)


def give_own_etc(machine):
    """What the machine writes to /etc stays in its home. It sees no /etc/kubernetes of the host."""
    etc, work = machine.home / "etc", machine.home / "etc-work"
    if not etc.exists():
        (etc / "kubernetes").mkdir(parents=True)
        work.mkdir()
        machine.run("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={etc},workdir={work}",
                    "overlay", "/etc")
    machine.run("mount", "-t", "tmpfs", "tmpfs", "/etc/kubernetes")


class Kubeadm(contextlib.ExitStack):
    """A control plane on one machine, and kubelets on any. Closing it ends them and their pods."""

    def __init__(self, machine):
        super().__init__()
        self.machine = machine
        give_own_etc(machine)
        # kubeadm advertises the address of the default route.
        machine.run("ip", "route", "replace", "default", "via", SWITCH)

    def phase(self, words):
        return self.machine.run(str(KUBE / "kubeadm"), "init", "phase", *words.split(),
                                "--config=kubeadm.yaml", timeout=120)

    def kubectl(self, *arguments, **options):
        return self.machine.run("kubectl", "--kubeconfig", ADMIN, *arguments, **options)

    def init(self, configuration):
        """Runs the phases of `kubeadm init`. The add-ons are removed again, for want of images."""
        first, cluster = yaml.safe_load_all(configuration)
        first["nodeRegistration"]["criSocket"] = f"unix://{self.machine.home}/containerd.sock"
        # Without a version, kubeadm would look the latest one up.
        cluster["kubernetesVersion"] = run([KUBELET, "--version"]).out.split()[1]
        cluster["etcd"] = {"local": {"imageTag": run([WHEEL / "etcd", "--version"]).out.split()[2]}}
        (self.machine.home / "kubeadm.yaml").write_text(yaml.safe_dump_all([first, cluster]))
        for words in "certs all", "kubeconfig all", "etcd local", "control-plane all":
            self.phase(words)
        self.start("etcd", WHEEL)
        self.start("kube-apiserver")
        self.until("kube-apiserver is ready", lambda: self.kubectl("get", "--raw=/readyz"))
        for words in "upload-config kubeadm", "bootstrap-token", "addon all":
            self.phase(words)
        self.kubectl("delete", "-n", "kube-system", "deployment/coredns", "daemonset/kube-proxy")
        self.start("kube-controller-manager", KUBE, "--flex-volume-plugin-dir=/var/lib/flex")
        self.start("kube-scheduler")

    def start(self, name, folder=KUBE, *more):
        pod = yaml.safe_load(self.machine.run("cat", f"/etc/kubernetes/manifests/{name}.yaml").out)
        with open(self.machine.home / f"{name}.log", "w") as log:
            process = self.enter_context(subprocess.Popen(
                [*self.machine.enter, folder / name, *pod["spec"]["containers"][0]["command"][1:],
                 *more], stdout=log, stderr=log))
        self.callback(process.kill)

    def add_kubelet(self, machine):
        """Its pods get addresses that only this machine reaches."""
        home = machine.home
        (home / "kubelet.conf").write_text(self.machine.run(
            str(KUBE / "kubeadm"), "kubeconfig", "user", "--config=kubeadm.yaml",
            "--org=system:nodes", "--client-name=system:node:" + machine.name).out)
        (home / "ca.crt").write_text(self.machine.run("cat", "/etc/kubernetes/pki/ca.crt").out)
        socket = f"{home}/containerd.sock"
        (home / "kubelet.json").write_text(json.dumps({
            **SETTINGS, "authentication": {"x509": {"clientCAFile": f"{home}/ca.crt"}},
            "containerRuntimeEndpoint": "unix://" + socket, "volumePluginDir": f"{home}/plugins",
            "makeIPTablesUtilChains": False, "resolvConf": "/dev/null", "healthzPort": 0}))
        (home / "cni").mkdir(exist_ok=True)
        (home / "cni/own.conflist").write_text(json.dumps({
            "cniVersion": "0.4.0", "name": "own", "plugins": [{
                "type": "bridge", "isDefaultGateway": True,
                "ipam": {"type": "host-local", "subnet": "10.88.0.0/24"}}]}))
        for name in "imported", "containerd.sock":
            (home / name).unlink(missing_ok=True)
        command = [KUBELET, "--config=kubelet.json", "--kubeconfig=kubelet.conf",
                   "--containerd=" + socket, "--node-ip=" + machine.address]
        self.enter_context(containerd(
            machine, "; ".join(map(shlex.join, [*sysctl_mounts(home), command]))))

    def until(self, what, condition, seconds=120):
        """A failure shows the programs' last errors."""
        try:
            return wait_for(what, condition, seconds, every=0.5)
        except AssertionError as error:
            text = str(error)
            for path in sorted(self.machine.lan.folder.glob("*/*.log")):
                lines = path.read_text(errors="replace").splitlines()
                errors = [line for line in lines if line[:1] in "EF"] or lines
                text += f"\n--- {path}\n" + "\n".join(line[:400] for line in errors[-6:])
            raise AssertionError(text) from None


def move_out(server, machines, cleanups):
    """Follows the runbook for a cluster with encrypted Secrets. Returns the export's output and
    the new control plane, which has no kubelets yet."""
    export, files, encryption, configuration = blocks("Move out")
    output = shell(server, export).out
    for machine in reversed(machines):
        machine.stop()
        machine.run("martlet", "reset", timeout=120)
    upstream = Kubeadm(server)
    cleanups(upstream.close)
    shell(server, files + encryption)
    upstream.init(configuration)
    return output, upstream


def is_installed():
    return all(os.path.exists(path) for path in (KUBE / "kubeadm", KUBELET, WHEEL / "etcdutl"))

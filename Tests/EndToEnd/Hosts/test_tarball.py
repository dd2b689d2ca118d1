"""The tarball's program, in the image's root, which holds nothing of the build."""

import json
import os
import pathlib
import re
import runpy
import shutil
import subprocess
import tempfile
import unittest

from cluster import KUBECTL, ROOT, run, wait_for
from images import Image, require_containerd
from packaged import LINK_SECONDS, packages

EXTRA_SECONDS = LINK_SECONDS
# What a privileged container gets.
ENTER = """
    mount --bind "$0" "$0" && cd "$0"
    mount -t proc proc proc && mount --rbind /sys sys && mount --rbind /dev dev
    mkdir -p old && pivot_root . old && umount -l /old && cd / && exec "$@"
"""
# Stands for name services that only the host's C library has.
GETENT = """#!/bin/sh
case "$2 $3" in
    "ahosts api.test") printf '127.0.0.1 STREAM api.test\\n127.0.0.1 DGRAM\\n' ;;
    "passwd 4242") echo 'ada:x:4242:4343::/home/ada:/bin/sh' ;;
    "initgroups ada") echo 'ada   4444' ;;
    *) exit 2 ;;
esac
"""
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/bin:/usr/sbin",
               "KUBECONFIG": "/var/lib/martlet/kubeconfig", "MARTLET_IN_IMAGE": "1"}
NO_PROXY = os.environ | {"NO_PROXY": "*"}
# A second container's network, and what `-p 192.0.2.1:16443:6443` does.
PUBLISH = """
    ip netns add box && ip link add box up type veth peer name eth0 netns box
    ip address add 198.51.100.1/24 dev box && ip -n box address add 198.51.100.2/24 dev eth0
    ip -n box link set lo up && ip -n box link set eth0 up
    ip -n box route add default via 198.51.100.1
    nft 'table ip box { chain output { type nat hook output priority -150
        ip daddr 192.0.2.1 tcp dport 16443 dnat to 198.51.100.2:6443; }; }'
"""
OWN_VOLUMES = """
    mkdir -p /box/data /box/out && mount --bind /box/data /var/lib/martlet
    mount --bind /box/out /out && exec martlet-container "$@"
"""


class TarballTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_containerd()
        if not os.environ.get("MARTLET_ISOLATED"):
            raise unittest.SkipTest("it changes the network; use Tests/EndToEnd/run.py")
        cls.folder = pathlib.Path(
            cls.enterClassContext(tempfile.TemporaryDirectory(prefix="martlet-e2e-")))
        sums, tarball, image, _ = packages(cls.folder)
        run(["sha256sum", "-c", "SHA256SUMS"], cwd=os.path.dirname(sums))
        for archive in tarball, image:
            run(["tar", "-xf", archive, "-C", str(cls.folder)])
        cls.unpacked = cls.folder / os.path.basename(tarball).removesuffix(".tar.xz")
        cls.root = cls.folder / "root"
        (cls.root / "out").mkdir(parents=True)
        [manifest] = json.loads((cls.folder / "manifest.json").read_text())
        run(["tar", "-xf", str(cls.folder / manifest["Layers"][0]), "-C", str(cls.root)])
        (cls.root / "usr/bin/martlet").unlink()
        run([str(cls.unpacked / "install"), str(cls.root / "usr/local")])
        (cls.root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        (cls.root / "etc/resolv.conf").write_text("")
        for line in ("link add eth0 up type veth peer name eth1", "link set eth1 up",
                     "address add 192.0.2.1/24 dev eth0", "route add default dev eth0"):
            run(["ip", *line.split()])

        log = cls.enterClassContext(open(cls.folder / "output", "w"))
        cls.container = subprocess.Popen(
            cls.entering("martlet-container", "--tls-san", "api.test"), env=ENVIRONMENT,
            stdout=log, stderr=log)
        cls.addClassCleanup(cls.remove)
        wait_for("ready", lambda: "\nready: " in cls.output() or cls.container.poll() is not None)

    @classmethod
    def entering(cls, *command):
        return ["unshare", "--mount", "sh", "-ec", ENTER, str(cls.root), *command]

    @classmethod
    def inside(cls, *command, **options):
        return run(["nsenter", "--mount", "--target", str(cls.container.pid), *command],
                   env=ENVIRONMENT, **options)

    @classmethod
    def output(cls):
        return "\n" + (cls.folder / "output").read_text()

    @classmethod
    def remove(cls):
        cls.container.terminate()
        cls.container.wait(timeout=60)

    def kubectl(self, *arguments, **options):
        config = str(self.root / "out/martlet.kubeconfig")
        return run([KUBECTL, "--kubeconfig", config, *arguments], **options)

    def setUp(self):
        self.assertIn("\nready: ", self.output())

    def test_the_root_has_no_library_of_the_build(self):
        names = " ".join(path.name for path in self.root.rglob("*.so*"))
        self.assertNotRegex(
            names, "swift|Foundation|icu|lmdb|jemalloc|ldns|yaml|nghttp2|sodium|libre2|uring|stdc")
        for program in "usr/local/bin/martlet", "usr/local/bin/martlet-dump":
            path = str(self.root / program)
            headers = run(["readelf", "--program-headers", "--dynamic", path]).out
            self.assertNotRegex(headers, "INTERP|NEEDED")
        for folder in self.unpacked, self.root / "usr/bin":
            self.assertEqual(os.readlink(folder / "martlet-dump"), "martlet")
        keys = self.inside("martlet-dump", "/var/lib/martlet/replica-1", "keys", "/registry/")
        self.assertIn("/registry/namespaces/default", keys.out)

    def test_the_image_and_the_tarball_have_the_pages_that_messages_cite(self):
        cited = run(["grep", "-aoE", r"docs/[a-z/-]+\.md", str(self.unpacked / "martlet")]).out
        self.assertIn("docs/runbooks/lost-quorum.md", cited)
        for share in self.root / "usr/share", self.root / "usr/local/share":
            for name in "html/index.html", *cited.split():
                self.assertTrue((share / "doc/martlet" / name).is_file(), name)
            self.assertTrue((share / "man/man1/martlet-undo.1.gz").is_file())

    def test_the_application_of_the_readme(self):
        self.kubectl("apply", "-f", str(self.unpacked / "two-tier.yaml"))
        curl = ["curl", "-sm", "5", "-H", "Host: localhost", "http://192.0.2.1/"]
        wait_for("its answer", lambda: run(curl).out == "The backend says: Hello from Martlet.\n")
        self.kubectl("delete", "-f", str(self.unpacked / "two-tier.yaml"))
        wait_for("its pods are gone", lambda: not self.kubectl("get", "pods", "-o", "name").out)

    def test_commands_in_the_container(self):
        Image().save(self.root / "tmp/app.tar", "app:1")
        self.inside("martlet", "image", "import", "/tmp/app.tar")
        self.assertIn("removed", self.inside("martlet", "image", "remove", "app:1").out)
        self.assertIn("ENDPOINT", self.inside("martlet", "store", "status").out)
        self.assertRegex(self.inside("martlet", "dashboard").out, "^https://127.0.0.1:6443/dash")
        self.kubectl("get", "storageclass", "standard")
        done = self.inside("martlet-container", "--nodes", "2", check=False)
        self.assertIn("--nodes needs a new volume", done.err)

    def test_an_image_for_both_architectures(self):
        scripts = ROOT / "tools/building/packaging"
        write_archive = runpy.run_path(str(scripts / "image.py"))["write_archive"]
        images = [self.folder / f"{name}.tar" for name in ("arm64", "amd64")]
        for image in images:
            write_archive(self.root / "etc/ssl", image, "both", image.stem, 0)
        both = self.root / "tmp/both.tar"
        run(["python3", str(scripts / "index.py"), str(both), *map(str, images)])
        [top] = json.loads(run(["tar", "-xOf", str(both), "index.json"]).out)["manifests"]
        index = run(["tar", "-xOf", str(both), "blobs/" + top["digest"].replace(":", "/")]).out
        self.assertEqual([one["platform"] for one in json.loads(index)["manifests"]],
                         [{"architecture": image.stem, "os": "linux"} for image in images])
        imported = self.inside("martlet", "image", "import", "/tmp/both.tar")
        self.assertIn("localhost/martlet:both", imported.out)

    def test_several_nodes_behind_another_port(self):
        run(["sh", "-ec", PUBLISH])
        environment = ENVIRONMENT | {"MARTLET_PUBLISHED_API": "192.0.2.1:16443"}
        log = self.folder / "box-output"
        box = subprocess.Popen(
            ["nsenter", "--net=/run/netns/box",
             *self.entering("sh", "-ec", OWN_VOLUMES, "sh", "--nodes", "2")],
            env=environment, stdout=self.enterContext(open(log, "w")), stderr=subprocess.STDOUT)
        self.addCleanup(box.wait, timeout=120)
        self.addCleanup(box.terminate)
        wait_for("ready", lambda: "ready: " in log.read_text() or box.poll() is not None, 300)
        self.assertIn("ready: 1 replica, 2 nodes", log.read_text())

        curl = ["curl", "-fskm5", "--noproxy", "*"]
        link, command = re.search(
            r"dashboard: (\S+); sign in with: docker exec \S+ (.*)", log.read_text()).groups()
        self.assertEqual(link, "https://192.0.2.1:16443/dashboard/")
        wait_for("the page", lambda: "<title>" in run([*curl, link]).out)
        done = run(["nsenter", "-m", "-n", "-t", str(box.pid), *command.split()], env=environment)
        self.assertIn(link + "#/?code=", done.out)

        kubectl = [KUBECTL, "--kubeconfig", str(self.root / "box/out/martlet.kubeconfig")]
        run([*kubectl, "apply", "-f", str(self.unpacked / "two-tier.yaml")], env=NO_PROXY)
        port = run([*kubectl, "expose", "service", "frontend", "--name=open", "--type=NodePort",
                    "--target-port=8080", "-ojsonpath={..nodePort}"], env=NO_PROXY).out
        for url in "http://198.51.100.2/", f"http://198.51.100.2:{port}/":
            wait_for(url, lambda url=url: "Hello" in run([*curl, "-HHost: localhost", url]).out,
                     180)

    def test_the_dashboard_and_the_allocation_metrics(self):
        self.assertEqual(self.kubectl("get", "--raw", "/dashboard/main.js").out,
                         (ROOT / "dashboard/main.js").read_text())
        self.assertIn("Terminal",
                      self.kubectl("get", "--raw", "/dashboard/vendor/xterm-modules.js").out)
        self.assertRegex(self.kubectl("get", "--raw", "/metrics").out,
                         r"\nmartlet_allocations_total [1-9]")

    def test_time_zones(self):
        self.assertFalse((self.root / "usr/share/zoneinfo").exists())
        job = json.loads(self.kubectl("create", "cronjob", "c", "--image=i", "--schedule=@daily",
                                      "--dry-run=client", "-o", "json").out)
        for zone, code in ("Asia/Tokyo", 0), ("Asia/Nowhere", 1):
            job["spec"]["timeZone"] = zone
            done = self.kubectl("create", "--dry-run=server", "-f", "-",
                                input=json.dumps(job), check=False)
            self.assertEqual(done.code, code, done)

    def test_names_and_users_of_other_name_services(self):
        (self.root / "usr/local/bin/getent").write_text(GETENT)
        (self.root / "usr/local/bin/getent").chmod(0o755)
        (self.root / "etc/nsswitch.conf").write_text(
            "hosts: files mdns4 [NOTFOUND=return] dns\npasswd: sss\n")
        config = (self.root / "out/martlet.kubeconfig").read_text()
        for name, code in ("localhost", 0), ("api.test", 0), ("absent.test", 1):
            (self.root / "tmp/config").write_text(config.replace("127.0.0.1", name))
            done = self.inside("martlet", "changes", "--kubeconfig", "/tmp/config", check=False)
            self.assertEqual(done.code, code, done)

        # Only a supplementary group may write here.
        home = self.root / "home/ada"
        home.mkdir(parents=True)
        os.chown(home, 0, 4444)
        home.chmod(0o770)
        self.inside("env", "-u", "KUBECONFIG", "SUDO_UID=4242", "martlet", "kubeconfig", "--merge")
        written = (home / ".kube/config").stat()
        self.assertEqual((written.st_uid, written.st_gid), (4242, 4343))

    def test_the_shim(self):
        start = ["--data-dir", "/tmp/process"]
        self.inside("martlet", "start", *start, "--runtime", "process", "--replicas", "1",
                    "--store-port", "3379", "--api-port", "7443", "--proxy-health-port", "0")
        self.addCleanup(self.inside, "martlet", "stop", *start)
        kubectl = [KUBECTL, "--kubeconfig", str(self.root / "tmp/process/kubeconfig")]
        wait_for("a pod", lambda: run([*kubectl, "run", "p", "--image=i", "--restart=Never",
                                       "--command", "--", "echo", "hello"]))
        wait_for("its output", lambda: run([*kubectl, "logs", "p"]).out == "hello\n")

    def test_check_starts_a_sandbox(self):
        self.assertIn("ok      pod sandbox", self.inside("martlet", "check").out)
        (self.root / "tmp/broken").mkdir()
        shutil.copy(self.root / "usr/bin/conntrack", self.root / "tmp/broken/runc")
        path = "PATH=/tmp/broken:" + ENVIRONMENT["PATH"]
        done = self.inside("env", path, "martlet", "check", check=False)
        self.assertEqual(done.code, 1)
        self.assertIn("MISSING pod sandbox: no sandbox starts: ", done.out)
        self.assertEqual(list(self.root.glob("var/lib/martlet/.martlet-check-*")), [])

    def test_a_damaged_tarball_installs_nothing(self):
        with open(self.unpacked / "martlet", "ab") as file:
            file.write(b"\0")
        done = run([str(self.unpacked / "install"), str(self.folder / "other")], check=False)
        self.assertEqual(done.code, 1)
        self.assertIn("martlet: FAILED", done.err)
        self.assertFalse((self.folder / "other").exists())


if __name__ == "__main__":
    unittest.main()

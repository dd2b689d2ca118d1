"""After a cluster restore, a host that has kept its disk and its pods goes back too."""

import contextlib
import unittest

from claims import CLAIM, create, template, user
from cluster import wait_for
from hosts import Lan
from pods import IDLE, mount, resource
from test_join import PROCESS

SECRET = [{"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "login", "key": "word"}}}]


def on(node, pod):
    return {"nodeSelector": {"kubernetes.io/hostname": node}, **pod}


class SurvivingAgent(unittest.TestCase):
    def test_no_pod_runs_on_or_beside_newer_data(self):
        lan = self.enterContext(contextlib.closing(Lan()))
        s1, a1 = lan.add("s1"), lan.add("a1")
        s1.start("server", "--cluster-init", *PROCESS).ready()
        a1.join("agent", s1, *PROCESS).ready()
        # `files` notes at each start whether the member that ignores SIGTERM still runs.
        lock, seen = lan.folder / "both/lock", lan.folder / "both/seen"
        lock.parent.mkdir()
        lock.touch()
        stubborn = user("rows", "trap '' TERM; exec flock -F /both/lock sleep 9999")
        files = user("files", f"(flock -n /both/lock echo alone || echo no) >>/both/seen; {IDLE}")
        for pod in stubborn, files:
            pod["volumes"].append({"name": "both", "hostPath": {"path": str(lock.parent)}})
            pod["containers"][0]["volumeMounts"].append(mount("both", "/both"))
        web = template(IDLE, volumes=[{"name": "data", "emptyDir": {}}])
        web["containers"][0]["env"] = SECRET
        cache = resource("PersistentVolumeClaim", "cache", spec=CLAIM)
        cache["metadata"]["annotations"] = {"martlet.io/backup-exclude": "true"}
        create(s1, "default", resource("Secret", "login", stringData={"word": "first"}), cache,
               *(resource("PersistentVolumeClaim", name, spec=CLAIM)
                 for name in ("files", "rows", "unused")),
               resource("Pod", "files", spec=on("s1", files)),
               resource("Pod", "rows", spec=on("a1", user("rows"))),
               resource("Pod", "cache", spec=on("a1", user("cache"))),
               resource("Pod", "web", spec=on("a1", web)))

        def shell(pod, script):
            return s1.kubectl("exec", pod, "--", "sh", "-c", script).out.strip()

        def write(word):
            for pod in "files", "rows", "cache":
                wait_for(pod, lambda pod=pod: shell(pod, f"echo {word} | tee /data/word"))

        write("first")
        s1.run("martlet", "backup", "save", "file", "--with-volumes")
        write("second")
        s1.kubectl("patch", "secret", "login", "-p", '{"stringData": {"word": "second"}}')
        s1.kubectl("delete", "pod", "web", "rows", "--now")
        create(s1, "default", resource("Pod", "web", spec=on("a1", web)),
               resource("Pod", "newer", spec=on("a1", stubborn)))
        wait_for("the new Secret", lambda: shell("web", "echo $WORD") == "second")
        wait_for("the newer member", lambda: s1.run("flock", "-n", str(lock), "true",
                                                    check=False).code == 1)
        seen.unlink()
        unused = resource("Pod", "unused", spec=on("a1", user("unused")))
        create(s1, "default", unused)
        wait_for("newer data", lambda: shell("unused", "echo second | tee /data/late"))

        a1.connect(False)
        s1.stop()
        s1.run("martlet", "reset")
        s1.data.rename(s1.home / "old")
        s1.start("server", "--cluster-init", "--restore", "file").ready()
        self.assertIn("in default wait for a1 to connect", s1.output)
        wait_for("the hold", lambda: "earlier volume to stop" in s1.kubectl("get", "events").out)
        a1.connect(True)
        for pod, word in ("files", "first"), ("rows", "first"), ("cache", "second"):
            wait_for(pod, lambda pod=pod, word=word: shell(pod, "cat /data/word") == word,
                     seconds=120)
        wait_for("the saved Secret", lambda: shell("web", "echo $WORD") == "first")
        self.assertEqual(seen.read_text(), "alone\n")
        [newer] = a1.data.glob("node/storage/.trash/*/*/word")
        self.assertEqual(newer.read_text(), "second\n")
        wait_for("the end of the offer", lambda: not any(s1.data.glob("restored-volumes/*")))
        self.assertEqual([volume["status"]["phase"] for volume in s1.get("pv")["items"]],
                         ["Bound"] * 3)
        create(s1, "default", unused)
        self.assertEqual(wait_for("the empty claim", lambda: shell("unused", "ls /data; echo end")),
                         "end")

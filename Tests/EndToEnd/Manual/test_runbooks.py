"""The commands of docs/runbooks, as somebody would paste them who is in that situation."""

import os
import re
import shutil
import subprocess
import time
import unittest
from dataclasses import replace

from cluster import DUMP, ETCDCTL, MARTLET, ROOT, Cluster, run, wait_for
from etcd import WHEEL
from test_bad_files import flip_all
from transcripts import CLUSTERS, Terminal, follow, page

RESTORES = "../reference/backups.md#Restore a cluster"
MOVE = "move-a-cluster.md"
ARCHIVE = "../reference/store.md#Archive the log"


def blocks(name):
    """The ```sh blocks of a runbook, or of its section `PAGE#HEADING`, each a list of commands."""
    name, _, heading = name.partition("#")
    text = (ROOT / "docs" / "runbooks" / name).read_text()
    if heading:
        text = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    found = re.findall(r"^ *```sh\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL)
    return [[line.strip() for line in block.splitlines()] for block in found]


class BlockTests(unittest.TestCase):
    def test_no_block_stands_there_untried(self):
        text = "".join(path.read_text() for path in ROOT.glob("Tests/EndToEnd/*/test_*runbooks.py"))
        tried = set(re.findall(r'self\.paste\("([a-z-]+\.md)", (\d)', text))
        for name in set(os.listdir(ROOT / "docs" / "runbooks")) - {MOVE}:
            for number in range(len(blocks(name))):
                self.assertIn((name, str(number)), tried)
        for number in range(len(blocks(RESTORES))):
            self.assertIn(f"self.paste(RESTORES, {number}", text)

    def test_each_section_on_moving_a_cluster_is_followed(self):
        """Those tests unpack all blocks of a section, so one more makes them fail."""
        text = "".join((ROOT / "Tests" / name).read_text() for name in (
            "Harness/kubeadm.py", "EndToEnd/Backups/test_move_in.py"))
        followed = re.findall(r'\w = (?:kubeadm\.)?blocks\("([\w ]+)"\)', text)
        self.assertCountEqual(
            [block for heading in set(followed) for block in blocks(f"{MOVE}#{heading}")],
            blocks(MOVE))


class RunbookTests(unittest.TestCase):
    def setUp(self):
        self.started = []

    def tearDown(self):
        for process in self.started:
            process.terminate()
        for process in self.started:
            process.wait(timeout=20)
        self.cluster.close()

    def begin(self, *flags, replicas=3):
        """A cluster in the place of `default`, below a home of its own, with a few keys."""
        self.cluster = Cluster(nodes=0, replicas=replicas, flags=["--store-only", *flags])
        self.folder = self.cluster.scratch
        self.cluster.directory = f"{self.folder}/{CLUSTERS}/default"
        os.makedirs(os.path.dirname(self.cluster.directory))
        os.makedirs(self.folder + "/bin")
        for program in (MARTLET, DUMP, ETCDCTL):
            os.symlink(program, f"{self.folder}/bin/{os.path.basename(program)}")
        self.cluster.up()
        for number in range(10):
            self.cluster.store("put", f"/some/prefix/{number}", f"value-{number}")
        self.cluster.store("put", "/some/key", "right")

    def paste(self, runbook, number, **replacing):
        """Runs the commands of a block one after the other; what all of them wrote."""
        out = ""
        for line in blocks(runbook)[number]:
            # First, because a revision or a time that is put in may look like a port.
            line = self.with_own_ports(line)
            for old, new in replacing.items():
                line = re.sub(old, new, line)
            if line.startswith(("martlet up", "martlet server")):
                self.start(line)
                continue
            done = self.bash(line)
            # What was started in another terminal may not lead or follow yet.
            end = time.monotonic() + 30
            while done.code != 0 and self.started and time.monotonic() < end:
                time.sleep(0.3)
                done = self.bash(line)
            self.assertEqual(done.code, 0, f"$ {line}\n{done}")
            out += done.out
        return out

    def bash(self, line):
        return run(["bash", "-c", line], check=False, env=self.environment(), cwd=self.folder)

    def environment(self):
        return {**os.environ, "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
                "HOME": self.folder, "DATA": self.cluster.directory}

    def with_own_ports(self, line):
        """The ports of this test instead of those that `martlet up` chooses."""
        return re.sub(r"\b24(\d\d)\b", lambda found: str(
            self.cluster.store_port + int(found.group(1)) + 2400 - 2379), line)

    def start(self, line):
        """What goes on running in a terminal of its own."""
        words = line.split()
        if words[1] == "up":
            words += ["--store-only", "--store-port", str(self.cluster.store_port)]
        terminal = f"{self.folder}/terminal-{len(self.started)}"
        with open(terminal, "w") as out:
            process = subprocess.Popen(words, cwd=self.folder, env=self.environment(), stdout=out,
                                       stderr=out, start_new_session=True)
        self.started.append(process)
        if words[1] == "up":
            try:
                wait_for("its first words", lambda: re.search(
                    "^ready|does not vote|stays stopped", open(terminal).read(), re.MULTILINE))
            except AssertionError as error:
                raise AssertionError(f"$ {line}\n{open(terminal).read()}") from error

    def get(self, key, directory):
        return self.bash(f"martlet store get --data-dir {directory} {key} --print-value-only").out

    def test_a_time(self):
        self.begin("--archive", replicas=1)
        time.sleep(1.1)
        self.cluster.store("put", "/some/key", "wrong")
        self.cluster.stop()
        out = self.paste(ARCHIVE, 1)
        times = re.findall(r"\d{4}-\d\d-\d\dT[\d:.]+Z", out)
        self.assertEqual(len(times), 2, out)
        self.paste(ARCHIVE, 2, **{r"\S*T21:52:54Z": times[0]})
        self.assertEqual(self.get("/some/key", "then"), "right\n")


@unittest.skipUnless(os.environ.get("MARTLET_ISOLATED"), "the pages' ports need tools/isolated")
class StorePageTests(unittest.TestCase):
    """The store's guide, and the runbooks for the store that it starts."""

    def setUp(self):
        self.terminal = Terminal()
        self.addCleanup(self.terminal.close)
        self.data = self.terminal.home / CLUSTERS / "stock"

    def follow(self, name, *headings, before=None):
        follow(page(name, *headings), {"": self.terminal}, before)

    def out(self, command):
        done = self.terminal.run(command)
        self.assertEqual(done.code, 0, f"$ {command}\n{done}")
        return done.out

    def begin(self):
        self.follow("guides/store.md", "Start three replicas")

    def etcdctl(self, number, *words, **options):
        pki = self.data / "pki"
        return run([ETCDCTL, f"--endpoints=https://127.0.0.1:{2369 + 10 * number}",
                    f"--cacert={pki}/ca.crt", f"--cert={pki}/client.crt", f"--key={pki}/client.key",
                    *words], **options)

    def check_the_second_replica_serves(self):
        wait_for("it serves", lambda: self.etcdctl(2, "endpoint", "health"))
        self.assertEqual(self.etcdctl(2, "get", "/stock/apples").out, "/stock/apples\n10\n")

    def test_the_guide(self):
        self.follow("guides/store.md")

    def test_members(self):
        def lose_a_directory():
            shutil.rmtree(self.data / "replica-2")
            wait_for("it is told", lambda: "has lost its directory" in (
                self.data / "up.log").read_text())

        def fail_a_sync():
            self.check_the_second_replica_serves()
            (self.data / "replica-2/failed").write_text("sync failed: Input/output error\n")

        def check_the_replacement():
            self.check_the_second_replica_serves()
            self.assertTrue((self.data / "replica-2.old/failed").exists())
            wait_for("three voters", lambda: members().count("false") == 3)

        def members():
            return self.out("martlet store member list --name stock")

        self.begin()
        self.follow("runbooks/change-members.md", before={
            "Replace a replica": lose_a_directory,
            "Replace a replica that stays stopped": fail_a_sync,
            "Add and remove replicas": check_the_replacement})
        self.assertNotIn("replica-3", members())

    def test_five_replicas(self):
        self.begin()
        add, start, status, *_ = page("runbooks/change-members.md", "Add and remove replicas")
        follow([add, start, status], {"": self.terminal})
        self.out(add.command.replace("replica-4", "replica-5").replace("2410", "2420"))
        self.terminal.start(start.command.replace("--replica 4", "--replica 5"))
        wait_for("all vote", lambda: self.out(
            "martlet store member list --name stock").count("false") == 5)

    def test_a_lost_quorum(self):
        self.begin()
        self.check_the_second_replica_serves()
        stop, *rest = page("runbooks/lost-quorum.md")
        self.terminal.type(stop)
        for number in 1, 3:
            shutil.rmtree(self.data / f"replica-{number}")
        follow(rest, {"": self.terminal})
        self.out("martlet dump stock.copy/replica-2 stat")
        self.check_the_second_replica_serves()

    def test_a_full_disk(self):
        self.data.parent.mkdir(parents=True)
        run(["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", str(self.data.parent)])
        self.addCleanup(run, ["umount", "-l", str(self.data.parent)])
        self.addCleanup(self.terminal.run, "martlet stop stock --now")
        self.begin()
        count = 0

        def is_refused(number):
            nonlocal count
            done = self.etcdctl(number, "put", f"/logs/{count}", input=os.urandom(50_000).hex(),
                                check=False)
            if done.code == 0:
                count += 1
            else:
                self.assertIn("database space exceeded", done.err)
            return done.code != 0

        # An early alarm ends by itself when the replicas cut their logs.
        self.assertTrue(any(all(map(is_refused, (1, 2, 3) * 4)) for _ in range(2000)))
        alarms, delete, *rest = page("runbooks/full-disk.md")
        follow([alarms, replace(delete, output=str(count), varying=[]), *rest], {"": self.terminal})
        self.check_the_second_replica_serves()

    def test_a_corrupt_disk(self):
        self.out("martlet start stock --store-only --replicas 1")
        self.out("martlet store put --name stock /stock/apples 10")
        self.out("martlet store put --name stock /stock/pears out-of-stock")
        self.assertIn("log", self.out(f"martlet dump {self.data}/replica-1 verify"))
        self.out("martlet stop stock")
        flip_all(str(self.data / "replica-1/keyspace/data.mdb"), b"out-of-stock")
        self.follow("runbooks/corrupt-disk.md")

    def test_a_migration_from_etcd(self):
        home = self.terminal.home
        (home / "etcd.yaml").write_text("name: infra1\ndata-dir: etcd-data\n"
                                        "listen-client-urls: http://127.0.0.1:2379\n"
                                        "advertise-client-urls: http://127.0.0.1:2379\n")
        etcd = subprocess.Popen([WHEEL / "etcd", "--config-file", "etcd.yaml"], cwd=home,
                                stderr=subprocess.DEVNULL)

        def stop_etcd():
            etcd.terminate()
            etcd.wait(timeout=60)

        self.addCleanup(stop_etcd)
        self.addCleanup(self.terminal.run, "martlet stop --data-dir moved --now")
        wait_for("etcd", lambda: self.out("etcdctl put /stock/apples 10"))
        name = "runbooks/move-from-etcd.md"
        # The import comes first here, because it needs etcd too.
        imported = page(name, "Import a snapshot", "Go back to etcd")
        follow([*imported, *(step for step in page(name) if step not in imported)],
               {"": self.terminal}, before={"Start Martlet": stop_etcd})
        self.out(f"{WHEEL}/etcdutl snapshot restore for-etcd.db --data-dir again")


if __name__ == "__main__":
    unittest.main()

"""The pages of docs/tutorials and the CI guide's workflow, run as written, with their own ports."""

import os
import re
import shutil
import sys
import unittest

import swift_stand_in
import yaml
from cluster import ROOT, run
from hosts import SWITCH, Lan
from images import require_containerd
from transcripts import Terminal, steps

TUTORIALS = ROOT / "docs/tutorials"
EXTRA_SECONDS = 300


def block(text, *marks):
    return "".join(f"<!-- {mark} -->\n" for mark in marks) + f"```console\n{text}\n```\n"


def mount_empty(folder):
    os.makedirs(folder, exist_ok=True)
    run(["mount", "-t", "tmpfs", "tmpfs", folder])


def log_in(test, machine):
    """A terminal on a machine of a `Lan`. Its scp copies into the others' homes."""
    folder = machine.lan.folder
    machine.run("sh", "-ec", f"echo nameserver {SWITCH} >/run/resolv.conf\n"
                "[ ! -e /etc/resolv.conf ] || mount --bind /run/resolv.conf /etc/resolv.conf")
    terminal = Terminal(["nsenter", f"--target={machine.pid}", "--net", "--uts", "--mount"])
    test.addCleanup(terminal.close)
    test.addCleanup(terminal.run, "martlet stop")
    (folder / f"{machine.name}:").symlink_to(terminal.home)
    terminal.provide("scp", f'[ "$1" = -q ] && cp "$2" "{folder}/$3/"')
    return terminal


class TranscriptTests(unittest.TestCase):
    def test_commands_of_several_lines(self):
        found = steps(block("$ a \\\n  b\none\n$ cat <<END\n$ text\nEND\ntwo\n$ c"))
        self.assertEqual([(step.command, step.output) for step in found], [
            ("a \\\n  b", "one\n"), ("cat <<END\n$ text\nEND", "two\n"), ("c", "")])

    def test_prompts_name_their_hosts(self):
        found = steps(block("s1$ a\ncosts 5$ each\nspare$ b\n$ c"))
        self.assertEqual([(step.host, step.command, step.output) for step in found], [
            ("s1", "a", "costs 5$ each\n"), ("spare", "b", ""), ("", "c", "")])

    def test_only_what_is_marked_may_differ(self):
        for shown, marks, right, wrong in [
            ("", [], "\n", ["warning"]),
            ("a.b  1", [], " a.b 1\n", ["axb 1", "a.b 2", "a.b 1\nmore", "more\na.b 1", ""]),
            ("a … z", [], "a b c z", ["a b\nc z", "a b"]),
            ("a\n…\nz", [], "a\nb\nc\nz", ["a\nb", "a\nbz"]),
            ("up 12", [r"varies: \d+", "varies: up|down"], "down 7", ["7 down", "left 12", "up"]),
        ]:
            [step] = steps(block("$ command\n" + shown, *marks))
            self.assertTrue(step.accepts(0, right), shown)
            self.assertFalse(step.accepts(1, right), shown)
            for output in wrong:
                self.assertFalse(step.accepts(0, output), output)

    def test_nothing_on_a_page_is_ignored(self):
        for page in ("```sh\n$ a\n```\n", block("a"), block("$ a", "wait"),
                     "<!-- waits -->\n\n" + block("$ a")):
            self.assertRaises(ValueError, steps, page)

    def test_a_block_is_passed_over_only_with_a_reason(self):
        found = steps("## One\n<!-- not typed: needs systemd -->\n```sh\n# a\n```\n" + block("$ b"))
        self.assertEqual([(step.heading, step.command) for step in found], [("One", "b")])
        self.assertRaises(ValueError, steps, block("$ a", "not typed: shows output"))

    def test_the_terminal(self):
        terminal = Terminal()
        self.addCleanup(terminal.close)
        os.mkfifo(terminal.home / "fifo")
        for step in steps(block("$ mkdir a && cd a\n$ b=c\n$ echo $b ${PWD##*/} >&2\nc a")
                          + block("$ echo >>tries; wc -l <tries\n2", "waits")
                          + block("$ sh -c 'echo up; cat ~/fifo'\nup", "keeps running")
                          + block("$ echo >~/fifo")
                          + block("$ false | cat", "exits: 1")):
            terminal.type(step)
        for step in steps(block("$ echo a\nb\n$ false && true")):
            self.assertRaises(AssertionError, terminal.type, step)

    def test_every_tutorial_has_a_test(self):
        for page in TUTORIALS.glob("*.md"):
            self.assertIn("test_" + page.stem.replace("-", "_"), dir(TutorialTests))

    def test_the_plugin_is_the_example(self):
        example = (ROOT / "examples/plugin/Sources/main.swift").read_text()
        self.assertIn(re.sub(r"(?m)^//.*\n", "", example), (TUTORIALS / "plugin.md").read_text())


@unittest.skipUnless(os.environ.get("MARTLET_ISOLATED"), "the pages' ports need tools/isolated")
class TutorialTests(unittest.TestCase):
    def setUp(self):
        self.terminal = Terminal()
        self.addCleanup(self.terminal.close)

    def follow(self, name, **hosts):
        terminals = hosts or {"": self.terminal}
        for step in steps((TUTORIALS / name).read_text()):
            terminals[step.host].type(step)

    def give_podman_its_own_state(self):
        for folder in "/var/lib/containers", "/run/containers", "/run/libpod":
            mount_empty(folder)
        settings = self.terminal.home / "containers.conf"
        settings.write_text(
            '[engine]\ncgroup_manager = "cgroupfs"\nevents_logger = "none"\nlock_type = "file"\n'
            f'[network]\nnetwork_config_dir = "{self.terminal.home}/networks"\n')
        self.terminal.environment |= {"CONTAINERS_CONF": str(settings), "STORAGE_DRIVER": "vfs"}

    def test_store(self):
        self.terminal.provide_checkout("martlet")
        self.follow("store.md")

    def test_why(self):
        self.follow("why.md")

    def test_hosts(self):
        require_containerd()
        lan = Lan()
        self.addCleanup(lan.close)
        mount_empty("/mnt/backups")
        names = "s1", "s2", "s3", "spare"
        self.follow("hosts.md", **{name: log_in(self, lan.add(name)) for name in names})

    def follow_with_swift(self, name):
        if not swift_stand_in.DESCRIPTION.exists():
            self.skipTest("the programs are not in their build")
        self.terminal.provide("swift", f'"{sys.executable}" "{swift_stand_in.__file__}" "$@"')
        self.follow(name)

    def test_plugin(self):
        self.follow_with_swift("plugin.md")

    def test_job_queue(self):
        self.follow_with_swift("job-queue.md")
        for name in "Sources/JobQueue/JobQueue.swift", "Tests/JobQueueTests/JobQueueTests.swift":
            self.assertEqual((self.terminal.home / "job-queue" / name).read_text(),
                             (ROOT / "examples/job-queue" / name).read_text())

    def test_helm(self):
        require_containerd()
        for program in "podman", "helm":
            if not shutil.which(program, path=self.terminal.environment["PATH"]):
                self.skipTest(f"{program} is not installed")
        self.give_podman_its_own_state()
        self.follow("helm.md")
        self.run_the_workflow()

    def run_the_workflow(self):
        """On the files that the tutorial has left, as in a fresh checkout of them."""
        page = (ROOT / "docs/guides/ci.md").read_text()
        workflow = yaml.safe_load(re.search(r"(?s)```yaml\n(.*?)```", page)[1])
        _, install, *rest = workflow["jobs"]["test"]["steps"]
        # It changes the machine. test_tarball runs the tarball's installer.
        self.assertEqual(install["name"], "Install Martlet")
        for command in ["martlet delete tutorial --yes", *(step["run"] for step in rest)]:
            done = self.terminal.run(command.replace("sudo ", ""))
            self.assertEqual(done.code, 0, f"$ {command}\n{done}")


if __name__ == "__main__":
    unittest.main()

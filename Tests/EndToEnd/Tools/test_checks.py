"""The static checks and the test runner, on a scratch project with deliberate faults."""

import pathlib
import re
import shutil
import sys
import tempfile
import unittest

from cluster import ROOT, run

sys.path.append(str(ROOT / "tools"))
from linting import layers, printing, settings, typed

FAULTS = [
    ("tools/unused.py", "import os\n", "F401"),
    ("Tests/test_unused.py", "import os\n", "F401"),
    ("tools/untyped", "#!/usr/bin/env python3\ndef f(x):\n    return x\n", "no-untyped-def"),
    ("tools/unquoted", "#!/bin/bash\necho $1\n", "SC2086"),
    ("Sources/Support/CNew/new.c", "int f(int x) { return 0; }\n", "unused-parameter"),
    ("tools/new/New.swift", "let  x = 1\n", "Spacing"),
    ("Sources/Plugins/Network/Ingress/New.swift", "public import Scheduler\n", "of another plugin"),
    ("Sources/Storage/Store/New.swift", "import Objects\n", "not in a lower layer"),
    ("Sources/Etcd/EtcdMember/New.swift", "import Objects\n", "EtcdMember imports Objects"),
    ("Sources/Plugins/Dashboard/New.swift", "import Diagnosis\n", "part of another plugin"),
    ("Sources/Plugins/Network/Ingress/New.swift", "import ClusterDNS\n", "of another plugin"),
    ("Sources/Hosts/Supervisor/Supervisor/New.swift", "import MartletStore\n",
     "nothing of Libraries"),
    ("Sources/Plugins/Unknown/New.swift", "import Basics\n", "Unknown is not listed"),
    ("Sources/Support/Scheduler/New.swift", "import Basics\n", "Support/Scheduler is not listed"),
    ("Sources/Plugins/Network/ClusterDNS/New.swift", "import Keyspace\n", "the storage engine"),
    ("Sources/Plugins/Scheduler/New.swift", "import AgentCore\n", "not in a lower layer"),
    ("Sources/Plugins/NodeAgent/CRI/New.swift", "import Scheduler\n", "part of another plugin"),
    ("Sources/Hosts/Configuration/HostFiles/New.swift", "import ClusterDNS\n",
     "is in PluginParameters"),
    ("Sources/Hosts/Configuration/HostPlan/New.swift", "import Host\n",
     "is pure, but imports Host"),
    ("Sources/Plugins/Network/IngressRoutes/New.swift", "import enum Host.Files\n", "is pure, but"),
    ("docs/file.md", "[a](missing.md)\n", "no such file"),
    ("docs/heading.md", "# One\n[a](#two)\n", "no such heading"),
]
MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let low: Target = .target(name: "Low", dependencies: [%s], path: "Low")
let high: Target = .target(name: "High", dependencies: [%s], path: "High")
let package = Package(name: "sample", targets: [low, high])
"""
# Stands for the scheduler. The log of its first stage is that stage's name.
ECHOING = 'echoing() { echo "$2" >"$1/0"; echo 1 >"$1/0.seconds"; }'


class CheckTests(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in "tools/linting", "tools/testing":
            shutil.copytree(ROOT / name, self.root / name)
        for name in ("tools/linting/lint", "tools/isolated", "ruff.toml", "mypy.ini",
                     ".swift-format", "Package.swift", "Tests/EndToEnd/run.py",
                     "Tests/Harness/cluster.py", "Tests/Harness/reports.py",
                     "Tests/Harness/polled_reads.py", ".gitignore"):
            self.write(name, (ROOT / name).read_text()).chmod(0o755)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def lint(self, path):
        return run([str(self.root / "tools/linting/lint"), str(path)], check=False, timeout=180)

    def test_faults_in_untracked_files_fail(self):
        run(["git", "init", "--quiet", str(self.root)])
        for name, text, message in FAULTS:
            with self.subTest(name):
                done = self.lint(self.write(name, text))
                self.assertEqual(done.code, 1, done)
                self.assertIn(message, done.out + done.err)

    def test_only_an_assertion_of_the_owner_counts(self):
        refused = {
            "Plain": "func f() { assert(count > 0) }",
            "Alike": "func f() { assertionFailure() }",
            "Constant": "func f() { assertOwner(true) }",
            "Quoted": 'let text = "assertOwner(isLocked)"',
            "Idle": "let idle: ExclusiveUse = ExclusiveUse()",
            "Outer": "class Inner: @unchecked Sendable { func f() { owner.assertCurrent() } }"}
        accepted = {
            "Loop": "func f() { assertOwner(loop.inEventLoop) }",
            "Begun": "let turn: ExclusiveUse; func f() { turn.begin() }"}
        done = self.lint(self.write("Sources/Support/Host/New.swift", "".join(
            f"class {name}: @unchecked Sendable {{ {body} }}\n"
            for name, body in (refused | accepted).items())))
        self.assertEqual(re.findall(r"(\w+) is @unchecked", done.out), list(refused))

    def test_closures_that_the_compiler_breaks_are_found(self):
        functions = {"func both": "a + b", "func one": "a", "func copied": "[b] in a + b",
                     "@inline(never)\nfunc apart": "a + b"}
        text = "".join(f"{head}() -> Source {{\n    var (a, b) = (0, 0)\n"
                       f"    return {{ {body} }}\n}}\n" for head, body in functions.items())
        done = self.lint(self.write("Sources/Support/Host/New.swift",
                                    text + "let held: Locked<() -> Void> = Locked({})\n"))
        self.assertEqual(re.findall(r"(\w+) returns a closure", done.out), ["both"])
        self.assertIn("a lock holds a bare closure", done.out)

    def test_code_that_deletes_reads_through_the_views(self):
        refused = ['pod.spec["nodeName"]', "pod.json[key]", 'json.path("spec", "nodeName")',
                   'status.time("startTime")', 'owner?.uid ?? ""', 'copy["kind"] == kind']
        text = '// Untyped: a reason.\n_ = token["iss"]\n\njson["kind"] = labels["app"]\n'
        text += "".join(f"_ = {read}\n" for read in refused)
        done = self.lint(self.write("Sources/Plugins/Controllers/Jobs/New.swift", text))
        self.assertEqual(done.code, 1, done)
        self.assertEqual(re.findall(r"lint: \S+New.swift:(\d+): ", done.out),
                         ["5", "6", "7", "8", "9", "10"])

    def test_only_the_command_line_prints_and_words_commands(self):
        allowed = ['// print("x")', 'log.warning("say(x); run `martlet stop`")', "table.print()",
                   'throw HostError("it belongs to `martlet up`", remedy: .stop)']
        refused = ['print("x")', 'say("x")', "Glibc.write(STDERR_FILENO, bytes, 1)",
                   'throw HostError(text(1) + "; run `martlet stop`")',
                   'notify(.note("see `kubectl get nodes`"))']
        text = "".join(line + "\n" for line in allowed + refused)
        for folder, lines in (("Hosts/Supervisor/Launcher", ["5", "6", "7", "8", "9"]),
                              ("Programs/CLI", [])):
            done = self.lint(self.write(f"Sources/{folder}/New.swift", text))
            self.assertEqual(re.findall(r"New.swift:(\d+): only the CLI", done.out), lines)

    def test_a_target_declares_exactly_what_it_imports(self):
        self.write("Low/Low.swift", "import Glibc\n")
        self.write("High/High.swift", "import Low\n")
        for low, high, message in [
                ("", '"Low"', "lint: ok"),
                ("", '.target(name: "Low")', "High imports Low, but does not declare it"),
                ('"High"', '"Low"', "Low declares High, but does not import it")]:
            manifest = self.write("Package.swift", MANIFEST % (low, high))
            self.assertIn(message, self.lint(manifest).out)

    def test_a_target_needs_its_folder(self):
        self.write("High/High.swift", "import Low\n")
        manifest = self.write("Package.swift", MANIFEST % ("", '"Low"'))
        self.assertIn("Low has no folder Low", self.lint(manifest).out)

    def changed_manifest(self, module, addition):
        """What the check says once this module of the real manifest also imports another."""
        text, count = re.subn(rf'(/{module}",\s*")', rf"\1{addition} ",
                              (ROOT / "Package.swift").read_text(), count=1)
        self.assertEqual(count, 1)
        return self.lint(self.write("Package.swift", text)).out

    def test_a_module_does_not_reach_indirectly_what_it_must_do_without(self):
        for module, addition, message in [
                ("MemberFiles", "Views", "EtcdMember must not depend on Views, but does"),
                ("Processes", "Store", "Processes must not depend on Store"),
                ("NetworkBudget", "Admission", "ClusterDNS must not depend on Admission"),
                ("BackupFiles", "Scheduler", "martlet-dump must not depend on Scheduler"),
                ("HostFiles", "Addresses", "Credentials must not depend on Addresses"),
                ("VolumeCopies", "Joining", "Restoring must not depend on CRI, ServiceProxy"),
                ("VolumeCopies", "APIServer", "VolumeCopies must not depend on APIServer"),
                ("ReplicaCore", "KeyspaceInspection", "ReplicaCore must not depend on Keyspace")]:
            with self.subTest(module=module, addition=addition):
                self.assertIn(message, self.changed_manifest(module, addition))

    def test_every_path_that_a_rule_names_exists(self):
        files = [str(path.relative_to(ROOT)) for path in ROOT.glob("Sources/**/*.swift")]
        named = [*typed.GUARDED, *settings.EDGES, *settings.CHECKED, *printing.MAY_PRINT,
                 *(path for paths in layers.OUT_OF_REACH.values() for path in paths),
                 *re.findall(r"Sources/[\w/]+", (ROOT / "tools/lint").read_text())]
        self.assertEqual([start for start in named
                          if not any(file.startswith(start) for file in files)], [])

    def test_a_pure_module_may_import_a_value_by_name(self):
        source = self.write("Sources/Plugins/Network/IngressRoutes/New.swift",
                            "import struct HTTP.HTTPHeaders\n")
        self.assertEqual(self.lint(source).code, 0)

    def test_the_diagram_follows_the_manifest(self):
        advice = "run tools/generators/make-module-diagram"
        for name in "docs/images/modules.dot", "docs/images/modules.svg":
            self.write(name, (ROOT / name).read_text())
        self.assertNotIn(advice, self.lint(self.root / "Package.swift").out)
        self.assertIn(advice, self.changed_manifest("Basics", "Store"))
        self.write("docs/images/modules.svg", "<svg/>")
        self.assertIn(advice, self.changed_manifest("Basics", ""))

    def test_a_moved_file_stays_exempt_but_a_namesake_is_checked(self):
        moved = self.write("Tests/Moved/wire.py", "import os\n")
        self.assertEqual(self.lint(moved).code, 0)
        self.assertEqual(self.lint(self.write("Tests/Harness/wire.py", "import os\n")).code, 0)
        self.assertEqual(self.lint(moved).code, 1)

    def test_every_page_is_within_two_links_of_the_index(self):
        self.write("docs/README.md", "[a](guides/one.md) [b](guides)\n")
        self.write("docs/guides/one.md", "[a](../two.md#two)\n")
        self.write("docs/two.md", "# Two\n[a](three.md)\n")
        self.write("docs/three.md", "")
        self.write("docs/guides/orphan.md", "[a](../README.md)\n")
        done = self.lint(self.root / "docs")
        self.assertEqual((done.code, done.out.splitlines()), (1, [
            f"lint: docs/{name}.md: not within two links of docs/README.md"
            for name in ("guides/orphan", "three")]))

    def test_a_swift_file_is_linted_again_when_it_or_the_settings_change(self):
        source = self.write("fuzz/Lines.swift", "let first: Int = 1\n")
        for text, code in [("let first: Int = 1\n", 0), ("let first:Int = 1\n", 1)] * 2:
            source.write_text(text)
            self.assertEqual(self.lint(source).code, code, text)
        source.write_text("let first: Int = 1\n")
        self.write(".swift-format", '{"version": 1, "lineLength": 10}')
        self.assertEqual(self.lint(source).code, 1)

    def stages(self, script):
        script = f"source tools/shell/stages; {ECHOING}; {script}; finish"
        return run(["bash", "-euo", "pipefail", "-c", script],
                   check=False, cwd=ROOT)

    def test_a_stage_without_its_peer_counts_as_skipped(self):
        done = self.stages("stage one true; stage two env MARTLET_TEST_KUBE_FOLDER=/none "
                           "tools/comparisons/kube-compare")
        self.assertEqual((done.code, done.out.splitlines()[-1]),
                         (0, "1 passed, 0 failed, 1 skipped"), done)
        self.assertRegex(done.out, " s  skipped  two\n")

    def test_stages_add_up_their_counts(self):
        done = self.stages("together echoing '1 passed, 0 failed, 2 skipped'; together true lost; "
                           "stage lies bash -c 'echo 5 passed, 0 failed, 4 skipped; exit 1'")
        self.assertEqual((done.code, done.out.splitlines()[-1]),
                         (1, "6 passed, 2 failed, 6 skipped"), done)

    def test_a_failed_gate_ends_the_run(self):
        done = self.stages("gate lint false; stage later echo reached")
        self.assertEqual(done.code, 1)
        self.assertNotIn("reached", done.out)

    def test_a_resumed_run_repeats_only_the_gates(self):
        done = self.stages("resumes_after=two; gate build true; stage one false; "
                           "together echoing two three")
        self.assertEqual((done.code, done.out.splitlines()[-1]),
                         (0, "2 passed, 0 failed, 2 skipped"), done)

    def test_the_summary_says_why_a_stage_was_skipped(self):
        done = self.stages("obstacle='it needs root' stage one false; stage two true")
        self.assertRegex(done.out, "skipped  one\n +skipped: it needs root\n.* ok +two\n")

    def test_a_stage_in_the_background_can_be_interrupted(self):
        script = ("from testing import jobs, running, schedule, summary\n"
                  "job = jobs.Job('one', ('grep', 'SigIgn', '/proc/self/status'))\n"
                  "running.run(schedule.Schedule([job], 1), summary.show)")
        done = run(["bash", "-c", '"$@" & wait', "-", sys.executable, "-c", script],
                   cwd=ROOT / "tools")
        self.assertEqual(int(done.out.split("SigIgn:")[1].split()[0], 16) & 2, 0)

    def test_each_length_has_the_stages_of_the_shorter_one(self):
        short, whole, long = (set(run([ROOT / "tools/test", "--list", *flags]).out.splitlines())
                              for flags in ([], ["--all"], ["--long"]))
        self.assertEqual(short - whole, {"end-to-end tests of the README"})
        self.assertLess(whole, long)
        done = run([ROOT / "tools/test", "--after", "black box"], check=False)
        self.assertEqual((done.code, done.out), (2, ""))
        self.assertIn('no stage "black box"', done.err)

    def run_modules(self, *flags, **bodies):
        for name, body in bodies.items():
            self.write(f"Tests/EndToEnd/Store/test_{name}.py",
                       "import os, signal, unittest\n"
                       f"class Tests(unittest.TestCase):\n    def test(self):\n        {body}\n")
        return run([sys.executable, str(self.root / "Tests/EndToEnd/run.py"), *flags], check=False)

    def test_runner_counts_every_kind_of_failure(self):
        done = self.run_modules(
            no_route="self.assertEqual(open('/proc/net/route').readlines()[1:], [])",
            fails="self.fail()", exits="os._exit(0)", broken="(", skips="self.skipTest('')")
        self.assertEqual((done.code, done.out.splitlines()[-1]),
                         (1, "1 passed, 3 failed, 1 skipped"), done)

    def test_runner_names_the_place_and_the_cause_in_one_line(self):
        done = self.run_modules(empty="import queue; raise queue.Empty('two\\nlines')")
        self.assertIn("FAILED test_empty.Tests.test: test_empty.py:4: _queue.Empty: two lines\n",
                      done.out)

    def test_runner_fails_a_module_whose_programs_report_a_fault(self):
        report = "print(%r, file=open(os.environ['MARTLET_BLOCKING_CALLS'], 'a'), flush=True)"
        done = self.run_modules(starts=report % "fsync\tmain task", traps=report % "abort\ttrap",
                                blocks=report % "fsync\tevent loop")
        self.assertEqual(done.out.splitlines()[-1], "3 passed, 2 failed, 0 skipped", done)
        self.assertIn("FAILED test_blocks: fsync on event loop", done.out)

    def test_runner_stops_a_module_that_hangs(self):
        done = self.run_modules("--timeout", "1", hangs="signal.pause()")
        self.assertEqual(done.code, 1)
        self.assertIn("timed out after 1 s", done.out)

    def test_runner_repeats_a_module_and_counts_every_run(self):
        done = self.run_modules("--repeat", "3", once=f"os.mkdir('{self.root}/made')")
        self.assertEqual((done.code, done.out.splitlines()[-1]),
                         (1, "1 passed, 2 failed, 0 skipped"), done)

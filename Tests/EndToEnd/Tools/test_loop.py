"""tools/check and the choice of unit tests, and what the two build profiles may be used for."""

import contextlib
import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

from cluster import BINARIES, MARTLET, ROOT, Cluster, is_quick, run

sys.path.append(str(ROOT / "tools"))
from linting.graph import reachable, read_graph
from testing.selection import INPUTS, SHARED_INPUTS, affected_tests, all_tests, matching_tests
from testing.unit import Counts, count

# It compiles a package while other modules run.
EXTRA_SECONDS = 300
MANIFEST = """// swift-tools-version: 6.2
import PackageDescription

let hasMutants = Context.environment["MARTLET_MUTANTS"] == "1"
let flag = "MUTANTS"
let targets: [Target] = [
    .target(name: "AllPrograms", path: "Sources/Support/AllPrograms"),
    .testTarget(name: "OneTests", dependencies: ["AllPrograms"], path: "Tests/OneTests"),
    .testTarget(name: "TwoTests", path: "Tests/TwoTests"),
]
let package = Package(name: "martlet", targets: targets)
"""
SOURCE = "Sources/Support/AllPrograms/Answer.swift"
ANSWER = "public func answer() -> Int { 42 }\n"
OTHER = "import Testing\n\n@Test func adds() { #expect([1].count == 1) }\n"


class CheckTests(unittest.TestCase):
    """The real tools, on a package of three files."""

    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "tools", cls.root / "tools")
        shutil.copy(ROOT / ".swift-format", cls.root)
        cls.write("tools/generators/make-messages", "#!/bin/sh\n")
        cls.write("tools/generators/make-command-reference", "#!/bin/sh\n! cat stale 2>/dev/null\n")
        cls.write(".gitignore", ".build\ntools\n")
        cls.write("Package.swift", MANIFEST)
        cls.write(SOURCE, ANSWER)
        cls.write("Tests/OneTests/One.swift", "import AllPrograms\nimport Testing\n\n"
                  "@Test func answers() { #expect(answer() == 42) }\n")
        cls.write("Tests/TwoTests/Two.swift", OTHER)
        run(["git", "init", "--quiet", str(cls.root)])

    @classmethod
    def write(cls, name, text):
        (cls.root / name).parent.mkdir(parents=True, exist_ok=True)
        (cls.root / name).write_text(text)

    def tool(self, code, name, *flags):
        done = run([self.root / "tools" / name, *flags], check=False, timeout=400)
        self.assertEqual(done.code, code, done)
        return done.out + done.err

    def test_1_the_status_follows_the_contents(self):
        self.tool(1, "check", "--status")
        self.assertIn("2 passed, 0 failed", self.tool(0, "check"))
        self.write(SOURCE, ANSWER)
        self.tool(0, "check", "--status")
        self.write("new.txt", "")
        self.assertIn("new.txt changed", self.tool(1, "check", "--status"))
        (self.root / "new.txt").unlink()
        self.tool(0, "check", "--status")

    def test_2_a_long_line_fails(self):
        self.addCleanup(self.write, SOURCE, ANSWER)
        for line in "//" + " word" * 25, f"let numbers = {list(range(40))}":
            self.write(SOURCE, ANSWER + line + "\n")
            self.assertIn(f"Answer.swift:2: {len(line)} columns", self.tool(1, "check"))
            self.tool(1, "check", "--status")

    def test_3_a_test_that_does_not_compile_fails_but_stops_no_other_target(self):
        self.addCleanup(self.write, "Tests/TwoTests/Two.swift", OTHER)
        self.write("Tests/TwoTests/Two.swift", OTHER.replace("[1]", "missing"))
        self.assertIn("cannot find 'missing'", self.tool(1, "check"))
        self.assertIn("\n1 passed, 0 failed", self.tool(0, "test", "One"))

    def test_4_a_change_is_formatted_and_runs_the_tests_that_depend_on_it(self):
        self.write(SOURCE, ANSWER.replace("42", "  41"))
        output = self.tool(1, "check")
        self.assertIn("\n0 passed, 1 failed", output)
        self.assertEqual((self.root / SOURCE).read_text(), ANSWER.replace("42", "41"))

    def test_5_what_fails_a_cheap_stage_of_the_tests_fails_here(self):
        self.write(SOURCE, ANSWER)
        for name, text, message in [("large.png", "x" * 1_000_001, "over a megabyte"),
                                    ("stale", "the page is out of date", "out of date")]:
            self.write(name, text)
            self.assertIn(message, self.tool(1, "check"))
            (self.root / name).unlink()

    def test_6_another_path_needs_no_new_plan(self):
        self.tool(0, "build")
        plan = self.root / ".build/release.yaml"
        before = plan.stat().st_mtime_ns
        run([self.root / "tools/build"], timeout=400,
            env={**os.environ, "PATH": f"{self.root}/Tests:{os.environ['PATH']}"})
        self.assertEqual(plan.stat().st_mtime_ns, before)

    def test_7_an_unpacked_archive_is_checked_too(self):
        shutil.rmtree(self.root / ".git")
        self.write(SOURCE, ANSWER)
        self.tool(0, "check")
        self.tool(0, "check", "--status")
        self.write(SOURCE, ANSWER + "//" + " word" * 25 + "\n")
        self.assertIn("Answer.swift:2: 127 columns", self.tool(1, "check"))


class SelectionTests(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(ROOT))
        self.graph = read_graph()

    def affected(self, path):
        return affected_tests(self.graph, [pathlib.Path(path)])

    def test_changed_files(self):
        self.assertEqual(self.affected("README.md"), [])
        self.assertEqual(self.affected("Tests/Storage/Stories/Raft/gone.txt"), ["RaftTests"])
        self.assertEqual(self.affected("Package.swift"), all_tests(self.graph))
        chosen = self.affected("Sources/Plugins/Controllers/Gone.swift")
        self.assertLess({"ControllersTests", "SandboxTests"}, set(chosen))
        self.assertNotIn("RaftTests", chosen)
        self.assertEqual([path for path in [*INPUTS, *SHARED_INPUTS] if not os.path.exists(path)],
                         [])

    def test_filters(self):
        self.assertEqual(matching_tests(self.graph, r"^HostTests\."), ["HostTests"])
        self.assertEqual(matching_tests(self.graph, "ConfigDocument|RaftTests.ScriptTests"),
                         ["DocumentsTests", "RaftTests"])
        self.assertEqual(matching_tests(self.graph, "test_kubectl"), [])
        self.assertEqual(matching_tests(self.graph, "[Rr]aft"), all_tests(self.graph))

    def test_end_to_end_filters_need_no_installed_packages(self):
        for part, modules in ("Nowhere" * 2, []), ("test_kubelet_joins", ["test_kubelet_joins"]):
            done = run([sys.executable, "-S", "Tests/EndToEnd/run.py", "--list", part])
            self.assertEqual(done.out.split(), modules)

    def test_every_folder_of_tests_is_a_target(self):
        self.assertEqual(set(pathlib.Path("Tests").rglob("*Tests")),
                         {self.graph[name].path for name in all_tests(self.graph)})

    def test_pure_tests_build_no_tls(self):
        for name in "Raft Keyspace ReplicaCore Backup Objects Kinds CEL Rewinding".split():
            used = {product for module in reachable(self.graph, name + "Tests")
                    for product in self.graph[module].declared}
            self.assertFalse(used & {"NIOSSL", "X509", "Crypto", "CryptoExtras", "JWTKit"}, name)

    def test_counts(self):
        output = ('✔ Test a() passed after 1 s.\n➜ Test b() skipped.\n➜ Test c() skipped: "why"\n'
                  '◇ Test "is skipped: no" started.\n✔ Test run with 3 tests passed after 1 s.\n')
        self.assertEqual(count(output, 0), Counts(1, 0, 2))
        self.assertEqual(count(output, 132), Counts(1, 1, 2))


class ProfileTests(unittest.TestCase):
    def test_help_needs_no_build(self):
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "tools", root / "tools")

        def flags(*command):
            return set(re.findall(r"^  (--[\w-]+)", run(command).out, re.M))
        early, built = flags(root / "tools/up", "--help"), flags(MARTLET, "help", "start")
        self.assertEqual(early - built, {"--optimized"})
        self.assertIn("--store-only", early)
        self.assertFalse((root / ".build").exists())

    def test_status_says_whether_the_build_is_quick(self):
        cluster = self.enterContext(contextlib.closing(Cluster(replicas=1, nodes=0)))
        cluster.up()
        out = run([MARTLET, "status", "--data-dir", cluster.directory], check=False).out
        self.assertIn("certificates", out)
        self.assertEqual(out.count("quick build"), int(is_quick()))

    def test_a_quick_build_is_neither_packaged_nor_measured(self):
        if not is_quick():
            self.skipTest("it needs a quick build")
        output = self.enterContext(tempfile.TemporaryDirectory())
        for name, *flags in (["package", "--binaries", BINARIES, "--output", output],
                             ["bench", "up"]):
            done = run([ROOT / "tools" / name, *flags], check=False,
                       env={**os.environ, "MARTLET_TEST_BINARIES": str(BINARIES)})
            self.assertEqual(done.code, 1, done)
            self.assertIn(" a quick ", done.err)
        self.assertEqual(os.listdir(output), [])

"""tools/up on systems that are played by stand-in commands."""

import os
import pathlib
import re
import shutil
import tempfile
import unittest

from cluster import ROOT, run

UTILITIES = ("bash dirname grep find head mkdir rm ln touch nproc cat chmod readlink sleep tail"
             " xargs wc env").split()
# `installed` lists the packages. `conflicts` lists those whose installation would remove another.
DEBIAN = {
    "dpkg-query": 'grep -qxF "$3" "$WORLD/installed" && echo "hi "',
    "apt-get": '''echo "$*" >>"$WORLD/calls"
        case $1 in
            update) exit 100 ;;
            download) touch "$3_1.deb" ;;
            install) for word; do ! grep -qxF -- "$word" "$WORLD/conflicts" || exit 100; done ;;
        esac''',
    "dpkg": "mkdir -p usr/bin; echo static >usr/bin/busybox; chmod +x usr/bin/busybox",
}


class World(unittest.TestCase):
    def setUp(self):
        self.world = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("tools/shell", "tools/building", "tools/programs/martlet-dump", "bin",
                     "Sources", ".build/release", ".build/optimized/release"):
            (self.world / name).mkdir(parents=True)
        for name in ("tools/up", "tools/packages", "tools/shell/installers", "Package.swift",
                     "tools/building/is-quick", "tools/building/progress", "tools/shell/links"):
            shutil.copy(ROOT / name, self.world / name)
        # The host's own programs must not be found in its administration folders either.
        packages = self.world / "tools/packages"
        packages.write_text(packages.read_text().replace(":/usr/local/sbin:/usr/sbin:/sbin", ""))
        links = self.world / "tools/shell/links"
        links.write_text(links.read_text().replace("/usr/local/bin", f"{self.world}/local"))
        self.path = [self.world / "local", self.world / "bin"]
        for name in UTILITIES:
            os.symlink(shutil.which(name), self.world / "bin" / name)
        self.commands({"swift": "", "kubectl": "", "id": "echo 0"})
        self.commands({"martlet-shim": "", "martlet": 'echo "started $*"'}, ".build/release")
        self.commands({"build": 'echo "built $*"'}, "tools")
        (self.world / "installed").write_text("dpkg\nliblmdb-dev\n")
        (self.world / "conflicts").write_text("")

    def commands(self, scripts, folder="bin"):
        for name, script in scripts.items():
            path = self.world / folder / name
            path.write_text(f"#!/bin/sh\n{script}\n")
            path.chmod(0o755)

    def up(self, *flags):
        return run([str(self.world / "tools/up"), *flags], check=False,
                   env={"PATH": ":".join(map(str, self.path)), "WORLD": str(self.world),
                        "HOME": str(self.world / "home"), "LANG": "C.UTF-8"})

    def installations(self):
        calls = [line.split() for line in (self.world / "calls").read_text().splitlines()]
        self.assertLessEqual({call[0] for call in calls}, {"update", "install", "download"})
        installs = [call for call in calls if call[0] == "install"]
        self.assertTrue(all("--no-remove" in call for call in installs))
        return {word for call in installs for word in call}


class Up(World):
    def test_a_bare_debian_gets_what_it_lacks(self):
        self.commands(DEBIAN)
        self.assertIn("started up --nodes 2", self.up("--nodes", "2").out)
        self.assertLessEqual({"busybox-static", "containerd", "crun", "libre2-dev"},
                             self.installations())
        self.assertNotIn("liblmdb-dev", self.installations())

    def test_only_an_isolated_cluster_needs_rootlesskit(self):
        self.commands(DEBIAN)
        self.up("--runtime=containerd")
        self.assertNotIn("rootlesskit", self.installations())
        self.up("--isolated")
        self.assertIn("rootlesskit", self.installations())
        self.commands({"id": "echo 1000"})
        self.assertRegex(self.up("--runtime=containerd").err, "sudo apt-get .*nftables .*uidmap")

    def test_each_profile_runs_its_own_program(self):
        """tools/up --optimized"""
        self.commands(DEBIAN)
        self.commands({"martlet": "# quick build with assertions"}, ".build/release")
        self.commands({"martlet-shim": "", "martlet": 'echo "fast $*"'}, ".build/optimized/release")
        self.assertRegex(self.up().out, "(?s)built --target .*this is a quick build")
        out = self.up("--nodes", "2", "--optimized").out
        self.assertRegex(out, "(?s)built --optimized .*fast up --nodes 2\n")
        self.assertNotIn("quick", out)

    def test_only_a_changed_source_causes_a_build(self):
        self.commands(DEBIAN)
        self.assertIn("built ", self.up().out)
        self.assertNotIn("built ", self.up().out)
        (self.world / "Sources/New.swift").touch()
        self.assertIn("built ", self.up().out)

    def test_conflicting_packages_stay(self):
        self.commands({**DEBIAN, "busybox": "# /lib/ld-linux.so", "containerd": "", "runc": ""})
        (self.world / "conflicts").write_text("busybox-static\ncontainerd\nrunc\nnode-xterm\n")
        done = self.up("--runtime=containerd")
        self.assertIn("started up", done.out, done)
        self.assertIn("without the dashboard's editor", done.err)
        self.assertEqual((self.world / ".build/release/busybox").read_text(), "static\n")
        self.assertFalse({"busybox-static", "containerd", "runc"} & self.installations())

    def test_what_cannot_be_installed_is_named(self):
        self.commands(DEBIAN)
        (self.world / "conflicts").write_text("libre2-dev\n")
        self.assertRegex(self.up().err, "cannot install .*libre2-dev")
        self.commands({"id": "echo 1000"})
        self.assertRegex(self.up().err, "sudo apt-get install .*libre2-dev")

    def test_another_system_is_told_what_it_needs(self):
        self.commands({"pkg-config": '[ "$2" != re2 ]', "busybox": "", "ip": "", "iptables": ""})
        done = self.up("--runtime=process")
        self.assertEqual((done.code, done.out), (1, ""))
        for line in "library re2 (Debian's libre2-dev)", "program nft ", "program conntrack ":
            self.assertIn(line, done.err)
        self.assertNotRegex(done.err, "lmdb|apt-get")
        self.commands({"pkg-config": "", "nft": "", "conntrack": ""})
        self.assertIn("started up", self.up("--runtime=process").out)


class NamedUp(World):
    def setUp(self):
        super().setUp()
        self.commands(DEBIAN)
        self.program = self.world / ".build/release/martlet"

    def test_it_links_martlet_once_and_starts_on_containerd(self):
        done = self.up("demo", "--nodes", "2")
        self.assertEqual((done.code, done.err), (0, ""))
        self.assertRegex(done.out, "(?s)linked .*/local/martlet .*started start demo --nodes 2\n")
        self.assertEqual((self.world / "local/martlet").readlink(), self.program)
        self.assertIn("containerd", self.installations())
        self.assertFalse((self.world / "local/kubectl").exists())
        self.assertNotIn("linked", self.up("demo").out)

    def test_without_a_name_it_links_nothing(self):
        self.assertIn("started up", self.up().out)
        self.assertFalse((self.world / "local").exists())

    def test_a_store_needs_no_runtime(self):
        self.assertIn("started start stock --store-only", self.up("stock", "--store-only").out)
        self.assertFalse({"containerd", "busybox-static", "nftables"} & self.installations())

    def test_another_martlet_is_neither_replaced_nor_hidden(self):
        (self.world / "local").mkdir()
        for folder in "bin", "local":
            self.commands({"martlet": "echo other"}, folder)
            done = self.up("demo")
            self.assertIn(f"{folder}/martlet is another martlet", done.err)
            self.assertIn("started start demo", done.out)
            self.assertEqual(list((self.world / "local").glob("*")),
                             [self.world / "local/martlet"] * (folder == "local"))
            self.assertIn("echo other", (self.world / folder / "martlet").read_text())

    def test_the_link_of_a_deleted_checkout_is_replaced_but_no_other_dead_link(self):
        link = self.world / "local/martlet"
        link.parent.mkdir()
        for target, after in (("/gone/.build/release/martlet", self.program),
                              ("/unmounted/martlet", pathlib.Path("/unmounted/martlet"))):
            link.unlink(missing_ok=True)
            link.symlink_to(target)
            self.up("demo")
            self.assertEqual(link.readlink(), after)

    def test_a_non_root_user_installs_with_sudo_and_links_into_the_home(self):
        self.commands({"id": "echo 1000", "sudo": '''echo "$*" >>"$WORLD/sudo"
            [ "$1" = -n ] || exec "$@"'''})
        self.path.insert(0, self.world / "home/.local/bin")
        self.assertIn("started start demo", self.up("demo").out)
        self.assertIn("rootlesskit", self.installations())
        self.assertIn("apt-get install", (self.world / "sudo").read_text())
        self.assertEqual((self.world / "home/.local/bin/martlet").readlink(), self.program)

    def test_without_sudo_a_user_is_told_what_to_install(self):
        self.commands({"id": "echo 1000", "sudo": "exit 1"})
        done = self.up("demo")
        self.assertEqual(done.code, 1)
        self.assertRegex(done.err, "sudo apt-get install .*rootlesskit")

    def test_a_folder_that_is_not_on_the_path_is_named(self):
        del self.path[0]
        self.assertIn("/local is not on your PATH", self.up("demo").err)

    def test_a_bad_name_is_refused_before_the_build(self):
        for name in "Demo", "a_b", "a-", "a" * 64, "é", "café", "":
            done = self.up(name)
            self.assertEqual((done.code, done.out), (2, ""))
            self.assertIn("is no cluster name", done.err)

    def test_a_name_after_a_flag_is_refused_before_the_build(self):
        page = (ROOT / "docs/reference/commands.md").read_text()
        flags = page[page.index("## martlet start"):page.index("## martlet stop")]
        switches = re.findall(r"(?m)^- `(--[a-z-]+)[`,]", flags)
        self.assertIn("--store-only", switches)
        for words in [f"{one} a" for one in switches] + ["--nodes 2 demo", "--nodes=2 a", "a 2"]:
            done = self.up(*words.split())
            self.assertEqual((done.code, done.out), (2, ""), words)
            self.assertIn("name comes first", done.err)
        self.assertIn("started start demo", self.up("demo", "--kind-config", "-", "--isolated").out)

    def test_a_failed_build_shows_its_errors_and_starts_nothing(self):
        self.commands({"build": "echo step; echo 'A.swift: error: bad'; exit 3"}, "tools")
        done = self.up("demo")
        self.assertEqual(done.code, 3)
        self.assertRegex(done.err, "A.swift: error: bad\nthe build failed; .*up.log")
        self.assertNotRegex(done.out, "step|started")


class Progress(World):
    def answer(self, script):
        return int(run(["bash", "-ec", f"source tools/building/progress; {script}"],
                       cwd=self.world).out)

    def test_the_estimate_follows_the_measured_pace(self):
        self.assertEqual(self.answer("seconds_left 1000 0 0 0"), 1000)
        self.assertEqual(self.answer("seconds_left 1000 500 0 500"), 500)
        self.assertGreater(self.answer("seconds_left 1000 1000 0 500"), 800)
        self.assertEqual(self.answer("seconds_left 1000 0 750 750"), 250)

    def test_modules_count_by_their_size(self):
        out = self.world / ".build/x86_64-unknown-linux-gnu/release"
        (out / "Modules").mkdir(parents=True)
        for module, size in ("Small", 100), ("Large", 300):
            (self.world / module).write_text("x" * size)
            (out / f"{module}.build").mkdir()
            (out / f"{module}.build/sources").write_text(f"{module}\n")
        measure = "c_share=20; measure_build log .build/release; echo $thousandths"
        (self.world / "log").write_text("[400/800] Compiling a.c\n")
        self.assertEqual(self.answer(measure), 100)
        (self.world / "log").write_text("[800/800] Compiling Large\n")
        (out / "Modules/Large.swiftmodule").touch()
        self.assertEqual(self.answer(measure), 800)

"""The guides for applications, typed as written, each on the cluster that the first one starts."""

import os
import unittest

import yaml
from cluster import ROOT
from gateway_objects import definitions
from images import Image, require_containerd
from transcripts import Terminal, steps


def guide(name):
    return steps((ROOT / "docs/guides" / name).read_text())


@unittest.skipUnless(os.environ.get("MARTLET_ISOLATED"), "the pages' ports need tools/isolated")
class GuideTests(unittest.TestCase):
    def setUp(self):
        require_containerd()
        self.terminal = Terminal()
        self.addCleanup(self.terminal.close)
        for name in "shop", "trial":
            self.addCleanup(self.terminal.run, f"martlet delete {name} --yes")
        self.follow(guide("local-clusters.md")[:1])

    def follow(self, commands):
        self.assertTrue(commands)
        for step in commands:
            self.terminal.type(step)

    def test_local_clusters(self):
        self.follow(guide("local-clusters.md")[1:])

    def test_images(self):
        Image(Cmd=["sleep", "3600"], StopSignal="SIGKILL").save(
            self.terminal.home / "shop.tar", "shop:1")
        self.follow(guide("images.md"))

    def test_networking(self):
        (self.terminal.home / "standard-install.yaml").write_text(yaml.dump_all(definitions()))
        self.follow(guide("networking.md"))

    def test_volumes(self):
        self.follow(guide("volumes.md"))

    def test_users(self):
        self.follow(guide("users.md"))

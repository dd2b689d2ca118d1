"""The cluster's version is stored, so a member that is down turns nothing off."""

import pathlib
import re
import signal
import unittest
import urllib.request

from cluster import wait_for
from members import Members


def has_version(members, number):
    url = f"http://127.0.0.1:{members.metrics_port(number)}/metrics"
    with urllib.request.urlopen(url, timeout=10) as page:
        return b'martlet_cluster_version{cluster_version="0.8"} 1' in page.read()


def writes_have_origins(members, numbers, key):
    """Whether a follower's write enters the log with the origin that lets it be repeated."""
    for number in numbers:
        members.ctl("put", key, "value", number=number)
    ids = b"|".join(re.escape(member["ID"].to_bytes(8, "little"))
                    for member in members.listed(numbers[0]).values())
    command = re.compile(b"\x03.{8}(" + ids + b").{16}.{1,16}" + key.encode(), re.DOTALL)
    return any(command.search(segment.read_bytes())
               for segment in pathlib.Path(members.data(numbers[0])).rglob("*.wal"))


class ClusterVersionTests(unittest.TestCase):
    def test_it_outlasts_a_restart_of_the_others_while_a_member_is_down(self):
        members = Members()
        self.addCleanup(members.close)
        members.start_all()
        wait_for("the version", lambda: all(has_version(members, n) for n in (1, 2, 3)))
        for number in (3, 2, 1):
            members.stop(number, signal.SIGKILL)
        members.start(1)
        members.start(2)
        wait_for("a write that can be repeated",
                 lambda: writes_have_origins(members, (1, 2), "after-the-restart"))
        self.assertTrue(has_version(members, 1) and has_version(members, 2))

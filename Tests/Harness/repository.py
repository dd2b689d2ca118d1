"""A local S3 server, and the backups that a cluster writes to its repository."""

import contextlib
import json
import os
import socket
import subprocess

from cluster import wait_for
from hosts import SWITCH

MOTO = os.environ.get("MARTLET_TEST_MOTO")
S3 = f"s3:http://{SWITCH}:9000/backups/production"
# Without keys, restic would ask a cloud's metadata address for some.
S3_KEYS = ["AWS_ACCESS_KEY_ID=test", "AWS_SECRET_ACCESS_KEY=test"]


@contextlib.contextmanager
def s3_server(address=SWITCH, port=9000, **settings):
    def listens():
        with socket.socket() as probe:
            return probe.connect_ex((address, port)) == 0
    with subprocess.Popen([MOTO, "-H", address, "-p", str(port)], stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL, env={**os.environ, **settings}) as server:
        try:
            wait_for("the S3 server", listens)
            yield
        finally:
            server.kill()


def health(martlet, name="repository"):
    """A check of `martlet status`. `martlet` runs a line of arguments on a server."""
    checks = json.loads(martlet("status -o json", check=False).out)["checks"]
    return next((check for check in checks if check["name"] == name), {"detail": ""})


def listed(martlet):
    """The rows of the repository's backups, oldest first."""
    rows = map(str.split, martlet("backup list").out.splitlines())
    return [row for row in rows if row[2] == "repository"]


def at_rest(martlet):
    """The check of the repository, or None while a server writes it."""
    check = health(martlet)
    is_busy = check["detail"].split("; ")[-1].split()[1:2] == ["is"]
    return None if is_busy or not check["detail"] else check


def back_up(martlet, change):
    """Changes a setting, which starts a backup. Returns that backup's source."""
    before = listed(martlet)[-1:]
    martlet(f"config {change}")
    try:
        wait_for("a backup", lambda: listed(martlet)[-1:] != before and at_rest(martlet),
                 seconds=180, every=1)
    except AssertionError as error:
        raise AssertionError(health(martlet)) from error
    return listed(martlet)[-1][6]

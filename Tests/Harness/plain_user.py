"""A host that is set up for one plain user, as a laptop is. It exists only in the caller's mount
namespace."""

import contextlib
import os
import pathlib
import shutil
import tempfile

from cluster import KUBECTL, MARTLET, is_gone, run
from network import require_isolated_root

UID, FIRST_SUBORDINATE = 4321, 300_000


class PlainUser(contextlib.ExitStack):
    def __init__(self):
        super().__init__()
        require_isolated_root()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(dir="/tmp")))
        self.folder.chmod(0o755)
        self.home, programs = self.folder / "home", self.folder / "bin"
        self.home.mkdir(0o700)
        os.chown(self.home, UID, UID)
        ids = f"ada:{FIRST_SUBORDINATE}:65536\n"
        for name, text in {
                "passwd": f"root:x:0:0::/:/bin/sh\nada:x:{UID}:{UID}::{self.home}:/bin/sh\n",
                "subuid": ids, "subgid": ids, "resolv.conf": "nameserver 127.0.0.1\n"}.items():
            (self.folder / name).write_text(text)
            self.mount("--bind", self.folder / name, f"/etc/{name}")
        self.mount("-t", "tmpfs", "tmpfs", "/dev/net")
        run(["mknod", "-m", "666", "/dev/net/tun", "c", "10", "200"])
        programs.mkdir()
        for name, path in {"martlet": MARTLET, "martlet-shim": MARTLET + "-shim",
                           "kubectl": shutil.which(KUBECTL)}.items():
            (programs / name).touch()
            self.mount("--bind", path, programs / name)
        self.environment = {"HOME": str(self.home), "PATH": f"{programs}:/usr/bin:/bin"}
        self.prefix = ["setpriv", f"--reuid={UID}", f"--regid={UID}", "--clear-groups"]

    def mount(self, *words):
        run(["mount", *map(str, words)])
        self.callback(run, ["umount", "--lazy", str(words[-1])])

    def run(self, *command, **options):
        return run([*self.prefix, *map(str, command)],
                   **{"cwd": self.home, "env": self.environment, "timeout": 240, **options})

    def processes(self):
        """Those of the user and of the subordinate ids, as lines of `ps`."""
        listing = run(["ps", "-eo", "uid=,pid=,args="]).out
        rows = [line.split(None, 2) for line in listing.splitlines()]
        return [row for row in rows
                if (int(row[0]) == UID or int(row[0]) >= FIRST_SUBORDINATE) and not is_gone(row[1])]

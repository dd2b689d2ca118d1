"""The packages of the programs under test, which a run links once for all its modules."""

import fcntl
import os
import pathlib

from cluster import BINARIES, ROOT, run

LINK_SECONDS = 900


def packages(scratch):
    """The paths of SHA256SUMS, the tarball, the image and the Debian package, which are only to be
    read. Outside a run of several modules, they are made in `scratch`."""
    folder = pathlib.Path(os.environ.get("MARTLET_TEST_SHARED", scratch))
    with open(folder / "packages.txt", "a+") as made:
        fcntl.flock(made, fcntl.LOCK_EX)
        if made.seek(0, os.SEEK_END) == 0:
            made.write(run([f"{ROOT}/tools/package", "--fast", "--allow-quick", "--binaries",
                            str(BINARIES), "--output", str(folder / "packages")],
                           timeout=LINK_SECONDS).out)
        made.seek(0)
        return made.read().splitlines()[-4:]

"""Sees to it that tools/bench measures optimized programs."""

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
IS_GIVEN = "MARTLET_TEST_BINARIES" in os.environ


def choose() -> None:
    os.environ.setdefault("MARTLET_TEST_BINARIES", str(ROOT / ".build/optimized/release"))


def prepare() -> None:
    """Builds the programs unless their folder was given. Only tests may give a quick build."""
    if {"-h", "--help"} & set(sys.argv) or "MARTLET_TEST_BENCH" in os.environ:
        return
    if not IS_GIVEN and subprocess.call([ROOT / "tools/build", "--optimized"], stdout=sys.stderr):
        sys.exit("the optimized programs could not be built")
    refuse_quick_build()


def refuse_quick_build() -> None:
    program = Path(os.environ["MARTLET_TEST_BINARIES"], "martlet")
    if subprocess.call([ROOT / "tools/building/is-quick", program]) == 0:
        sys.exit(f"{program} is a quick build, which is not for measuring;"
                 " unset MARTLET_TEST_BINARIES")

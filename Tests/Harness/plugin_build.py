"""Stands in for the plugin tutorial's `swift build`, which would compile Martlet a second time.

It compiles the sources in the current folder against the modules of the build under test. If
build-examples has run the real command on the page's package, it takes that program instead.
"""

import itertools
import json
import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from cluster import BINARIES

LIBRARY: str = "MartletPlugin"
DESCRIPTION: Path = BINARIES / "description.json"


def compile_plugin(program: Path) -> None:
    build = json.loads(DESCRIPTION.read_text())
    [library] = (command for command in build["swiftCommands"].values()
                 if command["moduleName"] == LIBRARY)
    c_flags = [word for pair in itertools.pairwise(library["otherArguments"])
               if pair[0] == "-Xcc" for word in pair]
    folders = [f"/{name}.build/" for name in (LIBRARY, *build["targetDependencyMap"][LIBRARY])]
    objects = shlex.split((BINARIES / "martlet.product/Objects.LinkFileList").read_text())
    subprocess.run(
        [library["executable"], "-swift-version", "6", "-I", library["importPath"], *c_flags,
         "-module-cache-path", BINARIES.resolve() / "ModuleCache", *Path("Sources").glob("*.swift"),
         *(path for path in objects if any(folder in path for folder in folders)),
         "-use-ld=lld", "-lstdc++", "-lre2", "-o", program], check=True)


def main() -> None:
    *command, name = sys.argv[1:]
    if command != ["build", "--product"]:
        sys.exit("this stands in only for `swift build --product NAME`")
    program = Path(".build/debug", name)
    program.parent.mkdir(parents=True, exist_ok=True)
    if examples := os.environ.get("MARTLET_TEST_EXAMPLES"):
        shutil.copy(Path(examples, name), program)
    else:
        compile_plugin(program)


if __name__ == "__main__":
    main()

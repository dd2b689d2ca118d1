"""Stands in for the tutorials' `swift build` and `swift test`, which would compile Martlet again.

It compiles the package in the current folder against the modules of the build under test. If
build-examples has run the real `swift build` on the package, it takes that program instead.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from cluster import BINARIES, ROOT

sys.path.append(str(ROOT / "tools"))
from building.modules import BuiltLibrary

DESCRIPTION: Path = BINARIES / "description.json"
TEST_MAIN: str = """import Testing
@main struct Main { static func main() async { await Testing.__swiftPMEntryPoint() as Never } }
"""


def link(library: str, package: Path, sources: list[Path], program: Path) -> None:
    """Compiles the sources into a program, beside the package's modules that they import."""
    built = BuiltLibrary(BINARIES, library)
    swiftc = [built.compiler, "-swift-version", "6", *built.import_flags]
    text = "".join(path.read_text() for path in sources)
    with tempfile.TemporaryDirectory() as folder:
        for module in package.glob("Sources/*/"):
            if f"import {module.name}\n" in text:
                subprocess.run(
                    [*swiftc, "-module-name", module.name, "-parse-as-library", "-wmo", "-c",
                     *module.glob("*.swift"), "-emit-module", "-o", f"{folder}/{module.name}.o"],
                    check=True)
        subprocess.run(
            [*swiftc, "-I", folder, "-module-name", "Program", *sources, *Path(folder).glob("*.o"),
             *built.objects, "-use-ld=lld", "-lstdc++", "-lre2", "-luring", "-o", program],
            check=True)


def build_product(package: Path, name: str, folder: Path) -> Path:
    """Returns the program, which is put into the folder."""
    program = folder / name
    if examples := os.environ.get("MARTLET_TEST_EXAMPLES"):
        shutil.copy(Path(examples, name), program)
    elif (package / "Sources" / name).is_dir():
        link("MartletStore", package, [package / "Sources" / name / "main.swift"], program)
    else:
        link("MartletPlugin", package, list(package.glob("Sources/*.swift")), program)
    return program


def run_tests(package: Path) -> int:
    with tempfile.TemporaryDirectory() as folder:
        entry, program = Path(folder, "Entry.swift"), Path(folder, "tests")
        entry.write_text(TEST_MAIN)
        link("MartletSimulation", package, [entry, *package.glob("Tests/*/*.swift")], program)
        return subprocess.run([program], env={**os.environ, "TMPDIR": folder}).returncode


def main() -> None:
    match sys.argv[1:]:
        case ["build", "--product", name]:
            folder = Path(".build/debug")
            folder.mkdir(parents=True, exist_ok=True)
            build_product(Path(), name, folder)
        case ["test"]:
            sys.exit(run_tests(Path()))
        case _:
            sys.exit("this stands in only for `swift build --product NAME` and `swift test`")


if __name__ == "__main__":
    main()

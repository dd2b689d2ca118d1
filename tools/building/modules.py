"""What it takes to use a library of a finished build outside SwiftPM."""

import itertools
import json
from pathlib import Path


class BuiltLibrary:
    def __init__(self, folder: Path, name: str) -> None:
        """`folder` holds the build's programs."""
        build = json.loads((folder / "description.json").read_text())
        commands = {each["moduleName"]: each for each in build["swiftCommands"].values()}
        own = commands[name]
        self.compiler: str = own["executable"]
        self.import_flags: list[str] = [
            "-I", own["importPath"], "-module-cache-path", str(folder.resolve() / "ModuleCache"),
            *(word for pair in itertools.pairwise(own["otherArguments"]) if pair[0] == "-Xcc"
              for word in pair)]
        # Of the library and of all that it depends on.
        self.objects: list[str] = [
            str(path) for module in (name, *build["targetDependencyMap"][name])
            for path in (commands[module]["objects"] if module in commands
                         else (folder / f"{module}.build").rglob("*.o"))]

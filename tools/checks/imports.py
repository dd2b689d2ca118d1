"""Checks that each target in Package.swift names exactly the modules that its files import."""

import json
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from checks.layers import IMPORT

TOOLCHAIN = {"Dispatch", "Foundation", "FoundationEssentials", "FoundationInternationalization",
             "Glibc", "Synchronization", "Testing"}
# Linked for their effect, and so not always imported.
LINKED = {"CJemalloc", "CRecorder"}


def declared(target: dict[str, Any]) -> set[str]:
    """The manifest adds indirect dependencies in a third form, `target`, which does not count."""
    return {dependency[form][0] for dependency in target["dependencies"]
            for form in ("byName", "product") if form in dependency}


def undeclared_imports() -> Iterator[str]:
    """Reads the package in the current directory."""
    with tempfile.TemporaryDirectory() as scratch:
        manifest = subprocess.check_output(
            ["swift", "package", "--scratch-path", scratch, "dump-package"])
    for target in json.loads(manifest)["targets"]:
        name = target["name"]
        sources = list(Path(target.get("path") or f"Tests/{name}").rglob("*.swift"))
        if not sources:
            continue
        imported = {module for path in sources for module in IMPORT.findall(path.read_text())}
        for module in sorted(imported - declared(target) - TOOLCHAIN):
            yield f"Package.swift: {name} imports {module}, but does not declare it"
        for module in sorted(declared(target) - imported - LINKED):
            yield f"Package.swift: {name} declares {module}, but does not import it"

"""Checks that each target depends on all that its files import, and names nothing else."""

from collections.abc import Iterator

from linting.graph import Graph, reachable
from linting.layers import IMPORT

TOOLCHAIN = {"Dispatch", "Foundation", "FoundationEssentials", "FoundationInternationalization",
             "Glibc", "Synchronization", "Testing"}
# Linked for their effect, and so not always imported.
LINKED = {"CBlockingCalls", "CJemalloc", "CRecorder"}


def undeclared_imports(graph: Graph) -> Iterator[str]:
    for name, target in graph.items():
        if not target.path.is_dir():
            yield f"Package.swift: {name} has no folder {target.path}"
        sources = list(target.path.rglob("*.swift"))
        if not sources:
            continue
        imported = {module for path in sources for module in IMPORT.findall(path.read_text())}
        for module in sorted(imported - target.declared - reachable(graph, name) - TOOLCHAIN):
            yield f"Package.swift: {name} imports {module}, but does not declare it"
        for module in sorted(target.declared - imported - LINKED):
            yield f"Package.swift: {name} declares {module}, but does not import it"

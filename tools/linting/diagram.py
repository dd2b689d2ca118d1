"""The diagram of the module groups on the architecture page, and whether it is current."""

import hashlib
from collections.abc import Iterator
from pathlib import Path

from linting.graph import Graph, Target, reachable
from linting.layers import folder, plugin

SOURCE = Path("docs/images/modules.dot")
PICTURE = SOURCE.with_suffix(".svg")
STYLE = """\
    graph [fontname="Helvetica", bgcolor=white, pad=0.2, ranksep=0.35, nodesep=0.5]
    node [fontname="Helvetica", fontsize=12, shape=box, style="rounded,filled", color="#4051b5"]
    edge [color="#555555"]"""
# The folders that hold modules from both below and above the plugins.
DIVIDED = ("Hosts", "Libraries", "Programs")

Edge = tuple[str, str]


def needs_plugin(graph: Graph, module: Target) -> bool:
    return any(plugin(graph[name]) for name in reachable(graph, module.name))


def group(graph: Graph, module: Target) -> str:
    is_below = folder(module) in DIVIDED and not needs_plugin(graph, module)
    return folder(module) + (" without plugins" if is_below else "")


def has_path(edges: set[Edge], start: str, end: str) -> bool:
    found = {start}
    while further := {lower for upper, lower in edges if upper in found} - found:
        found |= further
    return end in found


def essential(edges: set[Edge]) -> set[Edge]:
    """Leaves out each edge that other edges imply, unless its groups import each other."""
    kept = set(edges)
    for edge in sorted(edges):
        if edge[::-1] not in edges and has_path(kept - {edge}, *edge):
            kept.remove(edge)
    return kept


def diagram(graph: Graph) -> str:
    """The groups of the modules under Sources and their imports, in Graphviz's language."""
    # The C modules and the C program import no module of another group.
    modules = [target for target in graph.values()
               if target.path.parts[0] == "Sources" and target.declared]
    groups = {module.name: group(graph, module) for module in modules}
    edges = essential({(groups[module.name], groups[name]) for module in modules
                       for name in module.declared & groups.keys()
                       if groups[name] != groups[module.name]})
    above = {groups[module.name] for module in modules if needs_plugin(graph, module)}
    lines = [f'    "{name}" [fillcolor="{"white" if name in above else "#c5cbec"}"]'
             for name in sorted(set(groups.values()))]
    for upper, lower in sorted(edges):
        if (lower, upper) not in edges:
            lines.append(f'    "{upper}" -> "{lower}"')
        elif upper < lower:
            lines.append(f'    {{ rank=same; "{upper}" -> "{lower}" [dir=both] }}')
    body = "\n".join([STYLE, *lines])
    # Graphviz copies the id into the picture, which thus tells what it was drawn from.
    digest = hashlib.sha256(body.encode()).hexdigest()[:16]
    return ("// Made by tools/generators/make-module-diagram from Package.swift; do not edit.\n"
            f'digraph modules {{\n    id="{digest}"\n{body}\n}}\n')


def stale_diagram(graph: Graph) -> Iterator[str]:
    """Reports a diagram or a picture of it that the manifest would no longer give."""
    # The check of links reports a missing picture.
    if not PICTURE.exists():
        return
    wanted = diagram(graph)
    identity = next(line.strip() for line in wanted.splitlines() if line.startswith("    id="))
    if not SOURCE.exists() or SOURCE.read_text() != wanted or identity not in PICTURE.read_text():
        yield f"{PICTURE} does not show Package.swift; run tools/generators/make-module-diagram"

"""Chooses the unit test targets for a filter or for a set of changed files."""

import re
from collections.abc import Iterable
from pathlib import Path

from linting.graph import Graph, Target, owner, reachable

# What tests read or run that is in none of the modules that they import.
INPUTS = {
    "Sources/Programs/martlet-shim": "NodeAgentTests",
    "Tests/Storage/Stories": "RaftTests",
    "docs/etcd-flags.md": "EtcdMemberTests",
    "fuzz/Corpus": "FuzzTargetsTests",
    "fuzz/FailCases": "FuzzTargetsTests",
    "tools/comparisons/manifests": "ExtremeValuesTests",
}
# These decide how every test is built or run.
SHARED_INPUTS = ["Package.swift", "tools/build", "tools/building", "tools/testing/bundle.py"]
PACKAGING = "tools/building/packaging"
DECLARATION = re.compile(r"\b(?:func|struct|class|enum|actor|extension) (`[^`]+`|[\w.]+)")


def all_tests(graph: Graph) -> list[str]:
    return [name for name, target in graph.items() if target.is_test]


def affected_tests(graph: Graph, changed: Iterable[Path]) -> list[str]:
    """The test targets that depend on any of these files, which need not exist any more."""
    touched: set[str] = set()
    for path in changed:
        if any(map(path.is_relative_to, SHARED_INPUTS)) and not path.is_relative_to(PACKAGING):
            return all_tests(graph)
        touched |= {name for place, name in INPUTS.items() if path.is_relative_to(place)}
        if target := owner(graph, path):
            touched.add(target.name)
    return [name for name in all_tests(graph) if touched & reachable(graph, name)]


def declared_names(target: Target) -> str:
    return " ".join([target.name, *(
        name for path in target.path.rglob("*.swift")
        for name in (path.name, *DECLARATION.findall(path.read_text())))])


def matching_tests(graph: Graph, pattern: str) -> list[str]:
    """The test targets in which the name of a test may match this regular expression."""
    start = re.fullmatch(r"\^(\w+)\\\.[^|]*", pattern)
    if start:
        return [name for name in all_tests(graph) if name == start[1]]
    if not re.fullmatch(r"(?:[\w /|^$-]|\\[.()]|\.\*?|\(\))+", pattern):
        return all_tests(graph)
    choices = [re.findall(r"\w+", choice) for choice in pattern.split("|")]
    names = {name: declared_names(graph[name]) for name in all_tests(graph)}
    return [name for name, text in names.items()
            if any(all(word in text for word in words) for words in choices)]

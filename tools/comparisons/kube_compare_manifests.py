"""Reads manifests and makes seeded edits of them."""

import copy
import json
import random
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

Location = tuple[str | int, ...]
FIXED = [("kind",), ("apiVersion",), ("metadata", "name"), ("metadata", "namespace")]


@dataclass
class Manifest:
    label: str
    body: dict[str, Any]


def read_manifests(folders: list[Path]) -> list[Manifest]:
    loader = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
    for tag in ("timestamp", "value"):
        loader.add_constructor(f"tag:yaml.org,2002:{tag}", loader.construct_yaml_str)
    manifests = []
    for path in sorted(path for folder in folders for path in folder.rglob("*")):
        if path.suffix not in (".yaml", ".yml", ".json"):
            continue
        try:
            # The round trip separates the values that YAML aliases share.
            documents = json.loads(json.dumps(list(yaml.load_all(path.read_bytes(), loader))))
        except (yaml.YAMLError, TypeError):
            print(f"skipped {path}: not valid YAML")
            continue
        for document in filter(lambda one: isinstance(one, dict), documents):
            for body in document.get("items") or [document]:
                if "kind" in body and "apiVersion" in body and body.get("metadata"):
                    name = body["metadata"].setdefault("name", "generated")
                    label = f"{path.name} {body['apiVersion']} {body['kind']}/{name}"
                    manifests.append(Manifest(label, body))
    return manifests


@dataclass
class Edit:
    """Replaces the value at a location. None removes it."""

    location: Location
    value: Any

    @property
    def pointer(self) -> str:
        return "".join(
            "/" + str(step).replace("~", "~0").replace("/", "~1") for step in self.location)

    def __str__(self) -> str:
        return f"{self.pointer}={json.dumps(self.value)[:60]}"

    def applied(self, document: Any) -> Any:
        """An edited copy, which is unchanged if the document lacks the location."""
        result = parent = copy.deepcopy(document)
        try:
            for step in self.location[:-1]:
                parent = parent[step]
            if self.value is None:
                del parent[self.location[-1]]
            else:
                parent[self.location[-1]] = self.value
        except (LookupError, TypeError):
            pass
        return result

    def json_patch(self) -> Any:
        if self.value is None:
            return [{"op": "remove", "path": self.pointer}]
        return [{"op": "replace", "path": self.pointer, "value": self.value}]

    def merge_patch(self, document: Any) -> Any:
        """Holds the edited value, or the outermost list around it."""
        def narrow(value: Any, location: Location) -> Any:
            if not location or not isinstance(value, dict):
                return value
            return {location[0]: narrow(value.get(location[0]), location[1:])}
        return narrow(self.applied(document), self.location)


def replacements(value: Any) -> list[Any]:
    if isinstance(value, bool):
        return [not value]
    if isinstance(value, int):
        return [-1, 0, value + 1, 2**31 - 1, 2**63 - 1]
    if isinstance(value, str):
        extremes = ["-1", "0", "7Ei"] if value[:1].isdigit() else ["../up"]
        return ["", "other", "Not valid!", *extremes]
    if isinstance(value, list):
        return [value + value[:1]]
    return [{}]


def all_edits(value: Any, location: Location) -> Iterator[Edit]:
    if location in FIXED:
        return
    if location not in ((), ("metadata",)):
        yield from (Edit(location, new) for new in [None, *replacements(value)] if new != value)
    if isinstance(value, dict | list):
        for step in value if isinstance(value, dict) else range(len(value)):
            yield from all_edits(value[step], (*location, step))


def sample_edits(document: Any, count: int, chance: random.Random) -> list[Edit]:
    edits = list(all_edits(document, ()))
    return chance.sample(edits, min(count, len(edits)))

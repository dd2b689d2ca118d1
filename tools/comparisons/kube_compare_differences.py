"""Reduces responses to what must agree, and reports the differences."""

import json
import re
from collections import Counter
from collections.abc import Iterator
from typing import Any

from kube_compare_converter import GROUP as CONVERTED_GROUP
from kube_compare_explained import explanation
from kube_compare_servers import Response

# Values that each server chooses for itself.
GENERATED = {
    r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}": "UID",
    r"(?!2001)\d{4}-\d\d-\d\dT[\d:.]+Z": "TIME",  # The project's manifests use the year 2001.
    r"kube-api-access-\w{5}": "kube-api-access",
    r"\b10\.96\.\d+\.\d+": "CLUSTER-IP",
    # Neither server allocates a node port below 30086 while it has others.
    r"\b(?!300[0-7]\d|3008[0-5])3[0-2]\d{3}\b": "32000",
    r'"resourceVersion": "\d+"': '"resourceVersion": null',
}


def comparable(response: Response) -> Any:
    text = json.dumps(response.body)
    for pattern, replacement in GENERATED.items():
        text = re.sub(pattern, replacement, text)
    body = json.loads(text)
    if body.get("kind") == "Table":
        return {
            "columns": [[column["name"], column["type"], column["priority"]]
                        for column in body["columnDefinitions"]],
            "cells": [re.sub(r"^(\d+[smh])+$", "AGE", cell) if isinstance(cell, str) else cell
                      for row in body["rows"] for cell in row["cells"]],
        }
    for one in (body, *(body.get("items") or [])):
        name_managers(one)
    return body


def name_managers(body: dict[str, Any]) -> None:
    """Keys the entries of managedFields by name, because their order depends on the clock."""
    metadata = body.get("metadata", {})
    entries = metadata.pop("managedFields", [])
    named = metadata["managedFields"] = {}
    for entry in entries:
        name, fields = entry["manager"] + entry.get("subresource", ""), entry["fieldsV1"]
        if body.get("apiVersion", "").startswith(CONVERTED_GROUP):
            # The paths may be of another version than the object, and one name has several entries.
            name += f" {entry['operation']} {entry['apiVersion']}"
        else:
            fields = owned_values(fields, body)
        if fields:
            named[name] = {**entry, "fieldsV1": fields}


def owned_values(fields: dict[str, Any], value: Any) -> dict[str, Any] | None:
    """A field set without the fields that hold null or [], which Martlet does not store."""
    kept: dict[str, Any] = {}
    for key, inner in fields.items():
        child = value
        if key.startswith("f:"):
            child = value.get(key[2:])
        elif key.startswith("k:"):
            wanted = json.loads(key[2:]).items()
            child = next((item for item in value if wanted <= item.items()), {})
        if child not in (None, []) and (owned := owned_values(inner, child)) is not None:
            kept[key] = owned
    if fields and not kept:
        return None
    return {} if list(kept) == ["."] else kept


def value_differences(theirs: Any, ours: Any, path: str = "") -> Iterator[str]:
    """Clients read null, an empty list and an absent field alike."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key in sorted({*theirs, *ours}):
            yield from value_differences(theirs.get(key), ours.get(key), f"{path}.{key}")
    elif isinstance(theirs, list) and isinstance(ours, list) and len(theirs) == len(ours):
        for index, (one, other) in enumerate(zip(theirs, ours, strict=True)):
            yield from value_differences(one, other, f"{path}[{index}]")
    elif theirs != ours and not (theirs in (None, []) and ours in (None, [])):
        yield f"{path}: upstream {json.dumps(theirs)[:200]}, Martlet {json.dumps(ours)[:200]}"


def causes(response: Response) -> dict[str, str]:
    return {cause.get("field", ""): cause.get("message", "")
            for cause in response.body.get("details", {}).get("causes", [])}


def shortened(text: str) -> str:
    text = " ".join(text.split())
    return text if len(text) < 300 else f"{text[:170]} ... {text[-120:]}"


def differences(theirs: Response, ours: Response) -> Iterator[str]:
    if theirs.code != ours.code:
        messages = [shortened(one.body["message"]) for one in (theirs, ours) if one.code >= 400]
        yield f"upstream {theirs.code}, Martlet {ours.code}: {' | '.join(messages)}"
    elif theirs.code < 400:
        yield from value_differences(comparable(theirs), comparable(ours))
    else:
        for name, one, other in (("upstream", theirs, ours), ("Martlet", ours, theirs)):
            for field in sorted(causes(one).keys() - causes(other).keys()):
                yield f"only {name} reports {field}: {shortened(causes(one)[field])}"


def phrase_differences(phrase: str, theirs: Response, ours: Response,
                       codes: tuple[int, int] | None = None) -> Iterator[str]:
    """Both must refuse with the phrase, and with the same code unless `codes` has upstream's and
    Martlet's. Without a phrase, both must accept."""
    if (theirs.code, ours.code) != (codes or (theirs.code, theirs.code)):
        yield f"upstream {theirs.code}, Martlet {ours.code}"
    for name, one in (("upstream", theirs), ("Martlet", ours)):
        message = one.body["message"] if one.code >= 400 else ""
        if phrase not in message:
            yield f'{name} does not say "{phrase}": {shortened(message)}'
        elif message and not phrase:
            yield f"{name} refuses: {shortened(message)}"


class Report:
    def __init__(self, verbose: bool) -> None:
        self.verbose = verbose
        self.manifests = self.skipped = self.requests = self.unexplained = 0
        self.explained: Counter[str] = Counter()

    def compare(self, request: str, theirs: Response, ours: Response) -> None:
        self.requests += 1
        for difference in differences(theirs, ours):
            reason = explanation(request, difference)
            if reason:
                self.explained[reason] += 1
            else:
                self.unexplained += 1
            if self.verbose or not reason:
                print(f"{'explained: ' if reason else ''}{request}\n    {difference}", flush=True)

    def expect_phrase(self, request: str, phrase: str, theirs: Response, ours: Response,
                      codes: tuple[int, int] | None) -> None:
        self.requests += 1
        for difference in phrase_differences(phrase, theirs, ours, codes):
            self.unexplained += 1
            print(f"{request}\n    {difference}", flush=True)

    def finish(self) -> int:
        for reason, count in self.explained.most_common():
            print(f"{count:5} explained: {reason}")
        print(f"{self.manifests} manifests; {self.skipped} of extension or unknown kinds skipped")
        print(f"{self.requests} requests compared, {self.explained.total()} explained differences, "
              f"{self.unexplained} unexplained differences")
        return 1 if self.unexplained or not self.requests else 0

"""The commands of a program, as its own help describes them."""

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any


@dataclass
class Argument:
    """An option, a flag or an operand. `label` is as typed, such as "-n, --namespace NAME"."""

    label: str
    description: str
    is_operand: bool
    is_optional: bool


@dataclass
class Command:
    words: list[str]
    abstract: str
    discussion: str
    arguments: list[Argument]
    children: list["Command"]

    @property
    def synopsis(self) -> str:
        operands = [f"[{one.label}]" if one.is_optional else one.label
                    for one in self.arguments if one.is_operand]
        return " ".join([*self.words, "COMMAND" if self.children else "[OPTIONS]", *operands])

    def walk(self) -> Iterator["Command"]:
        """This command and all below it, parents first."""
        yield self
        for child in self.children:
            yield from child.walk()


def argument_from(described: dict[str, Any]) -> Argument:
    names = [("--" if name["kind"] == "long" else "-") + name["name"]
             for name in described.get("names", [])]
    is_flag, is_operand = described["kind"] == "flag", described["kind"] == "positional"
    value = "" if is_flag else described["valueName"].upper()
    if is_operand and described["isRepeating"]:
        value += "..."
    sentences = [described.get("abstract", ""), described.get("discussion", "")]
    if described.get("allValues") and not is_flag:
        sentences.append(f"Values: {', '.join(described['allValues'])}.")
    # The largest integer stands for no limit.
    if described.get("defaultValue") not in (None, "", str(2**63 - 1)):
        sentences.append(f"Default: {described['defaultValue']}.")
    return Argument(f"{', '.join(names)} {value}".strip(), " ".join(filter(None, sentences)),
                    is_operand, described["isOptional"])


def command_from(described: dict[str, Any], parents: list[str]) -> Command:
    words = [*parents, described["commandName"]]
    return Command(
        words, described.get("abstract", ""), described.get("discussion", ""),
        [argument_from(one) for one in described.get("arguments", []) if one["shouldDisplay"]],
        [command_from(one, words) for one in described.get("subcommands", [])
         if one["shouldDisplay"] and one["commandName"] != "help"])


def describe(program: Path) -> Command:
    """Runs the program to get its help. Hidden commands and options are left out."""
    described = subprocess.check_output([program, "--experimental-dump-help"])
    return command_from(json.loads(described)["command"], [])

"""Builds the program that runs unit tests.

SwiftPM links all test targets into one program, and so builds them all. With MARTLET_TESTS it
leaves some out, but then plans anew, now and for the next build. So a few targets are built from
the whole plan, and linked here by the plan's own command."""

import json
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

PRODUCT = "martletPackageTests"
ENTRY_POINT = Path(__file__).with_name("Runner.swift")


@dataclass
class Profile:
    is_optimized: bool

    @property
    def scratch(self) -> Path:
        return Path(".build/optimized" if self.is_optimized else ".build")

    @property
    def whole_bundle(self) -> Path:
        return self.scratch / "release" / f"{PRODUCT}.xctest"

    def build(self, *options: str) -> None:
        flags = ["--optimized"] if self.is_optimized else []
        subprocess.run(["tools/build", *flags, *options], check=True)


def link_command(plan: str) -> tuple[list[str], list[str]]:
    """The arguments and the objects with which SwiftPM links all tests."""
    match = re.search(rf'^  "C\.{PRODUCT}-[^"]*\.test":\n((?:    .*\n)+)', plan, re.MULTILINE)
    if not match:
        raise SystemExit("SwiftPM's plan has no command that links the tests")
    fields = dict(line.strip().split(": ", 1) for line in match[1].splitlines())
    return json.loads(fields["args"]), [
        path for path in json.loads(fields["inputs"]) if path.endswith(".o")]


def build_some(profile: Profile, targets: list[str], program: Path) -> None:
    """Builds these test targets and what they depend on, and links them into `program`."""
    for name in targets:
        profile.build("--target", name)
    if "NodeAgentTests" in targets:
        profile.build("--product", "martlet-shim")
    folder = (profile.scratch / "release").resolve()
    dependencies = json.loads((folder / "description.json").read_text())["targetDependencyMap"]
    needed = tuple({f"{folder}/{module}.build/" for name in targets
                    for module in (name, *dependencies[name])})
    arguments, objects = link_command((profile.scratch / "release.yaml").read_text())
    arguments[arguments.index("-o") + 1] = str(program)
    # That frontend runs only under tools/build.
    if (flag := "-driver-use-frontend-path") in arguments:
        del arguments[arguments.index(flag):arguments.index(flag) + 2]
    subprocess.run([*(word for word in arguments if not word.startswith("@")),
                    "-parse-as-library", ENTRY_POINT,
                    *(path for path in objects if path.startswith(needed))], check=True)

"""The end-to-end modules as jobs, from what can be known without importing them."""

import functools
import re
import sys
from pathlib import Path

from testing.areas import AREAS
from testing.jobs import Job

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "Tests/EndToEnd"
HARNESS = ROOT / "Tests/Harness"
STAGE = "end-to-end tests"
LIMIT_SECONDS = 600

# These test what the README shows.
README = ["test_readme", "test_application", "test_checked_build", "test_dashboard",
          "test_named_clusters", "test_packages", "test_plan", "test_store_pages", "test_tarball"]
RELEASES = ["test_releases", "test_previous_manual", "test_dump_sources"]
ALWAYS = {*README, *RELEASES, *(area.story for area in AREAS.values())}


@functools.cache
def paths() -> dict[str, Path]:
    """Each module's file, in the order of the names. A name is unique among all areas."""
    found: dict[str, Path] = {}
    for path in sorted(FOLDER.rglob("test_*.py"), key=lambda path: (path.stem, path)):
        if path.parent.parent != FOLDER:
            raise SystemExit(f"{path} must be in the folder of an area, such as {FOLDER}/Store")
        if found.setdefault(path.stem, path) != path:
            raise SystemExit(f"{path} has the name of {found[path.stem]}")
    return found


def names() -> list[str]:
    return list(paths())


def import_path() -> list[str]:
    """The folders of the harness and of the modules, which import each other by name."""
    return [str(HARNESS), *sorted({str(path.parent) for path in paths().values()})]


def job(name: str, part: str = "") -> Job:
    """Runs the module's tests whose names contain `part`, in namespaces of its own."""
    source = paths()[name].read_text()
    return Job(name, (str(ROOT / "tools/isolated"), sys.executable, str(FOLDER / "run.py"), part,
                      "--worker", name), STAGE, limit=LIMIT_SECONDS, writes_report=True,
               runs_alone=bool(re.search(r"(?m)^RUN_ALONE\b.*= True", source)))


@functools.cache
def helpers(path: Path) -> set[Path]:
    """The modules and files of the harness that this one imports, or names in a string."""
    if path.suffix != ".py":
        return set()
    source = path.read_text()
    named = {f"{one}.py" for one in re.findall(r"(?m)^ *(?:from|import) (\w+)", source)}
    named |= {one + suffix for one in re.findall(r'["/](\w+[_.][\w.]+)"', source)
              for suffix in ("", ".py") if not one.startswith("test_") and len(one) < 100}
    shared = {folder / one for folder in (HARNESS, HARNESS / "clients") for one in named}
    return ({file for file in shared if file.is_file()}
            | {file for file in paths().values() if file.name in named})


def files(name: str) -> tuple[str, ...]:
    """The module's own file, its helpers, and theirs."""
    found = {paths()[name]}
    while more := {helper for path in found for helper in helpers(path)} - found:
        found |= more
    return tuple(sorted(str(path.relative_to(ROOT)) for path in found))

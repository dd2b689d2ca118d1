"""The contents of the working tree, and the record of the last one that passed tools/check."""

import hashlib
import json
import subprocess
from pathlib import Path

from checks.files import project_files

RECORD = Path(".build/check.json")
# Each file's digest. Times and commits do not count, so a commit leaves a tree passed.
Tree = dict[str, str]


def current() -> Tree:
    return {str(path): hashlib.sha256(path.read_bytes()).hexdigest()
            + ("x" if path.stat().st_mode & 0o100 else "") for path in project_files()}


def last_passed() -> Tree | None:
    try:
        tree = json.loads(RECORD.read_bytes())
    except (FileNotFoundError, ValueError):
        return None
    return tree if isinstance(tree, dict) else None


def record(tree: Tree) -> None:
    RECORD.parent.mkdir(exist_ok=True)
    RECORD.write_text(json.dumps(tree))


def difference(old: Tree, new: Tree) -> list[Path]:
    return sorted(Path(name) for name in old.keys() | new.keys() if old.get(name) != new.get(name))


def changed_since(revision: str) -> list[Path] | None:
    """What differs from the commit that this branch shares with `revision`. None without one."""
    names: set[str] = set()
    if not Path(".git").exists():
        return None
    for words in (["diff", "--name-only", "--no-renames", "-z", "--merge-base", revision, "--"],
                  ["ls-files", "--others", "--exclude-standard", "-z"]):
        done = subprocess.run(["git", *words], capture_output=True, text=True)
        if done.returncode != 0:
            return None
        names |= set(done.stdout.split("\0"))
    return sorted(map(Path, names - {""}))

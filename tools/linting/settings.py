"""A host's settings files are loaded where a command or a process begins, and passed down."""

import re
from collections.abc import Iterator
from pathlib import Path

# These begin a command or a process, or make a data directory, and so load it where they need to.
EDGES = ("Sources/Programs/CLI/", "Sources/Programs/Inspection/",
         "Sources/Hosts/Configuration/HostFiles/", "Sources/Hosts/Supervisor/Launcher/",
         "Sources/Plugins/Backups/Restoring/")
CHECKED = ("Sources/Plugins/Backups/", "Sources/Hosts/", "Sources/Programs/")
LOAD = re.compile(r"\bload\(\)")


def reloads(path: Path) -> Iterator[str]:
    """Elsewhere, the line before a `load()` must be a comment `// Reloaded: REASON`."""
    if not str(path).startswith(CHECKED) or str(path).startswith(EDGES):
        return
    lines = path.read_text().splitlines()
    for number, (before, line) in enumerate(zip(["", *lines], lines, strict=False), 1):
        if LOAD.search(line) and "// Reloaded: " not in before:
            yield (f"{path}:{number}: loads the settings again; take a StoredHost, or say in a"
                   " comment `// Reloaded: REASON` what may have changed")

"""The album: it keeps each photo as a file in its own volume, and as a row in other pods."""

import json
import os
from pathlib import Path

from campaigns.lived_in.programs.serving import Json, call, exit_on_sigterm, serve, write_whole

PHOTOS = Path("/photos")


def add(number: int) -> None:
    """The file names the newest row, and precedes its own row. So at any instant each row has its
    file, and each file has the row that it names."""
    write_whole(PHOTOS / f"{number}.json", json.dumps(call("index-0", "/rows")[-1:]))
    call("index-0", "/append", number=number)


def contents() -> Json:
    """Reads the rows before and after the files, because photos may be added meanwhile."""
    logs = [call(member, "/rows") for member in ("index-0", "index-1")]
    files = {path.stem: json.loads(path.read_text()) for path in PHOTOS.glob("*.json")}
    return {"logs": logs, "files": files, "later": call("index-0", "/rows")}


if __name__ == "__main__":
    exit_on_sigterm()
    serve({"/add": add, "/contents": contents, "/key": lambda: os.environ["KEY"]})

"""One of the two members that keep the album's rows. A member adopts its peer's log if that is
longer, as a replicated database does. The member index-1 is slow to stop."""

import json
import os
import signal
import socket
import threading
import time
from contextlib import suppress
from pathlib import Path

from campaigns.lived_in.programs.serving import call, serve, write_whole

LOG = Path("/rows/log")
LOCK = threading.Lock()
PEER, STOP_SECONDS = ("index-0", 12) if socket.gethostname() == "index-1" else ("index-1", 0)


def rows() -> list[int]:
    return list(json.loads(LOG.read_text())) if LOG.exists() else []


def append(number: int) -> None:
    with LOCK:
        write_whole(LOG, json.dumps([*rows(), number]))


def adopt(log: list[int]) -> None:
    with LOCK:
        if len(log) > len(rows()):
            write_whole(LOG, json.dumps(log))


def replicate() -> None:
    while True:
        with suppress(OSError):
            call(PEER, "/adopt", timeout=1, log=rows())
        time.sleep(1)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: threading.Timer(STOP_SECONDS, os._exit, [0]).start())
    threading.Thread(target=replicate, daemon=True).start()
    serve({"/rows": rows, "/append": append, "/adopt": adopt})

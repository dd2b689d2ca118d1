"""Records what kube-apiserver stores in etcd for the lives of sustained_objects.py.

store-bench replays the recording; its RecordedValues.swift describes the file."""

import base64
import json
import re
import statistics
import time
import zlib
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from api_http2 import message
from bench_kubernetes import SIZES, APIServer, api_server, send
from bench_peer import Peer
from sustained_objects import HEX, Life, Token, deployment_life, pod_life

LifeMaker = Callable[[int, int], Life]
# A pod with its status and its managed fields is larger than the smallest size.
MAKERS: dict[int, LifeMaker] = dict(zip(SIZES, (deployment_life, pod_life, pod_life), strict=True))
PROBE_VARIABLES = 20
SIZE_TOLERANCE = 0.1
# A Time message holds five bytes of seconds and no nanoseconds. The first three bytes may vary.
TIME = re.compile(rb"\x08\x08([\x80-\xff]{3})[\x80-\xff][\x00-\x7f]\x10\x00")
TIME_ALPHABET = bytes(range(0x80, 0x100))


class Slot(NamedTuple):
    offset: int
    length: int
    identity: int
    alphabet: bytes
    is_shared: bool


class History(NamedTuple):
    versions: list[bytes]
    tokens: list[Token]


class Recording(NamedTuple):
    path: Path
    mean_bytes: float


def slots(value: bytes, tokens: list[Token]) -> Iterator[Slot]:
    """The places of the tokens and the times. A token's separators stay as they are."""
    for token in tokens:
        text, alphabet = token.text.encode(), token.alphabet.encode()
        for found in re.finditer(re.escape(text), value):
            for part in re.finditer(b"[%s]+" % alphabet, text):
                yield Slot(found.start() + part.start(), len(part[0]),
                           zlib.crc32(text[part.start():]), alphabet, token.is_shared)
    for found in TIME.finditer(value):
        yield Slot(found.start(1), len(found[1]), zlib.crc32(found[0]), TIME_ALPHABET, False)


def encoded(histories: list[History]) -> bytes:
    def version(value: bytes, tokens: list[Token]) -> bytes:
        return message((1, value), *(
            (2, message((1, slot.offset), (2, slot.length), (3, slot.identity), (4, slot.alphabet),
                        (5, slot.is_shared))) for slot in slots(value, tokens)))

    return message(*((1, message(*((1, version(value, tokens)) for value in versions)))
                     for versions, tokens in histories))


def mean_bytes(histories: list[History]) -> float:
    return statistics.fmean(len(value) for history in histories for value in history.versions)


def stored_values(peer: Peer) -> dict[str, bytes]:
    answer = json.loads(peer.etcdctl("get", "/registry/", "--prefix", "-w", "json").stdout)
    return {base64.b64decode(found["key"]).decode(): base64.b64decode(found["value"])
            for found in answer["kvs"]}


def play(peer: Peer, server: APIServer, lives: list[Life], pause_seconds: float) -> list[History]:
    """Takes all lives through each step together, and reads what the step has stored."""
    histories = [History([], list(life.tokens)) for life in lives]
    with closing(server.connect()) as connection:
        for step, requests in enumerate(zip(*(life.requests for life in lives), strict=True)):
            for request, history in zip(requests, histories, strict=True):
                query = "" if request.method == "DELETE" else f"?fieldManager={request.manager}"
                answer = send(connection, request.method, request.path + query, request.body)
                if step == 0:
                    history.tokens.append(Token(json.loads(answer)["metadata"]["uid"], HEX))
            stored = stored_values(peer)
            for life, history in zip(lives, histories, strict=True):
                if [stored[life.key]] == history.versions[-1:]:
                    raise RuntimeError(f"step {step} has not changed {life.key}")
                history.versions.append(stored[life.key])
            time.sleep(pause_seconds)
    return histories


def fitted_variables(peer: Peer, server: APIServer) -> dict[int, float]:
    """For each size, the number of environment variables with which a life's mean has that size."""
    probes = [(size, count) for size in SIZES for count in (0, PROBE_VARIABLES)]
    lives = [MAKERS[size](seed, count) for seed, (size, count) in enumerate(probes)]
    means = [mean_bytes([history]) for history in play(peer, server, lives, pause_seconds=0)]
    return {size: max(0, PROBE_VARIABLES * (size - bare) / (full - bare))
            for size, bare, full in zip(SIZES, means[::2], means[1::2], strict=True)}


def record_objects(folder: Path, workloads: int) -> dict[int, Recording]:
    """Writes one file for each size, with the lives of that many objects."""
    with closing(Peer("etcd", 1, has_tls=True)) as peer, api_server(peer) as server:
        variables = fitted_variables(peer, server)
        # The objects of one size have from three quarters to five quarters of its variables.
        lives = [MAKERS[size](size + number,
                              round(variables[size] * (0.75 + (number + 0.5) / workloads / 2)))
                 for size in SIZES for number in range(workloads)]
        # The server notes the second of each update, which must differ from that of the last.
        histories = play(peer, server, lives, pause_seconds=1)
    recordings: dict[int, Recording] = {}
    for place, size in enumerate(SIZES):
        chosen = histories[place * workloads:(place + 1) * workloads]
        recording = recordings[size] = Recording(folder / f"objects-{size}", mean_bytes(chosen))
        if abs(recording.mean_bytes / size - 1) > SIZE_TOLERANCE:
            raise RuntimeError(f"the objects for {size} bytes have {recording.mean_bytes:.0f}")
        recording.path.write_bytes(encoded(chosen))
    return recordings

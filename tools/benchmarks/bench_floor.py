"""The least that a replicated store must spend on the Kubernetes load, from this machine's costs.

Its terms are the log's syncs, the TLS records, and one copy of each value into each member's
keyspace. It assumes that all requests in flight share one batch, which no real store achieves."""

import multiprocessing
import os
import socket
import ssl
import statistics
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

# An acknowledgement, or the answer to a write.
SMALL_BYTES = 64
# For each written byte: a watch's new and previous value, and half a listed one.
READ_SHARE = 2.5
REPEATS = 200


@dataclass(frozen=True)
class Cost:
    """Seconds of CPU, and of waiting for the result."""

    cpu: float
    wall: float


@dataclass(frozen=True)
class Costs:
    """What one batch's bytes cost in each primitive."""

    # Sent over TLS on loopback and read by another process; the CPU is that of both.
    message: Cost
    small_message: Cost
    synced_write: Cost
    copy: Cost


@dataclass(frozen=True)
class Floor:
    server_cpu_per_request: float
    requests_per_second: float


def floor(costs: Costs, in_flight: int, members: int, cores: int) -> Floor:
    """The rate is limited by the cores, which the client shares, or by the longest chain of steps:
    the request, its replication, one sync, the acknowledgement and the answer."""
    round_trip = costs.message.cpu + costs.small_message.cpu
    with_client = round_trip + READ_SHARE * costs.message.cpu
    among_members = (members - 1) * round_trip + members * (costs.synced_write.cpu + costs.copy.cpu)
    hops = 2 if members > 1 else 1
    chain = hops * (costs.message.wall + costs.small_message.wall) + costs.synced_write.wall
    return Floor((with_client / 2 + among_members) / in_flight,
                 in_flight / max(chain, (with_client + among_members) / cores))


def timed(step: Callable[[], object], cpu: Callable[[], float] = time.process_time) -> Cost:
    """The mean CPU time and the median duration of a step."""
    step()
    durations, before = [], cpu()
    for _ in range(REPEATS):
        start = time.perf_counter()
        step()
        durations.append(time.perf_counter() - start)
    return Cost((cpu() - before) / REPEATS, statistics.median(durations))


def written(size: int, is_synced: bool) -> Cost:
    """A write into blocks that exist, so that a sync has no metadata to save."""
    data = os.urandom(size)
    places = iter(range(0, size * (REPEATS + 1), size))
    with tempfile.TemporaryFile(buffering=0) as file:
        for _ in range(REPEATS + 1):
            file.write(data)
        os.fsync(file.fileno())

        def step() -> None:
            os.pwrite(file.fileno(), data, next(places))
            if is_synced:
                os.fdatasync(file.fileno())

        return timed(step)


def read_exactly(connection: ssl.SSLSocket, buffer: memoryview) -> bool:
    """False if the connection ends first."""
    while buffer:
        count = connection.recv_into(buffer)
        if count == 0:
            return False
        buffer = buffer[count:]
    return True


def echo(listener: socket.socket, pki: Path, size: int) -> None:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(pki / "server.crt", pki / "server.key")
    with context.wrap_socket(listener.accept()[0], server_side=True) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        buffer = memoryview(bytearray(size))
        while read_exactly(connection, buffer):
            connection.sendall(buffer)


def sent(size: int, pki: Path) -> Cost:
    """Half of an echo."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        other = multiprocessing.get_context("fork").Process(
            target=echo, args=(listener, pki, size), daemon=True)
        other.start()
        clock = ~(other.pid or 0) << 3 | 2
        context = ssl.create_default_context(cafile=pki / "ca.crt")
        with context.wrap_socket(socket.create_connection(listener.getsockname(), timeout=60),
                                 server_hostname="127.0.0.1") as connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            buffer = memoryview(bytearray(size))

            def step() -> None:
                connection.sendall(buffer)
                if not read_exactly(connection, buffer):
                    raise RuntimeError("the echo has ended")

            both = timed(step, lambda: time.process_time() + time.clock_gettime(clock))
        other.terminate()
        other.join()
    return Cost(both.cpu / 2, both.wall / 2)


def measure(batch_bytes: int, pki: Path) -> Costs:
    """`pki` holds ca.crt, server.crt and server.key."""
    return Costs(sent(batch_bytes, pki), sent(SMALL_BYTES, pki),
                 written(batch_bytes, is_synced=True), written(batch_bytes, is_synced=False))

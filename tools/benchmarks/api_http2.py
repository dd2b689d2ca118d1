"""Requests of `tools/bench api` as client-go sends them: protobuf over HTTP/2."""

import re
import subprocess
import tempfile
from collections.abc import Iterable
from contextlib import ExitStack
from pathlib import Path

PROTOBUF = "application/vnd.kubernetes.protobuf"
MAGIC = b"k8s\0"


def varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def message(*fields: tuple[int, bytes | str | int]) -> bytes:
    out = b""
    for number, value in fields:
        if isinstance(value, int):
            out += varint(number << 3) + varint(value)
        else:
            data = value.encode() if isinstance(value, str) else value
            out += varint(number << 3 | 2) + varint(len(data)) + data
    return out


def empty(*numbers: int) -> bytes:
    return message(*((number, "") for number in numbers))


def zero(*numbers: int) -> bytes:
    return message(*((number, 0) for number in numbers))


def protobuf_pod() -> bytes:
    """The pod of the JSON rows with a generated name. Go also sends the fields that are unset."""
    requests = message(*((2, message((1, name), (2, message((1, amount)))))
                         for name, amount in (("cpu", "100m"), ("memory", "64Mi"))))
    container = message(
        (1, "web"), (2, "shop:1"), (5, ""),
        (6, empty(1) + zero(2) + message((3, 8080)) + empty(4, 5)),
        (7, message((1, "MODE"), (2, "production"))), (8, requests),
    ) + empty(13, 14) + zero(16, 17, 18) + empty(20)
    metadata = (message((1, ""), (2, "made-")) + empty(3, 4, 5, 6) + zero(7) + empty(8)
                + message((11, message((1, "app"), (2, "made")))))
    spec = (message((2, container)) + empty(3, 6, 8, 9) + message((10, "node-0"))
            + zero(11, 12, 13) + empty(16, 17, 19, 24))
    pod = message((1, metadata), (2, spec), (3, empty(1, 3, 4, 5, 6, 9, 11, 14)))
    return MAGIC + message((1, message((1, "v1"), (2, "Pod"))), (2, pod)) + empty(3, 4)


class Client:
    def __init__(self, port: int, authority: Path, token: str) -> None:
        self.url = f"https://127.0.0.1:{port}"
        self.authority = authority
        self.headers = ["-H", "authorization: " + token, "-H", "user-agent: bench",
                        "-H", f"accept: {PROTOBUF}, */*"]

    def send(self, paths: Iterable[str], streams: int, least_bytes: int, method: str = "GET",
             body: bytes = b"", media: str = PROTOBUF) -> None:
        """Multiplexes the requests on one connection. All must succeed, with responses of at
        least `least_bytes` on average."""
        urls = [self.url + path for path in paths]
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "urls").write_text("\n".join(urls))
            Path(folder, "body").write_bytes(body)
            command = ["h2load", "--npn-list=h2", f"-n{len(urls)}", f"-m{streams}", "-N120",
                       "-i", "urls", *self.headers]
            if body:
                command += ["-d", "body", f"-H:method: {method}", f"-Hcontent-type: {media}"]
            report = subprocess.check_output(command, cwd=folder, text=True)
        received = re.search(r"\((\d+)\) data", report)
        assert f"status codes: {len(urls)} 2xx" in report, f"{urls[0]}: {report}"
        assert f" {len(urls)} succeeded" in report, f"{urls[0]}: {report}"
        assert received and int(received[1]) >= least_bytes * len(urls), f"{urls[0]}: {report}"

    def curl(self, path: str) -> list[str]:
        return ["curl", "--http2", "-sfN", "--max-time", "600", "--cacert", str(self.authority),
                *self.headers, self.url + path]

    def get(self, path: str) -> bytes:
        data = subprocess.check_output(self.curl(path))
        assert data.startswith(MAGIC), f"{path}: {data[:300]!r}"
        return data


class Watch:
    """A protobuf watch on its own connection. Its events collect in a file."""

    def __init__(self, client: Client, path: str, stack: ExitStack) -> None:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.head = folder / "head"
        self.file = stack.enter_context((folder / "events").open("w+b"))
        process = subprocess.Popen(
            [*client.curl(path), "-D", str(self.head), "-o", str(folder / "events")])
        stack.callback(stack.enter_context(process).kill)
        self.unread = b""
        self.count = 0

    def is_open(self) -> bool:
        return self.head.exists() and self.head.read_bytes().startswith(b"HTTP/2 200")

    def additions(self) -> int:
        """How many pods have been added so far. Any other event is an error."""
        data = self.unread + self.file.read()
        start = 0
        while (end := start + 4 + int.from_bytes(data[start:start + 4], "big")) <= len(data):
            event = data[start + 4:end]
            assert event.startswith(message((1, "ADDED"))) and b"made-" in event, event[:300]
            self.count += 1
            start = end
        self.unread = data[start:]
        return self.count

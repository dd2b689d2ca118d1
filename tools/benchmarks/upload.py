"""An HTTP/2 upload over a delayed line, through the ingress and through nginx."""

import argparse
import contextlib
import http.server
import pathlib
import queue
import shutil
import socket
import socketserver
import statistics
import threading
import time

from cluster import run, wait_for
from ingress import BACKEND_PORT, NGINX, NGINX_PORT, nginx
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service

PIECE_BYTES = 1 << 18


class Sink(http.server.BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(204)
        self.end_headers()


def carry(source: socket.socket, target: socket.socket, delay: float, rate: float) -> None:
    """One direction of a line with this delay in seconds and this many bytes a second."""
    pieces: queue.Queue[tuple[float, bytes]] = queue.Queue()

    def deliver() -> None:
        with contextlib.suppress(OSError):
            while (piece := pieces.get())[1]:
                time.sleep(max(0, piece[0] - time.monotonic()))
                target.sendall(piece[1])
            target.shutdown(socket.SHUT_WR)

    target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    (sender := threading.Thread(target=deliver)).start()
    sent = 0.0
    with contextlib.suppress(OSError):
        while data := source.recv(PIECE_BYTES):
            sent = max(sent, time.monotonic()) + len(data) / rate
            pieces.put((sent + delay, data))
    pieces.put((0, b""))
    sender.join()


def serve(host: str, port: int, handler: type[socketserver.BaseRequestHandler]) -> int:
    server = socketserver.ThreadingTCPServer((host, port), handler)
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


def line_to(port: int, delay: float, rate: float) -> int:
    """Returns the port of its near end."""
    class Line(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with socket.create_connection(("127.0.0.1", port)) as far:
                back = threading.Thread(target=carry, args=(far, self.request, delay, rate))
                back.start()
                carry(self.request, far, delay, rate)
                back.join()

    return serve("127.0.0.1", 0, Line)


def measure(port: int, file: pathlib.Path) -> float:
    """In MB a second, from connecting to the backend's answer."""
    version, seconds = run(
        ["curl", "-fsSk", "--noproxy", "*", "--http2", "-T", file, "--connect-to",
         f"::127.0.0.1:{port}", "-w", "%{http_version} %{time_total}", "https://bench.test/"],
        timeout=600).out.split()
    if version != "2":
        raise SystemExit(f"curl used HTTP/{version}")
    return file.stat().st_size / float(seconds) / 1e6


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench upload", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--megabytes", type=int, default=100)
    parser.add_argument("--round-trip-ms", type=int, default=50)
    parser.add_argument("--megabits", type=int, default=1000, help="the line's speed")
    options = parser.parse_args(arguments)
    if not all(map(shutil.which, [NGINX, "curl"])):
        parser.error("install the packages nginx-light and curl")
    with contextlib.closing(IngressCluster()) as cluster:
        cluster.up()
        serve(BACKEND_ADDRESS, BACKEND_PORT, Sink)
        cluster.apply(*service("bench", [BACKEND_PORT]), ingress("bench", "bench"))
        folder = pathlib.Path(cluster.directory).parent
        # nginx's workers write the bodies here.
        folder.chmod(0o711)
        pem, file = folder / "nginx.pem", folder / "body"
        file.write_bytes(bytes(options.megabytes * 10**6))
        run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
             "-nodes", "-subj", "/CN=bench", "-keyout", pem, "-out", pem])
        with nginx(folder / "proxy.conf", 1, f"""server {{
                listen 127.0.0.1:{NGINX_PORT} ssl http2; ssl_protocols TLSv1.3;
                ssl_certificate {pem}; ssl_certificate_key {pem};
                client_max_body_size 0; client_body_temp_path {folder}/bodies;
                location / {{ proxy_pass http://{BACKEND_ADDRESS}:{BACKEND_PORT}; }} }}"""):
            ports = cluster.tls_port, NGINX_PORT
            wait_for("both proxies", lambda: [measure(port, pem) for port in ports])
            lines = [line_to(port, options.round_trip_ms / 2000, options.megabits * 125_000)
                     for port in ports]
            rounds = [[measure(port, file) for port in lines] for _ in range(options.rounds)]
    ours, theirs = (statistics.median(rates) for rates in zip(*rounds, strict=True))
    print(f"upload, HTTP/2, {options.megabytes} MB, {options.round_trip_ms} ms, median of "
          f"{options.rounds}: Martlet {ours:.1f} MB/s, nginx {theirs:.1f} MB/s, "
          f"ratio {ours / theirs:.2f} (target 1.0)")
    return 0

"""Requests per second through the ingress and through nginx, to one nginx backend, under wrk."""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import statistics
import subprocess
from collections.abc import Iterator

from cluster import run, wait_for
from figures import Figure, Figures, add_json_option
from ingress_objects import BACKEND_ADDRESS, IngressCluster, ingress, service

BACKEND_PORT, NGINX_PORT = 18080, 18081
NGINX = os.environ.get("MARTLET_TEST_NGINX") or "nginx"
HOST = "Host: bench.test"
BACKEND = f"server {{ listen {BACKEND_ADDRESS}:{BACKEND_PORT}; return 200 {'x' * 1024}; }}"
PROXY = f"""
upstream web {{
    server {BACKEND_ADDRESS}:{BACKEND_PORT}; keepalive 512; keepalive_requests 100000000;
}}
server {{
    listen 127.0.0.1:{NGINX_PORT} reuseport;
    location / {{
        proxy_pass http://web;
        proxy_http_version 1.1;
        proxy_set_header Connection "";
        proxy_set_header Host $http_host;
        proxy_set_header X-Forwarded-Host $http_host;
        proxy_set_header X-Forwarded-For $remote_addr;
        proxy_set_header X-Real-IP $remote_addr;
        proxy_set_header X-Forwarded-Port $server_port;
        proxy_set_header X-Forwarded-Proto $scheme;
    }}
}}"""


@contextlib.contextmanager
def nginx(path: pathlib.Path, workers: int, servers: str) -> Iterator[None]:
    # An unpacked nginx has no folders of its own.
    folders = "".join(f"{kind}_temp_path {path}.{kind};"
                      for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    path.write_text(
        f"daemon off; pid {path}.pid; worker_processes {workers}; error_log stderr;"
        "events { worker_connections 4096; }"
        f"http {{ access_log off; keepalive_requests 100000000; {folders} {servers} }}")
    with subprocess.Popen([NGINX, "-e", "stderr", "-c", path]) as process:
        try:
            yield
        finally:
            process.terminate()


def measure(port: int, seconds: int, connections: int) -> float:
    url = f"http://127.0.0.1:{port}/"
    wait_for(url, lambda: run(["curl", "-sf", "--noproxy", "*", "-H", HOST, url]))
    out: str = run(["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-H", HOST, url],
                   timeout=seconds + 30).out
    rate = re.search(r"Requests/sec:\s+([\d.]+)", out)
    if not rate or "Non-2xx" in out or "Socket errors" in out:
        raise SystemExit(f"requests failed:\n{out}")
    return float(rate[1])


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench ingress", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--connections", type=int, default=64)
    add_json_option(parser)
    options = parser.parse_args(arguments)
    if not all(map(shutil.which, [NGINX, "wrk", "curl"])):
        parser.error("install the packages nginx-light, wrk and curl")
    with contextlib.ExitStack() as stack:
        cluster = IngressCluster()
        stack.callback(cluster.close)
        cluster.up()
        cluster.apply(*service("bench", [BACKEND_PORT]), ingress("bench", "bench"))
        folder = pathlib.Path(cluster.directory).parent
        stack.enter_context(nginx(folder / "backend.conf", 1, BACKEND))
        stack.enter_context(nginx(folder / "proxy.conf", len(os.sched_getaffinity(0)), PROXY))
        rounds = [[measure(port, options.seconds, options.connections)
                   for port in (cluster.http_port, NGINX_PORT)] for _ in range(options.rounds)]
    ours, theirs = (statistics.median(rates) for rates in zip(*rounds, strict=True))
    print(f"ingress, HTTP/1.1, 1 KiB, {options.connections} connections, median of "
          f"{options.rounds}: Martlet {ours:,.0f}/s, nginx {theirs:,.0f}/s, "
          f"ratio {ours / theirs:.2f} (target 1.1)")
    version = subprocess.check_output([NGINX, "-v"], stderr=subprocess.STDOUT, text=True)
    Figures("nginx " + version.partition("/")[2].strip(),
            [Figure("ingress requests per second", "", ours, theirs)]).save(options.json)
    return 0

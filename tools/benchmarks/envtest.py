"""Time until envtest's `etcd` and `kube-apiserver` are healthy, polled every 100 ms as there."""

import argparse
import contextlib
import statistics
import subprocess

from envtest_processes import Environment


class Timed(Environment):
    @staticmethod
    def stop(process: subprocess.Popen[bytes]) -> None:
        process.kill()
        process.wait()


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench envtest", description=__doc__)
    parser.add_argument("folder", help="with upstream's etcd and kube-apiserver")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args(arguments)
    own: list[float] = []
    upstream: list[float] = []
    for _ in range(options.rounds):
        for assets, seconds in (None, own), (options.folder, upstream):
            with contextlib.ExitStack() as stack:
                seconds.append(Timed(stack.callback, assets=assets).start_seconds)
    first, second = statistics.median(own), statistics.median(upstream)
    print(f"start (target 0.20x): {first:.2f} and {second:.2f} s: {first / second:.2f}x")
    return 0

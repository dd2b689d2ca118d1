"""Pods created and bound per second, beside kube-apiserver, etcd, kube-scheduler and
kube-controller-manager. Every measurement gets a new cluster with one server."""

import argparse
from pathlib import Path

from ratio_plot import Ratio, plot
from scale_rate import measure_rate
from scale_systems import missing_peer, start_martlet, start_upstream

RATE_ROWS = ["small", "plain", "spread", "anti-affinity"]
ROWS = RATE_ROWS


def compare_rates(options: argparse.Namespace) -> bool:
    """Returns whether Martlet bound every pod in time."""
    ours, ratios = {}, []
    for row in (row for row in RATE_ROWS if row in options.rows):
        nodes = options.nodes // 10 if row == "small" else options.nodes
        rule = "plain" if row == "small" else row
        subject = f"{options.pods:,} pods on {nodes:,} nodes, {rule}"
        ours[row] = measure_rate(start_martlet, nodes, options.pods, rule, options.seconds)
        line = f"{subject}: Martlet {ours[row]}"
        if not options.martlet_only:
            theirs = measure_rate(start_upstream, nodes, options.pods, rule, options.seconds)
            line += f", upstream {theirs}"
            # An unfinished run has also spent time on pods that it has not bound.
            if ours[row].bound == theirs.bound == options.pods:
                ratios.append(Ratio(subject, ours[row].per_second / theirs.per_second, 10))
                line += f", {ratios[-1].value:.1f}x (target 10x)"
        print(line, flush=True)
    if "small" in ours and "plain" in ours and ours["small"].bound:
        print(f"Martlet's rate with ten times the nodes: "
              f"{ours['plain'].per_second / ours['small'].per_second:.2f}x (target 0.5x)",
              flush=True)
    if options.plot:
        plot(options.plot, "Pods created and bound per second: Martlet / upstream", ratios)
    return all(rate.bound == rate.wanted for rate in ours.values())


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench scale", description=__doc__)
    parser.add_argument("--rows", type=lambda text: text.split(","), default=ROWS,
                        help=f"default: {','.join(ROWS)}; small has a tenth of the nodes")
    parser.add_argument("--martlet-only", action="store_true")
    parser.add_argument("--nodes", type=int, default=5000, help="default: %(default)s")
    parser.add_argument("--pods", type=int, default=5000,
                        help="pods in a rate row (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=120,
                        help="time limit of a rate row (default: %(default)s)")
    parser.add_argument("--plot", type=Path, metavar="FILE", help="draw the ratios as SVG")
    options = parser.parse_args(arguments)
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"unknown row {min(unknown)!r}; choose from {', '.join(ROWS)}")
    if options.nodes < 10 or options.pods < 1:
        parser.error("it takes at least ten nodes and one pod")
    compares = not options.martlet_only and set(options.rows) & set(RATE_ROWS)
    if options.plot and not compares:
        parser.error("--plot needs a row that runs both systems")
    if compares and (reason := missing_peer()):
        parser.error(reason)
    return 0 if compare_rates(options) else 1

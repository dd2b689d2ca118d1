"""Pods created and bound per second, beside kube-apiserver, etcd, kube-scheduler and
kube-controller-manager; and Martlet's time, memory and API latency with simulated nodes and
running pods, also with Services and the hosts' network processes.
Pods have about 8 KB, and differ between workloads.
Every measurement gets a new cluster with one server."""

import argparse
import math
import resource
from pathlib import Path

from ratio_plot import Ratio, plot
from scale_capacity import NODE_LOAD, Load, measure_capacity
from scale_pods import MOST_REPLICAS, replicas_for
from scale_rate import measure_rate
from scale_record import PAGE, Recorder
from scale_systems import missing_peer, peer_versions, start_martlet, start_upstream

RATE_ROWS = ["small", "plain", "spread", "anti-affinity"]
CAPACITY_ROWS = {"tenth": 10, "full": 1, "services": 20}
ROWS = [*RATE_ROWS, *CAPACITY_ROWS]


def compare_rates(options: argparse.Namespace, recorder: Recorder | None) -> bool:
    """Returns whether Martlet bound every pod in time."""
    ours, ratios, table = {}, [], {}
    for row in (row for row in RATE_ROWS if row in options.rows):
        nodes = options.nodes // 10 if row == "small" else options.nodes
        rule = "plain" if row == "small" else row
        subject = f"{options.pods:,} pods on {nodes:,} nodes, {rule}"
        replicas = min(nodes, replicas_for(options.pods, options.workloads))
        load = nodes, options.pods, replicas, rule, options.seconds
        ours[row] = measure_rate(start_martlet, *load)
        line = f"{math.ceil(options.pods / replicas):,} workloads, {subject}: Martlet {ours[row]}"
        table[row] = {"nodes": f"{nodes:,}", "Martlet": ours[row].figure}
        if not options.martlet_only:
            theirs = measure_rate(start_upstream, *load)
            line += f", upstream {theirs}"
            table[row]["upstream"] = theirs.figure
            # An unfinished run has also spent time on pods that it has not bound.
            if ours[row].bound == theirs.bound == options.pods:
                ratios.append(Ratio(subject, ours[row].per_second / theirs.per_second, 10))
                line += f", {ratios[-1].value:.1f}x (target 10x)"
                table[row]["ratio"] = f"{ratios[-1].value:.1f}x"
        print(line, flush=True)
        if recorder:
            recorder.rates(table, "" if options.martlet_only else peer_versions())
    if "small" in ours and "plain" in ours and ours["small"].bound:
        print(f"Martlet's rate with ten times the nodes: "
              f"{ours['plain'].per_second / ours['small'].per_second:.2f}x (target 0.5x)",
              flush=True)
    if options.plot:
        plot(options.plot, "Pods created and bound per second: Martlet / upstream", ratios)
    return all(rate.bound == rate.wanted for rate in ours.values())


def compare_sizes(options: argparse.Namespace, recorder: Recorder | None) -> bool:
    """Returns whether every run completed without a restart or a lost leadership."""
    runs = {}
    for row, part in CAPACITY_ROWS.items():
        if row in options.rows:
            nodes, has_network = max(1, options.nodes // part), row == "services"
            pods = nodes * options.pods_per_node
            # A tenth has Deployments of the same size, so that the two rows show the growth.
            replicas = replicas_for(pods if has_network else pods * part, options.workloads)
            runs[row] = measure_capacity(Load(
                nodes, pods, replicas, options.in_flight,
                options.pod_traffic or has_network, has_network, options.capacity_seconds,
                options.rest))
            if recorder:
                recorder.capacities({name: run.figures for name, run in runs.items()})
    tenth, full = runs.get("tenth"), runs.get("full")
    if tenth and full and tenth.is_complete and full.is_complete:
        print(f"growth at ten times the size: time {full.seconds / tenth.seconds:.1f}x "
              f"(target 12x), peak memory {full.peak_mib / tenth.peak_mib:.1f}x")
    return all(run.is_complete for run in runs.values())


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench scale", description=__doc__)
    parser.add_argument("--rows", type=lambda text: text.split(","), default=ROWS,
                        help=f"default: {','.join(ROWS)}; see docs/performance/kubernetes.md")
    parser.add_argument("--martlet-only", action="store_true")
    parser.add_argument("--nodes", type=int, default=5000, help="default: %(default)s")
    parser.add_argument("--pods", type=int, default=5000,
                        help="pods in a rate row (default: %(default)s)")
    parser.add_argument("--workloads", type=int, default=1000,
                        help="least number of different Deployments (default: %(default)s)")
    parser.add_argument("--seconds", type=float, default=900,
                        help="time limit of a rate row (default: %(default)s)")
    capacity = parser.add_argument_group("the rows tenth, full and services")
    capacity.add_argument("--pods-per-node", type=int, default=30, help="default: %(default)s")
    capacity.add_argument("--in-flight", type=int, default=500,
                          help="pods asked for and not yet running (default: %(default)s)")
    capacity.add_argument("--pod-traffic", action="store_true",
                          help="also each pod's Pending status, token, reads and Events, "
                               "as the row services always has")
    capacity.add_argument("--capacity-seconds", type=float, default=3600,
                          help="time limit of a row (default: %(default)s)")
    capacity.add_argument("--rest", type=float, default=20,
                          help="seconds to go on after the last pod (default: %(default)s)")
    parser.add_argument("--plot", type=Path, metavar="FILE", help="draw the ratios as SVG")
    parser.add_argument("--record", type=Path, nargs="?", const=PAGE, metavar="PAGE",
                        help="replace the tables that have these rows, and their chart, in "
                             "docs/performance/kubernetes.md or another page")
    options = parser.parse_args(arguments)
    if options.record and not options.record.is_file():
        parser.error(f"--record: {options.record} is not a file")
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"unknown row {min(unknown)!r}; choose from {', '.join(ROWS)}")
    if not (10 <= options.nodes <= 32768 and 1 <= options.pods_per_node <= 110):
        parser.error("it takes 10 to 32,768 nodes with 1 to 110 pods each")
    if min(options.pods, options.workloads, options.seconds, options.capacity_seconds,
           options.rest) <= 0:
        parser.error("--pods, --workloads and all times must be positive")
    if options.in_flight < MOST_REPLICAS:
        parser.error(f"--in-flight must be at least {MOST_REPLICAS}, the largest Deployment")
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    if set(options.rows) & set(CAPACITY_ROWS) and not NODE_LOAD.exists():
        parser.error("first: tools/build --optimized --product node-load")
    if "full" in options.rows and most < (needed := 3 * options.nodes + 200):
        parser.error(f"{options.nodes} nodes need {needed} open files; the hard limit is {most}")
    compares = not options.martlet_only and set(options.rows) & set(RATE_ROWS)
    if options.plot and not compares:
        parser.error("--plot needs a row that runs both systems")
    if compares and (reason := missing_peer()):
        parser.error(reason)
    if options.record and compares and not options.plot:
        options.plot = options.record.with_name("scale.svg")
    recorder = Recorder(options.record, arguments) if options.record else None
    return 0 if all([compare_rates(options, recorder), compare_sizes(options, recorder)]) else 1

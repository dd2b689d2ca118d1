"""Starts a cluster that is in use, in namespaces of its own: PostgreSQL under Patroni, a web
application whose client keeps a ledger, an operator, and backups. Runs COMMAND, a shell or a
campaign beside it, and then asks the applications. Exits with 1 if they have lost anything or do
not serve, and otherwise with the code of COMMAND. Needs root, and takes its programs from
.build/release or MARTLET_TEST_BINARIES."""

import argparse
import os
import shlex
import subprocess
import sys
import time
import traceback
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
sys.path[:1] = [str(ROOT / "tools"), str(ROOT / "Tests/Harness")]

from cluster import MARTLET
from campaigns.drills.ledger import Finding
from campaigns.drills.site import PREVIOUS

from campaigns.lived_in import (campaign, diagnosing, freezing, overlapping, parts, restoring,
                                upgrading)
from campaigns.lived_in.fixture import LivedIn, lived_in
from campaigns.lived_in.plan import generate, overlap

# With --parse, this exit code tells tools/campaigns/lived-in that the arguments ask for a cluster.
NEEDS_CLUSTER = 10


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/campaigns/lived-in", description=__doc__)
    parser.add_argument("--hosts", type=int, choices=[1, 3], default=1, help="servers (default 1)")
    parser.add_argument("--aged", action="store_true",
                        help="add deletions, a compaction, a day's renewals and a stop of days")
    parser.add_argument("--campaign", choices=["undo", "restore", "why", "freeze"],
                        help="take mistakes back, restore what is called good, explain outages,"
                        " or hang each process and disk")
    parser.add_argument("--overload", action="store_true",
                        help="first overload the CPUs eightfold for ten minutes, which must restart"
                        " nothing")
    parser.add_argument("--seed", type=int, help="decides the campaign's rounds")
    parser.add_argument("--upgrade", action="store_true",
                        help=f"add an agent, begin with the martlet in {PREVIOUS}, and upgrade"
                        " each host")
    parser.add_argument("--list", action="store_true", help="only print the rounds")
    parser.add_argument("--patience", type=float, default=120, metavar="SECONDS",
                        help="how long the applications may take to recover (default 120)")
    parser.add_argument("--verbose", action="store_true", help="print each command and its output")
    parser.add_argument("--parse", action="store_true", help=argparse.SUPPRESS)
    parser.add_argument("command", nargs="*", metavar="-- COMMAND",
                        help="runs on the first server as the administrator (default: a shell)")
    options = parser.parse_args()
    if (options.campaign is None) != (options.seed is None):
        parser.error("--campaign and --seed go together")
    if options.campaign and options.command:
        parser.error("a campaign takes no command")
    if options.upgrade and (options.campaign or options.command):
        parser.error("--upgrade takes neither a campaign nor a command")
    if options.upgrade and options.hosts != 3:
        parser.error("--upgrade needs --hosts 3")
    if options.list and options.campaign == "why":
        parser.error("the why campaign draws its edits from the running cluster, and has no --list")
    if options.list and not options.campaign:
        parser.error("--list needs --campaign")
    if not 10 <= options.patience <= 86_400:
        parser.error("--patience is between 10 and 86400")
    return options


def run_command(cluster: LivedIn, command: list[str]) -> int:
    if not command:
        print("This shell is on the first server. The check runs when you leave it.", flush=True)
    code = subprocess.run([
        *cluster.server.enter, "env", f"--chdir={os.getcwd()}",
        f"EDITOR_KUBECONFIG={cluster.editor_kubeconfig}", f"CHART={parts.CHART}",
        "sh", "-c", 'PATH=$PATH${0:+:$0} exec "$@"', os.path.dirname(parts.HELM),
        *(command or [os.environ.get("SHELL", "sh")])]).returncode
    return code if code >= 0 else 128 - code


def run_cluster(options: argparse.Namespace) -> int:
    began, code = time.monotonic(), 0
    previous = os.path.abspath(os.environ[PREVIOUS]) if options.upgrade else None
    with lived_in(options.hosts, options.aged, options.patience, options.verbose,
                  program=previous, agents=1 if previous else 0,
                  has_cheap_key=options.campaign == "restore" and options.hosts > 1) as cluster:
        print(f"ready in {time.monotonic() - began:.0f} s", flush=True)
        if options.overload:
            freezing.overload(cluster)
        if options.campaign == "why":
            # A random edit may destroy data, so the ledger is not checked afterwards.
            summary = diagnosing.play(cluster, options.seed)
            print(f"ok in {time.monotonic() - began:.0f} s; {summary}")
            return 0
        if previous:
            upgrading.play(cluster, MARTLET)
        elif options.campaign == "freeze":
            for hang in freezing.generate(options.seed, options.hosts):
                print(f"{hang}: ", end="", flush=True)
                print(freezing.play(cluster, hang), flush=True)
        elif options.campaign == "restore":
            print(restoring.generate(options.seed, options.hosts), flush=True)
            restoring.play(cluster, restoring.generate(options.seed, options.hosts))
        elif options.campaign:
            for number, step in enumerate(generate(options.seed), 1):
                print(f"round {number}: {step}", flush=True)
                campaign.play(cluster, step)
            print(f"last round: {overlap(options.seed)}", flush=True)
            overlapping.play(cluster, overlap(options.seed))
        else:
            code = run_command(cluster, options.command)
        verdict = cluster.settled_check()
        for line in cluster.compare(verdict):
            print(f"disagreement: {line}")
        if verdict.faults:
            raise Finding("; ".join(verdict.faults))
        ledger = cluster.client.ledger
        print(f"ok in {time.monotonic() - began:.0f} s; {len(ledger.transfers)} transfers,"
              f" {len(ledger.files)} files")
    return code


def main() -> int:
    options = arguments()
    if options.list and options.campaign == "freeze":
        print(*freezing.generate(options.seed, options.hosts), sep="\n")
        return 0
    if options.list and options.campaign == "restore":
        print(restoring.generate(options.seed, options.hosts))
        return 0
    if options.list:
        print(*generate(options.seed), overlap(options.seed), sep="\n")
        return 0
    if os.geteuid() != 0:
        sys.exit("tools/campaigns/lived-in needs root")
    if not os.access(MARTLET, os.X_OK):
        sys.exit(f"there is no {MARTLET}; run tools/build")
    if options.upgrade and not os.path.isfile(os.environ.get(PREVIOUS, "")):
        sys.exit(f"{PREVIOUS} must name the previous release's martlet;"
                 " see tools/testing/build-previous")
    if options.parse:
        return NEEDS_CLUSTER
    try:
        return run_cluster(options)
    except KeyboardInterrupt:
        return 130
    except Exception as error:
        print(*(getattr(error, "__notes__", []) if isinstance(error, Finding)
                else [traceback.format_exc()]), sep="\n")
        print("FAILED:", *str(error).split())
        prefix = "".join(f"{name}={shlex.quote(os.environ[name])} "
                         for name in ("MARTLET_TEST_BINARIES", PREVIOUS) if os.environ.get(name))
        print(f"replay: {prefix}tools/campaigns/lived-in {shlex.join(sys.argv[1:])}")
        return 1


if __name__ == "__main__":
    sys.exit(main())

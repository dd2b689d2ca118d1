"""Measures the headline figures in one run, on the optimized programs and against etcd 3.6.

It needs root and an otherwise idle machine, and MARTLET_TEST_ETCD_FOLDER must hold etcd and
etcdctl. Nothing is recorded unless every part has finished undisturbed."""

import argparse
import os
import re
import subprocess
import sys
import time
from pathlib import Path

import bench_programs
import other_work
from bench_peer import etcd_version
from bench_programs import ROOT
from bench_table import Table
from figures import Figures
from headline_record import STORE_OPTIONS, STORE_SECTIONS, Run, blocks, record
from real_results import read_results

MOST_OTHER_CORES = 0.1
# The average of a long part would hide a burst.
MOST_OTHER_SECONDS = 15
MEASURED = ["Sources", "Package.swift", "tools", "Tests/Harness"]
RESULTS = ROOT / ".build/headline"
CLIENTS = "source tools/clients; need wrk dnsperf bind9-dnsutils nghttp2-client gnuplot-nox"


class Refusal(Exception):
    """The figures would not be what the README says they are."""


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=ROOT, text=True).strip()


def measured_commit(is_recorded: bool) -> str:
    """Names the programs. Only those that are built from a commit may be recorded."""
    if bench_programs.IS_GIVEN:
        doubt = "MARTLET_TEST_BINARIES names programs of an unknown commit"
    elif changed := git("status", "--porcelain", "--", *MEASURED):
        doubt = f"{changed.splitlines()[0].split(maxsplit=1)[1]} is not committed"
    else:
        return git("rev-parse", "--short=8", "HEAD")
    if is_recorded:
        raise Refusal(f"--record writes the figures with their commit, but {doubt}")
    return "(unknown)"


def checked_etcd() -> str:
    advice = "set MARTLET_TEST_ETCD_FOLDER to a folder with etcd 3.6 and etcdctl"
    if not os.environ.get("MARTLET_TEST_ETCD_FOLDER"):
        raise Refusal(advice)
    try:
        version = etcd_version()
    except (OSError, subprocess.CalledProcessError) as error:
        raise Refusal(f"{error}; {advice}") from error
    if not version.startswith("3.6."):
        raise Refusal(f"the peer is etcd {version}; {advice}")
    return version


def require_quiet(cores: float, when: str) -> None:
    if cores > MOST_OTHER_CORES:
        raise Refusal(f"the machine is busy: other work took {cores:.2f} cores {when}, "
                      f"and at most {MOST_OTHER_CORES} are allowed")


def run_part(name: str, *options: str) -> Path:
    """Runs a benchmark in namespaces of its own. Its last option takes the file that is returned.

    The file tells whether it finished, because a missed goal also fails some benchmarks."""
    path = RESULTS / name
    path.unlink(missing_ok=True)
    os.sync()
    # The kernel may still be taking down the namespaces of the part before.
    require_quiet(min(other_work.busy_cores(2) for _ in range(3)), f"before `{name}`")
    print(f"== tools/bench {name}", flush=True)
    before, start = other_work.others_seconds(), time.monotonic()
    subprocess.call(["bash", "-ec", f'{CLIENTS}; exec tools/isolated tools/bench "$@"', "-",
                     name, *options, path], cwd=ROOT)
    if not path.exists():
        raise Refusal(f"`tools/bench {name}` failed")
    others = other_work.others_seconds() - before
    if others > MOST_OTHER_SECONDS:
        raise Refusal(f"the machine is busy: other work took {others:.0f} CPU seconds during "
                      f"`{name}`, and at most {MOST_OTHER_SECONDS} are allowed")
    require_quiet(others / (time.monotonic() - start), f"during `{name}`")
    return path


def machine() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    name = re.sub(r"\((R|TM)\)", "", model[1]) if model else os.uname().machine
    return f"{len(os.sched_getaffinity(0))} cores ({name})"


def measure(commit: str, etcd: str, manifests: list[Path]) -> Run:
    RESULTS.mkdir(parents=True, exist_ok=True)
    # This part comes first, because it finds out at once whether the manifests are the right ones.
    real, peers = read_results(
        run_part("real", *(f"--manifests={folder.resolve()}" for folder in manifests), "--json"))
    startup, dns, ingress, cluster = (
        Figures.read(run_part(name, "--json")) for name in ("startup", "dns", "ingress", "cluster"))
    store = Table()
    sections = [f"--only={section}" for section in STORE_SECTIONS]
    store.read(run_part("store", *STORE_OPTIONS, *sections, "--csv"), without=[])
    return Run(commit, machine(), etcd, cluster, startup, dns, ingress, store, real, peers)


def main(arguments: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="tools/bench headline", description=__doc__)
    parser.add_argument("--manifests", type=Path, action="append", default=[], metavar="FOLDER",
                        help="as for tools/bench real; see docs/performance/real.md")
    parser.add_argument("--record", action="store_true",
                        help="write the figures and their commit into the README and the manual")
    options = parser.parse_args(arguments)
    # That variable lets tests run the other benchmarks on a quick build.
    os.environ.pop("MARTLET_TEST_BENCH", None)
    try:
        if bench_programs.IS_GIVEN:
            bench_programs.refuse_quick_build()
        commit, etcd = measured_commit(options.record), checked_etcd()
        if os.geteuid() != 0:
            raise Refusal("the clusters need root")
        bench_programs.prepare()
        run = measure(commit, etcd, options.manifests)
        print(*(text for (page, _), text in blocks(run).items() if page != "README.md"),
              run.real.summary(), sep="\n\n")
        if options.record:
            if git("diff", "--name-only", commit, "--", *MEASURED):
                raise Refusal(f"the tree has changed since the run began at commit {commit}")
            record(run, ROOT)
    except Refusal as refusal:
        print(f"tools/bench headline: {refusal}", file=sys.stderr)
        return 1
    return 0

"""Whole cluster against whole cluster: the lived-in cluster's applications on Martlet, and then on
upstream's programs. docs/performance/cluster.md has the method. Needs root."""

import argparse
import json
import os
import shutil
import sys
import time
import unittest
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from campaigns.drills.plan import Plan
from campaigns.drills.site import Site
from campaigns.lived_in import parts
from campaigns.lived_in.fixture import dismantle
from cluster import KUBECTL, MARTLET, run
from cluster_figures import Figures, Rest, at_rest, labelled, rows, share_lines
from cluster_subject import MeteredHost, Subject
from cluster_upstream import PROGRAMS, Upstream, UpstreamHost, versions
from wear import own_file_system
from write_causes import charge_lines
from write_trace import traced

SIDES: list[str] = ["martlet", "upstream"]
PATIENCE_SECONDS: int = 300


@contextmanager
def subject(side: str) -> Iterator[Subject]:
    """A host that is ready to start. An exception gets its logs as a note."""
    with own_file_system(has_journal=True, mount_options="defaults") as disk:
        site = Site(Plan((), ()), PATIENCE_SECONDS, is_verbose=False)
        try:
            parts.save_image(site.shared / "programs.tar")
            yield (Subject(MeteredHost(site, disk)) if side == "martlet"
                   else Upstream(UpstreamHost(site, disk)))
        except Exception as error:
            error.add_note("\n".join([site.logs(), *site.journal[-10:]]))
            raise
        finally:
            dismantle(site)


def warm_page_cache() -> None:
    for name in MARTLET, KUBECTL, parts.HELM, "containerd", "ctr", "runc", *PROGRAMS.values():
        if path := shutil.which(str(name)):
            Path(path).read_bytes()


def measure_rest(cluster: Subject, options: argparse.Namespace) -> Rest:
    """Also prints the shares of the processes and of the files."""
    cluster.site.pause(options.settle_seconds)
    # The window's ends must not cut through a run of the CronJob, which starts each minute.
    if not 15 <= time.time() % 60 <= 55:
        cluster.site.pause((15 - time.time()) % 60)
    run(["sync", "--file-system", cluster.host.disk])
    with traced(cluster.host.disk) as writes:
        rest = at_rest(cluster.host.meter().watch(options.rest_minutes, writes.collect))
    cluster.verify()
    print(*share_lines(rest), *charge_lines(writes.found, rest.gigabytes_a_day), sep="\n",
          flush=True)
    return rest


def measure(side: str, options: argparse.Namespace) -> Figures:
    began = time.monotonic()

    def note(text: str) -> None:
        print(f"{side}, after {time.monotonic() - began:.0f} s: {text}", flush=True)

    warm_page_cache()
    with subject(side) as cluster:
        cluster.found()
        cluster.deploy()
        first_answer = cluster.await_answer()
        cluster.fill()
        note("installed")
        with cluster.client.transferring():
            cluster.start_backups()
            cluster.age(options.hours)
            cluster.verify()
        cluster.await_backup()
        note("aged")
        rest = measure_rest(cluster, options)
        note("that was at rest with the CronJob")
        cluster.suspend_cron_job()
        rest_without_cron_job = measure_rest(cluster, options)
        note("that was at rest without the CronJob")
        rollout = cluster.roll_out(options.pods)
        cluster.verify()
        ledger = cluster.client.ledger
        note(f"all {len(ledger.transfers)} transfers and {len(ledger.files)} files are there")
    return Figures(first_answer, cluster.reboot_seconds, rollout, rest, rest_without_cron_job)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/bench cluster", description=__doc__)
    parser.add_argument("--hours", type=int, default=24, help="of Lease renewals, for the aging")
    parser.add_argument("--settle-seconds", type=int, default=45, help="before each rest")
    parser.add_argument("--rest-minutes", type=int, default=2)
    parser.add_argument("--pods", type=int, default=50, help="of the rollout")
    output = parser.add_mutually_exclusive_group()
    output.add_argument("--only", choices=SIDES, help="measure one side")
    output.add_argument("--json", type=Path, metavar="FILE", help="also write the table there")
    options = parser.parse_args(arguments)
    if min(options.hours, options.settle_seconds) < 0:
        parser.error("--hours and --settle-seconds are at least 0")
    if options.rest_minutes < 1:
        parser.error("--rest-minutes is at least 1")
    if not 1 <= options.pods <= 100:
        parser.error("--pods is from 1 to 100, since a node takes 110")
    if options.json and not options.json.parent.is_dir():
        parser.error(f"there is no folder {options.json.parent}")
    return options


def main(arguments: list[str]) -> int:
    options = parse(arguments)
    try:
        parts.require_parts()
    except unittest.SkipTest as reason:
        sys.exit(str(reason))
    for path in PROGRAMS.values():
        if options.only != "martlet" and not path.exists():
            sys.exit(f"there is no {path}; `source tools/clients` installs it")
    for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
        del os.environ[name]
    if options.only:
        for figure, unit, value in labelled(measure(options.only, options), options.pods):
            print(f"{figure}: {value:.2f} {unit}")
        return 0
    peers = versions()
    print(peers, flush=True)
    table = rows(measure("martlet", options), measure("upstream", options), options.pods)
    for row in table:
        print(f"{row['figure']}, {row['unit']}: Martlet {row['martlet']}, upstream"
              f" {row['upstream']}, {row['upstream'] / row['martlet']:.1f}x")
    if options.json:
        options.json.write_text(json.dumps({"peers": peers, "rows": table}, indent=2) + "\n")
    return 0

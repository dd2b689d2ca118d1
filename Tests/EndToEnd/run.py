"""Runs the end-to-end tests and ends with one line: `N passed, N failed, N skipped`.

A module lies in the folder of its area, and is named and imported without it, as the files of
Tests/Harness are. Each module runs in its own network, mount and PID namespaces (tools/isolated).
Modules overlap as tools/testing/jobs.tsv allows, unless they set `RUN_ALONE = True`. Numbered tests
build on one another, so selecting one also selects the earlier ones of its class. A module's
`EXTRA_SECONDS` are added to its timeout. It also fails if its programs report a trap or a blocking
call (reports.py).
"""

import argparse
import contextlib
import importlib
import os
import pathlib
import re
import shlex
import signal
import sys
import tempfile
import unittest
from dataclasses import replace

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from testing import modules, running, summary, table
from testing.jobs import Counts
from testing.schedule import Schedule, packed

sys.path[:0] = modules.import_path()
import reports


class Loader(unittest.TestLoader):
    def getTestCaseNames(self, case):
        chosen = super().getTestCaseNames(case)
        last = max((name for name in chosen if re.match(r"test_\d", name)), default="")
        patterns, self.testNamePatterns = self.testNamePatterns, None
        every = super().getTestCaseNames(case)
        self.testNamePatterns = patterns
        return [name for name in every
                if name in chosen or re.match(r"test_\d", name) and name < last]


class CountingResult(unittest.TextTestResult):
    passed = 0

    def addSuccess(self, test):
        super().addSuccess(test)
        self.passed += 1


def load(module, part):
    loader = Loader()
    loader.testNamePatterns = [f"*{part}*"]
    return loader.loadTestsFromModule(importlib.import_module(module))


def select(part, names, only_lists):
    """The modules with matching tests."""
    chosen = []
    for path in modules.paths().values():
        if names and path.stem not in names:
            continue
        try:
            if load(path.stem, part).countTestCases() == 0:
                continue
        except Exception:
            # A run reports the import error. A list is made before the clients are installed.
            text = path.stem + path.read_text()
            if only_lists and not all(word in text for word in part.split(".")):
                continue
        chosen.append(path.stem)
    return chosen


def described(job, timeout=modules.LIMIT_SECONDS):
    """A module's job with what only an import tells: its time limit and its number of tests."""
    # A run reports the import error.
    with contextlib.suppress(Exception):
        job = replace(job, tests=load(job.name, "").countTestCases())
    return replace(job, limit=timeout + getattr(sys.modules.get(job.name), "EXTRA_SECONDS", 0))


def shorten(text):
    return text if len(text) <= 2000 else f"{text[:1400]}\n[...]\n{text[-600:]}"


def cause(trace):
    """The last exception of a traceback in one line, with the last line of a test that led to it."""
    last = trace.rpartition("Traceback (most recent call last):\n")[2]
    places = re.findall(r'(?m)^  File ".*/(test_\w+\.py)", line (\d+)', last)
    exception = re.search(r"(?ms)^\S.*", last)
    words = " ".join(exception[0].split())[:400] if exception else ""
    return f"{':'.join(places[-1])}: {words}" if places else words


def work(module, report, part):
    # Under nohup, clusters would inherit that the signal is ignored; a handler is not inherited.
    if signal.getsignal(signal.SIGHUP) == signal.SIG_IGN:
        signal.signal(signal.SIGHUP, lambda *_: None)
    # The same holds for SIGINT in a shell's background.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    runner = unittest.TextTestRunner(verbosity=2, resultclass=CountingResult)
    # The programs of some tests run as other users.
    with tempfile.TemporaryDirectory(prefix="martlet-calls-") as folder:
        calls = pathlib.Path(folder, "calls")
        calls.touch()
        calls.chmod(0o622)
        calls.parent.chmod(0o711)
        os.environ["MARTLET_BLOCKING_CALLS"] = str(calls)
        if previous := os.environ.get("MARTLET_TEST_PREVIOUS"):
            # Another release's calls are not under test, and this build cannot name their frames.
            wrapper = pathlib.Path(folder, "martlet")
            wrapper.write_text("#!/bin/sh\nunset MARTLET_BLOCKING_CALLS\n"
                               f'exec {shlex.quote(os.path.abspath(previous))} "$@"\n')
            wrapper.chmod(0o755)
            os.environ["MARTLET_TEST_PREVIOUS"] = str(wrapper)
        result = runner.run(load(module, part))
        faults = reports.faults(calls.read_text(errors="replace"))
    failures = [f"FAILED {test.id()}: {cause(trace)}\n{shorten(trace)}"
                for test, trace in result.failures + result.errors]
    failures += [f"FAILED {test}: unexpected success\n" for test in result.unexpectedSuccesses]
    failures += [f"FAILED {module}: {fault}\n" for fault in faults]
    pathlib.Path(report).write_text(
        "".join([*(f"skipped: {reason}\n" for _, reason in result.skipped), *failures])
        + f"{Counts(result.passed, len(failures), len(result.skipped))}\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("filter", nargs="?", default="", help="part of module.Class.test")
    parser.add_argument("--jobs", type=int, default=Schedule.most_at_once,
                        help="the most modules to run at once (default: %(default)s)")
    parser.add_argument("--repeat", type=int, metavar="N",
                        help="run each module N times in a row, while every core is kept busy")
    parser.add_argument("--timeout", type=float, default=modules.LIMIT_SECONDS,
                        help="seconds allowed per module (default: %(default)s)")
    parser.add_argument("--allow-empty", action="store_true", help="succeed if no test matches")
    parser.add_argument("--modules", nargs="+", metavar="NAME", help="run only these modules")
    parser.add_argument("--list", action="store_true", help="print the modules instead")
    parser.add_argument("--worker", nargs=2, help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    if arguments.worker:
        work(*arguments.worker, arguments.filter)
        return 0

    for name in arguments.modules or []:
        if name not in modules.paths():
            parser.error(f"there is no module {name}")
    if arguments.jobs < 1 or arguments.repeat is not None and arguments.repeat < 1:
        parser.error("--jobs and --repeat are at least 1")
    chosen = select(arguments.filter, arguments.modules, arguments.list)
    if arguments.list:
        print(*chosen, sep="\n")
        return 0
    jobs = [described(modules.job(name, arguments.filter), arguments.timeout) for name in chosen]
    schedule = Schedule(packed(table.with_costs(jobs, table.read())) * (arguments.repeat or 1),
                        running.core_count(), most_at_once=1 if arguments.repeat else arguments.jobs)
    outcomes = []

    def finished(outcome):
        outcomes.append(outcome)
        summary.show(outcome)

    with running.busy_cores() if arguments.repeat else contextlib.nullcontext():
        is_whole = running.run(schedule, finished)
    print(summary.summary(outcomes))
    if not is_whole:
        print("The run was interrupted.")
        return 130
    failed = sum(outcome.counts.failed for outcome in outcomes)
    return 1 if failed or not (outcomes or arguments.allow_empty) else 0


if __name__ == "__main__":
    sys.exit(main())
